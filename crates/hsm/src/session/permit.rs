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

impl Requirement {
    /// Whether `token` was issued for this operation and key.
    fn matches(&self, token: &Token) -> bool {
        token.service == self.service && token.key == self.key
    }

    /// Counts the token's approvals, ignoring those of users who are no longer in the quorum.
    fn count_approvals(&self, stored: &StoredToken) -> usize {
        stored.approvers.iter().filter(|user| self.users.contains(user)).count()
    }

    /// Chooses the token to use on `node`, because a user may have several. Fails unless one of
    /// them is unexpired and has enough approvals.
    fn choose_token<'t>(
        &self,
        tokens: &'t [StoredToken],
        node: NodeId,
        now: Milliseconds,
    ) -> Outcome<&'t StoredToken> {
        // Prefer an unexpired token, and then the one with the most approvals.
        let best = tokens
            .iter()
            .filter(|stored| stored.token.is_valid_on(node))
            .max_by_key(|stored| (stored.token.time_left(now) > 0, self.count_approvals(stored)))
            .ok_or(ReturnCode::QUORUM_NOT_MET)?;
        if best.token.time_left(now) == 0 {
            return Err(ReturnCode::TOKEN_TIMED_OUT.into());
        }

        let given = self.count_approvals(best);
        if given < usize::from(self.m_value) {
            return Err(Reason::TooFewApprovals { given, needed: self.m_value }.into());
        }
        Ok(best)
    }
}

impl QuorumPermit {
    /// Adds a requirement for using `key` with `service`, if that needs quorum approval.
    pub(crate) fn require(&mut self, key: &Key, service: Service) {
        let m_value = self.client.m_value(key, service);
        if m_value <= 1 {
            return;
        }

        let is_listed =
            self.needed.iter().any(|needed| needed.service == service && needed.key == key.handle);
        let is_redeemed = self.redeemed.contains(&(service, key.handle));
        if !is_listed && !is_redeemed {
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
        for requirement in std::mem::take(&mut self.needed) {
            let mut tokens = tokens::load(&change.read(), &login.cluster_key)?;
            tokens.retain(|stored| {
                stored.token.requester == login.user && requirement.matches(&stored.token)
            });
            let chosen_token = requirement.choose_token(&tokens, self.node, now)?;

            if requirement.service.is_officers() {
                // Officers get a separate quorum token for each node, but together these authorize
                // a single change. Delete the other nodes' tokens along with the chosen one.
                for stored in &tokens {
                    change.delete_token(stored.row)?;
                }
            } else {
                change.delete_token(chosen_token.row)?;
            }
            self.redeemed.push((requirement.service, requirement.key));
        }
        Ok(())
    }
}

impl Admitted<'_> {
    /// Creates an empty `QuorumPermit`, in which to collect the approvals that this request needs.
    pub(crate) fn permit(&self) -> QuorumPermit {
        let client = self.session.client;
        let node = self.nodes.session_node();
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
