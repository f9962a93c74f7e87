//! Tests that concurrent processes on one cluster never lose or duplicate keys, and see each
//! other's changes immediately.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use crate::support::repl::{Repl, code, found};
use crate::support::rng::{Rng, env_or};
use crate::support::{LOGIN, Scratch, handle};

const PROCESSES: usize = 8;
const COMMANDS: usize = 200;

/// The name and ID of each process's user. Each of the three users has several processes.
const USERS: [(&str, u16); PROCESSES] = [
    ("example_user", 3),
    ("alice", 4),
    ("bob", 5),
    ("example_user", 3),
    ("alice", 4),
    ("bob", 5),
    ("example_user", 3),
    ("example_user", 3),
];

/// The key doesn't exist, or isn't visible to this user.
const INVALID_HANDLE: u32 = 0xa8;

/// Another key already has this key ID.
const DUPLICATE_KEY_ID: u32 = 0xb4;

/// Returned when waiting for the database lock times out.
pub const STORAGE_FAILURE: u32 = 0xbc;

/// A key that kmu reported as created.
#[derive(Clone)]
struct Key {
    handle: u64,
    /// The key's label. Both keys of a pair have the same one.
    label: String,
    id: Option<String>,
    public: bool,
    owner: u16,
    shared_with: Option<u16>,
}

impl Key {
    fn visible_to(&self, user: u16) -> bool {
        self.public || self.owner == user || self.shared_with == Some(user)
    }
}

/// The expected state and the statistics, shared by all workers.
#[derive(Default)]
struct Shared {
    /// The token keys that the workers have created and not deleted, by handle.
    keys: BTreeMap<u64, Key>,
    /// Handles whose deletion was acknowledged.
    deleted: Vec<u64>,
    /// Every handle that was assigned, including those of session keys.
    given: BTreeSet<u64>,
    duplicates: u64,
    lost: u64,
    busy: u64,
    /// Replies that are neither a success nor an expected failure.
    errors: Vec<String>,
    commands: BTreeMap<&'static str, usize>,
    /// The longest time that a command took.
    longest: Duration,
}

impl Shared {
    /// Records that the cluster should now contain the token key `key`. Increments `duplicates` if
    /// another key has the same ID, unless the two are a key pair.
    fn expect_key(&mut self, key: Key) {
        let same_id = |other: &&Key| other.id.is_some() && other.id == key.id;
        let others = self.keys.values().filter(same_id);
        self.duplicates += others.filter(|other| other.label != key.label).count() as u64;
        self.keys.insert(key.handle, key);
    }

    fn visible_to(&self, user: u16) -> BTreeSet<u64> {
        self.keys.values().filter(|key| key.visible_to(user)).map(|key| key.handle).collect()
    }
}

struct Worker<'a> {
    repl: Repl,
    number: usize,
    user: u16,
    rng: Rng,
    shared: &'a Mutex<Shared>,
    session_keys: Vec<Key>,
    commands: usize,
}

