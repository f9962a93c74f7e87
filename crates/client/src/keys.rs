//! Encodes curve OIDs and points, and builds keys from the raw components that programs supply.

use kmu_hsm::KeyMaterial;
use kmu_hsm::crypto::asymmetric::{PrivateKey, PublicKey};
use kmu_hsm::crypto::curve::{self, Curve};
use kmu_hsm::crypto::numbers;
use kmu_hsm::key::{Class, Key, KeyType};

use crate::client::Client;
use crate::error::Error;

const DER_OCTET_STRING: u8 = 0x04;
const DER_OBJECT_IDENTIFIER: u8 = 0x06;
const DER_SEQUENCE: u8 = 0x30;

/// Precedes a DER length of 128 to 255.
const DER_LONG_LENGTH: u8 = 0x81;

/// The number of bytes before the point in an Ed25519 SubjectPublicKeyInfo.
const ED25519_HEADER_LENGTH: usize = 12;

/// The curve's DER-encoded OID, as in `CKA_EC_PARAMS`.
#[must_use]
pub fn curve_oid(curve: &Curve) -> Vec<u8> {
    let name = curve.object_identifier.as_bytes();
    // No curve OID exceeds 127 bytes, so the length fits in one byte.
    [&[DER_OBJECT_IDENTIFIER, name.len() as u8], name].concat()
}

/// Returns the key's curve, or `None` if it isn't an EC key on a known curve.
#[must_use]
pub fn curve_of(key: &Key) -> Option<&'static Curve> {
    if key.key_type == KeyType::Ec { curve::by_nid(key.modulus_bits) } else { None }
}

/// An EC key's point as hsm2m.medium reports it: the whole SubjectPublicKeyInfo for Ed25519, and an
/// OCTET STRING for other curves.
#[must_use]
pub fn ec_point(key: &Key) -> Vec<u8> {
    // An EC key keeps its point in `modulus`.
    if key.is_edwards() {
        let public_key = PublicKey::from_point(&curve::ED25519, &key.modulus);
        return public_key.map(|key| key.der).unwrap_or_default();
    }
    octet_string(&key.modulus)
}

/// Removes the header that [`ec_point`] adds, without checking it.
#[must_use]
pub fn strip_point_header(encoded: Vec<u8>) -> Vec<u8> {
    let header_length = match encoded[..] {
        [DER_SEQUENCE, ..] => ED25519_HEADER_LENGTH,
        [_, DER_LONG_LENGTH, ..] => 3,
        _ => 2,
    };
    encoded.into_iter().skip(header_length).collect()
}

/// Wraps an EC point in a DER OCTET STRING. Points are never longer than 255 bytes.
#[must_use]
pub fn octet_string(point: &[u8]) -> Vec<u8> {
    let length = u8::try_from(point.len()).unwrap_or(u8::MAX);
    if length < 0x80 {
        [&[DER_OCTET_STRING, length], point].concat()
    } else {
        [&[DER_OCTET_STRING, DER_LONG_LENGTH, length], point].concat()
    }
}

/// Strips the DER OCTET STRING header that PKCS#11 puts around a point, if there is one. The header
/// is detected by length, because a raw point can also begin with 0x04.
#[must_use]
pub fn raw_point<'p>(curve: &Curve, value: &'p [u8]) -> &'p [u8] {
    if has_point_length(curve, value) {
        return value;
    }

    let (stated_length, point) = match value {
        [DER_OCTET_STRING, DER_LONG_LENGTH, length, point @ ..] => (*length, point),
        [DER_OCTET_STRING, length @ 0..=0x7f, point @ ..] => (*length, point),
        _ => return value,
    };
    let is_wrapped_point =
        usize::from(stated_length) == point.len() && has_point_length(curve, point);
    if is_wrapped_point { point } else { value }
}

/// Whether `value` is as long as a compressed or uncompressed point on `curve`.
fn has_point_length(curve: &Curve, value: &[u8]) -> bool {
    let coordinate = usize::from(curve.key_bits).div_ceil(8);
    value.len() == 1 + coordinate || value.len() == 1 + 2 * coordinate
}

/// Strips the leading zeros that some programs add to a big-endian integer.
#[must_use]
pub fn strip_leading_zeros(number: &[u8]) -> &[u8] {
    let start = number.iter().position(|byte| *byte != 0).unwrap_or(number.len());
    &number[start..]
}

/// A part of a key, such as its modulus.
struct Component {
    /// The PKCS#11 attribute type.
    attribute: u32,
    /// The name for error messages.
    name: &'static str,
}

