//! The ways to name a key besides its decimal handle: a key reference, or a label, as in
//! `deleteKey -k @LABEL`.
//!
//! A name works wherever the SDK 3 tools take a handle. It means exactly one key, or the command
//! doesn't run.

use std::fmt;

use crate::shell::input::words::quoted;
use kmu_hsm::key::Class;
use kmu_hsm::names::{Handle, UserId};
use kmu_hsm::{Session, Status};

pub const ALL_CLASSES: [Class; 3] = [Class::Public, Class::Private, Class::Secret];

/// A handle that no key has. It stands in for a name that can't be looked up, so that the command
/// fails as it would with any handle.
pub const NO_KEY: Handle = Handle(0);

/// The maximum number of keys listed in an error message.
const MAX_CANDIDATES: usize = 10;

/// A reference to a key by label, written as `[OWNER/][CLASS]@LABEL`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyName<'a> {
    /// The name of the user who owns the key. Without one, the key is among those that the
    /// logged-in user owns or shares.
    pub owner: Option<&'a str>,
    pub class: Option<Class>,
    pub label: &'a str,
}

/// Why a name doesn't stand for a key.
#[derive(Debug)]
pub enum Unresolved {
    /// The keys can't be searched, for example because nobody is logged in. A request would fail
    /// with the same status.
    LookupFailed(Status),
    /// No key matches, as the text explains.
    NotFound(String),
    /// Several keys match. The text lists them.
    Ambiguous(String),
}

/// A key that has a name's label.
#[derive(Clone, Copy)]
struct Candidate {
    handle: Handle,
    class: Class,
    owner: UserId,
}

impl<'a> KeyName<'a> {
    /// Returns the name `@LABEL`.
    pub fn of_label(label: &'a str) -> Self {
        Self { owner: None, class: None, label }
    }

    /// Returns `None` if `word` isn't a name. Owners and labels may themselves contain `/` and `@`,
    /// so the shortest possible owner wins: `@a/@b` has none.
    pub fn parse(word: &'a str) -> Option<Self> {
        if let Some(name) = Self::parse_without_owner(word) {
            return Some(name);
        }

        for (slash, _) in word.match_indices('/') {
            if let Some(name) = Self::parse_without_owner(&word[slash + 1..]) {
                // Reject an empty owner: if `$OWNER` is unset, `$OWNER/@key` must select no key.
                let owner = &word[..slash];
                return if owner.is_empty() {
                    None
                } else {
                    Some(Self { owner: Some(owner), ..name })
                };
            }
        }
        None
    }

    /// Finds the only key with this name. It must be of `self.class` if that is set, and otherwise
    /// of one of `classes`. The lookup isn't a request to the cluster.
    pub fn resolve(self, session: &Session, classes: &[Class]) -> Result<Handle, Unresolved> {
        let labeled = self.labeled_keys(session).map_err(Unresolved::LookupFailed)?;

        if labeled.is_empty()
            && let Some(owner) = self.owner
            && !session.user_names().iter().any(|(_, name)| name.eq_ignore_ascii_case(owner))
        {
            let reason = "there is no such user; listUsers shows the user names";
            return Err(Unresolved::NotFound(reason.to_owned()));
        }

        let classes = match &self.class {
            Some(class) => std::slice::from_ref(class),
            None => classes,
        };
        let mut matches = labeled.clone();
        matches.retain(|key| classes.contains(&key.class));

        match matches[..] {
            [key] => Ok(key.handle),
            [] => Err(Unresolved::NotFound(self.explain_no_match(classes, &labeled))),
            _ => Err(Unresolved::Ambiguous(self.explain_ambiguity(&matches))),
        }
    }

    fn parse_without_owner(word: &'a str) -> Option<Self> {
        let (class_name, label) = word.split_once('@')?;
        // Reject an empty label: if `$LABEL` is unset, `@$LABEL` must not select an unlabeled key.
        if label.is_empty() {
            return None;
        }
        if class_name.is_empty() {
            return Some(Self::of_label(label));
        }

        let class = ALL_CLASSES.into_iter().find(|class| class.to_string() == class_name)?;
        Some(Self { owner: None, class: Some(class), label })
    }

    /// Returns the keys with this label and owner.
    fn labeled_keys(self, session: &Session) -> Result<Vec<Candidate>, Status> {
        let indexes = match self.owner {
            Some(owner) => session.keys_labeled(owner, self.label).into_result()?,
            None => {
                let keys = session.own_keys(Some(self.label)).into_result()?;
                keys.into_iter().map(|key| key.index).collect()
            }
        };

        let mut keys = Vec::new();
        for index in indexes {
            if let Some(class) = Class::from_number(index.class) {
                keys.push(Candidate { handle: Handle(index.handle), class, owner: index.owner });
            }
        }
        Ok(keys)
    }

