//! User management: creates, deletes, unlocks and copies users, and changes passwords.

use crate::cluster::users::{self, HashedPassword};
use crate::cluster::{hsm_type, set_up};
use crate::crypto::random::Random;
use crate::crypto::seal::SealingKey;
use crate::operations::certificates::stored as certificates;
use crate::operations::quorum::officers::{Quorum, USERS, officers_quorum};
use crate::session::keys::Persistence;
use crate::session::logged_in::UserChange;
use crate::session::{Admitted, Session, keys, tokens};
use crate::store::{Change, KeyFilter, KeySearch, UserRow, View, known_to, unless_damaged};
use crate::types::event::Action;
use crate::types::user::{MAX_NAME_LENGTH, PASSWORD_LENGTH};
use crate::types::{
    Answer, HsmType, LoginType, NodeId, NodeStatus, OpenKey, Outcome, QuorumKey, Refusal,
    ReturnCode, UserId, UserType,
};

/// The rule for whether a change to a user account needs quorum approval from officers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ApprovalRule {
    /// No approval is needed. This is for users who change their own account.
    Never,
    /// Approval is needed on the first node, but not when the change is repeated on the others.
    Once,
    /// Approval is needed every time, even if another node already has the change.
    Always,
}

/// A new password for a user, and optionally a second factor.
pub struct Credentials {
    password: HashedPassword,
    /// The public key for two-factor authentication. If set, each login also needs a signature.
    second_factor: Option<QuorumKey>,
    /// Whether to keep the user's existing second factor if no new one is given.
    keeps_factor: bool,
    /// Whether a password change also removes the user's registered quorum key. If the user has a
    /// second factor, which is the same key, setting both this and `keeps_factor` is an error.
    drops_quorum_key: bool,
}

impl Credentials {
    /// Makes a password change keep the user's existing second factor, instead of removing it.
    #[must_use]
    pub fn with_old_factor(self) -> Self {
        Self { keeps_factor: true, ..self }
    }

    /// Removes the user's registered quorum key.
    #[must_use]
    pub fn without_quorum_key(self) -> Self {
        Self { drops_quorum_key: true, ..self }
    }
}

impl Session {
    /// Hashes a new password once, so that it can be set on several nodes.
    ///
    /// Fails with 0x83 (invalid password) if the password is too short or too long.
    pub fn new_credentials(
        &mut self,
        password: &str,
        second_factor: Option<QuorumKey>,
    ) -> Answer<Credentials> {
        Answer::of(|| {
            let allowed_lengths = self.client().shortest_password()..=*PASSWORD_LENGTH.end();
            if !allowed_lengths.contains(&password.len()) {
                return Err(ReturnCode::INVALID_PASSWORD.into());
            }

            let cost = set_up::cost(password, self.state().is_on_disk());
            let password =
                HashedPassword::hash(password, cost, self.random()).map_err(users::unhashable)?;
            Ok(Credentials {
                password,
                second_factor,
                keeps_factor: false,
                drops_quorum_key: false,
            })
        })
    }
}

