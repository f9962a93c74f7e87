//! A lenient ASN.1 reader, for looking into keys that the strict DER parsers reject.

pub const INTEGER: u8 = 0x02;
pub const BIT_STRING: u8 = 0x03;
pub const OCTET_STRING: u8 = 0x04;
pub const SEQUENCE: u8 = 0x30;

/// If this bit is set in the first byte of a length, the other bits count the bytes that follow.
const LONG_FORM: u8 = 0x80;

/// Ends a value of indefinite length.
const END_OF_CONTENTS: [u8; 2] = [0, 0];

/// An ASN.1 value.
#[derive(Clone, Copy)]
pub struct Value<'a> {
    pub tag: u8,
    pub content: &'a [u8],
    /// The input that follows the value.
    pub rest: &'a [u8],
    has_shortest_length: bool,
}

impl<'a> Value<'a> {
    /// Reads the value at the start of `bytes`. One of indefinite length must fill them.
    pub fn read(bytes: &'a [u8]) -> Option<Self> {
        let (&[tag, length_byte], body) = bytes.split_first_chunk()?;
        // Short form: the byte is the length itself.
        if length_byte < LONG_FORM {
            let (content, rest) = body.split_at_checked(length_byte.into())?;
            return Some(Self { tag, content, rest, has_shortest_length: true });
        }

        // Indefinite form: a marker ends the content.
        if length_byte == LONG_FORM {
            let content = body.strip_suffix(&END_OF_CONTENTS)?;
            return Some(Self { tag, content, rest: &[], has_shortest_length: false });
        }

        // Long form: the byte's low bits count the base-256 digits of the length, which follow.
        let digit_count = usize::from(length_byte - LONG_FORM);
        let (digits, after_digits) = body.split_at_checked(digit_count)?;
        let length = decode_length(digits)?;
        let (content, rest) = after_digits.split_at_checked(length)?;

        // The encoding is longer than necessary if the short form would do, or a zero leads it.
        let has_shortest_length = length >= usize::from(LONG_FORM) && !digits.starts_with(&[0]);
        Some(Self { tag, content, rest, has_shortest_length })
    }

    /// The values in this one, if it is a well-formed SEQUENCE.
    pub fn fields(self) -> Option<Vec<Self>> {
        if self.tag != SEQUENCE {
            return None;
        }

        let mut fields = Vec::new();
        let mut unread = self.content;
        while !unread.is_empty() {
            let field = Self::read(unread)?;
            unread = field.rest;
            fields.push(field);
        }
        Some(fields)
    }

    /// Whether DER allows this encoding in a key, whose integers are never negative. Nested values
    /// aren't checked.
    pub fn is_canonical(&self) -> bool {
        let is_negative = matches!(self.content, [0x80..=0xff, ..]);
        let has_extra_zero = matches!(self.content, [0, 0..=0x7f, ..]);
        if self.tag == INTEGER && (is_negative || has_extra_zero) {
            return false;
        }
        self.has_shortest_length
    }
}

/// Decodes a big-endian length. Returns `None` if it overflows.
fn decode_length(digits: &[u8]) -> Option<usize> {
    let mut length: usize = 0;
    for digit in digits {
        length = length.checked_mul(256)? + usize::from(*digit);
    }
    Some(length)
}
