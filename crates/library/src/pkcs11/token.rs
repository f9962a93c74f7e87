//! Presents a cluster as a PKCS#11 token, and manages the token's login and HSM sessions.

use std::sync::{Mutex, MutexGuard};

use cryptoki_sys::*;
use kmu_client::{Client, ClusterConfig, lock, request};
use kmu_cluster_setup::Clients;
use kmu_hsm::crypto::wrap::Mechanism;
use kmu_hsm::fault::Operation;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::{LoginType, UserType};
use kmu_hsm::{FindKey, Session};

use super::azure;
use super::certificates::SessionObjects;
use super::error::{Error, Result};
use super::log::FRONTEND;
use super::mechanisms::{self, WrapMethod};
use super::objects::ObjectHandles;
use super::rules::{Rules, SDK_3_KEY_WRAPS};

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
    pub key_wraps: Option<[Mechanism; 2]>,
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
    /// Opens the token for a configured cluster. Object handles are numbered from `last + 1`,
    /// unless the emulated library uses the HSM's key handles as object handles.
    pub fn open(config: ClusterConfig, last: CK_ULONG) -> Result<Self> {
        let failed = |reason: String| Error::new(CKR_GENERAL_ERROR, reason);
        let library =
            |cluster: Clients| config.options.library.or(cluster.library).unwrap_or_default();
        let client = Client::open_as(&config, &FRONTEND.configure(), library);
        let client = client.map_err(|error| failed(error.to_string()))?;
        let (settings, rules) = (client.rules, Rules::for_library(client.emulated));
        let id = client.cluster_id.as_deref().unwrap_or("kmu");
        let guest_session = rules.is_standard.then(|| open_guest_session(&client)).transpose()?;
        let mapped = (settings.key_wrap_mapping == Some(true)).then_some(SDK_3_KEY_WRAPS);
        let has_azure_storage = || rules.is_azure && azure::has_certificate_storage();
        Ok(Self {
            serial: id.strip_prefix("cluster-").unwrap_or(id).to_owned(),
            rules,
            stores_certificates: rules.is_standard
                || settings.certificate_storage.unwrap_or_else(has_azure_storage),
            // ECDH without a KDF exposes the raw shared secret. AWS's libraries allow that only if
            // `ecdh_without_kdf` is set.
            reveals_shared_secrets: !rules.is_aws() || settings.ecdh_without_kdf == Some(true),
            key_wraps: rules.key_wraps.or(mapped),
            objects: Mutex::new(ObjectHandles::new(last, rules.uses_hsm_handles)),
            certificates: Mutex::default(),
            client,
            guest_session: guest_session.map(Mutex::new),
        })
    }

    /// Implements `C_GetMechanismInfo`.
    pub fn mechanism_info(&self, number: CK_MECHANISM_TYPE) -> Result<CK_MECHANISM_INFO> {
        let row = self.rules.row(mechanisms::find(number)).ok_or(Error::CKR_MECHANISM_INVALID)?;
        let mut info = self.rules.info(row);
        if matches!(row.wraps, Some(WrapMethod::Cipher)) && self.client.fips_mode {
            info.flags &= !CKF_WRAP;
        }
        // The RSA mechanisms are those with a minimum key size of 2048 bits. If short RSA keys are
        // enabled, that minimum drops to 512, or to 1024 for encryption, wrapping and Azure.
        if info.ulMinKeySize == 2048 && self.client.has_short_rsa && !self.client.fips_mode {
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
        if !self.client.cluster.has_fault_for(FUNCTION)
            || self.client.login().unreachable().is_some()
        {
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
        let mut login = self.client.login();
        let answer = login.log_in(function, role, name, password);
        if let Some(guest_session) = &mut guest_session {
            move_non_private_session_keys(&mut login, guest_session)?;
            if answer.is_ok()
                && let Err(status) = login.refresh_public_keys().into_result()
            {
                FRONTEND
                    .log
                    .warn(&format_args!("some public keys may still need a login: {status}"));
            }
        }
        answer.map_err(|status| match status.code {
            ReturnCode::USER_LOCKED => {
                let reason = format!("{status}; run kmu cluster unlock {name}");
                Error::new(CKR_PIN_LOCKED, reason)
            }
            _ => status.into(),
        })
    }

    /// Logs the user out and destroys the session keys, except those that are usable without a
    /// login.
    ///
    /// For an ordinary logout, `function` is the PKCS#11 function name that injected faults match
    /// against. If it is `None`, this is a cleanup that does nothing unless the user's account has
    /// been deleted.
    ///
    /// `forget` lets the caller discard state that belonged to the login. It runs after a logout,
    /// before another thread can log in.
    pub fn log_out(&self, function: Option<&'static str>, forget: impl FnOnce()) -> Result<()> {
        let mut guest_session = self.guest_session();
        let mut login = self.client.login();
        let was_logged_in = login.user().is_some();
        let answer = match function {
            Some(function) => {
                if let Some(guest_session) = &mut guest_session {
                    move_non_private_session_keys(guest_session, &mut login)?;
                }
                login.begin(request(function, Operation::Logout)).log_out()
            }
            None => {
                if !is_deleted(&mut login) {
                    return Ok(());
                }
                login.begin_without_fault().log_out()
            }
        };
        // If the user was deleted, the logout reports an error but still ends the login.
        if was_logged_in && login.user().is_none() {
            login.invalidate_connections();
            forget();
        } else if let Some(guest_session) = &mut guest_session {
            move_non_private_session_keys(&mut login, guest_session)?;
        }
        if function.is_some() { Ok(answer.into_result()?) } else { Ok(()) }
    }

    /// Runs `work` with exclusive use of an HSM session.
    ///
    /// With `KMU_PKCS11=standard`, `work` runs even if no crypto user is logged in. It is then
    /// limited to session keys and public keys whose `CKA_PRIVATE` is false.
    pub fn with<T>(&self, work: impl FnOnce(&mut Session) -> Result<T>) -> Result<T> {
        match &self.guest_session {
            Some(guest_session) if self.role() != Some(LoginType::CryptoUser) => {
                work(&mut lock(guest_session)).map_err(|error| match error.code {
                    CKR_KEY_HANDLE_INVALID => {
                        let reason = "without a login, only public keys with CKA_PRIVATE = \
                             CK_FALSE are available";
                        Error::new(CKR_USER_NOT_LOGGED_IN, reason)
                    }
                    _ => error,
                })
            }
            _ => self.client.with(work),
        }
    }

    /// Sets a crypto user's password as the logged-in officer, creating the user if necessary.
    pub fn set_password(&self, function: &'static str, name: &str, password: &str) -> Result<()> {
        let user = (LoginType::CryptoUser, name);
        self.client.with(|session| self.set_password_with(session, function, user, password))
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
        let is_own =
            self.client.login().user().is_some_and(|(_, it)| it.eq_ignore_ascii_case(name));
        let role = self.role().filter(|_| is_own).unwrap_or(LoginType::CryptoUser);
        session.begin_without_fault().log_in(role, name, old).into_result()?;
        self.set_password_with(&mut session, function, (role, name), new)
    }

    fn set_password_with(
        &self,
        session: &mut Session,
        function: &'static str,
        (role, name): (LoginType, &str),
        password: &str,
    ) -> Result<()> {
        let credentials = session.new_credentials(password, None).into_result()?;
        let nodes = self.client.cluster.nodes().into_iter().map(|node| session.companion(node));
        let mut nodes = nodes.collect::<Result<Vec<_>, _>>().map_err(kmu_client::Error::from)?;
        let requests = Session::begin_on_each(&mut nodes, request(function, Operation::Set));
        // Every node gets the request, even if another node's response is lost.
        let mut result = Ok(());
        for mut request in requests {
            let mut answer = request.change_password(role, name, &credentials);
            if answer.status.code == ReturnCode::UNKNOWN_USER {
                answer = request.create_user(UserType::CryptoUser, name, &credentials);
            }
            match answer.into_result() {
                Err(status) if request.loses_response() => result = result.and(Err(status)),
                other => other?,
            }
        }
        result?;
        Ok(session.sync().map_err(kmu_client::Error::from)?)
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

/// Whether the session's logged-in user has been deleted.
fn is_deleted(session: &mut Session) -> bool {
    session.user().is_some() && session.begin_without_fault().login_status().value == Some(None)
}

/// Moves the session keys whose `CKA_PRIVATE` is false to the session `to`.
///
/// Does nothing unless `to` is logged in as a crypto user. A session from `open_guest_session`
/// counts as one.
fn move_non_private_session_keys(to: &mut Session, from: &mut Session) -> Result<()> {
    match to.user() {
        Some((UserType::CryptoUser, _)) => Ok(to.take_public_keys(from).into_result()?),
        _ => Ok(()),
    }
}
