//! Modifies the cluster's SQLite database directly, as an attacker could, and tests which changes
//! kmu detects.

use crate::support::repl::code;
use crate::support::{LOGIN, Scratch};
use rusqlite::Connection;

/// The return code for a stored record that was modified outside kmu.
const RECORD_DAMAGED: u32 = 0xbd;

/// Two clusters: one to tamper with, and one to copy foreign rows from.
struct Clusters {
    scratch: Scratch,
    /// The first cluster's database file, before any tampering.
    untouched: Vec<u8>,
}

const FILE: &str = "s/cluster.sqlite";

/// Generates keys 6 to 10: two pairs and a secret key.
const KEYS: &str = "genECCKeyPair -i 2 -l mine -id one\ngenECCKeyPair -i 2 -l other -u 4\n\
     genSymKey -t 31 -s 32 -l secret -u 4,5\n";

impl Clusters {
    fn new() -> Self {
        let scratch = Scratch::new();
        for state in ["s", "foreign"] {
            let finished = scratch.run(&["--state", state], format!("{LOGIN}\n{KEYS}"));
            assert_eq!(finished.stdout().matches("returned: 0x00").count(), 4);
        }
        let untouched = std::fs::read(scratch.path(FILE)).unwrap();
        Self { scratch, untouched }
    }

    fn restore(&self) {
        for suffix in ["-wal", "-shm"] {
            let _ = std::fs::remove_file(self.scratch.path(&format!("{FILE}{suffix}")));
        }
        std::fs::write(self.scratch.path(FILE), &self.untouched).unwrap();
    }

    /// Runs `sql` on the first cluster's database. The second cluster's database is attached as
    /// `other`, so `sql` can copy rows from it.
    fn tamper(&self, sql: &str) {
        let connection = Connection::open(self.scratch.path(FILE)).unwrap();
        let foreign = self.scratch.path("foreign/cluster.sqlite");
        connection.execute("ATTACH ?1 AS other", [foreign.to_str().unwrap()]).unwrap();
        connection.execute_batch(sql).unwrap_or_else(|error| panic!("{sql}: {error}"));
    }

    /// Restores the database, runs `sql` on it, then runs `lines` and returns their return codes.
    fn codes_after(&self, sql: &str, lines: &str) -> Vec<u32> {
        self.restore();
        self.tamper(sql);
        self.codes(lines)
    }

    fn codes(&self, lines: &str) -> Vec<u32> {
        let finished = self.scratch.run(&["--state", "s"], format!("{lines}\n"));
        let output = finished.stdout();
        assert!(finished.status() == 0 || output.is_empty(), "{}", finished.stderr());
        output
            .split("\nCommand:  ")
            .skip(1)
            .filter(|reply| reply.contains("returned: 0x"))
            .map(code)
            .collect()
    }
}

#[test]
fn tampering_with_any_key_column_is_detected() {
    let clusters = Clusters::new();
    let columns: Vec<String> = {
        let connection = Connection::open(clusters.scratch.path(FILE)).unwrap();
        let mut statement =
            connection.prepare("SELECT name FROM pragma_table_info('keys')").unwrap();
        let names = statement.query_map([], |row| row.get(0)).unwrap();
        names.collect::<Result<_, _>>().unwrap()
    };
    // Returns the tampered values to try in `column`, as SQL expressions.
    let changes = |column: &str| -> Vec<&str> {
        match column {
            "handle" => vec!["70"],
            "serial" => vec!["70"],
            "class" => vec!["4", "77"],
            "key_type" => vec!["0", "99"],
            "label" => vec!["'his'", "''", "replace(hex(zeroblob(100)), '0', 'x')"],
            "id" => vec!["x'74776f'", "x''"],
            "owner" => vec!["4", "70000"],
            "shared_with" => vec!["',4,'", "''", "',04,'", "',x,'", "'3'"],
            "check_value" => vec!["x'000000'", "x'00'"],
            "modulus" => vec!["x''", "(SELECT modulus FROM keys WHERE handle = 9)"],
            "created" => vec!["created + 1", "0"],
            "sealed" => {
                vec![
                    "x''",
                    "(SELECT sealed FROM keys WHERE handle = 9)",
                    "zeroblob(length(sealed))",
                ]
            }
            other => panic!("the test says nothing of the column {other}"),
        }
    };
    let mut noticed = 0;
    for column in &columns {
        for value in changes(column) {
            let handle = if column == "handle" { 70 } else { 7 };
            let sql = format!("UPDATE keys SET {column} = {value} WHERE handle = 7");
            let lines = format!(
                "{LOGIN}\ngetAttribute -o {handle} -a 512 -out never\ndeleteKey -k {handle}"
            );
            let codes = clusters.codes_after(&sql, &lines);
            // If the key now belongs to another user, the lookup fails with 0xa8 (invalid handle).
            let expected = if sql.contains("owner = 4 ") { 0xa8 } else { RECORD_DAMAGED };
            // A damaged key can still be deleted, unless the damage is in the `owner` column.
            let deleted = if column == "owner" { expected } else { 0 };
            assert_eq!(codes, [0, expected, deleted], "{sql}");
            assert!(!clusters.scratch.path("never").exists(), "{sql}");
            noticed += 1;
        }
    }
    println!("{noticed} changes of {} columns: noticed {noticed}", columns.len());
}

