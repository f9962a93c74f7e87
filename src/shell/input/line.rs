//! Reads input lines with bounded memory, and rejects those that are too long or aren't text.

use std::io::{self, BufRead};

use super::words::{Word, is_comment};

/// The maximum line length in bytes. The real client's limit is 1400, but long moduli and file
/// names need more.
pub const MAX_LINE_LENGTH: usize = 64 * 1024;

/// The warning about a line that [`Reader::read`] has joined.
pub const LONE_RETURN: &str = "a carriage return (CR) in the middle of this line was dropped, so \
    the text after it isn't a line of its own; end each line with LF or CRLF";

#[derive(Clone, PartialEq, Eq)]
pub enum Line {
    Text(Word),
    /// The line was rejected, for example because it is too long or isn't valid UTF-8.
    Unreadable(Unreadable),
    /// Ctrl-C was pressed before the end of the line.
    Interrupted,
    End,
}

/// Why a line was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unreadable {
    #[error("the line is longer than {MAX_LINE_LENGTH} bytes.")]
    TooLong,
    #[error("the line holds a NUL byte.")]
    Nul,
    #[error("the line is not valid UTF-8.")]
    NotUtf8,
    #[error("the terminal may have truncated this long line; send it through a pipe instead.")]
    Truncated,
}

pub struct LineRead {
    pub line: Line,
    /// Whether a carriage return was dropped from between two pieces of text.
    pub has_lone_return: bool,
    /// The line with each CR restored that joined a dash to the previous word, as in `a\r-nex`.
    /// `None` if there was no such CR.
    pub text_with_crs: Option<Word>,
}

/// Splits a pipe or a file into lines.
///
/// A line that is too long is rejected as soon as it passes the limit, because it may never end.
/// The next read skips the rest of it.
pub struct Reader<R> {
    input: R,
    is_in_rejected_line: bool,
}

impl<R: BufRead> Reader<R> {
    pub fn new(input: R) -> Self {
        Self { input, is_in_rejected_line: false }
    }

    /// Reads up to the next newline or the end of the input, dropping all carriage returns as the
    /// real tools do.
    pub fn read(&mut self) -> io::Result<LineRead> {
        self.skip_rejected_line()?;

        let mut line = PartialLine::default();
        loop {
            let available = match self.input.fill_buf() {
                Ok(available) => available,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(error) => return Err(error),
            };
            if available.is_empty() {
                break;
            }

            if let Some(newline) = available.iter().position(|byte| *byte == b'\n') {
                line.append(&available[..newline]);
                self.input.consume(newline + 1);
                break;
            }
            let length = available.len();
            line.append(available);
            self.input.consume(length);
            if line.is_too_long {
                self.is_in_rejected_line = true;
                break;
            }
        }

        let text_with_crs = line.text_with_crs();
        Ok(LineRead { has_lone_return: line.has_lone_return, text_with_crs, line: line.finish() })
    }

    /// Skips the rest of the previous line, if it was too long.
    pub(crate) fn skip_rejected_line(&mut self) -> io::Result<()> {
        if self.is_in_rejected_line {
            self.input.skip_until(b'\n')?;
            self.is_in_rejected_line = false;
        }
        Ok(())
    }

    /// Whether the next input is the rest of a line that was too long.
    pub(crate) fn is_in_rejected_line(&self) -> bool {
        self.is_in_rejected_line
    }

    pub(crate) fn get_ref(&self) -> &R {
        &self.input
    }

    pub(crate) fn get_mut(&mut self) -> &mut R {
        &mut self.input
    }
}

/// Whether `input` has more than empty lines and comments.
pub(crate) fn has_command(input: impl BufRead) -> bool {
    /// Ends the search in an endless stream of comments.
    const MAX_SEARCHED_BYTES: u64 = 1 << 20;

    let mut reader = Reader::new(input.take(MAX_SEARCHED_BYTES));
    while let Ok(LineRead { line, .. }) = reader.read() {
        match line {
            Line::Text(text) if text.trim().is_empty() || is_comment(&text) => {}
            Line::Text(_) | Line::Unreadable(_) => return true,
            Line::Interrupted | Line::End => break,
        }
    }
    false
}

