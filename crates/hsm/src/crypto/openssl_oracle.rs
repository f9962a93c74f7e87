//! Runs the `openssl` command as a reference implementation for tests.

use std::io::Write;
use std::process::{Command, Stdio};

/// Runs `openssl` with `arguments` on `input`. Returns its output, or `None` if it fails.
pub fn openssl(arguments: &[&str], input: &[u8]) -> Option<Vec<u8>> {
    let mut child = Command::new("openssl")
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("these tests need the openssl command");
    // A command that fails early doesn't read its input, so ignore this error and check the status.
    let _ = child.stdin.take().unwrap().write_all(input);
    let output = child.wait_with_output().unwrap();
    output.status.success().then_some(output.stdout)
}

/// Hex-encodes `bytes` for OpenSSL options such as `-K`, or to compare with OpenSSL's output.
pub fn digits(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
