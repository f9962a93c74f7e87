//! Tests that sessions recorded by earlier versions of kmu still replay.
//!
//! The recordings cover every profile, and nearly every command of `key_mgmt_util` and
//! `cloudhsm_mgmt_util`. Never update them with `kmu replay --bless`; add new ones instead.

use std::path::Path;

use crate::support::Scratch;

#[test]
fn recordings_made_by_earlier_versions_still_replay() {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests");
    let recordings = std::fs::read_dir(tests.join("promises/recordings")).unwrap();
    let recordings: Vec<_> = recordings.map(|entry| entry.unwrap().path()).collect();
    assert!(recordings.len() >= 7, "only {} recordings were found", recordings.len());
    let scratch = Scratch::new();
    let mut replay = scratch.command(&["replay", "--files"]);
    let output = replay.arg(tests.join("support/keys")).args(recordings).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}
