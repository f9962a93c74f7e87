//! `kmu record --check` passes only if a script has a recording's commands, and gives its output.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::PathBuf;
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::support::rng::{Rng, repetitions};
use crate::support::{Finished, LOGIN, Scratch};

const STRICT: &[&str] = &["--login", "--strict"];

const SCRIPT: &str =
    "genECCKeyPair -i 2 -l demo -nex\nexportPubKey -k @demo -out demo.pem\n$ keys\n";

const RECORD_AGAIN: &str = "To record the script again, use --force in place of --check.\n\
    That runs the script in this directory, and overwrites its output files.\n\
    It also discards any manual edits to the recording.\n";

/// Commands that succeed in any order. `N` stands for a number.
const KEY_COMMANDS: [&str; 8] = [
    "genSymKey -t 31 -s 32 -l keyN",
    "genSymKey -t 31 -s 32 -l keyN -nex",
    "genECCKeyPair -i 2 -l pairN",
    "findKey -l keyN",
    "getAttribute -o 6 -a 512 -out attributesN",
    "exSymKey -k 6 -w 4 -out secretN",
    "$ keys keyN",
    "Error2String -r N",
];

const USER_COMMANDS: [&str; 4] = [
    "createUser CU userN secret_pwd\ny",
    "createUser CO officerN secret_pwd\ny",
    "getUserInfo alice infoN",
    "findAllKeys 3 0 keysN",
];

fn record(scratch: &Scratch, options: &[&str], script: &str) {
    scratch
        .run(&[&["--ephemeral", "record", "--force", "g.txt"], options].concat(), script)
        .succeeded();
}

fn check(scratch: &Scratch, options: &[&str], script: impl AsRef<[u8]>) -> Finished {
    scratch.run(&[&["--ephemeral", "record", "--check", "g.txt"], options].concat(), script)
}

/// Returns the output of a check that must exit with 1.
fn failed(scratch: &Scratch, options: &[&str], script: impl AsRef<[u8]>) -> String {
    let checked = check(scratch, options, script);
    assert_eq!(checked.status(), 1, "{}{}", checked.stdout(), checked.stderr());
    checked.stdout()
}

fn recorded(options: &[&str], script: &str) -> Scratch {
    let scratch = Scratch::new();
    record(&scratch, options, script);
    scratch
}

fn files(scratch: &Scratch) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let entries = walkdir::WalkDir::new(scratch.path("")).into_iter().map(Result::unwrap);
    entries.map(|entry| (entry.path().to_owned(), std::fs::read(entry.path()).ok())).collect()
}

#[test]
fn check_fails_after_any_command_is_added_removed_moved_or_changed() {
    let mut rng = Rng::new(103);
    for round in 0..repetitions(6) {
        let (mut options, start, templates) = if round % 3 == 2 {
            (vec!["cloudhsm_mgmt_util"], "loginHSM CO admin admin_pwd", &USER_COMMANDS[..])
        } else {
            (vec!["--login"], "genSymKey -t 31 -s 32 -l first", &KEY_COMMANDS[..])
        };
        if rng.one_in(2) {
            options.push("--strict");
        }
        let script = |commands: &[String]| format!("{start}\n{}\n", commands.join("\n"));

        let chosen: Vec<_> = (0..5).map(|_| *rng.pick(templates)).collect();
        let commands: Vec<_> = (0..5).map(|at| chosen[at].replace('N', &at.to_string())).collect();
        let scratch = recorded(&options, &script(&commands));
        assert_eq!(check(&scratch, &options, script(&commands)).succeeded(), "ok    g.txt\n");

        let at = rng.below(5) as usize;
        let [mut added, mut repeated, mut removed, mut moved, mut changed] =
            [(); 5].map(|()| commands.clone());
        added.insert(rng.below(6) as usize, rng.pick(templates).replace('N', "9"));
        repeated.insert(at, commands[at].clone());
        removed.remove(at);
        let command = moved.remove(at);
        moved.insert((at + 1 + rng.below(4) as usize) % 5, command);
        changed[at] = chosen[at].replace('N', "9");

        for edited in [added, repeated, removed, moved, changed] {
            let printed = failed(&scratch, &options, script(&edited));
            assert!(printed.contains(": the script differs\n"), "{edited:?}\n{printed}");
            assert!(!printed.contains("_pwd"), "{printed}");
        }
    }
}

