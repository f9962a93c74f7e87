//! Shared test code. Most tests create a [`Scratch`] directory and run kmu in it.
#![allow(clippy::macro_metavars_in_unsafe, reason = "the arguments of `call!` are raw pointers")]

pub mod child;
pub mod expect;
pub mod ghash;
pub mod keys;
pub mod library;
pub mod postgres;
pub mod proxy;
pub mod pty;
pub mod repl;
pub mod rng;
pub mod scale;
mod scratch;
pub mod unseal;

use std::env::consts::{DLL_PREFIX, DLL_SUFFIX};
use std::ffi::OsStr;
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Output, Stdio};

pub use scratch::*;

/// The path of the program under test. `KMU_TEST_PROGRAM` selects another build of it.
pub fn kmu() -> PathBuf {
    // Cargo sets `CARGO_BIN_EXE_kmu`, but a runner such as sudo drops it, so fall back to a path
    // relative to the test binary.
    let built = || std::env::current_exe().unwrap().parent().unwrap().with_file_name("kmu");
    let configured = ["KMU_TEST_PROGRAM", "CARGO_BIN_EXE_kmu"].iter().find_map(std::env::var_os);
    configured.map_or_else(built, PathBuf::from)
}

/// The file name of the PKCS#11 library on this platform.
pub fn library_name() -> String {
    format!("{DLL_PREFIX}kmu_pkcs11{DLL_SUFFIX}")
}

/// The path of the PKCS#11 library under test, which Cargo builds next to the test binaries.
pub fn library_path() -> PathBuf {
    std::env::current_exe().unwrap().with_file_name(library_name())
}

/// Restores default signal handling in the child, in case the tests inherited ignored signals.
/// `nohup` ignores SIGHUP, background jobs ignore SIGINT and SIGQUIT, and command substitutions
/// ignore the job control signals.
pub fn with_default_signals(command: &mut Command) -> &mut Command {
    use nix::sys::signal::Signal::{SIGHUP, SIGINT, SIGQUIT, SIGTSTP, SIGTTIN, SIGTTOU};
    use nix::sys::signal::{SigHandler, signal};
    // SAFETY: the closure runs between fork and exec, where it only calls the async-signal-safe
    // `signal`. That call restores the default action, so no handler code of ours can run.
    unsafe {
        command.pre_exec(|| {
            for ignored in [SIGHUP, SIGINT, SIGQUIT, SIGTSTP, SIGTTIN, SIGTTOU] {
                signal(ignored, SigHandler::SigDfl)?;
            }
            Ok(())
        })
    }
}

/// Helpers that run programs in the scratch directory.
impl Scratch {
    /// A scratch directory whose commands use a new cluster in PostgreSQL.
    pub fn on_postgres() -> Self {
        Self::on_cluster(&postgres::fresh_cluster())
    }

    /// A scratch directory whose commands use the cluster at `url`, like a separate client machine.
    pub fn on_cluster(url: &str) -> Self {
        let mut scratch = Self::new();
        scratch.cluster = Some(url.to_owned());
        scratch
    }

    /// Returns the cluster's database URL, or `None` if this scratch directory doesn't use
    /// PostgreSQL.
    pub fn cluster(&self) -> Option<&str> {
        self.cluster.as_deref()
    }