#[test]
fn key_records_that_were_swapped_or_copied_from_another_cluster_are_detected() {
    let clusters = Clusters::new();
    let look = format!("{LOGIN}\ngetKeyInfo -k 7");
    for sql in [
        // Swap the rows of keys 7 and 9.
        "UPDATE keys SET handle = 70, serial = 70 WHERE handle = 7;
         UPDATE keys SET handle = 7, serial = 7 WHERE handle = 9;
         UPDATE keys SET handle = 9, serial = 9 WHERE handle = 70",
        // Copy key 9's encrypted material into key 7's row.
        "UPDATE keys SET sealed = (SELECT sealed FROM keys WHERE handle = 9) WHERE handle = 7",
        // Replace key 7's row with the row that has the same handle in another cluster.
        "DELETE FROM keys WHERE handle = 7; INSERT INTO keys SELECT * FROM other.keys WHERE handle = 7",
        // Give user 4 access to key 7, first by sharing the key and then by changing its owner.
        "UPDATE keys SET shared_with = ',3,4,' WHERE handle = 7",
        "UPDATE keys SET owner = 4, shared_with = ',3,' WHERE handle = 7",
    ] {
        assert_eq!(clusters.codes_after(sql, &look), [0, RECORD_DAMAGED], "{sql}");
    }
    let alice =
        "loginHSM -u CU -s alice -p example_pwd\ngetKeyInfo -k 7\nexSymKey -k 10 -w 4 -out never";
    for sql in [
        "UPDATE keys SET owner = 4 WHERE handle IN (7, 10)",
        "UPDATE keys SET owner = 4, shared_with = ',3,' WHERE handle IN (7, 10)",
    ] {
        assert_eq!(clusters.codes_after(sql, alice), [0, RECORD_DAMAGED, RECORD_DAMAGED], "{sql}");
    }
}

/// SQL that deletes the digest of the users table. An attacker could do the same, so the digest
/// only detects accidental damage.
const WITHOUT_DIGEST: &str = "DELETE FROM blobs WHERE name = 'users digest'";

