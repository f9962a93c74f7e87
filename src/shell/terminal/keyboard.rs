//! Decodes terminal input into keys, so that pasted text behaves the same as piped text.
//!
//! Commands, answers and passwords are all read through a [`Keyboard`]. It reads one byte at a
//! time, so the input after a line stays in the terminal for whoever reads next.

use std::fs::{self, File};
use std::io::ErrorKind::{Interrupted, WouldBlock};
use std::io::{self, Read};
use std::os::fd::AsFd;
use std::os::unix::fs::MetadataExt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rustix::io::ioctl_fionread;
use rustix::termios::{LocalModes, SpecialCodeIndex, Termios};
use zeroize::Zeroizing;

use super::raw_mode::{RawMode, SpecialKeys};
use crate::files::readiness::{TICK, is_readable};
use crate::shell::input::line::{self, Line, MAX_LINE_LENGTH, Unreadable};
use crate::shell::signals::saved_terminal;

pub const ESCAPE: u8 = 0x1b;
const NUL: u8 = 0;

/// The character inserted in place of input that isn't valid text or exceeds the length limit. The
/// line is rejected unless the user deletes this character.
const PLACEHOLDER: char = char::REPLACEMENT_CHARACTER;

/// The markers of a bracketed paste. kmu doesn't request them, but some terminals and programs send
/// them anyway.
pub const PASTE_START: &[u8] = b"\x1b[200~";
pub const PASTE_END: &[u8] = b"\x1b[201~";

/// The number of bytes at which a terminal in canonical mode truncates a line.
pub const CANONICAL_LIMIT: usize = if cfg!(target_os = "linux") { 4095 } else { 1023 };

/// A burst of this many bytes must be a paste, which may arrive in chunks up to [`CHUNK_GAP`]
/// apart.
const LONG_BURST: usize = 200;
const CHUNK_GAP: Duration = Duration::from_millis(100);

/// How long to wait after an escape byte before it counts as the Escape key.
const ESCAPE_GAP: Duration = Duration::from_millis(50);

/// How long to wait for the rest of a UTF-8 character, a paste marker or a bracketed paste.
const SEQUENCE_GAP: Duration = Duration::from_secs(1);

/// Whether the last byte read from the terminal was a carriage return, so that CRLF counts as one
/// Enter. This is global because a password prompt may read the LF through a separate `Keyboard`.
static FOLLOWS_RETURN: AtomicBool = AtomicBool::new(false);

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Key {
    /// A character to insert, including a pasted tab.
    Text(char),
    /// An editing key, or the first byte of an escape sequence.
    Control(u8),
    /// The Enter key, received as CR, LF or CRLF.
    Enter,
    /// The terminal was closed.
    Hangup,
}

/// Reads keystrokes from a terminal in raw mode.
pub struct Keyboard {
    mode: RawMode,
    special_keys: SpecialKeys,
    /// Bytes that have been read from the terminal while decoding a keystroke, but not consumed
    /// yet.
    lookahead: Zeroizing<Vec<u8>>,
    /// The key that `has_queued_key` found.
    next_key: Option<Key>,
    is_closed: bool,
    is_in_paste: bool,
    /// The number of bytes read since the input last paused.
    burst: usize,
    /// The number of unread bytes that arrived while the terminal was in canonical mode.
    canonical_bytes: usize,
    was_canonical: bool,
    line: LineState,
}

#[derive(Default)]
struct LineState {
    /// The number of text bytes since the start of the line or the last editing key.
    length: usize,
    may_be_truncated: bool,
    /// The reason to reject this line, such as invalid UTF-8. Set when bad input is replaced with
    /// [`PLACEHOLDER`].
    defect: Option<Unreadable>,
}

impl Keyboard {
    pub fn new(terminal: impl AsFd) -> io::Result<Self> {
        let mut keyboard = Self {
            mode: RawMode::new(File::from(terminal.as_fd().try_clone_to_owned()?))?,
            special_keys: SpecialKeys::Kernel,
            lookahead: Zeroizing::default(),
            next_key: None,
            is_closed: false,
            is_in_paste: false,
            burst: 0,
            canonical_bytes: 0,
            was_canonical: false,
            line: LineState::default(),
        };
        keyboard.enter_raw_mode(SpecialKeys::Kernel)?;
        Ok(keyboard)
    }

