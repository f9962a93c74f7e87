//! The `crypto sign` and `crypto verify` commands.

use super::hash_function::{HashFunction, Mgf};
use super::prelude::*;
use super::signed_data::{InputData, SignatureArgs, SignatureRequest};
use super::whole_message::{ApprovalArgs, MlDsaOptions, WholeMessage};
use crate::hexadecimal;
use kmu_hsm::crypto::signed_hash::HashScheme;
use kmu_hsm::{MessageScheme, SignatureScheme};

#[derive(Subcommand)]
pub enum CryptoCommand {
    /// Perform a signature operation
    #[command(subcommand)]
    Sign(SignCommand),
    /// Perform a verify operation
    #[command(subcommand)]
    Verify(VerifyCommand),
}

#[derive(Subcommand)]
pub enum SignCommand {
    /// Sign with the ECDSA mechanism
    Ecdsa(SignArgs),
    /// Sign with the Ed25519 mechanism
    Ed25519 {
        #[command(flatten)]
        message: WholeMessage,
        #[command(flatten)]
        approval: ApprovalArgs,
    },
    /// Sign with the Ed25519ph mechanism
    Ed25519ph(SignArgs),
    /// Sign with the ML-DSA mechanism
    MlDsa {
        #[command(flatten)]
        message: WholeMessage,
        #[command(flatten)]
        options: MlDsaOptions,
        #[command(flatten)]
        approval: ApprovalArgs,
    },
    /// Sign with the RSA-PKCS mechanism
    RsaPkcs(SignArgs),
    /// Sign with the RSA-PKCS-PSS mechanism
    RsaPkcsPss {
        #[command(flatten)]
        message: SignArgs,
        #[command(flatten)]
        pss: PssArgs,
    },
}

#[derive(Subcommand)]
pub enum VerifyCommand {
    /// Verify with the ECDSA mechanism
    Ecdsa(VerifyArgs),
    /// Verify with the Ed25519 mechanism
    Ed25519 {
        #[command(flatten)]
        message: WholeMessage,
        #[command(flatten)]
        signature: SignatureArgs,
    },
    /// Verify with the Ed25519ph mechanism
    Ed25519ph(VerifyArgs),
    /// Verify with the ML-DSA mechanism
    MlDsa {
        #[command(flatten)]
        message: WholeMessage,
        #[command(flatten)]
        options: MlDsaOptions,
        #[command(flatten)]
        signature: SignatureArgs,
    },
    /// Verify with the RSA-PKCS mechanism
    RsaPkcs(VerifyArgs),
    /// Verify with the RSA-PKCS-PSS mechanism
    RsaPkcsPss {
        #[command(flatten)]
        signed: VerifyArgs,
        #[command(flatten)]
        pss: PssArgs,
    },
}

/// The options for signing a digest, or data that is hashed first. Verification reuses them.
#[derive(Args)]
pub struct SignArgs {
    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select a matching key
    #[arg(long, required = true, num_args = 0.., value_name = "KEY_FILTER")]
    key_filter: Vec<String>,

    /// Hash function
    #[arg(long, value_enum)]
    hash_function: HashFunction,

    #[command(flatten)]
    data: InputData,

    /// The type of data passed in, either raw or digest
    #[arg(long, value_enum, default_value_t = DataType::Raw)]
    data_type: DataType,

    /// Filepath of signed quorum token file to approve operation
    #[arg(long)]
    approval: Option<PathBuf>,
}

/// The signing options, plus the signature to verify.
#[derive(Args)]
pub struct VerifyArgs {
    #[command(flatten)]
    message: SignArgs,

    #[command(flatten)]
    signature: SignatureArgs,
}

/// The additional options for RSA-PSS.
#[derive(Args)]
pub struct PssArgs {
    /// The mask generation function
    #[arg(long, value_enum)]
    mgf: Mgf,

    /// The salt length
    #[arg(long)]
    salt_length: u16,
}

/// Whether the input is the raw message or a precomputed digest.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum DataType {
    Raw,
    Digest,
}

impl CryptoCommand {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        match self {
            Self::Sign(command) => command.run(context),
            Self::Verify(command) => command.run(context),
        }
    }
}

