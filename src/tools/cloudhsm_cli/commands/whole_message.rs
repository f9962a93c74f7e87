//! Options for Ed25519 and ML-DSA, which sign the whole message instead of a digest.

use super::prelude::*;
use super::signed_data::{InputData, SignatureRequest};
use kmu_client::MAX_SINGLE_PART;
use kmu_hsm::{MessageScheme, SignatureScheme};

/// The length of an external mu, in bytes.
const MU_LENGTH: usize = 64;

/// The options that select the key and the message for `crypto sign` and `crypto verify`. Used for
/// Ed25519 and ML-DSA, which sign the whole message instead of a digest.
#[derive(Args)]
pub struct WholeMessage {
    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select a matching key
    #[arg(long, required = true, num_args = 0.., value_name = "KEY_FILTER")]
    key_filter: Vec<String>,

    #[command(flatten)]
    data: InputData,
}

#[derive(Args, Default)]
pub struct ApprovalArgs {
    /// Filepath of signed quorum token file to approve operation
    #[arg(long)]
    approval: Option<PathBuf>,
}

/// The ML-DSA options. Both are required, even though SHAKE256 is the only hash function.
#[derive(Args)]
pub struct MlDsaOptions {
    /// Hash function
    #[arg(long, value_enum)]
    hash_function: Shake,

    /// The type of data passed in, either raw or external-mu
    #[arg(long, value_enum)]
    data_type: MlDsaData,
}

#[derive(Clone, Copy, ValueEnum)]
enum Shake {
    Shake256,
}

#[derive(Clone, Copy, ValueEnum)]
enum MlDsaData {
    Raw,
    ExternalMu,
}

impl MlDsaOptions {
    pub fn scheme(&self) -> MessageScheme {
        let Shake::Shake256 = self.hash_function;
        match self.data_type {
            MlDsaData::Raw => MessageScheme::MlDsa,
            MlDsaData::ExternalMu => MessageScheme::MlDsaMu,
        }
    }
}

impl WholeMessage {
    pub fn request(
        self,
        context: &Context<'_>,
        scheme: MessageScheme,
        ApprovalArgs { approval }: ApprovalArgs,
    ) -> Result<SignatureRequest, Failure> {
        let data = self.data.read(context)?;
        if scheme == MessageScheme::MlDsaMu && data.len() != MU_LENGTH {
            return Err(Failure::new(format!("An external mu has {MU_LENGTH} bytes.")));
        }
        if data.len() > MAX_SINGLE_PART {
            let alternative = match scheme {
                MessageScheme::MlDsa => "--data-type external-mu",
                _ => "ed25519ph",
            };
            return Err(Failure::new(format!(
                "The data has more than {MAX_SINGLE_PART} bytes. Use {alternative}."
            )));
        }

        let scheme = SignatureScheme::Message(scheme);
        Ok(SignatureRequest { key_filter: self.key_filter, scheme, data, approval })
    }
}
