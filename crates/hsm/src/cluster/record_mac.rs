//! Authenticates records that anyone may read but only kmu may change, using HMAC-SHA-256 with a
//! key derived from the cluster key.

use aws_lc_rs::hmac;

use crate::crypto::seal::{self, SealingKey};
use crate::types::{Outcome, ReturnCode};

/// Domain separation label for deriving the MAC key from the cluster key.
const KEY_CONTEXT: &[u8] = b"kmu proof key 1";

/// The key that authenticates records.
pub struct MacKey(hmac::Key);

impl MacKey {
    pub fn new(cluster_key: &SealingKey) -> Self {
        let derived = seal::derived_key(KEY_CONTEXT, cluster_key);
        Self(hmac::Key::new(hmac::HMAC_SHA256, derived.as_ref()))
    }

    /// Returns the HMAC-SHA-256 tag for `content`.
    pub fn compute(&self, content: &[u8]) -> Vec<u8> {
        hmac::sign(&self.0, content).as_ref().to_vec()
    }

    /// Fails with `RECORD_DAMAGED` if `tag` is missing or doesn't match `content`.
    pub fn verify(&self, content: &[u8], tag: Option<&[u8]>) -> Outcome<()> {
        let valid = tag.is_some_and(|tag| hmac::verify(&self.0, content, tag).is_ok());
        if valid { Ok(()) } else { Err(ReturnCode::RECORD_DAMAGED.into()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use zeroize::Zeroizing;

    #[test]
    fn a_mac_is_valid_only_for_its_content_and_key() {
        let [key, other] = [1, 2].map(|byte| MacKey::new(&Zeroizing::new([byte; 32])));
        let tag = key.compute(b"content");
        assert!(key.verify(b"content", Some(&tag)).is_ok());
        assert!(key.verify(b"Content", Some(&tag)).is_err());
        assert!(other.verify(b"content", Some(&tag)).is_err());
        assert!(key.verify(b"content", Some(&tag[..31])).is_err());
        assert!(key.verify(b"content", None).is_err());
    }
}
