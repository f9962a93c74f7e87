//! The SQLite backend, for a cluster stored in a local file or in memory.

mod connections;
mod endpoint;
mod files;
mod indexes;
mod read_only;
mod wal;
mod wal_index;

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use rusqlite::Connection;
use rusqlite::config::DbConfig;
use rusqlite::types::{ToSql, ToSqlOutput, ValueRef};

use super::backend::{AUTOCOMMIT_TIMEOUT, Backend};
use super::value::{Row, Value};
use super::{Error, format, schema};
use crate::forks;
use connections::Registered;
use wal::Wal;

pub use connections::{close_inherited, has};
pub use endpoint::Endpoint;
pub use read_only::connect;

/// How often to poll for the write lock.
const RETRY_INTERVAL: Duration = Duration::from_millis(1);

/// The size in bytes above which kmu forces a checkpoint of the write-ahead log (WAL). SQLite
/// deletes the WAL when the last connection closes, but many programs exit with their connection
/// still open. The next program then has to read the whole WAL.
const LONG_WAL: u64 = 2 << 20;

/// Counts the commits that `sync` must flush to disk. All connections made from one `Endpoint`
/// share these counters, because a client may commit on one connection and sync on another.
#[derive(Default)]
struct Commits {
    total: AtomicU64,
    /// How many of the commits counted in `total` are known to be on disk.
    synced: AtomicU64,
}

/// The `Backend` implementation for SQLite.
pub struct Sqlite {
    connection: Registered,
    lock_timeout: Duration,
    is_writable: bool,
    /// Whether the file was opened as immutable, so that SQLite takes no locks and doesn't notice
    /// writes by other processes.
    is_immutable: bool,
    has_indexes: bool,
    /// `None` if the database is in memory or read-only.
    wal: Option<Wal>,
    commits: Arc<Commits>,
    /// Counts the writes through this endpoint, so that cached reads can be invalidated.
    changes: Arc<AtomicU32>,
    /// The WAL index header that this connection saw last, and a sequence number that goes up each
    /// time the header changes.
    last_header: Cell<(Option<wal_index::Header>, u32)>,
    /// The cached sequence number of the WAL index header, which `version` uses to detect commits
    /// by other processes. If this is `None`, as after `forget`, `version` reads the header again.
    cached_header_number: Cell<Option<u32>>,
}

impl Sqlite {
    fn run(&self, sql: &str) -> Result<(), Error> {
        self.connection.get()?.prepare_cached(sql)?.execute([])?;
        Ok(())
    }

    fn count_change(&self) {
        self.changes.fetch_add(1, Ordering::AcqRel);
    }

    /// Stores `header` in `last_header` and returns the header's sequence number. The number is
    /// incremented if `header` differs from the one stored before.
    fn record_header(&self, header: wal_index::Header) -> u32 {
        let (last, number) = self.last_header.get();
        let number = if last == Some(header) { number } else { number.wrapping_add(1) };
        self.last_header.set((Some(header), number));
        number
    }

    /// Returns the connection if the database files are still open. The host program may have
    /// closed all of its file descriptors and reused their numbers for other files.
    fn check_open(&self) -> Result<&Connection, Error> {
        let connection = self.connection.get()?;
        // Inside a transaction, assume that the files are still open. They were checked when it
        // began, and the host program doesn't regain control until it ends.
        let is_in_transaction = !connection.is_autocommit();
        if !is_in_transaction
            && let Some(wal) = &self.wal
            && !wal.is_open()
        {
            return Err(Error::Closed);
        }
        Ok(connection)
    }

    /// Runs `read`. A read-only connection retries it while a writer is changing the `-shm` file,
    /// because SQLite's busy handler doesn't wait for that.
    fn retry_read<T>(&self, read: impl Fn() -> Result<T, Error>) -> Result<T, Error> {
        if self.is_writable {
            return read();
        }
        retry_while_locked(self.lock_timeout, read)
    }

    /// Checkpoints a large WAL unless other processes are using it. Errors are harmless, because
    /// the changes remain in the WAL.
    fn checkpoint_long_wal(&self) {
        let Some(wal) = &self.wal else { return };
        let is_long = wal.file.metadata().is_ok_and(|metadata| metadata.len() > LONG_WAL);
        if !is_long {
            return;
        }

        // Don't wait for other processes, and restore the usual timeout afterward.
        let Ok(connection) = self.connection.get() else { return };
        if connection.busy_timeout(Duration::ZERO).is_ok() {
            let _ = connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(()));
            let _ = connection.busy_timeout(self.lock_timeout);
        }
    }

    /// Takes the write lock, polling at a fixed interval. SQLite's own busy handler backs off, so
    /// it would miss the short gaps between a busy writer's transactions.
    fn lock(&self) -> Result<(), Error> {
        let connection = self.connection.get()?;
        self.forget();
        connection.busy_timeout(Duration::ZERO)?;
        let outcome = retry_while_locked(self.lock_timeout, || {
            if let Some(wal) = &self.wal {
                wal.prepare_write()?;
            }
            self.run("BEGIN IMMEDIATE")
        });

        connection.busy_timeout(self.lock_timeout)?;
        outcome
    }
}

