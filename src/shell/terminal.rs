//! Reads lines from a terminal, with a line editor if the terminal supports one.

use std::io::{self, Write};
use std::path::Path;

use super::completion::Completer;
use super::editing::Editing;
use super::editor::LineEditor;
use super::interrupt::Interrupts;
use super::line::Line;
use super::password;
use super::plain::PlainReader;

/// Terminals without line editing. The empty name stands for a missing one.
const WITHOUT_EDITING: [&str; 4] = ["", "dumb", "cons25", "emacs"];

/// A terminal. One reader reads both commands and answers, so that lines typed ahead stay in order.
pub enum Terminal {
    Edited(Box<LineEditor>),
    Plain(PlainReader),
}

impl Terminal {
    /// Takes a terminal that [can draw lines anew](can_redraw). The file `history` keeps lines
    /// between sessions; `editing` chooses the keys.
    pub fn with_editor(
        history: Option<&Path>,
        editing: Option<Editing>,
        hints: bool,
    ) -> io::Result<Self> {
        Ok(Self::Edited(Box::new(LineEditor::new(history, editing, hints)?)))
    }

    /// Takes a terminal that only echoes the input.
    pub fn plain() -> io::Result<Self> {
        Ok(Self::Plain(PlainReader::new()?))
    }

    pub fn complete_with(&mut self, completer: Completer) {
        if let Self::Edited(editor) = self {
            editor.complete_with(completer);
        }
    }

    /// Adds a line to the session's history, if there is one, and to its file if it is to be
    /// `saved`.
    pub fn remember(&mut self, line: &str, saved: bool) {
        if let Self::Edited(editor) = self {
            editor.remember(line, saved);
        }
    }

    pub fn read_command(&mut self, prompt: &str, interrupts: &Interrupts) -> io::Result<Line> {
        match self {
            Self::Edited(editor) => editor.read_command(prompt),
            Self::Plain(reader) => plain_line(reader, prompt, interrupts),
        }
    }

    /// Asks a command's question and reads the answer.
    pub fn ask(&mut self, question: &str, interrupts: &Interrupts) -> io::Result<Line> {
        match self {
            Self::Edited(editor) => editor.ask(question),
            Self::Plain(reader) => plain_line(reader, question, interrupts),
        }
    }

    /// Asks for a password, which is shown as asterisks if `shows_length`. After Ctrl-C, the error is
    /// [`io::ErrorKind::Interrupted`].
    pub fn ask_password(&mut self, question: &str, shows_length: bool) -> io::Result<Line> {
        match self {
            Self::Edited(editor) if shows_length => editor.ask_password(question),
            Self::Edited(_) | Self::Plain(_) => {
                password::ask(question, shows_length).map(Line::Text)
            }
        }
    }
}

pub fn can_redraw() -> bool {
    let name = std::env::var("TERM").unwrap_or_default();
    !WITHOUT_EDITING.iter().any(|plain| plain.eq_ignore_ascii_case(&name))
}

fn plain_line(reader: &mut PlainReader, prompt: &str, interrupts: &Interrupts) -> io::Result<Line> {
    let mut output = io::stdout();
    output.write_all(prompt.as_bytes())?;
    output.flush()?;
    let line = reader.read_line(interrupts)?;
    if line == Line::Interrupted {
        // The system has shown ^C.
        output.write_all(b"\n")?;
    }
    Ok(line)
}
