//! Logs users in and out, lists them, and registers their quorum public keys.

use crate::cluster::users;
use crate::session::Admitted;
use crate::session::logged_in::UserChange;
use crate::session::login::Attempt;
use crate::store::{Query, UserRow, known_to};
use crate::types::event::Action;
use crate::types::{
    Answer, LoginType, NodeStatus, Outcome, QuorumKey, Refusal, ReturnCode, User, UserType,
};

impl Admitted<'_> {
    /// Logs a user in.
    ///
    /// Fails with 0x9f (already logged in) if the session has a login, 0x9d (unknown user name) if
    /// no user of this type has the name (0xce on later firmware), or 0xa3 (login failure) if the
    /// password is wrong. Five wrong passwords in a row, counted across all processes, lock the
    /// account until it is unlocked.
    pub fn log_in(&mut self, login_type: LoginType, name: &str, password: &str) -> Answer<()> {
        self.prepare_user_event(Action::LogIn, login_type, name);
        let outcome = self.begin_login(login_type, name, password, Attempt::default());
        self.answer(
            outcome.map(|users| ((), self.login_on_each(&users, login_type, name, password))),
        )
    }

    /// Like [`Admitted::log_in`], but doesn't check the user and password on the other nodes.
    ///
    /// `attempt` can supply a second factor. When trying one password on several nodes, set
    /// `attempt.is_repeated` after the first rejection, so that it counts only once toward lockout.
    pub fn log_in_with(
        &mut self,
        login_type: LoginType,
        name: &str,
        password: &str,
        attempt: Attempt<'_>,
    ) -> Answer<()> {
        self.prepare_user_event(Action::LogIn, login_type, name);
        let outcome = self.begin_login(login_type, name, password, attempt);
        self.answer_everywhere(outcome.map(drop))
    }

    /// Logs the user out. This deletes the session keys and, except in `key_mgmt_util`, the quorum
    /// tokens that were requested during the login.
    ///
    /// Fails with 0xa0 (not logged in) if the session has no login.
    pub fn log_out(&mut self) -> Answer<()> {
        self.prepare_current_user_event(Action::LogOut);
        self.answering_everywhere(|hsm| {
            hsm.check()?;
            let was_known = hsm.login().map(|_| ());
            hsm.session.end_login()?;
            was_known
        })
    }

    /// Returns the logged-in user's type, or `None` if nobody is logged in.
    #[must_use]
    pub fn login_status(&self) -> Answer<Option<UserType>> {
        Answer::local(match self.login() {
            Ok(login) => Ok(Some(login.user_type())),
            Err(refusal) if refusal.is(ReturnCode::NOT_LOGGED_IN) => Ok(None),
            Err(refusal) => Err(refusal),
        })
    }

    /// Lists the users on the session's node, sorted by ID. No login is needed.
    #[must_use]
    pub fn list_users(&self) -> Answer<Vec<User>> {
        Answer::local(self.known_users())
    }

    /// Looks up a user by name on the session's node. No login is needed.
    ///
    /// Fails with 0xce (unknown user) if the node has no such user.
    #[must_use]
    pub fn find_user(&self, name: &str) -> Answer<User> {
        let named = |users: Vec<User>| {
            let user = users.into_iter().find(|user| user.name.eq_ignore_ascii_case(name));
            user.ok_or_else(|| ReturnCode::UNKNOWN_USER.into())
        };
        Answer::local(self.known_users().and_then(named))
    }

    /// Registers a user's quorum public key, replacing any earlier one. The password is verified as
    /// for a login, and wrong passwords count toward the lockout.
    ///
    /// Fails with 0x9d (unknown user name) if the user doesn't exist, 0x84 (invalid parameters) if
    /// another user has registered the key, and otherwise like [`Admitted::log_in`]. Users with a
    /// second factor are rejected.
    pub fn register_quorum_key(
        &mut self,
        name: &str,
        password: &str,
        key: &QuorumKey,
    ) -> Answer<()> {
        Answer::local(self.register_with_password(name, password, key))
    }

    /// Registers the logged-in user's quorum public key, replacing any earlier one.
    ///
    /// Fails with 0xa0 (not logged in) without a login, or 0x84 (invalid parameters) if another
    /// user has registered the key.
    pub fn register_own_key(&mut self, key: &QuorumKey) -> Answer<()> {
        self.answering_everywhere(|hsm| {
            hsm.login()?;
            let node = hsm.nodes.session_node();
            let UserChange { change, login, random } = hsm.session.change_as_user(node)?;
            let cluster_key = &login.cluster_key;
            users::check_before_update(&change, cluster_key)?;
            users::register_key(&change, key, login.user, login.name(), cluster_key, random)?;
            Ok(change.commit()?)
        })
    }

    /// Authenticates a user and logs the session in. Returns the user rows that were read for this,
    /// so that the caller can work out the result on the other nodes.
    fn begin_login(
        &mut self,
        login_type: LoginType,
        name: &str,
        password: &str,
        attempt: Attempt<'_>,
    ) -> Outcome<Vec<UserRow>> {
        self.check()?;
        if self.session.login().is_ok() {
            match self.login() {
                Ok(_) => return Err(ReturnCode::ALREADY_LOGGED_IN.into()),
                Err(refusal) if refusal.is(ReturnCode::NOT_LOGGED_IN) => {
                    self.session.end_login()?
                }
                Err(refusal) => return Err(refusal),
            }
        }
        self.session.state().prefetch(&[Query::HasCopies]);
        let (login, users) = self.session.authenticate(login_type, name, password, attempt)?;
        self.session.start_login(login);
        Ok(users)
    }

    /// Returns the result of a login on each node. The login has already succeeded on the session's
    /// node, but another node may lack the user or have a different password for them.
    fn login_on_each(
        &self,
        users: &[UserRow],
        login_type: LoginType,
        name: &str,
        password: &str,
    ) -> Vec<NodeStatus> {
        let mut nodes = self.nodes.everywhere(ReturnCode::SUCCESS);
        let on = |node| {
            let mut rows = known_to(users, Some(node)).into_iter();
            rows.find(|row| users::is_named(row, login_type, name))
        };
        let here = on(self.nodes.session_node()).map(|row| row.salt);
        let unknown = self.nodes.settings().firmware.unknown_user();
        let log_in = |node| match on(node) {
            None => Err(unknown.into()),
            Some(row) if here.as_ref() == Some(&row.salt) => Ok(()),
            Some(row) if users::open_slot(&row, password)?.is_some() => Ok(()),
            Some(_) => Err(Refusal::from(ReturnCode::LOGIN_FAILURE)),
        };
        for status in nodes.iter_mut().filter(|status| status.code.is_success()) {
            status.code = log_in(status.node).map_or_else(|refusal| refusal.code, |()| status.code);
        }
        nodes
    }

    fn known_users(&self) -> Outcome<Vec<User>> {
        self.check()?;
        let user = |row: UserRow| {
            Some(User {
                id: row.id,
                user_type: users::user_type(&row)?,
                name: row.name,
                login_failures: row.login_failures,
                has_quorum_key: row.quorum_key.is_some(),
                has_second_factor: row.second_factor,
            })
        };
        let rows = self.session.state().read().users_on(self.nodes.session_node())?;
        let users: Option<_> = rows.into_iter().map(user).collect();
        users.ok_or_else(|| ReturnCode::RECORD_DAMAGED.into())
    }

    fn register_with_password(
        &mut self,
        name: &str,
        password: &str,
        key: &QuorumKey,
    ) -> Outcome<()> {
        self.check()?;
        let rows = self.session.state().read().users()?;
        let user = rows
            .iter()
            .find(|user| user.name.eq_ignore_ascii_case(name))
            .ok_or(ReturnCode::UNKNOWN_USER_NAME)?;
        let user_type = users::user_type(user).ok_or(ReturnCode::RECORD_DAMAGED)?;
        let login_type = LoginType::of(user_type);
        let (login, before) =
            self.session.authenticate(login_type, name, password, Attempt::default())?;
        let node = self.nodes.session_node();
        let cluster_key = &login.cluster_key;
        let (_, state, random) = self.session.with_optional_login();
        let change = state.change()?;
        // Registering a key recomputes the MAC of the user table, so verify the old MAC first.
        let now = users::list(&change.read())?;
        users::check(&now, cluster_key)?;
        let version = |rows: &[UserRow]| {
            let known = known_to(rows, Some(node)).into_iter().find(|row| row.id == login.user);
            known.map(|row| row.salt)
        };
        if version(&now.rows) != version(&before) {
            // The user was deleted, or their password or second factor changed. Abandon the
            // transaction and start over.
            drop(change);
            return self.register_with_password(name, password, key);
        }
        users::register_key(&change, key, user.id, &user.name, cluster_key, random)?;
        Ok(change.commit()?)
    }
}
