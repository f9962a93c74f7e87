//! Recognizes the ways that a script can invoke an SDK 3 tool: by path, through `sudo`, or through
//! a variable or a function.

use std::collections::HashMap;

use crate::shell::quoting::quoted;
use crate::translation::legacy_tool::LegacyTool;
use crate::translation::login::{self, LoginPrefix};
use crate::translation::script::ScriptWriter;
use crate::translation::word::ShellWord;

const TOOLS: [(&str, LegacyTool); 3] = [
    ("key_mgmt_util", LegacyTool::Keys),
    ("Cfm3Util", LegacyTool::Keys),
    ("cloudhsm_mgmt_util", LegacyTool::Users),
];

pub fn names_tool(text: &str) -> bool {
    TOOLS.iter().any(|(name, _)| text.contains(name))
}

pub fn tool_named(program: &str) -> Option<LegacyTool> {
    TOOLS.iter().find(|(name, _)| *name == program).map(|(_, tool)| *tool)
}

/// Programs that run another command, as in `sudo key_mgmt_util`.
const WRAPPERS: [&str; 9] =
    ["command", "env", "exec", "nice", "nohup", "stdbuf", "sudo", "time", "timeout"];

/// Wrappers and options that don't work after a `VAR=value` prefix. Options such as `env -i` clear
/// the environment, and not every shell allows `exec` or `time` after an assignment.
const BARRIERS: [&str; 7] = ["-", "-i", "--ignore-environment", "--login", "-l", "exec", "time"];

/// How a call to an SDK 3 tool begins. The words may be written out, or come from a shell variable
/// or function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InvocationKind {
    /// An SDK 3 tool without `singlecmd`, as in `sudo key_mgmt_util`.
    Program(LegacyTool),
    /// `key_mgmt_util singlecmd`, which runs one command. `logs_in` is true if `loginHSM` and its
    /// options follow.
    Single {
        logs_in: bool,
    },
    Login,
}

/// The translated start of a call to an SDK 3 tool, such as
/// `sudo key_mgmt_util singlecmd loginHSM …`. It ends before the HSM command, such as `findKey`.
pub struct Invocation {
    /// The shell text that passes credentials to `cloudhsm-cli` in environment variables. It goes
    /// in front of `program`, and may be empty.
    pub login: String,
    /// Whether a `VAR=value` prefix would reach `cloudhsm-cli`. This is false with `env -i`, for
    /// example.
    pub takes_variables: bool,
    /// The shell text that runs `cloudhsm-cli`, including wrappers, such as `sudo -E cloudhsm-cli`.
    pub program: String,
    pub kind: InvocationKind,
    /// The number of words that it replaces.
    pub length: usize,
}

impl Invocation {
    /// Whether this accounts for all of `words`. `cloudhsm_mgmt_util` may be followed by the path
    /// of its configuration file, which is dropped because `cloudhsm-cli` has no such argument.
    pub fn covers(&self, words: &[ShellWord]) -> bool {
        let takes_file = self.kind == InvocationKind::Program(LegacyTool::Users);
        words.len() == self.length || (takes_file && words.len() == self.length + 1)
    }

    /// Puts the original call's wrappers, such as `sudo`, in front of the program.
    fn wrap(&mut self, wrappers: &[ShellWord]) {
        // A barrier, such as `env -i`, keeps a `VAR=value` prefix from reaching the program.
        self.takes_variables = !wrappers.iter().any(is_barrier);
        let mut prefix = self.format_wrappers(wrappers);

        // If the login variables can't go before the wrappers, set them afterward.
        if !self.takes_variables && !self.login.is_empty() {
            if !self.login.starts_with("env ") {
                prefix += "env ";
            }
            prefix += &std::mem::take(&mut self.login);
        }
        self.program.insert_str(0, &prefix);
    }

    /// Formats `wrappers` for the new call, with a space after each word.
    fn format_wrappers(&self, wrappers: &[ShellWord]) -> String {
        let mut prefix = String::new();
        for word in wrappers {
            let repeats_option = word.is("-E") && prefix.ends_with("sudo -E ");
            if word.is("sudo") && self.takes_variables {
                // Without `-E`, `sudo` would drop the login variables.
                prefix += "sudo -E ";
            } else if !repeats_option {
                prefix += &format!("{} ", word.written);
            }
        }
        prefix
    }
}

/// Parses the start of a call to an SDK 3 tool. Returns `None` if `words` aren't such a call.
pub fn read(
    script: &mut ScriptWriter<'_>,
    words: &[ShellWord],
    aliases: &HashMap<String, InvocationKind>,
) -> Result<Option<Invocation>, String> {
    // A login without a tool, as in the value of `LOGIN="loginHSM -u CU …"`.
    let Some(first) = words.first() else { return Ok(None) };
    if first.is("loginHSM") || alias_kind(first, aliases) == Some(InvocationKind::Login) {
        let login = read_login(script, words, aliases)?;
        return Ok(Some(Invocation {
            login: login.assignments,
            takes_variables: true,
            program: String::new(),
            kind: InvocationKind::Login,
            length: login.length,
        }));
    }

    let Some(tool) = find_tool(words, aliases) else { return Ok(None) };
    let wrappers = &words[..tool.index];
    if !is_wrapper_prefix(wrappers) {
        return Ok(None);
    }

    let mut invocation = read_up_to_login(tool, words);
    if let InvocationKind::Single { logs_in } = &mut invocation.kind {
        let login = read_login(script, &words[invocation.length..], aliases)?;
        *logs_in |= !login.assignments.is_empty();
        invocation.login = login.assignments;
        invocation.length += login.length;
    }
    invocation.wrap(wrappers);
    Ok(Some(invocation))
}

