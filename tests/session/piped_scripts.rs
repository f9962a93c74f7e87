//! Tests for scripts read from standard input or a file. They cover comments, the `shell` command,
//! echoing of commands, and warnings about likely typos.

use std::fs::File;
use std::io::Write;
use std::process::{Command, Stdio};

use crate::support::pty::Pty;
use crate::support::{LOGIN, Scratch};

#[test]
fn strict_mode_skips_comments() {
    let scratch = Scratch::new();
    let script = format!("# Log in\n{LOGIN}\n  # the 'key\n\t#\ngenSymKey -t 31 -s 32 -l #1\n");
    scratch.write("script", &script);
    for mode in [&[][..], &["scriptfile", "script"]] {
        let strict = scratch.run(&[&["--ephemeral", "--strict"], mode].concat(), &script);
        assert!(strict.succeeded().contains("Key Handle: 6"));
        assert_eq!(strict.stderr(), "");
        let lenient = scratch.run(&[&["--ephemeral"], mode].concat(), &script);
        assert!(lenient.succeeded().contains("Help Commands Available"));
        assert!(lenient.stderr().contains("--strict"), "{}", lenient.stderr());
    }
    let script = " # Users\nlistUsers\n";
    scratch.run(&["--ephemeral", "--strict", "cloudhsm_mgmt_util"], script).succeeded();
    let lenient = scratch.run(&["--ephemeral", "cloudhsm_mgmt_util"], script);
    assert!(lenient.stderr().contains("--strict"), "{}", lenient.stderr());
}

#[test]
fn shell_keyword_inside_a_label_or_comment_does_not_run_a_shell_command() {
    let scratch = Scratch::new();
    let lines = "genSymKey -t 31 -s 32 -l \"a shell touch ran #\"\n # shell touch ran\n";
    scratch.write("script", format!("{LOGIN}\n{lines}  shell touch wanted\n"));
    let mut command = scratch.command(&["--allow-shell", "scriptfile", "script"]);
    assert!(command.env("PATH", "/usr/bin:/bin").output().unwrap().status.success());
    assert!(scratch.path("wanted").exists() && !scratch.path("ran").exists());
    assert!(scratch.run(&["cluster", "keys"], "").stdout().contains("a shell touch ran #"));
}

/// Runs `command` with `script` on standard input and its output on a terminal, and returns that
/// output.
fn shown_on_terminal(scratch: &Scratch, mut command: Command, script: &str) -> String {
    let script = File::open(scratch.write("script", script)).unwrap();
    let mut pty = Pty::spawn(command.env("TERM", "xterm"), Some(script));
    assert!(pty.wait().success());
    pty.output().replace("\r\n", "\n")
}

#[test]
fn piped_commands_are_echoed_to_a_terminal_with_passwords_masked() {
    let scratch = Scratch::new();
    let script = format!(
        "{LOGIN}\ngenSymKey  -t 31 -s 32 -l x -sess\nsetAttribute -o 6 -a 1\n1\n# A comment\n\
         # {LOGIN}\nLoginHSM -p example_pwd\nloginHSM -P example_pwd\nexample_pwd\n"
    );
    let shown = shown_on_terminal(&scratch, scratch.command(&["--ephemeral"]), &script);
    let commands: Vec<_> = shown.lines().filter_map(|it| it.strip_prefix("Command:  ")).collect();
    let expected = [
        "loginHSM -u CU -s example_user -p ********",
        "genSymKey  -t 31 -s 32 -l x -sess",
        "setAttribute -o 6 -a 1",
        "# A comment",
        "# loginHSM ********",
        "LoginHSM -p ********",
        "loginHSM ******** ********",
        "********",
        "",
    ];
    assert_eq!(commands, expected);
    assert!(shown.ends_with("Command:  \n") && !shown.contains('\x1b'), "{shown}");

    let users = scratch.command(&["--ephemeral", "cloudhsm_mgmt_util"]);
    let shown = shown_on_terminal(&scratch, users, "loginHSM CO admin admin_pwd\n");
    assert!(shown.contains("aws-cloudhsm>loginHSM CO admin ********\n"), "{shown}");
}

#[test]
fn output_meant_for_programs_is_the_same_on_a_terminal_as_in_a_pipe() {
    let scratch = Scratch::new();
    let real = scratch.link("key_mgmt_util");
    for (program, option) in [
        (env!("CARGO_BIN_EXE_kmu").as_ref(), "--echo"),
        (env!("CARGO_BIN_EXE_kmu").as_ref(), "--output=json"),
        (real.as_path(), "--strict"),
    ] {
        let command = || {
            let mut command = scratch.program(program);
            command.args(["--ephemeral", option]);
            command
        };
        let shown = shown_on_terminal(&scratch, command(), LOGIN);
        let piped = command().stdin(File::open(scratch.path("script")).unwrap()).output().unwrap();
        assert_eq!(shown.as_bytes(), piped.stdout, "{option}");
    }
}

