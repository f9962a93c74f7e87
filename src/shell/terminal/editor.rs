//! The line editor, built on rustyline, with completion and history.

use std::borrow::Cow;
use std::io;
use std::path::{Path, PathBuf};

use rustix::fs::{OFlags, fcntl_getfl, fcntl_setfl};
use rustyline::completion::{self as rustyline_completion, Pair};
use rustyline::config::Configurer;
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::DefaultHistory;
use rustyline::line_buffer::LineBuffer;
use rustyline::{
    Changeset, Cmd, ColorMode, CompletionType, ConditionalEventHandler, Config, Context, Editor,
    Event, EventContext, EventHandler, Helper, KeyCode, KeyEvent, Modifiers, RepeatCount,
    Validator,
};

use super::editing::Editing;
use super::history;
use super::inputrc;
use super::keyboard::{Key, Keyboard};
use super::plain;
use super::raw_mode::SpecialKeys;
use super::relay::{self, Abort};
use super::screen::Screen;
use crate::shell::completion::{self, Completer};
use crate::shell::input::line::Line;
use crate::shell::input::words;
use crate::shell::print;
use crate::shell::signals::interrupt::Interrupts;

pub struct LineEditor {
    editor: Editor<EditorHelper, DefaultHistory>,
    history_file: Option<PathBuf>,
    screen: Screen,
    had_editing_keys: bool,
}

impl LineEditor {
    /// Creates a line editor that loads and saves its history in the file `history`, if given.
    /// `editing` selects Emacs or vi key bindings, and `hints` enables hints after the cursor.
    pub fn new(history: Option<&Path>, editing: Option<Editing>, hints: bool) -> io::Result<Self> {
        let mut editor = Editor::with_config(config(editing)?).map_err(io::Error::other)?;
        let screen = Screen::new()?;
        editor.set_helper(Some(EditorHelper { completer: None, hints, screen: screen.clone() }));

        // `Keyboard` strips bracketed paste markers unless they arrive too slowly. Ignore a start
        // marker that gets through, or rustyline would wait for the end marker.
        editor.bind_sequence(KeyEvent(KeyCode::BracketedPasteStart, Modifiers::NONE), Cmd::Noop);
        let handler = KeyHandler { screen: screen.clone() };
        editor.bind_sequence(Event::Any, EventHandler::Conditional(Box::new(handler)));

        if let Some(file) = history {
            // Ignore errors when loading the history: the file may not exist yet, and the editor
            // works without it.
            for line in history::load(file).unwrap_or_default() {
                editor.add_history_entry(line).map_err(io::Error::other)?;
            }
        }

        let history_file = history.map(Path::to_owned);
        Ok(Self { editor, history_file, screen, had_editing_keys: false })
    }

    /// Prints a prompt and reads a line. A line that arrives all at once is echoed directly,
    /// bypassing rustyline, which would redraw the whole line every time it wraps.
    pub fn read(
        &mut self,
        keyboard: &mut Keyboard,
        prompt: &str,
        completer: Option<Completer>,
        interrupts: &Interrupts,
    ) -> io::Result<Line> {
        print(prompt)?;
        self.had_editing_keys = false;
        let Some(first_key) = keyboard.wait_for_key(|| interrupts.pressed())? else {
            print("\n")?;
            return Ok(keyboard.cancel_line());
        };

        let (text, key_after_text) = read_queued_text(keyboard, first_key)?;
        match key_after_text {
            Some(Key::Hangup) => Ok(Line::End),
            Some(Key::Enter) => submit_unedited(keyboard, text),
            // The line is unfinished, so rustyline takes over, starting with the keys read so far.
            _ => {
                if let Some(helper) = self.editor.helper_mut() {
                    helper.completer = completer;
                }
                let mut keys: Vec<_> = text.chars().map(Key::Text).collect();
                if let Some(key) = key_after_text {
                    keys.push(key);
                }
                self.edit(keyboard, prompt, keys, interrupts)
            }
        }
    }

