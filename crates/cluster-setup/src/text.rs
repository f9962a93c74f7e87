//! Decodes text input: scripts, cluster files, fault lines, passwords, templates, keys and tokens.
//! Editors and shells save text in different ways, so the same rules apply to all of it:
//!
//! - A byte-order mark is skipped.
//! - UTF-16 is accepted if it has a byte-order mark, as in files written by PowerShell's `>`.
//! - Anything else must be UTF-8. Otherwise, the error reports the first invalid line. PEM key
//!   files aren't checked for this.
//! - Lines end with LF or CRLF. If the first line ends with a bare CR, every CR ends a line. A CR
//!   before a flag such as `-nex` doesn't count, because it belongs to a value from a CRLF file.

use std::io::{self, Read};
use std::ops::Range;

use zeroize::{Zeroize, Zeroizing};

/// The encoding of a text, as its byte-order mark indicates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Encoding {
    /// UTF-8 without a mark.
    #[default]
    Utf8,
    /// UTF-8 with a mark.
    Utf8WithMark,
    /// Little-endian UTF-16.
    Utf16Le,
    /// Big-endian UTF-16.
    Utf16Be,
}

const BYTE_ORDER_MARKS: [(&[u8], Encoding); 3] = [
    (b"\xef\xbb\xbf", Encoding::Utf8WithMark),
    (b"\xff\xfe", Encoding::Utf16Le),
    (b"\xfe\xff", Encoding::Utf16Be),
];

impl Encoding {
    /// Returns the encoding of a text that starts with `bytes`, and its byte-order mark, if any.
    #[must_use]
    pub fn detect(bytes: &[u8]) -> (Self, &'static [u8]) {
        for (mark, encoding) in BYTE_ORDER_MARKS {
            if bytes.starts_with(mark) {
                return (encoding, mark);
            }
        }
        (Self::Utf8, &[])
    }

    /// Appends `text` to `bytes` in this encoding, without a byte-order mark.
    pub fn encode(self, text: &str, bytes: &mut Vec<u8>) {
        match self {
            Self::Utf8 | Self::Utf8WithMark => bytes.extend(text.as_bytes()),
            Self::Utf16Le => bytes.extend(text.encode_utf16().flat_map(u16::to_le_bytes)),
            Self::Utf16Be => bytes.extend(text.encode_utf16().flat_map(u16::to_be_bytes)),
        }
    }
}

/// The line ending that a text uses.
#[derive(Clone, Copy, PartialEq)]
enum LineEnd {
    /// Lines end with LF or CRLF, and need no conversion.
    LineFeed,
    /// A bare CR, which is converted to LF.
    CarriageReturn,
}

impl LineEnd {
    /// Detects the line ending from the bytes that start at the first CR or LF. Reads no more than
    /// necessary, because the writer may be waiting for a response.
    fn detect(mut next_byte: impl FnMut() -> io::Result<Option<u8>>) -> io::Result<Self> {
        let mut byte = next_byte()?;
        while byte == Some(b'\r') {
            byte = next_byte()?;
        }
        if byte == Some(b'\n') {
            return Ok(Self::LineFeed);
        }

        while byte == Some(b' ') {
            byte = next_byte()?;
        }
        // The letter distinguishes a flag from `-----BEGIN`.
        let is_flag = byte == Some(b'-') && matches!(next_byte()?, Some(b'a'..=b'z'));
        Ok(if is_flag { Self::LineFeed } else { Self::CarriageReturn })
    }
}

/// A byte that never occurs in UTF-8. It replaces invalid UTF-16, so that the later UTF-8 check
/// reports the line.
const INVALID: u8 = 0xff;

/// The UTF-16 code units that start a pair.
const HIGH_SURROGATES: Range<u16> = 0xd800..FIRST_LOW_SURROGATE;
const FIRST_LOW_SURROGATE: u16 = 0xdc00;

/// Combines two bytes into a UTF-16 code unit.
type ByteOrder = fn([u8; 2]) -> u16;

/// A reader that normalizes text to UTF-8.
///
/// It strips a byte-order mark, and decodes UTF-16 if the mark indicates that encoding. If the
/// first line ends with a bare CR, it also converts CR to LF. Other input is unchanged.
pub struct Utf8<R> {
    source: R,
    /// The detected encoding, or `None` until the beginning of the text has been read.
    encoding: Option<Encoding>,
    /// `None` until the first line break has been read.
    line_end: Option<LineEnd>,
    /// Buffered bytes that haven't been returned yet.
    ready: Vec<u8>,
}

