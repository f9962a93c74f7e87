//! Notes each command and its result in the journal of `kmu run`, if the process is part of a run.

use std::path::{self, Path, PathBuf};

use super::input::secrets::Secrecy;
use super::input::words::Word;
use super::outcome::LineOutcome;
use super::presentation::{Persona, Presentation};
use kmu_cluster_setup::run::journal::{self, Argument, CallResult, Difference, Event};

/// A word of a command that the report doesn't show as it was typed.
pub struct Replaced {
    /// The word's index; the command's name is at 0.
    pub at: usize,
    /// The length of the prefix that stays, as in `--path=FILE`.
    pub prefix: usize,
    pub kind: ValueKind,
}

impl Replaced {
    /// A whole word.
    pub fn word(at: usize, kind: ValueKind) -> Self {
        Self { at, prefix: 0, kind }
    }
}

#[derive(Clone, Copy)]
pub enum ValueKind {
    File,
    /// Bytes such as a signature or an IV, which differ from run to run.
    Data,
}

/// Masks a command for the journal. If `secrecy` is `None`, the line isn't a command, and may be a
/// password.
pub fn arguments(
    words: &[Word],
    secrecy: Option<Vec<Secrecy>>,
    replaced: &[Replaced],
) -> Vec<Argument> {
    let Some(secrecy) = secrecy else { return vec![Argument::Secret] };

    let mut arguments = Vec::new();
    for (index, (word, word_secrecy)) in words.iter().zip(secrecy).enumerate() {
        let replacement = replaced.iter().find(|replacement| replacement.at == index);
        arguments.push(argument(word, word_secrecy, replacement));
    }
    arguments
}

/// Converts one word for the journal. A `replacement` marks it as a file name or as data, after a
/// prefix such as `--path=`.
fn argument(word: &str, secrecy: Secrecy, replacement: Option<&Replaced>) -> Argument {
    if secrecy == Secrecy::Secret {
        return Argument::Secret;
    }

    if let Some(replacement) = replacement {
        let (prefix, value) = word.split_at(replacement.prefix);
        return match replacement.kind {
            ValueKind::File => Argument::File(prefix.to_owned(), resolved(value.as_ref()).into()),
            ValueKind::Data => Argument::Data(prefix.to_owned(), value.chars().count()),
        };
    }

    // An unexpected word that is neither a file name nor data may be a misplaced password.
    if secrecy == Secrecy::Suspect { Argument::Secret } else { Argument::Text(word.to_owned()) }
}

/// Notes the start of a command. `arguments` is called only in a run, and returns `None` if the
/// line doesn't start one.
pub fn begin(tool: &str, arguments: impl FnOnce() -> Option<Vec<Argument>>) {
    if journal::is_kept()
        && let Some(arguments) = arguments()
    {
        journal::note(|| Event::Command(tool.to_owned(), arguments));
    }
}

/// Notes the result of a command.
pub fn end(tool: &str, outcome: LineOutcome) {
    journal::end_call(tool, || match outcome {
        LineOutcome::Ran(code) if !code.is_success() => CallResult::Code(code.0),
        LineOutcome::Ran(_) => CallResult::Ok,
        LineOutcome::Nothing => CallResult::Skipped,
        LineOutcome::Refused => CallResult::Rejected,
        LineOutcome::Failed => CallResult::Failed,
        LineOutcome::Helped | LineOutcome::Exit => CallResult::Unlisted,
    });
}

/// Like [`end`], for a command that succeeded but left its key on fewer HSMs than `-min_srv`.
pub fn end_with_too_few_hsms(tool: &str) {
    journal::end_call(tool, || CallResult::TooFewHsms);
}

/// Notes a command that `tool` refused without running it.
pub fn reject(tool: &str, arguments: Vec<Argument>) {
    begin(tool, || Some(arguments));
    end(tool, LineOutcome::Refused);
}

/// A file's name as a word of a command.
pub fn file(name: &Path) -> Argument {
    Argument::File(String::new(), resolved(name).into())
}

/// Notes that `tool` accepted something that the real one may not.
pub fn note_difference(tool: &str, difference: Difference) {
    journal::note(|| Event::Forgave(tool.to_owned(), difference));
}

/// Like [`note_difference`], for one of kmu's conveniences, which are fine to use under the name
/// `kmu`.
pub fn note_convenience(tool: &str, presentation: Presentation, difference: Difference) {
    if presentation.persona == Persona::RealTool {
        note_difference(tool, difference);
    }
}

/// The absolute path of a file that may not exist yet, without links among its directories.
fn resolved(file: &Path) -> PathBuf {
    let absolute = path::absolute(file).unwrap_or_else(|_| file.to_owned());
    if let Some(directory) = absolute.parent()
        && let Some(name) = absolute.file_name()
        && let Ok(canonical) = directory.canonicalize()
    {
        return canonical.join(name);
    }
    absolute
}