impl Backend for Sqlite {
    fn query(&self, sql: &str, values: &[Value]) -> Result<Vec<Row>, Error> {
        self.retry_read(|| {
            #[cfg(test)]
            super::races::check_query(sql)?;
            let connection = self.check_open()?;
            let mut statement = connection.prepare_cached(sql)?;
            let column_count = statement.column_count();
            let mut cursor = statement.query(rusqlite::params_from_iter(values))?;

            let mut rows = Vec::new();
            while let Some(row) = cursor.next()? {
                let cells = (0..column_count).map(|column| convert_value(row.get_ref(column)?));
                rows.push(Row(cells.collect::<Result<_, Error>>()?));
            }
            Ok(rows)
        })
    }

    fn query_together(&self, queries: &[String]) -> Result<Vec<Vec<Row>>, Error> {
        // A savepoint starts a transaction like `BEGIN`, but also works inside one.
        self.run("SAVEPOINT snapshot")?;
        let results: Result<_, Error> = queries.iter().map(|sql| self.query(sql, &[])).collect();
        let released = self.run("RELEASE snapshot");

        let rows = results?;
        released?;
        Ok(rows)
    }

    fn execute(&self, sql: &str, values: &[Value]) -> Result<(), Error> {
        let connection = self.connection.get()?;
        self.count_change();
        connection.prepare_cached(sql)?.execute(rusqlite::params_from_iter(values))?;
        Ok(())
    }

    /// Runs one write in its own transaction, waiting only briefly for the lock.
    fn execute_autocommit(&self, sql: &str, values: &[Value]) -> Result<(), Error> {
        let connection = self.check_open()?;
        // Poll for the lock, with SQLite's own waiting turned off until afterward.
        connection.busy_timeout(Duration::ZERO)?;
        let outcome = retry_while_locked(self.lock_timeout.min(AUTOCOMMIT_TIMEOUT), || {
            let mut statement = connection.prepare_cached(sql)?;
            Ok(statement.execute(rusqlite::params_from_iter(values)).map(drop)?)
        });

        connection.busy_timeout(self.lock_timeout)?;
        self.count_change();
        outcome
    }

    /// Returns a number that changes whenever the data does, or `None` if changes can't be
    /// detected.
    fn version(&self) -> Result<Option<u64>, Error> {
        if !self.is_writable {
            return Ok(None);
        }

        // Read the WAL index header, unless it is cached, to detect commits by other processes. An
        // in-memory database has no WAL, and other processes can't modify it.
        if let Some(wal) = &self.wal
            && self.cached_header_number.get().is_none()
        {
            let connection = self.connection.get()?;
            if !wal.was_open() {
                return Err(Error::Closed);
            }

            let Some(header) = wal_index::header(connection) else { return Ok(None) };
            self.cached_header_number.set(Some(self.record_header(header)));
        }

        // Combine both 32-bit counters, so that the version changes if either does.
        let header_number = self.cached_header_number.get().unwrap_or(0);
        let local_changes = self.changes.load(Ordering::Acquire);
        Ok(Some((u64::from(header_number) << 32) | u64::from(local_changes)))
    }

    fn forget(&self) {
        self.cached_header_number.set(None);
    }

    fn begin(&self) -> Result<(), Error> {
        if !self.is_writable {
            return Err(read_only_error());
        }
        self.lock()
    }

    fn is_upgrading(&self) -> Result<bool, Error> {
        let number = self.retry_read(|| format::number(self.connection.get()?))?;
        Ok(number == schema::UPGRADING)
    }

    /// Begins the transaction that migrates format 1 keys. For a read-only database, the migration
    /// applies to its in-memory copy.
    fn begin_upgrade(&self) -> Result<bool, Error> {
        if !self.is_upgrading()? {
            return Ok(false);
        }

        self.lock()?;
        // Check again that the migration is still needed, because another process may have run it
        // while we waited for the lock.
        let is_still_needed = self.is_upgrading();
        if !matches!(is_still_needed, Ok(true)) {
            self.roll_back();
        }
        is_still_needed
    }

    /// Commits the transaction. If it `is_durable`, the next `sync` flushes it to disk.
    fn commit(&self, is_durable: bool) -> Result<(), Error> {
        let outcome = self.run("COMMIT");
        // Increment `total` after the commit. Otherwise, a concurrent `sync` could mark this commit
        // as flushed before it was written.
        if is_durable {
            self.commits.total.fetch_add(1, Ordering::AcqRel);
        }

        // Invalidate cached reads after the commit, because other connections could still read and
        // cache the old data until then.
        self.count_change();
        outcome
    }

