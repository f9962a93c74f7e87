//! Generating key pairs, secret keys and password-based keys.

use zeroize::Zeroizing;

use crate::crypto::asymmetric::PrivateKey;
use crate::crypto::curve::Curve;
use crate::crypto::ml_dsa::ParameterSet;
use crate::crypto::symmetric::{self, Kind};
use crate::crypto::{pbe, random};
use crate::operations::keys::new_key::{self, Origin, not_symmetric};
use crate::operations::usage::strength;
use crate::session::Admitted;
use crate::types::event::Action;
use crate::types::{
    Answer, Class, Handle, KeyOptions, KeyPair, KeyTemplate, KeyType, NodeStatus, Outcome, Reason,
    Refusal, ReturnCode,
};

/// The minimum public exponent that FIPS 186-4 allows.
const MINIMUM_EXPONENT: u32 = 65_537;

/// The algorithm and size of a new key pair.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum PairKind {
    /// An elliptic curve key pair on the given curve.
    Ec(&'static Curve),
    /// An RSA key pair within CloudHSM's limits.
    Rsa {
        /// The modulus size in bits: a multiple of 256 from 1024 (2048 in FIPS mode) to 4096.
        modulus_bits: u32,
        /// The public exponent, which must be odd and at least 65537.
        exponent: u32,
    },
    /// An RSA key pair with a size or exponent that CloudHSM rejects. Not allowed in FIPS mode.
    WeakRsa {
        /// The modulus size in bits, from 512 to 4096. Keys below 1024 bits can't encrypt or wrap.
        modulus_bits: u32,
        /// The public exponent, odd and at least 3.
        exponent: u32,
    },
    /// A classic (finite field) DSA key pair.
    Dsa {
        /// The size of the prime in bits: 2048 or 3072, or 1024 outside FIPS mode.
        modulus_bits: u32,
    },
    /// An ML-DSA key pair. It uses the DSA key type, and is distinguished by
    /// [`Key::parameter_set`](crate::Key::parameter_set).
    MlDsa(ParameterSet),
}

impl PairKind {
    /// Returns the key type that the pair's public and private keys will have.
    #[must_use]
    pub fn key_type(self) -> KeyType {
        match self {
            Self::Ec(_) => KeyType::Ec,
            Self::Rsa { .. } | Self::WeakRsa { .. } => KeyType::Rsa,
            Self::Dsa { .. } | Self::MlDsa(_) => KeyType::Dsa,
        }
    }

    /// Checks that the HSM's policy allows generating such a pair.
    fn check_policy(self, fips_mode: bool) -> Outcome<()> {
        match self {
            Self::Ec(curve) if fips_mode && !strength::curve_is_strong(curve) => {
                Err(strength::short_curve().into())
            }
            Self::Rsa { modulus_bits, exponent } => {
                check_modulus(modulus_bits, fips_mode, rsa_modulus_allowed)?;
                check_exponent(exponent)
            }
            Self::Dsa { modulus_bits } => {
                check_modulus(modulus_bits, fips_mode, dsa_modulus_allowed)
            }
            Self::WeakRsa { .. } if fips_mode => Err(Reason::fips_mode("weak RSA keys").into()),
            Self::Ec(_) | Self::MlDsa(_) | Self::WeakRsa { .. } => Ok(()),
        }
    }
}

/// A request for a DES3 key that is derived from a password.
pub struct GeneratePasswordBasedKey {
    /// The PBKDF2 password, used as UTF-8 bytes.
    pub password: Zeroizing<String>,
    /// The PBKDF2 salt, used as UTF-8 bytes.
    pub salt: String,
    /// The PBKDF2 iteration count, from 1 to 10000.
    pub iterations: u32,
    /// The label, ID, sharing and other settings for the new key.
    pub options: KeyOptions,
}

