//! The JUnit report and GitHub annotations of `kmu replay`, as CI systems read them.

use std::os::unix::fs::symlink;

use super::SESSION;
use crate::support::{Finished, Scratch, kmu};

/// Returns a recording with wrong expected output for the commands on lines 2, 6 and 10.
fn mismatched_recording() -> String {
    let command = SESSION.replace("violates", "breaks").replace("Command:  exit\n", "");
    format!("## A comment\n{}Command:  exit\n", command.repeat(3))
}

/// Runs kmu as a GitHub Actions step whose workspace is the scratch directory.
fn step(scratch: &Scratch, directory: &str, arguments: &[&str]) -> Finished {
    let mut command = scratch.command(arguments);
    command.env("GITHUB_ACTIONS", "true").env("GITHUB_WORKSPACE", scratch.path(""));
    Finished(command.current_dir(scratch.path(directory)).output().unwrap())
}

/// Returns the workflow commands that GitHub's runner would parse from `stream`, without their
/// messages.
fn workflow_commands(stream: &str) -> Vec<&str> {
    let (mut commands, mut resume) = (Vec::new(), None);
    for line in stream.lines() {
        match (&resume, line.trim_start().strip_prefix("::")) {
            (Some(token), Some(rest)) if rest.strip_suffix("::") == Some(*token) => resume = None,
            (Some(_), _) => {}
            (None, Some(rest)) => match rest.strip_prefix("stop-commands::") {
                Some(token) => resume = Some(token),
                None => commands.extend(rest.split("::").next()),
            },
            (None, None) => commands.extend(line.find("##[").map(|start| &line[start..])),
        }
    }
    commands
}

/// Runs kmu under `sh` after the shell commands in `setup`.
fn run_after(scratch: &Scratch, setup: &str, arguments: &str) -> Finished {
    Finished(scratch.shell(&format!("{setup}; '{}' {arguments}", kmu().display())))
}

#[test]
fn annotations_name_files_relative_to_the_workspace() {
    let scratch = Scratch::new();
    std::fs::create_dir_all(scratch.path("service/golden")).unwrap();
    symlink("service/golden", scratch.path("link")).unwrap();
    let absolute = scratch.write("service/golden/keys.txt", SESSION.replace("violates", "breaks"));
    for (directory, path) in [
        ("", "service"),
        ("", "link"),
        ("service", "./golden"),
        ("service/golden", "../golden/keys.txt"),
        ("service", absolute.to_str().unwrap()),
    ] {
        let printed = step(&scratch, directory, &["replay", path]).stdout();
        assert_eq!(workflow_commands(&printed), ["error file=service/golden/keys.txt,line=1"]);
    }
}

#[test]
fn first_problem_in_every_file_is_reported_to_github_before_the_others() {
    let scratch = Scratch::new();
    scratch.write("a.txt", mismatched_recording());
    scratch.write("b.txt", format!("# fault: sign: down\n# fault: findKey: down\n{SESSION}"));
    scratch.write("c.txt", "notes");
    for (option, level) in [("--quiet", "warning"), ("--deny-warnings", "error")] {
        let printed = step(&scratch, "", &["replay", option, "."]).stdout();
        let expected = [
            "error file=a.txt,line=2",
            &format!("{level} file=b.txt,line=1"),
            "error file=c.txt,line=1",
            "error file=a.txt,line=6",
            "error file=a.txt,line=10",
            &format!("{level} file=b.txt,line=2"),
        ];
        assert_eq!(workflow_commands(&printed), expected);
    }
}

#[test]
fn recordings_and_arguments_cannot_inject_github_actions_commands() {
    let scratch = Scratch::new();
    scratch.write("copy.txt", format!("# copy: ##[warning]forged\n{SESSION}"));
    scratch.write("output.txt", SESSION.replace("violates", "##[warning]forged"));
    scratch.write("##[warning]forged.xml", "not a report");
    for arguments in [
        &["copy.txt", "output.txt", "--junit", "/dev/stdout"][..],
        &["::warning::forged", "##[warning]forged"],
        &["copy.txt", "--junit", "##[warning]forged.xml"],
        &["copy.txt", "--faults", "x: \n::warning::forged"],
        &["copy.txt", "--##[warning]forged"],
    ] {
        for format in ["text", "json"] {
            let run = step(&scratch, "", &[&["replay", "--output", format], arguments].concat());
            assert!(run.stderr().contains("forged"), "{arguments:?}: {}", run.stderr());
            // kmu must not guard stderr with `::stop-commands::`, because GitHub Actions could then
            // also ignore the error annotations on stdout.
            assert!(!run.stderr().contains("::stop-commands::"));
            for stream in [run.stdout(), run.stderr()] {
                let is_ours = |command: &&str| command.starts_with("error file=");
                assert!(workflow_commands(&stream).iter().all(is_ours), "{stream}");
            }
        }
    }
}

