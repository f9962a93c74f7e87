//! Describes where `key_mgmt_util` prints values that change from run to run, such as key handles.
//! A replay uses this to avoid comparing those values byte for byte.

use kmu_hsm::return_code::ReturnCode;

/// A part of the output that may differ between a recording and its replay. Each one has its own
/// matching mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Item {
    Handles,
    CheckValues,
    /// The values of `OBJ_ATTR_MODULUS`, such as an RSA modulus or an EC point.
    Moduli,
    /// The nonce that identifies a quorum token.
    Tokens,
    /// Durations: the "Time left" and "Token Validity" values of a quorum token.
    Times,
    /// Key material, such as the bytes that `aesWrapUnwrap` prints or the body of a PEM file. Also
    /// covers lengths that vary from key to key.
    Data,
    /// Properties of the HSM, such as its serial number, memory and firmware.
    HsmProperties,
    /// The numbers that identify a session in the startup output: the application ID and the
    /// session handle.
    Sessions,
    /// The order of the per-node status lines after a command.
    NodeOrder,
    /// The set of nodes in the per-node status lines after a command.
    NodeCount,
    /// Whitespace: leading and trailing spaces, spacing between words, and empty lines.
    Layout,
}

/// The phrases that introduce a key handle in a line of output. Spaces may separate the phrase from
/// the handle.
pub const BEFORE_HANDLES: [&str; 3] = ["Key Handle:", "key handle:", "imported with handle "];

/// The endings of error messages that start with a key handle, as in "7 is not a private key".
pub const AFTER_HANDLES: [&str; 2] = [" is not a symmetric key", " is not a private key"];

/// The names of the `name: value` output lines whose values vary between runs, each with the kind
/// of value that it holds.
pub const ROWS: [(&str, Item); 16] = [
    ("Key handle", Item::Handles),
    ("Token", Item::Tokens),
    ("Time left", Item::Times),
    ("Token Validity", Item::Times),
    ("Label", Item::HsmProperties),
    ("Model", Item::HsmProperties),
    ("Serial Number", Item::HsmProperties),
    ("TotalPublicMemory", Item::HsmProperties),
    ("FreePublicMemory", Item::HsmProperties),
    ("TotalPrivateMemory", Item::HsmProperties),
    ("FreePrivateMemory", Item::HsmProperties),
    ("Firmware Major", Item::HsmProperties),
    ("Firmware Minor", Item::HsmProperties),
    ("Firmware ID", Item::HsmProperties),
    ("Build Number", Item::HsmProperties),
    ("Cfm3Initialize() returned app id", Item::Sessions),
];

/// The text before the session handle in the startup output. It isn't in `ROWS` because the line
/// has no colon.
pub const SESSION_HANDLE: &str = "session_handle ";

/// The headings above the handles that `findKey` lists, as printed by the classic client and by the
/// v3 client.
pub const LISTS: [&str; 2] =
    ["number of keys matched from start index", "Handles of matching keys:"];

/// Precedes the encoded length of an imported private key, which varies from key to key.
pub const KEY_LENGTH: &str = "BER encoded key length is ";

/// Starts the line in which `wrapKey` reports its file. [`BEFORE_WRAPPED_LENGTH`] and a number end
/// that line.
pub const KEY_WRAPPED: &str = "Wrapped Key written to file ";

/// Precedes the length of a wrapped key, which varies if the key's encoded length does.
pub const BEFORE_WRAPPED_LENGTH: &str = " length ";

/// The text that identifies the result line of a successful API call.
pub const SUCCEEDED: &str = "returned: 0x00 ";

/// The heading of the hex dump in the output of `aesWrapUnwrap` and `aesUnwrapPkcs8Buffer`.
pub const RESULT_DATA: &str = "result data:";

/// The placeholder that a recording contains instead of the hex dump after "result data:".
pub const KEY_MATERIAL: &str = "(key material is not recorded)";

/// Whether a line reports this return code. Some lines have only its number, or only its text.
pub fn reports(line: &str, code: ReturnCode) -> bool {
    let number = line.split_once("returned: 0x").and_then(|(_, rest)| rest.split(' ').next());
    number.is_some_and(|digits| u32::from_str_radix(digits, 16) == Ok(code.0))
        || line.contains(&code.text())
}

/// Whether a line is a row of bytes in hexadecimal.
pub fn is_bytes(row: &str) -> bool {
    let byte = |word: &str| word.len() == 2 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    !row.trim().is_empty() && row.split_ascii_whitespace().all(byte)
}

/// Returns `text` with the hex dump after `RESULT_DATA` replaced by [`KEY_MATERIAL`].
pub fn without_key_material(text: &str) -> String {
    let mut masked = String::new();
    let mut lines = text.split_inclusive('\n').peekable();
    while let Some(line) = lines.next() {
        masked += line;
        let starts_dump =
            line.trim_end() == RESULT_DATA && lines.peek().is_some_and(|row| is_bytes(row));
        if starts_dump {
            // Skip all rows of the dump.
            while lines.next_if(|row| is_bytes(row)).is_some() {}
            masked += KEY_MATERIAL;
            masked += "\n";
        }
    }
    masked
}
