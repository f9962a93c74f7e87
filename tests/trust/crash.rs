//! Kills kmu at random moments and checks the cluster afterward. A change that kmu acknowledged by
//! printing its result must survive, no change may be partial, and no handle may be reused.
//!
//! `KMU_CRASH_KILLS` sets the number of kills. `KMU_CRASH_SEED` seeds the random scripts and the
//! timing of the kills.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::{Child, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use crate::support::repl::{PROMPT, TIMEOUT, code, found, wait_until};
use crate::support::rng::{Rng, env_or, repetitions};
use crate::support::{LOGIN, Scratch, handle};

/// The number of state directories that are tested in parallel.
const STATES: u64 = 2;

/// The maximum number of commands for each child: more than it can run before it is killed.
const COMMANDS: usize = 3_000;

/// Uses a cluster file, so that a test can raise `max_keys`.
const OPTIONS: [&str; 4] = ["--state", "s", "--cluster", "cluster.toml"];

/// The test's own record of the keys and handles that kmu has created, to compare with the cluster.
#[derive(Default)]
struct Ledger {
    /// The keys that have been created and not deleted, as a map from handle to label. They must
    /// all survive a kill.
    kept: BTreeMap<u64, String>,
    /// Every handle that has been given to a key so far. Used to detect a reused handle.
    given: BTreeSet<u64>,
    stats: Stats,
}

/// Counters that are printed at the end of the test.
#[derive(Default, Debug)]
struct Stats {
    kills: u64,
    /// The number of kmu processes that were killed before echoing any command after the login.
    early: u64,
    acknowledged_keys: u64,
    acknowledged_deletions: u64,
    /// The number of commands that took effect although kmu was killed before printing their
    /// result.
    done_unacknowledged: u64,
    lost: u64,
    resurrected: u64,
    half_pairs: u64,
    reused_handles: u64,
    not_opened: u64,
}

impl Stats {
    fn assert_no_damage(&self) {
        let damage =
            [self.lost, self.resurrected, self.half_pairs, self.reused_handles, self.not_opened];
        assert_eq!(damage, [0; 5], "{self:?}");
    }
}

/// A command sent to a child, and whatever reply arrived before the child was killed.
struct Exchange {
    line: String,
    reply: String,
}

impl Exchange {
    fn is_pair(&self) -> bool {
        self.line.starts_with("genECCKeyPair")
    }

    fn label(&self) -> &str {
        self.line.split(" -l ").nth(1).unwrap_or_default()
    }

    /// The handle to delete, if this is a `deleteKey` command.
    fn deletes(&self) -> Option<u64> {
        self.line.strip_prefix("deleteKey -k ").map(|handle| handle.parse().unwrap())
    }

    /// Returns true if kmu printed the command's whole result line before it was killed. That line
    /// has the new handle, or the return code for `deleteKey`.
    fn is_acknowledged(&self) -> bool {
        let last = if self.deletes().is_some() { "returned: 0x00" } else { "andle: " };
        let start = if self.is_pair() {
            self.reply.find("private key handle: ")
        } else {
            self.reply.rfind(last)
        };
        start.is_some_and(|start| self.reply[start..].contains('\n'))
    }

    fn handles(&self) -> Vec<u64> {
        if self.is_pair() {
            let half = |name| handle(&self.reply, name);
            return vec![half("public key handle"), half("private key handle")];
        }
        vec![handle(&self.reply, "Key Handle")]
    }
}

/// Generates a random script for one kmu process. The script creates key pairs and secret keys, and
/// deletes existing keys.
fn commands(round: u64, ledger: &Ledger, rng: &mut Rng) -> String {
    let mut old: Vec<u64> = ledger.kept.keys().copied().collect();
    let mut lines = format!("{LOGIN}\n");
    for number in 0..COMMANDS {
        let line = match rng.below(8) {
            0..3 => format!("genECCKeyPair -i 2 -l pair-{round}-{number}"),
            3..5 => format!("genSymKey -t 31 -s 32 -l secret-{round}-{number}"),
            _ if old.is_empty() => continue,
            _ => format!("deleteKey -k {}", old.swap_remove(rng.below(old.len() as u64) as usize)),
        };
        lines += &line;
        lines.push('\n');
    }
    lines
}

