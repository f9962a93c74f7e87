//! Tests that kmu detects direct changes to its PostgreSQL tables.

use crate::support::postgres::Server;
use crate::support::repl::code;
use crate::support::{LOGIN, Scratch};

/// The return code for a stored record that was modified outside kmu.
const RECORD_DAMAGED: u32 = 0xbd;

#[test]
fn modified_rows_are_detected() {
    let server = Server::common();
    let scratch = Scratch::on_cluster(&server.url("tampered", ""));
    let codes = |lines: &str| -> Vec<u32> {
        let output = scratch.run(&[], format!("{LOGIN}\n{lines}\n")).stdout();
        output.split("\nCommand:  ").filter(|it| it.contains("returned: ")).map(code).collect()
    };
    assert_eq!(codes("genSymKey -t 31 -s 16 -l a\ngenSymKey -t 31 -s 16 -l b -u 4"), [0, 0, 0]);
    let look = "getKeyInfo -k 6";
    let create = "genSymKey -t 31 -s 16 -l c";
    for (table, change, lines, expected) in [
        ("keys", "owner = 4, shared_with = ',3,' WHERE handle = 6", look, vec![0, RECORD_DAMAGED]),
        ("keys", "label = 'x' WHERE handle = 6", look, vec![0, RECORD_DAMAGED]),
        (
            "keys",
            "sealed = (SELECT sealed FROM keys WHERE handle = 7) WHERE handle = 6",
            look,
            vec![0, RECORD_DAMAGED],
        ),
        ("users", "user_type = 2 WHERE id = 5", look, vec![RECORD_DAMAGED]),
        (
            "users",
            "sealed = (SELECT sealed FROM users WHERE id = 4) WHERE id = 3",
            look,
            vec![RECORD_DAMAGED],
        ),
        (
            "blobs",
            "value = decode('00', 'hex') WHERE name = 'handles'",
            create,
            vec![0, RECORD_DAMAGED],
        ),
        ("blobs", "value = decode('00', 'hex') WHERE name = 'users'", look, vec![RECORD_DAMAGED]),
    ] {
        let set = "SET search_path = kmu_tampered";
        server.sql(&format!(
            "{set}; CREATE TABLE kept AS SELECT * FROM {table}; UPDATE {table} SET {change}"
        ));
        assert_eq!(codes(lines)[..expected.len()], expected, "{table}: {change}");
        server.sql(&format!(
            "{set}; DELETE FROM {table}; INSERT INTO {table} SELECT * FROM kept; DROP TABLE kept"
        ));
        assert_eq!(codes(look), [0, 0], "{table}: {change}");
    }
}

#[test]
fn cluster_in_a_newer_storage_format_is_rejected_and_left_unchanged() {
    let server = Server::common();
    let scratch = Scratch::on_cluster(&server.url("later", ""));
    let mut repl = crate::support::repl::Repl::logged_in(&scratch, &[], "example_user");
    let rows =
        || server.sql("SET search_path = kmu_later; SELECT * FROM users; SELECT * FROM blobs");
    let before = rows();
    server.sql("UPDATE kmu_later.cluster SET format = 99");
    let finished = scratch.run(&[], "");
    assert_eq!(finished.status(), 255);
    assert!(finished.stderr().contains("format 99"), "{}", finished.stderr());
    // A session that was opened before the format changed can't write either.
    assert_ne!(code(&repl.send("genSymKey -t 31 -s 16 -l a")), 0);
    assert_eq!(rows(), before);
}
