//! Feeds keys to rustyline through a private pseudo-terminal.
//!
//! rustyline reads ahead into a buffer that its callers can't see, so it can't tell them whether a
//! tab was pasted, and it would take input that belongs to the next prompt. It therefore never
//! reads the real terminal: a thread relays the keys of one line to it.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::OwnedFd;
use std::thread;
use std::time::Duration;

use rustix::stdio::{dup2_stdin, stdin};
use rustix::termios::{OptionalActions, SpecialCodeIndex, tcgetattr, tcsetattr};
use rustyline::KeyEvent;
use zeroize::Zeroizing;

use super::keyboard::{Key, Keyboard, is_readable};
use super::raw_mode::SpecialKeys;

/// A byte sent to rustyline after each key that might end the line, to find out whether it did. If
/// rustyline is still editing, it reads the probe and calls [`acknowledge`]. Otherwise the
/// pseudo-terminal is closed.
const PROBE: u8 = 0;

/// Ctrl-V, which makes the editor insert the next character literally.
const QUOTE: u8 = 0x16;

/// Whether editing keys were used, or the terminal hung up, while a line was being edited.
#[derive(Default)]
pub struct Relayed {
    pub has_editing_keys: bool,
    pub is_hung_up: bool,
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
    edit: impl FnOnce() -> T,
) -> io::Result<(T, Relayed)> {
    let pty = nix::pty::openpty(None, None)?;
    let mut settings = tcgetattr(&pty.slave)?;
    settings.special_codes = keyboard.settings().special_codes.clone();
    settings.make_raw();
    tcsetattr(&pty.slave, OptionalActions::Now, &settings)?;
    let terminal = stdin().try_clone_to_owned()?;
    let master = File::from(pty.master);
    thread::scope(|scope| {
        let relay = thread::Builder::new().name("relay".into());
        let relay = relay.spawn_scoped(scope, move || relay_line(keyboard, keys, master))?;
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

/// Replies to the relay and returns true if `key` is the probe, which the editor must then ignore.
pub fn acknowledge(key: &KeyEvent) -> bool {
    let is_probe = *key == KeyEvent::from(char::from(PROBE));
    if is_probe {
        // This fails only if the relay has ended, which ends the line as well.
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

fn relay_line(keyboard: &mut Keyboard, keys: Vec<Key>, mut editor: File) -> io::Result<Relayed> {
    let mut relayed = Relayed::default();
    let mut keys = keys.into_iter();
    // Batch the keys, because an escape sequence must reach the editor in a single write.
    let mut batch = Zeroizing::new(Vec::new());
    loop {
        let mut key = keys.next().map_or_else(|| keyboard.queued_key(), |key| Ok(Some(key)))?;
        // An error on the pseudo-terminal means that the editor has closed it, which ends the line.
        if key.is_none() && editor.write_all(&std::mem::take(&mut batch)).is_ok() {
            key = keyboard.wait_for_key(|| is_readable(&editor, Duration::ZERO).unwrap_or(true))?;
        }
        match key {
            None => return Ok(relayed),
            Some(Key::Hangup) => return Ok(Relayed { is_hung_up: true, ..relayed }),
            Some(Key::Text(character)) => {
                batch.extend(character.is_control().then_some(QUOTE));
                batch.extend(character.encode_utf8(&mut [0; 4]).bytes());
                continue;
            }
            Some(Key::Control(PROBE)) => continue,
            Some(Key::Control(byte)) => {
                relayed.has_editing_keys = true;
                batch.push(byte);
                if !may_end_line(keyboard, byte) {
                    continue;
                }
            }
            Some(Key::Enter) => {
                // Re-enable SIGINT before the line ends, so that Ctrl-C can interrupt the command.
                keyboard.enter_raw_mode(SpecialKeys::Kernel)?;
                batch.push(b'\r');
            }
        }
        batch.push(PROBE);
        let written = editor.write_all(&std::mem::take(&mut batch));
        // The probe goes unanswered if the key ended the line.
        if written.and_then(|()| editor.read_exact(&mut [0])).is_err() {
            return Ok(relayed);
        }
        keyboard.enter_raw_mode(SpecialKeys::Reader)?;
    }
}

fn may_end_line(keyboard: &Keyboard, byte: u8) -> bool {
    [SpecialCodeIndex::VINTR, SpecialCodeIndex::VQUIT, SpecialCodeIndex::VEOF]
        .into_iter()
        .any(|function| keyboard.is_assigned(byte, function))
}
