//! Hexadecimal encoding and decoding.

pub use base16ct::lower::encode_string as encode;

/// Decodes hex. An odd number of digits implies a leading zero. Returns `None` if `digits` is empty
/// or contains anything but hex digits.
pub fn decode(digits: &str) -> Option<Vec<u8>> {
    let padded = "0".repeat(digits.len() % 2) + digits;
    base16ct::mixed::decode_vec(padded).ok().filter(|bytes| !bytes.is_empty())
}
