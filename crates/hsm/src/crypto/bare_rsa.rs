//! Raw RSA, for clients that apply their own padding. A block is as long as the modulus.

use pkcs8::DecodePrivateKey;
use rand_core::CryptoRng;
use rsa::hazmat::{rsa_decrypt_and_check, rsa_encrypt};
use rsa::traits::PublicKeyParts;
use rsa::{BoxedUint, PrivateKey, PublicKey};
use spki::DecodePublicKey;
use zeroize::Zeroizing;

use super::Error;

/// Applies the raw RSA private-key operation to `block`.
pub(super) fn sign(
    key: &PrivateKey,
    block: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error> {
    let block = number(key, block)?;
    let signature =
        rsa_decrypt_and_check(key, Some(random), &block).map_err(|_| Error::InvalidKey)?;
    Ok(bytes(key, &signature))
}

/// Verifies a raw RSA signature of `block`. `public_key` is a DER SubjectPublicKeyInfo.
///
/// # Errors
/// [`Error::InvalidKey`] if the key isn't RSA, or the block or signature isn't less than the
/// modulus.
pub fn verify(public_key: &[u8], block: &[u8], signature: &[u8]) -> Result<bool, Error> {
    let key = super::rsa::verifying_key(public_key)?;
    let block = number(&key, block)?;
    let signature = number(&key, signature)?;

    let signed_block = rsa_encrypt(&key, &signature).map_err(|_| Error::InvalidKey)?;
    Ok(signed_block == block)
}

/// Encrypts a block with raw RSA. `public_key` is a DER SubjectPublicKeyInfo.
pub(super) fn encrypt(public_key: &[u8], block: &[u8]) -> Result<Vec<u8>, Error> {
    let key = PublicKey::from_public_key_der(public_key).map_err(|_| Error::WrappingKey)?;
    let number = number(&key, block).map_err(|_| Error::PlaintextLength)?;
    let ciphertext = rsa_encrypt(&key, &number).map_err(|_| Error::PlaintextLength)?;
    Ok(bytes(&key, &ciphertext))
}

/// Decrypts a block with raw RSA. `private_key` is DER PKCS#8.
pub(super) fn decrypt(
    private_key: &[u8],
    block: &[u8],
    random: &mut dyn CryptoRng,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let key = PrivateKey::from_pkcs8_der(private_key).map_err(|_| Error::WrappingKey)?;
    sign(&key, block, random).map(Zeroizing::new).map_err(|_| Error::Unwrap)
}

fn number(key: &impl PublicKeyParts, block: &[u8]) -> Result<BoxedUint, Error> {
    let modulus = key.n().as_ref();
    let number =
        BoxedUint::from_be_slice(block, modulus.bits_precision()).map_err(|_| Error::InvalidKey)?;
    if number < *modulus { Ok(number) } else { Err(Error::InvalidKey) }
}

fn bytes(key: &impl PublicKeyParts, number: &BoxedUint) -> Vec<u8> {
    let bytes = number.to_be_bytes();
    bytes[bytes.len().saturating_sub(key.size())..].to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::signed_hash::HashScheme;
    use crate::crypto::{engine::Engine, random, rsa, signature::Hash};

    #[test]
    fn aws_lc_and_portable_code_produce_the_same_raw_rsa_signature() {
        let mut random = random::from_system().unwrap();
        let private = rsa::generate(2048, 65_537, &mut random).unwrap();
        let [fast, portable] =
            [Engine::AwsLc, Engine::Portable].map(|engine| engine.open(&private).unwrap());
        for block in [&[0x7f; 256][..], &[1; 255], &[0; 256], &[9], &[0xff; 256], &[1; 257]] {
            let signature = fast.sign_block(block, &mut random);
            assert_eq!(signature, portable.sign_block(block, &mut random), "{block:?}");
            assert_eq!(signature.is_ok(), block.len() < 257 && block[0] != 0xff);
        }
    }

    #[test]
    fn raw_signature_of_pkcs1_padded_block_verifies_as_pkcs1() {
        let mut random = random::from_system().unwrap();
        let private = rsa::generate(1024, 65_537, &mut random).unwrap();
        let public = rsa::public_key_of(&private).unwrap();
        let key = Engine::Portable.open(&private).unwrap();
        let info = HashScheme::Pkcs1.hash(Hash::Sha256, b"message");
        let padding = vec![0xff; 128 - 3 - info.len()];
        let block = [&[0, 1], padding.as_slice(), &[0], info.as_slice()].concat();
        let signature = key.sign_block(&block, &mut random).unwrap();
        assert!(rsa::verify_sha256(&public, b"message", &signature));
        assert_eq!(verify(&public, &block, &signature), Ok(true));
        assert_eq!(verify(&public, &block[2..], &signature), Ok(false));
        assert_eq!(key.sign_block(&[0xff; 128], &mut random), Err(Error::InvalidKey));
    }
}
