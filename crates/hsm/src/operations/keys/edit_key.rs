//! Modifying and copying keys for PKCS#11 and JCE clients. These clients can change more attributes
//! than CloudHSM's command-line tools can.

use std::cell::Cell;

use crate::session::Admitted;
use crate::types::event::Action;
use crate::types::{
    Answer, Attribute, Handle, Key, KeyTemplate, NodeStatus, Outcome, ReturnCode, Status,
};

/// The boolean attributes that a template can't change: only an officer sets TRUSTED, and the HSM
/// sets the others.
const READ_ONLY: [Attribute; 4] =
    [Attribute::Local, Attribute::Trusted, Attribute::AlwaysSensitive, Attribute::NeverExtractable];

impl Admitted<'_> {
    /// Sets a key's label, ID, boolean attributes and client-defined attributes from a template.
    /// Works on both token keys and session keys.
    ///
    /// Fails with 0xaa (attribute read-only) if the key isn't modifiable, or if the change would
    /// weaken its protection.
    pub fn edit_key(&mut self, handle: Handle, template: &KeyTemplate) -> Answer<()> {
        let outcome = self.edit_own_key(handle, |key| edit(key, template));
        self.answer(outcome)
    }

    /// Like [`Admitted::edit_key`], but `change` builds the template from the key. If the key is
    /// modified concurrently, `change` is called again, so that no update is lost.
    ///
    /// # Errors
    /// Returns any error from `change`, and otherwise fails like [`Admitted::edit_key`].
    pub fn edit_key_with<E: From<Status>>(
        &mut self,
        handle: Handle,
        change: impl Fn(&Key) -> Result<KeyTemplate, E>,
    ) -> Result<(), E> {
        // The edit can fail only with a return code, so keep the caller's own error aside.
        let caller_error = Cell::new(None);
        let outcome = self.edit_own_key(handle, |key| match change(key) {
            Ok(template) => edit(key, &template),
            Err(error) => {
                caller_error.set(Some(error));
                // This code aborts the edit. The caller gets its own error instead.
                Err(ReturnCode::ATTRIBUTE_READ_ONLY.into())
            }
        });
        let answer = self.answer(outcome);

        match caller_error.into_inner() {
            Some(error) => Err(error),
            None => answer.into_result().map_err(E::from),
        }
    }

    /// Copies a key, applying `template` as [`Admitted::edit_key`] does. The copy has the same
    /// users and quorum. If the key isn't modifiable, TOKEN is the only attribute that `template`
    /// may change.
    ///
    /// Fails with the same codes as [`Admitted::edit_key`]. Also fails if the copy can't be stored,
    /// for example because the store is full or duplicate key IDs aren't allowed.
    pub fn copy_key(&mut self, handle: Handle, template: &KeyTemplate) -> Answer<Handle> {
        self.prepare_new_key_event(Action::Create, template.token);
        self.answering(|hsm| {
            let mut copy = hsm.open_own_key(handle)?;
            let original = copy.key.clone();
            apply(&mut copy.key, template)?;
            if !original.is_modifiable() && copy.key != original {
                return Err(ReturnCode::ATTRIBUTE_READ_ONLY.into());
            }

            copy.key.token = template.token;
            hsm.create_key(copy)
        })
    }

    fn edit_own_key(
        &mut self,
        handle: Handle,
        edit: impl Fn(&mut Key) -> Outcome<()>,
    ) -> Outcome<((), Vec<NodeStatus>)> {
        self.edit(Action::Modify, handle, Self::open_own_key, edit)
    }
}

fn edit(key: &mut Key, template: &KeyTemplate) -> Outcome<()> {
    if !key.is_modifiable() {
        return Err(ReturnCode::ATTRIBUTE_READ_ONLY.into());
    }
    apply(key, template)
}

/// Gives `key` the attributes in `template`. Fails if that would weaken the key's protection.
fn apply(key: &mut Key, template: &KeyTemplate) -> Outcome<()> {
    let old = key.booleans;
    let new = template.booleans;
    let loses_protection = [Attribute::Sensitive, Attribute::WrapWithTrusted]
        .into_iter()
        .any(|attribute| old.has(attribute) && !new.has(attribute));
    let becomes_extractable = !old.has(Attribute::Extractable) && new.has(Attribute::Extractable);
    if loses_protection || becomes_extractable {
        return Err(ReturnCode::ATTRIBUTE_READ_ONLY.into());
    }

    // Take the template's boolean attributes, except for the read-only ones.
    key.booleans = new;
    for attribute in READ_ONLY {
        key.booleans = key.booleans.with(attribute, old.has(attribute));
    }

    key.label = template.label.clone();
    key.id = template.id.clone();
    if !template.modifiable {
        key.freeze();
    }

    for (attribute, value) in &template.others {
        key.set_other(*attribute, value.clone());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::test_support::{cluster, with_client_5};
    use crate::types::{Class, KeyType, Label};

    #[test]
    fn editing_or_copying_a_key_cannot_weaken_its_protection() {
        let mut session = with_client_5(&cluster());
        let mut request = session.begin(Operation::Create);
        for token in [false, true] {
            let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
            template.token = token;
            let key = request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();
            template.label = Label::new("new").unwrap();
            template.booleans = template.booleans.with(Attribute::Extractable, false);
            request.edit_key(key, &template).into_result().unwrap();
            let copy = request.copy_key(key, &template).into_result().unwrap();
            for handle in [key, copy] {
                let key = request.describe_key(handle).into_result().unwrap();
                assert_eq!((key.label.as_str(), key.token), ("new", token));
                assert!(key.booleans.has(Attribute::Local));
                assert!(!key.booleans.has(Attribute::Extractable));
            }
            for lost in [
                template.booleans.with(Attribute::Extractable, true),
                template.booleans.with(Attribute::Sensitive, false),
            ] {
                template.booleans = lost;
                let refused = request.edit_key(key, &template).into_result().unwrap_err();
                assert_eq!(refused.code, ReturnCode::ATTRIBUTE_READ_ONLY);
                request.copy_key(key, &template).into_result().unwrap_err();
            }
        }
    }

    #[test]
    fn editing_a_key_preserves_concurrent_changes_to_its_attributes() {
        let mut session = with_client_5(&cluster());
        let own = |key: &Key| KeyTemplate { token: key.token, ..KeyTemplate::new(key.booleans) };
        for token in [false, true] {
            let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
            template.token = token;
            let mut request = session.begin(Operation::Create);
            let key = request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap();
            let other = Cell::new(Some(session.another().unwrap()));
            let name = |seen: &Key| {
                if let Some(mut other) = other.take() {
                    let booleans = seen.booleans.with(Attribute::Extractable, false);
                    let hidden = KeyTemplate { booleans, ..own(seen) };
                    other.begin(Operation::Set).edit_key(key, &hidden).into_result().unwrap();
                }
                Ok::<_, Status>(KeyTemplate { label: Label::new("new").unwrap(), ..own(seen) })
            };
            let mut request = session.begin(Operation::Set);
            request.edit_key_with(key, name).unwrap();
            let key = request.describe_key(key).into_result().unwrap();
            assert_eq!(key.label.as_str(), "new");
            assert!(!key.booleans.has(Attribute::Extractable), "token: {token}");
        }
    }
}
