//! Tests the manual's commands for backing up and restoring a cluster.

use rusqlite::Connection;

use crate::documents::read;
use crate::reader::{Reader, blocks};
use crate::support::repl::{Repl, code};

const PAGE: &str = "docs/reference/command-line.md";
const STATE: &str = "home/.local/share/kmu";
const LIST_KEYS: &str = "kmu --login --strict singlecmd '$' keys";

/// Returns the page's commands for backing up and for restoring.
fn recipe() -> [String; 2] {
    let page = read(PAGE);
    let (_, section) = page.split_once("### Back up and restore").unwrap();
    let blocks = blocks(section);
    [blocks[0].text.clone(), blocks[1].text.clone()]
}

/// Runs `lines` in a session and kills it, which leaves its changes in the write-ahead log.
fn run_and_kill(reader: &Reader, lines: &[&str]) {
    let mut session = Repl::logged_in(&reader.scratch, &["--state", STATE], "example_user");
    for line in lines {
        assert_eq!(code(&session.send(line)), 0, "{line}");
    }
    session.kill();

    let log = reader.scratch.path(STATE).join("cluster.sqlite-wal");
    assert!(log.metadata().unwrap().len() > 0);
}

#[test]
fn backup_is_restored_after_a_session_was_killed() {
    let [back_up, restore] = recipe();
    let reader = Reader::new();
    reader.run("kmu --login --strict genECCKeyPair -i 2 -l saved -nex", PAGE);
    let saved_keys = reader.run(LIST_KEYS, PAGE);
    reader.run(&back_up, PAGE);

    // The directories that earlier restores moved aside must not get in the way.
    for _ in 0..3 {
        run_and_kill(&reader, &["deleteKey -k private@saved", "genSymKey -t 31 -s 32 -l later"]);
        reader.run(&restore, PAGE);
        assert_eq!(reader.run(LIST_KEYS, PAGE), saved_keys);

        let database = Connection::open(reader.scratch.path(STATE).join("cluster.sqlite")).unwrap();
        let check = database.query_row("PRAGMA integrity_check", [], |row| row.get(0));
        assert_eq!(check, Ok(String::from("ok")));
    }
}

#[test]
fn backup_includes_the_changes_of_a_killed_session() {
    let [back_up, restore] = recipe();
    let reader = Reader::new();
    run_and_kill(&reader, &["genSymKey -t 31 -s 32 -l saved"]);
    reader.run(&back_up, PAGE);

    std::fs::remove_dir_all(reader.scratch.path("home/.local")).unwrap();
    reader.run(&restore, PAGE);
    assert!(reader.run(LIST_KEYS, PAGE).contains("saved"));
}

#[test]
fn restore_without_a_backup_leaves_the_cluster_in_place() {
    let [_, restore] = recipe();
    let reader = Reader::new();
    reader.run("kmu --login --strict genSymKey -t 31 -s 32 -l current", PAGE);

    // An interactive shell continues after a command fails.
    reader.run(&format!("set +e\n{restore}"), PAGE);
    assert!(reader.run(LIST_KEYS, PAGE).contains("current"));
}
