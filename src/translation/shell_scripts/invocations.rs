//! Recognizes the ways that a script can invoke an SDK 3 tool: by path, through `sudo`, or through
//! a variable or a function.

use std::collections::HashMap;

use crate::shell::quoting::quoted;
use crate::translation::legacy_tool::LegacyTool;
use crate::translation::login;
use crate::translation::script::ScriptWriter;
use crate::translation::word::ShellWord;

pub const TOOLS: [(&str, LegacyTool); 3] = [
    ("key_mgmt_util", LegacyTool::Keys),
    ("Cfm3Util", LegacyTool::Keys),
    ("cloudhsm_mgmt_util", LegacyTool::Users),
];

pub fn names_tool(text: &str) -> bool {
    TOOLS.iter().any(|(name, _)| text.contains(name))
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
    /// `key_mgmt_util singlecmd`, which runs one command. The field is true if `loginHSM` and its
    /// options follow.
    Single(bool),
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
    pub length: usize,
}

/// Parses the start of a call to an SDK 3 tool. Returns `None` if `words` aren't such a call.
pub fn read(
    script: &mut ScriptWriter<'_>,
    words: &[ShellWord],
    aliases: &HashMap<String, InvocationKind>,
) -> Result<Option<Invocation>, String> {
    let Some(first) = words.first() else { return Ok(None) };
    let known = |word: &ShellWord| aliases.get(word.variable().unwrap_or(&word.written)).copied();
    if first.is("loginHSM") || known(first) == Some(InvocationKind::Login) {
        let (login, length) = read_login(script, words, aliases)?;
        let (program, kind) = (String::new(), InvocationKind::Login);
        return Ok(Some(Invocation { login, takes_variables: true, program, kind, length }));
    }
    let tool = |word: &ShellWord| TOOLS.iter().find(|(name, _)| base_name(word) == Some(*name));
    let kind = |word: &ShellWord| match known(word) {
        None => tool(word).map(|(_, tool)| InvocationKind::Program(*tool)),
        known => known.filter(|it| *it != InvocationKind::Login),
    };
    let found = words.iter().enumerate().find_map(|(at, word)| Some((at, kind(word)?)));
    let Some((at, mut kind)) = found.filter(|(at, _)| is_wrapper_prefix(&words[..*at])) else {
        return Ok(None);
    };
    let takes_variables =
        !words[..at].iter().any(|word| BARRIERS.iter().any(|barrier| word.is(barrier)));
    let before = |word: &ShellWord| match word.is("sudo") && takes_variables {
        // Without `-E`, `sudo` would drop the login variables.
        true => String::from("sudo -E "),
        false => word.written.clone() + " ",
    };
    let before = words[..at].iter().map(before).collect::<String>().replace("-E -E ", "-E ");
    let mut program = match tool(&words[at]).filter(|_| known(&words[at]).is_none()) {
        Some((name, _)) => renamed(&words[at], name, "cloudhsm-cli"),
        None => words[at].written.clone(),
    };
    let mut length = at + 1;
    let mut consume_if_next = |text| {
        let is_next = words.get(length).is_some_and(|word| word.is(text));
        length += usize::from(is_next);
        is_next
    };
    // Consume the next word if it is `Cfm3Util`, another name for `key_mgmt_util`. AWS's guide uses
    // both together: `key_mgmt_util Cfm3Util singlecmd`.
    consume_if_next("Cfm3Util");
    if kind == InvocationKind::Program(LegacyTool::Keys) && consume_if_next("singlecmd") {
        kind = InvocationKind::Single(false);
    }
    let mut login = String::new();
    if let InvocationKind::Single(logs_in) = kind {
        let (text, count) = read_login(script, &words[length..], aliases)?;
        (login, length) = (text, length + count);
        kind = InvocationKind::Single(logs_in || !login.is_empty());
    }
    if !takes_variables && !login.is_empty() {
        let set = if login.starts_with("env ") { "" } else { "env " };
        program = format!("{set}{}{program}", std::mem::take(&mut login));
    }
    program = before + &program;
    Ok(Some(Invocation { login, takes_variables, program, kind, length }))
}

fn read_login(
    script: &mut ScriptWriter<'_>,
    words: &[ShellWord],
    aliases: &HashMap<String, InvocationKind>,
) -> Result<(String, usize), String> {
    let variable = words.first().and_then(ShellWord::variable);
    match variable.and_then(|name| aliases.get(name)) {
        Some(InvocationKind::Login) => Ok((format!("env {} ", words[0].written), 1)),
        _ => login::before_command(script, words),
    }
}

pub fn calls_tool(words: &[ShellWord]) -> bool {
    let program = program(words).and_then(|at| base_name(&words[at]));
    TOOLS.iter().any(|(name, _)| program == Some(*name))
}

/// The tool that `command` starts interactively, that is, with no arguments except its
/// configuration file.
pub fn session_tool(command: &str) -> Option<LegacyTool> {
    let words: Vec<_> = command.split_whitespace().map(ShellWord::literal).collect();
    let at = program(&words)?;
    let (_, tool) = TOOLS.iter().find(|(name, _)| base_name(&words[at]) == Some(*name))?;
    let is_alone = match &words[at + 1..] {
        [] => true,
        [file] => *tool == LegacyTool::Users && file.written.ends_with(".cfg"),
        _ => false,
    };
    is_alone.then_some(*tool)
}

/// The index of the program in `words`, after wrappers such as `sudo`.
pub fn program(words: &[ShellWord]) -> Option<usize> {
    (0..words.len()).find(|at| !is_wrapper_prefix(&words[..=*at]))
}

/// Whether `words` consist of nothing but wrapper programs, such as `sudo`, and their options.
fn is_wrapper_prefix(words: &[ShellWord]) -> bool {
    let is_wrapper = |word: &ShellWord| base_name(word).is_some_and(|it| WRAPPERS.contains(&it));
    let is_option = |(at, word): (usize, &ShellWord)| {
        let takes_value = at > 0 && ["-u", "-g", "-n", "-s"].iter().any(|it| words[at - 1].is(it));
        let first = word.written.chars().next().unwrap_or(' ');
        is_wrapper(word)
            || takes_value
            || first == '-'
            || first.is_ascii_digit()
            || word.written.contains('=')
    };
    // `command -v` looks up a program without running it.
    let asks = words.iter().any(|word| word.is("-v") || word.is("-V"));
    words.is_empty() || is_wrapper(&words[0]) && !asks && words.iter().enumerate().all(is_option)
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