/// Parses `words` through the `tool` and any `singlecmd` after it.
fn read_up_to_login(tool: ToolWord, words: &[ShellWord]) -> Invocation {
    let has_word_at = |index: usize, text| words.get(index).is_some_and(|word| word.is(text));
    let mut length = tool.index + 1;
    // `Cfm3Util` is another name for `key_mgmt_util`. AWS's guide uses both together:
    // `key_mgmt_util Cfm3Util singlecmd`.
    if has_word_at(length, "Cfm3Util") {
        length += 1;
    }

    let mut kind = tool.kind;
    if kind == InvocationKind::Program(LegacyTool::Keys) && has_word_at(length, "singlecmd") {
        kind = InvocationKind::Single { logs_in: false };
        length += 1;
    }
    Invocation { login: String::new(), takes_variables: true, program: tool.program, kind, length }
}

/// The word of a command that names an SDK 3 tool, or an alias of one.
struct ToolWord {
    index: usize,
    kind: InvocationKind,
    /// The word's translation. An alias stays as it is, because its definition is translated.
    program: String,
}

/// Finds the first word that names an SDK 3 tool, directly or through an alias.
fn find_tool(words: &[ShellWord], aliases: &HashMap<String, InvocationKind>) -> Option<ToolWord> {
    words.iter().enumerate().find_map(|(index, word)| match alias_kind(word, aliases) {
        Some(InvocationKind::Login) => None,
        Some(kind) => Some(ToolWord { index, kind, program: word.written.clone() }),
        None => {
            let name = base_name(word)?;
            let kind = InvocationKind::Program(tool_named(name)?);
            Some(ToolWord { index, kind, program: renamed(word, name, "cloudhsm-cli") })
        }
    })
}

fn alias_kind(
    word: &ShellWord,
    aliases: &HashMap<String, InvocationKind>,
) -> Option<InvocationKind> {
    aliases.get(word.variable().unwrap_or(&word.written)).copied()
}

/// Like [`login::before_command`], but also accepts a variable that holds the login.
fn read_login(
    script: &mut ScriptWriter<'_>,
    words: &[ShellWord],
    aliases: &HashMap<String, InvocationKind>,
) -> Result<LoginPrefix, String> {
    if let Some(first) = words.first()
        && let Some(variable) = first.variable()
        && aliases.get(variable) == Some(&InvocationKind::Login)
    {
        // The shell doesn't recognize assignments that come from an expansion, but `env` does.
        return Ok(LoginPrefix { assignments: format!("env {} ", first.written), length: 1 });
    }
    login::before_command(script, words)
}

pub fn calls_tool(words: &[ShellWord]) -> bool {
    let program = program(words).and_then(|at| base_name(&words[at]));
    program.and_then(tool_named).is_some()
}

/// The tool that `command` starts interactively, that is, with no arguments except its
/// configuration file.
pub fn session_tool(command: &str) -> Option<LegacyTool> {
    let words: Vec<_> = command.split_whitespace().map(ShellWord::literal).collect();
    let at = program(&words)?;
    let tool = tool_named(base_name(&words[at])?)?;
    match &words[at + 1..] {
        [] => Some(tool),
        [file] if tool == LegacyTool::Users && file.written.ends_with(".cfg") => Some(tool),
        _ => None,
    }
}

/// The index of the program in `words`, after wrappers such as `sudo`.
pub fn program(words: &[ShellWord]) -> Option<usize> {
    (0..words.len()).find(|at| !is_wrapper_prefix(&words[..=*at]))
}

/// Whether `words` consist of nothing but wrapper programs, such as `sudo`, and their options.
fn is_wrapper_prefix(words: &[ShellWord]) -> bool {
    let Some(first) = words.first() else { return true };
    // `command -v` looks up a program without running it.
    let is_lookup = words.iter().any(|word| word.is("-v") || word.is("-V"));
    if !is_wrapper(first) || is_lookup {
        return false;
    }
    words
        .array_windows()
        .all(|[previous, word]| is_wrapper(word) || is_wrapper_argument(word, previous))
}

fn is_wrapper(word: &ShellWord) -> bool {
    base_name(word).is_some_and(|name| WRAPPERS.contains(&name))
}

fn is_wrapper_argument(word: &ShellWord, previous: &ShellWord) -> bool {
    let is_option_value = ["-u", "-g", "-n", "-s"].iter().any(|option| previous.is(option));
    let is_option_or_number = word.written.starts_with(|c: char| c == '-' || c.is_ascii_digit());
    let is_assignment = word.written.contains('=');
    is_option_value || is_option_or_number || is_assignment
}

fn is_barrier(word: &ShellWord) -> bool {
    BARRIERS.iter().any(|barrier| word.is(barrier))
}

/// The name of a program without its directory.
fn base_name(word: &ShellWord) -> Option<&str> {
    // A path such as `"$dir/key_mgmt_util"` may have no known value, so fall back to its source
    // text.
    let path = word.value.as_deref().unwrap_or_else(|| word.written.trim_matches('"'));
    path.rsplit('/').next()
}

/// Replaces the tool name `old` with `new` in a path, keeping the directory.
pub fn renamed(word: &ShellWord, old: &str, new: &str) -> String {
    match word.written.rsplit_once(old) {
        Some((before, after)) => format!("{before}{new}{after}"),
        None => quoted(&word.value.as_deref().unwrap_or(old).replace(old, new)),
    }
}
