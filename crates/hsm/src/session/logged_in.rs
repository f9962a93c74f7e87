//! Accessors for a session's current login. Those that require a login fail with 0xa0 (not logged
//! in) if nobody is logged in.

use crate::crypto::random::Random;
use crate::crypto::signing_key::SigningKey;
use crate::session::Session;
use crate::session::login::Login;
use crate::session::stores::Stores;
use crate::store::{Change, Store};
use crate::types::{Handle, NodeId, Outcome, ReturnCode};

/// Mutable borrows of a session's login, stores and random generator, so that an operation can use
/// all three at once.
pub(crate) struct LoggedIn<'s> {
    pub login: &'s mut Login,
    pub stores: &'s mut Stores,
    pub random: &'s mut Random,
}

/// A transaction on behalf of the logged-in user. `change_as_user` has checked, under the database
/// lock, that the user hasn't been deleted.
pub(crate) struct UserChange<'s> {
    pub change: Change<'s>,
    pub login: &'s Login,
    pub random: &'s mut Random,
}

fn require<T>(login: Option<T>) -> Outcome<T> {
    Ok(login.ok_or(ReturnCode::NOT_LOGGED_IN)?)
}

impl Session {
    /// The current login. Unlike `Admitted::login`, this doesn't check that the user still exists.
    pub(crate) fn login(&self) -> Outcome<&Login> {
        require(self.login.as_ref())
    }

    /// Returns the current login, unless an injected fault has ended the session. Use this outside
    /// a request, because a fault may not clear the login until the session's next request begins.
    pub(super) fn login_unless_lost(&self) -> Outcome<&Login> {
        if self.is_lost() {
            return Err(ReturnCode::NOT_LOGGED_IN.into());
        }
        self.login()
    }

    /// Mutably borrows the current login, the stores and the random generator, for an operation
    /// that writes. Fails if nobody is logged in.
    pub(crate) fn logged_in(&mut self) -> Outcome<LoggedIn<'_>> {
        let Self { login, stores, random, .. } = self;
        Ok(LoggedIn { login: require(login.as_mut())?, stores, random })
    }

    /// Borrows the login, the database and the random generator. Unlike `logged_in`, this also
    /// works if nobody is logged in, and then returns `None` for the login.
    pub(crate) fn with_optional_login(&mut self) -> (Option<&Login>, &mut Store, &mut Random) {
        (self.login.as_ref(), self.stores.state_mut(), &mut self.random)
    }

    /// Begins a transaction and rechecks the user, who may have been deleted from `node` since the
    /// request began.
    pub(crate) fn change_as_user(&mut self, node: NodeId) -> Outcome<UserChange<'_>> {
        let LoggedIn { login, stores, random } = self.logged_in()?;
        stores.state().prefetch(&[login.query(node)]);
        let change = stores.state_mut().change()?;
        login.check(&change.read(), node)?;
        Ok(UserChange { change, login, random })
    }

    /// Parses the PKCS#8 `private_key`, or reuses the cached result. Also returns the random
    /// generator, so that the caller can borrow both.
    pub(crate) fn signing_key(
        &mut self,
        handle: Handle,
        private_key: &[u8],
    ) -> Outcome<(&SigningKey, &mut Random)> {
        let engine = self.engine();
        let LoggedIn { login, random, .. } = self.logged_in()?;
        Ok((login.signing_keys.open(handle, private_key, engine)?, random))
    }
}
