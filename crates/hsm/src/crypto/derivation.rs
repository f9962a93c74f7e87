//! Key derivation: ECDH (SP 800-56A) with the ANSI X9.63 KDF, and the counter-mode KDF of SP
//! 800-108.

use zeroize::Zeroizing;

use super::Error;
use super::asymmetric::PrivateKey;
use super::mac::MacScheme;
use super::signature::Hash;

/// A derivation scheme with its parameters.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Derivation {
    /// ECDH between an EC private key and a peer's public key.
    Ecdh {
        /// The peer's public point, in any SEC 1 encoding.
        point: Vec<u8>,
        /// The hash function for the ANSI X9.63 KDF. If `None`, the key is taken from the end of
        /// the shared secret.
        hash: Option<Hash>,
        /// The X9.63 SharedInfo, which both parties pass to the KDF.
        shared_info: Vec<u8>,
    },
    /// The SP 800-108 counter-mode KDF, applied to a secret key.
    Counter {
        /// The MAC to use as the pseudorandom function (PRF).
        function: MacScheme,
        /// The fields that are concatenated to form the PRF's input.
        input: Vec<CounterInput>,
    },
}

/// One field of the counter-mode KDF's input. Integers are big-endian.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CounterInput {
    /// The iteration counter, encoded in the given number of bytes. It starts at 1.
    Counter(usize),
    /// Fixed data, such as a label or context.
    Bytes(Vec<u8>),
    /// The bit length of the derived key, encoded in the given number of bytes. For example,
    /// `Length(2)` is `01 00` for a 256-bit key.
    Length(usize),
}

impl Derivation {
    /// Derives `length` bytes from a key.
    ///
    /// # Errors
    /// [`Error::InvalidKey`] if an ECDH key isn't an EC private key, [`Error::InvalidPoint`]
    /// for a point on another curve, [`Error::UnknownCurve`] for a binary curve or Ed25519,
    /// [`Error::InvalidParameters`] for a counter or length field wider than 8 bytes, and
    /// [`Error::KeyLength`] if the scheme can't derive that many bytes or a CMAC key isn't an AES
    /// key.
    pub fn derive(&self, key: &[u8], length: usize) -> Result<Zeroizing<Vec<u8>>, Error> {
        match self {
            Self::Ecdh { point, hash, shared_info } => {
                let (curve, secret) = PrivateKey::scalar(key)?;
                let point = curve.uncompressed(point)?;
                let shared = curve.shared_secret(&secret, &point)?;
                match hash {
                    Some(hash) => Ok(x963_kdf(*hash, &shared, shared_info, length)),
                    None => last_bytes(&shared, length),
                }
            }
            Self::Counter { function, input } => counter_kdf(*function, input, key, length),
        }
    }
}

/// Returns the last `length` bytes of an ECDH shared secret. This is how PKCS#11 derives a key when
/// no KDF is used.
fn last_bytes(shared: &[u8], length: usize) -> Result<Zeroizing<Vec<u8>>, Error> {
    let start = shared.len().checked_sub(length).ok_or(Error::KeyLength)?;
    Ok(Zeroizing::new(shared[start..].to_vec()))
}

/// The ANSI X9.63 KDF (SEC 1, section 3.6.1).
fn x963_kdf(hash: Hash, shared: &[u8], info: &[u8], length: usize) -> Zeroizing<Vec<u8>> {
    let mut bytes = Zeroizing::new(Vec::with_capacity(length + hash.length()));
    for counter in 1_u32.. {
        if bytes.len() >= length {
            break;
        }

        let mut hasher = hash.begin();
        hasher.update(shared);
        hasher.update(&counter.to_be_bytes());
        hasher.update(info);
        bytes.extend_from_slice(&Zeroizing::new(hasher.finish()));
    }

    bytes.truncate(length);
    bytes
}

/// The SP 800-108 KDF in counter mode: concatenates MACs of `input` until there are `length` bytes.
fn counter_kdf(
    function: MacScheme,
    input: &[CounterInput],
    key: &[u8],
    length: usize,
) -> Result<Zeroizing<Vec<u8>>, Error> {
    let bit_length = 8 * length;
    let mut bytes = Zeroizing::new(Vec::with_capacity(length + function.length()));

    let mut counter = 0;
    while bytes.len() < length {
        counter += 1;
        let message = counter_message(input, counter, bit_length)?;
        let block = Zeroizing::new(function.code(key, &message)?);
        bytes.extend_from_slice(&block);
    }

    bytes.truncate(length);
    Ok(bytes)
}

