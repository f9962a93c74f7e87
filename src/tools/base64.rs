//! Base64 decoding that tolerates line breaks, which `base64 FILE` inserts every 76 characters.

use base64ct::{Base64, Encoding};

/// Decodes Base64, ignoring ASCII whitespace.
pub fn decode(text: &str) -> Option<Vec<u8>> {
    let digits: String = text.split_ascii_whitespace().collect();
    Base64::decode_vec(&digits).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whitespace_is_ignored_when_decoding() {
        for text in ["a211", "a211\n", "a2\r\n11\r\n", " a2 11"] {
            assert_eq!(decode(text).as_deref(), Some(&b"kmu"[..]), "{text:?}");
        }
        assert_eq!(decode("a21"), None);
        assert_eq!(decode("a2\\n11"), None);
    }
}