    /// A command that runs kmu with a clean environment and the scratch directory as its home.
    pub fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(kmu());
        command.current_dir(self.path("")).env_clear().env("HOME", self.path(""));
        let Some(cluster) = self.cluster() else {
            command.args(arguments);
            return command;
        };
        command.env("KMU_STATE", cluster);
        // Replace the directory that follows `--state` with the URL of a PostgreSQL cluster named
        // after it. `is_state` is true when the previous argument was `--state`.
        let mut is_state = false;
        for argument in arguments {
            match is_state {
                true => command.arg(format!("{cluster}_{}", argument.replace('/', "_"))),
                false => command.arg(argument),
            };
            is_state = *argument == "--state";
        }
        command
    }

    /// A command that runs another program in the scratch directory with a clean environment. The
    /// `bin` subdirectory comes first in `PATH`.
    pub fn program(&self, name: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(name);
        command.current_dir(self.path("")).env_clear().env("HOME", self.path(""));
        command.env("PATH", format!("{}:/usr/bin:/bin", self.path("bin").display()));
        command
    }

    /// Creates a symlink to kmu in the scratch directory, and returns its path.
    pub fn link(&self, name: &str) -> PathBuf {
        std::os::unix::fs::symlink(kmu(), self.path(name)).unwrap();
        self.path(name)
    }

    /// Starts kmu with piped standard input and output.
    pub fn spawn(&self, arguments: &[&str], errors: Stdio) -> Child {
        self.command(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(errors)
            .spawn()
            .unwrap()
    }

    /// Copies kmu into the scratch directory.
    ///
    /// This runs `cp` so that the test process never opens the copy for writing. A child forked by
    /// another test could inherit that descriptor, and a file can't be executed while it is open
    /// for writing.
    pub fn copy_program(&self) {
        let copied = Command::new("cp").arg(kmu()).arg(self.path("")).status();
        assert!(copied.unwrap().success());
    }

    /// Writes an executable script. A child process does the writing, so that other tests can't
    /// inherit the open file and stop it from being executed. See [`Scratch::copy_program`].
    pub fn write_script(&self, name: &str, text: &str) {
        let write = r#"printf %s "$1" > "$2" && chmod 755 "$2""#;
        let written =
            Command::new("sh").args(["-c", write, "sh", text]).arg(self.path(name)).status();
        assert!(written.unwrap().success());
    }

    /// A command that runs kmu under `strace`.
    pub fn traced(&self, strace: &[&str], arguments: &[&str]) -> Command {
        let kmu = self.command(arguments);
        let mut traced = Command::new("strace");
        traced.args(strace).arg(kmu.get_program()).args(kmu.get_args());
        traced.current_dir(self.path("")).env("HOME", self.path(""));
        traced
    }

    /// Runs `script` with `sh` in the scratch directory.
    pub fn shell(&self, script: &str) -> Output {
        let mut shell = Command::new("sh");
        shell.args(["-c", script]).current_dir(self.path("")).env("HOME", self.path(""));
        shell.env_remove("KMU_STATE").env_remove("XDG_DATA_HOME").output().unwrap()
    }

    /// Runs kmu to completion with `input` on standard input.
    pub fn run(&self, arguments: &[&str], input: impl AsRef<[u8]>) -> Finished {
        let mut child = self.spawn(arguments, Stdio::piped());
        let mut stdin = child.stdin.take().unwrap();
        let input = input.as_ref().to_vec();
        // Write from a thread, so that the test can't block if kmu stops reading its input.
        let writer = std::thread::spawn(move || drop(stdin.write_all(&input)));
        let output = child.wait_with_output().unwrap();
        writer.join().unwrap();
        Finished(output)
    }

    /// Runs `lines` as `example_user`, and returns the output. Asserts that kmu exits with status
    /// 0.
    #[track_caller]
    pub fn as_user(&self, arguments: &[&str], lines: &str) -> String {
        self.run(arguments, format!("{LOGIN}\n{lines}\nexit\n")).succeeded()
    }

    /// Runs `lines` as `example_user` on an in-memory default cluster.
    pub fn session(&self, lines: &str) -> String {
        self.as_user(&["--ephemeral"], lines)
    }
}

/// The command that logs in the default cluster's first crypto user.
pub const LOGIN: &str = "loginHSM -u CU -s example_user -p example_pwd";

/// A `[[user]]` table for a cluster file, with the default password.
pub fn user_entry(name: &str, user_type: &str) -> String {
    format!("[[user]]\nname = '{name}'\ntype = '{user_type}'\npassword = 'example_pwd'\n")
}

/// The output and exit status of a finished process.
pub struct Finished(pub Output);

impl Finished {
    pub fn stdout(&self) -> String {
        String::from_utf8(self.0.stdout.clone()).unwrap()
    }

    pub fn stderr(&self) -> String {
        String::from_utf8(self.0.stderr.clone()).unwrap()
    }

    /// Asserts that the exit status is 0, and returns standard output.
    #[track_caller]
    pub fn succeeded(&self) -> String {
        assert_eq!(self.status(), 0, "{}{}", self.stdout(), self.stderr());
        self.stdout()
    }

    /// Returns the exit status. Fails the test if the process panicked (status 101) or was killed
    /// by a signal.
    pub fn status(&self) -> i32 {
        let status = self.0.status.code().unwrap_or_else(|| panic!("killed: {}", self.stderr()));
        assert_ne!(status, 101, "panicked: {}", self.stderr());
        status
    }
}

/// Parses the handle after a label such as `public key handle: `. `name` is the label without the
/// colon.
pub fn handle(output: &str, name: &str) -> u64 {
    let start = output.find(&format!("{name}: ")).unwrap_or_else(|| panic!("{name} in {output}"));
    let digits = &output[start + name.len() + 2..];
    let end = digits.find(|character: char| !character.is_ascii_digit()).unwrap_or(digits.len());
    digits[..end].parse().unwrap()
}
