//! Uses strace to check that acknowledged changes are synced before kmu waits for input or exits.

use std::io::{Read, Write};
use std::process::Stdio;

use crate::support::{LOGIN, Scratch};

/// `strace` options that log system calls, with file names, to the file `calls`.
const STRACE: [&str; 7] =
    ["-f", "-y", "-o", "calls", "-e", "trace=read,pwrite64,fdatasync,fsync,exit_group", "--"];

/// Returns how many times the strace output `calls` syncs the write-ahead log. Panics if any write
/// to the log is still unsynced when kmu reads input or exits.
fn syncs(calls: &str) -> usize {
    let (mut writes, mut syncs, mut waits) = (0, 0, 0);
    let mut unsynced = false;
    for call in calls.lines() {
        let on_log = call.contains("cluster.sqlite-wal>");
        if on_log && call.contains("pwrite64(") {
            (writes, unsynced) = (writes + 1, true);
        } else if on_log && call.contains("sync(") {
            (syncs, unsynced) = (syncs + 1, false);
        } else if call.contains(" read(") && call.contains("<pipe:") || call.contains("exit_group(")
        {
            waits += 1;
            assert!(!unsynced, "{call} comes before what was written is on the disk:\n{calls}");
        }
    }
    assert!(writes > 0 && waits > 0, "{calls}");
    syncs
}

#[test]
#[ignore = "needs strace"]
fn new_keys_are_synced_to_disk_before_kmu_reads_the_next_command() {
    let scratch = Scratch::new();
    let mut kmu = scratch
        .traced(&STRACE, &["--state", "s"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let (mut input, mut output) = (kmu.stdin.take().unwrap(), kmu.stdout.take().unwrap());
    let mut text = String::new();
    let mut byte = [0];
    for line in [LOGIN, "genSymKey -l x -t 31 -s 32", "genECCKeyPair -i 2 -l y", "exit"] {
        while !text.ends_with("\nCommand:  ") {
            output.read_exact(&mut byte).unwrap();
            text.push(char::from(byte[0]));
        }
        text.clear();
        writeln!(input, "{line}").unwrap();
    }
    assert!(kmu.wait().unwrap().success());
    assert!(syncs(&scratch.read("calls")) >= 2);
}

#[test]
#[ignore = "needs strace"]
fn running_a_script_does_not_flush_to_disk_after_every_key() {
    let scratch = Scratch::new();
    let script = format!("{LOGIN}\n{}", "genSymKey -l x -t 31 -s 32\n".repeat(100));
    let script = scratch.write("script", script);
    let status = scratch
        .traced(&STRACE, &["--state", "s"])
        .stdin(std::fs::File::open(script).unwrap())
        .stdout(Stdio::null())
        .status();
    assert!(status.unwrap().success());
    assert!((1..10).contains(&syncs(&scratch.read("calls"))));
}

/// The rest of the line doesn't count as waiting input, because kmu may block right after it.
#[test]
#[ignore = "needs strace"]
fn new_keys_are_synced_to_disk_before_kmu_skips_the_rest_of_a_long_line() {
    let scratch = Scratch::new();
    let script = format!("{LOGIN}\ngenSymKey -l x -t 31 -s 32\n{}\n", "x".repeat(100_000));
    let status = scratch
        .traced(&STRACE, &["--state", "s"])
        .stdin(std::fs::File::open(scratch.write("script", script)).unwrap())
        .stdout(Stdio::null())
        .status();
    assert!(status.unwrap().success());

    let calls = scratch.read("calls");
    let (before_last_read, _) = calls.rsplit_once("/script>").unwrap();
    let last_on_log = before_last_read.lines().rfind(|call| call.contains("cluster.sqlite-wal>"));
    assert!(last_on_log.unwrap().contains("sync("), "{calls}");
}

#[test]
#[ignore = "needs strace"]
fn singlecmd_mode_flushes_changes_to_disk_before_exiting() {
    let scratch = Scratch::new();
    let line = format!("--state s singlecmd {LOGIN} genSymKey -l x -t 31 -s 32");
    let words: Vec<_> = line.split(' ').collect();
    let status = scratch.traced(&STRACE, &words).stdout(Stdio::null()).status();
    assert!(status.unwrap().success());
    assert!(syncs(&scratch.read("calls")) > 0);
}

#[test]
#[ignore = "needs strace"]
fn directory_of_an_exported_file_is_synced() {
    let scratch = Scratch::new();
    std::fs::create_dir(scratch.path("out")).unwrap();
    let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\nexportPubKey -k 6 -out out/key\n");
    let script = scratch.write("script", lines);
    let strace =
        ["-f", "-y", "-o", "calls", "-e", "trace=linkat,rename,renameat,renameat2,fsync", "--"];
    let status = scratch
        .traced(&strace, &["--ephemeral"])
        .stdin(std::fs::File::open(script).unwrap())
        .stdout(Stdio::null())
        .status();
    assert!(status.unwrap().success());
    let calls = scratch.read("calls");
    let named = calls.lines().position(|call| call.contains("out/key\"")).unwrap();
    let is_synced = |call: &str| call.contains("fsync(") && call.contains("/out>");
    assert!(calls.lines().skip(named).any(is_synced), "{calls}");
}
