//! Tests that kmu adds missing search indexes to a PostgreSQL cluster, along with the key counts in
//! the `key_groups` table. The counts must stay correct even when a role other than the schema's
//! owner adds keys.

use std::time::Duration;

use kmu_hsm::store::{KeyFilter, KeyRow, Location};

use crate::support::postgres::Server;
use crate::support::repl::{Repl, code, found};
use crate::support::{LOGIN, Scratch};

/// SQL that drops the search indexes and key counts, to simulate a cluster created by an older
/// version.
const DROP_INDEXES: &str = "DROP FUNCTION count_keys CASCADE; DROP TABLE key_groups;
    DROP INDEX keys_by_group, keys_by_check_value, keys_by_modulus";

/// SQL that restores the earlier form of the indexes: they hold whole sharing lists, and the trigger
/// function names the schema `kmu_outdated`.
const OUTDATED_INDEXES: &str = "DROP INDEX keys_by_group, key_groups_by_digest;
    CREATE INDEX keys_by_group ON keys (owner, shared_with, key_type, serial, class);
    ALTER TABLE key_groups ADD PRIMARY KEY (owner, shared_with, class, key_type);
    CREATE OR REPLACE FUNCTION count_keys() RETURNS trigger LANGUAGE plpgsql
    SECURITY DEFINER SET search_path = kmu_outdated, pg_temp AS $$ BEGIN
        INSERT INTO key_groups VALUES (new.owner, new.shared_with, new.class, new.key_type, 1)
        ON CONFLICT (owner, shared_with, class, key_type) DO UPDATE SET size = key_groups.size + 1;
        RETURN NULL;
    END $$";

/// Returns the number of keys in a cluster and the sum of its key counts, as in `2|2`.
fn stored_and_counted(cluster: &str) -> String {
    let sql = format!(
        "SELECT (SELECT count(*) FROM kmu_{cluster}.keys), sum(size) FROM kmu_{cluster}.key_groups"
    );
    Server::common().sql(&sql).trim().to_owned()
}

/// Stores, finds and deletes copies of key 7 that are shared with a thousand users. Their sharing
/// lists differ only at the end. This uses the store, because creating that many users is slow.
fn assert_long_sharing_lists_work(url: &str) {
    let mut store = Location::parse(url.as_ref()).unwrap().open(Duration::from_secs(10)).unwrap();
    let original = store.read().key(7).unwrap().unwrap();
    let change = store.change().unwrap();
    for (handle, last) in [(100, 1023), (101, 1024), (102, 1024), (103, 1024)] {
        let KeyRow { mut index, sealed } = original.clone();
        (index.handle, index.serial) = (handle, handle);
        index.shared_with = (4..1023).chain([last]).collect();
        change.insert_key(&KeyRow { index, sealed }).unwrap();
    }
    change.delete_key(102).unwrap();
    change.commit().unwrap();
    for (user, expected) in [(4, &[100, 101, 103][..]), (1023, &[100]), (1024, &[101, 103])] {
        let filter = KeyFilter { shared_with: vec![user], ..KeyFilter::default() };
        assert_eq!(store.read().find_keys(&filter).unwrap(), expected);
    }
}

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

#[test]
fn renamed_schema_counts_its_own_keys_even_if_the_old_name_is_reused() {
    let server = Server::common();
    let [old, new] = ["old_name", "new_name"].map(|name| server.url(name, ""));
    assert_eq!(add_pair(&old), [7]);
    server.sql("ALTER SCHEMA kmu_old_name RENAME TO kmu_new_name");
    assert_eq!(add_pair(&new), [7, 9]);
    assert_eq!(add_pair(&old), [7]);
    assert_eq!(add_pair(&new), [7, 9, 11]);
    server.sql("DELETE FROM kmu_new_name.keys WHERE handle = 6");
    assert_eq!(["old_name", "new_name"].map(stored_and_counted), ["2|2", "5|5"]);
}

#[test]
fn outdated_indexes_are_repaired_and_recounted_without_losing_grants() {
    let server = Server::common();
    assert_eq!(add_pair(&server.url("outdated", "")), [7]);
    server.sql(&format!(
        "SET search_path = kmu_outdated; {OUTDATED_INDEXES};
         UPDATE key_groups SET size = 5; DELETE FROM key_groups WHERE class = 3;
         CREATE ROLE counter; GRANT SELECT ON key_groups TO counter;
         ALTER SCHEMA kmu_outdated RENAME TO kmu_repaired"
    ));
    let url = server.url("repaired", "");
    assert_eq!(add_pair(&url), [7, 9]);
    assert_eq!(stored_and_counted("repaired"), "4|4");
    let granted = "SELECT has_table_privilege('counter', 'kmu_repaired.key_groups', 'SELECT')";
    assert_eq!(server.sql(granted).trim(), "t");
    assert_eq!(server.sql("SELECT format FROM kmu_repaired.cluster").trim(), "2");
    assert_long_sharing_lists_work(&url);
}

#[test]
fn dropping_the_key_counts_rebuilds_them() {
    let server = Server::common();
    let url = server.url("recounted", "");
    assert_eq!(add_pair(&url), [7]);
    server.sql("DROP TABLE kmu_recounted.key_groups");
    assert_eq!(add_pair(&url), [7, 9]);
    assert_eq!(stored_and_counted("recounted"), "4|4");
}

#[test]
fn key_can_be_shared_with_a_thousand_users() {
    let url = Server::common().url("long_lists", "");
    assert_eq!(add_pair(&url), [7]);
    assert_long_sharing_lists_work(&url);
    assert_eq!(stored_and_counted("long_lists"), "5|5");
}