impl<R: Read> Utf8<R> {
    /// Wraps `source`, whose encoding is detected on the first read.
    pub fn new(source: R) -> Self {
        Self { source, encoding: None, line_end: None, ready: Vec::new() }
    }

    /// Whether the text that was read so far had a byte-order mark, or lines that end with CR.
    #[doc(hidden)]
    pub fn has_converted(&self) -> bool {
        self.encoding.is_some_and(|encoding| encoding != Encoding::Utf8)
            || self.line_end == Some(LineEnd::CarriageReturn)
    }

    /// Detects a byte-order mark. Reads no more than necessary, because the writer may have sent a
    /// short line and be waiting for a response.
    fn find_encoding(&mut self) -> io::Result<Encoding> {
        // Read one byte at a time into `ready`. Unless the bytes are a mark, they stay there as
        // text.
        loop {
            let (encoding, mark) = Encoding::detect(&self.ready);
            if !mark.is_empty() {
                self.ready.clear();
                return Ok(encoding);
            }

            let may_be_mark =
                BYTE_ORDER_MARKS.iter().any(|(mark, _)| mark.starts_with(&self.ready));
            if !may_be_mark {
                return Ok(Encoding::Utf8);
            }

            let bytes_read = self.source.by_ref().take(1).read_to_end(&mut self.ready)?;
            if bytes_read == 0 {
                return Ok(Encoding::Utf8);
            }
        }
    }

    /// Decodes the next UTF-16 character, if any, into `ready`.
    fn read_character(&mut self, byte_order: ByteOrder) -> io::Result<()> {
        let Some(first) = self.read_unit(byte_order)? else { return Ok(()) };
        let decoded = if HIGH_SURROGATES.contains(&first)
            && let Some(second) = self.read_unit(byte_order)?
        {
            char::decode_utf16([first, second]).next()
        } else {
            char::decode_utf16([first]).next()
        };

        match decoded {
            Some(Ok(character)) => {
                self.ready.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
            }
            _ => self.ready.push(INVALID),
        }
        Ok(())
    }

    /// Reads one UTF-16 code unit, or returns `None` at the end of the input.
    fn read_unit(&mut self, byte_order: ByteOrder) -> io::Result<Option<u16>> {
        let mut unit = Vec::with_capacity(2);
        self.source.by_ref().take(2).read_to_end(&mut unit)?;
        Ok(match unit[..] {
            [] => None,
            [first, second] => Some(byte_order([first, second])),
            // An odd trailing byte. Return a lone low surrogate, which fails to decode.
            _ => Some(FIRST_LOW_SURROGATE),
        })
    }

    /// Reads the next bytes as UTF-8, without converting line endings.
    fn decode(&mut self, target: &mut [u8]) -> io::Result<usize> {
        let encoding = match self.encoding {
            Some(encoding) => encoding,
            None => self.find_encoding()?,
        };
        self.encoding = Some(encoding);

        // UTF-8 passes straight through, while UTF-16 is decoded into `ready` first.
        if self.ready.is_empty() {
            match encoding {
                Encoding::Utf8 | Encoding::Utf8WithMark => return self.source.read(target),
                Encoding::Utf16Le => self.read_character(u16::from_le_bytes)?,
                Encoding::Utf16Be => self.read_character(u16::from_be_bytes)?,
            }
        }

        let length = self.ready.len().min(target.len());
        target[..length].copy_from_slice(&self.ready[..length]);
        self.ready.drain(..length);
        Ok(length)
    }

    /// Detects the line ending from the first line break in `text`, if it has one. Reads ahead if
    /// `text` ends too soon to tell.
    fn find_line_end(&mut self, text: &[u8]) -> io::Result<Option<LineEnd>> {
        let Some(start) = text.iter().position(|byte| b"\r\n".contains(byte)) else {
            return Ok(None);
        };

        let mut received = text[start..].iter();
        let mut peeked = Vec::new();
        let line_end = LineEnd::detect(|| {
            if let Some(&byte) = received.next() {
                return Ok(Some(byte));
            }
            let mut buffer = [0];
            if self.decode(&mut buffer)? == 0 {
                return Ok(None);
            }
            let [byte] = buffer;
            peeked.push(byte);
            Ok(Some(byte))
        })?;

        // Put the bytes back for the next read.
        self.ready.splice(..0, peeked);
        Ok(Some(line_end))
    }
}

