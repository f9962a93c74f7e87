//! The line editor, built on rustyline, with completion, history and masked password input.

use std::borrow::Cow;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use rustyline::completion::{Completer, Pair};
use rustyline::config::Configurer;
use rustyline::error::ReadlineError;
use rustyline::highlight::{CmdKind, Highlighter};
use rustyline::hint::Hinter;
use rustyline::history::{DefaultHistory, History};
use rustyline::{
    Cmd, ColorMode, CompletionType, ConditionalEventHandler, Config, Context, Editor, Event,
    EventContext, EventHandler, Helper, KeyCode, KeyEvent, Modifiers, RepeatCount, Validator,
};

use super::completion;
use super::editing::Editing;
use super::line::{self, Line, Unreadable};
use super::raw_mode::{self, RawModeGuard};
use super::screen::Screen;

/// The number of lines that the history keeps.
const HISTORY_SIZE: usize = 1000;

/// A terminal's line editor. It keeps what it has read beyond a line for the next one.
pub struct LineEditor {
    editor: Editor<EditorHelper, DefaultHistory>,
    /// The history's file, with the lines to save in it.
    saved: Option<(PathBuf, DefaultHistory)>,
    screen: Screen,
    hidden: Arc<AtomicBool>,
}

impl LineEditor {
    /// Takes the terminal. The file `history` keeps lines between sessions; `editing` chooses the
    /// keys.
    pub fn new(history: Option<&Path>, editing: Option<Editing>, hints: bool) -> io::Result<Self> {
        let editing = editing.or_else(Editing::from_inputrc).unwrap_or(Editing::Emacs);
        let mut config = Config::builder()
            .max_history_size(HISTORY_SIZE)
            .and_then(|config| config.history_ignore_dups(true))
            .map_err(io::Error::other)?
            .completion_type(CompletionType::List)
            .edit_mode(editing.into())
            // Pasted lines are run one by one, as if they were typed.
            .bracketed_paste(false)
            // Without colours the editor would not hide a password.
            .color_mode(ColorMode::Forced);
        // Its control sequences would surround the prompt.
        config.enable_synchronized_output(false);
        let config = config.build();
        let saved = history.map(|file| {
            let mut lines = DefaultHistory::with_config(&config);
            // The file is missing until the first line is saved.
            let _ = lines.load(file);
            (file.to_owned(), lines)
        });
        let mut editor = Editor::with_config(config).map_err(io::Error::other)?;
        let (screen, hidden) = (Screen::new()?, Arc::new(AtomicBool::new(false)));
        editor.set_helper(Some(EditorHelper {
            completes: false,
            completer: Box::new(|_| completion::NextWord::default()),
            hints,
            screen: screen.clone(),
            hidden: Arc::clone(&hidden),
        }));
        // Some terminals and programs bracket what is pasted without having been asked to.
        for bracket in [KeyCode::BracketedPasteStart, KeyCode::BracketedPasteEnd] {
            editor.bind_sequence(KeyEvent(bracket, Modifiers::NONE), Cmd::Noop);
        }
        let keys = KeyHandler { screen: screen.clone(), hidden: Arc::clone(&hidden) };
        editor.bind_sequence(Event::Any, EventHandler::Conditional(Box::new(keys)));
        if let Some(file) = history {
            let _ = editor.load_history(file);
        }
        Ok(Self { editor, saved, screen, hidden })
    }

    pub fn complete_with(&mut self, completer: completion::Completer) {
        if let Some(helper) = self.editor.helper_mut() {
            helper.completer = completer;
        }
    }

    pub fn read_command(&mut self, prompt: &str) -> io::Result<Line> {
        self.read(prompt, true)
    }

    pub fn ask(&mut self, question: &str) -> io::Result<Line> {
        self.read(question, false)
    }

    /// Asks for a password and shows asterisks for its characters.
    pub fn ask_password(&mut self, question: &str) -> io::Result<Line> {
        self.hidden.store(true, Ordering::Relaxed);
        let line = self.read(question, false);
        self.hidden.store(false, Ordering::Relaxed);
        line
    }

    fn read(&mut self, prompt: &str, completes: bool) -> io::Result<Line> {
        if let Some(helper) = self.editor.helper_mut() {
            helper.completes = completes;
        }
        let _guard = RawModeGuard::new(io::stdin());
        let read = self.editor.readline(prompt);
        self.screen.line_ended();
        match read {
            Ok(text) => Ok(line::from_bytes(text.into_bytes())),
            Err(ReadlineError::Interrupted | ReadlineError::Signal(_)) => Ok(Line::Interrupted),
            Err(ReadlineError::Eof) => Ok(Line::End),
            Err(ReadlineError::Io(error)) if error.kind() == io::ErrorKind::InvalidData => {
                Ok(Line::Unreadable(Unreadable::NotUtf8))
            }
            Err(error) => Err(io::Error::other(error)),
        }
    }

