//! Leads from an unknown command to the right one, in the same tool or in another.

mod commands;

use std::ffi::OsStr;

use crate::shell::completion::suggest::nearest;
use crate::shell::input::words::Word;
use crate::shell::output::messages::without_passwords;
use crate::shell::presentation::Persona;
use crate::shell::quoting::quoted;
use crate::shell::{Hint, Presentation, keys};
use crate::tools::common::environment_login::user_name;
use crate::tools::common::tool_kind::ToolKind;
use commands::{COMMON_COMMANDS, cli_equivalents};
use kmu_cluster_setup::{Options, PROFILES, environment};
use kmu_hsm::Session;
use kmu_hsm::user::UserType;

/// A word must be this long to be taken for the start of a command.
const MIN_PREFIX_LENGTH: usize = 2;

pub struct CommandFinder {
    /// The tool that is running.
    tool: ToolKind,
    /// The options that give another kmu process this cluster. `None` if it is in memory.
    cluster_arguments: Option<Vec<String>>,
    has_key_view: bool,
}

impl CommandFinder {
    /// Returns `None` under a real tool's name, where kmu gives none of these hints.
    pub fn new(tool: ToolKind, cluster: &Options, presentation: Presentation) -> Option<Self> {
        if presentation.persona == Persona::RealTool {
            return None;
        }
        let has_key_view = presentation.has_key_view;
        Some(Self { tool, cluster_arguments: cluster_arguments(cluster), has_key_view })
    }

    /// Returns a hint if `line`, after any `help`, starts with a word that this tool doesn't know,
    /// but that is a command of another tool or the start of a command.
    ///
    /// The hint repeats nothing else from the line, which may contain a password.
    pub fn hint(&self, line: &[Word], session: &Session) -> Option<Hint> {
        let words: Vec<_> = line.iter().map(|name| name.as_str()).collect();
        let words = words.strip_prefix(&["help"]).unwrap_or(&words);
        let (&name, arguments) = words.split_first()?;
        let is_known = COMMON_COMMANDS.contains(&name) || self.tool.command_in(words).is_some();
        if is_known || name.len() < MIN_PREFIX_LENGTH {
            return None;
        }

        if name.eq_ignore_ascii_case("whoami") {
            return Some(format!("unknown command {name:?}; {}", login_status(session)).into());
        }

        let local_commands = self.local_commands_like(name, arguments);
        if !local_commands.is_empty() {
            let choices = enumerate(&local_commands, "or");
            return Some(format!("unknown command {name:?}; did you mean {choices}?").into());
        }

        self.other_tool_hint(words, session)
    }

    /// Refers to the tool that has the command in `words`, or else to an SDK 3 tool that has
    /// similar commands.
    fn other_tool_hint(&self, words: &[&str], session: &Session) -> Option<Hint> {
        for tool in [ToolKind::KeyMgmtUtil, ToolKind::CloudhsmMgmtUtil, ToolKind::CloudhsmCli] {
            if let Some(command) = tool.command_in(words) {
                return Some(self.refer_to(tool, &[command], session));
            }
        }

        let name = words.first()?;
        for tool in [ToolKind::KeyMgmtUtil, ToolKind::CloudhsmMgmtUtil] {
            let commands = tool.commands_like(name);
            if !commands.is_empty() {
                return Some(self.refer_to(tool, &commands, session));
            }
        }
        None
    }

    /// Lists the commands at this prompt that `word` may stand for, given the `arguments` after it.
    fn local_commands_like(&self, word: &str, arguments: &[&str]) -> Vec<String> {
        let word = self.tool.expand_alias(word);
        let is_list = word.eq_ignore_ascii_case("list");
        // With arguments, `key` is more likely the start of a `cloudhsm-cli` command.
        let resembles_keys =
            arguments.is_empty() && nearest(word, [keys::NAME].into_iter()).is_some();

        // kmu's own command for listing keys comes before the tool's commands.
        let mut commands = Vec::new();
        if self.has_key_view && (is_list || resembles_keys) {
            commands.push(keys::NAME.to_owned());
        } else if is_list && self.tool == ToolKind::KeyMgmtUtil {
            commands.push(String::from("$ keys"));
        }
        commands.extend(self.tool.commands_like(word));
        commands
    }

