//! Wrapping keys, either with kmu's header or, for use by other software, without it.

use rand_core::Rng;
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use crate::crypto::block_stream;
use crate::crypto::cipher::{self, CipherScheme, Direction};
use crate::crypto::wrap::{self, Hash, Mechanism, Parameters, WrappingKey};
use crate::operations::keys::wrap_header::WrapHeader;
use crate::operations::usage::strength::PKCS1;
use crate::session::Admitted;
use crate::session::permit::QuorumPermit;
use crate::types::event::Action;
use crate::types::{
    Answer, Attribute, Class, ClientSdk, Handle, KEY_ENCRYPTION_KEY, Key, KeyType, OpenKey,
    Outcome, Reason,
};

/// The block length of AES key wrap in bytes.
pub(crate) const BLOCK_LENGTH: usize = 8;

/// The length in bytes of the IV that the HSM generates for AES-GCM.
const GCM_VECTOR_LENGTH: usize = 12;

/// A wrapping mechanism with its parameters.
#[derive(Clone, Debug)]
pub struct WrapMechanism {
    /// The wrapping algorithm, which determines the other fields that apply.
    pub mechanism: Mechanism,
    /// The hash function, for RSA_AES and RSA_OAEP.
    pub hash: Hash,
    /// The IV, for mechanisms that need one. AES_GCM wraps with a random IV, unless a Client SDK 5
    /// caller supplies one.
    pub initialization_vector: Option<Vec<u8>>,
    /// Additional authenticated data (AAD), for GCM mechanisms.
    pub additional_data: Vec<u8>,
    /// The tag length in bytes, for GCM mechanisms.
    pub tag_length: u8,
}

/// A request to wrap a key.
pub struct WrapKey {
    /// The key to wrap.
    pub key: Handle,
    /// The handle of the key to encrypt with.
    pub wrapping_key: Handle,
    /// The mechanism and its parameters.
    pub how: WrapMechanism,
    /// Whether to add kmu's header.
    pub header: bool,
}

/// The result of wrapping a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrappedKey {
    /// The wrapped key, with the header if there is one.
    pub file: Vec<u8>,
    /// The length of the ciphertext in bytes. This is the length of `file`, minus kmu's header if
    /// there is one.
    pub length: usize,
    /// The initialization vector, if the HSM generated one.
    pub drawn_vector: Option<Vec<u8>>,
}