impl Worker<'_> {
    fn shared(&self) -> MutexGuard<'_, Shared> {
        self.shared.lock().unwrap()
    }

    /// Runs `line`, adds it to the statistics under `kind`, and returns its return code and reply.
    /// The code is `None` after a lock timeout, which isn't a test failure.
    fn run(&mut self, kind: &'static str, line: &str) -> (Option<u32>, String) {
        let reply = self.repl.send(line);
        self.commands += 1;
        let mut shared = self.shared();
        *shared.commands.entry(kind).or_default() += 1;
        let code = code(&reply);
        if code == STORAGE_FAILURE {
            shared.busy += 1;
            return (None, reply);
        }
        (Some(code), reply)
    }

    fn error(&self, line: &str, reply: &str) {
        let text = format!("process {}: {line}: {reply}", self.number);
        self.shared().errors.push(text);
    }

    fn step(&mut self) {
        match self.rng.below(10) {
            0..4 => self.create(),
            4..6 => self.find(),
            6 => self.delete(),
            7 => self.check_visibility(),
            8 => self.persist_session_key(),
            _ => self.check_deleted_key(),
        }
    }

    fn create(&mut self) {
        let label = format!("w{}-{}", self.number, self.commands);
        let session = self.rng.one_in(4);
        let others: Vec<u16> = [3, 4, 5, 6].into_iter().filter(|user| *user != self.user).collect();
        let shared_with = (!session && self.rng.one_in(3)).then(|| *self.rng.pick(&others));
        // Use few IDs, so that the processes compete for them.
        let id = self.rng.one_in(3).then(|| format!("id{}", self.rng.below(60)));
        let pair = self.rng.one_in(2);
        let mut line = if pair { "genECCKeyPair -i 2" } else { "genSymKey -t 31 -s 16" }.to_owned();
        line += &format!(" -l {label}");
        if session {
            line += " -sess";
        }
        if let Some(user) = shared_with {
            line += &format!(" -u {user}");
        }
        if let Some(id) = &id {
            line += &format!(" -id {id}");
        }
        let (code, reply) = self.run("create", &line);
        match (code, &id) {
            (Some(0), _) => {}
            (Some(DUPLICATE_KEY_ID), Some(_)) | (None, _) => return,
            _ => return self.error(&line, &reply),
        }
        let owner = self.user;
        let key = |handle: u64, public: bool| {
            let shared_with = shared_with.filter(|_| !public);
            Key { handle, label: label.clone(), id: id.clone(), public, owner, shared_with }
        };
        let half = |name| handle(&reply, name);
        let keys = if pair {
            vec![key(half("public key handle"), true), key(half("private key handle"), false)]
        } else {
            vec![key(half("Key Handle"), false)]
        };
        let mut shared = self.shared.lock().unwrap();
        for key in keys {
            shared.duplicates += u64::from(!shared.given.insert(key.handle));
            if session {
                self.session_keys.push(key);
            } else {
                shared.expect_key(key);
            }
        }
    }

    /// Runs `findKey`, and counts a key as lost if this user should see it but it isn't listed.
    /// Keys that other workers create or delete during the search are ignored.
    fn find(&mut self) {
        let before = self.shared().visible_to(self.user);
        let (code, reply) = self.run("find", "findKey");
        match code {
            Some(0) => {}
            None => return,
            _ => return self.error("findKey", &reply),
        }
        let found: BTreeSet<u64> = found(&reply).into_iter().collect();
        let mut shared = self.shared();
        let after = shared.visible_to(self.user);
        let missed = before.intersection(&after).filter(|handle| !found.contains(handle)).count();
        shared.lost += missed as u64;
    }

    /// Deletes a random key owned by this worker's user, possibly one that another worker created.
    /// Removes it from `Shared::keys` first, so that other workers don't count it as lost.
    fn delete(&mut self) {
        let candidates: Vec<u64> = {
            let shared = self.shared();
            let own = shared.keys.values().filter(|key| key.owner == self.user);
            own.map(|key| key.handle).collect()
        };
        if candidates.is_empty() {
            return;
        }
        let handle = *self.rng.pick(&candidates);
        let Some(key) = self.shared().keys.remove(&handle) else { return };
        let line = format!("deleteKey -k {handle}");
        let (code, reply) = self.run("delete", &line);
        match code {
            Some(0) => self.shared().deleted.push(handle),
            None => self.shared().expect_key(key),
            _ => self.error(&line, &reply),
        }
    }

    /// Runs `getKeyInfo` on a random key. It must succeed if and only if the key is public, or is
    /// owned by or shared with this worker's user.
    fn check_visibility(&mut self) {
        let keys: Vec<Key> = self.shared().keys.values().cloned().collect();
        if keys.is_empty() {
            return;
        }
        let key = self.rng.pick(&keys).clone();
        let line = format!("getKeyInfo -k {}", key.handle);
        let (code, reply) = self.run("share", &line);
        let may_see = key.visible_to(self.user);
        match code {
            None => {}
            Some(0) if may_see => {}
            Some(INVALID_HANDLE) if !may_see => {}
            // Another worker may have just deleted the key. Workers remove a key from `keys` before
            // deleting it, so it counts as lost only if it is still there.
            Some(INVALID_HANDLE) => {
                let mut shared = self.shared();
                shared.lost += u64::from(shared.keys.contains_key(&key.handle));
            }
            _ => self.error(&line, &reply),
        }
    }

    fn check_deleted_key(&mut self) {
        let deleted = self.shared().deleted.clone();
        if deleted.is_empty() {
            return;
        }
        let line = format!("findSingleKey -k {}", self.rng.pick(&deleted));
        let (code, reply) = self.run("find", &line);
        if !matches!(code, None | Some(INVALID_HANDLE)) {
            self.error(&line, &reply);
        }
    }

    fn persist_session_key(&mut self) {
        let Some(key) = self.session_keys.pop() else { return };
        let line = format!("setAttribute -o {} -a 1\n1", key.handle);
        let (code, reply) = self.run("keep", &line);
        match code {
            Some(0) => self.shared().expect_key(key),
            // Another process may have taken the ID in the meantime.
            None | Some(DUPLICATE_KEY_ID) => self.session_keys.insert(0, key),
            _ => self.error(&line, &reply),
        }
    }
}

