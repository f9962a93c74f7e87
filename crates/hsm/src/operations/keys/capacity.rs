//! Enforces the maximum number of keys in a store.

use crate::cluster::hsm_type;
use crate::store::View;
use crate::types::{Class, Key, MAX_KEYS, MAX_KEYS_OF_TYPE, Outcome, ReturnCode};

/// Checks that adding `new_keys` to `key_store` wouldn't exceed `max_keys`. If no
/// limit is configured, uses the quota of the HSM type, which is read from `cluster_state`.
pub(crate) fn check_capacity<'a>(
    key_store: &View<'_>,
    cluster_state: &View<'_>,
    new_keys: impl Iterator<Item = &'a Key>,
    max_keys: u64,
) -> Outcome<()> {
    let mut added = KeyCount::default();
    for key in new_keys {
        added.add(key.class.number(), 1);
    }
    if added.all == 0 {
        return Ok(());
    }

    let mut total = added;
    for (class, count) in key_store.keys_by_class()? {
        total.add(class, count);
    }

    let has_capacity = if max_keys == MAX_KEYS_OF_TYPE {
        fits_hsm_type(cluster_state, total, added)?
    } else {
        total.all <= max_keys
    };
    if has_capacity { Ok(()) } else { Err(ReturnCode::KEY_STORE_FULL.into()) }
}

/// Like [`check_capacity`], for keys that are stored in the cluster's own database.
pub(crate) fn check_token_capacity<'a>(
    cluster_state: &View<'_>,
    new_keys: impl Iterator<Item = &'a Key>,
    max_keys: u64,
) -> Outcome<()> {
    check_capacity(cluster_state, cluster_state, new_keys, max_keys)
}

/// Whether the `total` number of keys, which includes those `added`, is within the HSM's quotas.
fn fits_hsm_type(state: &View<'_>, total: KeyCount, added: KeyCount) -> Outcome<bool> {
    // Every HSM type has room for at least `MAX_KEYS` keys, so there is no need to read the type
    // from the database.
    if total.all <= MAX_KEYS {
        return Ok(true);
    }

    let (quota, asymmetric_quota) = hsm_type::read(state)?.room_for_keys();
    if added.asymmetric > 0 && total.asymmetric > asymmetric_quota {
        return Ok(false);
    }
    Ok(total.all <= quota)
}

/// A number of keys, and how many of them are public or private keys.
#[derive(Clone, Copy, Default)]
struct KeyCount {
    all: u64,
    asymmetric: u64,
}

impl KeyCount {
    fn add(&mut self, class: u8, count: u64) {
        self.all = self.all.saturating_add(count);
        if class != Class::Secret.number() {
            self.asymmetric = self.asymmetric.saturating_add(count);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::operations::keys::new_key::{self, Origin};
    use crate::store::{KeyIndex, KeyRow, Store};
    use crate::types::{HsmType, KeyTemplate, KeyType};

    /// Creates an in-memory store with the given numbers of secret and public keys. The keys are
    /// dummies that can't be decrypted.
    fn state(hsm_type: HsmType, secret: u64, public: u64) -> Store {
        let mut state = Store::in_memory().unwrap();
        let change = state.change().unwrap();
        hsm_type::write(&change, hsm_type).unwrap();
        for serial in 1..=secret + public {
            let class = if serial <= secret { Class::Secret } else { Class::Public };
            let index = KeyIndex {
                handle: serial,
                serial,
                class: class.number(),
                key_type: 31,
                label: String::new(),
                id: Vec::new(),
                owner: 3,
                shared_with: Vec::new(),
                check_value: Vec::new(),
                modulus: Vec::new(),
                created: 0,
            };
            change.insert_key(&KeyRow { index, sealed: Vec::new() }).unwrap();
        }
        change.commit().unwrap();
        state
    }

    #[test]
    fn key_capacity_depends_on_hsm_type() {
        let key = |class| {
            let template = KeyTemplate::initial(Class::Secret, KeyType::Aes);
            let secret = new_key::secret(
                &template,
                3,
                Origin::Generated,
                KeyType::Aes,
                [0; 3],
                Vec::new().into(),
            );
            Key { class, ..secret.key }
        };
        let fits = |state: &Store, class, limit| {
            let stored = state.read();
            check_capacity(&stored, &stored, [key(class)].iter(), limit).is_ok()
        };
        let (secret, public) = (Class::Secret, Class::Public);
        let first = state(HsmType::Hsm1, 3_299, 0);
        assert!(fits(&first, secret, MAX_KEYS_OF_TYPE) && fits(&first, public, MAX_KEYS_OF_TYPE));
        let first = state(HsmType::Hsm1, 3_300, 0);
        assert!(!fits(&first, secret, MAX_KEYS_OF_TYPE) && fits(&first, secret, 3_301));
        let second = state(HsmType::Hsm2m, 1, 3_333);
        assert!(
            fits(&second, secret, MAX_KEYS_OF_TYPE) && !fits(&second, public, MAX_KEYS_OF_TYPE)
        );
        assert!(fits(&second, public, 3_335) && !fits(&second, secret, 3_334));
        let second = state(HsmType::Hsm2m, 16_666, 0);
        assert!(!fits(&second, secret, MAX_KEYS_OF_TYPE));
    }
}
