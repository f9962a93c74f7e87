//! Tracks the logged-in user, and verifies passwords and second factors.

use std::cell::{Cell, RefCell};
use std::sync::{Arc, Mutex};

use rand_core::Rng;

use crate::cluster::{locked, users};
use crate::crypto::random::Random;
use crate::crypto::seal::SealingKey;
use crate::session::Session;
use crate::session::cache::ReadCache;
use crate::session::signing_keys::SigningKeys;
use crate::store::{self, Query, UserRow, View};
use crate::types::{
    LoginType, MAX_LOGIN_FAILURES, NodeId, Outcome, PASSWORD_LENGTH, Reason, Refusal, ReturnCode,
    SessionId, UserId, UserType,
};

/// The pseudo user ID that owns session keys created without a login. No real ID gets this high.
pub(crate) const GUEST: UserId = UserId::MAX;

pub(crate) struct Login {
    pub user: UserId,
    /// Mutable because the precrypto officer (PRECO) becomes a crypto officer (CO) on the first
    /// password change.
    user_type: Cell<UserType>,
    name: String,
    /// Boxed so that moves don't leave copies of the key on the stack.
    pub cluster_key: Box<SealingKey>,
    /// Identifies this session in its quorum tokens. Set when the first token is requested.
    pub session: Option<SessionId>,
    /// The IDs of all sessions that share this login and have requested tokens.
    pub all_sessions: Arc<Mutex<Vec<SessionId>>>,
    pub signing_keys: SigningKeys,
    pub cache: RefCell<ReadCache>,
}

impl Login {
    pub fn new(
        user: UserId,
        user_type: UserType,
        name: String,
        cluster_key: Box<SealingKey>,
    ) -> Self {
        Self {
            user,
            user_type: Cell::new(user_type),
            name,
            cluster_key,
            session: None,
            all_sessions: Arc::default(),
            signing_keys: SigningKeys::default(),
            cache: RefCell::default(),
        }
    }

    /// The user's current role, which can change while the user is logged in.
    pub fn user_type(&self) -> UserType {
        self.user_type.get()
    }

    /// Updates the user's type, as when the PRECO becomes a CO.
    pub fn set_user_type(&self, user_type: UserType) {
        self.user_type.set(user_type);
    }

    /// The user name as stored in the database. Empty in a session from `guest_session`.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Checks that the user still exists on `node`, because officers can delete users at any time.
    /// Also detects that another session has promoted the PRECO to a CO.
    pub fn check(&self, view: &View<'_>, node: NodeId) -> Outcome<()> {
        let stored_type = view.type_of_user(node, self.user)?.ok_or(ReturnCode::NOT_LOGGED_IN)?;
        // The role in the database is read without an integrity check, so it may have been tampered
        // with. Copy it to this login only for the one legitimate role change, from PRECO to CO.
        if self.user_type() == UserType::PrecryptoOfficer
            && UserType::from_number(stored_type) == Some(UserType::CryptoOfficer)
        {
            self.set_user_type(UserType::CryptoOfficer);
        }
        Ok(())
    }

    /// The query that [`Login::check`] runs, for prefetching.
    pub fn query(&self, node: NodeId) -> Query<'static> {
        Query::TypeOfUser { node, user: self.user }
    }

    /// Drops all cached keys and certificates.
    pub fn forget_keys(&mut self) {
        self.signing_keys = SigningKeys::default();
        self.cache.get_mut().forget_secrets();
    }

    /// Copies the login for another session, with empty caches.
    pub fn duplicate(&self) -> Self {
        let name = self.name.clone();
        let cluster_key = self.cluster_key.clone();
        let all_sessions = Arc::clone(&self.all_sessions);
        Self { all_sessions, ..Self::new(self.user, self.user_type(), name, cluster_key) }
    }

    pub fn as_crypto_user(&self) -> CryptoUser<'_> {
        CryptoUser { id: self.user, cluster_key: &self.cluster_key }
    }

    /// Returns the ID that identifies this session in the quorum tokens that it requests. The first
    /// call generates a random ID, with `node` as its last byte.
    pub fn session_id(&mut self, node: NodeId, random: &mut Random) -> SessionId {
        *self.session.get_or_insert_with(|| {
            let mut session = SessionId::default();
            random.fill_bytes(&mut session);
            session[session.len() - 1] = node;
            locked(&self.all_sessions).push(session);
            session
        })
    }
}

/// A logged-in crypto user, with the key that decrypts the cluster's records.
pub(crate) struct CryptoUser<'a> {
    pub id: UserId,
    pub cluster_key: &'a SealingKey,
}

/// Details of a login attempt besides the password.
#[derive(Clone, Copy, Default)]
pub struct Attempt<'a> {
    /// Whether the client has just tried this password on another node, and it was rejected. If so,
    /// a failure doesn't count toward lockout a second time.
    pub is_repeated: bool,
    /// The user's second factor: a message and its signature.
    pub factor: Option<(&'a [u8], &'a [u8])>,
}

