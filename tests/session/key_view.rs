//! Tests the `keys` command of the interactive prompts.

use crate::support::pty::Pty;
use crate::support::{Finished, Scratch};

/// A tool's arguments and its prompt.
type Tool = (&'static [&'static str], &'static str);

const KEY_MGMT_UTIL: Tool = (&[], "Command:  ");
const MGMT_UTIL: Tool = (&["cloudhsm_mgmt_util"], "aws-cloudhsm>");
const CLI: Tool = (&["cloudhsm-cli", "interactive"], "aws-cloudhsm > ");

/// A cluster with the key pair `tutorial`, whose handles are 6 and 7.
fn with_a_pair() -> Scratch {
    let scratch = Scratch::new();
    scratch.run(&["--login", "--strict"], "genECCKeyPair -i 2 -l tutorial -nex -u 4\n").succeeded();
    scratch
}

/// Opens a prompt on an 80x24 terminal, without the line editor.
fn open(scratch: &Scratch, options: &[&str], (arguments, prompt): Tool) -> Pty {
    let arguments = [options, arguments].concat();
    let mut pty = scratch.on_plain_terminal("dumb", &arguments).with_prompt(prompt);
    pty.prompt().resize(24, 80);
    pty
}

/// Types `line`, and returns what is printed before the next prompt.
fn answer(pty: &mut Pty, line: &str) -> String {
    let start = pty.output().len();
    let output = pty.send(format!("{line}\r")).prompt().output();
    let lines: Vec<_> = output[start..].lines().collect();
    lines[1..lines.len() - 1].join("\n").trim_end().to_owned()
}

#[test]
fn keys_lists_handles_or_key_references_at_every_prompt() {
    let scratch = with_a_pair();
    let handles = "\
handle  key                    label     notes
6       public EC prime256v1   tutorial
7       private EC prime256v1  tutorial  non-extractable, shared with alice";
    for tool in [KEY_MGMT_UTIL, MGMT_UTIL] {
        assert_eq!(answer(&mut open(&scratch, &["--login"], tool), "keys"), handles);
    }

    let references = "\
reference  key                    label     notes
0x6        public EC prime256v1   tutorial
0x7        private EC prime256v1  tutorial  non-extractable, shared with alice";
    let cli = &mut open(&scratch, &["--login"], CLI);
    assert_eq!(answer(cli, "keys"), references);
    assert!(answer(cli.resize(24, 100), "keys").contains("\n0x0000000000000007  private EC"));
    for key in ["0x7", "0x0000000000000007", "key-reference=0x7"] {
        let shown = answer(cli, &format!("keys {key}"));
        assert!(shown.starts_with("reference    0x0000000000000007\n"), "{shown}");
    }
}

#[test]
fn name_with_an_owner_shows_only_own_and_shared_keys() {
    let scratch = with_a_pair();
    let alice = "loginHSM -u CU -s alice -p example_pwd\ngenSymKey -t 31 -s 16 -l tutorial\n";
    scratch.run(&["--strict"], alice).succeeded();

    let pty = &mut open(&scratch, &["--login"], KEY_MGMT_UTIL);
    assert_eq!(answer(pty, "keys EXAMPLE_USER/private@tutorial"), answer(pty, "keys 7"));
    assert_eq!(
        answer(pty, "keys alice/@tutorial"),
        "None of your own or shared keys has the name \"alice/@tutorial\"."
    );
}

#[test]
fn small_window_shows_the_newest_keys_with_shortened_cells() {
    let scratch = with_a_pair();
    let alice = "loginHSM -u CU -s alice -p example_pwd\ngenSymKey -t 31 -s 16 -l hers -u 3\n";
    scratch.run(&["--strict"], alice).succeeded();

    let pty = &mut open(&scratch, &["--login"], KEY_MGMT_UTIL);
    answer(pty, &format!("genSymKey -t 31 -s 32 -l {} -sess -nex", "鍵".repeat(20)));
    let expected = "\
handle  key             label  notes
8       secret AES 128  hers   owned by alice
9       secret AES 256  鍵鍵鍵鍵鍵鍵鍵鍵…鍵鍵鍵鍵鍵鍵鍵鍵  …
… and 2 more; search with keys TEXT, or list all: $ keys";
    assert_eq!(answer(pty.resize(7, 60), "keys"), expected);
}

