//! `kmu replay` and `kmu record`: diffs, session files and invalid recordings.

mod bless;
mod changes;
mod check;
mod ci_reports;
mod completeness;
mod confinement;
mod edited;
mod explanations;
mod inspections;
mod lengths;
mod passwords;
mod properties;
mod recorded;
mod runner;
mod skipping;

use std::path::Path;

use crate::support::{LOGIN, Scratch};

/// Replays `text`, and returns the exit status, standard output and standard error.
fn replayed(scratch: &Scratch, text: impl AsRef<[u8]>) -> (i32, String, String) {
    scratch.write("s.txt", text);
    let finished = scratch.run(&["replay", "s.txt"], "");
    (finished.status(), finished.stdout(), finished.stderr())
}

/// Records a login followed by `lines` on a new cluster, and returns the recording (s.txt).
fn record(scratch: &Scratch, options: &[&str], lines: &str) -> String {
    let arguments = [options, &["--ephemeral", "record", "--force", "s.txt"]].concat();
    scratch.run(&arguments, format!("{LOGIN}\n{lines}\n")).succeeded();
    scratch.read("s.txt")
}

const SESSION: &str = "Command:  Error2String -r 0xb3\n\n        \
    Error Code b3 maps to HSM Error: This operation violates the current configured/FIPS policies\n\n\
    Command:  exit\n";

/// `--bless` then updates the recording.
#[test]
fn replay_shows_outdated_output_with_line_numbers() {
    let scratch = Scratch::new();
    assert_eq!(replayed(&scratch, SESSION).0, 0);
    let crlf = SESSION.replacen('\n', "\r\n", 3);
    assert_eq!(replayed(&scratch, crlf).0, 0);
    let wrong = SESSION.replace("violates", "breaks");
    let (status, printed, _) = replayed(&scratch, &wrong);
    assert_eq!(status, 1);
    let expected = "     3 -         Error Code b3 maps to HSM Error: This operation breaks";
    assert!(
        printed.starts_with("--- s.txt, line 1: Command:  Error2String -r 0xb3\n"),
        "{printed}"
    );
    assert!(printed.contains(expected), "{printed}");
    assert_eq!(scratch.run(&["replay", "--bless", "s.txt"], "").status(), 0);
    assert_eq!(scratch.read("s.txt"), SESSION);
}

