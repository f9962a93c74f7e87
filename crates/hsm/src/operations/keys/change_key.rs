//! Sharing token keys and changing their attributes.

use crate::cluster::hsm_type;
use crate::session::Admitted;
use crate::types::attribute::USES;
use crate::types::event::Action;
use crate::types::names::MAX_USERS_SHARED;
use crate::types::{
    Answer, Attribute, AttributeNumber, Class, Handle, Key, KeyId, KeyType, Label, NodeStatus,
    OpenKey, Outcome, Reason, Refusal, ReturnCode, UserId, UserType,
};

/// The boolean attributes that `change_attribute` lets a key's owner change, in addition to the key
/// usage flags.
const SET_BY_OWNER: [Attribute; 2] = [Attribute::Destroyable, Attribute::WrapWithTrusted];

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

    /// Sets an attribute of a token key. TRUSTED can be set only by crypto officers, all others
    /// only by the key's owner.
    ///
    /// Fails with 0xaa (attribute read-only) for an immutable attribute or key, or an attempt to
    /// clear WRAP_WITH_TRUSTED. Fails with 0xa9 (attribute not found) for an unknown attribute,
    /// 0x84 (invalid parameters) for an invalid value, or 0x82 (invalid state) for enabling DERIVE
    /// on an RSA key on hsm1.medium.
    pub fn change_attribute(
        &mut self,
        handle: Handle,
        attribute: AttributeNumber,
        value: &str,
    ) -> Answer<()> {
        self.prepare_audit_event(Action::Modify, handle);
        self.answering(|hsm| {
            let attribute =
                Attribute::from_number(attribute).ok_or(ReturnCode::ATTRIBUTE_NOT_FOUND)?;
            if attribute == Attribute::Label {
                return hsm.change_label(handle, value);
            }

            let owner_can_set = USES.contains(&attribute) || SET_BY_OWNER.contains(&attribute);
            if attribute != Attribute::Trusted && !owner_can_set {
                return Err(ReturnCode::ATTRIBUTE_READ_ONLY.into());
            }

            match value {
                "0" => hsm.change_boolean(handle, attribute, false),
                "1" => hsm.change_boolean(handle, attribute, true),
                _ => Err(ReturnCode::INVALID_PARAMETERS.into()),
            }
        })
    }

    /// Sets a token key's ID, which doesn't have to be unique.
    ///
    /// Fails with 0x82 (invalid state) on hsm1.medium, or 0xaa (attribute read-only) if the key
    /// isn't modifiable.
    pub fn change_id(&mut self, handle: Handle, id: &KeyId) -> Answer<()> {
        self.prepare_audit_event(Action::Modify, handle);
        self.answering(|hsm| {
            hsm.check_not_hsm1()?;
            hsm.change_key(Action::Modify, handle, Self::open_own_key, |key| {
                check_modifiable(key)?;
                key.id = id.clone();
                Ok(())
            })
        })
    }

    /// Makes all attributes of a token key read-only.
    pub fn freeze_key(&mut self, handle: Handle) -> Answer<()> {
        let outcome = self.change_key(Action::Modify, handle, Self::open_own_key, |key| {
            key.freeze();
            Ok(())
        });
        self.answer(outcome)
    }

    fn change_label(&mut self, handle: Handle, text: &str) -> Outcome<((), Vec<NodeStatus>)> {
        let label = Label::new(text).map_err(|_| ReturnCode::INVALID_PARAMETERS)?;
        if text.contains('\0') {
            let reason = "a label can't have a zero byte";
            return Err(Refusal::explained(ReturnCode::INVALID_PARAMETERS, reason.into()));
        }

        self.change_key(Action::Modify, handle, Self::open_own_key, |key| {
            check_modifiable(key)?;
            key.label = label.clone();
            Ok(())
        })
    }

    /// Sets a boolean attribute. TRUSTED requires an officer, and the others the key's owner.
    fn change_boolean(
        &mut self,
        handle: Handle,
        attribute: Attribute,
        value: bool,
    ) -> Outcome<((), Vec<NodeStatus>)> {
        let open_key = match attribute {
            Attribute::Trusted => Self::open_key_as_officer,
            _ => Self::open_own_key,
        };

        // hsm1.medium doesn't allow DERIVE on an RSA key. The key's type isn't known yet, so keep
        // the result for later.
        let enables_derive = attribute == Attribute::Derive && value;
        let outcome_if_rsa = if enables_derive { self.check_not_hsm1() } else { Ok(()) };

        self.change_key(Action::Modify, handle, open_key, |key| {
            check_modifiable(key)?;
            if key.key_type == KeyType::Rsa {
                outcome_if_rsa.clone()?;
            }
            set_boolean(key, attribute, value)
        })
    }

    /// Fails if the cluster's type was explicitly set to hsm1.medium.
    pub(crate) fn check_not_hsm1(&self) -> Outcome<()> {
        let is_hsm1 = hsm_type::is_hsm1(&self.session.state().read())?;
        if is_hsm1 { Err(Reason::FirstType.into()) } else { Ok(()) }
    }

    /// Edits a token key. Fails for a session key.
    fn change_key(
        &mut self,
        action: Action,
        handle: Handle,
        open: impl Fn(&Self, Handle) -> Outcome<OpenKey>,
        edit: impl Fn(&mut Key) -> Outcome<()>,
    ) -> Outcome<((), Vec<NodeStatus>)> {
        self.edit(action, handle, open, |key| {
            edit(key)?;
            if key.token { Ok(()) } else { Err(ReturnCode::INVALID_STATE.into()) }
        })
    }
}

fn set_boolean(key: &mut Key, attribute: Attribute, value: bool) -> Outcome<()> {
    // Once set, WRAP_WITH_TRUSTED can't be cleared. Otherwise, the owner could remove the
    // key's protection.
    let is_being_cleared = key.booleans.has(attribute) && !value;
    if attribute == Attribute::WrapWithTrusted && is_being_cleared {
        return Err(ReturnCode::ATTRIBUTE_READ_ONLY.into());
    }

    key.booleans = key.booleans.with(attribute, value);
    Ok(())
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

fn check_modifiable(key: &Key) -> Outcome<()> {
    if key.is_modifiable() { Ok(()) } else { Err(ReturnCode::ATTRIBUTE_READ_ONLY.into()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::test_support::{cluster, logged_in};
    use crate::types::KeyTemplate;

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
