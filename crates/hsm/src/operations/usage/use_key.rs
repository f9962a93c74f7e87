//! Checks whether a key may be used for an operation, based on its attributes, strength and quorum.

use crate::cluster::settings::Firmware;
use crate::crypto::seal;
use crate::operations::usage::strength;
use crate::session::Admitted;
use crate::session::permit::QuorumPermit;
use crate::types::{
    Attribute, Class, ClientSdk, Handle, KEY_ENCRYPTION_KEY, Key, KeyType, OpenKey, Outcome,
    Reason, Refusal, ReturnCode, Service,
};

/// Domain separation label for deriving the key encryption key from the cluster key.
const KEY_ENCRYPTION_KEY_CONTEXT: &[u8] = b"kmu key encryption key 1";

impl Admitted<'_> {
    /// Checks that a key is strong enough to protect new data, if FIPS mode is on.
    pub(crate) fn check_strength(&self, key: &Key, material: &[u8]) -> Outcome<()> {
        if key.key_type == KeyType::Des3 {
            self.check_legacy("Triple DES: use AES")?;
        }
        self.check_key_size(key, material)
    }

    /// Like [`Admitted::check_strength`], but accepts Triple DES with three keys.
    fn check_key_size(&self, key: &Key, material: &[u8]) -> Outcome<()> {
        if self.fips_mode()
            && let Some(weakness) = strength::weakness(key, material)
        {
            return Err(weakness.into());
        }
        Ok(())
    }

    /// Rejects the legacy algorithm named by `what`, such as Triple DES, if FIPS mode forbids it.
    ///
    /// # Errors
    /// Fails with 0xb3 (policy violation) if [`Admitted::refuses_legacy`] is true.
    pub(crate) fn check_legacy(&self, what: &str) -> Outcome<()> {
        if self.refuses_legacy() { Err(Reason::fips_mode(what).into()) } else { Ok(()) }
    }

    /// Whether legacy algorithms are forbidden in this session. These are Triple DES (except
    /// for decryption), and PKCS#1 v1.5 padding for encryption and wrapping.
    ///
    /// CloudHSM has forbidden them in FIPS mode since 2024. Client SDK 3 on first-generation
    /// firmware is exempt.
    pub(crate) fn refuses_legacy(&self) -> bool {
        let is_current = self.session.client() == ClientSdk::Five
            || self.nodes.settings().firmware == Firmware::Later;
        self.fips_mode() && is_current
    }

    /// Loads and decrypts a key for an operation, and checks that `attribute`, such as SIGN, is set
    /// on it.
    ///
    /// If the key needs quorum approval, that is recorded in `permit`. Pass `permit` to `redeem`
    /// before using the key, to check and consume the approvals.
    pub(crate) fn key_for(
        &self,
        handle: Handle,
        attribute: Attribute,
        permit: &mut QuorumPermit,
    ) -> Outcome<OpenKey> {
        let open = self.open_key(handle)?;
        if !open.key.booleans.has(attribute) {
            return Err(ReturnCode::USE_NOT_PERMITTED.into());
        }

        match attribute {
            // Even a weak key may verify signatures.
            Attribute::Verify => {}
            // Data that Triple DES protected before it was forbidden must remain readable.
            Attribute::Decrypt | Attribute::Unwrap => {
                self.check_key_size(&open.key, &open.material)?;
            }
            _ => self.check_strength(&open.key, &open.material)?,
        }

        let service = match attribute {
            Attribute::Wrap | Attribute::Unwrap => {
                self.session.client().wrapping_service(&open.key)
            }
            _ => Service::UseKey,
        };

        permit.require(&open.key, service);
        Ok(open)
    }

    /// Loads and decrypts a key that is to be exported under `wrapping_key`. The key must belong to
    /// the user and be extractable. It must also match any wrap template of `wrapping_key`, which
    /// must be trusted if the key has WRAP_WITH_TRUSTED. If the key needs quorum approval, that is
    /// recorded in `permit`.
    pub(crate) fn key_to_export(
        &self,
        handle: Handle,
        wrapping_key: Handle,
        permit: &mut QuorumPermit,
    ) -> Outcome<OpenKey> {
        let open = self.open_own_key(handle)?;
        self.pending_event.withdraw_if_session_key(&open.key);
        if !open.key.booleans.has(Attribute::Extractable) {
            return Err(ReturnCode::NOT_EXTRACTABLE.into());
        }
        if open.key.booleans.has(Attribute::WrapWithTrusted) && !self.is_trusted(wrapping_key)? {
            return Err(Reason::NotTrusted(wrapping_key).into());
        }
        if wrapping_key != KEY_ENCRYPTION_KEY {
            let template = self.open_key(wrapping_key)?.key.template(Attribute::WrapTemplate);
            if !template.matches(open.key.booleans) {
                return Err(Reason::OtherAttributes(wrapping_key).into());
            }
        }

        permit.require(&open.key, self.session.client().wrapping_service(&open.key));
        self.note_export(&open.key);
        Ok(open)
    }

    /// Tells the coordinator, if any, that the user may be backing up this key.
    pub(crate) fn note_export(&self, key: &Key) {
        if let Some(coordinator) = self.session.coordinator()
            && key.token
            && key.class != Class::Public
        {
            coordinator.note_export(key.handle);
        }
    }

    /// Whether a crypto officer has marked a key as trusted. The key encryption key never is.
    fn is_trusted(&self, handle: Handle) -> Outcome<bool> {
        Ok(handle != KEY_ENCRYPTION_KEY
            && self.open_key(handle)?.key.booleans.has(Attribute::Trusted))
    }

    /// Returns the material of the AES key that wraps a key for export, or unwraps one on import.
    /// `handle` may be 4, the HSM's built-in key encryption key, which allows both uses.
    pub(crate) fn transport_key(
        &self,
        handle: Handle,
        attribute: Attribute,
        permit: &mut QuorumPermit,
    ) -> Outcome<zeroize::Zeroizing<Vec<u8>>> {
        if handle == KEY_ENCRYPTION_KEY {
            let user = self.require_crypto_user()?;
            // This key isn't stored, because it never leaves the HSM and can be derived from the
            // cluster key.
            let key = seal::derived_key(KEY_ENCRYPTION_KEY_CONTEXT, user.cluster_key);
            return Ok(zeroize::Zeroizing::new(key.to_vec()));
        }

        // This is a wrapping operation, even if `attribute` is ENCRYPT or DECRYPT. `key_for` would
        // pick the quorum from `attribute`, so discard its choice and require the wrapping quorum
        // instead.
        let open = self.key_for(handle, attribute, &mut self.permit())?;
        permit.require(&open.key, self.session.client().wrapping_service(&open.key));
        if open.key.key_type != KeyType::Aes {
            return Err(Refusal::arguments(format!("{handle} is not an AES key")));
        }
        Ok(open.material)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::test_support::{cluster, logged_in};
    use crate::types::{Class, KeyTemplate, LoginType};

    #[test]
    fn key_that_requires_trusted_wrapping_cannot_be_exported_with_an_untrusted_key() {
        let cluster = cluster();
        let mut session = logged_in(&cluster, "example_user");
        let mut request = session.begin(Operation::Create);
        let mut make = |wrap_with_trusted| {
            let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
            let booleans = template.booleans;
            template.booleans = booleans.with(Attribute::WrapWithTrusted, wrap_with_trusted);
            request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap()
        };
        let (guarded, plain, trusted) = (make(true), make(false), make(false));
        let mut officer = cluster.session().unwrap();
        let mut trust = officer.begin(Operation::Set);
        trust.log_in(LoginType::CryptoOfficer, "admin", "admin_pwd");
        let number = Attribute::Trusted.number();
        assert!(trust.change_attribute(trusted, number, "1").status.code.is_success());
        for (wrapping_key, code) in [
            (trusted, ReturnCode::SUCCESS),
            (plain, ReturnCode::USE_NOT_PERMITTED),
            (guarded, ReturnCode::USE_NOT_PERMITTED),
            (KEY_ENCRYPTION_KEY, ReturnCode::USE_NOT_PERMITTED),
        ] {
            let (_, answer) = request.export_key(guarded, wrapping_key, None);
            assert_eq!(answer.status.code, code, "{wrapping_key}");
            let (_, answer) = request.export_key(plain, wrapping_key, None);
            assert!(answer.status.code.is_success(), "{wrapping_key}");
        }
    }
}
