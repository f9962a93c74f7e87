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
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use signal_hook::consts::SIGWINCH;

use crate::shell::output::color::{GRAY, RESET};
use crate::shell::output::escape::escape_controls;

/// The pause in typing before a hint appears.
const PAUSE: Duration = Duration::from_millis(300);

/// Controls how the prompt and hints are drawn while rustyline is running.
#[derive(Clone)]
pub struct Screen {
    shared: Arc<ScreenInner>,
    hints: Sender<(u64, String)>,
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
    keys: u64,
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
        let (hints, received) = mpsc::channel::<(u64, String)>();
        let shown = Arc::clone(&shared);
        thread::Builder::new().name("hints".into()).spawn(move || {
            while let Ok(mut newest) = received.recv() {
                while let Ok(newer) = received.recv_timeout(PAUSE) {
                    newest = newer;
                }
                shown.draw_hint(newest.0, &newest.1);
            }
        })?;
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
        prompt.chars().flat_map(|letter| [letter, '\x1b', '[', 'm']).collect()
    }

    /// Called for each key before the editor handles it. Erases and returns any visible hint.
    pub fn key_pressed(&self) -> Option<String> {
        let mut state = self.shared.state();
        state.keys += 1;
        let hint = (state.shown == LastLine::Hint).then(|| std::mem::take(&mut state.hint));
        match state.shown {
            LastLine::Prompt => {
                // `restore` can't fail: it duplicates an open descriptor and raises a valid signal.
                let _ = restore(&self.shared.terminal);
            }
            LastLine::Hint => {
                // If the terminal is gone, there is no hint left to erase.
                let _ = self.shared.print("\x1b[J");
            }
            LastLine::Output | LastLine::Line => {}
        }
        state.shown = LastLine::Line;
        hint
    }

    /// Shows a hint after the cursor once `PAUSE` has passed, unless a key is pressed first.
    pub fn show_after_pause(&self, hint: String) {
        let keys = self.shared.state().keys;
        // This can't fail: the thread that shows hints lives as long as `self`.
        let _ = self.hints.send((keys, hint));
    }

    /// Prints a note below the line that is being edited, and moves the cursor so that the editor
    /// redraws the line below the note.
    pub fn print_below(&self, line: &str, before_cursor: &str, note: &str) {
        let prompt_width = self.shared.state().prompt_width;
        let size = rustix::termios::tcgetwinsize(&self.shared.terminal);
        // If the terminal's width is unavailable, assume 80 columns, as rustyline does.
        let columns = size.ok().map(|size| size.ws_col).filter(|it| *it > 0).unwrap_or(80);
        let row = |text: &str| (prompt_width + text.chars().count()) / usize::from(columns);
        let (last_row, rows_below) = (row(line), row(line) - row(before_cursor));
        let (down, padding) = ("\n".repeat(rows_below), "\n".repeat(last_row));
        let up = "\x1b[A".repeat(rows_below);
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

    fn draw_hint(&self, keys: u64, hint: &str) {
        let mut state = self.state();
        if state.keys == keys && state.shown == LastLine::Line {
            // The escape sequences around `shown` turn off wrapping, which clips the hint at the
            // window's edge, and then put the cursor back.
            let shown = escape_controls(hint);
            // A hint is optional, so a failed write is ignored.
            let _ = self.print(&format!("\x1b7\x1b[?7l{GRAY}{shown}{RESET}\x1b[?7h\x1b8"));
            (state.shown, state.hint) = (LastLine::Hint, hint.to_owned());
        }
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
