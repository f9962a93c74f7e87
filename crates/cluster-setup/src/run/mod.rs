//! The state that the processes of one `kmu run` share: its faults, their counts, the clock and
//! the [`journal`]. This module is for kmu's own crates, and isn't part of the stable interface.
//!
//! The state is a small file in the run's directory. Each access opens and locks it anew, which
//! excludes other threads and forked children as well as other processes.

pub mod journal;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use kmu_hsm::coordinator::{Coordinator, Request};
use kmu_hsm::fault::{Fault, Operation, Target};
use kmu_hsm::{Clock, Handle, Milliseconds};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::environment;
use crate::run_directory::RunDirectory;
use journal::{Event, RequestKind, SentRequest};

/// The start of the fault target `request N`.
const NUMBERED: &str = "request ";

thread_local! {
    /// The number of this thread's latest request.
    static LATEST_REQUEST: Cell<u64> = const { Cell::new(0) };
}

/// A handle to a run's shared state.
#[derive(Clone)]
pub struct Run {
    directory: RunDirectory,
}

/// How every process of a run sets up the cluster.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Conditions {
    /// The lines of `--fault`.
    pub faults: Vec<String>,
    /// Whether the cluster file's faults are turned off.
    pub ignores_configured_faults: bool,
    /// Whether waits take real time.
    pub waits: bool,
    /// The `N` of a fault target `request N` that also matches every later request.
    pub outage: Option<u64>,
    /// See [`Coordinator::scatters_handles`].
    pub scatters_handles: bool,
    /// See [`Coordinator::pads_signatures`].
    pub pads_signatures: bool,
}

/// The contents of the state file. Only a restart makes it shorter, so one write replaces it.
#[derive(Default, Serialize, Deserialize)]
struct State {
    conditions: Conditions,
    start: Milliseconds,
    skipped: Milliseconds,
    /// The latest reading of the clock, which keeps it from running backward between processes.
    now: Milliseconds,
    /// The time of the latest request.
    last_request: Milliseconds,
    requests: u64,
    /// How often the faults have been triggered, by [`fault_key`].
    counts: BTreeMap<String, u32>,
    /// The requests that have triggered a fault with the target `request N`.
    numbered: Vec<u64>,
}

/// How far a run has come.
#[derive(Default)]
pub struct Progress(State);

impl Progress {
    /// The time from the start of the run to its latest request.
    #[must_use]
    pub fn elapsed(&self) -> Milliseconds {
        self.0.last_request.saturating_sub(self.0.start)
    }

    /// Whether a fault with the target `request N` has been triggered for this `number`.
    #[must_use]
    pub fn has_triggered_request(&self, number: u64) -> bool {
        self.0.numbered.contains(&number)
    }

    /// Returns those of `faults` that no request has triggered.
    #[must_use]
    pub fn untriggered(&self, faults: &[Fault]) -> Vec<Fault> {
        let keyed = faults.iter().zip(fault_keys(faults));
        let unused = keyed.filter(|(_, key)| !self.0.counts.contains_key(key));
        unused.map(|(fault, _)| fault.clone()).collect()
    }
}

/// Parses the fault target `request N` into a command name that only a run matches.
#[must_use]
pub fn numbered_target(word: &str) -> Option<&'static str> {
    let number: u64 = word.strip_prefix(NUMBERED)?.trim_start().parse().ok()?;
    if number == 0 {
        return None;
    }
    // A target is a static string. Faults are parsed only at startup and when their file changes.
    Some(format!("{NUMBERED}{number}").leak())
}

impl Run {
    /// Starts a run and its clock in an existing, private directory.
    ///
    /// # Errors
    /// If the state can't be written.
    pub fn create(directory: &Path, conditions: Conditions) -> io::Result<Self> {
        let run = Self { directory: RunDirectory::new(directory.to_owned()) };
        let start = Clock::System.now();
        let state = State { conditions, start, now: start + 1, ..State::default() };
        File::create(run.journal_file())?;
        fs::write(run.state_file(), serde_json::to_vec(&state)?)?;
        Ok(run)
    }

