//! Authenticates records that anyone may read but only kmu may change, using HMAC-SHA-256 with a
//! key derived from the cluster key.

use crate::crypto::mac::{self, MAC_LENGTH};
use crate::crypto::seal::{self, SealingKey};
use crate::types::{Outcome, ReturnCode};

/// Separates the MAC key from other keys derived from the cluster key.
const KEY_CONTEXT: &[u8] = b"kmu proof key 1";

/// Computes the MAC of a record.
pub fn compute(content: &[u8], cluster_key: &SealingKey) -> [u8; MAC_LENGTH] {
    mac::authenticate(&seal::derived_key(KEY_CONTEXT, cluster_key), content)
}

/// Verifies the MAC of a record. A missing one is invalid.
pub fn verify(content: &[u8], tag: Option<&[u8]>, cluster_key: &SealingKey) -> Outcome<()> {
    let key = seal::derived_key(KEY_CONTEXT, cluster_key);
    let valid = tag.is_some_and(|tag| mac::is_authentic(&key, content, tag));
    if valid { Ok(()) } else { Err(ReturnCode::RECORD_DAMAGED.into()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use zeroize::Zeroizing;

    #[test]
    fn only_the_content_and_the_key_of_a_proof_pass() {
        let (key, other) = (Zeroizing::new([1; 32]), Zeroizing::new([2; 32]));
        let tag = compute(b"content", &key);
        assert!(verify(b"content", Some(&tag), &key).is_ok());
        assert!(verify(b"Content", Some(&tag), &key).is_err());
        assert!(verify(b"content", Some(&tag), &other).is_err());
        assert!(verify(b"content", Some(&tag[..31]), &key).is_err());
        assert!(verify(b"content", None, &key).is_err());
    }
}
