//! TKW, the Triple DES key wrap of SP 800-38F (section 7). This is `wrapKey` mechanism 9.

use super::semiblock;
use crate::crypto::Error;
use cipher::KeyInit;
use des::TdesEde3;
use zeroize::Zeroizing;

/// The integrity check value ICV3 (SP 800-38F, section 7).
const ICV3: [u8; 4] = [0xa6; 4];

/// Wraps `plaintext`, which must be a multiple of 4 bytes and at least 8. The result is 4 bytes
/// longer.
pub(super) fn wrap(key: &[u8], plaintext: &[u8]) -> Result<Vec<u8>, Error> {
    semiblock::wrap(&cipher(key)?, &ICV3, plaintext)
}

/// Unwraps a blob from [`wrap`].
pub(super) fn unwrap(key: &[u8], blob: &[u8]) -> Result<Zeroizing<Vec<u8>>, Error> {
    semiblock::unwrap(&cipher(key)?, &ICV3, blob)
}

fn cipher(key: &[u8]) -> Result<TdesEde3, Error> {
    TdesEde3::new_from_slice(key).map_err(|_| Error::WrappingKey)
}
