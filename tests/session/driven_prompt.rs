//! Programs drive the prompt on terminals of every kind, with pexpect and with expect.

use std::path::Path;
use std::process::Stdio;

use crate::support::Scratch;
use crate::support::terminal::run_expect_with;

/// The names of terminals; the last one has none.
const TERMINALS: [Option<&str>; 4] = [Some("xterm"), Some("xterm-256color"), Some("dumb"), None];

/// The program under another name.
fn named(scratch: &Scratch, name: &str) -> String {
    let program = scratch.path(name);
    if !program.exists() {
        scratch.link(name);
    }
    program.display().to_string()
}

#[test]
#[ignore = "needs pexpect"]
fn pexpect_reads_lines_answers_and_one_prompt_each() {
    let script =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/session/scripts/drive_prompt.py");
    let scratch = Scratch::new();
    let mut runs = Vec::new();
    for terminal in TERMINALS {
        let clients = ["key_mgmt_util", "azcloudhsm_util", "Cfm3Util"].map(|name| ("exact", name));
        for (mode, name) in clients.into_iter().chain([("loose", "kmu")]) {
            let mut command = scratch.program("python3");
            command.arg(&script).args([mode, &named(&scratch, name), "--ephemeral"]);
            command.args(["--fault", "getHSMInfo: delay 500"]);
            command.envs(terminal.map(|name| ("TERM", name)));
            command.stdout(Stdio::piped()).stderr(Stdio::piped());
            runs.push((name, terminal, command.spawn().unwrap()));
        }
    }
    // They mostly wait, so they do it at the same time.
    for (name, terminal, run) in runs {
        let output = run.wait_with_output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.stdout, b"status 0\n", "{name} on {terminal:?}: {errors}");
    }
}

#[test]
#[ignore = "needs expect"]
fn expect_finds_the_answer_before_the_next_prompt() {
    let script = r#"
expect -re {Command:\s*$}
foreach pause {0 0.02} {
    foreach key [split "loginHSM -u CU -s example_user -p example_pwd\r" ""] {
        send -- $key
        sleep $pause
    }
    expect {
        "SUCCESS" {}
        "Command:" { fail "a prompt before the answer" }
    }
    expect -re {Command:\s*$}
    send "logoutHSM\r"
    expect "SUCCESS"
    expect -re {Command:\s*$}
}
send "exit\r"
expect_end
"#;
    let scratch = Scratch::new();
    for terminal in TERMINALS {
        let environment: Vec<_> = terminal.iter().map(|name| ("TERM", *name)).collect();
        for name in ["kmu", "key_mgmt_util"] {
            let command = format!("{} --ephemeral", named(&scratch, name));
            run_expect_with(&scratch, &environment, &command, script);
        }
    }
}

#[test]
#[ignore = "needs expect"]
fn a_command_that_is_longer_than_the_window_is_shown_once() {
    let scratch = Scratch::new();
    let label = "a-label-that-is-long-enough-to-pass-the-right-edge-of-the-window-twice-or-more";
    for (name, arguments, command) in [
        ("cloudhsm-cli", "interactive", "key list --filter attr.label="),
        ("key_mgmt_util", "--ephemeral", "findKey -l "),
        ("cloudhsm_mgmt_util", "", "help "),
    ] {
        for (terminal, columns) in TERMINALS.into_iter().flat_map(|it| [(it, 80), (it, 38)]) {
            let environment: Vec<_> = terminal.iter().map(|name| ("TERM", *name)).collect();
            let program = named(&scratch, name);
            let tool = format!("sh -c {{stty columns {columns}; exec {program} {arguments}}}");
            let script = format!(
                "expect -re {{[>:]\\s*$}}\nsend -- \"{command}{label}\\r\"\n\
                 expect -re {{\\n.*[>:]\\s*$}}\nsend \"quit\\r\"\nexpect_end"
            );
            let text = run_expect_with(&scratch, &environment, &tool, &script);
            assert_eq!(text.matches(label).count(), 1, "{name} on {terminal:?}: {text}");
            assert!(!text.contains('\x1b'), "{name} on {terminal:?}: {text:?}");
        }
    }
}

/// Runs `genEccKeypair` under this name with these options, with pauses in which a hint can appear.
fn mistyped(name: &str, options: &str) -> String {
    let scratch = Scratch::new();
    let script = r#"
expect "Command:"
send "genECCKeyPair "
sleep 0.5
send "\025genEccKeypair\r"
expect -re {listECCCurveIds|did you mean genECCKeyPair}
expect "Command:"
send "exit\r"
expect_end
"#;
    let command = format!("{} --ephemeral {options}", named(&scratch, name));
    run_expect_with(&scratch, &[("TERM", "xterm")], &command, script)
}

#[test]
#[ignore = "needs expect"]
fn under_a_clients_name_a_terminal_gets_only_what_the_client_prints() {
    let text = mistyped("key_mgmt_util", "--seed 1");
    assert!(!text.contains("kmu: ") && !text.contains('\x1b'), "{text}");
    assert!(mistyped("kmu", "--seed 1").contains("did you mean genECCKeyPair?"));
    // The editor, if it is asked for, shows hints.
    assert!(mistyped("key_mgmt_util", "--editing emacs").contains("<EC curve id>"));
    // The reason why it can't start is printed in any case.
    let scratch = Scratch::new();
    let command = format!("{} --cluster missing.toml", named(&scratch, "key_mgmt_util"));
    let script = "expect \"kmu: cluster file missing.toml\"\nexpect_end";
    run_expect_with(&scratch, &[("TERM", "xterm")], &command, script);
}

#[test]
#[ignore = "needs expect"]
fn a_window_can_change_its_size_before_the_first_key() {
    let script = r#"
expect "Command:"
exec stty rows 20 columns 30 < $spawn_out(slave,name)
exec kill -WINCH [exp_pid]
sleep 0.2
send "a"
sleep 0.2
send "bcdefghijklmnopqrstuvwxyz\001"
# From the second row of the line to its beginning.
expect -ex "\033\[A"
send "\013exit\r"
expect_end
"#;
    let command = format!("{} --ephemeral", env!("CARGO_BIN_EXE_kmu"));
    run_expect_with(&Scratch::new(), &[("TERM", "xterm")], &command, script);
}