    /// Explains that none of `labeled`, the keys that have this label, is of one of `classes`.
    fn explain_no_match(self, classes: &[Class], labeled: &[Candidate]) -> String {
        let subject = if self.owner.is_some() { "this user owns" } else { "you have" };
        let problem = if labeled.is_empty() {
            format!("{subject} no key with this label")
        } else {
            let classes: Vec<_> = classes.iter().map(Class::to_string).collect();
            let classes = classes.join(" or ");
            format!("{subject} no {classes} key with this label, only {}", list(labeled))
        };

        if labeled.is_empty() && self.label.starts_with(['\'', '"']) {
            return format!("{problem}; put the quote at the start of the name");
        }
        if self.owner.is_some() {
            return problem;
        }
        // Never suggest a particular owner. Anyone can create a key with this label, and would get
        // whatever the user then wraps with it.
        format!("{problem} (for another user's key, use OWNER/@LABEL)")
    }

    /// Lists the matching keys, and suggests each `CLASS@LABEL` that would select exactly one.
    fn explain_ambiguity(self, matches: &[Candidate]) -> String {
        let mut unique_names = Vec::new();
        for class in ALL_CLASSES {
            let count = matches.iter().filter(|key| key.class == class).count();
            if count == 1 {
                let name = Self { class: Some(class), ..self };
                unique_names.push(quoted(&name.to_string()));
            }
        }

        // Show only the form, for the same reason as in `explain_no_match`.
        let has_several_owners = matches.iter().any(|key| key.owner != matches[0].owner);
        let fallback = if has_several_owners { "OWNER/@LABEL" } else { "a handle" };
        let advice = if unique_names.is_empty() {
            format!("use {fallback}")
        } else {
            format!("use {} or {fallback}", unique_names.join(", "))
        };
        format!("{} keys match: {}; {advice}", matches.len(), list(matches))
    }
}

impl fmt::Display for KeyName<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(owner) = self.owner {
            write!(formatter, "{owner}/")?;
        }
        let class = self.class.map(|class| class.to_string()).unwrap_or_default();
        write!(formatter, "{class}@{}", self.label)
    }
}

fn list(keys: &[Candidate]) -> String {
    let shown = keys.iter().take(MAX_CANDIDATES);
    let shown: Vec<_> = shown.map(|key| format!("{} key {}", key.class, key.handle)).collect();
    match keys.len() - shown.len() {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}

/// The hint for a `search` by label that was given a name, and found nothing.
pub fn plain_label_hint(search: &str) -> String {
    format!("{search} takes a plain label, not a name such as @LABEL or private@LABEL")
}

/// Formats a handle as a key reference of `cloudhsm-cli`: `0x` and 16 digits.
pub fn reference(handle: Handle) -> String {
    format!("{:#018x}", handle.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_name_is_split_into_class_and_label_at_the_first_separator() {
        let parsed = |word| KeyName::parse(word).map(|name| (name.class, name.label));
        assert_eq!(parsed("@public@a b"), Some((None, "public@a b")));
        assert_eq!(parsed("secret@@"), Some((Some(Class::Secret), "@")));
        for word in ["7", "root", "@", "private@", "Private@root", "me@example.com"] {
            assert_eq!(parsed(word), None, "{word}");
        }
    }

    #[test]
    fn owner_ends_at_the_first_slash_that_a_name_follows() {
        for (word, owner, class, label) in [
            ("bob/@a", Some("bob"), None, "a"),
            ("bob/private@a", Some("bob"), Some(Class::Private), "a"),
            ("private/@a", Some("private"), None, "a"),
            ("ci@example.com/@a", Some("ci@example.com"), None, "a"),
            ("team/a/@b/@c", Some("team/a"), None, "b/@c"),
            ("@a/@b", None, None, "a/@b"),
            ("public@a/secret@b", None, Some(Class::Public), "a/secret@b"),
        ] {
            let name = KeyName { owner, class, label };
            assert_eq!(KeyName::parse(word), Some(name));
            assert_eq!(name.to_string(), word);
        }
        for word in ["/@a", "/@a/@b", "bob/", "bob/@", "bob/a", "bob/7", "bob/Private@a"] {
            assert_eq!(KeyName::parse(word), None, "{word}");
        }
    }

    #[test]
    fn error_lists_only_ten_keys_when_many_share_a_label() {
        let key = |handle| Candidate { handle: Handle(handle), class: Class::Secret, owner: 3 };
        let keys: Vec<_> = (6..20).map(key).collect();
        let error = KeyName::of_label("a").explain_ambiguity(&keys);
        assert!(error.starts_with("14 keys match: secret key 6, "), "{error}");
        assert!(error.ends_with("secret key 15 and 4 more; use a handle"), "{error}");
    }
}
