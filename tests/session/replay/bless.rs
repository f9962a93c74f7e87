//! `kmu replay --bless` changes expected output, and nothing else.

use super::{SESSION, record, replayed};
use crate::support::rng::{Rng, repetitions};
use crate::support::{Finished, LOGIN, Scratch};

const MASKED_LOGIN: &str = "Command:  loginHSM -u CU -s example_user -p ********";

const COMMANDS: [&str; 8] = [
    "genSymKey -t 31 -s 32 -l k",
    "genSymKey -t 31 -s 32 -l =======\ngetAttribute -o 6 -a 3 -out f",
    "genECCKeyPair -i 2 -l 'schl\u{fc}ssel \u{1f511}'\ngetAttribute -o 6 -a 3 -out f",
    "genSymKey -t 31 -s 32 -l '# fault: x'\ngetAttribute -o 6 -a 3 -out f",
    "findKey",
    "deleteKey -k 99",
    "logoutHSM\nloginHSM -u CU -s alice -p example_pwd",
    "# a comment",
];

/// Stray lines that a manual edit or a Git conflict can leave in a recording. `--bless` must reject
/// them, rather than mistake them for outdated output and overwrite them.
const MISPLACED: [&str; 12] = [
    "deleteKey -k private@a",
    "Command  findKey",
    "deleteUser CU bob",
    "  # fault: node 1 down",
    "\t# a note",
    "fault: node 1 down",
    "$cat f",
    " $ ls",
    "Command:findKey",
    "Command:\u{a0} findKey",
    "<<<<<<< HEAD\n=======\n>>>>>>> other",
    "<<<<<<< HEAD\nCommand:  listUsers\n||||||| base\n=======\n>>>>>>> other",
];

/// The text encoding and line endings that an editor saved a file with.
#[derive(Clone, Copy, Debug)]
struct Style {
    encoding: &'static str,
    line_end: &'static str,
    /// The line ending for input lines: tool commands, `$` commands and comments. It can differ
    /// from `line_end`, to simulate a file with mixed line endings.
    input_line_end: &'static str,
}

impl Style {
    fn new(rng: &mut Rng) -> Self {
        let ends = [("\n", "\n"), ("\r\n", "\r\n"), ("\r", "\r"), ("\n", "\r\n")];
        let (line_end, input_line_end) = *rng.pick(&ends);
        let encoding = *rng.pick(&["UTF-8", "UTF-8 with BOM", "UTF-16LE", "UTF-16BE"]);
        Self { encoding, line_end, input_line_end }
    }

    fn encode(self, lines: &[String]) -> Vec<u8> {
        let end = |line: &str| if is_output(line) { self.line_end } else { self.input_line_end };
        let text: String = lines.iter().flat_map(|line| [line, end(line)]).collect();
        let marked = format!("\u{feff}{text}");
        match self.encoding {
            "UTF-8" => text.into(),
            "UTF-16LE" => marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            "UTF-16BE" => marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            _ => marked.into(),
        }
    }
}

fn is_output(line: &str) -> bool {
    !["#", "$ ", "Command:  "].iter().any(|start| line.starts_with(start))
}

fn bless(scratch: &Scratch, text: impl AsRef<[u8]>) -> Finished {
    scratch.write("s.txt", text);
    scratch.run(&["replay", "--bless", "s.txt"], "")
}

fn line_number(text: &str, part: &str) -> usize {
    text.lines().position(|line| line.contains(part)).unwrap() + 1
}