#[test]
fn command_with_a_likely_typo_runs_with_a_warning() {
    let scratch = Scratch::new();
    for (line, warning) in [
        ("genECCKeyPair -i 2 -l -nex", "-nex is taken as the value of -l; is a value missing?"),
        (
            "genSymKey -t 31 -s 32 -l x -id -h",
            "-h is taken as the value of -id; is a value missing?",
        ),
        (
            "genECCKeyPair -i 2 -l x\t",
            "the value of -l has a trailing tab, which is taken literally",
        ),
        ("findKey -l 'x '", "the value of -l has a trailing space, which is taken literally"),
        ("genECCKeyPair -i 2 -l x -min_srv 4", "-min_srv 4 can't be met: the cluster has 3 HSM(s)"),
    ] {
        let finished = scratch.run(&["--ephemeral", "--login"], line);
        assert!(finished.stdout().contains("returned: 0x00"), "{}", finished.stdout());
        assert_eq!(
            (finished.status(), finished.stderr()),
            (0, format!("kmu: line 1: {warning}\n"))
        );
    }
    let fine = "genECCKeyPair -i 2 -l -x -nex -min_srv 3 \n";
    assert_eq!(scratch.run(&["--ephemeral", "--login", "--strict"], fine).stderr(), "");
}

#[test]
fn whitespace_after_a_password_gets_a_warning_in_every_tool() {
    let scratch = Scratch::new();
    let file = scratch.write("password", "example_pwd \r\n");
    std::fs::set_permissions(file, std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();
    let login = "login --username bob --role crypto-user --password example_pwd\t";
    for (mode, variable, input) in [
        ("", ("X", ""), &format!("{LOGIN}\t")[..]),
        ("--login", ("KMU_PASSWORD", "example_pwd\t"), ""),
        ("--login", ("KMU_PASSWORD_FILE", "password"), ""),
        ("cloudhsm_mgmt_util", ("X", ""), "loginHSM CU bob example_pwd\t"),
        ("cloudhsm-cli interactive", ("X", ""), login),
        ("cloudhsm-cli key list", ("CLOUDHSM_PIN", "bob:example_pwd "), ""),
    ] {
        let line = format!("--ephemeral {mode}");
        let mut command = scratch.command(&line.split_whitespace().collect::<Vec<_>>());
        command.envs([variable, ("CLOUDHSM_ROLE", "crypto-user")]);
        let output = command.stdin(File::open(scratch.write("input", input)).unwrap()).output();
        let warnings = String::from_utf8(output.unwrap().stderr).unwrap();
        assert!(
            warnings.contains("has a trailing") && !warnings.contains("_pwd"),
            "{mode}: {warnings}"
        );
    }
}

#[test]
fn tab_that_hides_a_flag_gets_a_warning_in_every_tool() {
    let scratch = Scratch::new();
    for (tool, line, subject) in [
        ("", "genSymKey -t 31 -s 32 -l data\t-nex", "the value of -l"),
        ("", "genSymKey -t 31 -s 32 -l x -id 'a b'\t\t-u\t4", "the value of -id"),
        ("cloudhsm_mgmt_util", "changePswd CU example_user other_pwd\t-2fa\tf\ny", "word 4"),
        (
            "cloudhsm-cli interactive",
            "key generate-symmetric aes --key-length-bytes 16 --label data\t--session",
            "the value of --label",
        ),
    ] {
        let arguments = format!("--ephemeral --login {tool}");
        let finished = scratch.run(&arguments.split_whitespace().collect::<Vec<_>>(), line);
        let problem = "has a tab that hides the flag after it; use a space instead";
        assert_eq!(finished.stderr(), format!("kmu: line 1: {subject} {problem}\n"));
    }
}

#[test]
fn strict_mode_warns_of_commands_after_exit() {
    let warning =
        "kmu: line 1: the input continues after the session's end, and the rest wasn't run\n";
    let scratch = Scratch::new();
    for mode in
        [&[][..], &["cloudhsm_mgmt_util"], &["cloudhsm-cli", "interactive"], &["scriptfile", "s"]]
    {
        for (options, rest, expected) in [
            (&["--strict"][..], "\n# Next.\nhelp\n", warning),
            (&["--strict"], "help", warning),
            (&["--strict"], "\n  # Done.\n", ""),
            (&[], "help\n", ""),
        ] {
            let script = format!("exit\n{rest}");
            scratch.write("s", &script);
            let finished = scratch.run(&[&["--ephemeral"], options, mode].concat(), script);
            assert_eq!((finished.status(), finished.stderr().as_str()), (0, expected), "{mode:?}");
        }
    }
}

#[test]
fn strict_mode_does_not_wait_for_input_after_exit() {
    let scratch = Scratch::new();
    // The unfinished comment is longer than kmu's buffer.
    for rest in [String::new(), "#".repeat(10_000)] {
        let mut child = scratch.spawn(&["--ephemeral", "--strict"], Stdio::null());
        let mut open_input = child.stdin.take().unwrap();
        open_input.write_all(format!("exit\n{rest}").as_bytes()).unwrap();
        assert!(child.wait().unwrap().success());
    }
}
