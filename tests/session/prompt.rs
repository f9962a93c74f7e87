//! Tests for the interactive prompt: tab completion, hints, history, line editing and colors.

use crate::support::pty::Pty;
use crate::support::{LOGIN, Scratch};

/// Starts kmu on a terminal, logs in, and generates a key pair (handles 6 and 7). This gives tab
/// completion a label and handles to offer.
fn with_a_key(scratch: &Scratch) -> Pty {
    let mut pty = scratch.on_plain_terminal("xterm", &["--ephemeral"]);
    pty.enter(LOGIN).expect("Cfm3LoginHSM returned: 0x00");
    pty.enter("genECCKeyPair -i 2 -l 'my label'").expect("private key handle: 7");
    pty
}

#[test]
fn pressing_tab_completes_commands_and_their_arguments() {
    let scratch = Scratch::new();
    scratch.write("public key.pem", "no key");
    let mut pty = with_a_key(&scratch);
    pty.prompt().send("genEC\t").expect("genECCKeyPair ").send("-i 571k\t").expect("-i 11 ");
    pty.send("-l x\r").expect("Cfm3GenerateKeyPair returned: 0x00");
    pty.prompt().send("findKey -l my\t").expect("findKey -l 'my label'").send("\r");
    pty.expect("Total number of keys present 2");
    pty.prompt().send("getAttribute -a ").list_candidates().expect("371  OBJ_ATTR_KCV");
    pty.send("371 -o ").list_candidates().expect("7  private my label");
    pty.send("7 -out out\r").expect("Attributes dumped into out");
    pty.prompt().send("importPubKey -l y -f pub\t").expect("-f 'public key.pem'");
    pty.send("\r").expect("Failed to read Public Key from file public key.pem");
    pty.prompt().send("loginHSM -u ").list_candidates().expect("PRECO").expect("loginHSM -u ");
    pty.send("\x15genECCKeyPair -i 2 -")
        .list_candidates()
        .expect("-l <label>")
        .expect("genECCKeyPair -i 2 -");
    pty.send("\x15exit\r").wait();
    // Check the flags that were offered for `genECCKeyPair -i 2 -`. They must not include `-i`,
    // which was already on the line.
    let text = pty.output();
    let offered = text.split("PRECO").nth(1).unwrap();
    assert!(!offered.contains("-i <EC curve id>") && offered.contains("-timeout"), "{offered}");
}

#[test]
fn inline_hint_is_gray_and_is_hidden_when_color_is_disabled() {
    let scratch = Scratch::new();
    let mut ptys = [
        scratch.on_plain_terminal("xterm", &["--ephemeral"]),
        Pty::spawn(scratch.command(&["--ephemeral"]).env("TERM", "dumb"), None),
        scratch.on_terminal(&["--ephemeral"]),
    ];
    for pty in &mut ptys {
        pty.prompt().send("genECCKeyPair ").expect("genECCKeyPair ").idle();
    }
    // The hint must appear only on the third terminal, which has color enabled. The other two got
    // their input earlier, so after this wait they have had time to show an unwanted hint.
    ptys[2].expect("\x1b[90m-i <EC curve id>\x1b[0m");
    let [plain, dumb, _] = ptys.map(|mut pty| pty.send("\x03").exit());
    for text in [&plain, &dumb] {
        assert!(!text.contains("EC curve id") && !text.contains("\x1b[90m"), "{text}");
    }
    assert!(!dumb.contains('\x1b'));
}

#[test]
fn history_search_and_emacs_editing_keys_work() {
    let scratch = Scratch::new();
    let mut pty = with_a_key(&scratch);
    pty.prompt().send("\x12label").expect("genECCKeyPair -i 2 -l 'my label'");
    pty.send("\r").expect("private key handle: 9");
    pty.prompt()
        .send("findKey -l x\x01\x04\x04\x04\x04get\x05\x15listUsers\x0c")
        .expect("listUsers");
    pty.send("\r").expect("Number Of Users found 6");
    pty.prompt().send("half a line").expect_line("Command:  half a line");
    assert!(pty.send("\x03").expect_line("Command:  ").send("\x04").wait().success());
}

#[test]
fn vi_mode_can_be_enabled_on_the_command_line_or_in_inputrc() {
    let scratch = Scratch::new();
    let edit = |arguments: &[&str]| {
        let mut pty = scratch.on_plain_terminal("xterm", arguments);
        // In vi mode, Esc, `0` and `C` replace the whole line.
        pty.prompt().send("nothing of use\x1b").idle().send("0ClistECCCurveIds\r");
        pty.expect("NID_secp256k1").exit();
    };
    edit(&["--ephemeral", "--editing", "vi"]);
    scratch.write(".inputrc", "set editing-mode vi\n");
    edit(&["--ephemeral"]);
}

#[test]
fn typos_get_a_suggestion() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("xterm", &["--ephemeral"]);
    pty.enter("genEccKeypair -i 2").expect("did you mean genECCKeyPair?");
    pty.enter("genECCKeyPair -i 2 -l x -min_serv 2").expect("did you mean -min_srv?");
    pty.enter("exSymKey -k 6 -out x").expect("Handle of wrapping Key (-w) is missing");
    pty.expect("use -w 4, the built-in wrapping key").exit();
    // When piped, the suggestion goes to stderr so that stdout still matches the real tool.
    let finished = scratch.run(&["--ephemeral"], "genEccKeypair\n");
    assert!(finished.stderr().contains("did you mean genECCKeyPair?"));
    assert!(!finished.stdout().contains("did you mean"));
}

