//! Checks that the client makes in addition to those of the HSMs. Every front end calls them.
//! `cloudhsm-cli` prints most of these messages in its JSON output, so their wording is stable.

use kmu_cluster_setup::Library;
use kmu_hsm::crypto::asymmetric::{Algorithm, PublicKey};
use kmu_hsm::crypto::curve::{CURVES, Curve, ED25519};
use kmu_hsm::crypto::signature::Hash;
use kmu_hsm::key::{Key, KeyType};
use kmu_hsm::{PairKind, Status};

use crate::client::Client;
use crate::error::Error;
use crate::keys::{curve_of, curve_oid};

/// The HSMs that must have a key that stays before it can be used.
pub const MIN_HSMS: usize = 2;

/// The smallest public exponent of a new RSA key.
const MIN_EXPONENT: u32 = 65_537;

impl Client {
    /// Checks that enough HSMs have a key that stays. `found` is the status of a request for it.
    pub fn check_availability(&self, is_token: bool, found: &Status) -> Result<(), Error> {
        let is_standard = self.emulated == Library::Standard;
        let is_checked = self.rules.key_availability_check.unwrap_or(!is_standard);
        if !is_checked || !is_token || found.successes() >= MIN_HSMS {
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

    /// Checks that ECDSA may sign a hash of this length in bytes. In FIPS mode, it must be as strong as
    /// the key. Only client 5 compares them: the others refuse SHA-1.
    pub fn check_hash(&self, key: &Key, length: usize) -> Result<(), Error> {
        let functions = [Hash::Sha512, Hash::Sha384, Hash::Sha256, Hash::Sha224];
        let hash = functions.into_iter().find(|hash| hash.length() <= length);
        let hash = hash.unwrap_or(Hash::Sha1);
        let is_weak = match self.emulated {
            Library::Aws5 => curve_of(key).is_some_and(|curve| hash.is_weaker_than(curve)),
            _ => hash == Hash::Sha1,
        };
        if !is_weak || !self.fips_mode || self.behaviour.takes_weak_hashes {
            return Ok(());
        }
        let remedy = match self.configure_tool() {
            Some(tool) => format!("run {tool} --enable-ecdsa-with-weak-hash-function"),
            None => String::from("set fips_mode = false in a cluster file"),
        };
        Err(Error::Forbidden(format!(
            "in FIPS mode, the hash must be as strong as the ECDSA key: choose a longer one, or {remedy}"
        )))
    }

    /// The tool that edits the client's configuration. Only AWS has one.
    fn configure_tool(&self) -> Option<&str> {
        matches!(self.emulated, Library::Aws5 | Library::Aws3).then_some(&self.configure)
    }

    /// The RSA pair with a modulus of this length in bits, and this public exponent, big endian.
    pub fn rsa_pair(&self, modulus_bits: u32, exponent: &[u8]) -> Result<PairKind, Error> {
        let exponent = exponent.iter().try_fold(0_u32, |number, byte| {
            number.checked_mul(256).and_then(|number| number.checked_add((*byte).into()))
        });
        if self.emulated == Library::Standard && !self.fips_mode {
            return any_rsa_pair(modulus_bits, exponent);
        }
        // Programs for client 3 know the code with which the HSM refuses short keys in FIPS mode.
        let is_strict = self.fips_mode && self.emulated != Library::Aws3;
        if !kmu_hsm::rsa_modulus_allowed(is_strict || !self.has_short_rsa, modulus_bits) {
            return Err(Error::invalid("an RSA modulus has 2048 to 4096 bits, in steps of 256"));
        }
        let exponent = exponent.filter(|exponent| *exponent >= MIN_EXPONENT && exponent % 2 == 1);
        let reason = "the exponent must be odd, at least 65537, and below 2^32";
        let exponent = exponent.ok_or_else(|| Error::invalid(reason))?;
        Ok(PairKind::Rsa { modulus_bits, exponent })
    }

    /// Checks that a public key can be imported.
    pub fn check_public(&self, key: &PublicKey) -> Result<(), Error> {
        match key.algorithm {
            Algorithm::Rsa => self.check_public_modulus(key.modulus_bits),
            _ => key.curve().map_or(Ok(()), |curve| self.check_curve(curve)),
        }
    }

    /// Checks the length in bits of an imported public RSA key. Private ones can be shorter.
    pub(crate) fn check_public_modulus(&self, bits: u32) -> Result<(), Error> {
        let minimum = if self.emulated == Library::Aws5 { 2048 } else { 1024 };
        let reason = || Error::Invalid(format!("a public RSA key has {minimum} to 4096 bits"));
        if (minimum..=4096).contains(&bits) { Ok(()) } else { Err(reason()) }
    }

    /// Like [`Client::secret_length`], for a generated key. FIPS mode requires 112 bits (SP
    /// 800-131A).
    pub fn generated_length(&self, key_type: KeyType, length: u32) -> Result<u32, Error> {
        let length = self.secret_length(key_type, length)?;
        if self.emulated == Library::Aws5 && self.fips_mode && length < 14 {
            let reason = "in FIPS mode, a new secret has 14 bytes or more";
            return Err(Error::Forbidden(reason.to_owned()));
        }
        Ok(length)
    }

    /// Checks the length of a new secret key in bytes, and returns it.
    pub fn secret_length(&self, key_type: KeyType, length: u32) -> Result<u32, Error> {
        let (is_allowed, reason) = match key_type {
            KeyType::Des3 => return Ok(24),
            KeyType::Aes => (matches!(length, 16 | 24 | 32), "an AES key has 16, 24 or 32 bytes"),
            _ => ((1..=800).contains(&length), "a generic secret has 1 to 800 bytes"),
        };
        if is_allowed { Ok(length) } else { Err(Error::invalid(reason)) }
    }

    /// The curve with this name, which is an object identifier in DER.
    pub fn curve(&self, name: &[u8]) -> Result<&'static Curve, Error> {
        let is_azure = self.emulated == Library::Azure;
        let shortest = if is_azure { 192 } else { 224 };
        let is_known = |curve: &&Curve| !curve.is_binary() && curve.key_bits >= shortest;
        let found = CURVES.iter().filter(is_known).find(|curve| curve_oid(curve) == name);
        let has_ed25519 = self.emulated != Library::Aws3;
        if has_ed25519 && name == curve_oid(&ED25519) {
            self.check_curve(&ED25519)?;
            return Ok(&ED25519);
        }
        let outside_fips = match self.emulated {
            Library::Aws3 => "",
            Library::Azure => " and, outside FIPS mode, P-192 and Ed25519",
            Library::Aws5 | Library::Standard => " and, outside FIPS mode, Ed25519",
        };
        found.ok_or_else(|| {
            Error::Invalid(format!(
                "CloudHSM supports P-224, P-256, P-384, P-521, secp256k1{outside_fips}: specify \
                 the curve by its DER-encoded object identifier"
            ))
        })
    }

    /// Refuses Ed25519 in FIPS mode.
    pub fn check_curve(&self, curve: &Curve) -> Result<(), Error> {
        let reason =
            "in FIPS mode, there are no Ed25519 keys: set fips_mode = false in a cluster file";
        if curve.is_edwards() && self.fips_mode { Err(Error::invalid(reason)) } else { Ok(()) }
    }
}

/// The RSA pair of a plain token outside FIPS mode, which may be weak.
fn any_rsa_pair(modulus_bits: u32, exponent: Option<u32>) -> Result<PairKind, Error> {
    if !(512..=4096).contains(&modulus_bits) || !modulus_bits.is_multiple_of(256) {
        return Err(Error::invalid("the RSA modulus must be 512 to 4096 bits, in steps of 256"));
    }
    let exponent = exponent.filter(|exponent| *exponent >= 3 && exponent % 2 == 1);
    let reason = "the exponent must be odd, at least 3, and below 2^32";
    let exponent = exponent.ok_or_else(|| Error::invalid(reason))?;
    Ok(match kmu_hsm::rsa_modulus_allowed(false, modulus_bits) && exponent >= MIN_EXPONENT {
        true => PairKind::Rsa { modulus_bits, exponent },
        false => PairKind::WeakRsa { modulus_bits, exponent },
    })
}
