//! Replicates users to a cloned cluster. Both clusters must have the same cluster key, as clones
//! do.

use crate::cluster::{hsm_type, users};
use crate::crypto::seal::SealingKey;
use crate::operations::users::manage_users::ApprovalRule;
use crate::session::Admitted;
use crate::store::{UserRow, known_to};
use crate::types::event::Action;
use crate::types::{
    Answer, HsmType, LoginType, MAX_LOGIN_FAILURES, Outcome, QuorumKey, Reason, Refusal, ReturnCode,
};

impl Admitted<'_> {
    /// Copies a user to another cluster, including the password, lockout state and public key.
    /// Requires an officer. If the destination already has the user with the same role and public
    /// key, only the password and lockout state are updated.
    ///
    /// Fails with 0xce (unknown user) if there is no such user, or 0x9e (user exists) if the
    /// destination has assigned the ID to someone else or has the user under a different ID. Fails
    /// with 0x82 (invalid state) if the user differs between the source HSMs, or has a different
    /// role or key in the destination.
    pub fn replicate_user(
        &mut self,
        login_type: LoginType,
        name: &str,
        destination: &mut Admitted<'_>,
    ) -> Answer<()> {
        destination.prepare_new_user_event(login_type, name);
        destination.answering_everywhere(|destination| {
            let user = self.user_for_copy(login_type, name, destination)?;
            destination.store_replica(login_type, &user)
        })
    }

    /// Stores a copy of `user`, who comes from another cluster. Does nothing if all nodes already
    /// have an up-to-date copy.
    fn store_replica(&mut self, login_type: LoginType, user: &UserRow) -> Outcome<()> {
        // A lockout is replicated, but a smaller number of failed logins isn't.
        let login_failures = if is_locked(user) { user.login_failures } else { 0 };
        let copy = UserRow { node: None, login_failures, ..user.clone() };
        loop {
            // Discard cached query results, which may be stale.
            self.session.state().forget();
            let rows = self.session.state().read().user_rows()?;
            if self.has_copy(&rows, &copy)? {
                self.pending_event.withdraw();
                return Ok(());
            }

            // Updating an existing user is logged as a password change.
            let user_exists = known_to(&rows, None).iter().any(|row| row.id == copy.id);
            if user_exists {
                self.prepare_user_event(Action::ChangePassword, login_type, &copy.name);
            }

            // If the user table changes before it is locked, another process may have just
            // replicated this user. In that case, abandon the attempt and start over.
            if self.store_unless_changed(&copy, &rows)? {
                return Ok(());
            }
        }
    }

    /// Stores `user` on all nodes. Returns false, and stores nothing, if the user table no longer
    /// consists of `expected_rows`.
    fn store_unless_changed(&mut self, user: &UserRow, expected_rows: &[UserRow]) -> Outcome<bool> {
        let all_nodes = None;
        let mut is_outdated = false;
        let outcome = self.change_users(ApprovalRule::Once, all_nodes, |change, cluster_key, _| {
            if change.read().user_rows()? != expected_rows {
                is_outdated = true;
                // The error only aborts the transaction, and never reaches the caller.
                return Err(ReturnCode::IN_PROGRESS.into());
            }

            if user.quorum_key.is_some() {
                let key = users::quorum_key(user, cluster_key)?;
                users::check_key_is_unique(&change.read(), &key, user.id, cluster_key)?;
            }
            Ok(user.clone())
        });

        if is_outdated {
            return Ok(false);
        }
        outcome?;
        Ok(true)
    }

    /// Returns true if all nodes already have the replicated user `copy`, with the same password
    /// and lockout state. Fails if `copy` conflicts with an existing user.
    fn has_copy(&self, rows: &[UserRow], copy: &UserRow) -> Outcome<bool> {
        // A user can't be given a different ID in the destination, because the ID is bound into
        // their password-encrypted record. An ID conflict is therefore an error.
        let conflict = |reason: &str| Refusal::explained(ReturnCode::USER_EXISTS, reason.into());

        let current_users = known_to(rows, None);
        let Some(existing_user) = current_users.iter().find(|row| has_name(row, &copy.name)) else {
            let is_id_taken = rows.iter().any(|row| row.id == copy.id && row.name != copy.name);
            if is_id_taken {
                return Err(conflict(
                    "the destination has given the number of this user to somebody else: create \
                     the user there",
                ));
            }
            return Ok(false);
        };

        let cluster_key = &self.login()?.cluster_key;
        if account_of(existing_user, cluster_key)? != account_of(copy, cluster_key)? {
            return Err(Reason::OtherVersion.into());
        }
        if existing_user.id != copy.id {
            return Err(conflict(
                "the user was created in both clusters, so the password can't be copied: set it \
                 there",
            ));
        }

        let mut versions = rows.iter().filter(|row| row.id == copy.id);
        Ok(versions.all(|row| same_password_and_lockout(row, copy)))
    }

    /// Checks that the two clusters are clones, that is, that they share a cluster key.
    pub(crate) fn check_same_cluster_key(&self, destination: &Admitted<'_>) -> Outcome<()> {
        let is_same = self.login()?.cluster_key == destination.login()?.cluster_key;
        if is_same { Ok(()) } else { Err(Reason::UnrelatedCluster.into()) }
    }

    /// Returns the row of the user to replicate. Fails if the user's account differs between the
    /// responding nodes.
    fn user_for_copy(
        &self,
        login_type: LoginType,
        name: &str,
        destination: &Admitted<'_>,
    ) -> Outcome<UserRow> {
        self.require_officer()?;
        destination.require_officer()?;
        self.check_same_cluster_key(destination)?;
        // A user can't be replicated from hsm2m.medium to the older hsm1.medium.
        if hsm_type::is_hsm1(&destination.session.state().read())?
            && self.session.hsm_type()? == HsmType::Hsm2m
        {
            return Err(Reason::FirstType.into());
        }

        let versions = self.user_on_each_node(name)?;
        let user = versions
            .iter()
            .flatten()
            .find(|row| users::is_named(row, login_type, name))
            .ok_or(ReturnCode::UNKNOWN_USER)?;

        check_same_everywhere(user, &versions, &self.login()?.cluster_key)?;
        Ok(user.clone())
    }

    /// Returns each responding node's row for the user `name`, or `None` where it has none.
    fn user_on_each_node(&self, name: &str) -> Outcome<Vec<Option<UserRow>>> {
        let rows = self.session.state().read().user_rows()?;

        let mut versions = Vec::new();
        for status in self.nodes.everywhere(ReturnCode::SUCCESS) {
            if status.code.is_success() {
                let users = known_to(&rows, Some(status.node));
                versions.push(users.into_iter().find(|row| has_name(row, name)));
            }
        }
        Ok(versions)
    }
}