#[test]
fn long_label_leaves_the_notes_of_other_keys_visible() {
    let scratch = with_a_pair();
    let pty = &mut open(&scratch, &["--login"], KEY_MGMT_UTIL);
    answer(pty, "genSymKey -t 31 -s 32 -l prod/eu-west-1/payments-api/card-data-key-2026-12 -nex");

    let expected = "\
handle  key                    label     notes
6       public EC prime256v1   tutorial
7       private EC prime256v1  tutorial  non-extractable, shared with alice
8       secret AES 256         prod/eu-west-1/payment…i/card-data-key-2026-12  …";
    assert_eq!(answer(pty, "keys"), expected);
}

#[test]
fn notes_are_shortened_before_dated_labels() {
    let scratch = Scratch::new();
    let pty = &mut open(&scratch, &["--login"], KEY_MGMT_UTIL);
    for date in ["2026-12", "2027-01"] {
        answer(pty, &format!("genECCKeyPair -i 2 -l payments-api-jwt-signing-{date} -nex -u 4"));
    }

    let expected = "\
handle  key                    label                             notes
6       public EC prime256v1   payments-api-jwt-signing-2026-12
7       private EC prime256v1  payments-api-jwt-signing-2026-12  non-extractabl…
8       public EC prime256v1   payments-api-jwt-signing-2027-01
9       private EC prime256v1  payments-api-jwt-signing-2027-01  non-extractabl…";
    assert_eq!(answer(pty, "keys"), expected);
}

#[test]
fn keys_with_a_handle_or_label_shows_every_attribute() {
    let scratch = with_a_pair();
    // The check value is the start of AES-128's encryption of zeros under a key of zeros.
    scratch.write("zeros", [0; 16]);
    let pty = &mut open(&scratch, &["--login"], KEY_MGMT_UTIL);
    let label = "a label that is too long for a single line of this window";
    answer(pty, &format!("imSymKey -t 31 -f zeros -w 4 -l '{label}' -id k1 -u 4,5"));

    let expected = "\
handle       8
type         secret AES key
size         128 bits
label        a label that is too long for a single line of
             this window
ID           k1
owner        example_user
shared with  alice, bob
can          encrypt, decrypt, wrap, unwrap
extractable  yes
storage      token (persistent)
quorum       (none)
check value  0x66e94b";
    assert_eq!(answer(pty.resize(24, 60), "keys 8"), expected);
    assert_eq!(answer(pty, &format!("keys '{label}'")), expected);

    let pair = format!("{}\n\n{}", answer(pty, "keys 6"), answer(pty, "keys 7"));
    assert_eq!(answer(pty, "keys tutorial"), pair);
    assert_eq!(answer(pty, "keys @tutorial"), pair);

    answer(pty, "genSymKey -t 31 -s 16 -l 99 -u 4 -m_value 2");
    assert!(answer(pty, "keys 99").contains("\nquorum       2 approvals to use it"));
}

#[test]
fn keys_accepts_the_names_and_filters_that_commands_do() {
    let scratch = with_a_pair();
    let script = "genSymKey -t 31 -s 16 -l 'my key'\ngenSymKey -t 31 -s 16 -l public@tutorial\n";
    scratch.run(&["--login", "--strict"], script).succeeded();

    for tool in [KEY_MGMT_UTIL, MGMT_UTIL, CLI] {
        let pty = &mut open(&scratch, &["--login"], tool);
        for (name, handles) in [
            ("private@tutorial", &[7][..]),
            ("public@tutorial", &[9, 6]),
            ("'secret@my key'", &[8]),
            ("attr.label=tutorial", &[6, 7]),
            ("attr.label=\"tutorial\"", &[6, 7]),
            ("attr.label=\"my key\"", &[8]),
            ("attr.label='my key'", &[8]),
            ("key-reference=\"0x8\"", &[8]),
        ] {
            let keys: Vec<_> =
                handles.iter().map(|key| answer(pty, &format!("keys {key}"))).collect();
            assert_eq!(answer(pty, &format!("keys {name}")), keys.join("\n\n"), "{name}");
        }
    }
}

