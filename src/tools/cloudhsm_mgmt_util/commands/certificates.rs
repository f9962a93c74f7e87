//! The `getCert`, `getCertReq` and `storeCert` commands.

use std::io;
use std::path::Path;

use super::prelude::*;
use crate::files::write_file::{Readers, write_file};
use crate::tools::cloudhsm_mgmt_util::read_file::read_file;
use kmu_cluster_setup::text::utf8;
use kmu_cluster_setup::typography;
use kmu_hsm::Answer;
use kmu_hsm::crypto::pem;

const CERTIFICATE: Parameter = Parameter::new("file", ValueKind::InputFile);
const SUBJECT: Parameter =
    Parameter::new("type", ValueKind::OneOf(&[1, 2, 4, 8, 16], "1, 2, 4, 8 or 16"))
        .shown_as("type: 1, 2, 4, 8 or 16");
const STORED_SUBJECT: Parameter =
    Parameter::new("type", ValueKind::OneOf(&[4, 8], "4 or 8")).shown_as("type: 4 or 8");

pub static GET: Command = Command {
    mode: CommandMode::Server,
    ..Command::new("getCert", &[FILE, SUBJECT], |context, words| {
        let Ok(subject) = words[1].parse() else { return context.show_usage() };
        write(context, "CERTIFICATE", &words[0], |request| request.get_certificate(subject))
    })
};

pub static REQUEST: Command = Command {
    mode: CommandMode::Server,
    ..Command::new("getCertReq", &[FILE], |context, words| {
        let send = |request: &mut kmu_hsm::Admitted<'_>| request.certificate_request();
        write(context, "CERTIFICATE REQUEST", &words[0], send)
    })
};

/// `storeCert`. For fault injection it counts as a `read` operation, the default for requests
/// without a group of their own. Changing that would affect which commands users' existing faults
/// match.
pub static STORE: Command = Command {
    mode: CommandMode::Server,
    ..Command::new("storeCert", &[CERTIFICATE, STORED_SUBJECT], store)
};

/// Sends a request and writes the DER response to `file` as PEM.
fn write(
    context: &mut Context<'_>,
    label: &'static str,
    file: &Word,
    send: impl FnMut(&mut kmu_hsm::Admitted<'_>) -> Answer<Vec<u8>>,
) -> LineOutcome {
    let mut write_error = None;
    let outcome = context.send_to_each_with(send, |context, server, der| {
        match write_pem(Path::new(file.as_str()), label, &der) {
            Ok(()) => context.print(&context.success(server)),
            Err(error) => {
                write_error = Some(format!("{} can't be written: {error}", file.as_str()))
            }
        }
    });

    let Some(reason) = write_error else { return outcome };
    context.reject(&reason);
    LineOutcome::Ran(ReturnCode::WRITE_OUTPUT_FILE)
}

fn write_pem(path: &Path, label: &'static str, der: &[u8]) -> io::Result<()> {
    let text = pem::write(label, der).map_err(io::Error::other)?;
    write_file(path, text.as_bytes(), Readers::Unrestricted)
}

/// Reads a PEM certificate, and returns it as DER.
fn read_certificate(file: &Word) -> Result<Vec<u8>, String> {
    let text = utf8(&read_file(file)?);
    pem::read_certificate(&text).map_err(|error| {
        let reason = typography::explain(&error, std::str::from_utf8(&text).unwrap_or_default());
        format!("{}: {reason}", file.as_str())
    })
}

/// Runs `storeCert <file> <type>`.
fn store(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    const PARTITION_CERTIFICATE: u32 = 8;

    let [file, subject] = words else { return context.show_usage() };
    let Ok(subject) = subject.parse() else { return context.show_usage() };
    let certificate = match read_certificate(file) {
        Ok(certificate) => certificate,
        Err(reason) => return context.reject(&reason),
    };

    let outcome = context.send_to_each(|request| request.store_certificate(subject, &certificate));

    if subject == PARTITION_CERTIFICATE && outcome.is_success() {
        restart_connection(context);
    }
    outcome
}

/// Logs out of the selected server, and reports the new encrypted connection.
fn restart_connection(context: &mut Context<'_>) {
    // The command runs only in server mode, so a server is selected.
    let number = context.servers.selected.unwrap_or(0);
    // Ignore the result of logging out. The certificate is already stored, so the command has
    // succeeded either way.
    context.servers.list[number].session.begin_without_fault().log_out();
    let server_name = context.server_name(number);
    context.print(&format!("logging out\nE2E enabled on {server_name}\n"));
}
