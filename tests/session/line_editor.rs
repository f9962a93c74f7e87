//! Tests for the line editor, run on a pseudo-terminal.

use std::os::unix::process::ExitStatusExt;

use rustix::process::Signal;

use crate::support::pty::Pty;
use crate::support::{LOGIN, Scratch};

#[test]
fn prompt_supports_the_usual_line_editing_shortcuts() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_terminal(&["--ephemeral"]);
    pty.prompt().send("listUs\t").expect_line("Command:  listUsers ");
    pty.send("\r").expect("Number Of Users found 6").prompt();
    pty.send("\x1b[A").expect_line("Command:  listUsers ");
    // Ctrl-U deletes the line, and Ctrl-A moves to its start.
    pty.send("\x15Status\x01login\r").expect("No user has logged-in").prompt();
    assert!(pty.send("\x04").wait().success());
    assert!(pty.is_cooked());
}

/// Types a command that succeeds and three that fail, then exits.
fn fail(mut pty: Pty) -> Pty {
    for line in [LOGIN, "genECCKeyPair -i 1 -l x", "nonsense", "exSymKey -k 6"] {
        pty.prompt().send(line).send("\r");
    }
    assert!(pty.prompt().send("exit\r").wait().success());
    pty
}

#[test]
fn failures_are_printed_in_red() {
    let scratch = Scratch::new();
    let pty = fail(scratch.on_terminal(&["--ephemeral"]));
    let red = pty.red_lines().join("\n");
    for failure in ["returned: 0xb3", "unknown command", "(-w) is missing"] {
        assert!(red.contains(failure), "{failure}: {red}");
    }
    assert!(!red.contains("Cfm3LoginHSM") && !red.contains("Command:"), "{red}");
    // There must be no color codes between these lines, or they would break multi-line patterns in
    // `expect` scripts.
    assert!(pty.output().contains("\r\n        Cfm3GenerateKeyPair returned: 0xb3"));
    assert!(pty.output().contains("FIPS policies\r\n\r\n        Cluster Error Status\r\n"));

    let mut pty = scratch.on_terminal(&["--ephemeral", "cloudhsm_mgmt_util"]);
    pty.expect("aws-cloudhsm>").send("nonsense\r").expect("aws-cloudhsm>");
    assert_eq!(pty.red_lines(), ["Unknown command; help lists all"]);
    let mut pty = scratch.on_terminal(&["--ephemeral", "cloudhsm-cli", "interactive"]);
    pty.expect("aws-cloudhsm > ").send("key list\r").expect("aws-cloudhsm > ");
    assert!(pty.red_lines().contains(&String::from("\"error_code\": 1,")), "{}", pty.screen());
}

#[test]
fn errors_are_not_colored_where_plain_output_is_expected() {
    let scratch = Scratch::new();
    let mut real = scratch.program(scratch.link("key_mgmt_util"));
    real.args(["--ephemeral", "--editing", "emacs"]).env("TERM", "xterm");
    let kmu = || scratch.command(&["--ephemeral"]);
    for pty in [
        Pty::spawn(&mut real, None),
        Pty::spawn(kmu().env("TERM", "xterm").env("NO_COLOR", "1"), None),
        Pty::spawn(kmu().env("TERM", "dumb"), None),
        scratch.on_terminal(&["--ephemeral", "record", "session.txt"]),
    ] {
        assert!(!fail(pty).output().contains("\x1b[31m"));
    }
    let mut single = scratch.on_terminal(&["--ephemeral", "findKey"]);
    single.expect("0xa0").wait();
    assert!(!single.output().contains('\x1b'));
}

#[test]
fn terminal_mode_is_restored_after_a_signal() {
    let scratch = Scratch::new();
    let hidden = "loginHSM -u CU -s alice -hpswd";
    for signal in [Signal::TERM, Signal::HUP, Signal::USR1] {
        for (arguments, prompt, keys, awaited) in [
            ("", "Command:  ", "half", "half"),
            ("", "Command:  ", &format!("{hidden}\r")[..], "Enter password: "),
            (hidden, "Enter password: ", "half", "****"),
            ("cloudhsm_mgmt_util", "aws-cloudhsm>", "half", "half"),
        ] {
            let line = format!("--ephemeral {arguments}");
            let mut pty = scratch.on_terminal(&line.split_whitespace().collect::<Vec<_>>());
            pty.expect(prompt).send(keys).expect(awaited);
            assert!(!pty.is_cooked());
            assert_eq!(pty.kill(signal).wait().signal(), Some(signal.as_raw()), "{line}");
            assert!(pty.is_cooked(), "{line}");
        }
    }
}

