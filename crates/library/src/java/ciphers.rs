//! Handlers for encryption, decryption, key wrapping and key derivation.

use kmu_client::{MAX_SINGLE_PART, fips_mode_hint};
use kmu_hsm::attribute::{Attribute, Booleans};
use kmu_hsm::crypto::cipher::{CipherScheme, Direction};
use kmu_hsm::crypto::derivation::{CounterInput, Derivation};
use kmu_hsm::crypto::mac::MacScheme;
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::crypto::wrap;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, KeyType, ML_DSA};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{BareKey, HsmType, KeyTemplate, WrapKey, WrapMechanism};

use super::clusters::{client, request};
use super::error::{Error, ErrorKind, Result};
use super::keys::{secret_length, write_by_handle};
use super::signatures::hash;
use super::template::AttributeList;
use super::wire::{Decoder, Encoder, malformed};

/// The length of the IV that the HSM generates for AES-GCM, in bytes.
const GCM_IV_LENGTH: usize = 12;

/// Reads the OAEP hash and the MGF1 hash.
fn oaep_hashes(input: &mut Decoder<'_>) -> Result<[Option<Hash>; 2]> {
    Ok([hash(input)?, hash(input)?])
}

fn oaep([hash, mask]: [Option<Hash>; 2], label: Vec<u8>) -> Result<CipherScheme> {
    let (hash, mask) = hash.zip(mask).ok_or_else(malformed)?;
    Ok(CipherScheme::RsaOaepWithMask { hash: hash.into(), mask: mask.into(), label })
}

/// Reads a cipher scheme, numbered as in the Java class `CipherMode`. For OAEP, the additional data
/// field holds the label.
fn scheme(input: &mut Decoder<'_>, direction: Direction) -> Result<CipherScheme> {
    let (mode, functions, tag_length) = (input.byte()?, oaep_hashes(input)?, input.length()?);
    let (iv, additional_data) = (input.bytes()?.to_vec(), input.bytes()?.to_vec());
    Ok(match (mode, direction) {
        (0, _) => CipherScheme::Ecb,
        (1, _) => CipherScheme::Cbc(iv),
        (2, _) => CipherScheme::Counter { block: iv, bits: 128 },
        // For GCM encryption, the HSM generates the IV, so the caller's is ignored.
        (3, Direction::Encrypt) => CipherScheme::GcmWithVector { additional_data, tag_length },
        (3, Direction::Decrypt) => CipherScheme::Gcm { vector: iv, additional_data, tag_length },
        (4, _) => CipherScheme::RsaPkcs1,
        (5, _) => oaep(functions, additional_data)?,
        (6, _) => CipherScheme::RsaBlock,
        _ => return Err(malformed()),
    })
}

/// Encrypts or decrypts a complete message, or a run of complete blocks.
pub fn cipher(input: &mut Decoder<'_>, output: &mut Encoder, direction: Direction) -> Result<()> {
    let client = client(input)?;
    let handle = input.handle()?;
    let scheme = scheme(input, direction)?;
    let data = input.bytes()?;
    let is_limited =
        matches!(scheme, CipherScheme::Gcm { .. } | CipherScheme::GcmWithVector { .. });
    // AES-GCM input has a size limit. When decrypting, allow 16 extra bytes for the tag.
    if is_limited
        && data.len() > MAX_SINGLE_PART + if direction == Direction::Decrypt { 16 } else { 0 }
    {
        return Err(Error::new(
            ErrorKind::Data,
            format!("AES-GCM accepts at most {MAX_SINGLE_PART} bytes"),
        ));
    }
    let reason = match &scheme {
        CipherScheme::RsaOaepWithMask { .. } => {
            "the key, a hash function or the label is wrong. Pass the same OAEPParameterSpec on \
             both sides: by default, Java's built-in provider uses SHA-1 for MGF1, while the HSM \
             uses the hash in the cipher's name"
        }
        _ if is_limited => {
            "the key, the IV, the additional data or the tag is wrong. The HSM generates its own \
             IV, so use the one that getIV() returned after doFinal"
        }
        _ => "the data can't be decrypted with this key",
    };
    let result = client.send(request("Cipher", Operation::Use), |admitted| {
        let begun = admitted.begin_encryption(handle, scheme, direction).into_result()?;
        let ended = admitted.end_encryption(begun, data).into_result();
        ended.map_err(|status| match status.code {
            ReturnCode::UNWRAP_FAILED => {
                let forbidden = fips_mode_hint(&status);
                Error::new(ErrorKind::Data, forbidden.unwrap_or_else(|| reason.to_owned()))
            }
            _ => status.into(),
        })
    })?;
    output.bytes(&result);
    Ok(())
}

/// Reads a wrap mechanism, numbered as in the Java class `WrapMode`. Modes that wrap with an
/// ordinary cipher also return that cipher, which takes precedence over the mechanism.
fn wrapping(input: &mut Decoder<'_>) -> Result<(WrapMechanism, Option<CipherScheme>)> {
    use wrap::Mechanism::{
        AesGcm, AesKeyWrapPadPkcs5, CloudHsmAesGcm, NistAesWrapNoPad, NistAesWrapPad, RsaAes,
        RsaOaep, RsaPkcs,
    };
    let (number, functions) = (input.byte()?, oaep_hashes(input)?);
    let (tag_length, iv) = (input.byte()?, input.bytes()?.to_vec());
    let additional_data = input.bytes()?.to_vec();
    let (mechanism, cipher) = match number {
        0 => (NistAesWrapNoPad, None),
        1 => (AesKeyWrapPadPkcs5, None),
        2 => (NistAesWrapPad, None),
        3 if iv.is_empty() => (CloudHsmAesGcm, None),
        3 => (AesGcm, None),
        4 => (RsaPkcs, None),
        5 => (RsaOaep, Some(oaep(functions, additional_data.clone())?)),
        6 => (RsaAes, None),
        // Java uses AES-CBC only for unwrapping. The mechanism is ignored when a cipher is given,
        // so `NistAesWrapNoPad` is a placeholder.
        7 => (NistAesWrapNoPad, Some(CipherScheme::Cbc(iv.clone()))),
        _ => return Err(malformed()),
    };
    let how = WrapMechanism {
        mechanism,
        hash: functions[0].map_or(wrap::Hash::Sha1, wrap::Hash::from),
        initialization_vector: (cipher.is_none() && !iv.is_empty()).then_some(iv),
        additional_data,
        tag_length,
    };
    Ok((how, cipher))
}

