//! Loads, updates and deletes the quorum tokens in the store.

use crate::cluster::locked;
use crate::crypto::random::Random;
use crate::crypto::seal::{self, SealingKey};
use crate::session::Session;
use crate::store::{self, Change, TokenRow, UserRow, View};
use crate::types::{ClientSdk, Handle, Key, Outcome, ReturnCode, SessionId, Token, UserId};

/// A decoded quorum token from the store.
pub(crate) struct StoredToken {
    /// The ID of the token's row in the `tokens` table.
    pub row: i64,
    pub token: Token,
    /// The users who have approved the token, without duplicates.
    pub approvers: Vec<UserId>,
    /// The encoded form of `token`. A token file holds one or more of these records.
    pub record: Vec<u8>,
}

/// The users who can approve a key's use: its owner and everyone it is shared with.
pub(crate) fn users_of(key: &Key) -> Vec<UserId> {
    std::iter::once(key.owner).chain(key.shared_with.iter().copied()).collect()
}

/// Counts the key's possible approvers, excluding deleted users.
pub(crate) fn count_approvers(key: &Key, users: &[UserRow]) -> usize {
    users_of(key).into_iter().filter(|id| users.iter().any(|row| row.id == *id)).count()
}

/// Returns whether the key still has enough possible approvers to reach its quorum. Deleted users
/// don't count, so deleting too many makes the key unusable.
pub(crate) fn has_approvers(view: &View<'_>, key: &Key) -> Outcome<bool> {
    let m_value = usize::from(key.highest_m_value());
    Ok(m_value < 2 || count_approvers(key, &view.users()?) >= m_value)
}

/// Reads and decodes all stored quorum tokens.
pub(crate) fn load(view: &View<'_>, cluster_key: &SealingKey) -> Outcome<Vec<StoredToken>> {
    view.tokens()?.into_iter().map(|row| decode(row, cluster_key)).collect()
}

/// Decodes a token and decrypts its list of approvers. Fails if either is damaged.
pub(crate) fn decode(row: TokenRow, cluster_key: &SealingKey) -> Outcome<StoredToken> {
    let token = Token::decode(&row.record, cluster_key).ok_or(ReturnCode::RECORD_DAMAGED)?;
    let approvals = seal::unseal(cluster_key, &row.approvals, &approvals_context(&row.record))?;
    let approvers = approvals.chunks_exact(2).map(|id| UserId::from_be_bytes([id[0], id[1]]));
    Ok(StoredToken { row: row.id, token, approvers: approvers.collect(), record: row.record })
}

/// Whether any quorum token exists for `key`.
pub(crate) fn has_token(view: &View<'_>, cluster_key: &SealingKey, key: Handle) -> Outcome<bool> {
    Ok(view.tokens()?.iter().any(|row| is_for(row, cluster_key, key)))
}

fn is_for(row: &TokenRow, cluster_key: &SealingKey, key: Handle) -> bool {
    Token::decode(&row.record, cluster_key).is_some_and(|token| token.key == key)
}

/// Deletes a key's tokens, in the transaction that deletes the key.
pub(crate) fn forget_key(
    change: &Change<'_>,
    cluster_key: &SealingKey,
    key: Handle,
) -> Outcome<()> {
    for row in change.read().tokens()? {
        if is_for(&row, cluster_key, key) {
            change.delete_token(row.id)?;
        }
    }
    Ok(())
}

/// Encrypts the list of users who have approved a token.
pub(crate) fn seal_approvers(
    approvers: &[UserId],
    record: &[u8],
    cluster_key: &SealingKey,
    random: &mut Random,
) -> Outcome<Vec<u8>> {
    let ids: Vec<u8> = approvers.iter().flat_map(|user| user.to_be_bytes()).collect();
    Ok(seal::seal(cluster_key, &ids, &approvals_context(record), random)?)
}

/// The encryption context for the list of approvers, which binds the list to its token.
fn approvals_context(record: &[u8]) -> Vec<u8> {
    [b"kmu token approvals 1", record].concat()
}

impl Session {
    /// Deletes the session's quorum tokens if the client is `cloudhsm_mgmt_util`. Other clients'
    /// tokens outlive the session, so that each step of a script can be a separate process.
    pub(crate) fn end_session_tokens(&mut self) -> Result<(), store::Error> {
        let is_mgmt_util = self.is_pinned && self.client == ClientSdk::Three;
        let session = self.login.as_ref().and_then(|login| login.session);
        if is_mgmt_util && let Some(session) = session {
            self.delete_tokens_of(&[session])?;
        }
        Ok(())
    }

    /// Deletes the quorum tokens that don't survive a logout. For `cloudhsm-cli`, that is every
    /// token requested under this login, on any node.
    pub(crate) fn end_login_tokens(&mut self) -> Result<(), store::Error> {
        match &self.login {
            Some(login) if self.client == ClientSdk::Five => {
                let sessions = locked(&login.all_sessions).clone();
                self.delete_tokens_of(&sessions)
            }
            _ => self.end_session_tokens(),
        }
    }

    /// Deletes the quorum tokens that were requested in `sessions`. Does nothing without a login.
    fn delete_tokens_of(&mut self, sessions: &[SessionId]) -> Result<(), store::Error> {
        let Some(login) = &self.login else { return Ok(()) };
        if sessions.is_empty() {
            return Ok(());
        }

        let change = self.stores.state_mut().change()?;
        for row in change.read().tokens()? {
            let token = Token::decode(&row.record, &login.cluster_key);
            if token.is_some_and(|token| sessions.contains(&token.session)) {
                change.delete_token(row.id)?;
            }
        }
        change.commit()
    }
}
