//! Tests the recordings that `kmu record` writes and the warnings that it prints.

use super::{record, replayed};
use crate::support::repl::{Repl, wait_until};
use crate::support::{Finished, LOGIN, Scratch, user_entry};

#[test]
fn recording_with_swapped_handles_fails_to_replay() {
    let scratch = Scratch::new();
    let recording = record(&scratch, &[], "genECCKeyPair -i 2 -l x");
    let swapped = recording.replace("6    private key handle: 7", "7    private key handle: 6");
    assert_eq!((replayed(&scratch, recording).0, replayed(&scratch, swapped).0), (0, 1));
}

#[test]
fn comments_are_recorded_with_their_passwords_masked() {
    let scratch = Scratch::new();
    let lines = "# fault: node 1 down\n  # Try loginHSM -u CU -s bob -p hunter2_pwd\nfindKey\n# exit is optional";
    for options in [&[][..], &["--strict"]] {
        let recording = record(&scratch, options, lines);
        let expected = "\n\n## fault: node 1 down\n## Try loginHSM ********\nCommand:  findKey\n";
        assert!(
            recording.contains(expected) && recording.ends_with("\n## exit is optional\n"),
            "{recording}"
        );
        assert_eq!(replayed(&scratch, recording), (0, "ok    s.txt\n".into(), "".into()));
    }
}

/// This also holds when `replay --bless` rewrites the recording.
#[test]
fn key_material_is_left_out_of_recordings() {
    let scratch = Scratch::new();
    let lines = "genSymKey -t 31 -s 32 -l aes\ngenECCKeyPair -i 2 -l x\n\
                 wrapKey -k 8 -w 6 -out wrapped -m 4 -noheader\naesUnwrapPkcs8Buffer -f wrapped -w 6 -out key";
    let (marker, pkcs8) = ("result data:\n(key material is not recorded)\n", "30 81 87 02");
    assert!(scratch.session(lines).contains(pkcs8));
    for options in [&[][..], &["--seed", "1"]] {
        let recording = record(&scratch, options, lines);
        assert!(recording.contains(marker) && !recording.contains(pkcs8), "{recording}");
        assert_eq!(replayed(&scratch, format!("# exact: all\n{recording}")).0, 0);
        let (status, printed, _) = replayed(&scratch, recording.replace(marker, ""));
        assert!(status == 1 && !printed.contains(pkcs8), "{printed}");
        scratch.run(&["replay", "--bless", "s.txt"], "").succeeded();
        assert_eq!(scratch.read("s.txt"), recording);
    }
}

#[test]
fn random_kcv_in_an_attribute_file_does_not_fail_the_replay() {
    let scratch = Scratch::new();
    let mut session = Repl::start(&scratch, &["--ephemeral", "record", "s.txt"]);
    for line in [LOGIN, "genSymKey -t 31 -s 32 -l x", "getAttribute -o 6 -a 371 -out kcv"] {
        session.send(line);
    }
    let file = scratch.read("kcv");
    let found = session.send(&format!("findKey -kcv {}", &file.lines().nth(1).unwrap()[2..]));
    assert!(found.contains("keys present 1"), "{found}");
    session.finish();
    let recording = scratch.read("s.txt");
    assert!(recording.contains(&format!("$ cat kcv\n{file}")), "{recording}");
    scratch.run(&["replay", "s.txt"], "").succeeded();
}

#[test]
fn replay_accepts_the_same_configuration_files_that_were_used_to_record() {
    let scratch = Scratch::new();
    scratch.write("faults", "findKey: code 0xbc\n");
    scratch.write("cluster.toml", "dialect = 'v3'\nmax_keys = 0\n");
    let options = ["--faults", "faults", "--cluster", "cluster.toml"];
    record(&scratch, &options, "findKey\nfindKey\ngenSymKey -t 31 -s 32 -l x");
    scratch.run(&[&options[..], &["replay", "s.txt"]].concat(), "").succeeded();
    scratch.run(&["--profile", "azure", "replay", "s.txt"], "").succeeded();
}

#[test]
fn empty_mgmt_util_and_key_mgmt_tool_sessions_can_be_recorded_and_replayed() {
    let scratch = Scratch::new();
    for (program, tool, lines) in [
        ("kmu", "key_mgmt_util", String::new()),
        ("kmu", "cloudhsm_mgmt_util", String::from("hunter2_pwd\n")),
        (
            "kmu",
            "cloudhsm_mgmt_util",
            String::from("loginHSM CO admin admin_pwd\ncreateUser CU x new_password\n"),
        ),
        (
            "key_mgmt_tool",
            "",
            format!(
                "{LOGIN}\ngenECCKeyPair -i 2 -l x\nexportPubKey -k 6 -out m\n\
            sign -f m -k 7 -m 17 -out s\nverify -f m -s s -k 6 -m 17\n"
            ),
        ),
    ] {
        let _ = std::fs::remove_file(scratch.path(program));
        let mut command = scratch.program(scratch.link(program));
        command.args(["--ephemeral", "record", "--force", "s.txt"]).args(tool.split_whitespace());
        let input = std::fs::File::open(scratch.write("input", &lines)).unwrap();
        Finished(command.stdin(input).output().unwrap()).succeeded();
        scratch.run(&["replay", "s.txt"], "").succeeded();
    }
}