/// Runs a child, kills it, and returns the replies that were received.
fn run_and_kill(scratch: &Scratch, lines: String, rng: &mut Rng) -> Vec<Exchange> {
    let mut child = scratch.spawn(&[&OPTIONS[..], &["--echo"]].concat(), Stdio::null());
    let mut input = child.stdin.take().unwrap();
    // The write is expected to fail when the child is killed.
    let writer = std::thread::spawn(move || drop(input.write_all(lines.as_bytes())));
    let mut output = BufReader::new(child.stdout.take().unwrap());
    let (report, reports) = mpsc::channel();
    let reader = std::thread::spawn(move || {
        let mut text = String::new();
        let mut start = 0;
        while output.read_line(&mut text).unwrap() > 0 {
            if text[start..].contains("returned: 0x") {
                // The receiver is only gone if the test has already failed.
                let _ = report.send(());
            }
            start = text.len();
        }
        text
    });
    // Kill a quarter of the children at a random time after startup, and the rest after a random
    // number of replies.
    if rng.one_in(4) {
        std::thread::sleep(Duration::from_micros(rng.below(80_000)));
    } else {
        for _ in 0..rng.below(60) {
            reports.recv().unwrap();
        }
        std::thread::sleep(Duration::from_micros(rng.below(2_000)));
    }
    child.kill().unwrap();
    child.wait().unwrap();
    writer.join().unwrap();
    let text = reader.join().unwrap();
    let commands = text.split("\nCommand:  ").skip(1);
    commands
        .filter_map(|command| command.split_once('\n'))
        .map(|(line, reply)| Exchange { line: line.to_owned(), reply: reply.to_owned() })
        .collect()
}

/// Returns the command that was running when kmu was killed, which is the first one without a
/// result. kmu prints each result before it reads the next line, so no later command has started.
fn unacknowledged(lines: &str, exchanges: &[Exchange]) -> Option<Exchange> {
    if exchanges.len() < 2 {
        return None;
    }
    let acknowledged = exchanges.iter().skip(1).filter(|command| command.is_acknowledged()).count();
    let line = lines.lines().nth(1 + acknowledged)?;
    Some(Exchange { line: line.to_owned(), reply: String::new() })
}

impl Ledger {
    /// Updates the ledger with the commands whose results kmu printed, and returns the handles that
    /// they created. See [`unacknowledged`] for the command that was running.
    fn record_acknowledged(&mut self, exchanges: &[Exchange]) -> Vec<u64> {
        let mut new = Vec::new();
        if exchanges.get(1).is_none() {
            self.stats.early += 1;
        }
        for (index, command) in exchanges.iter().enumerate().skip(1) {
            if !command.is_acknowledged() {
                assert_eq!(index, exchanges.len() - 1, "{}: {}", command.line, command.reply);
                continue;
            }
            assert_eq!(code(&command.reply), 0, "{}: {}", command.line, command.reply);
            if let Some(deleted) = command.deletes() {
                self.kept.remove(&deleted).unwrap();
                self.stats.acknowledged_deletions += 1;
                continue;
            }
            for handle in command.handles() {
                self.stats.acknowledged_keys += 1;
                new.push(handle);
                self.record_key(handle, command.label());
            }
        }
        new
    }

    fn record_key(&mut self, handle: u64, label: &str) {
        self.stats.reused_handles += u64::from(!self.given.insert(handle));
        self.kept.insert(handle, label.to_owned());
    }