impl Admitted<'_> {
    /// Creates a user on the session's node. The name is stored in lowercase. If another node
    /// already has a user with this name and type, that user's ID and name are reused.
    ///
    /// Fails with 0x9e (user exists) if the node already has a user with this name, 0xdb (invalid
    /// user type) for a type that can't be created, or 0x84 (invalid parameters) if the name is
    /// empty, too long, or has characters other than letters, digits and `_`.
    pub fn create_user(
        &mut self,
        user_type: UserType,
        name: &str,
        credentials: &Credentials,
    ) -> Answer<()> {
        self.prepare_new_user_event(LoginType::of(user_type), name);
        self.answering_everywhere(|hsm| {
            hsm.require_officer()?;
            if !matches!(user_type, UserType::CryptoUser | UserType::CryptoOfficer) {
                return Err(ReturnCode::INVALID_USER_TYPE.into());
            }
            if !is_valid_name(name) {
                return Err(ReturnCode::INVALID_PARAMETERS.into());
            }

            let node = hsm.nodes.session_node();
            hsm.change_users(ApprovalRule::Once, Some(node), |change, cluster_key, random| {
                check_new_user(&change.read(), node, name)?;

                let (id, name) = assign_id_and_name(change, user_type, name)?;
                let row = credentials.password.row(id, &name, user_type, cluster_key, random)?;
                credentials.with_second_factor(row, change, cluster_key, random)
            })
        })
    }

    /// Changes a user's password on the session's node, and unlocks the account. Officers can
    /// change any password, and other users only their own. For a new cluster's precrypto officer
    /// (PRECO), the change applies to all nodes and promotes the user to crypto officer.
    ///
    /// Fails with 0xce (unknown user) if the node has no user with this type and name.
    pub fn change_password(
        &mut self,
        login_type: LoginType,
        name: &str,
        credentials: &Credentials,
    ) -> Answer<()> {
        self.prepare_user_event(Action::ChangePassword, login_type, name);
        self.answering_everywhere(|hsm| {
            hsm.check()?;
            let node = hsm.nodes.session_node();
            let login = hsm.login()?;
            let applies_to_all_nodes = login.user_type() == UserType::PrecryptoOfficer;
            let rows = hsm.session.state().read().users_on(node)?;

            // There is nothing to do if this node already has the new password. That happens for
            // the precrypto officer, whose request to the first node updates all nodes.
            let has_new_password = rows.iter().any(|row| {
                row.name.eq_ignore_ascii_case(name) && credentials.password.matches_row(row)
            });
            if has_new_password {
                return Ok(());
            }

            let UserRow { id, user_type: old_type, .. } =
                find_user_by_name(&rows, login_type, name)?;
            let is_own_account = id == login.user;
            if !is_own_account {
                hsm.require_officer()?;
            }

            let user_type = type_after_password_change(old_type)?;

            let approval = if is_own_account { ApprovalRule::Never } else { ApprovalRule::Once };
            let target_node = if applies_to_all_nodes { None } else { Some(node) };
            hsm.change_users(approval, target_node, |change, cluster_key, random| {
                let user = reread_user(change, node, id)?;
                let row = credentials
                    .password
                    .row(user.id, &user.name, user_type, cluster_key, random)?;
                let row = credentials.carry_over_key(user, row)?;
                credentials.with_second_factor(row, change, cluster_key, random)
            })?;

            if is_own_account {
                // The change may have promoted the logged-in user.
                hsm.session.login()?.set_user_type(user_type);
            }
            Ok(())
        })
    }

    /// Deletes a user from the session's node.
    ///
    /// Fails with 0xce (unknown user) if the node has no user with this type and name, 0x9c (user
    /// owns keys) if the user still owns keys, 0xb5 (M value too large) if a shared key could no
    /// longer reach its quorum, or 0x82 (invalid state) if officers try to delete themselves.
    pub fn delete_user(&mut self, login_type: LoginType, name: &str) -> Answer<()> {
        self.prepare_user_event(Action::DeleteUser, login_type, name);
        self.answering_everywhere(|hsm| {
            let officer = hsm.require_officer()?.id;
            let node = hsm.nodes.session_node();
            let rows = hsm.session.state().read().users_on(node)?;
            let id = find_user_by_name(&rows, login_type, name)?.id;
            if id == officer {
                let reason = "users can't delete their own accounts";
                return Err(Refusal::explained(ReturnCode::INVALID_STATE, reason.into()));
            }

            let nodes = hsm.nodes.settings().nodes.iter().map(|node| node.id);
            let other_nodes: Vec<_> = nodes.filter(|other| *other != node).collect();
            hsm.change_users(ApprovalRule::Once, Some(node), |change, cluster_key, _| {
                let user = reread_user(change, node, id)?;
                check_keys_stay_usable(&change.read(), id, cluster_key)?;
                // Keep the user's private objects until the last node deletes the user.
                if !exists_on_any(&change.read(), &other_nodes, id)? {
                    certificates::delete_private_objects(change, id)?;
                }
                Ok(users::deleted(&user))
            })
        })
    }

    /// Unlocks a user by resetting their failed login count.
    ///
    /// Fails with 0xce (unknown user) if the node has no such user.
    pub fn unlock_user(&mut self, name: &str) -> Answer<()> {
        self.answering_everywhere(|hsm| {
            hsm.require_officer()?;
            let node = hsm.nodes.session_node();
            let rows = hsm.session.state().read().users_on(node)?;
            let user = rows.iter().find(|row| row.name.eq_ignore_ascii_case(name));
            let user = user.ok_or(ReturnCode::UNKNOWN_USER)?;

            let UserChange { change, .. } = hsm.session.change_as_user(node)?;
            change.set_login_failures(user.id, 0)?;
            Ok(change.commit()?)
        })
    }

    /// Copies a user from the session's node to `target`.
    ///
    /// Fails with 0xce (unknown user) if the session's node has no such user, or 0x9e (user exists)
    /// if `target` already has a user with this ID or name.
    pub fn copy_user(&mut self, user: UserId, target: NodeId) -> Answer<()> {
        self.answering_everywhere(|hsm| {
            hsm.require_officer()?;
            let source = hsm.nodes.session_node();
            // This lookup is only for the audit log. The transaction reports a missing user.
            let rows = hsm.session.state().read().users_on(source)?;
            if let Some(row) = rows.iter().find(|row| row.id == user)
                && let Some(user_type) = users::user_type(row)
            {
                hsm.prepare_new_user_event(LoginType::of(user_type), &row.name);
            }

            hsm.change_users(ApprovalRule::Always, Some(target), |change, _, _| {
                let original = reread_user(change, source, user)?;
                for row in change.read().users_on(target)? {
                    if row.id == user || row.name.eq_ignore_ascii_case(&original.name) {
                        return Err(ReturnCode::USER_EXISTS.into());
                    }
                }
                Ok(UserRow { node: None, ..original })
            })
        })
    }

    /// Prepares the audit log entry for a request that creates a user.
    pub(crate) fn prepare_new_user_event(&self, login_type: LoginType, name: &str) {
        let action = match login_type {
            LoginType::CryptoUser => Action::CreateUser,
            _ => Action::CreateOfficer,
        };
        self.prepare_user_event(action, login_type, name);
    }

    /// Writes a new version of a user on `target_node`, or on all nodes if that is `None`. Fails
    /// without changing anything if required approvals are missing.
    pub(crate) fn change_users(
        &mut self,
        approval: ApprovalRule,
        target_node: Option<NodeId>,
        build_row: impl FnOnce(&Change<'_>, &SealingKey, &mut Random) -> Outcome<UserRow>,
    ) -> Outcome<()> {
        self.nodes.check_writable()?;
        let mut permit = self.permit();
        let session_node = self.nodes.session_node();
        let now = self.nodes.now();
        let all_nodes = self.nodes.settings().nodes.iter().map(|node| node.id);
        let statuses = match target_node {
            Some(node) => vec![NodeStatus { node, code: ReturnCode::SUCCESS }],
            None => self.nodes.everywhere(ReturnCode::SUCCESS),
        };

        let UserChange { change, login, random } = self.session.change_as_user(session_node)?;
        let cluster_key = &login.cluster_key;
        if approval != ApprovalRule::Never {
            let Quorum { m_value, users, .. } =
                officers_quorum(&change.read(), cluster_key, USERS)?;
            permit.require_officers(USERS, m_value, users);
        }

        users::check_before_update(&change, cluster_key)?;
        let row = build_row(&change, cluster_key, random)?;

        // If `row` is already the latest version, the change was approved on another node.
        if approval == ApprovalRule::Always || !users::is_latest(&change.read(), &row)? {
            permit.redeem(&change, login, now)?;
        }

        match target_node {
            Some(node) => users::put_on(&change, node, all_nodes, &row)?,
            None => put_on_all(&change, all_nodes, &row)?,
        }

        Self::check_quorums(&change, cluster_key)?;
        users::update_mac(&change, cluster_key)?;
        self.pending_event.write(&change, now, &statuses)?;
        Ok(change.commit()?)
    }
}