    /// Says that `commands` belong to another `tool`, and how to open it.
    fn refer_to(&self, tool: ToolKind, commands: &[String], session: &Session) -> Hint {
        let mut text = match commands {
            [command] => format!("{command} is a {} command", tool.name()),
            _ => format!("{} are {} commands", enumerate(commands, "and"), tool.name()),
        };
        if self.tool == ToolKind::CloudhsmCli {
            let equivalents = cli_equivalents(commands);
            if !equivalents.is_empty() {
                text += &format!(" (here, see {})", enumerate(&equivalents, "or"));
            }
        }

        self.with_command_to_open(text, tool, commands, session)
    }

    /// Adds to `text` how to open another `tool` for `commands`, if it can reach this cluster.
    pub fn with_command_to_open(
        &self,
        text: String,
        tool: ToolKind,
        commands: &[String],
        session: &Session,
    ) -> Hint {
        match self.command_to_open(tool, commands, session) {
            Some(command) => {
                Hint::with_command(format!("{text}; open that tool with"), command).with_cause(text)
            }
            None => text.into(),
        }
    }

    /// Builds the shell command that opens `tool` on this cluster, ready to run `commands`.
    fn command_to_open(
        &self,
        tool: ToolKind,
        commands: &[String],
        session: &Session,
    ) -> Option<String> {
        let cluster_arguments = self.cluster_arguments.as_ref()?;
        let can_log_in = commands.iter().all(|command| tool.allows_crypto_user(command));

        // The result is `[KMU_USER=NAME] kmu CLUSTER_OPTIONS [--login] TOOL`.
        let mut words = Vec::new();
        if can_log_in && let Some(user) = other_crypto_user(session) {
            words.push(format!("{}={}", environment::USER, quoted(user)));
        }
        words.push(String::from("kmu"));
        words.extend_from_slice(cluster_arguments);
        if can_log_in {
            words.push(String::from("--login"));
        }
        words.extend(tool.arguments().iter().map(|word| (*word).to_owned()));
        Some(words.join(" "))
    }
}

fn login_status(session: &Session) -> String {
    match session.user() {
        Some((_, name)) => format!("you are logged in as {name}"),
        None => String::from("you aren't logged in"),
    }
}

/// The name of the logged-in crypto user, if `--login` would log in as someone else.
fn other_crypto_user(session: &Session) -> Option<&str> {
    let (UserType::CryptoUser, name) = session.user()? else { return None };
    let is_default = user_name().is_ok_and(|default| default.eq_ignore_ascii_case(name));
    if is_default { None } else { Some(name) }
}

/// Returns the options that select `cluster`, except for those that the environment supplies, or
/// `None` if another process can't open it.
fn cluster_arguments(cluster: &Options) -> Option<Vec<String>> {
    if cluster.ephemeral {
        return None;
    }

    let state = if cluster.is_further {
        // An additional cluster is stored under its ID, so it needs its full location.
        Some(cluster.location().ok()?.to_string().into())
    } else {
        cluster.state.clone()
    };
    let file = cluster.cluster_file.as_ref().map(|file| file.as_os_str());
    let profile = PROFILES.iter().find(|profile| Some(profile.value) == cluster.profile);

    let mut arguments = Vec::new();
    for (option, variable, value) in [
        ("--state", environment::STATE, state.as_deref()),
        ("--cluster", environment::CLUSTER, file),
        ("--profile", environment::PROFILE, profile.map(|profile| OsStr::new(profile.name))),
    ] {
        if let Some(value) = value
            && environment::variable(variable).as_deref() != Some(value)
        {
            arguments.push(option.to_owned());
            arguments.push(quoted(&without_passwords(value.to_str()?)));
        }
    }
    Some(arguments)
}

/// Joins `names` as in "a, b or c".
fn enumerate(names: &[String], conjunction: &str) -> String {
    match names {
        [] | [_] => names.concat(),
        [others @ .., last] => format!("{} {conjunction} {last}", others.join(", ")),
    }
}
