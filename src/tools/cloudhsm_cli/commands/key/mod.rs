//! The `key` subcommands.

mod change;
mod delete;
mod generate_file;
mod generate_pair;
mod generate_symmetric;
mod import;
mod list;
mod mechanism;
mod share;
mod unwrap;
mod wrap;

use super::prelude::*;
use super::replicate::ReplicateKey;
use crate::tools::cloudhsm_cli::new_key::{FixedAttributes, template};
use crate::tools::common::key_table::Storage;
use kmu_hsm::KeyTemplate;
use kmu_hsm::key::{Class, KeyType};

#[derive(Subcommand)]
pub enum KeyCommand {
    /// Delete a key in the HSM cluster
    Delete(delete::Delete),
    /// Generate a key file. This command does not export private or secret keys
    GenerateFile(generate_file::GenerateFile),
    /// Generate an asymmetric key pair
    #[command(subcommand)]
    GenerateAsymmetricPair(generate_pair::GeneratePair),
    /// Generate a symmetric key
    #[command(subcommand)]
    GenerateSymmetric(generate_symmetric::GenerateSymmetric),
    /// Import a key
    #[command(subcommand)]
    Import(import::Import),
    /// List keys the current user owns, shared and public keys in the HSM cluster
    List(list::ListKeys),
    /// Replicate a key from a source to a destination cluster
    Replicate(ReplicateKey),
    /// Set an attribute for a key in the HSM cluster
    SetAttribute(change::SetAttribute),
    /// Share a key in the HSM cluster with another user
    Share(share::Share),
    /// Unshare a key in the HSM cluster with another user
    Unshare(share::Share),
    /// Unwrap a key
    #[command(subcommand)]
    Unwrap(unwrap::Unwrap),
    /// Wrap a key
    #[command(subcommand)]
    Wrap(wrap::Wrap),
}

impl KeyCommand {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        match self {
            Self::Delete(command) => command.run(context),
            Self::GenerateFile(command) => command.run(context),
            Self::GenerateAsymmetricPair(command) => command.run(context),
            Self::GenerateSymmetric(command) => command.run(context),
            Self::Import(command) => command.run(context),
            Self::List(command) => command.run(context),
            Self::Replicate(command) => command.run(context),
            Self::SetAttribute(command) => command.run(context),
            Self::Share(command) => command.share(context),
            Self::Unshare(command) => command.unshare(context),
            Self::Unwrap(command) => command.run(context),
            Self::Wrap(command) => command.run(context),
        }
    }
}

/// The options that select a key and supply quorum approval for the operation on it.
#[derive(Args)]
pub struct Selection {
    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select a matching key
    #[arg(long, required = true, num_args = 0.., value_name = "FILTER")]
    filter: Vec<String>,

    /// Filepath of signed quorum token file to approve operation
    #[arg(long)]
    approval: Option<PathBuf>,
}

/// The options that describe the key created by `key generate-symmetric` or `key unwrap`, in the
/// order of the real tool's help. With `key unwrap`, it may be a private key rather than a secret
/// key.
#[derive(Args)]
pub struct NewSecretKey {
    /// Label for the key
    #[arg(long)]
    label: String,

    /// Creates a session key that exists only in the current session. The key cannot be recovered after the session ends
    #[arg(long)]
    session: bool,

    /// Space separated list of key attributes to set for the new key in the form of KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE
    #[arg(long, num_args = 0.., value_name = "KEY_ATTRIBUTES", display_order = 10)]
    attributes: Vec<String>,

    /// Space separated list of Crypto User usernames to share the key with
    #[arg(long, num_args = 0.., value_name = "SHARE_CRYPTO_USERS", display_order = 11)]
    share_crypto_users: Vec<String>,

    /// The quorum value for key management operations
    #[arg(long, requires = "use_key_quorum_value", display_order = 12)]
    manage_key_quorum_value: Option<u8>,

    /// The quorum value for key usage operations
    #[arg(long, requires = "manage_key_quorum_value", display_order = 13)]
    use_key_quorum_value: Option<u8>,
}

/// Sets a new key's quorum values for key management and key usage.
fn require_approvals(
    template: &mut KeyTemplate,
    manage_value: Option<u8>,
    use_value: Option<u8>,
) -> Result<(), Failure> {
    if matches!(manage_value, Some(0 | 1)) || matches!(use_value, Some(0 | 1)) {
        return Err(Failure::new(
            "The manage key and use key quorum values must be set to a value greater than 1",
        ));
    }

    template.manage_m_value = manage_value.unwrap_or_default();
    template.m_value = use_value.unwrap_or_default();
    Ok(())
}

impl NewSecretKey {
    fn template(
        &self,
        context: &mut Context<'_>,
        class: Class,
        key_type: KeyType,
    ) -> Result<KeyTemplate, Failure> {
        let fixed = FixedAttributes { class, type_number: key_type.number(), token: !self.session };
        let mut template = template(fixed, &self.label, &self.attributes)?;
        context.check_availability(Storage::session_if(self.session))?;

        template.shared_with = context.user_ids(&self.share_crypto_users)?;
        require_approvals(&mut template, self.manage_key_quorum_value, self.use_key_quorum_value)?;
        Ok(template)
    }
}
