//! Wraps and unwraps data that the client supplies. The result isn't stored on the HSM.

use zeroize::Zeroizing;

use crate::crypto::wrap::{self, Mechanism, Parameters, WrappingKey};
use crate::session::Admitted;
use crate::types::event::Action;
use crate::types::{Answer, Attribute, Handle, KEY_ENCRYPTION_KEY, KeyType, Refusal, ReturnCode};

/// The direction in which `Admitted::wrap_on_host` converts its input bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HostWrap {
    /// Pads the bytes (PKCS#5) and wraps them (RFC 3394).
    Wrap,
    /// Unwraps the bytes (RFC 3394) and removes their padding (PKCS#5).
    Unwrap,
}

impl Admitted<'_> {
    /// Wraps or unwraps `bytes` with an AES key, and returns the result without storing it. The key
    /// must permit the operation.
    ///
    /// The built-in key encryption key is rejected. Allowing it would let callers decrypt the keys
    /// that it protects.
    pub fn wrap_on_host(
        &mut self,
        direction: HostWrap,
        handle: Handle,
        vector: Option<&[u8]>,
        bytes: &[u8],
    ) -> Answer<Zeroizing<Vec<u8>>> {
        self.prepare_audit_event(Action::WrapBytes, handle);
        self.answering_locally(|hsm| {
            if handle == KEY_ENCRYPTION_KEY {
                // A missing login takes precedence over this error.
                hsm.require_crypto_user()?;
                let reason =
                    "this command can't use the built-in wrapping key; use an AES key of your own";
                return Err(Refusal::explained(ReturnCode::USE_NOT_PERMITTED, reason.into()));
            }

            let attribute = match direction {
                HostWrap::Wrap => Attribute::Wrap,
                HostWrap::Unwrap => Attribute::Unwrap,
            };

            let mut permit = hsm.permit();
            let open = hsm.key_for(handle, attribute, &mut permit)?;
            if open.key.key_type != KeyType::Aes {
                return Err(Refusal::arguments(format!("{handle} is not an AES key")));
            }
            hsm.pending_event.withdraw_if_session_key(&open.key);
            hsm.redeem(&mut permit)?;

            let parameters = Parameters { initialization_vector: vector, ..Parameters::default() };
            let key = WrappingKey::Aes(&open.material);
            let mechanism = Mechanism::AesKeyWrapPadPkcs5;
            let random = hsm.session.random();
            Ok(match direction {
                HostWrap::Wrap => wrap::wrap(mechanism, &parameters, key, bytes, random)?.into(),
                HostWrap::Unwrap => wrap::unwrap(mechanism, &parameters, key, bytes, random)?,
            })
        })
    }
}