    /// The run that started this process, if any.
    #[must_use]
    pub fn current() -> Option<&'static Self> {
        static CURRENT: OnceLock<Option<Run>> = OnceLock::new();
        let find = || Some(Self { directory: environment::run_directory()?.clone() });
        CURRENT.get_or_init(find).as_ref()
    }

    /// The run's directory.
    #[must_use]
    pub fn directory(&self) -> &RunDirectory {
        &self.directory
    }

    /// The state directory of the run's cluster.
    #[must_use]
    pub fn cluster(&self) -> PathBuf {
        self.directory.cluster()
    }

    /// Returns how far the run has come.
    ///
    /// # Errors
    /// If the run has ended, or its state can't be read.
    pub fn progress(&self) -> io::Result<Progress> {
        self.lock()?.read().map(Progress)
    }

    /// Turns off all faults for the processes that start from now on.
    ///
    /// # Errors
    /// If the run has ended, or its state can't be written.
    pub fn clear_faults(&self) -> io::Result<()> {
        let waits = self.conditions()?.waits;
        self.restart(Conditions { ignores_configured_faults: true, waits, ..Conditions::default() })
    }

    /// Empties the journal and numbers requests from 1 again, for another program on the same
    /// cluster. The clock keeps running, and faults that are used up stay so.
    ///
    /// # Errors
    /// If the run has ended, or its state can't be written.
    pub fn restart(&self, conditions: Conditions) -> io::Result<()> {
        let lock = self.lock()?;
        let state = State { conditions, requests: 0, numbered: Vec::new(), ..lock.read()? };
        fs::remove_file(self.journal_file())?;
        File::create(self.journal_file())?;
        lock.write(&state)?;
        lock.0.set_len(serde_json::to_vec(&state)?.len() as u64)
    }

    /// Ends the run. From now on, its processes can neither make requests nor open the cluster.
    ///
    /// # Errors
    /// If the run has already ended, or its state can't be deleted.
    pub fn end(&self) -> io::Result<()> {
        let _lock = self.lock()?;
        fs::remove_file(self.state_file())
    }

    pub(crate) fn conditions(&self) -> io::Result<Conditions> {
        Ok(self.lock()?.read()?.conditions)
    }

    /// Returns the hook for a cluster of this run, and the clock to use with it.
    pub(crate) fn join(&'static self) -> io::Result<(Box<dyn Coordinator>, Clock)> {
        let State { conditions, start, .. } = self.lock()?.read()?;
        journal::join(self);
        let clock = if conditions.waits { Clock::System } else { Clock::new_virtual() };
        Ok((Box::new(Member { run: self, start, conditions }), clock))
    }

    /// Locks the state. The run can't end while the lock is held.
    pub(crate) fn lock(&self) -> io::Result<Lock> {
        let file = self.directory.open(&self.state_file())?;
        let lock = Lock::acquire(file)?;
        // The run may have ended, and deleted the file, while we waited.
        let is_deleted = lock.0.metadata()?.nlink() == 0;
        if is_deleted { Err(self.directory.ended()) } else { Ok(lock) }
    }

    fn state_file(&self) -> PathBuf {
        self.directory.path().join("state.json")
    }

    fn journal_file(&self) -> PathBuf {
        self.directory.path().join("journal.json")
    }
}

/// The locked state file.
pub(crate) struct Lock(File);

impl Lock {
    /// Waits for an exclusive lock on `file`, and retries if a signal interrupts the wait.
    fn acquire(file: File) -> io::Result<Self> {
        while let Err(error) = file.lock() {
            if error.kind() != io::ErrorKind::Interrupted {
                return Err(error);
            }
        }
        Ok(Self(file))
    }

    fn read(&self) -> io::Result<State> {
        let mut text = Vec::new();
        (&self.0).read_to_end(&mut text)?;
        Ok(serde_json::from_slice(&text)?)
    }

    fn write(&self, state: &State) -> io::Result<()> {
        self.0.write_all_at(&serde_json::to_vec(state)?, 0)
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        // Closing the file isn't enough if a forked child has inherited it. Unlocking can't fail.
        let _ = self.0.unlock();
    }
}

impl State {
    fn read_clock(&mut self) -> Milliseconds {
        self.now = self.now.max(Clock::System.now().saturating_add(self.skipped));
        self.now
    }

    /// Triggers the first fault that matches request `number` and isn't used up, and returns its
    /// index in `faults`.
    fn trigger(&mut self, request: &Request<'_>, number: u64, faults: &[Fault]) -> Option<usize> {
        // In an outage, every later request counts as the one that began it.
        let effective_number = match self.conditions.outage {
            Some(start) => start.min(number),
            None => number,
        };

        for (index, fault) in faults.iter().enumerate() {
            let key = fault_key(fault, &faults[..index]);
            let count = self.counts.get(&key).copied().unwrap_or(0);
            let is_used_up = fault.times.is_some_and(|times| count >= times);
            if !applies_to(fault, request, effective_number) || is_used_up {
                continue;
            }

            self.counts.insert(key, count.saturating_add(1));
            // List the requests that `request N` faults hit, but only the first of an outage.
            let continues_outage = number > effective_number;
            if !continues_outage && targets_number(fault, number) {
                self.numbered.push(number);
            }
            return Some(index);
        }
        None
    }
}

