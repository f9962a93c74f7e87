//! Tests `cloudhsm_mgmt_util`, including how it shares a cluster with `key_mgmt_util`.

use crate::support::expect::run_expect;
use crate::support::repl::{Repl, code, found};
use crate::support::{Scratch, keys};

const STATE: [&str; 2] = ["--state", "s"];

/// Runs `line`, answers `y` to the confirmation prompt, and returns the output. Checks that the
/// command succeeded on server 2, the last of the cluster's three servers.
fn change(officer: &mut Repl, line: &str) -> String {
    let reply = officer.send(&format!("{line}\ny"));
    assert!(reply.contains("success on server 2"), "{line}: {reply}");
    reply
}

#[test]
fn changes_made_in_one_tool_are_immediately_visible_in_another() {
    let scratch = Scratch::new();
    let mut officer = Repl::officer(&scratch, &STATE);
    change(&mut officer, "createUser CU carol carol_pwd");
    let mut carol = Repl::start(&scratch, &STATE);
    assert_eq!(code(&carol.send("loginHSM -u CU -s Carol -p carol_pwd")), 0);
    let mut owner = Repl::logged_in(&scratch, &STATE, "example_user");
    assert_eq!(code(&owner.send("genECCKeyPair -i 2 -l shared")), 0);
    scratch.write("message", "text");
    let sign = "sign -f message -k 7 -m 17 -out signature";
    assert!(carol.send(sign).contains("Invalid object handle"));

    officer.send("logoutHSM");
    assert!(officer.send("loginHSM CU example_user example_pwd").contains("success"));
    change(&mut officer, "shareKey 7 7 1");
    assert_eq!(code(&carol.send(sign)), 0);
    assert_eq!(found(&carol.send("findKey -l shared")), [6, 7]);
    change(&mut officer, "shareKey 7 7 0");
    assert!(carol.send(sign).contains("Invalid object handle"));

    officer.send("logoutHSM");
    officer.send("loginHSM CO admin admin_pwd");
    assert!(officer.send("findAllKeys 3 0").contains("\n6(o),7(o)\n"));
    let refused = officer.send("deleteUser CU example_user\nA");
    assert!(refused.contains("This user owns keys"), "{refused}");
    officer.send("deleteUser CU carol");
    // A deleted user's next command fails with 0xa0 (not logged in).
    assert_eq!(code(&carol.send("findKey")), 0xa0);
}

#[test]
fn user_created_while_a_node_is_down_is_missing_there_until_synced() {
    let scratch = Scratch::new();
    scratch.write("faults", "");
    let options = ["--state", "s", "--faults", "faults"];
    let mut officer = Repl::officer(&scratch, &options);
    scratch.write("faults", "node 1 down\n");
    let reply = officer.send("createUser CU carol carol_pwd\ny\nI");
    assert!(reply.contains("createUser failed on server 1(10.0.0.2)"), "{reply}");
    assert!(reply.contains("createUser success on server 2(10.0.0.3)"), "{reply}");
    scratch.write("faults", "node 0 down\n");
    // The login fails through node 1, which lacks the user, but succeeds through node 0.
    let login = "singlecmd loginHSM -u CU -s carol -p carol_pwd findKey";
    let log_in = |fault: &str| {
        let words: Vec<_> = login.split(' ').collect();
        code(&scratch.run(&[&["--state", "s", "--fault", fault][..], &words].concat(), "").stdout())
    };
    assert_eq!((log_in("node 0 down"), log_in("node 2 down")), (0x9d, 0));
    scratch.write("faults", "");
    let users = officer.send("listUsers");
    let counts: Vec<_> = users.lines().filter(|line| line.starts_with("Number")).collect();
    let count = |users| format!("Number of users found:{users}");
    assert_eq!(counts, [count(7), count(6), count(7)]);
    officer.send("logoutHSM");
    officer.send("loginHSM CO admin admin_pwd");
    let scripted = "server 0\nloginHSM CO admin admin_pwd\nsyncUser 7 1\nexit\nquit\n";
    let finished = scratch.run(&["--state", "s", "cloudhsm_mgmt_util"], scripted);
    assert!(finished.stdout().contains("syncUser success"), "{}", finished.stdout());
    assert_eq!(log_in("node 0 down"), 0);
}