impl SignCommand {
    fn run(self, context: &mut Context<'_>) -> CommandResult {
        let request = match self {
            Self::Ecdsa(message) => message.request(context, HashScheme::Ecdsa)?,
            Self::Ed25519ph(message) => message.request(context, HashScheme::Ed25519ph)?,
            Self::Ed25519 { message, approval } => {
                message.request(context, MessageScheme::Ed25519, approval)?
            }
            Self::MlDsa { message, options, approval } => {
                message.request(context, options.scheme(), approval)?
            }
            Self::RsaPkcs(message) => message.request(context, HashScheme::Pkcs1)?,
            Self::RsaPkcsPss { message, pss } => {
                let scheme = pss.scheme(message.hash_function)?;
                message.request(context, scheme)?
            }
        };
        request.sign(context)
    }
}

impl VerifyCommand {
    fn run(self, context: &mut Context<'_>) -> CommandResult {
        match self {
            Self::Ecdsa(signed) => signed.verify(context, HashScheme::Ecdsa),
            Self::Ed25519ph(signed) => signed.verify(context, HashScheme::Ed25519ph),
            Self::Ed25519 { message, signature } => {
                let request =
                    message.request(context, MessageScheme::Ed25519, ApprovalArgs::default())?;
                request.verify(context, &signature)
            }
            Self::MlDsa { message, options, signature } => {
                let request =
                    message.request(context, options.scheme(), ApprovalArgs::default())?;
                request.verify(context, &signature)
            }
            Self::RsaPkcs(signed) => signed.verify(context, HashScheme::Pkcs1),
            Self::RsaPkcsPss { signed, pss } => {
                let scheme = pss.scheme(signed.message.hash_function)?;
                signed.verify(context, scheme)
            }
        }
    }
}

impl VerifyArgs {
    fn verify(self, context: &mut Context<'_>, scheme: HashScheme) -> CommandResult {
        self.message.request(context, scheme)?.verify(context, &self.signature)
    }
}

impl SignArgs {
    fn request(
        self,
        context: &Context<'_>,
        scheme: HashScheme,
    ) -> Result<SignatureRequest, Failure> {
        Ok(SignatureRequest {
            data: self.hash(context, scheme)?,
            key_filter: self.key_filter,
            scheme: SignatureScheme::Hash(scheme),
            approval: self.approval,
        })
    }

    /// Returns the digest to sign. With `--data-type digest`, that is the data itself.
    fn hash(&self, context: &Context<'_>, scheme: HashScheme) -> Result<Vec<u8>, Failure> {
        if scheme == HashScheme::Ed25519ph && self.hash_function != HashFunction::Sha512 {
            return Err(Failure::new("Ed25519ph needs --hash-function sha512."));
        }

        let data = self.data.read(context)?;
        let algorithm = self.hash_function.hash();
        if self.data_type == DataType::Raw {
            return Ok(scheme.hash(algorithm, &data));
        }

        // Every digest has the same length, so measure that of an empty message.
        let digest_length = scheme.hash(algorithm, b"").len();
        if data.len() == digest_length {
            return Ok(data);
        }
        // PKCS#1 expects the digest inside a `DigestInfo` structure.
        if scheme == HashScheme::Pkcs1 {
            let prefix = hexadecimal::encode(&scheme.signed(algorithm, b""));
            return Err(Failure::with_advice(
                "The data is not a DigestInfo of this hash function.",
                format!(
                    "rsa-pkcs takes a DigestInfo: the bytes {prefix} followed by the digest, both \
                     in binary; or omit --data-type digest, and pass the file itself"
                ),
            ));
        }
        Err(Failure::new(format!(
            "A digest of this hash function has {digest_length} bytes, but the data has {}. \
             Write it in binary, as openssl dgst -binary does, and not in hexadecimal digits.",
            data.len()
        )))
    }
}

impl PssArgs {
    fn scheme(&self, hash: HashFunction) -> Result<HashScheme, Failure> {
        self.mgf.check(hash)?;
        Ok(HashScheme::Pss(hash.hash(), self.salt_length.into()))
    }
}
