//! Exports key material in plaintext.

use zeroize::Zeroizing;

use crate::session::Admitted;
use crate::types::event::Action;
use crate::types::{Answer, Attribute, Class, Handle, Key, ReturnCode};

impl Admitted<'_> {
    /// Returns the raw bytes of a non-sensitive secret key.
    ///
    /// Fails with 0xc6 (access denied) if another user owns the key, or 0xb8 (use not permitted) if
    /// it is sensitive, isn't extractable, or may only be wrapped by a trusted key.
    pub fn read_value(&mut self, handle: Handle) -> Answer<Zeroizing<Vec<u8>>> {
        let is_readable =
            |key: &Key| key.class == Class::Secret && !key.booleans.has(Attribute::Sensitive);
        self.export(handle, is_readable)
    }

    /// Returns a secret key as raw bytes or a private key as PKCS#8, even if the key is sensitive.
    /// This emulates AWS's Java provider, which gets the plaintext by unwrapping the key outside
    /// the HSM.
    ///
    /// Fails with 0xc6 (access denied) if another user owns the key, or 0xb8 (use not permitted) if
    /// it isn't extractable or may only be wrapped by a trusted key.
    pub fn extract_key(&mut self, handle: Handle) -> Answer<Zeroizing<Vec<u8>>> {
        self.export(handle, |key| key.class != Class::Public)
    }

    /// Returns a key's material in plaintext if `is_readable` allows it. Audited as a key wrap.
    pub(super) fn export(
        &mut self,
        handle: Handle,
        is_readable: impl Fn(&Key) -> bool,
    ) -> Answer<Zeroizing<Vec<u8>>> {
        self.prepare_audit_event(Action::Wrap, handle);
        self.answering_locally(|hsm| {
            let open = hsm.open_own_key(handle)?;
            hsm.pending_event.withdraw_if_session_key(&open.key);
            if !is_readable(&open.key) || !open.key.can_leave_in_clear() {
                return Err(ReturnCode::USE_NOT_PERMITTED.into());
            }

            let mut permit = hsm.permit();
            permit.require(&open.key, hsm.session.client().wrapping_service(&open.key));
            hsm.redeem(&mut permit)?;
            Ok(open.material)
        })
    }
}