#[test]
fn invalid_recording_is_reported_with_its_line_number() {
    let scratch = Scratch::new();
    scratch.write("kept", "kept");
    let cut = &SESSION[..SESSION.find("violates").unwrap()];
    for (text, reason) in [
        ("ls\ntotal 0\n", "s.txt, line 1: this isn't a recording"),
        ("", "s.txt, line 1: this isn't a recording"),
        (cut, "s.txt, line 3: the recording is cut off here"),
        ("Command:  listECCCur", "s.txt, line 1: the recording is cut off here"),
        ("Command: findKey\n\x1b[0m\n", "s.txt, line 2: the line contains the control character"),
        ("Command: exit\n$ rm -rf x\n", "s.txt, line 2: can't replay \"rm -rf x\""),
        (
            "Command: exit\n$ openssl version\n",
            "s.txt, line 2: running programs requires --allow-shell",
        ),
        ("Command: exit\n$ cat ../kept\n", "s.txt, line 2: \"../kept\" is outside"),
        ("Command: exit\nCommand: findKey\n", "s.txt, line 2: the session has already ended"),
        ("# file: ../kept x\nCommand: exit\n", "s.txt, line 1: \"../kept\" is outside"),
        ("# copy: /etc/passwd\nCommand: exit\n", "s.txt, line 1: \"/etc/passwd\" is outside"),
        (
            "# kmu: --faults /tmp\nCommand: exit\n",
            "s.txt, line 1: a recording can't refer to local files",
        ),
        (
            "# cluster: [[user]]\n# cluster: quorum_public_key = \"/etc/passwd\"\nCommand: exit\n",
            "s.txt, line 1: \"/etc/passwd\" is outside",
        ),
        (
            "# file: t Multi Token File Path = ../tokens;\nCommand: approveToken -af t\n",
            "s.txt, line 2: \"../tokens\" is outside",
        ),
        ("# kmu: --bogus\nCommand: exit\n", "s.txt, line 1: error: unexpected argument"),
        ("# kmu: --strict\nCommand: exit\n", "s.txt, line 1: error: unexpected argument"),
        ("# kmu: --output=json\nCommand: exit\n", "s.txt, line 1: error: unexpected argument"),
        ("# before: findKey\nCommand: exit\n", "s.txt, line 1: this `# before:` command failed"),
        ("\nCommand: getCert -s 4 -f ../kept\n", "s.txt, line 2: \"../kept\" is outside"),
        (
            "Command: getAttribute -o 6 -a 512 -out /tmp/kmu-x\n",
            "s.txt, line 1: \"/tmp/kmu-x\" is outside",
        ),
    ] {
        let (status, printed, told) = replayed(&scratch, text);
        assert_eq!(status, 2, "{text}: {printed}{told}");
        assert!(told.contains(reason), "{text}: {told}");
    }
    // The key is recorded as handle 77, so the replay has to rewrite `exSymKey` with the actual
    // handle. The file name contains both kinds of quotes and the text `-out /tmp/kmu-x`. It must
    // still be a single argument after the rewrite.
    let lines = "# before: loginHSM -u CU -s example_user -p example_pwd\n\
                 Command: genSymKey -t 31 -s 32 -l x -sess\n\n\
                 \tSymmetric Key Created.  Key Handle: 77\n\n\
                 Command: exSymKey -k 77 -w 77 -out 'x\" -out /tmp/kmu-x'y'\n";
    let (status, printed, _) = replayed(&scratch, lines);
    assert_eq!(status, 1);
    assert!(printed.contains("x\" -out /tmp/kmu-xy'"), "{printed}");
    assert!(!std::path::Path::new("/tmp/kmu-xy'\"").exists());
    // Check two malformed handles. `$ cat f` prints a "handle" that contains `-out ../kept`, which
    // must not be substituted into a command, or it could overwrite the file `kept`. The
    // `session_handle` line has no value, which must not crash the replay.
    let lines = "# file: f Key handle : 1' -out ../kept \"\n# role: sessions\n\
                 Command: Error2String -r 0\n\nsession_handle \n$ cat f\nKey handle : 7\n\
                 Command: getKeyInfo -k 7\nCommand: exit\n";
    assert_eq!(replayed(&scratch, lines).0, 1);
    assert_eq!(replayed(&scratch, b"Command: exit\n\xff\n").0, 2);
    assert_eq!(scratch.run(&["replay", "missing"], "").status(), 2);
    assert_eq!(scratch.read("kept"), "kept");
    let long = std::fs::File::create(scratch.path("s.txt")).unwrap();
    long.set_len(100_000_000).unwrap();
    let finished = scratch.run(&["replay", "s.txt"], "");
    assert_eq!(finished.status(), 2);
    assert!(
        finished.stderr().contains("it is longer than 16777216 bytes"),
        "{}",
        finished.stderr()
    );
    assert_eq!(std::fs::read_dir(scratch.path("")).unwrap().count(), 2);
}

#[test]
fn dialect_option_overrides_the_environment_variable_during_replay() {
    let scratch = Scratch::new();
    scratch.write("s.txt", format!("# kmu: --seed 1\n{SESSION}"));
    let program = env!("CARGO_BIN_EXE_kmu");
    let output = scratch.shell(&format!("KMU_DIALECT=v3 {program} --dialect classic replay s.txt"));
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}

#[test]
fn replay_passes_if_a_blank_line_precedes_the_answer_to_a_prompt() {
    let scratch = Scratch::new();
    let lines = format!("{LOGIN}\ngenSymKey -t 31 -s 32 -l x -sess\nsetAttribute -o 7 -a 1\n\n1\n");
    scratch.run(&["--ephemeral", "record", "s.txt"], &lines).succeeded();
    scratch.run(&["replay", "s.txt"], "").succeeded();
}

