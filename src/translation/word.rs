//! A command argument with its shell syntax and, if known, its value.

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShellWord {
    /// Its value, unless only the shell knows it, as for most variables.
    pub value: Option<String>,
    /// The word as a shell script writes it.
    pub written: String,
}

impl ShellWord {
    /// A word that the old tool read itself.
    pub fn literal(value: &str) -> Self {
        Self { value: Some(value.to_owned()), written: quoted(value) }
    }

    pub fn is(&self, text: &str) -> bool {
        self.value.as_deref() == Some(text)
    }

    /// The word without quotes around it.
    pub fn text(&self) -> &str {
        self.written.trim_matches('"')
    }

    /// The variable that this word consists of, in quotes or not.
    pub fn variable(&self) -> Option<&str> {
        let name = self.text().strip_prefix('$')?;
        let name = name.strip_prefix('{').and_then(|name| name.strip_suffix('}')).unwrap_or(name);
        let name = name.strip_suffix("[@]").unwrap_or(name);
        let is_name = |it: char| it.is_ascii_alphanumeric() || it == '_';
        (!name.is_empty() && name.chars().all(is_name)).then_some(name)
    }
}

/// A text as one word of the shell.
pub fn quoted(text: &str) -> String {
    let is_plain =
        |character: char| character.is_ascii_alphanumeric() || "-_./:=,+@%".contains(character);
    if !text.is_empty() && text.chars().all(is_plain) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_becomes_one_word() {
        assert_eq!([quoted("a-b"), quoted("it's"), quoted("")], ["a-b", r"'it'\''s'", "''"]);
    }
}
