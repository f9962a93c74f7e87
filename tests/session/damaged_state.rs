//! `cluster copy` succeeds only if its source passes the check that `cluster show` runs.

use std::fs;
use std::ops::Range;

use rusqlite::Connection;

use crate::read_only_state::{run, set_owner_and_mode};
use crate::support::rng::{Rng, repetitions};
use crate::support::{Finished, Scratch};

const ADVICE: &str = "Restore an intact backup to a new directory with kmu cluster copy\n";
const MAY_LACK_KEYS: &str =
    "kmu: the source original failed its integrity check, so the copy may lack keys: ";

#[derive(Clone, Copy, Debug)]
enum Access {
    Writable,
    ReadOnly,
}

/// An intact cluster with an audit log, and enough keys to fill several pages.
struct Fixture {
    scratch: Scratch,
    database: Vec<u8>,
    /// The output of `cluster keys`.
    keys: String,
}

impl Fixture {
    fn new() -> Self {
        let scratch = Scratch::new();
        scratch.write("cluster.toml", "audit_log = true");
        let options = ["--strict", "--state", "intact", "--cluster", "cluster.toml"];
        scratch.as_user(&options, &"genECCKeyPair -i 2 -l a\n".repeat(20));

        let keys = scratch.run(&["--state", "intact", "cluster", "keys"], "").succeeded();
        let database = fs::read(scratch.path("intact/cluster.sqlite")).unwrap();
        set_owner_and_mode(&scratch.path(""), 0o700);
        Self { scratch, database, keys }
    }

    /// Returns the byte range of the root page of each table or index that meets `condition`.
    fn root_pages(&self, condition: &str) -> Vec<Range<usize>> {
        let connection = Connection::open(self.scratch.path("intact/cluster.sqlite")).unwrap();
        let sql = format!(
            "SELECT (rootpage - 1) * page_size, rootpage * page_size
             FROM sqlite_schema, pragma_page_size WHERE rootpage > 0 AND ({condition})"
        );
        let mut query = connection.prepare(&sql).unwrap();
        let rows = query.query_map([], |row| Ok(row.get(0)?..row.get(1)?)).unwrap();

        let pages: Vec<_> = rows.map(Result::unwrap).collect();
        assert!(!pages.is_empty(), "{condition}");
        pages
    }

    /// Returns the database with the bytes in `page` set to zero.
    fn erased(&self, page: Range<usize>) -> Vec<u8> {
        let mut database = self.database.clone();
        database[page].fill(0);
        database
    }

    /// Runs kmu while the directory `original` holds `database`.
    fn run_on(&self, database: &[u8], access: Access, arguments: &[&str]) -> Finished {
        let (directory_mode, file_mode) = match access {
            Access::Writable => (0o700, 0o600),
            Access::ReadOnly => (0o500, 0o400),
        };
        let directory = self.scratch.path("original");
        self.scratch.create_private_dir("original");
        set_owner_and_mode(&self.scratch.write("original/cluster.sqlite", database), file_mode);
        set_owner_and_mode(&directory, directory_mode);

        let finished = run(&self.scratch, arguments);
        set_owner_and_mode(&directory, 0o700);
        fs::remove_dir_all(directory).unwrap();
        finished
    }

    /// Copies `database` from `original` to a new directory, `rescued`.
    fn copy(&self, database: &[u8], access: Access) -> Finished {
        if self.scratch.path("rescued").exists() {
            fs::remove_dir_all(self.scratch.path("rescued")).unwrap();
        }
        self.run_on(database, access, &["cluster", "copy", "original", "rescued"])
    }
}

#[test]
fn copy_fails_and_names_the_source_whenever_the_check_fails() {
    let fixture = Fixture::new();
    let pages = fixture.root_pages("true");
    let mut rng = Rng::new(0);
    let mut damaged_sources = 0;
    for _ in 0..repetitions(30) {
        let mut database = fixture.database.clone();
        let page = rng.pick(&pages).clone();
        match rng.below(4) {
            0 => database.truncate(page.end),
            1 => database[page].fill(0),
            // This hides the page's last cell, and with it some rows.
            2 => database[page.start + 4] = database[page.start + 4].saturating_sub(1),
            _ => database[page.start + rng.below(16) as usize] ^= 1 << rng.below(8),
        }

        // Ask SQLite directly, so that the test fails if both commands skip the check.
        let connection = Connection::open(fixture.scratch.write("probe", &database)).unwrap();
        let verdict = connection.query_row("PRAGMA quick_check(1)", [], |row| row.get(0));
        if verdict == Ok(String::from("ok")) {
            continue;
        }
        damaged_sources += 1;

        for access in [Access::Writable, Access::ReadOnly] {
            let show = ["--state", "original", "cluster", "show"];
            let shown = fixture.run_on(&database, access, &show);
            assert_eq!(shown.status(), 1, "{access:?}, {verdict:?}");

            let copied = fixture.copy(&database, access);
            assert_eq!((copied.status(), copied.stdout().as_str()), (1, ""), "{verdict:?}");
            assert!(copied.stderr().contains(" original"), "{}", copied.stderr());
        }
    }
    assert!(damaged_sources > 0);
}

