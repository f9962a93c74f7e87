//! The `getCert`, `getCertReq` and `storeCert` commands.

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
) -> Outcome {
    let mut failure = None;
    let outcome = context.send_to_each_with(send, |context, number, der| {
        let path = Path::new(file.as_str());
        let written = pem::write(label, &der).map_err(std::io::Error::other);
        let written =
            written.and_then(|text| write_file(path, text.as_bytes(), Readers::Unrestricted));
        match written {
            Ok(()) => {
                let success = context.success(number);
                context.print(&success);
            }
            Err(error) => failure = Some(format!("{} can't be written: {error}", file.as_str())),
        }
    });
    let Some(reason) = failure else { return outcome };
    context.reject(&reason);
    Outcome::Ran(ReturnCode::WRITE_OUTPUT_FILE)
}

fn store(context: &mut Context<'_>, words: &[Word]) -> Outcome {
    let Ok(subject) = words[1].parse() else { return context.show_usage() };
    let content = match read_file(&words[0]) {
        Ok(content) => content,
        Err(reason) => return context.reject(&reason),
    };
    let text = utf8(&content);
    let certificate = match pem::read_certificate(&text) {
        Ok(certificate) => certificate,
        Err(error) => {
            let reason =
                typography::explain(&error, std::str::from_utf8(&text).unwrap_or_default());
            return context.reject(&format!("{}: {reason}", words[0].as_str()));
        }
    };
    let outcome = context.send_to_each(|request| request.store_certificate(subject, &certificate));
    // Storing the partition certificate (type 8) restarts the connection, which logs the user out.
    if subject == 8 && outcome.is_success() {
        let number = context.servers.selected.unwrap_or(0);
        // Ignore the result of logging out. The certificate is already stored, so the command has
        // succeeded either way.
        context.servers.list[number].session.begin_without_fault().log_out();
        let server_name = context.server_name(number);
        context.print(&format!("logging out\nE2E enabled on {server_name}\n"));
    }
    outcome
}
