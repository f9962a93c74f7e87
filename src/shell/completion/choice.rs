//! Completion candidates and their searchable aliases.

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    pub value: String,
    /// The description shown next to the value; empty if the value needs none.
    pub meaning: String,
    /// Normalized aliases that also match this value.
    names: Vec<String>,
}

impl Choice {
    /// Creates a completion candidate for `value`, with `meaning` as its description. `meaning` is
    /// also its alias, so the user can type that to find the value.
    pub fn new(value: impl ToString, meaning: &str) -> Self {
        let names = vec![normalized(meaning)];
        Self { value: value.to_string(), meaning: meaning.to_owned(), names }
    }

    /// Replaces this candidate's aliases with `names`. An alias is another word that the user can
    /// type to find the value.
    pub fn known_as(self, names: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self { names: names.into_iter().map(|name| normalized(name.as_ref())).collect(), ..self }
    }

    /// Whether `word` matches an alias exactly, after normalization.
    pub fn has_name(&self, word: &str) -> bool {
        self.names.contains(&normalized(word))
    }

    /// Looks up `word` among the aliases of `choices`. Returns the exact matches or, if there are
    /// none, the choices that have an alias containing `word`.
    pub fn named<'c>(choices: &'c [Self], word: &str) -> Vec<&'c Self> {
        let part = normalized(word);
        if part.is_empty() {
            return Vec::new();
        }

        let exact: Vec<_> = choices.iter().filter(|choice| choice.has_name(word)).collect();
        if !exact.is_empty() {
            return exact;
        }
        choices.iter().filter(|choice| choice.has_name_containing(&part)).collect()
    }

    fn has_name_containing(&self, part: &str) -> bool {
        self.names.iter().any(|name| name.contains(part))
    }
}

/// Lowercases a name and strips hyphens and underscores, so that `P-256` equals `p256`.
pub fn normalized(name: &str) -> String {
    name.to_lowercase().replace(['-', '_'], "")
}
