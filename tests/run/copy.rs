//! The files that `kmu sweep --copy` gives a program, and that their originals stay unchanged.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};

use kmu_test_support::rng::{Rng, repetitions};
use kmu_test_support::{Finished, Scratch};

use crate::{command, kmu, scratch_with, temporary_files};

/// The contents of everything in a tree, and the time of its latest change of any kind.
fn fingerprint(root: &Path) -> BTreeMap<PathBuf, (Option<Vec<u8>>, i64, i64)> {
    let entry = |entry: walkdir::DirEntry| {
        let metadata = entry.metadata().unwrap();
        let contents = metadata.is_file().then(|| fs::read(entry.path()).unwrap());
        (entry.into_path(), (contents, metadata.ctime(), metadata.ctime_nsec()))
    };
    walkdir::WalkDir::new(root).into_iter().map(Result::unwrap).map(entry).collect()
}

/// Fills `root/project` and `root/other` with files, directories and links. The links may be
/// absolute or relative, dangling, chained or circular.
fn random_tree(root: &Path, rng: &mut Rng) {
    let mut directories = vec![PathBuf::from("project"), PathBuf::from("other")];
    directories.iter().for_each(|it| fs::create_dir_all(root.join(it)).unwrap());
    let mut all = directories.clone();
    for _ in 0..25 {
        let [path, unknown] =
            [(); 2].map(|()| rng.pick(&directories).join(rng.pick(&["a", "b", "c"])));
        if all.contains(&path) {
            continue;
        }
        let target = if rng.one_in(4) { &unknown } else { rng.pick(&all) };
        let up = PathBuf::from("../".repeat(path.iter().count() - 1));
        match rng.below(5) {
            0 => fs::write(root.join(&path), path.to_str().unwrap()),
            1 => symlink(root.join(target), root.join(&path)),
            2 => symlink(up.join(target), root.join(&path)),
            _ => fs::create_dir(root.join(&path)).map(|()| directories.push(path.clone())),
        }
        .unwrap();
        all.push(path);
    }
}

#[test]
fn copying_never_changes_a_source_or_the_target_of_a_link() {
    for seed in 0..repetitions(40) {
        let (scratch, mut rng) = (scratch_with(""), Rng::new(seed));
        let (root, project) = (scratch.path("tree"), scratch.path("tree/project"));
        random_tree(&root, &mut rng);
        let before = fingerprint(&root);
        let mut sweep = command(&scratch, &["sweep"]);
        for _ in 0..8 {
            let mut path =
                PathBuf::from(rng.pick(&[".", ".", "../other", project.to_str().unwrap()]));
            (0..rng.below(4)).for_each(|_| path.push(rng.pick(&["a", "b", "c"])));
            if project.join(&path).exists() {
                sweep.arg("--copy").arg(path);
            }
        }
        // The program overwrites its copies, and makes them hard to delete.
        let program = "find . -type f -exec cp /dev/null {} ';'; chmod -R a-w .; exit 9";
        let finished =
            Finished(sweep.args(["sh", "-c", program]).current_dir(project).output().unwrap());
        assert!(finished.stderr().contains("exited with 9"), "{sweep:?}: {}", finished.stderr());
        assert_eq!((fingerprint(&root), temporary_files(&scratch)), (before, 0), "{sweep:?}");
    }
}

/// A scratch directory in which `prepare` has run, and whose script fails if a line of `body` does.
fn prepared(prepare: &str, body: &str) -> Scratch {
    let scratch = scratch_with(&format!("cloudhsm-cli user list; set -ex\n{body}"));
    Finished(scratch.shell(&format!("set -e; {prepare}"))).succeeded();
    scratch
}

#[test]
fn links_lead_into_the_copy_if_their_target_is_copied_and_to_the_original_otherwise() {
    let scratch = prepared(
        r#"mkdir in out; echo old | tee in/file out/file; ln -s in/file detour; ln -s "$PWD/out" in/out
        cd in; ln -s "$PWD/file" absolute; ln -s ../detour indirect; ln -s absolute chained
        ln -s "$PWD/new/file" dangling; ln -s ../out/file outside"#,
        r#"cd in; for it in absolute indirect chained; do echo $it > $it; grep $it file; done
        [ "$(readlink chained)" = absolute ]; mkdir new; echo x > dangling; grep x new/file
        grep old outside; grep old out/file"#,
    );
    let before = ["in", "out"].map(|it| fingerprint(&scratch.path(it)));
    for copies in [&["in"][..], &["in", "in/out"], &["in/out", "in"], &["in", "in/out/file"]] {
        let copies = copies.iter().flat_map(|path| ["--copy", path]);
        kmu(&scratch, &["sweep"].into_iter().chain(copies).chain(["./script"]).collect::<Vec<_>>())
            .succeeded();
    }
    assert_eq!(["in", "out"].map(|it| fingerprint(&scratch.path(it))), before);
}

#[test]
fn copies_keep_their_times_and_modes_and_omit_pipes() {
    let scratch = prepared(
        "mkdir d; : > d/f; mkfifo d/pipe; chmod 441 d/f; chmod 510 d; touch -t 200101010000 d d/f",
        r#"[ "$(find d -mtime +365 '(' -perm 710 -o -perm 441 ')' | xargs)" = 'd d/f' ]; [ ! -e d/pipe ]
        mkdir -p a/b/c; chmod -R a-w a"#,
    );
    kmu(&scratch, &["sweep", "--copy", "d", "./script"]).succeeded();
    let refused = kmu(&scratch, &["sweep", "--copy", "d/pipe", "./script"]);
    assert_eq!(refused.stderr(), "kmu: d/pipe: --copy takes only files and directories\n");
    scratch.shell("chmod 700 d");
}

#[test]
fn program_runs_from_the_copy_if_its_directory_is_copied_or_it_is_an_argument() {
    let scratch = prepared("mkdir tools; mv script tools", r#"cd "$(dirname "$0")"; echo > ran"#);
    let absolute = scratch.path("tools/script");
    for (arguments, runs_original) in [
        (&["--copy", ".", "./tools/script"][..], false),
        (&["--copy", "tools", absolute.to_str().unwrap()], false),
        (&["--copy", "tools", "sh", absolute.to_str().unwrap()], false),
        (&["sh", "tools/script"], false),
        (&["/bin/sh", "./tools/script"], false),
        (&["--copy", "tools/script", "tools/script"], true),
        (&["tools/script"], true),
    ] {
        kmu(&scratch, &[&["sweep"], arguments].concat()).succeeded();
        assert_eq!(
            fs::remove_file(scratch.path("tools/ran")).is_ok(),
            runs_original,
            "{arguments:?}"
        );
    }
}

#[test]
fn program_on_the_path_runs_from_the_copy() {
    let scratch =
        prepared("mkdir tools; mv script tools/job", r#"cd "$(dirname "$0")"; echo > ran"#);
    let mut sweep = crate::command(&scratch, &["sweep", "--copy", "tools", "env", "job"]);
    sweep.env("PATH", format!("{}:/usr/bin:/bin", scratch.path("tools").display()));
    Finished(sweep.output().unwrap()).succeeded();
    assert!(!scratch.path("tools/ran").exists());
}

#[test]
fn second_file_with_the_same_name_replaces_the_first_with_a_warning() {
    let scratch = prepared("mkdir d; echo first > f; echo second > d/f", "grep second f");
    let swept = kmu(&scratch, &["sweep", "--copy", "f", "--copy", "d/../d/f", "./script"]);
    assert!(swept.stderr().contains("/d/f replaces "), "{}", swept.stderr());
    swept.succeeded();
}
