//! Context-specific login (`CKU_CONTEXT_SPECIFIC`). In standard mode (`KMU_PKCS11=standard`), a key
//! with `CKA_ALWAYS_AUTHENTICATE` requires the PIN again for every signature and decryption.

use cryptoki_sys::*;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::key::Key;

use super::call::Call;
use super::error::{Error, Result};
use super::extra_attributes;
use super::rules::Rules;
use super::token::Token;

/// Tracks whether an operation still needs a `CKU_CONTEXT_SPECIFIC` login.
pub struct ContextLogin {
    is_pending: bool,
}

impl ContextLogin {
    /// Creates the state for a new operation, which needs the PIN if it signs or decrypts with a
    /// `CKA_ALWAYS_AUTHENTICATE` key in standard mode. `ability` identifies the operation, such as
    /// `Attribute::Sign`.
    pub fn new(rules: &Rules, key: &Key, ability: Attribute) -> Self {
        let is_private = matches!(ability, Attribute::Sign | Attribute::Decrypt);
        Self { is_pending: rules.is_standard && is_private && extra_attributes::needs_pin(key) }
    }

    /// Fails if the operation is still waiting for the PIN.
    pub fn check(&self) -> Result<()> {
        let reason = "the key has CKA_ALWAYS_AUTHENTICATE: call C_Login with CKU_CONTEXT_SPECIFIC \
                      after C_SignInit or C_DecryptInit";
        if self.is_pending { Err(Error::new(CKR_USER_NOT_LOGGED_IN, reason)) } else { Ok(()) }
    }
}

/// Verifies the PIN and marks `operations` as authenticated. Fails if none of them needs the PIN.
pub fn log_in<'a>(
    call: Call<'_>,
    operations: impl Iterator<Item = &'a mut ContextLogin>,
    pin: &[u8],
) -> Result<()> {
    let waiting: Vec<_> = operations.filter(|login| login.is_pending).collect();
    if waiting.is_empty() {
        let reason = "no operation is waiting for a PIN: use CKU_CONTEXT_SPECIFIC only after \
             initializing an operation with a key that has CKA_ALWAYS_AUTHENTICATE";
        return Err(Error::new(CKR_OPERATION_NOT_INITIALIZED, reason));
    }

    check_pin(call.token, call.function, pin)?;
    for login in waiting {
        login.is_pending = false;
    }
    Ok(())
}

/// Verifies the logged-in user's PIN. A wrong password counts as a failed login.
fn check_pin(token: &Token, function: &'static str, pin: &[u8]) -> Result<()> {
    let credentials = std::str::from_utf8(pin).ok().and_then(kmu_client::name_and_password);
    let (name, password) = match credentials {
        Some((name, password)) if token.is_logged_in_as(name) => (name, password),
        _ => {
            let reason = "the PIN must be user:password for the logged-in user";
            return Err(Error::new(CKR_PIN_INCORRECT, reason));
        }
    };

    // The check logs in on a separate HSM session, which isn't needed afterward.
    let mut session = token.client.check_password(function, name, password)?;
    Ok(session.begin_without_fault().log_out().into_result()?)
}