/// The length of an encoded RSA key may differ from the recorded one too.
#[test]
fn replay_passes_even_if_keys_get_other_handles_than_were_recorded() {
    let scratch = Scratch::new();
    let lines = format!(
        "{LOGIN}\ngenRSAKeyPair -m 2048 -e 65537 -l x\nexportPrivateKey -k 10 -w 4 -out key.pem\n\
         importPrivateKey -f key.pem -l y -w 4\nfindKey\ngetKeyInfo -k 11\nexit\n"
    );
    for dialect in ["classic", "v3"] {
        scratch.run(&["--state", dialect], format!("{LOGIN}\ngenSymKey -t 31 -s 16 -l x\n"));
        let taken = format!(
            "{LOGIN}\ngenECCKeyPair -i 2 -l x\ndeleteKey -k 6\ndeleteKey -k 7\ndeleteKey -k 8\n"
        );
        scratch.run(&["--state", dialect], taken);
        let options = ["--state", dialect, "--dialect", dialect, "record", "--force", "s.txt"];
        scratch.run(&options, &lines).succeeded();
        let recording = scratch.read("s.txt");
        assert!(recording.contains("9, 10, 11"), "{recording}");
        let (status, printed, _) = replayed(&scratch, recording);
        assert_eq!((status, &*printed), (0, "ok    s.txt\n"));
        std::fs::remove_file(scratch.path("key.pem")).unwrap();
    }
}

#[test]
fn recorded_handles_refer_to_the_same_keys_after_an_extra_key_is_inserted() {
    let scratch = Scratch::new();
    let secret = |label: &str| format!("genSymKey -t 31 -s 32 -l {label}");
    let lines = format!(
        "{LOGIN}\n{}\n{}\n{}\ndeleteKey -k 7\nfindKey -l b\nexit\n",
        secret("a"),
        secret("b"),
        secret("c")
    );
    assert_eq!(scratch.run(&["--ephemeral", "record", "s.txt"], &lines).status(), 0);
    let recording = scratch.read("s.txt").replace("# exact: handles", "# role: handles");
    for changed in [
        recording.replace(&secret("a"), "genECCKeyPair -i 2 -l a"),
        recording.replace(
            &format!("Command:  {}", secret("a")),
            &format!("Command:  {}\n\nCommand:  {}", secret("new"), secret("a")),
        ),
    ] {
        assert_ne!(changed, recording);
        let (status, printed, _) = replayed(&scratch, &changed);
        assert_eq!(status, 1);
        assert!(printed.contains("FAIL  s.txt: 1 command differs"), "{printed}");
        assert_eq!(scratch.run(&["replay", "--bless", "s.txt"], "").status(), 0);
        let blessed = scratch.read("s.txt");
        assert!(blessed.contains("Total number of keys present 0"), "{blessed}");
        assert_eq!(replayed(&scratch, &blessed).0, 0);
    }
}

#[test]
fn invalid_answer_to_a_prompt_is_masked_in_the_recording() {
    let scratch = Scratch::new();
    let lines = format!(
        "{LOGIN}\ngenECCKeyPair -i 2 -l x -sess\nsetAttribute -o 7 -a 1\n\
         loginHSM -u CU -s alice -p wr0ng_pwd\nsetAttribute -o 7 -a 1\n73577357\n\
         setAttribute -o 6 -a 1\n0\nfindKey -l a\u{7}b\nexit\n"
    );
    scratch.run(&["--ephemeral", "record", "s.txt"], &lines).succeeded();
    let recording = scratch.read("s.txt");
    assert!(!recording.contains("wr0ng_pwd") && !recording.contains("73577357"), "{recording}");
    assert!(recording.contains("(0 or 1):********\n") && recording.contains("(0 or 1):0\n"));
    assert!(recording.contains("# A line is left out here: it has control characters\n"));
    let recording_of_default = recording.clone();
    assert_eq!(replayed(&scratch, recording).1, "ok    s.txt\n");
    // `KMU_PROFILE` doesn't affect the replay.
    scratch.write("s.txt", &recording_of_default);
    let mut elsewhere = scratch.command(&["replay", "s.txt"]);
    let finished = elsewhere.env("KMU_PROFILE", "azure").output().unwrap();
    assert!(finished.status.success());
    // The replay also passes if the recorded input ended while `setAttribute` was waiting for an
    // answer.
    let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x -sess\nsetAttribute -o 7 -a 1\n");
    scratch.run(&["--ephemeral", "record", "--force", "s.txt"], &lines);
    let recording = scratch.read("s.txt");
    assert!(recording.contains("Error reading the user input value"), "{recording}");
    assert_eq!(replayed(&scratch, recording).1, "ok    s.txt\n");
}

