//! Reads lines from a terminal, with a line editor if the terminal supports one.

mod canonical;
pub mod editing;
mod editor;
mod history;
mod inputrc;
mod keyboard;
mod line_reader;
pub(super) mod password;
mod plain;
mod raw_mode;
mod relay;
mod screen;
pub(super) mod typed_input;

use std::io;
use std::path::Path;

use super::StandardOutput;
use super::completion::Completer;
use super::input::line::Line;
use super::signals::interrupt::Interrupts;
use editing::Editing;
use editor::LineEditor;
use line_reader::LineReader;
pub use line_reader::TerminalMode;
use plain::Echo;
use raw_mode::SpecialKeys;

/// `TERM` values that don't support line editing. The empty string covers an unset `TERM`.
const WITHOUT_EDITING: [&str; 4] = ["", "dumb", "cons25", "emacs"];

/// The terminal of an interactive session. Its settings are restored when this is dropped.
pub struct Terminal {
    reader: LineReader,
    editor: Option<Box<LineEditor>>,
}

impl Terminal {
    /// Opens a terminal that [can redraw lines](can_redraw), with the line editor if the echo is on
    /// and a pseudo-terminal is available. `history` is the file that persists lines between
    /// sessions; `editing` selects the key bindings.
    pub fn with_editor(
        history: Option<&Path>,
        editing: Option<Editing>,
        hints: bool,
    ) -> io::Result<Self> {
        let mut terminal = Self::plain(TerminalMode::Raw)?;
        if terminal.can_echo() && relay::is_available() {
            terminal.editor = Some(Box::new(LineEditor::new(history, editing, hints)?));
        }
        Ok(terminal)
    }

    /// Opens the terminal without the line editor.
    pub fn plain(mode: TerminalMode) -> io::Result<Self> {
        Ok(Self { reader: LineReader::new(io::stdin(), mode)?, editor: None })
    }

    /// Adds a line to the editor's history, if any, and to the history file.
    pub fn remember(&mut self, line: &str) {
        if let Some(editor) = &mut self.editor {
            editor.remember(line);
            editor.save(line);
        }
    }

    /// Like [`Terminal::remember`], but leaves the line out of the history file.
    pub fn remember_without_saving(&mut self, line: &str) {
        if let Some(editor) = &mut self.editor {
            editor.remember(line);
        }
    }

    /// Whether the last line may have been recalled from the history, because the user pressed an
    /// editing key while entering it.
    pub fn may_be_recalled(&self) -> bool {
        self.editor.as_ref().is_some_and(|editor| editor.had_editing_keys())
    }

    /// Turns raw mode off if `command` names the terminal as a file, as in `-f /dev/stdin`. See
    /// `Keyboard::leave_raw_mode_if_named_in`.
    pub fn leave_raw_mode_if_named_in(&self, command: &str) {
        self.reader.leave_raw_mode_if_named_in(command);
    }

    /// Whether input for the next line has been typed or pasted already.
    pub fn has_typeahead(&mut self) -> io::Result<bool> {
        self.reader.has_typeahead()
    }

    pub fn read_command(
        &mut self,
        prompt: &str,
        completer: Completer,
        interrupts: &Interrupts,
    ) -> io::Result<Line> {
        self.read(prompt, Some(completer), interrupts)
    }

    /// Prompts for the answer to a question, without completion.
    pub fn ask(&mut self, question: &str, interrupts: &Interrupts) -> io::Result<Line> {
        self.read(question, None, interrupts)
    }

    /// Asks for a password, and shows an asterisk per character if `shows_length`.
    pub fn ask_password(
        &mut self,
        question: &str,
        shows_length: bool,
        interrupts: &Interrupts,
    ) -> io::Result<Line> {
        let echo = Echo::for_password(shows_length && self.can_echo());
        self.reader.read(&mut StandardOutput, question, echo, interrupts)
    }

    /// Whether kmu, rather than the kernel, shows what is typed.
    fn can_echo(&self) -> bool {
        matches!(&self.reader, LineReader::Raw(keyboard) if keyboard.has_echo())
    }

    fn read(
        &mut self,
        prompt: &str,
        completer: Option<Completer>,
        interrupts: &Interrupts,
    ) -> io::Result<Line> {
        let (LineReader::Raw(keyboard), Some(editor)) = (&mut self.reader, &mut self.editor) else {
            return self.reader.read(&mut StandardOutput, prompt, Echo::Text, interrupts);
        };

        keyboard.enter_raw_mode(SpecialKeys::Reader)?;
        let line = editor.read(keyboard, prompt, completer, interrupts)?;
        keyboard.end_input(&line)?;
        Ok(line)
    }
}

pub fn can_redraw() -> bool {
    let name = std::env::var("TERM").unwrap_or_default();
    !WITHOUT_EDITING.iter().any(|plain| plain.eq_ignore_ascii_case(&name))
}
