//! Helpers for using the standard streams, the terminal and the arguments outside a shell session.

use std::ffi::OsString;
use std::io::{self, IsTerminal, Write};

use super::StandardOutput;
use super::console::{LineSource, ShellConsole};
use super::input::typography::password_remark;
use super::input::words::Word;
use super::output::escape;
use super::presentation::{Echo, Format, Presentation};
use super::signals::interrupt::Interrupts;
use super::terminal::password;
use super::tool::Console;

/// Prints to standard output without buffering.
pub fn print(text: &str) -> io::Result<()> {
    StandardOutput.write_all(text.as_bytes())
}

/// Runs one command outside a shell session, with a console on the standard streams.
pub fn run_standalone(
    presentation: Presentation,
    command: impl FnOnce(&mut dyn Console),
) -> io::Result<()> {
    let interrupts = Interrupts::fatal()?;
    // Use text format so that a command's prompts for input are printed even in JSON mode. Turn off
    // echo so that the user's replies aren't printed.
    let presentation =
        Presentation { format: Format::Text, echo: Echo::Off, ..presentation.without_prompt() };
    let source = LineSource::standard_input(presentation)?;
    let mut console = ShellConsole::new(source, Box::new(StandardOutput), presentation, interrupts);

    command(&mut console);
    console.take_write_error()
}

/// Whether standard input and output are both terminals.
pub fn is_interactive() -> bool {
    io::stdin().is_terminal() && io::stdout().is_terminal()
}

/// Prompts for a password at the terminal, for callers that aren't running in a kmu shell session.
pub fn ask_hidden(question: &str, presentation: Presentation) -> io::Result<Word> {
    // Ctrl-C must not end the process before the terminal is restored.
    let interrupts = Interrupts::caught()?;
    let password = password::ask(&escape::escape_controls(question), presentation, &interrupts)?;
    check_password("the password", &password, presentation);
    Ok(password)
}

/// Warns if a password contains a hard-to-see character. `source` is how the warning refers to the
/// password.
pub fn check_password(source: &str, password: &str, presentation: Presentation) {
    if let Some(remark) = password_remark(source, password) {
        presentation.warn(&remark);
    }
}

/// Converts the process's arguments to words, or returns the first one that isn't UTF-8.
pub fn argument_words(arguments: Vec<OsString>) -> Result<Vec<Word>, OsString> {
    arguments.into_iter().map(|argument| argument.into_string().map(Word::new)).collect()
}
