//! `kmu replay` as a test runner: directories, summaries, reports, and its temporary files.

use std::os::unix::process::ExitStatusExt;
use std::process::Stdio;

use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use super::{SESSION, record};
use crate::support::{Finished, LOGIN, Scratch};

/// Creates a directory `golden` with a passing recording, a failing one, and some other files.
fn suite() -> Scratch {
    let scratch = Scratch::new();
    std::fs::create_dir_all(scratch.path("golden/a")).unwrap();
    scratch.write("golden/a/it's.txt", SESSION.replace("violates", "breaks"));
    scratch.write("golden/b.txt", format!("# copy: a/message.txt\n{SESSION}"));
    scratch.write("golden/a/message.txt", "a message");
    scratch.write("golden/README.md", "Golden tests");
    std::os::unix::fs::symlink("..", scratch.path("golden/a/loop")).unwrap();
    scratch
}

/// The summary includes the `--bless` command that accepts the new output.
#[test]
fn replaying_a_directory_ends_with_a_summary() {
    let scratch = suite();
    let bless = r"kmu replay --bless --allow-shell 'golden/a/it'\''s.txt'";
    let failure = "FAIL  golden/a/it's.txt: 1 command differs\n";
    let summary = format!(
        "1 same, 1 different, 0 not replayed\nFailed:\n  golden/a/it's.txt\n\
         To accept the new output: {bless}\n"
    );
    for (options, passed) in [(&[][..], "ok    golden/b.txt\n"), (&["-q"], "")] {
        let run = scratch.run(&[&["replay", "--allow-shell", "golden"], options].concat(), "");
        assert_eq!(run.status(), 1);
        assert!(run.stdout().ends_with(&format!("{failure}{passed}{summary}")), "{}", run.stdout());
    }
    let blessed = scratch
        .shell(&format!("{} golden/b.txt", bless.replacen("kmu", env!("CARGO_BIN_EXE_kmu"), 1)));
    let expected = "new   golden/a/it's.txt: 1 command differs\nok    golden/b.txt\n\
                    1 same, 0 different, 0 not replayed, 1 rewritten\n";
    let printed = Finished(blessed).succeeded();
    assert!(printed.starts_with("--- golden/a/") && printed.ends_with(expected), "{printed}");
    assert_eq!(scratch.run(&["replay", "--quiet", "golden"], "").succeeded(), "");
}

#[test]
fn replaying_a_directory_fails_if_it_is_empty_or_a_file_is_not_a_recording() {
    let scratch = suite();
    std::fs::create_dir(scratch.path("empty")).unwrap();
    scratch.write("golden/notes.txt", "# copy: notes.txt\nnotes");
    for (path, reason) in [
        ("golden", "golden/notes.txt, line 1: this isn't a recording"),
        ("empty", "empty: no recordings"),
    ] {
        let run = scratch.run(&["replay", path], "");
        assert_eq!(run.status(), 2);
        assert!(run.stderr().contains(reason), "{}", run.stderr());
    }
}

/// Spaces and tabs are made visible if the lines differ only in whitespace.
#[test]
fn diff_is_colored_only_on_a_terminal() {
    let scratch = Scratch::new();
    scratch.write("s.txt", SESSION.replace("        Error Code", "\tError Code"));
    let printed = scratch.run(&["replay", "s.txt"], "").stdout();
    assert!(
        printed.contains("- →Error·Code·b3") && printed.contains("+ ········Error·Code"),
        "{printed}"
    );
    assert!(!printed.contains('\x1b'));
    scratch.write("s.txt", SESSION.replace("violates", "breaks"));
    for (no_color, red_lines) in [("", 2), ("1", 0)] {
        let mut command = scratch.command(&["replay", "s.txt"]);
        let command = command.env("TERM", "xterm").env("NO_COLOR", no_color);
        let mut terminal = crate::support::pty::Pty::spawn(command, None);
        assert_eq!(terminal.wait().code(), Some(1));
        let red = terminal.red_lines();
        let starts = ["3 -", "FAIL  s.txt"];
        assert_eq!(
            red.iter().filter(|line| starts.iter().any(|it| line.starts_with(it))).count(),
            red_lines
        );
        assert!(!terminal.output().contains('·'));
    }
}

