//! The journal in which the processes of a run note what they do, one line of JSON per event. It
//! never contains a password or key material. Outside a run, noting an event does nothing.

use std::cell::Cell;
use std::ffi::OsString;
use std::fmt::Display;
use std::fs::{self, File};
use std::io::{self, Write};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use kmu_hsm::return_code::ReturnCode;
use serde::{Deserialize, Serialize};

use super::Run;

/// The run whose cluster this process has opened.
static JOINED: OnceLock<&'static Run> = OnceLock::new();

thread_local! {
    static THREAD: u64 = {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        NEXT.fetch_add(1, Ordering::Relaxed)
    };
    /// Whether the journal has events of a call that this thread hasn't ended yet.
    static IS_IN_CALL: Cell<bool> = const { Cell::new(false) };
    /// Whether the current call's input has a word that may be a password.
    static HAS_SECRET: Cell<bool> = const { Cell::new(false) };
}

/// A process ID and a thread number. A thread makes one call at a time.
pub type Thread = (u32, u64);

/// Something that a thread did. A call is a tool's command or a library's function.
#[derive(Serialize, Deserialize)]
pub enum Event {
    /// A tool or library opened the cluster.
    Opened,
    /// A tool, identified by its name, began a command.
    Command(String, Vec<Argument>),
    /// The current call sent a request. In a library, the first request begins the call.
    Sent(SentRequest),
    /// A request with this name triggered a fault.
    Injected(String),
    /// The current call wraps, exports or masks the key with this handle.
    Exported(u64),
    /// The current call created a key.
    Created {
        /// The key's handle.
        handle: u64,
        /// The number of the request.
        request: u64,
        /// The key's label.
        label: String,
    },
    /// The current call deleted a persistent key.
    Deleted {
        /// The key's handle.
        handle: u64,
        /// The number of the request.
        request: u64,
    },
    /// The current call failed for this reason, in the words of the tool or library.
    Reason(String),
    /// The current call failed in a way that a run has advice for.
    Cause(Cause),
    /// A library's function with this name failed before it sent a request. This begins a call that
    /// reports don't list.
    Refused(String),
    /// The current call ended in a tool or a library, identified by its name.
    Ended(String, CallResult),
    /// The process couldn't connect, because no HSM was up.
    Unreachable,
    /// A tool, identified by its name, was more forgiving than the real one may be.
    Forgave(String, Difference),
}

/// A word of a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Argument {
    /// A word that is safe to show, and the same in every run.
    Text(String),
    /// A password, or a word that may be one.
    Secret,
    /// A file's absolute path, after a prefix such as `--path=`.
    File(String, OsString),
    /// The length in characters of data such as a signature, after a prefix such as `--data=`.
    Data(String, usize),
}

/// A request that the fault target `any` matches.
#[derive(Clone, Serialize, Deserialize)]
pub struct SentRequest {
    /// The `N` of the fault target `request N`.
    pub number: u64,
    /// The name under which a fault can target the request.
    pub name: String,
    /// Whether losing the response differs from losing the request.
    pub has_effect: bool,
    /// The request's group.
    pub kind: RequestKind,
}

/// The groups of requests that a sweep tells apart.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequestKind {
    /// The group `create`.
    Create,
    /// The group `use`.
    Use,
    /// The group `login`.
    Login,
    /// The group `logout`.
    Logout,
    /// The group `find`.
    Find,
    /// Any other group.
    Other,
}

/// How a call ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallResult {
    /// The call succeeded.
    Ok,
    /// The call failed with an HSM's return code.
    Code(u32),
    /// The call failed with a PKCS#11 return code.
    Pkcs11(u32),
    /// The call failed without a return code.
    Failed,
    /// The tool didn't accept the command or its arguments.
    Rejected,
    /// The command succeeded, but its key is on fewer HSMs than `-min_srv`.
    TooFewHsms,
    /// The command did nothing, as when the user doesn't confirm it.
    Skipped,
    /// The command ended the session, or only printed help.
    Unlisted,
}

/// A reason for a failure that may lie in how the run was set up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cause {
    /// The credentials are missing or wrong.
    Credentials,
    /// The key doesn't exist.
    MissingKey,
    /// The cluster is already activated.
    Activated,
}

impl Cause {
    /// The cause that an HSM's return code implies, if any.
    #[must_use]
    pub fn of_code(code: ReturnCode) -> Option<Self> {
        match code {
            ReturnCode::NOT_LOGGED_IN
            | ReturnCode::LOGIN_FAILURE
            | ReturnCode::UNKNOWN_USER_NAME => Some(Self::Credentials),
            ReturnCode::INVALID_HANDLE => Some(Self::MissingKey),
            _ => None,
        }
    }
}

