//! Sharing token keys with other crypto users.

use crate::cluster::users::{self, UserNames};
use crate::session::Admitted;
use crate::store::{UserRow, known_to};
use crate::types::event::Action;
use crate::types::names::MAX_USERS_SHARED;
use crate::types::{Answer, Class, Handle, Key, Outcome, ReturnCode, UserId, UserType};

impl Admitted<'_> {
    /// Shares a token key with a crypto user, or stops sharing it. Unsharing also accepts a crypto
    /// user who has been deleted.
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
            hsm.require_crypto_user()?;
            let rows = hsm.session.state().read().user_rows()?;
            // A deleted user may remain on other nodes, so any former crypto user can be unshared.
            let was_crypto_user = rows.iter().any(|row| row.id == user && is_crypto_user(row));
            if shared || !was_crypto_user {
                check_recipient(&rows, user)?;
            }

            let remaining = users::on_any_node(&rows, hsm.nodes.settings());
            hsm.change_key(Action::Share, handle, Self::open_own_key, |key| {
                set_shared(key, user, shared, &remaining)
            })
        })
    }
}

/// Checks that `user` is a crypto user who hasn't been deleted.
fn check_recipient(rows: &[UserRow], user: UserId) -> Outcome<()> {
    match known_to(rows, None).iter().find(|row| row.id == user) {
        Some(row) if is_crypto_user(row) => Ok(()),
        Some(_) => Err(ReturnCode::INVALID_USER_TYPE.into()),
        None => Err(ReturnCode::UNKNOWN_USER.into()),
    }
}

fn is_crypto_user(row: &UserRow) -> bool {
    users::user_type(row) == Some(UserType::CryptoUser)
}

/// Adds `user` to the key's sharing list, or removes them from it. Deleted users stay on that list,
/// but only the `remaining` ones count toward its limit.
fn set_shared(key: &mut Key, user: UserId, shared: bool, remaining: &UserNames) -> Outcome<()> {
    if user == key.owner {
        return Err(ReturnCode::SHARED_WITH_OWNER.into());
    }
    if key.class == Class::Public {
        return Err(ReturnCode::INVALID_PARAMETERS.into());
    }

    if !shared {
        key.shared_with.retain(|other| *other != user);
    } else if !key.shared_with.contains(&user) {
        let count = key.shared_with.iter().filter(|id| remaining.contains_key(id)).count();
        if count >= MAX_USERS_SHARED {
            return Err(ReturnCode::INVALID_PARAMETERS.into());
        }
        key.shared_with.push(user);
        key.shared_with.sort_unstable();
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
