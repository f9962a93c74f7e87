//! Tests the PKCS#11 library against a cluster stored in PostgreSQL.

use std::process::Command;

use crate::support::postgres::{Server, fresh_cluster};
use crate::support::{LOGIN, Scratch};

/// The child inherits the parent's database connection, and must not break it.
#[test]
#[ignore = "needs opensc"]
fn parent_keeps_working_after_a_forked_child_opens_the_cluster() {
    let url = fresh_cluster();
    let mut tool = Command::new("timeout");
    tool.args(["60", "pkcs11-tool", "--module"])
        .arg(kmu_test_support::library_path())
        .env("KMU_STATE", url);
    tool.args(["--login", "--pin", "example_user:example_pwd", "--test-fork"]);
    tool.args(["--keypairgen", "--key-type", "EC:secp256r1", "--private", "--label", "forked"]);
    let output = tool.output().unwrap();
    let [printed, told] = [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
    assert!(output.status.success(), "{told}");
    assert!(printed.contains("forked child") && printed.contains("forked\n"), "{printed}");
}

#[test]
#[ignore = "needs opensc"]
fn two_clusters_in_the_client_config_are_stored_in_one_postgres_database() {
    let url = fresh_cluster();
    let (database, first) = url.split_once("cluster=").unwrap();
    let further = format!("{first}-b");
    let cluster = |id: &str| format!(r#"{{ "cluster": {{ "cluster_id": "{id}" }} }}"#);
    let scratch = Scratch::on_postgres();
    let clusters = format!("{}, {}", cluster("a"), cluster(&further));
    let file = scratch.write("file", format!(r#"{{ "clusters": [{clusters}] }}"#));
    let mut tool = Command::new("timeout");
    tool.args(["60", "pkcs11-tool", "--list-slots", "--module"])
        .arg(kmu_test_support::library_path());
    tool.env("KMU_STATE", &url).env("CLOUDHSM_CONFIG_FILENAME", file);
    let output = String::from_utf8(tool.output().unwrap().stdout).unwrap();
    assert_eq!(output.matches("token label").count(), 2, "{output}");
    for url in [url.clone(), format!("{database}cluster={further}")] {
        let shown = Scratch::on_cluster(&url).run(&["cluster", "show"], "");
        assert!(shown.stdout().contains("example_user"), "{url}: {}", shown.stderr());
    }
}

/// Applies to `KMU_PKCS11=standard`, which lists public keys without a login.
#[test]
#[ignore = "needs opensc"]
fn public_keys_from_an_older_version_are_listed_without_login_once_migrated() {
    let server = Server::common();
    let url = server.url("anonymous", "");
    let run = |line: &str| {
        Scratch::on_cluster(&url).run(&[], format!("{LOGIN}\n{line}\n")).succeeded();
    };
    let count_objects = || {
        let mut tool = Command::new("timeout");
        tool.args(["60", "pkcs11-tool", "--list-objects", "--module"])
            .arg(kmu_test_support::library_path());
        let output = tool.env("KMU_STATE", &url).env("KMU_PKCS11", "standard").output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let listed = String::from_utf8(output.stdout).unwrap();
        ["Public Key Object", "Object"].map(|kind| listed.matches(kind).count())
    };
    run("genECCKeyPair -i 2 -l first\ngenECCKeyPair -i 2 -l second");
    assert_eq!(count_objects(), [2, 2]);
    // Simulate a cluster written by an older version, which has no separate public key records.
    server.sql(
        "SET search_path = kmu_anonymous;
         DELETE FROM blobs WHERE name LIKE 'public key %';
         DELETE FROM settings WHERE name = 'public keys copied'",
    );
    assert_eq!(count_objects(), [0, 0]);
    run("deleteKey -k 6");
    assert_eq!(count_objects(), [1, 1]);
}