/// `--bless` also rejects a malformed recording and leaves it unchanged.
#[test]
fn updating_a_recording_preserves_its_text_encoding() {
    let (scratch, mut rng) = (Scratch::new(), Rng::from_environment("REPLAY_SEED", 4));
    let saved = || std::fs::read(scratch.path("s.txt")).unwrap();
    for round in 0..repetitions(18) {
        let commands: Vec<_> = (0..4).map(|_| *rng.pick(&COMMANDS)).collect();
        let recording = record(&scratch, &[], &commands.join("\n"));
        let lines: Vec<_> = recording.lines().map(str::to_owned).collect();
        let style = Style::new(&mut rng);
        let mut outdated = lines.clone();
        for line in outdated.iter_mut().filter(|line| is_output(line) && !line.is_empty()) {
            if rng.one_in(3) {
                *line = String::from("outdated");
            }
        }
        if round % 2 == 1 {
            let misplaced = MISPLACED[round as usize / 2 % MISPLACED.len()];
            let index = 2 + rng.below(lines.len() as u64 - 1) as usize;
            outdated.splice(index..index, misplaced.lines().map(str::to_owned));
            let refused = bless(&scratch, style.encode(&outdated));
            let case = format!("{style:?}: {outdated:#?}\n{}", refused.stderr());
            assert_eq!(refused.status(), 2, "{case}");
            assert!(refused.stderr().contains(&format!("line {}: ", index + 1)), "{case}");
            assert!(saved() == style.encode(&outdated), "{case}");
            continue;
        }
        let case = format!("{style:?}: {outdated:#?}");
        bless(&scratch, style.encode(&outdated)).succeeded();
        assert!(saved() == style.encode(&lines), "{case}\n{}", String::from_utf8_lossy(&saved()));
        assert_eq!(bless(&scratch, saved()).succeeded(), "ok    s.txt\n", "{case}");
        assert!(saved() == style.encode(&lines), "{case}");
    }
}

#[test]
fn updating_a_recording_warns_only_about_handles_that_now_mean_another_key() {
    let (scratch, mut rng) = (Scratch::new(), Rng::from_environment("REPLAY_SEED", 5));
    let mut retargeted = 0;
    for round in 0..repetitions(6) {
        let mut script = String::new();
        for key in 0..4 {
            let handle = 6 + rng.below(key + 1);
            script += &format!("genSymKey -t 31 -s 32 -l k{key}\n");
            script += &format!("getAttribute -o {handle} -a 3 -out f{key}\n");
        }
        let mut recording = record(&scratch, &[], &script);
        if round % 3 == 2 {
            recording = recording.replace("# exact: handles", "# role: handles");
        }
        let command = format!("Command:  genSymKey -t 31 -s 32 -l k{}", rng.below(3));
        let inserted = format!("Command:  genSymKey -t 31 -s 32 -l new\n\n{command}");
        let edited = recording.replace(&command, &inserted);
        let blessed = bless(&scratch, &edited);
        blessed.succeeded();
        for key in 0..4 {
            let label = |text: &str| {
                let (_, rest) = text.split_once(&format!("$ cat f{key}\n")).unwrap();
                rest.lines().nth(1).unwrap().to_owned()
            };
            let is_retargeted = label(&recording) != label(&scratch.read("s.txt"));
            let warning =
                format!("line {}: handle ", line_number(&edited, &format!("-out f{key}")));
            let errors = blessed.stderr();
            assert_eq!(errors.contains(&warning), is_retargeted, "{edited}\n{errors}");
            assert!(errors.contains("@LABEL") || !is_retargeted, "{errors}");
            retargeted += usize::from(is_retargeted);
        }
    }
    assert!(retargeted > 0);
}

#[test]
fn updating_a_recording_warns_if_a_removed_command_changes_what_a_handle_means() {
    let scratch = Scratch::new();
    let script = "genSymKey -t 31 -s 32 -l a\ngenSymKey -t 31 -s 32 -l b\ndeleteKey -k 6";
    let recording = record(&scratch, &[], script);
    let start =
        |label: &str| recording.find(&format!("Command:  genSymKey -t 31 -s 32 -l {label}"));
    let edited = [&recording[..start("a").unwrap()], &recording[start("b").unwrap()..]].concat();
    let errors = bless(&scratch, &edited).stderr();
    let expected = format!("handle 6 now means the key from line {}", line_number(&edited, "-l b"));
    assert!(errors.contains(&expected), "{errors}");
}

#[test]
fn updating_a_recording_warns_only_about_newly_failing_commands() {
    let scratch = Scratch::new();
    let script = "genSymKey -t 31 -s 32 -l k\ndeleteKey -k 99\ngenECCKeyPair -i 2\nlistUsers";
    let recording = record(&scratch, &[], script);
    let blessed = bless(&scratch, recording.replace("\n\nCommand:", "\noutdated\n\nCommand:"));
    assert!(blessed.succeeded().contains("\nnew "));
    assert_eq!(blessed.stderr(), "");
    for command in ["getKeyInfo -k 99", "genSymKey -t 31", "findKye"] {
        let edited = recording.replace("genSymKey -t 31 -s 32 -l k", command);
        let expected = format!("line {}: this command fails", line_number(&edited, command));
        let errors = bless(&scratch, &edited).stderr();
        assert!(errors.contains(&expected) && errors.lines().count() == 1, "{errors}");
    }
}

