//! Creates, approves, lists and deletes quorum tokens. A token collects approvals, either from the
//! users of a key or from officers.

use rand_core::Rng;

use crate::cluster::users;
use crate::crypto::seal::SealingKey;
use crate::operations::quorum::officers::{Quorum, officers_quorum};
use crate::session::Admitted;
use crate::session::logged_in::{LoggedIn, UserChange};
use crate::session::login::Login;
use crate::session::tokens::{StoredToken, decode, load, seal_approvers, users_of};
use crate::store::{Change, UserRow};
use crate::types::event::Action;
use crate::types::{
    Answer, Handle, LoginType, Milliseconds, NodeId, Outcome, Refusal, ReturnCode, Service,
    TOKEN_LENGTH, Token, UserId, UserType,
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

impl Approval {
    /// Fails with an error that names the approver.
    fn reject<T>(&self, code: ReturnCode, reason: &str) -> Outcome<T> {
        Err(Refusal::explained(code, format!("the approval of {}: {reason}", self.name)))
    }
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
    if records.is_empty() {
        return Err(ReturnCode::TOKEN_INVALID.into());
    }

    let mut tokens = Vec::new();
    for record in records.chunks(TOKEN_LENGTH) {
        tokens.push(Token::decode(record, cluster_key).ok_or(ReturnCode::TOKEN_INVALID)?);
    }
    Ok(tokens)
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
            if hsm.user_id_of(&request.user_name)? != requester {
                return Err(ReturnCode::ACCESS_DENIED.into());
            }

            let quorum = hsm.quorum(request.service, request.key)?;
            if quorum.m_value < 2 {
                return Err(ReturnCode::QUORUM_NOT_ASKED.into());
            }
            if usize::from(quorum.m_value) > quorum.users.len() {
                return Err(ReturnCode::M_VALUE_TOO_LARGE.into());
            }

            let node = hsm.nodes.session_node();
            let token = hsm.new_token(request, requester, node)?;
            let record = token.encode(&hsm.session.login()?.cluster_key);
            hsm.store_token(&token, &record, node, request.recreate)?;

            let info = TokenInfo {
                time_left: token.time_left(token.created),
                token,
                requester: request.user_name.clone(),
                approvers: Vec::new(),
                m_value: quorum.m_value,
            };
            Ok(IssuedToken { info, record })
        })
    }

    /// Builds a token with a random nonce, for this session on `node`.
    fn new_token(&mut self, request: &GetToken, requester: UserId, node: NodeId) -> Outcome<Token> {
        let created = self.nodes.now();
        let LoggedIn { login, random, .. } = self.session.logged_in()?;
        let session = login.session_id(node, random);

        let mut nonce = [0; 16];
        random.fill_bytes(&mut nonce);
        Ok(Token { service: request.service, key: request.key, requester, session, nonce, created })
    }

    /// Stores and logs a new `token`, which is encoded in `record`. With `recreate`, it may replace
    /// an expired one.
    fn store_token(
        &mut self,
        token: &Token,
        record: &[u8],
        node: NodeId,
        recreate: bool,
    ) -> Outcome<()> {
        let UserChange { change, login, random } = self.session.change_as_user(node)?;
        make_room_for(token, recreate, &change, &login.cluster_key)?;

        let no_approvers = seal_approvers(&[], record, &login.cluster_key, random)?;
        change.insert_token(record, &no_approvers)?;

        let statuses = self.nodes.everywhere(ReturnCode::SUCCESS);
        self.pending_event.write(&change, token.created, &statuses)?;
        Ok(change.commit()?)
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
            check_single_officer_change(&tokens)?;

            // An officer's token file has one token per node. Skip those for other nodes.
            tokens.retain(|token| token.is_valid_on(hsm.nodes.session_node()));

            let quorums = hsm.quorums_of(&tokens)?;
            let rows = hsm.session.state().read().users()?;
            let approvers = verify_approvals(approvals, records, &rows, &quorums, cluster_key)?;
            hsm.add_approvers(&tokens, &approvers)
        })
    }

    /// Returns each token's quorum. Fails if there are no tokens, or if the logged-in user has the
    /// wrong type for one of them.
    fn quorums_of(&self, tokens: &[Token]) -> Outcome<Vec<Quorum>> {
        let mut quorums = Vec::new();
        for token in tokens {
            self.check_requester(token.service)?;
            quorums.push(self.quorum(token.service, token.key)?);
        }
        if quorums.is_empty() {
            return Err(ReturnCode::TOKEN_UNKNOWN.into());
        }
        Ok(quorums)
    }

    /// Records that `approvers` have approved each of the `tokens`, in one transaction.
    fn add_approvers(&mut self, tokens: &[Token], approvers: &[UserId]) -> Outcome<()> {
        let node = self.nodes.session_node();
        let now = self.nodes.now();
        let UserChange { change, login, random } = self.session.change_as_user(node)?;
        let cluster_key = &login.cluster_key;

        for token in tokens {
            // Reload the stored tokens each time, because a file may contain the same token twice.
            let record = token.encode(cluster_key);
            let mut stored = find(load(&change.read(), cluster_key)?, &record)?;
            if stored.token.time_left(now) == 0 {
                return Err(ReturnCode::TOKEN_TIMED_OUT.into());
            }
            if approvers.iter().any(|approver| stored.approvers.contains(approver)) {
                return Err(ReturnCode::ALREADY_APPROVED.into());
            }

            stored.approvers.extend(approvers);
            let sealed = seal_approvers(&stored.approvers, &record, cluster_key, random)?;
            change.set_approvals(stored.row, &sealed)?;
        }

        self.pending_event.write(&change, now, &self.nodes.everywhere(ReturnCode::SUCCESS))?;
        Ok(change.commit()?)
    }

    /// Atomically deletes tokens that the user has requested.
    ///
    /// Fails with 0xc6 (access denied) for another user's token, 0xc1 (invalid token) for a record
    /// that can't be decoded, or 0xc2 (unknown token) for a token that no longer exists.
    pub fn delete_tokens(&mut self, which: DeleteTokens<'_>) -> Answer<()> {
        self.prepare_current_user_event(Action::DeleteToken);
        self.answering_everywhere(|hsm| {
            hsm.check_approver()?;
            let node = hsm.nodes.session_node();
            let now = hsm.nodes.now();
            let UserChange { change, login, .. } = hsm.session.change_as_user(node)?;

            match which {
                DeleteTokens::These(records) => delete_listed(&change, records, login)?,
                DeleteTokens::AllOfUser => delete_all_of_user(&change, login)?,
            }

            hsm.pending_event.write(&change, now, &hsm.nodes.everywhere(ReturnCode::SUCCESS))?;
            Ok(change.commit()?)
        })
    }

    /// Atomically deletes all users' tokens. Requires an officer.
    pub fn delete_all_tokens(&mut self) -> Answer<()> {
        self.prepare_current_user_event(Action::DeleteToken);
        self.answering_everywhere(|hsm| {
            hsm.require_officer()?;
            let node = hsm.nodes.session_node();
            let now = hsm.nodes.now();
            let UserChange { change, .. } = hsm.session.change_as_user(node)?;

            for row in change.read().tokens()? {
                change.delete_token(row.id)?;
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
            if hsm.check_approver()? == UserType::CryptoOfficer {
                let officer = hsm.login()?.user;
                hsm.describe_tokens(|token| {
                    token.service.is_officers() && token.requester == officer
                })
            } else {
                hsm.describe_tokens(|token| !token.service.is_officers())
            }
        })
    }

    /// Like [`Admitted::list_tokens`], but lists all users' tokens on the session's node, including
    /// those for keys. Requires an officer.
    pub fn list_all_tokens(&mut self) -> Answer<Vec<TokenInfo>> {
        self.answering_everywhere(|hsm| {
            hsm.require_officer()?;
            hsm.describe_tokens(|_| true)
        })
    }

    /// Describes the wanted tokens among those that are valid on the session's node.
    fn describe_tokens(&self, is_wanted: impl Fn(&Token) -> bool) -> Outcome<Vec<TokenInfo>> {
        let login = self.login()?;
        let node = self.nodes.session_node();
        let now = self.nodes.now();
        let view = self.session.state().read();
        let users = view.users()?;

        let mut infos = Vec::new();
        for StoredToken { token, approvers, .. } in load(&view, &login.cluster_key)? {
            if !is_wanted(&token) || !token.is_valid_on(node) {
                continue;
            }

            let time_left = token.time_left(now);
            let is_from_this_session = Some(token.session) == login.session;
            if time_left == 0 && !is_from_this_session {
                continue;
            }

            let quorum = match self.quorum(token.service, token.key) {
                // The user can't see the token's key.
                Err(refusal) if refusal.is(ReturnCode::INVALID_HANDLE) => continue,
                quorum => quorum?,
            };

            infos.push(TokenInfo {
                requester: name_of(token.requester, &users),
                token,
                approvers: approvers.iter().map(|id| name_of(*id, &users)).collect(),
                m_value: quorum.m_value,
                time_left,
            });
        }
        Ok(infos)
    }

    /// Checks that the user may work with quorum tokens, and returns in which role.
    ///
    /// Officers have a separate token for each node, so they must use a session that is pinned to
    /// one node. Crypto users must use a session that isn't.
    fn check_approver(&self) -> Outcome<UserType> {
        if self.session.is_pinned() {
            self.require_officer()?;
            Ok(UserType::CryptoOfficer)
        } else {
            self.require_crypto_user()?;
            Ok(UserType::CryptoUser)
        }
    }

    fn user_id_of(&self, name: &str) -> Outcome<UserId> {
        let rows = self.session.state().read().users()?;
        let user = rows.iter().find(|row| row.name.eq_ignore_ascii_case(name));
        Ok(user.ok_or(ReturnCode::UNKNOWN_USER_NAME)?.id)
    }

    /// Returns the logged-in user's ID if their user type may request tokens for `service`.
    fn check_requester(&self, service: Service) -> Outcome<UserId> {
        if service.is_officers() {
            Ok(self.require_officer()?.id)
        } else {
            Ok(self.require_crypto_user()?.id)
        }
    }

    /// The number of approvals that a service needs, and the users who can give them.
    fn quorum(&self, service: Service, handle: Handle) -> Outcome<Quorum> {
        if service.is_officers() {
            let login = self.login()?;
            let view = self.session.state().read();
            return officers_quorum(&view, &login.cluster_key, (service, handle));
        }

        let key = self.open_key_in_any_role(handle)?.key;
        let m_value = self.session.client().m_value(&key, service);
        Ok(Quorum { m_value, users: users_of(&key), approver: UserType::CryptoUser })
    }
}

