//! Reads a recording and classifies its lines.

use std::path::Path;

use super::Diagnostic;
use crate::shell::recorder::{MAX_LENGTH, needs_escape};
use crate::shell::recording_file::UNFINISHED;
use crate::tools::cloudhsm_mgmt_util::wording;
use crate::tools::key_mgmt_util::tool as key_mgmt_util;
use kmu_cluster_setup::read_whole::read_whole;
use kmu_cluster_setup::text::utf8;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LineKind {
    /// `# NAME: VALUE`, or another comment, whose name is empty.
    Comment(String, String),
    /// A prompt, with what was typed after it.
    Prompt(String),
    /// `$ WORDS`, which looks at the files that the session left.
    Inspect(String),
    /// Output, without the `\` that kept it from being read as something else.
    Output(String),
}

/// A recording: every line as it stands in the file, without its end.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recording {
    lines: Vec<String>,
    /// Whether the last line has an end.
    ended: bool,
}

impl Recording {
    pub fn read(path: &Path) -> Result<Self, Diagnostic> {
        let unreadable =
            |error: std::io::Error| Diagnostic::whole(format!("can't read the file: {error}"));
        // Opening a named pipe would wait for a writer.
        if !path.metadata().map_err(unreadable)?.is_file() {
            return Err(Diagnostic::whole("not a regular file"));
        }
        let file = std::fs::File::open(path).map_err(unreadable)?;
        let recording = Self::parse(&read_whole(file, MAX_LENGTH).map_err(unreadable)?)?;
        match recording.lines.iter().position(|line| line == UNFINISHED) {
            Some(index) => Err(Diagnostic::at(
                index + 1,
                "kmu record was interrupted or is still running; record the session again",
            )),
            None => Ok(recording),
        }
    }

    /// Reads a text. Line ends may be LF or CRLF, also mixed.
    pub fn parse(bytes: &[u8]) -> Result<Self, Diagnostic> {
        let bytes: &[u8] = &utf8(bytes);
        let ended = bytes.is_empty() || bytes.ends_with(b"\n");
        let lines: Result<Vec<_>, Diagnostic> = bytes
            .strip_suffix(b"\n")
            .unwrap_or(bytes)
            .split(|byte| *byte == b'\n')
            .zip(1..)
            .filter(|_| !bytes.is_empty())
            .map(|(line, number)| text_of(line).map_err(|reason| Diagnostic::at(number, reason)))
            .collect();
        Ok(Self { lines: lines?, ended })
    }

    pub fn kinds(&self) -> impl Iterator<Item = LineKind> + '_ {
        self.lines.iter().map(|line| kind_of(line))
    }

    /// The lines as they stand in the file.
    pub fn lines(&self) -> &[String] {
        &self.lines
    }

    /// Whether the last line lacks its end. It may have been cut off.
    pub fn lacks_end(&self) -> bool {
        !self.ended
    }
}

/// A line without its carriage return.
fn text_of(line: &[u8]) -> Result<String, String> {
    let line = line.strip_suffix(b"\r").unwrap_or(line);
    let text =
        std::str::from_utf8(line).map_err(|_| String::from("the line is not valid UTF-8"))?;
    match text.chars().find(|character| character.is_control() && *character != '\t') {
        Some(control) => Err(format!(
            "the line contains the control character 0x{:02x}, but a recording must be plain text",
            u32::from(control)
        )),
        None => Ok(text.to_owned()),
    }
}

fn kind_of(line: &str) -> LineKind {
    if let Some(output) = line.strip_prefix('\\') {
        return LineKind::Output(output.to_owned());
    }
    if let Some(comment) = line.strip_prefix('#') {
        let setting = comment.strip_prefix(' ').and_then(|comment| comment.split_once(':'));
        let name =
            |name: &str| !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_lowercase());
        let (name, value) = match setting.filter(|(word, _)| name(word)) {
            Some((word, value)) => (word, value.strip_prefix(' ').unwrap_or(value)),
            None => ("", comment),
        };
        return LineKind::Comment(name.to_owned(), value.to_owned());
    }
    if let Some(inspect) = line.strip_prefix("$ ") {
        return LineKind::Inspect(inspect.trim_matches(' ').to_owned());
    }
    after_prompt(line).map_or_else(
        || LineKind::Output(line.to_owned()),
        |typed| LineKind::Prompt(typed.to_owned()),
    )
}

/// The input on a line that begins with the prompt of a tool.
pub fn after_prompt(line: &str) -> Option<&str> {
    key_mgmt_util::after_prompt(line).or_else(|| wording::after_prompt(line))
}

/// A line of output as it stands in a recording.
pub fn escaped(line: &str) -> String {
    let escape = if needs_escape(line, after_prompt) { "\\" } else { "" };
    format!("{escape}{line}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn lines_are_what_they_begin_with() {
        let kinds =
            |text: &str| Recording::parse(text.as_bytes()).unwrap().kinds().collect::<Vec<_>>();
        let text = "# kmu: --seed 1\r\n# A note: x\n\nCommand: findKey\n$  cat f\n\\# x\n";
        let expected = [
            LineKind::Comment("kmu".into(), "--seed 1".into()),
            LineKind::Comment(String::new(), " A note: x".into()),
            LineKind::Output(String::new()),
            LineKind::Prompt("findKey".into()),
            LineKind::Inspect("cat f".into()),
            LineKind::Output("# x".into()),
        ];
        assert_eq!(kinds(text), expected);
        assert_eq!(kinds(""), []);
    }

    #[test]
    fn what_is_no_text_is_told_with_its_line() {
        let reason = |bytes: &[u8]| Recording::parse(bytes).unwrap_err().to_string();
        assert_eq!(reason(b"a\n\xff\n"), "line 2: the line is not valid UTF-8");
        assert!(reason(b"a\nb\n\x1b[0m\n").starts_with("line 3: the line contains the control"));
    }

    proptest! {
        #[test]
        fn no_bytes_make_it_panic(bytes: Vec<u8>) {
            let _ = Recording::parse(&bytes).map(|recording| recording.kinds().count());
        }

        #[test]
        fn lines_are_what_they_were_whatever_ends_them(
            lines in proptest::collection::vec("[^\\p{C}]*", 1..9)
        ) {
            let text = lines.join("\n") + "\n";
            let recording = Recording::parse(text.as_bytes()).unwrap();
            prop_assert_eq!(recording.lines(), lines);
            let other = Recording::parse(text.replace('\n', "\r\n").as_bytes()).unwrap();
            prop_assert_eq!(other, recording);
        }

        #[test]
        fn an_escaped_line_is_output(line in "[\\\\#$ ]{0,3}(Command: )?[^\\p{C}]*") {
            prop_assert_eq!(kind_of(&escaped(&line)), LineKind::Output(line));
        }
    }
}
