//! Tests reading a read-only database while other connections write to it.

use std::fs::File;
use std::time::Duration;

use proptest::prelude::*;
use rusqlite::ffi;

use super::super::connections::Registered;
use super::super::files::{needs_immutable, open_immutable};
use super::*;
use crate::store::{self, Store, races};

/// Copies a read-only store once for each query that the copy runs. Just before that query,
/// another connection commits a change to the first and the last table that is copied.
/// Asserts that each copy has all of the change or none of it, and returns which ones have it.
///
/// The tests build their backends by hand, because root can write to a read-only file.
fn copy_during_changes(connect: fn(&Endpoint) -> Box<dyn Backend>) -> Vec<bool> {
    let mut has_change = Vec::new();
    for skipped in 0.. {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("database");
        File::create(&file).unwrap();
        let sqlite = Endpoint::on_disk(directory.path(), file, Duration::from_secs(1));

        let mut writer = Store::connect(store::Endpoint::Sqlite(sqlite.clone())).unwrap();
        let mut source = Store { backend: connect(&sqlite), ..writer.reconnect().unwrap() };
        let mut target = Store::in_memory().unwrap();

        races::before_query("SELECT", skipped, move || {
            let change = writer.change()?;
            change.set_setting("name", "value")?;
            change.insert_token(b"record", b"approvals")?;
            change.commit()
        });
        source.copy_to(&mut target).unwrap();
        if races::cancel_query_hook() {
            // The copy has no more queries to interrupt.
            break;
        }

        let has_setting = target.read().setting("name").unwrap().is_some();
        let has_token = !target.read().tokens().unwrap().is_empty();
        assert_eq!(has_setting, has_token, "the change came before query {skipped}");
        has_change.push(has_setting);
    }
    has_change
}

#[test]
fn copy_of_a_read_only_database_with_a_wal_is_one_snapshot() {
    let has_change = copy_during_changes(|endpoint| {
        Box::new(Sqlite { is_writable: false, ..endpoint.connect().unwrap() })
    });
    assert!(has_change.contains(&true) && has_change.contains(&false), "{has_change:?}");
}

#[test]
fn copy_of_an_immutable_database_starts_over_after_a_change() {
    let has_change = copy_during_changes(|endpoint| {
        let backend = endpoint.connect().unwrap();
        let opened = Opened { backend, stamp: Some(FileStamp::of(&endpoint.database)) };
        Box::new(ReadOnly { endpoint: endpoint.clone(), opened: RefCell::new(opened) })
    });
    assert!(has_change.contains(&true) && !has_change.contains(&false), "{has_change:?}");
}

/// A database whose writers come and go, one at a time.
struct Writers {
    endpoint: Endpoint,
    running: Option<Sqlite>,
    commits: u64,
}

#[derive(Clone, Copy, Debug)]
enum Step {
    /// Starts a writer unless one is running, and commits a row.
    Commit,
    /// Copies the running writer's commits to the database, but keeps the WAL.
    Checkpoint,
    /// Closes the writer's connection, which checkpoints and deletes the WAL.
    Exit,
    /// Leaves a WAL with only a header, like a writer that is killed at its first sync. Does
    /// nothing if there is a WAL already.
    LeaveHeader,
}

impl Writers {
    fn new(directory: &Path) -> Self {
        let file = directory.join("database");
        File::create(&file).unwrap();
        let endpoint = Endpoint::on_disk(directory, file, Duration::from_secs(60));
        drop(endpoint.connect().unwrap());
        Self { endpoint, running: None, commits: 0 }
    }

    fn run(&mut self, steps: &[Step]) {
        for step in steps {
            match step {
                Step::Commit => self.commit(),
                Step::Checkpoint => self.checkpoint(),
                Step::Exit => self.running = None,
                Step::LeaveHeader => self.leave_header(),
            }
        }
    }

    fn checkpoint(&self) {
        if let Some(writer) = &self.running {
            writer.query("PRAGMA wal_checkpoint", &[]).unwrap();
        }
    }

    fn leave_header(&self) {
        let wal = wal_path(&self.endpoint.database);
        if !wal.exists() {
            std::fs::write(wal, [0; 32]).unwrap();
        }
    }

    fn commit(&mut self) {
        let writer = self.running.get_or_insert_with(|| self.endpoint.connect().unwrap());
        self.commits += 1;
        // The row is large enough to grow the files, so the clock's resolution doesn't matter.
        let sql = "INSERT INTO blobs (name, value) VALUES (?1, zeroblob(10000))";
        writer.execute(sql, &[Value::Text(self.commits.to_string())]).unwrap();
    }
}

