//! Turns session keys into token keys, which outlive the session.

use crate::session::Admitted;
use crate::store::{KeyFilter, View};
use crate::types::event::Action;
use crate::types::{Answer, Class, Handle, Key, Refusal, ReturnCode};

impl Admitted<'_> {
    /// Sets TOKEN: a session key becomes a token key, keeps its handle and is copied to the other
    /// nodes. A token key can't become a session key again.
    ///
    /// Fails with 0xa8 (invalid handle) if the user can't see the key, 0xc6 (access denied) if
    /// another user owns it, or 0xb4 (duplicate key ID) if a token key has the same ID and
    /// duplicates aren't allowed.
    pub fn set_token(&mut self, handle: Handle, token: bool) -> Answer<()> {
        let modify = |key: &mut Key| {
            if key.token && !token {
                return Err(ReturnCode::ATTRIBUTE_READ_ONLY.into());
            }
            key.token = token;
            Ok(())
        };
        self.answering(|hsm| hsm.edit(Action::Modify, handle, Self::open_own_key, modify))
    }

    /// Turns a session key into a token key, provided that its label is unique among the token keys
    /// visible to its owner.
    ///
    /// Fails with 0x33 (bad arguments) if the label is taken, and otherwise like
    /// [`Admitted::set_token`].
    pub fn keep_as_only(&mut self, handle: Handle) -> Answer<()> {
        let persist = |key: &mut Key| {
            key.token = true;
            Ok(())
        };
        let check_label = |state: &View<'_>, key: &Key| {
            let same_label = KeyFilter {
                label: Some(key.label.as_str().to_owned()),
                // Besides owned and shared keys, a user can see all public keys.
                visible_to: Some((key.owner, Class::Public.number())),
                ..KeyFilter::default()
            };

            match state.find_keys(&same_label)?.as_slice() {
                [] => Ok(()),
                _ => Err(Refusal::arguments("another key has this label")),
            }
        };
        self.answering(|hsm| {
            hsm.edit_if(Action::Modify, handle, Self::open_own_key, persist, check_label)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::thread;

    use super::*;
    use crate::cluster::fault::Operation;
    use crate::cluster::settings::Settings;
    use crate::operations::search::find_key::FindKey;
    use crate::session::Session;
    use crate::test_support::{cluster, cluster_with, with_client_5};
    use crate::types::{HsmType, KeyId, KeyTemplate, KeyType, Label};

    fn make(session: &mut Session) -> Handle {
        let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
        template.token = false;
        let mut request = session.begin(Operation::Create);
        request.generate_key(KeyType::Aes, 32, &template).into_result().unwrap()
    }

    /// The key keeps its handle and its value.
    #[test]
    fn key_outlives_its_session_after_it_is_changed_to_a_token_key() {
        let cluster = cluster_with(Settings { max_keys: 1, ..Settings::default() });
        let mut session = with_client_5(&cluster);
        let handle = make(&mut session);
        let mut request = session.begin(Operation::Set);
        let check_value = request.describe_key(handle).into_result().unwrap().check_value;
        for _ in 0..2 {
            request.set_token(handle, true).into_result().unwrap();
            let found = request.find_key(&FindKey::default()).into_result().unwrap();
            assert_eq!(found, [handle]);
        }
        let other = make(&mut session);
        let mut request = session.begin(Operation::Set);
        let refused = request.set_token(other, true).into_result().unwrap_err();
        assert_eq!(refused.code, ReturnCode::KEY_STORE_FULL);
        assert!(!request.describe_key(other).into_result().unwrap().token);
        drop(session);
        let mut session = with_client_5(&cluster);
        let request = session.begin(Operation::Find);
        let kept = request.describe_key(handle).into_result().unwrap();
        assert_eq!((kept.token, kept.check_value), (true, check_value));
        assert!(request.describe_key(other).value.is_none());
    }

    /// One thread persists session keys while another deletes, relabels or also persists them.
    #[test]
    fn concurrent_key_changes_do_not_lose_updates() {
        let cluster = cluster_with(Settings { max_keys: 1_000, ..Settings::default() });
        let mut first = with_client_5(&cluster);
        let mut second = first.another().unwrap();
        for round in 0..150 {
            let key = make(&mut first);
            let other = || {
                let mut request = second.begin(Operation::Set);
                match round % 3 {
                    0 => request.delete_key(key),
                    1 => {
                        let booleans = request.describe_key(key).into_result().unwrap().booleans;
                        let mut template = KeyTemplate::new(booleans);
                        template.label = Label::new("new").unwrap();
                        request.edit_key(key, &template)
                    }
                    _ => request.set_token(key, true),
                }
            };
            let (kept, changed) = thread::scope(|scope| {
                let changed = scope.spawn(other);
                let kept = first.begin(Operation::Set).set_token(key, true);
                (kept, changed.join().unwrap())
            });
            changed.into_result().unwrap();
            let request = first.begin(Operation::Find);
            let found = request.find_key(&FindKey::default()).into_result().unwrap();
            if round % 3 == 0 {
                assert!(!found.contains(&key), "{round}: {kept:?}");
            } else {
                kept.into_result().unwrap();
                let key = request.describe_key(key).into_result().unwrap();
                assert!(key.token && (round % 3 == 2 || key.label.as_str() == "new"), "{round}");
            }
        }
    }

    #[test]
    fn key_with_a_duplicate_id_cannot_become_a_token_key_on_the_hsm1_model() {
        for (hsm_type, code) in
            [(HsmType::Hsm1, ReturnCode::DUPLICATE_KEY_ID), (HsmType::Hsm2m, ReturnCode::SUCCESS)]
        {
            let cluster = cluster();
            cluster.set_hsm_type(hsm_type).unwrap();
            let mut sessions = [(); 2].map(|()| with_client_5(&cluster));
            let mut template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
            (template.token, template.id) = (false, KeyId::new("same").unwrap());
            let [mut first, mut second] = sessions.each_mut().map(|it| it.begin(Operation::Create));
            let keys = [&mut first, &mut second]
                .map(|it| it.generate_key(KeyType::Aes, 32, &template).into_result().unwrap());
            first.set_token(keys[0], true).into_result().unwrap();
            assert_eq!(second.set_token(keys[1], true).status.code, code, "{hsm_type:?}");
        }
    }
}
