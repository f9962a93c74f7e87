//! Quorum token files. The tool writes a token, the approvers add signatures created with other
//! programs, and the signed file then authorizes an operation.

use std::path::Path;

use aws_lc_rs::digest::{SHA256, digest};
use base64ct::{Base64, Encoding};
use serde::{Deserialize, Serialize};

use super::context::Context;
use super::fault_names::APPROVAL;
use super::response::Failure;
use crate::tools::base64;
use kmu_cluster_setup::text::utf8;
use kmu_cluster_setup::typography;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::UserType;
use kmu_hsm::{Admitted, Answer, Approval, Status};

const VERSION: &str = "2.0";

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

pub type SignedMessage = (Vec<u8>, Vec<u8>);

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

    fn approvals(&self) -> Result<(Vec<u8>, Vec<Approval>), Failure> {
        let approval = |it: &ApproverSignature| {
            let user_type = match it.role.as_deref() {
                Some("crypto-user") => UserType::CryptoUser,
                Some("admin") => UserType::CryptoOfficer,
                None if self.key_reference.is_some() => UserType::CryptoUser,
                None => UserType::CryptoOfficer,
                Some(role) => return Err(Failure::new(format!("There is no role {role:?}."))),
            };
            let signature = decoded(&it.signature)?;
            Ok(Approval { user_type, name: it.username.clone(), signature })
        };
        let approvals = self.signatures.iter().map(approval).collect::<Result<_, _>>()?;
        Ok((decoded(&self.approval_data)?, approvals))
    }
}

impl RegistrationFile {
    /// Creates a file with one unsigned token per message.
    pub fn new(messages: &[Vec<u8>]) -> Self {
        let token = |message: &Vec<u8>| RegistrationToken {
            approval_data: Base64::encode_string(message),
            unsigned: Base64::encode_string(digest(&SHA256, message).as_ref()),
            signed: String::new(),
        };
        let tokens = messages.iter().map(token).collect();
        Self { version: VERSION.to_owned(), tokens, signatures: Vec::new() }
    }

    pub fn signed(&self) -> Result<Vec<SignedMessage>, Failure> {
        let signed =
            |it: &RegistrationToken| Ok((decoded(&it.approval_data)?, decoded(&it.signed)?));
        self.tokens.iter().map(signed).collect()
    }
}

fn decoded(text: &str) -> Result<Vec<u8>, Failure> {
    base64::decode(text).ok_or_else(|| Failure::new("The token file has invalid Base64."))
}

impl Context<'_> {
    pub fn read_token<T: for<'a> Deserialize<'a>>(&self, path: &Path) -> Result<T, Failure> {
        let text = utf8(&self.read(path)?);
        serde_json::from_slice(&text).map_err(|error| {
            let reason = typography::explain(&error, &String::from_utf8_lossy(&text));
            Failure::new(format!("{} isn't a token: {reason}.", path.display()))
        })
    }

    pub fn write_token(&self, path: &Path, token: &impl Serialize) -> Result<(), Failure> {
        // Serializing a token file can't fail.
        let text = serde_json::to_string_pretty(token).unwrap_or_default() + "\n";
        self.write(path, text.as_bytes())
    }

    /// Submits the approvals in `file`, if any, for the next key operation.
    pub fn approve(&mut self, file: Option<&Path>) -> Result<(), Failure> {
        let Some(file) = file else { return Ok(()) };
        let (token, approvals) = self.approvals(file)?;
        let mut request = self.connection.session().begin(APPROVAL);
        Ok(approve_once(&mut request, &token, &approvals).into_result()?)
    }

    /// Submits the approvals in `file`, if any, for the next admin operation. Unlike
    /// [`Context::approve`], this sends them to every node, because admin operations run on each
    /// node separately.
    pub fn approve_admins(&mut self, file: Option<&Path>) -> Result<(), Failure> {
        let Some(file) = file else { return Ok(()) };
        let (token, approvals) = self.approvals(file)?;
        let approve = |request: &mut Admitted<'_>| approve_once(request, &token, &approvals);
        self.connection.on_nodes(Some(APPROVAL), approve).map(|_| ())
    }

    /// Reads the token and its approvals from a signed quorum file.
    fn approvals(&self, file: &Path) -> Result<(Vec<u8>, Vec<Approval>), Failure> {
        // The user may have passed a registration token file by mistake. It has no approver
        // signatures, so fail with "No token signatures provided" rather than a parse error.
        let is_registration_file = self.read_token::<RegistrationFile>(file).is_ok();
        let (token, approvals) = match self.read_token::<QuorumFile>(file) {
            Err(_) if is_registration_file => (Vec::new(), Vec::new()),
            file => file?.approvals()?,
        };
        if approvals.is_empty() {
            return Err(Failure::new("No token signatures provided"));
        }
        Ok((token, approvals))
    }
}

/// Submits each approval, ignoring those that an earlier attempt already submitted.
fn approve_once(request: &mut Admitted<'_>, token: &[u8], approvals: &[Approval]) -> Answer<()> {
    let mut last = Answer { value: Some(()), status: Status::local(ReturnCode::SUCCESS) };
    for approval in approvals.chunks(1) {
        let answer = request.approve_tokens(token, approval);
        if answer.status.code == ReturnCode::ALREADY_APPROVED {
            continue;
        }
        if !answer.status.code.is_success() {
            return answer;
        }
        last = answer;
    }
    last
}
