//! Tests for how failed logins are counted. A user is locked out after five of them.

use std::process::{Command, Stdio};

use crate::support::{LOGIN, Scratch};

/// Logs in with virtual memory limited to `memory` KiB.
fn log_in_with_memory_limit(scratch: &Scratch, memory: u32) -> String {
    let program = env!("CARGO_BIN_EXE_kmu");
    let line = format!(
        "ulimit -v {memory}; printf '{LOGIN}\\nlistUsers\\n' | {program} --state state; exit 0"
    );
    let output = Command::new("sh")
        .args(["-c", &line])
        .current_dir(scratch.path(""))
        .env("HOME", scratch.path(""))
        .stderr(Stdio::piped())
        .output()
        .unwrap();
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn out_of_memory_does_not_count_as_a_failed_login() {
    let scratch = Scratch::new();
    assert_eq!(scratch.run(&["--state", "state"], LOGIN).status(), 0);
    let mut refused = 0;
    // Try a range of memory limits. At the lowest ones, kmu can't even start.
    for memory in (12_000..100_000).step_by(2_000) {
        let output = log_in_with_memory_limit(&scratch, memory);
        assert!(!output.contains("Cfm3LoginHSM returned: 0xa3"), "{memory}: {output}");
        refused += usize::from(output.contains("Cfm3LoginHSM returned: 0xbc"));
    }
    println!("logins without memory to hash: {refused}");
    let output = scratch.run(&["--state", "state"], format!("{LOGIN}\nlistUsers\n")).stdout();
    assert!(output.contains("Cfm3LoginHSM returned: 0x00"), "{output}");
}

#[test]
fn concurrent_logins_cannot_bypass_the_lockout() {
    let scratch = Scratch::new();
    for round in 0..4 {
        let state = format!("state{round}");
        assert_eq!(scratch.run(&["--state", &state], LOGIN).status(), 0);
        let start = |password: &str| {
            let line = format!("loginHSM -u CU -s example_user -p {password}");
            let mut words = vec!["--state", state.as_str(), "singlecmd"];
            words.extend(line.split(' '));
            scratch.command(&words).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap()
        };
        let children: Vec<_> = (0..12)
            .map(|index| start(if index == 11 { "example_pwd" } else { "wrong_password" }))
            .collect();
        let outputs: Vec<String> = children
            .into_iter()
            .map(|child| String::from_utf8(child.wait_with_output().unwrap().stdout).unwrap())
            .collect();
        let count = |code: &str| {
            let line = format!("Cfm3LoginHSM returned: {code} ");
            outputs.iter().filter(|output| output.contains(&line)).count()
        };
        let (wrong, locked, right) = (count("0xa3"), count("0xa5"), count("0x00"));
        assert_eq!(wrong + locked + right, 12, "{outputs:?}");
        // At most five wrong passwords are checked, or nine if the correct one resets the count
        // partway through.
        assert!(wrong <= if right == 1 { 9 } else { 5 }, "{wrong} wrong, {right} right");
        assert!(right <= 1);
    }
}