    /// Enters raw mode, and notes how much unread input was typed before that.
    pub fn enter_raw_mode(&mut self, special_keys: SpecialKeys) -> io::Result<()> {
        self.special_keys = special_keys;
        let was_canonical = self.mode.enter(special_keys)?;
        if was_canonical {
            let waiting = ioctl_fionread(&self.mode.terminal)?;
            self.canonical_bytes = usize::try_from(waiting).unwrap_or(usize::MAX);
            // In canonical mode, the kernel truncates a line that fills its whole input buffer.
            // Such a line leaves no room for an earlier one, so it must be the first unread line.
            self.line.may_be_truncated = self.canonical_bytes >= CANONICAL_LIMIT;
        }
        Ok(())
    }

    /// Makes Ctrl-C raise SIGINT again after `line` has been read, so that the user can interrupt
    /// the command.
    pub fn end_input(&mut self, line: &Line) -> io::Result<()> {
        let result = self.enter_raw_mode(SpecialKeys::Kernel);
        // Ignore an error at the end of the input, because the terminal may have hung up.
        if *line == Line::End { Ok(()) } else { result }
    }

    /// Turns raw mode off if `command` names the terminal as a file, as in `-f /dev/stdin`. Ctrl-D
    /// wouldn't signal end of file in raw mode. Reading the next line turns it back on.
    pub fn leave_raw_mode_if_named_in(&self, command: &str) {
        let mut paths = command.split([' ', '=', '\'', '"']).filter(|word| word.starts_with('/'));
        if paths.any(|path| self.is_terminal_path(path)) {
            self.mode.leave();
        }
    }

    fn is_terminal_path(&self, path: &str) -> bool {
        if path == "/dev/tty" {
            return true;
        }
        let named_device = fs::metadata(path).ok().map(|metadata| metadata.rdev());
        let terminal_device = self.mode.terminal.metadata().ok().map(|metadata| metadata.rdev());
        named_device == terminal_device
    }

    /// The terminal's settings outside raw mode.
    pub fn settings(&self) -> &Termios {
        &self.mode.original
    }

    /// Whether the terminal's echo is on outside raw mode.
    pub fn has_echo(&self) -> bool {
        self.settings().local_modes.contains(LocalModes::ECHO)
    }

    /// Whether the [`ESCAPE`] that was just read begins the sequence of a key such as an arrow key.
    pub fn is_in_escape_sequence(&self) -> bool {
        matches!(self.lookahead.first(), Some(b'[' | b'O'))
    }

    /// Whether `byte` is the terminal's special character for `function`, such as `VINTR`.
    pub fn is_assigned(&self, byte: u8, function: SpecialCodeIndex) -> bool {
        self.settings().special_codes[function] == byte
    }

    /// Whether the kernel has already echoed the last keystroke. It has if the keystroke arrived
    /// while the terminal was in canonical mode.
    pub fn was_echoed(&self) -> bool {
        self.was_canonical
    }

    /// Waits for a keystroke. Returns `None` as soon as `is_canceled` returns true.
    pub fn wait_for_key(&mut self, is_canceled: impl Fn() -> bool) -> io::Result<Option<Key>> {
        while !is_canceled() {
            if saved_terminal::take_backgrounded() {
                // If the process is still a background job, this blocks until it is brought to the
                // foreground.
                self.enter_raw_mode(self.special_keys)?;
            }
            if let Some(key) = self.queued_key()? {
                return Ok(Some(key));
            }
            // Sleep until input arrives, or until it is time to check `is_canceled` again.
            is_readable(&self.mode.terminal, TICK)?;
        }
        Ok(None)
    }

