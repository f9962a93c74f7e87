//! The line editor on a pseudo-terminal. These tests need no other program.

use crate::support::Scratch;

#[test]
fn a_command_is_completed_edited_run_and_recalled() {
    let scratch = Scratch::new();
    let mut pty = scratch.on_terminal(&["--ephemeral"]);
    pty.prompt().send("listUs\t").expect_line("Command:  listUsers ");
    pty.send("\r").expect("Number Of Users found 6").prompt();
    pty.send("\x1b[A").expect_line("Command:  listUsers ");
    // Ctrl-U deletes the line, and Ctrl-A moves to its start.
    pty.send("\x15Status\x01login\r").expect("No user has logged-in").prompt();
    assert!(pty.send("\x04").wait().success());
    assert!(pty.is_cooked());
}
