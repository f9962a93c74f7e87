//! Replicating keys and users to a cloned cluster.

use std::fs::DirBuilder;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::Path;

use super::{ADMIN, Cluster, OWNER, User};

const FROM_CLUSTER_1_TO: &str = "--source-cluster-id cluster-1 --destination-cluster-id";
const CAROL: User = ("crypto-user", "carol:carols_new_pwd");

/// Sets up `cluster-1`, its clone `cluster-2`, and the unrelated `cluster-3`.
fn clusters() -> Cluster {
    let cluster = Cluster::installed();
    cluster.run(None, "user list");
    let state = ".local/share/kmu";
    cluster
        .scratch
        .run(&["cluster", "copy", state, &format!("{state}/clusters/cluster-2")], "")
        .succeeded();
    cluster.configure("--cluster-id cluster-1");
    cluster.configure("add-cluster --cluster-id cluster-2");
    cluster.configure("add-cluster --cluster-id cluster-3");
    cluster.run(None, "user list --cluster-id cluster-3");
    cluster
}

#[test]
fn users_and_keys_replicate_only_to_a_cloned_cluster() {
    let cluster = clusters();
    cluster.succeed(
        ADMIN,
        "user create --username carol --role crypto-user --password carol_pwd --cluster-id cluster-1",
    );
    let key = "key generate-symmetric aes --label shared --key-length-bytes 32 --cluster-id cluster-1 \
               --share-crypto-users carol";
    cluster.succeed(OWNER, key);
    let key = format!("key replicate --filter attr.label=shared {FROM_CLUSTER_1_TO}");
    assert!(cluster.fail(Some(OWNER), &format!("{key} cluster-2")).contains("no user carol"));
    let user = format!("user replicate --username carol --role crypto-user {FROM_CLUSTER_1_TO}");
    assert!(cluster.fail(Some(OWNER), &format!("{user} cluster-2")).contains("role"));
    let copied = cluster.succeed(ADMIN, &format!("{user} cluster-2"));
    assert_eq!(copied.text_at("/data/message"), "Successfully replicated user");
    assert_eq!(copied.text_at("/data/user/username"), "carol");
    // Replicating an identical user again succeeds.
    cluster.succeed(ADMIN, &format!("{user} cluster-2"));
    // Replicating the user after a password change updates the password in the clone.
    let account = "--username carol --role crypto-user --password carols_new_pwd";
    cluster.succeed(ADMIN, &format!("user change-password {account} --cluster-id cluster-1"));
    cluster.succeed(ADMIN, &format!("{user} cluster-2"));
    let list = "key list --cluster-id cluster-2";
    assert!(cluster.fail(Some(("crypto-user", "carol:carol_pwd")), list).contains("Incorrect"));
    cluster.succeed(CAROL, list);

    // A user who only has shared access to the key can't replicate it.
    assert!(cluster.fail(Some(CAROL), &format!("{key} cluster-2")).contains("permissions"));
    let copied = cluster.succeed(OWNER, &format!("{key} cluster-2"));
    assert_eq!(copied.text_at("/data/message"), "Successfully replicated key");
    assert_eq!(copied.text_at("/data/key/key-info/shared-users/0/username"), "carol");
    let again = cluster.succeed(OWNER, &format!("{key} cluster-2"));
    assert_eq!(again.text_at("/data/key/key-reference"), copied.text_at("/data/key/key-reference"));
    let sign = "key list --filter attr.label=shared --cluster-id cluster-2";
    assert_eq!(cluster.succeed(CAROL, sign).json["data"]["total_key_count"], 1);

    for line in [&key, &user] {
        let user = if line == &key { OWNER } else { ADMIN };
        let other = cluster.fail(Some(user), &format!("{line} cluster-3"));
        assert!(other.contains("kmu cluster copy"), "{other}");
        assert!(cluster.fail(Some(user), &format!("{line} cluster-1")).contains("same cluster"));
        assert!(
            cluster.fail(Some(user), &format!("{line} cluster-4")).contains("no cluster cluster-4")
        );
    }
}

