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
use super::token::Token;

/// A session's state, or `None` once the session is closed.
pub type OpenSession = Mutex<Option<SessionState>>;

/// Maps each open session's handle to its read/write flag and its state.
type Sessions = HashMap<CK_SESSION_HANDLE, (bool, Arc<OpenSession>)>;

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
    sessions: Mutex<Sessions>,
    last_session: AtomicU64,
    /// The number of times that an injected fault has closed all sessions.
    losses: AtomicU64,
    /// A lock that keeps the login from changing during a call. Most calls in a session take the
    /// read lock. Login and logout take the write lock, before any other lock.
    login: RwLock<()>,
}

impl Slot {
    /// Opens the slot with this index. Its session and object handles start above `last`.
    pub fn new(index: CK_SLOT_ID, last: CK_ULONG, config: ClusterConfig) -> Result<Self> {
        let token = Token::open(config, last)?;
        Ok(Self {
            id: token.rules.first_slot + index,
            sessions: Mutex::default(),
            last_session: AtomicU64::new(last),
            losses: AtomicU64::new(0),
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
    pub fn count_sessions(&self) -> (usize, usize) {
        let sessions = lock(&self.sessions);
        (sessions.len(), sessions.values().filter(|(is_writable, _)| *is_writable).count())
    }

    /// Looks up a session, and builds the context for a call in it.
    fn call(
        &self,
        function: &'static str,
        session: CK_SESSION_HANDLE,
    ) -> Result<(Call<'_>, Arc<OpenSession>)> {
        let sessions = lock(&self.sessions);
        let (is_writable, found) =
            sessions.get(&session).ok_or(Error::CKR_SESSION_HANDLE_INVALID)?;
        let call = Call { function, token: &self.token, session, is_writable: *is_writable };
        Ok((call, Arc::clone(found)))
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

    pub fn open_session(&self, flags: CK_FLAGS) -> Result<CK_SESSION_HANDLE> {
        if flags & CKF_SERIAL_SESSION == 0 {
            return Err(Error::CKR_SESSION_PARALLEL_NOT_SUPPORTED);
        }
        let is_writable = flags & CKF_RW_SESSION != 0;
        let requested = self.token.request_session();
        self.close_lost_sessions()?;
        requested?;
        let _login = self.hold_login();
        if !is_writable && self.token.role() == Some(LoginType::CryptoOfficer) {
            return Err(Error::CKR_SESSION_READ_WRITE_SO_EXISTS);
        }
        let mut sessions = lock(&self.sessions);
        if sessions.len() >= session::MAX_SESSIONS {
            let hsm_code = Some(ReturnCode::SESSION_LIMIT);
            return Err(Error { hsm_code, ..Error::CKR_SESSION_COUNT });
        }
        let number = self.last_session.fetch_add(1, Ordering::Relaxed) + 1;
        let session = Mutex::new(Some(SessionState::default()));
        sessions.insert(number, (is_writable, Arc::new(session)));
        Ok(number)
    }

    pub fn close_session(&self, call: Call<'_>) -> Result<()> {
        let (_, closed) =
            lock(&self.sessions).remove(&call.session).ok_or(Error::CKR_SESSION_HANDLE_INVALID)?;
        let ended = self.end_session(call.session, &closed);
        self.end_unused_login(call.function)?;
        ended
    }

    pub fn close_all_sessions(&self) -> Result<()> {
        let closed = std::mem::take(&mut *lock(&self.sessions));
        let mut ended = Ok(());
        for (number, (_, session)) in closed {
            ended = ended.and(self.end_session(number, &session));
        }
        let logged_out = self.end_unused_login("C_CloseAllSessions");
        self.close_lost_sessions()?;
        logged_out.and(ended)
    }

    /// Destroys a closed session's state and objects, after waiting for any call that is using it.
    fn end_session(&self, number: CK_SESSION_HANDLE, session: &OpenSession) -> Result<()> {
        let _login = self.hold_login();
        let ended = lock(session).take();
        lock(&self.token.certificates).end(number);
        ended.map_or(Ok(()), |session| self.destroy_session_keys(&session.keys))
    }

    /// Logs out if the last session has been closed.
    fn end_unused_login(&self, function: &'static str) -> Result<()> {
        if !lock(&self.sessions).is_empty() {
            return Ok(());
        }
        let _login = write_lock(&self.login);
        // Another thread may have opened a session meanwhile.
        if !lock(&self.sessions).is_empty() {
            return Ok(());
        }
        lock(&self.token.objects).clear();
        let ended =
            if self.token.role().is_some() { self.end_login(Some(function)) } else { Ok(()) };
        let guests_ended = self.token.destroy_guest_keys();
        if self.token.role().is_some() {
            // The logout failed and the program has no session left to retry with, so drop the
            // login.
            self.token.client.abandon_login()?;
        }
        match ended {
            // Logout fails with this code if the user was deleted, which counts as success here.
            // `guests_ended` is the result of destroying the non-private session keys.
            Err(error) if error.code == CKR_USER_NOT_LOGGED_IN => guests_ended,
            ended => ended.and(guests_ended),
        }
    }

    pub fn log_out(&self, call: Call<'_>) -> Result<()> {
        let _login = write_lock(&self.login);
        self.end_login(Some(call.function))
    }

    /// Looks up a session and runs a PKCS#11 call in it.
    ///
    /// If an injected fault on any thread closes all sessions during the call, the call fails even
    /// if `run` succeeded. Losing the login midway could have made a search result wrong, for
    /// example. A successful change, such as `C_CreateObject`, still succeeds, because the cluster
    /// has already applied it.
    pub fn run(
        &self,
        function: &'static str,
        session: CK_SESSION_HANDLE,
        run: impl FnOnce(Call<'_>, &OpenSession) -> Result<()>,
    ) -> Result<()> {
        let losses = self.losses.load(Ordering::Relaxed);
        let (call, session) = self.call(function, session)?;
        let result = run(call, &session);
        if self.token.client.login().losses() > losses {
            // A cleanup error must not hide why the call failed.
            let _ = self.close_lost_sessions();
            if result.is_ok() && MUTATING_FUNCTIONS.contains(&function) {
                return result;
            }
            let injected = result.err().filter(|error| error.is_injected);
            return Err(injected.unwrap_or(Error::CKR_SESSION_HANDLE_INVALID));
        }
        if result.as_ref().is_err_and(|error| error.code == CKR_USER_NOT_LOGGED_IN) {
            // Ignore a cleanup error so that it doesn't hide the call's error. The next `C_Login`
            // retries the cleanup.
            let _ = self.end_login_of_deleted_user();
        }
        result
    }

    /// Cleans up after an injected fault has ended the sessions, by closing them and dropping their
    /// objects. Does nothing if there was no new fault. No logout request is sent to the HSMs.
    fn close_lost_sessions(&self) -> Result<()> {
        let losses = self.token.client.login().losses();
        if self.losses.load(Ordering::Relaxed) >= losses {
            return Ok(());
        }
        let _login = write_lock(&self.login);
        if self.losses.fetch_max(losses, Ordering::Relaxed) >= losses {
            return Ok(());
        }
        let closed = std::mem::take(&mut *lock(&self.sessions));
        for (number, (_, session)) in closed {
            *lock(&session) = None;
            lock(&self.token.certificates).end(number);
        }
        lock(&self.token.objects).clear();
        let guests_ended = self.token.destroy_guest_keys();
        self.token.client.abandon_login()?;
        guests_ended
    }

    /// Logs out if the logged-in user has been deleted.
    fn end_login_of_deleted_user(&self) -> Result<()> {
        if !self.token.has_deleted_user() {
            return Ok(());
        }
        let _login = write_lock(&self.login);
        self.end_login(None)
    }

    /// Logs out, and clears whatever could leak to the next user: active operations, pending output
    /// and key handles.
    ///
    /// For an ordinary logout, `function` is the PKCS#11 function that caused it. `None` is for
    /// cleaning up after a deleted user, and does nothing if the user still exists.
    fn end_login(&self, function: Option<&'static str>) -> Result<()> {
        let public = if function.is_some() { self.public_keys() } else { Vec::new() };
        self.token.log_out(function, || {
            lock(&self.token.objects).retain_keys(&public);
            lock(&self.token.certificates).destroy_private();
            for (_, session) in lock(&self.sessions).values() {
                if let Some(session) = &mut *lock(session) {
                    // Reset the session, but carry over its list of session keys. Non-private keys
                    // outlive the login, and must still be destroyed when the session closes.
                    let keys = std::mem::take(&mut session.keys);
                    *session = SessionState { keys, ..SessionState::default() };
                }
            }
        })
    }

    /// Returns the keys to keep in the handle table after logout. In standard mode
    /// (`KMU_PKCS11=standard`), these are the keys with `CKA_PRIVATE` false. Otherwise there are
    /// none.
    fn public_keys(&self) -> Vec<Handle> {
        if !self.token.allows_keys_without_login() {
            return Vec::new();
        }
        let mut keys = lock(&self.token.objects).handles();
        let public = self.token.with(|session| {
            let request = session.begin_without_fault();
            let is_public = |key: kmu_hsm::key::Key| !key.booleans.has(Attribute::Private);
            keys.retain(|key| request.describe_key(*key).value.is_some_and(is_public));
            Ok(keys)
        });
        // A failed lookup must not prevent the logout. With an empty list, the logout just
        // invalidates the handles of non-private keys along with the others.
        public.unwrap_or_default()
    }

    fn destroy_session_keys(&self, keys: &[Handle]) -> Result<()> {
        if keys.is_empty() {
            return Ok(());
        }
        keys.iter().for_each(|key| lock(&self.token.objects).forget(*key));
        self.token.with(|session| {
            session.end_session_keys(keys);
            Ok(())
        })
    }

    /// Returns the `state` and `flags` that `C_GetSessionInfo` reports.
    pub fn session_info(&self, call: Call<'_>) -> (CK_STATE, CK_FLAGS) {
        let state = match (call.is_writable, self.token.role()) {
            (_, Some(LoginType::CryptoOfficer)) => CKS_RW_SO_FUNCTIONS,
            (false, None) => CKS_RO_PUBLIC_SESSION,
            (false, Some(_)) => CKS_RO_USER_FUNCTIONS,
            (true, None) => CKS_RW_PUBLIC_SESSION,
            (true, Some(_)) => CKS_RW_USER_FUNCTIONS,
        };
        let flags = if call.is_writable { CKF_RW_SESSION } else { 0 };
        (state, CKF_SERIAL_SESSION | flags)
    }

    pub fn log_in(&self, call: Call<'_>, user_type: CK_USER_TYPE, pin: &[u8]) -> Result<()> {
        let login = match user_type {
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
        self.check_login(login)?;
        let code = self.token.rules.pin_without_name;
        let parts = name_and_password(pin).map_err(|error| Error { code, ..error });
        let (name, password) = parts?;
        let _login = write_lock(&self.login);
        // The session may have been closed or lost while this thread waited.
        self.call(call.function, call.session)?;
        self.check_login(login)?;
        self.token
            .log_in(call.function, login, name, password)
            .map_err(|error| error.map_code(CKR_PIN_INCORRECT, self.token.rules.wrong_pin))
    }

    /// Handles a `CKU_CONTEXT_SPECIFIC` login for the session's active operations.
    fn log_in_for_operation(&self, call: Call<'_>, pin: &[u8]) -> Result<()> {
        let (_, session) = self.call(call.function, call.session)?;
        let _login = self.hold_login();
        let mut session = lock(&session);
        let session = session.as_mut().ok_or(Error::CKR_SESSION_HANDLE_INVALID)?;
        let signing = session.signing.as_mut().map(|it| &mut it.context_login);
        let decrypting = session.decrypting.as_mut().map(|it| &mut it.context_login);
        context_login::log_in(call, signing.into_iter().chain(decrypting), pin)
    }

    /// Checks that a user with this role can log in now.
    fn check_login(&self, login: LoginType) -> Result<()> {
        let (sessions, writable) = self.count_sessions();
        Err(match self.token.role() {
            None if login == LoginType::CryptoOfficer && writable < sessions => {
                Error::CKR_SESSION_READ_ONLY_EXISTS
            }
            None => return Ok(()),
            Some(role) if role == login => Error::CKR_USER_ALREADY_LOGGED_IN,
            Some(_) => Error::CKR_USER_ANOTHER_ALREADY_LOGGED_IN,
        })
    }

    /// Implements `C_InitPIN`, with which a crypto officer sets a crypto user's password.
    pub fn set_user_pin(&self, call: Call<'_>, pin: &[u8]) -> Result<()> {
        self.check_pin_changes_supported()?;
        let _login = self.hold_login();
        if self.token.role() != Some(LoginType::CryptoOfficer) {
            return Err(Error::CKR_USER_NOT_LOGGED_IN);
        }
        let (name, password) = new_pin(pin)?;
        let set = self.token.set_password(call.function, name, password);
        set.map_err(|error| error.for_invalid_value(CKR_PIN_INVALID))
    }

    /// Implements `C_SetPIN`: changes a user's password, given the old one.
    pub fn change_pin(&self, call: Call<'_>, old: &[u8], new: &[u8]) -> Result<()> {
        self.check_pin_changes_supported()?;
        if !call.is_writable {
            return Err(Error::CKR_SESSION_READ_ONLY);
        }
        let ((name, old), (new_name, new)) = (name_and_password(old)?, new_pin(new)?);
        if name != new_name {
            let reason = "the old and new PINs must be for the same user";
            return Err(Error::new(CKR_PIN_INVALID, reason));
        }
        self.token.change_password(call.function, name, old, new)
    }

    fn check_pin_changes_supported(&self) -> Result<()> {
        let reason = self.token.rules.hints.change_passwords;
        let error = || Error::new(CKR_FUNCTION_NOT_SUPPORTED, reason);
        if self.token.rules.has_officers { Ok(()) } else { Err(error()) }
    }
}

/// Splits the new `user:password` PIN when setting a password. A malformed PIN fails with
/// `CKR_PIN_INVALID` instead of `CKR_PIN_INCORRECT`.
fn new_pin(pin: &[u8]) -> Result<(&str, &str)> {
    name_and_password(pin).map_err(|error| Error { code: CKR_PIN_INVALID, ..error })
}

/// Splits a `user:password` PIN.
fn name_and_password(pin: &[u8]) -> Result<(&str, &str)> {
    let parts = std::str::from_utf8(pin).ok().and_then(kmu_client::name_and_password);
    parts.ok_or_else(|| Error::new(CKR_PIN_INCORRECT, "the PIN must be user:password"))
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
