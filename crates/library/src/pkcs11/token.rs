//! Presents a cluster as a PKCS#11 token, and manages the token's login and HSM sessions.

use std::sync::{Mutex, MutexGuard};

use cryptoki_sys::*;
use kmu_client::{Client, ClusterConfig, lock, request};
use kmu_cluster_setup::Clients;
use kmu_hsm::fault::Operation;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::{LoginType, UserType};
use kmu_hsm::{FindKey, Session, Status};

use super::azure;
use super::certificates::SessionObjects;
use super::error::{Error, Result};
use super::key_kind::KeyKind;
use super::log::FRONTEND;
use super::mechanisms::{self, WrapMethod};
use super::objects::ObjectHandles;
use super::rules::{KeyWraps, Rules, SDK_3_KEY_WRAPS};

/// Why the user is being logged out.
#[derive(Clone, Copy)]
pub enum Logout {
    /// The program called the PKCS#11 function with this name, which injected faults match against.
    Requested(&'static str),
    /// A cleanup, which does nothing unless the user's account has been deleted.
    IfUserDeleted,
}

/// One cluster, presented as a PKCS#11 token.
pub struct Token {
    /// The serial number, which is the cluster ID without the `cluster-` prefix.
    pub serial: String,
    /// The behavior of the emulated PKCS#11 library, such as its mechanisms and key attributes.
    pub rules: &'static Rules,
    /// Whether ECDH allows `CKD_NULL`, which yields the raw shared secret.
    pub reveals_shared_secrets: bool,
    /// Whether programs can store certificates.
    pub stores_certificates: bool,
    /// The wrap algorithms that implement `CKM_AES_KEY_WRAP` and `CKM_AES_KEY_WRAP_PAD`, if
    /// supported.
    pub key_wraps: Option<KeyWraps>,
    /// Maps PKCS#11 object handles to the cluster's keys and certificates.
    pub objects: Mutex<ObjectHandles>,
    /// The certificates and data objects whose `CKA_TOKEN` is false. They exist only in memory.
    pub certificates: Mutex<SessionObjects>,
    /// The cluster client, which holds the login and the connection pool.
    pub client: Client,
    /// The HSM session that is used while no crypto user is logged in (the "guest session"). It
    /// exists only in standard mode. It can access session keys and `CKO_PUBLIC_KEY`
    /// token keys whose `CKA_PRIVATE` is false.
    ///
    /// If you need both this lock and the one from `client.login()`, take this one first.
    guest_session: Option<Mutex<Session>>,
}

impl Token {
    /// Opens the token for a configured cluster. Object handles start above `last_handle`, unless
    /// the emulated library uses the HSM's key handles as object handles.
    pub fn open(config: ClusterConfig, last_handle: CK_ULONG) -> Result<Self> {
        let client = open_client(&config)?;
        // `settings` are the user's options, while `rules` are fixed for the emulated library.
        let settings = client.rules;
        let rules = Rules::for_library(client.emulated);

        // In standard mode, some keys are usable without a login, through a guest session.
        let guest_session =
            if rules.is_standard { Some(Mutex::new(open_guest_session(&client)?)) } else { None };

        let id = client.cluster_id.as_deref().unwrap_or("kmu");
        Ok(Self {
            serial: id.strip_prefix("cluster-").unwrap_or(id).to_owned(),
            rules,
            stores_certificates: stores_certificates(rules, settings),
            // ECDH without a KDF exposes the raw shared secret. AWS's libraries allow that only if
            // `ecdh_without_kdf` is set.
            reveals_shared_secrets: !rules.is_aws() || settings.ecdh_without_kdf == Some(true),
            key_wraps: key_wraps(rules, settings),
            objects: Mutex::new(ObjectHandles::new(last_handle, rules.uses_hsm_handles)),
            certificates: Mutex::default(),
            client,
            guest_session,
        })
    }

