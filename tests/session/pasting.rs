//! Typed, pasted and piped input must all have the same effect.

use std::collections::BTreeMap;

use rustix::process::Signal;

use crate::support::pty::Pty;
use crate::support::rng::{Rng, env_or, repetitions};
use crate::support::{LOGIN, Scratch};

const PASTE_START: &str = "\x1b[200~";
const PASTE_END: &str = "\x1b[201~";

/// Commands that create the initial keys. Key 7, `master-aes256`, is a decoy. Its label contains
/// both `master` and `6`, so unwanted tab completion of either word could select it.
const SETUP: &str = "genSymKey -t 31 -s 16 -l old\ngenSymKey -t 31 -s 16 -l master-aes256\n\
                     genECCKeyPair -i 2 -l pair\ndeleteKey -k 6";

struct Tool {
    name: &'static str,
    arguments: &'static str,
    login: &'static str,
    /// Whether the tool leaves the terminal in line mode under its real name. Lines are then limited
    /// in length, and CRLF ends two of them.
    is_canonical: bool,
    /// Command templates, in which `%` stands for a generated name.
    commands: &'static [&'static str],
}

const KEY_MGMT_UTIL: Tool = Tool {
    name: "key_mgmt_util",
    arguments: "",
    login: LOGIN,
    is_canonical: true,
    commands: &[
        "genSymKey -t 31 -s 16 -l % -nex",
        "genECCKeyPair -i 2 -l % -id %",
        "genSymKey -t 31 -s 16 -l % -sess\nsetAttribute -o 10 -a 1\n1",
        "getAttribute -o 7 -a 3 -out %",
        "exportPubKey -k 8 -out %",
        "deleteKey -k 6",
        "loginHSM -u CU -s alice -p",
    ],
};

const CLOUDHSM_CLI: Tool = Tool {
    name: "cloudhsm-cli",
    arguments: "interactive",
    login: "login --username example_user --role crypto-user --password example_pwd",
    is_canonical: false,
    commands: &[
        "key generate-symmetric aes --label % --key-length-bytes 16",
        "key generate-symmetric aes \\\n--key-length-bytes 32 \\\n--label %",
        "key generate-file --encoding pem --filter key-reference=0x8 --path %",
        "key set-attribute --filter key-reference=0x9 --name label --value %",
        "key delete --filter attr.label=master",
    ],
};

