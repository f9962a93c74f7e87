//! Runs a function in a child process, because the PKCS#11 library keeps its state per process.
//!
//! The child is the same test binary, running the test [`TEST`]. Each binary that uses this module
//! defines that test as a call to [`self_test`], which looks up the function by name. Register each
//! such function with [`programs!`](crate::programs).

use std::any::type_name_of_val;
use std::path::{Path, PathBuf};
use std::process::Command;

const TEST: &str = "child_processes_report_output_and_failures";

/// The prefix of the argument that names the function for the child to run, as in `program=NAME`.
/// The test harness treats that argument as a filter that matches no test.
const PREFIX: &str = "program=";

/// A function that can run in a child process.
pub struct Program {
    pub name: fn() -> &'static str,
    pub run: fn(),
}

/// Defines a `PROGRAMS` constant that lists the given functions, so that a test can run them in a
/// child process.
#[macro_export]
macro_rules! programs {
    ($($function:ident),* $(,)?) => {
        /// The functions of this module that run in child processes.
        pub const PROGRAMS: &[$crate::child::Program] = &[$($crate::child::Program {
            name: || ::std::any::type_name_of_val(&$function),
            run: $function,
        }),*];
    };
}

pub use programs;

programs![print_process_id, fail];

/// Returns a command that runs the function `program` in a child process. The child looks it up by
/// name, so pass the function itself, not a closure or a `fn()` pointer.
pub fn command(program: impl Fn()) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    let name = type_name_of_val(&program);
    command.args(["--exact", "--nocapture", TEST, &format!("{PREFIX}{name}")]);
    command
}

/// Like [`command`], but sets `HOME` to `home` and `KMU_PKCS11` to `behavior`. The state,
/// log and configuration file variables are cleared, or point to files in `home`.
pub fn command_in(program: impl Fn(), home: &Path, behavior: &str) -> Command {
    let mut command = command(program);
    command.env_remove("KMU_STATE").env_remove("XDG_DATA_HOME").env_remove("KMU_PKCS11_LOG");
    command.env("HOME", home).env("KMU_PKCS11", behavior);
    // Point each variable to its file in `home` if the test created one, or else leave it empty.
    for (variable, name) in [
        ("CLOUDHSM_CONFIG_FILENAME", "cloudhsm-pkcs11.cfg"),
        ("KMU_CLUSTER", "cluster.toml"),
        ("KMU_FAULTS", "faults"),
    ] {
        let file = home.join(name);
        command.env(variable, if file.exists() { file } else { PathBuf::new() });
    }
    command
}

/// Runs the function `program` in a child process set up by [`command_in`], and panics if it fails.
///
/// The child reports results by printing lines that start with `host: `. Returns those lines
/// without the prefix.
#[track_caller]
pub fn run(program: impl Fn(), home: &Path, behavior: &str) -> String {
    let output = command_in(program, home, behavior).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    assert!(text.contains("running 1 test"), "this test program lacks the test {TEST}");
    text.lines().filter_map(|line| line.strip_prefix("host: ")).collect::<Vec<_>>().join("\n")
}

/// Runs a child process's function, or tests the mechanism for doing so.
///
/// In a child process, this finds the function named on the command line in `lists` (the `PROGRAMS`
/// of each module) and calls it. Otherwise, it starts a few children and checks that their output
/// and panics reach the parent.
pub fn self_test(lists: &[&[Program]]) {
    if let Some(name) = std::env::args().find_map(|it| Some(it.strip_prefix(PREFIX)?.to_owned())) {
        let mut programs = lists.iter().copied().flatten().chain(PROGRAMS);
        let program = programs.find(|program| (program.name)() == name);
        return (program.unwrap_or_else(|| panic!("add {name} to its module's programs!")).run)();
    }
    let home = tempfile::tempdir().unwrap();
    let child = run(print_process_id, home.path(), "");
    assert_ne!(child.parse::<u32>().unwrap(), std::process::id());
    let failures = [(command(fail), "on purpose"), (command(|| ()), "its module's programs!")];
    for (mut command, message) in failures {
        let output = command.output().unwrap();
        assert_eq!(output.status.code(), Some(101));
        assert!(String::from_utf8_lossy(&output.stderr).contains(message), "{output:?}");
    }
}

fn print_process_id() {
    println!("\nhost: {}", std::process::id());
}

fn fail() {
    panic!("on purpose");
}