#[test]
fn changed_command_is_shown_without_the_session() {
    let scratch = recorded(STRICT, SCRIPT);
    let expected = "--- g.txt, line 13: the script differs\n    \
        13 - Command:  genECCKeyPair -i 2 -l demo -nex\n       \
        + Command:  genECCKeyPair -i 2 -l demo\n\
        FAIL  g.txt: 1 command differs\n";
    assert_eq!(
        failed(&scratch, STRICT, SCRIPT.replace(" -nex", "")),
        expected.to_owned() + RECORD_AGAIN
    );
}

#[test]
fn commands_after_a_strict_stop_are_not_reported_as_removed() {
    let scratch = recorded(STRICT, SCRIPT);
    let expected = "--- g.txt, line 13: the script differs\n       \
        + Command:  deleteKey -k 99\n\
        hint  there is no such key, or it isn't shared with you; findKey lists the handles\n\
        FAIL  g.txt: line 1 of the script failed (--strict)\n";
    assert_eq!(
        failed(&scratch, STRICT, format!("deleteKey -k 99\n{SCRIPT}")),
        expected.to_owned() + RECORD_AGAIN
    );
}

#[test]
fn comments_empty_prompts_and_line_endings_are_not_changes() {
    let commented = SCRIPT.replace('\n', "\n\n# A note\n");
    for options in [STRICT, &["--login"]] {
        for (original, edited) in [(SCRIPT, commented.as_str()), (&commented, SCRIPT)] {
            let scratch = recorded(options, original);
            check(&scratch, options, edited.replace('\n', "\r\n")).succeeded();
            scratch.write("g.txt", scratch.read("g.txt").replace('\n', "\r\n"));
            check(&scratch, options, edited.trim_end()).succeeded();
        }
    }
}

#[test]
fn output_is_compared_in_the_modes_of_the_recording() {
    let scratch = recorded(STRICT, SCRIPT);
    let edited = scratch.read("g.txt").replace("Node id 2", "Node id 7");
    scratch.write("g.txt", &edited);
    assert!(failed(&scratch, STRICT, SCRIPT).contains("-         Node id 7"));

    scratch.write("g.txt", format!("# free: node-count\n{edited}"));
    check(&scratch, STRICT, SCRIPT).succeeded();
}

#[test]
fn fixed_key_length_must_match_exactly() {
    let script = "genSymKey -t 16 -s 400 -l long\ngetAttribute -o 6 -a 353 -out length\n";
    let scratch = recorded(STRICT, script);
    check(&scratch, STRICT, script).succeeded();
    scratch.write("g.txt", scratch.read("g.txt").replace("0x00000190", "0x00000191"));
    assert!(failed(&scratch, STRICT, script).contains("+ 0x00000190"));
}

#[test]
fn wrong_password_fails_and_is_not_shown() {
    for (options, login) in
        [(&[][..], LOGIN), (&["cloudhsm_mgmt_util"], "loginHSM CU alice example_pwd")]
    {
        let scratch = recorded(options, login);
        let printed = failed(&scratch, options, login.replace("example_pwd", "hunter2_pwd"));
        assert!(printed.contains("LOGIN_FAILURE") && !printed.contains("_pwd"), "{printed}");
    }
}

#[test]
fn changed_answer_fails() {
    let script = "genSymKey -t 31 -s 32 -l a -sess\nsetAttribute -o 6 -a 1\n1\n";
    let scratch = recorded(&["--login"], script);
    let printed = failed(&scratch, &["--login"], script.replace("\n1\n", "\n0\n"));
    assert!(printed.contains("(0 or 1):0"), "{printed}");
}