/// Builds the message whose MAC is block number `counter` of the KDF's output.
fn counter_message(
    input: &[CounterInput],
    counter: usize,
    bit_length: usize,
) -> Result<Vec<u8>, Error> {
    let mut message = Vec::new();
    for part in input {
        match part {
            CounterInput::Counter(width) => message.extend(encode_field(counter, *width)?),
            CounterInput::Bytes(data) => message.extend_from_slice(data),
            CounterInput::Length(width) => message.extend(encode_field(bit_length, *width)?),
        }
    }
    Ok(message)
}

/// Encodes `value` as a big-endian integer of `width` bytes.
fn encode_field(value: usize, width: usize) -> Result<Vec<u8>, Error> {
    let bytes = (value as u64).to_be_bytes();
    let start = bytes.len().checked_sub(width).ok_or(Error::InvalidParameters)?;
    let (zeros, number) = bytes.split_at(start);
    let fits = width > 0 && zeros.iter().all(|byte| *byte == 0);
    if fits { Ok(number.to_vec()) } else { Err(Error::KeyLength) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::openssl_oracle::{digits, openssl};
    use crate::crypto::{curve, random};

    #[test]
    fn ecdh_derives_the_same_key_for_both_parties() {
        let mut random = random::from_seed(3, 0);
        for id in [1, 2, 13, 14, 15, 16] {
            let curve = curve::by_id(id).unwrap();
            let [one, other] =
                [(); 2].map(|()| PrivateKey::generate_ec(curve, &mut random).unwrap());
            let ecdh = |point: &[u8], hash| Derivation::Ecdh {
                point: point.to_vec(),
                hash,
                shared_info: b"both".to_vec(),
            };
            for hash in [None, Some(Hash::Sha256), Some(Hash::Sha1)] {
                let mine = ecdh(&other.public.modulus, hash).derive(&one.der, 24).unwrap();
                let theirs = ecdh(&one.public.modulus, hash).derive(&other.der, 24).unwrap();
                assert_eq!((mine.len(), &mine), (24, &theirs), "{}", curve.name);
            }
            assert_eq!(ecdh(&[4; 65], None).derive(&one.der, 16), Err(Error::InvalidPoint));
            let long = ecdh(&other.public.modulus, None).derive(&one.der, 100);
            assert_eq!(long, Err(Error::KeyLength));
        }
    }

    /// Runs `openssl kdf` and returns its hexadecimal output.
    fn kdf(function: &str, length: usize, options: &[String]) -> String {
        let length = length.to_string();
        let mut arguments = vec!["kdf", "-keylen", &length];
        arguments.extend(options.iter().flat_map(|option| ["-kdfopt", option.as_str()]));
        arguments.push(function);
        let printed = openssl(&arguments, &[]).unwrap();
        String::from_utf8(printed).unwrap().trim().replace(':', "").to_lowercase()
    }

    #[test]
    #[ignore = "needs openssl"]
    fn x963_and_counter_kdfs_match_openssl() {
        let (secret, info) = ([7; 32], [1, 2, 3]);
        for (hash, name) in [(Hash::Sha1, "SHA1"), (Hash::Sha384, "SHA384")] {
            let options = [
                format!("digest:{name}"),
                format!("hexkey:{}", digits(&secret)),
                format!("hexinfo:{}", digits(&info)),
            ];
            assert_eq!(digits(&x963_kdf(hash, &secret, &info, 100)), kdf("X963KDF", 100, &options));
        }
        // OpenSSL concatenates the counter, label, a zero byte, context and length.
        let input = [
            CounterInput::Counter(4),
            CounterInput::Bytes(b"label\0context".to_vec()),
            CounterInput::Length(4),
        ];
        for (function, names) in [
            (MacScheme::Hmac(Hash::Sha256), ["mac:HMAC", "digest:SHA256"]),
            (MacScheme::Hmac(Hash::Sha512), ["mac:HMAC", "digest:SHA512"]),
            (MacScheme::Cmac, ["mac:CMAC", "cipher:AES-256-CBC"]),
        ] {
            let mut options = names.map(String::from).to_vec();
            options.push(format!("hexkey:{}", digits(&secret)));
            options.extend(["salt:label", "info:context", "mode:COUNTER"].map(String::from));
            let derived = counter_kdf(function, &input, &secret, 70).unwrap();
            assert_eq!(digits(&derived), kdf("KBKDF", 70, &options), "{names:?}");
        }
    }

    #[test]
    fn kdf_field_with_invalid_width_or_oversized_value_is_rejected() {
        assert_eq!(encode_field(300, 2), Ok(vec![1, 44]));
        assert_eq!(encode_field(300, 1), Err(Error::KeyLength));
        assert_eq!(encode_field(1, 0), Err(Error::KeyLength));
        assert_eq!(encode_field(1, 9), Err(Error::InvalidParameters));
    }
}
