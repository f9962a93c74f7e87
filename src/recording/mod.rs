//! The format of recordings, described in docs/reference/recordings.md. `record`, `replay`,
//! `--bless` and `translate` all read or write it through this module.
//!
//! Parsing is lossless: [`Recording::to_bytes`] returns the original bytes, including the encoding,
//! byte-order mark and line endings.

pub mod line;
pub mod lookalike;
pub mod prompt;
pub mod settings;
pub(crate) mod test_files;

use std::io;
use std::path::Path;

use kmu_cluster_setup::read_whole::read_whole;
use kmu_cluster_setup::text::{Encoding, utf8};
pub use line::LineKind;

/// The size limit of a recording, in bytes.
pub const MAX_LENGTH: u64 = 16 * 1024 * 1024;

/// The maximum number of lines in a recording. This limits memory use where `MAX_LENGTH` doesn't,
/// because a short line takes far more space in memory than in the file.
pub const MAX_LINES: usize = 2_000_000;

/// How many empty lines at the end of a file are parsed. Any further ones are unlikely to be a
/// command's output, so they are kept as raw bytes and don't count toward [`MAX_LINES`].
const MAX_TRAILING_LINES: usize = 1000;

/// Whether `kmu replay DIR` finds a file with this name: `*.txt`, ignoring case.
pub fn has_suffix(file: &Path) -> bool {
    file.as_os_str().as_encoded_bytes().to_ascii_lowercase().ends_with(b".txt")
}

/// Why a file can't be read as a recording. Line numbers are 1-based.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("can't read the file: {0}")]
    Io(#[from] io::Error),
    #[error("not a regular file")]
    NotAFile,
    #[error("the recording is longer than {MAX_LENGTH} bytes; split it into several recordings")]
    TooLong,
    #[error("the recording has more than {MAX_LINES} lines; split it into several recordings")]
    TooManyLines,
    #[error("the line is not valid UTF-8")]
    NotUtf8 { line: usize },
    #[error(
        "the line contains the control character 0x{code:02x}, but a recording must be plain text"
    )]
    ControlCharacter { line: usize, code: u32 },
    #[error(
        "kmu record was interrupted, stopped by --strict, or is still running; record the \
         session again"
    )]
    Unfinished { line: usize },
}