/// Simulates a read-only connection, because root ignores permissions. If there is a WAL, SQLite
/// itself still has write access.
fn connect_read_only(endpoint: &Endpoint) -> Result<Sqlite, Error> {
    if FileStamp::of(&endpoint.database).wal.is_some() {
        return Ok(Sqlite { is_writable: false, ..endpoint.connect()? });
    }
    Ok(Sqlite {
        connection: Registered::new(open_immutable(&endpoint.database)?, None),
        is_writable: false,
        is_immutable: true,
        ..Endpoint::in_memory().connect()?
    })
}

/// Runs the four lists of `steps` before `open`, before and after its first attempt to connect,
/// and after `open`. Asserts that a query then sees every commit.
fn assert_reader_is_current(steps: [&[Step]; 4]) {
    let [before_open, mut before_connect, mut after_connect, after_open] = steps;
    let directory = tempfile::tempdir().unwrap();
    let mut writers = Writers::new(directory.path());
    let endpoint = writers.endpoint.clone();

    writers.run(before_open);
    let opened = open(&endpoint, |endpoint| {
        writers.run(std::mem::take(&mut before_connect));
        let backend = connect_read_only(endpoint);
        writers.run(std::mem::take(&mut after_connect));
        backend
    });
    let reader = ReadOnly { endpoint, opened: RefCell::new(opened.unwrap()) };
    writers.run(after_open);

    assert_eq!(count_rows(&reader), writers.commits);
}

fn count_rows(reader: &dyn Backend) -> u64 {
    reader.query("SELECT count(*) FROM blobs", &[]).unwrap().remove(0).only().unwrap()
}

#[test]
fn reader_sees_current_data_if_the_wal_is_replaced_while_opening() {
    assert_reader_is_current([&[Step::Commit], &[Step::Exit], &[Step::Commit], &[]]);
}

/// If timestamps are coarse, a new WAL can have the same size and modification time as the old one.
#[test]
fn reader_sees_current_data_if_the_new_wal_looks_like_the_old_one() {
    let directory = tempfile::tempdir().unwrap();
    let mut writers = Writers::new(directory.path());
    writers.commit();
    let wal = wal_path(&writers.endpoint.database);
    let mut hiding_place = Some(directory.path().join("hidden"));

    let opened = open(&writers.endpoint, |endpoint| {
        let Some(hidden) = hiding_place.take() else { return connect_read_only(endpoint) };
        std::fs::rename(&wal, &hidden).unwrap();
        let backend = connect_read_only(endpoint);
        std::fs::rename(&hidden, &wal).unwrap();
        backend
    });
    assert_eq!(count_rows(&opened.unwrap().backend), 1);
}

#[test]
fn stamp_shows_both_files_at_the_same_moment() {
    let cases: [(&[Step], &[Step]); 2] =
        [(&[Step::Commit], &[Step::Exit]), (&[], &[Step::Commit, Step::Checkpoint])];
    for (before_stamp, mut after_first_stat) in cases {
        let directory = tempfile::tempdir().unwrap();
        let mut writers = Writers::new(directory.path());
        let database = writers.endpoint.database.clone();

        writers.run(before_stamp);
        let stamp = FileStamp::read_with(&database, |file| {
            let state = size_and_time(file);
            writers.run(std::mem::take(&mut after_first_stat));
            state
        });
        assert!(stamp == FileStamp::of(&database), "{before_stamp:?}");
    }
}

#[test]
fn connection_and_stamp_both_ignore_a_wal_too_short_to_hold_commits() {
    let directory = tempfile::tempdir().unwrap();
    // A missing database isn't writable, even for root.
    let database = directory.path().join("missing");
    for size in 0..=64 {
        std::fs::write(wal_path(&database), vec![0; size]).unwrap();
        assert_eq!(needs_immutable(&database), size <= 32, "{size}");
        assert_eq!(FileStamp::of(&database).wal.is_none(), size <= 32, "{size}");
    }
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let all = &[Step::Commit, Step::Checkpoint, Step::Exit, Step::LeaveHeader];
    prop::collection::vec(prop::sample::select(all), 0..4)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn reader_sees_current_data_whenever_writers_start_and_exit(
        steps in prop::array::uniform4(steps()),
    ) {
        assert_reader_is_current(steps.each_ref().map(Vec::as_slice));
    }
}

/// A stand-in for a WAL that is long enough to hold commits.
const FAKE_WAL: [u8; 4_096] = [0; 4_096];

