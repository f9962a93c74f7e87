//! The `key generate-file` command.

use crate::tools::cloudhsm_cli::commands::prelude::*;
use kmu_hsm::Status;
use kmu_hsm::crypto::{curve, fake_pem, pem};
use kmu_hsm::key::{Class, Key, KeyType};
use kmu_hsm::return_code::ReturnCode;

#[derive(Args)]
pub struct GenerateFile {
    /// Encoding format for the key file
    #[arg(long, value_enum)]
    encoding: FileEncoding,

    /// Filepath where the key file will be written
    #[arg(long)]
    path: PathBuf,

    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select a matching key for file generation
    #[arg(long, required = true, num_args = 0.., value_name = "FILTER")]
    filter: Vec<String>,
}

#[derive(Clone, Copy, ValueEnum)]
enum FileEncoding {
    /// PEM formatted key reference (supports private keys)
    ReferencePem,
    /// PEM format (supports public keys)
    Pem,
}

impl GenerateFile {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        if context.is_admin() {
            return Err(Status::local(ReturnCode::INVALID_USER_TYPE).into());
        }

        let key = context.select(&self.filter)?;
        let text = match self.encoding {
            FileEncoding::ReferencePem => reference_pem(&key)?,
            FileEncoding::Pem if key.class == Class::Public => {
                let der =
                    context.begin(Operation::Use).export_public_key(key.handle).into_result()?;
                pem::write_public_key(&der).map_err(|error| Failure::new(error.to_string()))?
            }
            FileEncoding::Pem => {
                let reason = "Only public keys can be written with --encoding pem.";
                return Err(Failure::new(reason));
            }
        };

        context.write(&self.path, text.as_bytes())?;
        done("Successfully generated key file")
    }
}

/// Builds a fake PEM private key that contains the key reference instead of the secret.
fn reference_pem(key: &Key) -> Result<String, Failure> {
    let unsupported = "--encoding reference-pem needs a private RSA or EC key. Keys for Ed25519 \
                       and ML-DSA have none in kmu.";
    if key.class != Class::Private {
        return Err(Failure::new(unsupported));
    }

    let text = match key.key_type {
        KeyType::Rsa => fake_pem::rsa(&key.modulus, &key.public_exponent, key.handle.0),
        // An EC key keeps its curve's NID in `modulus_bits`, and its point in `modulus`.
        KeyType::Ec => match curve::by_nid(key.modulus_bits) {
            Some(curve) if !curve.is_edwards() => fake_pem::ec(curve, &key.modulus, key.handle.0),
            _ => return Err(Failure::new(unsupported)),
        },
        _ => return Err(Failure::new(unsupported)),
    };
    text.map_err(|error| Failure::new(error.to_string()))
}
