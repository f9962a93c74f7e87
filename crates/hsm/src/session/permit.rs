//! Collects the quorum approvals that a request needs, and consumes their tokens in one
//! transaction.

use crate::session::Admitted;
use crate::session::logged_in::LoggedIn;
use crate::session::login::Login;
use crate::session::tokens::{self, StoredToken};
use crate::store::Change;
use crate::types::{
    ClientSdk, Handle, Key, Milliseconds, NodeId, Outcome, Reason, ReturnCode, Service, Token,
    UserId,
};

/// The quorum approvals that one request needs.
///
/// Each combination of key and service (the kind of operation) needs its own approved quorum token.
/// One token is enough even if the request uses the key that way in several steps.
#[derive(Clone)]
pub(crate) struct QuorumPermit {
    client: ClientSdk,
    /// The node that handles the request. Officers have a separate quorum token for each node, and
    /// only the one for this node counts.
    node: NodeId,
    needed: Vec<Requirement>,
    redeemed: Vec<(Service, Handle)>,
}

/// A quorum that a request must satisfy: at least `m_value` members of `users` must approve the
/// operation `service` on `key`. Officer operations, such as user management, involve no key, so
/// `key` is a fixed value for them.
#[derive(Clone)]
struct Requirement {
    service: Service,
    key: Handle,
    m_value: u8,
    users: Vec<UserId>,
}

impl QuorumPermit {
    /// Adds a requirement for using `key` with `service`, if that needs quorum approval.
    pub(crate) fn require(&mut self, key: &Key, service: Service) {
        let wanted = (service, key.handle);
        let is_listed =
            self.needed.iter().any(|required| (required.service, required.key) == wanted);
        let m_value = self.client.m_value(key, service);
        if m_value > 1 && !is_listed && !self.redeemed.contains(&wanted) {
            let users = tokens::users_of(key);
            self.needed.push(Requirement { service, key: key.handle, m_value, users });
        }
    }

    /// Adds a requirement that `m_value` of the officers in `users` approve the kind of change
    /// identified by `(service, key)`. Does nothing unless `m_value` is above 1.
    pub(crate) fn require_officers(
        &mut self,
        (service, key): (Service, Handle),
        m_value: u8,
        users: Vec<UserId>,
    ) {
        if m_value > 1 {
            self.needed.push(Requirement { service, key, m_value, users });
        }
    }

    /// Checks that each requirement has an approved quorum token, and deletes those tokens in the
    /// transaction `change`. On error, the caller must not commit `change`.
    pub(crate) fn redeem(
        &mut self,
        change: &Change<'_>,
        login: &Login,
        now: Milliseconds,
    ) -> Outcome<()> {
        for required in std::mem::take(&mut self.needed) {
            let tokens = tokens::load(&change.read(), &login.cluster_key)?;
            let candidates = tokens.iter().filter(|stored| {
                let Token { service, key, requester, .. } = stored.token;
                (service, key, requester) == (required.service, required.key, login.user)
                    && stored.token.is_valid_on(self.node)
            });
            // A user may have several tokens. Use a valid one with the most approvals.
            let approvals = |stored: &StoredToken| {
                let counts = |user: &&UserId| required.users.contains(user);
                stored.approvers.iter().filter(counts).count()
            };
            let best = candidates
                .max_by_key(|stored| (stored.token.time_left(now) > 0, approvals(stored)));
            let best = best.ok_or(ReturnCode::QUORUM_NOT_MET)?;
            if best.token.time_left(now) == 0 {
                return Err(ReturnCode::TOKEN_TIMED_OUT.into());
            }
            let (given, needed) = (approvals(best), required.m_value);
            if given < usize::from(needed) {
                return Err(Reason::TooFewApprovals { given, needed }.into());
            }
            // Officers get a separate quorum token for each node, but together these authorize a
            // single change. Delete the other nodes' tokens along with the one that is used.
            let is_used_up = |other: &&StoredToken| {
                other.row == best.row
                    || required.service.is_officers()
                        && (other.token.service, other.token.key, other.token.requester)
                            == (required.service, required.key, login.user)
            };
            for used in tokens.iter().filter(is_used_up) {
                change.delete_token(used.row)?;
            }
            self.redeemed.push((required.service, required.key));
        }
        Ok(())
    }
}

impl Admitted<'_> {
    /// Creates an empty `QuorumPermit`, in which to collect the approvals that this request needs.
    pub(crate) fn permit(&self) -> QuorumPermit {
        let (client, node) = (self.session.client, self.nodes.session_node());
        QuorumPermit { client, node, needed: Vec::new(), redeemed: Vec::new() }
    }

    /// Checks and deletes the quorum tokens needed for `permit`, in a transaction of their own. If
    /// a check fails, no token is deleted.
    pub(crate) fn redeem(&mut self, permit: &mut QuorumPermit) -> Outcome<()> {
        if permit.needed.is_empty() {
            return Ok(());
        }
        let now = self.nodes.now();
        let LoggedIn { login, stores, .. } = self.session.logged_in()?;
        let change = stores.state_mut().change()?;
        permit.redeem(&change, login, now)?;
        Ok(change.commit()?)
    }
}
