//! Starts the user's program, and handles signals while it runs.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, File};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};
use std::{fmt, io, thread};

use crate::recording::test_files;
use kmu_client::posix::start_in_new_session;
use nix::errno::Errno;
use nix::sys::signal::{self, Signal};
use nix::unistd::{Pid, getpgid, getpgrp, getsid, tcgetpgrp};
use rustix::process::{WaitId, WaitIdOptions, waitid};
use signal_hook::consts::{SIGCHLD, SIGINT, SIGQUIT};
use signal_hook::flag;

use super::Error;
use crate::shell::signals::{fatal_signals_with, take_default_action, take_over};

/// How often to check for signals while a program runs.
const POLL_INTERVAL: Duration = Duration::from_millis(25);

/// How long a process group has to exit, both before SIGTERM and before SIGKILL.
const GRACE_PERIOD: Duration = Duration::from_secs(1);

/// Locked for writing while a program starts. See [`while_none_starts`].
static STARTING: RwLock<()> = RwLock::new(());

/// How a program ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    Exited(u8),
    Killed(i32),
}

impl Status {
    pub const SUCCESS: Self = Self::Exited(0);

    /// The exit status that a shell would report.
    pub fn number(self) -> u8 {
        match self {
            Self::Exited(status) => status,
            Self::Killed(signal) => u8::try_from(128 + signal).unwrap_or(u8::MAX),
        }
    }

    /// Returns kmu's own exit status, or dies of SIGINT. A shell stops its loop on Ctrl-C only if
    /// the command was killed by that signal.
    pub fn pass_on(self) -> u8 {
        if self == Self::Killed(SIGINT) {
            take_default_action(SIGINT);
        }
        self.number()
    }
}

impl From<ExitStatus> for Status {
    fn from(status: ExitStatus) -> Self {
        if let Some(signal) = status.signal() {
            return Self::Killed(signal);
        }
        let code = status.code().and_then(|code| u8::try_from(code).ok());
        Self::Exited(code.unwrap_or(u8::MAX))
    }
}

impl fmt::Display for Status {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Exited(status) => write!(formatter, "exited with {status}"),
            Self::Killed(number) => match Signal::try_from(number) {
                Ok(signal) => write!(formatter, "was killed by {signal}"),
                Err(_) => write!(formatter, "was killed by signal {number}"),
            },
        }
    }
}

/// Catches the signals that would end kmu before it has deleted its temporary files.
pub struct Signals(Vec<(i32, Arc<AtomicBool>)>);

/// Sets up a program's environment and standard streams.
pub type Configure<'a> = &'a dyn Fn(&mut Command) -> io::Result<()>;

impl Signals {
    /// Installs the handlers. A signal that is ignored stays ignored, for the program too.
    pub fn catch() -> io::Result<Self> {
        let mut flags = Vec::new();
        for signal in fatal_signals_with(&[SIGINT]) {
            let is_pending = Arc::default();
            flag::register(signal, Arc::clone(&is_pending))?;
            take_over(signal);
            flags.push((signal, is_pending));
        }

        // If SIGCHLD stayed ignored, the system would discard the program's exit status.
        flag::register(SIGCHLD, Arc::default())?;
        Ok(Self(flags))
    }

    /// Fails if a signal has arrived that wasn't passed on to a program.
    pub fn check(&self) -> Result<(), Error> {
        for (signal, is_pending) in &self.0 {
            if is_pending.load(Ordering::SeqCst) {
                return Err(Error::Interrupted(*signal));
            }
        }
        Ok(())
    }

