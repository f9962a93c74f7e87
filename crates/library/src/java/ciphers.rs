//! Handlers for encryption, decryption, key wrapping and key derivation.

use kmu_client::{Client, MAX_SINGLE_PART, fips_mode_hint};
use kmu_hsm::attribute::{Attribute, Booleans};
use kmu_hsm::crypto::cipher::{CipherScheme, Direction};
use kmu_hsm::crypto::derivation::{CounterInput, Derivation};
use kmu_hsm::crypto::mac::MacScheme;
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::crypto::wrap;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, KeyType, ML_DSA};
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Admitted, BareKey, HsmType, KeyTemplate, Status, WrapKey, WrapMechanism};
use zeroize::Zeroizing;

use super::clusters::{read_client, request};
use super::error::{Error, ErrorKind, Result};
use super::keys::{secret_length, write_by_handle};
use super::signatures::read_hash;
use super::template::AttributeList;
use super::wire::{Decoder, Encoder, malformed};

/// The length of the IV that the HSM generates for AES-GCM, in bytes.
const GCM_IV_LENGTH: usize = 12;

/// The length of the longest AES-GCM tag, in bytes.
const GCM_TAG_LENGTH: usize = 16;

/// The ordinals of the Java enum `CipherMode`.
mod cipher_mode {
    pub const ECB: u8 = 0;
    pub const CBC: u8 = 1;
    pub const CTR: u8 = 2;
    pub const GCM: u8 = 3;
    pub const RSA_PKCS1: u8 = 4;
    pub const RSA_OAEP: u8 = 5;
    pub const RSA_BLOCK: u8 = 6;
}

/// The ordinals of the Java enum `WrapMode`.
mod wrap_mode {
    pub const AES_NO_PADDING: u8 = 0;
    pub const AES_PKCS5_PADDING: u8 = 1;
    pub const AES_ZERO_PADDING: u8 = 2;
    pub const GCM: u8 = 3;
    pub const RSA_PKCS1: u8 = 4;
    pub const RSA_OAEP: u8 = 5;
    pub const RSA_AES: u8 = 6;
    pub const AES_CBC: u8 = 7;
}

/// The hash functions in a request, which only the modes that use OAEP need.
struct OaepHashes {
    hash: Option<Hash>,
    /// The hash function of MGF1.
    mask: Option<Hash>,
}

impl OaepHashes {
    fn read(input: &mut Decoder<'_>) -> Result<Self> {
        Ok(Self { hash: read_hash(input)?, mask: read_hash(input)? })
    }

    fn scheme(&self, label: Vec<u8>) -> Result<CipherScheme> {
        let hash = self.hash.ok_or_else(malformed)?;
        let mask = self.mask.ok_or_else(malformed)?;
        Ok(CipherScheme::RsaOaepWithMask { hash: hash.into(), mask: mask.into(), label })
    }
}

/// Reads a cipher scheme. For OAEP, the additional data field holds the label.
fn read_scheme(input: &mut Decoder<'_>, direction: Direction) -> Result<CipherScheme> {
    let mode = input.byte()?;
    let oaep = OaepHashes::read(input)?;
    let tag_length = input.length()?;
    let iv = input.bytes()?.to_vec();
    let additional_data = input.bytes()?.to_vec();

    Ok(match mode {
        cipher_mode::ECB => CipherScheme::Ecb,
        cipher_mode::CBC => CipherScheme::Cbc(iv),
        cipher_mode::CTR => CipherScheme::Counter { block: iv, bits: 128 },
        cipher_mode::GCM => match direction {
            // The HSM generates the IV, so the caller's is ignored.
            Direction::Encrypt => CipherScheme::GcmWithVector { additional_data, tag_length },
            Direction::Decrypt => CipherScheme::Gcm { vector: iv, additional_data, tag_length },
        },
        cipher_mode::RSA_PKCS1 => CipherScheme::RsaPkcs1,
        cipher_mode::RSA_OAEP => oaep.scheme(additional_data)?,
        cipher_mode::RSA_BLOCK => CipherScheme::RsaBlock,
        _ => return Err(malformed()),
    })
}

