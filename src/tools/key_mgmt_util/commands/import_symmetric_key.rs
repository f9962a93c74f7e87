//! The `imSymKey` command.

use zeroize::Zeroizing;

use super::import_export::{HOST_KEY, host_key, import};
use super::key_flags::IMPORT_KEY;
use super::new_key_flags::{
    self, ATTEST_ONCE, HIDDEN_M_VALUE, ID, LABEL, MINIMUM_SERVERS, SESSION, SYMMETRIC_KEY_TYPE,
    TIMEOUT, USERS,
};
use super::prelude::*;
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
    let mut content = arguments.required(&FILE)?.content;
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
