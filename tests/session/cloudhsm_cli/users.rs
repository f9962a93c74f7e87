//! User management and cluster activation.

use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

use super::{ADMIN, Cluster, Response};
use crate::support::Finished;

#[test]
fn admin_can_create_and_delete_users_and_change_their_passwords() {
    let cluster = Cluster::new();
    let account = "--username New_User --role crypto-user";
    let created = cluster.succeed(ADMIN, &format!("user create {account} --password new_pwd1"));
    assert_eq!(created.text_at("/data/username"), "new_user");
    assert_eq!(created.text_at("/data/role"), "crypto-user");
    let again = cluster.fail(Some(ADMIN), &format!("user create {account} --password new_pwd1"));
    assert_eq!(again, "User already exists");
    cluster.succeed(("crypto-user", "new_user:new_pwd1"), "key list");
    // Users can change their own password, and admins can change anyone's.
    let change = format!("user change-password {account} --password");
    cluster.succeed(("crypto-user", "new_user:new_pwd1"), &format!("{change} new_pwd2"));
    cluster.succeed(ADMIN, &format!("{change} new_pwd3"));
    cluster.fail(Some(("crypto-user", "new_user:new_pwd2")), "key list");
    cluster.succeed(("crypto-user", "new_user:new_pwd3"), "key list");
    cluster.succeed(ADMIN, &format!("user delete {account}"));
    assert!(!cluster.run(None, "user list").stdout().contains("new_user"));
}

/// The test makes the user inconsistent by creating it separately on each node, with different
/// passwords and roles.
#[test]
fn user_that_is_inconsistent_across_nodes_can_be_deleted() {
    let cluster = Cluster::new();
    let officer = "loginHSM CO admin admin_pwd\n";
    let create = |node: u8| format!("server {node}\ncreateUser CU part part_pwd{node}\ny\nexit\n");
    let lines = format!("{officer}{}{}quit\n", create(0), create(1));
    cluster.scratch.run(&["cloudhsm_mgmt_util"], lines);
    let listed = |role: &str, coverage: &str| {
        let users = Response::new(cluster.run(None, "user list").stdout());
        let users = users.json["data"]["users"].as_array().unwrap().clone();
        let mut found = users.iter().filter(|user| user["username"] == "part");
        let user = found.next().unwrap();
        assert_eq!((&user["role"], &user["cluster-coverage"]), (&role.into(), &coverage.into()));
        assert!(found.next().is_none());
    };
    listed("crypto-user", "inconsistent");
    let lines = format!("{officer}server 2\ncreateUser CO part part_pwd2\ny\nexit\nquit\n");
    cluster.scratch.run(&["cloudhsm_mgmt_util"], lines);
    listed("inconsistent", "full");
    cluster.succeed(ADMIN, "user delete --username part --role admin");
    let account = "--username part --role crypto-user";
    cluster.succeed(ADMIN, &format!("user delete {account}"));
    assert!(!cluster.run(None, "user list").stdout().contains("part"));
}

/// Two admins try to delete each other. Once `second` has been deleted on node 0, it must not be
/// able to delete `admin`, even though it still exists on the other nodes.
#[test]
fn partly_deleted_admin_cannot_delete_another_admin() {
    let cluster = Cluster::new();
    cluster.succeed(ADMIN, "user create --username second --role admin --password example_pwd");
    let mut second = cluster.scratch.spawn(&["cloudhsm-cli", "interactive"], Stdio::piped());
    let (mut input, output) = (second.stdin.take().unwrap(), second.stdout.take().unwrap());
    let mut output = BufReader::new(output);
    let mut send = |line: &str| {
        writeln!(input, "{line}").unwrap();
        let mut answer = String::new();
        while !answer.ends_with("\n}\n") {
            assert_ne!(output.read_line(&mut answer).unwrap(), 0, "{answer}");
        }
        answer
    };
    send("login --username second --role admin --password example_pwd");
    send("user list");
    let lines = "loginHSM CO admin admin_pwd\nserver 0\ndeleteUser CO second\ny\nexit\nquit\n";
    cluster.scratch.run(&["cloudhsm_mgmt_util"], lines);
    let refused = send("user delete --username admin --role admin");
    assert!(refused.contains("Login is required"), "{refused}");
    drop(input);
    second.wait().unwrap();
    cluster.succeed(ADMIN, "user delete --username second --role admin");
}

#[test]
fn creating_a_user_fails_if_the_name_is_taken_during_the_password_prompt() {
    let cluster = Cluster::new();
    let mut pty = cluster.on_terminal();
    pty.enter("login --username admin --role admin --password admin_pwd");
    pty.enter("user create --username late --role crypto-user").expect("Enter password:");
    let first =
        "loginHSM CO admin admin_pwd\nserver 0\ncreateUser CU late early_pwd\ny\nexit\nquit\n";
    cluster.scratch.run(&["cloudhsm_mgmt_util"], first).succeeded();
    pty.send("late_pwd\r").expect("Confirm password:").send("late_pwd\r");
    pty.expect("User already exists").enter("quit").wait();
}