    /// Runs a program in kmu's process group, and lets it decide what a signal means. Also returns
    /// the signals that kmu received meanwhile.
    pub fn run_in_foreground(
        &self,
        words: &[OsString],
        configure: Configure<'_>,
    ) -> Result<(Status, Vec<i32>), Error> {
        self.check()?;
        let mut process = Process::start(words, configure)?;

        let mut received = Vec::new();
        loop {
            let status = process.wait(POLL_INTERVAL)?;
            for (signal, is_pending) in &self.0 {
                if !is_pending.swap(false, Ordering::SeqCst) {
                    continue;
                }
                received.push(*signal);
                if status.is_none() && !is_from_terminal(*signal, process.pid()) {
                    // This fails only if the program has changed its user. Keep waiting for it.
                    let _ = signal::kill(process.pid(), Signal::try_from(*signal).ok());
                }
            }
            if let Some(status) = status {
                return Ok((status, received));
            }
        }
    }

    /// Runs a program in a session of its own. The status is `None` if it hasn't exited within
    /// `timeout`. A signal interrupts kmu.
    pub fn run_in_session(
        &self,
        words: &[OsString],
        configure: Configure<'_>,
        timeout: Duration,
    ) -> Result<(Option<Status>, Group), Error> {
        self.check()?;
        let leader = Process::start(words, &|command| {
            start_in_new_session(command);
            configure(command)
        })?;
        let mut group = Group { leader };

        let deadline = Instant::now() + timeout;
        loop {
            let status = group.leader.wait(POLL_INTERVAL)?;
            self.check()?;
            if status.is_some() || Instant::now() >= deadline {
                return Ok((status, group));
            }
        }
    }
}

/// Whether kmu's terminal can have sent `signal` to both kmu and the program.
fn is_from_terminal(signal: i32, program: Pid) -> bool {
    [SIGINT, SIGQUIT].contains(&signal)
        && getpgid(Some(program)) == Ok(getpgrp())
        && File::open("/dev/tty").is_ok_and(|terminal| tcgetpgrp(terminal) == Ok(getpgrp()))
}

/// A program and the other processes of its session, which are ended when this is dropped.
pub struct Group {
    leader: Process,
}

impl Group {
    /// Waits up to [`GRACE_PERIOD`] for all processes to exit, and returns whether they have.
    fn wait_until_empty(&mut self) -> bool {
        let deadline = Instant::now() + GRACE_PERIOD;
        while self.leader.is_running() || !running_groups(self.leader.pid()).is_empty() {
            if Instant::now() >= deadline {
                return false;
            }
            thread::sleep(Duration::from_millis(2));
        }
        true
    }

    fn send(&self, signal: Signal) {
        let mut groups = running_groups(self.leader.pid());
        groups.insert(self.leader.pid());
        for group in groups {
            // This fails if the processes have exited meanwhile.
            let _ = signal::killpg(group, signal);
        }
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        // A process such as `tee` may still be writing after the program has exited.
        if !self.leader.is_running() && self.wait_until_empty() {
            return;
        }

        self.send(Signal::SIGTERM);
        if !self.wait_until_empty() {
            self.send(Signal::SIGKILL);
            let _ = self.leader.wait(GRACE_PERIOD);
        }
    }
}

/// The process groups in which a session still has running processes. A command such as `timeout`
/// starts its own. Without Linux's `/proc`, only the leader's group can be found.
fn running_groups(session: Pid) -> BTreeSet<Pid> {
    if Path::new("/proc/self/stat").exists()
        && let Ok(processes) = fs::read_dir("/proc")
    {
        return processes.flatten().filter_map(|entry| running_group(&entry, session)).collect();
    }

    let is_running = signal::killpg(session, None).is_ok();
    if is_running { BTreeSet::from([session]) } else { BTreeSet::new() }
}

/// The group of the process with this entry in `/proc`, if it is running in `session`.
fn running_group(process: &fs::DirEntry, session: Pid) -> Option<Pid> {
    let pid = Pid::from_raw(process.file_name().to_str()?.parse().ok()?);
    if getsid(Some(pid)) != Ok(session) {
        return None;
    }

    // Skip zombies, which a container may never reap. The state follows the parenthesized name.
    let stat = fs::read(process.path().join("stat")).ok()?;
    let after_name = stat.rsplit(|byte| *byte == b')').next()?;
    if after_name.starts_with(b" Z") {
        return None;
    }
    getpgid(Some(pid)).ok()
}