#[test]
fn ignored_failure_stops_strict_even_if_a_retry_succeeds_on_a_later_server() {
    let scratch = Scratch::new();
    scratch.write("faults", "createUser: node 0 down\ncreateUser: node 1 down\n");
    let arguments = ["--ephemeral", "--strict", "--faults", "faults", "cloudhsm_mgmt_util"];
    for (answers, status) in [("I\nR", 1), ("R\nI", 1), ("R\nR", 0)] {
        let lines = format!(
            "loginHSM CO admin admin_pwd\ncreateUser CU carol carol_pwd\ny\n{answers}\nquit\n"
        );
        let finished = scratch.run(&arguments, lines);
        let printed = finished.stdout();
        assert!(printed.contains("createUser success on server 2"), "{printed}");
        assert_eq!(finished.status(), status, "{answers:?}: {printed}");
    }
}

#[test]
fn concurrent_user_and_key_creation_loses_no_writes() {
    const EACH: usize = 12;
    let scratch = Scratch::new();
    drop(Repl::officer(&scratch, &STATE));
    std::thread::scope(|scope| {
        for process in 0..8 {
            let scratch = &scratch;
            scope.spawn(move || {
                if process % 2 == 0 {
                    let mut officer = Repl::officer(scratch, &STATE);
                    for number in 0..EACH {
                        change(
                            &mut officer,
                            &format!("createUser CU u{process}_{number} password"),
                        );
                    }
                } else {
                    let mut user = Repl::logged_in(scratch, &STATE, "example_user");
                    for number in 0..EACH {
                        let line = format!("genSymKey -t 31 -s 16 -l k{process}_{number}");
                        assert_eq!(code(&user.send(&line)), 0);
                    }
                }
            });
        }
    });
    let mut officer = Repl::officer(&scratch, &STATE);
    let users = officer.send("listUsers");
    let count = format!("Number of users found:{}\n", 6 + 4 * EACH);
    assert_eq!(users.matches(&count).count(), 3, "{users}");
    let keys = officer.send("findAllKeys 3 0");
    assert!(keys.contains(&format!("Number of keys found {}\n", 4 * EACH)), "{keys}");
}

/// Follows Azure's guides: a crypto user generates a wrapping key, and an officer marks it trusted.
#[test]
fn wrapping_key_can_export_keys_only_after_an_officer_marks_it_trusted() {
    let scratch = Scratch::new();
    scratch.write("rsa.pem", keys::file("rsa.pem"));
    let azure = ["--state", "s", "--profile", "azure"];
    let mut user = Repl::logged_in(&scratch, &azure, "example_user");
    user.send("genSymKey -l userkek -t 31 -s 32 -wrap_with_trusted 1");
    user.send("importPrivateKey -l imported -f rsa.pem -w 262150");
    let export = "exportPrivateKey -k 262151 -w 262150 -out exported.pem";
    assert!(user.send(export).contains("0xb8"));
    let officer = "loginHSM CO admin admin_pwd\nsetAttribute 262150 134 1\ny\nquit\n";
    let marked = scratch.run(&[&azure[..], &["azcloudhsm_mgmt_util"]].concat(), officer).stdout();
    assert!(marked.contains("setAttribute success on server 2(10.0.0.3)\n"), "{marked}");
    assert!(user.send(export).contains("returned: 0x00"));
    assert_eq!(scratch.read("exported.pem").as_bytes(), keys::file("rsa.pem"));
    assert!(user.send("wrapKey -k 262151 -w 262150 -out wrapped").contains("Key Wrapped"));
    assert!(user.finish().contains("an officer must set its attribute 134"));
}

