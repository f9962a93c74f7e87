//! The `key wrap` command.

use base64ct::{Base64, Encoding};

use super::mechanism::{GcmArgs, OaepArgs, plain};
use crate::tools::cloudhsm_cli::attributes::hexadecimal;
use crate::tools::cloudhsm_cli::commands::prelude::*;
use crate::tools::common::differences::is_generated_rsa_private_key;
use kmu_cluster_setup::run::journal::Difference;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::wrap::Mechanism;
use kmu_hsm::key::{Class, Key};
use kmu_hsm::{Reason, WrapKey, WrapMechanism};

#[derive(Subcommand)]
pub enum Wrap {
    /// Wraps a payload key with AES-GCM. The answer has the initialization vector
    AesGcm {
        #[command(flatten)]
        keys: WrapArgs,
        #[command(flatten)]
        gcm: GcmArgs,
    },
    /// Wraps a payload key with AES key wrap, without padding
    AesNoPad(WrapArgs),
    /// Wraps a payload key with AES key wrap and PKCS5 padding
    AesPkcs5Pad(WrapArgs),
    /// Wraps a payload key with AES key wrap and zero padding
    AesZeroPad(WrapArgs),
    /// Wraps a payload key with AES-GCM. The initialization vector precedes the wrapped key
    CloudhsmAesGcm {
        #[command(flatten)]
        keys: WrapArgs,
        #[command(flatten)]
        gcm: GcmArgs,
    },
    /// Wraps a payload key with a new AES key, and that one with RSA-OAEP
    RsaAes {
        #[command(flatten)]
        keys: WrapArgs,
        #[command(flatten)]
        oaep: OaepArgs,
    },
    /// Wraps a payload key with RSA-OAEP
    RsaOaep {
        #[command(flatten)]
        keys: WrapArgs,
        #[command(flatten)]
        oaep: OaepArgs,
    },
    /// Wraps a payload key with RSA and PKCS#1 v1.5 padding
    RsaPkcs(WrapArgs),
}

/// The options shared by all wrap mechanisms: the payload and wrapping keys, their approvals and
/// the output file.
#[derive(Args)]
pub struct WrapArgs {
    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select a payload key
    #[arg(long, required = true, num_args = 0.., value_name = "PAYLOAD_FILTER")]
    payload_filter: Vec<String>,

    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select a wrapping key
    #[arg(long, required = true, num_args = 0.., value_name = "WRAPPING_FILTER")]
    wrapping_filter: Vec<String>,

    /// Path to the binary file where the wrapped key data will be saved
    #[arg(long)]
    path: Option<PathBuf>,

    /// Filepath of signed quorum token file to approve operation for wrapping key
    #[arg(long)]
    wrapping_approval: Option<PathBuf>,

    /// Filepath of signed quorum token file to approve operation for payload key
    #[arg(long)]
    payload_approval: Option<PathBuf>,
}

/// The `key wrap` response for mechanisms other than RSA-OAEP and RSA-AES.
#[derive(Serialize)]
struct WrapResponse {
    payload_key_reference: String,
    wrapping_key_reference: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    iv: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    wrapped_key_data: Option<String>,
}

/// The `key wrap` response for RSA-OAEP and RSA-AES. The real tool uses hyphens in the field names
/// for these two mechanisms.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct OaepWrapResponse {
    payload_key_reference: String,
    wrapping_key_reference: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    wrapped_key_data: Option<String>,
}

impl Wrap {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let (keys, how) = match self {
            Self::AesGcm { keys, gcm } => (keys, gcm.to_wrap_mechanism(Mechanism::AesGcm)?),
            Self::AesNoPad(keys) => (keys, plain(Mechanism::NistAesWrapNoPad)),
            Self::AesPkcs5Pad(keys) => (keys, plain(Mechanism::AesKeyWrapPadPkcs5)),
            Self::AesZeroPad(keys) => (keys, plain(Mechanism::NistAesWrapPad)),
            Self::CloudhsmAesGcm { keys, gcm } => {
                (keys, gcm.to_wrap_mechanism(Mechanism::CloudHsmAesGcm)?)
            }
            Self::RsaAes { keys, oaep } => (keys, oaep.to_wrap_mechanism(Mechanism::RsaAes)?),
            Self::RsaOaep { keys, oaep } => (keys, oaep.to_wrap_mechanism(Mechanism::RsaOaep)?),
            Self::RsaPkcs(keys) => (keys, plain(Mechanism::RsaPkcs)),
        };
        keys.wrap(context, how)
    }
}

impl WrapArgs {
    fn wrap(self, context: &mut Context<'_>, how: WrapMechanism) -> CommandResult {
        // Do both lookups before failing, so that both errors can be reported.
        let payload_lookup = self.select_payload(context);
        let wrapping_lookup =
            context.select_for(&self.wrapping_filter, Attribute::Wrap).map(|key| key.handle);
        let (payload_key, wrapping_key) =
            context.combine(payload_lookup, wrapping_lookup, "--wrapping-filter")?;
        context.approve(self.wrapping_approval.as_deref())?;
        context.approve(self.payload_approval.as_deref())?;

        let request = WrapKey { key: payload_key.handle, wrapping_key, how, header: false };
        let answer = context.begin(Operation::Use).wrap_key(&request);
        if answer.status.reason() == Some(Reason::UnalignedKey)
            && payload_key.class == Class::Secret
        {
            // Programs may compare this response, so the explanation goes to standard error.
            let advice = Failure::from(answer.status).reason();
            return Err(Failure::with_advice(
                "The mechanism cannot wrap a key of this length.",
                advice,
            ));
        }
        let wrapped = answer.into_result()?;
        if request.how.mechanism == Mechanism::NistAesWrapNoPad
            && is_generated_rsa_private_key(&payload_key)
        {
            context.note_difference(Difference::UnpaddedRsaWrap);
        }

        let wrapped_key_data = self.save_or_encode(context, &wrapped.file)?;

        let payload_key_reference = reference(payload_key.handle);
        let wrapping_key_reference = reference(wrapping_key);
        if matches!(request.how.mechanism, Mechanism::RsaAes | Mechanism::RsaOaep) {
            return success(OaepWrapResponse {
                payload_key_reference,
                wrapping_key_reference,
                wrapped_key_data,
            });
        }
        let iv = wrapped.drawn_vector.as_deref().map(hexadecimal);
        success(WrapResponse {
            payload_key_reference,
            wrapping_key_reference,
            iv,
            wrapped_key_data,
        })
    }

    /// Writes the wrapped key to `--path`. Without that option, returns it as Base64 for the
    /// response.
    fn save_or_encode(
        &self,
        context: &mut Context<'_>,
        wrapped_key: &[u8],
    ) -> Result<Option<String>, Failure> {
        let Some(path) = &self.path else { return Ok(Some(Base64::encode_string(wrapped_key))) };
        context.write(path, wrapped_key)?;
        Ok(None)
    }

    fn select_payload(&self, context: &mut Context<'_>) -> Result<Key, Failure> {
        let key = context.select(&self.payload_filter)?;
        if key.parameter_set().is_some() {
            return Err(Failure::new("An ML-DSA key can't be wrapped."));
        }
        Ok(key)
    }
}
