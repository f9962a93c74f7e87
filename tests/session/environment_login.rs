//! Logins without `loginHSM`: `--login`, `KMU_USER`, `KMU_PASSWORD` and `KMU_PASSWORD_FILE`.

use std::os::unix::fs::PermissionsExt;

use crate::support::pty::Pty;
use crate::support::{Finished, LOGIN, Scratch};

/// Runs kmu on an in-memory cluster, with the arguments in `line` and these environment variables.
fn run(scratch: &Scratch, variables: &[(&str, &str)], line: &str) -> Finished {
    let arguments: Vec<_> = ["--ephemeral"].into_iter().chain(line.split(' ')).collect();
    let mut command = scratch.command(&arguments);
    Finished(command.envs(variables.iter().copied()).output().unwrap())
}

const USER: (&str, &str) = ("KMU_USER", "alice");
const PASSWORD: (&str, &str) = ("KMU_PASSWORD", "example_pwd");
const MAKE_KEY: &str = "singlecmd genSymKey -t 31 -s 16 -l x";

#[test]
fn a_login_from_the_environment_prints_nothing() {
    let scratch = Scratch::new();
    let finished = run(&scratch, &[USER, PASSWORD], MAKE_KEY);
    assert_eq!((finished.status(), finished.stderr()), (0, String::new()));
    let output = finished.stdout();
    assert!(
        output.starts_with("Command: genSymKey") && output.contains("Key Handle: 6"),
        "{output}"
    );
    let own = run(&scratch, &[USER, PASSWORD], &format!("singlecmd {LOGIN} loginStatus"));
    assert!(own.stdout().contains("Cfm3LoginHSM returned: 0x00"), "{}", own.stdout());
    let nobody = run(&scratch, &[("KMU_USER", ""), PASSWORD], "singlecmd findKey");
    assert!(nobody.stdout().contains("Cfm3FindKey returned: 0xa0"));
}

#[test]
fn kmu_exits_with_255_if_credentials_in_the_environment_are_invalid() {
    let scratch = Scratch::new();
    for (variables, reason) in [
        (&[USER, ("KMU_PASSWORD", "wrong_pwd")][..], "RET_USER_LOGIN_FAILURE"),
        (&[("KMU_USER", "nobody"), PASSWORD], "nobody"),
        (&[USER], "KMU_USER needs KMU_PASSWORD or KMU_PASSWORD_FILE"),
        (&[USER, ("KMU_PASSWORD_FILE", "none")], "KMU_PASSWORD_FILE none: No such file"),
        (&[USER, ("KMU_PASSWORD_FILE", "/dev/null")], "KMU_PASSWORD_FILE /dev/null: "),
    ] {
        let finished = run(&scratch, variables, MAKE_KEY);
        assert_eq!((finished.status(), finished.stdout()), (255, String::new()), "{reason}");
        assert!(finished.stderr().contains(reason), "{}", finished.stderr());
    }
}

#[test]
fn password_file_readable_by_others_is_rejected() {
    let scratch = Scratch::new();
    let file = scratch.write("password", "example_pwd\n");
    let variables = [USER, ("KMU_PASSWORD_FILE", "password")];
    for (mode, status) in [(0o600, 0), (0o400, 0), (0o640, 255), (0o604, 255)] {
        std::fs::set_permissions(&file, PermissionsExt::from_mode(mode)).unwrap();
        let finished = run(&scratch, &variables, MAKE_KEY);
        assert_eq!(finished.status(), status, "{mode:o}: {}", finished.stderr());
        assert_eq!(finished.stderr().contains("other users can read this file"), status != 0);
    }
}

#[test]
fn login_option_logs_in_silently_in_every_mode() {
    let scratch = Scratch::new();
    let command = "genSymKey -t 31 -s 16 -l x";
    scratch.write("script", command);
    for mode in ["", "scriptfile script", MAKE_KEY, command, "record session.txt"] {
        let line = format!("--ephemeral --strict {mode} --login");
        let finished = scratch.run(&line.split_whitespace().collect::<Vec<_>>(), command);
        let output = finished.succeeded();
        assert!(output.contains("Key Handle: 6") && !output.contains("Login"), "{output}");
        assert_eq!(finished.stderr(), "");
    }
    let recording = scratch.read("session.txt");
    assert!(recording.contains("Command:  loginHSM -u CU -s example_user -p ********\n"));
    scratch.run(&["replay", "session.txt"], "").succeeded();
    assert!(
        scratch
            .on_terminal(&["--login"])
            .expect("logged in as example_user")
            .prompt()
            .send("\x04")
            .wait()
            .success()
    );
}

#[test]
fn automatic_login_reads_the_user_name_from_the_environment() {
    let scratch = Scratch::new();
    for variables in [&[USER][..], &[USER, PASSWORD], &[("KMU_USER", "Alice")]] {
        // Check that alice (ID 4) is the one logged in. A key can't be shared with its owner, so
        // sharing a new key must work with user 3 and fail with user 4.
        let share_with =
            |user| run(&scratch, variables, &format!("--login --strict {MAKE_KEY} -u {user}"));
        assert_eq!((share_with(3).status(), share_with(4).status()), (0, 1));
    }
}