impl Error {
    pub fn line(&self) -> Option<usize> {
        match *self {
            Self::NotUtf8 { line }
            | Self::ControlCharacter { line, .. }
            | Self::Unfinished { line } => Some(line),
            Self::Io(_) | Self::NotAFile | Self::TooLong | Self::TooManyLines => None,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recording {
    encoding: Encoding,
    byte_order_mark: &'static [u8],
    lines: Vec<String>,
    /// Each line's ending. Only the last line can lack one.
    ends: Vec<Option<LineEnd>>,
    /// The unparsed empty lines at the end of the file (see [`MAX_TRAILING_LINES`]). They are kept
    /// so that the file can be written back unchanged.
    tail: Vec<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LineEnd {
    Lf,
    CrLf,
    Cr,
}

impl LineEnd {
    /// Splits a line into its content and its ending, if it has one.
    fn split_off(line: &str) -> (&str, Option<Self>) {
        for end in [Self::CrLf, Self::Lf, Self::Cr] {
            if let Some(content) = line.strip_suffix(end.as_str()) {
                return (content, Some(end));
            }
        }
        (line, None)
    }

    fn as_str(self) -> &'static str {
        match self {
            Self::Lf => "\n",
            Self::CrLf => "\r\n",
            Self::Cr => "\r",
        }
    }
}

/// A line of an edited recording.
#[derive(Clone, Copy, Debug)]
pub enum EditedLine<'a> {
    /// The original line at this 0-based index.
    Kept(usize),
    /// A new line of expected output, not yet escaped.
    Output(&'a str),
}

impl Recording {
    /// Reads a file, and rejects it if `kmu record` left it unfinished.
    pub fn read(path: &Path) -> Result<Self, Error> {
        // Opening a named pipe would wait for a writer.
        if !path.metadata()?.is_file() {
            return Err(Error::NotAFile);
        }

        let bytes = read_whole(std::fs::File::open(path)?, MAX_LENGTH)?;
        let recording = Self::parse(&bytes).map_err(|error| match error {
            // Trailing NUL bytes indicate an unfinished write: `kmu record` extends the file before
            // it fills in the new bytes.
            Error::ControlCharacter { line, code: 0 } if bytes.ends_with(&[0, 0]) => {
                Error::Unfinished { line }
            }
            error => error,
        })?;
        recording.check_finished()?;
        Ok(recording)
    }

    /// Parses a recording in UTF-8 or UTF-16, with LF, CRLF or CR line endings.
    pub fn parse(bytes: &[u8]) -> Result<Self, Error> {
        if bytes.len() as u64 > MAX_LENGTH {
            return Err(Error::TooLong);
        }
        let text = utf8(bytes);
        let count = count_lines_to_parse(&text);
        if count > MAX_LINES {
            return Err(Error::TooManyLines);
        }

        let (encoding, byte_order_mark) = Encoding::detect(bytes);
        let mut recording = Self { encoding, byte_order_mark, ..Self::default() };
        recording.read_lines(&text, count, bytes)?;
        Ok(recording)
    }

    /// Reads the first `count` lines of `text`, which is the `original` file decoded to UTF-8. The
    /// rest of the file is kept as it is, in `self.tail`.
    fn read_lines(&mut self, text: &[u8], count: usize, original: &[u8]) -> Result<(), Error> {
        self.lines.reserve_exact(count);
        let mut offset = self.byte_order_mark.len();
        let mut encoded = Vec::new();
        for (bytes, number) in split_lines(text).zip(1..=count) {
            let line = std::str::from_utf8(bytes).map_err(|_| Error::NotUtf8 { line: number })?;
            let (content, mut ending) = LineEnd::split_off(line);
            if let Some(control) = line::control_character(content) {
                return Err(Error::ControlCharacter { line: number, code: control.into() });
            }

            // Decoding changes nothing but a lone CR, which it turns into LF. To detect that,
            // encode the line again and compare it with the original bytes.
            encoded.clear();
            self.encoding.encode(line, &mut encoded);
            if ending == Some(LineEnd::Lf) && !original[offset..].starts_with(&encoded) {
                ending = Some(LineEnd::Cr);
            }
            offset += encoded.len();

            self.lines.push(content.to_owned());
            self.ends.push(ending);
        }
        self.tail = original[offset..].to_vec();
        Ok(())
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        self.encode((0..self.lines.len()).map(EditedLine::Kept))
    }

    /// Builds a new recording from `lines`, using the same encoding. Kept lines are copied byte for
    /// byte, and each new line takes the line ending of the original line at that position.
    pub fn edited<'a>(&self, lines: impl Iterator<Item = EditedLine<'a>>) -> Result<Self, Error> {
        Self::parse(&self.encode(lines))
    }

    pub fn kinds(&self) -> impl Iterator<Item = LineKind> + '_ {
        self.lines.iter().map(|line| LineKind::classify(line))
    }

    /// The lines as they appear in the file, without line endings.
    pub fn lines(&self) -> &[String] {
        &self.lines
    }

    /// Whether the final line ending is missing, which may mean that the file was truncated.
    pub fn lacks_end(&self) -> bool {
        self.ends.last() == Some(&None)
    }

    /// Fails if a marker shows that `kmu record` didn't finish writing the recording.
    fn check_finished(&self) -> Result<(), Error> {
        let find = |marker: &str| self.lines.iter().position(|line| line == marker);
        if let Some(index) = find(line::UNFINISHED) {
            return Err(Error::Unfinished { line: index + 1 });
        }
        if let Some(index) = find(line::STREAM_START)
            && find(line::STREAM_END).is_none()
        {
            return Err(Error::Unfinished { line: index + 1 });
        }
        Ok(())
    }

    /// Returns the contents of a file with these `lines`, in this recording's encoding and with its
    /// line endings.
    fn encode<'a>(&self, lines: impl Iterator<Item = EditedLine<'a>>) -> Vec<u8> {
        let mut bytes = self.byte_order_mark.to_vec();
        let default_end = self.last_line_end().unwrap_or(LineEnd::Lf);

        // The original line whose place, and therefore whose ending, a new line takes.
        let mut next_original = 0;
        let mut lines = lines.peekable();
        while let Some(edited) = lines.next() {
            let (text, end) = match edited {
                EditedLine::Kept(index) => {
                    next_original = index + 1;
                    (self.lines[index].as_str().into(), self.ends[index])
                }
                EditedLine::Output(text) => {
                    let inherited_end = self.ends.get(next_original).copied().flatten();
                    (line::escaped(text), inherited_end)
                }
            };
            self.encoding.encode(&text, &mut bytes);

            // If the original file had no final line ending, don't add one here. An empty last line
            // is the exception, because nothing would be left of it. A line that already has an
            // ending keeps it.
            let omits_line_end = self.lacks_end() && lines.peek().is_none() && !text.is_empty();
            match end {
                Some(end) => self.encoding.encode(end.as_str(), &mut bytes),
                None if omits_line_end => {}
                None => self.encoding.encode(default_end.as_str(), &mut bytes),
            }
        }
        bytes.extend(&self.tail);
        bytes
    }

