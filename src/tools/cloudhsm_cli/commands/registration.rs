//! `user change-quorum` registers the public key with which a user approves operations.

use super::prelude::*;
use super::{NamedUser, Role};
use crate::tools::cloudhsm_cli::quorum_file::RegistrationFile;
use kmu_hsm::quorum_key::QuorumKey;

#[derive(Subcommand)]
pub enum Registration {
    /// Manage token-sign quorum strategy of a user
    #[command(subcommand)]
    TokenSign(Register),
}

#[derive(Subcommand)]
pub enum Register {
    /// Register a user for token-sign quorum authentication with a public key
    Register {
        /// Filepath to public key PEM file
        #[arg(long)]
        public_key: PathBuf,
        /// Filepath with token signed by user private key
        #[arg(long)]
        signed_token: PathBuf,
    },
}

impl Registration {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let Self::TokenSign(Register::Register { public_key, signed_token }) = self;
        let key = context.read_public_key(&public_key)?;
        let key = QuorumKey::new(&key).map_err(|_| {
            Failure::new("Quorum authentication needs an RSA public key of 2048 bits.")
        })?;

        let signed = context.read_token::<RegistrationFile>(&signed_token)?.signed()?;
        let all_verify = signed.iter().all(|token| key.verifies(&token.message, &token.signature));
        if signed.is_empty() || !all_verify {
            return Err(Failure::new("The token is not signed with the private key of the pair."));
        }

        context.begin(Operation::Set).register_own_key(&key).into_result()?;

        let role = if context.is_admin() { Role::Admin } else { Role::CryptoUser };
        success(NamedUser::new(&context.user_name(), role))
    }
}
