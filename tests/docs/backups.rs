//! Tests the manual's commands for backing up and restoring a cluster.

use rusqlite::Connection;

use crate::documents::read;
use crate::reader::{Reader, blocks};
use crate::support::repl::{Repl, code};

const PAGE: &str = "docs/reference/command-line.md";
const STATE: &str = "home/.local/share/kmu";

#[test]
fn backup_is_restored_after_a_session_was_killed() {
    let page = read(PAGE);
    let (_, section) = page.split_once("### Back up and restore").unwrap();
    let [back_up, restore, ..] = &blocks(section)[..] else { panic!("{section}") };

    let reader = Reader::new();
    // A killed session leaves its changes in the write-ahead log.
    let run_and_kill = |lines: &[&str]| {
        let mut session = Repl::logged_in(&reader.scratch, &["--state", STATE], "example_user");
        for line in lines {
            assert_eq!(code(&session.send(line)), 0, "{line}");
        }
        session.kill();
        let log = reader.scratch.path(STATE).join("cluster.sqlite-wal");
        assert!(log.metadata().unwrap().len() > 0);
    };
    let list_keys = "kmu --login --strict singlecmd '$' keys";

    run_and_kill(&["genECCKeyPair -i 2 -l saved -nex"]);
    let saved_keys = reader.run(list_keys, PAGE);
    assert_eq!(saved_keys.matches("saved").count(), 2, "{saved_keys}");
    reader.run(&back_up.text, PAGE);

    let assert_restores = || {
        reader.run(&restore.text, PAGE);
        assert_eq!(reader.run(list_keys, PAGE), saved_keys);

        let database = Connection::open(reader.scratch.path(STATE).join("cluster.sqlite")).unwrap();
        let check = database.query_row("PRAGMA integrity_check", [], |row| row.get(0));
        assert_eq!(check, Ok(String::from("ok")));
    };
    // The directories that earlier restores moved aside must not get in the way.
    for _ in 0..3 {
        run_and_kill(&["deleteKey -k private@saved", "genSymKey -t 31 -s 32 -l later"]);
        assert_restores();
    }
    std::fs::remove_dir_all(reader.scratch.path("home/.local")).unwrap();
    assert_restores();

    // Without a backup, the cluster stays where it is.
    std::fs::remove_dir_all(reader.scratch.path("home/kmu-backup")).unwrap();
    reader.run(&format!("set +e\n{}", restore.text), PAGE);
    assert_eq!(reader.run(list_keys, PAGE), saved_keys);
}
