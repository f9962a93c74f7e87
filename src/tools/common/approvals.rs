//! Loads the token and signature files that are listed in an `approveToken` template, the text file
//! that describes a quorum approval.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use super::approval_file::{ApprovalTemplate, ApproverEntry, MAX_APPROVALS};
use kmu_cluster_setup::own;
use kmu_cluster_setup::read_whole::{read_text, read_whole};
use kmu_hsm::Approval;
use kmu_hsm::quorum_key::APPROVAL_LENGTH;
use kmu_hsm::token::TOKEN_LENGTH;
use kmu_hsm::user::UserType;

/// The most tokens that can be approved at once.
const MAX_TOKENS: usize = 32;

/// The maximum size in bytes of a token or signature file, well above any real one.
const MAX_FILE_LENGTH: u64 = 1 << 20;

/// Maps the template's `Approver Type` numbers to user types.
const APPROVER_TYPES: [(u32, UserType); 2] =
    [(1, UserType::CryptoUser), (2, UserType::CryptoOfficer)];

/// An error in a template or in a file that it references.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ApprovalError {
    /// The template can't be read. Holds its path and the cause.
    #[error("Failed to open file: {}", .0.display())]
    TemplateNotOpened(PathBuf, String),
    /// The template isn't valid text. Holds its path and the cause.
    #[error("{}: {}", .0.display(), .1)]
    NotText(PathBuf, String),
    /// A file that the template references can't be read. Holds its path and the cause.
    #[error("failed to open {}", .0.display())]
    NotOpened(PathBuf, String),
    /// The token couldn't be read because its file is the wrong size.
    #[error("failed to read token from {}", .0.display())]
    TokenNotRead(PathBuf),
    /// The file named by `Multi Token File Path` is empty or doesn't hold a whole number of tokens.
    /// Holds its size in bytes.
    #[error("approveToken(): Invalid Token Size: {0}")]
    TokenSize(usize),
    /// `Number of Approvals` exceeds `MAX_APPROVALS`.
    #[error(" number of approvals in the file is more than {MAX_APPROVALS}")]
    TooManyApprovals,
    /// The multi-token file holds more than `MAX_TOKENS` tokens.
    #[error(" number of tokens in the file is more than {MAX_TOKENS}")]
    TooManyTokens,
    /// The template lists fewer approvals than its header declares.
    #[error("Failed to read Approver Details\nCould only read {found}/{expected} approvers info")]
    TooFewApprovers {
        /// The number of complete approver entries in the template.
        found: usize,
        /// The number that the template declares in its `Number of Approvals` field.
        expected: usize,
    },
    /// The approver type is invalid. Holds the type number and the approver's name.
    #[error("Invalid User Type {0} for {1}")]
    UserType(u32, String),
    /// An approver's signature couldn't be read because its file is the wrong size.
    #[error("failed to read approval from {}", .0.display())]
    ApprovalNotRead(PathBuf),
}

impl ApprovalError {
    /// Returns the underlying cause, which the real tool's message omits.
    pub fn detail(&self) -> Option<String> {
        match self {
            Self::NotOpened(file, _) if file.as_os_str().is_empty() => Some(String::from(
                "a file name is missing from the template; check Token File Path and Approval File",
            )),
            Self::TemplateNotOpened(file, reason) | Self::NotOpened(file, reason) => {
                Some(format!("{}: {reason}", file.display()))
            }
            _ => None,
        }
    }
}

/// The tokens and their approvals, to be sent to the HSM.
pub struct Approvals {
    /// The concatenated tokens that the approvers signed.
    pub tokens: Vec<u8>,
    pub approvals: Vec<Approval>,
}

impl Approvals {
    /// Reads the files that `template` references.
    pub fn load(template: &ApprovalTemplate) -> Result<Self, ApprovalError> {
        Ok(Self { tokens: load_tokens(template)?, approvals: load_approvals(template)? })
    }
}

