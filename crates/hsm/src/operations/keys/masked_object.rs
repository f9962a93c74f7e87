//! Masked objects: backups of keys, encrypted under the cluster's masking key. A restored key has
//! all its attributes except `OBJ_ATTR_TRUSTED`. Only the same cluster and its clones can read a
//! masked object, so even non-extractable keys can be backed up.

use crate::crypto::seal::{self, SealingKey};
use crate::session::Admitted;
use crate::types::event::Action;
use crate::types::record;
use crate::types::{Answer, Class, Handle, ReturnCode, Service};

/// The prefix of a masked object. It is also the encryption context.
const FORMAT: &[u8] = b"kmu masked object 1\n";

/// Domain separation label for deriving the masking key from the cluster key.
const MASKING_KEY_CONTEXT: &[u8] = b"kmu masking key 1";

impl Admitted<'_> {
    /// Exports a key as a masked object. Only the owner may do this. If the key has a management
    /// quorum, this needs and consumes an approved token.
    ///
    /// Fails with 0xa8 (invalid handle) if the user can't see the key, or 0xc6 (access denied) if
    /// another user owns it.
    pub fn extract_masked_object(&mut self, handle: Handle) -> Answer<Vec<u8>> {
        self.prepare_audit_event(Action::Extract, handle);
        self.answering_locally(|hsm| {
            let open = hsm.open_own_key(handle)?;
            hsm.pending_event.withdraw_if_session_key(&open.key);

            let masking_key = masking_key(hsm.require_crypto_user()?.cluster_key);
            let mut permit = hsm.permit();
            permit.require(&open.key, Service::ManageKey);
            hsm.redeem(&mut permit)?;

            hsm.note_export(&open.key);
            let record = record::encode(&open.key, &open.material);
            let sealed = seal::seal(&masking_key, &record, FORMAT, hsm.session.random())?;
            Ok([FORMAT, &sealed].concat())
        })
    }

    /// Restores a key from a masked object under a new handle. The key keeps its owner, sharing,
    /// quorum and attributes, except for TRUSTED.
    ///
    /// Fails with 0xbe (unwrap failed) if the object wasn't masked by this cluster or a clone, 0xc6
    /// (access denied) if another user owns the key, or 0xb4 (duplicate key ID) if the key's ID is
    /// taken and duplicates aren't allowed.
    pub fn insert_masked_object(&mut self, masked: &[u8], minimum_servers: u8) -> Answer<Handle> {
        self.prepare_creation_event(Action::Insert);
        self.creating(minimum_servers, |hsm| {
            let user = hsm.require_crypto_user()?;
            let sealed = masked.strip_prefix(FORMAT).ok_or(ReturnCode::UNWRAP_FAILED)?;
            let record = seal::unseal(&masking_key(user.cluster_key), sealed, FORMAT)
                .map_err(|_| ReturnCode::UNWRAP_FAILED)?;
            let restored = record::decode(&record).ok_or(ReturnCode::UNWRAP_FAILED)?;

            if restored.key.owner != user.id {
                return Err(ReturnCode::ACCESS_DENIED.into());
            }
            hsm.pending_event.withdraw_if_session_key(&restored.key);
            if restored.key.class != Class::Public {
                hsm.check_strength(&restored.key, &restored.material)?;
            }
            hsm.create_key(restored)
        })
    }
}

fn masking_key(cluster_key: &SealingKey) -> SealingKey {
    seal::derived_key(MASKING_KEY_CONTEXT, cluster_key)
}
