//! Quoting for the system's shell. For kmu's own prompt, see [`super::input::words::quoted`].

/// Quotes `text` as a single shell word, if necessary.
pub fn quoted(text: &str) -> String {
    if !text.is_empty() && text.chars().all(is_plain) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

fn is_plain(character: char) -> bool {
    character.is_ascii_alphanumeric() || "-_./:=,+@%".contains(character)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_shell_quoted_only_when_needed() {
        assert_eq!([quoted("a-b"), quoted("it's"), quoted("")], ["a-b", r"'it'\''s'", "''"]);
    }
}