#[test]
fn tampering_with_one_user_record_is_detected_when_other_users_log_in() {
    let clusters = Clusters::new();
    for sql in [
        "UPDATE users SET name = 'mallory' WHERE id = 6; DELETE FROM users WHERE id = 99",
        "UPDATE users SET user_type = 2 WHERE id = 5",
        "UPDATE users SET memory = 9 WHERE id = 5",
        "UPDATE users SET passes = 2 WHERE id = 5",
        "UPDATE users SET salt = x'00112233445566778899aabbccddeeff' WHERE id = 5",
        "UPDATE users SET sealed = (SELECT sealed FROM users WHERE id = 6) WHERE id = 5",
        "INSERT INTO users SELECT 7, -1, 'mallory', user_type, 0, memory, passes, salt, sealed, NULL, 0 FROM users WHERE id = 6",
        "INSERT INTO users SELECT id, 0, name, user_type, 0, memory, passes, salt, sealed, NULL, 0 FROM users WHERE id = 6",
        "UPDATE users SET second_factor = 1 WHERE id = 5",
        // Replace a user with one from another cluster, whose password the attacker knows.
        "DELETE FROM users WHERE id = 5; INSERT INTO users SELECT * FROM other.users WHERE id = 5",
        "DELETE FROM blobs WHERE name = 'users'",
        "UPDATE blobs SET value = (SELECT value FROM other.blobs WHERE name = 'users') WHERE name = 'users'",
    ] {
        clusters.restore();
        clusters.tamper(sql);
        clusters.tamper(WITHOUT_DIGEST);
        // The tampering may have renamed one of the default users. Write a cluster file that lists
        // only the two users who log in below.
        let names = [("admin", "PCO", "admin_pwd"), ("example_user", "CU", "example_pwd")];
        let users = names.map(|(name, user_type, password)| {
            format!("[[user]]\nname = '{name}'\ntype = '{user_type}'\npassword = '{password}'\n")
        });
        clusters.scratch.write("cluster.toml", users.concat());
        let arguments = ["--state", "s", "--cluster", "cluster.toml"];
        for login in [LOGIN, "loginHSM -u CO -s admin -p admin_pwd"] {
            let output = clusters.scratch.run(&arguments, format!("{login}\n")).stdout();
            assert_eq!(code(&output), RECORD_DAMAGED, "{sql}: {output}");
        }
    }
    // Tampering with a user's own row, such as their user type or their encrypted copy of the
    // cluster key, must stop that user from logging in.
    for (sql, expected) in [
        ("UPDATE users SET user_type = 2 WHERE id = 3", 0x9d),
        ("UPDATE users SET salt = zeroblob(16) WHERE id = 3", 0xa3),
        ("UPDATE users SET sealed = (SELECT sealed FROM users WHERE id = 4) WHERE id = 3", 0xa3),
        (
            "DELETE FROM users WHERE id = 3; INSERT INTO users SELECT * FROM other.users WHERE id = 3",
            RECORD_DAMAGED,
        ),
    ] {
        let sql = format!("{sql}; {WITHOUT_DIGEST}");
        assert_eq!(clusters.codes_after(&sql, LOGIN), [expected], "{sql}");
    }
    assert_eq!(clusters.codes_after("DELETE FROM users WHERE id = 6", LOGIN), [RECORD_DAMAGED]);
}

#[test]
fn tampering_with_cluster_records_is_detected() {
    let clusters = Clusters::new();
    let create = format!("{LOGIN}\ngenSymKey -t 31 -s 16 -l new\ngenECCKeyPair -i 2 -l new -sess");
    for sql in [
        "UPDATE blobs SET value = unhex(hex(substr(value, 1, 32)) || hex('6 ')) WHERE name = 'handles'",
        "UPDATE blobs SET value = unhex(hex(substr(value, 1, 32)) || hex('12 ')) WHERE name = 'handles'",
        "UPDATE blobs SET value = x'00' WHERE name = 'handles'",
        "DELETE FROM blobs WHERE name = 'handles'",
        "UPDATE blobs SET value = (SELECT value FROM other.blobs WHERE name = 'handles') WHERE name = 'handles'",
    ] {
        assert_eq!(
            clusters.codes_after(sql, &create),
            [0, RECORD_DAMAGED, RECORD_DAMAGED],
            "{sql}"
        );
    }
    let attest = format!("{LOGIN}\ngetAttribute -o 7 -a 3 -out label -attest");
    assert_eq!(clusters.codes(&attest), [0, 0]);
    let foreign = clusters.scratch.run(&["--state", "foreign"], format!("{attest}\n")).stdout();
    assert_eq!(code(&foreign), 0);
    let sql = "INSERT OR REPLACE INTO blobs
               SELECT * FROM other.blobs WHERE name NOT IN ('users', 'handles')";
    assert_ne!(clusters.codes_after(sql, &attest)[1], 0);
}

#[test]
fn rolling_back_the_handle_counter_is_detected_if_a_key_was_created_since() {
    let clusters = Clusters::new();
    let plan: Vec<u8> = {
        let connection = Connection::open(clusters.scratch.path(FILE)).unwrap();
        let sql = "SELECT value FROM blobs WHERE name = 'handles'";
        connection.query_row(sql, [], |row| row.get(0)).unwrap()
    };
    let roll_back = || {
        let connection = Connection::open(clusters.scratch.path(FILE)).unwrap();
        connection.execute("UPDATE blobs SET value = ?1 WHERE name = 'handles'", [&plan]).unwrap();
    };
    let create = format!("{LOGIN}\ngenSymKey -t 31 -s 16 -l new");
    assert_eq!(clusters.codes(&create), [0, 0]);
    roll_back();
    assert_eq!(clusters.codes(&create), [0, RECORD_DAMAGED]);
}

