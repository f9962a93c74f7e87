//! Lossless decoding of scripts in any encoding. The shell treats invalid UTF-8 and trailing
//! carriage returns as ordinary characters, so they are mapped to private-use code points and back.

/// The character for the byte 0.
const FIRST: u32 = 0xf700;

/// A carriage return before the end of a line.
pub const CARRIAGE_RETURN: char = '\u{f70d}';

/// A script as a text.
pub fn decode(bytes: &[u8]) -> String {
    let mut text = String::new();
    let letter = |byte: &u8| char::from_u32(FIRST + u32::from(*byte));
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            match byte_of(character) {
                // This character is reserved, so its bytes are replaced one by one.
                Some(_) => text.extend(character.to_string().as_bytes().iter().filter_map(letter)),
                None => text.push(character),
            }
        }
        text.extend(chunk.invalid().iter().filter_map(letter));
    }
    text.replace("\r\n", "\u{f70d}\n")
}

/// The bytes of a text that [`decode`] made.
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
    u8::try_from(u32::from(character).checked_sub(FIRST)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn all_bytes_come_back(bytes: Vec<u8>) {
            prop_assert_eq!(encode(&decode(&bytes)), bytes);
        }
    }

    #[test]
    fn taken_characters_come_back() {
        for text in ["\u{f70d}\n", "\u{f7ff}a\r\n", "\r"] {
            assert_eq!(encode(&decode(text.as_bytes())), text.as_bytes());
        }
    }
}
