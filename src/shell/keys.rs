//! The `keys` command, which shows keys to a person at any tool's prompt.
//!
//! The shell answers it on standard error, before the line reaches the tool. It therefore leaves no
//! trace in standard output, a recording, a report of `kmu run` or the exit status.

use std::io::{self, Write};

use super::completion::{Choice, Completer, Expected, NextWord};
use super::input::filters::rejoin_quoted_filters;
use super::input::words::{self, Word, asks_for_help};
use super::inspect;
use super::output::wrap::{Window, fit};
use super::presentation::Presentation;
use super::tool::{Console, Tool};
use crate::files::blocking::Blocking;

pub const NAME: &str = "keys";

const HELP: &str = "\
keys              List your keys, and those that are shared with you.
keys LABEL        Show the keys with this label in full. Quote any spaces.
keys CLASS@LABEL  Show only the private, public or secret keys among them.
keys HANDLE       Show the key with this handle or key reference in full.
keys TEXT         List the keys whose labels contain this text.
";

pub(super) enum KeysCommand {
    List,
    /// Shows the keys with this handle, name or label, or searches the labels for it.
    Show(Word),
    Help,
}

impl KeysCommand {
    /// Returns `None` if `line` is for the tool, as it is in the middle of a multi-line command.
    pub fn parse(line: &str, tool: &dyn Tool, presentation: Presentation) -> Option<Self> {
        if !presentation.has_key_view || tool.is_continuing() {
            return None;
        }

        let words = words::split(line).ok()?;
        let arguments = match &words[..] {
            [name, arguments @ ..] if **name == NAME => rejoin_quoted_filters(arguments),
            [name, topic] if **name == "help" && **topic == NAME => return Some(Self::Help),
            _ => return None,
        };

        match &arguments[..] {
            [] => Some(Self::List),
            [key] if !asks_for_help(key) => Some(Self::Show(Word::new(key.clone()))),
            _ => Some(Self::Help),
        }
    }

    pub fn run(self, tool: &mut dyn Tool, console: &mut dyn Console) {
        let note = if console.recorder().is_some() { Some(recording_note(tool)) } else { None };
        let window = Window::of(io::stderr()).without(note.unwrap_or_default());
        let text = match self {
            Self::List => tool.key_view(None, window),
            Self::Show(key) => tool.key_view(Some(&key), window),
            Self::Help => fit(HELP, window.columns),
        };

        // There is nowhere left to report a failed write to standard error.
        let _ = Blocking(io::stderr()).write_all(text.as_bytes());
        if let Some(note) = note {
            console.warn(note);
        }
    }
}

/// Returns the tool's completer, extended with `keys` and its labels where that command works.
pub(super) fn completer(tool: &dyn Tool, presentation: Presentation) -> Completer {
    let tool_completer = tool.completer();
    if !presentation.has_key_view || tool.is_continuing() {
        return tool_completer;
    }

    let labels = tool.key_labels();
    Box::new(move |words| next_word(words, &tool_completer, &labels))
}

/// Says that a recording omits `keys`, and where `$ keys` works instead.
fn recording_note(tool: &dyn Tool) -> &'static str {
    let inspection = [inspect::PREFIX, NAME].map(|word| Word::new(word.to_owned()));
    if tool.command_name(&inspection).is_some() {
        "keys isn't recorded; only $ keys is saved"
    } else {
        "keys isn't recorded; only $ keys in key_mgmt_util is saved"
    }
}

/// Extends the tool's completion with the `keys` command, which takes one of `labels`.
fn next_word(words: &[Word], tool_completer: &Completer, labels: &[String]) -> NextWord {
    let typed: Vec<_> = words.iter().map(|word| word.as_str()).collect();
    match typed[..] {
        [] | ["help"] => {
            let mut next = tool_completer(words);
            if let Expected::Names(commands) = &mut next.expected {
                commands.push(Choice::new(NAME, ""));
            }
            next
        }
        [NAME] => {
            let choices = labels.iter().map(|label| Choice::new(label, "")).collect();
            NextWord { expected: Expected::Values(choices), hint: Some(String::from("[<label>]")) }
        }
        [NAME, ..] => NextWord::default(),
        _ => tool_completer(words),
    }
}
