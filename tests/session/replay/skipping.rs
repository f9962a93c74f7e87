//! Tests that `kmu replay` reports what it didn't run. Its reports must name each recording that
//! was skipped and each injected fault that was never triggered.

use std::collections::BTreeMap;
use std::os::unix::fs::symlink;

use serde_json::Value;

use super::SESSION;
use crate::support::rng::{Rng, env_or, repetitions};
use crate::support::{Finished, Scratch};

const TRIGGERED: &str = "listUsers: down";
const UNTRIGGERED: [&str; 3] = ["sign: down", "findKey: code 0xbc", "listUsers: down user nobody"];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Content {
    Passing,
    Differing,
    /// A recording that can't be replayed.
    Damaged,
    /// A file that isn't a recording: ordinary text, binary data or a dangling symlink.
    Other,
}

#[derive(Debug)]
struct GeneratedFile {
    /// The path relative to the `golden` directory.
    name: String,
    content: Content,
    /// The index of another `GeneratedFile` that this recording names as an input file, in a
    /// `# copy:` line.
    input: Option<usize>,
    has_unused_fault: bool,
}

impl GeneratedFile {
    fn generate(rng: &mut Rng, index: usize, count: usize) -> Self {
        let directory = rng.pick(&["", "", "", "sub/", ".history/"]);
        let prefix = rng.pick(&["", "", "", ".", ".#", "._"]);
        let suffix = rng.pick(&["txt", "txt", "txt", "TXT", "Txt"]);
        let name = format!("{directory}{prefix}file{index}.{suffix}");
        use Content::{Damaged, Differing, Other, Passing};
        let content = *rng.pick(&[Passing, Passing, Passing, Differing, Damaged, Other, Other]);
        let runs = matches!(content, Passing | Differing);
        let other = rng.below(count as u64) as usize;
        let input = (runs && other != index && rng.one_in(3)).then_some(other);
        Self { name, content, input, has_unused_fault: runs && rng.one_in(4) }
    }

    fn write(&self, files: &[Self], is_input: bool, rng: &mut Rng, scratch: &Scratch) {
        let path = format!("golden/{}", self.name);
        let mut settings = String::new();
        settings.extend(self.input.map(|input| format!("# copy: {}\n", files[input].name)));
        if self.has_unused_fault {
            settings += &format!("# fault: {}\n", rng.pick(&UNTRIGGERED));
        }
        let bytes: Vec<u8> = match (self.content, rng.below(3)) {
            (Content::Passing, 0) => {
                let text = format!("\u{feff}{settings}{SESSION}");
                text.encode_utf16().flat_map(u16::to_le_bytes).collect()
            }
            (Content::Passing, _) => (settings + SESSION).into(),
            (Content::Differing, _) => (settings + &SESSION.replace("violates", "breaks")).into(),
            (Content::Damaged, 0) => format!("# faults: node 1 down\n{SESSION}").into(),
            (Content::Damaged, 1) => [SESSION.as_bytes(), b"\xff\n"].concat(),
            (Content::Damaged, _) => format!("\x1b[0m\n{SESSION}").into(),
            (Content::Other, 0) if !is_input => {
                return symlink("someone@laptop.1234", scratch.path(&path)).unwrap();
            }
            // This text starts like a recording with an input file, but has no commands. The replay
            // must not treat `files[0]` as an input because of it.
            (Content::Other, 1) => format!("# copy: {}\nnotes\n", files[0].name).into(),
            (Content::Other, _) => b"\0\x05\x16\x07\0\x02\0\0Mac OS X        ".into(),
        };
        scratch.write(&path, bytes);
    }

    /// Returns the status and number of warnings that `kmu replay` must report for this file, or
    /// `None` if the report must leave it out.
    fn expected(&self, is_input: bool) -> Option<(&'static str, usize)> {
        let name = self.name.rsplit('/').next().unwrap();
        let warnings = usize::from(self.has_unused_fault);
        match self.content {
            Content::Other if is_input || name.starts_with('.') || !name.ends_with("txt") => None,
            _ if is_input => Some(("skipped", 1)),
            Content::Passing => Some(("same", warnings)),
            Content::Differing => Some(("different", warnings)),
            Content::Damaged | Content::Other => Some(("error", 0)),
        }
    }
}

