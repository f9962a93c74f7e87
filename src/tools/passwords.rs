//! Masks passwords in text that isn't a well-formed command: comments, rejected lines and
//! transcripts. The position of a password is unknown there, so everything after the name of a
//! command that takes one is masked.

use std::sync::LazyLock;

use super::{cloudhsm_mgmt_util as mgmt_util, key_mgmt_util};
use crate::recording::prompt;
use crate::shell::completion::suggest::nearest;
use crate::shell::input::secrets::{MASK, Secrecy, echoed};
use crate::shell::input::words::Word;
use kmu_cluster_setup::typography::is_invisible;

/// The names of the SDK 3 commands that take a password.
static NAMES: LazyLock<Vec<&str>> = LazyLock::new(|| {
    let keys = key_mgmt_util::commands::COMMANDS.iter().filter(|it| it.takes_secret());
    let users = mgmt_util::commands::COMMANDS.iter().filter(|it| it.takes_password());
    let mut names: Vec<_> = keys.map(|it| it.name()).chain(users.map(|it| it.name)).collect();
    names.sort_unstable();
    names.dedup();
    names
});

#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Typed,
    /// A tool's output, where a name counts only if arguments follow. Otherwise, a line such as
    /// `loginHSM failed` would be masked.
    Printed,
}

/// Masks the lines of a transcript, in order, for a report.
#[derive(Default)]
pub struct TranscriptMask {
    /// The masked words of the last command that its output might repeat, as in `Creating User …`.
    hidden: Vec<Word>,
}

impl TranscriptMask {
    pub fn apply(&mut self, line: &str) -> String {
        let (typed, shown) = if let Some(typed) = prompt::after_key_mgmt_util(line) {
            let nearest = key_mgmt_util::commands::nearest_name;
            (typed, echoed(typed, nearest, key_mgmt_util::secrets::secrecy))
        } else if let Some(typed) = prompt::after_mgmt_util(line) {
            (typed, echoed(typed, mgmt_util::commands::nearest_name, mgmt_util::secrets::secrecy))
        } else {
            let source = if line.starts_with(['#', '$']) { Source::Typed } else { Source::Printed };
            let line = masked(line, source);
            return self.hidden.iter().fold(line, |line, word| line.replace(&**word, MASK));
        };
        let hidden = typed.split(' ').filter(|word| is_joined(word) && !shown.contains(word));
        self.hidden = hidden.map(|word| Word::new(word.to_owned())).collect();
        let start = line.rfind(typed).unwrap_or_default();
        [&line[..start], &shown, &line[start + typed.len()..]].concat()
    }
}

/// Masks whatever may be a password in a comment, as in a commented-out login.
pub fn masked_comment(text: &str) -> String {
    masked(text, Source::Typed)
}

/// Marks more words as suspect if a command line is malformed, because a tool's syntax then says
/// little about them. That is so if the tool rejects it, or if it has [joined](is_joined) words.
pub fn with_malformed_words(
    words: &[Word],
    mut secrecy: Vec<Secrecy>,
    takes_password: bool,
    is_rejected: bool,
) -> Vec<Secrecy> {
    let joined =
        (0..words.len()).find(|at| secrecy[*at] == Secrecy::Plain && is_joined(&words[*at]));
    if !is_rejected && joined.is_none() {
        return secrecy;
    }
    let arguments = Word::new(words[1..].iter().flat_map(|word| [word, " "]).collect());
    let start = secret_start(&arguments, Source::Typed).unwrap_or(usize::MAX);
    let mut offset = 0;
    for (at, (word, secrecy)) in words.iter().zip(&mut secrecy).enumerate().skip(1) {
        let follows_joined = takes_password && joined.is_some_and(|joined| at >= joined);
        if *secrecy == Secrecy::Plain {
            *secrecy = Secrecy::suspect_if(follows_joined || offset + word.len() > start);
        }
        offset += word.len() + 1;
    }
    secrecy
}

/// Whether `word` may be several words that are separated by something other than spaces, such as
/// tabs or no-break spaces.
pub fn is_joined(word: &str) -> bool {
    word.contains(|it: char| it != ' ' && it.is_whitespace() || is_invisible(it))
}

fn masked(text: &str, source: Source) -> String {
    let is_padding = |it: char| it.is_whitespace() || ".,:;)`'\"".contains(it);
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
    let words = text.split(|it: char| !it.is_ascii_alphanumeric() && !"_-".contains(it));
    let mut words = words.filter(|word| !word.is_empty()).peekable();
    let mut end = 0;
    while let Some(word) = words.next() {
        let start = end + text[end..].find(word)?;
        end = start + word.len();
        let has_arguments = words.peek().is_some_and(|next| is_first_argument(next));
        let is_command = |name: &&str| word.contains(name) || word.eq_ignore_ascii_case(name);
        if (has_arguments || source == Source::Typed)
            && let Some(name) = NAMES.iter().copied().find(is_command)
        {
            return Some(start + word.find(name).unwrap_or_default() + name.len());
        }
        let is_option = word.starts_with("--") && word.ends_with("password");
        let is_variable = word.ends_with("PASSWORD") || word.ends_with("_PIN");
        // Abbreviations such as `login` are English words too, so they need arguments to count.
        if has_arguments && resembles_name(word)
            || is_option
            || is_variable && text[end..].starts_with('=')
        {
            return Some(end);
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
    word.len() > 1 && NAMES.iter().any(|name| name.starts_with(word))
        || nearest(word, NAMES.iter().copied()).is_some()
}
