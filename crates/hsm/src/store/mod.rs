//! Storage for a cluster's state: SQLite in a directory or in memory, or PostgreSQL for a cluster
//! that several machines share. The store reads and writes rows without interpreting them.

mod backend;
mod cluster_name;
mod copy;
mod dev;
mod directory;
mod error;
mod events;
mod format;
mod indexes;
mod key_search;
mod keys;
mod location;
mod old_keys;
mod permissions;
#[cfg(feature = "postgres")]
mod postgres;
mod prefetch;
mod public_keys;
#[cfg(test)]
pub(crate) mod races;
mod schema;
mod sqlite;
mod tokens;
mod users;
mod value;

use std::cell::Cell;
use std::sync::OnceLock;

use crate::types::Outcome;
use backend::Backend;

pub use dev::check_outside_dev;
pub use directory::{CLI_HISTORY_NAME, HISTORY_NAME, MGMT_HISTORY_NAME};
pub use error::Error;
pub(crate) use error::unless_damaged;
pub use key_search::KeyFilter;
pub(crate) use key_search::{KeySearch, KeyUsers};
pub use keys::{KeyIndex, KeyRow};
pub use location::Location;
pub use permissions::work_for;
pub(crate) use prefetch::Query;
pub use sqlite::{close_inherited, has as is_open};
pub use tokens::TokenRow;
pub use users::{UserList, UserRow, known_to};

/// The callback from `watch_changes`. It is called with `true` before a write transaction begins,
/// and with `false` after it ends.
static WATCHER: OnceLock<fn(bool)> = OnceLock::new();

/// Registers a callback that gets `true` before a write transaction begins and `false` after it
/// ends. The program shouldn't be suspended during a transaction, because other processes would be
/// stuck waiting for the write lock.
///
/// The callback isn't called for in-memory stores, while a store is being opened, or when the
/// source of a copy is locked. Only the first registration has an effect.
pub fn watch_changes(watcher: fn(is_changing: bool)) {
    let _ = WATCHER.set(watcher);
}

/// A summary of what a cluster holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contents {
    /// The number of rows in the `users` table, including those for deleted users.
    pub users: u64,
    /// The number of token keys. A key pair counts as two.
    pub keys: u64,
}

/// Everything needed to open another connection to the same database.
#[derive(Clone)]
pub(crate) enum Endpoint {
    Sqlite(sqlite::Endpoint),
    #[cfg(feature = "postgres")]
    Postgres(postgres::Endpoint),
}

impl Endpoint {
    fn connect(&self) -> Result<Box<dyn Backend>, Error> {
        Ok(match self {
            Self::Sqlite(endpoint) => sqlite::connect(endpoint)?,
            #[cfg(feature = "postgres")]
            Self::Postgres(endpoint) => Box::new(endpoint.connect()?),
        })
    }
}

/// A connection to a cluster's database. Each session has its own.
pub struct Store {
    backend: Box<dyn Backend>,
    endpoint: Endpoint,
    is_new: bool,
    /// Whether audit logging is on. If so, debug builds assert that a transaction that modifies
    /// keys or calls `put_user` also adds an audit event.
    pub(crate) is_audited: bool,
}

impl Store {
    /// The storage format version that this version of kmu writes.
    pub const FORMAT: i64 = schema::FORMAT;

    /// Creates an in-memory database, which is discarded when its last connection closes.
    ///
    /// # Errors
    /// If there isn't enough memory.
    pub fn in_memory() -> Result<Self, Error> {
        Self::connect(Endpoint::Sqlite(sqlite::Endpoint::in_memory()))
    }

    /// Opens a connection to the database at `endpoint`.
    pub(crate) fn connect(endpoint: Endpoint) -> Result<Self, Error> {
        let backend = endpoint.connect()?;
        // Make later connections fail if this cluster has been replaced by another of the same
        // name.
        #[cfg(feature = "postgres")]
        let endpoint = match endpoint {
            Endpoint::Postgres(endpoint) => {
                Endpoint::Postgres(endpoint.pinned_to(backend.identity()))
            }
            endpoint => endpoint,
        };

        let is_new = !View { backend: &*backend }.has_users()?;
        Ok(Self { backend, endpoint, is_new, is_audited: false })
    }

