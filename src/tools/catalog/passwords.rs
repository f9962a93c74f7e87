//! Masks passwords in text that isn't a well-formed command: comments, rejected lines and
//! transcripts. The position of a password is unknown there, so everything after the name of a
//! command that takes one is masked.

use std::sync::LazyLock;

use crate::shell::completion::suggest::nearest;
use crate::shell::input::secrets::{MASK, Secrecy};
use crate::shell::input::words::Word;
use crate::tools::{cloudhsm_mgmt_util as mgmt_util, key_mgmt_util};
use kmu_cluster_setup::typography::is_invisible;

/// The names of the SDK 3 commands that take a password.
static NAMES: LazyLock<Vec<&str>> = LazyLock::new(|| {
    let mut names = Vec::new();
    for command in key_mgmt_util::commands::COMMANDS {
        if command.takes_secret() {
            names.push(command.name());
        }
    }
    for command in mgmt_util::commands::COMMANDS {
        if command.takes_password() {
            names.push(command.name);
        }
    }

    names.sort_unstable();
    names.dedup();
    names
});

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    Typed,
    /// A tool's output, where a name counts only if arguments follow. Otherwise, a line such as
    /// `loginHSM failed` would be masked.
    Printed,
}

/// Masks whatever may be a password in a comment, as in a commented-out login.
pub fn masked_comment(text: &str) -> String {
    masked(text, Source::Typed)
}

/// What a tool's syntax says about a command line as a whole.
#[derive(Clone, Copy)]
pub struct ParsedCommand {
    pub takes_password: bool,
    pub is_rejected: bool,
}

/// Marks more words as suspect if a command line is malformed, because a tool's syntax then says
/// little about them. That is so if the tool rejects it, or if it has [joined](is_joined) words.
pub fn with_malformed_words(
    words: &[Word],
    mut secrecy: Vec<Secrecy>,
    command: ParsedCommand,
) -> Vec<Secrecy> {
    let first_joined =
        (0..words.len()).find(|at| secrecy[*at] == Secrecy::Plain && is_joined(&words[*at]));
    let is_malformed = command.is_rejected || first_joined.is_some();
    if !is_malformed {
        return secrecy;
    }

    // Suspect the arguments from a joined word on, and those after a name such as `loginHSM`.
    let first_after_name = first_argument_after_name(words);
    if command.takes_password
        && let Some(first) = first_joined
    {
        // The command's own name stays visible.
        let first_argument = first.max(1);
        mark_as_suspect(&mut secrecy[first_argument..words.len()]);
    }
    if let Some(first) = first_after_name {
        mark_as_suspect(&mut secrecy[first..words.len()]);
    }
    secrecy
}

/// Turns each `Plain` word into a `Suspect` one. Known passwords stay `Secret`.
fn mark_as_suspect(secrecy: &mut [Secrecy]) {
    for class in secrecy {
        if *class == Secrecy::Plain {
            *class = Secrecy::Suspect;
        }
    }
}

/// Searches a command's arguments for a name that a password may follow, and returns the index in
/// `words` of the first argument that extends past that name.
fn first_argument_after_name(words: &[Word]) -> Option<usize> {
    let arguments = Word::new(words[1..].iter().flat_map(|word| [word, " "]).collect());
    let name_end = secret_start(&arguments, Source::Typed)?;

    let mut word_start = 0;
    for (index, word) in words.iter().enumerate().skip(1) {
        let word_end = word_start + word.len();
        if word_end > name_end {
            return Some(index);
        }
        word_start = word_end + " ".len();
    }
    None
}

/// Whether `word` may be several words that are separated by something other than spaces, such as
/// tabs or no-break spaces.
pub fn is_joined(word: &str) -> bool {
    word.contains(|c: char| (c != ' ' && c.is_whitespace()) || is_invisible(c))
}

pub(super) fn masked(text: &str, source: Source) -> String {
    let is_padding = |c: char| c.is_whitespace() || ".,:;)`'\"".contains(c);
    match secret_start(text, source) {
        Some(start) if !text[start..].chars().all(is_padding) => {
            format!("{} {MASK}", &text[..start])
        }
        _ => text.to_owned(),
    }
}

/// Returns the offset after the first name in `text` that a password may follow: that of a command,
/// of an option such as `--password`, or of a variable such as `KMU_PASSWORD` or `HSM_PIN`.
fn secret_start(text: &str, source: Source) -> Option<usize> {
    let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '_' && c != '-';
    let mut words = text.split(is_separator).filter(|word| !word.is_empty()).peekable();
    let mut word_end = 0;
    while let Some(word) = words.next() {
        // `split` gives no offsets, so search from the end of the previous word.
        let word_start = word_end + text[word_end..].find(word)?;
        word_end = word_start + word.len();
        let has_arguments = words.peek().is_some_and(|next| is_first_argument(next));

        let may_be_command = has_arguments || source == Source::Typed;
        if may_be_command && let Some(name_end) = command_name_end(word) {
            return Some(word_start + name_end);
        }

        // Abbreviations such as `login` are English words too, so they need arguments to count.
        let is_abbreviation = has_arguments && resembles_name(word);
        if is_abbreviation || is_password_setting(word, &text[word_end..]) {
            return Some(word_end);
        }
    }
    None
}

/// Whether `word` is an option such as `--password`, or starts an assignment such as `HSM_PIN=`.
fn is_password_setting(word: &str, text_after: &str) -> bool {
    let is_option = word.starts_with("--") && word.ends_with("password");
    let is_variable = word.ends_with("PASSWORD") || word.ends_with("_PIN");
    is_option || (is_variable && text_after.starts_with('='))
}

/// If `word` contains one of `NAMES`, or is one in another case, returns the offset after that
/// name.
fn command_name_end(word: &str) -> Option<usize> {
    for name in NAMES.iter() {
        if let Some(start) = word.find(name) {
            return Some(start + name.len());
        }
        if word.eq_ignore_ascii_case(name) {
            return Some(word.len());
        }
    }
    None
}

fn is_first_argument(word: &str) -> bool {
    let is_flag = word.starts_with('-') && word.contains(char::is_alphabetic) && word != "-h";
    is_flag || mgmt_util::commands::login_type(&word.to_ascii_uppercase()).is_some()
}

/// Whether `word` is an abbreviation or a misspelling of one of `NAMES`.
fn resembles_name(word: &str) -> bool {
    let is_abbreviation = word.len() > 1 && NAMES.iter().any(|name| name.starts_with(word));
    is_abbreviation || nearest(word, NAMES.iter().copied()).is_some()
}
