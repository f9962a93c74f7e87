//! Tests that pexpect, expect and other programs can drive kmu's prompt on each type of terminal.

use std::path::Path;
use std::process::Stdio;

use crate::support::Scratch;
use crate::support::expect::{run_expect, run_expect_with};
use crate::support::pty::Pty;

/// The values of `TERM` to test. `None` leaves it unset.
const TERMINALS: [Option<&str>; 4] = [Some("xterm"), Some("xterm-256color"), Some("dumb"), None];

/// Returns the path of a link to kmu called `name`, creating it if necessary.
fn link_to_kmu(scratch: &Scratch, name: &str) -> String {
    let program = scratch.path(name);
    if !program.exists() {
        scratch.link(name);
    }
    program.display().to_string()
}

#[test]
#[ignore = "needs pexpect"]
fn pexpect_sees_each_command_echoed_once_then_one_response_then_one_prompt() {
    let script =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/session/scripts/drive_prompt.py");
    let scratch = Scratch::new();
    let mut runs = Vec::new();
    for terminal in TERMINALS {
        let clients = ["key_mgmt_util", "azcloudhsm_util", "Cfm3Util"].map(|name| ("exact", name));
        for (mode, name) in clients.into_iter().chain([("loose", "kmu")]) {
            let mut command = scratch.program("python3");
            command.arg(&script).args([mode, &link_to_kmu(&scratch, name), "--ephemeral"]);
            command.args(["--fault", "getHSMInfo: delay 500"]);
            command.envs(terminal.map(|name| ("TERM", name)));
            command.stdout(Stdio::piped()).stderr(Stdio::piped());
            runs.push((name, terminal, command.spawn().unwrap()));
        }
    }
    // Collect the results. The runs were started in parallel because they are mostly idle.
    for (name, terminal, run) in runs {
        let output = run.wait_with_output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.stdout, b"status 0\n", "{name} on {terminal:?}: {errors}");
    }
}

#[test]
#[ignore = "needs expect"]
fn expect_script_generates_a_key_pair_and_reads_both_handles() {
    let scratch = Scratch::new();
    let script = r#"
expect "Command:"
send "loginHSM -u CU -s example_user -p example_pwd\r"
expect "Cfm3LoginHSM returned: 0x00 : HSM Return: SUCCESS"
expect "Command:"
send "genECCKeyPair -i 12 -l ecc12\r"
expect -re {public key handle: (\d+)    private key handle: (\d+)}
set public $expect_out(1,string)
set private $expect_out(2,string)
expect "Command:"
send "exit\r"
expect_end
lassign [wait] pid spawn os status
set file [open result w]
puts $file "HANDLES $public $private STATUS $status"
close $file
"#;
    run_expect(&scratch, "dumb", &format!("{} --ephemeral", link_to_kmu(&scratch, "kmu")), script);
    assert_eq!(scratch.read("result"), "HANDLES 6 7 STATUS 0\n");
}

#[test]
#[ignore = "needs expect"]
fn expect_script_receives_the_response_before_the_next_prompt() {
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
            let command = format!("{} --ephemeral", link_to_kmu(&scratch, name));
            run_expect_with(&scratch, &environment, &command, script);
        }
    }
}

#[test]
fn command_wider_than_the_terminal_is_echoed_once() {
    let scratch = Scratch::new();
    let label = "a-label-that-is-long-enough-to-pass-the-right-edge-of-the-window-twice-or-more";
    for (name, arguments, prompt, command) in [
        ("cloudhsm-cli", "interactive", "aws-cloudhsm > ", "key list --filter attr.label="),
        ("key_mgmt_util", "--ephemeral", "Command:  ", "findKey -l "),
        ("cloudhsm_mgmt_util", "", "aws-cloudhsm>", "help "),
    ] {
        for (terminal, columns) in TERMINALS.into_iter().flat_map(|it| [(it, 80), (it, 38)]) {
            let script =
                format!("stty columns {columns}; exec {} {arguments}", link_to_kmu(&scratch, name));
            let mut shell = scratch.program("sh");
            shell.args(["-c", &script]).envs(terminal.map(|name| ("TERM", name)));
            let mut pty = Pty::spawn(&mut shell, None).with_prompt(prompt);
            pty.enter(&format!("{command}{label}")).enter("quit").wait();
            let text = pty.output();
            assert_eq!(text.matches(label).count(), 1, "{name} on {terminal:?}: {text}");
            assert!(!text.contains('\x1b'), "{name} on {terminal:?}: {text:?}");
        }
    }
}

#[test]
fn hints_and_escape_codes_are_off_if_the_program_is_named_key_mgmt_util() {
    let scratch = Scratch::new();
    let start = |name: &str, options: [&str; 2]| {
        let mut command = scratch.program(link_to_kmu(&scratch, name));
        Pty::spawn(command.arg("--ephemeral").args(options).env("TERM", "xterm"), None)
    };
    let mut client = start("key_mgmt_util", ["--seed", "1"]);
    client.prompt().send("genECCKeyPair ").idle();
    // Give `client` time to print an unwanted hint before checking its output. To do that, start a
    // second `key_mgmt_util` with `--editing`, which enables hints, and wait for its hint.
    start("key_mgmt_util", ["--editing", "emacs"])
        .prompt()
        .send("genECCKeyPair ")
        .expect("<EC curve id>");
    let text = client.send("\x15genEccKeypair\r").expect("listECCCurveIds").exit();
    assert!(!text.contains("kmu: ") && !text.contains('\x1b'), "{text}");
    start("kmu", ["--seed", "1"])
        .enter("genEccKeypair")
        .expect("did you mean genECCKeyPair?")
        .exit();
    // kmu prints its startup errors even when it runs under a real tool's name.
    start("key_mgmt_util", ["--cluster", "missing.toml"])
        .expect("kmu: cluster file missing.toml")
        .wait();
}

/// The window is resized before the first keystroke.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn typed_line_wraps_at_the_new_width_after_the_window_is_resized() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_terminal(&["--ephemeral"]);
    pty.prompt().idle().resize(20, 30).idle().send("a").idle();
    // The line wraps at the new width, so Ctrl-A must move the cursor up a row.
    pty.send("bcdefghijklmnopqrstuvwxyz\x01").expect("\x1b[A").send("\x0bexit\r").wait();
}