const CLOUDHSM_MGMT_UTIL: Tool = Tool {
    name: "cloudhsm_mgmt_util",
    arguments: "",
    login: "loginHSM CU example_user example_pwd",
    is_canonical: true,
    commands: &[
        "setAttribute 7 3 %\ny",
        "setAttribute 9 3 %\n\ny",
        "shareKey 7 4 1\ny",
        "getAttribute 7 3 %",
        "logoutHSM\nloginHSM CO admin admin_pwd\ncreateUser CU % secret_pwd\ny\ndeleteUser CU ali\n\
         logoutHSM\nloginHSM CU example_user example_pwd",
    ],
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Delivery {
    Pasted,
    Bracketed,
    /// Sends Ctrl-E (move to end of line) before each line, so that kmu treats the line as edited
    /// rather than pasted. Login commands are sent unchanged.
    Edited,
}

#[test]
fn key_mgmt_util_treats_pasted_and_piped_scripts_alike() {
    check_generated_scripts(&KEY_MGMT_UTIL);
}

#[test]
fn cloudhsm_cli_treats_pasted_and_piped_scripts_alike() {
    check_generated_scripts(&CLOUDHSM_CLI);
}

#[test]
fn cloudhsm_mgmt_util_treats_pasted_and_piped_scripts_alike() {
    check_generated_scripts(&CLOUDHSM_MGMT_UTIL);
}

fn check_generated_scripts(tool: &Tool) {
    let real = format!("./{} {}", tool.name, tool.arguments);
    let mode = if tool.name == KEY_MGMT_UTIL.name { "" } else { tool.name };
    let kmu = format!("./kmu {mode} {}", tool.arguments);
    let first = env_or("KMU_PASTE_SEED", 1);
    for seed in first..first + repetitions(2) {
        let lines = generate(tool, &mut Rng::new(seed));
        let short_lines: Vec<_> = lines.iter().map(|line| for_line_mode(line)).collect();
        let piped = prepared(tool);
        let before = effects(&piped);
        piped.write(".script", lines.concat());
        let pipe = format!("cat .script | {kmu}");
        let output = piped.program("sh").args(["-c", &pipe]).output().unwrap();
        assert!(output.status.success(), "seed {seed}: {output:?}");
        let expected = effects(&piped);
        assert_ne!(expected, before, "seed {seed}: the script has no effect");

        for (command, delivery) in [
            (&kmu, Delivery::Pasted),
            (&kmu, Delivery::Bracketed),
            (&kmu, Delivery::Edited),
            (&real, Delivery::Pasted),
            (&real, Delivery::Bracketed),
            (&format!("{real} | cat"), Delivery::Pasted),
        ] {
            let scratch = prepared(tool);
            let mut shell = scratch.program("sh");
            shell.args(["-c", command]).env("TERM", "xterm");
            let mut pty = Pty::spawn(&mut shell, None);
            let lines = if tool.is_canonical && *command != kmu {
                &short_lines
            } else {
                pty.wait_until_raw();
                &lines
            };
            // Send several Ctrl-Ds to end the session, because a confirmation prompt may consume
            // the first one.
            pty.paste([keystrokes(lines, delivery), vec![0x04; 4]].concat());
            let context = format!("seed {seed}, {delivery:?} into {command}");
            assert!(pty.wait().success() && pty.is_cooked(), "{context}");
            assert_eq!(effects(&scratch), expected, "{context}");
            assert!(*command != real || !pty.output().contains('\x1b'), "{context}");
        }
    }
}

/// Generates the lines of a random script, each with its line ending.
///
/// The script logs in and runs `tool.commands` three times. The first pass replaces the `%`
/// placeholder with `name`. The other two replace it with random entries of `NAMES`, and add stray
/// bytes to about half of their lines.
fn generate(tool: &Tool, rng: &mut Rng) -> Vec<Vec<u8>> {
    const NAMES: [&str; 9] =
        ["a", "master", "'b c'", "\"d\\\"e\"", "f\tg", "'h\t i'", "j\t", "ü鍵", "'open"];
    let mut lines = vec![format!("{}\n", tool.login).into_bytes()];
    for is_noisy in [false, true, true] {
        let start = rng.below(tool.commands.len() as u64) as usize;
        for template in tool.commands.iter().cycle().skip(start).take(tool.commands.len()) {
            for line in template.split('\n') {
                let name = if is_noisy { rng.pick(&NAMES) } else { "name" };
                let mut line = line.replace('%', name).into_bytes();
                if is_noisy && rng.one_in(2) {
                    add_noise(&mut line, rng);
                }
                line.extend(rng.pick(&["\n", "\r\n"]).bytes());
                lines.push(line);
            }
        }
    }
    lines
}

/// Inserts a tab, an invalid byte or thousands of spaces at the end of a word.
fn add_noise(line: &mut Vec<u8>, rng: &mut Rng) {
    let word_ends: Vec<_> =
        (0..=line.len()).filter(|at| line.get(*at).is_none_or(|it| *it == b' ')).collect();
    let at = if rng.one_in(2) { line.len() } else { *rng.pick(&word_ends) };
    let noise = match rng.below(8) {
        0 | 1 => b"\t".to_vec(),
        2 => b" \t".to_vec(),
        3 => rng.pick(&[&b"\xe9"[..], b"\xff", b"\0"]).to_vec(),
        _ => vec![b' '; 4000 + rng.below(2000) as usize],
    };
    line.splice(at..at, noise);
}

/// Rewrites a line for a terminal in line mode, without changing its meaning.
fn for_line_mode(line: &[u8]) -> Vec<u8> {
    let mut line = line.to_vec();
    line.retain(|byte| *byte != b'\r');
    line.dedup_by(|byte, previous| (*byte, *previous) == (b' ', b' '));
    line
}

fn keystrokes(lines: &[Vec<u8>], delivery: Delivery) -> Vec<u8> {
    match delivery {
        Delivery::Pasted => lines.concat(),
        Delivery::Bracketed => {
            [PASTE_START.as_bytes(), &lines.concat(), PASTE_END.as_bytes()].concat()
        }
        // Ctrl-E (0x05) makes a line count as edited rather than pasted. Skip it for logins: an
        // edited login with no password would prompt for one, which piped input doesn't do.
        Delivery::Edited => lines
            .iter()
            .flat_map(|line| [&b"\x05"[..usize::from(!line.starts_with(b"login"))], line].concat())
            .collect(),
    }
}

fn prepared(tool: &Tool) -> Scratch {
    let scratch = Scratch::new();
    scratch.link("kmu");
    scratch.link(tool.name);
    scratch.as_user(&["--seed", "2"], SETUP);
    scratch
}

/// Returns a snapshot of what commands can change: the cluster's users and keys, and the files in
/// the scratch directory.
fn effects(scratch: &Scratch) -> BTreeMap<String, String> {
    let users = scratch.run(&["listUsers"], "").succeeded();
    let login = CLOUDHSM_CLI.login;
    let keys = scratch.run(
        &["cloudhsm-cli", "interactive"],
        format!("{login}\nkey list --verbose --max-items 100\n"),
    );
    let is_random = |line: &&str| line.contains("check-value") || line.contains("ec-point");
    let keys: String = keys.succeeded().lines().filter(|line| !is_random(line)).collect();
    assert!(keys.contains("total_key_count"), "{keys}");
    let mut effects = BTreeMap::from([("/users".into(), users), ("/keys".into(), keys)]);
    for entry in std::fs::read_dir(scratch.path("")).unwrap().map(Result::unwrap) {
        let name = entry.file_name().into_string().unwrap();
        if entry.file_type().unwrap().is_file() && name != ".script" {
            effects.insert(name.clone(), scratch.read(&name));
        }
    }
    effects
}

/// Runs a session with the line editor and without it.
fn on_both_terminals(arguments: &[&str], session: impl Fn(&mut Pty, &Scratch)) {
    for term in ["xterm", "dumb"] {
        let scratch = Scratch::new();
        session(&mut scratch.on_plain_terminal(term, arguments), &scratch);
    }
}

#[test]
fn terminal_has_the_same_maximum_line_length_as_a_pipe() {
    let padded = |length: usize| format!("{}loginStatus\r", " ".repeat(length - 11));
    on_both_terminals(&["--ephemeral"], |pty, _| {
        pty.prompt().paste(padded(65_536)).expect("No user has logged-in");
        pty.prompt().paste(padded(65_537)).expect("the line is longer than 65536 bytes");
        pty.enter("loginStatus").expect("No user has logged-in").exit();
    });
}

/// The terminal may have truncated the line.
#[test]
fn overlong_line_is_rejected_if_it_was_typed_before_kmu_started() {
    let scratch = Scratch::new();
    scratch.link("kmu");
    let script = "until [ -e go ]; do sleep 0.1; done; exec ./kmu --ephemeral";
    let mut pty = Pty::spawn(scratch.program("sh").args(["-c", script]), None);
    pty.paste(format!("loginStatus{}x\r", " ".repeat(4200))).expect("x\r\n");
    scratch.write("go", "");
    let text = pty.expect("the terminal may have truncated this long line").exit();
    assert!(!text.contains("No user has logged-in"), "{text}");
}

/// A Ctrl-D typed after it still ends the session.
#[test]
fn command_typed_before_kmu_starts_is_echoed_only_once() {
    let scratch = Scratch::new();
    scratch.link("kmu");
    let script = "read line; exec ./kmu --ephemeral";
    let mut pty = Pty::spawn(scratch.program("sh").args(["-c", script]), None);
    assert!(pty.send("\rloginStatus\r\x04").expect("No user has logged-in").wait().success());
    assert_eq!(pty.output().matches("loginStatus\r").count(), 1, "{}", pty.output());
}

#[test]
fn password_prompt_accepts_bracketed_paste_with_crlf() {
    let login = "loginHSM -u CU -s alice -hpswd\r\nexample_pwd\r\nloginStatus\r\n";
    for command in ["./kmu", "TERM=xterm ./kmu", "./kmu | cat"] {
        let scratch = Scratch::new();
        scratch.link("kmu");
        let mut pty = Pty::spawn(scratch.program("sh").args(["-c", command]), None);
        pty.prompt().send(format!("{PASTE_START}{login}{PASTE_END}")).expect("CU has logged-in");
        let text = pty.exit();
        assert!(!text.split_once("Command:").unwrap().1.contains("example_pwd"), "{text}");
    }
}

#[test]
fn pasted_text_that_ends_in_a_tab_does_not_trigger_completion() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_terminal(&["--ephemeral"]);
    pty.prompt().send(format!("{PASTE_START}loginStat\t{PASTE_END}")).expect("loginStat\t");
    pty.send("\r").expect("unknown command");
}

