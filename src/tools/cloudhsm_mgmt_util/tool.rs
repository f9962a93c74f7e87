//! Implements the shell's [`Tool`] trait for `cloudhsm_mgmt_util`.

use std::io;
use std::path::{Path, PathBuf};

use super::arguments;
use super::command::{Command, CommandMode};
use super::commands::{self, Lookup};
use super::completion;
use super::config_file::ServerEntry;
use super::context::Context;
use super::key_names;
use super::parameter::ValueKind;
use super::secrets;
use super::servers::Servers;
use super::wording::{FAREWELL, UNRESOLVED};
use crate::recording::{line, prompt};
use crate::shell::completion::Completer;
use crate::shell::input::secrets::{HistoryEntry, Secrecy};
use crate::shell::input::words::{Word, asks_for_help, has_trailing_comment, is_comment, quoted};
use crate::shell::journal::note_convenience;
use crate::shell::output::escape::escape_controls;
use crate::shell::output::messages::warn_of_replay;
use crate::shell::output::progress::ProgressHook;
use crate::shell::output::wrap::Window;
use crate::shell::presentation::Persona;
use crate::shell::tool::{AfterPrompt, Console, FileArgument, LineOutcome, Tool, comment_hint};
use crate::tools::catalog::command_finder::CommandFinder;
use crate::tools::catalog::passwords;
use crate::tools::common::approvals;
use crate::tools::common::completion_source::CompletionSource;
use crate::tools::common::key_view;
use crate::tools::common::question::Question;
use crate::tools::common::tool_kind::ToolKind;
use kmu_cluster_setup::run::journal::Difference;
use kmu_hsm::fault::RequestInfo;

pub struct CloudhsmMgmtUtil {
    servers: Servers,
    /// Key names are accepted only under the name `kmu`.
    persona: Persona,
    stops_at_failure: bool,
    finder: Option<CommandFinder>,
}

impl CloudhsmMgmtUtil {
    pub fn new(servers: Servers) -> Self {
        Self { servers, persona: Persona::Kmu, stops_at_failure: false, finder: None }
    }

    pub(crate) fn with_persona(self, persona: Persona) -> Self {
        Self { persona, ..self }
    }

    /// Sets whether `--strict` ends the session at the first failure. A question then isn't
    /// repeated after it has consumed a command, because a later answer is meant for another
    /// question. A missing confirmation also fails its command.
    pub fn stopping_at_failure(self, stops_at_failure: bool) -> Self {
        Self { stops_at_failure, ..self }
    }

    /// Whether enough servers answered for the tool to run. If not, its greeting reports that.
    pub fn is_connected(&self) -> bool {
        self.servers.is_connected
    }

    pub(crate) fn with_finder(self, finder: Option<CommandFinder>) -> Self {
        Self { finder, ..self }
    }

    /// The server whose login `keys` and hints go by: the selected one, or else the first with a
    /// login. A cluster has at least one server.
    fn current_server(&self) -> usize {
        if let Some(selected) = self.servers.selected {
            return selected;
        }
        self.servers.list.iter().position(|server| server.session.user().is_some()).unwrap_or(0)
    }

    /// If `line` starts with an unknown or unsupported command, suggests what may be meant.
    fn suggest_command(&self, line: &[Word], console: &dyn Console) {
        let Some(finder) = &self.finder else { return };
        let Some(name) = line.first() else { return };
        if !matches!(commands::find(name), Lookup::Nothing | Lookup::Unsupported(_)) {
            return;
        }

        // The tool's own message already corrects a name in the wrong case.
        if commands::nearest_name(name).is_some_and(|nearest| nearest.eq_ignore_ascii_case(name)) {
            return;
        }

        let session = &self.servers.list[self.current_server()].session;
        if let Some(hint) = finder.hint(line, session) {
            console.advise(&hint);
        }
    }

    /// Checks that the command can run: the mode (global or server) is right, the owner certificate
    /// exists if it's needed, and the number of arguments is valid.
    fn check(&self, command: &Command, words: &[Word]) -> Result<(), String> {
        self.check_mode(command)?;

        if let Some(file) = &self.servers.missing_certificate
            && !command.needs_no_certificate
        {
            let name = command.name;
            return Err(format!(
                "{name} needs an encrypted connection: copy the certificate of the cluster's owner \
                 to {}, then type enable_e2e",
                file.display()
            ));
        }

        if command.accepts(words) { Ok(()) } else { Err(format!("Syntax: {}", command.usage())) }
    }

    fn check_mode(&self, command: &Command) -> Result<(), String> {
        let name = command.name;
        let in_server_mode = self.servers.selected.is_some();
        match command.mode {
            CommandMode::Global if in_server_mode => {
                Err(format!("{name} is a command of global mode: exit first"))
            }
            CommandMode::Server if !in_server_mode => {
                Err(format!("{name} is a command of server mode: server 0 first"))
            }
            _ => Ok(()),
        }
    }

