//! Converts a script in any encoding to a `String` and back without loss.
//!
//! Invalid UTF-8 bytes and the `\r` of a CRLF are represented by private-use code points. That
//! keeps them part of a word, as they are in the shell.

/// The private-use code point for byte 0. Byte `n` maps to `PRIVATE_USE_BASE + n`.
const PRIVATE_USE_BASE: u32 = 0xf700;

/// The character that `decode` substitutes for the `\r` of a CRLF line ending. It isn't whitespace,
/// so it stays part of the last word, as `\r` does in the shell.
pub const CARRIAGE_RETURN: char = '\u{f70d}';

/// Decodes a script so that `encode` restores the exact bytes.
pub fn decode(bytes: &[u8]) -> String {
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            if byte_of(character).is_some() {
                // `encode` would mistake this character for an escaped byte, so escape each of its
                // UTF-8 bytes instead.
                text += &escape_bytes(character.to_string().as_bytes());
            } else {
                text.push(character);
            }
        }
        text += &escape_bytes(chunk.invalid());
    }
    text.replace("\r\n", &format!("{CARRIAGE_RETURN}\n"))
}

/// Represents each byte by its private-use code point.
fn escape_bytes(bytes: &[u8]) -> String {
    bytes.iter().filter_map(|byte| char::from_u32(PRIVATE_USE_BASE + u32::from(*byte))).collect()
}

/// Converts text from [`decode`] back to bytes, restoring invalid UTF-8 and carriage returns.
pub fn encode(text: &str) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(text.len());
    for character in text.chars() {
        match byte_of(character) {
            Some(byte) => bytes.push(byte),
            None => bytes.extend(character.to_string().as_bytes()),
        }
    }
    bytes
}

fn byte_of(character: char) -> Option<u8> {
    u8::try_from(u32::from(character).checked_sub(PRIVATE_USE_BASE)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn arbitrary_bytes_round_trip(bytes: Vec<u8>) {
            prop_assert_eq!(encode(&decode(&bytes)), bytes);
        }
    }

    #[test]
    fn private_use_characters_survive_decoding_and_encoding() {
        for text in ["\u{f70d}\n", "\u{f7ff}a\r\n", "\r"] {
            assert_eq!(encode(&decode(text.as_bytes())), text.as_bytes());
        }
    }
}