impl Admitted<'_> {
    /// Generates a key pair and stores it on the cluster. Each key has its own template.
    ///
    /// Fails with 0xb3 (policy violation) for an unsupported size or a key that FIPS mode forbids,
    /// or 0x33 (bad arguments) for an RSA exponent that is even or below 65537. `PairKind::WeakRsa`
    /// allows smaller sizes and exponents, and fails with 0x33 outside its documented ranges.
    /// Ed25519 and ML-DSA fail with 0x82 (invalid state) on hsm1.medium. Also fails if the private
    /// key's [`KeyTemplate`] is invalid.
    pub fn generate_key_pair(
        &mut self,
        kind: PairKind,
        public: &KeyTemplate,
        private: &KeyTemplate,
    ) -> Answer<KeyPair> {
        let outcome = self.generate_and_store_pair(kind, public, private);
        self.answer(outcome)
    }

    /// Generates a secret key with `length` bytes and stores it on the cluster.
    ///
    /// Fails with 0xb3 (policy violation) if FIPS mode forbids the type, or 0x33 (bad arguments) if
    /// the type isn't symmetric or doesn't allow the length. Also fails if the [`KeyTemplate`] is
    /// invalid.
    pub fn generate_key(
        &mut self,
        key_type: KeyType,
        length: u32,
        template: &KeyTemplate,
    ) -> Answer<Handle> {
        let outcome = self.generate_and_store_secret(key_type, length, template);
        self.answer(outcome)
    }

    /// Derives a DES3 key with PBKDF2-HMAC-SHA1 and stores it on the cluster.
    ///
    /// Fails with 0xb3 (policy violation) in FIPS mode, or 0x33 (bad arguments) if the iteration
    /// count is out of range. Also fails if the [`KeyOptions`] are invalid.
    pub fn generate_password_based_key(
        &mut self,
        request: &GeneratePasswordBasedKey,
    ) -> Answer<Handle> {
        self.creating(request.options.minimum_servers, |hsm| {
            hsm.prepare_new_key_event(Action::Generate, !request.options.session);
            hsm.check_crypto_user()?;
            if hsm.fips_mode() {
                return Err(Reason::fips_mode("keys from passwords").into());
            }
            let template = hsm.template(&request.options, Class::Secret, KeyType::Des3);
            let owner = hsm.check_template(&template)?;

            let password = request.password.as_bytes();
            let bytes = pbe::des3_key(password, request.salt.as_bytes(), request.iterations)?;
            let check_value = symmetric::check_value(Kind::Des3, &bytes)?;

            let key = new_key::secret(
                &template,
                owner,
                Origin::Generated,
                KeyType::Des3,
                check_value,
                bytes,
            );
            hsm.create_key(key)
        })
    }

    /// Generates a key pair and stores both halves. Returns their handles and each node's status.
    pub(crate) fn generate_and_store_pair(
        &mut self,
        kind: PairKind,
        public_template: &KeyTemplate,
        private_template: &KeyTemplate,
    ) -> Outcome<(KeyPair, Vec<NodeStatus>)> {
        self.prepare_new_key_event(
            Action::GeneratePair,
            public_template.token || private_template.token,
        );
        self.check_crypto_user()?;
        kind.check_policy(self.fips_mode())?;
        let owner = self.check_template(private_template)?;

        let pair = self.generate_pair_material(kind)?;
        let public_key = new_key::public(public_template, owner, Origin::Generated, &pair.public);
        let private_key = new_key::private(private_template, owner, Origin::Generated, pair);
        self.create_pair(public_key, private_key)
    }

    /// Generates a private key, which includes its public key.
    fn generate_pair_material(&mut self, kind: PairKind) -> Outcome<PrivateKey> {
        let engine = self.session.engine();
        let random = self.session.random();
        Ok(match kind {
            PairKind::Ec(curve) => engine.generate_ec(curve, random)?,
            PairKind::Rsa { modulus_bits, exponent } => {
                self.generate_rsa(modulus_bits, exponent)?
            }
            PairKind::Dsa { modulus_bits } => PrivateKey::generate_dsa(modulus_bits, random)?,
            PairKind::WeakRsa { modulus_bits, exponent } => {
                PrivateKey::generate_weak_rsa(modulus_bits as usize, exponent.into(), random)?
            }
            PairKind::MlDsa(set) => set.generate(random)?,
        })
    }

    /// Generates an RSA key. This can take seconds, so the user may cancel it.
    fn generate_rsa(&mut self, modulus_bits: u32, exponent: u32) -> Outcome<PrivateKey> {
        let engine = self.session.engine();

        // The work may run on another thread, so it has to own the session's random number
        // generator. Swap in a substitute, and restore the original afterward.
        let substitute = random::beside(self.session.random());
        let mut generator = std::mem::replace(self.session.random(), substitute);
        let (pair, generator) = self.session.compute("a new RSA key pair", move || {
            let pair = engine.generate_rsa(modulus_bits as usize, exponent.into(), &mut generator);
            (pair, generator)
        })?;
        *self.session.random() = generator;

        Ok(pair?)
    }

    /// Generates and stores a secret key of `length` bytes. Returns its handle and each node's
    /// status.
    pub(crate) fn generate_and_store_secret(
        &mut self,
        key_type: KeyType,
        length: u32,
        template: &KeyTemplate,
    ) -> Outcome<(Handle, Vec<NodeStatus>)> {
        self.prepare_new_key_event(Action::Generate, template.token);
        self.check_crypto_user()?;
        let kind = self.symmetric_kind(key_type)?;
        let owner = self.check_template(template)?;

        let length = usize::try_from(length).unwrap_or(usize::MAX);
        let bytes = symmetric::generate(kind, length, self.session.random())?;
        let check_value = symmetric::check_value(kind, &bytes)?;

        let key = new_key::secret(template, owner, Origin::Generated, key_type, check_value, bytes);
        self.create_key(key)
    }

    /// Maps a key type to its symmetric algorithm. Fails if the type isn't symmetric, or if FIPS
    /// mode forbids it.
    pub(crate) fn symmetric_kind(&self, key_type: KeyType) -> Outcome<Kind> {
        let number = key_type.number().into();
        let kind = Kind::from_number(number).ok_or_else(|| not_symmetric(number))?;
        match kind {
            Kind::Rc4 if self.fips_mode() => Err(Reason::fips_mode("RC4: use AES").into()),
            Kind::Des3 => self.check_legacy("Triple DES: use AES").map(|()| kind),
            _ => Ok(kind),
        }
    }
}

