//! Hexadecimal encoding and decoding.

pub fn encode(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Decodes hex. An odd number of digits implies a leading zero. Returns `None` if `digits` is empty
/// or contains anything but hex digits.
pub fn decode(digits: &str) -> Option<Vec<u8>> {
    if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return None;
    }
    let padded = "0".repeat(digits.len() % 2) + digits;
    (0..padded.len())
        .step_by(2)
        .map(|at| u8::from_str_radix(&padded[at..at + 2], 16).ok())
        .collect()
}
