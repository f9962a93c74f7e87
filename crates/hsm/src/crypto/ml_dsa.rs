//! ML-DSA (FIPS 204) with an empty context string.
//!
//! ML-DSA keys reuse the representation of DSA keys. The `modulus` field holds the public key, and
//! `modulus_bits` holds the parameter set (44, 65 or 87).

use ::ml_dsa::{MlDsa44, MlDsa65, MlDsa87, MlDsaParams, Signature, SigningKey, VerifyingKey};
use der::AnyRef;
use pkcs8::{DecodePrivateKey, EncodePrivateKey};
use rand_core::CryptoRng;
use spki::{AssociatedAlgorithmIdentifier, DecodePublicKey, EncodePublicKey};
use zeroize::Zeroizing;

use super::Error;
use super::asymmetric::{Algorithm, PrivateKey, PublicKey};

const EMPTY_CONTEXT: &[u8] = &[];

/// A parameter set, which determines the lengths of keys and signatures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ParameterSet {
    /// ML-DSA-44, NIST security category 2.
    MlDsa44 = 44,
    /// ML-DSA-65, NIST security category 3.
    MlDsa65 = 65,
    /// ML-DSA-87, NIST security category 5.
    MlDsa87 = 87,
}

/// All parameter sets, from weakest to strongest.
pub const PARAMETER_SETS: [ParameterSet; 3] =
    [ParameterSet::MlDsa44, ParameterSet::MlDsa65, ParameterSet::MlDsa87];

/// Calls `$function::<P>`, where `P` is the `ml_dsa` type that corresponds to `$set`.
macro_rules! for_set {
    ($set:expr, $function:ident ( $($argument:expr),* )) => {
        match $set {
            ParameterSet::MlDsa44 => $function::<MlDsa44>($($argument),*),
            ParameterSet::MlDsa65 => $function::<MlDsa65>($($argument),*),
            ParameterSet::MlDsa87 => $function::<MlDsa87>($($argument),*),
        }
    };
}

/// The message to sign.
#[derive(Clone, Copy)]
pub enum Message<'a> {
    /// The full, unhashed message.
    Whole(&'a [u8]),
    /// The 64-byte hash that FIPS 204 calls mu, computed by the caller.
    Mu(&'a [u8]),
}

impl ParameterSet {
    /// Returns 44, 65 or 87, as in the parameter set's name.
    #[must_use]
    pub fn number(self) -> u32 {
        self as u32
    }

    /// Looks up a parameter set by the number in its name: 44, 65 or 87.
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        PARAMETER_SETS.into_iter().find(|set| set.number() == number)
    }

    /// The length of a signature in bytes.
    #[must_use]
    pub fn signature_length(self) -> usize {
        match self {
            Self::MlDsa44 => 2_420,
            Self::MlDsa65 => 3_309,
            Self::MlDsa87 => 4_627,
        }
    }

    /// Generates a key pair.
    ///
    /// # Errors
    /// [`Error::Encoding`], but never in practice.
    pub fn generate(self, random: &mut dyn CryptoRng) -> Result<PrivateKey, Error> {
        let pair = for_set!(self, generate(random))?;
        // An ML-DSA key is stored as a DSA key. The modulus fields hold its raw public key and the
        // number of its parameter set (44, 65 or 87).
        let public = PublicKey {
            algorithm: Algorithm::Dsa,
            modulus: pair.raw_public_key,
            modulus_bits: self.number(),
            public_exponent: Vec::new(),
            der: pair.public_der,
        };
        Ok(PrivateKey { public, der: pair.private_der })
    }

    /// Returns a PKCS#8 key's seed and its FIPS 204 expanded private key.
    pub(crate) fn seed_and_key(self, private_key: &[u8]) -> Result<[Zeroizing<Vec<u8>>; 2], Error> {
        for_set!(self, seed_and_key(private_key))
    }

    /// Signs a message with a PKCS#8 key.
    ///
    /// # Errors
    /// [`Error::InvalidKey`] if the key is malformed or uses a different parameter set, and
    /// [`Error::InvalidParameters`] if mu isn't 64 bytes long.
    pub fn sign(
        self,
        private_key: &[u8],
        message: Message<'_>,
        random: &mut dyn CryptoRng,
    ) -> Result<Vec<u8>, Error> {
        for_set!(self, sign(private_key, message, random))
    }

    /// Verifies a signature over `message` against a DER SubjectPublicKeyInfo.
    ///
    /// # Errors
    /// Same as [`ParameterSet::sign`].
    pub fn verify(
        self,
        public_key: &[u8],
        message: Message<'_>,
        signature: &[u8],
    ) -> Result<bool, Error> {
        for_set!(self, verify(public_key, message, signature))
    }
}

/// A new key pair's encodings: SubjectPublicKeyInfo, raw public key, and PKCS#8 private key.
struct EncodedPair {
    public_der: Vec<u8>,
    raw_public_key: Vec<u8>,
    private_der: Zeroizing<Vec<u8>>,
}

