//! Reads the attributes of every user's keys for the report of `kmu run`.

use crate::cluster::users;
use crate::crypto::seal::SealingKey;
use crate::session::Session;
use crate::session::keys::{Persistence, open_row};
use crate::store::KeyRow;
use crate::types::{Key, LoginType};

/// Decrypts the records of one cluster and its copies. It isn't part of this crate's stable
/// interface.
pub struct KeyReader(pub(crate) Box<SealingKey>);

impl KeyReader {
    /// The attributes of a token key, or `None` if its record is damaged.
    #[must_use]
    pub fn read(&self, row: &KeyRow) -> Option<Key> {
        open_row(row, Persistence::Token, &self.0).ok().map(|opened| opened.key)
    }
}

impl Session {
    /// Unlocks the cluster with a crypto user's password. This is no login: it writes no audit
    /// event, and a wrong password doesn't count toward lockout.
    #[doc(hidden)]
    pub fn key_reader(&mut self, name: &str, password: &str) -> Option<KeyReader> {
        let rows = self.state().read().users().ok()?;
        let user = rows.iter().find(|row| users::is_named(row, LoginType::CryptoUser, name))?;
        let cluster_key = users::open_slot(user, password).ok()??;
        // The program's first login would migrate old records, which would look like a change.
        self.upgrade(&cluster_key).ok()?;
        Some(KeyReader(cluster_key))
    }
}
