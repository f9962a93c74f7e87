//! Fake PEM files, for programs that require a key file. They look like private keys, but contain
//! the handle of an HSM key in place of the secret.

use der::{Decode, Encode};
use pkcs8::PrivateKeyInfoRef;

use super::curve::Curve;
use super::rsa::PKCS1_FIELDS;
use super::{Error, numbers, pem};

/// The filler that replaces the private exponent or scalar in a fake PEM file. It is repeated in
/// little-endian order.
const FILL: u32 = 0xeefc_fcea;

/// A second pattern that marks a PEM file as fake, found next to the handle if the HSM key was
/// imported. kmu accepts it in place of `FILL`, but never writes it.
const IMPORTED_MARKER: u32 = 0xcafe_feed;

/// The byte offset of the key handle in a fake RSA key's private exponent. `EC_OFFSET` is the
/// equivalent for a fake EC key's private scalar.
const RSA_OFFSET: usize = 8;
const EC_OFFSET: usize = 4;

/// What an RSA private key file contains: a reference to an HSM key, or a real key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Examined {
    /// A fake key that refers to the HSM key with this handle.
    Handle(u64),
    /// An ordinary private key with no embedded handle.
    RealKey,
}

/// Returns a fake RSA private key (PKCS#1 PEM) that refers to the HSM key `handle`.
///
/// The modulus and public exponent are real. The private exponent is filler with the handle
/// embedded in it, and has the same length as the modulus. The other fields are zero.
///
/// # Errors
/// [`Error::Encoding`] for a modulus that is too short to hold a handle.
pub fn rsa(modulus: &[u8], exponent: &[u8], handle: u64) -> Result<String, Error> {
    let private = rsa_number(modulus.len(), handle)?;
    let zero: &[u8] = &[0];
    let key = [zero, modulus, exponent, &private, zero, zero, zero, zero, zero];
    pem::write("RSA PRIVATE KEY", &numbers::write(&key)?)
}

/// Returns a fake EC private key (SEC 1 PEM) that refers to the HSM key `handle`.
///
/// The curve and public point are real. The private scalar is filler with the handle embedded in
/// it. Its length is that of a coordinate, rounded up to a multiple of eight bytes.
///
/// # Errors
/// [`Error::Encoding`] if the point is too short for its scalar to hold a handle. The point isn't
/// validated.
pub fn ec(curve: &Curve, point: &[u8], handle: u64) -> Result<String, Error> {
    // The point consists of a prefix byte and two coordinates.
    let coordinate_length = point.len().saturating_sub(1) / 2;
    let scalar = fake_value(coordinate_length.next_multiple_of(8), EC_OFFSET, handle)?;

    let key = sec1::EcPrivateKey {
        private_key: &scalar,
        parameters: Some(sec1::EcParameters::NamedCurve(curve.object_identifier)),
        public_key: Some(point),
    };
    pem::write("EC PRIVATE KEY", &key.to_der().map_err(|_| Error::Encoding)?)
}

/// Determines whether an RSA private key file (PKCS#1 or PKCS#8) holds a real key, or is a fake
/// that holds the handle of an HSM key.
///
/// # Errors
/// [`Error::InvalidKey`] or a PEM parsing error if `text` doesn't contain an RSA private key.
pub fn examine(text: &[u8]) -> Result<Examined, Error> {
    let (label, der) = pem::block(text, &["RSA PRIVATE KEY", "PRIVATE KEY"])?;
    let pkcs1 = if label == "PRIVATE KEY" {
        let info = PrivateKeyInfoRef::from_der(&der).map_err(|_| Error::InvalidKey)?;
        info.private_key.as_bytes()
    } else {
        der.as_slice()
    };

    let [_version, _modulus, _public_exponent, private_exponent, ..] =
        numbers::read::<PKCS1_FIELDS>(pkcs1).map_err(|_| Error::InvalidKey)?;
    match rsa_handle(&private_exponent) {
        Some(handle) => Ok(Examined::Handle(handle)),
        None => Ok(Examined::RealKey),
    }
}

/// Returns the dummy private exponent for a fake RSA key: a repeating pattern with `handle`
/// embedded in it. `length` is the size of the modulus in bytes.
///
/// # Errors
/// [`Error::Encoding`] for a modulus that is too short to hold a handle.
pub fn rsa_number(length: usize, handle: u64) -> Result<Vec<u8>, Error> {
    fake_value(length, RSA_OFFSET, handle)
}

/// Returns the HSM key handle embedded in the private exponent of a fake RSA key, or `None` for a
/// real exponent.
#[must_use]
pub fn rsa_handle(exponent: &[u8]) -> Option<u64> {
    extract_handle(exponent, RSA_OFFSET)
}

