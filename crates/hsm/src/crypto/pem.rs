//! PEM encoding (RFC 7468). Reads the common unencrypted key formats that OpenSSL writes, and
//! writes PKCS#8 and SubjectPublicKeyInfo.

use base64ct::{Base64, Encoding};
use der::asn1::OctetStringRef;
use der::{Any, Decode};
use pem_rfc7468::LineEnding;
use pkcs8::PrivateKeyInfoRef;
use spki::AlgorithmIdentifier;
use zeroize::Zeroizing;

use super::asymmetric::{DSA, PrivateKey, PublicKey};
use super::{Error, numbers};

/// The maximum size of PEM input in bytes. Real key files are much smaller.
pub const MAX_LENGTH: usize = 64 * 1024;

pub(super) const PUBLIC_LABELS: [&str; 2] = ["PUBLIC KEY", "RSA PUBLIC KEY"];

pub(super) const PRIVATE_LABELS: [&str; 5] = [
    "PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY", "DSA PRIVATE KEY", "ENCRYPTED PRIVATE KEY",
];

/// A PEM block's label and decoded contents.
type Block = (String, Zeroizing<Vec<u8>>);

/// Reads the private key in PEM input: PKCS#8, PKCS#1 (RSA), SEC 1 (EC), or OpenSSL's own form
/// (DSA). Other blocks, such as EC PARAMETERS, are skipped.
///
/// # Errors
/// [`Error::NoKey`] without a private key, [`Error::SeveralKeys`] with more than one,
/// [`Error::Encrypted`], and the errors of [`PrivateKey::from_der`].
pub fn read_private_key(text: &[u8]) -> Result<PrivateKey, Error> {
    let (label, der) = block(text, &PRIVATE_LABELS)?;
    match label.as_str() {
        "PRIVATE KEY" => PrivateKey::from_der(&der),
        "RSA PRIVATE KEY" => PrivateKey::from_pkcs1(&der),
        "EC PRIVATE KEY" => PrivateKey::from_sec1(&der, None),
        "DSA PRIVATE KEY" => from_traditional_dsa(&der),
        _ => Err(Error::Encrypted),
    }
}

/// Reads the public key in PEM input: SubjectPublicKeyInfo, or PKCS#1 (RSA).
///
/// # Errors
/// Same as [`read_private_key`].
pub fn read_public_key(text: &[u8]) -> Result<PublicKey, Error> {
    let (label, der) = block(text, &PUBLIC_LABELS)?;
    match label.as_str() {
        "PUBLIC KEY" => PublicKey::from_der(&der),
        _ => PublicKey::from_pkcs1(&der),
    }
}

/// Reads a single certificate from PEM input, and returns it as DER.
///
/// # Errors
/// `Error::NoKey` without a certificate, `Error::SeveralKeys` with more than one, and
/// `Error::InvalidKey` for invalid Base64. The DER isn't validated.
pub fn read_certificate(text: &[u8]) -> Result<Vec<u8>, Error> {
    block(text, &["CERTIFICATE"]).map(|(_, der)| der.to_vec())
}

/// Reads every certificate in PEM input, and returns them as DER, in order.
///
/// # Errors
/// [`Error::NoKey`] if there is no certificate, a block is incomplete or the input is too long, and
/// [`Error::InvalidKey`] for invalid Base64. The DER isn't validated.
pub fn read_certificates(text: &[u8]) -> Result<Vec<Vec<u8>>, Error> {
    let certificates = blocks(text, &["CERTIFICATE"])?;
    if certificates.is_empty() {
        return Err(Error::NoKey);
    }
    Ok(certificates.into_iter().map(|(_label, der)| der.to_vec()).collect())
}

/// Writes a PKCS#8 key as PEM.
///
/// # Errors
/// [`Error::Encoding`] if it is too long for PEM.
pub fn write_private_key(private_key: &[u8]) -> Result<Zeroizing<String>, Error> {
    write("PRIVATE KEY", private_key).map(Zeroizing::new)
}

/// Writes a SubjectPublicKeyInfo as PEM.
///
/// # Errors
/// [`Error::Encoding`] if it is too long for PEM.
pub fn write_public_key(public_key: &[u8]) -> Result<String, Error> {
    write("PUBLIC KEY", public_key)
}

