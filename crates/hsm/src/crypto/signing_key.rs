//! Private keys parsed for signing. Parsing an RSA key takes half as long as signing with it, so
//! callers that sign repeatedly should reuse the parsed key.

use std::cell::OnceCell;

use aws_lc_rs::signature::RsaKeyPair;
use pkcs8::DecodePrivateKey;
use rand_core::CryptoRng;
use rsa::{Pkcs1v15Sign, Pss};
use sha2::digest::{Digest, FixedOutputReset};
use zeroize::Zeroizing;

use super::asymmetric::PrivateKey;
use super::curve::Curve;
use super::engine::Engine;
use super::signature::{Mechanism, Scheme, padded_length, with_hash};
use super::signed_hash::HashScheme;
use super::{Error, aws_lc_ec, aws_lc_rsa, bare_rsa, ed25519, fast_rsa, numbers};

/// Bounds the loop in [`EcSigner::advance_generator`], which signs until it gets a full-length
/// signature. Roughly a quarter or more of all signatures are full length, so in practice the
/// limit isn't reached.
const MAX_ATTEMPTS: usize = 256;

/// A private key that has been parsed for signing.
pub struct SigningKey {
    /// The PKCS#8 DER that the key was parsed from.
    der: Zeroizing<Vec<u8>>,
    signer: Signer,
}

enum Signer {
    Ec(EcSigner),
    Rsa(Box<RsaSigner>),
}

struct EcSigner {
    curve: &'static Curve,
    secret: Zeroizing<Vec<u8>>,
    aws_lc: Option<aws_lc_ec::EcKey>,
    engine: Engine,
}

struct RsaSigner {
    aws_lc: Option<RsaKeyPair>,
    /// The key for the portable implementation, parsed lazily. It handles the keys and schemes that
    /// AWS-LC doesn't support, and all signing if the engine isn't AWS-LC.
    portable: OnceCell<rsa::PrivateKey>,
    /// The AWS-LC key for raw RSA, parsed lazily.
    raw: OnceCell<Option<aws_lc_rsa::RsaKey>>,
}

impl Engine {
    /// Parses a PKCS#8 private key for signing.
    ///
    /// # Errors
    /// [`Error::InvalidKey`] if it is neither an RSA nor an EC key.
    pub fn open(self, private_key: &[u8]) -> Result<SigningKey, Error> {
        let signer = if let Ok((curve, secret)) = PrivateKey::scalar(private_key) {
            let aws_lc = curve.aws_lc(self).and_then(|curve| curve.open(&secret));
            Signer::Ec(EcSigner { curve, secret, aws_lc, engine: self })
        } else {
            Signer::Rsa(Box::new(RsaSigner::open(private_key, self)?))
        };
        Ok(SigningKey { der: Zeroizing::new(private_key.to_vec()), signer })
    }
}

impl SigningKey {
    /// Whether this key was parsed from `private_key`.
    #[must_use]
    pub fn is(&self, private_key: &[u8]) -> bool {
        **self.der == *private_key
    }

    /// Signs a message. An RSA signature is as long as the modulus. An ECDSA signature is plain
    /// DER, so its length varies up to [`padded_length`]. The real client pads it to that length
    /// with zero bytes, which OpenSSL rejects.
    ///
    /// An Ed25519 key signs the message according to RFC 8032 with every ECDSA mechanism. This is
    /// kmu's choice, because there is no published mechanism number for Ed25519.
    ///
    /// # Errors
    /// [`Error::InvalidKey`] if the key is the wrong type for the mechanism.
    pub fn sign(
        &self,
        mechanism: &Mechanism,
        message: &[u8],
        random: &mut dyn CryptoRng,
    ) -> Result<Vec<u8>, Error> {
        let scheme = HashScheme::of(mechanism);
        match (&self.signer, mechanism.scheme) {
            (Signer::Rsa(key), Scheme::Pkcs1 | Scheme::Pss) => {
                let hash = scheme.hash(mechanism.hash, message);
                key.sign(&self.der, scheme, &hash, random)
            }
            (Signer::Ec(key), Scheme::Ecdsa) if key.curve.is_edwards() => {
                ed25519::sign(&key.secret, message)
            }
            (Signer::Ec(key), Scheme::Ecdsa) => {
                let hash = scheme.hash(mechanism.hash, message);
                let signature = key.sign_as_der(&hash, random)?;
                if key.engine == Engine::Portable {
                    // The keys of a seeded run depend on how many random bytes signing consumes.
                    key.advance_generator(signature.len(), &hash, random)?;
                }
                Ok(signature)
            }
            _ => Err(Error::InvalidKey),
        }
    }

    /// Signs a hash. An ECDSA signature is the concatenation of r and s.
    ///
    /// # Errors
    /// [`Error::InvalidKey`] if the key is the wrong type for the scheme, or can't sign this hash.
    /// For an Ed25519 key, `Error::InvalidSecret` if the scheme is ECDSA, and
    /// `Error::InvalidParameters` if the hash isn't 64 bytes long.
    pub fn sign_hash(
        &self,
        scheme: HashScheme,
        hash: &[u8],
        random: &mut dyn CryptoRng,
    ) -> Result<Vec<u8>, Error> {
        match (&self.signer, scheme) {
            (Signer::Rsa(key), HashScheme::Pkcs1 | HashScheme::Pss(..)) => {
                key.sign(&self.der, scheme, hash, random)
            }
            (Signer::Ec(key), HashScheme::Ecdsa) => {
                let (r, s) = key.sign(hash, random)?;
                Ok([r, s].concat())
            }
            (Signer::Ec(key), HashScheme::Ed25519ph) if key.curve.is_edwards() => {
                ed25519::sign_hash(&key.secret, hash)
            }
            _ => Err(Error::InvalidKey),
        }
    }

