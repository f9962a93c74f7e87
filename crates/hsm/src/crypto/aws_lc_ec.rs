//! Elliptic-curve operations through AWS-LC's C API, because `aws-lc-rs` lacks P-224 and only signs
//! certain hash types on each curve. Functions return `None` if AWS-LC rejects a key or point.
//! AWS-LC zeroizes memory when it frees it.

use std::ffi::c_int;
use std::ptr::{self, NonNull};

use aws_lc_sys::{
    BIGNUM, BN_bin2bn, BN_bn2bin_padded, BN_free, EC_GROUP, EC_KEY, EC_KEY_free,
    EC_KEY_generate_key, EC_KEY_get0_private_key, EC_KEY_get0_public_key, EC_KEY_new,
    EC_KEY_set_group, EC_KEY_set_private_key, EC_KEY_set_public_key, EC_POINT, EC_POINT_free,
    EC_POINT_mul, EC_POINT_new, EC_POINT_oct2point, EC_POINT_point2oct, EC_group_p224,
    EC_group_p256, EC_group_p384, EC_group_p521, ECDH_compute_key, ECDSA_SIG_free, ECDSA_SIG_get0,
    ECDSA_SIG_new, ECDSA_SIG_set0, ECDSA_do_sign, ECDSA_do_verify, ERR_clear_error,
    point_conversion_form_t,
};
use zeroize::Zeroizing;

/// A curve that AWS-LC implements.
#[derive(Clone, Copy)]
pub(super) struct AwsLcCurve {
    group: unsafe extern "C" fn() -> *const EC_GROUP,
    /// The byte length of both a coordinate and the group order.
    length: usize,
}

pub(super) const P224: AwsLcCurve = AwsLcCurve { group: EC_group_p224, length: 28 };
pub(super) const P256: AwsLcCurve = AwsLcCurve { group: EC_group_p256, length: 32 };
pub(super) const P384: AwsLcCurve = AwsLcCurve { group: EC_group_p384, length: 48 };
pub(super) const P521: AwsLcCurve = AwsLcCurve { group: EC_group_p521, length: 66 };

/// An owned pointer to an AWS-LC object, with the function that frees it.
struct OwnedPtr<T> {
    pointer: NonNull<T>,
    free: unsafe extern "C" fn(*mut T),
}

impl<T> OwnedPtr<T> {
    /// Takes ownership of `value`. Returns `None` if it is null.
    ///
    /// # Safety
    /// `value` must be null, or point to a live object that `free` releases. Nothing else may free
    /// the object, unless the `OwnedPtr` is given up with `mem::forget`.
    unsafe fn new(value: *mut T, free: unsafe extern "C" fn(*mut T)) -> Option<Self> {
        NonNull::new(value).map(|pointer| Self { pointer, free })
    }

    fn get(&self) -> *mut T {
        self.pointer.as_ptr()
    }
}

impl<T> Drop for OwnedPtr<T> {
    fn drop(&mut self) {
        // SAFETY: by the contract of `new`, this value owns the object, and the function frees it.
        unsafe { (self.free)(self.get()) };
    }
}

/// Converts an AWS-LC return code to an `Option`, clearing the error queue on failure.
fn succeeded(returned: c_int) -> Option<()> {
    if returned != 1 {
        // SAFETY: this only clears the calling thread's error queue.
        unsafe { ERR_clear_error() };
        return None;
    }
    Some(())
}

fn number(bytes: &[u8]) -> Option<OwnedPtr<BIGNUM>> {
    // SAFETY: the pointer and length come from the same slice, and the result is null or newly
    // allocated.
    unsafe { OwnedPtr::new(BN_bin2bn(bytes.as_ptr(), bytes.len(), ptr::null_mut()), BN_free) }
}

impl AwsLcCurve {
    fn group(self) -> *const EC_GROUP {
        // SAFETY: the function takes no arguments and returns a pointer to a static group.
        unsafe { (self.group)() }
    }

    /// The length of an uncompressed point: a prefix byte and two coordinates.
    fn point_length(self) -> usize {
        1 + 2 * self.length
    }

    /// Allocates an empty key on this curve.
    fn key(self) -> Option<OwnedPtr<EC_KEY>> {
        // SAFETY: `EC_KEY_new` returns null or a newly allocated key, and the group is static.
        unsafe {
            let key = OwnedPtr::new(EC_KEY_new(), EC_KEY_free)?;
            succeeded(EC_KEY_set_group(key.get(), self.group()))?;
            Some(key)
        }
    }

    /// Reads an uncompressed point, and checks that it is on the curve.
    fn point(self, bytes: &[u8]) -> Option<OwnedPtr<EC_POINT>> {
        let no_context = ptr::null_mut();
        // SAFETY: the point is newly allocated, and `bytes` is passed with its own length.
        unsafe {
            let point = OwnedPtr::new(EC_POINT_new(self.group()), EC_POINT_free)?;
            succeeded(EC_POINT_oct2point(
                self.group(),
                point.get(),
                bytes.as_ptr(),
                bytes.len(),
                no_context,
            ))?;
            Some(point)
        }
    }

