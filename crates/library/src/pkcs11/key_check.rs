//! Checks that the caller is logged in and may use a key for an operation.

use cryptoki_sys::*;
use kmu_hsm::Admitted;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::key::Key;
use kmu_hsm::names::Handle;
use kmu_hsm::user::LoginType;

use super::error::{Error, Result};
use super::mechanisms::Mechanism;
use super::template::boolean_type;
use super::token::Token;
use super::{attribute_names, extra_attributes};

/// What a call wants to do with a key.
#[derive(Clone, Copy)]
pub struct KeyUsage {
    pub mechanism: &'static Mechanism,
    /// The key attribute that must permit the operation, such as `Attribute::Sign`.
    pub ability: Attribute,
}

/// Checks that a crypto user is logged in, as is required for using keys. Always succeeds in
/// standard mode (`KMU_PKCS11=standard`), where some keys can be used without a login.
pub fn check_login(token: &Token) -> Result<()> {
    if token.allows_keys_without_login() { Ok(()) } else { check_user(token) }
}

/// Checks that a crypto user is logged in.
pub fn check_user(token: &Token) -> Result<()> {
    match token.role() {
        Some(LoginType::CryptoUser) => Ok(()),
        _ => Err(Error::CKR_USER_NOT_LOGGED_IN),
    }
}

/// Returns the key if it passes the key availability check, is valid for the mechanism, and has
/// attributes that permit the operation.
pub fn check_key(
    token: &Token,
    request: &Admitted<'_>,
    handle: Handle,
    usage: KeyUsage,
) -> Result<Key> {
    check_key_with(token, request, handle, usage, |key| usage.mechanism.accepts(key, usage.ability))
}

/// Like [`check_key`], for mechanisms whose valid key types depend on their parameter.
pub fn check_key_with(
    token: &Token,
    request: &Admitted<'_>,
    handle: Handle,
    usage: KeyUsage,
    accepts: impl FnOnce(&Key) -> bool,
) -> Result<Key> {
    let answer = request.describe_key(handle);
    let status = answer.status.clone();
    let key = answer.into_result()?;
    token.client.check_availability(key.token, &status)?;

    if !accepts(&key) {
        return Err(Error::CKR_KEY_TYPE_INCONSISTENT);
    }
    if !extra_attributes::allows(&key, usage.mechanism.number) {
        let reason = "the key's CKA_ALLOWED_MECHANISMS doesn't include this mechanism";
        return Err(Error::new(CKR_MECHANISM_INVALID, reason));
    }
    if !key.booleans.has(usage.ability) {
        let name = boolean_type(usage.ability).map(attribute_names::name).unwrap_or_default();
        let reason =
            format!("the key's {name} is CK_FALSE: set it to CK_TRUE when you create the key");
        return Err(Error::new(CKR_KEY_FUNCTION_NOT_PERMITTED, reason));
    }
    Ok(key)
}