/// Prepares to store the `new` token. Fails if its session already has a token for the same service
/// and key, unless that one has expired and `recreate` allows deleting it. Also deletes the expired
/// tokens of other sessions.
fn make_room_for(
    new: &Token,
    recreate: bool,
    change: &Change<'_>,
    cluster_key: &SealingKey,
) -> Outcome<()> {
    let now = new.created;
    for StoredToken { row, token, .. } in load(&change.read(), cluster_key)? {
        let is_expired = token.time_left(now) == 0;
        if token.session != new.session {
            if is_expired {
                change.delete_token(row)?;
            }
            continue;
        }

        if token.service == new.service && token.key == new.key {
            if !is_expired {
                return Err(ReturnCode::IN_PROGRESS.into());
            }
            if !recreate {
                return Err(ReturnCode::TOKEN_TIMED_OUT.into());
            }
            change.delete_token(row)?;
        }
    }
    Ok(())
}

/// Deletes the tokens in a token file. The logged-in user must have requested all of them.
fn delete_listed(change: &Change<'_>, records: &[u8], login: &Login) -> Outcome<()> {
    let tokens = tokens_of(records, &login.cluster_key)?;
    if tokens.iter().any(|token| token.requester != login.user) {
        return Err(ReturnCode::ACCESS_DENIED.into());
    }

    for record in records.chunks(TOKEN_LENGTH) {
        let stored = find(load(&change.read(), &login.cluster_key)?, record)?;
        change.delete_token(stored.row)?;
    }
    Ok(())
}

