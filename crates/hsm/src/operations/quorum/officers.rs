//! The officers' quorum: how many officers must approve a change, and their registered public keys.

use base64ct::{Base64, Encoding};
use sha2::{Digest, Sha256};

use crate::cluster::users;
use crate::crypto::seal::{self, SealingKey};
use crate::session::Admitted;
use crate::session::logged_in::UserChange;
use crate::store::{Change, UserRow, View};
use crate::types::event::Action;
use crate::types::token::WHOLE_CLUSTER;
use crate::types::{
    Answer, Handle, LoginType, Outcome, QuorumKey, ReturnCode, Service, UserId, UserType,
};

/// A kind of change that officers must approve, such as user management.
///
/// This pair is stored in the `service` and `key` fields of a quorum token. These changes involve
/// no key, so the `Handle` is just a fixed value that helps to tell them apart.
pub(crate) type QuorumSubject = (Service, Handle);

/// The quorum subject for changing users and their registered public keys.
pub(crate) const USERS: QuorumSubject = (Service::ManageUsers, Handle(0));

/// The quorum subject for changing how many officers must approve each kind of change.
const QUORUM: QuorumSubject = (Service::ManageQuorum, Handle(0));

/// The quorum subject for changing the mutual TLS configuration. It shares its `Service` with
/// `QUORUM`, so the `Handle` is what distinguishes the two.
pub(crate) const MUTUAL_TLS: QuorumSubject = (Service::ManageQuorum, WHOLE_CLUSTER);

/// The kinds of change that officers approve, in the order in which their quorum sizes are stored.
/// A record written by an older kmu version lacks the last one.
const SUBJECTS: [QuorumSubject; 3] = [USERS, QUORUM, MUTUAL_TLS];

/// The name of the encrypted database record that holds the quorum sizes (the M in "M of N"). The
/// name is also the record's encryption context.
pub(crate) const M_VALUES_RECORD: &str = "m values";

/// The name of the database setting that holds an unencrypted copy of the quorum sizes, so that
/// clients can read them without logging in.
const PUBLISHED_M_VALUES_SETTING: &str = "m_values";

/// The users who can approve an operation, and how many of them must do so.
pub(crate) struct Quorum {
    /// The number of approvals required: the M in "M of N".
    pub m_value: u8,
    pub users: Vec<UserId>,
    /// The user type that approvers must have.
    pub approver: UserType,
}