#[test]
fn login_with_a_masked_password_succeeds_unless_it_was_recorded_as_wrong() {
    let scratch = Scratch::new();
    let faulty = record(&scratch, &["--fault", "login: code 0xbc"], "findKey");
    for text in [
        format!("{MASKED_LOGIN}\nCommand:  findKey\n"),
        faulty.replace("# fault: login: code 0xbc\n", ""),
        String::from("aws-cloudhsm>loginHSM CO admin ********\n"),
    ] {
        let blessed = bless(&scratch, &text);
        assert_eq!((blessed.status(), blessed.stderr()), (0, String::new()), "{text}");
        assert!(!scratch.read("s.txt").contains("LOGIN_FAILURE"), "{text}");
    }
    for profile in ["aws-classic", "aws-3", "azure"] {
        let script = "logoutHSM\nloginHSM -u CU -s alice -p wrong_pwd";
        let refused = record(&scratch, &["--profile", profile], script);
        let blessed = bless(&scratch, format!("{refused}outdated\n"));
        assert_eq!((blessed.status(), blessed.stderr()), (0, String::new()));
        assert_eq!(scratch.read("s.txt"), refused);
    }
}

/// Without a comment after them or `# free: layout`, `--bless` removes them.
#[test]
fn extra_blank_lines_can_be_allowed_by_a_comment_or_the_layout_setting() {
    let scratch = Scratch::new();
    let padded = |text: &str| {
        SESSION.replace("Command:  exit", &format!("{}{text}Command:  exit", "\n".repeat(50)))
    };
    assert_eq!(replayed(&scratch, padded("# a comment\n")).0, 0);
    assert_eq!(replayed(&scratch, format!("# free: layout\n{}", padded(""))).0, 0);
    assert!(bless(&scratch, padded("")).succeeded().contains("\nnew "));
    assert_eq!(scratch.read("s.txt"), SESSION);
}

/// `--bless` also refuses to save control characters.
#[test]
fn recording_is_not_updated_with_output_that_differs_in_every_run() {
    let scratch = Scratch::new();
    let random =
        record(&scratch, &[], "genSymKey -t 31 -s 32 -l k\nextractMaskedObject -o 6 -out k");
    for (text, reason) in [
        (format!("{random}$ hex k\n"), "different in every run"),
        (format!("# hex: f 1b\n{SESSION}$ cat f\n"), "control characters"),
    ] {
        let refused = bless(&scratch, &text);
        assert!(refused.status() == 2 && refused.stderr().contains(reason), "{}", refused.stderr());
        assert_eq!(scratch.read("s.txt"), text);
    }
    bless(&scratch, format!("# kmu: --seed 1\n{random}$ hex k\n")).succeeded();
}

/// Also checks that `--bless` keeps output that looks like merge conflict markers.
#[test]
fn replay_gives_a_hint_if_the_space_after_a_dollar_sign_is_missing() {
    let scratch = Scratch::new();
    let (status, printed, _) = replayed(&scratch, format!("{SESSION}$cat f\n"));
    assert!(status == 1 && printed.contains("hint  line 6: this looks like a $ line"), "{printed}");
    let markers = "<<<<<<<\n=======\n>>>>>>>\n";
    let hex: String = markers.bytes().map(|byte| format!("{byte:02x}")).collect();
    let recording = format!("# hex: f {hex}\n{SESSION}$ cat f\n{markers}");
    bless(&scratch, recording.replace("violates", "breaks")).succeeded();
    assert_eq!(scratch.read("s.txt"), recording);
}

#[test]
fn replay_fails_if_it_cannot_write_to_the_temporary_directory() {
    let scratch = Scratch::new();
    scratch.link("kmu");
    let (pair, export) = ("genECCKeyPair -i 2 -l k", "exportPubKey -k 6 -out key.pem");
    let large = "genRSAKeyPair -m 2048 -e 65537 -l k\nexportPrivateKey -k 7 -w 4 -out key.pem";
    for (blocks, text) in [
        (0, record(&scratch, &[], &format!("{pair}\n{export}"))),
        (0, record(&scratch, &[], &format!("{pair}\ngetAttribute -o 6 -a 3 -out f"))),
        (0, format!("# before: {LOGIN}\n# before: {pair}\n# before: {export}\n{SESSION}")),
        (1, record(&scratch, &[], large)),
    ] {
        scratch.write("s.txt", &text);
        for option in ["", "--bless"] {
            let run = Finished(
                scratch.shell(&format!("ulimit -f {blocks}; ./kmu replay {option} s.txt")),
            );
            let cause = "can't write to the temporary directory: File too large";
            assert!(run.stderr().contains(cause), "{text}\n{}", run.stderr());
            assert_eq!((run.status(), run.stdout()), (2, "ERROR s.txt\n".into()));
        }
    }
}

