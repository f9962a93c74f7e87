//! Guest sessions. A standard PKCS#11 token lets a program create and use session keys without
//! logging in, as long as they aren't marked private.

use std::sync::Arc;

use rand_core::Rng;
use zeroize::Zeroizing;

use crate::cluster::handle_plan::HandlePlan;
use crate::cluster::record_mac::MacKey;
use crate::cluster::{Cluster, StartError};
use crate::crypto::seal::{KEY_LENGTH, SealingKey};
use crate::operations::search::find_key::FindKey;
use crate::session::audit::AuditSession;
use crate::session::login::{GUEST, Login, cluster_key};
use crate::session::{Session, keys};
use crate::store::{Store, UserRow};
use crate::types::{Answer, Attribute, Handle, OpenKey, UserType};

/// Guest keys get serial numbers above this one. No cluster has that many keys, so they can keep
/// their handles when a user takes them over.
const LAST_SERIAL: u64 = 1 << 39;

impl Cluster {
    /// Begins a session for session keys without a login. They are in memory, sealed under a random
    /// key. Of the cluster's token keys, the session sees only public keys that aren't private, and it
    /// can't change them.
    ///
    /// # Errors
    /// As [`Cluster::session`].
    pub fn guest_session(self: &Arc<Self>) -> Result<Session, StartError> {
        let mut session = self.session()?;
        let mut key: Box<SealingKey> = Box::new(Zeroizing::new([0; KEY_LENGTH]));
        session.random.fill_bytes(key.as_mut().as_mut());
        session.public_keys = Some(std::mem::replace(&mut session.state, Store::in_memory()?));
        session.audit = AuditSession::default();
        let change = session.state.change()?;
        change.put_user(&UserRow {
            id: GUEST,
            node: None,
            name: String::new(),
            user_type: UserType::CryptoUser.number(),
            login_failures: 0,
            memory: 0,
            passes: 0,
            salt: Vec::new(),
            // A placeholder that no password decrypts, so that the row looks like an existing
            // user's.
            sealed: vec![0],
            quorum_key: None,
            second_factor: false,
        })?;
        let mut plan = HandlePlan::new(&[Handle::new(0, LAST_SERIAL)]);
        plan.take(0);
        plan.save(&change, &MacKey::new(&key))?;
        change.commit()?;
        session.login = Some(Login::new(GUEST, UserType::CryptoUser, String::new(), key));
        Ok(session)
    }
}

impl Session {
    /// Takes over the session keys of another session that aren't private. They keep their handles.
    ///
    /// 0xa0 if nobody is logged in to this session.
    pub fn take_public_keys(&mut self, other: &mut Self) -> Answer<()> {
        let mut take = || {
            let request = other.begin_without_fault();
            let wanted = FindKey { session: Some(true), ..FindKey::default() };
            let handles = request.find_key(&wanted).value.unwrap_or_default();
            let mut taken: Vec<OpenKey> =
                handles.into_iter().filter_map(|handle| request.open_key(handle).ok()).collect();
            taken.retain(|open| !open.key.booleans.has(Attribute::Private));
            other.end_session_keys(&taken.iter().map(|open| open.key.handle).collect::<Vec<_>>());

            let Self { login, session_keys, random, .. } = &mut *self;
            let owner = login.as_ref().map_or(GUEST, |login| login.user);
            let cluster_key = cluster_key(login)?;
            let change = session_keys.change()?;
            for OpenKey { mut key, material } in taken {
                key.owner = owner;
                change.insert_key(&keys::to_row(&key, &material, cluster_key, random)?)?;
            }
            Ok(change.commit()?)
        };
        Answer::local(take())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::test_support::cluster;
    use crate::types::{Class, ClientSdk, KeyTemplate, KeyType, LoginType};

    #[test]
    fn public_session_keys_outlive_logins() {
        let cluster = cluster();
        let mut guest = cluster.guest_session().unwrap();
        let mut user = cluster.session().unwrap();
        guest.set_client(ClientSdk::Five);
        user.set_client(ClientSdk::Five);
        let make = |session: &mut Session, private| {
            let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
            template.token = false;
            template.booleans = template.booleans.with(Attribute::Private, private);
            let mut request = session.begin(Operation::Create);
            request.generate_key(KeyType::Aes, 16, &template).into_result().unwrap()
        };
        let all = |session: &mut Session| {
            let request = session.begin(Operation::Find);
            request.find_key(&FindKey::default()).into_result().unwrap()
        };
        let first = make(&mut guest, false);
        let mut request = user.begin(Operation::Login);
        request.log_in(LoginType::CryptoUser, "alice", "example_pwd").into_result().unwrap();
        user.take_public_keys(&mut guest).into_result().unwrap();
        assert_eq!(all(&mut guest), []);
        let (second, private) = (make(&mut user, false), make(&mut user, true));
        assert_eq!(all(&mut user), [second, private, first]);

        guest.take_public_keys(&mut user).into_result().unwrap();
        assert_eq!(all(&mut user), [private]);
        assert_eq!(all(&mut guest), [second, first]);
        let own = guest.begin(Operation::Read).describe_key(first).into_result().unwrap();
        assert_eq!((own.owner, own.value_length), (GUEST, 16));
    }
}
