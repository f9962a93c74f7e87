//! Keeps the line editor's output compatible with expect and similar programs.
//!
//! These programs wait for the prompt, send a line, and wait for the next prompt. rustyline redraws
//! the prompt during typing and always follows it with escape sequences, so they would match it too
//! often, and never at the end of the output. To prevent that:
//! - The prompt is printed once, unchanged, before rustyline starts. Whatever rustyline draws
//!   before it handles the first key goes to /dev/null.
//! - When rustyline redraws the prompt, no-op escape sequences separate its characters.
//! - A hint appears only after a pause in typing, and any key removes it.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use signal_hook::consts::SIGWINCH;

use crate::shell::output::color::{GRAY, RESET};
use crate::shell::output::escape::escape_controls;

/// The pause in typing before a hint appears.
const PAUSE: Duration = Duration::from_millis(300);

/// The width to assume if the terminal doesn't report one. rustyline assumes the same.
const DEFAULT_COLUMNS: usize = 80;

const CURSOR_UP: &str = "\x1b[A";
const SAVE_CURSOR: &str = "\x1b7";
const RESTORE_CURSOR: &str = "\x1b8";
const ERASE_AFTER_CURSOR: &str = "\x1b[J";
const WRAPPING_OFF: &str = "\x1b[?7l";
const WRAPPING_ON: &str = "\x1b[?7h";

/// An escape sequence that has no effect on plain text.
const NO_OP: &str = "\x1b[m";

/// Controls how the prompt and hints are drawn while rustyline is running.
#[derive(Clone)]
pub struct Screen {
    shared: Arc<ScreenInner>,
    hints: Sender<PendingHint>,
}

/// A hint that is waiting for a pause in typing.
struct PendingHint {
    text: String,
    /// The value of [`ScreenState::keystrokes`] when the hint was requested.
    keystrokes: u64,
}

struct ScreenInner {
    terminal: File,
    dev_null: File,
    state: Mutex<ScreenState>,
}

#[derive(Default)]
struct ScreenState {
    shown: LastLine,
    /// Counts keystrokes, so that a pending hint is dropped if the user has typed since.
    keystrokes: u64,
    hint: String,
    prompt_width: usize,
}

/// The content of the terminal's last line.
#[derive(Default, PartialEq, Eq)]
enum LastLine {
    #[default]
    Output,
    /// Just the prompt, which kmu printed itself. Standard output points to `/dev/null` until the
    /// first key, so that rustyline doesn't print the prompt again.
    Prompt,
    Line,
    Hint,
}

impl Screen {
    pub fn new() -> io::Result<Self> {
        let terminal = io::stdout().as_fd().try_clone_to_owned()?.into();
        let dev_null = File::options().write(true).open("/dev/null")?;
        let shared = Arc::new(ScreenInner { terminal, dev_null, state: Mutex::default() });

        let (hints, receiver) = mpsc::channel();
        let screen = Arc::clone(&shared);
        thread::Builder::new().name("hints".into()).spawn(move || screen.draw_hints(&receiver))?;
        Ok(Self { shared, hints })
    }

    /// Returns the text that rustyline should draw as the prompt. The first call for each line also
    /// redirects standard output to `/dev/null`, because the prompt is already on screen.
    pub fn prepare_prompt(&self, prompt: &str) -> String {
        let mut state = self.shared.state();
        state.prompt_width = prompt.chars().count();
        if state.shown == LastLine::Output {
            // kmu printed the prompt before starting rustyline, so discard rustyline's copy. If the
            // redirect fails, the only harm is that the prompt is drawn twice.
            let _ = redirect(&self.shared.dev_null);
            state.shown = LastLine::Prompt;
        }

        // Put an invisible sequence after each character, so that a program such as `expect`
        // doesn't take a redraw for a new prompt.
        let mut separated = String::new();
        for character in prompt.chars() {
            separated.push(character);
            separated.push_str(NO_OP);
        }
        separated
    }

