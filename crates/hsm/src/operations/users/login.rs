//! Logs users in and out, lists them, and registers their quorum public keys.

use crate::cluster::users::{self, UserNames};
use crate::session::Admitted;
use crate::session::logged_in::UserChange;
use crate::session::login::Attempt;
use crate::store::{Query, UserRow, known_to};
use crate::types::event::Action;
use crate::types::{
    Answer, LoginType, NodeId, NodeStatus, Outcome, QuorumKey, ReturnCode, User, UserId, UserType,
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
        self.answering(|hsm| {
            let users = hsm.begin_login(login_type, name, password, Attempt::default())?;
            Ok(((), hsm.login_on_each(&users, login_type, name, password)))
        })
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

            // End the login even if the user has been deleted, and report that afterward.
            let login_check = hsm.login().map(|_| ());
            hsm.session.end_login()?;
            login_check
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

    /// Returns the names of the users who exist on at least one node, by ID. No login is needed.
    #[doc(hidden)]
    #[must_use]
    pub fn users_on_any_node(&self) -> Answer<UserNames> {
        Answer::local(self.remaining_users())
    }

    pub(crate) fn remaining_users(&self) -> Outcome<UserNames> {
        self.check()?;
        let rows = self.session.state().read().user_rows()?;
        Ok(users::on_any_node(&rows, self.nodes.settings()))
    }

    /// Looks up a user by name on the session's node. No login is needed.
    ///
    /// Fails with 0xce (unknown user) if the node has no such user.
    #[must_use]
    pub fn find_user(&self, name: &str) -> Answer<User> {
        Answer::of(|| {
            let users = self.known_users()?;
            let user = users.into_iter().find(|user| user.name.eq_ignore_ascii_case(name));
            user.ok_or_else(|| ReturnCode::UNKNOWN_USER.into())
        })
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
        self.ensure_logged_out()?;

        self.session.state().prefetch(&[Query::HasCopies]);
        let (login, users) = self.session.authenticate(login_type, name, password, attempt)?;
        self.session.start_login(login);
        Ok(users)
    }

    /// Fails if a user is logged in. If that user has been deleted, ends the login instead.
    fn ensure_logged_out(&mut self) -> Outcome<()> {
        if self.session.login().is_err() {
            return Ok(());
        }

        // Unlike the check above, this also verifies that the user still exists.
        let Err(refusal) = self.login() else { return Err(ReturnCode::ALREADY_LOGGED_IN.into()) };
        if !refusal.is(ReturnCode::NOT_LOGGED_IN) {
            return Err(refusal);
        }
        self.session.end_login()?;
        Ok(())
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
        let mut statuses = self.nodes.everywhere(ReturnCode::SUCCESS);
        let verified_user = user_on(self.nodes.session_node(), users, login_type, name);
        let verified_salt = verified_user.map(|user| user.salt);

        for status in statuses.iter_mut().filter(|status| status.code.is_success()) {
            status.code = match user_on(status.node, users, login_type, name) {
                None => self.nodes.settings().firmware.unknown_user(),
                // Equal salts mean equal passwords, so there is no need to hash it again.
                Some(user) if verified_salt.as_ref() == Some(&user.salt) => ReturnCode::SUCCESS,
                Some(user) => try_password(&user, password),
            };
        }
        statuses
    }

    /// Lists the users on the session's node.
    fn known_users(&self) -> Outcome<Vec<User>> {
        self.check()?;

        let mut list = Vec::new();
        for row in self.session.state().read().users_on(self.nodes.session_node())? {
            list.push(User {
                id: row.id,
                user_type: users::user_type(&row).ok_or(ReturnCode::RECORD_DAMAGED)?,
                name: row.name,
                login_failures: row.login_failures,
                has_quorum_key: row.quorum_key.is_some(),
                has_second_factor: row.second_factor,
            });
        }
        Ok(list)
    }

    /// Registers `key` as the quorum key of the user `name`, who authenticates with `password`
    /// instead of logging in.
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
        let (login, rows_at_login) =
            self.session.authenticate(login_type, name, password, Attempt::default())?;

        let node = self.nodes.session_node();
        let cluster_key = &login.cluster_key;
        let (_, state, random) = self.session.with_optional_login();
        let change = state.change()?;
        // Registering a key recomputes the MAC of the user table, so verify the old MAC first.
        let current_users = users::list(&change.read())?;
        users::check(&current_users, cluster_key)?;

        // Each new password has a new salt, so the salt reveals a change since authentication.
        let verified_salt = salt_on(node, &rows_at_login, login.user);
        if salt_on(node, &current_users.rows, login.user) != verified_salt {
            // The user was deleted, or their password or second factor changed. Abandon the
            // transaction and start over.
            drop(change);
            return self.register_with_password(name, password, key);
        }

        users::register_key(&change, key, user.id, &user.name, cluster_key, random)?;
        Ok(change.commit()?)
    }
}

/// Finds a user's row as `node` sees it.
fn user_on(node: NodeId, rows: &[UserRow], login_type: LoginType, name: &str) -> Option<UserRow> {
    known_to(rows, Some(node)).into_iter().find(|row| users::is_named(row, login_type, name))
}

/// A user's password salt on `node`. It changes whenever the password or second factor does.
fn salt_on(node: NodeId, rows: &[UserRow], user: UserId) -> Option<Vec<u8>> {
    known_to(rows, Some(node)).into_iter().find(|row| row.id == user).map(|row| row.salt)
}

/// The return code for logging in with `password`. A failure doesn't count toward lockout.
fn try_password(user: &UserRow, password: &str) -> ReturnCode {
    match users::open_slot(user, password) {
        Ok(Some(_)) => ReturnCode::SUCCESS,
        Ok(None) => ReturnCode::LOGIN_FAILURE,
        Err(refusal) => refusal.code,
    }
}
