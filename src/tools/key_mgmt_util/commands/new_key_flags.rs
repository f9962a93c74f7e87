//! Flags shared by the commands that create keys.

use super::prelude::*;
use crate::tools::key_mgmt_util::language::{Check, Message, ValueHint};
use kmu_hsm::KeyOptions;
use kmu_hsm::names::{KeyId, Label, UserId};
use kmu_hsm::settings::Vendor;

pub const KEY_TYPES: Choices = &[
    ("0", "RSA"),
    ("1", "DSA"),
    ("3", "EC"),
    ("16", "GENERIC_SECRET"),
    ("18", "RC4"),
    ("21", "DES3"),
    ("31", "AES"),
];

/// `-t` for commands that create a symmetric key.
pub static SYMMETRIC_KEY_TYPE: Flag<u32> = Flag::required(
    "-t",
    "<key type>",
    "Key type (-t) is missing.",
    &["Type of the key:"],
    read::integer,
)
.choices(KEY_TYPES.split_at(3).1, |value, name| format_choice(value, name, &["16"], "\n"));

/// Formats one choice for a comma-separated list in the help, such as `31 = AES,`. The choice is
/// preceded by `line` (a newline and indent) if `value` is in `breaks`, and by a space otherwise.
pub fn format_choice(value: &str, name: &str, breaks: &[&str], line: &str) -> String {
    format!("{}{value} = {name},", if breaks.contains(&value) { line } else { " " })
}

pub static LABEL: Flag<Label> = Flag::required(
    "-l",
    "<label>",
    "Key label (-l) is missing.",
    &["Label of the key, up to 127 bytes; several keys may share one"],
    read::label,
);

/// `-l` for commands whose syntax line shows `<label >`, with a space.
pub static LABEL_WITH_SPACE: Flag<Label> = LABEL.shown_as("<label >");

pub static ID: Flag<KeyId> =
    Flag::optional("-id", "<key ID>", &["ID of the key, unique in the cluster"], read::key_id)
        .default("no ID");

pub static USERS: Flag<Vec<UserId>> = Flag::optional(
    "-u",
    "<user-ids>",
    &["Crypto users to share the key with: ids, separated by commas"],
    read::users,
)
.default("nobody")
.hint(ValueHint::OtherCryptoUser);

pub static SESSION: Flag<()> =
    Flag::switch("-sess", &["Makes a session key, which is gone at logout"]);

pub static NON_EXTRACTABLE: Flag<()> =
    Flag::switch("-nex", &["Makes the key non-extractable: it is never exported"]);

pub static WRAP_WITH_TRUSTED: Flag<bool> = Flag::optional(
    "-wrap_with_trusted",
    "<0/1>",
    &["1: only a trusted key (attribute 134) can wrap the key"],
    read::boolean,
)
.numbers(&[0..=0, 1..=1])
.default("1")
.only_for(Vendor::Azure);

pub static M_VALUE: Flag<u8> = Flag::optional(
    "-m_value",
    "<0..8>",
    &["Number of users who must approve each use of the key"],
    read::m_value,
)
.numbers(&[0..=8])
.takes("{}; 0 and 1 need no approval")
.default("0");

pub static ATTEST: Flag<()> =
    Flag::switch("-attest", &["Checks the attestation of the HSM's answer"]);

/// `-attest` for commands that don't allow it to be repeated.
pub static ATTEST_ONCE: Flag<()> = ATTEST.once();

/// `-m_value` for commands whose help doesn't describe it.
pub static HIDDEN_M_VALUE: Flag<u8> = M_VALUE.hidden();

pub static MINIMUM_SERVERS: Flag<u8> = Flag::optional(
    "-min_srv",
    "<minimum number of servers>",
    &[
        "Number of HSMs that must hold the key before the timeout",
        "is over. If fewer do by then, the key is deleted again.",
        "The default is not to wait.",
    ],
    read::minimum_servers,
)
.numbers(&[0..=32])
.default("0");

/// `-timeout`, how long to wait for the key to reach `-min_srv` nodes. Its help text ends with a
/// blank line.
pub static TIMEOUT: Flag<u32> = Flag::optional(
    "-timeout",
    "<number of seconds>",
    &["Seconds to wait for that number of HSMs; 0 waits", "without end. It needs -min_srv.", ""],
    read::timeout,
)
.numbers(&[0..=u32::MAX as u64])
.default("0");

/// The checks shared by most commands that create keys.
pub const CHECKS: &[Check] = &[timeout_needs_minimum_servers, session_keys_are_not_shared];

pub fn timeout_needs_minimum_servers(arguments: &Arguments) -> Option<Message> {
    if arguments.has(&TIMEOUT) && !arguments.has(&MINIMUM_SERVERS) {
        return Some(Message::Error("Minimum servers (-min_srv) option is missing".into()));
    }
    None
}

/// Rejects `-sess` with `-u`, because a session key can't be shared.
pub fn session_keys_are_not_shared(arguments: &Arguments) -> Option<Message> {
    if arguments.has(&SESSION) && arguments.has(&USERS) {
        return Some(Message::Error("sharing session keys is not allowed".into()));
    }
    None
}

/// Returns the "Incorrect Modulus Length" error if a key's modulus length isn't allowed.
/// `is_allowed(true)` must return whether the length is allowed in FIPS mode, and
/// `is_allowed(false)` whether it's allowed outside FIPS mode.
pub fn incorrect_modulus(fips_mode: bool, is_allowed: impl Fn(bool) -> bool) -> Option<Message> {
    if is_allowed(fips_mode) {
        return None;
    }

    let mode = if fips_mode { "FIPS" } else { "NON-FIPS" };
    let text = format!("Incorrect Modulus Length for {mode} mode");
    let is_allowed_outside_fips = is_allowed(false);
    Some(if is_allowed_outside_fips { Message::FipsRemark(text) } else { Message::Remark(text) })
}

/// Builds a new key's options from the shared flags.
pub fn options(arguments: &Arguments) -> Result<KeyOptions, Usage> {
    Ok(options_with_label(arguments, arguments.required(&LABEL)?))
}

/// Like `options`, but uses `label` instead of reading `-l`.
pub fn options_with_label(arguments: &Arguments, label: Label) -> KeyOptions {
    KeyOptions {
        label,
        id: arguments.get(&ID).unwrap_or_default(),
        session: arguments.has(&SESSION),
        extractable: !arguments.has(&NON_EXTRACTABLE),
        // On Azure this defaults to true, so the new key can be wrapped only by keys that an
        // officer has marked as trusted.
        wrap_with_trusted: arguments
            .get(&WRAP_WITH_TRUSTED)
            .unwrap_or(arguments.vendor() == Vendor::Azure),
        shared_with: arguments.get(&USERS).unwrap_or_default(),
        m_value: arguments.get(&M_VALUE).unwrap_or(0),
        minimum_servers: arguments.get(&MINIMUM_SERVERS).unwrap_or(0),
        chosen: None,
    }
}
