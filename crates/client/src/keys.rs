//! Builds keys from the raw components that programs supply: curve OIDs, points and big integers.

use kmu_hsm::KeyMaterial;
use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::crypto::curve::{self, Curve};
use kmu_hsm::crypto::numbers;
use kmu_hsm::key::{Class, Key, KeyType};

use crate::client::Client;
use crate::error::Error;

/// The curve's DER-encoded OID, as in `CKA_EC_PARAMS`.
#[must_use]
pub fn curve_oid(curve: &Curve) -> Vec<u8> {
    let name = curve.object_identifier.as_bytes();
    // No curve OID exceeds 127 bytes, so the length fits in one byte.
    [&[0x06, name.len() as u8], name].concat()
}

/// Returns the key's curve, or `None` if it isn't an EC key on a known curve.
#[must_use]
pub fn curve_of(key: &Key) -> Option<&'static Curve> {
    if key.key_type == KeyType::Ec { curve::by_nid(key.modulus_bits) } else { None }
}

/// Strips the DER OCTET STRING header that PKCS#11 puts around a point, if there is one. The header
/// is detected by length, because a raw point can also begin with 0x04.
#[must_use]
pub fn raw_point<'p>(curve: &Curve, value: &'p [u8]) -> &'p [u8] {
    let coordinate = usize::from(curve.key_bits).div_ceil(8);
    let is_point = |value: &[u8]| [1 + coordinate, 1 + 2 * coordinate].contains(&value.len());
    match value {
        value if is_point(value) => value,
        [0x04, 0x81, length, point @ ..] | [0x04, length @ 0..=0x7f, point @ ..]
            if is_point(point) && usize::from(*length) == point.len() =>
        {
            point
        }
        _ => value,
    }
}

/// Strips the leading zeros that some programs add to a big-endian integer.
#[must_use]
pub fn strip_leading_zeros(number: &[u8]) -> &[u8] {
    let start = number.iter().position(|byte| *byte != 0).unwrap_or(number.len());
    &number[start..]
}

/// The PKCS#11 attribute types of key components, with their names for error messages.
const VALUE: (u32, &str) = (0x11, "VALUE");
const MODULUS: (u32, &str) = (0x120, "MODULUS");
const PUBLIC_EXPONENT: (u32, &str) = (0x122, "PUBLIC_EXPONENT");
const PRIVATE_EXPONENT: (u32, &str) = (0x123, "PRIVATE_EXPONENT");
const PRIMES: [u32; 2] = [0x124, 0x125];
const CRT_VALUES: [u32; 3] = [0x126, 0x127, 0x128];
const EC_PARAMS: (u32, &str) = (0x180, "EC_PARAMS");
const EC_POINT: (u32, &str) = (0x181, "EC_POINT");

impl Client {
    /// Builds a key from its components. `get` looks up a component by its PKCS#11 attribute type.
    pub fn key_from<'a>(
        &self,
        (class, key_type): (Class, KeyType),
        get: impl Fn(u32) -> Option<&'a [u8]>,
    ) -> Result<KeyMaterial, Error> {
        let required = |(number, name)| get(number).ok_or(Error::Missing(name));
        let number = |attribute| required(attribute).map(strip_leading_zeros);
        let curve = || self.curve(required(EC_PARAMS)?);
        // The `EC_POINT` or `VALUE` attribute may hold a whole DER-encoded key instead of a raw
        // value. That is allowed if the curve is Ed25519 or `EC_PARAMS` is missing.
        let is_encoded = || curve().map_or(get(EC_PARAMS.0).is_none(), Curve::is_edwards);
        Ok(match (class, key_type) {
            (Class::Secret, _) => KeyMaterial::Secret(key_type, required(VALUE)?.to_vec().into()),
            (Class::Public, KeyType::Rsa) => {
                let modulus = number(MODULUS)?;
                self.check_public_modulus(numbers::bits(modulus))?;
                KeyMaterial::Public(PublicKey::from_rsa(modulus, number(PUBLIC_EXPONENT)?)?)
            }
            (Class::Private, KeyType::Rsa) => {
                let modulus = number(MODULUS)?;
                if numbers::bits(modulus) > 4096 {
                    return Err(Error::Forbidden(
                        "an RSA key can't be larger than 4096 bits".to_owned(),
                    ));
                }
                let primes: Option<Vec<_>> = PRIMES.map(&get).into_iter().collect();
                let key = PrivateKey::from_rsa_numbers(
                    modulus,
                    number(PUBLIC_EXPONENT)?,
                    number(PRIVATE_EXPONENT)?,
                    &primes.unwrap_or_default(),
                    CRT_VALUES.map(&get),
                );
                KeyMaterial::Private(key?.der)
            }
            (Class::Public, _) => {
                let point = required(EC_POINT)?;
                KeyMaterial::Public(match PublicKey::from_der(point) {
                    Ok(key) if is_encoded() => key,
                    _ => PublicKey::from_point(curve()?, raw_point(curve()?, point))?,
                })
            }
            (Class::Private, _) => {
                let value = required(VALUE)?;
                KeyMaterial::Private(match PrivateKey::from_der(value) {
                    Ok(key) if is_encoded() => key.der,
                    _ => PrivateKey::from_scalar(curve()?, strip_leading_zeros(value))?.der,
                })
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn der_header_is_stripped_from_a_point_only_if_it_states_the_right_length() {
        for (bits, header, is_right) in [
            (384, &[0x04, 0x61][..], true),
            (384, &[0x04, 0x00], false),
            (384, &[0x04, 0x7f], false),
            (384, &[0x04, 0x81, 0x05], false),
            (521, &[0x04, 0x81, 0x85], true),
            (521, &[0x04, 0x85], false),
        ] {
            let curve = curve::CURVES.iter().find(|curve| curve.key_bits == bits).unwrap();
            let point = vec![0x04; 1 + 2 * usize::from(bits).div_ceil(8)];
            let value = [header, &point].concat();
            assert_eq!(
                raw_point(curve, &value),
                if is_right { &point } else { &value },
                "{header:?}"
            );
        }
    }
}
