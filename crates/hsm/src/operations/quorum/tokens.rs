//! Creates, approves, lists and deletes quorum tokens. A token collects approvals, either from the
//! users of a key or from officers.

use rand_core::Rng;

use crate::cluster::users;
use crate::crypto::seal::{self, SealingKey};
use crate::operations::quorum::officers::{Quorum, officers_quorum};
use crate::session::Admitted;
use crate::session::logged_in::{LoggedIn, UserChange};
use crate::session::tokens::{StoredToken, approvals_context, load, seal_approvers, users_of};
use crate::store::UserRow;
use crate::types::event::Action;
use crate::types::{
    Answer, Handle, LoginType, Milliseconds, Outcome, Refusal, ReturnCode, Service, TOKEN_LENGTH,
    Token, UserId, UserType,
};

/// A request for a quorum token.
#[derive(Clone, Debug)]
pub struct GetToken {
    /// The kind of operation that the token authorizes.
    pub service: Service,
    /// The key that the token applies to. Officer operations have no key, and use
    /// [`WHOLE_CLUSTER`](crate::token::WHOLE_CLUSTER) for changes to mutual TLS and 0 otherwise.
    pub key: Handle,
    /// The requester's name, which must match the logged-in user.
    pub user_name: String,
    /// Whether to replace an expired token that the session has for the same service and key.
    pub recreate: bool,
}

/// A token and its approvals.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TokenInfo {
    /// The decoded token, including its service, key and creation time.
    pub token: Token,
    /// The name of the user who requested the token.
    pub requester: String,
    /// The names of the users who have approved the token.
    pub approvers: Vec<String>,
    /// The number of users who must approve the token.
    pub m_value: u8,
    /// The time until the token expires.
    pub time_left: Milliseconds,
}

/// A newly issued quorum token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IssuedToken {
    /// The token's details. It has no approvals yet.
    pub info: TokenInfo,
    /// The contents of the token file, which approvers sign.
    pub record: Vec<u8>,
}

/// A user's approval that hasn't been verified yet.
#[derive(Clone, Debug)]
pub struct Approval {
    /// The user type that the approver claims to have.
    pub user_type: UserType,
    /// The approver's user name, which is case-insensitive.
    pub name: String,
    /// The approver's signature over the token file (PKCS#1 v1.5 with SHA-256).
    pub signature: Vec<u8>,
}

/// The tokens to delete.
#[derive(Clone, Copy, Debug)]
pub enum DeleteTokens<'a> {
    /// The tokens in a token file, given as the file's contents.
    These(&'a [u8]),
    /// All tokens that the user has requested, in every session.
    AllOfUser,
}

/// Decodes the concatenated records in a token file. Fails if there are none, or any is invalid.
fn tokens_of(records: &[u8], cluster_key: &SealingKey) -> Outcome<Vec<Token>> {
    let tokens: Option<Vec<_>> =
        records.chunks(TOKEN_LENGTH).map(|record| Token::decode(record, cluster_key)).collect();
    tokens.filter(|tokens| !tokens.is_empty()).ok_or_else(|| ReturnCode::TOKEN_INVALID.into())
}