/// Whether an RSA modulus of `bits` bits is allowed: a multiple of 256 up to 4096, from 2048 in
/// FIPS mode (SP 800-131A) and from 1024 otherwise.
#[must_use]
pub fn rsa_modulus_allowed(fips_mode: bool, bits: u32) -> bool {
    let least = if fips_mode { 2048 } else { 1024 };
    (least..=4096).contains(&bits) && bits.is_multiple_of(256)
}

/// Whether a DSA prime of `bits` bits is allowed.
#[must_use]
pub fn dsa_modulus_allowed(fips_mode: bool, bits: u32) -> bool {
    matches!(bits, 2048 | 3072) || (bits == 1024 && !fips_mode)
}

/// Checks a modulus size with `is_allowed`. The error says whether only FIPS mode forbids it.
fn check_modulus(
    bits: u32,
    fips_mode: bool,
    is_allowed: fn(fips_mode: bool, bits: u32) -> bool,
) -> Outcome<()> {
    if is_allowed(fips_mode, bits) {
        return Ok(());
    }

    let is_allowed_outside_fips_mode = is_allowed(false, bits);
    if is_allowed_outside_fips_mode {
        return Err(strength::short_modulus().into());
    }
    Err(Refusal::explained(ReturnCode::POLICY_VIOLATION, format!("no such key has {bits} bits")))
}

fn check_exponent(exponent: u32) -> Outcome<()> {
    if exponent < MINIMUM_EXPONENT || exponent.is_multiple_of(2) {
        let reason = format!("the exponent must be odd and at least {MINIMUM_EXPONENT}");
        return Err(Refusal::arguments(reason));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::crypto::curve;
    use crate::operations::search::find_key::FindKey;
    use crate::test_support::{cluster, logged_in};
    use crate::types::{Attribute, Label, LoginType, Service};

    #[test]
    fn rsa_key_generation_can_be_canceled() {
        let mut session = logged_in(&cluster(), "alice");
        session.on_progress(Box::new(|what| what.is_some()));
        let mut request = session.begin(Operation::Create);
        let kind = PairKind::Rsa { modulus_bits: 4096, exponent: 65_539 };
        let [public, private] =
            [Class::Public, Class::Private].map(|class| KeyTemplate::initial(class, KeyType::Rsa));
        let answer = request.generate_key_pair(kind, &public, &private);
        assert_eq!(answer.status.code, ReturnCode::CANCELLED);
        assert_eq!(request.find_key(&FindKey::default()).value.unwrap(), []);
    }

    #[test]
    fn public_and_private_keys_are_generated_from_separate_templates() {
        let mut session = cluster().session().unwrap();
        let mut request = session.begin(Operation::Create);
        let log_in = |request: &mut Admitted<'_>| {
            request.log_in(LoginType::CryptoUser, "example_user", "example_pwd").into_result()
        };
        log_in(&mut request).unwrap();

        let mut public = KeyTemplate::initial(Class::Public, KeyType::Ec);
        public.label = Label::new("public").unwrap();
        public.token = false;
        let mut private = KeyTemplate::initial(Class::Private, KeyType::Ec);
        private.label = Label::new("private").unwrap();
        private.booleans = private.booleans.with(Attribute::Extractable, false);
        private.shared_with = vec![4];
        private.manage_m_value = 2;
        let p256 = PairKind::Ec(curve::by_id(2).unwrap());
        let pair = request.generate_key_pair(p256, &public, &private).into_result().unwrap();

        let [public, private] = [pair.public, pair.private]
            .map(|handle| request.describe_key(handle).into_result().unwrap());
        assert_eq!((public.label.as_str(), public.token), ("public", false));
        assert_eq!((private.label.as_str(), private.token), ("private", true));
        assert!(private.booleans.has(Attribute::NeverExtractable));
        assert_eq!([Service::UseKey, Service::ManageKey].map(|it| private.m_value_for(it)), [0, 2]);

        // Logging out deletes the public key (a session key), but not the private one (a token
        // key).
        request.log_out().into_result().unwrap();
        log_in(&mut request).unwrap();
        let is_there = |handle| request.find_single_key(handle).value.is_some();
        assert_eq!([pair.public, pair.private].map(is_there), [false, true]);
    }
}
