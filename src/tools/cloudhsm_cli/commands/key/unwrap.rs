//! The `key unwrap` command.

use super::mechanism::{GcmArgs, OaepArgs, hexadecimal, plain};
use super::share::note_shared_users;
use super::{NewSecretKey, Selection};
use crate::tools::cloudhsm_cli::commands::prelude::*;
use crate::tools::common::error_hints;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::wrap::Mechanism;
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::{BareKey, WrapMechanism};

#[derive(Subcommand)]
pub enum Unwrap {
    /// Unwraps a key with AES-GCM
    AesGcm {
        #[command(flatten)]
        key: UnwrapArgs,
        #[command(flatten)]
        gcm: GcmArgs,
        /// Initial value used to wrap the key, in hex
        #[arg(long)]
        iv: String,
    },
    /// Unwraps a key with AES key wrap, without padding
    AesNoPad(UnwrapArgs),
    /// Unwraps a key with AES key wrap and PKCS5 padding
    AesPkcs5Pad(UnwrapArgs),
    /// Unwraps a key with AES key wrap and zero padding
    AesZeroPad(UnwrapArgs),
    /// Unwraps a key with AES-GCM. The initialization vector precedes the wrapped key
    CloudhsmAesGcm {
        #[command(flatten)]
        key: UnwrapArgs,
        #[command(flatten)]
        gcm: GcmArgs,
    },
    /// Unwraps an AES key with RSA-OAEP, and the key with that one
    RsaAes {
        #[command(flatten)]
        key: UnwrapArgs,
        #[command(flatten)]
        oaep: OaepArgs,
    },
    /// Unwraps a key with RSA-OAEP
    RsaOaep {
        #[command(flatten)]
        key: UnwrapArgs,
        #[command(flatten)]
        oaep: OaepArgs,
    },
    /// Unwraps a key with RSA and PKCS#1 v1.5 padding
    RsaPkcs(UnwrapArgs),
}

/// The options shared by all unwrap mechanisms: the unwrapping key, the wrapped data and the new
/// key's properties.
#[derive(Args)]
pub struct UnwrapArgs {
    #[command(flatten)]
    unwrapping: Selection,

    #[command(flatten)]
    data: WrappedData,

    /// Key type and class of wrapped key
    #[arg(long, value_enum)]
    key_type_class: WrappedKeyType,

    #[command(flatten)]
    key: NewSecretKey,
}

#[derive(Args)]
#[group(required = true, multiple = false)]
struct WrappedData {
    /// Path to the binary file containing the wrapped key data
    #[arg(long)]
    data_path: Option<PathBuf>,

    /// Base64 encoded wrapped key data
    #[arg(long)]
    data: Option<String>,
}

#[derive(Clone, Copy, ValueEnum)]
enum WrappedKeyType {
    Aes,
    Des3,
    EcPrivate,
    GenericSecret,
    RsaPrivate,
}

impl Unwrap {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let (key, how) = match self {
            Self::AesGcm { key, gcm, iv } => {
                let iv = hexadecimal(&iv)?;
                let mut how = gcm.to_wrap_mechanism(Mechanism::AesGcm)?;
                how.initialization_vector = Some(iv);
                (key, how)
            }
            Self::AesNoPad(key) => (key, plain(Mechanism::NistAesWrapNoPad)),
            Self::AesPkcs5Pad(key) => (key, plain(Mechanism::AesKeyWrapPadPkcs5)),
            Self::AesZeroPad(key) => (key, plain(Mechanism::NistAesWrapPad)),
            Self::CloudhsmAesGcm { key, gcm } => {
                (key, gcm.to_wrap_mechanism(Mechanism::CloudHsmAesGcm)?)
            }
            Self::RsaAes { key, oaep } => (key, oaep.to_wrap_mechanism(Mechanism::RsaAes)?),
            Self::RsaOaep { key, oaep } => (key, oaep.to_wrap_mechanism(Mechanism::RsaOaep)?),
            Self::RsaPkcs(key) => (key, plain(Mechanism::RsaPkcs)),
        };
        key.unwrap(context, how)
    }
}

impl UnwrapArgs {
    fn unwrap(self, context: &mut Context<'_>, how: WrapMechanism) -> CommandResult {
        let WrappedData { data_path, data } = &self.data;
        let wrapped =
            context.read_file_or_base64(data_path.as_deref(), data.as_deref(), "--data")?;
        let (class, key_type) = self.key_type_class.class_and_type();
        let template = self.key.template(context, class, key_type)?;

        let unwrapping = context.select_for(&self.unwrapping.filter, Attribute::Unwrap)?;
        context.approve(self.unwrapping.approval.as_deref())?;

        let bare_key = BareKey { wrapped, unwrapping_key: unwrapping.handle, how, class, key_type };
        let mut request = context.begin(Operation::Create);
        let answer = request.unwrap_bare_key(&bare_key, &template);
        if data_path.is_some()
            && let Some(hint) = error_hints::base64_wrapped_key(&answer.status, &bare_key.wrapped)
        {
            return Err(Failure::from(answer.status).advising(hint));
        }
        let handle = answer.into_result()?;
        note_shared_users(context, template.shared_with.len());
        success(context.describe_one(handle)?)
    }
}

impl WrappedKeyType {
    fn class_and_type(self) -> (Class, KeyType) {
        match self {
            Self::Aes => (Class::Secret, KeyType::Aes),
            Self::Des3 => (Class::Secret, KeyType::Des3),
            Self::GenericSecret => (Class::Secret, KeyType::GenericSecret),
            Self::EcPrivate => (Class::Private, KeyType::Ec),
            Self::RsaPrivate => (Class::Private, KeyType::Rsa),
        }
    }
}