#[test]
fn replay_reports_the_status_and_warnings_of_each_randomly_generated_recording() {
    let first_seed = env_or("REPLAY_SEED", 1);
    let mut seen = BTreeMap::<_, usize>::new();
    for seed in first_seed..first_seed + repetitions(60) {
        let (rng, scratch) = (&mut Rng::new(seed), Scratch::new());
        let count = 1 + rng.below(5) as usize;
        let files: Vec<_> = (0..count).map(|it| GeneratedFile::generate(rng, it, count)).collect();
        for directory in ["golden/sub", "golden/.history"] {
            std::fs::create_dir_all(scratch.path(directory)).unwrap();
        }
        let mut expected = BTreeMap::new();
        for (index, file) in files.iter().enumerate() {
            let is_input = files.iter().any(|reader| reader.input == Some(index));
            file.write(&files, is_input, rng, &scratch);
            let name = format!("golden/{}", file.name);
            expected.extend(file.expected(is_input).map(|expected| (name, expected)));
        }
        if expected.values().all(|(status, _)| *status == "skipped") {
            expected.insert(String::from("golden"), ("error", 0));
        }
        let denies = rng.one_in(2);
        let context = format!("seed {seed}, denies {denies}: {files:#?}");
        let mut arguments = vec!["replay", "--files", "golden", "--junit", "report.xml", "golden"];
        arguments.extend(denies.then_some("--deny-warnings"));
        let text = scratch.run(&arguments, "");
        let json = scratch.run(&[&arguments[..], &["--output", "json"]].concat(), "");

        let objects = objects(&json);
        let reported = objects.iter().map(|object| {
            let warnings = object["warnings"].as_array().unwrap().len();
            let status = object["status"].as_str().unwrap();
            (object["file"].as_str().unwrap().to_owned(), (status, warnings))
        });
        assert_eq!(reported.collect::<BTreeMap<_, _>>(), expected, "{context}");

        let report = scratch.read("report.xml");
        let mut worst = 0;
        for (name, (status, warnings)) in &expected {
            let exit_status = match *status {
                "error" => 2,
                status => i32::from(status == "different" || denies && *warnings > 0),
            };
            worst = worst.max(exit_status);
            let object = objects.iter().find(|object| object["file"] == name.as_str()).unwrap();
            assert_eq!(object["ok"], exit_status == 0, "{name}, {context}");
            let mut cases = report.split("<testcase ");
            let case = cases.find(|case| case.contains(&format!(" name=\"{name}\""))).unwrap();
            assert_eq!(case.contains("<failure "), exit_status == 1, "{case}, {context}");
            assert_eq!(case.contains("<error "), exit_status == 2, "{case}, {context}");
            assert_eq!(case.contains("<system-err>"), *warnings > 0, "{case}, {context}");
            assert!(text.stdout().contains(name), "{name}, {context}");
            assert!(*warnings == 0 || text.stderr().contains(&format!("kmu: {name}")), "{context}");
            *seen.entry((*status, exit_status)).or_default() += 1;
        }
        assert_eq!((text.status(), json.status()), (worst, worst), "{context}");
    }
    assert_eq!(seen.len(), 6, "the generator missed an outcome: {seen:?}");
}