impl Admitted<'_> {
    /// Sets how many officers must approve operations in `service`. Lowering the value needs at
    /// least as many approvals as the old value.
    ///
    /// `m_value` must be from 2 to 20, or from 1 to 8 with Client SDK 5, and `service` must be user
    /// or quorum management. Otherwise, this fails with 0x84 (invalid parameters).
    ///
    /// Fails with 0xbf (too few officers) if fewer than `m_value` officers have a registered key. A
    /// value of 1 needs no registered keys.
    pub fn set_m_value(&mut self, service: Service, m_value: u8) -> Answer<()> {
        self.prepare_current_user_event(Action::SetQuorum);
        let outcome = self.change_m_value((service, Handle(0)), m_value);
        self.answer_everywhere(outcome)
    }

    /// Sets how many officers must approve changes to mutual TLS. The value may exceed the number
    /// of officers who have registered a key so far.
    ///
    /// Fails with 0x82 (invalid state) on hsm1.medium. The other errors are those of
    /// [`Admitted::set_m_value`].
    pub fn set_cluster_m_value(&mut self, m_value: u8) -> Answer<()> {
        let outcome = self.check_hsm2m();
        let outcome = outcome.and_then(|()| self.change_m_value(MUTUAL_TLS, m_value));
        self.answer_everywhere(outcome)
    }

    /// Returns how many officers must approve changes to users, quorums and mutual TLS, in that
    /// order.
    ///
    /// Without a login, this reads an unencrypted copy of the values. Older kmu versions don't
    /// update that copy, so after one of them changes a value, a login is required.
    #[must_use]
    pub fn list_m_values(&self) -> Answer<[u8; 3]> {
        let view = self.session.state().read();
        let list = || match self.session.login() {
            Ok(login) => Ok(m_values(&view, &login.cluster_key)?.map(|(_, value)| value)),
            Err(_) => published_m_values(&view),
        };
        self.answer_everywhere(self.check().and_then(|()| list()))
    }

    /// Returns how many officers must approve operations in `service`.
    #[must_use]
    pub fn get_m_value(&self, service: Service) -> Answer<u8> {
        let outcome = self.officer().and_then(|officer| {
            let view = self.session.state().read();
            officers_quorum(&view, officer.cluster_key, (service, Handle(0)))
        });
        self.answer_everywhere(outcome.map(|quorum| quorum.m_value))
    }

    /// Registers the public key that verifies a user's quorum approvals, replacing any earlier one.
    /// Requires an officer. Registering a key for someone else is subject to the user management
    /// quorum.
    ///
    /// Fails with 0xce (unknown user) if the node has no user with this type and name, or 0x84
    /// (invalid parameters) if another user has registered the key.
    pub fn register_key_of(
        &mut self,
        login_type: LoginType,
        name: &str,
        key: &QuorumKey,
    ) -> Answer<()> {
        self.answering_everywhere(|hsm| {
            let officer = hsm.officer()?.id;
            let (node, now) = (hsm.nodes.session_node(), hsm.nodes.now());
            let mut permit = hsm.permit();
            let UserChange { change, login, random } = hsm.session.change_as_user(node)?;
            let cluster_key = &login.cluster_key;
            let Quorum { m_value, users: officers, .. } =
                officers_quorum(&change.read(), cluster_key, USERS)?;
            users::check_before_update(&change, cluster_key)?;
            let mut known = change.read().users_on(node)?.into_iter();
            let user = known.find(|row| users::is_named(row, login_type, name));
            let user = user.ok_or(ReturnCode::UNKNOWN_USER)?;
            // There is nothing to do if the user already has this key. That happens when the client
            // repeats the request on another node.
            if user.quorum_key.is_some()
                && users::quorum_key(&user, cluster_key)?.der() == key.der()
            {
                return Ok(());
            }
            users::register_key(&change, key, user.id, &user.name, cluster_key, random)?;
            // Registering a key for another user needs quorum approval, because the officer could
            // then use that key to approve as that user.
            if user.id != officer {
                permit.require_officers(USERS, m_value, officers);
                permit.redeem(&change, login, now)?;
            }
            Ok(change.commit()?)
        })
    }

    fn change_m_value(&mut self, subject: QuorumSubject, m_value: u8) -> Outcome<()> {
        self.officer()?;
        let allowed = self.session.client().officers_m_values();
        if !allowed.contains(&m_value) || !SUBJECTS.contains(&subject) {
            return Err(ReturnCode::INVALID_PARAMETERS.into());
        }
        let mut permit = self.permit();
        let (node, now) = (self.nodes.session_node(), self.nodes.now());
        let UserChange { change, login, random } = self.session.change_as_user(node)?;
        let mut values = m_values(&change.read(), &login.cluster_key)?;
        // The client sets the quorum size on each node in turn. If it already equals `m_value`,
        // succeed without requiring approval again.
        let Some(value) = values.iter_mut().find(|(it, _)| *it == subject) else {
            return Err(ReturnCode::INVALID_PARAMETERS.into());
        };
        if value.1 == m_value {
            return Ok(());
        }
        value.1 = m_value;
        let quorum_of = |subject| officers_quorum(&change.read(), &login.cluster_key, subject);
        let (mut guard, mut quorum, old) = (QUORUM, quorum_of(QUORUM)?, quorum_of(subject)?);
        if m_value < old.m_value && quorum.m_value < old.m_value {
            (guard, quorum) = (subject, old);
        }
        permit.require_officers(guard, quorum.m_value, quorum.users);
        permit.redeem(&change, login, now)?;
        let record = values.map(|(_, value)| value);
        let context = M_VALUES_RECORD.as_bytes();
        let sealed = seal::seal(&login.cluster_key, &record, context, random)?;
        change.set_blob(M_VALUES_RECORD, &sealed)?;
        change
            .set_setting(PUBLISHED_M_VALUES_SETTING, &format_published_m_values(&sealed, record))?;
        Self::check_quorums(&change, &login.cluster_key)?;
        self.pending_event.write(&change, now, &self.nodes.everywhere(ReturnCode::SUCCESS))?;
        Ok(change.commit()?)
    }

    /// Checks that enough officers remain to approve changes to users and quorums. Otherwise, it
    /// could become impossible to manage the users. The mutual TLS quorum isn't checked, because a
    /// shortage there can be fixed by adding officers.
    pub(crate) fn check_quorums(change: &Change<'_>, cluster_key: &SealingKey) -> Outcome<()> {
        let values = m_values(&change.read(), cluster_key)?;
        let highest =
            values.iter().filter(|(subject, _)| *subject != MUTUAL_TLS).map(|(_, value)| *value);
        let highest = highest.max().filter(|highest| *highest > 1).map_or(0, usize::from);
        if officers_with_keys(&change.read())?.len() < highest {
            return Err(ReturnCode::TOO_FEW_OFFICERS.into());
        }
        Ok(())
    }
}

