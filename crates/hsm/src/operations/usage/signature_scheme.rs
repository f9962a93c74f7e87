//! Signature and MAC schemes, and the keys that each one accepts.

use ctutils::CtEq;

use crate::crypto::asymmetric::PrivateKey;
use crate::crypto::mac::MacScheme;
use crate::crypto::ml_dsa::Message;
use crate::crypto::signed_hash::{self, HashScheme};
use crate::crypto::{bare_rsa, ed25519};
use crate::session::Session;
use crate::types::{Class, Key, KeyType, OpenKey, Outcome, Reason, Refusal};

/// Selects the signing or MAC algorithm, and the form of its input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignatureScheme {
    /// A signature scheme whose input is a message digest, as computed by [`HashScheme::hash`].
    Hash(HashScheme),
    /// Raw RSA: a block that the caller has padded, which must be less than the modulus.
    Block,
    /// A signature scheme whose input is the whole message rather than a digest. The exception is
    /// `MlDsaMu`, which takes a precomputed hash.
    Message(MessageScheme),
    /// A message authentication code (MAC), computed with a secret key.
    Mac(MacScheme),
}

/// A signature scheme for whole messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageScheme {
    /// Ed25519 (RFC 8032).
    Ed25519,
    /// ML-DSA (FIPS 204), with an empty context.
    MlDsa,
    /// ML-DSA, where the message is replaced by the 64 bytes that FIPS 204 calls mu.
    MlDsaMu,
}

impl MessageScheme {
    fn message(self, message: &[u8]) -> Message<'_> {
        if self == Self::MlDsaMu { Message::Mu(message) } else { Message::Whole(message) }
    }
}

impl SignatureScheme {
    /// Checks that a key is compatible with the scheme. `half` is the half of a key pair (public or
    /// private) that the operation needs.
    ///
    /// For `Hash` and `Block`, the key's type and class aren't checked here. The wrong kind of key
    /// causes an error during signing or verification instead.
    pub(crate) fn check(self, key: &Key, half: Class) -> Outcome<()> {
        let fits = match self {
            Self::Hash(HashScheme::Pss(hash, salt_length)) => {
                let longest = hash.longest_salt(&key.modulus);
                return check_salt_length(salt_length, longest);
            }
            Self::Hash(_) | Self::Block => true,
            Self::Message(MessageScheme::Ed25519) => key.is_edwards() && key.class == half,
            // The other message schemes need an ML-DSA key, which has a parameter set.
            Self::Message(_) => key.parameter_set().is_some() && key.class == half,
            // HMAC accepts any type of secret key.
            Self::Mac(MacScheme::Hmac(_)) => key.class == Class::Secret,
            Self::Mac(MacScheme::Cmac) => {
                key.class == Class::Secret && key.key_type == KeyType::Aes
            }
        };
        if fits { Ok(()) } else { Err(Reason::OtherType(key.handle).into()) }
    }

    /// Signs `data` with the key `open`, or computes its MAC.
    pub(super) fn sign(
        self,
        session: &mut Session,
        open: &OpenKey,
        data: &[u8],
    ) -> Outcome<Vec<u8>> {
        Ok(match self {
            Self::Hash(scheme) => {
                let (key, random) = session.signing_key(open.key.handle, &open.material)?;
                key.sign_hash(scheme, data, random)?
            }
            Self::Block => {
                let (key, random) = session.signing_key(open.key.handle, &open.material)?;
                key.sign_block(data, random)?
            }
            // An ML-DSA key has a parameter set, and an Ed25519 key has none.
            Self::Message(scheme) => match open.key.parameter_set() {
                Some(set) => set.sign(&open.material, scheme.message(data), session.random())?,
                None => {
                    let (_, seed) = PrivateKey::scalar(&open.material)?;
                    ed25519::sign(&seed, data)?
                }
            },
            Self::Mac(scheme) => scheme.code(&open.material, data)?,
        })
    }

    /// Returns whether `signature` is a valid signature or MAC of `data` for the key `open`.
    pub(crate) fn verify(self, open: &OpenKey, data: &[u8], signature: &[u8]) -> Outcome<bool> {
        Ok(match self {
            Self::Hash(scheme) => signed_hash::verify(&open.material, scheme, data, signature)?,
            Self::Block => bare_rsa::verify(&open.material, data, signature)?,
            // An ML-DSA key has a parameter set. An Ed25519 key has none, and keeps its point in
            // `modulus`.
            Self::Message(scheme) => match open.key.parameter_set() {
                Some(set) => set.verify(&open.material, scheme.message(data), signature)?,
                None => ed25519::verify(&open.key.modulus, data, signature),
            },
            Self::Mac(scheme) => {
                scheme.code(&open.material, data)?.as_slice().ct_eq(signature).into()
            }
        })
    }
}

fn check_salt_length(length: usize, longest: usize) -> Outcome<()> {
    if length > longest {
        let reason = format!("the salt of this key's signatures has up to {longest} bytes");
        return Err(Refusal::arguments(reason));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::crypto::signature::Hash;
    use crate::operations::keys::import::KeyMaterial;
    use crate::test_support::{cluster, logged_in};
    use crate::types::{Attribute, KeyTemplate};

    /// Uses a 2049-bit key, whose encoded message is one byte shorter than its modulus.
    #[test]
    fn pss_salt_is_rejected_if_it_is_too_long_for_the_key() {
        let mut session = logged_in(&cluster(), "alice");
        let pair = PrivateKey::generate_weak_rsa(2049, 65_537, session.random()).unwrap();
        assert_eq!(pair.public.modulus_bits, 2049);
        let mut request = session.begin(Operation::Create);
        let [private, public] = [
            (KeyMaterial::Private(pair.der), Class::Private, Attribute::Sign),
            (KeyMaterial::Public(pair.public), Class::Public, Attribute::Verify),
        ]
        .map(|(material, class, usage)| {
            let mut template = KeyTemplate::initial(class, KeyType::Rsa);
            template.booleans = template.booleans.with(usage, true);
            request.create_object(material, &template).into_result().unwrap()
        });
        let pss = |salt| SignatureScheme::Hash(HashScheme::Pss(Hash::Sha256, salt));
        let digest = Hash::Sha256.of(b"message");

        let signature = request.sign_with(private, pss(222), &digest).into_result().unwrap();
        assert!(request.verify_with(public, pss(222), &digest, &signature).into_result().unwrap());
        let refusals = [
            request.sign_with(private, pss(223), &digest).status,
            request.verify_with(public, pss(223), &digest, &signature).status,
        ];
        for status in &refusals {
            let detail = status.detail.as_ref().map(ToString::to_string).unwrap_or_default();
            assert!(detail.contains("up to 222 bytes"), "{refusals:?}");
        }
    }
}
