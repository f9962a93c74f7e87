//! Deprecated methods, which programs may still call. The deprecated types keep their public module,
//! `chosen`.
#![allow(deprecated)]

use crate::crypto::mac::MacScheme;
use crate::crypto::signed_hash::HashScheme;
use crate::operations::usage::signature_scheme::{MessageScheme, SignatureScheme};
use crate::session::{Admitted, Session};
use crate::types::{Answer, Attribute, Class, Handle};

impl Session {
    /// Allows new keys to have the same id as another key.
    #[deprecated(note = "use `set_client`")]
    pub fn allow_same_ids(&mut self) {
        self.allows_same_ids = true;
    }
}

impl Admitted<'_> {
    /// Signs a hash with a private key.
    #[deprecated(note = "use `sign_with`")]
    pub fn sign_hash(&mut self, key: Handle, scheme: HashScheme, hash: &[u8]) -> Answer<Vec<u8>> {
        self.sign_with(key, SignatureScheme::Hash(scheme), hash)
    }

    /// Signs a block with a private RSA key.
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

    /// Makes the authentication code of a message with a secret key.
    #[deprecated(note = "use `sign_with`")]
    pub fn authenticate(
        &mut self,
        key: Handle,
        scheme: MacScheme,
        message: &[u8],
    ) -> Answer<Vec<u8>> {
        self.sign_with(key, SignatureScheme::Mac(scheme), message)
    }

    /// Verifies a hash's signature with a public key.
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

    /// Verifies a block's signature with a public RSA key.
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

    /// Verifies the authentication code of a message with a secret key.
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
            let open = self.key_for(key, Attribute::Verify, &mut self.permit())?;
            scheme.check(&open.key, Class::Public)?;
            scheme.verify(&open, data, signature)
        })
    }
}