/// Opens `database` with a connect step that fails three times, and then succeeds. Each failed
/// attempt first calls `change_wal` with the WAL's path and its own number, which is also the
/// text of its error. Returns the number of the attempt that succeeded.
fn open_with_failures(
    database: &Path,
    lock_timeout: Duration,
    change_wal: fn(&Path, usize),
) -> Result<usize, Error> {
    let directory = database.parent().unwrap();
    let endpoint = Endpoint::on_disk(directory, database.to_owned(), lock_timeout);
    std::fs::write(wal_path(database), FAKE_WAL).unwrap();

    let mut attempts = 0;
    open(&endpoint, |_| {
        attempts += 1;
        if attempts > 3 {
            return Endpoint::in_memory().connect();
        }
        change_wal(&wal_path(database), attempts);
        Err(Error::Database(attempts.to_string()))
    })?;
    Ok(attempts)
}

/// Deletes the WAL in odd attempts, and creates it in even ones.
fn toggle_wal(wal: &Path, attempt: usize) {
    if attempt.is_multiple_of(2) {
        std::fs::write(wal, FAKE_WAL).unwrap();
    } else {
        std::fs::remove_file(wal).unwrap();
    }
}

#[test]
fn failed_open_is_retried_while_the_files_change() {
    let directory = tempfile::tempdir().unwrap();
    // A missing database isn't writable, even for root.
    let database = directory.path().join("missing");
    assert_eq!(open_with_failures(&database, Duration::MAX, toggle_wal).unwrap(), 4);
}

#[test]
fn failed_open_returns_its_error_once_the_files_stop_changing() {
    let directory = tempfile::tempdir().unwrap();
    let database = directory.path().join("missing");

    let result = open_with_failures(&database, Duration::MAX, |_, _| {});
    assert!(matches!(result, Err(Error::Database(attempt)) if attempt == "1"));

    let result = open_with_failures(&database, Duration::MAX, |wal, attempt| {
        if attempt == 1 {
            std::fs::remove_file(wal).unwrap();
        }
    });
    assert!(matches!(result, Err(Error::Database(attempt)) if attempt == "2"));
}

#[test]
fn failed_open_is_not_retried_after_the_lock_timeout() {
    let directory = tempfile::tempdir().unwrap();
    let database = directory.path().join("missing");
    let result = open_with_failures(&database, Duration::ZERO, toggle_wal);
    assert!(matches!(result, Err(Error::Database(attempt)) if attempt == "1"));
}

#[test]
fn failed_open_of_a_writable_database_is_not_retried() {
    let directory = tempfile::tempdir().unwrap();
    let database = directory.path().join("database");
    File::create(&database).unwrap();
    let result = open_with_failures(&database, Duration::MAX, toggle_wal);
    assert!(matches!(result, Err(Error::Database(attempt)) if attempt == "1"));
}

type Read = fn(&Endpoint, &Sqlite) -> Result<(), Error>;

/// Each way to read a database, with a fragment of the SQL that it runs.
const READS: [(&str, Read); 5] = [
    ("user_version", |endpoint, _| connect_read_only(endpoint).map(drop)),
    ("user_version", |_, backend| backend.is_upgrading().map(drop)),
    ("quick_check", |_, backend| backend.check()),
    ("SELECT", |_, backend| backend.query("SELECT * FROM blobs", &[]).map(drop)),
    ("SELECT", |_, backend| backend.query_together(&["SELECT * FROM blobs".into()]).map(drop)),
];

/// Makes the next query that contains `fragment` fail with SQLite's extended result `code`.
fn fail_once(fragment: &'static str, code: i32) {
    let error = rusqlite::Error::SqliteFailure(ffi::Error::new(code), None);
    races::before_query(fragment, 0, move || Err(error.into()));
}

#[test]
fn reads_retry_shm_errors_but_not_permanent_errors() {
    let directory = tempfile::tempdir().unwrap();
    let mut writers = Writers::new(directory.path());
    writers.commit();
    let endpoint = writers.endpoint;
    let reader = connect_read_only(&endpoint).unwrap();

    for (fragment, read) in READS {
        for code in [ffi::SQLITE_READONLY_RECOVERY, ffi::SQLITE_READONLY_CANTINIT] {
            fail_once(fragment, code);
            read(&endpoint, &reader).unwrap();
            assert!(!races::cancel_query_hook(), "no query contains {fragment}");
        }

        for code in [ffi::SQLITE_READONLY, ffi::SQLITE_CANTOPEN, ffi::SQLITE_CORRUPT] {
            fail_once(fragment, code);
            assert!(matches!(read(&endpoint, &reader), Err(Error::Database(_))), "{fragment}");
        }
    }
}

#[test]
fn writable_connection_does_not_retry_a_query() {
    let directory = tempfile::tempdir().unwrap();
    let writer = Writers::new(directory.path()).endpoint.connect().unwrap();
    fail_once("SELECT", ffi::SQLITE_BUSY);
    assert!(matches!(writer.query("SELECT * FROM blobs", &[]), Err(Error::Locked)));
}
