//! If an original changes or disappears during a sweep, kmu names it and keeps its earlier contents.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;

use kmu_test_support::rng::{Rng, repetitions};
use kmu_test_support::{Finished, Scratch, with_default_signals};

use crate::{command, scratch_with, write_script};

const HARMFUL: [&str; 6] = [
    "rm -f $f",
    ": > $f",
    "echo 'longer than it was before' > $f",
    "rm -f $f; mkfifo $f",
    "rm -rf $f; mkdir $f",
    "tr a-z A-Z < $f > new; touch -r $f new; mv new $f",
];

const HARMLESS: [&str; 4] = [":", "echo more >> $f", "touch $f", "cp $f new; mv new $f"];

fn sweep(scratch: &Scratch, arguments: &[&str]) -> Finished {
    let mut kmu = command(scratch, &[&["sweep", "--only", "node 1 down"], arguments].concat());
    Finished(with_default_signals(&mut kmu).output().unwrap())
}

/// The contents of the saved files, by name. Checks that their directory is private and was named.
fn saved(scratch: &Scratch, errors: &str) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for entry in walkdir::WalkDir::new(scratch.path("tmp")).min_depth(1) {
        let entry = entry.unwrap();
        let name = entry.file_name().to_str().unwrap().to_owned();
        if entry.depth() == 1 {
            assert_eq!(entry.metadata().unwrap().mode() & 0o777, 0o700);
            assert!(errors.contains(&name), "{errors}");
        } else if entry.file_type().is_file() {
            files.insert(name, fs::read_to_string(entry.path()).unwrap());
        }
    }
    files
}

#[test]
fn exactly_the_damaged_files_are_named_and_saved_however_the_sweep_ends() {
    let mut rng = Rng::from_environment("PROPTEST_RNG_SEED", 97);
    for _ in 0..repetitions(24) {
        let scratch = scratch_with("");
        fs::create_dir(scratch.path("data")).unwrap();
        let mut body = String::from("cd \"$(dirname \"$0\")\"\n");
        let mut expected = BTreeMap::new();
        let files = [(".", "one"), (".", "two"), ("data", "three"), ("data", "four")];
        for (directory, name) in files {
            scratch.write(&format!("{directory}/{name}"), format!("key {name}"));
            let step = if rng.one_in(2) {
                expected.insert(name.to_owned(), format!("key {name}"));
                rng.pick(&HARMFUL)
            } else {
                rng.pick(&HARMLESS)
            };
            body += &format!("f={directory}/{name}; {step}\n");
        }
        let (ending, status) = rng.pick(&[
            ("must findKey", Some(0)),
            ("exit 1", Some(2)),
            ("kill -INT $PPID; sleep 600", None),
        ]);
        write_script(&scratch, &format!("{body}{ending}"));

        let script = scratch.path("script");
        let script = script.to_str().unwrap();
        let forms: [&[&str]; 4] = [
            &["--copy", "data", "./script"],
            &["--copy", "data", "--copy", "one", script],
            &["--copy", "data", "sh", script],
            &["--copy", ".", "sh", "-u", script],
        ];
        let form = *rng.pick(&forms);
        let finished = sweep(&scratch, form);
        let errors = finished.stderr();
        assert_eq!(finished.0.status.code(), *status, "{errors}");
        assert_eq!(saved(&scratch, &errors), expected, "{body}");
        for (_, name) in files {
            assert_eq!(
                errors.contains(&format!("/{name}\n")),
                expected.contains_key(name),
                "{errors}"
            );
        }
    }
}

#[test]
fn copies_and_the_files_of_git_and_python_may_change() {
    let scratch = scratch_with(
        "cd \"$(dirname \"$0\")\"; rm -f keys.txt ~/.git/a ~/__pycache__/a; must findKey",
    );
    scratch.shell("mkdir .git __pycache__; echo > .git/a; echo > __pycache__/a");
    let finished = sweep(&scratch, &["--copy", ".", "./script"]);
    assert_eq!((finished.status(), saved(&scratch, "")), (0, BTreeMap::new()));
    assert!(scratch.path("keys.txt").exists() && !scratch.path(".git/a").exists());
}

#[test]
fn file_beyond_the_memory_limit_is_named_but_not_saved() {
    let scratch = scratch_with("rm -f ~/image ~/keys.txt; must findKey");
    fs::File::create(scratch.path("image")).unwrap().set_len(64 << 20).unwrap();
    let errors = sweep(&scratch, &["./script"]).stderr();
    assert!(
        errors.contains("/image wasn't saved: it was unreadable, or beyond the limit of 64 MiB"),
        "{errors}"
    );
    assert_eq!(Vec::from_iter(saved(&scratch, &errors).into_keys()), ["keys.txt"]);
}

#[test]
fn target_of_a_link_is_saved_too() {
    for (link, arguments) in
        [("data/link", &["--copy", "data", "./script"][..]), ("~/link", &["./script"])]
    {
        let scratch = scratch_with(&format!("echo new > {link}; must findKey"));
        scratch.shell(&format!("mkdir data other; echo old > other/key; ln -s ~/other/key {link}"));
        let errors = sweep(&scratch, arguments).stderr();
        assert_eq!(saved(&scratch, &errors), [("key".into(), "old\n".into())].into(), "{link}");
    }
}