/// The report's directory is created if it is missing.
#[test]
fn junit_report_gives_the_line_of_the_first_problem_in_each_file() {
    let scratch = Scratch::new();
    scratch.write("different.txt", mismatched_recording());
    scratch.write("error.txt", format!("\n\n# faults: x\n{SESSION}"));
    scratch.write("warning.txt", format!("\n\n\n# fault: sign: down\n{SESSION}"));
    assert_eq!(scratch.run(&["replay", "--junit", "reports/new/kmu.xml", "."], "").status(), 2);
    let report = scratch.read("reports/new/kmu.xml");
    for (name, line) in [("different", 2), ("error", 3), ("warning", 4)] {
        assert!(report.contains(&format!(r#"file="./{name}.txt" line="{line}""#)), "{report}");
    }
    assert!(report.contains("<system-err>warning: line 4: the fault &quot;sign: down&quot;"));
}

#[test]
fn junit_option_refuses_to_overwrite_a_nonempty_file_that_is_not_a_report() {
    let scratch = Scratch::new();
    let outdated = SESSION.replace("violates", "breaks");
    scratch.write("s.txt", &outdated);
    symlink("target", scratch.path("link")).unwrap();
    let run = |file| scratch.run(&["replay", "--bless", "--junit", file, "s.txt"], "");
    for content in [
        SESSION,
        &format!("# faults: node 1 down\n{SESSION}"),
        "\n",
        "<?xml version=\"1.0\"?>\n<project><testsuites/></project>",
        "<testsuites-notes/>",
    ] {
        scratch.write("target", content);
        for refused in [run("target"), run("link")] {
            assert_eq!(refused.status(), 2);
            assert!(refused.stderr().contains("isn't a JUnit report"), "{}", refused.stderr());
        }
        assert_eq!(scratch.read("target"), content);
    }
    assert_eq!((run(".").status(), run("s.txt/report.xml").status()), (2, 2));
    assert_eq!(scratch.read("s.txt"), outdated);
    for content in ["", "<?xml version=\"1.0\"?><testsuites>", "<testsuite name=\"other\"/>"] {
        scratch.write("target", content);
        run("link").succeeded();
        assert!(scratch.read("target").contains(r#"tests="1" failures="0" errors="0""#));
    }
}

#[test]
fn junit_report_can_be_appended_to_stdout_or_saved_in_the_directory_being_replayed() {
    let scratch = Scratch::new();
    scratch.write("s.txt", SESSION);
    run_after(&scratch, "echo earlier > log", "replay -q --junit /dev/stdout s.txt >> log")
        .succeeded();
    let log = scratch.read("log");
    assert!(log.starts_with("earlier\n<?xml") && log.matches("<?xml").count() == 1, "{log}");
    assert_eq!(
        scratch.run(&["replay", "--junit", "report.txt", "."], "").succeeded(),
        "ok    ./s.txt\n"
    );
}

#[test]
fn failed_run_never_leaves_a_stale_report() {
    let scratch = Scratch::new();
    scratch.write("s.txt", SESSION);
    for (setup, options, status) in [
        (":", "--strict --faults missing", 255),
        (":", "--login", 2),
        ("ulimit -f 0", "", 2),
        (":", "> /dev/full", 1),
    ] {
        if options.contains("/dev/full") && cfg!(not(target_os = "linux")) {
            continue;
        }
        scratch.run(&["replay", "--junit", "report.xml", "s.txt"], "").succeeded();
        let run = run_after(&scratch, setup, &format!("replay --junit report.xml s.txt {options}"));
        assert_eq!(run.status(), status, "{options}: {}", run.stderr());
        if let Ok(report) = std::fs::read_to_string(scratch.path("report.xml")) {
            assert!(report.contains("kmu replay didn't finish"), "{options}: {report}");
        }
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs ulimit -v")]
fn replay_copies_a_huge_input_file_without_loading_it_into_memory() {
    let scratch = Scratch::new();
    scratch.write("s.txt", format!("# copy: big\n{SESSION}"));
    std::fs::File::create(scratch.path("big")).unwrap().set_len(4 << 30).unwrap();
    // Loading the 4 GiB file would exceed the memory limit (`-v`). The replay must copy it in
    // pieces instead, and fail with "File too large" when it reaches the file size limit (`-f`).
    let run = run_after(&scratch, "ulimit -v 600000; ulimit -f 1000", "replay s.txt");
    assert_eq!(run.status(), 2);
    assert!(run.stderr().contains("(TMPDIR): File too large"), "{}", run.stderr());
}
