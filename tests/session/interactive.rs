//! Terminal sessions: confirmations, password prompts, type-ahead and Ctrl-C.

use std::process::Command;

use crate::support::pty::Pty;
use crate::support::{LOGIN, Scratch};

/// A terminal without line editing, and one with it.
const TERMINALS: [&str; 2] = ["dumb", "xterm"];

const HIDDEN_LOGIN: &str = "loginHSM -u CU -s example_user -hpswd";

/// Runs `session` twice: on a terminal without line editing, and on one with it.
fn on_both_terminals(arguments: &[&str], session: impl Fn(&mut Pty)) {
    for terminal in TERMINALS {
        let scratch = Scratch::new();
        scratch.write("slow.toml", SLOW);
        let arguments = [&["--ephemeral"], arguments].concat();
        session(&mut scratch.on_plain_terminal(terminal, &arguments));
    }
}

/// Returns the output from the first prompt on, skipping the greeting because it shows a default
/// password.
fn after_greeting(text: &str) -> &str {
    text.split_once("Command:").map_or(text, |(_, session)| session)
}

/// A cluster file in which node 1 receives keys after a delay and node 2 is down.
const SLOW: &str = "[[node]]\nid = 0\n[[node]]\nid = 1\nsynchronization_delay = 1500\n\
                    [[node]]\nid = 2\nup = false\n";

#[test]
fn password_typed_at_the_login_prompt_is_not_echoed() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("dumb", &["--ephemeral"]);
    pty.enter(HIDDEN_LOGIN).expect("Enter password: ").send("example_pwd\r");
    let text = pty.expect("Cfm3LoginHSM returned: 0x00").exit();
    assert!(!after_greeting(&text).contains("example_pwd"), "{text}");
}

#[test]
fn setting_an_attribute_prompts_for_the_value() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("dumb", &["--ephemeral"]);
    pty.enter(LOGIN).enter("genECCKeyPair -i 2 -l x -sess").enter("setAttribute -o 7 -a 1");
    pty.expect("Enter the boolean attribute value (0 or 1):").send("1\r");
    pty.expect("Cfm3SetAttribute returned: 0x00");
    pty.enter("findKey -sess 0").expect("start index 0::0\r\n7\r");
    assert!(pty.prompt().send("\x04").wait().success());
}

#[test]
fn history_file_omits_passwords() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("xterm", &["--state", "state"]);
    pty.enter(LOGIN).enter("findKey -l something").enter("my_secret").exit();
    let history = scratch.read("state/history");
    assert!(history.contains("findKey -l something"), "{history}");
    assert!(history.contains("loginHSM -u CU -s example_user -p"), "{history}");
    assert!(!history.contains("example_pwd") && !history.contains("my_secret"), "{history}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn prompting_for_a_password_fails_without_a_terminal() {
    let scratch = Scratch::new();
    let mut command = Command::new("setsid");
    let output = command
        .args(["sh", "-c"])
        .arg(format!(
            "printf 'loginHSM -u CU -s example_user -hpswd\\nexample_pwd\\n' | {} --ephemeral",
            env!("CARGO_BIN_EXE_kmu")
        ))
        .current_dir(scratch.path(""))
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(text.contains("Error: -hpswd needs a terminal"), "{text}");
}

/// Also checks that `cluster register-key` doesn't echo the password.
#[test]
fn resetting_the_cluster_needs_confirmation() {
    let scratch = Scratch::new();
    scratch.write("key.pem", crate::support::keys::file("rsa.pub"));
    scratch.run(&["cluster", "init"], "");
    let mut pty =
        scratch.on_plain_terminal("dumb", &["cluster", "register-key", "alice", "key.pem"]);
    pty.expect("Password for alice: ").send("example_pwd\r");
    pty.expect("The public key of alice was registered").wait();
    assert!(!pty.output().contains("example_pwd"), "{}", pty.screen());
    let answer = |answer: &str, expected: &str| {
        let mut pty = scratch.on_plain_terminal("dumb", &["cluster", "reset"]);
        pty.expect("6 users and 0 keys. Type yes to continue: ");
        pty.send(answer).expect(expected).wait();
        scratch.path(".local/share/kmu").exists()
    };
    assert!(answer("y\r", "kmu: nothing was deleted"));
    assert!(!answer("yes\r", "was deleted"));
}

#[test]
fn every_line_runs_when_several_are_sent_without_waiting_for_the_prompt() {
    on_both_terminals(&[], |pty| {
        let again = format!("logoutHSM\r{HIDDEN_LOGIN}\rexample_pwd\r");
        pty.enter(LOGIN).send("genECCKeyPair -i 2 -l one -sess\rsetAttribute -o 7 -a 1\r1\r");
        pty.send(&again).send(&again).send("findKey -sess 0\rexit\r");
        for call in ["GenerateKeyPair", "SetAttribute", "LogoutHSM", "LoginHSM"] {
            pty.expect(&format!("Cfm3{call} returned: 0x00"));
        }
        pty.expect("start index 0::0\r\n7\r").wait();
    });
}

