//! A slot, which holds one cluster's token and its sessions. The sessions share one login.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, RwLock, RwLockReadGuard};

use cryptoki_sys::*;
use kmu_client::{ClusterConfig, lock, read_lock, write_lock};
use kmu_hsm::attribute::Attribute;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::LoginType;

use super::call::Call;
use super::context_login;
use super::error::{Error, Result};
use super::session::{self, SessionState};
use super::token::{Logout, Token};

/// A session's state, or `None` once the session is closed.
pub type OpenSession = Mutex<Option<SessionState>>;

/// An entry in a slot's table of open sessions.
struct SessionEntry {
    is_writable: bool,
    state: Arc<OpenSession>,
}

/// The number of open sessions.
pub struct SessionCounts {
    pub total: usize,
    pub writable: usize,
}

/// The functions that change objects or users.
const MUTATING_FUNCTIONS: [&str; 10] = [
    "C_CopyObject", "C_CreateObject", "C_DeriveKey", "C_DestroyObject", "C_GenerateKey",
    "C_GenerateKeyPair", "C_InitPIN", "C_SetAttributeValue", "C_SetPIN", "C_UnwrapKey",
];

/// A slot with its sessions.
pub struct Slot {
    /// The ID that `C_GetSlotList` reports.
    pub id: CK_SLOT_ID,
    /// The token in this slot, which is backed by one cluster.
    pub token: Token,
    sessions: Mutex<HashMap<CK_SESSION_HANDLE, SessionEntry>>,
    last_session: AtomicU64,
    /// The client's count of session losses when this slot last cleaned up after one.
    handled_losses: AtomicU64,
    /// A lock that keeps the login from changing during a call. Most calls in a session take the
    /// read lock. Login and logout take the write lock, before any other lock.
    login: RwLock<()>,
}

impl Slot {
    /// Opens the slot with this index. Its session and object handles start above `last_handle`.
    pub fn new(index: CK_SLOT_ID, last_handle: CK_ULONG, config: ClusterConfig) -> Result<Self> {
        let token = Token::open(config, last_handle)?;
        Ok(Self {
            id: token.rules.first_slot + index,
            sessions: Mutex::default(),
            last_session: AtomicU64::new(last_handle),
            handled_losses: AtomicU64::new(0),
            login: RwLock::default(),
            token,
        })
    }

    /// The handle of the newest session.
    pub fn last_session(&self) -> CK_SESSION_HANDLE {
        self.last_session.load(Ordering::Relaxed)
    }

    /// Skips `count` session handles so that they are never assigned.
    pub fn skip_sessions(&self, count: CK_ULONG) {
        self.last_session.fetch_add(count, Ordering::Relaxed);
    }

    /// Returns the number of open sessions, and how many of them are read/write.
    pub fn count_sessions(&self) -> SessionCounts {
        let sessions = lock(&self.sessions);
        let writable = sessions.values().filter(|session| session.is_writable).count();
        SessionCounts { total: sessions.len(), writable }
    }

    /// Looks up a session, and builds the context for a call in it.
    fn call(
        &self,
        function: &'static str,
        session: CK_SESSION_HANDLE,
    ) -> Result<(Call<'_>, Arc<OpenSession>)> {
        let sessions = lock(&self.sessions);
        let entry = sessions.get(&session).ok_or(Error::CKR_SESSION_HANDLE_INVALID)?;
        let call = Call { function, token: &self.token, session, is_writable: entry.is_writable };
        Ok((call, Arc::clone(&entry.state)))
    }

