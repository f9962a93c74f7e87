//! A minimal line reader that emulates canonical mode's echo and editing keys, without its line
//! length limit. It prints no escape sequences.

use std::io::{self, Write};

use rustix::termios::SpecialCodeIndex;
use unicode_width::UnicodeWidthChar;

use super::keyboard::{ESCAPE, Key, Keyboard};
use crate::shell::input::line::Line;
use crate::shell::input::words::Word;

const TAB_WIDTH: usize = 8;

/// How a line is shown while it is typed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Echo {
    /// The text is shown as typed, unless the terminal's echo is turned off.
    Text,
    /// Each character is shown as an asterisk. Used for passwords.
    Asterisks,
    /// A password, with no echo at all.
    Hidden,
}

impl Echo {
    pub fn for_password(shows_length: bool) -> Self {
        if shows_length { Self::Asterisks } else { Self::Hidden }
    }
}

/// Prints a prompt and reads a line, unless `is_interrupted` reports Ctrl-C first.
pub fn read_line(
    keyboard: &mut Keyboard,
    output: &mut dyn Write,
    prompt: &str,
    echo: Echo,
    is_interrupted: impl Fn() -> bool,
) -> io::Result<Line> {
    let has_echo = echo != Echo::Text || keyboard.has_echo();
    let mut draft = Draft::new(prompt, echo);
    let mut previous = None;
    let line = loop {
        // Read all pending keystrokes before writing their echo. The write could block, because a
        // program that drives kmu might not read any output until it has sent its whole line.
        let mut key = if is_interrupted() { None } else { keyboard.queued_key()? };
        if key.is_none() {
            draft.flush(output)?;
            key = keyboard.wait_for_key(&is_interrupted)?;
        }
        draft.is_muted =
            !has_echo || (echo == Echo::Text && key.is_some() && keyboard.was_echoed());
        let is_repeated = std::mem::replace(&mut previous, key) == key;
        let is =
            |function| matches!(key, Some(Key::Control(it)) if keyboard.is_assigned(it, function));
        match key.filter(|_| !is(SpecialCodeIndex::VINTR)) {
            None => {
                draft.show(if echo == Echo::Text { "^C\n" } else { "\n" });
                break keyboard.cancel_line();
            }
            Some(Key::Hangup) => break Line::End,
            Some(Key::Enter) => {
                draft.show("\n");
                break keyboard.finish_line(std::mem::take(&mut draft.text));
            }
            Some(Key::Text(character)) => draft.push(character),
            _ if is(SpecialCodeIndex::VEOF) && draft.text.is_empty() => break Line::End,
            _ if is(SpecialCodeIndex::VEOF) && is_repeated => {
                break keyboard.finish_line(std::mem::take(&mut draft.text));
            }
            _ if is(SpecialCodeIndex::VEOF) => {}
            _ if is(SpecialCodeIndex::VKILL) => draft.erase_while(|_| true),
            _ if is(SpecialCodeIndex::VWERASE) => {
                draft.erase_while(char::is_whitespace);
                draft.erase_while(|character| !character.is_whitespace());
            }
            _ if is(SpecialCodeIndex::VERASE) => draft.erase(),
            Some(Key::Control(0x08 | 0x7f)) => draft.erase(),
            Some(Key::Control(byte)) if echo == Echo::Text || byte == b'\t' => {
                draft.push(byte.into());
            }
            // In a password, discard escape sequences (such as arrow keys) and the remaining
            // control characters. The user couldn't see that they had been inserted.
            Some(Key::Control(ESCAPE)) => skip_escape_sequence(keyboard)?,
            Some(Key::Control(_)) => {}
        }
    };
    draft.flush(output)?;
    Ok(line)
}

/// Appends a character's echo. As in canonical mode, a control character is shown like `^A`.
pub fn push_echo(echo: &mut String, character: char) {
    match u8::try_from(character) {
        Ok(byte) if byte.is_ascii_control() && byte != b'\t' => {
            echo.extend(['^', char::from(byte ^ 0x40)]);
        }
        _ if character.is_control() && character != '\t' => echo.push('?'),
        _ => echo.push(character),
    }
}

/// Skips the rest of an escape sequence, such as an arrow key's.
fn skip_escape_sequence(keyboard: &mut Keyboard) -> io::Result<()> {
    if let Some(Key::Text('[' | 'O')) = keyboard.queued_key()? {
        while let Some(Key::Text(' '..='?')) = keyboard.queued_key()? {}
    }
    Ok(())
}

/// The line being typed, and its pending echo.
struct Draft {
    text: Word,
    echo: Echo,
    is_muted: bool,
    /// The cursor's column after the prompt and after each character, ignoring wrapping.
    columns: Vec<usize>,
    /// The output that hasn't been written yet.
    output: Word,
}

impl Draft {
    fn new(prompt: &str, echo: Echo) -> Self {
        let (columns, output) = (vec![prompt.chars().fold(0, advance)], prompt.to_owned().into());
        Self { text: Word::default(), echo, is_muted: false, columns, output }
    }

    fn push(&mut self, character: char) {
        let mut shown = String::new();
        match self.echo {
            Echo::Text => push_echo(&mut shown, character),
            Echo::Asterisks => shown.push('*'),
            Echo::Hidden => {}
        }
        self.text.push(character);
        self.columns.push(shown.chars().fold(self.column(), advance));
        self.show(&shown);
    }

    fn erase(&mut self) {
        if self.text.pop().is_some() {
            let end = self.columns.pop().unwrap_or_default();
            self.show(&"\x08 \x08".repeat(end.saturating_sub(self.column())));
        }
    }

    fn erase_while(&mut self, matches: impl Fn(char) -> bool) {
        while self.text.ends_with(&matches) {
            self.erase();
        }
    }

    fn column(&self) -> usize {
        self.columns.last().copied().unwrap_or_default()
    }

    fn show(&mut self, text: &str) {
        if !self.is_muted {
            self.output.push_str(text);
        }
    }

    fn flush(&mut self, output: &mut dyn Write) -> io::Result<()> {
        output.write_all(std::mem::take(&mut self.output).as_bytes())?;
        output.flush()
    }
}

/// The cursor's column after a character is printed.
fn advance(column: usize, character: char) -> usize {
    match character {
        '\t' => (column + 1).next_multiple_of(TAB_WIDTH),
        _ => column + character.width().unwrap_or(0),
    }
}