fn objects(run: &Finished) -> Vec<Value> {
    run.stdout().lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Records a session that triggers the fault in [`TRIGGERED`]. Returns the recording with its
/// `# fault:` line removed.
fn session_with_fault(scratch: &Scratch) -> String {
    let arguments = ["--ephemeral", "--fault", TRIGGERED, "record", "recorded"];
    scratch.run(&arguments, "listUsers\n").succeeded();
    scratch.read("recorded").replace(&format!("# fault: {TRIGGERED}\n"), "")
}

#[test]
fn replay_in_strict_mode_fails_if_no_recording_triggers_a_requested_fault() {
    let scratch = Scratch::new();
    scratch.write("with.txt", session_with_fault(&scratch));
    scratch.write("without.txt", SESSION);
    let run = |arguments: &[&str]| {
        let options = ["replay", "--junit", "report.xml", "--fault", TRIGGERED];
        scratch.run(&[&options, arguments].concat(), "")
    };
    run(&["without.txt"]).succeeded();
    run(&["--strict", "without.txt", "with.txt"]).succeeded();
    run(&["--strict", "with.txt", "without.txt"]).succeeded();

    let failed = run(&["--strict", "--fault", "sign: down", "with.txt"]);
    assert_eq!(failed.status(), 1);
    assert_eq!(
        failed.stderr(),
        "kmu: with.txt: --fault \"sign: down\" was never triggered\n\
         kmu: no recording triggered --fault \"sign: down\" (--strict)\n"
    );
    assert!(scratch.read("report.xml").contains(r#"tests="2" failures="1" errors="0""#));
}

#[test]
fn untriggered_fault_in_a_recording_is_reported_with_its_line_number() {
    let scratch = Scratch::new();
    let session = session_with_fault(&scratch);
    let settings = format!("# fault: sign: down\n# fault: {TRIGGERED}\n");
    scratch.write("s.txt", format!("{settings}{session}"));
    let warning = |line: usize, fault: &str| {
        format!(
            "kmu: s.txt, line {line}: the fault {fault:?} was never triggered; correct it or \
             remove it\n"
        )
    };
    let run = scratch.run(&["replay", "--strict", "s.txt"], "");
    assert_eq!((run.succeeded(), run.stderr()), ("ok    s.txt\n".into(), warning(1, "sign: down")));

    // `--fault` takes precedence, so the identical fault in the recording is never triggered.
    let run = scratch.run(&["replay", "--strict", "--fault", TRIGGERED, "s.txt"], "");
    run.succeeded();
    assert_eq!(run.stderr(), warning(1, "sign: down") + &warning(2, TRIGGERED));

    let run = scratch.run(&["replay", "--quiet", "--deny-warnings", "s.txt"], "");
    assert_eq!(run.status(), 1);
    assert_eq!(run.stdout(), "FAIL  s.txt: 1 warning (--deny-warnings)\n");
}

#[test]
fn recordings_with_warnings_are_not_updated_if_warnings_are_denied() {
    let scratch = Scratch::new();
    let outdated = SESSION.replace("violates", "breaks");
    let kept = [
        ("fault.txt", format!("# fault: sign: down\n{outdated}")),
        ("newly-failing.txt", String::from("Command:  findKey\n\nCommand:  exit\n")),
    ];
    scratch.write("clean.txt", &outdated);
    for (name, text) in &kept {
        scratch.write(name, text);
    }
    let run = scratch.run(&["replay", "--bless", "--deny-warnings", "."], "");
    assert_eq!(run.status(), 1);
    assert_eq!(scratch.read("clean.txt"), SESSION);
    for (name, text) in &kept {
        assert_eq!(scratch.read(name), *text);
    }
    let advice = "despite the warnings: kmu replay --bless ./fault.txt ./newly-failing.txt\n";
    assert!(run.stdout().ends_with(advice), "{}", run.stdout());
}

#[test]
fn recording_used_as_an_input_file_is_skipped_unless_named_on_the_command_line() {
    let scratch = Scratch::new();
    scratch.write("a.txt", format!("# copy: b.txt\n{SESSION}"));
    scratch.write("b.txt", SESSION.replace("violates", "breaks"));
    let run = scratch.run(&["replay", "."], "");
    assert_eq!(
        run.succeeded(),
        "ok    ./a.txt\nskip  ./b.txt\n1 same, 0 different, 0 not replayed, 1 skipped\n"
    );
    assert!(run.stderr().contains("./b.txt: skipped, because ./a.txt reads it as an input file"));
    assert_eq!(scratch.run(&["replay", "a.txt", "b.txt"], "").status(), 1);
}

#[test]
fn untriggered_timer_or_fault_in_a_cluster_file_is_reported() {
    let scratch = Scratch::new();
    for (setting, warning) in [
        ("fault: node 1 down_after 1000", "the fault \"node 1 down_after 1000\""),
        ("cluster: faults = ['sign: down']", "the cluster file's fault for sign"),
        ("cluster: node = [{ id = 0, down_after = 9 }]", "the cluster file's change of node 0"),
    ] {
        let (status, _, errors) = super::replayed(&scratch, format!("# {setting}\n{SESSION}"));
        assert!(status == 0 && errors.contains(&format!("line 1: {warning}")), "{errors}");
    }
    let faults = ["--fault", "node 1 down_after 1000", "--fault", "findKey: delay 2000"];
    let recording = super::record(&scratch, &faults, "findKey");
    assert_eq!(super::replayed(&scratch, recording), (0, "ok    s.txt\n".into(), String::new()));
}

#[test]
fn record_warns_about_what_no_replay_would_run() {
    let scratch = Scratch::new();
    for (name, script, warning) in [
        ("a.txt", "listUsers\nexit\n\nlistUsers", Some("the rest wasn't run or recorded")),
        ("b.golden", "listUsers\n", Some("doesn't end in .txt")),
        ("c.TXT", "listUsers\nexit\n\n# The end\n", None),
        ("d.txt", "listUsers\n$ openssl version\n", Some("in a recording; add it there")),
        ("e.txt", "listUsers\nshell ls\n", Some("works only in a script file")),
    ] {
        let script = std::fs::File::open(scratch.write("script", script)).unwrap();
        let mut command = scratch.command(&["--ephemeral", "record", name]);
        let errors = Finished(command.stdin(script).output().unwrap()).stderr();
        assert!(warning.map_or(errors.is_empty(), |it| errors.contains(it)), "{name}: {errors}");
    }
}