/// Writes PEM with any label.
///
/// # Errors
/// [`Error::Encoding`] if the label is invalid or the DER is too long for PEM.
pub fn write(label: &str, der: &[u8]) -> Result<String, Error> {
    pem_rfc7468::encode_string(label, LineEnding::LF, der).map_err(|_| Error::Encoding)
}

/// Finds the only block with one of these labels. As in OpenSSL, the BEGIN and END lines stand
/// alone, the lines between them may have any length and end in LF or CRLF, and the text outside
/// blocks may be anything, even binary data.
pub(super) fn block(text: &[u8], labels: &[&str]) -> Result<Block, Error> {
    let mut matching_blocks = blocks(text, labels)?;
    let block = matching_blocks.pop().ok_or(Error::NoKey)?;
    if matching_blocks.is_empty() { Ok(block) } else { Err(Error::SeveralKeys) }
}

/// Finds all blocks with one of these labels, as [`block`] does.
fn blocks(text: &[u8], labels: &[&str]) -> Result<Vec<Block>, Error> {
    if text.len() > MAX_LENGTH {
        return Err(Error::NoKey);
    }

    let text = Zeroizing::new(String::from_utf8_lossy(text).into_owned());
    let mut lines = text.split('\n').map(str::trim_ascii_end);
    let mut matching_blocks = Vec::new();
    while let Some(line) = lines.next() {
        let Some(label) = boundary(line, "-----BEGIN ") else { continue };
        let body = read_body(&mut lines, label)?;
        if labels.contains(&label) {
            matching_blocks.push((label.to_owned(), decode(&body)?));
        }
    }
    Ok(matching_blocks)
}

/// Extracts the label from a `BEGIN` or `END` line.
fn boundary<'text>(line: &'text str, start: &str) -> Option<&'text str> {
    line.strip_prefix(start)?.strip_suffix("-----")
}

/// Collects a block's body, up to its `END` line.
fn read_body<'text>(
    lines: &mut impl Iterator<Item = &'text str>,
    label: &str,
) -> Result<Zeroizing<String>, Error> {
    // Allocate the maximum up front, because reallocating would leave secrets behind in memory.
    let mut body = Zeroizing::new(String::with_capacity(MAX_LENGTH));
    for line in lines {
        match boundary(line, "-----END ") {
            Some(end) if end == label => return Ok(body),
            Some(_) => return Err(Error::NoKey),
            None => body.push_str(line),
        }
    }
    Err(Error::NoKey)
}

/// Decodes a block's Base64 body.
fn decode(body: &str) -> Result<Zeroizing<Vec<u8>>, Error> {
    if body.starts_with("Proc-Type:") && body.contains("ENCRYPTED") {
        return Err(Error::Encrypted);
    }

    let mut digits = Zeroizing::new(String::with_capacity(body.len()));
    digits.extend(body.split_ascii_whitespace());
    Base64::decode_vec(&digits).map(Zeroizing::new).map_err(|_| Error::InvalidKey)
}

/// Parses OpenSSL's DSAPrivateKey, SEQUENCE { 0, p, q, g, y, x }, and checks that the public value
/// y matches x.
fn from_traditional_dsa(bytes: &[u8]) -> Result<PrivateKey, Error> {
    let [version, p, q, g, y, x] = numbers::read(bytes).map_err(|_| Error::InvalidKey)?;
    if version.as_slice() != [0] {
        return Err(Error::InvalidKey);
    }

    let key = from_dsa_numbers(&p, &q, &g, &x)?;

    // A DSA key's SubjectPublicKeyInfo ends with y.
    let y_der = numbers::write_one(&y)?;
    if key.public.der.ends_with(&y_der) { Ok(key) } else { Err(Error::Mismatch) }
}

/// Repackages the numbers as PKCS#8, whose parser validates them and computes the public key.
fn from_dsa_numbers(p: &[u8], q: &[u8], g: &[u8], x: &[u8]) -> Result<PrivateKey, Error> {
    let parameters_der = numbers::write(&[p, q, g])?;
    let parameters = Any::from_der(&parameters_der).map_err(|_| Error::Encoding)?;
    let algorithm = AlgorithmIdentifier { oid: DSA, parameters: Some((&parameters).into()) };

    let x_der = numbers::write_one(x)?;
    let private_key = OctetStringRef::new(&x_der).map_err(|_| Error::Encoding)?;
    PrivateKey::from_info(&PrivateKeyInfoRef::new(algorithm, private_key))
}
