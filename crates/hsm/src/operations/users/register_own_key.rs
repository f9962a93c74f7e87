//! Registering a user's own public key for token approvals.

use crate::cluster::users;
use crate::session::{Admitted, Session};
use crate::types::{Answer, QuorumKey, ReturnCode};

impl Admitted<'_> {
    /// Registers a public key of the user who is logged in, replacing an earlier one.
    ///
    /// 0xa0 if nobody is logged in, 0x84 if another user has the key.
    pub fn register_own_key(&mut self, key: &QuorumKey) -> Answer<()> {
        self.answering_everywhere(|hsm| {
            hsm.login()?;
            let node = hsm.nodes.session_node();
            let Session { login, state, random, .. } = &mut *hsm.session;
            let login = login.as_ref().ok_or(ReturnCode::NOT_LOGGED_IN)?;
            let cluster_key = &login.cluster_key;
            let change = login.change(state, node)?;
            users::check_before_update(&change, cluster_key)?;
            users::register_key(&change, key, login.user, login.name(), cluster_key, random)?;
            Ok(change.commit()?)
        })
    }
}
