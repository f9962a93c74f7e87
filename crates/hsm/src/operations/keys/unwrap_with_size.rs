//! Unwraps a key that has no header. The caller supplies the key's length, because RFC 3394 key
//! wrap doesn't record it.

use zeroize::Zeroizing;

use crate::crypto::wrap::{self, Mechanism, Parameters};
use crate::session::Admitted;
use crate::types::event::Action;
use crate::types::{
    Answer, Attribute, Class, Handle, KeyOptions, KeyType, OpenKey, Outcome, Refusal,
};

/// The block length of AES key wrap in bytes. Zero padding must be shorter than one block.
const BLOCK_LENGTH: usize = 8;

/// A request to unwrap a key of a known type and length.
pub struct UnwrapWithSize {
    /// The encrypted key material, without a header.
    pub wrapped: Vec<u8>,
    /// The handle of the AES key to decrypt with.
    pub unwrapping_key: Handle,
    /// The mechanism that the key was wrapped with.
    pub mechanism: Mechanism,
    /// The initialization vector, if it isn't the mechanism's default.
    pub vector: Option<Vec<u8>>,
    /// The numeric key type, such as 31 for AES.
    pub key_type: u32,
    /// The length of the key in bytes before it was padded and wrapped.
    pub size: Option<u32>,
    /// The expected modulus size in bits. Checked only for RSA keys.
    pub modulus_bits: Option<u32>,
    /// The label, ID, sharing and other settings for the new key.
    pub options: KeyOptions,
}

impl Admitted<'_> {
    /// Unwraps a key of a known type and length, and stores it.
    ///
    /// Fails with 0xbe (unwrap failed) if the key can't be unwrapped, or 0x33 (bad arguments) if
    /// its type or length doesn't match the request.
    pub fn unwrap_with_size(&mut self, request: &UnwrapWithSize) -> Answer<Handle> {
        let mut answer = self.answering(|hsm| {
            hsm.prepare_new_key_event(Action::Unwrap, !request.options.session);
            let unwrapped = hsm.unwrap_and_check_size(request)?;
            let (handle, _statuses) = hsm.create_key(unwrapped)?;
            Ok((handle, Vec::new()))
        });

        // The response to `unwrap_with_size` has no per-node statuses, because they aren't printed.
        answer.status.nodes = None;
        answer
    }

    /// Unwraps a key and checks its type and size, without storing it.
    fn unwrap_and_check_size(&mut self, request: &UnwrapWithSize) -> Outcome<OpenKey> {
        let owner = self.require_crypto_user()?.id;
        let key_type = u8::try_from(request.key_type).ok().and_then(KeyType::from_number);
        let key_type = key_type.ok_or_else(|| {
            Refusal::arguments(format!("{} is not the type of a key", request.key_type))
        })?;

        let padded = self.unwrap_padded(request)?;
        let bytes = strip_zero_padding(padded, request.size)?;

        let class = match key_type {
            KeyType::Rsa | KeyType::Dsa | KeyType::Ec => Class::Private,
            _ => Class::Secret,
        };

        let template = self.template(&request.options, class, key_type);
        let unwrapped = self.new_unwrapped(class, key_type, bytes, &template, owner)?;
        if key_type == KeyType::Rsa
            && let Some(bits) = request.modulus_bits
            && bits != unwrapped.key.modulus_bits
        {
            return Err(Refusal::arguments("the modulus has another length"));
        }
        Ok(unwrapped)
    }

    /// Decrypts the wrapped key, without removing any zero padding.
    fn unwrap_padded(&mut self, request: &UnwrapWithSize) -> Outcome<Zeroizing<Vec<u8>>> {
        let mut permit = self.permit();
        let key = self.wrapping_key(request.unwrapping_key, Attribute::Unwrap, &mut permit)?;
        let iv = request.vector.as_deref();
        if iv.is_some() && request.mechanism == Mechanism::NistAesWrapPad {
            // RFC 5649 derives its IV from the length, so the caller can't choose one.
            return Err(Refusal::arguments("this mechanism takes no initialization vector"));
        }
        self.redeem(&mut permit)?;

        let parameters = Parameters { initialization_vector: iv, ..Parameters::default() };
        let random = self.session.random();
        Ok(wrap::unwrap(request.mechanism, &parameters, key.as_key(), &request.wrapped, random)?)
    }
}

/// Removes zero padding by truncating the key to `size` bytes, if given. Fails if the key is
/// shorter than that, or if the padding has a nonzero byte or is a whole block or longer.
pub(super) fn strip_zero_padding(
    mut bytes: Zeroizing<Vec<u8>>,
    size: Option<u32>,
) -> Outcome<Zeroizing<Vec<u8>>> {
    let Some(size) = size else { return Ok(bytes) };
    let size = usize::try_from(size).unwrap_or(usize::MAX);
    let wrong_size = || Refusal::arguments("the key has another size");
    let padding = bytes.get(size..).ok_or_else(wrong_size)?;
    if padding.len() >= BLOCK_LENGTH || padding.iter().any(|byte| *byte != 0) {
        return Err(wrong_size());
    }

    bytes.truncate(size);
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_zero_padding_in_last_block_is_stripped() {
        let strip_zero_padding = |bytes: &[u8], size| {
            super::strip_zero_padding(Zeroizing::new(bytes.to_vec()), Some(size))
                .map(|key| key.to_vec())
                .ok()
        };
        assert_eq!(strip_zero_padding(&[1, 2, 3, 0], 3), Some(vec![1, 2, 3]));
        assert_eq!(strip_zero_padding(&[1, 2, 3, 0], 4), Some(vec![1, 2, 3, 0]));
        assert_eq!(strip_zero_padding(&[1, 2, 3, 4], 3), None);
        assert_eq!(strip_zero_padding(&[1, 2, 3, 4], 5), None);
        assert_eq!(strip_zero_padding(&[0; 16], 8), None);
        assert_eq!(strip_zero_padding(&[0; 16], u32::MAX), None);
    }
}
