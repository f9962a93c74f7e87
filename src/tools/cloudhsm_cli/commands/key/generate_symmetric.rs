//! The `key generate-symmetric` command.

use super::NewSecretKey;
use super::share::note_shared_users;
use crate::tools::cloudhsm_cli::commands::prelude::*;
use kmu_hsm::key::{Class, KeyType};

#[derive(Subcommand)]
pub enum GenerateSymmetric {
    /// Generate an AES key
    Aes(GenerateKey),
    /// Generate a Generic Secret key
    GenericSecret(GenerateKey),
}

#[derive(Args)]
pub struct GenerateKey {
    #[command(flatten)]
    key: NewSecretKey,

    /// Key length in bytes
    #[arg(long, display_order = 5)]
    key_length_bytes: u32,
}

impl GenerateSymmetric {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let (key_type, GenerateKey { key, key_length_bytes }) = match self {
            Self::Aes(command) => (KeyType::Aes, command),
            Self::GenericSecret(command) => (KeyType::GenericSecret, command),
        };
        let length = context.connection.client.generated_length(key_type, key_length_bytes)?;
        let template = key.template(context, Class::Secret, key_type)?;

        let mut request = context.begin(Operation::Create);
        let handle = request.generate_key(key_type, length, &template).into_result()?;
        note_shared_users(context, template.shared_with.len());
        success(context.describe_one(handle)?)
    }
}