#[test]
fn message_to_sign_can_be_typed_at_the_terminal() {
    on_both_terminals(&["--login"], |pty, scratch| {
        pty.enter("genECCKeyPair -i 2 -l x").enter("sign -f /dev/stdin -k 7 -m 17 -out signature");
        pty.expect("-out signature").wait_until_cooked().send("text\r\x04");
        scratch.write("message", "text\n");
        pty.enter("verify -f message -s signature -k 6 -m 17").expect("Cfm3Verify returned: 0x00");
    });
}

#[test]
fn dumb_terminal_edits_and_echoes_input_like_a_terminal_in_canonical_mode() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_plain_terminal("dumb", &["--ephemeral"]);
    pty.prompt().send("no\tuse\x15login wrong \x17\x7fSta鍵\x01\x7f\x7ftus");
    pty.expect("tus").expect_line("Command:  loginStatus").send("\r");
    assert!(!pty.expect("No user has logged-in").exit().contains('\x1b'));
}

#[test]
fn killed_recording_replays_only_if_no_pasted_input_was_waiting() {
    let bracketed = format!("{PASTE_START}loginStatus\r{PASTE_END}");
    for (pasted, is_complete) in
        [("loginStatus\r\n", true), (bracketed.as_str(), true), ("loginStatus\rlistUs", false)]
    {
        on_both_terminals(&["--ephemeral", "record", "session.txt"], |pty, scratch| {
            pty.prompt().send(pasted).expect("No user has logged-in").prompt();
            pty.kill(Signal::KILL).wait();
            let replay = scratch.run(&["replay", "session.txt"], "");
            assert_eq!(replay.status() == 0, is_complete, "{pasted:?}: {}", replay.stdout());
        });
    }
}

/// Pasted, the carriage return would end the line.
#[test]
fn lone_carriage_return_in_a_script_gets_a_warning() {
    let scratch = Scratch::new();
    let script = "loginStatus\r\r\n# A comment\rlistUsers\r\n";
    scratch.write("script", script);
    for (arguments, input) in [(&["--strict"][..], script), (&["scriptfile", "script"], "")] {
        let errors = scratch.run(arguments, input).stderr();
        assert!(
            errors.starts_with("kmu: line 2: a carriage return (CR) in the middle"),
            "{errors}"
        );
        assert_eq!(errors.lines().count(), 1, "{errors}");
    }
}
