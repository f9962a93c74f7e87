//! Wraps and unwraps data that the client supplies. The result isn't stored on the HSM.

use zeroize::Zeroizing;

use crate::crypto::wrap::{self, Mechanism, Parameters, WrappingKey};
use crate::session::Admitted;
use crate::types::event::Action;
use crate::types::{Answer, Attribute, Handle, KEY_ENCRYPTION_KEY, KeyType, Refusal, ReturnCode};

/// Whether to wrap or unwrap the client's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HostWrap {
    /// Pads the bytes (PKCS#5) and wraps them (RFC 3394).
    Wrap,
    /// Unwraps the client's data (RFC 3394) and removes its PKCS#5 padding.
    Unwrap,
}

impl Admitted<'_> {
    /// Wraps or unwraps bytes with an AES key that permits the operation. Rejects the built-in key
    /// encryption key, because it could then be used to decrypt the keys that it protects.
    pub fn wrap_on_host(
        &mut self,
        direction: HostWrap,
        handle: Handle,
        vector: Option<&[u8]>,
        bytes: &[u8],
    ) -> Answer<Zeroizing<Vec<u8>>> {
        self.prepare_audit_event(Action::WrapBytes, [handle, Handle(0)]);
        self.answering_locally(|hsm| {
            if handle == KEY_ENCRYPTION_KEY {
                hsm.user()?;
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
            if !open.key.token {
                hsm.pending_event.withdraw();
            }
            hsm.redeem(&mut permit)?;
            let parameters = Parameters { initialization_vector: vector, ..Parameters::default() };
            let key = WrappingKey::Aes(&open.material);
            let (mechanism, random) = (Mechanism::AesKeyWrapPadPkcs5, hsm.session.random());
            Ok(match direction {
                HostWrap::Wrap => wrap::wrap(mechanism, &parameters, key, bytes, random)?.into(),
                HostWrap::Unwrap => wrap::unwrap(mechanism, &parameters, key, bytes, random)?,
            })
        })
    }
}