    /// Returns the syntax of the command `word`, or lists the command names if there is no `word`.
    fn help(&self, word: Option<&Word>) -> String {
        let word = word.map_or("help", |word| word.as_str());
        match commands::find(word) {
            Lookup::Help => {
                let names = commands::names(self.servers.wording, self.servers.selected.is_some());
                names.join("\n") + "\n"
            }
            Lookup::Command(command) => format!("Syntax: {}\n", command.usage()),
            lookup => explain(word, &lookup),
        }
    }

    /// Checks and runs a command. If it fails, warns about the arguments that may be the cause.
    fn run_command(
        &mut self,
        command: &'static Command,
        words: &[Word],
        console: &mut dyn Console,
    ) -> LineOutcome {
        let mut warnings =
            arguments::invalid_values(command, words, self.servers.count(), self.persona);
        let mut words = words.to_vec();

        let mut checked = self.check(command, &words);
        if checked.is_ok() && self.persona == Persona::Kmu {
            match key_names::with_handles(command, &words, &self.servers) {
                Ok(resolved) => words = resolved,
                Err(reason) => {
                    warnings.push(reason);
                    checked = Err(UNRESOLVED.to_owned());
                }
            }
        }

        let outcome = match checked {
            Ok(()) => {
                if let Some(warning) = arguments::ignored_words(command, &words) {
                    console.warn(&warning);
                }
                self.call_handler(command, &words, console)
            }
            Err(reason) => {
                console.note_error(&reason);
                console.print_failure(&(reason + "\n"));
                LineOutcome::Refused
            }
        };
        if outcome.is_success() {
            return outcome;
        }

        // Look up keys and users on the selected server, or on the first one in global mode.
        if let Some(server) = self.servers.list.get_mut(self.servers.selected.unwrap_or(0)) {
            warnings.extend(arguments::unknown(command, &words, outcome, &mut server.session));
        }
        for warning in &warnings {
            console.warn(warning);
        }
        outcome
    }

    fn call_handler(
        &mut self,
        command: &'static Command,
        words: &[Word],
        console: &mut dyn Console,
    ) -> LineOutcome {
        let values: Vec<_> = command.values(words).map(|(at, _)| words[at].clone()).collect();
        let mut context = Context {
            servers: &mut self.servers,
            request: RequestInfo {
                command: command.name,
                operation: command.operation,
                user: None,
            },
            usage: command.usage(),
            questions: command.questions,
            nearest_name: commands::nearest_name,
            user: None,
            stops_at_failure: self.stops_at_failure,
            persona: self.persona,
            console,
        };
        (command.run)(&mut context, &values)
    }
}

/// The error for an unknown, unsupported or ambiguous command.
fn explain(word: &str, lookup: &Lookup) -> String {
    match lookup {
        Lookup::Unsupported(name) => format!("kmu doesn't support {name}\n"),
        Lookup::Ambiguous(names) => {
            format!("{word:?} can mean {}\n", names.join(", "))
        }
        _ => match commands::nearest_name(word) {
            Some(meant) => format!("Unknown command; did you mean {meant}?\n"),
            None => String::from("Unknown command; help lists all\n"),
        },
    }
}

/// Prints why `name` isn't a command that can run.
fn report_unknown(name: &str, lookup: &Lookup, console: &mut dyn Console) {
    let error = explain(name, lookup);
    console.note_error(&error);
    console.print_failure(&error);
    if is_comment(name) {
        console.advise(&comment_hint());
    }
}

