//! Deprecated methods, kept for compatibility. Deprecated types aren't here: moving them out of
//! their module, `chosen`, would change their public paths.
#![allow(deprecated)]

use crate::crypto::mac::MacScheme;
use crate::crypto::signed_hash::HashScheme;
use crate::operations::usage::signature_scheme::{MessageScheme, SignatureScheme};
use crate::session::{Admitted, Session};
use crate::types::{Answer, Attribute, Class, Handle};

impl Session {
    /// Allows several keys to have the same ID. On hsm1.medium, creating a key with a duplicate ID
    /// still fails.
    #[deprecated(note = "use `set_client`")]
    pub fn allow_same_ids(&mut self) {
        self.set_allows_same_ids(true);
    }
}

impl Admitted<'_> {
    /// Signs a hash with a private key.
    #[deprecated(note = "use `sign_with`")]
    pub fn sign_hash(&mut self, key: Handle, scheme: HashScheme, hash: &[u8]) -> Answer<Vec<u8>> {
        self.sign_with(key, SignatureScheme::Hash(scheme), hash)
    }

    /// Signs a caller-padded block with an RSA private key (raw RSA).
    #[deprecated(note = "use `sign_with`")]
    pub fn sign_block(&mut self, key: Handle, block: &[u8]) -> Answer<Vec<u8>> {
        self.sign_with(key, SignatureScheme::Block, block)
    }

    /// Signs a message with a private key.
    #[deprecated(note = "use `sign_with`")]
    pub fn sign_message(
        &mut self,
        key: Handle,
        scheme: MessageScheme,
        message: &[u8],
    ) -> Answer<Vec<u8>> {
        self.sign_with(key, SignatureScheme::Message(scheme), message)
    }

    /// Computes the MAC of a message with a secret key.
    #[deprecated(note = "use `sign_with`")]
    pub fn authenticate(
        &mut self,
        key: Handle,
        scheme: MacScheme,
        message: &[u8],
    ) -> Answer<Vec<u8>> {
        self.sign_with(key, SignatureScheme::Mac(scheme), message)
    }

    /// Verifies a signature over a precomputed hash with a public key.
    #[deprecated(note = "use `verify_with`")]
    #[must_use]
    pub fn verify_hash(
        &self,
        key: Handle,
        scheme: HashScheme,
        hash: &[u8],
        signature: &[u8],
    ) -> Answer<bool> {
        self.verify_with_public_key(key, SignatureScheme::Hash(scheme), hash, signature)
    }

    /// Verifies a raw RSA signature over a caller-padded block.
    #[deprecated(note = "use `verify_with`")]
    #[must_use]
    pub fn verify_block(&self, key: Handle, block: &[u8], signature: &[u8]) -> Answer<bool> {
        self.verify_with_public_key(key, SignatureScheme::Block, block, signature)
    }

    /// Verifies a message's signature with a public key.
    #[deprecated(note = "use `verify_with`")]
    #[must_use]
    pub fn verify_message(
        &self,
        key: Handle,
        scheme: MessageScheme,
        message: &[u8],
        signature: &[u8],
    ) -> Answer<bool> {
        self.verify_with_public_key(key, SignatureScheme::Message(scheme), message, signature)
    }

    /// Verifies the MAC of a message with a secret key.
    #[deprecated(note = "use `verify_with`")]
    pub fn is_authentic(
        &mut self,
        key: Handle,
        scheme: MacScheme,
        message: &[u8],
        code: &[u8],
    ) -> Answer<bool> {
        self.verify_with(key, SignatureScheme::Mac(scheme), message, code)
    }

    fn verify_with_public_key(
        &self,
        key: Handle,
        scheme: SignatureScheme,
        data: &[u8],
        signature: &[u8],
    ) -> Answer<bool> {
        Answer::of(|| {
            let open_key = self.key_for(key, Attribute::Verify, &mut self.permit())?;
            scheme.check(&open_key.key, Class::Public)?;
            scheme.verify(&open_key, data, signature)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::curve::{self, Curve};
    use crate::crypto::signature::Hash;
    use crate::test_support::{cluster_with, logged_in};
    use crate::types::attribute::Booleans;
    use crate::types::{ChosenAttributes, ChosenHalf, KeyId, Label};
    use crate::{GenerateEccKeyPair, GenerateRsaKeyPair, GenerateSymmetricKey, KeyOptions};

    /// Returns options for generating a signing key pair whose two keys share an ID.
    fn options() -> KeyOptions {
        let half = |label, usage| ChosenHalf {
            label: Label::new(label).unwrap(),
            id: KeyId::new("same").unwrap(),
            booleans: Booleans::of(&[usage]),
            modifiable: true,
        };
        let (public, hidden) = (half("public", Attribute::Verify), half("hidden", Attribute::Sign));
        let chosen = Some(ChosenAttributes { public, hidden, manage_m_value: 0 });
        KeyOptions { chosen, ..KeyOptions::default() }
    }

    #[test]
    fn deprecated_methods_can_still_sign_and_verify() {
        let settings = crate::settings::Settings { fips_mode: false, ..Default::default() };
        let mut session = logged_in(&cluster_with(settings), "alice");
        session.allow_same_ids();
        let mut hsm = session.begin_without_fault();
        let mut pair = |curve: &'static Curve| {
            let request = GenerateEccKeyPair { curve, options: options() };
            hsm.generate_ecc_key_pair(&request).into_result().unwrap()
        };
        let (ec, ed) = (pair(&curve::CURVES[1]), pair(&curve::ED25519));
        let request =
            GenerateRsaKeyPair { modulus_bits: 2048, exponent: 65537, options: options() };
        let rsa = hsm.generate_rsa_key_pair(&request).into_result().unwrap();
        let mut options = options();
        options.chosen.as_mut().unwrap().hidden.booleans =
            Booleans::of(&[Attribute::Sign, Attribute::Verify]);
        let request = GenerateSymmetricKey { key_type: 16, length: 32, options };
        let (secret, mac) =
            (hsm.generate_symmetric_key(&request).value.unwrap(), MacScheme::Hmac(Hash::Sha256));

        let by_hash = hsm.sign_hash(ec.private, HashScheme::Ecdsa, &[1; 32]).value.unwrap();
        let by_block = hsm.sign_block(rsa.private, &[1; 256]).value.unwrap();
        let by_message = hsm.sign_message(ed.private, MessageScheme::Ed25519, &[1]).value.unwrap();
        let code = hsm.authenticate(secret, mac, &[1]).value.unwrap();
        for byte in [1, 2] {
            let verdicts = [
                hsm.verify_hash(ec.public, HashScheme::Ecdsa, &[byte; 32], &by_hash),
                hsm.verify_block(rsa.public, &[byte; 256], &by_block),
                hsm.verify_message(ed.public, MessageScheme::Ed25519, &[byte], &by_message),
                hsm.is_authentic(secret, mac, &[byte], &code),
            ];
            assert_eq!(verdicts.map(|verdict| verdict.value), [Some(byte == 1); 4]);
        }
    }
}
