//! DER encoding of EC keys: SEC 1's ECPrivateKey (RFC 5915) inside PKCS#8 (RFC 5208), and
//! SubjectPublicKeyInfo (RFC 5480). Ed25519 keys use the simpler encodings of RFC 8410.

use der::asn1::{BitStringRef, ContextSpecific, OctetStringRef};
use der::{Any, AnyRef, Decode, Encode, Tag, TagNumber, Tagged};
use pkcs8::PrivateKeyInfoRef;
use spki::{AlgorithmIdentifier, AlgorithmIdentifierRef, ObjectIdentifier, SubjectPublicKeyInfo};
use zeroize::Zeroizing;

use super::Error;
use super::curve::{self, Curve};

/// id-ecPublicKey, RFC 5480 section 2.1.1.
pub const EC_PUBLIC_KEY: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.10045.2.1");

/// The fields of an ECPrivateKey, parsed but not validated.
pub struct EcPrivateKey<'a> {
    /// The private scalar, big-endian.
    pub scalar: &'a [u8],
    /// The curve, or `None` if the ECPrivateKey omits it. PKCS#8 can specify it in the outer
    /// AlgorithmIdentifier instead.
    pub curve: Option<&'static Curve>,
    /// The public point, in any SEC 1 encoding.
    pub point: Option<&'a [u8]>,
}

/// Parses a SEC 1 ECPrivateKey (RFC 5915 section 3).
///
/// # Errors
/// [`Error::InvalidKey`], and the errors of [`outer_curve`].
pub fn read(bytes: &[u8]) -> Result<EcPrivateKey<'_>, Error> {
    let fields = RawFields::decode(bytes).map_err(|_| Error::InvalidKey)?;

    let point = match fields.point {
        Some(bits) => Some(bits.as_bytes().ok_or(Error::InvalidKey)?),
        None => None,
    };
    let curve = match fields.parameters {
        Some(parameters) => Some(named_curve(parameters)?),
        None => None,
    };
    Ok(EcPrivateKey { scalar: fields.scalar.as_bytes(), curve, point })
}

/// The fields of an ECPrivateKey as ASN.1 values.
struct RawFields<'a> {
    scalar: &'a OctetStringRef,
    parameters: Option<AnyRef<'a>>,
    point: Option<BitStringRef<'a>>,
}

impl<'a> RawFields<'a> {
    /// Decodes `SEQUENCE { version, scalar, [0] parameters OPTIONAL, [1] point OPTIONAL }`.
    fn decode(bytes: &'a [u8]) -> der::Result<Self> {
        AnyRef::from_der(bytes)?.sequence(|reader| {
            let version = u8::decode(reader)?;
            if version != 1 {
                return Err(Tag::Integer.value_error().into());
            }

            let scalar = Decode::decode(reader)?;
            let parameters = ContextSpecific::decode_explicit(reader, TagNumber(0))?;
            let point = ContextSpecific::decode_explicit(reader, TagNumber(1))?;
            Ok(Self {
                scalar,
                parameters: parameters.map(|field| field.value),
                point: point.map(|field| field.value),
            })
        })
    }
}

/// Returns the curve that an AlgorithmIdentifier specifies, or `None` if it has no parameters. Some
/// software omits the curve in PKCS#8.
///
/// # Errors
/// [`Error::ExplicitCurve`], [`Error::UnknownCurve`], and [`Error::InvalidKey`] for any other
/// parameters.
pub fn outer_curve(
    algorithm: &AlgorithmIdentifierRef<'_>,
) -> Result<Option<&'static Curve>, Error> {
    let Some(parameters) = algorithm.parameters else { return Ok(None) };
    Ok(Some(named_curve(parameters)?))
}

/// Looks up the named curve in an ECParameters value (RFC 5480 section 2.1.1).
fn named_curve(parameters: AnyRef<'_>) -> Result<&'static Curve, Error> {
    match parameters.tag() {
        Tag::Sequence => Err(Error::ExplicitCurve),
        Tag::ObjectIdentifier => {
            let name: ObjectIdentifier = parameters.decode_as().map_err(|_| Error::InvalidKey)?;
            curve::by_object_identifier(name).ok_or(Error::UnknownCurve)
        }
        _ => Err(Error::InvalidKey),
    }
}

/// Writes an EC key pair as PKCS#8 DER, as OpenSSL does: with the public key, and with the curve
/// only in the outer AlgorithmIdentifier. A prime256v1 key takes 138 bytes. An Ed25519 key is
/// written without its public key.
///
/// # Errors
/// [`Error::Encoding`] if a length is too large for DER.
pub fn private_key_info(
    curve: &Curve,
    secret: &[u8],
    point: &[u8],
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let key_der = Zeroizing::new(inner_key_der(curve, secret, point).map_err(|_| Error::Encoding)?);

    let algorithm = algorithm_identifier(curve);
    let algorithm_ref = AlgorithmIdentifierRef {
        oid: algorithm.oid,
        parameters: algorithm.parameters.as_ref().map(Into::into),
    };

    let private_key = OctetStringRef::new(&key_der).map_err(|_| Error::Encoding)?;
    let info = PrivateKeyInfoRef::new(algorithm_ref, private_key);
    Ok(Zeroizing::new(info.to_der().map_err(|_| Error::Encoding)?))
}

/// Encodes the key that PKCS#8 encloses: Ed25519's seed, or a SEC 1 ECPrivateKey.
fn inner_key_der(curve: &Curve, secret: &[u8], point: &[u8]) -> der::Result<Vec<u8>> {
    if curve.is_edwards() {
        return OctetStringRef::new(secret)?.to_der();
    }
    sec1::EcPrivateKey { private_key: secret, parameters: None, public_key: Some(point) }.to_der()
}

/// Writes an uncompressed point on a named curve as DER SubjectPublicKeyInfo.
///
/// # Errors
/// [`Error::Encoding`] if a length is too large for DER.
pub fn subject_public_key_info(curve: &Curve, point: &[u8]) -> Result<Vec<u8>, Error> {
    let algorithm = algorithm_identifier(curve);
    let subject_public_key = BitStringRef::from_bytes(point).map_err(|_| Error::Encoding)?;
    SubjectPublicKeyInfo { algorithm, subject_public_key }.to_der().map_err(|_| Error::Encoding)
}

/// The AlgorithmIdentifier for keys on `curve`: id-ecPublicKey with the curve as its parameter, or
/// Ed25519's own OID.
fn algorithm_identifier(curve: &Curve) -> AlgorithmIdentifier<Any> {
    let name = curve.object_identifier;
    if curve.is_edwards() {
        return AlgorithmIdentifier { oid: name, parameters: None };
    }
    AlgorithmIdentifier { oid: EC_PUBLIC_KEY, parameters: Some(Any::from(&name)) }
}