#[test]
fn input_files_come_from_the_current_directory() {
    let scratch = Scratch::new();
    scratch.create_private_dir("golden");
    scratch.write("key", [1; 32]);
    scratch.write("golden/key", [1; 32]);
    let run = |option| {
        let arguments = ["--ephemeral", "--login", "record", option, "golden/g.txt"];
        scratch.run(&arguments, "imSymKey -f key -t 31 -l a -w 4\n$ keys\n")
    };
    run("--force").succeeded();
    assert_eq!(run("--check").succeeded(), "ok    golden/g.txt\n");

    scratch.write("key", [1; 16]);
    assert_eq!(run("--check").status(), 1);

    std::fs::remove_file(scratch.path("key")).unwrap();
    let checked = run("--check");
    assert_eq!(checked.status(), 2);
    assert!(checked.stderr().contains("from the current directory"), "{}", checked.stderr());
}

#[test]
fn input_file_that_was_missing_in_the_recording_is_a_change() {
    // The first command also fails to read `exported`, but the script writes that file later.
    let script = "importPubKey -l a -f exported\ngenECCKeyPair -i 2 -l b\n\
        exportPubKey -k @b -out exported\nsign -f message -k @b -m 17 -out signature\n";
    let scratch = recorded(&["--login"], script);
    check(&scratch, &["--login"], script).succeeded();

    scratch.write("message", "hello");
    assert!(failed(&scratch, &["--login"], script).contains("+ # copy: message\n"));
}

#[test]
fn command_that_is_read_as_an_answer_fails() {
    let script = "loginHSM CO admin admin_pwd\ncreateUser CU carol carol_pwd\nlistUsers\ny\n";
    let scratch = recorded(&["cloudhsm_mgmt_util"], script);
    let printed = failed(&scratch, &["cloudhsm_mgmt_util"], script);
    assert!(printed.ends_with("line 2 of the script leaves a question unanswered\n"), "{printed}");
}

#[test]
fn recording_again_is_not_suggested_if_the_same_commands_stop_the_script() {
    let scratch = recorded(&["--strict"], LOGIN);
    let printed = failed(&scratch, &["--strict"], LOGIN.replace("example_pwd", "hunter2_pwd"));
    assert!(printed.ends_with("line 1 of the script failed (--strict)\n"), "{printed}");
}

#[test]
fn invisible_change_to_a_command_is_shown() {
    let scratch = recorded(STRICT, "findKey -l a\n");
    assert!(failed(&scratch, STRICT, "findKey -l a\u{a0}\n").contains("a<U+00A0>\n"));
}

#[test]
fn password_in_a_changed_setting_is_masked() {
    let scratch = recorded(STRICT, SCRIPT);
    let setting = "# cluster: user = [{ name = 'Carol', Password = 'hunter2_pwd' }]\n";
    scratch.write("g.txt", setting.to_owned() + &scratch.read("g.txt"));
    let printed = failed(&scratch, STRICT, SCRIPT);
    assert!(printed.contains("'Carol'") && !printed.contains("hunter2"), "{printed}");
}

#[test]
fn changed_options_fail() {
    let scratch = recorded(&["--login"], SCRIPT);
    scratch.write("cluster.toml", "fips_mode = false\n");
    for option in ["--seed=1", "--profile=aws-3", "--fault=sign: down", "--cluster=cluster.toml"] {
        let printed = failed(&scratch, &["--login", option], SCRIPT);
        assert!(printed.contains("FAIL  g.txt: the settings differ\n"), "{printed}");
    }
    assert!(failed(&scratch, &["cloudhsm_mgmt_util"], SCRIPT).contains("another tool"));
    assert!(failed(&scratch, &[], SCRIPT).contains("if you recorded with --login"));
}

