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
    /// 0x9f if a user is already logged in, 0x9d if no user of this type has the name (0xce from
    /// later firmware), 0xa3 if the password is wrong. The fifth wrong password in a row locks the
    /// account until it is unlocked. All processes count together.
    pub fn log_in(&mut self, login_type: LoginType, name: &str, password: &str) -> Answer<()> {
        self.announce_user(Action::LogIn, login_type, name);
        let outcome = self.begin_login(login_type, name, password, Attempt::default());
        self.answer(
            outcome.map(|users| ((), self.login_on_each(&users, login_type, name, password))),
        )
    }

    /// Like [`Admitted::log_in`], but for logins on several nodes and with a second factor. A wrong
    /// password counts once, even if it is sent to several nodes.
    pub fn log_in_with(
        &mut self,
        login_type: LoginType,
        name: &str,
        password: &str,
        attempt: Attempt<'_>,
    ) -> Answer<()> {
        self.announce_user(Action::LogIn, login_type, name);
        let outcome = self.begin_login(login_type, name, password, attempt);
        self.answer_everywhere(outcome.map(drop))
    }

    /// Logs the user out. This deletes the session keys and, except in `key_mgmt_util`, the quorum
    /// tokens that were requested during the login.
    ///
    /// 0xa0 if nobody is logged in.
    pub fn log_out(&mut self) -> Answer<()> {
        self.announce_current_user(Action::LogOut);
        self.answering_everywhere(|hsm| {
            hsm.check()?;
            let was_known = hsm.login().map(|_| ());
            hsm.session.end_login()?;
            was_known
        })
    }

    /// The type of the user who is logged in, if there is one.
    #[must_use]
    pub fn login_status(&self) -> Answer<Option<UserType>> {
        Answer::local(match self.login() {
            Ok(login) => Ok(Some(login.user_type())),
            Err(refusal) if refusal.is(ReturnCode::NOT_LOGGED_IN) => Ok(None),
            Err(refusal) => Err(refusal),
        })
    }

    /// All users that the session's node knows, ascending by id. No login is needed.
    #[must_use]
    pub fn list_users(&self) -> Answer<Vec<User>> {
        Answer::local(self.known_users())
    }

    /// Finds a user that the session's node knows. No login is needed.
    ///
    /// 0xce if the node doesn't know the name.
    #[must_use]
    pub fn find_user(&self, name: &str) -> Answer<User> {
        let named = |users: Vec<User>| {
            let user = users.into_iter().find(|user| user.name.eq_ignore_ascii_case(name));
            user.ok_or_else(|| ReturnCode::UNKNOWN_USER.into())
        };
        Answer::local(self.known_users().and_then(named))
    }

    /// Registers a user's public key, replacing an earlier one. The password is checked as at a
    /// login, and wrong ones are counted.
    ///
    /// 0x9d if the user doesn't exist, 0x84 if another user has the key; otherwise as
    /// [`Admitted::log_in`]. Users with a second factor are refused.
    pub fn register_quorum_key(
        &mut self,
        name: &str,
        password: &str,
        key: &QuorumKey,
    ) -> Answer<()> {
        Answer::local(self.register_with_password(name, password, key))
    }

    /// Registers a public key of the user who is logged in, replacing an earlier one.
    ///
    /// 0xa0 if nobody is logged in, 0x84 if another user has the key.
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

    /// Logs a user in. Returns all rows of all users at that time.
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

    /// The status of each node after the session's node has accepted a login. On other nodes, the
    /// user may be missing or have another password.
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
        // The MAC is renewed below, so check the old one first.
        let now = users::list(&change.read())?;
        users::check(&now, cluster_key)?;
        let version = |rows: &[UserRow]| {
            let known = known_to(rows, Some(node)).into_iter().find(|row| row.id == login.user);
            known.map(|row| row.salt)
        };
        if version(&now.rows) != version(&before) {
            // An officer has deleted the user, or given them another password or second factor.
            drop(change);
            return self.register_with_password(name, password, key);
        }
        users::register_key(&change, key, user.id, &user.name, cluster_key, random)?;
        Ok(change.commit()?)
    }
}
