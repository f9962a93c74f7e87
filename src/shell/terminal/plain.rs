//! A minimal line reader that emulates canonical mode's echo and editing keys, without its line
//! length limit. It prints no escape sequences.

use std::io::{self, Write};

use rustix::termios::SpecialCodeIndex;
use unicode_width::UnicodeWidthChar;

use super::keyboard::{ESCAPE, Key, Keyboard};
use crate::shell::input::line::Line;
use crate::shell::input::words::Word;

const TAB_WIDTH: usize = 8;

const BACKSPACE: u8 = 0x08;
const DELETE: u8 = 0x7f;

/// The bit that distinguishes a control character from its letter, such as Ctrl-A from `A`.
const CONTROL_BIT: u8 = 0x40;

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
    let mut draft = Draft::new(prompt, echo);
    let mut previous_key = None;
    let line = loop {
        let key = next_key(keyboard, &mut draft, output, &is_interrupted)?;
        if echo == Echo::Text {
            // The terminal itself has echoed any keys that were typed before raw mode began.
            let is_already_shown = key.is_some() && keyboard.was_echoed();
            draft.is_muted = is_already_shown || !keyboard.has_echo();
        }

        match Action::for_key(key, keyboard, echo) {
            Action::Insert(character) => draft.push(character),
            Action::EraseCharacter => draft.erase(),
            Action::EraseWord => draft.erase_word(),
            Action::EraseLine => draft.erase_line(),
            Action::SkipEscapeSequence => skip_escape_sequence(keyboard)?,
            Action::Ignore => {}
            Action::Submit => {
                draft.show("\n");
                break keyboard.finish_line(std::mem::take(&mut draft.text));
            }
            Action::Cancel => {
                draft.show(if echo == Echo::Text { "^C\n" } else { "\n" });
                break keyboard.cancel_line();
            }
            Action::EndOfFile if draft.text.is_empty() => break Line::End,
            // As in canonical mode, it takes a second Ctrl-D to end a line that has text.
            Action::EndOfFile if key == previous_key => {
                break keyboard.finish_line(std::mem::take(&mut draft.text));
            }
            Action::EndOfFile => {}
            Action::Hangup => break Line::End,
        }
        previous_key = key;
    };

    draft.flush(output)?;
    Ok(line)
}

/// Returns the next key, or `None` after Ctrl-C. Writes the draft's pending echo before waiting.
fn next_key(
    keyboard: &mut Keyboard,
    draft: &mut Draft,
    output: &mut dyn Write,
    is_interrupted: impl Fn() -> bool,
) -> io::Result<Option<Key>> {
    // Read all pending keystrokes before writing their echo. The write could block, because a
    // program that drives kmu might not read any output until it has sent its whole line.
    if !is_interrupted()
        && let Some(key) = keyboard.queued_key()?
    {
        return Ok(Some(key));
    }

    draft.flush(output)?;
    keyboard.wait_for_key(is_interrupted)
}

/// Appends a character's echo. As in canonical mode, a control character is shown like `^A`.
pub fn push_echo(echo: &mut String, character: char) {
    if character == '\t' || !character.is_control() {
        echo.push(character);
    } else if character.is_ascii() {
        echo.push('^');
        echo.push(char::from(character as u8 ^ CONTROL_BIT));
    } else {
        echo.push('?');
    }
}

/// What a key does to the line being typed.
enum Action {
    Insert(char),
    EraseCharacter,
    EraseWord,
    EraseLine,
    SkipEscapeSequence,
    Ignore,
    Submit,
    Cancel,
    EndOfFile,
    Hangup,
}

impl Action {
    /// Looks up a key in the terminal's settings. `key` is `None` if SIGINT ended the wait for it.
    fn for_key(key: Option<Key>, keyboard: &Keyboard, echo: Echo) -> Self {
        let byte = match key {
            None => return Self::Cancel,
            Some(Key::Hangup) => return Self::Hangup,
            Some(Key::Enter) => return Self::Submit,
            Some(Key::Text(character)) => return Self::Insert(character),
            Some(Key::Control(byte)) => byte,
        };

        let special_keys = [
            (SpecialCodeIndex::VINTR, Self::Cancel),
            (SpecialCodeIndex::VEOF, Self::EndOfFile),
            (SpecialCodeIndex::VKILL, Self::EraseLine),
            (SpecialCodeIndex::VWERASE, Self::EraseWord),
            (SpecialCodeIndex::VERASE, Self::EraseCharacter),
        ];
        for (function, action) in special_keys {
            if keyboard.is_assigned(byte, function) {
                return action;
            }
        }

        match byte {
            BACKSPACE | DELETE => Self::EraseCharacter,
            b'\t' => Self::Insert('\t'),
            _ if echo == Echo::Text => Self::Insert(byte.into()),
            // In a password, discard escape sequences (such as arrow keys) and the remaining
            // control characters. The user couldn't see that they had been inserted.
            ESCAPE => Self::SkipEscapeSequence,
            _ => Self::Ignore,
        }
    }
}

/// Skips the rest of an escape sequence, such as an arrow key's.
fn skip_escape_sequence(keyboard: &mut Keyboard) -> io::Result<()> {
    if let Some(Key::Text('[' | 'O')) = keyboard.queued_key()? {
        // Skip the parameters. The key that ends this loop is the sequence's final character.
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
        Self {
            text: Word::default(),
            echo,
            is_muted: false,
            columns: vec![column_after(prompt, 0)],
            output: Word::new(prompt.to_owned()),
        }
    }

    fn push(&mut self, character: char) {
        let mut shown = String::new();
        match self.echo {
            Echo::Text => push_echo(&mut shown, character),
            Echo::Asterisks => shown.push('*'),
            Echo::Hidden => {}
        }

        self.text.push(character);
        self.columns.push(column_after(&shown, self.column()));
        self.show(&shown);
    }

    fn erase(&mut self) {
        if self.text.pop().is_some() {
            let end = self.columns.pop().unwrap_or_default();
            self.show(&"\x08 \x08".repeat(end.saturating_sub(self.column())));
        }
    }

    fn erase_word(&mut self) {
        self.erase_while(char::is_whitespace);
        self.erase_while(|character| !character.is_whitespace());
    }

    fn erase_line(&mut self) {
        while !self.text.is_empty() {
            self.erase();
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

/// The cursor's column after `text` is printed at column `start`.
fn column_after(text: &str, start: usize) -> usize {
    let mut column = start;
    for character in text.chars() {
        column = match character {
            '\t' => (column + 1).next_multiple_of(TAB_WIDTH),
            _ => column + character.width().unwrap_or(0),
        };
    }
    column
}
