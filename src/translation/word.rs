//! A command argument with its shell syntax and, if known, its value.

use crate::shell::quoting::quoted;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShellWord {
    /// The value, or `None` if it is only known at run time.
    pub value: Option<String>,
    /// The word in shell syntax, including any quotes.
    pub written: String,
}

impl ShellWord {
    /// A word with a known value, quoted for the shell if necessary.
    pub fn literal(value: &str) -> Self {
        Self { value: Some(value.to_owned()), written: quoted(value) }
    }

    pub fn is(&self, text: &str) -> bool {
        self.value.as_deref() == Some(text)
    }

    /// The value, or an empty string if it is only known at run time.
    pub fn value_or_empty(&self) -> &str {
        self.value.as_deref().unwrap_or_default()
    }

    /// The word without quotes around it.
    pub fn text(&self) -> &str {
        self.written.trim_matches('"')
    }

    /// The variable name, if the word is just `$NAME`, `${NAME}` or `${NAME[@]}`, with or without
    /// double quotes.
    pub fn variable(&self) -> Option<&str> {
        let name = self.text().strip_prefix('$')?;
        let name = name.strip_prefix('{').and_then(|name| name.strip_suffix('}')).unwrap_or(name);
        let name = name.strip_suffix("[@]").unwrap_or(name);
        let is_name =
            !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
        if is_name { Some(name) } else { None }
    }
}

/// The word as a command's declaration sees it: its value, or else its shell syntax.
impl AsRef<str> for ShellWord {
    fn as_ref(&self) -> &str {
        self.value.as_deref().unwrap_or(&self.written)
    }
}
