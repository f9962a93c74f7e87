//! A file's encoding and line endings, which decoding discards and rewriting must restore.

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Encoding {
    #[default]
    Utf8,
    Utf8WithMark,
    Utf16Le,
    Utf16Be,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LineEnd {
    Lf,
    CrLf,
    Cr,
}

impl Encoding {
    pub fn detect(file: &[u8]) -> Self {
        let marked = [Self::Utf8WithMark, Self::Utf16Le, Self::Utf16Be];
        marked.into_iter().find(|it| file.starts_with(it.byte_order_mark())).unwrap_or_default()
    }

    pub fn byte_order_mark(self) -> &'static [u8] {
        match self {
            Self::Utf8 => b"",
            Self::Utf8WithMark => b"\xef\xbb\xbf",
            Self::Utf16Le => b"\xff\xfe",
            Self::Utf16Be => b"\xfe\xff",
        }
    }

    pub fn encode(self, text: &str, bytes: &mut Vec<u8>) {
        match self {
            Self::Utf8 | Self::Utf8WithMark => bytes.extend(text.as_bytes()),
            Self::Utf16Le => bytes.extend(text.encode_utf16().flat_map(u16::to_le_bytes)),
            Self::Utf16Be => bytes.extend(text.encode_utf16().flat_map(u16::to_be_bytes)),
        }
    }

    pub fn encoded_length(self, text: &str) -> usize {
        match self {
            Self::Utf8 | Self::Utf8WithMark => text.len(),
            Self::Utf16Le | Self::Utf16Be => 2 * text.encode_utf16().count(),
        }
    }

    /// Splits a decoded line into its text and its line ending.
    ///
    /// `encoded` is the file's raw bytes up to the end of this line. They are needed to recognize a
    /// lone CR, which decoding turns into LF.
    pub fn split_line_end<'a>(self, line: &'a str, encoded: &[u8]) -> (&'a str, Option<LineEnd>) {
        if let Some(content) = line.strip_suffix("\r\n") {
            return (content, Some(LineEnd::CrLf));
        }
        let Some(content) = line.strip_suffix(['\n', '\r']) else { return (line, None) };
        let is_cr = encoded.ends_with(if self == Self::Utf16Le { b"\r\0" } else { b"\r" });
        (content, Some(if is_cr { LineEnd::Cr } else { LineEnd::Lf }))
    }
}

impl LineEnd {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Lf => "\n",
            Self::CrLf => "\r\n",
            Self::Cr => "\r",
        }
    }
}