impl Tool for CloudhsmMgmtUtil {
    fn name(&self) -> &'static str {
        super::NAME
    }

    fn prompt(&self) -> String {
        match self.servers.selected {
            Some(selected) => format!("server{selected}>"),
            None => self.servers.wording.prompt().to_owned(),
        }
    }

    fn after_prompt(&self) -> AfterPrompt {
        prompt::after_mgmt_util
    }

    fn greeting(&self) -> String {
        self.servers.startup_text.clone()
    }

    fn farewell(&self) -> String {
        FAREWELL.to_owned()
    }

    fn recorded_settings(&self) -> String {
        if let Some(file) = &self.servers.missing_certificate {
            warn_of_replay(&format_args!("the certificate {} is missing", file.display()));
        }

        let mut lines = String::new();
        if self.persona == Persona::RealTool {
            lines += &line::setting("kmu", super::PROGRAM_OPTION);
        }
        for ServerEntry { name, hostname, port } in &self.servers.entries {
            let name = quoted(&escape_controls(name));
            let hostname = quoted(&escape_controls(hostname));
            lines += &format!("# server: {name} {hostname} {port}\n");
        }
        lines
    }

    fn run(&mut self, line: &[Word], console: &mut dyn Console) -> LineOutcome {
        let Some((name, arguments)) = line.split_first() else { return LineOutcome::Nothing };
        let command = match commands::find(name) {
            Lookup::Command(command) => command,
            Lookup::Help => {
                console.print(&self.help(arguments.first()));
                self.suggest_command(arguments, console);
                return LineOutcome::Helped;
            }
            failed_lookup => {
                report_unknown(name, &failed_lookup, console);
                self.suggest_command(line, console);
                return LineOutcome::Refused;
            }
        };

        // `exit` normally leaves server mode. In global mode there is nothing to leave but the
        // program, so treat it as `quit`.
        if command.name == "exit" && self.servers.selected.is_none() {
            note_convenience(super::NAME, console.presentation(), Difference::Exit);
            return self.run_command(&commands::QUIT, arguments, console);
        }
        if arguments.first().is_some_and(|word| asks_for_help(word)) {
            console.print(&self.help(Some(name)));
            return LineOutcome::Helped;
        }
        self.run_command(command, arguments, console)
    }

    fn refuse(&mut self, reason: &str, console: &mut dyn Console) {
        console.print_failure(&format!("{reason}\n"));
    }

    fn command_name(&self, words: &[Word]) -> Option<String> {
        match commands::find(words.first()?) {
            Lookup::Command(command) => Some(command.name.to_owned()),
            _ => None,
        }
    }

    fn history_entry(&self, words: &[Word]) -> HistoryEntry {
        secrets::history_entry(words)
    }

    fn secrecy(&self, words: &[Word]) -> Option<Vec<Secrecy>> {
        secrets::secrecy(words)
    }

    fn report_secrecy(&self, words: &[Word]) -> Option<Vec<Secrecy>> {
        secrets::report_secrecy(words, self.persona)
    }

    fn has_trailing_comment(&self, words: &[Word]) -> bool {
        let Some((command, arguments)) = parse(words) else { return false };

        let values: Vec<_> = command.values(arguments).map(|(at, _)| at + 1).collect();
        has_trailing_comment(words, &values)
    }

    fn masked_comment(&self, text: &str) -> String {
        passwords::masked_comment(text)
    }

    fn files(&self, words: &[Word]) -> Vec<FileArgument> {
        let Some((command, arguments)) = parse(words) else { return Vec::new() };

        command
            .values(arguments)
            .filter(|(_, parameter)| parameter.kind.is_file())
            .map(|(argument_index, parameter)| FileArgument {
                // Positions in the line count the command's name too.
                at: argument_index + 1,
                is_output: parameter.kind == ValueKind::OutputFile,
            })
            .collect()
    }

    fn nearest_command(&self, name: &str) -> Option<&'static str> {
        commands::nearest_name(name)
    }

    fn completer(&self) -> Completer {
        let wording = self.servers.wording;
        let in_server_mode = self.servers.selected.is_some();
        let mut known = match self.servers.list.first() {
            Some(server) => CompletionSource::new(&server.session),
            None => CompletionSource::default(),
        };
        if self.persona == Persona::Kmu {
            known.own_keys = self.servers.list[self.current_server()].session.newest_own_keys();
        }
        let servers = self.servers.count();

        Box::new(move |words| {
            let context =
                completion::CompletionContext { wording, in_server_mode, servers, data: &known };
            completion::next(words, &context)
        })
    }

    fn key_view(&mut self, key: Option<&str>, window: Window) -> String {
        let server = self.current_server();
        key_view::render(
            &mut self.servers.list[server].session,
            key,
            ToolKind::CloudhsmMgmtUtil,
            window,
        )
    }

    fn key_labels(&self) -> Vec<String> {
        key_view::labels(&self.servers.list[self.current_server()].session)
    }

    fn report_progress(&mut self, _hook: ProgressHook) {}

    fn sync(&mut self) -> io::Result<()> {
        // All sessions share one store, so syncing one is enough.
        let Some(server) = self.servers.list.first_mut() else { return Ok(()) };
        server.session.sync().map_err(io::Error::other)
    }
}

/// Whether a command asks for the file with the signatures of a second factor.
pub(crate) fn asks_for_signed_file(words: &[Word]) -> bool {
    let Some((command, arguments)) = parse(words) else { return false };
    command.questions_for(arguments).contains(&Question::SignedFile)
}

/// Lists the files that a command's approval template refers to.
pub(crate) fn approval_files(words: &[Word]) -> Vec<PathBuf> {
    let Some((command, arguments)) = parse(words) else { return Vec::new() };
    match command.position(ValueKind::ApprovalFile, arguments) {
        Some(at) => approvals::files_in(Path::new(arguments[at].as_str())),
        None => Vec::new(),
    }
}

/// Splits a line's words into a command and its arguments.
pub(crate) fn parse(words: &[Word]) -> Option<(&'static Command, &[Word])> {
    let (name, arguments) = words.split_first()?;
    if let Lookup::Command(command) = commands::find(name) {
        Some((command, arguments))
    } else {
        None
    }
}