pub fn from_bytes(bytes: Vec<u8>) -> Line {
    if bytes.len() > MAX_LINE_LENGTH {
        return Line::Unreadable(Unreadable::TooLong);
    }
    if bytes.contains(&0) {
        return Line::Unreadable(Unreadable::Nul);
    }
    match String::from_utf8(bytes) {
        Ok(text) => Line::Text(Word::new(text)),
        Err(_) => Line::Unreadable(Unreadable::NotUtf8),
    }
}

/// The part of a line that has been read so far.
#[derive(Default)]
struct PartialLine {
    bytes: Vec<u8>,
    /// Distinguishes an empty line from the end of the input.
    has_input: bool,
    is_too_long: bool,
    has_return_after_text: bool,
    /// Whether a carriage return stood between two pieces of text.
    has_lone_return: bool,
    /// The offsets of the dashes that only a carriage return separated from the previous word.
    joined_dashes: Vec<usize>,
}

impl PartialLine {
    /// Appends `part`, except for carriage returns and anything beyond the length limit.
    fn append(&mut self, part: &[u8]) {
        self.has_input = true;
        self.bytes.reserve(part.len().min(MAX_LINE_LENGTH));

        for &byte in part {
            if byte == b'\r' {
                self.has_return_after_text = !self.bytes.is_empty();
                continue;
            }

            let follows_return = std::mem::take(&mut self.has_return_after_text);
            // More text follows, so that carriage return wasn't part of the line ending.
            self.has_lone_return |= follows_return;
            if self.bytes.len() == MAX_LINE_LENGTH {
                self.is_too_long = true;
                return;
            }

            if follows_return && byte == b'-' && !self.bytes.ends_with(b" ") {
                self.joined_dashes.push(self.bytes.len());
            }
            self.bytes.push(byte);
        }
    }

    fn text_with_crs(&self) -> Option<Word> {
        if self.joined_dashes.is_empty() {
            return None;
        }

        let mut line = Word::new(str::from_utf8(&self.bytes).ok()?.to_owned());
        for &offset in self.joined_dashes.iter().rev() {
            line.insert(offset, '\r');
        }
        Some(line)
    }