/// Signs the digests in a 2FA file as AWS's guide describes, and adds the public key to the file.
fn sign_digests(scratch: &Scratch, file: &str, name: &str) {
    let mut data: serde_json::Value = serde_json::from_str(&scratch.read(file)).unwrap();
    scratch.write("factor.pem", keys::file(&format!("{name}.pem")));
    for entry in data["Data"].as_array_mut().unwrap() {
        let digest = entry["Digest"].as_str().unwrap();
        let sign = "openssl pkeyutl -sign -inkey factor.pem -pkeyopt digest:sha256";
        let signed = scratch.shell(&format!("printf {digest} | base64 -d | {sign} | base64 -w0"));
        entry["Signature"] = String::from_utf8(signed.stdout).unwrap().into();
    }
    data["PublicKey"] = String::from_utf8(keys::file(&format!("{name}.pub"))).unwrap().into();
    scratch.write(file, data.to_string());
}

#[test]
#[ignore = "needs openssl"]
fn two_factor_login_requires_a_signed_digest_file() {
    let scratch = Scratch::new();
    let mut officer = Repl::officer(&scratch, &STATE);
    let create = "createUser CO carol carol_pwd -2fa authdata\ny";
    let asked = officer.send_until(create, "Enter filename:");
    assert!(asked.contains("Authentication data written to: \"authdata\""), "{asked}");
    let refused = officer.send("");
    assert!(refused.contains("\"Signature\" isn't valid Base64"), "{refused}");
    officer.send_until(create, "Enter filename:");
    sign_digests(&scratch, "authdata", "alice");
    assert!(officer.send("").contains("createUser success on server 2"));

    officer.send("logoutHSM");
    let refused = officer.send("loginHSM CO carol carol_pwd\nA");
    assert!(refused.contains("RET_USER_LOGIN_FAILURE"), "{refused}");
    for (signer, expected) in [("bob", "RET_USER_LOGIN_FAILURE"), ("alice", "success")] {
        officer.send_until("loginHSM CO carol carol_pwd -2fa authdata", "Enter filename:");
        sign_digests(&scratch, "authdata", signer);
        let reply = officer.send("\nA");
        assert!(reply.contains(expected), "{signer}: {reply}");
    }
}

/// `expect` scripts depend on the exact prompts, confirmations and error messages.
#[test]
#[ignore = "needs expect"]
fn cluster_can_be_activated_by_an_expect_script() {
    let scratch = Scratch::new();
    scratch.run(&["cluster", "init", "--factory"], "");
    scratch.link("cloudhsm_mgmt_util");
    let script = r#"
expect "aws-cloudhsm>"
send "enable_e2e\r"
expect "E2E enabled on server 2"
expect "aws-cloudhsm>"
send "loginHSM PRECO admin password\r"
expect "loginHSM success on server 2"
expect "aws-cloudhsm>"
send "changePswd PRECO admin -hpswd\r"
expect "Enter new password"
send "officer_pwd\r"
expect "Re-enter new password"
send "officer_pwd\r"
expect "Do you want to continue(y/n)?"
send "y\r"
expect "changePswd success on server 2"
expect "aws-cloudhsm>"
send "logoutHSM\r"
expect "aws-cloudhsm>"
send "loginHSM CO admin wrong_password\r"
expect {
    "RET_USER_LOGIN_FAILURE" {}
    "success" { fail "a wrong password" }
}
expect "(R/I/A):"
send "A\r"
expect "aws-cloudhsm>"
send "loginHSM CO admin officer_pwd\r"
expect "loginHSM success on server 2"
expect "aws-cloudhsm>"
send "createUser CU kmsuser kms_pwd1\r"
expect "(y/n)?"
send "y\r"
expect "createUser success on server 2"
expect "aws-cloudhsm>"
send "quit\r"
expect "disconnecting from servers, please wait..."
expect_end
"#;
    for terminal in ["xterm", "dumb"] {
        let state = scratch.path(".local/share/kmu/cluster.sqlite");
        let before = std::fs::read(&state).unwrap();
        let printed =
            run_expect(&scratch, terminal, "./cloudhsm_mgmt_util /no/such/file.cfg", script);
        assert!(
            printed.contains("Enter new password: \r\nRe-enter new password: \r\n"),
            "{printed}"
        );
        std::fs::write(&state, before).unwrap();
    }
}

