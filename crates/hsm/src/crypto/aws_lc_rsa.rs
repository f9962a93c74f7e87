//! Raw RSA through AWS-LC's C API, because `aws-lc-rs` doesn't expose it. AWS-LC blinds private-key
//! operations and zeroizes memory when it frees it.

use std::ptr::NonNull;

use aws_lc_sys::{
    CBS, ERR_clear_error, EVP_PKEY_free, EVP_PKEY_get1_RSA, EVP_parse_private_key, RSA,
    RSA_NO_PADDING, RSA_free, RSA_sign_raw, RSA_size,
};

/// A private key loaded into AWS-LC.
pub(super) struct RsaKey(NonNull<RSA>);

// SAFETY: nothing else has a pointer to the key, and AWS-LC doesn't bind keys to threads.
unsafe impl Send for RsaKey {}

impl RsaKey {
    /// Parses a PKCS#8 key. Returns `None` if AWS-LC doesn't support it.
    pub fn open(private_key: &[u8]) -> Option<Self> {
        let mut rest = CBS { data: private_key.as_ptr(), len: private_key.len() };
        // SAFETY: `rest` covers exactly `private_key`, which AWS-LC copies. `EVP_PKEY_get1_RSA`
        // increments the RSA key's reference count, so the key outlives the `EVP_PKEY`.
        unsafe {
            let key = NonNull::new(EVP_parse_private_key(&mut rest));
            let rsa = key.and_then(|key| {
                let rsa = NonNull::new(EVP_PKEY_get1_RSA(key.as_ptr()));
                EVP_PKEY_free(key.as_ptr());
                rsa
            });
            ERR_clear_error();
            rsa.map(Self)
        }
    }

    /// Signs `block` with raw RSA (no padding). Returns `None` if `block`, read as a big-endian
    /// integer, is greater than or equal to the modulus.
    pub fn sign(&self, block: &[u8]) -> Option<Vec<u8>> {
        let key = self.0.as_ptr();
        // SAFETY: the key is valid, and both the input and the output buffer are `length` bytes
        // long.
        unsafe {
            let length = usize::try_from(RSA_size(key)).ok()?;
            // AWS-LC requires the input to be as long as the modulus, so left-pad it with zeros.
            let mut whole = vec![0; length.checked_sub(block.len())?];
            whole.extend_from_slice(block);
            let (mut signature, mut written) = (vec![0; length], 0);
            let (output, data) = (signature.as_mut_ptr(), whole.as_ptr());
            let signed =
                RSA_sign_raw(key, &mut written, output, length, data, length, RSA_NO_PADDING);
            ERR_clear_error();
            (signed == 1 && written == length).then_some(signature)
        }
    }
}

impl Drop for RsaKey {
    fn drop(&mut self) {
        // SAFETY: `self` holds the only reference to the key, which is not used again.
        unsafe { RSA_free(self.0.as_ptr()) };
    }
}
