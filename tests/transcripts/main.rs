//! Replays every recording in tests/transcripts, to the byte. docs/guides/golden-tests.md
//! describes the format; `copy` takes files of tests/support/keys.
//!
//! The recordings of the folder itself are the scenarios, in the classic dialect. v3/ repeats
//! a few of them, enough to show every text of that dialect. profiles/ has what only other
//! profiles print, and officers/ has sessions of cloudhsm_mgmt_util.
//!
//! With UPDATE_TRANSCRIPTS=1 a recording that differs is rewritten instead, and one in v3/
//! types what its scenario types.
#![allow(clippy::unwrap_used)]

use std::path::{Path, PathBuf};
use std::sync::Mutex;

use kmu::replay::{ReplayOptions, ReplayResult, replay};
use kmu::session_options::SessionOptions;

/// The line of a recording in v3/ before those of its scenario.
const V3: &str = "# kmu: --dialect v3\n";

/// A replay changes the working directory of the process, so only one may run.
static WORKING_DIRECTORY: Mutex<()> = Mutex::new(());

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The recordings in a folder below tests/transcripts, by name.
fn recordings(folder: &str) -> Vec<PathBuf> {
    let folder = root().join("tests/transcripts").join(folder);
    let files = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut files: Vec<_> =
        files.filter(|path| path.extension().is_some_and(|it| it == "txt")).collect();
    files.sort();
    files
}

fn read(file: &Path) -> String {
    std::fs::read_to_string(file).unwrap()
}

fn replay_those(chosen: impl Fn(&str) -> bool) {
    let _guard = WORKING_DIRECTORY.lock();
    let bless = std::env::var_os("UPDATE_TRANSCRIPTS").is_some();
    if bless {
        for (file, scenario) in strayed() {
            std::fs::write(file, V3.to_owned() + &scenario).unwrap();
        }
    }
    let mut files = ["", "v3", "profiles", "officers"].map(recordings).concat();
    files.retain(|file| chosen(&read(file)));
    assert!(!files.is_empty());
    let options = ReplayOptions {
        bless,
        files: Some(root().join("tests/support/keys")),
        allow_shell: true,
        ..ReplayOptions::default()
    };
    let mut report = Vec::new();
    let verdict = replay(&files, &options, &SessionOptions::default(), &mut report).unwrap();
    assert_eq!(verdict, ReplayResult::Same, "{}", String::from_utf8_lossy(&report));
}

fn uses_openssl(recording: &str) -> bool {
    recording.contains("\n$ openssl ")
}

#[test]
fn every_transcript_is_reproduced() {
    replay_those(|recording| !uses_openssl(recording));
}

#[test]
#[ignore = "needs openssl"]
fn every_transcript_with_a_look_by_openssl_is_reproduced() {
    replay_those(uses_openssl);
}

/// The lines of a recording that describe actions: comments, input, looks at files.
fn typed(recording: &str) -> String {
    let typed = |line: &&str| ["# ", "Command:", "$ "].iter().any(|begin| line.starts_with(begin));
    recording.lines().filter(typed).map(|line| line.to_owned() + "\n").collect()
}

/// The recordings in v3/ whose input differs from their scenarios, each with its scenario.
fn strayed() -> Vec<(PathBuf, String)> {
    let scenario =
        |file: &Path| read(&root().join("tests/transcripts").join(file.file_name().unwrap()));
    let pairs = recordings("v3").into_iter().map(|file| (scenario(&file), file));
    let strayed =
        pairs.filter(|(scenario, file)| V3.to_owned() + &typed(scenario) != typed(&read(file)));
    strayed.map(|(scenario, file)| (file, scenario)).collect()
}

#[test]
fn transcripts_of_v3_type_what_their_scenarios_type() {
    let strayed: Vec<_> = strayed().into_iter().map(|(file, _)| file).collect();
    assert!(strayed.is_empty(), "{strayed:?}");
}

/// The texts in the string literals of a source file: their parts between placeholders and line
/// ends.
fn texts(source: &str) -> Vec<String> {
    let lines = source.lines().map(str::trim).filter(|line| !line.starts_with("//"));
    // A backslash at the end of a line joins it to the next one.
    let code: String = lines.map(|line| line.strip_suffix('\\').unwrap_or(line)).collect();
    let code = code.replace("\\\"", "\u{1}");
    let literals = code.split('"').skip(1).step_by(2);
    let parts = literals.flat_map(|literal| literal.split("\\n")).flat_map(|line| line.split('{'));
    let after_placeholder =
        |part: &str| part.split_once('}').map_or(part, |(_, rest)| rest).to_owned();
    let texts = parts.map(|part| after_placeholder(part).replace('\u{1}', "\""));
    texts.filter(|text| !text.trim().is_empty()).collect()
}

#[test]
fn every_text_of_each_dialect_is_in_a_transcript() {
    for (dialect, folders, expected) in
        [("classic", &[""][..], 40), ("v3", &["v3", "profiles"], 50)]
    {
        let source = format!("src/tools/key_mgmt_util/output/{dialect}.rs");
        let texts = texts(&read(&root().join(&source)));
        assert!(texts.len() > expected, "{source} has only {} texts", texts.len());
        let recordings = folders.iter().flat_map(|folder| recordings(folder));
        let shown: String = recordings.map(|file| read(&file)).collect();
        let unused: Vec<_> = texts.iter().filter(|text| !shown.contains(*text)).collect();
        assert!(unused.is_empty(), "no transcript shows these texts of {source}: {unused:#?}");
    }
}