/// Returns a new user's ID and stored name. If another node already has the user, both are reused.
fn assign_id_and_name(
    change: &Change<'_>,
    user_type: UserType,
    name: &str,
) -> Outcome<(UserId, String)> {
    for user in change.read().users()? {
        if user.name.eq_ignore_ascii_case(name) && users::user_type(&user) == Some(user_type) {
            return Ok((user.id, user.name));
        }
    }
    Ok((next_id(change)?, name.to_ascii_lowercase()))
}

impl Credentials {
    /// Copies a user's public key from the `old` row to the `new` one, unless these credentials
    /// remove it. A user's second factor and quorum key are the same public key, so removing the
    /// second factor removes both.
    fn carry_over_key(&self, old: UserRow, new: UserRow) -> Outcome<UserRow> {
        let has_factor = old.second_factor && self.keeps_factor;
        if has_factor && self.drops_quorum_key {
            let reason = "one key is the second factor and approves operations: deregister both";
            return Err(Refusal::explained(ReturnCode::INVALID_STATE, reason.into()));
        }

        let drops_factor = old.second_factor && !self.keeps_factor;
        let quorum_key = if drops_factor || self.drops_quorum_key { None } else { old.quorum_key };
        Ok(UserRow { second_factor: has_factor, quorum_key, ..new })
    }

    /// Returns `row` with these credentials' second factor added, if they include one.
    fn with_second_factor(
        &self,
        row: UserRow,
        change: &Change<'_>,
        cluster_key: &SealingKey,
        random: &mut Random,
    ) -> Outcome<UserRow> {
        let Some(key) = &self.second_factor else { return Ok(row) };
        users::check_key_is_unique(&change.read(), key, row.id, cluster_key)?;
        let sealed = users::seal_quorum_key(key, row.id, &row.name, cluster_key, random)?;
        Ok(UserRow { quorum_key: Some(sealed), second_factor: true, ..row })
    }
}