/// Deletes the logged-in user's tokens, and any damaged ones.
fn delete_all_of_user(change: &Change<'_>, login: &Login) -> Outcome<()> {
    for row in change.read().tokens()? {
        let row_id = row.id;
        let should_delete = match decode(row, &login.cluster_key) {
            Ok(stored) => stored.token.requester == login.user,
            // A damaged token has no known requester and only takes up space.
            Err(_) => true,
        };
        if should_delete {
            change.delete_token(row_id)?;
        }
    }
    Ok(())
}

/// The name of a user, which is empty if the user has been deleted.
fn name_of(id: UserId, users: &[UserRow]) -> String {
    users.iter().find(|row| row.id == id).map(|row| row.name.clone()).unwrap_or_default()
}

/// Finds the stored token whose encoding is `record`.
fn find(tokens: Vec<StoredToken>, record: &[u8]) -> Outcome<StoredToken> {
    let token = tokens.into_iter().find(|stored| stored.record == record);
    token.ok_or_else(|| ReturnCode::TOKEN_UNKNOWN.into())
}

/// Rejects a token file that covers several officer operations. One signature covers the whole
/// file, and must not approve them all at once.
fn check_single_officer_change(tokens: &[Token]) -> Outcome<()> {
    let mut changes: Vec<_> = tokens
        .iter()
        .filter(|token| token.service.is_officers())
        .map(|token| (token.service, token.key, token.requester))
        .collect();
    changes.dedup();

    if changes.len() > 1 {
        let reason = "the file has tokens for several changes: approve them one by one";
        return Err(Refusal::explained(ReturnCode::TOKEN_INVALID, reason.into()));
    }
    Ok(())
}

