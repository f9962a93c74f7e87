//! Logs a client out when an injected fault ends its session. A client may have several sessions,
//! such as one per thread or per node, and the fault logs out all of them.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::session::Session;
use crate::session::login::GUEST;

/// The number of times that a client has lost its sessions.
#[derive(Clone, Default)]
pub(super) struct LossCount {
    all: Arc<AtomicU64>,
    /// The value of the client's shared counter, `all`, at this session's last request. If the
    /// counter is higher now, a fault has ended the client's sessions since then.
    noticed: u64,
}

impl Session {
    /// Adds this session to the client that `other` belongs to. A fault that ends either session
    /// then ends both.
    pub fn join(&mut self, other: &Self) {
        self.losses = LossCount { all: Arc::clone(&other.losses.all), noticed: other.losses() };
    }

    /// Returns a counter that increases whenever an injected fault logs this client out. A request
    /// to several nodes can increase it once per node.
    #[must_use]
    pub fn losses(&self) -> u64 {
        self.losses.all.load(Ordering::Relaxed)
    }

    /// Whether a fault has ended the session since its last request.
    pub(super) fn is_lost(&self) -> bool {
        self.losses.noticed != self.losses()
    }

    /// Logs out all of this client's sessions: this one now, and the rest at their next request.
    pub(super) fn end_client_sessions(&mut self) {
        self.losses.all.fetch_add(1, Ordering::Relaxed);
        self.log_out_if_session_lost();
    }

    /// Logs the user out if an injected fault has ended the client's sessions since the last check.
    pub(super) fn log_out_if_session_lost(&mut self) {
        let losses = self.losses();
        if self.losses.noticed == losses {
            return;
        }
        self.losses.noticed = losses;

        // Don't log out a session from `guest_session`. It has no password, so it couldn't restore
        // its dummy login.
        if self.login.as_ref().is_some_and(|login| login.user != GUEST) {
            self.log_end();
            // Ignore errors, because `end_login` logs the user out even if its cleanup fails.
            let _ = self.end_login();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::Cluster;
    use crate::cluster::fault::{Fault, Operation, Target};
    use crate::cluster::settings::Settings;
    use crate::store::Store;
    use crate::types::{Class, Clock, KeyTemplate, KeyType, LoginType, Reason, ReturnCode};

    fn log_in(session: &mut Session) {
        let mut request = session.begin(Operation::Login);
        request.log_in(LoginType::CryptoUser, "alice", "example_pwd").into_result().unwrap();
    }

    #[test]
    fn session_loss_logs_out_the_whole_client_but_not_other_clients() {
        let (node, user, code, stop) = (None, None, None, None);
        let target = Target::Operation(Operation::Find);
        let fault = Fault { target, node, user, times: Some(1), code, delay: 0, down: false, stop };
        let settings = Settings { faults: vec![fault.losing_session()], ..Settings::default() };
        let store = Store::in_memory().unwrap();
        let cluster = Cluster::open(settings, store, Clock::new_virtual(), None).unwrap();
        let [mut first, mut joined, mut other] = [(); 3].map(|()| cluster.session().unwrap());
        joined.join(&first);
        [&mut first, &mut joined, &mut other].into_iter().for_each(log_in);
        let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
        template.token = false;
        let made = first.begin(Operation::Create).generate_key(KeyType::Aes, 16, &template);
        let key = made.into_result().unwrap();

        let mut thread = first.another().unwrap();
        let status = thread.begin(Operation::Find).find_single_key(key).status;
        assert_eq!(status.code, ReturnCode::INVALID_SESSION);
        assert_eq!(status.reason(), Some(Reason::SessionLost));
        let mut later = first.another().unwrap();
        for session in [&mut first, &mut joined, &mut thread, &mut later] {
            assert_eq!(session.user(), None);
            let status = session.begin(Operation::Find).find_single_key(key).status;
            assert_eq!(status.code, ReturnCode::NOT_LOGGED_IN);
        }
        assert!(other.user().is_some());

        log_in(&mut first);
        let status = first.begin(Operation::Find).find_single_key(key).status;
        assert_eq!((status.code, first.losses()), (ReturnCode::INVALID_HANDLE, 1));
    }
}
