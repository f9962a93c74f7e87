//! The `getCert` command.

use super::output_file;
use super::prelude::*;
use crate::files::write_file::Readers;
use kmu_hsm::crypto::pem;

static FILE: Flag<PathBuf> = Flag::required(
    "-f",
    "<cert-file>",
    "Certificate file (-f) is missing ",
    &["File to write the certificate to"],
    read::path,
)
.output()
.plain_if_missing();

const CERTIFICATES: Choices = &[
    ("1", "CAVIUM"),
    ("2", "HSM"),
    ("4", "PARTITION_OWNER"),
    ("8", "PARTITION"),
    ("16", "PARTITION_CERT_ISSUED_BY_HSM"),
    ("32", "HSM_OWNER_CERT"),
    ("64", "HSM_CERT_ISSUED_BY_HO"),
];

static SUBJECT: Flag<u32> = Flag::required(
    "-s",
    "<cert-subject>",
    "Certificate Subject (-s) is missing ",
    &["Number of the certificate"],
    read::integer,
)
.choices(CERTIFICATES, |value, name| match value {
    "1" => format!("\n(ex: {name} - {value},"),
    "64" => format!("\n\t\t   {name} - {value})"),
    _ => format!("\n\t\t   {name} - {value},"),
})
.plain_if_missing()
.takes("{}, {}, {}, {} or {}; this cluster does not have {} and {}");

pub static COMMAND: Command = Command {
    names: &["getCert"],
    group: Group::Certificates,
    summary: &["Gets Partition Certificates stored on HSM"],
    purpose: &["Writes a certificate of the cluster's chain to a file."],
    flags: &[&FILE, &SUBJECT],
    required: &[&FILE, &SUBJECT],
    syntax: &["Syntax: getCert -f <cert-file> -s <cert-subject>"],
    gap: 1,
    column: 14,
    ending: Ending::EmptyLine,
    example: Example::new(&[LOGIN, "getCert -f partition.pem -s 8"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&FILE)?;
    let answer = context.begin().get_certificate(arguments.required(&SUBJECT)?);

    let mut status = answer.status;
    if let Some(certificate) = answer.value {
        match pem::write("CERTIFICATE", &certificate) {
            Ok(text) => output_file::write(&mut status, &file, Some(text), Readers::Unrestricted),
            Err(error) => output_file::fail(&mut status, &file, &std::io::Error::other(error)),
        }
    }
    context.end(&Reply::CertificateRead(status, file))
}