/// Encrypts or decrypts a complete message, or a run of complete blocks.
pub fn cipher(input: &mut Decoder<'_>, output: &mut Encoder, direction: Direction) -> Result<()> {
    let client = read_client(input)?;
    let handle = input.handle()?;
    let scheme = read_scheme(input, direction)?;
    let data = input.bytes()?;
    if matches!(scheme, CipherScheme::Gcm { .. } | CipherScheme::GcmWithVector { .. }) {
        check_gcm_length(data, direction)?;
    }

    let hint = decryption_hint(&scheme);
    let result = client.send(request("Cipher", Operation::Use), |admitted| {
        let cipher = admitted.begin_encryption(handle, scheme, direction).into_result()?;
        admitted
            .end_encryption(cipher, data)
            .into_result()
            .map_err(|status| cipher_error(status, hint))
    })?;
    output.bytes(&result);
    Ok(())
}

fn check_gcm_length(data: &[u8], direction: Direction) -> Result<()> {
    let limit = match direction {
        Direction::Encrypt => MAX_SINGLE_PART,
        // The ciphertext also includes the tag.
        Direction::Decrypt => MAX_SINGLE_PART + GCM_TAG_LENGTH,
    };
    if data.len() > limit {
        let reason = format!("AES-GCM accepts at most {MAX_SINGLE_PART} bytes");
        return Err(Error::new(ErrorKind::Data, reason));
    }
    Ok(())
}

/// The likely causes of a failed decryption with this scheme.
fn decryption_hint(scheme: &CipherScheme) -> &'static str {
    match scheme {
        CipherScheme::RsaOaepWithMask { .. } => {
            "the key, a hash function or the label is wrong. Pass the same OAEPParameterSpec on \
             both sides: by default, Java's built-in provider uses SHA-1 for MGF1, while the HSM \
             uses the hash in the cipher's name"
        }
        CipherScheme::Gcm { .. } | CipherScheme::GcmWithVector { .. } => {
            "the key, the IV, the additional data or the tag is wrong. The HSM generates its own \
             IV, so use the one that getIV() returned after doFinal"
        }
        _ => "the data can't be decrypted with this key",
    }
}

fn cipher_error(status: Status, decryption_hint: &str) -> Error {
    if status.code != ReturnCode::UNWRAP_FAILED {
        return status.into();
    }
    let reason = fips_mode_hint(&status).unwrap_or_else(|| decryption_hint.to_owned());
    Error::new(ErrorKind::Data, reason)
}

/// How a request wraps or unwraps a key.
struct Wrapping {
    how: WrapMechanism,
    /// The cipher, for a mode that encrypts the key like data. It takes precedence over `how`.
    cipher: Option<CipherScheme>,
}

impl Wrapping {
    /// Reads the wrap mode and its parameters. Every field is present, even if the mode ignores it.
    fn read(input: &mut Decoder<'_>) -> Result<Self> {
        let mode = input.byte()?;
        let oaep = OaepHashes::read(input)?;
        let tag_length = input.byte()?;
        let iv = input.bytes()?.to_vec();
        let additional_data = input.bytes()?.to_vec();

        // These two modes encrypt the key like data. OAEP's label is sent as the additional data.
        let cipher = match mode {
            wrap_mode::RSA_OAEP => Some(oaep.scheme(additional_data.clone())?),
            wrap_mode::AES_CBC => Some(CipherScheme::Cbc(iv.clone())),
            _ => None,
        };

        let mechanism = wrap_mechanism(mode, &iv)?;
        // A cipher carries its own IV, and an empty IV means that the caller gave none.
        let uses_iv = cipher.is_none() && !iv.is_empty();
        let how = WrapMechanism {
            mechanism,
            hash: oaep.hash.map_or(wrap::Hash::Sha1, wrap::Hash::from),
            initialization_vector: if uses_iv { Some(iv) } else { None },
            additional_data,
            tag_length,
        };
        Ok(Self { how, cipher })
    }
}

