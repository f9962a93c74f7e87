//! Tests commands while another process holds the lock on the cluster database.

use std::os::unix::process::CommandExt;
use std::process::Stdio;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use crate::concurrency::STORAGE_FAILURE;
use crate::support::repl::{Repl, code, found};
use crate::support::{LOGIN, Scratch, handle, with_default_signals};

#[test]
fn lock_timeout_is_reported_and_the_session_continues() {
    let scratch = Scratch::new();
    let mut repl = Repl::logged_in(&scratch, &["--lock-timeout", "50"], "example_user");
    let first = handle(&repl.send("genSymKey -t 31 -s 16 -l first"), "Key Handle");
    let session = handle(&repl.send("genSymKey -t 31 -s 16 -l session -sess"), "Key Handle");

    let file = scratch.path(".local/share/kmu/cluster.sqlite");
    let connection = rusqlite::Connection::open(file).unwrap();
    connection.execute_batch("BEGIN IMMEDIATE").unwrap();
    for line in [
        "genECCKeyPair -i 2 -l second".to_owned(),
        "genSymKey -t 31 -s 16 -l second".to_owned(),
        format!("deleteKey -k {first}"),
        format!("setAttribute -o {session} -a 1\n1"),
    ] {
        let reply = repl.send(&line);
        assert_eq!(code(&reply), STORAGE_FAILURE, "{line}: {reply}");
        assert!(reply.contains("Key storage is not available, nothing was changed"), "{reply}");
    }
    // Read-only commands don't need the write lock. Nor does a successful login, unless it has to
    // reset the user's failure count or migrate older data. A wrong password does need it, to count
    // the failure.
    assert_eq!(found(&repl.send("findKey")), [first, session]);
    assert_eq!(code(&repl.send(&format!("getKeyInfo -k {first}"))), 0);
    let mut late = Repl::start(&scratch, &["--lock-timeout", "50"]);
    assert_eq!(code(&late.send("loginHSM -u CU -s bob -p wrong_pwd")), STORAGE_FAILURE);
    assert_eq!(code(&late.send("loginHSM -u CU -s bob -p example_pwd")), 0);
    connection.execute_batch("COMMIT").unwrap();

    // The failed attempts didn't use up a handle.
    let second = handle(&repl.send("genSymKey -t 31 -s 16 -l second"), "Key Handle");
    assert_eq!(second, session + 1);
    assert_eq!(code(&repl.send(&format!("setAttribute -o {session} -a 1\n1"))), 0);
    assert_eq!(code(&repl.send(&format!("deleteKey -k {first}"))), 0);
    assert_eq!(found(&repl.send("findKey -sess 0")), [session, second]);
    let errors = repl.finish();
    let line = ": the cluster state is locked by another process: nothing was changed, try again";
    assert_eq!(errors.lines().filter(|other| other.ends_with(line)).count(), 4, "{errors}");
}

#[test]
fn startup_fails_if_a_new_database_stays_locked() {
    let scratch = Scratch::new();
    scratch.create_private_dir("s");
    assert!(scratch.shell("umask 077; : > s/cluster.sqlite").status.success());
    let connection = rusqlite::Connection::open(scratch.path("s/cluster.sqlite")).unwrap();
    connection.execute_batch("BEGIN EXCLUSIVE").unwrap();
    let finished = scratch.run(&["--state", "s", "--lock-timeout", "50"], "listUsers\n");
    assert_eq!(finished.status(), 255, "{}", finished.stdout());
    assert!(finished.stderr().contains("is locked by another process"), "{}", finished.stderr());
    connection.execute_batch("COMMIT").unwrap();
    let finished = scratch.run(&["--state", "s", "--lock-timeout", "50"], "listUsers\n");
    assert!(finished.stdout().contains("Number Of Users found 6\n"), "{}", finished.stderr());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn suspended_process_does_not_hold_the_state_lock() {
    let scratch = Scratch::new();
    let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l x\nexportPubKey -k 6 -out started\n")
        + &"genSymKey -t 31 -s 16 -l x\n".repeat(100_000);
    scratch.write("lines", lines);
    scratch.write("cluster.toml", "max_keys = 1000000\n");
    let mut other = Repl::logged_in(&scratch, &["--cluster", "cluster.toml"], "alice");
    let mut command = scratch.command(&["--cluster", "cluster.toml", "scriptfile", "lines"]);
    // The kernel discards SIGTSTP in an orphaned process group, which the tests' own may be.
    with_default_signals(&mut command).process_group(0);
    let mut busy = command.stdin(Stdio::null()).stdout(Stdio::null()).spawn().unwrap();
    // Suspension isn't deferred while the store is being opened.
    while !scratch.path("started").exists() {
        assert!(busy.try_wait().unwrap().is_none(), "the script ended before the test");
        std::thread::sleep(Duration::from_millis(1));
    }
    let pid = Pid::from_child(&busy);
    let is_stopped = || {
        let status = std::fs::read_to_string(format!("/proc/{}/stat", busy.id())).unwrap();
        status.rsplit(')').next().unwrap().trim_start().starts_with('T')
    };
    for round in 0..20 {
        // Vary the delay, so that the signal arrives at different points in a transaction.
        std::thread::sleep(Duration::from_micros(20_000 + 137 * round));
        kill_process(pid, Signal::TSTP).unwrap();
        let begin = Instant::now();
        while !is_stopped() {
            assert!(begin.elapsed() < Duration::from_secs(60), "it doesn't stop");
            std::thread::sleep(Duration::from_millis(1));
        }
        let reply = other.send("genSymKey -t 31 -s 16 -l y");
        assert_eq!(code(&reply), 0, "{reply}");
        kill_process(pid, Signal::CONT).unwrap();
    }
    assert!(busy.try_wait().unwrap().is_none(), "the script ended before the test");
    busy.kill().unwrap();
    busy.wait().unwrap();
}
