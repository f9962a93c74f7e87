//! Replays each transcript in this directory as a test with the name of its file. The format is
//! described in docs/reference/recordings.md. Outside guide/, `# copy:` reads files from
//! tests/support/keys.
//!
//! The top-level files expect kmu's default output wording (`--dialect classic`). v3/ has some of
//! the same sessions with the output of `--dialect v3`. profiles/ covers other profiles, mgmt_util/
//! covers `cloudhsm_mgmt_util`, and guide/ holds the sessions from AWS's user guide.
//!
//! `UPDATE_TRANSCRIPTS=1` rewrites the transcripts that differ, except for those in guide/.
#![allow(clippy::unwrap_used)]

use std::path::{Path, PathBuf};

use clap::{ArgAction::Append, CommandFactory, FromArgMatches};
use kmu_test_support::{Finished, Scratch};
use libtest_mimic::{Arguments, Failed, Trial};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/transcripts");
const KEYS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/keys");

/// The pages of the AWS CloudHSM user guide that are tested. Each needs a file `guide/PAGE.txt`.
const GUIDE_PAGES: &str = "aesWrapUnwrap deleteKey Error2String exSymKey findKey findSingleKey \
    genDSAKeyPair genECCKeyPair genRSAKeyPair genSymKey getKeyInfo getting-started imSymKey \
    listAttributes setAttribute unwrapKey exportPrivateKey exportPubKey extractMaskedObject \
    getCaviumPrivKey getCert importPrivateKey importPubKey insertMaskedObject IsValidKeyHandlefile \
    sign verify";

fn main() -> std::process::ExitCode {
    let mut tests = vec![Trial::test("guide::every_page_has_a_transcript", check_guide_pages)];
    for directory in ["", "guide", "mgmt_util", "profiles", "v3"] {
        for file in transcripts(directory) {
            let name = format!("{directory}::{}", file.file_stem().unwrap().display());
            let needs_openssl = read(&file).contains("\n$ openssl ");
            let test = Trial::test(name.trim_start_matches(':'), move || replay(directory, &file));
            tests.push(test.with_ignored_flag(needs_openssl));
        }
    }
    // Accept several test filters: Cargo passes the same arguments to every test binary, but
    // libtest-mimic takes only one filter.
    let matches = Arguments::command().mut_arg("filter", |it| it.num_args(1..).action(Append));
    let matches = matches.get_matches();
    let arguments = Arguments { filter: None, ..Arguments::from_arg_matches(&matches).unwrap() };
    if let Some(filters) = matches.get_many::<String>("filter") {
        let selects = |name: &str, it: &str| name == it || !arguments.exact && name.contains(it);
        tests.retain(|test| filters.clone().any(|it| selects(test.name(), it)));
    }
    libtest_mimic::run(&arguments, tests).exit_code()
}

fn transcripts(directory: &str) -> Vec<PathBuf> {
    let entries = Path::new(ROOT).join(directory).read_dir().unwrap();
    let mut files: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    files.retain(|path| path.extension().is_some_and(|it| it == "txt"));
    assert!(!files.is_empty(), "{ROOT}/{directory} has no transcripts");
    files.sort();
    files
}

fn read(file: &Path) -> String {
    std::fs::read_to_string(file).unwrap()
}

fn replay(directory: &str, file: &Path) -> Result<(), Failed> {
    let update = std::env::var_os("UPDATE_TRANSCRIPTS").is_some();
    if directory == "v3" {
        let classic = read(&Path::new(ROOT).join(file.file_name().unwrap()));
        let expected = format!("# kmu: --dialect v3\n{classic}");
        if !input(&expected).eq(input(&read(file))) {
            assert!(update, "the input differs from that of the classic transcript");
            std::fs::write(file, expected)?;
        }
    }
    let scratch = Scratch::new();
    let mut kmu = scratch.command(&["--allow-shell", "replay"]);
    if directory != "guide" {
        kmu.args(["--files", KEYS]).args(update.then_some("--bless"));
    }
    let result = Finished(kmu.arg(file).env("PATH", std::env::var("PATH")?).output()?);
    if result.status() != 0 {
        return Err((result.stdout() + &result.stderr()).into());
    }
    assert_eq!(scratch.path("").read_dir()?.count(), 0, "the replay left files behind");
    Ok(())
}

/// The lines of a transcript that aren't output.
fn input(transcript: &str) -> impl Iterator<Item = &str> {
    transcript.lines().filter(|line| ["# ", "Command:", "$ "].iter().any(|it| line.starts_with(it)))
}

fn check_guide_pages() -> Result<(), Failed> {
    for page in GUIDE_PAGES.split(' ') {
        assert!(Path::new(&format!("{ROOT}/guide/{page}.txt")).exists(), "{page}");
    }
    Ok(())
}
