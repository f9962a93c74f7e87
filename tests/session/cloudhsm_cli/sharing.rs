//! Sharing keys, and what happens to a share when its user is deleted.

use super::{ALICE, Cluster, OWNER};

const ALICES_SHARE: &str = "--filter attr.label=k --role crypto-user --username alice";

fn with_shared_key() -> Cluster {
    let cluster = Cluster::new();
    cluster.aes_key("k", "sign=true --share-crypto-users alice bob");
    cluster
}

fn as_officer(cluster: &Cluster, lines: &str) {
    let script = format!("loginHSM CO admin admin_pwd\n{lines}\n");
    cluster.scratch.run(&["--strict", "cloudhsm_mgmt_util"], script).succeeded();
}

fn shared_users(cluster: &Cluster) -> Vec<String> {
    let listing = cluster.succeed(OWNER, "key list --verbose").json;
    let users = listing["data"]["matched_keys"][0]["key-info"]["shared-users"].as_array().unwrap();
    users.iter().map(|user| user["username"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn user_of_a_shared_key_is_not_called_its_owner() {
    let cluster = with_shared_key();
    for verb in ["share", "unshare"] {
        let reason = cluster.fail(Some(ALICE), &format!("key {verb} {ALICES_SHARE}"));
        assert!(reason.contains("adequate key permissions"), "{reason}");
    }
}

#[test]
fn deleted_user_is_not_listed_and_a_namesake_gets_no_access() {
    let cluster = with_shared_key();
    as_officer(&cluster, "deleteUser CU alice\ncreateUser CU alice example_pwd\ny");
    assert_eq!(shared_users(&cluster), ["bob"]);
    assert_eq!(cluster.succeed(ALICE, "key list").json["data"]["total_key_count"], 0);
}

#[test]
fn user_who_was_deleted_on_one_node_is_listed_and_can_be_unshared() {
    for lines in [
        "server 0\ndeleteUser CU alice",
        "server 1\ndeleteUser CU alice",
        "server 0\ndeleteUser CU alice\ncreateUser CU alice example_pwd\ny",
    ] {
        let cluster = with_shared_key();
        as_officer(&cluster, lines);
        assert_eq!(shared_users(&cluster), ["alice", "bob"], "{lines}");

        cluster.succeed(OWNER, &format!("key unshare {ALICES_SHARE}"));
        assert_eq!(shared_users(&cluster), ["bob"], "{lines}");
    }
}

#[test]
fn unsharing_notes_that_the_user_had_no_share_but_not_under_the_real_name() {
    let note = "kmu: nothing changed, because the key wasn't shared with alice; key list --verbose \
                shows each key's users\n";
    for (cluster, expected) in [(Cluster::new(), note), (Cluster::installed(), "")] {
        cluster.aes_key("k", "sign=true --share-crypto-users alice bob");
        let unshare = |user| cluster.run(Some(user), &format!("key unshare {ALICES_SHARE}"));

        let revoked = unshare(OWNER);
        assert_eq!(revoked.stderr(), "");
        let repeated = unshare(OWNER);
        assert_eq!(
            (repeated.succeeded(), repeated.stderr()),
            (revoked.succeeded(), expected.into())
        );

        let refused = unshare(("crypto-user", "bob:example_pwd"));
        assert_eq!(refused.status(), 1);
        assert!(!refused.stderr().contains("nothing changed"), "{}", refused.stderr());
    }
}
