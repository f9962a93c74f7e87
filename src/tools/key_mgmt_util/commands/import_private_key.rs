//! The `importPrivateKey` command.

use std::path::Path;

use super::import_export::{HOST_KEY, host_key, import};
use super::key_flags;
use super::new_key_flags::{
    self, ATTEST_ONCE, ID, LABEL, M_VALUE, MINIMUM_SERVERS, SESSION, TIMEOUT, USERS,
};
use super::prelude::*;
use crate::tools::key_mgmt_util::reply::UnreadableKey;
use kmu_cluster_setup::key_file::Unusable;
use kmu_hsm::Incoming;
use kmu_hsm::crypto::asymmetric::PrivateKey;
use kmu_hsm::crypto::fake_pem::{self, Examined};
use kmu_hsm::settings::Vendor;

/// `-f`, the PEM file to import. The parser stores the path instead of reading the file, because
/// `run` must check `-wk` first.
static FILE: Flag<PathBuf> = Flag::required(
    "-f",
    "<private key file name>",
    "File name (-f) is missing.",
    &["PEM file with the private key: PKCS#8, PKCS#1 or SEC 1"],
    read::path,
)
.takes("PEM file of up to 64 KiB");

static WRAPPING_KEY: Flag<Handle> =
    key_flags::IMPORT_KEY.if_missing("wrapping Key handle (-w) is missing.");

pub static COMMAND: Command = Command {
    names: &["importPrivateKey"],
    group: Group::Transfer,
    operation: Operation::Create,
    summary: &["Imports RSA/DSA/EC private key"],
    purpose: &["Stores a private key from a PEM file on the HSM."],
    flags: &[
        &LABEL, &FILE, &WRAPPING_KEY, &SESSION, &ATTEST_ONCE, &ID, &USERS, &HOST_KEY, &M_VALUE,
        &MINIMUM_SERVERS, &TIMEOUT,
    ],
    required: &[&WRAPPING_KEY, &FILE, &LABEL],
    checks: new_key_flags::CHECKS,
    syntax: &[
        "Syntax: importPrivateKey -h -l <label> -f <private key file name> -w <wrapper key handle>",
        "\t\t\t[-sess] [-id <key ID>] [-m_value <0..8>]",
        "\t\t\t[-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
        "\t\t\t[-u <user-ids>] [-wk <wrapping key file>][-attest]",
    ],
    column: 16,
    example: Example::new(&[
        LOGIN,
        EC_PAIR,
        "exportPrivateKey -k 7 -w 4 -out private.pem",
        "importPrivateKey -l imported -f private.pem -w 4",
    ]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&FILE)?;
    let wrapping_key = arguments.required(&WRAPPING_KEY)?;
    let host_key = match host_key(context, arguments, &HOST_KEY) {
        Ok(host_key) => host_key,
        Err(code) => return Ok(code),
    };

    let content = match read::key_file(&file) {
        Ok(content) => content,
        Err(read::KeyFileError::NotOpened(reason)) => {
            context.show(&Reply::KeyFileNotOpened(file, reason));
            return Ok(ReturnCode::OPEN_FILE);
        }
        Err(read::KeyFileError::NotRead(reason)) => {
            context.show(&Reply::KeyFileNotRead(file, reason));
            return Ok(ReturnCode::INVALID_INPUT);
        }
    };
    // A fake PEM file only refers to a key that is in the HSM already.
    if let Ok(Examined::Handle(handle)) = fake_pem::examine(&content.text) {
        context.show(&Reply::AlreadyImported(Handle(handle)));
        return Ok(ReturnCode::INVALID_USER_INPUT);
    }

    match read_supported_key(&file, &content, context.session.vendor()) {
        Ok(key) => {
            context.show(&Reply::BerLength(key.der.len()));
            let incoming = Incoming::Private(key.der);
            import(context, arguments, KeyOrigin::ImportPrivate, incoming, wrapping_key, host_key)
        }
        Err(error) => {
            context.show(&Reply::UnreadablePrivateKey(UnreadableKey { file, reason: error }));
            Ok(ReturnCode::INVALID_INPUT)
        }
    }
}

/// Parses a private key, and checks that `vendor` supports its curve, if it has one.
fn read_supported_key(
    file: &Path,
    content: &read::KeyFile,
    vendor: Vendor,
) -> Result<PrivateKey, Unusable> {
    let key = content.private_key(file)?;
    vendor.check_curve(&key.public)?;
    Ok(key)
}
