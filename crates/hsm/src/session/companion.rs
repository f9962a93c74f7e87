//! Opens additional sessions that share an existing login.

use crate::cluster::StartError;
use crate::session::Session;
use crate::session::audit::AuditSession;
use crate::session::login::Login;
use crate::store::Store;
use crate::types::{Handle, NodeId};

impl Session {
    /// Opens a session that shares this session's login, but is pinned to `node` and has its own
    /// session keys. This is for clients that send the same request to all nodes.
    ///
    /// # Errors
    /// If the cluster's database can't be reopened or migrated, or the system's random number
    /// generator fails.
    pub fn companion(&self, node: NodeId) -> Result<Self, StartError> {
        self.with_login(self.cluster.session_on(node)?)
    }

    /// Opens a session that shares this session's login and session keys. Give each thread its own
    /// session, so that the threads needn't wait for each other.
    ///
    /// # Errors
    /// If the session key store can't be reopened, and otherwise like `companion`.
    pub fn another(&self) -> Result<Self, StartError> {
        let mut session = self.cluster.session_with(self.node, self.is_pinned)?;
        *session.stores.session_keys_mut() = self.session_keys().reconnect()?;
        self.with_login(session)
    }

    /// Gives a new `session` this session's login and client settings.
    fn with_login(&self, mut session: Self) -> Result<Self, StartError> {
        if let Some(login) = &self.login {
            // A read-only database is migrated in memory, so each connection must repeat the
            // migration.
            session.upgrade(&login.cluster_key)?;
        }

        session.login = self.login.as_ref().map(Login::duplicate);
        session.losses = self.losses.clone();
        session.client = self.client;
        session.audit = AuditSession { is_companion: true, ..self.audit };
        session.allows_same_ids = self.allows_same_ids;
        session.reserve.size = self.reserve.size;
        session.retry_limit = self.retry_limit;
        session.minimum_nodes = self.minimum_nodes;
        Ok(session)
    }

    /// Deletes session keys, regardless of their attributes, when the client-side session that owns
    /// them closes. Faults don't apply.
    pub fn end_session_keys(&mut self, handles: &[Handle]) {
        // Ignore errors: the session key store is in memory, so they are unlikely, and logout
        // deletes any leftover keys.
        let _ = self.delete_session_keys(handles);
    }

    /// Abandons a session inherited through `fork`, without touching the parent's connection or
    /// files.
    pub fn abandon(mut self) {
        if let Some(state) = self.public_keys.take() {
            state.abandon();
        }

        // Swap in an empty store, so that dropping the session doesn't use the parent's connection.
        let Ok(empty_store) = Store::in_memory() else {
            std::mem::forget(self);
            return;
        };
        let inherited_store = std::mem::replace(self.stores.state_mut(), empty_store);
        inherited_store.abandon();
    }
}