impl<R: Read> Read for Utf8<R> {
    fn read(&mut self, target: &mut [u8]) -> io::Result<usize> {
        let length = self.decode(target)?;
        let text = &mut target[..length];

        if self.line_end.is_none() {
            self.line_end = self.find_line_end(text)?;
        }
        if self.line_end == Some(LineEnd::CarriageReturn) {
            for byte in text {
                if *byte == b'\r' {
                    *byte = b'\n';
                }
            }
        }
        Ok(length)
    }
}

/// Converts text to UTF-8 without a byte-order mark. The result isn't validated, so that invalid
/// bytes around a PEM key, for example, do no harm.
#[must_use]
pub fn utf8(bytes: &[u8]) -> Zeroizing<Vec<u8>> {
    // UTF-16 grows by at most half when converted. Reserve that much, because reallocating would
    // leave copies of secrets in memory.
    let mut text = Zeroizing::new(Vec::with_capacity(bytes.len() / 2 * 3 + 1));
    // Reading from memory doesn't fail.
    let _ = Utf8::new(bytes).read_to_end(&mut text);
    text
}

/// Decodes bytes into a string.
///
/// # Errors
/// If the input isn't valid text. The message gives the first invalid line.
pub fn text(bytes: &[u8]) -> io::Result<Zeroizing<String>> {
    let mut decoded = utf8(bytes);
    // Move the buffer instead of copying it, because it may hold secrets. Both outcomes wipe it.
    let error = match String::from_utf8(std::mem::take(&mut *decoded)) {
        Ok(text) => return Ok(Zeroizing::new(text)),
        Err(error) => error,
    };

    let line = line_number(error.as_bytes(), error.utf8_error().valid_up_to());
    error.into_bytes().zeroize();
    let reason = format!("line {line} is not UTF-8 (save the file as UTF-8)");
    Err(io::Error::new(io::ErrorKind::InvalidData, reason))
}

/// The number of the line that contains the byte at `offset`, starting at 1.
pub(crate) fn line_number(text: &[u8], offset: usize) -> usize {
    1 + text[..offset].iter().filter(|byte| **byte == b'\n').count()
}

/// Removes the quoted value from a deserialization error, because it may be a password.
pub(crate) fn without_string(error: &str) -> String {
    let Some((before, quoted)) = error.split_once("string \"") else { return error.to_owned() };
    format!("{before}string{}", after_closing_quote(quoted))
}