    /// Compares the cluster's keys with `self.kept`, and counts the differences in `self.stats`.
    /// The `unacknowledged` command printed no result, so it may or may not have taken effect.
    fn check(&mut self, scratch: &Scratch, unacknowledged: Option<Exchange>, new: &[u64]) {
        let mut lines = format!("{LOGIN}\nfindKey\n");
        if let Some(command) = &unacknowledged {
            lines += &format!("findKey -l '{}'\n", command.label());
        }
        for handle in new {
            lines += &format!("getKeyInfo -k {handle}\n");
        }
        let finished = scratch.run(&OPTIONS, lines);
        let output = finished.stdout();
        if finished.status() != 0 || !output.contains("LoginHSM returned: 0x00") {
            eprintln!("{output}{}", finished.stderr());
            self.stats.not_opened += 1;
            return;
        }
        let mut replies = output.split("\nCommand:  ").skip(2);
        let existing_handles: BTreeSet<u64> = found(replies.next().unwrap()).into_iter().collect();
        if let Some(command) = &unacknowledged {
            self.resolve(command, &existing_handles, &found(replies.next().unwrap()));
        }
        self.stats.lost +=
            self.kept.keys().filter(|handle| !existing_handles.contains(handle)).count() as u64;
        let known = |handle: &&u64| self.kept.contains_key(handle);
        self.stats.resurrected +=
            existing_handles.iter().filter(|handle| !known(handle)).count() as u64;
        for (handle, reply) in new.iter().zip(replies) {
            let opened = code(reply) == 0 && reply.contains("Owned by user 3");
            self.stats.lost += u64::from(!opened && existing_handles.contains(handle));
        }
    }

    /// Updates the ledger if `last`, a command that printed no result, took effect. A half-created
    /// key pair counts as an error. `existing_handles` holds the handles in the cluster, and
    /// `labelled` holds those with the command's label.
    fn resolve(&mut self, last: &Exchange, existing_handles: &BTreeSet<u64>, labelled: &[u64]) {
        if let Some(deleted) = last.deletes() {
            if !existing_handles.contains(&deleted) {
                self.kept.remove(&deleted);
                self.stats.done_unacknowledged += 1;
            }
        } else if !labelled.is_empty() {
            let whole = if last.is_pair() { 2 } else { 1 };
            self.stats.half_pairs += u64::from(labelled.len() != whole);
            self.stats.done_unacknowledged += 1;
            for handle in labelled {
                self.record_key(*handle, last.label());
            }
        }
    }

    /// Checks that every key's record can be decrypted.
    fn open_all(&self, scratch: &Scratch) {
        let mut lines = format!("{LOGIN}\n");
        for handle in self.kept.keys() {
            lines += &format!("getAttribute -o {handle} -a 3 -out label\n");
        }
        let output = scratch.run(&OPTIONS, lines).stdout();
        let opened = output.matches("Cfm3GetAttribute returned: 0x00").count();
        assert_eq!(opened, self.kept.len(), "records that open");
    }
}

fn kill_often(seed: u64, kills: u64) -> Stats {
    let scratch = crate::new_scratch();
    scratch.write("cluster.toml", "max_keys = 1000000\n");
    let mut rng = Rng::new(seed);
    let mut ledger = Ledger::default();
    for round in 0..kills {
        let lines = commands(round, &ledger, &mut rng);
        let exchanges = run_and_kill(&scratch, lines.clone(), &mut rng);
        ledger.stats.kills += 1;
        let new = ledger.record_acknowledged(&exchanges);
        ledger.check(&scratch, unacknowledged(&lines, &exchanges), &new);
    }
    ledger.open_all(&scratch);
    ledger.stats
}

#[test]
fn killed_processes_lose_nothing_and_leave_no_partial_changes() {
    let kills = env_or("KMU_CRASH_KILLS", repetitions(40)).div_ceil(STATES);
    let seed = env_or("KMU_CRASH_SEED", 20_261_125);
    let workers: Vec<_> = (0..STATES)
        .map(|state| std::thread::spawn(move || kill_often(seed.wrapping_add(state), kills)))
        .collect();
    for worker in workers {
        let stats = worker.join().unwrap();
        println!("crash test, seed {seed}: {stats:?}");
        assert_eq!(stats.kills, kills);
        stats.assert_no_damage();
        // Make sure that the children did enough work for the test to be meaningful.
        assert!(stats.acknowledged_keys > 10 * kills, "{stats:?}");
        assert!(stats.acknowledged_deletions > kills, "{stats:?}");
    }
}