    /// Whether a key is waiting. The LF of a CRLF and the marker at the end of a paste aren't keys.
    pub fn has_queued_key(&mut self) -> io::Result<bool> {
        self.enter_raw_mode(self.special_keys)?;
        self.next_key = self.queued_key()?;
        Ok(self.next_key.is_some())
    }

    /// Returns the next key, or `None` if no input is pending. During a paste, waits briefly for
    /// more input.
    pub fn queued_key(&mut self) -> io::Result<Option<Key>> {
        if let Some(key) = self.next_key.take() {
            return Ok(Some(key));
        }

        while let Some(byte) = self.peek(0, Duration::ZERO)? {
            if byte == ESCAPE && self.skip_paste_marker()? {
                continue;
            }
            self.consume(1);
            if let Some(key) = self.decode_key(byte)? {
                return Ok(Some(key));
            }
        }

        if self.is_closed { Ok(Some(Key::Hangup)) } else { Ok(None) }
    }

    /// Ends the current line. `text` is its content after editing.
    pub fn finish_line(&mut self, text: String) -> Line {
        match std::mem::take(&mut self.line).defect {
            Some(defect) if text.contains(PLACEHOLDER) => Line::Unreadable(defect),
            _ => line::from_bytes(text.into_bytes()),
        }
    }

    /// Ends the current line after Ctrl-C.
    pub fn cancel_line(&mut self) -> Line {
        self.line = LineState::default();
        self.is_in_paste = false;
        self.canonical_bytes = 0;
        Line::Interrupted
    }

    /// Decodes the key that starts with `byte`, which was just consumed. Returns `None` for input
    /// that is dropped: the LF of a CRLF, and text beyond the length limit.
    fn decode_key(&mut self, byte: u8) -> io::Result<Option<Key>> {
        let follows_return = FOLLOWS_RETURN.swap(byte == b'\r', Ordering::Relaxed);
        if byte == b'\n' && follows_return {
            return Ok(None);
        }
        if byte == b'\n' || byte == b'\r' {
            return Ok(Some(Key::Enter));
        }

        // If Ctrl-D (EOF) was typed before raw mode was entered, Linux stored it as a NUL byte.
        // Turn it back into the EOF character.
        if byte == NUL && self.was_canonical {
            let end_of_file = self.settings().special_codes[SpecialCodeIndex::VEOF];
            return Ok(Some(Key::Control(end_of_file)));
        }
        if byte.is_ascii_control() && !self.is_pasted(byte)? {
            // An editing key may delete text, so the count toward the length limit starts over.
            self.line.length = 0;
            return Ok(Some(Key::Control(byte)));
        }

        self.decode_text(byte)
    }

    /// Decodes the character that starts with `byte`. Returns `None` beyond the length limit.
    fn decode_text(&mut self, byte: u8) -> io::Result<Option<Key>> {
        let character = match byte {
            NUL => Err(Unreadable::Nul),
            _ => self.decode_character(byte)?.ok_or(Unreadable::NotUtf8),
        };
        Ok(self.line.add(character).map(Key::Text))
    }

    /// Whether the control character `byte`, just consumed, is pasted text rather than a key press.
    fn is_pasted(&mut self, byte: u8) -> io::Result<bool> {
        if self.is_in_paste {
            return Ok(!self.is_assigned(byte, SpecialCodeIndex::VINTR));
        }
        // Without paste markers, the only sign of a paste is that more input is already waiting.
        Ok(matches!(byte, b'\t' | NUL) && self.peek(0, Duration::ZERO)?.is_some())
    }

    /// Consumes a paste marker if the unread [`ESCAPE`] begins one, and returns whether it did.
    fn skip_paste_marker(&mut self) -> io::Result<bool> {
        // Check each byte as it arrives, so that other escape sequences aren't delayed.
        for offset in 1..PASTE_START.len() {
            // A lone escape byte may be the Escape key, so wait only briefly for the second byte.
            let timeout = if offset == 1 { ESCAPE_GAP } else { SEQUENCE_GAP };
            if self.peek(offset, timeout)?.is_none() {
                return Ok(false);
            }
            let start = &self.lookahead[..=offset];
            if !PASTE_START.starts_with(start) && !PASTE_END.starts_with(start) {
                return Ok(false);
            }
        }

        self.is_in_paste = self.lookahead.starts_with(PASTE_START);
        // Both markers have the same length.
        self.consume(PASTE_START.len());
        Ok(true)
    }

