//! Feeds keystrokes to rustyline, the line editor, through a private pseudo-terminal.
//!
//! rustyline reads ahead into a buffer that kmu can't see. If it read the real terminal, it would
//! consume input meant for the next prompt, and kmu couldn't tell whether a tab was pasted. So a
//! relay thread reads the terminal instead, and forwards keystrokes until the line is finished.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::OwnedFd;
use std::thread;
use std::time::Duration;

use rustix::stdio::{dup2_stdin, stdin};
use rustix::termios::{OptionalActions, SpecialCodeIndex, tcgetattr, tcsetattr};
use rustyline::{EditMode, KeyEvent};
use zeroize::Zeroizing;

use super::keyboard::{ESCAPE, Key, Keyboard};
use super::raw_mode::SpecialKeys;
use crate::files::readiness::is_readable;
use crate::shell::signals::interrupt::Interrupts;

/// The byte that is sent to rustyline after a key such as Enter, to find out whether that key ended
/// the line.
///
/// If rustyline is still editing, its key handler calls [`acknowledge`], which writes a reply.
/// Otherwise, `run` closes the pseudo-terminal, so reading the reply fails.
const PROBE: u8 = 0;

/// Ctrl-V, which makes the editor insert the next character literally.
const QUOTE: u8 = 0x16;

/// What is sent for the Escape key in vi mode: Alt-h, which leaves insert mode and moves left, as
/// Escape does. rustyline would join a bare escape byte with the next key, depending on timing.
const VI_ESCAPE: [u8; 2] = [ESCAPE, b'h'];

/// What the relay thread saw while forwarding one line.
pub struct RelayReport {
    /// Whether the user pressed an editing key, such as an arrow key.
    pub has_editing_keys: bool,
    /// Why the line was abandoned, if it was. This overrides rustyline's result.
    pub abort: Option<Abort>,
}

pub enum Abort {
    Hangup,
    Interrupt,
}

/// Whether this system lets kmu open a pseudo-terminal.
pub fn is_available() -> bool {
    nix::pty::openpty(None, None).is_ok()
}

/// Runs `edit` with standard input redirected to a pseudo-terminal, which receives `keys` and then
/// keyboard input until the line ends.
pub fn run<T>(
    keyboard: &mut Keyboard,
    keys: Vec<Key>,
    mode: EditMode,
    interrupts: &Interrupts,
    edit: impl FnOnce() -> T,
) -> io::Result<(T, RelayReport)> {
    let pty = open_raw_pty(keyboard)?;
    let original_stdin = stdin().try_clone_to_owned()?;
    let editor_input = EditorInput { master: File::from(pty.master), batch: Zeroizing::default() };
    thread::scope(|scope| {
        let relay_thread =
            thread::Builder::new().name("relay".into()).spawn_scoped(scope, move || {
                relay_line(keyboard, keys, mode, interrupts, editor_input)
            })?;

        // The relay thread runs until the slave side is closed, so close this copy even on failure.
        let redirection = dup2_stdin(&pty.slave);
        drop(pty.slave);
        redirection?;

        let stdin_guard = RestoreStdin(original_stdin);
        let edit_result = edit();
        drop(stdin_guard);

        let report =
            relay_thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
        Ok((edit_result, report))
    })
}

/// Opens a pseudo-terminal in raw mode, with the same special keys as the real terminal.
fn open_raw_pty(keyboard: &Keyboard) -> io::Result<nix::pty::OpenptyResult> {
    let pty = nix::pty::openpty(None, None)?;
    let mut settings = tcgetattr(&pty.slave)?;
    settings.special_codes = keyboard.settings().special_codes.clone();
    settings.make_raw();
    tcsetattr(&pty.slave, OptionalActions::Now, &settings)?;
    Ok(pty)
}

/// Returns whether `key` is `PROBE` rather than a real keystroke, in which case the line editor
/// must ignore it. Also replies to the probe, so that `relay_line` keeps forwarding keystrokes.
pub fn acknowledge(key: &KeyEvent) -> bool {
    let is_probe = *key == KeyEvent::from(char::from(PROBE));
    if is_probe {
        // `relay_line` is waiting for one byte, whose value doesn't matter. The write fails only if
        // `relay_line` has returned, and then rustyline stops reading anyway.
        let _ = rustix::io::retry_on_intr(|| rustix::io::write(stdin(), b"."));
    }
    is_probe
}

/// Restores the original standard input when dropped. This closes the pseudo-terminal, which ends
/// the relay thread even after a panic.
struct RestoreStdin(OwnedFd);

impl Drop for RestoreStdin {
    fn drop(&mut self) {
        // Both descriptors are open, so this can't fail.
        let _ = dup2_stdin(&self.0);
    }
}

