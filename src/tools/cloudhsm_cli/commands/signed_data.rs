//! The parts of `crypto sign` and `crypto verify` that all signature schemes share: reading the
//! input, checking that the key suits the scheme, and sending the request to the HSM.

use base64ct::{Base64, Encoding};

use super::prelude::*;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::curve;
use kmu_hsm::crypto::signed_hash::HashScheme;
use kmu_hsm::key::{Class, Key, KeyType};
use kmu_hsm::{MessageScheme, SignatureScheme};

#[derive(Args)]
#[group(required = true, multiple = false)]
pub struct InputData {
    /// The path to the file containing the data
    #[arg(long)]
    data_path: Option<PathBuf>,

    /// Base64 encoded data
    #[arg(long)]
    data: Option<String>,
}

#[derive(Args)]
#[group(required = true, multiple = false)]
pub struct SignatureArgs {
    /// The path to the file containing the signature
    #[arg(long)]
    signature_path: Option<PathBuf>,

    /// Base64 encoded signature to be verified
    #[arg(long)]
    signature: Option<String>,
}

/// The response of `crypto sign`.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct NewSignature {
    key_reference: String,
    signature: String,
}

/// The inputs for signing or verifying, common to all schemes.
pub struct SignatureRequest {
    pub key_filter: Vec<String>,
    pub scheme: SignatureScheme,
    pub data: Vec<u8>,
    pub approval: Option<PathBuf>,
}

impl SignatureRequest {
    pub fn sign(self, context: &mut Context<'_>) -> CommandResult {
        let key = context.select_for(&self.key_filter, Attribute::Sign)?;
        self.check_key(&key, Class::Private)?;
        if self.scheme == SignatureScheme::Hash(HashScheme::Ecdsa) {
            let checked = context.connection.client.check_hash(&key, self.data.len());
            checked.map_err(|error| Failure::new(format!("invalid mechanism: {error}.")))?;
        }
        context.approve(self.approval.as_deref())?;

        let mut request = context.begin(Operation::Use);
        let signature = request.sign_with(key.handle, self.scheme, &self.data).into_result()?;
        success(NewSignature {
            key_reference: reference(key.handle),
            signature: Base64::encode_string(&signature),
        })
    }

    pub fn verify(self, context: &mut Context<'_>, signature: &SignatureArgs) -> CommandResult {
        let signature = signature.read(context)?;
        let key = context.select_for(&self.key_filter, Attribute::Verify)?;
        self.check_key(&key, Class::Public)?;

        let mut request = context.begin(Operation::Use);
        let is_valid =
            request.verify_with(key.handle, self.scheme, &self.data, &signature).into_result()?;
        if !is_valid {
            let failure = Failure::new("Signature verification failed");
            return Err(match encoding_hint(&key, &signature) {
                Some(hint) => failure.advising(hint),
                None => failure,
            });
        }
        done("Signature verified successfully")
    }

    /// Checks that `key` is of `class` and that its type matches the signature scheme.
    fn check_key(&self, key: &Key, class: Class) -> Result<(), Failure> {
        let (has_right_type, name) = match self.scheme {
            SignatureScheme::Hash(HashScheme::Ecdsa) => {
                (key.key_type == KeyType::Ec && !key.is_edwards(), "EC")
            }
            SignatureScheme::Hash(HashScheme::Ed25519ph)
            | SignatureScheme::Message(MessageScheme::Ed25519) => (key.is_edwards(), "ed25519"),
            SignatureScheme::Message(_) => (key.parameter_set().is_some(), "ML-DSA"),
            _ => (key.key_type == KeyType::Rsa, "RSA"),
        };
        if has_right_type && key.class == class {
            return Ok(());
        }

        let reference = reference(key.handle);
        let reason = format!("This needs the {class} key of an {name} pair, but not {reference}.");
        Err(Failure::new(reason))
    }
}

impl InputData {
    pub fn read(&self, context: &Context<'_>) -> Result<Vec<u8>, Failure> {
        context.read_file_or_base64(self.data_path.as_deref(), self.data.as_deref(), "--data")
    }
}

impl SignatureArgs {
    fn read(&self, context: &Context<'_>) -> Result<Vec<u8>, Failure> {
        let path = self.signature_path.as_deref();
        context.read_file_or_base64(path, self.signature.as_deref(), "--signature")
    }
}

/// Says which encoding `crypto verify` takes, if `signature` has the wrong length for `key`.
fn encoding_hint(key: &Key, signature: &[u8]) -> Option<String> {
    let (length, encoding) = match key.key_type {
        KeyType::Rsa => (key.modulus.len(), "raw bytes"),
        KeyType::Ec => {
            // For an EC key, `modulus_bits` identifies the curve.
            let curve = curve::by_nid(key.modulus_bits)?;
            (2 * usize::from(curve.key_bits).div_ceil(8), "r and s as raw bytes, not DER")
        }
        _ => return None,
    };
    if signature.len() == length {
        return None;
    }

    Some(format!(
        "the signature can't be parsed; cloudhsm-cli takes {encoding}: {length} bytes for this \
         key, but this signature has {}",
        signature.len()
    ))
}