#[test]
fn label_in_an_attribute_file_cannot_inject_terminal_escapes() {
    let scratch = Scratch::new();
    scratch.as_user(&[], "genECCKeyPair -i 2 -l x\x1b[2J\u{9b}y");
    for file in ["/dev/stdout", "/dev/stderr", "/dev/tty"] {
        let line = format!("{LOGIN} getAttribute -o 6 -a 3 -out {file}");
        let mut pty = scratch.on_terminal(&line.split(' ').collect::<Vec<_>>());
        assert!(pty.expect("OBJ_ATTR_LABEL\r\nx\\u{1b}[2J\\u{9b}y\r\n").wait().success());
    }
    let piped = scratch.as_user(&[], "getAttribute -o 6 -a 3 -out /dev/stdout");
    assert!(piped.contains("x\x1b[2J\u{9b}y\n"), "{piped}");
}

#[test]
fn pressing_tab_turns_a_curve_name_or_user_name_into_an_id() {
    let scratch = Scratch::new();
    let mut pty =
        Pty::spawn(scratch.command(&["--login"]).env("TERM", "xterm").env("NO_COLOR", "1"), None);
    pty.prompt().send("genecc\t").expect_line("Command:  genECCKeyPair ");
    pty.send("-i p256\t").expect_line("Command:  genECCKeyPair -i 2 ");
    assert!(
        pty.screen().contains("-i p256\n2  NID_X9_62_prime256v1 (P-256)\n"),
        "{}",
        pty.screen()
    );

    // Tab completes `-u ali` to alice's ID, `-u 4`. The original line and the matching user must
    // stay visible above the completed line, even when a long label makes the line wrap.
    let label = "x".repeat(90);
    pty.send(format!("-l {label} -u ali\t")).expect("4  alice").expect("-u 4");
    let lines = format!("x -u ali\n4  alice\nCommand:  genECCKeyPair -i 2 -l {label} -u 4");
    assert!(pty.screen().contains(&lines), "{}", pty.screen());
    // Completion adds no space after a user ID, so more IDs can be appended with commas.
    pty.send(",5\r").expect("private key handle: 7");
    pty.send("getKeyInfo -k 7\r").expect("shared to following 2 user(s)");
}

#[test]
fn pressing_tab_on_an_ambiguous_word_lists_the_candidates() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_terminal(&["--login"]);
    pty.prompt().send("genECCKeyPair -i secp256\t").expect("2  NID_X9_62_prime256v1");
    pty.expect("16  NID_secp256k1").expect_line("Command:  genECCKeyPair -i secp256");
    pty.send("r\t").expect_line("Command:  genECCKeyPair -i 2 ");
    pty.send("-u ")
        .list_candidates()
        .expect("6  trent")
        .expect_line("Command:  genECCKeyPair -i 2 -u ");
    let screen = pty.screen();
    let offered: Vec<_> = screen.lines().rev().nth(1).unwrap().split_whitespace().collect();
    assert_eq!(offered, ["4", "alice", "5", "bob", "6", "trent"]);
}

/// What the user typed stays unchanged.
#[test]
fn pressing_tab_after_a_deleted_handle_lists_the_existing_keys() {
    let scratch = Scratch::new();
    scratch.as_user(
        &[],
        "genSymKey -t 31 -s 16 -l old\ngenSymKey -t 31 -s 16 -l aes256\ndeleteKey -k 6",
    );
    let mut pty = scratch.on_terminal(&["--login"]);
    pty.prompt().send("deleteKey -k 6\t").expect("7  secret aes256");
    pty.expect_line("Command:  deleteKey -k 6");
}

#[test]
fn completing_a_file_name_with_spaces_puts_it_in_quotes() {
    let scratch = Scratch::new();
    scratch.write("key one", "");
    scratch.write("key two", "");
    let mut pty = scratch.on_plain_terminal("xterm", &["--ephemeral"]);
    pty.prompt().send("sign -f key\t").expect_line("Command:  sign -f 'key ");
    pty.send("o\t").expect_line("Command:  sign -f 'key one' ");
    pty.send("-out 'key t'\x02\t").expect("'key two'").send("\x05x");
    pty.expect_line("Command:  sign -f 'key one' -out 'key two' x");
}

