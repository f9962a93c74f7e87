//! Tests opening a damaged database in version 1 of the storage format. Damage to one key must not
//! affect the other keys.

use std::os::unix::fs::FileExt;

use rusqlite::Connection;

use crate::clusters::{FORMAT_1, OPTIONS, restore};
use crate::support::{LOGIN, Scratch};

/// The handle of the key whose database row the tests corrupt.
const DAMAGED: u64 = 42;
const ALL: &str = "262177, 262179, 36, 37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48\n";

fn run(scratch: &Scratch, lines: &str) -> String {
    scratch.run(&OPTIONS, format!("{LOGIN}\n{lines}\n")).stdout()
}

fn change(scratch: &Scratch, sql: &str) {
    let state = Connection::open(scratch.path("s/cluster.sqlite")).unwrap();
    state.execute_batch(sql).unwrap();
}

#[test]
fn damaged_key_does_not_affect_other_keys() {
    for damage in [
        "label = cast(x'ff' as text)",
        "label = 'another'",
        "m_value = 300",
        "class = 9",
        "check_value = x'00'",
        "shared_with = 'x'",
        "sealed = x''",
    ] {
        let scratch = restore(FORMAT_1[0]);
        change(&scratch, &format!("UPDATE keys SET {damage} WHERE handle = {DAMAGED}"));
        for attempt in ["first", "second"] {
            let found = run(&scratch, "findKey\nexSymKey -k 43 -w 4 -out other");
            assert!(found.contains(ALL), "{damage}, {attempt}: {found}");
            assert!(found.contains("Cfm3WrapKey returned: 0x00"), "{damage}: {found}");
        }
        let refused = run(&scratch, &format!("exSymKey -k {DAMAGED} -w 4 -out never"));
        assert!(refused.contains("Cfm3WrapKey returned: 0xbd"), "{damage}: {refused}");
        run(&scratch, &format!("deleteKey -k {DAMAGED}"));
        let state = Connection::open(scratch.path("s/cluster.sqlite")).unwrap();
        let left = "SELECT (SELECT count(*) FROM keys), (SELECT count(*) FROM damaged_keys)";
        let left = state.query_row(left, [], |row| Ok((row.get(0)?, row.get(1)?)));
        assert_eq!(left.unwrap(), (14, 0), "{damage}");
    }
}

#[test]
fn keys_missing_from_a_damaged_index_are_still_found() {
    let scratch = restore(FORMAT_1[0]);
    let file = scratch.path("s/cluster.sqlite");
    let state = Connection::open(&file).unwrap();
    let root = "SELECT rootpage FROM sqlite_schema WHERE name = 'keys_by_serial'";
    let page: u64 = state.query_row(root, [], |row| row.get(0)).unwrap();
    let size: u64 = state.pragma_query_value(None, "page_size", |row| row.get(0)).unwrap();
    drop(state);
    // Hide 6 of the index's 15 entries by overwriting the cell count in the database file. The
    // count is at offset 3 of SQLite's b-tree page header.
    let file = std::fs::File::options().read(true).write(true).open(file).unwrap();
    let place = (page - 1) * size + 3;
    let mut count = [0; 2];
    file.read_exact_at(&mut count, place).unwrap();
    assert_eq!(u16::from_be_bytes(count), 15);
    file.write_all_at(&9u16.to_be_bytes(), place).unwrap();
    let found = run(&scratch, "findKey");
    assert!(found.contains(ALL), "{found}");
}

#[test]
fn missing_indexes_are_recreated() {
    let scratch = restore(FORMAT_1[0]);
    change(&scratch, "DROP INDEX keys_by_label; DROP INDEX keys_by_id");
    assert!(run(&scratch, "findKey -l des3").contains("\n43\n"));
}

#[test]
fn unusable_cluster_is_rejected_and_not_migrated() {
    for damage in
        ["DROP TABLE settings", "DROP TABLE blobs", "DELETE FROM users", "DROP TABLE keys"]
    {
        let scratch = restore(FORMAT_1[0]);
        change(&scratch, damage);
        let state = || {
            let state = Connection::open(scratch.path("s/cluster.sqlite")).unwrap();
            let format: i64 =
                state.pragma_query_value(None, "user_version", |row| row.get(0)).unwrap();
            let sql = "SELECT group_concat(sql) FROM sqlite_schema";
            (format, state.query_row(sql, [], |row| row.get::<_, String>(0)).unwrap())
        };
        let before = state();
        let refused = scratch.run(&[&OPTIONS[..], &["cluster", "show"]].concat(), "");
        assert_ne!(refused.status(), 0, "{damage}");
        assert!(refused.stderr().starts_with("kmu: "), "{}", refused.stderr());
        assert_eq!(state(), before, "{damage}");
    }
}