    /// Whether the user pressed an editing key, such as an arrow key, while entering the last line.
    pub fn had_editing_keys(&self) -> bool {
        self.had_editing_keys
    }

    /// Adds a line to the session's history.
    pub fn remember(&mut self, line: &str) {
        // Ignore errors: at worst, the line can't be recalled.
        let _ = self.editor.add_history_entry(line);
    }

    /// Adds a line to the history file, if there is one.
    pub fn save(&self, line: &str) {
        if let Some(file) = &self.history_file {
            // Failing to save the history shouldn't end the session.
            let _ = history::append(file, line);
        }
    }

    /// Lets rustyline edit a line that begins with `keys`.
    fn edit(
        &mut self,
        keyboard: &mut Keyboard,
        prompt: &str,
        keys: Vec<Key>,
        interrupts: &Interrupts,
    ) -> io::Result<Line> {
        // rustyline fails if a write would block, so make the terminal blocking while it runs.
        let original_flags = fcntl_getfl(io::stdout())?;
        fcntl_setfl(io::stdout(), original_flags - OFlags::NONBLOCK)?;
        let mode = self.editor.config_mut().edit_mode();
        let relay_result =
            relay::run(keyboard, keys, mode, interrupts, || self.editor.readline(prompt));
        self.screen.line_ended();
        fcntl_setfl(io::stdout(), original_flags)?;

        let (readline_result, report) = relay_result?;
        self.had_editing_keys = report.has_editing_keys;
        // If the relay abandoned the line, rustyline's result doesn't count.
        match report.abort {
            Some(Abort::Hangup) => return Ok(Line::End),
            Some(Abort::Interrupt) => return Ok(keyboard.cancel_line()),
            None => {}
        }

        match readline_result {
            Ok(text) => Ok(keyboard.finish_line(text)),
            Err(ReadlineError::Interrupted | ReadlineError::Signal(_)) => {
                Ok(keyboard.cancel_line())
            }
            Err(ReadlineError::Eof) => Ok(Line::End),
            Err(error) => Err(io::Error::other(error)),
        }
    }
}

/// Reads the text that has already arrived, starting with `first_key`. Also returns the key that
/// follows the text, if any.
fn read_queued_text(keyboard: &mut Keyboard, first_key: Key) -> io::Result<(String, Option<Key>)> {
    let mut text = String::new();
    let mut key = Some(first_key);
    while let Some(Key::Text(character)) = key {
        text.push(character);
        key = keyboard.queued_key()?;
    }
    Ok((text, key))
}

/// Echoes and finishes a line that arrived all at once.
fn submit_unedited(keyboard: &mut Keyboard, text: String) -> io::Result<Line> {
    // Re-enable SIGINT as soon as the line ends, so that Ctrl-C can interrupt the command.
    keyboard.enter_raw_mode(SpecialKeys::Kernel)?;

    let mut echo = String::new();
    for character in text.chars() {
        plain::push_echo(&mut echo, character);
    }
    print(&(echo + "\n"))?;
    Ok(keyboard.finish_line(text))
}

/// Returns rustyline's settings. Without `editing`, the user's inputrc selects the key bindings.
fn config(editing: Option<Editing>) -> io::Result<Config> {
    let edit_mode = match editing {
        Some(editing) => editing.into(),
        None => inputrc::editing_mode(),
    };
    let mut config = Config::builder()
        .max_history_size(history::MAX_ENTRIES)
        .and_then(|config| config.history_ignore_dups(true))
        .map_err(io::Error::other)?
        .completion_type(CompletionType::List)
        .edit_mode(edit_mode)
        .bracketed_paste(false)
        // rustyline calls `highlight_prompt`, which `Screen` relies on, only if colors are on.
        .color_mode(ColorMode::Forced);

    // With synchronized output, rustyline wraps each redraw in escape sequences. They would confuse
    // programs such as `expect` that wait for the prompt. Bracketed paste is turned off above for
    // the same reason.
    config.enable_synchronized_output(false);
    Ok(config.build())
}

