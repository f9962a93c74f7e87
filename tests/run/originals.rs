//! If an original changes or disappears during a sweep, kmu names it and keeps its earlier contents.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;

use kmu_test_support::rng::{Rng, repetitions};
use kmu_test_support::{Finished, Scratch, with_default_signals};

use crate::{SETUP, command, scratch_with, write_script};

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
    sweep_in(scratch, "", arguments)
}

/// Sweeps from a `directory` below the scratch directory, which is the home directory.
fn sweep_in(scratch: &Scratch, directory: &str, arguments: &[&str]) -> Finished {
    let mut kmu = command(scratch, &[&["sweep", "--only", "node 1 down"], arguments].concat());
    kmu.current_dir(scratch.path(directory));
    Finished(with_default_signals(&mut kmu).output().unwrap())
}

/// Creates a file that contains `old`, and its directories.
fn create(scratch: &Scratch, file: &str) {
    fs::create_dir_all(scratch.path(file).parent().unwrap()).unwrap();
    scratch.write(file, "old");
}

/// The names of the saved files, which must have the contents that [`create`] gave them.
fn saved_names(scratch: &Scratch, errors: &str) -> Vec<String> {
    let files = saved(scratch, errors);
    assert!(files.values().all(|contents| contents == "old"), "{files:?}");
    files.into_keys().collect()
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

#[test]
fn file_anywhere_in_the_project_is_saved_unless_its_directory_is_skipped() {
    const WATCHED: [&str; 3] = ["keys", "out.d", "kmu-run-tests"];
    const SKIPPED: [&str; 6] = [".hidden", "__pycache__", "node_modules", "cache", "state", "env"];
    // The current directory, and the program's path from there.
    const LAYOUTS: [(&str, &str); 4] = [
        ("project", "./job"),
        ("project", "keys/job"),
        ("project/keys", "../job"),
        ("", "project/job"),
    ];

    let mut rng = Rng::from_environment("PROPTEST_RNG_SEED", 1);
    for (current, program) in LAYOUTS {
        let scratch = scratch_with("find ~/project -name '*.pem' -delete; must findKey");
        create(&scratch, "project/keys/untouched");
        fs::rename(scratch.path("script"), scratch.path(current).join(program)).unwrap();

        let mut expected = Vec::new();
        for number in 0..repetitions(60) {
            let mut directory = String::from("project");
            let mut is_watched = true;
            for _ in 0..rng.below(4) {
                let name = *if rng.one_in(3) { rng.pick(&SKIPPED) } else { rng.pick(&WATCHED) };
                is_watched &= WATCHED.contains(&name);
                directory += &format!("/{name}");
                match name {
                    "cache" => create(&scratch, &format!("{directory}/CACHEDIR.TAG")),
                    "env" => create(&scratch, &format!("{directory}/pyvenv.cfg")),
                    "state" => create(&scratch, &format!("{directory}/cluster.sqlite")),
                    _ => {}
                }
            }

            let name = format!("{}{number}.pem", rng.pick(&["", "."]));
            create(&scratch, &format!("{directory}/{name}"));
            if is_watched {
                expected.push(name);
            }
        }

        expected.sort();
        let errors = sweep_in(&scratch, current, &[program]).stderr();
        assert_eq!(saved_names(&scratch, &errors), expected, "{program}");
    }
}

#[test]
fn home_and_temporary_directories_are_not_walked() {
    for (current, temporary, file, is_watched) in [
        ("", "tmp", "project/key", false),
        ("project", "project/tmp", "project/tmp/key", false),
        ("tmp", "tmp", "tmp/kmu-run-1/key", false),
        ("tmp", "tmp", "tmp/kmu-originals-1/key", false),
        ("tmp", "tmp", "tmp/project/key", true),
    ] {
        let scratch = scratch_with("");
        create(&scratch, file);
        let mut kmu = command(&scratch, &["sweep", "sh", "-c", &format!("rm ~/{file}")]);
        kmu.current_dir(scratch.path(current)).env("TMPDIR", scratch.path(temporary));

        let errors = Finished(kmu.output().unwrap()).stderr();
        assert!(!scratch.path(file).exists(), "{errors}");
        assert_eq!(errors.contains("/key\n"), is_watched, "{file}: {errors}");
    }
}

#[test]
fn large_tree_is_watched_from_the_top_with_one_warning() {
    let scratch = scratch_with("");
    for file in ["project/a/first", "project/m/many/deep/beyond", "project/z/last"] {
        create(&scratch, file);
    }
    for number in 0..10_000 {
        scratch.write(&format!("project/m/many/{number}"), "");
    }

    let program = ["sh", "-c", "cd ~/project && rm a/first m/many/deep/beyond z/last"];
    let errors = sweep_in(&scratch, "project", &program).stderr();
    assert_eq!(errors.matches("only the nearest 10000 files").count(), 1, "{errors}");
    assert_eq!(saved_names(&scratch, &errors), ["first", "last"]);
}

#[test]
fn files_beside_the_program_come_first_in_memory_and_copied_files_have_no_limit() {
    let scratch = scratch_with("cd ~/project && rm beside data/below data/copied");
    scratch.shell("mkdir -p project/data; mv script project");
    for (file, mebibytes) in [("beside", 33), ("data/below", 32), ("data/copied", 32)] {
        let file = fs::File::create(scratch.path("project").join(file)).unwrap();
        file.set_len(mebibytes << 20).unwrap();
    }

    let arguments = ["--setup", "../keys.txt", "--copy", "data/copied", "./script"];
    let errors = sweep_in(&scratch, "project", &arguments).stderr();
    assert!(errors.contains("/below wasn't saved"), "{errors}");
    assert_eq!(Vec::from_iter(saved(&scratch, &errors).into_keys()), ["beside", "copied"]);
}

#[test]
fn file_that_the_setup_overwrites_is_saved_however_the_sweep_ends() {
    for (file, copy, last_command, status) in [
        ("key", ".", "", 0),
        ("../other/key", "../other/key", "", 0),
        ("key", ".", "deleteKey -k 99", 2),
        ("out/key", "missing", "", 2),
    ] {
        // The program must get the file that the setup wrote.
        let scratch = scratch_with("must findKey; grep PUBLIC key");
        create(&scratch, &format!("project/{file}"));
        scratch
            .write("keys.txt", format!("{SETUP}exportPubKey -k 6 -out {file}\n{last_command}\n"));

        let finished =
            sweep_in(&scratch, "project", &["--setup", "../keys.txt", "--copy", copy, "../script"]);
        let errors = finished.stderr();
        assert_eq!(finished.status(), status, "{errors}");
        assert_eq!(saved_names(&scratch, &errors), ["key"], "{errors}");
    }
}

#[test]
fn file_is_saved_even_if_another_copy_takes_its_place() {
    let scratch = scratch_with("rm ~/key");
    create(&scratch, "key");
    create(&scratch, "other/key");
    let errors =
        sweep(&scratch, &["--copy", "key", "--copy", "tmp/../other/key", "./script"]).stderr();
    assert_eq!(saved_names(&scratch, &errors), ["key"]);
}