impl Admitted<'_> {
    /// Wraps one of the user's keys.
    ///
    /// Fails with 0xba (not extractable) if the key isn't extractable, 0xb8 (use not permitted) if
    /// the wrapping key doesn't allow wrapping, or 0x33 (bad arguments) if the key, mechanism and
    /// parameters are incompatible.
    pub fn wrap_key(&mut self, request: &WrapKey) -> Answer<WrappedKey> {
        self.prepare_audit_event(Action::Wrap, request.key);
        self.answering_locally(|hsm| {
            hsm.check_mechanism(request.how.mechanism)?;
            let (exported, wrapping_secret) =
                hsm.keys_to_wrap(request.key, request.wrapping_key)?;

            let mut method = request.how.clone();
            let generated_iv = hsm.generate_iv_if_needed(&method);
            if let Some(iv) = &generated_iv {
                method.initialization_vector = Some(iv.clone());
            }

            // The header's digest is wrapped along with the key, so that tampering is detected.
            let mut header = Vec::new();
            let mut plaintext = Zeroizing::new(Vec::new());
            if request.header {
                header = header_of(&exported.key, &method).encode();
                plaintext.extend_from_slice(&Sha256::digest(&header));
            }
            plaintext.extend_from_slice(&exported.material);

            // Padding wouldn't help a wrapping key of another type, which `wrap` rejects below.
            if method.mechanism == Mechanism::NistAesWrapNoPad
                && matches!(wrapping_secret, WrappingSecret::Aes(_))
                && !plaintext.len().is_multiple_of(BLOCK_LENGTH)
            {
                return Err(Reason::UnalignedKey.into());
            }

            let wrapped = wrap::wrap(
                method.mechanism,
                &method.parameters(),
                wrapping_secret.as_key(),
                &plaintext,
                hsm.session.random(),
            )?;
            let length = wrapped.len();
            Ok(WrappedKey { file: [header, wrapped].concat(), length, drawn_vector: generated_iv })
        })
    }

    /// Wraps one of the user's keys with a cipher such as AES-GCM, and returns just the ciphertext.
    /// ECB, CBC and CTR modes aren't supported.
    ///
    /// Fails with the same codes as [`Admitted::wrap_key`].
    pub fn wrap_key_with_cipher(
        &mut self,
        key: Handle,
        wrapping_key: Handle,
        scheme: &CipherScheme,
    ) -> Answer<Vec<u8>> {
        self.prepare_audit_event(Action::Wrap, key);
        self.answering_locally(|hsm| {
            hsm.check_cipher(scheme)?;
            let (open, wrapping) = hsm.keys_to_wrap(key, wrapping_key)?;

            let ciphertext = cipher::convert(
                scheme,
                wrapping.as_key(),
                Direction::Encrypt,
                &open.material,
                hsm.session.random(),
            )?;
            Ok(ciphertext.to_vec())
        })
    }

    /// Like [`Admitted::wrap_key_with_cipher`], but with any scheme. If the scheme needs whole
    /// blocks and has no padding, the key is padded with zeros, as PKCS#11 specifies.
    pub fn wrap_padded_key(
        &mut self,
        key: Handle,
        wrapping_key: Handle,
        scheme: &CipherScheme,
    ) -> Answer<Vec<u8>> {
        self.prepare_audit_event(Action::Wrap, key);
        self.answering_locally(|hsm| {
            hsm.check_cipher(scheme)?;
            let (exported, wrapping_secret) = hsm.keys_to_wrap(key, wrapping_key)?;

            let padded = pad_with_zeros(&exported.material, scheme);
            let ciphertext = block_stream::encrypt_or_decrypt(
                scheme,
                wrapping_secret.as_key(),
                Direction::Encrypt,
                &padded,
                hsm.session.random(),
            )?;
            Ok(ciphertext.to_vec())
        })
    }

    /// Generates an IV if the mechanism is AES-GCM, unless a Client SDK 5 caller has supplied one.
    fn generate_iv_if_needed(&mut self, how: &WrapMechanism) -> Option<Vec<u8>> {
        let uses_callers_iv =
            how.initialization_vector.is_some() && self.session.client() == ClientSdk::Five;
        if how.mechanism != Mechanism::AesGcm || uses_callers_iv {
            return None;
        }

        let mut iv = vec![0; GCM_VECTOR_LENGTH];
        self.session.random().fill_bytes(&mut iv);
        Some(iv)
    }

    /// Rejects RSA PKCS#1 v1.5 wrapping if FIPS mode forbids it.
    pub(super) fn check_mechanism(&self, mechanism: Mechanism) -> Outcome<()> {
        if mechanism == Mechanism::RsaPkcs { self.check_legacy(PKCS1) } else { Ok(()) }
    }

    /// Like [`Admitted::check_mechanism`], for a cipher that wraps or unwraps a key.
    pub(super) fn check_cipher(&self, scheme: &CipherScheme) -> Outcome<()> {
        if *scheme == CipherScheme::RsaPkcs1 { self.check_legacy(PKCS1) } else { Ok(()) }
    }

    /// Loads and decrypts the key to wrap and its wrapping key, and consumes any quorum tokens
    /// needed to use them.
    fn keys_to_wrap(
        &mut self,
        key: Handle,
        wrapping_key: Handle,
    ) -> Outcome<(OpenKey, WrappingSecret)> {
        let mut permit = self.permit();
        let open = self.key_to_export(key, wrapping_key, &mut permit)?;
        if open.key.class == Class::Public {
            return Err(Reason::PublicKey(key).into());
        }

        let wrapping = self.wrapping_key(wrapping_key, Attribute::Wrap, &mut permit)?;
        self.redeem(&mut permit)?;
        Ok((open, wrapping))
    }

    /// Returns the material of a wrapping or unwrapping key, after checking that `usage` (WRAP
    /// or UNWRAP) is set on it. RSA public keys and DES3 keys may have ENCRYPT instead of WRAP, and
    /// DES3 keys may have DECRYPT instead of UNWRAP. The built-in key encryption key allows both
    /// uses.
    pub(crate) fn wrapping_key(
        &self,
        handle: Handle,
        usage: Attribute,
        permit: &mut QuorumPermit,
    ) -> Outcome<WrappingSecret> {
        if handle == KEY_ENCRYPTION_KEY {
            return Ok(WrappingSecret::Aes(self.transport_key(handle, usage, permit)?));
        }

        let attribute = required_attribute(&self.open_key(handle)?.key, usage);
        let OpenKey { key, material } = self.key_for(handle, attribute, permit)?;
        match (key.class, key.key_type) {
            (Class::Secret, KeyType::Aes) => Ok(WrappingSecret::Aes(material)),
            (Class::Secret, KeyType::Des3) => Ok(WrappingSecret::Des3(material)),
            (Class::Public, KeyType::Rsa) => Ok(WrappingSecret::RsaPublic(material)),
            (Class::Private, KeyType::Rsa) => Ok(WrappingSecret::RsaPrivate(material)),
            _ => Err(Reason::NoWrappingKey(handle).into()),
        }
    }
}

