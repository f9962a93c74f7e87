//! Fuzzes `kmu replay` with the input as the recording. This is safe because recordings can't run
//! programs, and each session writes to its own directory.
#![no_main]

use kmu::replay::{ReplayOptions, replay};
use kmu::session_options::SessionOptions;

libfuzzer_sys::fuzz_target!(|data: &[u8]| {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("recording");
    std::fs::write(&file, data).unwrap();
    let session = SessionOptions { seed: Some(1), ..SessionOptions::default() };
    let _ = replay(&[file], &ReplayOptions::default(), &session, &mut std::io::sink());
});