#[test]
fn script_that_tests_too_little_fails_against_its_own_recording() {
    for (script, options, reason) in [
        ("", &[][..], "the script has no commands"),
        ("# A note\n\nexit\n", &[], "the script has no commands"),
        ("findKey\nhunter2_pwd\n", &[], "line 2 of the script can't be recorded"),
        ("findKey\n$ cat g.txt\n", &[], "line 2 of the script can't be recorded"),
        ("findKey\ndeleteKey -k 99\n", &[], "line 2 of the script failed (--strict)"),
        ("findKey\n", &["--fault", "sign: down"], "a --fault was never triggered (--strict)"),
    ] {
        let scratch = recorded(&[&["--login"], options].concat(), script);
        let printed = failed(&scratch, &[STRICT, options].concat(), script);
        assert!(printed.ends_with(&format!("FAIL  g.txt: {reason}\n")), "{printed}");
        assert!(!printed.contains("hunter2"), "{printed}");
    }
}

#[test]
fn failure_without_a_difference_is_an_error_in_json() {
    let scratch = recorded(STRICT, SCRIPT);
    let object: Value = serde_json::from_str(&failed(&scratch, &["--output", "json"], "")).unwrap();
    assert_eq!(object["ok"], false);
    assert_eq!(object["errors"], json!([{"line": null, "message": "the script has no commands"}]));
}

#[test]
fn check_changes_no_file() {
    let scratch = recorded(STRICT, SCRIPT);
    let absolute = scratch.path("demo.pem");
    let before = files(&scratch);
    for (name, status) in
        [("demo.pem", 0), ("g.txt", 1), ("../demo.pem", 2), (absolute.to_str().unwrap(), 2)]
    {
        assert_eq!(check(&scratch, STRICT, SCRIPT.replace("demo.pem", name)).status(), status);
        assert_eq!(files(&scratch), before, "{name}");
    }
}

#[test]
fn interrupted_check_fails_and_deletes_its_directory() {
    let scratch = recorded(STRICT, SCRIPT);
    scratch.create_private_dir("temporary");
    let before = files(&scratch);

    let mut command = scratch.command(&["--ephemeral", "--login", "record", "--check", "g.txt"]);
    command.env("TMPDIR", scratch.path("temporary")).stdin(Stdio::piped()).stderr(Stdio::null());
    let mut child = crate::support::with_default_signals(&mut command).spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    input.write_all(SCRIPT.as_bytes()).unwrap();
    while std::fs::read_dir(scratch.path("temporary")).unwrap().next().is_none() {
        assert!(child.try_wait().unwrap().is_none());
        std::thread::yield_now();
    }

    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(1));
    assert_eq!(files(&scratch), before);
}

#[test]
fn misuse_exits_with_2_before_any_command_runs() {
    let scratch = recorded(STRICT, SCRIPT);
    let before = files(&scratch);
    for (arguments, reason) in [
        ("g.txt", "needs --ephemeral"),
        ("--ephemeral --force g.txt", "cannot be used with"),
        ("--ephemeral missing.txt", "no such recording"),
        ("--ephemeral g.txt singlecmd findKey", "needs piped input"),
        ("--ephemeral g.txt script.txt", "from standard input"),
        ("--ephemeral g.txt cloudhsm-cli interactive", "doesn't support cloudhsm-cli"),
    ] {
        let line = format!("--login --strict record --check {arguments}");
        let checked = scratch.run(&line.split(' ').collect::<Vec<_>>(), SCRIPT);
        assert_eq!(checked.status(), 2, "{line}");
        assert!(checked.stderr().contains(reason), "{line}: {}", checked.stderr());
        assert_eq!(files(&scratch), before, "{line}");
    }

    let mut command = scratch.command(&["--ephemeral", "record", "--check", "g.txt"]);
    let mut terminal = crate::support::pty::Pty::spawn(&mut command, None);
    assert_eq!(terminal.expect("needs piped input").wait().code(), Some(2));
}

