//! Removes or masks the passwords in a line before it is echoed, recorded or saved to the history.

use super::words::{self, Word};
use kmu_hsm::user::PASSWORD_LENGTH;

/// Replaces a password in recordings and echoed lines.
pub const MASK: &str = "********";

/// The text that a recording shows in place of a password that is too short to be valid.
pub const SHORT_MASK: &str = "***";

/// Whether a word of a command line is a password, which must not be shown or saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Secrecy {
    Plain,
    Secret,
    /// A word that doesn't fit the command's syntax, such as an extra argument. It may be a
    /// misplaced password.
    Suspect,
}

impl Secrecy {
    pub fn suspect_if(may_be_password: bool) -> Self {
        if may_be_password { Self::Suspect } else { Self::Plain }
    }
}

/// Removes passwords and possible passwords from a line, so that it can be saved to the history.
/// Returns `None` if the line can't be split or isn't a command, because the whole line might be a
/// password, or if it is a request for help that may contain one.
pub fn for_history(
    line: &str,
    secrecy: impl Fn(&[Word]) -> Option<Vec<Secrecy>>,
) -> Option<String> {
    let words = words::split(line).ok()?;
    let word_secrecy = secrecy(&words)?;
    without_secrets(line, &words, &word_secrecy)
}

/// Removes possible passwords from a line with a misspelled command or an unclosed quote, so that
/// it can go into the history. Returns `None` if `nearest` finds no command similar to the first
/// word, because that word may itself be a password.
pub fn mistyped_for_history(
    line: &str,
    nearest: impl Fn(&str) -> Option<&'static str>,
    secrecy: impl Fn(&[Word]) -> Option<Vec<Secrecy>>,
) -> Option<String> {
    let words = split_leniently(line);
    let corrected_words = corrected(&words, nearest)?;
    let word_secrecy = secrecy(&corrected_words)?;
    without_secrets(line, &words, &word_secrecy)
}

/// Splits a line into words, falling back to splitting at whitespace if that fails. Otherwise, an
/// unclosed quote would merge the rest of the line into one word, along with any password in it.
fn split_leniently(line: &str) -> Vec<Word> {
    match words::split(line) {
        Ok(words) => words,
        Err(_) => line.split_whitespace().map(|word| Word::new(word.to_owned())).collect(),
    }
}

/// Corrects a misspelled command name, the first of `words`, by calling `nearest` on it. Returns
/// `None` if there is no similar command.
fn corrected(words: &[Word], nearest: impl Fn(&str) -> Option<&'static str>) -> Option<Vec<Word>> {
    let (first, rest) = words.split_first()?;
    let mut corrected = vec![Word::new(nearest(first)?.to_owned())];
    corrected.extend_from_slice(rest);
    Some(corrected)
}

/// A request for help is kept whole or not at all, because a part of it could run the command.
fn without_secrets(line: &str, words: &[Word], secrecy: &[Secrecy]) -> Option<String> {
    let mut kept = Vec::new();
    for (word, kind) in words.iter().zip(secrecy) {
        let is_safe = match kind {
            Secrecy::Plain => true,
            Secrecy::Suspect => words::asks_for_help(word),
            Secrecy::Secret => false,
        };
        if is_safe {
            kept.push(words::quoted(word));
        }
    }

    if kept.len() == words.len() {
        return Some(line.to_owned());
    }
    if words.iter().any(|word| words::asks_for_help(word)) {
        return None;
    }
    Some(kept.join(" "))
}

/// Masks the passwords in a line for recording. Returns `None` if the line can't be split, isn't a
/// known command, contains a line break, or has a misplaced word that may be a password.
pub fn masked(line: &str, classify: impl Fn(&[Word]) -> Option<Vec<Secrecy>>) -> Option<String> {
    let words = words::split(line).ok()?;
    // A line break can come from a command-line argument, or from Ctrl-V in the line editor.
    if line.contains(['\n', '\r']) {
        return None;
    }
    if words.is_empty() {
        return Some(line.to_owned());
    }

    let word_secrecy = classify(&words)?;
    if word_secrecy.contains(&Secrecy::Suspect) {
        return None;
    }
    if !word_secrecy.contains(&Secrecy::Secret) {
        return Some(line.to_owned());
    }

    let shown = words.iter().zip(word_secrecy).map(|(word, kind)| match kind {
        Secrecy::Secret => words::quoted(&mask(word)),
        _ => words::quoted(word),
    });
    Some(shown.collect::<Vec<_>>().join(" "))
}

/// Masks anything in a script line that may be a password, so that the line can be echoed. If the
/// command is unknown, `nearest` is called to find the one that was probably meant.
pub fn echoed(
    line: &str,
    nearest: impl Fn(&str) -> Option<&'static str>,
    classify: impl Fn(&[Word]) -> Option<Vec<Secrecy>>,
) -> String {
    let words = split_leniently(line);
    if words.is_empty() {
        return line.to_owned();
    }

    let Some(word_secrecy) = classify_leniently(&words, nearest, classify) else {
        // A line that resembles no command may itself be a password.
        return MASK.to_owned();
    };

    if words.iter().zip(&word_secrecy).all(|(word, kind)| is_safe_to_show(word, *kind)) {
        return line.to_owned();
    }

    let shown = words.iter().zip(word_secrecy).map(|(word, kind)| match kind {
        Secrecy::Plain => words::quoted(word),
        Secrecy::Secret | Secrecy::Suspect => MASK.to_owned(),
    });
    shown.collect::<Vec<_>>().join(" ")
}

/// Classifies `words` as typed or, if the command is unknown, as the nearest command.
fn classify_leniently(
    words: &[Word],
    nearest: impl Fn(&str) -> Option<&'static str>,
    classify: impl Fn(&[Word]) -> Option<Vec<Secrecy>>,
) -> Option<Vec<Secrecy>> {
    if let Some(word_secrecy) = classify(words) {
        return Some(word_secrecy);
    }
    let corrected_words = corrected(words, nearest)?;
    classify(&corrected_words)
}

fn is_safe_to_show(word: &str, secrecy: Secrecy) -> bool {
    let is_masked = word.bytes().all(|byte| byte == b'*');
    secrecy == Secrecy::Plain || is_masked
}

/// Returns the asterisks that stand in for `password` in a recording.
///
/// A password that is too short or too long gets a mask that is also too short or too long. A
/// replay then rejects it for the same reason, rather than treating it as a wrong password or
/// setting it as a new one.
fn mask(password: &str) -> String {
    match password.len() {
        0 => String::new(),
        length if length < *PASSWORD_LENGTH.start() => SHORT_MASK.to_owned(),
        length if length > *PASSWORD_LENGTH.end() => "*".repeat(PASSWORD_LENGTH.end() + 1),
        _ => MASK.to_owned(),
    }
}
