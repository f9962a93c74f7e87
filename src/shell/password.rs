//! Prompts for a password on the controlling terminal, even if standard input is redirected.

use std::fs::File;
use std::io;

use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};

use super::raw_mode::RawModeGuard;
use super::words::Word;

/// Asks for a password, and shows an asterisk per character if `shows_length`. After Ctrl-C, the
/// error is [`io::ErrorKind::Interrupted`].
pub fn ask(question: &str, shows_length: bool) -> io::Result<Word> {
    let _silent = NoEchoGuard::new()?;
    let config = match shows_length {
        true => rpassword::ConfigBuilder::new().password_feedback_mask('*'),
        false => rpassword::ConfigBuilder::new(),
    };
    rpassword::prompt_password_with_config(question, config.build()).map(Word::new)
}

pub fn has_terminal() -> bool {
    File::open("/dev/tty").is_ok()
}

/// A terminal without echo, lines and signals, until this is dropped. The reader of passwords turns
/// the echo off only after the prompt, so the answer of a program that types at once would be shown.
struct NoEchoGuard {
    terminal: File,
    before: Termios,
    _guard: RawModeGuard,
}

impl NoEchoGuard {
    fn new() -> io::Result<Self> {
        let terminal = File::options().read(true).write(true).open("/dev/tty")?;
        let before = tcgetattr(&terminal)?;
        let _guard = RawModeGuard::new(&terminal);
        let mut silent = before.clone();
        silent.local_modes.remove(LocalModes::ECHO | LocalModes::ICANON | LocalModes::ISIG);
        tcsetattr(&terminal, OptionalActions::Now, &silent)?;
        Ok(Self { terminal, before, _guard })
    }
}

impl Drop for NoEchoGuard {
    fn drop(&mut self) {
        // This fails only if the terminal has gone.
        let _ = tcsetattr(&self.terminal, OptionalActions::Now, &self.before);
    }
}
