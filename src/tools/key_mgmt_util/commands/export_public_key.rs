//! The `exportPubKey` command.

use std::path::Path;

use super::import_export::KEY_FILE;
use super::key_flags;
use super::prelude::*;
use crate::files::write_file::{NewFile, Readers};
use kmu_hsm::crypto::pem;
use kmu_hsm::key::Class;

static KEY: Flag<Handle> =
    key_flags::KEY.explained(&["Handle of the public key"]).classes(&[Class::Public]);

static FILE: Flag<PathBuf> = KEY_FILE.explained(&["PEM file to write the key to"]);

pub static COMMAND: Command = Command {
    names: &["exportPubKey"],
    group: Group::Transfer,
    operation: Operation::Use,
    summary: &["Exports RSA/DSA/EC Public key"],
    purpose: &["Writes a public key to a PEM file."],
    flags: &[&KEY, &FILE],
    required: &[&KEY, &FILE],
    syntax: &["Syntax: exportPubKey -h -k <key handle> -out <key file>"],
    column: 13,
    ending: Ending::EmptyLine,
    example: Example::new(&[LOGIN, EC_PAIR, "exportPubKey -k 6 -out public.pem"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&FILE)?;
    let answer = context.begin().export_public_key(arguments.required(&KEY)?);

    let mut status = answer.status;
    if let Some(der) = answer.value
        && let Err(WriteFailure { code, detail }) = write(&file, &der)
    {
        status.code = code;
        status.detail = Some(detail);
    }
    context.end(&Reply::PublicKeyExported(status, file))
}

/// Why the key file wasn't written.
struct WriteFailure {
    code: ReturnCode,
    detail: String,
}

/// Writes the public key as PEM. Open errors and write errors have different return codes.
fn write(file: &Path, der: &[u8]) -> Result<(), WriteFailure> {
    let text = pem::write_public_key(der).map_err(|error| WriteFailure {
        code: ReturnCode::WRITE_OUTPUT_FILE,
        detail: error.to_string(),
    })?;

    let failure =
        |code, error| WriteFailure { code, detail: format!("{}: {error}", file.display()) };
    let output = NewFile::open(file, Readers::Unrestricted)
        .map_err(|error| failure(ReturnCode::INVALID_INPUT, error))?;
    output
        .write_and_commit(text.as_bytes())
        .map_err(|error| failure(ReturnCode::WRITE_OUTPUT_FILE, error))
}
