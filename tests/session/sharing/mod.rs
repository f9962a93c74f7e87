//! A refusal to share a key names its true reason, and deleting a user leaves no key stuck.

mod properties;

use crate::support::{Finished, LOGIN, Scratch};

const OFFICER: &str = "loginHSM CO admin admin_pwd";

/// Runs `shareKey` as `user`, and aborts if it fails.
fn share_key(scratch: &Scratch, user: &str, arguments: &str) -> Finished {
    let script = format!("loginHSM CU {user} example_pwd\nshareKey {arguments}\ny\nA\n");
    scratch.run(&["cloudhsm_mgmt_util"], script)
}

#[test]
fn refusal_names_its_true_reason() {
    let scratch = Scratch::new();
    scratch.as_user(&["--strict"], "genSymKey -t 31 -s 32 -l r -u 4,6");
    let delete = format!("{OFFICER}\ndeleteUser CU trent\n");
    scratch.run(&["--strict", "cloudhsm_mgmt_util"], delete).succeeded();

    for (user, arguments, reason) in [
        ("bob", "example_user/@r 5 1", "Invalid object handle"),
        ("bob", "6 3 1", "Invalid object handle"),
        ("bob", "6 6 0", "Invalid object handle"),
        ("bob", "6 99 1", "This user doesn't exist"),
        ("bob", "6 1 1", "Invalid User Type"),
        ("alice", "6 4 0", "Key Access is denied"),
        ("example_user", "6 3 1", "its own owner"),
        ("example_user", "99 3 1", "Invalid object handle"),
        ("example_user", "6 6 1", "This user doesn't exist"),
        ("example_user", "6 99 0", "This user doesn't exist"),
        ("example_user", "6 1 0", "Invalid User Type"),
    ] {
        let finished = share_key(&scratch, user, arguments);
        assert!(finished.stdout().contains(reason), "{arguments}: {}", finished.stdout());
        let blames_user = finished.stderr().contains("no such user");
        assert_eq!(blames_user, reason == "This user doesn't exist", "{user}: {arguments}");
    }
}

#[test]
fn deleted_user_is_listed_until_unshared_and_a_quorum_must_approve_that() {
    let scratch = Scratch::new();
    let keys = "genSymKey -t 31 -s 32 -l plain -u 4\ngenSymKey -t 31 -s 32 -l q -u 4,5 -m_value 2";
    scratch.as_user(&["--strict"], keys);
    let info =
        |key| scratch.run(&["--strict"], format!("{LOGIN}\ngetKeyInfo -k {key}\n")).succeeded();
    let before = [info(6), info(7)];

    let delete = format!("{OFFICER}\ndeleteUser CU alice\n");
    scratch.run(&["--strict", "cloudhsm_mgmt_util"], delete).succeeded();
    let refused = share_key(&scratch, "example_user", "7 4 0").stdout();
    assert!(refused.contains("RET_MXN_AUTH_FAILED"), "{refused}");
    assert_eq!([info(6), info(7)], before);

    let unshared = share_key(&scratch, "example_user", "6 4 0").stdout();
    assert_eq!(unshared.matches("shareKey success").count(), 3, "{unshared}");
    assert_ne!(info(6), before[0]);
}
