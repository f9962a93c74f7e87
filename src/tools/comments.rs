//! Masks the passwords in a script's comments before they are echoed or recorded.

use crate::shell::input::secrets::{MASK, Secrecy};
use crate::shell::input::words::Word;

/// Masks the words in a comment that look like passwords, as in a commented-out login.
pub fn masked(text: &str, secrecy: impl Fn(&[Word]) -> Option<Vec<Secrecy>>) -> String {
    let bare = |word: &str| Word::new(word.trim_start_matches(['#', '`']).to_owned());
    let words: Vec<Word> = text.split_whitespace().map(bare).collect();
    let mut is_hidden: Vec<_> = (0..words.len()).map(|at| looks_secret(&words, at)).collect();
    for start in 0..words.len().saturating_sub(1) {
        let Some(found) = secrecy(&words[start..]) else { continue };
        // A command name can also appear in an ordinary sentence. Treat the words as a command, and
        // mask possible passwords in it, only if the word after the name looks like an argument.
        if found.get(1) == Some(&Secrecy::Plain) || words[start + 1].starts_with('-') {
            for (is_hidden, found) in is_hidden[start..].iter_mut().zip(found) {
                *is_hidden |= found != Secrecy::Plain;
            }
        }
    }
    if !is_hidden.contains(&true) {
        return text.to_owned();
    }
    let words = text.split_whitespace().zip(is_hidden);
    words.flat_map(|(word, is_hidden)| [" ", if is_hidden { MASK } else { word }]).collect()
}

/// Returns true if `words[at]` looks like a password, regardless of which tool is running. It
/// recognizes the value of `--password`, the password in a command such as
/// `loginHSM CO admin PASSWORD`, and assignments such as `KMU_PASSWORD=...` or `HSM_PIN=...`.
fn looks_secret(words: &[Word], at: usize) -> bool {
    let before = |count: usize| at.checked_sub(count).map_or("", |at| words[at].as_str());
    let is_secret_variable = |name: &str| name.ends_with("PASSWORD") || name.ends_with("_PIN");
    before(1) == "--password"
        || words[at]
            .split_once('=')
            .is_some_and(|(name, _)| is_secret_variable(name) || name == "--password")
        || ["loginHSM", "createUser", "changePswd"].contains(&before(3))
            && ["CU", "CO", "PCO", "PRECO", "AU"].contains(&before(2))
}
