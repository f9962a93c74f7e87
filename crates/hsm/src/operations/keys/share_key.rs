//! Sharing token keys with other crypto users.

use crate::session::Admitted;
use crate::types::event::Action;
use crate::types::names::MAX_USERS_SHARED;
use crate::types::{Answer, Class, Handle, Key, Outcome, ReturnCode, UserId, UserType};

impl Admitted<'_> {
    /// Shares a token key with a crypto user, or stops sharing it.
    ///
    /// Fails with 0xa8 (invalid handle) if the caller can't see the key, or 0xc6 (access denied) if
    /// the caller doesn't own it. Fails with 0xce (unknown user) if `user` doesn't exist, 0xdb
    /// (invalid user type) if `user` isn't a crypto user, or 0xb6 (shared with owner) if `user` is
    /// the owner. Fails with 0x82 (invalid state) for a session key.
    ///
    /// Fails with 0x84 (invalid parameters) if the key is a public key, would be shared with too
    /// many users, or would be left with fewer users than the number of approvals that it needs.
    pub fn share_key(&mut self, handle: Handle, user: UserId, shared: bool) -> Answer<()> {
        self.prepare_audit_event(Action::Share, handle);
        self.answering(|hsm| {
            hsm.check_can_share_with(user)?;
            hsm.change_key(Action::Share, handle, Self::open_own_key, |key| {
                set_shared(key, user, shared)
            })
        })
    }

    /// Checks that `user` is a crypto user other than the logged-in one.
    fn check_can_share_with(&self, user: UserId) -> Outcome<()> {
        let owner = self.require_crypto_user()?.id;
        let users = self.session.state().read().users()?;
        let row = users.iter().find(|row| row.id == user).ok_or(ReturnCode::UNKNOWN_USER)?;
        if UserType::from_number(row.user_type) != Some(UserType::CryptoUser) {
            return Err(ReturnCode::INVALID_USER_TYPE.into());
        }
        if user == owner {
            return Err(ReturnCode::SHARED_WITH_OWNER.into());
        }
        Ok(())
    }
}

/// Adds `user` to the key's sharing list, or removes them from it.
fn set_shared(key: &mut Key, user: UserId, shared: bool) -> Outcome<()> {
    // A key can be shared with more than `MAX_USERS_SHARED` users when it is created.
    // Such a key may keep or lose users, but not gain any.
    let limit = MAX_USERS_SHARED.max(key.shared_with.len());
    key.shared_with.retain(|other| *other != user);
    if shared {
        key.shared_with.push(user);
        key.shared_with.sort_unstable();
    }

    if key.class == Class::Public || key.shared_with.len() > limit {
        return Err(ReturnCode::INVALID_PARAMETERS.into());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::test_support::{cluster, logged_in};
    use crate::types::{KeyTemplate, KeyType};

    #[test]
    fn key_shared_with_more_than_eight_users_can_be_unshared_but_not_shared_further() {
        let cluster = cluster();
        let mut admin = logged_in(&cluster, "admin");
        let credentials = admin.new_credentials("example_pwd", None).into_result().unwrap();
        let mut request = admin.begin(Operation::Create);
        for number in 0..10 {
            let name = format!("user{number}");
            request.create_user(UserType::CryptoUser, &name, &credentials).into_result().unwrap();
        }
        let mut alice = logged_in(&cluster, "alice");
        let mut request = alice.begin(Operation::Set);
        let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
        template.shared_with = (7..=16).collect();
        let key = request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();

        let mut share = |user, shared| request.share_key(key, user, shared).status.code;
        assert_eq!(share(16, false), ReturnCode::SUCCESS);
        assert_eq!(share(7, true), ReturnCode::SUCCESS);
        assert_eq!(share(16, true), ReturnCode::INVALID_PARAMETERS);
        assert_eq!(share(15, false), ReturnCode::SUCCESS);
        assert_eq!(share(16, true), ReturnCode::INVALID_PARAMETERS);
        assert_eq!(share(14, false), ReturnCode::SUCCESS);
        assert_eq!(share(16, true), ReturnCode::SUCCESS);
        let shared_with = request.describe_key(key).into_result().unwrap().shared_with;
        assert_eq!(shared_with, [7, 8, 9, 10, 11, 12, 13, 16]);
    }
}
