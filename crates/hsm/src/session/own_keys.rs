//! Lists keys for kmu's extensions, such as referring to a key by label. This bypasses the emulated
//! HSM, so it triggers no injected fault, writes no audit event and uses no randomness.

use crate::session::Session;
use crate::session::keys::{Persistence, open_row, placement};
use crate::session::login::Login;
use crate::store::{KeyFilter, KeyIndex, KeyRow, KeySearch, known_to};
use crate::types::{Answer, Key, Outcome, ReturnCode, UserId, UserType};

/// A key that a user owns, or that is shared with the user.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct OwnKey {
    /// The columns that are stored unencrypted.
    pub index: KeyIndex,
    /// All attributes; `None` if the key's record is damaged.
    pub key: Option<Key>,
}

impl Session {
    /// Lists the keys that the user owns or that are shared with the user, oldest first. Token keys
    /// are listed even if their nodes are down. If `label` is given, it must match exactly.
    ///
    /// Requires a logged-in crypto user, and otherwise fails with the same code as a request would.
    #[must_use]
    pub fn own_keys(&self, label: Option<&str>) -> Answer<Vec<OwnKey>> {
        Answer::local(self.read_own_keys(label))
    }

    /// Lists the keys that have this `label` and belong to the user named `owner`, oldest first.
    /// Only the unencrypted columns are returned, because the user may lack access to the keys.
    ///
    /// Requires a login of any type, and otherwise fails with the same code as a request would.
    #[doc(hidden)]
    #[must_use]
    pub fn keys_labeled(&self, owner: &str, label: &str) -> Answer<Vec<KeyIndex>> {
        Answer::of(|| {
            self.verified_login()?;

            // A name can mean different users on different nodes, so prefer this session's node.
            let rows = self.state().read().user_rows()?;
            let mut users = known_to(&rows, Some(self.nodes().session_node()));
            users.extend(known_to(&rows, None));
            let Some(user) = users.iter().find(|user| user.name.eq_ignore_ascii_case(owner)) else {
                return Ok(Vec::new());
            };

            // Search by label alone. Given the owner too, PostgreSQL may read all the owner's keys.
            let filter = KeyFilter { label: Some(label.to_owned()), ..KeyFilter::default() };
            let labeled = self.matching_rows(&filter)?.into_iter();
            Ok(labeled.map(|(row, _)| row.index).filter(|index| index.owner == user.id).collect())
        })
    }

    /// Reads the keys that the logged-in crypto user owns or shares, optionally only those with
    /// `label`.
    fn read_own_keys(&self, label: Option<&str>) -> Outcome<Vec<OwnKey>> {
        let login = self.verified_login()?;
        if login.user_type() != UserType::CryptoUser {
            return Err(ReturnCode::INVALID_USER_TYPE.into());
        }

        let filter = KeyFilter { label: label.map(str::to_owned), ..owned_or_shared(login.user) };
        let mut keys = Vec::new();
        for (row, persistence) in self.matching_rows(&filter)? {
            // A damaged key is still listed, with only its unencrypted columns.
            let key = open_row(&row, persistence, &login.cluster_key).ok().map(|open| open.key);
            keys.push(OwnKey { index: row.index, key });
        }
        Ok(keys)
    }

    /// Returns the login, unless the session was lost or the user has been deleted.
    fn verified_login(&self) -> Outcome<&Login> {
        let login = self.login_unless_lost()?;

        // Discard the rows prefetched for the previous request, which may be stale.
        self.state().forget();
        login.check(&self.state().read(), self.nodes().session_node())?;
        Ok(login)
    }

    /// Reads the matching token keys and this session's matching keys, oldest first.
    fn matching_rows(&self, filter: &KeyFilter) -> Outcome<Vec<(KeyRow, Persistence)>> {
        let nodes = self.nodes();
        let mut rows = Vec::new();
        for persistence in [Persistence::Session, Persistence::Token] {
            for row in self.store(persistence).read().rows_of_keys(&KeySearch::from(filter))? {
                // A session key doesn't survive the loss of its node, but its row stays in the
                // store until the next request. Leave such keys out.
                if !persistence.is_token() && nodes.have_lost(placement(&row.index, persistence)) {
                    continue;
                }
                rows.push((row, persistence));
            }
        }

        rows.sort_by_key(|(row, _)| (row.index.serial, row.index.handle));
        Ok(rows)
    }
}

/// Returns a filter for the keys that `user` owns or that are shared with `user`. Another user's
/// public key doesn't match unless it is shared.
pub(crate) fn owned_or_shared(user: UserId) -> KeyFilter {
    const NO_CLASS: u8 = 0;
    KeyFilter { visible_to: Some((user, NO_CLASS)), ..KeyFilter::default() }
}
