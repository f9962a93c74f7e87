//! Two-factor authentication. The tool writes digests to a file, and the user adds signatures.

use std::io;
use std::path::Path;

use base64ct::{Base64, Encoding};
use serde_json::{Value, json};

use super::context::Context;
use super::read_file::read_bytes;
use super::servers::Servers;
use crate::files::write_file::{Readers, write_file};
use crate::recording::prompt;
use crate::shell::input::secrets::recorded_answer;
use crate::shell::input::words::Word;
use crate::shell::output::messages::warn_of_replay;
use crate::tools::common::base64;
use crate::tools::common::question::Question;
use kmu_cluster_setup::text::utf8;
use kmu_cluster_setup::typography;
use kmu_hsm::QuorumKey;
use kmu_hsm::crypto::pem;

/// The prompt for the path of the signed file. The typos `ofauthentication` and `keyinto` are
/// copied from the real tool.
const SIGNED_FILE_PROMPT: &str = "Generate Base64-encoded signatures for SHA256 digests in the \
    authentication datafile. To generate the signatures, use the RSA private key, which is the \
    second factor ofauthentication for this user. Paste the signatures and the corresponding \
    public keyinto the authentication data file and provide the file path below.\n\
    Leave this field blank to use the path initially provided.\n";

/// A challenge signed with the user's 2FA key.
pub struct SignedChallenge {
    /// The challenge. The user is given only its digest.
    pub message: [u8; 32],
    pub signature: Vec<u8>,
    public_key: String,
}

/// Why a signed file can't be used. It doesn't hold the file's name, which may have to be masked.
enum FormError {
    Unreadable(io::Error),
    Invalid(String),
}

/// Asks the user to sign a 2FA challenge. Writes the challenge's digest to `file`, once for each
/// listed server, then prompts for the signed file. Returns the first signature in that file
/// without verifying it, or `None` after rejecting the command.
pub fn sign(context: &mut Context<'_>, file: &Word) -> Option<SignedChallenge> {
    if context.console.recorder().is_some() {
        warn_of_replay(&"-2fa requires an external program to sign while the command runs");
    }

    let (message, digest) = context.servers.list[0].session.challenge();
    let form = unsigned_form(context.servers, &digest);
    if let Err(error) = write_file(Path::new(file.as_str()), form.as_bytes(), Readers::Unrestricted)
    {
        context.reject(&format!("{} can't be written: {error}", file.as_str()));
        return None;
    }
    context.print(&format!("Authentication data written to: \"{}\"\n", file.as_str()));

    let answer = context.ask(&format!("{SIGNED_FILE_PROMPT}{}", Question::SignedFile.prompt()));
    // In a script that doesn't answer this question, the answer is the next command.
    let (signed_file, masked_name) = if answer.trim().is_empty() {
        (file, file.as_str())
    } else {
        (&answer, recorded_answer(&answer))
    };
    match read(signed_file, message) {
        Ok(challenge) => Some(challenge),
        Err(error) => {
            context.reject_with_secret(&error.describe(signed_file), &error.describe(masked_name));
            if is_command(&answer, context) {
                Question::SignedFile
                    .report_lost_command(&answer, context.nearest_name, context.console);
            }
            None
        }
    }
}

/// Whether the `answer` is a command, rather than the name of a file that may be missing.
fn is_command(answer: &str, context: &Context<'_>) -> bool {
    let line = prompt::after_mgmt_util(answer).unwrap_or(answer);
    let Some(name) = line.split_whitespace().next() else { return false };
    let is_file = Path::new(answer).exists() || name.contains(['.', '/']);
    !is_file && (context.nearest_name)(name).is_some()
}

/// Builds the JSON document in which the user fills in the signatures and the public key.
fn unsigned_form(servers: &Servers, digest: &[u8]) -> String {
    let digest = Base64::encode_string(digest);
    let data: Value = servers
        .list
        .iter()
        .filter(|server| server.is_listed)
        .map(|server| json!({"HsmId": server.hsm_id(), "Digest": digest, "Signature": ""}))
        .collect();

    let form = json!({"Version": "1.0", "PublicKey": "", "Data": data});
    format!("{form:#}\n")
}

/// Reads the public key and the first signature from a completed form.
fn read(file: &Word, message: [u8; 32]) -> Result<SignedChallenge, FormError> {
    let text = utf8(&read_bytes(file).map_err(FormError::Unreadable)?);
    let content: Value = serde_json::from_slice(&text).map_err(|error| {
        FormError::Invalid(typography::explain(&error, &String::from_utf8_lossy(&text)))
    })?;

    let signature = content["Data"][0]["Signature"].as_str().unwrap_or_default();
    let signature = base64::decode(signature)
        .filter(|signature| !signature.is_empty())
        .ok_or_else(|| FormError::Invalid(String::from("\"Signature\" isn't valid Base64")))?;
    let public_key = content["PublicKey"].as_str().unwrap_or_default().to_owned();
    Ok(SignedChallenge { message, signature, public_key })
}

impl FormError {
    fn describe(&self, name: &str) -> String {
        match self {
            // Recordings expect the name twice.
            Self::Unreadable(error) => format!("{name}: {name}: {error}"),
            Self::Invalid(reason) => format!("{name}: {reason}"),
        }
    }
}

impl SignedChallenge {
    /// Verifies the signature and returns the public key.
    pub fn verified_key(self) -> Result<QuorumKey, String> {
        let key = pem::read_public_key(self.public_key.as_bytes())
            .map_err(|error| format!("\"PublicKey\": {error}"))?;
        let key = QuorumKey::new(&key).map_err(|error| format!("\"PublicKey\": {error}"))?;

        if !key.verifies(&self.message, &self.signature) {
            return Err(String::from(
                "\"Signature\" doesn't belong to \"Digest\" and \"PublicKey\"",
            ));
        }
        Ok(key)
    }
}
