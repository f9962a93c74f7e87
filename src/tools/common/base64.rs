//! Base64 decoding that tolerates line breaks, which `base64 FILE` inserts every 76 characters.

use base64ct::{Base64, Encoding};
use kmu_cluster_setup::text::utf8;

/// Decodes Base64, ignoring ASCII whitespace.
pub fn decode(text: &str) -> Option<Vec<u8>> {
    let digits: String = text.split_ascii_whitespace().collect();
    Base64::decode_vec(&digits).ok()
}

/// Whether a `file` consists of lines of Base64. Prose and hexadecimal digits may happen to decode,
/// but don't count.
pub fn is_encoded(file: &[u8]) -> bool {
    let text = utf8(file);
    let Ok(text) = std::str::from_utf8(&text) else { return false };

    let is_prose = text.lines().any(|line| line.trim().contains(' '));
    let is_hexadecimal = text.chars().all(|c| c.is_ascii_hexdigit() || c.is_ascii_whitespace());
    !is_prose && !is_hexadecimal && decode(text).is_some()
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