    /// Generates a private key. Returns it with its uncompressed public point.
    pub fn generate(self) -> Option<(Zeroizing<Vec<u8>>, Vec<u8>)> {
        let key = self.key()?;
        let mut secret = Zeroizing::new(vec![0; self.length]);
        let mut point = vec![0; self.point_length()];
        let form = point_conversion_form_t::POINT_CONVERSION_UNCOMPRESSED;
        let no_context = ptr::null_mut();

        // SAFETY: `scalar` and `public` point into `key`, which outlives them. Each output buffer
        // is passed with its own length.
        let written = unsafe {
            succeeded(EC_KEY_generate_key(key.get()))?;
            let scalar = EC_KEY_get0_private_key(key.get());
            succeeded(BN_bn2bin_padded(secret.as_mut_ptr(), secret.len(), scalar))?;
            let public = EC_KEY_get0_public_key(key.get());
            EC_POINT_point2oct(
                self.group(),
                public,
                form,
                point.as_mut_ptr(),
                point.len(),
                no_context,
            )
        };

        if written == point.len() { Some((secret, point)) } else { None }
    }

    /// Loads a private scalar, which is as long as the order.
    pub fn open(self, secret: &[u8]) -> Option<EcKey> {
        let key = self.key()?;
        let secret = number(secret)?;
        // SAFETY: both pointers are valid, and the key copies the scalar.
        succeeded(unsafe { EC_KEY_set_private_key(key.get(), secret.get()) })?;
        Some(EcKey { curve: self, key })
    }

    /// Computes the uncompressed public point for a private scalar, which must be less than the
    /// order.
    pub fn public_point(self, secret: &[u8]) -> Option<Vec<u8>> {
        let secret = number(secret)?;
        let group = self.group();
        let no_context = ptr::null_mut();
        let mut bytes = vec![0; self.point_length()];
        let form = point_conversion_form_t::POINT_CONVERSION_UNCOMPRESSED;

        // SAFETY: the point is newly allocated, the group and scalar are valid, and the buffer is
        // passed with its own length.
        let written = unsafe {
            let point = OwnedPtr::new(EC_POINT_new(group), EC_POINT_free)?;
            // The null arguments omit the optional second point and scalar, leaving `secret` × G.
            succeeded(EC_POINT_mul(
                group,
                point.get(),
                secret.get(),
                ptr::null(),
                ptr::null(),
                no_context,
            ))?;
            EC_POINT_point2oct(
                group,
                point.get(),
                form,
                bytes.as_mut_ptr(),
                bytes.len(),
                no_context,
            )
        };

        if written == bytes.len() { Some(bytes) } else { None }
    }

    /// Verifies the ECDSA signature (r, s) of `hash` against an uncompressed public point. Returns
    /// `Some` only if the signature is valid.
    pub fn verify(self, point: &[u8], hash: &[u8], r: &[u8], s: &[u8]) -> Option<()> {
        let key = self.key()?;
        let point = self.point(point)?;
        let r = number(r)?;
        let s = number(s)?;

        // SAFETY: all pointers are valid, and `hash` is passed with its own length. The key copies
        // the point. The signature is newly allocated, and takes ownership of `r` and `s`, which
        // are then forgotten.
        unsafe {
            succeeded(EC_KEY_set_public_key(key.get(), point.get()))?;

            let signature = OwnedPtr::new(ECDSA_SIG_new(), ECDSA_SIG_free)?;
            succeeded(ECDSA_SIG_set0(signature.get(), r.get(), s.get()))?;
            std::mem::forget((r, s));

            succeeded(ECDSA_do_verify(hash.as_ptr(), hash.len(), signature.get(), key.get()))
        }
    }
}

/// A private key loaded into AWS-LC.
pub(super) struct EcKey {
    curve: AwsLcCurve,
    key: OwnedPtr<EC_KEY>,
}

// SAFETY: nothing else has a pointer to the key, and AWS-LC doesn't bind keys to threads.
unsafe impl Send for EcKey {}

impl EcKey {
    /// Signs a hash. Returns r and s, each as long as the order.
    pub fn sign(&self, hash: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
        let mut r_bytes = vec![0; self.curve.length];
        let mut s_bytes = vec![0; self.curve.length];

        // SAFETY: the key is valid, and each buffer is passed with its own length. The signature is
        // null or newly allocated. `r` and `s` point into it, and are read before it is dropped.
        unsafe {
            let signature = ECDSA_do_sign(hash.as_ptr(), hash.len(), self.key.get());
            let signature = OwnedPtr::new(signature, ECDSA_SIG_free)?;

            let mut r = ptr::null();
            let mut s = ptr::null();
            ECDSA_SIG_get0(signature.get(), &mut r, &mut s);
            succeeded(BN_bn2bin_padded(r_bytes.as_mut_ptr(), r_bytes.len(), r))?;
            succeeded(BN_bn2bin_padded(s_bytes.as_mut_ptr(), s_bytes.len(), s))?;
        }
        Some((r_bytes, s_bytes))
    }

    /// Computes the ECDH shared secret (the x-coordinate) with a peer's uncompressed point.
    pub fn shared_secret(&self, point: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let point = self.curve.point(point)?;
        let mut shared = Zeroizing::new(vec![0; self.curve.length]);

        let no_kdf = None;
        let length = shared.len();
        let output = shared.as_mut_ptr().cast();
        // SAFETY: the point and the key are valid, and `output` is valid for `length` bytes.
        let written =
            unsafe { ECDH_compute_key(output, length, point.get(), self.key.get(), no_kdf) };

        if usize::try_from(written) == Ok(length) { Some(shared) } else { None }
    }
}