/// The command must not create the missing cluster as a side effect.
#[test]
fn replication_fails_if_either_cluster_does_not_exist() {
    let cluster = clusters();
    cluster.configure("add-cluster --cluster-id cluster-4");
    let (state, copy) = (".local/share/kmu", ".local/share/kmu/clusters/cluster-4");
    let user = "user replicate --username alice --role crypto-user";
    for command in [user, "key replicate --filter attr.label=k"] {
        let back = "--source-cluster-id cluster-4 --destination-cluster-id cluster-1";
        for ids in [&format!("{FROM_CLUSTER_1_TO} cluster-4"), back] {
            let reason = cluster.fail(Some(ADMIN), &format!("{command} {ids}"));
            assert!(reason.contains("kmu cluster copy") && reason.ends_with(copy), "{reason}");
            assert!(!cluster.scratch.path(copy).exists());
        }
    }
    assert_eq!(cluster.scratch.run(&["cluster", "copy", state, copy], "").status(), 0);
    cluster.succeed(ADMIN, &format!("{user} {FROM_CLUSTER_1_TO} cluster-4"));
}

#[test]
fn concurrent_user_replications_all_succeed() {
    let cluster = clusters();
    let account = "--username carol --role crypto-user";
    let create = format!("user create {account} --password carols_new_pwd --cluster-id cluster-1");
    cluster.succeed(ADMIN, &create);
    let replicate = format!("user replicate {account} {FROM_CLUSTER_1_TO} cluster-2");
    std::thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| cluster.succeed(ADMIN, &replicate));
        }
    });
    cluster.succeed(CAROL, "key list --cluster-id cluster-2");
}

#[test]
fn cluster_id_is_required_with_several_clusters() {
    let cluster = clusters();
    for line in ["user list", "interactive"] {
        let several =
            "multiple clusters provided in configuration file. Please specify `cluster-id`";
        assert_eq!(cluster.fail(Some(ADMIN), line), several);
    }
}

/// The admin logs in to both clusters first.
#[test]
fn admin_can_replicate_a_key_owned_by_another_user() {
    let cluster = clusters();
    let key = "key generate-symmetric aes --label k --key-length-bytes 32 --cluster-id cluster-1";
    cluster.succeed(OWNER, key);
    let login = "login --username admin --role admin --password admin_pwd --cluster-id";
    let replicate = format!("key replicate --filter attr.label=k {FROM_CLUSTER_1_TO} cluster-2");
    let lines = format!("{replicate}\n{login} cluster-2\n{login} cluster-1\n{replicate}\nquit\n");
    cluster.scratch.write("lines", lines);
    let mut prompt = cluster.program("cloudhsm-cli");
    let lines = std::fs::File::open(cluster.scratch.path("lines")).unwrap();
    let output =
        prompt.args(["interactive", "--cluster-id", "cluster-1"]).stdin(lines).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.contains("Login is required"), "{text}");
    assert_eq!(text.matches("\"error_code\": 0").count(), 3, "{text}");
    assert!(text.contains("Successfully replicated key"), "{text}");
}

#[test]
fn replication_does_not_overwrite_a_conflicting_user_or_key() {
    let cluster = clusters();
    for (id, role) in [("cluster-1", "crypto-user"), ("cluster-2", "admin")] {
        let account = format!("--username carol --role {role} --password carol_pwd");
        cluster.succeed(ADMIN, &format!("user create {account} --cluster-id {id}"));
    }
    let user =
        format!("user replicate --username carol --role crypto-user {FROM_CLUSTER_1_TO} cluster-2");
    let reason = cluster.fail(Some(ADMIN), &user);
    assert_eq!(reason, "User replicate failed on 3 of 3 connections");

    let key = "key generate-symmetric aes --label k --key-length-bytes 32 --cluster-id cluster-1";
    cluster.succeed(OWNER, key);
    let replicate = format!("key replicate --filter attr.label=k {FROM_CLUSTER_1_TO} cluster-2");
    cluster.succeed(OWNER, &replicate);
    let change = "key set-attribute --filter attr.label=k --name encrypt --value true";
    cluster.succeed(OWNER, &format!("{change} --cluster-id cluster-2"));
    let reason = cluster.fail(Some(OWNER), &replicate);
    assert_eq!(reason, "Key replicate failed on 3 of 3 connections");
    cluster.succeed(OWNER, &format!("{change} --cluster-id cluster-1"));
    cluster.succeed(OWNER, &replicate);
}

