//! Recognizes PEM that was indented, escaped or embedded for use in a configuration file.

use zeroize::Zeroizing;

use super::conversion::{Conversion, Input, KeyKind, Output, Problem};
use crate::text::utf8;

const BEGIN: &str = "-----BEGIN ";
const INDENTATION: [char; 2] = [' ', '\t'];

/// A change to the layout of PEM that a simple command can undo.
struct Layout {
    description: &'static str,
    template: &'static str,
    /// Predicts the command's output.
    repair: fn(&str) -> Zeroizing<String>,
}

const INDENTED: Layout = Layout {
    description: "its lines are indented",
    template: "sed 's/^[[:blank:]]*//' FILE > OUTPUT",
    repair: unindent,
};

const ESCAPED: Layout = Layout {
    description: r"it has \n in the place of line ends",
    template: r#"printf '%b' "$(tr -d '"' < FILE)" > OUTPUT"#,
    repair: unescape,
};

const EMBEDDED: &str = "its PEM block is inside other text, such as JSON or a variable: put the \
                        block in a file of its own, with real line breaks";

/// Describes what is wrong with the layout of the PEM in `content`, if anything.
pub fn problem(content: &[u8], wanted: KeyKind) -> Option<Problem> {
    let text = Zeroizing::new(String::from_utf8_lossy(&utf8(content)).into_owned());

    // A key copied from a JSON string has `\n` for its line breaks, and may still be in quotes.
    let has_escapes = text.contains(r"-----\n") || text.contains(r"-----\r\n");
    let starts_with_key = text.trim_start().trim_start_matches('"').starts_with(BEGIN);
    if has_escapes && starts_with_key {
        return Some(ESCAPED.problem(content, wanted));
    }
    if text.lines().any(is_indented_begin_line) {
        return Some(INDENTED.problem(content, wanted));
    }

    let has_begin_line = text.lines().any(|line| line.starts_with(BEGIN));
    if text.contains(BEGIN) && !has_begin_line {
        return Some(Problem::new(EMBEDDED));
    }
    None
}

impl Layout {
    /// Describes this layout, with its command if that would yield a usable key.
    fn problem(&self, content: &[u8], wanted: KeyKind) -> Problem {
        // Simulate the command. Content that isn't UTF-8 counts as empty, so it yields no key.
        let repaired = (self.repair)(std::str::from_utf8(content).unwrap_or_default());
        let pem_text = utf8(repaired.as_bytes());
        if wanted.check(&pem_text).is_err() {
            return Problem::new(self.description);
        }

        // The command copies the whole file, which may hold both halves of a key pair.
        let has_secret = repaired.contains("PRIVATE KEY");
        let output = if has_secret { Output::Private } else { Output::Public { stem: "key" } };
        let conversion =
            Conversion { template: self.template, input: Input::Text, output, caveat: None };
        Problem::solved_by(self.description, conversion)
    }
}

fn is_indented_begin_line(line: &str) -> bool {
    line.starts_with(INDENTATION) && line.trim_start_matches(INDENTATION).starts_with(BEGIN)
}

fn unindent(text: &str) -> Zeroizing<String> {
    let mut unindented = Zeroizing::new(String::with_capacity(text.len()));
    for line in text.split_inclusive('\n') {
        unindented.push_str(line.trim_start_matches(INDENTATION));
    }
    unindented
}

/// Removes double quotes, and turns `\n` and `\r` into the characters that they stand for.
fn unescape(text: &str) -> Zeroizing<String> {
    let mut unescaped = Zeroizing::new(String::with_capacity(text.len()));
    let mut characters = text.chars().filter(|character| *character != '"');
    while let Some(character) = characters.next() {
        if character != '\\' {
            unescaped.push(character);
            continue;
        }
        match characters.next() {
            Some('n') => unescaped.push('\n'),
            Some('r') => unescaped.push('\r'),
            // Shells differ on other escapes, so the rest of the output is unknown.
            _ => break,
        }
    }
    unescaped
}
