//! Tests the manual's commands for backing up and restoring a cluster.

use std::fs;

use rusqlite::Connection;

use crate::documents::read;
use crate::reader::{Reader, blocks};
use crate::support::repl::{Repl, code};

const PAGE: &str = "docs/reference/command-line.md";
const STATE: &str = "home/.local/share/kmu";
const BACKUP: &str = "home/kmu-backup";
const RESTORED: &str = "home/kmu-restored";
const CREATE_KEY: &str = "kmu --login --strict genECCKeyPair -i 2 -l saved -nex";
const LIST_KEYS: &str = "kmu --login --strict singlecmd '$' keys";

/// Returns the page's commands for backing up and for restoring.
fn recipe() -> [String; 2] {
    let page = read(PAGE);
    let (_, section) = page.split_once("### Back up and restore").unwrap();
    let blocks = blocks(section);
    [blocks[0].text.clone(), blocks[1].text.clone()]
}

/// Runs `lines` in a session on the default cluster, and leaves the session open.
fn open_session(reader: &Reader, lines: &[&str]) -> Repl {
    let mut session = Repl::logged_in(&reader.scratch, &["--state", STATE], "example_user");
    for line in lines {
        assert_eq!(code(&session.send(line)), 0, "{line}");
    }
    session
}

/// Runs `lines` in a session and kills it, which leaves its changes in the write-ahead log.
fn run_and_kill(reader: &Reader, lines: &[&str]) {
    open_session(reader, lines).kill();

    let log = reader.scratch.path(STATE).join("cluster.sqlite-wal");
    assert!(log.metadata().unwrap().len() > 0);
}

fn keys_in(reader: &Reader, state: &str) -> String {
    reader.run(&format!("{LIST_KEYS} --state {state}"), PAGE)
}

/// Asserts that `block` exits with 1, and that the shell still uses the same keys afterward.
fn assert_fails_without_effect(reader: &Reader, block: &str) {
    let keys = reader.run(LIST_KEYS, PAGE);
    // An interactive shell continues after a command fails.
    assert_eq!(reader.run(&format!("set +e\n{block}echo $?"), PAGE), "1\n");
    assert_eq!(reader.run(LIST_KEYS, PAGE), keys);
}

#[test]
fn restore_ignores_a_killed_session_and_keeps_the_old_cluster() {
    let [back_up, restore] = recipe();
    let reader = Reader::new();
    reader.run(CREATE_KEY, PAGE);
    let saved_keys = reader.run(LIST_KEYS, PAGE);
    reader.run(&back_up, PAGE);

    run_and_kill(&reader, &["deleteKey -k private@saved", "genSymKey -t 31 -s 32 -l later"]);
    reader.run(&restore, PAGE);
    assert_eq!(reader.run(LIST_KEYS, PAGE), saved_keys);
    assert!(keys_in(&reader, STATE).contains("later"));

    let database = Connection::open(reader.scratch.path(RESTORED).join("cluster.sqlite")).unwrap();
    let check = database.query_row("PRAGMA integrity_check", [], |row| row.get(0));
    assert_eq!(check, Ok(String::from("ok")));
}

#[test]
fn backup_includes_the_changes_of_a_killed_session() {
    let [back_up, restore] = recipe();
    let reader = Reader::new();
    run_and_kill(&reader, &["genSymKey -t 31 -s 32 -l saved"]);
    reader.run(&back_up, PAGE);

    fs::remove_dir_all(reader.scratch.path("home/.local")).unwrap();
    reader.run(&restore, PAGE);
    assert!(reader.run(LIST_KEYS, PAGE).contains("saved"));
}

#[test]
fn backup_includes_the_changes_of_an_open_session() {
    let [back_up, _] = recipe();
    let reader = Reader::new();
    let session = open_session(&reader, &["genSymKey -t 31 -s 32 -l saved"]);
    reader.run(&back_up, PAGE);
    session.finish();

    assert!(keys_in(&reader, BACKUP).contains("saved"));
}

#[test]
fn backup_finds_the_cluster_that_the_environment_selects() {
    let [back_up, _] = recipe();
    for variable in ["KMU_STATE", "XDG_DATA_HOME"] {
        let reader = Reader::new();
        reader.run(&format!("export {variable}=\"$HOME/my data\"\n{CREATE_KEY}"), PAGE);
        reader.run(&back_up, PAGE);
        assert!(keys_in(&reader, BACKUP).contains("saved"), "{variable}");
    }
}

#[test]
fn second_backup_to_the_same_directory_fails() {
    let [back_up, _] = recipe();
    let reader = Reader::new();
    reader.run(CREATE_KEY, PAGE);
    let saved_keys = reader.run(LIST_KEYS, PAGE);
    reader.run(&back_up, PAGE);

    reader.run("kmu --login --strict deleteKey -k private@saved", PAGE);
    assert_fails_without_effect(&reader, &back_up);
    assert_eq!(keys_in(&reader, BACKUP), saved_keys);
}

#[test]
fn using_the_restored_cluster_does_not_change_a_linked_backup() {
    let [back_up, restore] = recipe();
    let reader = Reader::new();
    reader.run(CREATE_KEY, PAGE);
    let saved_keys = reader.run(LIST_KEYS, PAGE);
    reader.run(&back_up, PAGE);
    reader.run("mv ~/kmu-backup ~/disk && ln -s disk ~/kmu-backup", PAGE);

    reader.run(&restore, PAGE);
    reader.run("kmu --login --strict deleteKey -k private@saved", PAGE);
    assert_ne!(keys_in(&reader, RESTORED), saved_keys);
    assert_eq!(keys_in(&reader, BACKUP), saved_keys);
}

#[test]
fn restore_from_a_missing_backup_fails() {
    let [_, restore] = recipe();
    let reader = Reader::new();
    reader.run(CREATE_KEY, PAGE);

    assert_fails_without_effect(&reader, &restore);
}

#[test]
fn restore_from_a_damaged_backup_fails() {
    let [back_up, restore] = recipe();
    let reader = Reader::new();
    reader.run(CREATE_KEY, PAGE);
    reader.run(&back_up, PAGE);
    reader.run("kmu --login --strict genSymKey -t 31 -s 32 -l later", PAGE);

    let database = reader.scratch.path(BACKUP).join("cluster.sqlite");
    let intact = fs::read(&database).unwrap();
    for damaged in [&b"damaged".repeat(1000), &intact[..intact.len() / 2], &[]] {
        fs::write(&database, damaged).unwrap();
        assert_fails_without_effect(&reader, &restore);
    }
}