/// The result of checking a password.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Password {
    Correct,
    Wrong,
}

impl Session {
    /// Checks a user's password and second factor, and returns the login along with all user rows.
    /// Also authenticates requests made on behalf of a user who isn't logged in.
    pub(crate) fn authenticate(
        &mut self,
        login_type: LoginType,
        name: &str,
        password: &str,
        attempt: Attempt<'_>,
    ) -> Outcome<(Login, Vec<UserRow>)> {
        let (login, users) =
            self.check_password(login_type, name, password, attempt.is_repeated)?;
        check_factor(&login, &users, self.nodes().session_node(), attempt.factor)?;
        Ok((login, users))
    }

    /// Checks a user's password, and returns a new `Login` along with all user rows.
    ///
    /// A wrong password counts toward lockout, except if it has an invalid length or a line break,
    /// the database is read-only, or another node has already counted it (`is_repeated`).
    fn check_password(
        &mut self,
        login_type: LoginType,
        name: &str,
        password: &str,
        is_repeated: bool,
    ) -> Outcome<(Login, Vec<UserRow>)> {
        let unknown_user_code = self.nodes().settings().firmware.unknown_user();
        let node = self.nodes().session_node();
        let user_list = users::list(&self.state().read())?;
        let user = users::intact_rows(&user_list, node)?
            .into_iter()
            .find(|row| users::is_named(row, login_type, name))
            .ok_or(unknown_user_code)?;
        let user_type = users::user_type(&user).ok_or(unknown_user_code)?;
        if user.login_failures >= MAX_LOGIN_FAILURES {
            return Err(Reason::AccountLocked(user.name).into());
        }

        // A password of invalid length doesn't count toward lockout. It is often just empty,
        // because an environment variable wasn't set.
        if !PASSWORD_LENGTH.contains(&password.len()) {
            return Err(ReturnCode::LOGIN_FAILURE.into());
        }

        let Some(cluster_key) = users::open_slot(&user, password)? else {
            // Don't count a wrong password toward lockout if it contains a line break. Nobody can
            // have typed it, and CI secrets often end in a stray newline.
            if password.contains(['\n', '\r']) {
                let detail = String::from("the password is wrong: it has a line end");
                return Err(Refusal::explained(ReturnCode::LOGIN_FAILURE, detail));
            }
            if !is_repeated {
                self.count_login(&user, Password::Wrong)?;
            }
            return Err(ReturnCode::LOGIN_FAILURE.into());
        };
        self.count_login(&user, Password::Correct)?;

        // Now that the cluster key is known, verify the users' MAC and migrate any old data.
        users::check(&user_list, &cluster_key)?;
        self.upgrade(&cluster_key)?;
        let login = Login::new(user.id, user_type, user.name, cluster_key);
        Ok((login, user_list.rows))
    }

    /// Increments the user's failed login count, or resets it on success. The count is reread
    /// under the database lock, so that concurrent attempts all add up. Fails if they have locked
    /// the account in the meantime.
    ///
    /// Does nothing if the database is read-only, so wrong passwords can't lock an account there.
    fn count_login(&mut self, user: &UserRow, verdict: Password) -> Outcome<()> {
        // A successful login has nothing to reset if the failure count is already 0. Reread the
        // count, because other attempts may have failed while this password was being hashed.
        if verdict == Password::Correct && login_failures(&self.state().read(), user.id)? == 0 {
            return Ok(());
        }
        if !self.state().is_writable() {
            return Ok(());
        }

        let change = self.stores.state_mut().change()?;
        let failures = login_failures(&change.read(), user.id)?;
        if failures >= MAX_LOGIN_FAILURES {
            return Err(Reason::AccountLocked(user.name.clone()).into());
        }

        let new_count = match verdict {
            Password::Correct => 0,
            Password::Wrong => failures + 1,
        };
        change.set_login_failures(user.id, new_count)?;
        change.commit()?;
        Ok(())
    }
}

/// Reads a user's failed login count, which is 0 if the user doesn't exist.
fn login_failures(view: &View<'_>, user: UserId) -> Outcome<u32> {
    let row = view.users()?.into_iter().find(|row| row.id == user);
    Ok(row.map_or(0, |row| row.login_failures))
}

/// Verifies the user's second factor, if one is required. An account can differ between nodes, so a
/// factor is required if either the newest version of the account or the version on `node` has one.
fn check_factor(
    login: &Login,
    users: &[UserRow],
    node: NodeId,
    factor: Option<(&[u8], &[u8])>,
) -> Outcome<()> {
    let mut versions = store::known_to(users, None);
    versions.extend(store::known_to(users, Some(node)));
    let Some(user) = versions.iter().find(|row| row.id == login.user && row.second_factor) else {
        return Ok(());
    };

    let key = users::quorum_key(user, &login.cluster_key)?;
    if factor.is_some_and(|(message, signature)| key.verifies(message, signature)) {
        return Ok(());
    }
    Err(Reason::SecondFactor.into())
}