/// Extracts the handle from an EC private scalar. Returns `None` if the key isn't fake.
#[must_use]
pub fn ec_handle(scalar: &[u8]) -> Option<u64> {
    extract_handle(scalar, EC_OFFSET)
}

/// Returns the key handle embedded at `offset` in a private exponent or scalar, or `None` if
/// `number` belongs to a real key.
///
/// This looks for `FILL` or `IMPORTED_MARKER` in two places: the first four bytes, and the four
/// after the handle. Either one is enough. Otherwise, a slightly corrupted fake PEM file would pass
/// for a real key, and OpenSSL would sign with it.
fn extract_handle(number: &[u8], offset: usize) -> Option<u64> {
    let (handle, after_handle) = number.get(offset..)?.split_first_chunk()?;
    let is_fake = starts_with_marker(number) || starts_with_marker(after_handle);
    if is_fake { Some(u64::from_le_bytes(*handle)) } else { None }
}

fn starts_with_marker(bytes: &[u8]) -> bool {
    bytes.starts_with(&FILL.to_le_bytes()) || bytes.starts_with(&IMPORTED_MARKER.to_le_bytes())
}

fn fake_value(length: usize, offset: usize, handle: u64) -> Result<Vec<u8>, Error> {
    let mut bytes: Vec<u8> = FILL.to_le_bytes().into_iter().cycle().take(length).collect();
    let handle_bytes = bytes.get_mut(offset..offset + size_of::<u64>()).ok_or(Error::Encoding)?;
    handle_bytes.copy_from_slice(&handle.to_le_bytes());
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::curve;

    #[test]
    fn private_exponent_in_a_fake_pem_file_has_the_documented_layout() {
        let number = fake_value(256, RSA_OFFSET, 0x40019).unwrap();
        let start = [0xea, 0xfc, 0xfc, 0xee, 0xea, 0xfc, 0xfc, 0xee, 0x19, 0, 4, 0, 0, 0, 0, 0];
        assert_eq!(number[..16], start);
        assert_eq!(number[16..20], [0xea, 0xfc, 0xfc, 0xee]);
        assert_eq!(number.len(), 256);
    }

    #[test]
    fn handle_can_be_read_from_a_fake_rsa_key_with_one_corrupted_byte() {
        let number = fake_value(256, RSA_OFFSET, 0x40019).unwrap();
        for at in [0, 3, 16, 19] {
            let mut damaged = number.clone();
            damaged[at] ^= 1;
            assert_eq!(rsa_handle(&damaged), Some(0x40019), "{at}");
        }
        assert_eq!(rsa_handle(&[7; 256]), None);
        assert_eq!(ec_handle(&number[..8]), None);
    }

    #[test]
    fn ec_private_key_in_a_fake_pem_file_has_the_documented_layout() {
        for (id, length) in [(1, 24), (2, 32), (16, 32), (14, 48), (13, 32), (15, 72)] {
            let curve = curve::by_id(id).unwrap();
            let secret = curve.generate_secret(&mut crate::crypto::random::from_seed(1, 0));
            let point = curve.public_point(&secret).unwrap();
            let text = ec(curve, &point, 7).unwrap();
            let (_, der) = pem::block(text.as_bytes(), &["EC PRIVATE KEY"]).unwrap();
            let key = sec1::EcPrivateKey::from_der(&der).unwrap();
            assert_eq!(key.private_key.len(), length, "{}", curve.name);
            assert_eq!(key.private_key[..12], [0xea, 0xfc, 0xfc, 0xee, 7, 0, 0, 0, 0, 0, 0, 0]);
            assert_eq!(key.public_key, Some(point.as_slice()));
            assert_eq!(ec_handle(key.private_key), Some(7));
            assert_eq!(ec_handle(&secret), None);
        }
    }

    #[test]
    fn fake_pem_file_is_distinguished_from_a_real_private_key() {
        let modulus = [0xc1; 256];
        let text = rsa(&modulus, &[1, 0, 1], 262_169).unwrap();
        assert_eq!(examine(text.as_bytes()), Ok(Examined::Handle(262_169)));
        assert!(rsa(&[1; 8], &[3], 1).is_err());
        let random = &mut crate::crypto::random::from_seed(2, 0);
        let real = crate::crypto::rsa::generate(1024, 65_537, random).unwrap();
        let text = pem::write_private_key(&real).unwrap();
        assert_eq!(examine(text.as_bytes()), Ok(Examined::RealKey));
        for text in
            [&b"no key"[..], b"-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n"]
        {
            assert!(examine(text).is_err());
        }
    }
}
