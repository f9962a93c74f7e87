//! The officers' quorum: how many officers must approve a change, and their registered public keys.

use base64ct::{Base64, Encoding};
use sha2::{Digest, Sha256};

use crate::cluster::users;
use crate::crypto::random::Random;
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
        self.answering_everywhere(|hsm| {
            hsm.check_hsm2m()?;
            hsm.change_m_value(MUTUAL_TLS, m_value)
        })
    }

    /// Returns how many officers must approve changes to users, quorums and mutual TLS, in that
    /// order.
    ///
    /// Without a login, this reads an unencrypted copy of the values. Older kmu versions don't
    /// update that copy, so after one of them changes a value, a login is required.
    #[must_use]
    pub fn list_m_values(&self) -> Answer<[u8; 3]> {
        self.answer_everywhere(self.read_m_values())
    }

    fn read_m_values(&self) -> Outcome<[u8; 3]> {
        self.check()?;
        let view = self.session.state().read();
        match self.session.login() {
            Ok(login) => m_values(&view, &login.cluster_key),
            Err(_) => published_m_values(&view),
        }
    }

    /// Returns how many officers must approve operations in `service`.
    #[must_use]
    pub fn get_m_value(&self, service: Service) -> Answer<u8> {
        let outcome = self.require_officer().and_then(|officer| {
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
            let officer = hsm.require_officer()?.id;
            let node = hsm.nodes.session_node();
            let now = hsm.nodes.now();
            let mut permit = hsm.permit();

            let UserChange { change, login, random } = hsm.session.change_as_user(node)?;
            let cluster_key = &login.cluster_key;
            let Quorum { m_value, users: officers, .. } =
                officers_quorum(&change.read(), cluster_key, USERS)?;
            users::check_before_update(&change, cluster_key)?;

            let rows = change.read().users_on(node)?;
            let user = rows.into_iter().find(|row| users::is_named(row, login_type, name));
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

    /// Sets how many officers must approve changes to `subject`, and consumes the approvals for
    /// doing so.
    fn change_m_value(&mut self, subject: QuorumSubject, m_value: u8) -> Outcome<()> {
        self.require_officer()?;
        let allowed = self.session.client().officers_m_values();
        if !allowed.contains(&m_value) {
            return Err(ReturnCode::INVALID_PARAMETERS.into());
        }
        let index = index_of(subject)?;

        let mut permit = self.permit();
        let node = self.nodes.session_node();
        let now = self.nodes.now();
        let UserChange { change, login, random } = self.session.change_as_user(node)?;
        let mut quorum_sizes = m_values(&change.read(), &login.cluster_key)?;

        // The client sets the quorum size on each node in turn. If it already equals `m_value`,
        // succeed without requiring approval again.
        if quorum_sizes[index] == m_value {
            return Ok(());
        }

        let approving_subject = subject_that_approves(subject, m_value, quorum_sizes)?;
        let quorum = officers_quorum(&change.read(), &login.cluster_key, approving_subject)?;
        permit.require_officers(approving_subject, quorum.m_value, quorum.users);
        permit.redeem(&change, login, now)?;

        quorum_sizes[index] = m_value;
        save_m_values(&change, quorum_sizes, &login.cluster_key, random)?;
        Self::check_quorums(&change, &login.cluster_key)?;
        self.pending_event.write(&change, now, &self.nodes.everywhere(ReturnCode::SUCCESS))?;
        Ok(change.commit()?)
    }

    /// Checks that enough officers remain to approve changes to users and quorums. Otherwise, it
    /// could become impossible to manage the users. The mutual TLS quorum isn't checked, because a
    /// shortage there can be fixed by adding officers.
    pub(crate) fn check_quorums(change: &Change<'_>, cluster_key: &SealingKey) -> Outcome<()> {
        let [users_m_value, quorum_m_value, _mutual_tls] = m_values(&change.read(), cluster_key)?;
        let approvals_needed = usize::from(users_m_value.max(quorum_m_value));
        let approvers = officers_with_keys(&change.read())?.len();

        // With a quorum of 1, an officer acts alone and needs no registered key.
        if approvals_needed > 1 && approvers < approvals_needed {
            return Err(ReturnCode::TOO_FEW_OFFICERS.into());
        }
        Ok(())
    }
}

/// Returns the subject whose quorum must approve setting the quorum of `subject` to `new_m_value`.
///
/// That is normally [`QUORUM`]. But a smaller group of officers must not be able to lower a larger
/// quorum, so the larger quorum approves its own reduction.
fn subject_that_approves(
    subject: QuorumSubject,
    new_m_value: u8,
    quorum_sizes: [u8; 3],
) -> Outcome<QuorumSubject> {
    let old_m_value = quorum_sizes[index_of(subject)?];
    let is_lowered = new_m_value < old_m_value;
    let is_larger_quorum = old_m_value > quorum_sizes[index_of(QUORUM)?];
    if is_lowered && is_larger_quorum { Ok(subject) } else { Ok(QUORUM) }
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
    let m_value = values[index_of(subject)?];
    let users = officers_with_keys(view)?.iter().map(|row| row.id).collect();
    Ok(Quorum { m_value, users, approver: UserType::CryptoOfficer })
}

/// The position of the quorum size for `subject` in the result of [`m_values`].
fn index_of(subject: QuorumSubject) -> Outcome<usize> {
    let index = SUBJECTS.iter().position(|known| *known == subject);
    Ok(index.ok_or(ReturnCode::INVALID_PARAMETERS)?)
}

fn officers_with_keys(view: &View<'_>) -> Outcome<Vec<UserRow>> {
    let mut rows = view.users()?;
    rows.retain(|row| {
        let login_type = users::user_type(row).map(LoginType::of);
        login_type == Some(LoginType::CryptoOfficer) && row.quorum_key.is_some()
    });
    Ok(rows)
}

/// The number of officers who must approve each of the [`SUBJECTS`]. By default it is 1: only the
/// officer who makes the change.
pub(crate) fn m_values(view: &View<'_>, cluster_key: &SealingKey) -> Outcome<[u8; 3]> {
    let mut values = [1; 3];
    if let Some(sealed) = view.blob(M_VALUES_RECORD)? {
        let record = seal::unseal(cluster_key, &sealed, M_VALUES_RECORD.as_bytes())?;
        for (value, stored) in values.iter_mut().zip(record.iter()) {
            *value = *stored;
        }
    }
    Ok(values)
}

/// Stores the quorum sizes, along with their unencrypted copy.
fn save_m_values(
    change: &Change<'_>,
    values: [u8; 3],
    cluster_key: &SealingKey,
    random: &mut Random,
) -> Outcome<()> {
    let sealed = seal::seal(cluster_key, &values, M_VALUES_RECORD.as_bytes(), random)?;
    change.set_blob(M_VALUES_RECORD, &sealed)?;
    change.set_setting(PUBLISHED_M_VALUES_SETTING, &format_published_m_values(&sealed, values))?;
    Ok(())
}

/// Formats the unencrypted copy of the quorum sizes as `HASH M1 M2 M3`.
///
/// `HASH` is the hash of `sealed`, the encrypted record of the same sizes. Older kmu versions
/// update only that record, so a mismatch shows that the copy is stale.
fn format_published_m_values(sealed: &[u8], values: [u8; 3]) -> String {
    let hash = Base64::encode_string(&Sha256::digest(sealed));
    let [users, quorum, mutual_tls] = values;
    format!("{hash} {users} {quorum} {mutual_tls}")
}

/// Reads the unencrypted copy of the quorum sizes. If it is missing or stale, a login is required.
pub(crate) fn published_m_values(view: &View<'_>) -> Outcome<[u8; 3]> {
    // Until a size is set, each of the three quorums is a single officer.
    let Some(sealed) = view.blob(M_VALUES_RECORD)? else { return Ok([1; 3]) };
    let text = view.setting(PUBLISHED_M_VALUES_SETTING)?.unwrap_or_default();

    // The text is `HASH M1 M2 M3`. It is current if formatting its numbers with the hash of
    // `sealed` reproduces it.
    let numbers: Vec<u8> = text.split(' ').skip(1).filter_map(|word| word.parse().ok()).collect();
    match <[u8; 3]>::try_from(numbers) {
        Ok(values) if format_published_m_values(&sealed, values) == text => Ok(values),
        _ => Err(ReturnCode::NOT_LOGGED_IN.into()),
    }
}