#[test]
fn only_a_bare_word_without_an_exact_match_searches_the_labels() {
    let scratch = with_a_pair();
    let pty = &mut open(&scratch, &["--login"], KEY_MGMT_UTIL);
    answer(pty, "genSymKey -t 31 -s 16 -l tutorial-2027");
    assert!(!answer(pty, "keys tutorial").contains("2027"));

    let found = "\
handle  key             label          notes
8       secret AES 128  tutorial-2027";
    for part in ["al-20", "TUTORIAL-", "2027"] {
        let expected = format!("No exact match. These labels contain \"{part}\":\n{found}");
        assert_eq!(answer(pty, &format!("keys {part}")), expected);
    }
    // A handle takes precedence over a part of a label.
    assert!(answer(pty, "keys 7").starts_with("handle       7\n"));

    for (wanted, expected) in [
        ("other", "None of your keys has a label that contains \"other\"."),
        ("2028", "None of your keys has the handle or label \"2028\"."),
        ("@tut", "None of your keys has the label \"tut\"."),
        ("attr.label=tut", "None of your keys has the label \"tut\"."),
        ("secret@tutorial", "None of your secret keys has the label \"tutorial\"."),
    ] {
        assert_eq!(answer(pty, &format!("keys {wanted}")), expected);
    }
}

#[test]
fn long_list_fits_the_screen_and_names_a_command_that_lists_all_keys() {
    let scratch = Scratch::new();
    scratch.link("kmu");
    let options = ["--login", "--state", "my state"];
    scratch.run(&options, "genSymKey -t 31 -s 16 -l payments\n".repeat(30)).succeeded();

    for tool in [KEY_MGMT_UTIL, MGMT_UTIL, CLI] {
        let pty = &mut open(&scratch, &options, tool);
        for line in ["keys", "keys pay"] {
            let list = answer(pty, line);
            assert!(list.lines().count() <= 21, "{list}");

            let command = list.split_once("list all:").unwrap().1.trim();
            let all = if tool == MGMT_UTIL {
                Finished(scratch.shell(&format!("./{command}"))).succeeded()
            } else {
                answer(pty, command)
            };
            assert_eq!(all.matches("payments").count(), 30, "{all}");
        }
    }
}

#[test]
fn keys_says_why_it_has_nothing_to_show() {
    let scratch = Scratch::new();
    for tool in [KEY_MGMT_UTIL, MGMT_UTIL, CLI] {
        let shown = answer(&mut open(&scratch, &[], tool), "keys");
        assert!(shown.starts_with("No crypto user is logged in."), "{shown}");
    }
    let officer = &mut open(&scratch, &[], MGMT_UTIL);
    answer(officer, "loginHSM CO admin admin_pwd");
    assert!(answer(officer, "keys 7").starts_with("No crypto user is logged in."));

    let pty = &mut open(&scratch, &["--login"], KEY_MGMT_UTIL);
    assert_eq!(answer(pty, "keys"), "You have no keys yet.");
    assert_eq!(answer(pty, "keys 7"), "None of your keys has the handle or label \"7\".");
    for line in ["keys my key", "keys -h", "help keys"] {
        assert!(answer(pty, line).contains("\nkeys LABEL "), "{line}");
    }
}

#[test]
fn keys_sends_no_request_is_not_recorded_and_never_fails() {
    let scratch = with_a_pair();
    for tool in [KEY_MGMT_UTIL, MGMT_UTIL] {
        let recordings = [&[][..], &["keys", "keys 7", "keys none", "keys a b"]].map(|lines| {
            let pty = &mut open(&scratch, &["--login", "--strict", "record", "--force", "r"], tool);
            for line in lines {
                answer(pty, line);
            }
            assert!(pty.send("quit\r").wait().success(), "{}", pty.screen());
            scratch.read("r")
        });
        assert_eq!(recordings[0], recordings[1]);
    }

    // Only the login passes.
    let options = ["--login", "--fault", "any: pass", "--fault", "any: code 0xbc"];
    let pty = &mut open(&scratch, &options, KEY_MGMT_UTIL);
    assert!(answer(pty, "keys").contains("tutorial"));
    pty.send("exit\r").expect("was never triggered");
}