    /// Implements `C_GetMechanismInfo`.
    pub fn mechanism_info(&self, number: CK_MECHANISM_TYPE) -> Result<CK_MECHANISM_INFO> {
        let row = self.rules.row(mechanisms::find(number)).ok_or(Error::CKR_MECHANISM_INVALID)?;
        let mut info = self.rules.info(row);

        // In FIPS mode, a plain cipher such as AES-CBC can only unwrap keys.
        if matches!(row.wraps, Some(WrapMethod::Cipher)) && self.client.fips_mode {
            info.flags &= !CKF_WRAP;
        }

        // If short RSA keys are enabled, the minimum size drops to 512 bits, or to 1024 for
        // encryption, wrapping and Azure.
        let is_rsa = row.keys.private == KeyKind::RsaPrivate;
        if is_rsa && self.client.has_short_rsa && !self.client.fips_mode {
            let encrypts = info.flags & (CKF_ENCRYPT | CKF_WRAP) != 0;
            info.ulMinKeySize = if encrypts || self.rules.is_azure { 1024 } else { 512 };
        }
        Ok(info)
    }

    /// Makes the cluster requests for `C_OpenSession`.
    ///
    /// Some emulated libraries open sessions without contacting the HSM. Even for those, a request
    /// is sent if an injected fault targets `C_OpenSession`, so that the fault can trigger.
    pub fn request_session(&self) -> Result<()> {
        const FUNCTION: &str = "C_OpenSession";
        if self.rules.opens_sessions_on_hsm {
            // List the users as a connectivity check, which also fails if the database is down.
            self.client.login().begin_without_fault().list_users().into_result()?;
        }

        let can_trigger_fault = self.client.cluster.has_fault_for(FUNCTION)
            && self.client.login().unreachable().is_none();
        if !can_trigger_fault {
            return Ok(());
        }
        // Use a pooled connection. If the fault is a delay, waiting while the login session is
        // locked would block other threads.
        self.client.with(|session| Ok(session.ping(FUNCTION).into_result()?))
    }

    /// Locks the HSM session that is used while no crypto user is logged in. Returns `None`
    /// except in standard mode.
    fn guest_session(&self) -> Option<MutexGuard<'_, Session>> {
        self.guest_session.as_ref().map(lock)
    }

    pub fn allows_keys_without_login(&self) -> bool {
        self.guest_session.is_some()
    }

    /// Destroys the session keys that are usable without a login.
    pub fn destroy_guest_keys(&self) -> Result<()> {
        let Some(mut guest_session) = self.guest_session() else { return Ok(()) };
        let session_keys = FindKey { session: Some(true), ..FindKey::default() };
        match guest_session.begin_without_fault().find_key(&session_keys).value {
            Some(keys) => guest_session.end_session_keys(&keys),
            // The search fails during an outage. Replace the whole HSM session instead, since
            // dropping it destroys its session keys.
            None => *guest_session = open_guest_session(&self.client)?,
        }
        Ok(())
    }

    /// The logged-in user's role, or `None` if nobody is logged in.
    pub fn role(&self) -> Option<LoginType> {
        self.client.role()
    }

    /// Whether a crypto officer (`CKU_SO`) is logged in.
    pub fn is_officer(&self) -> bool {
        self.role() == Some(LoginType::CryptoOfficer)
    }

    pub fn is_logged_in_as(&self, name: &str) -> bool {
        self.client.login().user().is_some_and(|(_, user)| user.eq_ignore_ascii_case(name))
    }

    /// Whether the logged-in user has since been deleted.
    pub fn has_deleted_user(&self) -> bool {
        is_deleted(&mut self.client.login())
    }