/// Checks that each node's version of `user` exists, with the same account, password and lockout.
fn check_same_everywhere(
    user: &UserRow,
    versions: &[Option<UserRow>],
    cluster_key: &SealingKey,
) -> Outcome<()> {
    let account = account_of(user, cluster_key)?;
    for version in versions {
        let version = version.as_ref().ok_or(Reason::NotEverywhere)?;
        if account_of(version, cluster_key)? != account || !same_password_and_lockout(version, user)
        {
            return Err(Reason::NotEverywhere.into());
        }
    }
    Ok(())
}

pub(crate) fn has_name(row: &UserRow, name: &str) -> bool {
    row.name.eq_ignore_ascii_case(name)
}

fn is_locked(user: &UserRow) -> bool {
    user.login_failures >= MAX_LOGIN_FAILURES
}

/// The properties of a user that must be the same in both clusters.
#[derive(PartialEq)]
struct Account {
    user_type: u8,
    quorum_key: Option<QuorumKey>,
    has_second_factor: bool,
}

fn account_of(user: &UserRow, cluster_key: &SealingKey) -> Outcome<Account> {
    let quorum_key =
        if user.quorum_key.is_some() { Some(users::quorum_key(user, cluster_key)?) } else { None };
    Ok(Account { user_type: user.user_type, quorum_key, has_second_factor: user.second_factor })
}

