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
use crate::shell::input::line::Line;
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
#[derive(Default)]
pub struct RelayOutcome {
    /// Whether the user pressed an editing key, such as an arrow key.
    pub has_editing_keys: bool,
    /// The result that replaces rustyline's after a hangup or an interrupt.
    pub aborted: Option<Line>,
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
) -> io::Result<(T, RelayOutcome)> {
    let pty = nix::pty::openpty(None, None)?;
    let mut settings = tcgetattr(&pty.slave)?;
    settings.special_codes = keyboard.settings().special_codes.clone();
    settings.make_raw();
    tcsetattr(&pty.slave, OptionalActions::Now, &settings)?;
    let terminal = stdin().try_clone_to_owned()?;
    let master = File::from(pty.master);
    thread::scope(|scope| {
        let relay = thread::Builder::new().name("relay".into());
        let relay = relay
            .spawn_scoped(scope, move || relay_line(keyboard, keys, mode, interrupts, master))?;
        let redirected = dup2_stdin(&pty.slave);
        drop(pty.slave);
        redirected?;
        let edited = {
            let _restore = RestoreStdin(terminal);
            edit()
        };
        let relayed = relay.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
        Ok((edited, relayed))
    })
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

fn relay_line(
    keyboard: &mut Keyboard,
    keys: Vec<Key>,
    mode: EditMode,
    interrupts: &Interrupts,
    mut editor: File,
) -> io::Result<RelayOutcome> {
    let mut relayed = RelayOutcome::default();
    let mut keys = keys.into_iter();
    // Collect keystrokes before sending them, because an escape sequence must reach rustyline in a
    // single write.
    let mut batch = Zeroizing::new(Vec::new());
    loop {
        let mut key = keys.next().map_or_else(|| keyboard.queued_key(), |key| Ok(Some(key)))?;
        // Once rustyline has finished the line, the other end of the pseudo-terminal is closed. So
        // an I/O error on `editor` just means that there is nothing more to forward.
        if key.is_none() && editor.write_all(&std::mem::take(&mut batch)).is_ok() {
            let is_finished = || is_readable(&editor, Duration::ZERO).unwrap_or(true);
            key = keyboard.wait_for_key(|| interrupts.pressed() || is_finished())?;
        }
        match key {
            None => {
                let aborted = interrupts.pressed().then_some(Line::Interrupted);
                return Ok(RelayOutcome { aborted, ..relayed });
            }
            Some(Key::Hangup) => return Ok(RelayOutcome { aborted: Some(Line::End), ..relayed }),
            Some(Key::Text(character)) => {
                batch.extend(character.is_control().then_some(QUOTE));
                batch.extend(character.encode_utf8(&mut [0; 4]).bytes());
                continue;
            }
            Some(Key::Control(PROBE)) => continue,
            Some(Key::Control(ESCAPE))
                if mode == EditMode::Vi && !keyboard.is_in_escape_sequence() =>
            {
                relayed.has_editing_keys = true;
                batch.extend(VI_ESCAPE);
                continue;
            }
            Some(Key::Control(byte)) => {
                relayed.has_editing_keys = true;
                batch.push(byte);
                if !may_end_line(keyboard, byte) {
                    continue;
                }
            }
            Some(Key::Enter) => {
                // Hand Ctrl-C back to the kernel before forwarding Enter, so that it can interrupt
                // the command that is about to run.
                keyboard.enter_raw_mode(SpecialKeys::Kernel)?;
                batch.push(b'\r');
            }
        }
        batch.push(PROBE);
        let written = editor.write_all(&std::mem::take(&mut batch));
        // If rustyline is still editing, `acknowledge` writes one byte back. If not, the read
        // fails, which means that the line is finished.
        if written.and_then(|()| editor.read_exact(&mut [0])).is_err() {
            return Ok(relayed);
        }
        // rustyline ignores Ctrl-C at its own questions, such as whether to show a long list.
        if matches!(key, Some(Key::Control(it)) if keyboard.is_assigned(it, SpecialCodeIndex::VINTR))
        {
            return Ok(RelayOutcome { aborted: Some(Line::Interrupted), ..relayed });
        }
        keyboard.enter_raw_mode(SpecialKeys::Reader)?;
    }
}

fn may_end_line(keyboard: &Keyboard, byte: u8) -> bool {
    [SpecialCodeIndex::VINTR, SpecialCodeIndex::VQUIT, SpecialCodeIndex::VEOF]
        .into_iter()
        .any(|function| keyboard.is_assigned(byte, function))
}