    fn finish(self) -> Line {
        if !self.has_input {
            Line::End
        } else if self.is_too_long {
            Line::Unreadable(Unreadable::TooLong)
        } else {
            from_bytes(self.bytes)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn read(input: &mut Reader<impl BufRead>) -> io::Result<Line> {
        input.read().map(|read| read.line)
    }

    fn text(line: Line) -> Result<String, Option<Unreadable>> {
        match line {
            Line::Text(text) => Ok(text.to_string()),
            Line::Unreadable(reason) => Err(Some(reason)),
            Line::End | Line::Interrupted => Err(None),
        }
    }

    #[test]
    fn lines_end_at_newline_or_eof() {
        let mut input = Reader::new(&b"one\r\n\ntwo"[..]);
        assert_eq!(text(read(&mut input).unwrap()), Ok("one".into()));
        assert_eq!(text(read(&mut input).unwrap()), Ok(String::new()));
        assert_eq!(text(read(&mut input).unwrap()), Ok("two".into()));
        assert_eq!(text(read(&mut input).unwrap()), Err(None));
    }

    #[test]
    fn carriage_return_is_reported_only_between_two_pieces_of_text() {
        for (line, expected) in
            [("a\rb\n", true), ("a\r\rb", true), ("\ra\r\r\n", false), ("a\r", false)]
        {
            let mut input = Reader::new(io::BufReader::with_capacity(1, line.as_bytes()));
            assert_eq!(input.read().unwrap().has_lone_return, expected, "{line:?}");
        }
    }

    #[test]
    fn unreadable_line_is_reported_and_the_next_line_is_read() {
        let long = [vec![b'x'; MAX_LINE_LENGTH + 1], b"\nnext".to_vec()].concat();
        let cases: [(&[u8], Unreadable); 3] = [
            (b"a\0b\nnext", Unreadable::Nul),
            (b"\xff\nnext", Unreadable::NotUtf8),
            (&long, Unreadable::TooLong),
        ];
        for (bytes, reason) in cases {
            let mut input = Reader::new(bytes);
            assert_eq!(text(read(&mut input).unwrap()), Err(Some(reason)));
            assert_eq!(text(read(&mut input).unwrap()), Ok("next".into()));
        }
    }

    #[test]
    fn line_of_maximum_length_is_accepted_and_longer_is_rejected() {
        let longest = "x".repeat(65_536);
        for line in [longest.clone(), longest.clone() + "\r\n"] {
            let mut input = Reader::new(line.as_bytes());
            assert_eq!(text(read(&mut input).unwrap()), Ok(longest.clone()));
        }
        assert_eq!(text(from_bytes(longest.clone().into_bytes())), Ok(longest.clone()));
        let longer = text(from_bytes((longest + "x").into_bytes()));
        assert_eq!(longer, Err(Some(Unreadable::TooLong)));
    }

    #[test]
    fn long_line_is_rejected_without_reading_past_the_limit() {
        let bytes = vec![b'x'; 2 * MAX_LINE_LENGTH];
        let mut unread = bytes.as_slice();
        let line = read(&mut Reader::new(io::BufReader::with_capacity(1, &mut unread))).unwrap();
        assert_eq!(text(line), Err(Some(Unreadable::TooLong)));
        assert_eq!(bytes.len() - unread.len(), MAX_LINE_LENGTH + 1);
    }

    /// A reader that fails once.
    struct Failing(Option<io::ErrorKind>);

    impl io::Read for Failing {
        fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
            self.0.take().map_or_else(|| (&b"x\n"[..]).read(bytes), |kind| Err(kind.into()))
        }
    }

    #[test]
    fn reading_a_line_is_retried_only_if_it_was_interrupted() {
        let read = |kind| read(&mut Reader::new(io::BufReader::new(Failing(Some(kind)))));
        assert_eq!(text(read(io::ErrorKind::Interrupted).unwrap()), Ok("x".into()));
        assert_eq!(
            read(io::ErrorKind::BrokenPipe).err().unwrap().kind(),
            io::ErrorKind::BrokenPipe
        );
    }

    proptest! {
        #[test]
        fn long_line_is_skipped_whole_with_any_read_size(
            lengths in prop::collection::vec(
                prop_oneof![
                    1..3usize,
                    MAX_LINE_LENGTH - 1..MAX_LINE_LENGTH + 3,
                    MAX_LINE_LENGTH..2 * MAX_LINE_LENGTH,
                ],
                1..4,
            ),
            read_size in prop_oneof![16..10_000usize, MAX_LINE_LENGTH - 1..MAX_LINE_LENGTH + 4],
            line_end in "\r?\n",
        ) {
            let lines: Vec<_> = lengths.iter().map(|length| "x".repeat(*length)).collect();
            let script = lines.join(&line_end);
            let mut input = Reader::new(io::BufReader::with_capacity(read_size, script.as_bytes()));

            for line in lines {
                let is_too_long = line.len() > MAX_LINE_LENGTH;
                let expected = if is_too_long { Err(Some(Unreadable::TooLong)) } else { Ok(line) };
                prop_assert!(text(read(&mut input).unwrap()) == expected);
            }
            prop_assert!(read(&mut input).unwrap() == Line::End);
        }

        #[test]
        fn any_input_is_split_into_the_right_number_of_lines(bytes: Vec<u8>) {
            let mut input = Reader::new(bytes.as_slice());
            let newlines = bytes.iter().filter(|byte| **byte == b'\n').count();
            let mut lines = 0;
            while text(read(&mut input).unwrap()) != Err(None) {
                lines += 1;
            }
            let unfinished = usize::from(bytes.last().is_some_and(|last| *last != b'\n'));
            prop_assert_eq!(lines, newlines + unfinished);
        }
    }
}
