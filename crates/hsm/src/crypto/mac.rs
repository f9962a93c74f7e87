//! Message authentication: HMAC (RFC 2104) and AES-CMAC (SP 800-38B).

use aws_lc_rs::cmac;
use aws_lc_rs::hmac::{self, HMAC_SHA256, Key};

use super::Error;
use super::signature::Hash;

/// A message authentication scheme.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MacScheme {
    /// HMAC with the given hash function.
    Hmac(Hash),
    /// AES-CMAC, which requires a 16-, 24- or 32-byte key.
    Cmac,
}

impl MacScheme {
    /// Computes the MAC of `message`.
    ///
    /// # Errors
    /// [`Error::KeyLength`] if a CMAC key doesn't have the length of an AES key.
    pub fn code(self, key: &[u8], message: &[u8]) -> Result<Vec<u8>, Error> {
        match self {
            Self::Hmac(hash) => {
                let algorithm = match hash {
                    Hash::Sha1 => hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
                    Hash::Sha224 => hmac::HMAC_SHA224,
                    Hash::Sha256 => hmac::HMAC_SHA256,
                    Hash::Sha384 => hmac::HMAC_SHA384,
                    Hash::Sha512 => hmac::HMAC_SHA512,
                };
                Ok(hmac::sign(&Key::new(algorithm, key), message).as_ref().to_vec())
            }
            Self::Cmac => {
                let algorithm = match key.len() {
                    16 => cmac::AES_128,
                    24 => cmac::AES_192,
                    32 => cmac::AES_256,
                    _ => return Err(Error::KeyLength),
                };
                let key = cmac::Key::new(algorithm, key).map_err(|_| Error::KeyLength)?;
                let code = cmac::sign(&key, message).map_err(|_| Error::KeyLength)?;
                Ok(code.as_ref().to_vec())
            }
        }
    }

    /// The length of the MAC in bytes.
    #[must_use]
    pub fn length(self) -> usize {
        match self {
            Self::Hmac(hash) => hash.length(),
            Self::Cmac => 16,
        }
    }
}

/// The length in bytes of the MACs that kmu uses internally.
pub const MAC_LENGTH: usize = 32;

/// Computes the HMAC-SHA-256 of `message`.
#[must_use]
pub fn authenticate(key: &[u8; 32], message: &[u8]) -> [u8; MAC_LENGTH] {
    let mut code = [0; MAC_LENGTH];
    code.copy_from_slice(hmac::sign(&Key::new(HMAC_SHA256, key), message).as_ref());
    code
}

/// Checks a message's authentication code (HMAC-SHA-256) in constant time.
#[must_use]
pub fn is_authentic(key: &[u8; 32], message: &[u8], code: &[u8]) -> bool {
    hmac::verify(&Key::new(HMAC_SHA256, key), message, code).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::openssl_oracle::{digits, openssl};

    /// RFC 4231 section 4.3, and SP 800-38B appendix D.1 (the empty message).
    #[test]
    fn hmac_and_cmac_match_published_test_vectors() {
        let code = |scheme: MacScheme, key: &[u8], message: &[u8]| {
            let code = scheme.code(key, message).unwrap();
            assert_eq!(code.len(), scheme.length());
            digits(&code)
        };
        let message = b"what do ya want for nothing?";
        for (hash, begin) in [
            (Hash::Sha224, "a30e01098bc6dbbf"),
            (Hash::Sha256, "5bdcc146bf60754e"),
            (Hash::Sha384, "af45d2e376484031"),
            (Hash::Sha512, "164b7a7bfcf819e2"),
        ] {
            assert!(code(MacScheme::Hmac(hash), b"Jefe", message).starts_with(begin), "{hash:?}");
        }
        let key = 0x2b7e_1516_28ae_d2a6_abf7_1588_09cf_4f3c_u128.to_be_bytes();
        assert_eq!(code(MacScheme::Cmac, &key, b""), "bb1d6929e95937287fa37d129b756746");
        assert_eq!(MacScheme::Cmac.code(&key[1..], b""), Err(Error::KeyLength));
    }

    #[test]
    #[ignore = "needs openssl"]
    fn hmac_sha256_matches_openssl() {
        let key = [0xab; 32];
        let option = format!("hexkey:{}", digits(&key));
        let arguments = ["dgst", "-sha256", "-binary", "-mac", "HMAC", "-macopt", option.as_str()];
        assert_eq!(openssl(&arguments, b"message").unwrap(), authenticate(&key, b"message"));
    }

    #[test]
    fn mac_verification_fails_if_any_input_is_changed() {
        let key = [7; 32];
        let code = authenticate(&key, b"message");
        assert!(is_authentic(&key, b"message", &code));
        assert!(!is_authentic(&key, b"massage", &code));
        assert!(!is_authentic(&[8; 32], b"message", &code));
        assert!(!is_authentic(&key, b"message", &code[..31]));
        for at in 0..MAC_LENGTH {
            let mut changed = code;
            changed[at] ^= 1;
            assert!(!is_authentic(&key, b"message", &changed));
        }
    }
}
