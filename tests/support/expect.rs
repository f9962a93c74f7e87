//! Drives a program with the real `expect` command.

use super::Scratch;

/// Spawns `command` under an expect script with `TERM` set to `terminal`, and returns the output.
pub fn run_expect(scratch: &Scratch, terminal: &str, command: &str, script: &str) -> String {
    run_expect_with(scratch, &[("TERM", terminal), ("NO_COLOR", "1")], command, script)
}

/// Spawns `command` under an expect script with the variables in `environment` set, and returns the
/// output.
pub fn run_expect_with(
    scratch: &Scratch,
    environment: &[(&str, &str)],
    command: &str,
    script: &str,
) -> String {
    let script = format!(
        "set timeout 20\nproc fail {{text}} {{ puts stderr \"FAILED: $text\"; exit 1 }}\n\
         proc expect_end {{}} {{ expect_before; expect {{\n timeout {{ fail timeout }}\n eof\n }} }}\n\
         spawn {command}\n\
         expect_before {{\n timeout {{ fail timeout }}\n eof {{ fail eof }}\n}}\n{script}\n"
    );
    let file = scratch.write("script.exp", script);
    let output = scratch
        .program("expect")
        .arg("-f")
        .arg(file)
        .envs(environment.iter().copied())
        .output()
        .expect("the tests need the expect command");
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    assert!(!text.contains("panicked"), "{text}");
    text
}