/// Forwards `keys` and then keyboard input to the editor, until the line ends.
fn relay_line(
    keyboard: &mut Keyboard,
    keys: Vec<Key>,
    mode: EditMode,
    interrupts: &Interrupts,
    mut editor: EditorInput,
) -> io::Result<RelayReport> {
    let mut has_editing_keys = false;
    let mut initial_keys = keys.into_iter();
    let abort = loop {
        let next_key = match initial_keys.next() {
            Some(key) => Some(key),
            None => read_key(keyboard, &mut editor, interrupts)?,
        };
        let key = match next_key {
            Some(Key::Hangup) => break Some(Abort::Hangup),
            // The editor would mistake this key for a probe, so drop it.
            Some(Key::Control(PROBE)) => continue,
            Some(key) => key,
            None if interrupts.pressed() => break Some(Abort::Interrupt),
            // The editor has finished the line.
            None => break None,
        };

        has_editing_keys |= matches!(key, Key::Control(_));
        if queue_key(key, keyboard, mode, &mut editor)? == KeyEffect::ContinuesLine {
            continue;
        }

        // The key may have ended the line, so ask the editor.
        let is_still_editing = editor.probe().is_ok();
        if !is_still_editing {
            break None;
        }
        // rustyline ignores Ctrl-C at its own questions, such as whether to show a long list.
        if let Key::Control(byte) = key
            && keyboard.is_assigned(byte, SpecialCodeIndex::VINTR)
        {
            break Some(Abort::Interrupt);
        }
        // The line continues, so take back Ctrl-C, which Enter hands to the kernel.
        keyboard.enter_raw_mode(SpecialKeys::Reader)?;
    };
    Ok(RelayReport { has_editing_keys, abort })
}

#[derive(PartialEq)]
enum KeyEffect {
    ContinuesLine,
    MayEndLine,
}

/// Queues the bytes that stand for `key` in the editor's input.
fn queue_key(
    key: Key,
    keyboard: &mut Keyboard,
    mode: EditMode,
    editor: &mut EditorInput,
) -> io::Result<KeyEffect> {
    Ok(match key {
        Key::Text(character) => {
            editor.queue_text(character);
            KeyEffect::ContinuesLine
        }
        // rustyline could join a bare escape byte with the next key, so send a substitute.
        Key::Control(ESCAPE) if mode == EditMode::Vi && !keyboard.is_in_escape_sequence() => {
            editor.queue(&VI_ESCAPE);
            KeyEffect::ContinuesLine
        }
        Key::Control(byte) => {
            editor.queue(&[byte]);
            if is_exit_key(keyboard, byte) {
                KeyEffect::MayEndLine
            } else {
                KeyEffect::ContinuesLine
            }
        }
        Key::Enter => {
            // Hand Ctrl-C back to the kernel before forwarding Enter, so that it can interrupt the
            // command that is about to run.
            keyboard.enter_raw_mode(SpecialKeys::Kernel)?;
            editor.queue(b"\r");
            KeyEffect::MayEndLine
        }
        Key::Hangup => KeyEffect::MayEndLine,
    })
}

/// Reads the next key, and flushes the editor's input before waiting for it. Returns `None` after
/// Ctrl-C, or if the editor has finished the line.
fn read_key(
    keyboard: &mut Keyboard,
    editor: &mut EditorInput,
    interrupts: &Interrupts,
) -> io::Result<Option<Key>> {
    if let Some(key) = keyboard.queued_key()? {
        return Ok(Some(key));
    }
    if editor.flush().is_err() {
        return Ok(None);
    }
    keyboard.wait_for_key(|| interrupts.pressed() || editor.is_closed())
}

/// Whether `byte` is the terminal's key for interrupt, quit or end of file.
fn is_exit_key(keyboard: &Keyboard, byte: u8) -> bool {
    [SpecialCodeIndex::VINTR, SpecialCodeIndex::VQUIT, SpecialCodeIndex::VEOF]
        .into_iter()
        .any(|function| keyboard.is_assigned(byte, function))
}

/// The relay thread's end of the pseudo-terminal.
///
/// The other end is closed once rustyline has finished the line, so an I/O error just means that
/// there is nothing more to forward.
struct EditorInput {
    master: File,
    /// Keystrokes that haven't been sent. An escape sequence must reach rustyline in one write.
    batch: Zeroizing<Vec<u8>>,
}

impl EditorInput {
    fn queue(&mut self, bytes: &[u8]) {
        self.batch.extend_from_slice(bytes);
    }

    /// Queues a character that the editor must insert, even if it is also an editing key.
    fn queue_text(&mut self, character: char) {
        if character.is_control() {
            self.queue(&[QUOTE]);
        }
        self.queue(character.encode_utf8(&mut [0; 4]).as_bytes());
    }

    fn flush(&mut self) -> io::Result<()> {
        let batch = std::mem::take(&mut self.batch);
        self.master.write_all(&batch)
    }

    /// Sends the queued keys and [`PROBE`], and waits for the reply from [`acknowledge`]. Fails if
    /// the keys finished the line.
    fn probe(&mut self) -> io::Result<()> {
        self.queue(&[PROBE]);
        self.flush()?;
        self.master.read_exact(&mut [0])
    }

    fn is_closed(&self) -> bool {
        is_readable(&self.master, Duration::ZERO).unwrap_or(true)
    }
}