#[test]
fn copy_rescues_the_keys_if_an_index_or_the_audit_log_is_damaged() {
    let fixture = Fixture::new();
    for page in fixture.root_pages("type = 'index' OR name IN ('key_groups', 'audit_log')") {
        for access in [Access::Writable, Access::ReadOnly] {
            let copied = fixture.copy(&fixture.erased(page.clone()), access);
            let errors = copied.stderr();
            assert_eq!(copied.status(), 1, "{page:?}, {access:?}");
            assert!(errors.starts_with(MAY_LACK_KEYS) && errors.ends_with(ADVICE), "{errors}");

            let on_copy =
                |action| run(&fixture.scratch, &["--state", "rescued", "cluster", action]);
            on_copy("show").succeeded();
            assert_eq!(on_copy("keys").succeeded(), fixture.keys);
        }
    }
}

#[test]
fn source_that_cannot_be_copied_is_named_and_leaves_no_cluster() {
    let fixture = Fixture::new();
    let truncated = fixture.database[..fixture.database.len() / 2].to_vec();
    let without_keys = fixture.erased(fixture.root_pages("name = 'keys'").remove(0));
    for database in [truncated, without_keys] {
        let copied = fixture.copy(&database, Access::Writable);
        let expected = format!(
            "kmu: can't copy the cluster in original: the cluster state cannot be read or \
             written: database disk image is malformed. {ADVICE}"
        );
        assert_eq!((copied.status(), copied.stderr()), (1, expected));

        let shown = run(&fixture.scratch, &["--state", "rescued", "cluster", "show"]);
        assert!(shown.stderr().contains("there is no cluster"), "{}", shown.stderr());
    }
}

#[test]
fn source_is_named_for_damage_that_sqlite_does_not_detect() {
    let fixture = Fixture::new();
    let not_copied = "kmu: can't copy the cluster in original: ";
    for (sql, expected) in [
        ("PRAGMA user_version = 0", not_copied),
        ("PRAGMA user_version = 99", not_copied),
        ("DELETE FROM users", not_copied),
        ("UPDATE keys SET label = CAST(x'ff' AS TEXT)", not_copied),
        ("UPDATE users SET user_type = 99999", MAY_LACK_KEYS),
    ] {
        let file = fixture.scratch.write("edited", &fixture.database);
        Connection::open(&file).unwrap().execute_batch(sql).unwrap();

        let copied = fixture.copy(&fs::read(file).unwrap(), Access::Writable);
        assert_eq!(copied.status(), 1, "{sql}");
        assert!(copied.stderr().starts_with(expected), "{sql}: {}", copied.stderr());
    }
}

#[test]
fn damaged_destination_is_not_blamed_on_the_source() {
    let fixture = Fixture::new();
    fixture.scratch.create_private_dir("damaged");
    fixture.scratch.write("damaged/cluster.sqlite", &fixture.database[..5000]);

    let copied = fixture.scratch.run(&["cluster", "copy", "intact", "damaged"], "");
    let expected = format!(
        "kmu: the cluster state cannot be read or written: database disk image is malformed. \
         {ADVICE}"
    );
    assert_eq!((copied.status(), copied.stderr()), (1, expected));
}

#[test]
fn run_and_sweep_do_not_start_from_a_damaged_cluster() {
    let fixture = Fixture::new();
    let database = fixture.erased(fixture.root_pages("name = 'keys_by_label'").remove(0));
    for (subcommand, status) in [("run", 125), ("sweep", 2)] {
        let arguments = [subcommand, "--from", "original", "--", "/bin/echo", "started"];
        let finished = fixture.run_on(&database, Access::Writable, &arguments);
        assert_eq!((finished.status(), finished.stdout().as_str()), (status, ""));
        assert!(finished.stderr().starts_with(MAY_LACK_KEYS), "{}", finished.stderr());
    }
}
