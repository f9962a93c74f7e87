//! A completion candidate, with the aliases that users can search for it by.

/// A word that can be typed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    pub value: String,
    /// What a list shows beside the value; empty if the value speaks for itself.
    pub meaning: String,
    /// The names that stand for the value, normalized.
    names: Vec<String>,
}

impl Choice {
    /// A value whose meaning is also its name.
    pub fn new(value: impl ToString, meaning: &str) -> Self {
        let names = vec![normalized(meaning)];
        Self { value: value.to_string(), meaning: meaning.to_owned(), names }
    }

    /// The same choice, known by these names instead of its meaning.
    pub fn known_as(self, names: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self { names: names.into_iter().map(|name| normalized(name.as_ref())).collect(), ..self }
    }

    /// Whether a word is one of its names in full.
    pub fn has_name(&self, word: &str) -> bool {
        self.names.contains(&normalized(word))
    }

    /// The choices that have this word as a name, or else as part of one.
    pub fn named<'c>(choices: &'c [Self], word: &str) -> Vec<&'c Self> {
        let part = normalized(word);
        if part.is_empty() {
            return Vec::new();
        }
        let exact: Vec<_> = choices.iter().filter(|choice| choice.has_name(word)).collect();
        let has_part = |choice: &&Self| choice.names.iter().any(|name| name.contains(&part));
        if exact.is_empty() { choices.iter().filter(has_part).collect() } else { exact }
    }
}

/// A name in lower case and without hyphens and underscores, so that `P-256` equals `p256`.
pub fn normalized(name: &str) -> String {
    name.to_lowercase().replace(['-', '_'], "")
}
