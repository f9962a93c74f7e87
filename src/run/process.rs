//! Starts the user's program, and handles signals while it runs.

use std::fmt;
use std::io::{self, Read};
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::Path;
use std::process::{Child, Command, ExitStatus};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use kmu_client::posix::is_ignored;
use nix::sys::signal::{self, Signal};
use nix::unistd::Pid;
use signal_hook::consts::SIGCHLD;
use signal_hook::{flag, low_level};

use super::Error;
use crate::shell::signals::take_over;

/// The signals that a terminal sends to the whole process group, and so to the program too.
const FROM_TERMINAL: [Signal; 2] = [Signal::SIGINT, Signal::SIGQUIT];

const FORWARDED: [Signal; 5] =
    [Signal::SIGTERM, Signal::SIGHUP, Signal::SIGALRM, Signal::SIGUSR1, Signal::SIGUSR2];

/// How often to check on the program anyway, in case kmu was started with SIGCHLD blocked.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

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
}

impl From<ExitStatus> for Status {
    fn from(status: ExitStatus) -> Self {
        let code = status.code().and_then(|code| u8::try_from(code).ok());
        status.signal().map_or(Self::Exited(code.unwrap_or(u8::MAX)), Self::Killed)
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
pub struct Signals {
    received: Vec<(Signal, Arc<AtomicBool>)>,
    /// Gets a byte for each signal, including SIGCHLD.
    wakeups: UnixStream,
}

impl Signals {
    /// Installs the handlers. A signal that is ignored stays ignored, for the program too.
    pub fn catch() -> io::Result<Self> {
        let (wakeups, waker) = UnixStream::pair()?;
        let mut received = Vec::new();
        for signal in FROM_TERMINAL.into_iter().chain(FORWARDED) {
            if !is_ignored(signal as i32) {
                let is_received = Arc::default();
                flag::register(signal as i32, Arc::clone(&is_received))?;
                low_level::pipe::register(signal as i32, waker.try_clone()?)?;
                take_over(signal as i32);
                received.push((signal, is_received));
            }
        }
        low_level::pipe::register(SIGCHLD, waker)?;
        Ok(Self { received, wakeups })
    }

    /// Fails if a signal has arrived while no program was there to get it.
    pub fn check(&self) -> Result<(), Error> {
        self.take().map_or(Ok(()), |signal| Err(Error::Interrupted(signal as i32)))
    }

    /// Runs a program in kmu's process group, and lets it decide what a signal means.
    pub fn run_in_foreground(&self, command: &mut Command) -> Result<Status, Error> {
        self.check()?;
        let mut child = spawn(command)?;
        loop {
            if let Some(status) = child.try_wait()? {
                return Ok(status.into());
            }
            while let Some(signal) = self.take() {
                if FORWARDED.contains(&signal) {
                    // This fails only if the program has changed its user. Keep waiting for it.
                    let _ = signal::kill(pid(&child), signal);
                }
            }
            self.sleep(POLL_INTERVAL)?;
        }
    }

    /// Runs a program in a process group of its own. The status is `None` if it hasn't exited
    /// within `timeout`. A signal interrupts kmu.
    pub fn run_in_group(
        &self,
        command: &mut Command,
        timeout: Duration,
    ) -> Result<(Option<Status>, Group), Error> {
        let mut group = Group(spawn(command.process_group(0))?);
        let deadline = Instant::now() + timeout;
        loop {
            self.check()?;
            let status = group.0.try_wait()?;
            let left = deadline.saturating_duration_since(Instant::now());
            if status.is_some() || left.is_zero() {
                return Ok((status.map(Status::from), group));
            }
            self.sleep(left.min(POLL_INTERVAL))?;
        }
    }

    fn take(&self) -> Option<Signal> {
        let mut received = self.received.iter();
        received.find(|(_, flag)| flag.swap(false, Ordering::SeqCst)).map(|(signal, _)| *signal)
    }

    /// Sleeps until a signal arrives or `time` has passed.
    fn sleep(&self, time: Duration) -> io::Result<()> {
        self.wakeups.set_read_timeout(Some(time))?;
        // A timeout and an interruption are both errors here, and both end the sleep.
        let _ = (&self.wakeups).read(&mut [0; 64]);
        Ok(())
    }
}

/// A program's process group, which is killed when this is dropped.
pub struct Group(Child);

impl Drop for Group {
    fn drop(&mut self) {
        // These fail if the processes have already exited. The program may have left its group.
        let _ = signal::killpg(pid(&self.0), Signal::SIGKILL);
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn spawn(command: &mut Command) -> Result<Child, Error> {
    command.spawn().map_err(|cause| Error::Start { program: command.get_program().into(), cause })
}

fn pid(child: &Child) -> Pid {
    Pid::from_raw(child.id().cast_signed())
}

/// Returns advice to append to the error for a program that couldn't be started.
pub fn advice(program: &Path, cause: &io::Error) -> String {
    let is_bare_name = program.parent() == Some(Path::new(""));
    let name = program.display();
    match cause.kind() {
        _ if !program.is_file() => String::new(),
        io::ErrorKind::NotFound if is_bare_name => format!("; did you mean ./{name}?"),
        io::ErrorKind::NotFound => String::from("; check its #! line, and its line endings"),
        io::ErrorKind::PermissionDenied => String::from("; make it executable with chmod +x"),
        _ if cause.raw_os_error() == Some(nix::errno::Errno::ENOEXEC as i32) => {
            String::from("; a script needs a first line such as #!/bin/sh")
        }
        _ => String::new(),
    }
}