/// Returns which officers can approve a kind of change, such as `USERS`, and how many must do so.
/// Before a write, call this under the database lock, because another officer may be changing the
/// quorum.
pub(crate) fn officers_quorum(
    view: &View<'_>,
    cluster_key: &SealingKey,
    subject: QuorumSubject,
) -> Outcome<Quorum> {
    let values = m_values(view, cluster_key)?;
    let value = values.iter().find(|(it, _)| *it == subject);
    let (_, m_value) = value.ok_or(ReturnCode::INVALID_PARAMETERS)?;
    let users = officers_with_keys(view)?.iter().map(|row| row.id).collect();
    Ok(Quorum { m_value: *m_value, users, approver: UserType::CryptoOfficer })
}

fn officers_with_keys(view: &View<'_>) -> Outcome<Vec<UserRow>> {
    let mut rows = view.users()?;
    rows.retain(|row| {
        let login_type = users::user_type(row).map(LoginType::of);
        login_type == Some(LoginType::CryptoOfficer) && row.quorum_key.is_some()
    });
    Ok(rows)
}

/// The number of officers who must approve each kind of change. By default it is 1: only the
/// officer who makes the change.
pub(crate) fn m_values(
    view: &View<'_>,
    cluster_key: &SealingKey,
) -> Outcome<[(QuorumSubject, u8); 3]> {
    let mut values = SUBJECTS.map(|subject| (subject, 1));
    if let Some(sealed) = view.blob(M_VALUES_RECORD)? {
        let record = seal::unseal(cluster_key, &sealed, M_VALUES_RECORD.as_bytes())?;
        for ((_, value), stored) in values.iter_mut().zip(record.iter()) {
            *value = *stored;
        }
    }
    Ok(values)
}

/// Formats the unencrypted copy of the quorum sizes as `HASH M1 M2 M3`.
///
/// `HASH` is the hash of `sealed`, the encrypted record of the same sizes. Older kmu versions
/// update only that record, so a mismatch shows that the copy is stale.
fn format_published_m_values(sealed: &[u8], values: [u8; 3]) -> String {
    let record = Base64::encode_string(&Sha256::digest(sealed));
    values.iter().fold(record, |text, value| format!("{text} {value}"))
}

pub(crate) fn published_m_values(view: &View<'_>) -> Outcome<[u8; 3]> {
    let Some(sealed) = view.blob(M_VALUES_RECORD)? else { return Ok([1; 3]) };
    let text = view.setting(PUBLISHED_M_VALUES_SETTING)?.unwrap_or_default();
    let read = |number: &str| number.parse().ok();
    let values: Vec<u8> = text.split(' ').skip(1).filter_map(read).collect();
    let values = <[u8; 3]>::try_from(values).ok();
    let values = values.filter(|values| format_published_m_values(&sealed, *values) == text);
    values.ok_or_else(|| ReturnCode::NOT_LOGGED_IN.into())
}