    /// Logs a user in. `function` is the PKCS#11 function name that injected faults match against.
    pub fn log_in(
        &self,
        function: &'static str,
        role: LoginType,
        name: &str,
        password: &str,
    ) -> Result<()> {
        let mut guest_session = self.guest_session();
        let mut user_session = self.client.login();
        let login_result = user_session.log_in(function, role, name, password);

        if let Some(guest_session) = &mut guest_session {
            // Hand over the session keys that were created without a login. This does nothing
            // unless a crypto user is now logged in.
            move_non_private_session_keys(guest_session, &mut user_session)?;
            if login_result.is_ok()
                && let Err(status) = user_session.refresh_public_keys().into_result()
            {
                FRONTEND
                    .log
                    .warn(&format_args!("some public keys may still need a login: {status}"));
            }
        }

        login_result.map_err(|status| login_error(status, name))
    }

    /// Logs the user out and destroys the session keys, except those that are usable without a
    /// login.
    ///
    /// `forget` lets the caller discard state that belonged to the login. It runs after a logout,
    /// before another thread can log in.
    pub fn log_out(&self, logout: Logout, forget: impl FnOnce()) -> Result<()> {
        let mut guest_session = self.guest_session();
        let mut user_session = self.client.login();
        let was_logged_in = user_session.user().is_some();

        let result = match logout {
            Logout::Requested(function) => {
                // Non-private keys outlive the login, so move them to the guest session first.
                if let Some(guest_session) = &mut guest_session {
                    move_non_private_session_keys(&mut user_session, guest_session)?;
                }
                user_session.begin(request(function, Operation::Logout)).log_out().into_result()
            }
            Logout::IfUserDeleted => {
                if !is_deleted(&mut user_session) {
                    return Ok(());
                }
                // For a deleted user, the logout reports an error but still ends the login.
                let _ = user_session.begin_without_fault().log_out();
                Ok(())
            }
        };

        let has_logged_out = was_logged_in && user_session.user().is_none();
        if has_logged_out {
            user_session.invalidate_connections();
            forget();
        } else if let Some(guest_session) = &mut guest_session {
            // The logout failed, so move the keys back.
            move_non_private_session_keys(guest_session, &mut user_session)?;
        }
        Ok(result?)
    }

    /// Runs `work` with exclusive use of an HSM session.
    ///
    /// With `KMU_PKCS11=standard`, `work` runs even if no crypto user is logged in. It is then
    /// limited to session keys and public keys whose `CKA_PRIVATE` is false.
    pub fn with<T>(&self, work: impl FnOnce(&mut Session) -> Result<T>) -> Result<T> {
        if let Some(guest_session) = &self.guest_session
            && self.role() != Some(LoginType::CryptoUser)
        {
            return work(&mut lock(guest_session)).map_err(guest_error);
        }
        self.client.with(work)
    }

    /// Sets a crypto user's password as the logged-in officer, creating the user if necessary.
    pub fn set_password(&self, function: &'static str, name: &str, password: &str) -> Result<()> {
        let role = LoginType::CryptoUser;
        self.client.with(|session| self.set_password_with(session, function, role, name, password))
    }

    /// Changes the password of a crypto user, or of the officer who is logged in. The old password
    /// must be correct.
    pub fn change_password(
        &self,
        function: &'static str,
        name: &str,
        old: &str,
        new: &str,
    ) -> Result<()> {
        let mut session = self.client.new_session()?;
        let role = if self.is_logged_in_as(name) && self.is_officer() {
            LoginType::CryptoOfficer
        } else {
            LoginType::CryptoUser
        };

        session.begin_without_fault().log_in(role, name, old).into_result()?;
        self.set_password_with(&mut session, function, role, name, new)
    }

