//! Client-side validation, shared by the front ends and applied in addition to the HSMs' checks.
//! `cloudhsm-cli` prints most of the error messages in its JSON output, so their wording is stable.

use kmu_hsm::crypto::asymmetric::{Algorithm, PublicKey};
use kmu_hsm::crypto::curve::{CURVES, Curve, ED25519};
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::key::{Key, KeyType};
use kmu_hsm::{PairKind, Status};

use crate::client::Client;
use crate::error::Error;
use crate::keys::{curve_of, curve_oid};
use crate::policy::{Policy, WeakHashes};

/// The number of HSMs that must have a token key before it can be used.
pub const MIN_HSMS: usize = 2;

/// The smallest public exponent of a generated RSA key, unless the policy allows weak keys.
const MIN_EXPONENT: u32 = 65_537;

/// The maximum length in bytes of a generated secret, and of a key for Java's HMAC.
const MAX_SECRET_LENGTH: u32 = 800;

impl Client {
    /// Checks that a token key is on enough HSMs, unless the check is disabled. `lookup` is the
    /// result of a request for the key, which shows how many HSMs have it.
    pub fn check_availability(&self, is_token: bool, lookup: &Status) -> Result<(), Error> {
        let by_default = self.policy().checks_availability;
        let is_checked = self.rules.key_availability_check.unwrap_or(by_default);
        if !is_checked || !is_token || lookup.successes() >= MIN_HSMS {
            return Ok(());
        }

        let setting = "key_availability_check = false in a cluster file";

        let remedy = match self.configure_tool() {
            Some(tool) => format!("{tool} --disable-key-availability-check, or {setting},"),
            None => setting.to_owned(),
        };
        Err(Error::Forbidden(format!(
            "the key must be available on at least {MIN_HSMS} HSMs; {remedy} turns this check off"
        )))
    }

    /// In FIPS mode, checks that a hash of `length` bytes is strong enough for ECDSA with `key`.
    pub fn check_hash(&self, key: &Key, length: usize) -> Result<(), Error> {
        let hash = longest_hash_within(length);
        let is_weak = match self.policy().weak_hashes {
            WeakHashes::None => false,
            WeakHashes::Sha1 => hash == Hash::Sha1,
            WeakHashes::WeakerThanKey => {
                curve_of(key).is_some_and(|curve| hash.is_weaker_than(curve))
            }
        };
        if !is_weak || !self.fips_mode || self.behaviour.takes_weak_hashes {
            return Ok(());
        }

        let remedy = match self.configure_tool() {
            Some(tool) => format!("run {tool} --enable-ecdsa-with-weak-hash-function"),
            None => String::from("set fips_mode = false in a cluster file"),
        };
        Err(Error::Forbidden(format!(
            "in FIPS mode, the hash must be as strong as the ECDSA key: choose a longer one, or \
             {remedy}"
        )))
    }

    /// The name of the configuration tool, if the emulated client has one.
    fn configure_tool(&self) -> Option<&str> {
        if self.policy().has_configure_tool { Some(&self.configure) } else { None }
    }

    /// Validates the modulus size and big-endian public exponent of a new RSA key pair.
    pub fn rsa_pair(&self, modulus_bits: u32, exponent: &[u8]) -> Result<PairKind, Error> {
        if self.policy().has_weak_rsa && !self.fips_mode {
            return any_rsa_pair(modulus_bits, exponent);
        }

        if !kmu_hsm::rsa_modulus_allowed(self.rejects_short_rsa(), modulus_bits) {
            return Err(Error::invalid("an RSA modulus has 2048 to 4096 bits, in steps of 256"));
        }

        let exponent = public_exponent(exponent, MIN_EXPONENT)?;
        Ok(PairKind::Rsa { modulus_bits, exponent })
    }

    /// Whether the client rejects a short RSA modulus itself, before sending the request.
    fn rejects_short_rsa(&self) -> bool {
        if !self.has_short_rsa {
            return true;
        }
        // Some libraries leave the FIPS mode check to the HSM, so that programs get its return
        // code.
        self.fips_mode && !self.policy().hsm_rejects_short_rsa
    }

    /// Checks that a public key can be imported.
    pub fn check_public(&self, key: &PublicKey) -> Result<(), Error> {
        if matches!(key.algorithm, Algorithm::Rsa) {
            self.check_public_modulus(key.modulus_bits)
        } else if let Some(curve) = key.curve() {
            self.check_curve(curve)
        } else {
            Ok(())
        }
    }

    /// Checks that an RSA public key with a modulus of `bits` bits can be imported. The size must
    /// be from the policy's minimum to 4096. That minimum doesn't apply to private keys.
    pub(crate) fn check_public_modulus(&self, bits: u32) -> Result<(), Error> {
        let minimum = self.policy().min_public_modulus;
        if !(minimum..=4096).contains(&bits) {
            return Err(Error::Invalid(format!("a public RSA key has {minimum} to 4096 bits")));
        }
        Ok(())
    }