/// Calls `action` on `PROCESSES` threads at once, passing each its index, and returns the results.
/// A panic fails the test without leaving the other threads waiting.
fn all_at_once<T: Send>(action: impl Fn(usize) -> T + Sync) -> Vec<T> {
    std::thread::scope(|scope| {
        let action = &action;
        let workers: Vec<_> =
            (0..PROCESSES).map(|number| scope.spawn(move || action(number))).collect();
        workers.into_iter().map(|worker| worker.join().unwrap()).collect()
    })
}

#[test]
fn no_keys_are_lost_or_duplicated_by_eight_concurrent_processes() {
    let commands = mix(&crate::new_scratch(), PROCESSES, |commands| commands == COMMANDS);
    assert_eq!(commands, PROCESSES * COMMANDS);
}

/// Runs random commands in several processes until `is_enough` returns true for each, and checks
/// that no key was lost or duplicated. Returns the number of commands.
pub fn mix(scratch: &Scratch, processes: usize, is_enough: impl Fn(usize) -> bool + Sync) -> usize {
    scratch.write("cluster.toml", "max_keys = 1000000\n");
    let options = ["--cluster", "cluster.toml"];
    // Create the cluster before starting the workers. Creating it may print warnings, which would
    // count as errors on a worker's stderr.
    scratch.run(&options, "");
    let seed = env_or("KMU_CONCURRENCY_SEED", 1);
    let shared = Mutex::new(Shared::default());
    std::thread::scope(|scope| {
        for (number, (name, user)) in USERS.into_iter().cycle().take(processes).enumerate() {
            let repl = Repl::logged_in(scratch, &options, name);
            let (shared, is_enough) = (&shared, &is_enough);
            scope.spawn(move || {
                let rng = Rng::new(seed * processes as u64 + number as u64);
                let session_keys = Vec::new();
                let mut worker =
                    Worker { repl, number, user, rng, shared, session_keys, commands: 0 };
                while !is_enough(worker.commands) {
                    worker.step();
                }
                let longest = worker.repl.longest;
                let errors = worker.repl.finish();
                let mut shared = shared.lock().unwrap();
                shared.longest = shared.longest.max(longest);
                // Another process may have deleted the key, or taken the ID, in the meantime.
                let races = ["there is no such key", "the ID is taken"];
                let errors =
                    errors.lines().filter(|line| !races.iter().any(|it| line.contains(it)));
                shared.errors.extend(errors.map(str::to_owned));
            });
        }
    });
    let mut shared = shared.into_inner().unwrap();
    // Check the final state in new sessions, and decrypt every key record.
    for (name, user) in &USERS[..3] {
        let mut repl = Repl::logged_in(scratch, &[], name);
        let there: BTreeSet<u64> = found(&repl.send("findKey")).into_iter().collect();
        let expected = shared.visible_to(*user);
        shared.lost += expected.difference(&there).count() as u64;
        let unknown = there.difference(&expected).map(|handle| format!("{name} sees {handle}"));
        shared.errors.extend(unknown);
        for handle in &there {
            let reply = repl.send(&format!("getAttribute -o {handle} -a 3 -out label"));
            shared.lost += u64::from(code(&reply) != 0);
        }
    }
    println!(
        "{processes} processes, {:?}, {} handles given, {} keys at the end: \
         duplicates {}, lost {}, busy {}, errors {}, longest wait {:?}",
        shared.commands,
        shared.given.len(),
        shared.keys.len(),
        shared.duplicates,
        shared.lost,
        shared.busy,
        shared.errors.len(),
        shared.longest
    );
    assert_eq!((shared.duplicates, shared.lost), (0, 0));
    assert!(shared.errors.is_empty(), "{:#?}", shared.errors);
    shared.commands.values().sum()
}

