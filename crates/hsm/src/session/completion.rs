//! Lists key handles and user names for tab completion. They are read directly from storage, so
//! injected faults aren't triggered.

use crate::cluster::users::user_type;
use crate::session::Session;
use crate::session::own_keys::owned_or_shared;
use crate::store::{self, KeyFilter};
use crate::types::{Class, Handle, UserId, UserType};

/// The maximum number of keys to offer for tab completion.
const MAX_KEYS: usize = 200;

/// Candidates for tab completion.
#[derive(Clone, Debug, Default)]
pub struct CompletionData {
    /// The handle, class and label of the most recent keys visible to the user, in creation order.
    pub keys: Vec<(Handle, Class, String)>,
    /// The ID and name of every user.
    pub users: Vec<(UserId, String)>,
}

impl Session {
    /// Returns the users and keys to offer for tab completion. Keys are included only if a crypto
    /// user is logged in and can see them. A list that can't be read is left empty.
    #[must_use]
    pub fn completion_data(&self) -> CompletionData {
        let keys = self.newest_keys(visible_to).unwrap_or_default();
        CompletionData { keys, users: self.user_names() }
    }

    /// Returns the most recent keys that are owned by or shared with the user. Unlike
    /// [`CompletionData::keys`], this omits other users' public keys.
    #[must_use]
    pub fn newest_own_keys(&self) -> Vec<(Handle, Class, String)> {
        self.newest_keys(owned_or_shared).unwrap_or_default()
    }

    /// The IDs and names of all users, or nothing if they can't be read.
    #[must_use]
    pub fn user_names(&self) -> Vec<(UserId, String)> {
        let users = self.state().read().users().unwrap_or_default();
        users.into_iter().map(|user| (user.id, user.name)).collect()
    }

    /// The IDs and names of all crypto users except the logged-in one, as candidates for sharing a
    /// key. Empty on a read error.
    #[must_use]
    pub fn other_crypto_users(&self) -> Vec<(UserId, String)> {
        let current = self.login.as_ref().map(|login| login.user);
        let users = self.state().read().users().unwrap_or_default().into_iter();
        users
            .filter(|user| {
                user_type(user) == Some(UserType::CryptoUser) && Some(user.id) != current
            })
            .map(|user| (user.id, user.name))
            .collect()
    }

    /// Returns the logged-in crypto user's newest `MAX_KEYS` keys that match, oldest first.
    fn newest_keys(
        &self,
        filter_for: fn(UserId) -> KeyFilter,
    ) -> Result<Vec<(Handle, Class, String)>, store::Error> {
        let user = match &self.login {
            Some(login) if login.user_type() == UserType::CryptoUser => login.user,
            _ => return Ok(Vec::new()),
        };

        let filter = filter_for(user);
        let mut keys = Vec::new();
        for store in [self.state(), self.session_keys()] {
            for (handle, class, label) in store.read().newest_keys(&filter, MAX_KEYS)? {
                if let Some(class) = Class::from_number(class) {
                    keys.push((Handle(handle), class, label));
                }
            }
        }

        keys.sort_by_key(|(handle, ..)| handle.serial());
        let excess = keys.len().saturating_sub(MAX_KEYS);
        keys.drain(..excess);
        Ok(keys)
    }
}

/// Returns a filter for the keys that `user` can see, including every public key.
fn visible_to(user: UserId) -> KeyFilter {
    KeyFilter { visible_to: Some((user, Class::Public.number())), ..KeyFilter::default() }
}
