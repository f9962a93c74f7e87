//! `user change-mfa` registers or removes the key with which a user signs each login.

use std::path::Path;

use super::prelude::*;
use super::{NamedUser, Role};
use kmu_hsm::QuorumKey;
use kmu_hsm::user::LoginType;

#[derive(Subcommand)]
pub enum ChangeMfa {
    /// Register or Deregister a public key using token-sign mfa strategy
    TokenSign(TokenSignArgs),
}

#[derive(Args)]
pub struct TokenSignArgs {
    /// Username of the user that will be modified
    #[arg(long)]
    username: String,

    /// Role the user has in the cluster
    #[arg(long, value_enum)]
    role: Role,

    /// Optional: Plaintext user's password. If you do not include this argument you will be prompted for it
    #[arg(long)]
    change_password: Option<String>,

    /// Filepath where the unsigned token file will be written. Required for registering MFA
    #[arg(long, required_unless_present = "deregister", conflicts_with = "deregister")]
    token: Option<PathBuf>,

    /// Filepath of signed quorum token file to approve operation
    #[arg(long)]
    approval: Option<PathBuf>,

    /// Deregister the MFA public key, if present
    #[arg(long)]
    deregister: bool,

    /// Change the Quorum public key along with the MFA key
    #[arg(long)]
    change_quorum: bool,
}

impl TokenSignArgs {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let role = self.role.login_type();
        let password = context.new_password(self.change_password.clone())?;
        let key = match &self.token {
            Some(token) => {
                self.check_quorum_key(context)?;
                Some(ask_for_proven_key(context, token)?)
            }
            None => None,
        };
        context.approve_admins(self.approval.as_deref())?;

        let credentials = context.connection.session().new_credentials(&password, key);
        let credentials = credentials.into_result()?;
        context.connection.on_each_node(Operation::Set, |request| {
            request.change_password(role, &self.username, &credentials)
        })?;
        success(NamedUser::new(&self.username, self.role))
    }

    /// Requires `--change-quorum` if the user has a quorum key but no MFA yet. MFA and quorum
    /// approvals share one key, so registering would replace it.
    fn check_quorum_key(&self, context: &mut Context<'_>) -> Result<(), Failure> {
        if self.change_quorum {
            return Ok(());
        }

        let users = context.users()?;
        let would_lose_key = users
            .iter()
            .filter(|user| user.name.eq_ignore_ascii_case(&self.username))
            .filter(|user| LoginType::of(user.user_type) == self.role.login_type())
            .any(|user| user.has_quorum_key && !user.has_second_factor);
        if would_lose_key {
            return Err(Failure::new(
                "This user has a key for quorum authentication, and one key serves both purposes. \
                 Use --change-quorum to replace it.",
            ));
        }
        Ok(())
    }
}

/// Has the user sign the tokens in `token_file`, asks for the public key, and checks the signatures
/// against it.
fn ask_for_proven_key(context: &mut Context<'_>, token_file: &Path) -> Result<QuorumKey, Failure> {
    let signed = context.signed_tokens(token_file)?;
    let (path, pem) = context.ask_for_file("Enter public key PEM file path:", Path::new(""))?;
    let key = QuorumKey::new(&context.parse_public_key(&path, &pem)?)
        .map_err(|_| Failure::new("A second factor needs an RSA public key of 2048 bits."))?;

    if !signed.iter().all(|token| key.verifies(&token.message, &token.signature)) {
        return Err(Failure::new("The tokens are not signed with the private key of the pair."));
    }
    Ok(key)
}