    /// Opens another connection to the same database.
    ///
    /// This copies `is_new` instead of calling `Store::connect` to recompute it. That function
    /// rejects a database with keys but no users, which is normal for a session key store.
    pub(crate) fn reconnect(&self) -> Result<Self, Error> {
        let backend = self.endpoint.connect()?;
        Ok(Self {
            backend,
            endpoint: self.endpoint.clone(),
            is_new: self.is_new,
            is_audited: false,
        })
    }

    pub(crate) fn endpoint(&self) -> Endpoint {
        self.endpoint.clone()
    }

    /// Whether the data persists after all connections are closed.
    #[must_use]
    pub fn is_on_disk(&self) -> bool {
        match &self.endpoint {
            Endpoint::Sqlite(endpoint) => endpoint.is_on_disk(),
            #[cfg(feature = "postgres")]
            Endpoint::Postgres(_) => true,
        }
    }

    /// False if the database was opened read-only.
    #[must_use]
    pub fn is_writable(&self) -> bool {
        self.backend.is_writable()
    }

    /// Returns true if the database still needs a cluster set up in it. That is, it was empty when
    /// it was opened and `mark_set_up` hasn't been called since.
    #[must_use]
    pub fn is_new(&self) -> bool {
        self.is_new
    }

    /// Records that a cluster has been set up, so that `is_new` returns false.
    pub fn mark_set_up(&mut self) {
        self.is_new = false;
    }

    /// Begins a write transaction, which blocks other writers until it ends. Dropping it without
    /// committing rolls it back.
    ///
    /// # Errors
    /// [`Error::Locked`] if other processes hold the lock for longer than the lock timeout, and
    /// [`Error::Deleted`] if the cluster was deleted. Also fails if the database is read-only or
    /// can't be reached, or the host program has closed its files.
    pub fn change(&mut self) -> Result<Change<'_>, Error> {
        let watched = self.watch();
        self.backend.begin()?;
        let mut change = Change::new(&*self.backend, watched);
        change.is_audited = self.is_audited;
        Ok(change)
    }

    /// Calls the `watch_changes` callback to report that a transaction is starting, and returns a
    /// guard that reports its end. Returns `None` if the store is in memory or there is no
    /// callback.
    fn watch(&self) -> Option<Watched> {
        if !self.is_on_disk() {
            return None;
        }
        WATCHER.get().map(Watched::new)
    }

    /// Gives up a connection inherited through `fork`. Unlike a normal close, this doesn't disturb
    /// the parent process, which still uses the connection.
    pub(crate) fn abandon(self) {
        self.backend.abandon();
    }

    /// Runs `body` in a transaction, and reruns it after a conflict. A conflict occurs when a
    /// broken connection releases the write lock, and another writer then changes data that `body`
    /// had read.
    ///
    /// Use this when `body` writes something based on a value that other processes also update,
    /// such as the next free handle.
    pub(crate) fn transact<T>(
        &mut self,
        mut body: impl FnMut(Change<'_>) -> Outcome<T>,
    ) -> Outcome<T> {
        loop {
            let outcome = body(self.change()?);
            if outcome.is_ok() || !self.backend.had_conflict() {
                return outcome;
            }
        }
    }

    /// Writes committed changes to disk, so that they survive a power failure. Until then, SQLite
    /// guarantees only that they survive a process exit.
    ///
    /// # Errors
    /// If the disk can't be written.
    pub fn sync(&mut self) -> Result<(), Error> {
        self.backend.sync()
    }

    /// Scans a local database for corruption. Does nothing for PostgreSQL.
    ///
    /// # Errors
    /// [`Error::Database`] if the database is corrupt, and [`Error::Locked`] if it stays locked for
    /// longer than the lock timeout.
    pub fn check(&self) -> Result<(), Error> {
        self.backend.check()
    }

    /// Discards prefetched results, so that the next queries read fresh data.
    pub(crate) fn forget(&self) {
        self.backend.forget();
    }

    /// A number that changes whenever the data does, or `None` if that can't be determined cheaply,
    /// as for PostgreSQL or a read-only database.
    pub(crate) fn version(&self) -> Result<Option<u64>, Error> {
        self.backend.version()
    }

    /// The database server's time, or `None` for SQLite.
    pub(crate) fn time(&self) -> Result<Option<u64>, Error> {
        self.backend.time()
    }

    /// Returns a view for running read-only queries.
    #[must_use]
    pub fn read(&self) -> View<'_> {
        View { backend: &*self.backend }
    }
}

