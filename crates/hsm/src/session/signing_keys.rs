//! Caches a login's parsed private keys, because parsing an RSA key takes half as long as signing
//! with it.

use std::collections::HashMap;

use crate::crypto::Error;
use crate::crypto::engine::Engine;
use crate::crypto::signing_key::SigningKey;
use crate::types::Handle;

/// The maximum number of cached keys.
const LIMIT: usize = 256;

#[derive(Default)]
pub(crate) struct SigningKeys(HashMap<Handle, SigningKey>);

impl SigningKeys {
    /// Parses the PKCS#8 `private_key` and caches the result under `handle`. Parsing is skipped if
    /// the same key is already cached there.
    pub fn open(
        &mut self,
        handle: Handle,
        private_key: &[u8],
        engine: Engine,
    ) -> Result<&SigningKey, Error> {
        let Self(cache) = self;

        // Take the entry out, and put it back at the end, so that it never counts toward the limit.
        let cached_key = cache.remove(&handle).filter(|key| key.is(private_key));
        let is_full = cache.len() == LIMIT;
        if is_full {
            cache.clear();
        }

        let key = match cached_key {
            Some(key) => key,
            None => engine.open(private_key)?,
        };
        Ok(cache.entry(handle).insert_entry(key).into_mut())
    }

    /// Evicts a key that has been deleted.
    pub fn forget(&mut self, handle: Handle) {
        self.0.remove(&handle);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::curve;
    use crate::crypto::random;
    use crate::crypto::signed_hash::{self, HashScheme};

    #[test]
    fn cache_entry_is_replaced_if_its_handle_is_reused_for_a_different_key() {
        let mut random = random::from_seed(1, 0);
        let mut keys = SigningKeys::default();
        let curve = curve::by_id(2).unwrap();
        let pairs = [(); 2].map(|()| Engine::AwsLc.generate_ec(curve, &mut random).unwrap());
        for pair in [&pairs[0], &pairs[0], &pairs[1], &pairs[0]] {
            let key = keys.open(Handle(7), &pair.der, Engine::AwsLc).unwrap();
            let signature = key.sign_hash(HashScheme::Ecdsa, &[7; 32], &mut random).unwrap();
            let verified =
                signed_hash::verify(&pair.public.der, HashScheme::Ecdsa, &[7; 32], &signature);
            assert_eq!(verified, Ok(true));
        }
        for handle in 0..2 * LIMIT as u64 {
            keys.open(Handle(handle), &pairs[0].der, Engine::Portable).unwrap();
        }
        assert!(keys.0.len() <= LIMIT);
    }
}
