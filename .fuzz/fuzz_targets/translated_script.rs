//! Fuzzes the script translator. A valid bash script must translate to valid bash, and translating
//! the result again must change nothing, unless it was flagged for manual review. Requires bash.
#![no_main]

use std::path::Path;
use std::process::{Command, Stdio};

use kmu::translation::translate;

fn can_be_read(file: &Path) -> bool {
    let mut bash = Command::new("bash");
    bash.arg("-n").arg(file).stdout(Stdio::null()).stderr(Stdio::null()).env_clear();
    bash.status().unwrap().success()
}

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    if data.contains(&0) {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let (old, new) = (directory.path().join("old"), directory.path().join("new"));
    std::fs::write(&old, [b"#!/bin/bash\n", data].concat()).unwrap();
    if !can_be_read(&old) {
        return;
    }
    let Ok(first) = translate(&old, &[], false) else { return };
    std::fs::write(&new, &first.text).unwrap();
    assert!(can_be_read(&new), "{}", String::from_utf8_lossy(&first.text));
    if !first.needs_attention {
        let second = translate(&new, &[], false).unwrap();
        assert_eq!(String::from_utf8_lossy(&second.text), String::from_utf8_lossy(&first.text));
    }
});
