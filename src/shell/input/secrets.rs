//! Keeps the passwords in a line out of its echo, of recordings and of the history file.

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

/// How the history keeps a command. A recalled line never means something else, and no possible
/// password reaches the history file.
#[derive(Debug, PartialEq, Eq)]
pub enum HistoryEntry {
    /// The line is saved as it was typed.
    Saved,
    /// These words replace the line. They are the same command, but prompt for its password.
    WithoutPassword(Vec<Word>),
    /// The line can be recalled as it was typed until kmu exits, and isn't saved.
    MemoryOnly,
}

impl HistoryEntry {
    /// Chooses the entry for a line whose `words` have this `secrecy`, which is `None` if the line
    /// isn't a command.
    ///
    /// If the line has one password and no suspect word, `without_password` is called with that
    /// password's index. It returns `None` unless the command is well-formed and can prompt for it.
    pub fn choose(
        words: &[Word],
        secrecy: Option<Vec<Secrecy>>,
        without_password: impl FnOnce(usize) -> Option<Vec<Word>>,
    ) -> Self {
        let Some(secrecy) = secrecy else { return Self::MemoryOnly };
        let hidden: Vec<_> =
            (0..secrecy.len()).filter(|at| secrecy[*at] != Secrecy::Plain).collect();

        if hidden.is_empty() {
            return Self::Saved;
        }
        if let [at] = hidden[..]
            && secrecy[at] == Secrecy::Secret
            && !is_misplaced_flag(&words[at])
            && let Some(entry) = without_password(at)
        {
            return Self::WithoutPassword(entry);
        }
        Self::MemoryOnly
    }
}

/// Whether the word in the position of a password is really a flag or a request for help.
fn is_misplaced_flag(word: &str) -> bool {
    let is_too_short = word.len() < *PASSWORD_LENGTH.start();
    is_too_short && (word.starts_with('-') || words::asks_for_help(word))
}

/// Splits a line into words, falling back to splitting at whitespace if that fails. Otherwise, an
/// unclosed quote would merge the rest of the line into one word, along with any password in it.
fn split_leniently(line: &str) -> Vec<Word> {
    match words::split(line) {
        Ok(words) => words,
        Err(_) => line.split_whitespace().map(|word| Word::new(word.to_owned())).collect(),
    }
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

/// Returns what a recording keeps of the answer to a question, which may really be a command or a
/// password.
///
/// A nonzero number becomes 1, because `setAttribute` reads it as a boolean. Other text longer than
/// one character is masked.
pub fn recorded_answer(answer: &str) -> &str {
    let answer = answer.trim();
    match answer.parse::<i64>() {
        Ok(0) => "0",
        Ok(_) => "1",
        Err(_) if answer.len() <= 1 && !answer.contains(char::is_control) => answer,
        Err(_) => MASK,
    }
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

    let (name, arguments) = words.split_first()?;
    let mut corrected = vec![Word::new(nearest(name)?.to_owned())];
    corrected.extend_from_slice(arguments);
    classify(&corrected)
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
