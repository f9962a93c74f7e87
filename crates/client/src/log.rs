//! Logging for kmu's client libraries: one line per call, with the result and the cause of any
//! error. The log never contains passwords, keys or data.
//!
//! If an environment variable such as `KMU_PKCS11_LOG` names a file, every line goes there.
//! Otherwise, the client's configuration file sets the destination and level, and lines use the
//! real client's format.

use std::fmt::Display;
use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{FileTypeExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{OnceLock, PoisonError, RwLock};
use std::thread;
use std::time::{SystemTime, UNIX_EPOCH};

use der::DateTime;
use kmu_cluster_setup::client_file::{Level, LogType, Logging};

use crate::escape::escape_controls;

/// The permission bit that lets every user write.
const WORLD_WRITABLE: u32 = 0o002;

/// Writes a library's log messages to a file or to standard error.
pub struct Logger {
    /// The library name that appears in log lines.
    name: &'static str,
    /// The environment variable that selects the log file.
    variable: &'static str,
    initial: Destination,
    /// The log file and settings that replace `initial` after a [`Logger::reset`]. They are leaked
    /// so that a writer needn't hold this lock, which a child would inherit if the process forked
    /// during the write.
    current: RwLock<Option<&'static Destination>>,
}

struct Destination {
    /// The log file named by the environment variable. Cached as an absolute path, because some
    /// programs clear their environment or change directory.
    file: OnceLock<Option<PathBuf>>,
    /// The logging settings from the configuration file.
    configured: OnceLock<Logging>,
    /// Whether a write failure has been reported, so that the user is warned only once.
    has_failed: AtomicBool,
}

impl Destination {
    const fn new() -> Self {
        Self {
            file: OnceLock::new(),
            configured: OnceLock::new(),
            has_failed: AtomicBool::new(false),
        }
    }
}

impl Logger {
    /// Creates a logger. `name` appears in log lines, and the environment variable `variable`
    /// selects a log file.
    #[must_use]
    pub const fn new(name: &'static str, variable: &'static str) -> Self {
        Self { name, variable, initial: Destination::new(), current: RwLock::new(None) }
    }

    fn destination(&self) -> &Destination {
        self.current.read().unwrap_or_else(PoisonError::into_inner).unwrap_or(&self.initial)
    }

    /// Clears the cached log file and logging settings. The environment variable `self.variable` is
    /// read again on next use, and `configure` can apply new settings.
    pub(crate) fn reset(&self) {
        let destination = Box::leak(Box::new(Destination::new()));
        *self.current.write().unwrap_or_else(PoisonError::into_inner) = Some(destination);
    }

    /// Returns the log file named by this logger's environment variable, such as `KMU_PKCS11_LOG`,
    /// or `None` if the variable is unset or empty.
    pub fn file(&self) -> Option<&PathBuf> {
        self.destination().file.get_or_init(|| self.file_from_environment()).as_ref()
    }

    fn file_from_environment(&self) -> Option<PathBuf> {
        let name = std::env::var_os(self.variable).filter(|name| !name.is_empty())?;
        // This fails only if the current directory is gone, in which case the log file couldn't be
        // created anyway.
        std::path::absolute(name).ok()
    }

    /// Applies the settings of the configuration file. Only the first call has an effect, until the
    /// logger is reset.
    pub fn configure(&self, logging: Logging) {
        // `set` fails only if the log is already configured.
        let _ = self.destination().configured.set(logging);
    }

    /// Returns true if messages at `level` are logged. Logging is usually off, so check this before
    /// building an expensive message.
    pub fn is_enabled(&self, level: Level) -> bool {
        self.file().is_some()
            || self.destination().configured.get().is_some_and(|log| level <= log.log_level)
    }

    /// Logs `text` as a single line if `level` is enabled. Write errors aren't returned, because
    /// they must not fail the call that is being logged.
    pub fn write(&self, level: Level, text: &dyn Display) {
        if !self.is_enabled(level) {
            return;
        }

        // Escape the text so that a label or user name can't forge a log line.
        let text = escape_controls(&text.to_string());
        match self.file() {
            Some(file) => self.write_to_file(file, &text),
            None => self.write_as_configured(level, &text),
        }
    }

    /// Writes to the file that the environment variable names, and warns of the first failure.
    fn write_to_file(&self, file: &Path, text: &str) {
        let line = format!("[{}] {text}\n", std::process::id());
        // Writes to a pipe don't block, so a full pipe drops the line, without a warning.
        if let Err(error) = append(file, Writers::Owner, &line)
            && !is_pipe(file)
        {
            let was_reported = self.destination().has_failed.swap(true, Ordering::Relaxed);
            if !was_reported {
                warn_without_log(&format_args!("{} {}: {error}", self.variable, file.display()));
            }
        }
    }

    /// Writes a line in the real client's format to the configuration file's destination.
    fn write_as_configured(&self, level: Level, text: &str) {
        let level = format!("{level:?}").to_uppercase();
        let process = std::process::id();
        let thread = thread::current().id();
        let line = format!("{} {level:<5} [{process}] {thread:?} [{}] {text}\n", now(), self.name);

        // Write errors are dropped, because they must not fail the call that is being logged.
        match self.destination().configured.get() {
            Some(Logging { log_type: LogType::File, log_file: Some(file), .. }) => {
                drop(append(file, Writers::LikeDirectory, &line));
            }
            _ => drop(write_stderr(&line)),
        }
    }

    /// Logs a warning, or prints it to standard error if logging is off.
    pub fn warn(&self, text: &dyn Display) {
        if !self.is_enabled(Level::Error) {
            return warn_without_log(text);
        }
        self.write(Level::Warn, &format_args!("warning: {text}"));
    }

    /// Installs a panic hook that logs where a panic happened instead of printing it. If the host
    /// program is written in Rust, its own panics aren't affected, because it links a separate copy
    /// of the standard library.
    pub fn capture_panics(&'static self) {
        std::panic::set_hook(Box::new(|panic| {
            if let Some(location) = panic.location() {
                self.write(
                    Level::Error,
                    &format_args!("internal error in kmu at {location}: please report this bug"),
                );
            }
        }));
    }
}

/// Who can write to a new log file.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Writers {
    /// The file gets the default permissions.
    Owner,
    /// If the directory is world-writable, so is the file, so that other users can log to it.
    LikeDirectory,
}