#[test]
fn generic_login_hint_is_shown_if_the_user_table_is_unreadable() {
    let scratch = Scratch::new();
    assert_eq!(scratch.run(&["--state", "s"], "").status(), 0);
    let database = rusqlite::Connection::open(scratch.path("s/cluster.sqlite")).unwrap();
    database.execute("UPDATE users SET user_type = 99 WHERE id = 2", []).unwrap();
    let mut pty = scratch.on_plain_terminal("xterm", &["--state", "s"]);
    pty.expect("loginHSM -u CU -s NAME -hpswd");
    pty.enter("findKey").expect("log in first with loginHSM").exit();
}

#[test]
fn resizing_the_window_keeps_the_current_line() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("xterm", &["--ephemeral"]);
    pty.prompt().send("listECCC").resize(10, 20).idle().send("urveIds\r").expect("NID_secp256k1");
    pty.prompt().resize(40, 200).send("loginStatus\r").expect("No user has logged-in").exit();
}

#[test]
fn piped_output_has_no_escape_codes_even_if_the_terminal_supports_color() {
    let scratch = Scratch::new();
    let mut command = scratch.command(&["--ephemeral", "singlecmd", "listUsers"]);
    let output = command.env("TERM", "xterm-256color").env("CLICOLOR_FORCE", "1").output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("example_user"), "{output:?}");
    assert!(!output.stdout.contains(&0x1b) && !output.stderr.contains(&0x1b));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn ctrl_c_cancels_slow_key_generation_without_creating_a_key() {
    for terminal in ["xterm", "dumb"] {
        let scratch = Scratch::new();
        let arguments = ["--ephemeral", "--fault", "create: delay 60000 always"];
        let mut pty = scratch.on_plain_terminal(terminal, &arguments);
        pty.enter(LOGIN).expect("Cfm3LoginHSM returned: 0x00");
        for line in ["genECCKeyPair -i 2 -l slow", "genDSAKeyPair -m 2048 -l slow"] {
            pty.enter(line)
                .expect("slow")
                .expect("\n")
                .idle()
                .send("\x03")
                .expect("Cfm3GenerateKeyPair");
            pty.expect("returned: 0x36 : CSP Error: ERR_CANCELLED");
            pty.expect("kmu: canceled; nothing was changed");
        }
        pty.enter("findKey").expect("Total number of keys present 0").exit();
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn second_ctrl_c_exits_when_a_command_is_blocked() {
    use std::os::unix::process::ExitStatusExt;
    for terminal in ["xterm", "dumb"] {
        let scratch = Scratch::new();
        // `verify` will block when it opens this FIFO, which has no writer.
        assert!(scratch.shell("mkfifo pipe").status.success());
        let mut pty = scratch.on_plain_terminal(terminal, &["--ephemeral"]);
        pty.enter(LOGIN).expect("Cfm3LoginHSM returned: 0x00");
        pty.enter("verify -f pipe -s pipe -k 6 -m 17").expect("-k 6 -m 17").expect("\n");
        assert_eq!(pty.idle().send("\x03").idle().send("\x03").wait().signal(), Some(libc::SIGINT));
        assert!(pty.is_cooked());
    }
}

#[test]
fn slow_command_shows_progress_unless_the_terminal_is_dumb_or_stderr_is_redirected() {
    let scratch = Scratch::new();
    scratch.link("kmu");
    let scripts = ["TERM=xterm", "TERM=xterm NO_COLOR=1", "TERM=dumb", "TERM=xterm 2>/dev/null"];
    let ptys = scripts.map(|before| {
        let script = format!("{before} ./kmu --ephemeral --fault 'getHSMInfo: delay 2500'");
        let mut pty = Pty::spawn(scratch.program("sh").args(["-c", &script]), None);
        pty.enter("getHSMInfo");
        pty
    });
    let texts = ptys.map(|mut pty| pty.expect("Firmware ID").exit());
    let is_shown = texts.map(|text| text.contains("the cluster's response, 1s"));
    assert_eq!(is_shown, [true, true, false, false]);
}

#[test]
fn completion_escapes_control_characters_in_labels() {
    let scratch = Scratch::new();
    scratch.as_user(&[], "genECCKeyPair -i 2 -l \x1b]0;title\x07\ngenECCKeyPair -i 2 -l plain");
    let mut pty = scratch.on_plain_terminal("xterm", &[]);
    pty.enter(LOGIN).expect("SUCCESS");
    pty.prompt().send("getAttribute -a 371 -o ").list_candidates().expect("9  private plain");
    pty.send("\x15findKey -l \t").expect("findKey -l plain").send("\r");
    let text = pty.expect("Total number of keys present 2").exit();
    assert!(text.contains(r"7  private \u{1b}]0;title\u{7}"), "{text}");
    assert!(!text.contains("\x1b]0;"), "{text}");
}

#[test]
fn greeting_is_shown_unless_the_program_is_named_key_mgmt_util() {
    let scratch = Scratch::new();
    let text = scratch.on_plain_terminal("xterm", &["--state", "s"]).prompt().output();
    for fact in [LOGIN, "stored in s.", "\"help\""] {
        assert!(text.contains(fact), "{fact}: {text}");
    }
    let mut client = scratch.program(scratch.link("key_mgmt_util"));
    let text = Pty::spawn(client.env("TERM", "xterm"), None).prompt().output();
    assert!(!text.contains("example_user"), "{text}");
}