#[test]
fn replay_cannot_read_files_outside_its_directory() {
    let scratch = Scratch::new();
    scratch.write("outside", "not for the replay");
    std::fs::create_dir(scratch.path("inside")).unwrap();
    let inside = |text: String| {
        scratch.write("inside/s.txt", text);
        let finished = scratch.run(&["replay", "inside/s.txt"], "");
        (finished.status(), finished.stdout() + &finished.stderr())
    };
    std::os::unix::fs::symlink("../outside", scratch.path("inside/link")).unwrap();
    std::os::unix::fs::symlink("plain", scratch.path("inside/good")).unwrap();
    scratch.write("inside/plain", "plain\n");
    let (status, printed) = inside(format!("# copy: link\n\n{SESSION}$ cat link\n"));
    assert_eq!(status, 2);
    assert!(printed.contains("line 1: link: links to a file outside"), "{printed}");
    let (status, printed) = inside(format!("# copy: good\n\n$ cat good\nplain\n{SESSION}"));
    assert_eq!(status, 0, "{printed}");
    // An approval file that names a path outside the replay's directory must be rejected (status
    // 2). Padding it beyond the 1 MiB size limit must not bypass that check: `approveToken` then
    // fails to read the file at all (status 1).
    let template = format!("Token File Path = {};\n", scratch.path("outside").display());
    for (length, expected) in [(1 << 20, 2), ((1 << 20) + 1, 1), (65 << 20, 1)] {
        let rest = "#".repeat(length - template.len());
        scratch.write("inside/template", template.clone() + &rest);
        let session = format!(
            "# copy: template\n\nCommand:  {LOGIN}\n\nCommand:  approveToken -af template\n"
        );
        let (status, printed) = inside(session);
        assert_eq!(status, expected, "{printed}");
        let reason = match expected {
            2 => "outside the replay's directory",
            _ => "Failed to open file: template",
        };
        assert!(printed.contains(reason), "{printed}");
    }
}

#[test]
fn recording_lists_its_input_files_for_the_replay_to_copy() {
    let scratch = Scratch::new();
    scratch.write("a message", "a message");
    std::fs::create_dir(scratch.path("out")).unwrap();
    let key = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/support/keys/ec.pem");
    scratch.write("ec.pem", std::fs::read(key).unwrap());
    let session = |line: &str| {
        let lines = format!("{LOGIN}\n{line}\nexit\n");
        let options = ["--ephemeral", "record", "--force", "s.txt"];
        let recorded = scratch.run(&options, &lines);
        assert_eq!(recorded.status(), 0);
        assert!(!recorded.stderr().contains("replay"), "{}", recorded.stderr());
        scratch.read("s.txt")
    };
    let secret = scratch.read("ec.pem").lines().nth(1).unwrap().to_owned();
    for (lines, names) in [
        (
            "genECCKeyPair -i 2 -l x\nsign -f 'a message' -k 7 -m 17 -out out/s\n\
             verify -f 'a message' -s out/s -k 6 -m 17",
            &["# copy: 'a message'", "# copy: out/"][..],
        ),
        (
            "importPrivateKey -f ec.pem -l x -w 4\nexportPrivateKey -k 6 -w 4 -out own.pem\n\
             importPrivateKey -f own.pem -l y -w 4\nimportPrivateKey -f ./ec.pem -l z -w 4\n\
             importPrivateKey -f none.pem -l x -w 4",
            &["# copy: ec.pem", "# copy: ./ec.pem"],
        ),
        ("genSymKey -t 31 -s 32 -l ec.pem\nfindKey -l ec.pem", &[]),
    ] {
        let recording = session(lines);
        let copied: Vec<_> = recording.lines().filter(|line| line.contains("copy:")).collect();
        assert_eq!(copied, names, "{recording}");
        assert!(!recording.contains(&secret), "{recording}");
        let (status, printed, told) = replayed(&scratch, &recording);
        assert_eq!((status, &*printed), (0, "ok    s.txt\n"), "{told}");
    }
    // Record a session that reads `ec.pem`, then remove the `# copy:` line that makes the replay
    // copy that file. The replay must print a hint about the missing file.
    let recording = session("importPrivateKey -f ec.pem -l x -w 4");
    let (_, printed, _) = replayed(&scratch, recording.replace("# copy: ec.pem\n", ""));
    assert!(
        printed.contains("\nhint  line ") && printed.contains("reads a file that doesn't exist"),
        "{printed}"
    );
    let (_, printed, _) = replayed(&scratch, SESSION.replace("violates", "breaks"));
    assert!(!printed.contains("hint"), "{printed}");
}