fn generate<P>(random: &mut dyn CryptoRng) -> Result<EncodedPair, Error>
where
    P: MlDsaParams + AssociatedAlgorithmIdentifier<Params = AnyRef<'static>>,
{
    let mut seed = Zeroizing::new([0; 32]);
    random.fill_bytes(seed.as_mut());
    let key = SigningKey::<P>::from_seed(&(*seed).into());

    let public_key: &VerifyingKey<P> = key.as_ref();
    let public_der = public_key.to_public_key_der().map_err(|_| Error::Encoding)?;
    let private_der = key.to_pkcs8_der().map_err(|_| Error::Encoding)?;
    Ok(EncodedPair {
        public_der: public_der.into_vec(),
        raw_public_key: public_key.encode().to_vec(),
        private_der: Zeroizing::new(private_der.as_bytes().to_vec()),
    })
}

fn seed_and_key<P>(private_key: &[u8]) -> Result<[Zeroizing<Vec<u8>>; 2], Error>
where
    P: MlDsaParams + AssociatedAlgorithmIdentifier<Params = AnyRef<'static>>,
{
    let key = SigningKey::<P>::from_pkcs8_der(private_key).map_err(|_| Error::InvalidKey)?;
    // PKCS#11 exposes the expanded key as well as the seed, so this deprecated method is needed.
    #[allow(deprecated)]
    let expanded = Zeroizing::new(key.expanded_key().to_expanded());
    Ok([key.as_seed().to_vec(), expanded.to_vec()].map(Zeroizing::new))
}

fn sign<P>(
    private_key: &[u8],
    message: Message<'_>,
    random: &mut dyn CryptoRng,
) -> Result<Vec<u8>, Error>
where
    P: MlDsaParams + AssociatedAlgorithmIdentifier<Params = AnyRef<'static>>,
{
    let key = SigningKey::<P>::from_pkcs8_der(private_key).map_err(|_| Error::InvalidKey)?;
    let key = key.expanded_key();

    let signature = match message {
        Message::Whole(message) => key.sign_randomized(message, EMPTY_CONTEXT, random),
        Message::Mu(mu) => {
            let mu = mu.try_into().map_err(|_| Error::InvalidParameters)?;
            key.sign_mu_randomized(mu, random)
        }
    };
    Ok(signature.map_err(|_| Error::InvalidKey)?.encode().to_vec())
}

fn verify<P>(public_key: &[u8], message: Message<'_>, signature: &[u8]) -> Result<bool, Error>
where
    P: MlDsaParams + AssociatedAlgorithmIdentifier<Params = AnyRef<'static>>,
{
    let key = VerifyingKey::<P>::from_public_key_der(public_key).map_err(|_| Error::InvalidKey)?;
    let Ok(signature) = Signature::<P>::try_from(signature) else { return Ok(false) };

    Ok(match message {
        Message::Whole(message) => key.verify_with_context(message, EMPTY_CONTEXT, &signature),
        Message::Mu(mu) => {
            let mu = mu.try_into().map_err(|_| Error::InvalidParameters)?;
            key.verify_mu(mu, &signature)
        }
    })
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::signature::{
        ML_DSA_44, ML_DSA_65, ML_DSA_87, PqdsaVerificationAlgorithm, UnparsedPublicKey,
    };

    use super::*;
    use crate::crypto::random;

    /// The `openssl` command has no ML-DSA before version 3.5, so AWS-LC checks the signatures.
    #[test]
    fn ml_dsa_signatures_verify_with_aws_lc_and_invalid_input_is_rejected() {
        let mut random = random::from_seed(4, 0);
        let algorithms: [&PqdsaVerificationAlgorithm; 3] = [&ML_DSA_44, &ML_DSA_65, &ML_DSA_87];
        for (set, algorithm) in PARAMETER_SETS.into_iter().zip(algorithms) {
            let pair = set.generate(&mut random).unwrap();
            let message = Message::Whole(b"message");
            let mut signature = set.sign(&pair.der, message, &mut random).unwrap();
            assert_eq!(signature.len(), set.signature_length());
            let key = UnparsedPublicKey::new(algorithm, &pair.public.modulus);
            key.verify(b"message", &signature).unwrap();
            assert_eq!(set.verify(&pair.public.der, message, &signature), Ok(true));
            let other = Message::Whole(b"massage");
            assert_eq!(set.verify(&pair.public.der, other, &signature), Ok(false));
            signature[0] ^= 1;
            assert_eq!(set.verify(&pair.public.der, message, &signature), Ok(false));

            let mu = Message::Mu(&[7; 64]);
            let signature = set.sign(&pair.der, mu, &mut random).unwrap();
            assert_eq!(set.verify(&pair.public.der, mu, &signature), Ok(true));
            let short = set.sign(&pair.der, Message::Mu(&[7; 63]), &mut random);
            assert_eq!(short, Err(Error::InvalidParameters));
        }
        let pair = ParameterSet::MlDsa44.generate(&mut random).unwrap();
        let wrong = ParameterSet::MlDsa65.sign(&pair.der, Message::Whole(b""), &mut random);
        assert_eq!(wrong, Err(Error::InvalidKey));
    }
}