/// Starts kmu, logs in and sends `line`. kmu's output buffer is filled beforehand, so kmu blocks
/// when it prints the reply.
fn start_with_blocked_output(scratch: &Scratch, line: &str) -> (Child, UnixStream) {
    let (mut reader, mut writer) = UnixStream::pair().unwrap();
    let output = OwnedFd::from(writer.try_clone().unwrap());
    let mut child = scratch.command(&OPTIONS).stdin(Stdio::piped()).stdout(output).spawn().unwrap();
    let input = child.stdin.as_mut().unwrap();
    writeln!(input, "{LOGIN}").unwrap();
    reader.set_read_timeout(Some(TIMEOUT)).unwrap();
    let mut text = String::new();
    while text.matches(PROMPT).count() < 2 {
        let mut byte = [0];
        reader.read_exact(&mut byte).unwrap();
        text.push(char::from(byte[0]));
    }
    // Fill the socket's buffer with nonblocking writes. kmu's stdout shares the nonblocking flag,
    // but kmu isn't affected because it is waiting for input.
    writer.set_nonblocking(true).unwrap();
    let full = std::iter::repeat_with(|| writer.write(b" ")).find_map(Result::err).unwrap();
    assert_eq!(full.kind(), ErrorKind::WouldBlock);
    writer.set_nonblocking(false).unwrap();
    writeln!(input, "{line}").unwrap();
    (child, reader)
}

/// Kills kmu after it commits a change but before it prints the result. A randomly timed kill
/// rarely hits that moment, so this test holds kmu there by blocking its output.
#[test]
fn committed_but_unacknowledged_change_is_fully_applied() {
    let scratch = crate::new_scratch();
    scratch.write("cluster.toml", "");
    let mut ledger = Ledger::default();
    for line in ["genECCKeyPair -i 2 -l pair", "genSymKey -t 31 -s 32 -l secret", "deleteKey -k 6"]
    {
        let (mut child, _reader) = start_with_blocked_output(&scratch, line);
        wait_until(|| found(&scratch.as_user(&OPTIONS, "findKey")).len() != ledger.kept.len());
        child.kill().unwrap();
        child.wait().unwrap();
        ledger.check(&scratch, Some(Exchange { line: line.to_owned(), reply: String::new() }), &[]);
    }
    ledger.stats.assert_no_damage();
    assert_eq!(ledger.stats.done_unacknowledged, 3);
    assert_eq!(ledger.kept.into_values().collect::<Vec<_>>(), ["pair", "secret"]);
}

#[test]
fn next_process_recovers_from_a_kill_during_cluster_setup() {
    let kills = env_or("KMU_CRASH_KILLS", 200).div_ceil(10);
    let mut rng = Rng::from_environment("KMU_CRASH_SEED", 20_261_125);
    // kmu is killed after a random delay of up to `window` microseconds. The window shrinks when
    // kmu finishes first, and grows when it doesn't.
    let mut window = 50_000;
    let mut interrupted = 0;
    while interrupted < kills {
        let scratch = crate::new_scratch();
        let mut child = scratch
            .command(&["--state", "s"])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        std::thread::sleep(Duration::from_micros(rng.below(window)));
        // The child may have exited already.
        let _ = child.kill();
        if child.wait().unwrap().success() {
            window -= window / 3;
        } else {
            window += window / 8;
            interrupted += 1;
        }
        let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l first\nlistUsers\n");
        let output = scratch.run(&["--state", "s"], lines).stdout();
        assert_eq!(handle(&output, "public key handle"), 6);
        assert!(output.contains("Number Of Users found 6\n"), "{output}");
    }
}