/// Returns a copy of `material`, padded with zeros if `scheme` needs whole blocks.
fn pad_with_zeros(material: &[u8], scheme: &CipherScheme) -> Zeroizing<Vec<u8>> {
    let block_length = match scheme {
        // An AES block is twice as long as a key wrap block.
        CipherScheme::Ecb | CipherScheme::Cbc(_) => 2 * BLOCK_LENGTH,
        CipherScheme::KeyWrap(Mechanism::NistAesWrapNoPad) => BLOCK_LENGTH,
        // The key isn't padded for the other schemes.
        _ => 1,
    };

    let mut padded = Zeroizing::new(vec![0; material.len().next_multiple_of(block_length)]);
    padded[..material.len()].copy_from_slice(material);
    padded
}

/// A wrapping key's material, which is zeroized on drop.
pub(crate) enum WrappingSecret {
    Aes(Zeroizing<Vec<u8>>),
    Des3(Zeroizing<Vec<u8>>),
    RsaPublic(Zeroizing<Vec<u8>>),
    RsaPrivate(Zeroizing<Vec<u8>>),
}

impl WrappingSecret {
    pub(crate) fn as_key(&self) -> WrappingKey<'_> {
        match self {
            Self::Aes(key) => WrappingKey::Aes(key),
            Self::Des3(key) => WrappingKey::Des3(key),
            Self::RsaPublic(key) => WrappingKey::RsaPublic(key),
            Self::RsaPrivate(key) => WrappingKey::RsaPrivate(key),
        }
    }
}

impl WrapMechanism {
    pub(super) fn parameters(&self) -> Parameters<'_> {
        Parameters {
            initialization_vector: self.initialization_vector.as_deref(),
            hash: self.hash,
            additional_data: &self.additional_data,
            tag_length: self.tag_length.into(),
        }
    }
}

/// Returns the attribute that `key` needs for `usage`, which is WRAP or UNWRAP. Some keys that lack
/// `usage` itself may have ENCRYPT or DECRYPT instead.
fn required_attribute(key: &Key, usage: Attribute) -> Attribute {
    if key.booleans.has(usage) {
        return usage;
    }

    let is_rsa_public = key.class == Class::Public && key.key_type == KeyType::Rsa;
    let is_des3 = key.key_type == KeyType::Des3;
    match usage {
        Attribute::Wrap if is_rsa_public || is_des3 => Attribute::Encrypt,
        Attribute::Unwrap if is_des3 => Attribute::Decrypt,
        _ => usage,
    }
}

fn header_of(key: &Key, how: &WrapMechanism) -> WrapHeader {
    WrapHeader {
        mechanism: how.mechanism,
        hash: how.hash,
        tag_length: how.tag_length,
        class: key.class,
        key_type: key.key_type,
        booleans: key.booleans,
        initialization_vector: how.initialization_vector.clone().unwrap_or_default(),
        label: key.label.clone(),
        id: key.id.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::operations::keys::generate::PairKind;
    use crate::operations::keys::unwrap_key::BareKey;
    use crate::test_support::{cluster, logged_in};
    use crate::types::{KeyTemplate, ReturnCode};

    #[test]
    fn fips_mode_refuses_the_pkcs1_cipher_for_wrapping_and_unwrapping_with_client_sdk_5() {
        let mut session = logged_in(&cluster(), "alice");
        let mut request = session.begin(Operation::Create);
        let [public, private, secret] = [
            (Class::Public, KeyType::Rsa, Attribute::Wrap),
            (Class::Private, KeyType::Rsa, Attribute::Unwrap),
            (Class::Secret, KeyType::Aes, Attribute::Extractable),
        ]
        .map(|(class, key_type, attribute)| {
            let mut template = KeyTemplate::initial(class, key_type);
            template.booleans = template.booleans.with(attribute, true);
            template
        });
        let kind = PairKind::Rsa { modulus_bits: 2048, exponent: 65_537 };
        let pair = request.generate_key_pair(kind, &public, &private).into_result().unwrap();
        let key = request.generate_key(KeyType::Aes, 32, &secret).into_result().unwrap();
        let scheme = &CipherScheme::RsaPkcs1;
        let bare = BareKey {
            wrapped: request.wrap_key_with_cipher(key, pair.public, scheme).into_result().unwrap(),
            unwrapping_key: pair.private,
            // `unwrap_key_with_cipher` ignores this field and uses `scheme` instead.
            how: WrapMechanism {
                mechanism: Mechanism::RsaOaep,
                hash: Hash::Sha256,
                initialization_vector: None,
                additional_data: Vec::new(),
                tag_length: 0,
            },
            class: Class::Secret,
            key_type: KeyType::Aes,
        };

        for (client, expected) in [
            (ClientSdk::Three, ReturnCode::SUCCESS),
            (ClientSdk::Five, ReturnCode::POLICY_VIOLATION),
        ] {
            session.set_client(client);
            let mut request = session.begin(Operation::Create);
            let codes = [
                request.wrap_key_with_cipher(key, pair.public, scheme).status.code,
                request.wrap_padded_key(key, pair.public, scheme).status.code,
                request.unwrap_key_with_cipher(&bare, scheme, &secret).status.code,
            ];
            assert_eq!(codes, [expected; 3], "{client:?}");
        }
    }
}