    /// Called for each key before the editor handles it. Erases and returns any visible hint.
    pub fn key_pressed(&self) -> Option<String> {
        let mut state = self.shared.state();
        state.keystrokes += 1;

        let hint = match state.shown {
            LastLine::Prompt => {
                // This is the line's first key, so stop discarding the editor's output. That can't
                // fail: it duplicates an open descriptor and raises a valid signal.
                let _ = restore(&self.shared.terminal);
                None
            }
            LastLine::Hint => {
                // If the terminal is gone, there is no hint left to erase.
                let _ = self.shared.print(ERASE_AFTER_CURSOR);
                Some(std::mem::take(&mut state.hint))
            }
            LastLine::Output | LastLine::Line => None,
        };
        state.shown = LastLine::Line;
        hint
    }

    /// Shows a hint after the cursor once `PAUSE` has passed, unless a key is pressed first.
    pub fn show_after_pause(&self, hint: String) {
        let keystrokes = self.shared.state().keystrokes;
        // This can't fail: the thread that shows hints lives as long as `self`.
        let _ = self.hints.send(PendingHint { text: hint, keystrokes });
    }

    /// Prints a note below the line that is being edited, and moves the cursor so that the editor
    /// redraws the line below the note.
    pub fn print_below(&self, line: &str, before_cursor: &str, note: &str) {
        let prompt_width = self.shared.state().prompt_width;
        let columns = self.shared.columns();
        let last_row = (prompt_width + line.chars().count()) / columns;
        let cursor_row = (prompt_width + before_cursor.chars().count()) / columns;
        let rows_below_cursor = last_row - cursor_row;

        // The editor erases the line's rows before it redraws them. Leave as many empty rows after
        // the note, with the cursor in the one where the editor expects it.
        let down = "\n".repeat(rows_below_cursor);
        let padding = "\n".repeat(last_row);
        let up = CURSOR_UP.repeat(rows_below_cursor);

        // Ignore a failed write: the note is optional, and the next read detects a closed terminal.
        let _ = self.shared.print(&format!("{down}\n{note}\n{padding}{up}"));
    }

    /// Erases any hint and restores standard output if it was redirected. Call this when rustyline
    /// returns, even with an error.
    pub fn line_ended(&self) {
        self.key_pressed();
        self.shared.state().shown = LastLine::Output;
    }
}

impl ScreenInner {
    fn state(&self) -> MutexGuard<'_, ScreenState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn print(&self, text: &str) -> io::Result<()> {
        (&self.terminal).write_all(text.as_bytes())
    }

    fn columns(&self) -> usize {
        match rustix::termios::tcgetwinsize(&self.terminal) {
            Ok(size) if size.ws_col > 0 => usize::from(size.ws_col),
            _ => DEFAULT_COLUMNS,
        }
    }

    /// Draws the newest hint after each pause, until the channel is closed.
    fn draw_hints(&self, hints: &Receiver<PendingHint>) {
        while let Ok(mut newest) = hints.recv() {
            while let Ok(newer) = hints.recv_timeout(PAUSE) {
                newest = newer;
            }
            self.draw_hint(newest);
        }
    }

    /// Draws a hint after the cursor, unless it is out of date.
    fn draw_hint(&self, hint: PendingHint) {
        let mut state = self.state();
        if state.keystrokes != hint.keystrokes || state.shown != LastLine::Line {
            return;
        }

        // Turning off wrapping clips the hint at the window's edge.
        let text = escape_controls(&hint.text);
        let clipped = format!("{WRAPPING_OFF}{GRAY}{text}{RESET}{WRAPPING_ON}");
        // A hint is optional, so a failed write is ignored.
        let _ = self.print(&format!("{SAVE_CURSOR}{clipped}{RESTORE_CURSOR}"));

        state.shown = LastLine::Hint;
        state.hint = hint.text;
    }
}

/// Redirects standard output to `file`.
fn redirect(file: &File) -> io::Result<()> {
    Ok(rustix::stdio::dup2_stdout(file)?)
}

/// Points standard output back at the terminal, and raises SIGWINCH so that rustyline rereads the
/// window size. It may have tried to read the size while standard output was `/dev/null`.
fn restore(terminal: &File) -> io::Result<()> {
    redirect(terminal)?;
    signal_hook::low_level::raise(SIGWINCH)
}
