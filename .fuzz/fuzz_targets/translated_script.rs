//! Checks that the translation of a valid bash script is also valid, and that translating again
//! changes nothing unless the first translation needs attention. Requires bash.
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