/// The first attempt warns that the node missed the change.
#[test]
fn repeating_a_user_change_updates_the_node_that_missed_it() {
    let cluster = Cluster::new();
    let run = |fault: &str, line: &str| {
        let mut command = cluster.scratch.command(&["--fault", fault, "cloudhsm-cli"]);
        command.envs([("CLOUDHSM_ROLE", ADMIN.0), ("CLOUDHSM_PIN", ADMIN.1)]);
        Finished(command.args(line.split(' ')).output().unwrap())
    };
    let coverage = || {
        let list = Response::new(cluster.run(None, "user list").stdout());
        let users = list.json["data"]["users"].as_array().unwrap().clone();
        let dave = users.into_iter().find(|user| user["username"] == "dave");
        dave.map(|user| user["cluster-coverage"].as_str().unwrap().to_owned())
    };
    let account = "--username dave --role crypto-user";
    let create = format!("user create {account} --password first_pwd");
    let change = format!("user change-password {account} --password second_pwd");
    let delete = format!("user delete {account}");
    for (line, before, after) in [
        (&create, Some("inconsistent"), Some("full")),
        (&change, Some("full"), Some("full")),
        (&delete, Some("inconsistent"), None),
    ] {
        let missed = run("node 1 down", line);
        assert_eq!(missed.status(), 0, "{}", missed.stdout());
        assert!(missed.stderr().contains("node 1 missed this change"), "{}", missed.stderr());
        assert_eq!(coverage().as_deref(), before, "{line}");
        let repaired = cluster.run(Some(ADMIN), line);
        assert_eq!((repaired.status(), repaired.stderr().as_str()), (0, ""), "{line}");
        assert_eq!(coverage().as_deref(), after, "{line}");
    }
    assert_eq!(cluster.fail(Some(ADMIN), &delete), "Specified user does not exist");
    cluster.succeed(ADMIN, &create);
    assert_eq!(cluster.fail(Some(ADMIN), &create), "User already exists");
}

#[test]
fn new_password_needs_at_least_8_characters() {
    let cluster = Cluster::new();
    let create = "user create --username eve --role crypto-user --password";
    let refused = cluster.fail(Some(ADMIN), &format!("{create} short_1"));
    assert_eq!(refused, "A password has 8 to 32 characters.");
    // `cloudhsm_mgmt_util` allows a 7-character password, and `cloudhsm-cli` can log in with it.
    let line = "loginHSM CO admin admin_pwd\ncreateUser CU eve short_1\ny\nquit\n";
    cluster.scratch.run(&["cloudhsm_mgmt_util"], line);
    cluster.succeed(("crypto-user", "eve:short_1"), "key list");
}

/// Only new passwords are checked. An existing password with a colon still works, because
/// `CLOUDHSM_PIN` is split at its first colon.
#[test]
fn new_password_with_a_colon_is_rejected() {
    let cluster = Cluster::new();
    for line in ["user create --username eve", "user change-password --username alice"] {
        let line = format!("{line} --role crypto-user --password with:colon");
        assert_eq!(cluster.fail(Some(ADMIN), &line), "A password can't have a colon.");
    }
    let line = "loginHSM CO admin admin_pwd\ncreateUser CU eve with:colon\ny\nquit\n";
    cluster.scratch.run(&["cloudhsm_mgmt_util"], line);
    cluster.succeed(("crypto-user", "eve:with:colon"), "key list");
}

#[test]
fn user_names_are_case_insensitive_and_listed_in_lowercase() {
    let cluster = Cluster::with_cluster_file(
        "[[user]]\ntype = \"CO\"\nname = \"Admin\"\npassword = \"admin_pwd\"\n",
    );
    let line =
        "loginHSM CO ADMIN admin_pwd\ncreateUser CU MixedCase mixed_pwd\ny\nlistUsers\nquit\n";
    let arguments = ["--cluster", "cluster.toml", "cloudhsm_mgmt_util"];
    let output = cluster.scratch.run(&arguments, line).stdout();
    assert!(output.contains("\tmixedcase ") && output.contains("\tadmin "), "{output}");
    cluster.succeed(("crypto-user", "MIXEDCASE:mixed_pwd"), "key list");
}

#[test]
fn cluster_can_be_activated_only_once() {
    let cluster = Cluster::new();
    cluster.scratch.run(&["cluster", "init", "--factory"], "");
    let list = Response::new(cluster.run(None, "user list").stdout());
    assert_eq!(list.text_at("/data/users/0/role"), "unactivated-admin");
    let activate = "cluster activate --password officer_pwd";
    let activated = Response::new(cluster.run(None, activate).stdout());
    assert_eq!(activated.text_at("/data"), "Cluster activation successful");
    assert_eq!(cluster.fail(None, activate), "Cluster has already been activated");
    let admin = ("admin", "admin:officer_pwd");
    cluster.succeed(admin, "user create --username cu1 --role crypto-user --password example_pwd");
    let list = Response::new(cluster.run(None, "user list").stdout());
    assert_eq!(list.text_at("/data/users/0/role"), "admin");
    assert_eq!(list.text_at("/data/users/2/cluster-coverage"), "full");
}

#[test]
fn users_and_hsms_are_listed_as_in_the_aws_documentation() {
    // The published output comes from a cluster with the older HSM type.
    let cluster = Cluster::with_cluster_file("hsm_type = \"hsm1.medium\"\n");
    let users = Response::new(cluster.run(None, "user list").stdout());
    let user = |answer: &Response| answer.text.lines().take(12).collect::<Vec<_>>().join("\n");
    let published = Response::new(include_str!("answers/user-list.json").to_owned());
    assert_eq!(user(&users), user(&published));
    let hsms = Response::new(cluster.run(None, "cluster hsm-info").stdout());
    assert_eq!(hsms.json["data"]["hsms"].as_array().unwrap().len(), 3);
    // AWS's example in `hsm-info.json` lists only one HSM, so cut our output down to its first HSM
    // before comparing.
    let (mut lines, end) =
        (hsms.text.lines().take(15).collect::<Vec<_>>(), ["      }", "    ]", "  }", "}"]);
    lines.extend(end);
    let first = Response::new(lines.join("\n") + "\n");
    first.assert_matches(include_str!("answers/hsm-info.json"), &["serial-number"]);
}