#[test]
fn recording_a_session_warns_if_it_depends_on_existing_files_or_keys() {
    let scratch = Scratch::new();
    scratch.write("message", "a message");
    std::fs::create_dir(scratch.path("golden")).unwrap();
    let path = scratch.path("message").display().to_string();
    let record = |options: &[&str], lines: &str| {
        let arguments = [options, &["record", "--force", "golden/s.txt"]].concat();
        scratch.run(&arguments, format!("{LOGIN}\n{lines}\nexit\n")).stderr()
    };
    let pair = "genECCKeyPair -i 2 -l x";
    let sign = |file: &str| format!("{pair}\nsign -f {file} -k 7 -m 17 -out s");
    let told = record(&["--ephemeral"], &sign("message"));
    assert!(
        told.contains("to replay this recording, copy") && told.contains("golden/message"),
        "{told}"
    );
    assert_eq!(scratch.run(&["replay", "golden/s.txt"], "").status(), 2);
    assert_eq!(scratch.run(&["replay", "--files", ".", "golden/s.txt"], "").status(), 0);
    for (copy, is_outdated) in [("a massage", true), ("a message", false)] {
        scratch.write("golden/message", copy);
        let told = record(&["--ephemeral"], &sign("message"));
        assert_eq!(told.contains("to replay this recording, copy"), is_outdated, "{told}");
    }
    let told = record(&["--ephemeral"], &sign(&path));
    assert!(told.contains(&format!("a replay can't use {path}")), "{told}");
    // Recording on an empty cluster must not warn about replaying. Once the cluster has keys, it
    // must warn, because a replay starts with an empty cluster.
    assert_eq!(record(&["--state", "state"], "findKey").matches("replay").count(), 0);
    scratch.run(&["--state", "state"], format!("{LOGIN}\n{pair}\n"));
    let told = record(&["--state", "state"], "findKey");
    assert!(told.contains("this cluster has keys") && told.contains("--ephemeral"), "{told}");
}

#[test]
fn recording_lists_only_the_input_files_that_a_replay_can_copy() {
    let scratch = Scratch::new();
    let pair = "genECCKeyPair -i 2 -l x";
    let record = |lines: &str| {
        let arguments = ["--ephemeral", "record", "--force", "s.txt"];
        let told = scratch.run(&arguments, format!("{LOGIN}\n{lines}\nexit\n")).stderr();
        let recording = scratch.read("s.txt");
        let copied = recording.lines().filter_map(|line| line.strip_prefix("# copy: "));
        let names: Vec<_> = copied.map(str::to_owned).collect();
        let replayed = scratch.run(&["replay", "s.txt"], "");
        (names, told, replayed.status())
    };
    scratch.write("message", "a message");
    // A failed command leaves its output file untouched.
    scratch.write("old", "old");
    let (names, told, status) = record(&format!("{pair}\nsign -f message -k 99 -m 17 -out old"));
    assert_eq!((names, told.contains("replay"), status), (vec!["message".into()], false, 0));
    assert_eq!(scratch.read("old"), "old");
    // The recording, `s.txt`, must not list itself as a file to copy, even if a command reads or
    // writes it. A command that writes to `s.txt` must not overwrite the recording either.
    let (names, _, status) = record(&format!("{pair}\nsign -f s.txt -k 7 -m 17 -out s"));
    assert_eq!((names.len(), status), (0, 0));
    let (names, _, _) = record(&format!("{pair}\nexportPubKey -k 6 -out s.txt"));
    assert_eq!(names.len(), 0);
    assert!(scratch.read("s.txt").contains("Command:  exportPubKey -k 6 -out s.txt\n"));
    // A replay would get the overwritten contents of this input file, so `record` warns.
    let overwritten =
        format!("{pair}\nsign -f message -k 7 -m 17 -out s\nexportPubKey -k 6 -out message");
    let (names, told, _) = record(&overwritten);
    assert_eq!(names, ["message"]);
    assert!(told.contains("the session overwrites message"), "{told}");
    scratch.shell("mkfifo pipe");
    let writer = scratch.path("pipe");
    let writer = std::thread::spawn(move || std::fs::write(writer, "a message").unwrap());
    let (names, told, _) = record(&format!("{pair}\nsign -f pipe -k 7 -m 17 -out s"));
    writer.join().unwrap();
    assert_eq!(names.len(), 0);
    assert!(told.contains("a replay can't use pipe: it isn't a regular file"), "{told}");
}