/// The recording still replays.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn passwords_entered_at_prompts_are_left_out_of_a_recording() {
    let scratch = Scratch::new();
    scratch.write(
        "lines",
        "loginHSM CO admin -hpswd\nadmin_pwd\n\
         createUser CU carol -hpswd\ncarol_pwd\ncarol_pwd\ny\nquit\n",
    );
    let record = concat!("setsid -w '", env!("CARGO_BIN_EXE_kmu"), "' --ephemeral record s.txt");
    scratch.shell(&format!("{record} cloudhsm_mgmt_util < lines"));
    let recording = scratch.read("s.txt");
    assert!(recording.contains("createUser success on server 2"), "{recording}");
    assert!(!recording.contains("_pwd"), "{recording}");
    assert_eq!(scratch.run(&["replay", "s.txt"], "").stdout(), "ok    s.txt\n");
}

#[test]
fn crypto_user_is_told_when_a_command_needs_an_officer() {
    let scratch = Scratch::new();
    scratch.run(&["--login"], "genSymKey -t 31 -s 16 -l k\n").succeeded();
    let errors = |lines: &str| {
        let finished = scratch.run(&["--login", "cloudhsm_mgmt_util"], lines);
        assert!(finished.stdout().contains("Invalid User Type"), "{}", finished.stdout());
        finished.stderr()
    };

    for lines in [
        "createUser CU carol carol_pwd\ny",
        "changePswd CU alice other_pwd\ny",
        "setAttribute 6 134 1\ny",
        "deleteUser CU alice",
        "unlockUser alice",
        "server 1\nfindAllKeys 3 0",
    ] {
        assert!(errors(lines).contains("this needs a crypto officer"), "{lines}");
    }

    // Here, the invalid type is that of the user in the arguments.
    for lines in [
        "shareKey 6 1 1\ny",
        "logoutHSM\nloginHSM CO admin admin_pwd\ncreateUser AU carol carol_pwd\ny",
    ] {
        assert!(!errors(lines).contains("officer"), "{lines}");
    }
}

#[test]
fn words_after_a_password_get_a_warning_that_does_not_show_them() {
    let scratch = Scratch::new();
    for command in ["createUser CO carl carls_pwd", "changePswd CU alice -hpswd"] {
        let run = |rest: &str| {
            let answers = if command.ends_with("-hpswd") { "new_pwd1\nnew_pwd1\ny" } else { "y" };
            let script = format!("loginHSM CO admin admin_pwd\n{command} {rest}\n{answers}\n");
            scratch.run(&["--ephemeral", "--strict", "cloudhsm_mgmt_util"], script)
        };
        let expected_output = run("").succeeded();
        assert_eq!(run("1FA").stderr(), "");

        let name = command.split(' ').next().unwrap();
        for rest in ["Hunter2xyz", "--2fa Hunter2xyz", "-2FA Hunter2xyz", "-2fa", "2FA", "1FA x"] {
            let finished = run(rest);
            assert_eq!(finished.succeeded(), expected_output, "{rest}");
            let warning = finished.stderr();
            assert!(
                warning.starts_with(&format!("kmu: line 2: {name} ignores the word")),
                "{rest}"
            );
            assert!(warning.contains("[-2fa <") && !warning.contains("Hunter2xyz"), "{warning}");
        }
    }
}
