//! The `importPubKey` command.

use super::finish;
use super::new_key_flags::{self, ID, LABEL, MINIMUM_SERVERS, SESSION, TIMEOUT};
use super::prelude::*;
use crate::tools::key_mgmt_util::reply::UnreadableKey;
use kmu_cluster_setup::key_file::{Unusable, read_public_key};
use kmu_hsm::crypto::asymmetric::PublicKey;
use kmu_hsm::settings::Vendor;

static FILE: Flag<FileContent> = Flag::required(
    "-f",
    "<filename>",
    "File name (-f) is missing.",
    &["PEM file with the public key"],
    read::file,
)
.takes("PEM file of up to 64 KiB");

pub static COMMAND: Command = Command {
    names: &["importPubKey"],
    group: Group::Transfer,
    operation: Operation::Create,
    summary: &["Imports RSA/DSA/EC Public key"],
    purpose: &["Stores a public key from a PEM file on the HSM."],
    words: Words::FlagsUntilHelp,
    flags: &[&LABEL, &FILE, &SESSION, &ID, &MINIMUM_SERVERS, &TIMEOUT],
    required: &[&FILE, &LABEL],
    checks: &[new_key_flags::timeout_needs_minimum_servers],
    syntax: &[
        "Syntax: importPubKey -h -l <label> -f <filename>",
        "\t\t\t[-sess] [-id <key ID>]",
        "\t\t\t[-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
    ],
    column: 16,
    example: Example::new(&[
        LOGIN,
        EC_PAIR,
        "exportPubKey -k 6 -out public.pem",
        "importPubKey -l imported -f public.pem",
    ]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&FILE)?;
    let options = new_key_flags::options(arguments)?;

    match read_supported_key(&file, context.session.vendor()) {
        Ok(key) => {
            let answer = context.begin().import_public_key(&key, &options);
            Ok(finish::key(context, arguments, KeyOrigin::ImportPublic, answer, Reply::KeyCreated))
        }
        Err(error) => {
            let file = file.path;
            context.show(&Reply::UnreadablePublicKey(UnreadableKey { file, reason: error }));
            Ok(ReturnCode::INVALID_INPUT)
        }
    }
}

/// Parses a public key, and checks that `vendor` supports its curve, if it has one.
fn read_supported_key(file: &FileContent, vendor: Vendor) -> Result<PublicKey, Unusable> {
    let key = read_public_key(&file.path, &file.content)?;
    vendor.check_curve(&key)?;
    Ok(key)
}