/// Returns the paths of the token and signature files listed in `template`. If the template can't
/// be read, returns an empty list and leaves it to `approveToken` to report the error.
pub fn files_in(template: &Path) -> Vec<PathBuf> {
    let Ok(template) = read_template(template) else { return Vec::new() };
    let approvals = template.approvals.into_iter().map(|approval| approval.file);
    [template.token_file, template.multi_token_file].into_iter().chain(approvals).collect()
}

pub fn read_template(file: &Path) -> Result<ApprovalTemplate, ApprovalError> {
    let text = read_text(file).map_err(|error| match error.kind() {
        ErrorKind::InvalidData => ApprovalError::NotText(file.to_owned(), error.to_string()),
        _ => ApprovalError::TemplateNotOpened(file.to_owned(), error.to_string()),
    })?;
    Ok(ApprovalTemplate::parse(&text))
}

/// Reads the signed tokens from the token file or the multi-token file. If both are set, the token
/// file is used unless the multi-token file holds several tokens.
fn load_tokens(template: &ApprovalTemplate) -> Result<Vec<u8>, ApprovalError> {
    let single_token = load_single_token(&template.token_file)?;
    let has_multi_file = !template.multi_token_file.as_os_str().is_empty();
    // The multi-token file must be valid if it is set, even if the single token is used in the end.
    let token_bytes = match &single_token {
        Some(token) if !has_multi_file => token.clone(),
        _ => read_file(&template.multi_token_file)?,
    };

    if token_bytes.is_empty() || !token_bytes.len().is_multiple_of(TOKEN_LENGTH) {
        return Err(ApprovalError::TokenSize(token_bytes.len()));
    }
    if template.declared_approval_count > MAX_APPROVALS {
        return Err(ApprovalError::TooManyApprovals);
    }

    let token_count = token_bytes.len() / TOKEN_LENGTH;
    match token_count {
        1 => Ok(single_token.unwrap_or(token_bytes)),
        2..=MAX_TOKENS => Ok(token_bytes),
        _ => Err(ApprovalError::TooManyTokens),
    }
}

/// Reads the token in `file`. Returns `None` if the template leaves that path empty.
fn load_single_token(file: &Path) -> Result<Option<Vec<u8>>, ApprovalError> {
    if file.as_os_str().is_empty() {
        return Ok(None);
    }

    let token = read_file(file)?;
    if token.len() != TOKEN_LENGTH {
        return Err(ApprovalError::TokenNotRead(file.to_owned()));
    }
    Ok(Some(token))
}

fn load_approvals(template: &ApprovalTemplate) -> Result<Vec<Approval>, ApprovalError> {
    let approvals = template.approvals.iter().map(load_approval).collect::<Result<Vec<_>, _>>()?;
    if approvals.len() < template.declared_approval_count {
        return Err(ApprovalError::TooFewApprovers {
            found: approvals.len(),
            expected: template.declared_approval_count,
        });
    }
    Ok(approvals)
}

fn load_approval(approval: &ApproverEntry) -> Result<Approval, ApprovalError> {
    let ApproverEntry { user_type: type_number, name, file } = approval;
    let Some(&(_, user_type)) = APPROVER_TYPES.iter().find(|(number, _)| number == type_number)
    else {
        return Err(ApprovalError::UserType(*type_number, name.clone()));
    };

    let signature = read_file(file)?;
    if signature.len() != APPROVAL_LENGTH {
        return Err(ApprovalError::ApprovalNotRead(file.clone()));
    }
    Ok(Approval { user_type, name: name.clone(), signature })
}

fn read_file(file: &Path) -> Result<Vec<u8>, ApprovalError> {
    match own::open(file).and_then(|opened| read_whole(opened, MAX_FILE_LENGTH)) {
        Ok(content) => Ok(content.to_vec()),
        Err(error) => Err(ApprovalError::NotOpened(file.to_owned(), error.to_string())),
    }
}
