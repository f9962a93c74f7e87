//! The `imSymKey` command.

use zeroize::Zeroizing;

use super::import_export::{HOST_KEY, host_key, import};
use super::key_flags::IMPORT_KEY;
use super::new_key_flags::{
    self, ATTEST_ONCE, HIDDEN_M_VALUE, ID, LABEL, MINIMUM_SERVERS, SESSION, SYMMETRIC_KEY_TYPE,
    TIMEOUT, USERS,
};
use super::prelude::*;
use crate::shell::Hint;
use kmu_cluster_setup::suggestion::{quoted_path, unused_name};
use kmu_cluster_setup::text::utf8;
use kmu_hsm::Incoming;
use kmu_hsm::information::FipsState;
use kmu_hsm::key::KeyType;

static FILE: Flag<FileContent> = Flag::required(
    "-f",
    "<key file name>",
    "Key filename (-f) is missing.",
    &[
        "File with the bytes of the key:",
        "RC4 1 to 256, not in FIPS mode",
        "    GENERIC_SECRET 1 to 3584",
        "    DES3 24, or 8 (a DES key, used three times) when not in FIPS mode",
        "    AES 16, 24 or 32",
    ],
    read::file,
)
.takes("file of 1 to 3584 bytes, as far as the type has such keys");

/// The length of a DES key, in bytes.
const DES_KEY_LENGTH: usize = 8;

pub static COMMAND: Command = Command {
    names: &["imSymKey"],
    group: Group::Transfer,
    operation: Operation::Create,
    summary: &["Imports a Symmetric key"],
    purpose: &["Stores a symmetric key from a file on the HSM."],
    flags: &[
        &LABEL, &SYMMETRIC_KEY_TYPE, &FILE, &IMPORT_KEY, &USERS, &SESSION, &ATTEST_ONCE, &ID,
        &HIDDEN_M_VALUE, &HOST_KEY, &MINIMUM_SERVERS, &TIMEOUT,
    ],
    required: &[&SYMMETRIC_KEY_TYPE, &IMPORT_KEY, &LABEL, &FILE],
    checks: &[new_key_flags::timeout_needs_minimum_servers],
    syntax: &[
        "Syntax: imSymKey -h -l <label> -t <key type> -f <key file name> -w <wrapper key handle>",
        "\t\t\t[-u <user-ids>] [-sess] [-id <key ID>] [-m_value <0..8>]",
        "\t\t\t[-wk <wrapping key file>][-attest]",
        "\t\t\t[-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
    ],
    column: 16,
    example: Example::new(&[
        LOGIN,
        AES_KEY,
        "exSymKey -k 6 -w 4 -out aes.key",
        "imSymKey -l imported -t 31 -f aes.key -w 4",
    ]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let key_type = arguments.required(&SYMMETRIC_KEY_TYPE)?;
    let file = arguments.required(&FILE)?;
    if let Some(hint) = hexadecimal_hint(&file) {
        context.console.advise(&hint);
    }

    let mut content = file.content;
    let is_single_des =
        key_type == u32::from(KeyType::Des3.number()) && content.len() == DES_KEY_LENGTH;
    if is_single_des && context.session.fips_state() == FipsState::Off {
        // Single DES is equivalent to Triple DES with three identical keys.
        content = Zeroizing::new(content.repeat(3));
    }

    let incoming = Incoming::Symmetric(key_type, content);
    let wrapping_key = arguments.required(&IMPORT_KEY)?;
    let host_key = match host_key(context, arguments, &HOST_KEY) {
        Ok(host_key) => host_key,
        Err(code) => return Ok(code),
    };
    import(context, arguments, KeyOrigin::ImportSymmetric, incoming, wrapping_key, host_key)
}

/// Returns a hint if the file holds only hexadecimal digits, and too many to be chance. Such a file
/// may still have a valid length: the 32 digits of an AES-128 key are taken for an AES-256 key.
fn hexadecimal_hint(file: &FileContent) -> Option<Hint> {
    let mut digits = utf8(&file.content);
    digits.retain(|byte| !byte.is_ascii_whitespace() && *byte != b':');
    let digits = digits.strip_prefix(b"0x").unwrap_or(&digits);
    if digits.len() < 2 * DES_KEY_LENGTH || !digits.iter().all(u8::is_ascii_hexdigit) {
        return None;
    }

    let name = file.path.to_string_lossy();
    let cause =
        format!("{name} looks like hexadecimal text, but imSymKey takes its bytes as the key");
    // `tr` drops separators, a byte-order mark and the NUL bytes of UTF-16.
    let command = format!(
        "(umask 077; LC_ALL=C tr -dc 0-9a-fA-Fx < {} | sed s/0x// | xxd -r -p > {})",
        quoted_path(&name),
        unused_name("key", "bin")
    );
    let hint = Hint::with_command(format!("{cause}; to convert it, run"), command);
    Some(hint.with_cause(format!("{cause}; convert it with xxd -r -p")))
}
