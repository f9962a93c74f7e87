//! A cluster remains readable when its state directory is read-only.

use std::fs::File;
use std::os::unix::fs::{FileExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::Path;

use crate::support::repl::{Repl, code, found};
use crate::support::rng::Rng;
use crate::support::{Finished, LOGIN, Scratch};

/// An unprivileged user, because root ignores file permissions.
const NOBODY: u32 = 65_534;

pub fn set_owner_and_mode(path: &Path, mode: u32) {
    if rustix::process::geteuid().is_root() {
        chown(path, Some(NOBODY), Some(NOBODY)).unwrap();
    }
    std::fs::set_permissions(path, PermissionsExt::from_mode(mode)).unwrap();
}

/// Makes the directory `state` and its files read-only for [`run`].
fn make_state_read_only(scratch: &Scratch) {
    set_owner_and_mode(&scratch.path(""), 0o700);
    for file in scratch.path("state").read_dir().unwrap() {
        set_owner_and_mode(&file.unwrap().path(), 0o400);
    }
    set_owner_and_mode(&scratch.path("state"), 0o500);
}

/// Runs a copy of kmu that all users can execute. Switches to `NOBODY` if the tests run as root.
pub fn run(scratch: &Scratch, arguments: &[&str]) -> Finished {
    let program = scratch.path("kmu");
    if !program.exists() {
        // Use `cp` so that this process never opens the copy for writing. A child forked by another
        // test could inherit that descriptor, and executing the copy would then fail with
        // `ETXTBSY`.
        scratch.shell(concat!("cp '", env!("CARGO_BIN_EXE_kmu"), "' kmu && chmod 755 kmu"));
    }
    let mut command = scratch.program(program);
    command.args(arguments);
    if rustix::process::geteuid().is_root() {
        command.uid(NOBODY).gid(NOBODY);
    }
    Finished(command.output().unwrap())
}

#[test]
fn read_only_cluster_allows_reads_and_rejects_writes() {
    let scratch = Scratch::new();
    let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\n");
    assert_eq!(scratch.run(&["--strict", "--state", "a state?"], lines).status(), 0);
    let state = scratch.path("a state?");
    set_owner_and_mode(&scratch.path(""), 0o700);
    for (directory, file) in [(0o500, 0o400), (0o500, 0o600), (0o700, 0o400)] {
        set_owner_and_mode(&state.join("cluster.sqlite"), file);
        set_owner_and_mode(&state, directory);
        let command = |line: &str| {
            let line = format!("singlecmd {LOGIN} {line}");
            let words: Vec<_> =
                ["--state", "a state?"].into_iter().chain(line.split(' ')).collect();
            run(&scratch, &words)
        };
        let found = command("findKey -l x").stdout();
        assert!(found.contains("6, 7"), "{directory:o} {file:o}: {found}");
        assert!(command("getKeyInfo -k 7").stdout().contains("Cfm3GetKey returned: 0x00"));
        let refused = command("genSymKey -t 31 -s 16 -l y");
        assert!(refused.stderr().contains("readonly"), "{}", refused.stderr());
        // A session key can be created even in a read-only cluster, because it isn't stored.
        scratch
            .write("lines", format!("{LOGIN}\ngenSymKey -t 31 -s 16 -l y -sess\nfindKey -l y\n"));
        run(&scratch, &["--strict", "--state", "a state?", "scriptfile", "lines"]).succeeded();
        let login = ["loginHSM", "-u", "CU", "-s", "example_user", "-p", "wrong_pwd", "findKey"];
        let refused = run(&scratch, &[&["--state", "a state?", "singlecmd"][..], &login].concat());
        assert!(refused.stdout().contains("returned: 0xa3"), "{}", refused.stdout());
        let refused = run(&scratch, &["--state", "a state?", "cluster", "reset", "--yes"]);
        assert!(refused.stderr().contains("cluster.sqlite"), "{}", refused.stderr());
        assert_eq!(state.read_dir().unwrap().count(), 1);
        let shown = run(&scratch, &["--state", "a state?", "cluster", "show"]);
        assert!(shown.stdout().contains("1 public, 1 private"), "{}", shown.stderr());
    }
    set_owner_and_mode(&state, 0o700);
}

/// Checks that keys in storage format 1 can be listed and exported from a read-only database, which
/// must stay unchanged. In a writable database, the first login would migrate them.
#[test]
fn old_cluster_is_read_without_migration_if_it_is_read_only() {
    let scratch = Scratch::new();
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/promises/clusters/format-1");
    std::fs::create_dir(scratch.path("s")).unwrap();
    for (from, to) in [("approver.pem", ""), ("cluster.toml", ""), ("cluster.sqlite", "s/")] {
        let content = std::fs::read(format!("{folder}/{from}")).unwrap();
        scratch.write(&format!("{to}{from}"), content);
    }
    let before = std::fs::read(scratch.path("s/cluster.sqlite")).unwrap();
    set_owner_and_mode(&scratch.path(""), 0o700);
    set_owner_and_mode(&scratch.path("s/cluster.sqlite"), 0o400);
    set_owner_and_mode(&scratch.path("s"), 0o500);
    let run = |line: &str| {
        let options = ["--state", "s", "--cluster", "cluster.toml"].into_iter();
        run(&scratch, &options.chain(line.split(' ')).collect::<Vec<_>>())
    };
    assert_eq!(run("cluster keys").stdout().lines().count(), 16);
    let command = |line| run(&format!("singlecmd {LOGIN} {line}"));
    let exported = command("exportPrivateKey -k 262177 -w 4 -out /dev/stdout").stdout();
    let key = std::fs::read_to_string(format!("{folder}/written/exported-ec")).unwrap();
    assert!(exported.contains(&key), "{exported}");
    let refused = command("genSymKey -t 31 -s 16 -l y");
    assert!(refused.stderr().contains("readonly"), "{}", refused.stderr());
    let refused = run("cluster unlock bob");
    assert!(refused.stderr().contains("readonly"), "{}", refused.stderr());
    let (now, files) =
        (std::fs::read(scratch.path("s/cluster.sqlite")), scratch.path("s").read_dir());
    assert!(now.unwrap() == before && files.unwrap().count() == 1);
    set_owner_and_mode(&scratch.path("s"), 0o700);
}

#[test]
fn read_only_session_sees_concurrent_writes() {
    let scratch = Scratch::new();
    let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\n");
    assert_eq!(scratch.run(&["--strict", "--state", "s"], lines).status(), 0);
    // `write` is a script line that runs a second kmu process to add a key. The state directory is
    // made writable while that process runs.
    let write = format!(
        "shell chmod 700 s; ./kmu --state s singlecmd {LOGIN} genSymKey -t 31 -s 16 -l y; chmod 500 s"
    );
    scratch.write("script", format!("{LOGIN}\nfindKey\n{write}\nfindKey\n{write}\nfindKey\n"));
    set_owner_and_mode(&scratch.path(""), 0o700);
    set_owner_and_mode(&scratch.path("s/cluster.sqlite"), 0o600);
    set_owner_and_mode(&scratch.path("s"), 0o500);
    let read = run(&scratch, &["--state", "s", "--allow-shell", "scriptfile", "script"]);
    let counts = ["2", "3", "4"].map(|count| format!("Total number of keys present {count}\n"));
    assert!(counts.iter().all(|count| read.stdout().contains(count)), "{}", read.stdout());
    set_owner_and_mode(&scratch.path("s"), 0o700);
}

/// Simulates a writer that was killed during its first commit, by truncating the WAL to `wal_size`
/// bytes. The cluster has keys 6 and 7.
fn create_state_with_unfinished_wal(scratch: &Scratch, wal_size: u64) {
    scratch.as_user(&["--state", "state"], "genECCKeyPair -i 2 -l kept");
    let mut writer = Repl::logged_in(scratch, &["--state", "state"], "example_user");
    assert_eq!(code(&writer.send("genSymKey -t 31 -s 32 -l unfinished")), 0);
    writer.kill();

    let wal = File::options().write(true).open(scratch.path("state/cluster.sqlite-wal")).unwrap();
    assert!(wal.metadata().unwrap().len() > wal_size);
    wal.set_len(wal_size).unwrap();
}

#[test]
fn read_only_session_opens_next_to_an_unfinished_wal_and_sees_later_commits() {
    let scratch = Scratch::new();
    let write = "./kmu --state state --login --allow-shell scriptfile writer";
    scratch.write(
        "reader",
        format!("findKey\nshell chmod -R u+w state; {write}; chmod -R u-w state\nfindKey\n"),
    );
    let read = ["--state", "state", "--login", "--allow-shell", "scriptfile", "reader"];

    // The WAL's header is 32 bytes long. The random size ends inside the first frame.
    for wal_size in [0, 31, 32, 33, 34 + Rng::new(1).below(2_048)] {
        // A killed writer leaves its commit in the WAL. One that exits checkpoints it, unless the
        // reader has the WAL open.
        for ending in ["exit", "shell kill -KILL $PPID"] {
            scratch.write("writer", format!("genSymKey -t 31 -s 32 -l later\n{ending}\n"));
            create_state_with_unfinished_wal(&scratch, wal_size);
            make_state_read_only(&scratch);

            let output = run(&scratch, &read).succeeded();
            let searches: Vec<_> =
                output.split("Total number of keys").skip(1).map(found).collect();
            assert_eq!(searches, [vec![6, 7], vec![6, 7, 8]], "{wal_size}, {ending}: {output}");

            set_owner_and_mode(&scratch.path("state"), 0o700);
            std::fs::remove_dir_all(scratch.path("state")).unwrap();
        }
    }
}

#[test]
fn read_only_backup_with_a_wal_names_its_missing_shm_file() {
    let scratch = Scratch::new();
    let mut repl = Repl::logged_in(&scratch, &["--state", "state"], "example_user");
    assert_eq!(code(&repl.send("genSymKey -t 31 -s 32 -l kept")), 0);
    let copy = "mkdir backup && cp state/cluster.sqlite state/cluster.sqlite-wal backup";
    assert!(scratch.shell(copy).status.success());
    set_owner_and_mode(&scratch.path(""), 0o700);
    set_owner_and_mode(&scratch.path("backup/cluster.sqlite"), 0o400);
    set_owner_and_mode(&scratch.path("backup/cluster.sqlite-wal"), 0o400);
    let list_keys = |mode| {
        set_owner_and_mode(&scratch.path("backup"), mode);
        run(&scratch, &["--state", "backup", "cluster", "keys"])
    };
    let errors = list_keys(0o500).stderr();
    assert!(errors.contains("backup/cluster.sqlite-shm is missing"), "{errors}");
    assert!(list_keys(0o700).succeeded().contains("kept"));
}

#[test]
fn read_only_cluster_is_locked_until_a_writer_has_rebuilt_the_shm_file() {
    let scratch = Scratch::new();
    let mut writer = Repl::logged_in(&scratch, &["--state", "state"], "example_user");
    assert_eq!(code(&writer.send("genSymKey -t 31 -s 32 -l kept")), 0);

    // Erase both copies of the header. That is how the file looks while a writer is starting.
    let shm = File::options().write(true).open(scratch.path("state/cluster.sqlite-shm")).unwrap();
    shm.write_all_at(&[0; 96], 0).unwrap();
    make_state_read_only(&scratch);

    let list_keys = ["--state", "state", "--lock-timeout", "20", "cluster", "keys"];
    assert_eq!(
        run(&scratch, &list_keys).stderr(),
        "kmu: the cluster state is locked by another process: nothing was changed, try again\n"
    );

    // The writer's files are still open for writing, and its next query rebuilds the header.
    assert_eq!(code(&writer.send("findKey")), 0);
    assert!(run(&scratch, &list_keys).succeeded().contains("kept"));
    set_owner_and_mode(&scratch.path("state"), 0o700);
}

#[test]
fn read_only_cluster_opens_with_any_number_of_leading_slashes() {
    let scratch = Scratch::new();
    scratch.as_user(&["--state", "state"], "genECCKeyPair -i 2 -l x\n");
    let state = scratch.path("state");
    set_owner_and_mode(&scratch.path(""), 0o700);
    set_owner_and_mode(&state, 0o700);
    set_owner_and_mode(&state.join("cluster.sqlite"), 0o400);

    for extra_slashes in ["", "/", "//"] {
        let path = format!("{extra_slashes}{}", state.display());
        let found = run(&scratch, &["--state", &path, "--login", "findKey"]).succeeded();
        assert!(found.contains("6, 7"), "{path}: {found}");
    }
}