#[test]
fn session_with_password_prompts_is_recorded_without_passwords_and_can_be_replayed() {
    let scratch = Scratch::new();
    let mut terminal =
        scratch.on_terminal(&["--ephemeral", "record", "s.txt", "cloudhsm_mgmt_util"]);
    for (prompt, line) in [
        ("aws-cloudhsm>", "loginHSM CO admin"),
        ("Enter password: ", "admin_pwd"),
        ("success on server 2", "createUser CU carol -hpswd"),
        ("Enter password: ", "hunter2_one"),
        ("Re-enter password: ", "hunter2_two"),
        ("differ", "getMValue 3"),
        ("on server 2", "quit"),
    ] {
        terminal.expect(prompt);
        if !prompt.ends_with(['>', ' ']) {
            terminal.expect("aws-cloudhsm>");
        }
        terminal.send(format!("{line}\r"));
    }
    assert!(terminal.wait().success());
    let recording = scratch.read("s.txt");
    assert!(
        recording.contains(">loginHSM CO admin\n") && !recording.contains("_pwd"),
        "{recording}"
    );
    scratch.run(&["replay", "s.txt"], "").succeeded();
}

#[test]
fn user_is_warned_if_a_recording_might_not_be_replayable() {
    let scratch = Scratch::new();
    scratch.write("template", "Token File Path = token;\n");
    let admin = user_entry("admin", "CO") + "quorum_public_key = '/dev/null'\n";
    scratch.write("device.toml", admin);
    let record = ["--ephemeral", "record", "--force", "s.txt"];
    for (options, line, reason) in [
        (&[][..], "genSymKey -t 31 -s 32 -l a\u{7}b", "this command ran but wasn't recorded"),
        (&[], "sign -f /missing -k 6 -m 17 -out s", "a replay can't use /missing"),
        (&[], "approveToken -af template", "record with --seed"),
        (&["--clock", "system", "--fault", "node 1 down_after 9000"], "", "change with time"),
        (&["--faults", "/dev/null"], "", "--faults isn't a regular file"),
        (&["--cluster", "device.toml"], "", "quorum_public_key /dev/null isn't a regular file"),
    ] {
        let told = scratch.run(&[options, &record].concat(), format!("{LOGIN}\n{line}\n")).stderr();
        assert!(told.contains(reason), "{line}: {told}");
    }
    // The loop below waits for the recording's header. `record` only writes during the session if
    // the file is new or empty, so truncate it first.
    scratch.write("s.txt", "");
    let mut child = scratch
        .spawn(&[&["--faults", "faults"][..], &record].concat(), std::process::Stdio::piped());
    while !std::fs::read_to_string(scratch.path("s.txt")).unwrap().contains("sessions\n") {
        assert_eq!(child.try_wait().unwrap(), None);
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    scratch.write("faults", "node 1 down\n");
    std::io::Write::write_all(&mut child.stdin.take().unwrap(), b"listUsers\n").unwrap();
    let told = Finished(child.wait_with_output().unwrap()).stderr();
    assert!(told.contains("faults changed during the session"), "{told}");
}

/// The commands use the syntax of several different tools.
#[test]
fn passwords_are_masked_when_a_command_in_a_comment_is_recorded() {
    let scratch = Scratch::new();
    let comments = "#createUser CU carol hunter2_pwd\n# loginHSM CO admin hunter2_pwd\n\
                    # login --username bob --password hunter2_pwd\n\
                    # export KMU_PASSWORD=hunter2_pwd CLOUDHSM_PIN=bob:hunter2_pwd\nlistUsers\n";
    scratch.run(&["--ephemeral", "--strict", "record", "s.txt"], comments).succeeded();
    let recording = scratch.read("s.txt");
    assert!(recording.contains("## loginHSM ********\n"), "{recording}");
    assert!(!recording.contains("hunter2"), "{recording}");
}

#[test]
fn recording_cannot_overwrite_the_script_that_is_being_run() {
    let scratch = Scratch::new();
    let script = std::fs::File::open(scratch.write("script", "listUsers\n")).unwrap();
    let mut command = scratch.command(&["--ephemeral", "record", "--force", "script"]);
    assert_eq!(command.stdin(script).output().unwrap().status.code(), Some(255));
    assert_eq!(scratch.read("script"), "listUsers\n");
}

#[test]
fn an_existing_recording_survives_until_the_new_one_is_complete() {
    let scratch = Scratch::new();
    let good = record(&scratch, &[], "genECCKeyPair -i 2 -l x");
    let arguments = ["--ephemeral", "--strict", "record", "--force", "s.txt"];
    let mut session = Repl::start(&scratch, &arguments);
    session.send(LOGIN);
    session.kill();
    assert_eq!(scratch.read("s.txt"), good);
    for file in std::fs::read_dir(scratch.path("")).unwrap().map(Result::unwrap) {
        assert!(file.file_name() == "s.txt" || file.metadata().unwrap().len() == 0, "{file:?}");
    }

    let stopped = scratch.run(&arguments, "findKey\nlistUsers\n");
    assert!(stopped.stderr().contains("was not replaced"), "{}", stopped.stderr());
    assert_eq!((stopped.status(), &scratch.read("s.txt")), (1, &good));
    let empty = scratch.run(&arguments, "");
    assert!(empty.stderr().contains("no command was recorded"), "{}", empty.stderr());
    assert_eq!(scratch.read("s.txt"), good);
    let partial = scratch.run(&["--ephemeral", "--strict", "record", "new.txt"], "findKey\n");
    assert!(partial.stderr().contains("the recording is incomplete"), "{}", partial.stderr());

    scratch.run(&arguments, "listUsers\nexit\n").succeeded();
    let new = scratch.read("s.txt");
    assert!(new.contains("listUsers") && !new.contains("genECCKeyPair"), "{new}");
}

#[test]
fn partial_recording_of_a_killed_script_is_rejected() {
    let scratch = Scratch::new();
    let script = scratch.write("script", format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\nfindKey\n"));
    scratch.write("s.txt", "");
    let arguments = ["--ephemeral", "--fault", "findKey: delay 3600000", "record", "s.txt"];
    let mut command = scratch.command(&arguments);
    command.stdin(std::fs::File::open(script).unwrap()).stdout(std::process::Stdio::null());
    let mut child = command.spawn().unwrap();
    wait_until(|| scratch.read("s.txt").contains("Command:  findKey"));
    child.kill().unwrap();
    child.wait().unwrap();
    let fragment = scratch.read("s.txt");
    for arguments in [&["replay", "s.txt"][..], &["replay", "--bless", "s.txt"], &["replay", "."]] {
        let replayed = scratch.run(arguments, "");
        let report = replayed.stdout() + &replayed.stderr();
        assert!(replayed.status() == 2 && report.contains("was interrupted"), "{report}");
    }
    assert_eq!(scratch.read("s.txt"), fragment);
    assert_eq!(scratch.run(&["translate", "s.txt"], "").status(), 2);
    // The commands that finished before kmu was killed are in the recording. Removing the
    // unfinished `findKey` must leave a recording that replays successfully.
    let (finished, _) = fragment.split_once("\nCommand:  findKey").unwrap();
    assert!(finished.contains("private key handle: 7"), "{fragment}");
    scratch.write("s.txt", finished);
    scratch.run(&["replay", "s.txt"], "").succeeded();
}

#[test]
fn recording_truncated_by_the_file_size_limit_is_rejected_by_replay() {
    let scratch = Scratch::new();
    scratch.link("kmu");
    scratch.write("script", format!("{LOGIN}\n") + &"genSymKey -t 31 -s 32 -l key\n".repeat(100));
    for blocks in 1..=20 {
        let file = format!("{blocks}.txt");
        let record = format!("ulimit -f {blocks}; ./kmu --ephemeral record {file} < script");
        assert_eq!(scratch.shell(&record).status.code(), Some(1), "{blocks}");
        assert_eq!(scratch.run(&["replay", &file], "").status(), 2, "{}", scratch.read(&file));
    }
}

#[test]
fn replay_warns_of_options_that_the_recording_overrides() {
    let scratch = Scratch::new();
    record(&scratch, &["--seed", "1"], "findKey");
    for (option, value, is_ignored) in [
        ("--profile", "azure", true),
        ("--dialect", "v3", true),
        ("--seed", "2", true),
        ("--profile", "aws-classic", false),
        ("--seed", "1", false),
        ("--clock", "virtual", false),
    ] {
        let finished = scratch.run(&[option, value, "replay", "s.txt"], "");
        finished.succeeded();
        let warning = format!("s.txt: {option} {value} is ignored");
        assert_eq!(finished.stderr().contains(&warning), is_ignored, "{}", finished.stderr());
    }
}

#[test]
fn session_cannot_read_or_write_the_file_that_it_is_being_recorded_to() {
    for line in ["exportPubKey -k 6 -out s.txt", "sign -f ./s.txt -k 7 -m 17 -out s"] {
        let script = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\n{line}\n");
        let errors = Scratch::new().run(&["--ephemeral", "record", "s.txt"], script).stderr();
        assert!(errors.contains("s.txt: this session is being recorded to it"), "{errors}");
    }
}

#[test]
fn suggested_golden_test_for_cloudhsm_cli_fails_on_a_typo() {
    let scratch = Scratch::new();
    let advice = scratch.run(&["--ephemeral", "record", "s.txt", "cloudhsm-cli"], "").stderr();
    let (_, command) = advice.rsplit_once(": kmu ").unwrap();
    let arguments: Vec<_> = command.split_whitespace().collect();
    scratch.run(&arguments, "key list\n").succeeded();
    assert_eq!(scratch.run(&arguments, "key lst\n").status(), 1);
}