/// A child process that can be waited for with a timeout.
struct Process {
    child: Child,
    /// Disconnects when the child exits or, on macOS, is stopped.
    exit: Receiver<()>,
}

impl Process {
    fn start(words: &[OsString], configure: Configure<'_>) -> Result<Self, Error> {
        let child = spawn_program_or_script(words, configure).map_err(|cause| Error::Start {
            program: words.first().map(PathBuf::from).unwrap_or_default(),
            cause,
        })?;

        // Nothing is ever sent: the channel disconnects when the waiting thread ends.
        let pid = rustix::process::Pid::from_child(&child);
        let (sender, exit) = mpsc::channel();
        thread::Builder::new().spawn(move || {
            // Leave the child for `wait` to reap, so that its ID stays valid until then.
            let options = WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
            let _ = rustix::io::retry_on_intr(|| waitid(WaitId::Pid(pid), options));
            drop(sender);
        })?;
        Ok(Self { child, exit })
    }

    fn wait(&mut self, timeout: Duration) -> io::Result<Option<Status>> {
        let has_waited = self.exit.recv_timeout(timeout) == Err(RecvTimeoutError::Timeout);
        // Once a stop has disconnected the channel, polling is the only way to notice the exit.
        if !has_waited && self.is_running() {
            thread::sleep(timeout);
        }
        Ok(self.child.try_wait()?.map(Status::from))
    }

    fn is_running(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(None))
    }

    fn pid(&self) -> Pid {
        Pid::from_raw(self.child.id().cast_signed())
    }
}

fn spawn_program_or_script(words: &[OsString], configure: Configure<'_>) -> io::Result<Child> {
    match spawn(words, configure) {
        // The shell interprets a script without `#!`, but rejects a binary for another system.
        Err(error) if error.raw_os_error() == Some(Errno::ENOEXEC as i32) => {
            let shell = ["/bin/sh", "-c", r#"exec "$0" "$@""#].map(OsString::from);
            spawn(&[&shell, words].concat(), configure)
        }
        result => result,
    }
}

fn spawn(words: &[OsString], configure: Configure<'_>) -> io::Result<Child> {
    let (program, arguments) = words.split_first().ok_or(io::ErrorKind::NotFound)?;
    let mut command = Command::new(program);
    configure(command.args(arguments))?;

    let _starting = STARTING.write().unwrap_or_else(PoisonError::into_inner);
    command.spawn()
}

/// Calls `write` while no other thread starts a program. A new process briefly inherits kmu's open
/// files, and a script can't be executed while it is open for writing.
pub fn while_none_starts<T>(write: impl FnOnce() -> T) -> T {
    let _guard = STARTING.read().unwrap_or_else(PoisonError::into_inner);
    write()
}

/// Returns advice to append to the error for a program that couldn't be started.
pub fn advice(program: &Path, cause: &io::Error) -> String {
    if !program.is_file() {
        return String::new();
    }
    if test_files::is_test(program) {
        return format!("; {}", test_files::advice(program));
    }

    let is_bare_name = program.parent() == Some(Path::new(""));
    let name = program.display();
    match cause.kind() {
        io::ErrorKind::NotFound if is_bare_name => format!("; did you mean ./{name}?"),
        io::ErrorKind::NotFound => String::from("; check its #! line, and its line endings"),
        io::ErrorKind::PermissionDenied => String::from("; make it executable with chmod +x"),
        _ => String::new(),
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn zombie_does_not_count_as_running() {
        let words = ["sleep", "600"].map(OsString::from);
        let mut process = Process::start(&words, &|command| {
            start_in_new_session(command);
            Ok(())
        })
        .unwrap();
        assert_eq!(running_groups(process.pid()), [process.pid()].into());
        process.child.kill().unwrap();
        process.exit.recv().unwrap_err();
        assert_eq!(signal::killpg(process.pid(), None), Ok(()));
        assert!(running_groups(process.pid()).is_empty());
    }
}
