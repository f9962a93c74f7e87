//! Detects the curly quotes, dashes and special spaces that come with text pasted from documents.
//! They are hard to spot, so error messages point them out.

use std::fmt::Display;

/// Whether a character is a curly quote.
#[must_use]
pub fn is_quote(character: char) -> bool {
    matches!(character, '\u{2018}'..='\u{201f}')
}

/// Whether a character is an ASCII hyphen or a typographic dash.
#[must_use]
pub fn is_dash(character: char) -> bool {
    matches!(character, '-' | '\u{2010}'..='\u{2015}' | '\u{2212}')
}

/// Whether a character is a non-ASCII space or has zero width.
#[must_use]
pub fn is_invisible(character: char) -> bool {
    let is_space = character.is_whitespace() && !character.is_ascii();
    is_space || matches!(character, '\u{200b}' | '\u{2060}' | '\u{feff}')
}

/// A typographic character that stands in for plain text.
struct Lookalike {
    name: &'static str,
    /// The ASCII equivalent.
    plain: &'static str,
}

/// Describes `character` if it is typographic. Specific ranges precede the classes that have them.
fn identify(character: char) -> Option<Lookalike> {
    if character.is_ascii() {
        return None;
    }

    let (name, plain) = match character {
        '\u{a0}' | '\u{2007}' | '\u{202f}' => ("a non-breaking space", " "),
        _ if character.is_whitespace() => ("a typographic space", " "),
        _ if is_invisible(character) => ("an invisible character", ""),
        '\u{2018}'..='\u{201b}' => ("a curly quote", "'"),
        _ if is_quote(character) => ("a curly quote", "\""),
        _ if is_dash(character) => ("a typographic dash", "-"),
        _ => return None,
    };
    Some(Lookalike { name, plain })
}

/// Replaces typographic characters with their ASCII equivalents.
#[must_use]
pub fn as_typed(text: &str) -> String {
    let mut typed = String::with_capacity(text.len());
    for character in text.chars() {
        match identify(character) {
            Some(lookalike) => typed.push_str(lookalike.plain),
            None => typed.push(character),
        }
    }
    typed
}

/// Returns a hint about the first curly quote, typographic dash or unusual space in `line`, such as
/// "has a curly quote (U+201C): replace it with …". The hint doesn't include the line itself, which
/// may contain a password.
#[must_use]
pub fn in_line(line: &str) -> Option<String> {
    let character = line.chars().find(|character| identify(*character).is_some())?;
    let Lookalike { name, plain } = identify(character)?;

    let advice = match plain {
        "" => String::from("delete it"),
        " " => String::from("replace it with a regular space"),
        _ => format!("replace it with {plain}"),
    };
    Some(format!("has {name} (U+{:04X}): {advice}", u32::from(character)))
}

/// Like [`in_line`], but reports the first affected line of `text` with its line number. Skips
/// lines that start with `#`.
#[must_use]
pub fn in_text(text: &str) -> Option<String> {
    for (number, line) in (1..).zip(text.lines()) {
        let is_comment = line.trim_start().starts_with('#');
        if !is_comment && let Some(hint) = in_line(line) {
            return Some(format!("line {number} {hint}"));
        }
    }
    None
}

/// Formats `error`, appending a hint if [`in_text`] finds a typographic character in `text`.
#[must_use]
pub fn explain(error: &dyn Display, text: &str) -> String {
    match in_text(text) {
        Some(cause) => format!("{error}; {cause}"),
        None => error.to_string(),
    }
}

/// Formats `error`, appending a hint if [`in_line`] finds a typographic character in `line`.
pub(crate) fn explain_line(error: &dyn Display, line: &str) -> String {
    match in_line(line) {
        Some(cause) => format!("{error}; the line {cause}"),
        None => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_typographic_character_outside_comments_is_reported() {
        for (text, expected) in [
            (
                "a\u{a0}b",
                "line 1 has a non-breaking space (U+00A0): replace it with a regular space",
            ),
            ("# “a”\nb = “c”", "line 2 has a curly quote (U+201C): replace it with \""),
            ("‘a’", "line 1 has a curly quote (U+2018): replace it with '"),
            ("–l x", "line 1 has a typographic dash (U+2013): replace it with -"),
            ("a\u{200b}", "line 1 has an invisible character (U+200B): delete it"),
        ] {
            assert_eq!(in_text(text).as_deref(), Some(expected));
        }
        assert_eq!(in_text("schlüssel - \"a\"\t'b'"), None);
        assert_eq!(as_typed("–l\u{a0}“ü’s”\u{200b}"), "-l \"ü's\"");
    }
}
