//! Sends queries to a remote database before their results are needed, to save round trips.

use super::{KeyFilter, KeySearch, Store, View};

/// A query that can be prefetched. Each is named after the [`View`] method that reads its result.
#[derive(Clone, Copy)]
pub(crate) enum Query<'a> {
    Users,
    TypeOfUser { node: u8, user: u16 },
    Key(u64),
    FindKeys(&'a KeyFilter),
    FindMatches(&'a KeySearch, Option<usize>),
    KeysByClass,
    HighestSerial,
    HasCopies,
    Tokens,
    Setting(&'a str),
    Blob(&'a str),
}

impl Query<'_> {
    /// Queues the query. The backend doesn't run it yet, so there is no result or error to handle.
    fn queue(self, view: &View<'_>) {
        match self {
            Self::Users => drop(view.users()),
            Self::TypeOfUser { node, user } => drop(view.type_of_user(node, user)),
            Self::Key(handle) => drop(view.key(handle)),
            Self::FindKeys(filter) => drop(view.find_keys(filter)),
            Self::FindMatches(search, limit) => drop(view.find_matches(search, limit)),
            Self::KeysByClass => drop(view.keys_by_class()),
            Self::HighestSerial => drop(view.highest_serial()),
            Self::HasCopies => drop(view.has_migrated_public_keys()),
            Self::Tokens => drop(view.tokens()),
            Self::Setting(name) => drop(view.setting(name)),
            Self::Blob(name) => drop(view.blob(name)),
        }
    }
}

impl Store {
    /// Queues `queries` to be sent with the next query or transaction, which saves a round trip for
    /// each. The results are cached until the next write, the start or end of a transaction, or a
    /// call to `Store::forget`. Does nothing for a local database.
    pub(crate) fn prefetch(&self, queries: &[Query<'_>]) {
        self.backend.prefetch(&|| {
            for query in queries {
                query.queue(&self.read());
            }
        });
    }
}