#[test]
fn updating_a_recording_shows_each_line_that_it_removes() {
    let blessed = bless(&Scratch::new(), format!("{SESSION}  deleteKey -k @a\n"));
    assert!(blessed.succeeded().contains("     6 -   deleteKey -k @a\n"), "{}", blessed.stdout());
}

#[test]
fn recording_is_not_updated_if_that_would_lose_input_or_save_a_secret() {
    let scratch = Scratch::new();
    let lines = "loginHSM CO admin admin_pwd\ncreateUser CU carol password1\ny\nquit\n";
    scratch.run(&["--ephemeral", "record", "users.txt", "cloudhsm_mgmt_util"], lines).succeeded();
    let users = scratch.read("users.txt");
    let pair = "genECCKeyPair -i 2 -l k\nexportPrivateKey -k @k -w 4 -out k.pem";
    let keys = record(&scratch, &[], &format!("{pair}\nsetAttribute -o 7 -a 1\n1"));
    let refused = record(&scratch, &[], "logoutHSM\nloginHSM -u CU -s alice -p wrong_pwd");
    for (text, reason) in [
        (users.replace("createUser CU", "createUser UC"), "an answer"),
        (users.replace("createUser CU", "craeteUser CU"), "an answer"),
        (keys.replace("setAttribute -o", "setAttribute -x"), "an answer"),
        (refused.replace("-s alice", "-x alice"), "password is wrong"),
        (format!("{keys}$ cat k.pem\n"), "no secret"),
        (format!("{keys}\nCommand:  $ hex k.pem\n"), "no secret"),
        (format!("# copy: k.pem\n{SESSION}$ cat k.pem\n"), "no secret"),
        (SESSION[..SESSION.find("violates").unwrap()].to_owned(), "cut off"),
        (SESSION.replace("Command:  exit\n", "Comm"), "cut off"),
    ] {
        let refused = bless(&scratch, &text);
        assert!(refused.stderr().contains(reason), "{text}\n{}", refused.stderr());
        assert_eq!((refused.status(), scratch.read("s.txt")), (2, text));
    }
}

#[test]
fn failure_that_the_recording_expects_is_not_new_in_another_profile() {
    let scratch = Scratch::new();
    let script = "genECCKeyPair -i 2 -l k -nex\nexportPrivateKey -k @k -w 4 -out f";
    let blessed = bless(&scratch, record(&scratch, &[], script).replace("aws-classic", "aws-3"));
    assert!(blessed.succeeded().contains("\nnew "));
    assert_eq!(blessed.stderr(), "");
}

#[test]
fn blessed_key_table_is_aligned_like_a_new_recording() {
    let scratch = Scratch::new();
    let recording_with = |label: &str| {
        let script =
            format!("genSymKey -t 31 -s 32 -l a\ngenSymKey -t 31 -s 32 -l {label}\n$ keys");
        super::record(&scratch, &[], &script).replace("\n7 ", "\n# The second key\n7 ")
    };
    // Gives the first key a handle from another cluster, which is wider than the column's title.
    let with_foreign_handle = |text: &str| {
        text.replace("# exact: handles, sessions\n", "")
            .replace("Handle: 6", "Handle: 1048582")
            .replace("\nhandle ", "\nhandle  ")
            .replace("\n6      ", "\n1048582 ")
            .replace("\n7 ", "\n7  ")
    };

    for (old, new) in [("b", "a-much-longer-label"), ("a-much-longer-label", "b")] {
        let edited = recording_with(old).replace(&format!("-l {old}"), &format!("-l {new}"));
        let expected = recording_with(new);
        for (edited, expected) in
            [(with_foreign_handle(&edited), with_foreign_handle(&expected)), (edited, expected)]
        {
            scratch.write("s.txt", edited);
            scratch.run(&["replay", "--bless", "s.txt"], "").succeeded();
            assert_eq!(scratch.read("s.txt"), expected);
        }
    }
}