impl Admitted<'_> {
    /// Creates a quorum token for a key that the user owns or shares, or for an officer operation.
    /// A session can have one token per key and service at a time.
    ///
    /// Fails with 0x9d (unknown user name) or 0xc6 (access denied) if the request names another
    /// user, or 0xa8 (invalid handle) if the user can't see the key. Fails with 0xbb (in progress)
    /// if the session already has such a token, or 0xc3 (token timed out) if that token has expired
    /// and `recreate` is false. Also fails if the key needs no approvals, or needs more approvals
    /// than it has users.
    pub fn get_token(&mut self, request: &GetToken) -> Answer<IssuedToken> {
        self.prepare_current_user_event(Action::GetToken);
        self.answering_everywhere(|hsm| {
            let requester = hsm.check_requester(request.service)?;
            let rows = hsm.session.state().read().users()?;
            let named = rows.iter().find(|row| row.name.eq_ignore_ascii_case(&request.user_name));
            if named.ok_or(ReturnCode::UNKNOWN_USER_NAME)?.id != requester {
                return Err(ReturnCode::ACCESS_DENIED.into());
            }
            let quorum = hsm.quorum(request.service, request.key)?;
            if quorum.m_value < 2 {
                return Err(ReturnCode::QUORUM_NOT_ASKED.into());
            }
            if usize::from(quorum.m_value) > quorum.users.len() {
                return Err(ReturnCode::M_VALUE_TOO_LARGE.into());
            }
            let (node, now) = (hsm.nodes.session_node(), hsm.nodes.now());
            let LoggedIn { login, random, .. } = hsm.session.logged_in()?;
            let mut token = Token {
                service: request.service,
                key: request.key,
                requester,
                session: login.session_id(node, random),
                nonce: [0; 16],
                created: now,
            };
            random.fill_bytes(&mut token.nonce);
            let record = token.encode(&login.cluster_key);
            let UserChange { change, login, random } = hsm.session.change_as_user(node)?;
            for stored in load(&change.read(), &login.cluster_key)? {
                let timed_out = stored.token.time_left(now) == 0;
                let same_session = stored.token.session == token.session;
                let same = same_session
                    && (stored.token.service, stored.token.key) == (token.service, token.key);
                if same && !timed_out {
                    return Err(ReturnCode::IN_PROGRESS.into());
                }
                if same && !request.recreate {
                    return Err(ReturnCode::TOKEN_TIMED_OUT.into());
                }
                // Delete the expired token that the new one replaces. Also clean up any expired
                // tokens from other sessions.
                if same || timed_out && !same_session {
                    change.delete_token(stored.row)?;
                }
            }
            let approvals = seal_approvers(&[], &record, &login.cluster_key, random)?;
            change.insert_token(&record, &approvals)?;
            hsm.pending_event.write(&change, now, &hsm.nodes.everywhere(ReturnCode::SUCCESS))?;
            change.commit()?;
            let info = TokenInfo {
                time_left: token.time_left(now),
                token,
                requester: request.user_name.clone(),
                approvers: Vec::new(),
                m_value: quorum.m_value,
            };
            Ok(IssuedToken { info, record })
        })
    }

    /// Atomically adds `approvals` to each token in a token file. `records` is the file's contents,
    /// and each approval is a user's signature over exactly those bytes. Tokens that aren't valid
    /// on the session's node are skipped.
    ///
    /// Fails with 0x1b (bad PKCS data) if a signature doesn't verify, 0x9d (unknown user name) if
    /// an approver doesn't exist, 0xc6 (access denied) if an approver can't use the key, or 0xdb
    /// (invalid user type) if an approver has the wrong type. Also fails if a token is invalid or
    /// expired, or if an approver has already approved or has no public key.
    pub fn approve_tokens(&mut self, records: &[u8], approvals: &[Approval]) -> Answer<()> {
        self.prepare_current_user_event(Action::ApproveToken);
        self.answering_everywhere(|hsm| {
            hsm.check_approver()?;
            let cluster_key = &hsm.session.login()?.cluster_key;
            let mut tokens = tokens_of(records, cluster_key)?;
            // One signature covers the whole token file, and must not approve several officer
            // operations at once. Reject a file that has tokens for more than one.
            let officers = tokens.iter().filter(|token| token.service.is_officers());
            let mut changes = officers.map(|token| (token.service, token.key, token.requester));
            let first = changes.next();
            if changes.any(|other| Some(other) != first) {
                let reason = "the file has tokens for several changes: approve them one by one";
                return Err(Refusal::explained(ReturnCode::TOKEN_INVALID, reason.into()));
            }
            // An officer's token file has one token per node. Skip those for other nodes.
            tokens.retain(|token| token.is_valid_on(hsm.nodes.session_node()));
            let mut quorums = Vec::new();
            for token in &tokens {
                hsm.check_requester(token.service)?;
                quorums.push(hsm.quorum(token.service, token.key)?);
            }
            if quorums.is_empty() {
                return Err(ReturnCode::TOKEN_UNKNOWN.into());
            }
            let rows = hsm.session.state().read().users()?;
            let mut approvers = Vec::new();
            for approval in approvals {
                let approver = approver_of(approval, records, &rows, &quorums, cluster_key)?;
                if approvers.contains(&approver) {
                    return Err(ReturnCode::ALREADY_APPROVED.into());
                }
                approvers.push(approver);
            }
            if approvers.is_empty() {
                return Err(Refusal::arguments("there is no approval"));
            }
            let (node, now) = (hsm.nodes.session_node(), hsm.nodes.now());
            let UserChange { change, login, random } = hsm.session.change_as_user(node)?;
            let cluster_key = &login.cluster_key;
            for record in tokens.iter().map(|token| token.encode(cluster_key)) {
                // Reload the stored tokens each time, because a file may contain the same token
                // twice.
                let mut stored = find(load(&change.read(), cluster_key)?, &record)?;
                if stored.token.time_left(now) == 0 {
                    return Err(ReturnCode::TOKEN_TIMED_OUT.into());
                }
                if approvers.iter().any(|approver| stored.approvers.contains(approver)) {
                    return Err(ReturnCode::ALREADY_APPROVED.into());
                }
                stored.approvers.extend(&approvers);
                let sealed = seal_approvers(&stored.approvers, &record, cluster_key, random)?;
                change.set_approvals(stored.row, &sealed)?;
            }
            hsm.pending_event.write(&change, now, &hsm.nodes.everywhere(ReturnCode::SUCCESS))?;
            Ok(change.commit()?)
        })
    }

    /// Atomically deletes tokens that the user has requested.
    ///
    /// Fails with 0xc6 (access denied) for another user's token, 0xc1 (invalid token) for a record
    /// that can't be decoded, or 0xc2 (unknown token) for a token that no longer exists.
    pub fn delete_tokens(&mut self, which: DeleteTokens<'_>) -> Answer<()> {
        self.prepare_current_user_event(Action::DeleteToken);
        self.answering_everywhere(|hsm| {
            hsm.check_approver()?;
            let (node, now) = (hsm.nodes.session_node(), hsm.nodes.now());
            let UserChange { change, login, .. } = hsm.session.change_as_user(node)?;
            let (user, cluster_key) = (login.user, &login.cluster_key);
            match which {
                DeleteTokens::These(records) => {
                    let tokens = tokens_of(records, cluster_key)?;
                    if tokens.iter().any(|token| token.requester != user) {
                        return Err(ReturnCode::ACCESS_DENIED.into());
                    }
                    for record in records.chunks(TOKEN_LENGTH) {
                        let stored = find(load(&change.read(), cluster_key)?, record)?;
                        change.delete_token(stored.row)?;
                    }
                }
                DeleteTokens::AllOfUser => {
                    // Delete the user's tokens, and any damaged ones. A damaged token has no known
                    // requester and only takes up space.
                    for row in change.read().tokens()? {
                        let whole = Token::decode(&row.record, cluster_key).filter(|_| {
                            let context = approvals_context(&row.record);
                            seal::unseal(cluster_key, &row.approvals, &context).is_ok()
                        });
                        if whole.is_none_or(|token| token.requester == user) {
                            change.delete_token(row.id)?;
                        }
                    }
                }
            }
            hsm.pending_event.write(&change, now, &hsm.nodes.everywhere(ReturnCode::SUCCESS))?;
            Ok(change.commit()?)
        })
    }

    /// Lists quorum tokens, oldest first. Crypto users get the tokens for the keys that they can
    /// see, and officers get the tokens that they requested on the session's node. Expired tokens
    /// from other sessions are omitted.
    pub fn list_tokens(&mut self) -> Answer<Vec<TokenInfo>> {
        self.answering_everywhere(|hsm| {
            let is_officer = hsm.check_approver()?;
            let login = hsm.login()?;
            let (node, now) = (hsm.nodes.session_node(), hsm.nodes.now());
            let view = hsm.session.state().read();
            let users = view.users()?;
            let name = |id: &UserId| {
                let user = users.iter().find(|row| row.id == *id);
                user.map_or_else(String::new, |row| row.name.clone())
            };
            let mut infos = Vec::new();
            for StoredToken { token, approvers, .. } in load(&view, &login.cluster_key)? {
                let time_left = token.time_left(now);
                let is_old = time_left == 0 && Some(token.session) != login.session;
                let is_own = token.requester == login.user && token.is_valid_on(node);
                // Crypto users see only tokens for keys. Officers see only their own tokens for
                // this node. Nobody sees another session's expired tokens.
                if token.service.is_officers() != is_officer || is_officer && !is_own || is_old {
                    continue;
                }
                let quorum = match hsm.quorum(token.service, token.key) {
                    Err(refusal) if refusal.is(ReturnCode::INVALID_HANDLE) => continue,
                    quorum => quorum?,
                };
                infos.push(TokenInfo {
                    requester: name(&token.requester),
                    token,
                    approvers: approvers.iter().map(name).collect(),
                    m_value: quorum.m_value,
                    time_left,
                });
            }
            Ok(infos)
        })
    }

    /// Checks that the user may work with quorum tokens, and returns whether the user is an
    /// officer.
    ///
    /// Officers have a separate token for each node, so they must use a session that is pinned to
    /// one node. Crypto users must use a session that isn't.
    fn check_approver(&self) -> Outcome<bool> {
        let is_officer = self.session.is_pinned();
        if is_officer { self.officer().map(|_| true) } else { self.user().map(|_| false) }
    }

    /// Returns the logged-in user's ID if their user type may request tokens for `service`.
    fn check_requester(&self, service: Service) -> Outcome<UserId> {
        if service.is_officers() { Ok(self.officer()?.id) } else { Ok(self.user()?.id) }
    }

    /// The number of approvals that a service needs, and the users who can give them.
    fn quorum(&self, service: Service, key: Handle) -> Outcome<Quorum> {
        if service.is_officers() {
            let login = self.login()?;
            let view = self.session.state().read();
            return officers_quorum(&view, &login.cluster_key, (service, key));
        }
        let key = self.open_key(key)?.key;
        let m_value = self.session.client().m_value(&key, service);
        Ok(Quorum { m_value, users: users_of(&key), approver: UserType::CryptoUser })
    }
}

