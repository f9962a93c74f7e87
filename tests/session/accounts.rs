//! Tests logging in with invalid passwords, and changing a user's account while that user is logged
//! in. These tests also run on PostgreSQL.

use crate::support::repl::{Repl, code};
use crate::support::{Finished, LOGIN, Scratch};

/// Creates a factory-fresh cluster and opens two sessions, both logged in as the PRECO (the officer
/// account of a cluster that hasn't been activated).
fn new_cluster() -> (Scratch, [Repl; 2]) {
    let scratch = crate::new_scratch();
    scratch.run(&["cluster", "init", "--factory"], "").succeeded();
    let officers = [(); 2].map(|()| {
        let mut officer = Repl::mgmt_util(&scratch, &[]);
        let reply = officer.send("loginHSM PRECO admin password");
        assert!(reply.contains("loginHSM success on server 2"), "{reply}");
        officer
    });
    (scratch, officers)
}

#[test]
fn initial_admin_can_manage_users_only_after_changing_the_password() {
    let (scratch, [mut first, mut second]) = new_cluster();
    let refused = first.send("createUser CU carol carol_pwd\ny\nA");
    assert!(refused.contains("createUser failed"), "{refused}");
    let changed = first.send("changePswd PRECO admin officer_pwd\ny");
    assert!(changed.contains("changePswd success on server 2"), "{changed}");
    // Changing the password turned the PRECO into a crypto officer. Both sessions are logged in as
    // that user, so each can now manage users.
    for (officer, user) in [(&mut first, "carol"), (&mut second, "dave")] {
        for line in [
            &format!("createUser CU {user} {user}_pwd\ny"),
            &format!("changePswd CU {user} {user}_password\ny"),
        ] {
            let reply = officer.send(line);
            assert!(reply.contains("success on server 2"), "{line}: {reply}");
        }
        assert!(officer.send("getMValue 3").contains("on server 2 : [1]"));
        let mut repl = Repl::start(&scratch, &[]);
        let login = format!("loginHSM -u CU -s {user} -p {user}_password");
        assert_eq!(code(&repl.send(&login)), 0);
    }
    // A session must stay logged in after it changes the admin's password. Deleting a user confirms
    // that.
    for (officer, user) in [(&mut second, "carol"), (&mut first, "dave")] {
        let reply = officer.send(&format!("changePswd CO admin after_{user}\ny"));
        assert!(reply.contains("changePswd success on server 2"), "{reply}");
        let reply = officer.send(&format!("deleteUser CU {user}"));
        assert!(reply.contains("deleteUser success on server 2"), "{reply}");
    }
}

#[test]
fn malformed_passwords_do_not_count_toward_lockout() {
    let scratch = crate::new_scratch();
    assert_eq!(code(&scratch.run(&[], LOGIN).stdout()), 0);
    let too_long = "x".repeat(33);
    for password in ["", "short", &too_long, "example_pwd\n", "example_pwd\r\n", "example_pwd\r"] {
        for _ in 0..5 {
            let words = ["singlecmd", "loginHSM", "-u", "CU", "-s", "example_user", "-p", password];
            scratch.run(&[&words[..], &["findKey"]].concat(), "");
            let mut command = scratch.command(&["cloudhsm-cli", "key", "list"]);
            let pin = format!("example_user:{password}");
            command.envs([("CLOUDHSM_ROLE", "crypto-user"), ("CLOUDHSM_PIN", &pin)]);
            assert_eq!(Finished(command.output().unwrap()).status(), 1);
            let login = format!("loginHSM CU example_user \"{password}\"\nA\n");
            scratch.run(&["cloudhsm_mgmt_util"], login);
        }
        assert_eq!(code(&scratch.run(&[], LOGIN).stdout()), 0, "{password:?}");
    }
    for _ in 0..5 {
        scratch.run(&[], "loginHSM -u CU -s example_user -p possible\n");
    }
    assert_eq!(code(&scratch.run(&[], LOGIN).stdout()), 0xa5);
}

/// A password that really does end with a newline is accepted.
#[test]
fn failed_login_points_out_a_newline_in_the_password() {
    let scratch = crate::new_scratch();
    let run = |role, pin, words: &[&str]| {
        let mut command = scratch.command(&[&["cloudhsm-cli"], words].concat());
        Finished(command.envs([("CLOUDHSM_ROLE", role), ("CLOUDHSM_PIN", pin)]).output().unwrap())
    };
    let list = || run("crypto-user", "alice:example_pwd\n", &["key", "list"]);
    assert!(list().stdout().contains("it has a line end"));
    let change =
        "user change-password --username alice --role crypto-user --password example_pwd\n";
    assert_eq!(run("admin", "admin:admin_pwd", &change.split(' ').collect::<Vec<_>>()).status(), 0);
    assert_eq!(list().status(), 0);
}
