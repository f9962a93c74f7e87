//! Decides whether a key's length in the output must match exactly.

use super::tokenize::long_value_lengths;
use kmu_hsm::key::{Class, Key, KeyType};

/// Whether a step's output, `printed`, has the length of a key whose type has no random length.
///
/// That key is the one that the step has wrapped, if any. For a long `OBJ_ATTR_VALUE_LEN`, which
/// may come from an earlier command's file, it is the last of the session's `keys` with that length.
pub fn is_fixed(
    printed: &[String],
    wrapped_key: Option<&Key>,
    keys: impl FnOnce() -> Vec<Key>,
) -> bool {
    if let Some(key) = wrapped_key {
        return !has_random_length(key);
    }

    let Some(length) = long_value_lengths(printed).next() else { return false };
    let last_key = keys().into_iter().rfind(|key| key.value_length as usize == length);
    last_key.is_some_and(|key| !has_random_length(&key))
}

/// Whether the length of the encoded key varies among keys of the same size.
fn has_random_length(key: &Key) -> bool {
    matches!((key.key_type, key.class), (KeyType::Rsa, Class::Private) | (KeyType::Dsa, _))
}
