//! Quorum token files. The tool writes a token, the approvers add signatures created with other
//! programs, and the signed file then authorizes an operation.

use std::path::Path;

use aws_lc_rs::digest::{SHA256, digest};
use base64ct::{Base64, Encoding};
use serde::{Deserialize, Serialize};

use super::context::Context;
use super::fault_names::APPROVAL;
use super::response::Failure;
use crate::tools::common::base64;
use kmu_cluster_setup::text::utf8;
use kmu_cluster_setup::typography;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::UserType;
use kmu_hsm::{Admitted, Answer, Approval, Status};

const VERSION: &str = "2.0";

const NO_SIGNATURES: &str = "No token signatures provided";

/// The contents of a quorum token file: a token and its approvers' signatures.
#[derive(Serialize, Deserialize)]
pub struct QuorumFile {
    version: String,
    /// The service that the token is for. Informational, because the token also encodes it.
    #[serde(default)]
    service: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    key_reference: Option<String>,
    approval_data: String,
    /// The SHA-256 of the approval data, which the approvers sign.
    token: String,
    signatures: Vec<ApproverSignature>,
}

#[derive(Serialize, Deserialize)]
struct ApproverSignature {
    username: String,
    /// The approver's role. If omitted, it is `crypto-user` when the token is for a key (that is,
    /// `QuorumFile::key_reference` is set), and `admin` otherwise.
    role: Option<String>,
    signature: String,
}

/// The contents of a registration token file. It holds challenges that a user signs to prove
/// possession of a private key.
#[derive(Serialize, Deserialize)]
pub struct RegistrationFile {
    version: String,
    tokens: Vec<RegistrationToken>,
    /// Unused, but the real tool writes it as an empty list.
    #[serde(default)]
    signatures: Vec<ApproverSignature>,
}

#[derive(Serialize, Deserialize)]
struct RegistrationToken {
    approval_data: String,
    unsigned: String,
    signed: String,
}

/// A challenge from a [`RegistrationFile`], and the user's signature of it.
pub struct SignedMessage {
    pub message: Vec<u8>,
    pub signature: Vec<u8>,
}

/// The decoded contents of a [`QuorumFile`].
struct ApprovedToken {
    token: Vec<u8>,
    approvals: Vec<Approval>,
}

impl QuorumFile {
    pub fn new(service: &str, key_reference: Option<String>, token: &[u8]) -> Self {
        Self {
            version: VERSION.to_owned(),
            service: service.to_owned(),
            key_reference,
            approval_data: Base64::encode_string(token),
            token: Base64::encode_string(digest(&SHA256, token).as_ref()),
            signatures: Vec::new(),
        }
    }

    fn decode(&self) -> Result<ApprovedToken, Failure> {
        let mut approvals = Vec::new();
        for approver in &self.signatures {
            let user_type = match approver.role.as_deref() {
                Some("crypto-user") => UserType::CryptoUser,
                Some("admin") => UserType::CryptoOfficer,
                Some(role) => return Err(Failure::new(format!("There is no role {role:?}."))),
                // Without a role, assume crypto users for a key's token, and admins for others.
                None if self.key_reference.is_some() => UserType::CryptoUser,
                None => UserType::CryptoOfficer,
            };
            let signature = decoded(&approver.signature)?;
            approvals.push(Approval { user_type, name: approver.username.clone(), signature });
        }
        Ok(ApprovedToken { token: decoded(&self.approval_data)?, approvals })
    }
}

impl RegistrationFile {
    /// Creates a file with one unsigned token per message.
    pub fn new(messages: &[Vec<u8>]) -> Self {
        let tokens = messages.iter().map(|message| RegistrationToken {
            approval_data: Base64::encode_string(message),
            unsigned: Base64::encode_string(digest(&SHA256, message).as_ref()),
            signed: String::new(),
        });
        Self { version: VERSION.to_owned(), tokens: tokens.collect(), signatures: Vec::new() }
    }

    pub fn signed(&self) -> Result<Vec<SignedMessage>, Failure> {
        let mut signed = Vec::new();
        for token in &self.tokens {
            let message = decoded(&token.approval_data)?;
            let signature = decoded(&token.signed)?;
            signed.push(SignedMessage { message, signature });
        }
        Ok(signed)
    }
}

fn decoded(text: &str) -> Result<Vec<u8>, Failure> {
    base64::decode(text).ok_or_else(|| Failure::new("The token file has invalid Base64."))
}

/// Parses the `content` of the token file at `path`.
pub fn parse_token<T: for<'a> Deserialize<'a>>(path: &Path, content: &[u8]) -> Result<T, Failure> {
    let text = utf8(content);
    serde_json::from_slice(&text).map_err(|error| {
        let reason = typography::explain(&error, &String::from_utf8_lossy(&text));
        Failure::new(format!("{} isn't a token: {reason}.", path.display()))
    })
}

impl Context<'_> {
    pub fn read_token<T: for<'a> Deserialize<'a>>(&self, path: &Path) -> Result<T, Failure> {
        parse_token(path, &self.read(path)?)
    }

    pub fn write_token(&self, path: &Path, token: &impl Serialize) -> Result<(), Failure> {
        // Serializing a token file can't fail.
        let text = serde_json::to_string_pretty(token).unwrap_or_default() + "\n";
        self.write(path, text.as_bytes())
    }

    /// Submits the approvals in `file`, if any, for the next key operation.
    pub fn approve(&mut self, file: Option<&Path>) -> Result<(), Failure> {
        let Some(file) = file else { return Ok(()) };
        let ApprovedToken { token, approvals } = self.read_approved_token(file)?;
        let mut request = self.connection.session().begin(APPROVAL);
        Ok(approve_once(&mut request, &token, &approvals).into_result()?)
    }

    /// Submits the approvals in `file`, if any, for the next admin operation. Unlike
    /// [`Context::approve`], this sends them to every node, because admin operations run on each
    /// node separately.
    pub fn approve_admins(&mut self, file: Option<&Path>) -> Result<(), Failure> {
        let Some(file) = file else { return Ok(()) };
        let ApprovedToken { token, approvals } = self.read_approved_token(file)?;
        self.connection.on_nodes(Some(APPROVAL), |node| approve_once(node, &token, &approvals))?;
        Ok(())
    }

    /// Reads the token and its approvals from a signed quorum file.
    fn read_approved_token(&self, file: &Path) -> Result<ApprovedToken, Failure> {
        // The user may have passed a registration token file by mistake. It has no approver
        // signatures, so report that rather than a parse error.
        let is_registration_file = self.read_token::<RegistrationFile>(file).is_ok();
        let token = match self.read_token::<QuorumFile>(file) {
            Ok(contents) => contents.decode()?,
            Err(_) if is_registration_file => return Err(Failure::new(NO_SIGNATURES)),
            Err(failure) => return Err(failure),
        };

        if token.approvals.is_empty() {
            return Err(Failure::new(NO_SIGNATURES));
        }
        Ok(token)
    }
}

/// Submits each approval, ignoring those that an earlier attempt already submitted.
fn approve_once(request: &mut Admitted<'_>, token: &[u8], approvals: &[Approval]) -> Answer<()> {
    let mut last_success = Answer { value: Some(()), status: Status::local(ReturnCode::SUCCESS) };
    for approval in approvals {
        let answer = request.approve_tokens(token, std::slice::from_ref(approval));
        if answer.status.code == ReturnCode::ALREADY_APPROVED {
            continue;
        }
        if !answer.status.code.is_success() {
            return answer;
        }
        last_success = answer;
    }
    last_success
}