/// Verifies each approval of the token file `records`, and returns the approvers.
fn verify_approvals(
    approvals: &[Approval],
    records: &[u8],
    users: &[UserRow],
    quorums: &[Quorum],
    cluster_key: &SealingKey,
) -> Outcome<Vec<UserId>> {
    if approvals.is_empty() {
        return Err(Refusal::arguments("there is no approval"));
    }

    let mut approvers = Vec::new();
    for approval in approvals {
        let approver = approver_of(approval, records, users, quorums, cluster_key)?;
        if approvers.contains(&approver) {
            return Err(ReturnCode::ALREADY_APPROVED.into());
        }
        approvers.push(approver);
    }
    Ok(approvers)
}

/// Verifies an approval and returns the approver, who must belong to all of `quorums`.
fn approver_of(
    approval: &Approval,
    records: &[u8],
    users: &[UserRow],
    quorums: &[Quorum],
    cluster_key: &SealingKey,
) -> Result<UserId, Refusal> {
    if quorums.iter().any(|quorum| quorum.approver != approval.user_type) {
        return approval
            .reject(ReturnCode::INVALID_USER_TYPE, "users of this type don't approve this");
    }

    let login_type = LoginType::of(approval.user_type);
    let user = users.iter().find(|row| users::is_named(row, login_type, &approval.name));
    let Some(user) = user else {
        return approval
            .reject(ReturnCode::UNKNOWN_USER_NAME, "no user of this type has this name");
    };

    // An officer needs no membership check, because any officer with a registered public key can
    // approve.
    let is_member = quorums.iter().all(|quorum| quorum.users.contains(&user.id));
    if approval.user_type == UserType::CryptoUser && !is_member {
        return approval
            .reject(ReturnCode::ACCESS_DENIED, "this user neither owns nor shares the key");
    }

    let key = match users::quorum_key(user, cluster_key) {
        Err(refusal) if refusal.is(ReturnCode::NO_QUORUM_KEY) => {
            return approval
                .reject(ReturnCode::NO_QUORUM_KEY, "this user has no registered public key");
        }
        key => key?,
    };
    if !key.verifies(records, &approval.signature) {
        return approval.reject(
            ReturnCode::BAD_PKCS_DATA,
            "the signature is another user's, or not of this file",
        );
    }
    Ok(user.id)
}