    /// Reads the rest of a UTF-8 character. Returns `None` if the bytes are invalid.
    fn decode_character(&mut self, first: u8) -> io::Result<Option<char>> {
        let mut bytes = [first, 0, 0, 0];
        let mut length = 1;
        loop {
            match std::str::from_utf8(&bytes[..length]) {
                Ok(text) => return Ok(text.chars().next()),
                Err(error) if error.error_len().is_some() => return Ok(None),
                // The character is valid so far, but incomplete.
                Err(_) => {}
            }

            let Some(continuation @ 0x80..=0xbf) = self.peek(0, SEQUENCE_GAP)? else {
                return Ok(None);
            };
            self.consume(1);
            bytes[length] = continuation;
            length += 1;
        }
    }

    /// Returns the unread byte at `offset` without consuming it, or `None` if it doesn't arrive
    /// within `timeout`. The timeout is extended while text is being pasted.
    fn peek(&mut self, offset: usize, timeout: Duration) -> io::Result<Option<u8>> {
        while self.lookahead.len() <= offset && !self.is_closed {
            if !is_readable(&self.mode.terminal, self.extended_for_paste(timeout))? {
                // The input has paused, so treat any paste as finished. Its end marker may never
                // arrive, because Ctrl-C can discard it.
                self.burst = 0;
                self.is_in_paste = false;
                self.canonical_bytes = 0;
                break;
            }

            self.read_ahead()?;
        }
        Ok(self.lookahead.get(offset).copied())
    }

    /// Tries to read one byte into `lookahead`, and notes if the terminal has closed.
    fn read_ahead(&mut self) -> io::Result<()> {
        let mut byte = [0];
        match (&self.mode.terminal).read(&mut byte) {
            Ok(0) => self.is_closed = true,
            Ok(_) => self.lookahead.push(byte[0]),
            Err(error) if matches!(error.kind(), Interrupted | WouldBlock) => {}
            Err(error) => return Err(error),
        }
        self.burst += 1;
        Ok(())
    }

    fn extended_for_paste(&self, timeout: Duration) -> Duration {
        if self.is_in_paste {
            SEQUENCE_GAP
        } else if self.burst >= LONG_BURST {
            timeout.max(CHUNK_GAP)
        } else {
            timeout
        }
    }

    fn consume(&mut self, count: usize) {
        self.lookahead.drain(..count);
        self.was_canonical = self.canonical_bytes > 0;
        self.canonical_bytes = self.canonical_bytes.saturating_sub(count);
    }
}

impl LineState {
    /// Counts a character toward the line length limit, and returns the character to insert.
    ///
    /// Invalid input becomes `PLACEHOLDER`, as does the first character over the limit. After that
    /// character, this returns `None`, to bound memory use.
    fn add(&mut self, input: Result<char, Unreadable>) -> Option<char> {
        let (limit, overflow) = if self.may_be_truncated {
            // A line that reaches the kernel's limit may have lost its end, so allow one byte less.
            (CANONICAL_LIMIT - 1, Unreadable::Truncated)
        } else {
            (MAX_LINE_LENGTH, Unreadable::TooLong)
        };
        let was_already_too_long = self.length > limit;
        if was_already_too_long {
            return None;
        }

        // Invalid input counts as one byte.
        self.length += input.map_or(1, char::len_utf8);
        if self.length > limit {
            return Some(self.reject(overflow));
        }

        match input {
            Ok(character) => Some(character),
            Err(defect) => Some(self.reject(defect)),
        }
    }

    /// Records why input is unusable, and returns the character that stands in for it.
    fn reject(&mut self, defect: Unreadable) -> char {
        self.defect = Some(defect);
        PLACEHOLDER
    }
}