#[test]
fn eight_processes_racing_to_initialize_create_one_cluster() {
    for _ in 0..10 {
        let scratch = crate::new_scratch();
        let handles = all_at_once(|number| {
            let lines = format!("{LOGIN}\ngenECCKeyPair -i 2 -l w{number}\nfindKey\n");
            let output = scratch.run(&["--state", "fresh/state"], lines).succeeded();
            [handle(&output, "public key handle"), handle(&output, "private key handle")]
        });
        let handles = handles.into_iter().flatten();
        let distinct: BTreeSet<u64> = handles.collect();
        assert_eq!(distinct, (6..6 + 2 * PROCESSES as u64).collect());
        let output = scratch.run(&["--state", "fresh/state"], "listUsers\n").stdout();
        assert!(output.contains("Number Of Users found 6\n"), "{output}");
    }
}

#[test]
fn only_one_of_eight_processes_racing_to_use_the_same_key_id_succeeds() {
    let scratch = crate::new_scratch();
    drop(Repl::start(&scratch, &[]));
    let repl = all_at_once(|number| Mutex::new(Repl::logged_in(&scratch, &[], USERS[number].0)));
    for round in 0..25 {
        let line = format!("genSymKey -t 31 -s 16 -l x -id wanted{round}");
        let codes = all_at_once(|number| code(&repl[number].lock().unwrap().send(&line)));
        let count = |code: u32| codes.iter().filter(|other| **other == code).count();
        assert_eq!((count(0), count(DUPLICATE_KEY_ID)), (1, PROCESSES - 1), "{codes:x?}");
    }
}

#[test]
fn sessions_share_token_keys_but_not_session_keys_or_logins() {
    let scratch = crate::new_scratch();
    let mut one = Repl::logged_in(&scratch, &[], "example_user");
    let mut other = Repl::logged_in(&scratch, &[], "example_user");
    let reply = one.send("genSymKey -t 31 -s 16 -l mine -sess");
    let session = handle(&reply, "Key Handle");
    for line in [
        format!("findSingleKey -k {session}"),
        format!("getKeyInfo -k {session}"),
        format!("deleteKey -k {session}"),
        format!("setAttribute -o {session} -a 1\n1"),
        format!("getAttribute -o {session} -a 512 -out never"),
        format!("exSymKey -k {session} -out never -w 4"),
    ] {
        assert_eq!(code(&other.send(&line)), INVALID_HANDLE, "{line}");
    }
    assert_eq!(found(&other.send("findKey")), [0; 0]);
    assert_eq!(found(&one.send("findKey")), [session]);

    let token = handle(&other.send("genSymKey -t 31 -s 16 -l both"), "Key Handle");
    let look = format!("findSingleKey -k {token}");
    assert_eq!(code(&one.send(&look)), 0);
    assert_eq!(code(&one.send(&format!("deleteKey -k {token}"))), 0);
    assert_eq!(code(&other.send(&look)), INVALID_HANDLE);
    assert_eq!(code(&other.send(&format!("deleteKey -k {token}"))), INVALID_HANDLE);

    // A login only applies to its own session.
    let mut third = Repl::start(&scratch, &[]);
    assert_eq!(code(&third.send("findKey")), 0xa0);
    assert_eq!(code(&one.send("logoutHSM")), 0);
    assert_eq!(code(&one.send("findKey")), 0xa0);
    assert_eq!(code(&other.send("findKey")), 0);
}

#[test]
fn failed_login_count_is_shared_between_processes() {
    let scratch = crate::new_scratch();
    drop(Repl::start(&scratch, &[]));
    let codes = all_at_once(|_| {
        let mut repl = Repl::start(&scratch, &[]);
        code(&repl.send("loginHSM -u CU -s bob -p wrong_pwd"))
    });
    let count = |code: u32| codes.iter().filter(|other| **other == code).count();
    assert_eq!((count(0xa3), count(0xa5)), (5, 3), "{codes:x?}");
}