    /// Adds a line to the session's history, and to the file if it is to be `saved`.
    pub fn remember(&mut self, line: &str, saved: bool) {
        let _ = self.editor.add_history_entry(line);
        if let Some((file, history)) = self.saved.as_mut().filter(|_| saved) {
            // A history that cannot be saved is no reason to stop working.
            let _ = history.add(line).and_then(|_| history.append(file));
        }
    }
}

/// Answers the editor's requests while a line is typed.
#[derive(Helper, Validator)]
struct EditorHelper {
    /// Whether the line is a command, which can be completed.
    completes: bool,
    /// Finds what can follow the words of a line.
    completer: completion::Completer,
    /// Whether hints are shown. Only their colour distinguishes them from typed text.
    hints: bool,
    screen: Screen,
    hidden: Arc<AtomicBool>,
}

impl Completer for EditorHelper {
    type Candidate = Pair;

    fn complete(
        &self,
        line: &str,
        position: usize,
        _context: &Context<'_>,
    ) -> rustyline::Result<(usize, Vec<Pair>)> {
        if !self.completes {
            return Ok((0, Vec::new()));
        }
        let before_cursor = line.get(..position).unwrap_or(line);
        let found = completion::candidates(before_cursor, &self.completer);
        if !found.meanings.is_empty() {
            self.screen.print_below(line, before_cursor, &found.meanings.join("\n"));
        }
        Ok((found.start, found.pairs))
    }
}

impl Hinter for EditorHelper {
    type Hint = String;

    /// The editor itself would show a hint at once, and redraw the line for it.
    fn hint(&self, line: &str, position: usize, _context: &Context<'_>) -> Option<String> {
        let shown = self.hints && self.completes && position == line.len();
        if let Some(hint) = completion::hint(line, &self.completer).filter(|_| shown) {
            self.screen.show_after_pause(hint);
        }
        None
    }
}

impl Highlighter for EditorHelper {
    fn highlight<'l>(&self, line: &'l str, _position: usize) -> Cow<'l, str> {
        if self.hidden.load(Ordering::Relaxed) {
            return Cow::Owned("*".repeat(line.chars().count()));
        }
        Cow::Borrowed(line)
    }

    fn highlight_prompt<'b, 's: 'b, 'p: 'b>(&'s self, prompt: &'p str, _: bool) -> Cow<'b, str> {
        // The editor redraws the prompt when it resumes after Ctrl-Z.
        raw_mode::set_raw(true);
        Cow::Owned(self.screen.draw_prompt(prompt))
    }

    /// Whether the editor must redraw the line instead of only adding the typed text.
    fn highlight_char(&self, _line: &str, _position: usize, _kind: CmdKind) -> bool {
        self.hidden.load(Ordering::Relaxed)
    }
}

/// Sees every key before the editor does.
struct KeyHandler {
    screen: Screen,
    hidden: Arc<AtomicBool>,
}

impl ConditionalEventHandler for KeyHandler {
    /// In a password, only the keys below have an effect. Others could save a part of it for the
    /// next prompt, or insert an earlier line.
    fn handle(
        &self,
        event: &Event,
        _count: RepeatCount,
        _positive: bool,
        _context: &EventContext<'_>,
    ) -> Option<Cmd> {
        let hint = self.screen.key_pressed();
        if !self.hidden.load(Ordering::Relaxed) {
            raw_mode::set_raw(event.get(0) != Some(&KeyEvent::ctrl('Z')));
            let takes = [KeyEvent(KeyCode::Right, Modifiers::NONE), KeyEvent::ctrl('F')];
            // Placeholders in the hint, such as `<label>`, are left to type.
            let text = hint.filter(|_| event.get(0).is_some_and(|key| takes.contains(key)))?;
            let text = text.split(['<', '[']).next().unwrap_or_default();
            return (!text.is_empty()).then(|| Cmd::Insert(1, text.to_owned()));
        }
        match event.get(0)? {
            KeyEvent(KeyCode::Char(_) | KeyCode::Enter | KeyCode::Backspace, Modifiers::NONE)
            | KeyEvent(KeyCode::Char('C' | 'D' | 'J' | 'M' | '\\'), Modifiers::CTRL) => None,
            // Ctrl-U undoes the input instead of killing it: killed text could be yanked at the
            // next prompt.
            KeyEvent(KeyCode::Char('U'), Modifiers::CTRL) => Some(Cmd::Undo(RepeatCount::MAX)),
            _ => Some(Cmd::Noop),
        }
    }
}