    /// Blocks login and logout until the guard is dropped.
    pub fn hold_login(&self) -> RwLockReadGuard<'_, ()> {
        read_lock(&self.login)
    }

    /// Returns whether the login lock is free, which means that no ordinary call is in progress.
    /// This doesn't detect calls that run without the lock, such as `C_SetPIN`.
    pub fn is_idle(&self) -> bool {
        self.login.try_write().is_ok()
    }

    /// Implements `C_OpenSession`.
    pub fn open_session(&self, flags: CK_FLAGS) -> Result<CK_SESSION_HANDLE> {
        if flags & CKF_SERIAL_SESSION == 0 {
            return Err(Error::CKR_SESSION_PARALLEL_NOT_SUPPORTED);
        }
        let is_writable = flags & CKF_RW_SESSION != 0;

        // The request may trigger a fault that ends all sessions, so clean up even if it fails.
        let request_result = self.token.request_session();
        self.close_lost_sessions()?;
        request_result?;

        let _login_guard = self.hold_login();
        if !is_writable && self.token.is_officer() {
            return Err(Error::CKR_SESSION_READ_WRITE_SO_EXISTS);
        }
        let mut sessions = lock(&self.sessions);
        if sessions.len() >= session::MAX_SESSIONS {
            let hsm_code = Some(ReturnCode::SESSION_LIMIT);
            return Err(Error { hsm_code, ..Error::CKR_SESSION_COUNT });
        }

        let handle = self.last_session.fetch_add(1, Ordering::Relaxed) + 1;
        let state = Arc::new(Mutex::new(Some(SessionState::default())));
        sessions.insert(handle, SessionEntry { is_writable, state });
        Ok(handle)
    }

    pub fn close_session(&self, call: Call<'_>) -> Result<()> {
        let closed =
            lock(&self.sessions).remove(&call.session).ok_or(Error::CKR_SESSION_HANDLE_INVALID)?;
        let cleanup = self.end_session(call.session, &closed.state);
        self.end_unused_login(call.function)?;
        cleanup
    }

    /// Implements `C_CloseAllSessions`, which also logs the user out.
    pub fn close_all_sessions(&self) -> Result<()> {
        let sessions = std::mem::take(&mut *lock(&self.sessions));

        // End every session and the login before reporting any error.
        let mut session_results = Vec::new();
        for (handle, session) in sessions {
            session_results.push(self.end_session(handle, &session.state));
        }
        let logout_result = self.end_unused_login("C_CloseAllSessions");

        // The logout may have triggered a fault that ends all sessions.
        self.close_lost_sessions()?;
        logout_result?;
        session_results.into_iter().collect()
    }

    /// Destroys a closed session's state and objects, after waiting for any call that is using it.
    fn end_session(&self, number: CK_SESSION_HANDLE, session: &OpenSession) -> Result<()> {
        let _login_guard = self.hold_login();
        let state = lock(session).take();
        lock(&self.token.certificates).end(number);
        match state {
            Some(state) => self.destroy_session_keys(&state.keys),
            None => Ok(()),
        }
    }

    /// Logs out if the last session has been closed.
    fn end_unused_login(&self, function: &'static str) -> Result<()> {
        if !lock(&self.sessions).is_empty() {
            return Ok(());
        }
        let _login_guard = write_lock(&self.login);
        // Another thread may have opened a session meanwhile.
        if !lock(&self.sessions).is_empty() {
            return Ok(());
        }

        lock(&self.token.objects).clear();

        // Finish the cleanup before reporting either error.
        let logout_result = self.log_out_if_logged_in(function);
        let key_cleanup_result = self.token.destroy_guest_keys();
        let is_still_logged_in = self.token.role().is_some();
        if is_still_logged_in {
            // The program has no session left to retry the logout with, so drop the login.
            self.token.client.abandon_login()?;
        }

        logout_result?;
        key_cleanup_result
    }

    /// Logs out the current user, if any. The caller must hold the login's write lock.
    fn log_out_if_logged_in(&self, function: &'static str) -> Result<()> {
        if self.token.role().is_none() {
            return Ok(());
        }
        match self.end_login(Logout::Requested(function)) {
            // Logout fails with this code if the user was deleted, which counts as success here.
            Err(error) if error.code == CKR_USER_NOT_LOGGED_IN => Ok(()),
            result => result,
        }
    }

    pub fn log_out(&self, call: Call<'_>) -> Result<()> {
        let _login_guard = write_lock(&self.login);
        self.end_login(Logout::Requested(call.function))
    }

    /// Looks up a session and runs a PKCS#11 call in it.
    ///
    /// If an injected fault on any thread closes all sessions during the call, the call fails even
    /// if `body` succeeded. Losing the login midway could have made a search result wrong, for
    /// example. A successful change, such as `C_CreateObject`, still succeeds, because the cluster
    /// has already applied it.
    pub fn run(
        &self,
        function: &'static str,
        handle: CK_SESSION_HANDLE,
        body: impl FnOnce(Call<'_>, &OpenSession) -> Result<()>,
    ) -> Result<()> {
        let losses_before = self.handled_losses.load(Ordering::Relaxed);
        let (call, session) = self.call(function, handle)?;
        let result = body(call, &session);

        let were_sessions_lost = self.token.client.login().losses() > losses_before;
        if were_sessions_lost {
            // A cleanup error must not hide why the call failed.
            let _ = self.close_lost_sessions();
            return result_after_session_loss(function, result);
        }

        // This code may mean that the user was deleted while logged in.
        if let Err(error) = &result
            && error.code == CKR_USER_NOT_LOGGED_IN
        {
            // Ignore a cleanup error so that it doesn't hide the call's error. The next `C_Login`
            // retries the cleanup.
            let _ = self.end_login_of_deleted_user();
        }
        result
    }

    /// Cleans up after an injected fault has ended the sessions, by closing them and dropping their
    /// objects. Does nothing if there was no new fault. No logout request is sent to the HSMs.
    fn close_lost_sessions(&self) -> Result<()> {
        let total_losses = self.token.client.login().losses();
        if self.handled_losses.load(Ordering::Relaxed) >= total_losses {
            return Ok(());
        }
        let _login_guard = write_lock(&self.login);
        // Another thread may have cleaned up while this one waited for the lock.
        let handled_losses = self.handled_losses.fetch_max(total_losses, Ordering::Relaxed);
        if handled_losses >= total_losses {
            return Ok(());
        }

        let closed = std::mem::take(&mut *lock(&self.sessions));
        for (number, session) in closed {
            *lock(&session.state) = None;
            lock(&self.token.certificates).end(number);
        }

        lock(&self.token.objects).clear();

        // Drop the login even if the session keys can't be destroyed.
        let key_cleanup_result = self.token.destroy_guest_keys();
        self.token.client.abandon_login()?;
        key_cleanup_result
    }

    /// Logs out if the logged-in user has been deleted.
    fn end_login_of_deleted_user(&self) -> Result<()> {
        if !self.token.has_deleted_user() {
            return Ok(());
        }
        let _login_guard = write_lock(&self.login);
        self.end_login(Logout::IfUserDeleted)
    }

    /// Logs out, and clears whatever could leak to the next user: active operations, pending output
    /// and key handles.
    fn end_login(&self, logout: Logout) -> Result<()> {
        let keys_to_keep = match logout {
            Logout::Requested(_) => self.non_private_keys(),
            // A deleted user can't look up keys, so no key handle is kept.
            Logout::IfUserDeleted => Vec::new(),
        };

        self.token.log_out(logout, || {
            lock(&self.token.objects).retain_keys(&keys_to_keep);
            lock(&self.token.certificates).destroy_private();
            for session in lock(&self.sessions).values() {
                if let Some(state) = &mut *lock(&session.state) {
                    state.end_operations();
                }
            }
        })
    }

    /// Returns the keys to keep in the handle table after logout. In standard mode
    /// (`KMU_PKCS11=standard`), these are the keys with `CKA_PRIVATE` false. Otherwise there are
    /// none.
    fn non_private_keys(&self) -> Vec<Handle> {
        if !self.token.allows_keys_without_login() {
            return Vec::new();
        }

        let handles = lock(&self.token.objects).handles();
        let lookup = self.token.with(|session| {
            let request = session.begin_without_fault();
            let mut non_private = Vec::new();
            for handle in handles {
                if let Some(key) = request.describe_key(handle).value
                    && !key.booleans.has(Attribute::Private)
                {
                    non_private.push(handle);
                }
            }
            Ok(non_private)
        });

        // A failed lookup must not prevent the logout. With an empty list, the logout just
        // invalidates the handles of non-private keys along with the others.
        lookup.unwrap_or_default()
    }

    fn destroy_session_keys(&self, keys: &[Handle]) -> Result<()> {
        if keys.is_empty() {
            return Ok(());
        }

        for key in keys {
            lock(&self.token.objects).forget(*key);
        }
        self.token.with(|session| {
            session.end_session_keys(keys);
            Ok(())
        })
    }

    /// Implements `C_GetSessionInfo`.
    pub fn session_info(&self, call: Call<'_>) -> CK_SESSION_INFO {
        let state = match self.token.role() {
            Some(LoginType::CryptoOfficer) => CKS_RW_SO_FUNCTIONS,
            Some(_) if call.is_writable => CKS_RW_USER_FUNCTIONS,
            Some(_) => CKS_RO_USER_FUNCTIONS,
            None if call.is_writable => CKS_RW_PUBLIC_SESSION,
            None => CKS_RO_PUBLIC_SESSION,
        };

        let mut flags = CKF_SERIAL_SESSION;
        if call.is_writable {
            flags |= CKF_RW_SESSION;
        }
        CK_SESSION_INFO { slotID: self.id, state, flags, ulDeviceError: 0 }
    }

    /// Implements `C_Login`. The PIN has the form `user:password`.
    pub fn log_in(&self, call: Call<'_>, user_type: CK_USER_TYPE, pin: &[u8]) -> Result<()> {
        let role = match user_type {
            CKU_USER => LoginType::CryptoUser,
            CKU_SO if self.token.rules.has_officers => LoginType::CryptoOfficer,
            CKU_CONTEXT_SPECIFIC if self.token.rules.is_standard => {
                return self.log_in_for_operation(call, pin);
            }
            CKU_CONTEXT_SPECIFIC => return Err(Error::CKR_OPERATION_NOT_INITIALIZED),
            _ => {
                let reason = "only crypto users can use this library: log in as CKU_USER";
                return Err(Error::new(CKR_USER_TYPE_INVALID, reason));
            }
        };

        self.end_login_of_deleted_user()?;
        // Every thread of a program may call `C_Login`. Check before taking the write lock, so that
        // a thread that finds the user already logged in doesn't block other calls.
        self.check_login(role)?;
        let (name, password) = split_pin(pin, self.token.rules.pin_without_name)?;

        let _login_guard = write_lock(&self.login);
        // While this thread waited, the session may have been closed or lost, or another thread may
        // have logged in. `self.call` fails if the session is gone.
        self.call(call.function, call.session)?;
        self.check_login(role)?;
        self.token
            .log_in(call.function, role, name, password)
            .map_err(|error| error.map_code(CKR_PIN_INCORRECT, self.token.rules.wrong_pin))
    }

    /// Handles a `CKU_CONTEXT_SPECIFIC` login for the session's active operations.
    fn log_in_for_operation(&self, call: Call<'_>, pin: &[u8]) -> Result<()> {
        let (_, session) = self.call(call.function, call.session)?;
        let _login_guard = self.hold_login();
        let mut session = lock(&session);
        let session = session.as_mut().ok_or(Error::CKR_SESSION_HANDLE_INVALID)?;
        let signing = session.signing.as_mut().map(|operation| &mut operation.context_login);
        let decrypting = session.decrypting.as_mut().map(|operation| &mut operation.context_login);
        context_login::log_in(call, signing.into_iter().chain(decrypting), pin)
    }

    /// Checks that a user with this role can log in now.
    fn check_login(&self, role: LoginType) -> Result<()> {
        let sessions = self.count_sessions();
        let has_read_only_session = sessions.writable < sessions.total;

        match self.token.role() {
            Some(current) if current == role => Err(Error::CKR_USER_ALREADY_LOGGED_IN),
            Some(_) => Err(Error::CKR_USER_ANOTHER_ALREADY_LOGGED_IN),
            None if role == LoginType::CryptoOfficer && has_read_only_session => {
                Err(Error::CKR_SESSION_READ_ONLY_EXISTS)
            }
            None => Ok(()),
        }
    }

    /// Implements `C_InitPIN`, with which a crypto officer sets a crypto user's password.
    pub fn set_user_pin(&self, call: Call<'_>, pin: &[u8]) -> Result<()> {
        self.check_pin_changes_supported()?;
        let _login_guard = self.hold_login();
        if !self.token.is_officer() {
            return Err(Error::CKR_USER_NOT_LOGGED_IN);
        }
        let (name, password) = split_pin(pin, CKR_PIN_INVALID)?;
        let result = self.token.set_password(call.function, name, password);
        result.map_err(|error| error.for_invalid_value(CKR_PIN_INVALID))
    }

    /// Implements `C_SetPIN`: changes a user's password, given the old one.
    pub fn change_pin(&self, call: Call<'_>, old: &[u8], new: &[u8]) -> Result<()> {
        self.check_pin_changes_supported()?;
        if !call.is_writable {
            return Err(Error::CKR_SESSION_READ_ONLY);
        }

        let (name, old_password) = split_pin(old, CKR_PIN_INCORRECT)?;
        let (new_name, new_password) = split_pin(new, CKR_PIN_INVALID)?;
        if name != new_name {
            let reason = "the old and new PINs must be for the same user";
            return Err(Error::new(CKR_PIN_INVALID, reason));
        }
        self.token.change_password(call.function, name, old_password, new_password)
    }

    fn check_pin_changes_supported(&self) -> Result<()> {
        if self.token.rules.has_officers {
            return Ok(());
        }
        Err(Error::new(CKR_FUNCTION_NOT_SUPPORTED, self.token.rules.hints.change_passwords))
    }
}