#[test]
fn keys_says_that_a_recording_omits_it() {
    let scratch = with_a_pair();
    for (tool, file, note) in [
        (KEY_MGMT_UTIL, "a", "kmu: keys isn't recorded; only $ keys is saved"),
        (MGMT_UTIL, "b", "kmu: keys isn't recorded; only $ keys in key_mgmt_util is saved"),
    ] {
        let plain = &mut open(&scratch, &["--login"], tool);
        let recording = &mut open(&scratch, &["--login", "record", file], tool);
        for line in ["keys", "keys 7"] {
            assert_eq!(answer(recording, line), format!("{}\n{note}", answer(plain, line)));
        }
    }
}

#[test]
fn keys_writes_to_standard_error() {
    let scratch = with_a_pair();
    let mut shell = scratch.program("sh");
    shell.args(["-c", "exec \"$0\" --login 2> errors"]).arg(crate::support::kmu());
    let shown = Pty::spawn(&mut shell, None).enter("keys").exit();
    assert!(!shown.contains("tutorial") && scratch.read("errors").contains("tutorial"), "{shown}");
}

#[test]
fn keys_is_unknown_in_a_pipe_with_json_and_under_a_real_name() {
    let scratch = with_a_pair();
    for (arguments, _) in [KEY_MGMT_UTIL, MGMT_UTIL, CLI] {
        let piped = scratch.run(&[&["--login", "--strict"], arguments].concat(), "keys\n");
        assert_eq!(piped.status(), 1, "{arguments:?}");
    }

    for tool in [KEY_MGMT_UTIL, CLI] {
        let pty = &mut open(&scratch, &["--login", "--strict", "--output", "json"], tool);
        assert_eq!(pty.send("keys\r").enter("quit").wait().code(), Some(1), "{tool:?}");
    }

    let mut real = scratch.program(scratch.link("key_mgmt_util"));
    let mut pty = Pty::spawn(real.args(["--login", "--strict"]), None);
    assert_eq!(pty.enter("keys").enter("exit").wait().code(), Some(1));
}

#[test]
fn keys_inside_a_multi_line_command_is_a_value() {
    let scratch = Scratch::new();
    let pty = &mut open(&scratch, &["--login"], CLI);
    pty.send("key generate-symmetric aes --key-length-bytes 16 --label \\\r").expect("> ");
    pty.send("keys\r").expect("\"label\": \"keys\"");
}

#[test]
fn help_and_near_misses_lead_to_keys() {
    let scratch = Scratch::new();
    let pty = &mut open(&scratch, &[], KEY_MGMT_UTIL);
    assert!(answer(pty, "help").contains("\n  keys, $ keys"));
    for word in ["key", "Keys", "kyes", "list"] {
        assert!(answer(pty, word).contains("did you mean keys"), "{word}");
    }
    assert!(answer(pty, "key list").contains("is a cloudhsm-cli command"));
}

#[test]
fn greeting_that_suggests_an_officer_does_not_mention_keys() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("xterm", &["cloudhsm_mgmt_util"]);
    pty.expect("loginHSM CO admin").expect("to list the commands.");
}

#[test]
fn greeting_tab_and_history_lead_to_keys() {
    let scratch = with_a_pair();
    for (arguments, prompt) in [KEY_MGMT_UTIL, MGMT_UTIL, CLI] {
        let arguments = [&["--login"], arguments].concat();
        let mut pty = scratch.on_plain_terminal("xterm", &arguments).with_prompt(prompt);
        pty.expect("\"keys\" to see your keys").prompt();
        pty.send("keys\t").expect_line(&format!("{prompt}keys "));
        pty.send("tu\t").expect_line(&format!("{prompt}keys tutorial "));
        pty.send("\r").expect("check value").prompt();
        pty.send("\x1b[A").expect("keys tutorial");
    }
}