    fn roll_back(&self) {
        self.count_change();
        // This fails if SQLite has already rolled back by itself.
        let _ = self.run("ROLLBACK");
    }

    fn check(&self) -> Result<(), Error> {
        let sql = "PRAGMA quick_check(1)";
        let result: String = self.retry_read(|| {
            #[cfg(test)]
            super::races::check_query(sql)?;
            Ok(self.connection.get()?.query_row(sql, [], |row| row.get(0))?)
        })?;

        if result != "ok" {
            return Err(Error::damaged("its pages don't fit together"));
        }
        Ok(())
    }

    /// Flushes the WAL to disk if there have been durable commits since the last flush.
    fn sync(&self) -> Result<(), Error> {
        let total = self.commits.total.load(Ordering::Acquire);
        let is_unsynced = self.commits.synced.load(Ordering::Acquire) < total;
        if is_unsynced && let Some(wal) = &self.wal {
            wal.prepare_sync()?;
            wal.sync().map_err(Error::Unsynced)?;
            self.commits.synced.fetch_max(total, Ordering::AcqRel);
            self.checkpoint_long_wal();
        }
        Ok(())
    }

    /// Gives up a connection inherited through `fork`. [`close_inherited`] is responsible for
    /// closing it, and may already have done so.
    fn abandon(self: Box<Self>) {
        // Closing the last connection would checkpoint and delete the WAL, which the parent still
        // uses.
        let no_checkpoint = DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE;
        let is_safe_to_drop = match self.connection.get() {
            Ok(connection) => connection.set_db_config(no_checkpoint, true).is_ok(),
            Err(_) => false,
        };
        if !is_safe_to_drop {
            std::mem::forget(self);
        }
    }

    fn has_indexes(&self) -> bool {
        self.has_indexes
    }

    fn is_writable(&self) -> bool {
        self.is_writable
    }
}

impl ToSql for Value {
    fn to_sql(&self) -> rusqlite::Result<ToSqlOutput<'_>> {
        Ok(ToSqlOutput::Borrowed(match self {
            Self::Null => ValueRef::Null,
            Self::Integer(number) => ValueRef::Integer(*number),
            Self::Text(text) => ValueRef::Text(text.as_bytes()),
            Self::Blob(bytes) => ValueRef::Blob(bytes),
        }))
    }
}

fn convert_value(value: ValueRef<'_>) -> Result<Value, Error> {
    Ok(match value {
        ValueRef::Null => Value::Null,
        ValueRef::Integer(number) => Value::Integer(number),
        ValueRef::Text(text) => {
            Value::Text(String::from_utf8(text.to_vec()).map_err(|_| Error::Record)?)
        }
        ValueRef::Blob(bytes) => Value::Blob(bytes.to_vec()),
        // kmu never stores floating-point values.
        ValueRef::Real(_) => return Err(Error::Record),
    })
}

/// The error for writing to a read-only database, in SQLite's own wording.
fn read_only_error() -> Error {
    Error::Database(String::from("attempt to write a readonly database"))
}