    /// Signs with raw RSA. The caller must pad `block` to the length of the modulus.
    ///
    /// # Errors
    /// [`Error::InvalidKey`] if it isn't an RSA key, or the block isn't below the modulus.
    pub fn sign_block(&self, block: &[u8], random: &mut dyn CryptoRng) -> Result<Vec<u8>, Error> {
        let Signer::Rsa(key) = &self.signer else { return Err(Error::InvalidKey) };

        if let Some(aws_lc_key) = key.raw(&self.der)
            && let Some(signature) = aws_lc_key.sign(block)
        {
            return Ok(signature);
        }
        bare_rsa::sign(key.portable(&self.der)?, block, random)
    }
}

impl EcSigner {
    /// Signs a hash. Returns r and s, each as long as the order.
    fn sign(&self, hash: &[u8], random: &mut dyn CryptoRng) -> Result<(Vec<u8>, Vec<u8>), Error> {
        if let Some(key) = &self.aws_lc
            && let Some(signature) = key.sign(hash)
        {
            return Ok(signature);
        }
        self.curve.sign_prehash(&self.secret, hash, random)
    }

    fn sign_as_der(&self, hash: &[u8], random: &mut dyn CryptoRng) -> Result<Vec<u8>, Error> {
        let (r, s) = self.sign(hash, random)?;
        Ok(numbers::write(&[&r, &s])?.to_vec())
    }

    /// Advances `random` by signing `hash` repeatedly until a signature has the maximum length. The
    /// signatures are discarded. `signature_length` starts as that of the caller's own signature.
    ///
    /// Keys generated later draw from the same generator. A seed must give the same keys in every
    /// version of kmu, so the amount of randomness that signing consumes must not change.
    fn advance_generator(
        &self,
        mut signature_length: usize,
        hash: &[u8],
        random: &mut dyn CryptoRng,
    ) -> Result<(), Error> {
        // The caller's signature counts as the first attempt.
        for _ in 1..MAX_ATTEMPTS {
            if signature_length >= padded_length(self.curve) {
                break;
            }
            signature_length = self.sign_as_der(hash, random)?.len();
        }
        Ok(())
    }
}

impl RsaSigner {
    /// Parses a PKCS#8 RSA key with `engine`.
    fn open(der: &[u8], engine: Engine) -> Result<Self, Error> {
        let aws_lc = match engine {
            Engine::AwsLc => RsaKeyPair::from_pkcs8(der).ok(),
            Engine::Portable => None,
        };
        let signer = Self { aws_lc, portable: OnceCell::new(), raw: OnceCell::new() };

        // AWS-LC rejects some valid keys, such as short ones, so the portable parser decides
        // whether the key is invalid.
        if signer.aws_lc.is_none() {
            signer.portable(der)?;
        }
        Ok(signer)
    }

    /// Signs a hash with AWS-LC if possible, and otherwise with the portable implementation.
    fn sign(
        &self,
        der: &[u8],
        scheme: HashScheme,
        hash: &[u8],
        random: &mut dyn CryptoRng,
    ) -> Result<Vec<u8>, Error> {
        if let Some(key) = &self.aws_lc
            && let Some(signature) = fast_rsa::sign(key, scheme, hash)
        {
            return Ok(signature);
        }

        let key = self.portable(der)?;
        let signature = match scheme {
            HashScheme::Pss(algorithm, salt_length) => {
                with_hash!(algorithm, sign_pss(key, salt_length, hash, random))
            }
            _ => key.sign_with_rng(random, Pkcs1v15Sign::new_unprefixed(), hash),
        };
        signature.map_err(|_| Error::InvalidKey)
    }

    /// The AWS-LC key for raw RSA, or `None` if this signer doesn't use AWS-LC.
    fn raw(&self, der: &[u8]) -> Option<&aws_lc_rsa::RsaKey> {
        if self.aws_lc.is_some() {
            self.raw.get_or_init(|| aws_lc_rsa::RsaKey::open(der)).as_ref()
        } else {
            None
        }
    }

    fn portable(&self, der: &[u8]) -> Result<&rsa::PrivateKey, Error> {
        if let Some(key) = self.portable.get() {
            return Ok(key);
        }
        let key = rsa::PrivateKey::from_pkcs8_der(der).map_err(|_| Error::InvalidKey)?;
        Ok(self.portable.get_or_init(|| key))
    }
}

fn sign_pss<D: Digest + FixedOutputReset>(
    key: &rsa::PrivateKey,
    salt_length: usize,
    hash: &[u8],
    random: &mut dyn CryptoRng,
) -> rsa::Result<Vec<u8>> {
    key.sign_with_rng(random, Pss::<D>::new_with_salt(salt_length), hash)
}