const VALUE: Component = Component { attribute: 0x11, name: "VALUE" };
const MODULUS: Component = Component { attribute: 0x120, name: "MODULUS" };
const PUBLIC_EXPONENT: Component = Component { attribute: 0x122, name: "PUBLIC_EXPONENT" };
const PRIVATE_EXPONENT: Component = Component { attribute: 0x123, name: "PRIVATE_EXPONENT" };
const EC_PARAMS: Component = Component { attribute: 0x180, name: "EC_PARAMS" };
const EC_POINT: Component = Component { attribute: 0x181, name: "EC_POINT" };

/// The attribute types of an RSA key's optional components.
const PRIMES: [u32; 2] = [0x124, 0x125];
const CRT_VALUES: [u32; 3] = [0x126, 0x127, 0x128];

impl Client {
    /// Builds a key from its components. `get` looks up a component by its PKCS#11 attribute type.
    pub fn key_from<'a>(
        &self,
        (class, key_type): (Class, KeyType),
        get: impl Fn(u32) -> Option<&'a [u8]>,
    ) -> Result<KeyMaterial, Error> {
        let components = KeyComponents { client: self, get: &get };
        Ok(match (class, key_type) {
            (Class::Secret, _) => {
                KeyMaterial::Secret(key_type, components.required(VALUE)?.to_vec().into())
            }
            (Class::Public, KeyType::Rsa) => KeyMaterial::Public(components.rsa_public_key()?),
            (Class::Private, KeyType::Rsa) => {
                KeyMaterial::Private(components.rsa_private_key()?.der)
            }
            (Class::Public, _) => KeyMaterial::Public(components.ec_public_key()?),
            (Class::Private, _) => KeyMaterial::Private(components.ec_private_key()?.der),
        })
    }
}

/// The components that a program supplied for one key.
struct KeyComponents<'c, 'a> {
    client: &'c Client,
    get: &'c dyn Fn(u32) -> Option<&'a [u8]>,
}

impl<'a> KeyComponents<'_, 'a> {
    fn rsa_public_key(&self) -> Result<PublicKey, Error> {
        let modulus = self.integer(MODULUS)?;
        self.client.check_public_modulus(numbers::bits(modulus))?;
        Ok(PublicKey::from_rsa(modulus, self.integer(PUBLIC_EXPONENT)?)?)
    }

    fn rsa_private_key(&self) -> Result<PrivateKey, Error> {
        let modulus = self.integer(MODULUS)?;
        if numbers::bits(modulus) > 4096 {
            return Err(Error::Forbidden("an RSA key can't be larger than 4096 bits".to_owned()));
        }

        // The primes and CRT values are optional. One prime without the other is ignored.
        let primes = match PRIMES.map(self.get) {
            [Some(p), Some(q)] => vec![p, q],
            _ => Vec::new(),
        };
        Ok(PrivateKey::from_rsa_numbers(
            modulus,
            self.integer(PUBLIC_EXPONENT)?,
            self.integer(PRIVATE_EXPONENT)?,
            &primes,
            CRT_VALUES.map(self.get),
        )?)
    }

    fn ec_public_key(&self) -> Result<PublicKey, Error> {
        let point = self.required(EC_POINT)?;
        // Despite its name, the attribute may hold a whole DER-encoded key.
        if let Ok(key) = PublicKey::from_der(point)
            && self.allows_encoded_key()
        {
            return Ok(key);
        }

        let curve = self.curve()?;
        Ok(PublicKey::from_point(curve, raw_point(curve, point))?)
    }

    fn ec_private_key(&self) -> Result<PrivateKey, Error> {
        let value = self.required(VALUE)?;
        if let Ok(key) = PrivateKey::from_der(value)
            && self.allows_encoded_key()
        {
            return Ok(key);
        }

        Ok(PrivateKey::from_scalar(self.curve()?, strip_leading_zeros(value))?)
    }

    /// Whether `EC_POINT` or `VALUE` may hold a whole DER-encoded key instead of a raw value.
    fn allows_encoded_key(&self) -> bool {
        let is_curve_missing = (self.get)(EC_PARAMS.attribute).is_none();
        is_curve_missing || self.curve().is_ok_and(Curve::is_edwards)
    }

    fn curve(&self) -> Result<&'static Curve, Error> {
        self.client.curve(self.required(EC_PARAMS)?)
    }

    fn integer(&self, component: Component) -> Result<&'a [u8], Error> {
        self.required(component).map(strip_leading_zeros)
    }

    fn required(&self, component: Component) -> Result<&'a [u8], Error> {
        (self.get)(component.attribute).ok_or(Error::Missing(component.name))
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
