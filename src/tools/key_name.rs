//! The ways to name a key besides its decimal handle: a key reference, or a label, as in
//! `deleteKey -k @LABEL`.
//!
//! A label works for any flag that takes a handle. The command doesn't run if the label matches no
//! key of a suitable class, or more than one.

use std::fmt;

use crate::shell::input::words::quoted;
use kmu_hsm::Status;
use kmu_hsm::key::Class;
use kmu_hsm::names::Handle;

pub const ALL_CLASSES: [Class; 3] = [Class::Public, Class::Private, Class::Secret];

/// The maximum number of keys listed in an error message.
const MAX_CANDIDATES: usize = 10;

/// A function that finds the user's keys with a given label. It fails with the same status as an
/// HSM request would, for example when no crypto user is logged in.
pub type KeyLookup<'a> = &'a dyn Fn(&str) -> Result<Vec<(Handle, Class)>, Status>;

/// A reference to a key by label, written as `@LABEL` or `CLASS@LABEL`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyName<'a> {
    pub class: Option<Class>,
    pub label: &'a str,
}

impl<'a> KeyName<'a> {
    /// Parses `@LABEL` or `CLASS@LABEL`, or returns `None` if `word` is neither. The label may
    /// itself contain `@`.
    pub fn parse(word: &'a str) -> Option<Self> {
        let (class_name, label) = word.split_once('@')?;
        // Reject an empty label: if `$LABEL` is unset, `@$LABEL` must not select an unlabeled key.
        if label.is_empty() {
            return None;
        }
        if class_name.is_empty() {
            return Some(Self { class: None, label });
        }

        let class = ALL_CLASSES.into_iter().find(|class| class.to_string() == class_name)?;
        Some(Self { class: Some(class), label })
    }

    /// Picks one key from `labeled`, the keys that have this label. The key must be of `self.class`
    /// if that is set, and otherwise of one of `classes`.
    ///
    /// Unless exactly one key qualifies, returns an error message for the user.
    pub fn select(self, classes: &[Class], labeled: &[(Handle, Class)]) -> Result<Handle, String> {
        let classes = match &self.class {
            Some(class) => std::slice::from_ref(class),
            None => classes,
        };
        let mut matches = labeled.to_vec();
        matches.retain(|(_, class)| classes.contains(class));

        match matches[..] {
            [(handle, _)] => Ok(handle),
            [] => Err(self.explain_no_match(classes, labeled)),
            _ => Err(self.explain_ambiguity(&matches)),
        }
    }

    /// Explains that none of `labeled`, the keys that have this label, is of one of `classes`.
    fn explain_no_match(self, classes: &[Class], labeled: &[(Handle, Class)]) -> String {
        if !labeled.is_empty() {
            let classes: Vec<_> = classes.iter().map(Class::to_string).collect();
            let classes = classes.join(" or ");
            return format!("you have no {classes} key with this label, only {}", list(labeled));
        }
        if self.label.starts_with(['\'', '"']) {
            return String::from("you have no key with this label; put the quote before the @");
        }

        let public_key_note = if classes.contains(&Class::Public) {
            " (another user's public key needs its handle)"
        } else {
            ""
        };
        format!("you have no key with this label{public_key_note}; $ keys lists your keys")
    }

    /// Lists the matching keys, and suggests each `CLASS@LABEL` that would select exactly one.
    fn explain_ambiguity(self, matches: &[(Handle, Class)]) -> String {
        let mut unique_names = Vec::new();
        for class in ALL_CLASSES {
            let count = matches.iter().filter(|(_, key_class)| *key_class == class).count();
            if count == 1 {
                let name = Self { class: Some(class), ..self };
                unique_names.push(quoted(&name.to_string()));
            }
        }

        let advice = if unique_names.is_empty() {
            String::from("use a handle")
        } else {
            format!("use {} or a handle", unique_names.join(", "))
        };
        format!("{} keys match: {}; {advice}", matches.len(), list(matches))
    }
}

impl fmt::Display for KeyName<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let class = self.class.map(|class| class.to_string()).unwrap_or_default();
        write!(formatter, "{class}@{}", self.label)
    }
}

fn list(keys: &[(Handle, Class)]) -> String {
    let shown = keys.iter().take(MAX_CANDIDATES);
    let shown: Vec<_> = shown.map(|(handle, class)| format!("{class} key {handle}")).collect();
    match keys.len() - shown.len() {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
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
    fn error_lists_only_ten_keys_when_many_share_a_label() {
        let keys: Vec<_> = (6..20).map(|handle| (Handle(handle), Class::Secret)).collect();
        let error = KeyName { class: None, label: "a" }.select(&ALL_CLASSES, &keys).unwrap_err();
        assert!(error.starts_with("14 keys match: secret key 6, "), "{error}");
        assert!(error.ends_with("secret key 15 and 4 more; use a handle"), "{error}");
    }
}