/// Provides rustyline with completions, hints and the prompt.
#[derive(Helper, Validator)]
struct EditorHelper {
    /// The tab completer for commands, or `None` while reading the answer to a question.
    completer: Option<Completer>,
    /// Whether to show hints after the cursor. They need color, or they would look like typed text.
    hints: bool,
    screen: Screen,
}

impl rustyline_completion::Completer for EditorHelper {
    type Candidate = Pair;

    fn complete(
        &self,
        line: &str,
        position: usize,
        _context: &Context<'_>,
    ) -> rustyline::Result<(usize, Vec<Pair>)> {
        let Some(completer) = &self.completer else { return Ok((0, Vec::new())) };
        let before_cursor = line.get(..position).unwrap_or(line);
        let mut candidates = completion::candidates(before_cursor, completer);
        if !candidates.notes.is_empty() {
            self.screen.print_below(line, before_cursor, &candidates.notes.join("\n"));
        }

        // rustyline inserts the longest common prefix of the replacements, which could get the
        // quoting wrong. Make them all equal to `inserted`, so that it inserts exactly that.
        for pair in &mut candidates.pairs {
            pair.replacement.clone_from(&candidates.inserted);
        }
        Ok((candidates.start, candidates.pairs))
    }

    /// Replaces the word before the cursor with the completion `text`. If `text` closes the word's
    /// quote, also removes a duplicate closing quote after the cursor.
    fn update(&self, line: &mut LineBuffer, start: usize, text: &str, changes: &mut Changeset) {
        let mut end = line.pos();
        if let Some(quote) = words::last_word(&line[start..end]).open_quote {
            let closes_quote = words::last_word(text).open_quote.is_none();
            if closes_quote && line[end..].starts_with(quote) {
                end += quote.len_utf8();
            }
        }
        line.replace(start..end, text, changes);
    }
}

impl Hinter for EditorHelper {
    type Hint = String;

    /// Always returns `None` and lets `Screen` draw the hint after a pause, because rustyline would
    /// show it immediately and redraw the line.
    fn hint(&self, line: &str, position: usize, _context: &Context<'_>) -> Option<String> {
        let completer = self.completer.as_ref()?;
        if self.hints
            && position == line.len()
            && let Some(hint) = completion::hint(line, completer)
        {
            self.screen.show_after_pause(hint);
        }
        None
    }
}

impl Highlighter for EditorHelper {
    fn highlight_prompt<'b, 's: 'b, 'p: 'b>(&'s self, prompt: &'p str, _: bool) -> Cow<'b, str> {
        Cow::Owned(self.screen.prepare_prompt(prompt))
    }
}

/// Intercepts key presses before rustyline handles them, except for keys that kmu binds separately.
struct KeyHandler {
    screen: Screen,
}

impl ConditionalEventHandler for KeyHandler {
    /// Sees each key before rustyline does. Returns `None` to give the key its usual effect.
    fn handle(
        &self,
        event: &Event,
        _count: RepeatCount,
        _positive: bool,
        _context: &EventContext<'_>,
    ) -> Option<Cmd> {
        let key = event.get(0)?;
        // The relay's probe isn't a real keystroke, so reply to it and otherwise ignore it.
        if relay::acknowledge(key) {
            return Some(Cmd::Noop);
        }

        // Any key erases a visible hint, and two keys also accept it.
        let hint = self.screen.key_pressed()?;
        let accepting_keys = [KeyEvent(KeyCode::Right, Modifiers::NONE), KeyEvent::ctrl('F')];
        if !accepting_keys.contains(key) {
            return None;
        }

        // Insert the hint only up to its first placeholder, such as `<label>`.
        let text = hint.split(['<', '[']).next().unwrap_or_default();
        if text.is_empty() { None } else { Some(Cmd::Insert(1, text.to_owned())) }
    }
}
