//! Turns off the terminal's own line editing, echo and newline translation.
//!
//! Raw mode normally stays on between lines, because pasted text keeps arriving while commands run.
//! In canonical mode, the kernel would truncate long pasted lines and turn each CRLF into two line
//! endings.

use std::fs::File;
use std::io;

use rustix::termios::{
    InputModes, LocalModes, OptionalActions, SpecialCodeIndex, Termios, tcgetattr, tcsetattr,
};

use crate::shell::signals;
use crate::shell::signals::saved_terminal;

/// Selects who handles Ctrl-C, Ctrl-Z and the flow control keys: the kernel or kmu.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SpecialKeys {
    Kernel,
    /// kmu receives Ctrl-C, Ctrl-Z, Ctrl-S and Ctrl-Q as ordinary input bytes.
    Reader,
}

/// A terminal whose settings are restored when this is dropped, or when a signal stops or
/// terminates the process.
pub struct RawMode {
    pub terminal: File,
    pub original: Termios,
    /// Whether another `RawMode` had already changed the terminal's settings.
    is_nested: bool,
}

impl RawMode {
    /// Saves the terminal's settings, without changing them yet.
    pub fn new(terminal: File) -> io::Result<Self> {
        let original = tcgetattr(&terminal)?;
        let is_first_use = saved_terminal::save(&terminal, &original)?;
        if is_first_use {
            signals::exit_on(signals::fatal_signals_with(&[]))?;
        }

        let was_raw = saved_terminal::set_raw(true);
        Ok(Self { terminal, original, is_nested: was_raw })
    }

    /// Enters raw mode. Returns true if the terminal was in canonical mode.
    pub fn enter(&self, special_keys: SpecialKeys) -> io::Result<bool> {
        let was_canonical = tcgetattr(&self.terminal)?.local_modes.contains(LocalModes::ICANON);

        let mut raw = self.original.clone();
        raw.local_modes.remove(LocalModes::ICANON | LocalModes::ECHO | LocalModes::IEXTEN);
        raw.input_modes.remove(InputModes::ICRNL | InputModes::ISTRIP);
        if special_keys == SpecialKeys::Reader {
            // Deliver keys such as Ctrl-C and Ctrl-S as input.
            raw.local_modes.remove(LocalModes::ISIG);
            raw.input_modes.remove(InputModes::IXON);
        }
        // A read returns as soon as one byte has arrived, and never times out.
        raw.special_codes[SpecialCodeIndex::VMIN] = 1;
        raw.special_codes[SpecialCodeIndex::VTIME] = 0;

        self.apply(&raw)?;
        Ok(was_canonical)
    }

    /// Turns off only the echo, for a password that is read in canonical mode.
    pub fn hide_input(&self) -> io::Result<()> {
        let mut hidden = self.original.clone();
        hidden.local_modes.remove(LocalModes::ECHO | LocalModes::ECHONL);
        self.apply(&hidden)
    }

    fn apply(&self, settings: &Termios) -> io::Result<()> {
        saved_terminal::take_backgrounded();
        saved_terminal::set_raw(true);
        Ok(tcsetattr(&self.terminal, OptionalActions::Now, settings)?)
    }

    pub fn leave(&self) {
        // A process that was resumed in the background has left raw mode already.
        if !saved_terminal::take_backgrounded() {
            // This fails only if the terminal is gone.
            let _ = tcsetattr(&self.terminal, OptionalActions::Now, &self.original);
        }
        saved_terminal::set_raw(self.is_nested);
    }
}

impl Drop for RawMode {
    fn drop(&mut self) {
        self.leave();
    }
}
