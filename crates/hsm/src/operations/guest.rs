//! Moves a guest's session keys to the user who logs in.

use crate::operations::search::find_key::FindKey;
use crate::session::logged_in::LoggedIn;
use crate::session::{Session, keys};
use crate::types::{Answer, Attribute, OpenKey};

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

            let LoggedIn { login, stores, random } = self.logged_in()?;
            let change = stores.session_keys_mut().change()?;
            for OpenKey { mut key, material } in taken {
                key.owner = login.user;
                change.insert_key(&keys::to_row(&key, &material, &login.cluster_key, random)?)?;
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
    use crate::session::login::GUEST;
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