/// A way in which kmu's tools are more forgiving than the real ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Difference {
    /// A value was in quotes.
    Quotes,
    /// The session ended with `quit`.
    Quit,
    /// The input ended without `exit`.
    NoExit,
    /// A signature used a curve that the real tool lacks.
    Curve,
    /// Users were changed through a configuration file that omits an HSM.
    OmittedHsm,
    /// A signature was verified on a curve that the real tool lacks.
    VerificationCurve,
    /// A wait for `-min_srv` had no time limit, and kmu gave up.
    EndlessWait,
    /// kmu logged in without a `loginHSM` command.
    AutomaticLogin,
    /// A command in a script file contained the word `shell`.
    ShellWord,
    /// The session ended with `exit`.
    Exit,
    /// A line began with a prompt.
    PastedPrompt,
    /// The input had a byte-order mark, or lines that end with CR.
    Encoding,
    /// An ECDSA signature was written without padding.
    UnpaddedSignature,
    /// A file was signed or verified that is too large for the real tool.
    LargeMessage,
    /// A key was wrapped or unwrapped with an IV that the real tool doesn't allow.
    CustomIv,
    /// A generated RSA private key happened to have a length that can be wrapped without padding.
    UnpaddedRsaWrap,
    /// A key was shared with more users than the real tool allows.
    TooManySharedUsers,
    /// `--data-type` was omitted where the real tool requires it.
    OmittedDataType,
}

/// Whether this process uses the cluster of a run.
#[must_use]
pub fn is_kept() -> bool {
    JOINED.get().is_some()
}

/// Adds an event to the journal. `event` is called only in a run.
pub fn note(event: impl FnOnce() -> Event) {
    if let Some(run) = JOINED.get() {
        // If the journal is gone or can't be written, the next request reports it.
        let _ = run.append(event());
    }
}

/// Whether the journal has events of a call that this thread hasn't ended yet.
#[must_use]
pub fn is_in_call() -> bool {
    is_kept() && IS_IN_CALL.get()
}

/// Notes why the current call failed. `reason` must not quote a password.
pub fn note_reason(reason: &dyn Display) {
    if is_in_call() {
        note(|| Event::Reason(reason.to_string()));
    }
}

/// Like [`note_reason`], for a message that may quote the call's input. It is dropped if that input
/// may contain a password.
pub fn note_message(message: &dyn Display) {
    if !HAS_SECRET.get() {
        note_reason(message);
    }
}

/// Makes [`note_message`] drop the current call's messages, because they may quote a password that
/// isn't among its arguments.
pub fn withhold_messages() {
    HAS_SECRET.set(true);
}

/// Lets [`note_message`] keep the current call's messages, because they can't quote its password.
pub fn allow_messages() {
    HAS_SECRET.set(false);
}

/// Ends the current call of the tool or library `client`, if the journal has any of its events.
pub fn end_call(client: &str, result: impl FnOnce() -> CallResult) {
    if is_in_call() {
        note(|| Event::Ended(client.to_owned(), result()));
    }
}

pub(super) fn join(run: &'static Run) {
    if JOINED.set(run).is_ok() {
        note(|| Event::Opened);
    }
}

impl Run {
    /// Reads the events so far, in order.
    ///
    /// # Errors
    /// If the journal can't be read, or is damaged.
    pub fn events(&self) -> io::Result<Vec<(Thread, Event)>> {
        let text = fs::read(self.journal_file())?;
        // A background process may be in the middle of writing the last line.
        let lines =
            text.split_inclusive(|byte| *byte == b'\n').filter(|line| line.ends_with(b"\n"));
        Ok(lines.map(serde_json::from_slice).collect::<Result<_, _>>()?)
    }

    /// Notes that a tool refused its command line, before it opened the cluster.
    pub fn note_rejection(&self, tool: &str, arguments: Vec<Argument>) {
        self.note_usage_error(tool, arguments, None);
    }

    /// Like [`Run::note_rejection`], with the tool's message, to which [`note_message`]'s rule applies.
    pub fn note_usage_error(&self, tool: &str, arguments: Vec<Argument>, message: Option<String>) {
        // If the journal is gone, the run has ended and nobody would read it.
        let _ = self.append(Event::Command(tool.to_owned(), arguments));
        if !HAS_SECRET.get()
            && let Some(message) = message
        {
            let _ = self.append(Event::Reason(message));
        }
        let _ = self.append(Event::Ended(tool.to_owned(), CallResult::Rejected));
    }

    /// Writes `event` to the journal as a line of JSON, tagged with this process and thread.
    pub(super) fn append(&self, event: Event) -> io::Result<()> {
        track_current_call(&event);

        let thread: Thread = (std::process::id(), THREAD.with(|number| *number));
        let mut line = serde_json::to_vec(&(thread, event))?;
        line.push(b'\n');
        // A single write in append mode isn't interleaved with those of other processes.
        File::options().append(true).open(self.journal_file())?.write_all(&line)
    }
}

/// Tracks whether this thread is in a call, and whether that call's input may have a password.
fn track_current_call(event: &Event) {
    match event {
        Event::Command(_, arguments) => {
            IS_IN_CALL.set(true);
            HAS_SECRET.set(arguments.contains(&Argument::Secret));
        }
        Event::Sent(_) | Event::Injected(_) | Event::Refused(_) => IS_IN_CALL.set(true),
        Event::Ended(..) => IS_IN_CALL.set(false),
        _ => {}
    }
}
