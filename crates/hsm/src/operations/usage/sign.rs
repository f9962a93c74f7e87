//! Creates and verifies signatures and MACs.

use crate::crypto::asymmetric::Algorithm;
use crate::crypto::curve;
use crate::crypto::random::Random;
use crate::crypto::signature::{self, Mechanism, Verdict};
use crate::crypto::signing_key::SigningKey;
use crate::operations::usage::signature_scheme::SignatureScheme;
use crate::session::{Admitted, Session};
use crate::types::{
    Answer, Attribute, Class, Handle, Key, KeyType, NodeStatus, OpenKey, Outcome, Refusal,
    ReturnCode,
};

impl Admitted<'_> {
    /// Signs a message with a private key.
    ///
    /// Fails with 0x32 (invalid user input) if the mechanism doesn't match the key. That is a
    /// client-side check, so the response has no node statuses.
    pub fn sign(
        &mut self,
        handle: Handle,
        mechanism: Option<&'static Mechanism>,
        message: &[u8],
    ) -> Answer<Vec<u8>> {
        let mut answer = self.answering(|hsm| {
            let private_key = hsm.open_key(handle)?.key;
            let mechanism = compatible_mechanism(mechanism, &private_key, Class::Private)?;
            let padded_length = hsm.padded_signature_length(&private_key);

            let no_further_check = |_: &Key| Ok(());
            hsm.sign_with_permit(handle, no_further_check, |session, open| {
                let (signer, random) = session.signing_key(handle, &open.material)?;
                match padded_length {
                    Some(length) => sign_padded(signer, mechanism, message, length, random),
                    None => Ok(signer.sign(mechanism, message, random)?),
                }
            })
        });

        if answer.status.code == ReturnCode::INVALID_USER_INPUT {
            answer.status.nodes = None;
        }
        answer
    }

    /// Verifies a signature with a public key.
    ///
    /// Fails with 0x32 (invalid user input) if the mechanism doesn't match the key, or 0x1b (bad
    /// PKCS data) if the signature is invalid. For an invalid signature, the response still
    /// contains a `Verdict` that gives the reason.
    #[must_use]
    pub fn verify(
        &self,
        handle: Handle,
        mechanism: Option<&'static Mechanism>,
        message: &[u8],
        signature: &[u8],
    ) -> Answer<Verdict> {
        let mut answer = Answer::of(|| {
            // A mismatched mechanism takes precedence over a key that doesn't allow verifying.
            let key = self.open_key(handle)?.key;
            let mechanism = compatible_mechanism(mechanism, &key, Class::Public)?;

            // All users can use public keys, so no quorum token is needed.
            let open = self.key_for(handle, Attribute::Verify, &mut self.permit())?;
            Ok(signature::verify(&open.material, mechanism, message, signature)?)
        });
        if answer.value.is_some_and(|verdict| verdict != Verdict::Valid) {
            answer.status.code = ReturnCode::BAD_PKCS_DATA;
        }
        answer
    }

    /// Signs with a private or secret key.
    ///
    /// Fails with 0xb8 (use not permitted) if the key doesn't allow signing, or 0x33 (bad
    /// arguments) if the scheme is incompatible with the key or the data.
    pub fn sign_with(
        &mut self,
        handle: Handle,
        scheme: SignatureScheme,
        data: &[u8],
    ) -> Answer<Vec<u8>> {
        self.answering(|hsm| {
            let check = |key: &Key| scheme.check(key, Class::Private);
            hsm.sign_with_permit(handle, check, |session, open| scheme.sign(session, open, data))
        })
    }

    /// Verifies a signature with a public or secret key.
    ///
    /// Fails with the same codes as [`Admitted::sign_with`].
    pub fn verify_with(
        &mut self,
        key: Handle,
        scheme: SignatureScheme,
        data: &[u8],
        signature: &[u8],
    ) -> Answer<bool> {
        Answer::of(|| {
            let mut permit = self.permit();
            let open = self.key_for(key, Attribute::Verify, &mut permit)?;
            scheme.check(&open.key, Class::Public)?;

            // Verification uses either a public key or, for a MAC, a secret key. Public keys have
            // no quorum, so only a secret key can need approvals.
            if open.key.class == Class::Secret {
                self.redeem(&mut permit)?;
            }
            scheme.verify(&open, data, signature)
        })
    }

    /// The length to which signatures by `key` are padded with zeros. `None` unless it is an ECDSA
    /// key and the coordinator asks for padding.
    fn padded_signature_length(&self, key: &Key) -> Option<usize> {
        let coordinator = self.session.coordinator()?;
        if key.key_type != KeyType::Ec || !coordinator.pads_signatures() {
            return None;
        }

        let curve = curve::by_nid(key.curve_nid())?;
        if curve.is_edwards() { None } else { Some(signature::padded_length(curve)) }
    }

    /// Loads a signing key, consumes any quorum approvals that it needs, and calls `sign`. `check`
    /// validates the key first, so that a key that it rejects doesn't use up approvals.
    fn sign_with_permit(
        &mut self,
        handle: Handle,
        check: impl FnOnce(&Key) -> Outcome<()>,
        sign: impl FnOnce(&mut Session, &OpenKey) -> Outcome<Vec<u8>>,
    ) -> Outcome<(Vec<u8>, Vec<NodeStatus>)> {
        let mut permit = self.permit();
        let open = self.key_for(handle, Attribute::Sign, &mut permit)?;
        check(&open.key)?;
        self.redeem(&mut permit)?;
        let signature = sign(self.session, &open)?;
        Ok((signature, self.nodes.held_on(&open.key, ReturnCode::NOT_SYNCHRONIZED)))
    }
}

/// Returns a signature padded with zeros to `length` bytes, to test how a script handles that.
fn sign_padded(
    signer: &SigningKey,
    mechanism: &Mechanism,
    message: &[u8],
    length: usize,
    random: &mut Random,
) -> Outcome<Vec<u8>> {
    // Some signatures leave no room for padding, so sign until one does.
    loop {
        let mut signature = signer.sign(mechanism, message, random)?;
        if signature.len() < length {
            signature.resize(length, 0);
            return Ok(signature);
        }
    }
}

/// Checks that `mechanism` suits the key's type and that the key is of the given `class`. Returns
/// the mechanism.
fn compatible_mechanism(
    mechanism: Option<&'static Mechanism>,
    key: &Key,
    class: Class,
) -> Outcome<&'static Mechanism> {
    let invalid = |reason: &str| Refusal::explained(ReturnCode::INVALID_USER_INPUT, reason.into());
    let algorithm = match key.key_type {
        KeyType::Rsa => Algorithm::Rsa,
        KeyType::Ec => Algorithm::Ec,
        _ => return Err(invalid("this operation requires an RSA or EC key")),
    };

    let mechanism = mechanism.ok_or(ReturnCode::INVALID_USER_INPUT)?;
    if !mechanism.fits(algorithm) {
        return Err(invalid(match algorithm {
            Algorithm::Rsa => "an RSA key requires an RSA mechanism (0 to 9)",
            _ => "an EC key requires an ECDSA mechanism (15 to 19)",
        }));
    }
    if key.class != class {
        let needed = if class == Class::Public { "public" } else { "private" };
        return Err(invalid(&format!("this operation requires the pair's {needed} key")));
    }
    Ok(mechanism)
}
