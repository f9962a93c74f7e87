//! A refusal to share a key names its true reason, and deleting a user leaves no key stuck.

mod properties;

use std::fs::File;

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

/// Runs `script` in `cloudhsm_mgmt_util`, and returns kmu's hints. Checks that there are none under
/// the real tool's name, so the script must be repeatable.
fn hints_for(scratch: &Scratch, options: &[&str], script: &str) -> String {
    let finished = scratch.run(&[options, &["cloudhsm_mgmt_util"]].concat(), script);

    let mut real_tool = scratch.program(scratch.path("cloudhsm_mgmt_util"));
    let input = File::open(scratch.write("script", script)).unwrap();
    let real = Finished(real_tool.args(options).stdin(input).output().unwrap());
    assert_eq!((finished.status(), real.status(), real.stderr().as_str()), (0, 0, ""));
    finished.stderr()
}

#[test]
fn unsharing_notes_once_that_the_user_had_no_share() {
    let scratch = Scratch::new();
    scratch.link("cloudhsm_mgmt_util");
    scratch.as_user(&["--strict"], "genSymKey -t 31 -s 32 -l r -u 4");
    let owner = "loginHSM CU example_user example_pwd";
    let note = "kmu: line 3: nothing changed, because key 6 wasn't shared with user 5; to list the \
                key's users: getKeyInfo 6\n";

    for (options, lines, expected) in [
        (&[][..], "listUsers\nshareKey 6 5 0\ny", note),
        (&[], "server 1\nshareKey 6 5 0\ny", note),
        (&["--fault", "shareKey: code 0xbc"], "listUsers\nshareKey 6 5 0\ny\nR", note),
        (&["--fault", "shareKey: code 0xbc"], "shareKey 6 5 0\ny\nI", ""),
        (&[], "shareKey 6 5 0\nn", ""),
        (&[], "shareKey 6 3 0\ny\nA", ""),
        (&[], "shareKey 6 5 1\ny\nshareKey 6 5 0\ny", ""),
    ] {
        let script = format!("{owner}\n{lines}\nquit\n");
        assert_eq!(hints_for(&scratch, options, &script), expected, "{lines}");
    }
}

#[test]
fn refusal_to_delete_an_owner_suggests_a_command_that_lists_the_keys() {
    let scratch = Scratch::new();
    scratch.link("cloudhsm_mgmt_util");
    scratch.as_user(&["--strict"], "genSymKey -t 31 -s 32 -l r");

    let command = "findAllKeys 3 0";
    let hint = format!(
        "kmu: line 2: to list the keys that example_user owns, which are marked (o): {command}\n"
    );
    for answers in ["A", "I\nI\nI", "R\nA"] {
        let script = format!("{OFFICER}\ndeleteUser CU example_user\n{answers}\nquit\n");
        assert_eq!(hints_for(&scratch, &[], &script), hint);
    }

    let listing = scratch.run(&["cloudhsm_mgmt_util"], format!("{OFFICER}\n{command}\n"));
    assert_eq!(listing.succeeded().matches("\n6(o)\n").count(), 3);
}