/// What `function` reports if an injected fault closed all sessions while it ran.
fn result_after_session_loss(function: &'static str, result: Result<()>) -> Result<()> {
    match result {
        Ok(()) if MUTATING_FUNCTIONS.contains(&function) => Ok(()),
        // The call that triggered the fault reports the fault's own code.
        Err(error) if error.is_injected => Err(error),
        _ => Err(Error::CKR_SESSION_HANDLE_INVALID),
    }
}

/// Splits a `user:password` PIN. A malformed PIN fails with `code`.
fn split_pin(pin: &[u8], code: CK_RV) -> Result<(&str, &str)> {
    let parts = std::str::from_utf8(pin).ok().and_then(kmu_client::name_and_password);
    parts.ok_or_else(|| Error::new(code, "the PIN must be user:password"))
}

#[cfg(test)]
mod tests {
    use kmu_cluster_setup::Options;

    use super::*;

    #[test]
    fn closing_a_session_invalidates_it_for_calls_that_have_already_started() {
        let options = Options { ephemeral: true, ..Options::default() };
        let Ok(slot) = Slot::new(0, 0, options.into()) else { panic!("no cluster") };
        let open = || slot.open_session(CKF_SERIAL_SESSION | CKF_RW_SESSION).ok().unwrap();
        let waiting = [open(), open()].map(|session| slot.call("C_Sign", session).ok().unwrap());
        assert!(slot.close_session(waiting[0].0).is_ok());
        assert!(lock(&waiting[0].1).is_none() && lock(&waiting[1].1).is_some());
        assert!(slot.close_all_sessions().is_ok());
        assert!(lock(&waiting[1].1).is_none());
    }
}