    /// The ending of the last line that has one.
    fn last_line_end(&self) -> Option<LineEnd> {
        self.ends.iter().rev().find_map(|end| *end)
    }
}

fn split_lines(text: &[u8]) -> impl DoubleEndedIterator<Item = &[u8]> {
    text.split_inclusive(|byte| *byte == b'\n')
}

/// Counts the lines, including at most [`MAX_TRAILING_LINES`] of the empty ones at the end.
fn count_lines_to_parse(text: &[u8]) -> usize {
    let trailing = split_lines(text).rev().take_while(|line| matches!(*line, b"\n" | b"\r\n"));
    split_lines(text).count() - trailing.count().saturating_sub(MAX_TRAILING_LINES)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn encoded(text: &str, encoding: usize) -> Vec<u8> {
        let marked = format!("\u{feff}{text}");
        match encoding {
            0 => text.into(),
            1 => marked.into(),
            2 => marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            _ => marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        }
    }

    #[test]
    fn invalid_text_is_rejected_with_its_line_number() {
        let error = |bytes: &[u8]| Recording::parse(bytes).unwrap_err();
        assert!(matches!(error(b"a\n\xff\n"), Error::NotUtf8 { line: 2 }));
        assert!(matches!(error(b"a\nb\n\x1b[0m\n"), Error::ControlCharacter { line: 3, code: 27 }));
    }

    /// They are also kept when the recording is written back.
    #[test]
    fn trailing_empty_lines_do_not_make_a_recording_too_long() {
        let text = String::from("a\r\n") + &"\n".repeat(MAX_LINES);
        let recording = Recording::parse(text.as_bytes()).unwrap();
        assert_eq!(recording.lines().len(), 1 + MAX_TRAILING_LINES);
        assert!(recording.to_bytes() == text.as_bytes());
        assert!(matches!(Recording::parse((text + "b").as_bytes()), Err(Error::TooManyLines)));
    }

    #[test]
    fn inserted_lines_use_the_surrounding_line_ending() {
        use EditedLine::{Kept, Output};
        for (original, edit, expected) in [
            ("a\nb\r\nc\n", &[Kept(0), Output("x"), Kept(2)][..], "a\nx\r\nc\n"),
            ("a\rb\r", &[Kept(0), Kept(1), Output("# x")], "a\rb\r\\# x\r"),
            ("a\r\nb", &[Kept(0), Output("x")], "a\r\nx"),
            ("a\r\nb", &[Kept(0), Kept(1), Output("")], "a\r\nb\r\n\r\n"),
            ("a\r\nb", &[Kept(0)], "a\r\n"),
        ] {
            for encoding in 0..4 {
                let recording = Recording::parse(&encoded(original, encoding)).unwrap();
                let edited = recording.edited(edit.iter().copied()).unwrap();
                assert_eq!(edited.to_bytes(), encoded(expected, encoding), "{original:?}");
            }
        }
    }

    proptest! {
        #[test]
        fn parsed_recording_serializes_back_to_its_original_bytes(
            mark in "(\u{feff})?",
            text in "[a \t\r\n\u{feff}\u{d0a}\u{a0d}\u{1f511}]{0,12}",
            encoding in 0..4_usize,
            damage in proptest::collection::vec(any::<u8>(), 0..2),
        ) {
            let bytes = [encoded(&(mark + &text), encoding), damage].concat();
            if let Ok(recording) = Recording::parse(&bytes) {
                prop_assert_eq!(recording.to_bytes(), bytes);
            }
        }

        #[test]
        fn recording_is_parsed_and_written_losslessly_in_every_encoding_and_line_ending(
            lines in proptest::collection::vec(("\\PC+", any::<bool>()), 1..9),
            ends in proptest::sample::select(&[["\n", "\r\n"], ["\r", "\r"]][..]),
            is_open: bool,
            encoding in 0..4_usize,
        ) {
            let ended = lines.iter().map(|(line, end)| format!("{line}{}", ends[usize::from(*end)]));
            let text: String = ended.collect();
            let text = if is_open { text.trim_end_matches(['\r', '\n']) } else { &text };
            let bytes = encoded(text, encoding);
            let recording = Recording::parse(&bytes).unwrap();
            prop_assert!(recording.lines().iter().eq(lines.iter().map(|(line, _)| line)));
            prop_assert_eq!(recording.lacks_end(), is_open);
            prop_assert_eq!(recording.to_bytes(), bytes);
        }
    }
}