/// Finds the stored token whose encoding is `record`.
fn find(tokens: Vec<StoredToken>, record: &[u8]) -> Outcome<StoredToken> {
    let found = tokens.into_iter().find(|stored| stored.record == record);
    found.ok_or_else(|| ReturnCode::TOKEN_UNKNOWN.into())
}

/// Verifies an approval and returns the approver, who must belong to all of `quorums`.
fn approver_of(
    approval: &Approval,
    records: &[u8],
    users: &[UserRow],
    quorums: &[Quorum],
    cluster_key: &SealingKey,
) -> Result<UserId, Refusal> {
    let login_type = LoginType::of(approval.user_type);
    let refuse = |code: ReturnCode, what: &str| {
        Err(Refusal::explained(code, format!("the approval of {}: {what}", approval.name)))
    };
    if quorums.iter().any(|quorum| quorum.approver != approval.user_type) {
        return refuse(ReturnCode::INVALID_USER_TYPE, "users of this type don't approve this");
    }
    let named = |row: &&UserRow| users::is_named(row, login_type, &approval.name);
    let Some(user) = users.iter().find(named) else {
        return refuse(ReturnCode::UNKNOWN_USER_NAME, "no user of this type has this name");
    };
    let belongs = quorums.iter().all(|quorum| quorum.users.contains(&user.id));
    if approval.user_type == UserType::CryptoUser && !belongs {
        return refuse(ReturnCode::ACCESS_DENIED, "this user neither owns nor shares the key");
    }
    // An officer needs no membership check, because any officer with a registered public key can
    // approve.
    let key = match users::quorum_key(user, cluster_key) {
        Err(refusal) if refusal.is(ReturnCode::NO_QUORUM_KEY) => {
            return refuse(ReturnCode::NO_QUORUM_KEY, "this user has no registered public key");
        }
        key => key?,
    };
    if !key.verifies(records, &approval.signature) {
        return refuse(
            ReturnCode::BAD_PKCS_DATA,
            "the signature is another user's, or not of this file",
        );
    }
    Ok(user.id)
}
