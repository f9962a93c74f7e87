//! Decides whether a key's length in the output must match exactly.

use super::tokenize::long_value_lengths;
use kmu_hsm::key::{Class, Key, KeyType};

/// Whether `printed` shows a long key length, and the last of the session's `keys` with that length
/// is of a type whose length isn't random.
pub fn is_fixed(printed: &[String], keys: impl FnOnce() -> Vec<Key>) -> bool {
    let Some(length) = long_value_lengths(printed).next() else { return false };
    let last_key = keys().into_iter().rfind(|key| key.value_length as usize == length);
    last_key.is_some_and(|key| !has_random_length(&key))
}

/// Whether the length of the encoded key varies among keys of the same size.
fn has_random_length(key: &Key) -> bool {
    matches!((key.key_type, key.class), (KeyType::Rsa, Class::Private) | (KeyType::Dsa, _))
}