    /// Like [`Client::secret_length`], but also enforces the FIPS minimum for a generated key.
    pub fn generated_length(&self, key_type: KeyType, length: u32) -> Result<u32, Error> {
        let length = self.secret_length(key_type, length)?;
        let minimum = self.policy().min_fips_secret;
        if self.fips_mode && length < minimum {
            let reason = format!("in FIPS mode, a new secret has {minimum} bytes or more");
            return Err(Error::Forbidden(reason));
        }
        Ok(length)
    }

    /// Checks the length of a new secret key in bytes, and returns it. For Triple DES, `length` is
    /// ignored and the result is 24.
    pub fn secret_length(&self, key_type: KeyType, length: u32) -> Result<u32, Error> {
        let (is_allowed, reason) = match key_type {
            KeyType::Des3 => return Ok(24),
            KeyType::Aes => (matches!(length, 16 | 24 | 32), "an AES key has 16, 24 or 32 bytes"),
            _ => ((1..=MAX_SECRET_LENGTH).contains(&length), "a generic secret has 1 to 800 bytes"),
        };
        if is_allowed { Ok(length) } else { Err(Error::invalid(reason)) }
    }

    /// Checks that a key is short enough for Java's HMAC. Longer keys can still be imported.
    pub fn check_hmac_key(&self, key: &Key) -> Result<(), Error> {
        if key.value_length <= MAX_SECRET_LENGTH {
            return Ok(());
        }
        Err(Error::Forbidden(format!(
            "an HMAC key can have at most {MAX_SECRET_LENGTH} bytes, but this one has {}",
            key.value_length
        )))
    }

    /// Looks up a supported curve by its DER-encoded OID.
    pub fn curve(&self, oid: &[u8]) -> Result<&'static Curve, Error> {
        let policy = self.policy();
        if policy.has_ed25519 && oid == curve_oid(&ED25519) {
            self.check_curve(&ED25519)?;
            return Ok(&ED25519);
        }

        for curve in &CURVES {
            let is_supported = !curve.is_binary() && curve.key_bits >= policy.min_curve;
            if is_supported && curve_oid(curve) == oid {
                return Ok(curve);
            }
        }

        Err(unsupported_curve_error(policy))
    }

    /// Rejects Ed25519 in FIPS mode.
    pub fn check_curve(&self, curve: &Curve) -> Result<(), Error> {
        let reason =
            "in FIPS mode, there are no Ed25519 keys: set fips_mode = false in a cluster file";
        if curve.is_edwards() && self.fips_mode { Err(Error::invalid(reason)) } else { Ok(()) }
    }
}

/// Validates the parameters of a new RSA key pair in standard PKCS#11 mode, which allows weak keys
/// outside FIPS mode.
fn any_rsa_pair(modulus_bits: u32, exponent: &[u8]) -> Result<PairKind, Error> {
    if !(512..=4096).contains(&modulus_bits) || !modulus_bits.is_multiple_of(256) {
        return Err(Error::invalid("the RSA modulus must be 512 to 4096 bits, in steps of 256"));
    }
    let min_weak_exponent = 3;
    let exponent = public_exponent(exponent, min_weak_exponent)?;

    // `WeakRsa` is for parameters that CloudHSM rejects even outside FIPS mode.
    let is_allowed_without_fips = kmu_hsm::rsa_modulus_allowed(false, modulus_bits);
    if is_allowed_without_fips && exponent >= MIN_EXPONENT {
        Ok(PairKind::Rsa { modulus_bits, exponent })
    } else {
        Ok(PairKind::WeakRsa { modulus_bits, exponent })
    }
}

/// Parses and validates a big-endian public exponent.
fn public_exponent(bytes: &[u8], minimum: u32) -> Result<u32, Error> {
    match big_endian_u32(bytes) {
        Some(exponent) if exponent >= minimum && exponent % 2 == 1 => Ok(exponent),
        _ => Err(Error::Invalid(format!(
            "the exponent must be odd, at least {minimum}, and below 2^32"
        ))),
    }
}

fn big_endian_u32(bytes: &[u8]) -> Option<u32> {
    let mut number = 0_u32;
    for &byte in bytes {
        number = number.checked_mul(256)?.checked_add(byte.into())?;
    }
    Some(number)
}

/// The strongest hash function whose digest fits in `length` bytes, or else SHA-1.
fn longest_hash_within(length: usize) -> Hash {
    let functions = [Hash::Sha512, Hash::Sha384, Hash::Sha256, Hash::Sha224];
    functions.into_iter().find(|hash| hash.length() <= length).unwrap_or(Hash::Sha1)
}

/// Lists the curves that `policy` allows.
fn unsupported_curve_error(policy: &Policy) -> Error {
    let has_p192 = policy.min_curve == 192;
    let outside_fips = if !policy.has_ed25519 {
        ""
    } else if has_p192 {
        " and, outside FIPS mode, P-192 and Ed25519"
    } else {
        " and, outside FIPS mode, Ed25519"
    };
    Error::Invalid(format!(
        "CloudHSM supports P-224, P-256, P-384, P-521, secp256k1{outside_fips}: specify the curve \
         by its DER-encoded object identifier"
    ))
}