/// Pairs of a command that writes `out` and one that reads it.
const WRITERS_AND_READERS: [(&str, &str); 5] = [
    ("sign -f m -k @k -m 17 -out out", "verify -f m -s out -k @k -m 17"),
    ("sign -f m -k @k -m 17 -out ./out", "$ cmp m out"),
    ("getCert -s 4 -f out", "$ cmp m ./out"),
    ("getToken -n 5 -k @k -u example_user -f out", "delToken -tf out"),
    ("wrapKey -k private@k -w 4 -m 10 -noheader -iv_file out -out w", "$ cmp m out"),
];

#[test]
fn output_of_another_recording_is_not_an_input() {
    for (writer, reader) in WRITERS_AND_READERS {
        let fault = format!("{}: code 0xbc", writer.split(' ').next().unwrap());
        let options = &["--login", "--fault", &fault];
        let script = format!("genECCKeyPair -i 2 -l k\n{writer}\n{reader}\n");
        let scratch = Scratch::new();
        scratch.write("m", "message");
        record(&scratch, options, &script);

        scratch.write("out", "from a run without the fault");
        let checked = check(&scratch, options, &script);
        assert_eq!((checked.succeeded(), checked.stderr()), ("ok    g.txt\n".into(), "".into()));

        let arguments = [&["--ephemeral", "record", "second.txt"][..], options].concat();
        let warnings = scratch.run(&arguments, &script).stderr();
        let name = if reader.contains("./") { "./out" } else { "out" };
        assert!(warnings.contains(&format!("an old copy of {name},")), "{writer}: {warnings}");
    }
}

#[test]
fn command_that_fails_after_opening_its_output_passes_in_a_subdirectory() {
    let officer = "loginHSM CO admin admin_pwd\ngetToken 3 admin sub/t\n";
    for (options, script) in [
        (&["--login"], "genECCKeyPair -i 2 -l k\ngetToken -n 5 -k 7 -u example_user -f sub/t\n"),
        (&["cloudhsm_mgmt_util"], officer),
    ] {
        // Without the directory, with an empty one, and with an old output in it.
        for prepare in ["true", "mkdir sub", "mkdir sub && echo old > sub/t"] {
            let scratch = Scratch::new();
            assert!(scratch.shell(prepare).status.success());
            record(&scratch, options, script);
            assert_eq!(scratch.read("g.txt").contains("# copy: sub/\n"), prepare != "true");

            assert!(scratch.shell("rm -rf sub").status.success());
            check(&scratch, options, script).succeeded();
            scratch.run(&["replay", "g.txt"], "").succeeded();
        }
    }
}

#[test]
fn outage_satisfies_strict_once_it_has_begun() {
    for (fault, has_begun) in [
        ("node 1 up_after 900", true),
        ("node 1 down up_after 900", true),
        ("node 1 down_after 0 up_after 900", true),
        ("node 1 down_after 900", false),
        ("node 1 down_after 900 up_after 1000", false),
    ] {
        let options = &[STRICT, &["--fault", fault]].concat();
        let scratch = recorded(options, SCRIPT);
        if has_begun {
            let checked = check(&scratch, options, SCRIPT);
            assert_eq!((checked.status(), checked.stderr().as_str()), (0, ""), "{fault}");
        } else {
            assert!(failed(&scratch, options, SCRIPT).contains("never triggered"), "{fault}");
        }

        let replayed = scratch.run(&["replay", "--deny-warnings", "g.txt"], "");
        let warning =
            if has_begun { "the outage began, but didn't end" } else { "never triggered" };
        assert!(replayed.status() == 1 && replayed.stderr().contains(warning), "{fault}");
    }
}

#[test]
fn recording_again_is_not_suggested_if_it_would_drop_an_option() {
    let options = ["--login", "--fault=findKey: code 0xbc", "--seed=1", "--profile=aws-3"];
    let scratch = recorded(&options, "findKey\n");
    for dropped in options {
        let rest: Vec<_> = options.into_iter().filter(|option| *option != dropped).collect();
        assert!(!failed(&scratch, &rest, "findKey -l a\n").contains("--force"), "{dropped}");
    }
    assert!(failed(&scratch, &options, "findKey -l a\n").ends_with(RECORD_AGAIN));
}
