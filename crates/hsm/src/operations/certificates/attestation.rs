//! Attestation. A node signs its response together with a measurement of its firmware, and the
//! client verifies the signature against the manufacturer's certificate chain. Tampered firmware
//! has a different measurement, so verification fails.

use crate::crypto::certificate;
use crate::crypto::rsa;
use crate::crypto::signature::Hash;
use crate::crypto::signed_hash::HashScheme;
use crate::operations::certificates::identity::Holder;
use crate::operations::search::get_attribute::AttributeDump;
use crate::session::Admitted;
use crate::types::{Answer, Handle, KeyPair, Outcome, ReturnCode};

/// The value that identifies unmodified firmware in an attestation. This fixed string stands in for
/// a firmware measurement (a hash of the firmware).
const MEASUREMENT: &[u8] = b"kmu firmware 1";

/// The value that replaces `MEASUREMENT` if the firmware has been tampered with, so that
/// verification fails.
const TAMPERED: &[u8] = b"kmu firmware 1, changed";

impl Admitted<'_> {
    /// Verifies the attestation of a new key pair. Returns `None` if the response has no pair.
    pub fn attest_key_pair(&mut self, answer: &Answer<KeyPair>) -> Option<bool> {
        answer.value.as_ref()?;
        // If an error prevents the attestation from being produced, report that verification
        // failed.
        Some(self.attest(&answer.attested_bytes()).unwrap_or(false))
    }

    /// Verifies the attestation of a new key. Returns `None` if the response has no key.
    pub fn attest_key(&mut self, answer: &Answer<Handle>) -> Option<bool> {
        let handle = answer.value?;
        // If an error prevents the attestation from being produced, report that verification
        // failed.
        Some(self.attest(&handle.0.to_be_bytes()).unwrap_or(false))
    }

    /// Verifies two attestations for `dump`: first for the size of its attribute data, then for the
    /// data. Stops at the first failure, so it returns `[false]`, `[true, false]` or
    /// `[true, true]`.
    pub fn attest_attributes(&mut self, dump: &AttributeDump) -> Vec<bool> {
        let data = dump.attested_bytes();
        let size = data.len().to_be_bytes();

        let mut verdicts = Vec::new();
        for attested_bytes in [size.as_slice(), data.as_slice()] {
            // Any error counts as a failed check, as in `attest_key_pair`.
            let passed = self.attest(attested_bytes).unwrap_or(false);
            verdicts.push(passed);
            if !passed {
                break;
            }
        }
        verdicts
    }

    /// Simulates both sides of an attestation: the HSM signs the response bytes in `answer`, and
    /// the client verifies the signature. Returns whether verification succeeded.
    pub(crate) fn attest(&mut self, answer: &[u8]) -> Outcome<bool> {
        let signature = self.attested_by_cluster(answer)?;
        let chain = self.manufacturer_chain()?;
        Ok(is_valid_attestation(&chain, answer, &signature))
    }

    /// Produces an attestation: signs a firmware measurement and the response with the cluster's
    /// key. The measurement is `TAMPERED` if the session's node or any responding node has tampered
    /// firmware.
    fn attested_by_cluster(&mut self, answer: &[u8]) -> Outcome<Vec<u8>> {
        let measured = if self.nodes.any_is_tampered() { TAMPERED } else { MEASUREMENT };
        let key = self.identity_key(Holder::Cluster)?;
        let hash = HashScheme::Pkcs1.hash(Hash::Sha256, &[measured, answer].concat());
        let key = self.session.engine().open(&key)?;
        Ok(key.sign_hash(HashScheme::Pkcs1, &hash, self.session.random())?)
    }
}

/// Performs the client's side of an attestation: checks that unmodified firmware signed the
/// response bytes in `answer`.
///
/// `signature` must cover `MEASUREMENT` followed by `answer`, and be made with the key of the last
/// certificate in `chain`. Each certificate must be signed by the previous one, except the first,
/// which is trusted.
fn is_valid_attestation(chain: &[Vec<u8>], answer: &[u8], signature: &[u8]) -> bool {
    let certificates: Vec<&[u8]> = chain.iter().map(Vec::as_slice).collect();
    if !certificate::is_chain(&certificates) {
        return false;
    }

    let Some(signer) = chain.last() else { return false };
    let Ok(key) = certificate::public_key(signer) else { return false };
    rsa::verify_sha256(&key, &[MEASUREMENT, answer].concat(), signature)
}

impl Answer<KeyPair> {
    /// Returns the bytes that the attestation covers: the public key's handle, then the private
    /// key's.
    pub(crate) fn attested_bytes(&self) -> Vec<u8> {
        let Some(pair) = self.value else { return Vec::new() };
        [pair.public.0.to_be_bytes(), pair.private.0.to_be_bytes()].concat()
    }
}

/// Returns `ATTESTATION_CHECK` if any attestation failed, and `code` otherwise.
#[must_use]
pub fn attested_code(code: ReturnCode, verdicts: &[bool]) -> ReturnCode {
    if verdicts.contains(&false) { ReturnCode::ATTESTATION_CHECK } else { code }
}
