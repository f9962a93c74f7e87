//! Tests that kmu adds missing search indexes to a PostgreSQL cluster, along with the key counts in
//! the `key_groups` table. The counts must stay correct even when a role other than the schema's
//! owner adds keys.

use crate::support::postgres::Server;
use crate::support::repl::{Repl, code, found};
use crate::support::{LOGIN, Scratch};

/// SQL that drops the search indexes and key counts, to simulate a cluster created by an older
/// version.
const DROP_INDEXES: &str = "DROP FUNCTION count_keys CASCADE; DROP TABLE key_groups;
    DROP INDEX keys_by_group, keys_by_check_value, keys_by_modulus";

/// Generates a pair, and returns the handles of all private keys.
fn add_pair(url: &str) -> Vec<u64> {
    let scratch = Scratch::on_cluster(url);
    let mut repl = Repl::logged_in(&scratch, &[], "example_user");
    assert_eq!(code(&repl.send("genECCKeyPair -i 2 -l pair")), 0);
    found(&repl.send("findKey -c 3"))
}

#[test]
fn only_the_schema_owner_adds_indexes_but_all_roles_update_key_counts() {
    let server = Server::common();
    let sql = |text: &str| server.sql(&format!("SET search_path = kmu_indexes; {text}"));
    let owner = server.url("indexes", "");
    let other = owner.replace("kmu@", "not_the_owner@");
    assert_eq!(add_pair(&owner), [7]);
    sql(DROP_INDEXES);
    sql("CREATE ROLE not_the_owner LOGIN; GRANT USAGE ON SCHEMA kmu_indexes TO not_the_owner;
         GRANT ALL ON ALL TABLES IN SCHEMA kmu_indexes TO not_the_owner");

    assert_eq!(add_pair(&other), [7, 9]);
    assert_eq!(sql("SELECT to_regclass('key_groups') IS NULL").lines().last(), Some("t"));
    assert_eq!(add_pair(&owner), [7, 9, 11]);
    assert_eq!(add_pair(&other), [7, 9, 11, 13]);
    assert_eq!(sql("SELECT sum(size) FROM key_groups").lines().last(), Some("8"));
}

#[test]
fn keys_are_counted_correctly_after_a_cluster_is_copied() {
    let server = Server::common();
    let url = server.url("copied_counts", "");
    let scratch = Scratch::new();
    scratch.run(&["--state", "s"], format!("{LOGIN}\ngenECCKeyPair -i 2 -l pair\n")).succeeded();
    scratch.run(&["cluster", "copy", "s", &url], "").succeeded();
    assert_eq!(add_pair(&url), [7, 9]);
    assert_eq!(server.sql("SELECT sum(size) FROM kmu_copied_counts.key_groups").trim(), "4");
}
