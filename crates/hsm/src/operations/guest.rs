//! Moves session keys between a guest session (one that needs no login) and a user's session when
//! the user logs in or out.

use crate::session::keys::Persistence;
use crate::session::{Session, keys};
use crate::store::KeySearch;
use crate::types::{Answer, Attribute, OpenKey};

impl Session {
    /// Moves all non-private session keys from `other` to this session, keeping their handles. On
    /// error, the keys stay in `other`. The two sessions must have separate session key stores, so
    /// don't pass a session created from this one by [`Session::another`].
    ///
    /// Fails with 0xa0 (not logged in) if this session has no login.
    pub fn take_public_keys(&mut self, other: &mut Self) -> Answer<()> {
        Answer::of(|| {
            let recipient = self.logged_in()?;
            // If the login of `other` has ended, its session keys are gone and there is nothing to
            // move. If checking that login fails with an error, move the keys anyway, because they
            // exist only in memory and a logout would destroy them.
            if other.has_login_ended() {
                return Ok(());
            }

            let donor = other.logged_in()?;
            let donor_change = donor.stores.session_keys_mut().change()?;
            let recipient_change = recipient.stores.session_keys_mut().change()?;

            for row in donor_change.read().rows_of_keys(&KeySearch::default())? {
                let OpenKey { mut key, material } =
                    keys::open_row(&row, Persistence::Session, &donor.login.cluster_key)?;
                if key.booleans.has(Attribute::Private) {
                    continue;
                }

                key.owner = recipient.login.user;
                let new_row =
                    keys::to_row(&key, &material, &recipient.login.cluster_key, recipient.random)?;
                recipient_change.insert_key(&new_row)?;
                donor_change.delete_key(key.handle.0)?;
                donor.login.signing_keys.forget(key.handle);
            }

            recipient_change.commit()?;
            Ok(donor_change.commit()?)
        })
    }

    /// Whether the session is known to have no login. An error in checking it doesn't count.
    fn has_login_ended(&mut self) -> bool {
        let user_type = self.begin_without_fault().login_status().into_result();
        matches!(user_type, Ok(None)) || self.user().is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::operations::search::find_key::FindKey;
    use crate::session::login::GUEST;
    use crate::store::races;
    use crate::test_support::{cluster, logged_in};
    use crate::types::{Class, ClientSdk, Handle, KeyTemplate, KeyType, LoginType, ReturnCode};

    fn generate(session: &mut Session, private: bool) -> Handle {
        let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
        template.token = false;
        template.booleans = template.booleans.with(Attribute::Private, private);
        let mut request = session.begin(Operation::Create);
        request.generate_key(KeyType::Aes, 16, &template).into_result().unwrap()
    }

    fn all(session: &mut Session) -> Vec<Handle> {
        session.begin(Operation::Find).find_key(&FindKey::default()).into_result().unwrap()
    }

    #[test]
    fn non_private_session_keys_survive_login_and_logout() {
        let cluster = cluster();
        let mut guest = cluster.guest_session().unwrap();
        let mut user = cluster.session().unwrap();
        guest.set_client(ClientSdk::Five);
        user.set_client(ClientSdk::Five);
        let first = generate(&mut guest, false);
        let mut request = user.begin(Operation::Login);
        request.log_in(LoginType::CryptoUser, "alice", "example_pwd").into_result().unwrap();
        user.take_public_keys(&mut guest).into_result().unwrap();
        assert_eq!(all(&mut guest), []);
        let (second, private) = (generate(&mut user, false), generate(&mut user, true));
        assert_eq!(all(&mut user), [second, private, first]);

        guest.take_public_keys(&mut user).into_result().unwrap();
        assert_eq!(all(&mut user), [private]);
        assert_eq!(all(&mut guest), [second, first]);
        let own = guest.begin(Operation::Read).describe_key(first).into_result().unwrap();
        assert_eq!((own.owner, own.value_length), (GUEST, 16));
    }

    #[test]
    fn failed_move_between_sessions_leaves_the_keys_where_they_were() {
        let cluster = cluster();
        let mut guest = cluster.guest_session().unwrap();
        let key = generate(&mut guest, false);
        let taken = cluster.session().unwrap().take_public_keys(&mut guest);
        assert_eq!(taken.status.code, ReturnCode::NOT_LOGGED_IN);
        assert_eq!(all(&mut guest), [key]);

        let mut user = logged_in(&cluster, "alice");
        races::fail_query("JOIN keys", 0);
        assert_eq!(user.take_public_keys(&mut guest).status.code, ReturnCode::STORAGE_FAILURE);
        assert_eq!((all(&mut guest), all(&mut user)), (vec![key], vec![]));
    }

    #[test]
    fn keys_move_between_sessions_even_if_the_source_login_cannot_be_checked() {
        let cluster = cluster();
        let (mut guest, mut user) =
            (cluster.guest_session().unwrap(), logged_in(&cluster, "alice"));
        let key = generate(&mut user, false);
        // Make the check of Alice's login fail, by injecting an error into its `users` query. The
        // check's result is cached, so first have Bob create a key to invalidate the cache.
        generate(&mut logged_in(&cluster, "bob"), false);
        races::fail_query("FROM users", 0);
        guest.take_public_keys(&mut user).into_result().unwrap();
        assert_eq!(all(&mut guest), [key]);
    }

    #[test]
    fn taking_keys_from_a_session_without_a_crypto_user_is_not_an_error() {
        let cluster = cluster();
        let mut guest = cluster.guest_session().unwrap();
        for mut other in [cluster.session().unwrap(), logged_in(&cluster, "admin")] {
            guest.take_public_keys(&mut other).into_result().unwrap();
        }
    }
}
