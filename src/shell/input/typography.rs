//! Detects curly quotes, long dashes and other characters that come from pasting formatted text.
//! Like the real tools, kmu takes them literally, so the label “backup” includes its quotes. kmu
//! also prints a warning, because the difference is hard to see.

use super::secrets::Secrecy;
use super::words::Word;
use kmu_cluster_setup::typography::{in_line, is_dash, is_invisible, is_quote};

/// Returns a warning about the first word that starts with a curly quote or a typographic dash, or
/// has an invisible character, a tab before a flag, or trailing whitespace. `secrecy` identifies
/// possible passwords, which the warning never quotes.
pub fn remark(words: &[Word], secrecy: impl Fn() -> Option<Vec<Secrecy>>) -> Option<String> {
    for (index, word) in words.iter().enumerate() {
        let Some(problem) = describe(word, index) else { continue };
        return Some(match flag_before(words, index, secrecy) {
            Some(flag) => format!("the value of {flag} {problem}"),
            None => format!("word {} {problem}", index + 1),
        });
    }
    None
}

/// Returns the word before `words[index]` if it is a flag, and certainly not a password.
fn flag_before(
    words: &[Word],
    index: usize,
    secrecy: impl Fn() -> Option<Vec<Secrecy>>,
) -> Option<&str> {
    let previous = index.checked_sub(1)?;
    if !words[previous].starts_with('-') {
        return None;
    }

    match secrecy()?.get(previous)? {
        Secrecy::Plain => Some(&words[previous]),
        Secrecy::Secret | Secrecy::Suspect => None,
    }
}

/// Describes a typographic character in `word`, as a phrase such as "starts with a curly quote".
/// `index` is the word's position in its line.
fn describe(word: &str, index: usize) -> Option<String> {
    let first = word.chars().next()?;
    if is_quote(first) {
        return Some(format!("starts with a curly quote ({first}) instead of \""));
    }
    if first != '-' && is_dash(first) {
        return Some(format!("starts with a typographic dash ({first}) instead of -"));
    }
    if let Some(invisible) = word.chars().find(|character| is_invisible(*character)) {
        return Some(format!("contains an invisible character (U+{:04X})", u32::from(invisible)));
    }
    // A tab in the first word makes it an unknown command, which has its own error.
    if index > 0 && word.contains("\t-") {
        return Some("has a tab that hides the flag after it; use a space instead".into());
    }
    trailing_space(word).map(str::to_owned)
}

fn trailing_space(value: &str) -> Option<&'static str> {
    match value.chars().next_back()? {
        '\t' => Some("has a trailing tab, which is taken literally"),
        ' ' => Some("has a trailing space, which is taken literally"),
        _ => None,
    }
}

/// Returns a warning if a password supplied separately from a command has trailing whitespace or a
/// typographic character. `source` is how the warning refers to the password.
pub fn password_remark(source: &str, password: &str) -> Option<String> {
    let problem = match trailing_space(password) {
        Some(problem) => problem.to_owned(),
        None => in_line(password)?,
    };
    Some(format!("{source} {problem}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::input::words::split;

    #[test]
    fn warning_points_out_the_first_lookalike_or_invisible_character() {
        let plain = |words: &[Word]| Some(vec![Secrecy::Plain; words.len()]);
        for (line, expected) in [
            (
                "findKey -l “my key”",
                Some("the value of -l starts with a curly quote (“) instead of \""),
            ),
            ("loginHSM –u CU –s x", Some("word 2 starts with a typographic dash (–) instead of -")),
            (
                "genSymKey \u{2212}t 31",
                Some("word 2 starts with a typographic dash (\u{2212}) instead of -"),
            ),
            (
                "createUser CU carol carol_pwd\u{a0}",
                Some("word 4 contains an invisible character (U+00A0)"),
            ),
            ("findKey\u{200b}", Some("word 1 contains an invisible character (U+200B)")),
            ("findKey -l it’s -id 1–2", None),
            ("findKey -l 'my key' -id \"x\ty\"", None),
            ("", None),
        ] {
            let words = split(line).unwrap();
            assert_eq!(remark(&words, || plain(&words)).as_deref(), expected, "{line}");
        }
    }

    #[test]
    fn warning_about_a_curly_quote_never_reveals_a_password() {
        let words = split("loginHSM -p -secret “x”").unwrap();
        let expected = "word 4 starts with a curly quote (“) instead of \"";
        for secrecy in [None, Some(vec![Secrecy::Plain, Secrecy::Plain, Secrecy::Secret])] {
            assert_eq!(remark(&words, || secrecy.clone()).as_deref(), Some(expected));
        }
    }
}
