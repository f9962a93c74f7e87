//! Changing the attributes of keys.

use crate::cluster::hsm_type;
use crate::session::Admitted;
use crate::types::attribute::USES;
use crate::types::event::Action;
use crate::types::{
    Answer, Attribute, AttributeNumber, Handle, HsmType, Key, KeyId, KeyType, Label, NodeStatus,
    OpenKey, Outcome, Reason, Refusal, ReturnCode,
};

/// The boolean attributes that `change_attribute` lets a key's owner change, in addition to the key
/// usage flags.
const SET_BY_OWNER: [Attribute; 2] = [Attribute::Destroyable, Attribute::WrapWithTrusted];

impl Admitted<'_> {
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

    /// Makes a key non-extractable, which can't be undone.
    ///
    /// Fails with 0x82 (invalid state) on hsm1.medium, or 0xaa (attribute read-only) if the key
    /// isn't modifiable.
    #[doc(hidden)]
    pub fn clear_extractable(&mut self, handle: Handle) -> Answer<()> {
        self.prepare_audit_event(Action::Modify, handle);
        self.answering(|hsm| {
            if hsm_type::read(&hsm.session.state().read())? == HsmType::Hsm1 {
                return Err(Reason::FirstType.into());
            }
            hsm.edit(Action::Modify, handle, Self::open_own_key, |key| {
                check_modifiable(key)?;
                set_boolean(key, Attribute::Extractable, false)
            })
        })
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
    pub(super) fn change_key(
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

fn check_modifiable(key: &Key) -> Outcome<()> {
    if key.is_modifiable() { Ok(()) } else { Err(ReturnCode::ATTRIBUTE_READ_ONLY.into()) }
}