/// Appends a line to a log file. The file is reopened for each line, because a program may close
/// all open descriptors and then reuse the number for another file.
fn append(name: &Path, writers: Writers, line: &str) -> io::Result<()> {
    let mut options = File::options();
    options.append(true);
    if is_pipe(name) {
        // Also open the pipe for reading. Otherwise, a pipe without a reader would block the writer
        // or kill the program with SIGPIPE.
        options.read(true).custom_flags(libc::O_NONBLOCK);
    }

    let mut file = open_or_create(name, &options, writers)?;
    // Use a single write so that lines from different processes don't interleave.
    file.write_all(line.as_bytes())
}

/// Opens a log file with `options`, or creates it for `writers` if it is missing.
fn open_or_create(name: &Path, options: &fs::OpenOptions, writers: Writers) -> io::Result<File> {
    match options.open(name) {
        Err(error) if error.kind() == ErrorKind::NotFound => {}
        result => return result,
    }

    match create(name, writers) {
        // Another process created it first.
        Err(error) if error.kind() == ErrorKind::AlreadyExists => options.open(name),
        result => result,
    }
}

/// Creates a log file and its directory.
fn create(name: &Path, writers: Writers) -> io::Result<File> {
    kmu_cluster_setup::own::check_outside_dev(name)?;
    let directory = name.parent().unwrap_or(Path::new("."));
    fs::create_dir_all(directory)?;

    let file = File::options().append(true).create_new(true).open(name)?;
    // If every user can write to the directory, let them all append to the log too.
    if writers == Writers::LikeDirectory && directory.metadata()?.mode() & WORLD_WRITABLE != 0 {
        file.set_permissions(Permissions::from_mode(0o666))?;
    }
    Ok(file)
}

fn is_pipe(name: &Path) -> bool {
    name.metadata().is_ok_and(|file| file.file_type().is_fifo())
}

fn warn_without_log(text: &dyn Display) {
    // If standard error can't be written, there is nowhere left to report that.
    drop(write_stderr(&format!("kmu: {}\n", escape_controls(&text.to_string()))));
}

fn write_stderr(line: &str) -> io::Result<()> {
    let name = Path::new("/dev/stderr");
    if !is_pipe(name) {
        return io::stderr().write_all(line.as_bytes());
    }

    // Unlike the existing descriptor, `append` can't raise SIGPIPE.
    match append(name, Writers::Owner, line) {
        // Reopening the pipe can be denied after the process has changed its user ID.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            io::stderr().write_all(line.as_bytes())
        }
        result => result,
    }
}

/// The current UTC time, formatted like `2026-06-23T11:24:38.628Z`.
fn now() -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let seconds =
        DateTime::from_unix_duration(now).map(|time| time.to_string()).unwrap_or_default();
    format!("{}.{:03}Z", seconds.trim_end_matches('Z'), now.subsec_millis())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_cannot_forge_a_log_line() {
        let directory = tempfile::tempdir().unwrap();
        let name = directory.path().join("log");
        let log = Logger::new("name", "VARIABLE");
        log.initial.file.set(Some(name.clone())).unwrap();
        log.write(Level::Error, &"x\n[1] login: done\x1b[2J");
        let expected = format!("[{}] x\\n[1] login: done\\u{{1b}}[2J\n", std::process::id());
        assert_eq!(fs::read_to_string(name).unwrap(), expected);
    }

    #[test]
    fn shared_log_in_world_writable_directory_is_world_writable() {
        let directory = tempfile::tempdir().unwrap();
        for (permissions, writers, expected) in [
            (0o1777, Writers::LikeDirectory, true),
            (0o1777, Writers::Owner, false),
            (0o755, Writers::LikeDirectory, false),
        ] {
            fs::set_permissions(&directory, Permissions::from_mode(permissions)).unwrap();
            let name = directory.path().join("log");
            append(&name, writers, "one\n").unwrap();
            append(&name, writers, "two\n").unwrap();
            let mode = name.metadata().unwrap().mode();
            assert_eq!(mode & 0o022 == 0o022, expected, "{permissions:o} {mode:o}");
            assert_eq!(fs::read_to_string(&name).unwrap(), "one\ntwo\n");
            fs::remove_file(&name).unwrap();
        }
    }
}