fn same_password_and_lockout(user: &UserRow, other: &UserRow) -> bool {
    // Salts are unique, so equal salts mean equal passwords.
    user.salt == other.salt && is_locked(user) == is_locked(other)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::cluster::Cluster;
    use crate::cluster::audit_log::Reader;
    use crate::cluster::fault::Operation;
    use crate::session::Session;
    use crate::store::Store;
    use crate::test_support::{cluster, copy_of, logged_in};
    use crate::types::{Status, UserType};

    /// Creates a cluster and a clone of it.
    fn clusters() -> [Arc<Cluster>; 2] {
        let original = cluster();
        let copy = copy_of(&original, Store::in_memory().unwrap());
        [original, copy]
    }

    fn officer(cluster: &Arc<Cluster>) -> Session {
        logged_in(cluster, "admin")
    }

    fn replicate(clusters: &[Arc<Cluster>; 2], name: &str) -> Result<(), Status> {
        let [mut here, mut there] = clusters.each_ref().map(officer);
        let mut destination = there.begin(Operation::Create);
        let mut source = here.begin(Operation::Create);
        source.replicate_user(LoginType::CryptoUser, name, &mut destination).into_result()
    }

    fn log_in(cluster: &Arc<Cluster>, password: &str) -> ReturnCode {
        let mut session = cluster.session().unwrap();
        let mut request = session.begin(Operation::Login);
        request.log_in(LoginType::CryptoUser, "alice", password).status.code
    }

    fn change_password(cluster: &Arc<Cluster>, node: u8, password: &str) {
        let mut officer = officer(cluster);
        let new = officer.new_credentials(password, None).into_result().unwrap();
        let mut officer = officer.companion(node).unwrap();
        let mut request = officer.begin(Operation::Set);
        request.change_password(LoginType::CryptoUser, "alice", &new).into_result().unwrap();
    }

    #[test]
    fn replication_copies_password_and_lockout_state() {
        let clusters = clusters();
        let [here, there] = &clusters;
        change_password(here, 0, "new_password");
        // Replication is rejected, because the password now differs between the source's nodes.
        let refused = replicate(&clusters, "alice").unwrap_err();
        assert_eq!(refused.reason(), Some(Reason::NotEverywhere));
        assert_eq!(log_in(there, "example_pwd"), ReturnCode::SUCCESS);

        let mut officer = officer(here);
        let new = officer.new_credentials("new_password", None).into_result().unwrap();
        for node in 0..3 {
            let mut officer = officer.companion(node).unwrap();
            let mut request = officer.begin(Operation::Set);
            request.change_password(LoginType::CryptoUser, "alice", &new).into_result().unwrap();
        }
        // Give one destination node a different password, to check that replication overwrites it.
        change_password(there, 1, "other_password");
        for _ in 0..2 {
            replicate(&clusters, "alice").unwrap();
            assert_eq!(log_in(there, "example_pwd"), ReturnCode::LOGIN_FAILURE);
            assert_eq!(log_in(there, "new_password"), ReturnCode::SUCCESS);
        }
        let rows = there.session().unwrap().state().read().user_rows().unwrap();
        assert!(rows.iter().all(|row| row.node.is_none()));

        for _ in 0..MAX_LOGIN_FAILURES {
            log_in(here, "wrong_password");
        }
        for _ in 0..2 {
            replicate(&clusters, "alice").unwrap();
            assert_eq!(log_in(there, "new_password"), ReturnCode::USER_LOCKED);
        }
        let mut request = officer.begin(Operation::Set);
        request.unlock_user("alice").into_result().unwrap();
        replicate(&clusters, "alice").unwrap();
        assert_eq!(log_in(there, "new_password"), ReturnCode::SUCCESS);
    }

    #[test]
    fn user_cannot_be_replicated_to_a_cluster_where_they_have_another_id() {
        let clusters = clusters();
        let create = |cluster, name: &str| {
            let mut officer = officer(cluster);
            let new = officer.new_credentials("carol_pwd", None).into_result().unwrap();
            for node in 0..3 {
                let mut officer = officer.companion(node).unwrap();
                let mut request = officer.begin(Operation::Create);
                request.create_user(UserType::CryptoUser, name, &new).into_result().unwrap();
            }
        };
        create(&clusters[0], "carol");
        create(&clusters[1], "dave");
        create(&clusters[1], "carol");
        let refused = replicate(&clusters, "carol").unwrap_err();
        assert_eq!(refused.code, ReturnCode::USER_EXISTS);
    }

    #[test]
    fn replicating_user_with_different_quorum_key_is_rejected() {
        let clusters = clusters();
        let register = |cluster: usize, key: u8| {
            let mut session = clusters[cluster].session().unwrap();
            let key = QuorumKey::from_checked(vec![key]);
            let mut request = session.begin(Operation::Set);
            request.register_quorum_key("alice", "example_pwd", &key).into_result().unwrap();
        };
        register(0, 1);
        register(1, 2);
        let refused = replicate(&clusters, "alice").unwrap_err();
        assert_eq!(refused.reason(), Some(Reason::OtherVersion));
        register(1, 1);
        replicate(&clusters, "alice").unwrap();
    }

    #[test]
    fn replicating_unchanged_user_logs_no_audit_event() {
        let clusters = clusters();
        clusters[1].keep_audit_log().unwrap();
        let [mut here, mut there] = clusters.each_ref().map(officer);
        let mut log = Reader::default();
        assert_ne!(log.read(there.state()).unwrap(), []);
        let mut destination = there.begin(Operation::Create);
        let mut source = here.begin(Operation::Create);
        let copied = source.replicate_user(LoginType::CryptoUser, "alice", &mut destination);
        copied.into_result().unwrap();
        assert_eq!(log.read(there.state()).unwrap(), []);
    }
}