/// Converts an ordinal of the Java enum `WrapMode` to the HSM's mechanism.
fn wrap_mechanism(mode: u8, iv: &[u8]) -> Result<wrap::Mechanism> {
    Ok(match mode {
        wrap_mode::AES_NO_PADDING => wrap::Mechanism::NistAesWrapNoPad,
        wrap_mode::AES_PKCS5_PADDING => wrap::Mechanism::AesKeyWrapPadPkcs5,
        wrap_mode::AES_ZERO_PADDING => wrap::Mechanism::NistAesWrapPad,
        // Without an IV from the caller, use the variant in which the HSM generates one.
        wrap_mode::GCM if iv.is_empty() => wrap::Mechanism::CloudHsmAesGcm,
        wrap_mode::GCM => wrap::Mechanism::AesGcm,
        wrap_mode::RSA_PKCS1 => wrap::Mechanism::RsaPkcs,
        wrap_mode::RSA_OAEP => wrap::Mechanism::RsaOaep,
        wrap_mode::RSA_AES => wrap::Mechanism::RsaAes,
        // This is a placeholder, because AES-CBC uses `Wrapping::cipher` instead.
        wrap_mode::AES_CBC => wrap::Mechanism::NistAesWrapNoPad,
        _ => return Err(malformed()),
    })
}

/// Wraps a key. The response starts with the generated IV, which may be empty.
pub fn wrap(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let wrapping_key = input.handle()?;
    let Wrapping { how, cipher } = Wrapping::read(input)?;
    let key = input.handle()?;

    let wrap_request = WrapKey { key, wrapping_key, how, header: false };
    let wrapped = client.send(request("Cipher", Operation::Use), |admitted| {
        let bytes = match &cipher {
            Some(cipher) => {
                admitted.wrap_key_with_cipher(key, wrapping_key, cipher).into_result()?
            }
            None => admitted.wrap_key(&wrap_request).into_result()?.file,
        };
        Ok::<_, Error>(bytes)
    })?;

    // If the HSM generated an IV, it precedes the ciphertext.
    let generates_iv = wrap_request.how.mechanism == wrap::Mechanism::CloudHsmAesGcm;
    if generates_iv && let Some((iv, ciphertext)) = wrapped.split_at_checked(GCM_IV_LENGTH) {
        output.bytes(iv);
        output.bytes(ciphertext);
    } else {
        output.bytes(&[]);
        output.bytes(&wrapped);
    }
    Ok(())
}

/// Unwraps a key into the cluster, and responds with its properties.
pub fn unwrap(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let unwrapping_key = input.handle()?;
    let Wrapping { how, cipher } = Wrapping::read(input)?;
    let class = Class::from_number(input.byte()?).ok_or_else(malformed)?;
    let key_type = unwrappable_key_type(input.byte()?)?;
    let wrapped = input.bytes()?.to_vec();
    let template = AttributeList::read(input)?.template(&client, class, key_type)?;

    if let Some(CipherScheme::Cbc(iv)) = &cipher {
        check_cbc_iv(&client, iv)?;
    }

    let key = BareKey { wrapped, unwrapping_key, how, class, key_type };
    client.update(request("Cipher", Operation::Create), |admitted| {
        let unwrapped = match &cipher {
            Some(cipher) => admitted.unwrap_key_with_cipher(&key, cipher, &template),
            None => admitted.unwrap_bare_key(&key, &template),
        };
        let handle = unwrapped.into_result()?;
        write_by_handle(&client, admitted, handle, output)
    })
}

fn unwrappable_key_type(number: u8) -> Result<KeyType> {
    if number == ML_DSA {
        let reason = "CloudHSM can't unwrap ML-DSA keys: generate the key pair in the HSM";
        return Err(Error::other(reason));
    }
    KeyType::from_number(number).ok_or_else(malformed)
}