#[test]
fn user_or_key_missing_from_one_hsm_cannot_be_replicated() {
    let cluster = clusters();
    cluster.scratch.write(
        "cluster.toml",
        "faults = [\"user create: node 1 down\"]\n[[node]]\nid = 0\n[[node]]\nid = 1\n[[node]]\nid = 2\n\
         synchronization_delay = 600000\n",
    );
    let account = "--username half --role crypto-user";
    let create = format!("user create {account} --password half_pwd --cluster-id cluster-1");
    cluster.succeed(ADMIN, &create);
    let reason = cluster
        .fail(Some(ADMIN), &format!("user replicate {account} {FROM_CLUSTER_1_TO} cluster-2"));
    assert_eq!(reason, "Specified user is inconsistent across the cluster");
    let key = "key generate-symmetric aes --label new --key-length-bytes 32 --cluster-id cluster-1";
    cluster.succeed(OWNER, key);
    let replicate = format!("key replicate --filter attr.label=new {FROM_CLUSTER_1_TO} cluster-2");
    let reason = cluster.fail(Some(OWNER), &replicate);
    assert_eq!(reason, "The selected key is not synchronized throughout the cluster");
}

/// Opens the two databases in `tests/promises/clusters/several-by-1cda412`, which were created by
/// `cloudhsm-cli` at that commit.
#[test]
fn multiple_clusters_created_by_an_earlier_version_are_still_usable() {
    let cluster = Cluster::installed();
    let state = cluster.scratch.path(".local/share/kmu");
    let frozen = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/promises/clusters");
    let mut private = DirBuilder::new();
    private.recursive(true).mode(0o700).create(state.join("clusters/cluster-2")).unwrap();
    for (from, to) in [("cluster", "cluster"), ("cluster-2", "clusters/cluster-2/cluster")] {
        let to = state.join(to).with_extension("sqlite");
        std::fs::copy(frozen.join("several-by-1cda412").join(from).with_extension("sqlite"), &to)
            .unwrap();
        std::fs::set_permissions(to, PermissionsExt::from_mode(0o600)).unwrap();
    }
    cluster.configure("--cluster-id cluster-1");
    cluster.configure("add-cluster --cluster-id cluster-2");
    let own = cluster.succeed(OWNER, "key list --verbose --cluster-id cluster-1");
    assert_eq!(own.json["data"]["total_key_count"], 1);
    assert_eq!(own.text_at("/data/matched_keys/0/attributes/label"), "own");
    let further = "key list --verbose --filter attr.label=further --cluster-id cluster-2";
    let further = cluster.succeed(OWNER, further);
    assert_eq!(further.text_at("/data/matched_keys/0/attributes/check-value"), "0x4c29ef");
    let sign = "crypto sign ecdsa --key-filter attr.label=further-ec attr.class=private-key \
                --hash-function sha256 --data aGVsbG8= --cluster-id cluster-2";
    cluster.succeed(OWNER, sign);
}

#[test]
fn user_who_was_deleted_on_every_node_does_not_stop_replication() {
    let cluster = clusters();
    let replicate =
        |label| format!("key replicate --filter attr.label={label} {FROM_CLUSTER_1_TO} cluster-2");
    let delete = "user delete --username trent --role crypto-user --cluster-id";
    for label in ["early", "late"] {
        cluster.aes_key(label, "sign=true --share-crypto-users alice trent --cluster-id cluster-1");
    }
    cluster.succeed(OWNER, &replicate("early"));

    let on_one_node = "loginHSM CO admin admin_pwd\nserver 1\ndeleteUser CU trent\n";
    cluster.scratch.run(&["--strict", "cloudhsm_mgmt_util"], on_one_node).succeeded();
    assert!(cluster.fail(Some(OWNER), &replicate("late")).contains("only some HSMs"));

    // The destination still has trent, who must not get the copy.
    cluster.succeed(ADMIN, &format!("{delete} cluster-1"));
    let copy = cluster.succeed(OWNER, &replicate("late")).json;
    let expected = serde_json::json!([{"username": "alice", "key-coverage": "full"}]);
    assert_eq!(copy["data"]["key"]["key-info"]["shared-users"], expected);

    // A copy that lists the deleted user still counts as the same key.
    cluster.succeed(ADMIN, &format!("{delete} cluster-2"));
    cluster.succeed(OWNER, &replicate("early"));
}
