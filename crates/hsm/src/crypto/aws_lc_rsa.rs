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
        let mut input = CBS { data: private_key.as_ptr(), len: private_key.len() };

        // SAFETY: `input` covers exactly `private_key`, which AWS-LC copies. `EVP_PKEY_get1_RSA`
        // increments the RSA key's reference count, so the key outlives the `EVP_PKEY`.
        unsafe {
            let Some(key) = NonNull::new(EVP_parse_private_key(&mut input)) else {
                ERR_clear_error();
                return None;
            };

            let rsa = NonNull::new(EVP_PKEY_get1_RSA(key.as_ptr()));
            EVP_PKEY_free(key.as_ptr());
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
            let mut input = vec![0; length.checked_sub(block.len())?];
            input.extend_from_slice(block);

            let mut signature = vec![0; length];
            let mut written = 0;
            let status = RSA_sign_raw(
                key,
                &mut written,
                signature.as_mut_ptr(),
                length,
                input.as_ptr(),
                length,
                RSA_NO_PADDING,
            );
            ERR_clear_error();

            let succeeded = status == 1 && written == length;
            if succeeded { Some(signature) } else { None }
        }
    }
}

impl Drop for RsaKey {
    fn drop(&mut self) {
        // SAFETY: `self` holds the only reference to the key, which is not used again.
        unsafe { RSA_free(self.0.as_ptr()) };
    }
}