/// Wraps a key. The response starts with the generated IV, which may be empty.
pub fn wrap(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = client(input)?;
    let wrapping_key = input.handle()?;
    let (how, cipher) = wrapping(input)?;
    let is_generated = how.mechanism == wrap::Mechanism::CloudHsmAesGcm;
    let wrap = WrapKey { key: input.handle()?, wrapping_key, how, header: false };
    let wrapped = client.send(request("Cipher", Operation::Use), |admitted| {
        Ok::<_, Error>(match &cipher {
            Some(cipher) => {
                admitted.wrap_key_with_cipher(wrap.key, wrapping_key, cipher).into_result()?
            }
            None => admitted.wrap_key(&wrap).into_result()?.file,
        })
    })?;
    let (iv, key) = match wrapped.split_at_checked(GCM_IV_LENGTH) {
        Some(parts) if is_generated => parts,
        _ => (&[][..], &wrapped[..]),
    };
    output.bytes(iv);
    output.bytes(key);
    Ok(())
}

/// Unwraps a key into the cluster, and responds with its properties.
pub fn unwrap(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = client(input)?;
    let unwrapping_key = input.handle()?;
    let (how, cipher) = wrapping(input)?;
    let class = Class::from_number(input.byte()?).ok_or_else(malformed)?;
    let key_type = match input.byte()? {
        ML_DSA => {
            let reason = "CloudHSM can't unwrap ML-DSA keys: generate the key pair in the HSM";
            return Err(Error::other(reason));
        }
        number => KeyType::from_number(number).ok_or_else(malformed)?,
    };
    let wrapped = input.bytes()?.to_vec();
    let template = AttributeList::read(input)?.template(&client, class, key_type)?;
    if let Some(CipherScheme::Cbc(iv)) = &cipher
        && iv.iter().all(|byte| *byte == 0)
        && client.with(|session| session.hsm_type().map_err(kmu_client::Error::from))?
            == HsmType::Hsm2m
    {
        let reason = "hsm2m.medium can't unwrap with AES-CBC and an all-zero IV";
        return Err(Error::other(reason));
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

/// Derives a secret key. Uses ECDH if the request specifies a hash function, and otherwise the
/// AES-CMAC counter KDF.
pub fn derive(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = client(input)?;
    let base = input.handle()?;
    let hash = hash(input)?;
    let width = input.length()?;
    let (first, second) = (input.bytes()?.to_vec(), input.bytes()?.to_vec());
    let derivation = match hash {
        // `first` is the peer's public point, and `second` is the KDF's shared info.
        Some(hash) => Derivation::Ecdh { point: first, hash: Some(hash), shared_info: second },
        // Without a hash function, use the counter KDF. Its input is `first`, then a counter of
        // `width` bits, then `second`.
        None => Derivation::Counter {
            function: MacScheme::Cmac,
            input: vec![
                CounterInput::Bytes(first),
                CounterInput::Counter(width / 8),
                CounterInput::Bytes(second),
            ],
        },
    };
    let key_type = KeyType::from_number(input.byte()?).ok_or_else(malformed)?;
    let attributes = AttributeList::read(input)?;
    let length = secret_length(&client, &attributes, key_type)? as usize;
    let template = attributes.template(&client, Class::Secret, key_type)?;
    let service = if hash.is_some() { "KeyAgreement" } else { "KeyGenerator" };
    client.update(request(service, Operation::Create), |admitted| {
        let derived = admitted.derive_key(base, &derivation, key_type, length, &template);
        let handle = derived.into_result()?;
        write_by_handle(&client, admitted, handle, output)
    })
}

/// Performs an ECDH key agreement and writes the raw shared secret to `output`. Fails unless ECDH
/// without a KDF is enabled.
pub fn agree(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = client(input)?;
    let (base, point) = (input.handle()?, input.bytes()?.to_vec());
    if client.rules.ecdh_without_kdf != Some(true) {
        let reason = "the shared secret can't leave the HSM: allow it with configure-jce \
             --enable-ecdh-without-kdf";
        return Err(Error::other(reason));
    }
    let derivation = Derivation::Ecdh { point, hash: None, shared_info: Vec::new() };
    let uses = [Attribute::Private, Attribute::Extractable, Attribute::Destroyable];
    let mut template = KeyTemplate::new(Booleans::of(&uses));
    template.token = false;
    client.send(request("KeyAgreement", Operation::Use), |admitted| {
        let key = admitted.describe_key(base).into_result()?;
        // The secret is as long as one coordinate, and `modulus` holds both of the public point's
        // coordinates.
        let length = key.modulus.len() / 2;
        // The HSM doesn't return a shared secret directly, so derive it as a temporary key and
        // extract that.
        let kind = KeyType::GenericSecret;
        let secret = admitted.derive_key(base, &derivation, kind, length, &template);
        let secret = secret.into_result()?;
        let bytes = admitted.extract_key(secret).into_result();
        admitted.delete_key(secret).into_result()?;
        output.bytes(&bytes?);
        Ok(())
    })
}