#[test]
fn login_reports_a_damaged_record_if_stored_credentials_are_corrupt() {
    let clusters = Clusters::new();
    let other_user = "loginHSM -u CU -s alice -p example_pwd";
    for (sql, code) in [
        ("UPDATE users SET sealed = x'00' WHERE id = 3", RECORD_DAMAGED),
        ("UPDATE users SET salt = x'00' WHERE id = 3", RECORD_DAMAGED),
        ("UPDATE users SET memory = 4294967295 WHERE id = 3", RECORD_DAMAGED),
        ("UPDATE users SET passes = 0 WHERE id = 3", RECORD_DAMAGED),
    ] {
        assert_eq!(clusters.codes_after(sql, LOGIN), [code], "{sql}");
    }
    // Damage the user's key slot (their password-encrypted copy of the cluster key), and also
    // delete the digest that detects damage to the `users` table. kmu then can't tell the damage
    // from a wrong password (0xa3).
    let sql = format!("UPDATE users SET sealed = x'00' WHERE id = 3; {WITHOUT_DIGEST}");
    assert_eq!(clusters.codes_after(&sql, LOGIN), [0xa3]);
    // kmu doesn't start if a user's row can't be parsed.
    let sql = "UPDATE users SET memory = -1 WHERE id = 3";
    assert_eq!(clusters.codes_after(sql, other_user), [0; 0]);
    // Damage to one user's key slot also makes another user's login fail.
    let sql = "UPDATE users SET sealed = x'00' WHERE id = 3";
    assert_eq!(clusters.codes_after(sql, other_user), [RECORD_DAMAGED]);
}

#[test]
fn login_with_a_damaged_user_record_does_not_increase_the_failure_count() {
    let clusters = Clusters::new();
    let logins = [LOGIN; 7].join("\n");
    for change in [
        "memory = memory + 1",
        "passes = 2",
        "salt = zeroblob(16)",
        "sealed = zeroblob(length(sealed))",
        "quorum_key = x'00'",
    ] {
        let sql = format!("UPDATE users SET {change} WHERE id = 3");
        assert_eq!(clusters.codes_after(&sql, &logins), [RECORD_DAMAGED; 7], "{sql}");
        let connection = Connection::open(clusters.scratch.path(FILE)).unwrap();
        let failures: u32 = connection
            .query_row("SELECT sum(login_failures) FROM users", [], |row| row.get(0))
            .unwrap();
        assert_eq!(failures, 0, "{sql}");
    }
}

#[test]
fn database_without_users_is_rejected_instead_of_reinitialized() {
    let clusters = Clusters::new();
    clusters.tamper("DELETE FROM users");
    let before = std::fs::read(clusters.scratch.path(FILE)).unwrap();
    let finished = clusters.scratch.run(&["--state", "s"], LOGIN);
    assert_eq!(finished.status(), 255);
    assert!(finished.stderr().contains("its users are missing"), "{}", finished.stderr());
    assert_eq!(std::fs::read(clusters.scratch.path(FILE)).unwrap(), before);
}

/// Checks that kmu doesn't detect the deletion of a key's row, or the rollback of a row or of the
/// whole database to an older copy. docs/reference/security.md documents this limitation.
#[test]
fn row_deletion_and_rollback_go_undetected_as_documented() {
    let clusters = Clusters::new();
    let look = format!("{LOGIN}\ngetKeyInfo -k 7\ngetKeyInfo -k 10");
    // If key 7's row is deleted, kmu reports an invalid handle (0xa8), not a damaged record.
    assert_eq!(clusters.codes_after("DELETE FROM keys WHERE handle = 7", &look), [0, 0xa8, 0]);
    // Save key 7's row, delete the key, and insert the row again. The key must come back.
    clusters.restore();
    clusters.tamper("CREATE TABLE other.kept AS SELECT * FROM keys WHERE handle = 7");
    assert_eq!(clusters.codes(&format!("{LOGIN}\ndeleteKey -k 7")), [0, 0]);
    assert_eq!(clusters.codes(&look), [0, 0xa8, 0]);
    clusters.tamper("INSERT INTO keys SELECT * FROM other.kept");
    assert_eq!(clusters.codes(&look), [0, 0, 0]);
    // Delete key 10, then restore an older copy of the database file. The key must come back.
    assert_eq!(clusters.codes(&format!("{LOGIN}\ndeleteKey -k 10")), [0, 0]);
    clusters.restore();
    assert_eq!(clusters.codes(&look), [0, 0, 0]);
    // The failed login count isn't authenticated, because it is updated without the cluster key.
    let sql = "UPDATE users SET login_failures = 5 WHERE id = 3";
    assert_eq!(clusters.codes_after(sql, LOGIN), [0xa5]);
    clusters.tamper("UPDATE users SET login_failures = 0");
    assert_eq!(clusters.codes(LOGIN), [0]);
}