/// Read-only access to a store. Separate queries don't share a snapshot.
pub struct View<'a> {
    backend: &'a dyn Backend,
}

/// A write transaction. It is rolled back unless it is committed.
pub struct Change<'a> {
    backend: &'a dyn Backend,
    is_open: bool,
    is_audited: bool,
    /// Whether this transaction has modified keys or called `put_user` without adding an audit log
    /// event afterward.
    needs_audit_event: Cell<bool>,
    /// Tells the `watch_changes` callback that the transaction is over when dropped. That happens
    /// after `Change::drop` has rolled back an uncommitted transaction.
    _watched: Option<Watched>,
}

/// A guard that calls the `watch_changes` callback with `true` when it is created, and with `false`
/// when it is dropped.
struct Watched(fn(bool));

impl Watched {
    fn new(watcher: &fn(bool)) -> Self {
        watcher(true);
        Self(*watcher)
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        (self.0)(false);
    }
}

impl<'a> Change<'a> {
    fn new(backend: &'a dyn Backend, watched: Option<Watched>) -> Self {
        let needs_audit_event = Cell::new(false);
        Self { backend, is_open: true, is_audited: false, needs_audit_event, _watched: watched }
    }

    /// Returns a view that includes this transaction's uncommitted writes.
    #[must_use]
    pub fn read(&self) -> View<'_> {
        View { backend: self.backend }
    }

    /// Commits the transaction.
    ///
    /// # Errors
    /// If the write fails. The transaction is then rolled back, except that after
    /// `Error::Uncertain` it may have taken effect.
    pub fn commit(self) -> Result<(), Error> {
        self.end(true)
    }

    /// Commits a transaction that needn't survive a power failure, such as one that only affects
    /// sessions.
    pub(crate) fn commit_for_session(self) -> Result<(), Error> {
        self.end(false)
    }

    fn end(mut self, is_durable: bool) -> Result<(), Error> {
        debug_assert!(
            !(self.is_audited && self.needs_audit_event.get()),
            "an operation announces no event"
        );
        self.backend.commit(is_durable)?;
        self.is_open = false;
        Ok(())
    }
}

impl Drop for Change<'_> {
    fn drop(&mut self) {
        if self.is_open {
            self.backend.roll_back();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn transaction_fails_after_state_directory_is_deleted() {
        let scratch = tempfile::tempdir().unwrap();
        let directory = scratch.path().join("state");
        let mut store = Store::open(&directory, Duration::from_secs(1)).unwrap();
        store.change().unwrap().commit().unwrap();
        std::fs::remove_dir_all(&directory).unwrap();
        assert!(
            matches!(store.change(), Err(Error::Deleted(path)) if path == directory.display().to_string())
        );
    }

    /// Races `Store::open` against `Store::delete`. Either the deletion must fail, or `open` must
    /// create a new database. In both cases, a later write must persist.
    #[test]
    fn no_writes_are_lost_if_a_store_is_opened_and_deleted_at_the_same_time() {
        let scratch = tempfile::tempdir().unwrap();
        let directory = &scratch.path().join("state");
        let open = || Store::open(directory, Duration::from_secs(10)).unwrap();
        let mut deleted = 0;
        let user = |id| UserRow {
            id,
            node: None,
            name: String::new(),
            user_type: 1,
            login_failures: 0,
            memory: 0,
            passes: 0,
            salt: Vec::new(),
            sealed: vec![1],
            quorum_key: None,
            second_factor: false,
        };
        for round in 1..=1_000 {
            if round > 100 && deleted > 0 {
                break;
            }
            drop(open());
            let mut store = std::thread::scope(|scope| {
                let opening = scope.spawn(open);
                deleted += usize::from(Store::delete(directory).is_ok());
                opening.join().unwrap()
            });
            let change = store.change().unwrap();
            change.put_user(&user(round)).unwrap();
            change.commit().unwrap();
            assert!(open().read().users().unwrap().contains(&user(round)));
        }
        assert!(deleted > 0);
    }
}
