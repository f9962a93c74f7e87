//! The `exportPrivateKey` command.

use zeroize::Zeroizing;

use super::import_export::{HOST_UNWRAPPING_KEY, KEY_FILE, MECHANISM, export};
use super::key_flags::{self, EXPORT_KEY};
use super::prelude::*;
use kmu_hsm::crypto::pem;
use kmu_hsm::key::Class;

static KEY: Flag<Handle> =
    key_flags::KEY.explained(&["Handle of the private key"]).classes(&[Class::Private]);

pub static COMMAND: Command = Command {
    names: &["exportPrivateKey"],
    group: Group::Transfer,
    operation: Operation::Use,
    summary: &["Exports RSA/DSA/EC private key"],
    purpose: &["Writes a private key of yours to a PEM file, unencrypted."],
    flags: &[&KEY, &EXPORT_KEY, &MECHANISM, &KEY_FILE, &HOST_UNWRAPPING_KEY],
    required: &[&KEY, &EXPORT_KEY, &KEY_FILE],
    syntax: &[
        "Syntax: exportPrivateKey -h -k <key handle> -w <wrapping key handle> -out <key file>",
        "\t\t\t [-m <wrapping mechanism>] [-wk <unwrapping key file>]",
    ],
    column: 12,
    ending: Ending::EmptyLine,
    example: Example::new(&[LOGIN, EC_PAIR, "exportPrivateKey -k 7 -w 4 -out private.pem"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let key = arguments.required(&KEY)?;
    let wrapping_key = arguments.required(&EXPORT_KEY)?;
    export(context, arguments, Class::Private, key, wrapping_key, to_pem)
}

fn to_pem(private_key: Zeroizing<Vec<u8>>) -> Option<Zeroizing<Vec<u8>>> {
    // Encoding can't fail in practice, because keys are smaller than the PEM size limit.
    let text = pem::write_private_key(&private_key).ok()?;
    Some(Zeroizing::new(text.as_bytes().to_vec()))
}