    /// Sets a user's password on every node, creating a crypto user where the user is missing.
    fn set_password_with(
        &self,
        session: &mut Session,
        function: &'static str,
        role: LoginType,
        name: &str,
        password: &str,
    ) -> Result<()> {
        let credentials = session.new_credentials(password, None).into_result()?;
        let mut node_sessions = Vec::new();
        for node in self.client.cluster.nodes() {
            node_sessions.push(session.companion(node).map_err(kmu_client::Error::from)?);
        }
        let requests =
            Session::begin_on_each(&mut node_sessions, request(function, Operation::Set));

        // Stop at a node that refuses. If only its response is lost, the change did take effect, so
        // continue with the other nodes and report the loss afterward.
        let mut first_lost_response = None;
        for mut node_request in requests {
            let mut answer = node_request.change_password(role, name, &credentials);
            if answer.status.code == ReturnCode::UNKNOWN_USER {
                answer = node_request.create_user(UserType::CryptoUser, name, &credentials);
            }

            let Err(status) = answer.into_result() else { continue };
            if !node_request.loses_response() {
                return Err(status.into());
            }
            first_lost_response.get_or_insert(status);
        }
        if let Some(status) = first_lost_response {
            return Err(status.into());
        }

        Ok(session.sync().map_err(kmu_client::Error::from)?)
    }
}

fn key_wraps(rules: &Rules, settings: Clients) -> Option<KeyWraps> {
    // A library that lacks `CKM_AES_KEY_WRAP` can be configured to use Client SDK 3's.
    if rules.key_wraps.is_none() && settings.key_wrap_mapping == Some(true) {
        return Some(SDK_3_KEY_WRAPS);
    }
    rules.key_wraps
}

fn stores_certificates(rules: &Rules, settings: Clients) -> bool {
    if rules.is_standard {
        return true;
    }
    match settings.certificate_storage {
        Some(is_enabled) => is_enabled,
        None => rules.is_azure && azure::has_certificate_storage(),
    }
}

/// Opens the HSM session for keys that need no login. An injected `session lost` fault ends this
/// session together with the client's other sessions.
fn open_guest_session(client: &Client) -> Result<Session> {
    let guest_session = client.cluster.guest_session();
    let mut guest_session =
        guest_session.map_err(|error| Error::new(CKR_GENERAL_ERROR, error.to_string()))?;
    guest_session.set_client(client.sdk());
    guest_session.join(&client.login());
    Ok(guest_session)
}

/// Converts the failure of a login as `name`, adding advice if the user is locked.
fn login_error(status: Status, name: &str) -> Error {
    if status.code != ReturnCode::USER_LOCKED {
        return status.into();
    }
    let arguments = kmu_cluster_setup::suggestion::unlock_arguments(name);
    Error::new(CKR_PIN_LOCKED, format!("{status}; run kmu {arguments}"))
}

/// Connects to a cluster, emulating the library that its configuration selects.
fn open_client(config: &ClusterConfig) -> Result<Client> {
    let client = Client::open_as(config, &FRONTEND.configure(), |cluster_file| {
        // The environment takes precedence over the cluster file.
        config.options.library.or(cluster_file.library).unwrap_or_default()
    });
    client.map_err(|error| Error::new(CKR_GENERAL_ERROR, error.to_string()))
}

/// Reports a key that the guest session can't see as a missing login.
fn guest_error(error: Error) -> Error {
    if error.code != CKR_KEY_HANDLE_INVALID {
        return error;
    }
    let reason = "without a login, only public keys with CKA_PRIVATE = CK_FALSE are available";
    Error::new(CKR_USER_NOT_LOGGED_IN, reason)
}

/// Whether the session's logged-in user has been deleted.
fn is_deleted(session: &mut Session) -> bool {
    if session.user().is_none() {
        return false;
    }
    // If the request fails, nothing is known about the user.
    let Some(user_on_hsm) = session.begin_without_fault().login_status().value else {
        return false;
    };
    user_on_hsm.is_none()
}

/// Moves the session keys whose `CKA_PRIVATE` is false to the session `to`.
///
/// Does nothing unless `to` is logged in as a crypto user. A session from `open_guest_session`
/// counts as one.
fn move_non_private_session_keys(from: &mut Session, to: &mut Session) -> Result<()> {
    match to.user() {
        Some((UserType::CryptoUser, _)) => Ok(to.take_public_keys(from).into_result()?),
        _ => Ok(()),
    }
}