/// Retries `attempt` while it fails with `Error::Locked`, for up to `timeout`.
fn retry_while_locked<T>(
    timeout: Duration,
    attempt: impl Fn() -> Result<T, Error>,
) -> Result<T, Error> {
    let begin = Instant::now();
    loop {
        match attempt() {
            Err(Error::Locked) if begin.elapsed() < timeout => {
                forks::waiting(|| std::thread::sleep(RETRY_INTERVAL));
            }
            outcome => return outcome,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::path::Path;

    use super::wal::wal_path;
    use super::*;

    /// Connects to the database in `directory`, creating it if necessary.
    fn open_in(directory: &Path) -> Sqlite {
        let file = directory.join("database");
        File::options().create(true).append(true).open(&file).unwrap();
        Endpoint::on_disk(directory, file, Duration::from_secs(1)).connect().unwrap()
    }

    fn wal_length(directory: &Path) -> u64 {
        directory.join("database-wal").metadata().unwrap().len()
    }

    fn write(state: &Sqlite, name: &str, length: usize) {
        state.begin().unwrap();
        let sql = "INSERT INTO blobs (name, value) VALUES (?1, ?2)";
        state.execute(sql, &[name.into(), Value::Blob(vec![7; length])]).unwrap();
        state.commit(true).unwrap();
    }

    #[test]
    fn sqlite_is_configured_to_flush_checkpoints_fully_to_disk() {
        let directory = tempfile::tempdir().unwrap();
        let setting = open_in(directory.path()).connection.get().unwrap().pragma_query_value(
            None,
            "checkpoint_fullfsync",
            |row| row.get::<_, bool>(0),
        );
        assert!(setting.unwrap());
    }

    /// If the directory can't be opened for syncing, such as when file descriptors run out, the
    /// transaction must fail at `begin`. Failing after the commit would report an error for a key
    /// that was in fact created.
    #[test]
    fn transaction_fails_to_start_if_the_directory_cannot_be_opened() {
        let directory = tempfile::tempdir().unwrap();
        let mut state = open_in(directory.path());
        let wal = state.wal.as_mut().unwrap();
        let known = std::mem::replace(&mut wal.directory, directory.path().join("missing"));
        assert!(matches!(state.begin(), Err(Error::Directory { .. })));
        state.wal.as_mut().unwrap().directory = known;
        write(&state, "one", 1);
        state.sync().unwrap();
    }

    #[test]
    fn connection_sees_a_new_database_version_when_another_one_commits() {
        let directory = tempfile::tempdir().unwrap();
        let memory = Endpoint::in_memory();
        let in_memory = [(); 2].map(|()| memory.connect().unwrap());
        for [state, other] in [in_memory, [(); 2].map(|()| open_in(directory.path()))] {
            write(&state, "one", 1);
            let before = state.version().unwrap();
            assert!(before.is_some());
            state.forget();
            assert_eq!(state.version().unwrap(), before);
            write(&other, "two", 1);
            state.forget();
            assert_ne!(state.version().unwrap(), before);
        }
    }

    #[test]
    fn syncing_one_connection_also_flushes_what_others_committed() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("database");
        File::create(&file).unwrap();
        let endpoint = Endpoint::on_disk(directory.path(), file, Duration::from_secs(1));
        let [writer, mut other] = [(); 2].map(|()| endpoint.connect().unwrap());
        write(&writer, "one", 1);
        let wal = other.wal.as_mut().unwrap();
        let known = std::mem::replace(&mut wal.directory, directory.path().join("missing"));
        assert!(matches!(other.sync(), Err(Error::Directory { .. })));
        other.wal.as_mut().unwrap().directory = known;
        other.sync().unwrap();
        let Commits { total, synced } = &*writer.commits;
        assert_eq!(total.load(Ordering::Relaxed), synced.load(Ordering::Relaxed));
    }

    /// Checks that calling `sync` after each write keeps the WAL at or below `LONG_WAL` bytes, and
    /// that no data is lost. The connection is leaked to simulate a program that exits without
    /// cleaning up.
    #[test]
    fn wal_stays_small_if_connection_is_never_closed() {
        let directory = tempfile::tempdir().unwrap();
        let state = std::mem::ManuallyDrop::new(open_in(directory.path()));
        for number in 0..40 {
            write(&state, &number.to_string(), 100_000);
            state.sync().unwrap();
            assert!(wal_length(directory.path()) <= LONG_WAL);
        }
        let count = "SELECT count(*) FROM blobs";
        let counted = open_in(directory.path()).query(count, &[]).unwrap().remove(0);
        assert_eq!(counted.only::<u64>().unwrap(), 40);
    }

    #[test]
    fn large_wal_left_by_a_killed_process_is_emptied_by_the_next_connection() {
        let directory = tempfile::tempdir().unwrap();
        let killed = std::mem::ManuallyDrop::new(open_in(directory.path()));
        write(&killed, "large", 3 << 20);
        assert!(wal_length(directory.path()) > LONG_WAL);
        let next = std::mem::ManuallyDrop::new(open_in(directory.path()));
        assert_eq!(wal_length(directory.path()), 0);
        let length = next.query("SELECT length(value) FROM blobs", &[]).unwrap().remove(0);
        assert_eq!(length.only::<u64>().unwrap(), 3 << 20);
    }

    #[test]
    fn backup_restored_next_to_an_outdated_wal_file_is_detected() {
        let directory = tempfile::tempdir().unwrap();
        let [file, backup] = ["database", "backup"].map(|name| directory.path().join(name));
        drop(open_in(directory.path()));
        std::fs::copy(&file, &backup).unwrap();
        write(&open_in(directory.path()), "old", 200_000);
        let killed = std::mem::ManuallyDrop::new(open_in(directory.path()));
        killed.check().unwrap();
        write(&killed, "new", 100_000);
        // Put the backup and the stale WAL in a new directory, because `killed` still has the files
        // in the old one open.
        let restored = tempfile::tempdir().unwrap();
        std::fs::copy(&backup, restored.path().join("database")).unwrap();
        std::fs::copy(wal_path(&file), restored.path().join("database-wal")).unwrap();
        let reason = open_in(restored.path()).check().unwrap_err().to_string();
        assert!(reason.contains("Restore an intact backup to a new directory"), "{reason}");
    }
}
