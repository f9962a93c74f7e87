//! The keys and users that tab completion offers.

use super::key_name::KeyName;
use crate::shell::completion::Choice;
use kmu_hsm::key::Class;
use kmu_hsm::names::{Handle, UserId};
use kmu_hsm::{CompletionData, Session};

#[derive(Default)]
pub struct CompletionSource {
    /// The newest keys visible to the user, with their classes and labels.
    pub keys: Vec<(Handle, Class, String)>,
    /// The handle, class and label of the newest keys that the user owns or that are shared with
    /// them. Used to complete `@LABEL`, and empty if the tool doesn't support that syntax.
    pub own_keys: Vec<(Handle, Class, String)>,
    pub users: Vec<(UserId, String)>,
    /// The users with whom a key can be shared.
    pub other_crypto_users: Vec<(UserId, String)>,
}

impl CompletionSource {
    /// Collects the keys and users that tab completion can offer to the session's user.
    pub fn new(session: &Session) -> Self {
        let CompletionData { keys, users } = session.completion_data();
        Self { keys, own_keys: Vec::new(), users, other_crypto_users: session.other_crypto_users() }
    }

    /// Completions for the handles of keys in the `wanted` classes, or of all keys if `None`.
    pub fn handles(&self, wanted: Option<&[Class]>) -> Vec<Choice> {
        let keys = self
            .keys
            .iter()
            .filter(|(_, class, _)| wanted.is_none_or(|classes| classes.contains(class)));
        keys.map(|(handle, class, label)| Choice::new(handle, &format!("{class} {label}")))
            .collect()
    }

    /// `@LABEL` and `CLASS@LABEL` completions for the user's labeled keys in the `wanted` classes.
    pub fn key_names(&self, wanted: &[Class]) -> Vec<Choice> {
        let mut names = Vec::new();
        for (_, class, label) in &self.own_keys {
            if wanted.contains(class) && !label.is_empty() {
                let name = KeyName::of_label(label);
                names.push(Choice::new(name, ""));
                names.push(Choice::new(KeyName { class: Some(*class), ..name }, ""));
            }
        }
        names
    }
}

/// Completions for user IDs, each described by the user's name.
pub fn user_ids(users: &[(UserId, String)]) -> Vec<Choice> {
    users.iter().map(|(id, name)| Choice::new(id, name)).collect()
}
