//! The context of one call in a session, and helpers that start and end a session's operations.

use cryptoki_sys::*;
use kmu_client::{lock, request, update};
use kmu_cluster_setup::client_file::Level;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::fault::Operation;
use kmu_hsm::names::Handle;
use kmu_hsm::{Admitted, FindKey, KeyTemplate};

use super::error::{Error, Result};
use super::key_check;
use super::log::FRONTEND;
use super::token::Token;

/// The context of one PKCS#11 call in a session.
#[derive(Clone, Copy)]
pub struct Call<'a> {
    /// The function's name, such as `C_Sign`.
    pub function: &'static str,
    /// The token that the session is open on.
    pub token: &'a Token,
    /// The `hSession` argument that the program passed.
    pub session: CK_SESSION_HANDLE,
    /// Whether the session was opened with `CKF_RW_SESSION`.
    pub is_writable: bool,
}

impl Call<'_> {
    /// Sends a request to the cluster on behalf of the current PKCS#11 function. `run` performs the
    /// request, on a connection that no other thread is using.
    pub fn send<T>(
        self,
        operation: Operation,
        run: impl FnOnce(&mut Admitted<'_>) -> Result<T>,
    ) -> Result<T> {
        self.token.with(|session| run(&mut session.begin(request(self.function, operation))))
    }

    /// Like [`Call::send`], but syncs the request's changes to disk before returning.
    pub fn update<T>(
        self,
        operation: Operation,
        run: impl FnOnce(&mut Admitted<'_>) -> Result<T>,
    ) -> Result<T> {
        self.token.with(|session| update(session, request(self.function, operation), run))
    }

    /// Sends a request to the cluster and syncs its changes to disk. Used for certificates, data
    /// objects and a crypto officer's requests.
    ///
    /// In standard mode (`KMU_PKCS11=standard`), [`Call::update`] switches to a separate HSM
    /// session when no crypto user is logged in. This method doesn't.
    pub fn on_cluster<T>(
        self,
        operation: Operation,
        run: impl FnOnce(&mut Admitted<'_>) -> Result<T>,
    ) -> Result<T> {
        self.token.client.update(request(self.function, operation), run)
    }

    /// Resolves a PKCS#11 object handle to the HSM's handle.
    pub fn object(self, number: CK_OBJECT_HANDLE) -> Result<Handle> {
        lock(&self.token.objects).find(number).ok_or(Error::CKR_KEY_HANDLE_INVALID)
    }

    /// Assigns an object handle to a new key. A session key is also added to `session_keys`, so
    /// that it is destroyed when the session closes.
    pub fn register_new_key(
        self,
        session_keys: &mut Vec<Handle>,
        handle: Handle,
        is_token: bool,
    ) -> CK_OBJECT_HANDLE {
        if !is_token {
            session_keys.push(handle);
        }
        if !self.token.rules.is_standard && FRONTEND.log.is_enabled(Level::Warn) {
            self.warn_of_duplicate_id(handle);
        }
        lock(&self.token.objects).object_handle(handle)
    }

    /// Logs a warning if another key of the same class has the new key's `CKA_ID`.
    fn warn_of_duplicate_id(self, new_key: Handle) {
        let is_duplicate = self.has_duplicate_id(new_key);

        // If the search for duplicates failed, skip the warning. The key has already been created,
        // so the call must succeed.
        if is_duplicate.unwrap_or(false) {
            FRONTEND.log.warn(&"another key has the same CKA_ID, which hsm1.medium would reject");
        }
    }

    fn has_duplicate_id(self, new_key: Handle) -> Result<bool> {
        self.token.with(|session| {
            let request = session.begin_without_fault();
            let key = request.describe_key(new_key).into_result()?;
            let id = key.id.as_bytes();
            if id.is_empty() {
                return Ok(false);
            }

            let filter = FindKey {
                id: Some(id.to_vec()),
                class: Some(key.class.number().into()),
                ..FindKey::default()
            };
            // The new key itself is one of the results.
            Ok(request.find_key(&filter).into_result()?.len() > 1)
        })
    }

    /// Checks that the session may create, modify or delete a token object or a session object.
    pub fn check_writable(self, is_token: bool) -> Result<()> {
        if self.is_writable {
            return Ok(());
        }
        if !self.token.rules.allows_read_only_session_keys {
            let reason =
                "open the session with CKF_RW_SESSION: CloudHSM requires it even for session keys";
            return Err(Error::new(CKR_SESSION_READ_ONLY, reason));
        }
        if is_token { Err(Error::CKR_SESSION_READ_ONLY) } else { Ok(()) }
    }

    /// Checks that the session may create a key from this template.
    pub fn check_new(self, key: &KeyTemplate) -> Result<()> {
        self.check_writable(key.token)?;
        let needs_login = key.token || key.booleans.has(Attribute::Private);
        if needs_login { key_check::check_user(self.token) } else { Ok(()) }
    }
}

/// Starts an operation, unless one of the same type is already active.
pub fn begin<T>(operation: &mut Option<T>, new: impl FnOnce() -> Result<T>) -> Result<()> {
    if operation.is_some() {
        return Err(Error::CKR_OPERATION_ACTIVE);
    }
    *operation = Some(new()?);
    Ok(())
}

/// Returns the active operation, or fails with `CKR_OPERATION_NOT_INITIALIZED`.
pub fn running<T>(operation: &mut Option<T>) -> Result<&mut T> {
    operation.as_mut().ok_or(Error::CKR_OPERATION_NOT_INITIALIZED)
}

/// Ends the active operation and returns it.
pub fn end<T>(operation: &mut Option<T>) -> Result<T> {
    operation.take().ok_or(Error::CKR_OPERATION_NOT_INITIALIZED)
}

/// Fails with `CKR_OPERATION_ACTIVE` if `interrupts_multi_part` is true, meaning that a single-part
/// call such as `C_Digest` was made in the middle of a multi-part operation. The real library
/// returns an incorrect result instead of failing.
pub fn check_not_multi_part(interrupts_multi_part: bool) -> Result<()> {
    let reason =
        "a multi-part operation is in progress: finish it with the matching Final function";
    if interrupts_multi_part { Err(Error::new(CKR_OPERATION_ACTIVE, reason)) } else { Ok(()) }
}