#[test]
fn damaged_history_line_is_skipped_and_new_lines_are_saved() {
    let scratch = Scratch::new();
    scratch.run(&["--state", "s", "cluster", "init"], "").succeeded();
    scratch.write("s/history", b"#V2\nfindKey -l caf\xe9\nfindKey -l older\n");
    scratch.on_terminal(&["--state", "s"]).enter("findKey -l newer").prompt().send("\x04").wait();
    let mut pty = scratch.on_terminal(&["--state", "s"]);
    pty.prompt().send("\x1b[A").expect_line("Command:  findKey -l newer");
    pty.send("\x1b[A").expect_line("Command:  findKey -l older");
}

/// The variable is `INPUTRC`.
#[test]
fn inputrc_file_in_the_home_directory_is_used_if_the_variable_is_empty() {
    let scratch = Scratch::new();
    scratch.write(".inputrc", "$include ~/vi\n");
    scratch.write("vi", "$if term=xterm\nset Editing-Mode Vi # always\n$endif\n");
    let mut kmu = scratch.command(&["--ephemeral"]);
    let mut pty = Pty::spawn(kmu.env("TERM", "xterm").env("INPUTRC", ""), None);
    pty.enter("xloginStatus\x1b0x").expect("No user has logged-in");
}

/// kmu restores the terminal's settings while it is suspended.
#[test]
fn unfinished_command_can_be_continued_after_suspending_with_ctrl_z() {
    for term in ["xterm", "dumb"] {
        let scratch = Scratch::new();
        scratch.link("kmu");
        let script = "set -m; ./kmu --ephemeral; echo suspended; read line; fg";
        let mut pty =
            Pty::spawn(scratch.program("sh").args(["-c", script]).env("TERM", term), None);
        pty.prompt().send("loginSt").expect("loginSt").send("\x1a").expect("suspended");
        assert!(pty.is_cooked(), "{term}");
        pty.send("\r").expect("./kmu").send("atus\r").expect("No user has logged-in").prompt();
        assert!(!pty.is_cooked(), "{term}");
        assert!(pty.send("exit\r").wait().success() && pty.is_cooked(), "{term}");
    }
}

#[test]
fn escape_in_vi_mode_has_the_same_effect_at_any_speed() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("xterm", &["--ephemeral", "--editing", "vi"]);
    pty.prompt().send("loginStatuss\x1bx\r").expect("No user has logged-in");
    pty.prompt().send("loginStatuss\x1b").expect_line("Command:  loginStatus");
    pty.send("x\r").expect("No user has logged-in");
    pty.prompt().send("loginStatus\x1b\r").expect("No user has logged-in");
    // A second Escape does nothing, and an arrow key is still one key.
    pty.prompt().send("loginStatuss\x1b\x1bx\r").expect("No user has logged-in");
    pty.prompt().send("loginStats\x1b[Du\r").expect("No user has logged-in").exit();
}

#[test]
fn ctrl_c_in_a_long_completion_list_discards_the_line() {
    let scratch = Scratch::new();
    (0..120).for_each(|number| drop(scratch.write(&format!("file{number}"), "")));
    let mut pty = scratch.on_plain_terminal("xterm", &["--ephemeral"]);
    pty.prompt().resize(5, 40);
    for is_shown in [false, true] {
        pty.send("sign -f file").list_candidates().expect("possibilities?");
        if is_shown {
            pty.send("y").expect("--More--");
        }
        pty.send("\x03").enter("loginStatus").expect("No user has logged-in").prompt();
    }
}

#[test]
fn sigint_at_the_prompt_does_not_cancel_a_later_command() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_terminal(&["--login", "--fault", "genSymKey: delay 300"]);
    pty.prompt().kill(Signal::INT).enter("genSymKey -t 31 -s 32 -l later").expect("Key Handle: 6");
}

#[test]
fn help_and_key_name_errors_are_adapted_to_a_terminal_but_not_in_its_recording() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_terminal(&["--ephemeral", "--login", "record", "session.txt"]);
    pty.enter("help").expect("@LABEL").expect("$ keys");
    let shown = pty.enter("deleteKey -k @none").expect("you have no key with this label").exit();
    assert!(!shown.contains("is missing"), "{shown}");
    let piped = scratch.session("help\ndeleteKey -k @none");
    for text in [scratch.read("session.txt"), piped] {
        assert!(text.contains("(-k) is missing") && !text.contains("@LABEL"), "{text}");
    }
    scratch.run(&["replay", "session.txt"], "").succeeded();
}

#[test]
fn recording_of_ctrl_d_at_a_password_prompt_replays() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_terminal(&["--ephemeral", "record", "session.txt"]);
    pty.enter("loginHSM -u CU -s alice -hpswd").expect("Enter password: ").send("\x04").exit();
    scratch.run(&["replay", "session.txt"], "").succeeded();
}