#[test]
fn commands_typed_while_a_key_is_replicating_run_afterward() {
    on_both_terminals(&["--cluster", "slow.toml"], |pty| {
        pty.enter(LOGIN).enter("genECCKeyPair -i 2 -l two -min_srv 2");
        pty.expect("Checking private key status (0 seconds)");
        pty.send("findKey -l two\rloginStatus\rexit\r");
        pty.expect("public key handle: 6    private key handle: 7");
        pty.expect("start index 0::1\r\n6, 7").expect("CU has logged-in").wait();
    });
}

#[test]
fn pasted_lines_are_run_one_by_one() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("xterm", &["--ephemeral"]);
    pty.prompt().send(format!("\x1b[200~loginStatus\r{LOGIN}\rfindKey -l x\r\x1b[201~"));
    pty.expect("No user has logged-in").expect("Cfm3LoginHSM returned: 0x00");
    let text = pty.expect("Total number of keys present 0").exit();
    // Bracketed paste must not be enabled.
    assert!(!text.contains("[?2004h"), "{text}");
}

/// Checks that Ctrl-C interrupts a `-min_srv` wait and rolls back the key. Requires a login.
fn interrupt_a_wait(pty: &mut Pty) {
    pty.enter("genECCKeyPair -i 2 -l two -min_srv 3");
    pty.expect("Checking private key status (0 seconds)").send("\x03");
    pty.expect("kmu: the wait was interrupted").expect("Couldn't verify key sync on 3 servers");
    pty.expect("Rolling back").enter("findKey").expect("Total number of keys present 0").exit();
}

#[test]
fn ctrl_c_cancels_a_prompt_or_a_wait_without_exiting() {
    on_both_terminals(&["--cluster", "slow.toml"], |pty| {
        let canceled = "kmu: canceled; nothing was changed";
        pty.enter(LOGIN).enter("genECCKeyPair -i 2 -l one -sess").enter("setAttribute -o 7 -a 1");
        pty.expect("(0 or 1):").idle().send("\x03").expect(canceled);
        pty.enter("logoutHSM").enter(HIDDEN_LOGIN);
        pty.expect("Enter password: ").idle().send("example\x03").expect(canceled);
        pty.prompt().idle().send("half a command\x03");
        interrupt_a_wait(pty.enter(LOGIN).expect("Cfm3LoginHSM returned: 0x00"));
    });
}

#[test]
fn ctrl_c_still_cancels_a_command_after_entering_a_password_at_startup() {
    let scratch = Scratch::new();
    let user = "[[user]]\nname = 'carol'\ntype = 'CU'\npassword = 'carol_pwd'\n";
    scratch.write("slow.toml", format!("{SLOW}{user}"));
    let mut command = scratch.command(&["--ephemeral", "--cluster", "slow.toml", "--login"]);
    let mut pty = Pty::spawn(command.env("KMU_USER", "carol"), None);
    pty.expect("Enter password for carol: ").send("carol_pwd\r");
    pty.enter("genECCKeyPair -i 2 -l one -min_srv 3");
    pty.expect("Checking private key status (0 seconds)").send("\x03").expect("Rolling back");
    interrupt_a_wait(&mut pty);
}

#[test]
fn pressing_ctrl_c_while_a_new_key_is_replicating_deletes_the_key() {
    let arguments = ["--cluster", "slow.toml", "--fault", "delete: delay 400 always"];
    on_both_terminals(&arguments, |pty| interrupt_a_wait(pty.enter(LOGIN)));
}

#[test]
fn password_prompt_hides_input_and_restores_echo() {
    on_both_terminals(&[], |pty| {
        // Cancel the prompt with Ctrl-C, then retype the password, editing it with Ctrl-U and
        // Backspace.
        pty.enter(HIDDEN_LOGIN)
            .expect("Enter password: ")
            .idle()
            .send("secret\x03")
            .expect("canceled");
        pty.enter(HIDDEN_LOGIN).expect("Enter password: ").send("secret\x15examplf\x7fe_pwd\r");
        let text = pty.expect("Cfm3LoginHSM returned: 0x00").exit();
        for part in ["secret", "examplf", "e_pwd"] {
            assert!(!after_greeting(&text).contains(part), "{text}");
        }
        assert!(pty.is_cooked());
    });
    let line = format!("--ephemeral singlecmd {HIDDEN_LOGIN} findKey");
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("xterm", &line.split(' ').collect::<Vec<_>>());
    pty.expect("Enter password: ").idle().send("secret\x03").wait();
    let text = pty.output();
    assert!(pty.is_cooked() && !text.contains("secret") && !text.contains("Command:"), "{text}");
}

#[test]
fn line_editing_shortcuts_do_not_reveal_a_password() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("xterm", &["--ephemeral"]);
    pty.enter(HIDDEN_LOGIN).expect("Enter password: ").send("sec\tret\x17\x0b\x1b[A\x12\x01\x15\r");
    // Ctrl-Y pastes the last deleted text.
    let text = pty.expect("Cfm3LoginHSM returned").enter("\x19").exit();
    assert!(!text.contains("sec") && !text.contains("ret\r"), "{text}");
}

#[test]
fn invalid_utf8_does_not_exit_the_shell() {
    on_both_terminals(&[], |pty| {
        pty.prompt().send(b"\xff\r").expect("Error: the line is not valid UTF-8.");
        pty.enter("loginStatus").expect("No user has logged-in").exit();
    });
}