#[test]
fn labels_are_escaped_in_every_report_format() {
    let scratch = Scratch::new();
    let label = "::error::<a>&\"100%\"]]>##[group]";
    let recording = record(
        &scratch,
        &[],
        &format!("genSymKey -t 31 -s 32 -l {label}\ngetAttribute -o 6 -a 3 -out f"),
    );
    scratch.write("a,b.txt", recording.replace(&format!("LABEL\n{label}"), "LABEL\nother"));
    let line = recording.lines().position(|line| line == "$ cat f").unwrap() + 1;
    let run = |options: &[&str]| {
        let mut command =
            scratch.command(&[&["replay", "s.txt", "a,b.txt", "missing.txt"], options].concat());
        Finished(command.env("GITHUB_ACTIONS", "true").output().unwrap())
    };

    let json = run(&["--output", "json", "--junit", "report.xml"]);
    assert_eq!(json.status(), 2);
    let objects: Vec<Value> =
        json.stdout().lines().map(|it| serde_json::from_str(it).unwrap()).collect();
    assert_eq!(
        objects.iter().map(|it| &it["status"]).collect::<Vec<_>>(),
        ["same", "different", "error"]
    );
    let difference =
        json!({ "line": line, "input": "$ cat f", "expected": ["other"], "actual": [label] });
    assert_eq!(objects[1]["differences"], json!([difference]));
    assert!(
        !json.stdout().contains("##[")
            && json.stderr().contains("::error file=missing.txt,line=1::")
    );

    let report = scratch.read("report.xml");
    assert!(report.contains(r#"tests="3" failures="1" errors="1""#), "{report}");
    assert_eq!(report.matches("<testcase ").count(), 3);
    assert!(
        report.contains("::error::&lt;a&gt;&amp;&quot;100%&quot;]]&gt;") && !report.contains("<a>")
    );

    // Collect the lines that GitHub would read as workflow commands.
    let printed = run(&["--verbose"]).stdout();
    let (mut commands, mut resume) = (Vec::new(), None);
    for line in printed.lines() {
        match (&resume, line.strip_prefix("::stop-commands::")) {
            (Some(end), _) if line == end => resume = None,
            (None, Some(token)) => resume = Some(format!("::{token}::")),
            (None, None) if line.trim_start().starts_with("::") || line.contains("##[") => {
                commands.push(line)
            }
            _ => {}
        }
    }
    assert_eq!(commands.len(), 2, "{printed}");
    assert!(commands[0].starts_with(&format!("::error file=a%2Cb.txt,line={line}::")), "{printed}");
    assert!(commands[0].contains("%0A") && commands[0].contains("100%25"), "{printed}");
}

#[test]
fn replay_removes_its_temporary_directory_when_stopped_by_a_signal() {
    let scratch = Scratch::new();
    let recording = format!(
        "# kmu: --clock system\n# fault: findKey: delay 600000\n# before: {LOGIN}\n\
         # before: genSymKey -t 31 -s 32 -l x\n# before: exSymKey -k 6 -w 4 -out key\nCommand: findKey\n"
    );
    scratch.write("s.txt", recording);
    std::fs::create_dir(scratch.path("tmp")).unwrap();
    let entries =
        |name: &str| std::fs::read_dir(scratch.path(name)).unwrap().map(|it| it.unwrap().path());
    for signal in [Signal::TERM, Signal::USR1] {
        let mut command = scratch.command(&["replay", "s.txt"]);
        let mut child =
            command.env("TMPDIR", scratch.path("tmp")).stdout(Stdio::null()).spawn().unwrap();
        while !entries("tmp").any(|directory| directory.join("key").exists()) {
            assert_eq!(child.try_wait().unwrap(), None);
            std::thread::sleep(std::time::Duration::from_millis(10));
        }
        assert_eq!(entries("").count(), 2);
        kill_process(Pid::from_child(&child), signal).unwrap();
        assert_eq!(child.wait().unwrap().signal(), Some(signal.as_raw()));
        assert_eq!(entries("tmp").count(), 0);
    }
    scratch.write("s.txt", SESSION);
    let mut without = scratch.command(&["replay", "s.txt"]);
    Finished(without.env("TMPDIR", scratch.path("missing")).output().unwrap()).succeeded();
    assert_eq!(entries("").count(), 2);
}

#[test]
fn documented_example_replays_with_the_expected_output() {
    let example = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/examples/genECCKeyPair.txt");
    let printed = Scratch::new().run(&["replay", "--verbose", example], "").succeeded();
    for part in [
        "Command:  genECCKeyPair -i 12 -l ecc12\n\n        Cfm3GenerateKeyPair returned: 0x00",
        "public key handle: 262179    private key handle: 262177\n",
        "\n$ cat attr_262177\n\nOBJ_ATTR_CLASS\n0x03\n",
        "OBJ_ATTR_LABEL\necc12\n",
        "Command:  genECCKeyPair -i 1 -l ecc1\n\n        Cfm3GenerateKeyPair returned: 0xb3",
    ] {
        assert!(printed.contains(part), "{part}: {printed}");
    }
    assert!(printed.ends_with(&format!("\n\nok    {example}\n")), "{printed}");
}

#[test]
fn main_help_includes_the_session_options_for_recording_and_replaying() {
    let scratch = Scratch::new();
    let all = scratch.run(&["--help"], "").succeeded();
    for (command, expected) in [("record", "--ephemeral"), ("replay", "--allow-shell")] {
        let help = scratch.run(&[command, "--help"], "").succeeded();
        let (_, listed) = help.split_once("Session options:").unwrap();
        let options: Vec<_> =
            listed.lines().filter_map(|it| it.strip_prefix("      ")?.split(' ').next()).collect();
        assert!(options.contains(&expected), "{help}");
        assert!(options.iter().all(|option| all.contains(option)), "{options:?}");
    }
}

/// Covers an empty recording, a newly failing command, and misused `--fault` or `--faults` options.
#[test]
fn replay_warns_about_likely_mistakes() {
    let scratch = Scratch::new();
    let warnings = |line: &str| {
        let finished = scratch.run(&line.split(',').collect::<Vec<_>>(), "");
        finished.succeeded();
        finished.stderr()
    };
    warnings("--ephemeral,record,empty.txt");
    assert!(warnings("replay,empty.txt").contains("has no commands"));

    let record = ["--ephemeral", "--login", "record", "good.txt"];
    scratch.run(&record, "genECCKeyPair -i 2 -l x\n").succeeded();
    scratch.write("typo.txt", scratch.read("good.txt").replace("genECCKeyPair", "genECCKeypair"));
    assert!(warnings("replay,--bless,typo.txt").contains("this command fails"));
    assert_eq!(warnings("replay,--bless,good.txt"), "");
    assert!(warnings("replay,--fault,sign: down,good.txt").contains("--fault \"sign: down\""));
    assert!(warnings("replay,--faults,none,good.txt").contains("none does not exist"));
    assert!(warnings("replay,--bless,--fault,node 1 down,good.txt").contains("`# fault:`"));
}

#[test]
fn replay_warns_if_it_cannot_delete_its_temporary_directory() {
    let scratch = Scratch::new();
    // This fake `openssl` replaces the replay's working directory with a regular file. That makes
    // removing the directory fail, even when the test runs as root.
    let script = "#!/bin/sh\nd=$(pwd); cd ..; /bin/mv \"$d\" moved; : > \"$d\"\n";
    scratch.write_script("openssl", script);
    scratch.write("s.txt", "Command:  exit\n$ openssl version\n");
    let mut command = scratch.command(&["replay", "--allow-shell", "s.txt"]);
    command.env("TMPDIR", scratch.path("")).env("PATH", scratch.path(""));
    let errors = String::from_utf8(command.output().unwrap().stderr).unwrap();
    assert!(errors.contains("can't delete") && errors.contains(".kmu-replay-"), "{errors}");
}