fn is_valid_name(name: &str) -> bool {
    (1..=MAX_NAME_LENGTH).contains(&name.len())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

/// Checks that `name` is free on `node`, and that the node has room for another user.
fn check_new_user(view: &View<'_>, node: NodeId, name: &str) -> Outcome<()> {
    let users = view.users_on(node)?;
    if users.iter().any(|user| user.name.eq_ignore_ascii_case(name)) {
        return Err(ReturnCode::USER_EXISTS.into());
    }

    let hsm_type = if hsm_type::is_hsm1(view)? { HsmType::Hsm1 } else { HsmType::Hsm2m };
    if users.len() >= hsm_type.room_for_users() {
        return Err(ReturnCode::TOO_MANY_USERS.into());
    }
    Ok(())
}

/// A new password promotes the precrypto officer. All other users keep their type.
fn type_after_password_change(type_number: u8) -> Outcome<UserType> {
    match UserType::from_number(type_number) {
        Some(UserType::PrecryptoOfficer) => Ok(UserType::CryptoOfficer),
        Some(user_type) => Ok(user_type),
        None => Err(ReturnCode::RECORD_DAMAGED.into()),
    }
}

/// Whether any of the `nodes` has `user`.
fn exists_on_any(view: &View<'_>, nodes: &[NodeId], user: UserId) -> Outcome<bool> {
    let rows = view.user_rows()?;
    Ok(nodes.iter().flat_map(|node| known_to(&rows, Some(*node))).any(|row| row.id == user))
}

fn find_user_by_name(rows: &[UserRow], login_type: LoginType, name: &str) -> Outcome<UserRow> {
    let user = rows.iter().find(|row| users::is_named(row, login_type, name));
    Ok(user.ok_or(ReturnCode::UNKNOWN_USER)?.clone())
}

/// Rereads a user's row within the transaction `change`. Another process may have changed or
/// deleted the row before the transaction began.
fn reread_user(change: &Change<'_>, node: NodeId, user: UserId) -> Outcome<UserRow> {
    let row = change.read().users_on(node)?.into_iter().find(|row| row.id == user);
    row.ok_or_else(|| ReturnCode::UNKNOWN_USER.into())
}

/// Checks that deleting a user won't make any key unusable. The user must own no keys, and each key
/// that is shared with them must still be able to reach its quorum without them.
fn check_keys_stay_usable(view: &View<'_>, user: UserId, cluster_key: &SealingKey) -> Outcome<()> {
    check_quorums_without(view, user, cluster_key)?;

    let owned_count =
        view.count_matches(&KeySearch { owner: Some(user), ..KeySearch::default() })?;

    if owned_count > 0 { Err(ReturnCode::USER_OWNS_KEYS.into()) } else { Ok(()) }
}

/// Checks that each key that is shared with `user` can reach its quorum without them.
fn check_quorums_without(view: &View<'_>, user: UserId, cluster_key: &SealingKey) -> Outcome<()> {
    let mut remaining_users = view.users()?;
    remaining_users.retain(|row| row.id != user);

    let shared_with_user = KeyFilter { shared_with: vec![user], ..KeyFilter::default() };
    for handle in view.find_keys(&shared_with_user)? {
        // Skip damaged keys. They are already unusable, so they shouldn't prevent deleting the
        // user.
        let Some(row) = unless_damaged(view.key(handle))?.flatten() else { continue };
        let Ok(OpenKey { key, .. }) = keys::open_row(&row, Persistence::Token, cluster_key) else {
            continue;
        };

        let approvers_left = tokens::count_approvers(&key, &remaining_users);
        let m_value = key.highest_m_value();
        if m_value > 1 && approvers_left < usize::from(m_value) {
            let reason = format!(
                "key {handle} needs {m_value} approvals and would have {approvers_left} users: \
                 share it with somebody else first"
            );
            return Err(Refusal::explained(ReturnCode::M_VALUE_TOO_LARGE, reason));
        }
    }
    Ok(())
}

/// Replaces every node's own version of a user with one shared `row`.
fn put_on_all(
    change: &Change<'_>,
    nodes: impl Iterator<Item = NodeId>,
    row: &UserRow,
) -> Outcome<()> {
    for node in nodes {
        change.delete_user_row(row.id, Some(node))?;
    }
    Ok(change.put_user(row)?)
}

/// The ID for a new user. IDs of deleted users aren't reused, because keys may refer to them.
fn next_id(change: &Change<'_>) -> Outcome<UserId> {
    let last = change.read().user_rows()?.iter().map(|row| row.id).max().unwrap_or(0);
    last.checked_add(1).ok_or_else(|| ReturnCode::TOO_MANY_USERS.into())
}

#[cfg(test)]
mod tests;