/// Rejects unwrapping with an all-zero IV on hsm2m.medium.
fn check_cbc_iv(client: &Client, iv: &[u8]) -> Result<()> {
    if iv.iter().any(|byte| *byte != 0) {
        return Ok(());
    }

    let hsm_type = client.with(|session| session.hsm_type().map_err(kmu_client::Error::from))?;
    if hsm_type == HsmType::Hsm2m {
        return Err(Error::other("hsm2m.medium can't unwrap with AES-CBC and an all-zero IV"));
    }
    Ok(())
}

/// Derives a secret key, and responds with its properties.
pub fn derive(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let base = input.handle()?;
    let derivation = read_derivation(input)?;
    let key_type = KeyType::from_number(input.byte()?).ok_or_else(malformed)?;
    let attributes = AttributeList::read(input)?;
    let length = secret_length(&client, &attributes, key_type)? as usize;
    let template = attributes.template(&client, Class::Secret, key_type)?;

    let service = match derivation {
        Derivation::Ecdh { .. } => "KeyAgreement",
        _ => "KeyGenerator",
    };
    client.update(request(service, Operation::Create), |admitted| {
        let derived = admitted.derive_key(base, &derivation, key_type, length, &template);
        let handle = derived.into_result()?;
        write_by_handle(&client, admitted, handle, output)
    })
}

/// Reads the parameters of ECDH if the request specifies a hash function, and otherwise those of
/// the AES-CMAC counter KDF.
fn read_derivation(input: &mut Decoder<'_>) -> Result<Derivation> {
    let hash = read_hash(input)?;
    let counter_bits = input.length()?;
    if hash.is_some() {
        let point = input.bytes()?.to_vec();
        let shared_info = input.bytes()?.to_vec();
        return Ok(Derivation::Ecdh { point, hash, shared_info });
    }

    let prefix = CounterInput::Bytes(input.bytes()?.to_vec());
    let counter = CounterInput::Counter(counter_bits / 8);
    let suffix = CounterInput::Bytes(input.bytes()?.to_vec());
    Ok(Derivation::Counter { function: MacScheme::Cmac, input: vec![prefix, counter, suffix] })
}

/// Performs an ECDH key agreement and writes the raw shared secret to `output`. Fails unless ECDH
/// without a KDF is enabled.
pub fn agree(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let base = input.handle()?;
    let point = input.bytes()?.to_vec();
    if client.rules.ecdh_without_kdf != Some(true) {
        let reason = "the shared secret can't leave the HSM: allow it with configure-jce \
             --enable-ecdh-without-kdf";
        return Err(Error::other(reason));
    }

    let derivation = Derivation::Ecdh { point, hash: None, shared_info: Vec::new() };
    let secret = client.send(request("KeyAgreement", Operation::Use), |admitted| {
        extract_shared_secret(admitted, base, &derivation)
    })?;
    output.bytes(&secret);
    Ok(())
}

/// Returns an ECDH shared secret. The HSM doesn't return one directly, so this derives it as a
/// temporary key and extracts that.
fn extract_shared_secret(
    admitted: &mut Admitted<'_>,
    base: Handle,
    derivation: &Derivation,
) -> Result<Zeroizing<Vec<u8>>> {
    // The secret is as long as one of the public point's two coordinates, which `modulus` holds.
    let base_key = admitted.describe_key(base).into_result()?;
    let length = base_key.modulus.len() / 2;

    let attributes = [Attribute::Private, Attribute::Extractable, Attribute::Destroyable];
    let mut template = KeyTemplate::new(Booleans::of(&attributes));
    template.token = false;
    let temporary_key = admitted
        .derive_key(base, derivation, KeyType::GenericSecret, length, &template)
        .into_result()?;

    // Delete the key even if the extraction fails.
    let extraction = admitted.extract_key(temporary_key).into_result();
    admitted.delete_key(temporary_key).into_result()?;
    Ok(extraction?)
}
