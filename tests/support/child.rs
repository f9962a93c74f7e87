//! Runs a function in a child process, because the library keeps its state per process.
//!
//! The child is the same executable, so the function has the same distance from [`ANCHOR`] in both
//! processes. It starts in the test [`TEST`], which each test program that uses this module defines
//! as a call to [`self_test`].

use std::path::{Path, PathBuf};
use std::process::Command;

const TEST: &str = "child_processes_report_output_and_failures";

/// Starts the argument that locates the function. The test harness sees a filter that matches nothing.
const OFFSET: &str = "offset=";

static ANCHOR: u8 = 0;

/// A command that runs `program` and exits.
pub fn command(program: fn()) -> Command {
    let offset = (program as usize).wrapping_sub((&raw const ANCHOR).addr());
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "--nocapture", TEST, &format!("{OFFSET}{offset}")]);
    command
}

/// Like [`command`], for a user with this home directory and this value of `KMU_PKCS11`.
pub fn command_in(program: fn(), home: &Path, behavior: &str) -> Command {
    let mut command = command(program);
    command.env_remove("KMU_STATE").env_remove("XDG_DATA_HOME").env_remove("KMU_PKCS11_LOG");
    command.env("HOME", home).env("KMU_PKCS11", behavior);
    // A test that needs these files writes them to the home directory.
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

/// Runs [`command_in`], which must succeed, and returns the lines that it prints after `host: `.
#[track_caller]
pub fn run(program: fn(), home: &Path, behavior: &str) -> String {
    let output = command_in(program, home, behavior).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    assert!(text.contains("running 1 test"), "this test program lacks the test {TEST}");
    text.lines().filter_map(|line| line.strip_prefix("host: ")).collect::<Vec<_>>().join("\n")
}

/// Checks that a child's output and failure reach the parent. In a child, runs its function instead.
pub fn self_test() {
    if let Some(offset) = std::env::args().find_map(|it| it.strip_prefix(OFFSET)?.parse().ok()) {
        let address = (&raw const ANCHOR).addr().wrapping_add(offset);
        let address = std::ptr::with_exposed_provenance::<()>(address);
        // SAFETY: `command` computed the offset from a `fn()` in this executable.
        return unsafe { std::mem::transmute::<*const (), fn()>(address) }();
    }
    let home = tempfile::tempdir().unwrap();
    let child = run(|| println!("\nhost: {}", std::process::id()), home.path(), "");
    assert_ne!(child.parse::<u32>().unwrap(), std::process::id());
    assert_eq!(command(|| panic!("on purpose")).output().unwrap().status.code(), Some(101));
}
