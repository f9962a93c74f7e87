//! Escapes control characters in untrusted text. A key label, for example, could otherwise change
//! the terminal's title or clipboard, or reverse the direction of the text.

/// Escapes control and text-direction characters in Rust's notation, such as `\u{1b}`.
#[must_use]
pub fn escape_controls(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if needs_escaping(character) {
            escaped.extend(character.escape_default());
        } else {
            escaped.push(character);
        }
    }
    escaped
}

/// Whether `character` is a control character, a line separator or a text-direction control.
#[must_use]
pub fn needs_escaping(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}')
        || ('\u{2066}'..='\u{2069}').contains(&character)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped_and_other_text_is_unchanged() {
        assert_eq!(escape_controls("a\x1b]0;b\x07\u{9b}c\r\n"), "a\\u{1b}]0;b\\u{7}\\u{9b}c\\r\\n");
        assert_eq!(escape_controls("schl\u{fc}ssel \u{1f511}"), "schl\u{fc}ssel \u{1f511}");
    }
}