#[test]
fn kmu_exits_without_running_anything_if_automatic_login_fails() {
    let scratch = Scratch::new();
    scratch.write("session.txt", "kept");
    for (variables, reason) in [
        (&[("KMU_PASSWORD", "wrong_pwd")][..], "RET_USER_LOGIN_FAILURE"),
        (&[("KMU_USER", "carol")], "carol failed: the password is unknown; set KMU_PASSWORD"),
        (&[("KMU_USER", "admin")], "--login as admin failed"),
    ] {
        for mode in ["--login", "--login listUsers", "--login record --force session.txt"] {
            let finished = run(&scratch, variables, mode);
            assert_eq!((finished.status(), finished.stdout()), (255, String::new()), "{reason}");
            assert!(finished.stderr().contains(reason), "{}", finished.stderr());
        }
    }
    assert_eq!(scratch.read("session.txt"), "kept");
}

#[test]
fn automatic_login_prompts_for_the_password_if_it_is_not_the_default() {
    let scratch = Scratch::new();
    let changes = "loginHSM CO admin admin_pwd\ncreateUser CU carol carol_pwd\ny\n\
                   changePswd CU example_user changed_pwd\ny\n";
    scratch.run(&["--strict", "cloudhsm_mgmt_util"], changes).succeeded();
    let refused = scratch.run(&["--login", "findKey"], "");
    assert_eq!(refused.status(), 255);
    assert!(refused.stderr().contains("default password was rejected"), "{}", refused.stderr());
    for (user, password) in [("carol", "carol_pwd"), ("example_user", "changed_pwd")] {
        let mut command = scratch.command(&["--login", "--strict", "findKey"]);
        let mut pty = Pty::spawn(command.env("KMU_USER", user), None);
        pty.expect(&format!("Enter password for {user}: ")).send(password).send("\r");
        assert!(pty.wait().success() && !pty.output().contains(password), "{}", pty.screen());
    }
}

#[test]
fn login_option_is_rejected_where_it_would_have_no_effect() {
    let scratch = Scratch::new();
    for mode in ["replay x.txt", "cluster show"] {
        let finished = run(&scratch, &[], &format!("--login {mode}"));
        assert_eq!(finished.status(), 2, "{mode}");
        assert!(finished.stderr().contains("--login applies only to the three tools"), "{mode}");
    }
    for name in ["cloudhsm_mgmt_util", "cloudhsm-cli"] {
        let output = scratch.program(scratch.link(name)).arg("--login").output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{name}");
        assert!(output.stderr.starts_with(b"kmu: --login doesn't apply"), "{output:?}");
    }
}

#[test]
fn only_the_login_option_logs_in_to_the_other_tools() {
    let scratch = Scratch::new();
    scratch.write("lines", "getKeyInfo 6\n");
    let status = |variables: &[(&str, &str)], line: &str| {
        let mut command = scratch.command(&line.split(' ').collect::<Vec<_>>());
        command.envs(variables.iter().copied());
        command.stdin(std::fs::File::open(scratch.path("lines")).unwrap());
        command.output().unwrap().status.code().unwrap()
    };

    assert_eq!(status(&[USER], &format!("--login --strict {MAKE_KEY}")), 0);

    let admin = [USER, ("CLOUDHSM_ROLE", "admin"), ("CLOUDHSM_PIN", "admin:admin_pwd")];
    for (tool, login_failure) in [
        ("--strict cloudhsm_mgmt_util", 255),
        ("cloudhsm-cli key delete --filter key-reference=6", 1),
    ] {
        let with_login = format!("--login {tool}");
        assert_eq!(status(&[USER, PASSWORD], tool), 1);
        assert_eq!(status(&[], &with_login), 1, "the key isn't example_user's");
        assert_eq!(status(&[USER, ("KMU_PASSWORD", "wrong_pwd")], &with_login), login_failure);
        assert_eq!(status(&admin, &with_login), 0);
    }
}

#[test]
fn login_option_is_recorded_as_a_login_of_cloudhsm_mgmt_util() {
    let scratch = Scratch::new();
    let arguments = ["--ephemeral", "--login", "--strict", "record", "r.txt", "cloudhsm_mgmt_util"];
    let output = scratch.run(&arguments, "logoutHSM\nquit\n").succeeded();
    assert!(!output.contains("loginHSM"), "{output}");
    assert!(scratch.read("r.txt").contains(">loginHSM CU example_user ********\n"));
    scratch.run(&["replay", "--deny-warnings", "r.txt"], "").succeeded();
}

#[test]
fn command_without_a_login_prints_a_hint_showing_how_to_log_in() {
    let scratch = Scratch::new();
    let hint = scratch.run(&["--ephemeral"], "findKey\n").stderr();
    assert!(hint.ends_with(&format!(": {LOGIN}\n")), "{hint}");
    let users = "[[user]]\nname = 'carol'\ntype = 'CU'\npassword = 'secret_pwd'\n";
    scratch.write("cluster.toml", users);
    let hint = scratch.run(&["--ephemeral", "--cluster", "cluster.toml"], "findKey\n").stderr();
    assert!(hint.ends_with(": loginHSM -u CU -s carol -hpswd\n"), "{hint}");
}