/// Whether `fault` applies to `request`, which has the given `number`.
fn applies_to(fault: &Fault, request: &Request<'_>, number: u64) -> bool {
    if targets_number(fault, number) {
        // The target matches, so check only the fault's other conditions.
        request.matches(&Fault { target: Target::Any, ..fault.clone() })
    } else {
        request.matches(fault)
    }
}

/// Whether the fault's target is `request N`, with `number` as N.
fn targets_number(fault: &Fault, number: u64) -> bool {
    matches!(fault.target, Target::Command(name) if name == format!("{NUMBERED}{number}"))
}

/// The [`fault_key`] of each fault.
fn fault_keys(faults: &[Fault]) -> impl Iterator<Item = String> {
    faults.iter().enumerate().map(|(index, fault)| fault_key(fault, &faults[..index]))
}

/// Identifies a fault across processes, by its settings and the number of equal faults before
/// it. Positions wouldn't do, because a script can edit the faults file.
fn fault_key(fault: &Fault, earlier_faults: &[Fault]) -> String {
    let copies = earlier_faults.iter().filter(|earlier| *earlier == fault).count();

    let Fault { target, node, user, times, code, delay, down, stop } = fault;
    let target = match *target {
        Target::Any => json!(null),
        Target::Operation(operation) => json!(operation as u8),
        Target::Command(name) => json!(name),
    };
    let code = code.map(|code| code.0);
    let stop = stop.map(|stop| stop as u8);
    json!([target, node, user, times, code, delay, down, stop, copies]).to_string()
}

/// A process's part in a run.
struct Member {
    run: &'static Run,
    start: Milliseconds,
    conditions: Conditions,
}

impl Coordinator for Member {
    fn start(&self) -> Milliseconds {
        self.start
    }

    fn advance(&self, skipped: Milliseconds) -> io::Result<Milliseconds> {
        let lock = self.run.lock()?;
        let mut state = lock.read()?;
        state.skipped = state.skipped.saturating_add(skipped);
        state.now = state.now.saturating_add(skipped);
        let now = state.read_clock();
        lock.write(&state)?;
        Ok(now)
    }

    /// Counts and journals a request. Returns the index of the fault that it triggers, if any.
    fn admit(&self, request: &Request<'_>, faults: &[Fault]) -> io::Result<Option<usize>> {
        let lock = self.run.lock()?;
        let mut state = lock.read()?;

        // A request without a number of its own shares that of this thread's latest one.
        let gets_own_number = request.is_new && request.is_counted();
        if gets_own_number {
            state.requests += 1;
            LATEST_REQUEST.set(state.requests);
        }
        let number = LATEST_REQUEST.get();

        state.last_request = state.read_clock();
        let fault_index = state.trigger(request, number, faults);
        lock.write(&state)?;

        // Now that the state is saved, journal what happened.
        if gets_own_number {
            self.run.append(Event::Sent(sent_request(request, number)))?;
        }
        if fault_index.is_some_and(|index| has_action(&faults[index])) {
            self.run.append(Event::Injected(request.info.command.to_owned()))?;
        }
        Ok(fault_index)
    }

    fn note_creation(&self, key: Handle, label: &str) {
        journal::note(|| Event::Created {
            handle: key.0,
            request: LATEST_REQUEST.get(),
            label: label.to_owned(),
        });
    }

    fn note_deletion(&self, key: Handle) {
        journal::note(|| Event::Deleted { handle: key.0, request: LATEST_REQUEST.get() });
    }

    fn note_export(&self, key: Handle) {
        journal::note(|| Event::Exported(key.0));
    }

    fn scatters_handles(&self) -> bool {
        self.conditions.scatters_handles
    }

    fn pads_signatures(&self) -> bool {
        self.conditions.pads_signatures
    }
}

fn sent_request(request: &Request<'_>, number: u64) -> SentRequest {
    let kind = match request.info.operation {
        Operation::Create => RequestKind::Create,
        Operation::Use => RequestKind::Use,
        Operation::Login => RequestKind::Login,
        Operation::Logout => RequestKind::Logout,
        Operation::Find => RequestKind::Find,
        _ => RequestKind::Other,
    };
    let name = request.info.command.to_owned();
    SentRequest { number, name, has_effect: request.changes_something(), kind }
}

/// Whether a fault does anything to a request, unlike `pass`.
fn has_action(fault: &Fault) -> bool {
    fault.code.is_some() || fault.down || fault.stop.is_some() || fault.delay > 0
}