#[test]
fn replay_reproduces_the_error_from_a_password_prompt_without_a_terminal() {
    let scratch = Scratch::new();
    let recording = "Command:  loginHSM -u CU -s example_user -hpswd\n\n        Enter password: \n        \
                     Error: -hpswd needs a terminal to read the password from.\n\nCommand:  exit\n";
    let (status, printed, _) = replayed(&scratch, recording);
    assert_eq!(status, 0, "{printed}");
}

#[test]
fn replay_rejects_a_transcript_that_has_output_but_no_commands() {
    let scratch = Scratch::new();
    for (tool, lines) in [
        (&[][..], format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\nexit\n")),
        (&["cloudhsm_mgmt_util"], String::from("loginHSM CO admin admin_pwd\nlistUsers\nquit\n")),
    ] {
        let printed = scratch.run(&[&["--ephemeral"], tool].concat(), &lines).stdout();
        let (status, _, told) = replayed(&scratch, printed);
        assert_eq!(status, 2, "{told}");
        assert!(
            told.contains("without its commands") && told.ends_with("kmu record FILE\n"),
            "{told}"
        );
        let printed = scratch.run(&[&["--ephemeral", "--echo"], tool].concat(), &lines).stdout();
        assert_eq!(replayed(&scratch, printed).0, 0);
    }
}

#[test]
fn recording_omits_passwords_and_still_replays() {
    let scratch = Scratch::new();
    let lines = format!(
        "{LOGIN}\ngenECCKeyPair -i 2 -l x -sess\nsetAttribute -o 7 -a 1\n1\n\
                         loginHSM -u CU -s alice -p wrong_pwd\nfindKey -l 'a b'\nexit\n"
    );
    scratch.run(&["--ephemeral", "record", "s.txt"], &lines).succeeded();
    let recording = scratch.read("s.txt");
    assert!(!recording.contains("example_pwd") && !recording.contains("wrong_pwd"), "{recording}");
    scratch.run(&["replay", "s.txt"], "").succeeded();
    let again = scratch.run(&["--ephemeral", "record", "s.txt"], "exit\n");
    assert!(again.stderr().contains("use --force to replace it"), "{}", again.stderr());
    assert_eq!(scratch.read("s.txt"), recording);
}

#[test]
fn passwords_of_invalid_length_are_masked_and_the_replay_still_passes() {
    let scratch = Scratch::new();
    for password in ["\"\"", "tiny", &"long".repeat(9)] {
        let keys = format!("loginHSM -u CU -s example_user -p {password}\n").repeat(5);
        let users = format!("loginHSM CU alice {password}\nA\n");
        let new = format!("loginHSM CO admin admin_pwd\ncreateUser CU carol {password}\ny\nA\n");
        for (tool, lines) in [("key_mgmt_util", keys + LOGIN), ("cloudhsm_mgmt_util", users + &new)]
        {
            let record = ["--ephemeral", "record", "--force", "s.txt", tool];
            scratch.run(&record, lines + "\nlistUsers\nquit\n");
            let recording = scratch.read("s.txt");
            assert!(!recording.contains("tiny") && !recording.contains("longlong"), "{recording}");
            assert!(recording.contains("LoginFailureCnt"), "{recording}");
            scratch.run(&["replay", "s.txt"], "").succeeded();
        }
    }
}

#[test]
fn singlecmd_mode_cannot_be_recorded() {
    let scratch = Scratch::new();
    let finished =
        scratch.run(&["--ephemeral", "record", "s.txt", "singlecmd", "listECCCurveIds"], "");
    assert!(finished.stderr().contains("not singlecmd or scriptfile"), "{}", finished.stderr());
    assert_eq!((finished.status(), finished.stdout()), (255, String::new()));
    assert!(!scratch.path("s.txt").exists());
}
