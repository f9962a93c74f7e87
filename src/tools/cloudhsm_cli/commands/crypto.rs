//! `crypto sign` and `crypto verify`.

use super::hash_function::{HashFunction, Mgf};
use super::prelude::*;
use super::signed_data::{Data, Request, Signature};
use super::whole_message::{Approval, MlDsaOptions, WholeMessage};
use kmu_hsm::crypto::signed_hash::HashScheme;
use kmu_hsm::{MessageScheme, SignatureScheme};

#[derive(Subcommand)]
pub enum CryptoCommand {
    /// Perform a signature operation
    #[command(subcommand)]
    Sign(Sign),
    /// Perform a verify operation
    #[command(subcommand)]
    Verify(Verify),
}

#[derive(Subcommand)]
pub enum Sign {
    /// Sign with the ECDSA mechanism
    Ecdsa(Message),
    /// Sign with the Ed25519 mechanism
    Ed25519 {
        #[command(flatten)]
        message: WholeMessage,
        #[command(flatten)]
        approval: Approval,
    },
    /// Sign with the Ed25519ph mechanism
    Ed25519ph(Message),
    /// Sign with the ML-DSA mechanism
    MlDsa {
        #[command(flatten)]
        message: WholeMessage,
        #[command(flatten)]
        options: MlDsaOptions,
        #[command(flatten)]
        approval: Approval,
    },
    /// Sign with the RSA-PKCS mechanism
    RsaPkcs(Message),
    /// Sign with the RSA-PKCS-PSS mechanism
    RsaPkcsPss {
        #[command(flatten)]
        message: Message,
        #[command(flatten)]
        pss: Pss,
    },
}

#[derive(Subcommand)]
pub enum Verify {
    /// Verify with the ECDSA mechanism
    Ecdsa(Signed),
    /// Verify with the Ed25519 mechanism
    Ed25519 {
        #[command(flatten)]
        message: WholeMessage,
        #[command(flatten)]
        signature: Signature,
    },
    /// Verify with the Ed25519ph mechanism
    Ed25519ph(Signed),
    /// Verify with the ML-DSA mechanism
    MlDsa {
        #[command(flatten)]
        message: WholeMessage,
        #[command(flatten)]
        options: MlDsaOptions,
        #[command(flatten)]
        signature: Signature,
    },
    /// Verify with the RSA-PKCS mechanism
    RsaPkcs(Signed),
    /// Verify with the RSA-PKCS-PSS mechanism
    RsaPkcsPss {
        #[command(flatten)]
        signed: Signed,
        #[command(flatten)]
        pss: Pss,
    },
}

/// The key and the data.
#[derive(Args)]
pub struct Message {
    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select a matching key
    #[arg(long, required = true, num_args = 0.., value_name = "KEY_FILTER")]
    key_filter: Vec<String>,

    /// Hash function
    #[arg(long, value_enum)]
    hash_function: HashFunction,

    #[command(flatten)]
    data: Data,

    /// The type of data passed in, either raw or digest
    #[arg(long, value_enum, default_value_t = DataType::Raw)]
    data_type: DataType,

    /// Filepath of signed quorum token file to approve operation
    #[arg(long)]
    approval: Option<PathBuf>,
}

/// The key, the data and the signature.
#[derive(Args)]
pub struct Signed {
    #[command(flatten)]
    message: Message,

    #[command(flatten)]
    signature: Signature,
}

/// The options of RSA-PSS.
#[derive(Args)]
pub struct Pss {
    /// The mask generation function
    #[arg(long, value_enum)]
    mgf: Mgf,

    /// The salt length
    #[arg(long)]
    salt_length: u16,
}

/// Whether the data was hashed before.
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

impl Sign {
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

impl Verify {
    fn run(self, context: &mut Context<'_>) -> CommandResult {
        let (Signed { message, signature }, scheme) = match self {
            Self::Ecdsa(signed) => (signed, HashScheme::Ecdsa),
            Self::Ed25519ph(signed) => (signed, HashScheme::Ed25519ph),
            Self::Ed25519 { message, signature } => {
                let request =
                    message.request(context, MessageScheme::Ed25519, Approval::default())?;
                return request.verify(context, &signature);
            }
            Self::MlDsa { message, options, signature } => {
                let request = message.request(context, options.scheme(), Approval::default())?;
                return request.verify(context, &signature);
            }
            Self::RsaPkcs(signed) => (signed, HashScheme::Pkcs1),
            Self::RsaPkcsPss { signed, pss } => {
                let scheme = pss.scheme(signed.message.hash_function)?;
                (signed, scheme)
            }
        };
        message.request(context, scheme)?.verify(context, &signature)
    }
}

impl Message {
    fn request(self, context: &Context<'_>, scheme: HashScheme) -> Result<Request, Failure> {
        Ok(Request {
            data: self.hash(context, scheme)?,
            key_filter: self.key_filter,
            scheme: SignatureScheme::Hash(scheme),
            approval: self.approval,
        })
    }

    /// Returns the hash to sign. If the data is a digest already, that is the data itself.
    fn hash(&self, context: &Context<'_>, scheme: HashScheme) -> Result<Vec<u8>, Failure> {
        if scheme == HashScheme::Ed25519ph && self.hash_function != HashFunction::Sha512 {
            return Err(Failure::new("Ed25519ph needs --hash-function sha512."));
        }
        let data = self.data.read(context)?;
        let hash = self.hash_function.hash();
        let length = scheme.hash(hash, b"").len();
        match self.data_type {
            DataType::Raw => Ok(scheme.hash(hash, &data)),
            DataType::Digest if data.len() == length => Ok(data),
            DataType::Digest => Err(match scheme {
                HashScheme::Pkcs1 => {
                    Failure::new("The data is not a DigestInfo of this hash function.")
                }
                _ => Failure::new(format!(
                    "A digest of this hash function has {length} bytes, but the data has {}. Write \
                     it in binary, as openssl dgst -binary does, and not in hexadecimal digits.",
                    data.len()
                )),
            }),
        }
    }
}

impl Pss {
    fn scheme(&self, hash: HashFunction) -> Result<HashScheme, Failure> {
        self.mgf.check(hash)?;
        Ok(HashScheme::Pss(hash.hash(), self.salt_length.into()))
    }
}