/// The text that follows the first unescaped double quote, or nothing if there is none.
fn after_closing_quote(text: &str) -> &str {
    let mut characters = text.chars();
    while let Some(character) = characters.next() {
        if character == '"' {
            break;
        }
        if character == '\\' {
            let _escaped = characters.next();
        }
    }
    characters.as_str()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const TEXT: &str = "node 1 down\r\n# schl\u{fc}ssel \u{1f511}\n";

    fn utf16(text: &str, bytes_of: fn(u16) -> [u8; 2]) -> Vec<u8> {
        ["\u{feff}", text].concat().encode_utf16().flat_map(bytes_of).collect()
    }

    #[test]
    fn utf8_and_utf16_with_a_byte_order_mark_decode_to_the_same_text() {
        let marked = ["\u{feff}", TEXT].concat();
        let saved = [
            TEXT.as_bytes().to_vec(),
            marked.into_bytes(),
            utf16(TEXT, u16::to_le_bytes),
            utf16(TEXT, u16::to_be_bytes),
        ];
        for bytes in saved {
            assert_eq!(text(&bytes).unwrap().as_str(), TEXT, "{bytes:x?}");
        }
        for bytes in [&b""[..], b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff"] {
            assert_eq!(text(bytes).unwrap().as_str(), "", "{bytes:x?}");
        }
    }

    #[test]
    fn decoding_error_reports_the_invalid_line() {
        for bytes in [
            &b"a\nb\xe4\nc"[..],
            b"a\n\xef\xbb",
            // Invalid UTF-16: two inputs with an unpaired surrogate, then one with an odd length.
            b"\xff\xfea\0\n\0\x3d\xd8b\0",
            b"\xff\xfea\0\n\0\x3d\xd8",
            b"\xff\xfea\0\n\0b",
        ] {
            let reason = text(bytes).unwrap_err().to_string();
            assert_eq!(reason, "line 2 is not UTF-8 (save the file as UTF-8)", "{bytes:x?}");
        }
    }

    #[test]
    fn bare_carriage_returns_are_accepted_as_line_endings() {
        for (saved, expected) in [
            ("# a\rb\r", "# a\nb\n"),
            ("# a\r\rb", "# a\n\nb"),
            ("a\r", "a\n"),
            ("\r", "\n"),
            ("a\rb\r\n", "a\nb\n\n"),
            ("a\r-----BEGIN\r", "a\n-----BEGIN\n"),
            ("a\r - b\r-c", "a\n - b\n-c"),
            ("a\r -", "a\n -"),
            // In these cases the first line ends with LF or CRLF, so no CR may be converted.
            ("a\r\nb\r\n", "a\r\nb\r\n"),
            ("a\r\r\nb\r", "a\r\r\nb\r"),
            ("a\nb\rc\n", "a\nb\rc\n"),
            ("a -id x\r -nex\nb\r\n", "a -id x\r -nex\nb\r\n"),
        ] {
            assert_eq!(text(saved.as_bytes()).unwrap().as_str(), expected, "{saved:?}");
            assert_eq!(text(&utf16(saved, u16::to_be_bytes)).unwrap().as_str(), expected);
            // Read one byte at a time, as from a slow writer.
            let (mut reader, mut read) = (Utf8::new(saved.as_bytes()), Vec::new());
            while reader.by_ref().take(1).read_to_end(&mut read).unwrap() > 0 {}
            assert_eq!(read, expected.as_bytes(), "{saved:?}");
        }
    }

    #[test]
    fn quoted_string_values_are_removed_from_error_messages() {
        for (error, expected) in [
            (
                r#"invalid type: string "a\"s3cret", expected u8 at line 1"#,
                "invalid type: string, expected u8 at line 1",
            ),
            ("unknown field `x`", "unknown field `x`"),
        ] {
            assert_eq!(without_string(error), expected);
        }
    }

    #[test]
    fn short_line_is_read_without_waiting_for_more_input() {
        use std::io::Write;
        let (reader, mut writer) = io::pipe().unwrap();
        let (mut reader, mut line) = (Utf8::new(reader), [0; 2]);
        writer.write_all(b"h\n").unwrap();
        reader.read_exact(&mut line).unwrap();
        assert_eq!(line, *b"h\n");
    }

    proptest! {
        #[test]
        fn first_carriage_return_ends_a_line_unless_a_flag_follows(
            before in "[a-z é-]{0,8}\r{1,2} {0,3}",
            (next, is_flag) in prop_oneof![
                ("-[a-z]", Just(true)),
                ("[a-z#é]|-[-A-Z0-9 é\r\n]", Just(false)),
            ],
            rest in "[a-z \r\n-]{0,8}",
            chunk_length in 1..20_u64,
        ) {
            let saved = [before, next, rest].concat();
            let expected = if is_flag { saved.clone() } else { saved.replace('\r', "\n") };

            for bytes in [
                saved.clone().into_bytes(),
                format!("\u{feff}{saved}").into_bytes(),
                utf16(&saved, u16::to_le_bytes),
                utf16(&saved, u16::to_be_bytes),
            ] {
                let mut reader = Utf8::new(bytes.as_slice());
                let mut read = Vec::new();
                while reader.by_ref().take(chunk_length).read_to_end(&mut read).unwrap() > 0 {}
                prop_assert_eq!(read, expected.as_bytes());
            }
        }

        #[test]
        fn input_without_byte_order_mark_or_carriage_return_is_unchanged(bytes: Vec<u8>) {
            let is_marked = BYTE_ORDER_MARKS.iter().any(|(mark, _)| bytes.starts_with(mark));
            prop_assert!(is_marked || bytes.contains(&b'\r') || **utf8(&bytes) == bytes);
        }

        #[test]
        fn arbitrary_utf16_text_round_trips(characters in "\\PC*") {
            let read = text(&utf16(&characters, u16::to_le_bytes)).unwrap();
            prop_assert_eq!(read.as_str(), characters);
        }
    }
}
