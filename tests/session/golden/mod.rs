//! `kmu test` passes only if each command succeeds or fails as its script says, and the transcript
//! equals the golden file.

mod deny_warnings;
mod files;
mod hints;
mod properties;
mod reports;
mod scripts;

use std::collections::BTreeMap;
use std::path::PathBuf;

use kmu::tools::key_mgmt_util::commands;

use crate::support::Scratch;

const FIRST_LINE: &str = "# Written by kmu test --bless. Don't edit.";

/// Two lines that log in and generate the pair `root`, with the handles 6 and 7.
const ROOT: &str = "# kmu: --login\ngenECCKeyPair -i 2 -l root -nex\n";

/// A directory with `script` as `tests/a.kmu`, and the input file `tests/message`.
fn suite(script: impl AsRef<[u8]>) -> Scratch {
    let scratch = Scratch::new();
    scratch.create_private_dir("tests");
    scratch.write("tests/a.kmu", script);
    scratch.write("tests/message", "hello\n");
    scratch
}

/// Runs `kmu test`, and returns its exit status, and standard error followed by standard output.
fn test(scratch: &Scratch, arguments: &[&str]) -> (i32, String) {
    let finished = scratch.run(&[&["test"], arguments].concat(), "");
    (finished.status(), finished.stderr() + &finished.stdout())
}

/// Blesses the suite, checks that it then passes silently, and returns `tests/a.golden`.
#[track_caller]
fn bless(scratch: &Scratch) -> String {
    scratch.run(&["test", "--bless"], "").succeeded();
    assert_eq!(test(scratch, &["--quiet"]), (0, String::new()));
    scratch.read("tests/a.golden")
}

/// Checks that the suite neither passes nor can be blessed, and gets no advice that wouldn't help.
#[track_caller]
fn assert_rejected(scratch: &Scratch, status: i32, message: &str) {
    let before = snapshot(scratch);
    for options in [&[][..], &["--bless"]] {
        let (actual, printed) = test(scratch, options);
        assert!(actual == status && printed.contains(message), "{message}: {actual}: {printed}");
        for unwanted in ["replay", "record", "--check", "--strict", "To accept", "Hunter2"] {
            assert!(!printed.contains(unwanted), "{printed}");
        }
    }
    assert!(snapshot(scratch) == before, "{message}");
}

/// Every path in the directory, with its contents if it is a file.
fn snapshot(scratch: &Scratch) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let entries = walkdir::WalkDir::new(scratch.path("")).into_iter().map(Result::unwrap);
    entries.map(|entry| (entry.path().to_owned(), std::fs::read(entry.path()).ok())).collect()
}

#[test]
fn example_suite_passes_and_covers_every_curve_and_flag() {
    let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/golden");
    assert_eq!(
        test(&Scratch::new(), &["--quiet", "--deny-warnings", directory]),
        (0, String::new())
    );

    let mut used = String::new();
    for entry in std::fs::read_dir(directory).unwrap() {
        let text = std::fs::read_to_string(entry.unwrap().path()).unwrap();
        let lines = text.lines().filter(|line| line.starts_with("genECCKeyPair "));
        used.extend(lines.flat_map(|line| [line, " "]));
    }
    for curve in (1..=16).chain([28]) {
        assert!(used.contains(&format!(" -i {curve} ")), "{curve}");
    }
    for flag in commands::find("genECCKeyPair").unwrap().flags {
        let name = flag.declaration().name;
        assert!(used.contains(&format!(" {name} ")), "{name}");
    }
}
