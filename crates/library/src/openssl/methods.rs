//! kmu's `RSA_METHOD` and `EC_KEY_METHOD`. They are copies of OpenSSL's own, with signing,
//! decryption and ECDH replaced. The engine also replaces RSA key generation.

use std::ffi::c_int;
use std::ptr::{null, null_mut};
use std::sync::OnceLock;

use kmu_hsm::crypto::fake_pem;
use kmu_hsm::names::Handle;
use zeroize::Zeroizing;

use super::libcrypto::{
    BigNum, Callback, Derive, EcKey, EcMethod, EcPoint, EcdsaSig, Functions, Generate, Libcrypto,
    LoadError, Rsa, RsaMethod, SharedObject, SignHash, Transform,
};
use super::{KeyReference, Padding};

/// kmu's `RSA_METHOD` and `EC_KEY_METHOD`.
pub struct Methods {
    pub rsa: *const RsaMethod,
    pub ec: *const EcMethod,
    /// OpenSSL's own RSA signing function. This and the next three fields are the fallbacks for
    /// ordinary software keys, as opposed to keys whose PEM file refers to a key in the HSM.
    sign_rsa: Transform,
    decrypt_rsa: Transform,
    sign_ec: SignHash,
    derive_ec: Derive,
}

// SAFETY: the methods are never modified after they are created.
unsafe impl Send for Methods {}
// SAFETY: the methods are never modified, so threads can share them.
unsafe impl Sync for Methods {}

static METHODS: OnceLock<Result<Methods, LoadError>> = OnceLock::new();

/// Copies OpenSSL's built-in methods and overrides the private key operations. If `generates_keys`
/// is true, also overrides RSA key generation. Later calls return the first call's result.
///
/// # Safety
/// `library` must be libcrypto.
pub unsafe fn load(
    library: &SharedObject,
    generates_keys: bool,
) -> Result<&'static Methods, LoadError> {
    // SAFETY: the caller guarantees that `library` is libcrypto, so its functions have the types
    // declared in the `libcrypto` module.
    let make = || unsafe {
        let functions = &Libcrypto::load(library)?.functions;
        let builtin = (functions.RSA_PKCS1_OpenSSL)();
        let rsa = (functions.RSA_meth_dup)(builtin);
        let builtin_ec = (functions.EC_KEY_OpenSSL)();
        let ec = (functions.EC_KEY_METHOD_new)(builtin_ec);
        if rsa.is_null() || ec.is_null() {
            return Err(LoadError::Failed);
        }
        (functions.RSA_meth_set_priv_enc)(rsa, sign_rsa);
        (functions.RSA_meth_set_priv_dec)(rsa, decrypt_rsa);
        if generates_keys {
            (functions.RSA_meth_set_keygen)(rsa, generate_rsa as Generate);
        }
        let (mut sign, mut prepare, mut sign_hash) = (null_mut(), null_mut(), None);
        (functions.EC_KEY_METHOD_get_sign)(builtin_ec, &mut sign, &mut prepare, &mut sign_hash);
        (functions.EC_KEY_METHOD_set_sign)(ec, sign, prepare, sign_ec);
        let mut derive = None;
        (functions.EC_KEY_METHOD_get_compute_key)(builtin_ec, &mut derive);
        (functions.EC_KEY_METHOD_set_compute_key)(ec, derive_ec);
        Ok(Methods {
            rsa,
            ec,
            sign_rsa: (functions.RSA_meth_get_priv_enc)(builtin).ok_or(LoadError::Failed)?,
            decrypt_rsa: (functions.RSA_meth_get_priv_dec)(builtin).ok_or(LoadError::Failed)?,
            sign_ec: sign_hash.ok_or(LoadError::Failed)?,
            derive_ec: derive.ok_or(LoadError::Failed)?,
        })
    };
    METHODS.get_or_init(make).as_ref().map_err(|error| *error)
}

/// Returns the state that `load` set up. OpenSSL calls the callbacks below only after that.
fn loaded() -> Option<(&'static Libcrypto, &'static Methods)> {
    Some((Libcrypto::get()?, METHODS.get()?.as_ref().ok()?))
}

/// Converts an input buffer from OpenSSL to a slice. The pointer may be NULL if it is empty.
///
/// # Safety
/// `data` must be NULL or valid for reads of `length` bytes, which don't change during `'a`.
unsafe fn input<'a>(data: *const u8, length: c_int) -> &'a [u8] {
    match usize::try_from(length) {
        // SAFETY: the caller guarantees `length` readable bytes at `data`.
        Ok(length) if !data.is_null() => unsafe { std::slice::from_raw_parts(data, length) },
        _ => &[],
    }
}

/// Converts a `BIGNUM` to big-endian bytes.
///
/// # Safety
/// `number` must be NULL or a live `BIGNUM` of this libcrypto, which doesn't change during the
/// call.
unsafe fn bytes(functions: &Functions, number: *const BigNum) -> Zeroizing<Vec<u8>> {
    if number.is_null() {
        return Zeroizing::default();
    }
    // SAFETY: `bytes` is sized from `BN_num_bits`, so it has room for the whole number.
    unsafe {
        let bits = usize::try_from((functions.BN_num_bits)(number)).unwrap_or(0);
        let mut bytes = Zeroizing::new(vec![0; bits.div_ceil(8)]);
        (functions.BN_bn2bin)(number, bytes.as_mut_ptr());
        bytes
    }
}

/// Allocates a `BIGNUM` from big-endian bytes. Returns NULL if out of memory.
fn number(functions: &Functions, bytes: &[u8]) -> *mut BigNum {
    let length = c_int::try_from(bytes.len()).unwrap_or(0);
    // SAFETY: `bytes` is valid for `length` bytes, and OpenSSL allocates the result.
    unsafe { (functions.BN_bin2bn)(bytes.as_ptr(), length, null_mut()) }
}

/// Returns the key reference if `key` was loaded from a reference PEM.
///
/// # Safety
/// `key` must be a live `RSA` of this libcrypto.
unsafe fn rsa_reference(functions: &Functions, key: *const Rsa) -> Option<KeyReference> {
    let (mut modulus, mut exponent, mut secret) = (null(), null(), null());
    // SAFETY: OpenSSL writes three pointers to `BIGNUM`s that the key owns.
    unsafe {
        (functions.RSA_get0_key)(key, &mut modulus, &mut exponent, &mut secret);
        let handle = fake_pem::rsa_handle(&bytes(functions, secret))?;
        Some(KeyReference { handle: Handle(handle), public: bytes(functions, modulus).to_vec() })
    }
}

/// Returns the key reference if `key` was loaded from a reference PEM.
///
/// # Safety
/// `key` must be a live `EC_KEY` of this libcrypto.
unsafe fn ec_reference(functions: &Functions, key: *const EcKey) -> Option<KeyReference> {
    /// OpenSSL's `POINT_CONVERSION_UNCOMPRESSED`.
    const UNCOMPRESSED: c_int = 4;
    // SAFETY: the key owns the values that the getters return, and OpenSSL writes at most
    // `capacity` bytes.
    unsafe {
        let secret = (functions.EC_KEY_get0_private_key)(key);
        let handle = fake_pem::ec_handle(&bytes(functions, secret))?;
        let group = (functions.EC_KEY_get0_group)(key);
        let point = (functions.EC_KEY_get0_public_key)(key);
        if group.is_null() || point.is_null() {
            // Don't pass NULL to OpenSSL, which would crash. An empty point matches no key.
            return Some(KeyReference { handle: Handle(handle), public: Vec::new() });
        }
        let mut public = vec![0; 256];
        let (buffer, capacity) = (public.as_mut_ptr(), public.len());
        let length = (functions.EC_POINT_point2oct)(
            group,
            point,
            UNCOMPRESSED,
            buffer,
            capacity,
            null_mut(),
        );
        public.truncate(length);
        Some(KeyReference { handle: Handle(handle), public })
    }
}

/// Signs or decrypts in the cluster if `key` is a reference, and otherwise calls OpenSSL's built-in
/// function.
///
/// # Safety
/// `key` must be a live `RSA` of the loaded libcrypto, `from` must be NULL or valid for reads of
/// `length` bytes, and `to` must be valid for writes of as many bytes as the key's modulus has.
unsafe fn transform<T: AsRef<[u8]>>(
    (length, from, to): (c_int, *const u8, *mut u8),
    (key, padding): (*mut Rsa, c_int),
    run: fn(&KeyReference, Padding, &[u8]) -> Result<T, String>,
    original: fn(&Methods) -> Transform,
) -> c_int {
    let Some((libcrypto, methods)) = loaded() else { return -1 };
    // SAFETY: OpenSSL passes a live key, `length` bytes of input, and an output buffer as long as
    // the modulus.
    unsafe {
        let Some(reference) = rsa_reference(&libcrypto.functions, key) else {
            return original(methods)(length, from, to, key, padding);
        };
        let data = input(from, length);
        let result = match padding {
            // Padding mode 8 is PKCS #1 v1.5 without implicit rejection, as in older OpenSSL
            // versions.
            1 | 8 => run(&reference, Padding::Pkcs1, data),
            3 => run(&reference, Padding::Raw, data),
            4 => run(&reference, Padding::Oaep, data),
            _ => Err(format!("the HSM doesn't support OpenSSL padding mode {padding}")),
        };
        match result {
            Ok(result) if result.as_ref().len() <= reference.public.len() => {
                let result = result.as_ref();
                to.copy_from_nonoverlapping(result.as_ptr(), result.len());
                c_int::try_from(result.len()).unwrap_or(-1)
            }
            Ok(_) => -1,
            Err(reason) => {
                libcrypto.report(&reason);
                -1
            }
        }
    }
}

/// Signs with an RSA private key. This is the `priv_enc` callback of kmu's `RSA_METHOD`.
///
/// # Safety
/// As for [`transform`].
unsafe extern "C" fn sign_rsa(
    length: c_int,
    from: *const u8,
    to: *mut u8,
    key: *mut Rsa,
    padding: c_int,
) -> c_int {
    // SAFETY: guaranteed by the caller.
    unsafe {
        transform((length, from, to), (key, padding), super::sign_rsa, |methods| methods.sign_rsa)
    }
}

/// Decrypts with an RSA private key. This is the `priv_dec` callback of kmu's `RSA_METHOD`.
///
/// # Safety
/// As for [`transform`].
unsafe extern "C" fn decrypt_rsa(
    length: c_int,
    from: *const u8,
    to: *mut u8,
    key: *mut Rsa,
    padding: c_int,
) -> c_int {
    // SAFETY: guaranteed by the caller.
    unsafe {
        let builtin = |methods: &Methods| methods.decrypt_rsa;
        transform((length, from, to), (key, padding), super::decrypt_rsa, builtin)
    }
}

/// Generates a key in the cluster, and turns `key` into a reference to it.
///
/// # Safety
/// `key` must be a live `RSA` of the loaded libcrypto that no other thread uses, and `exponent`
/// must be NULL or a live `BIGNUM`.
unsafe extern "C" fn generate_rsa(
    key: *mut Rsa,
    bits: c_int,
    exponent: *mut BigNum,
    _: *mut Callback,
) -> c_int {
    let Some((libcrypto, _)) = loaded() else { return 0 };
    let functions = &libcrypto.functions;
    // SAFETY: OpenSSL passes a live exponent and a new key, which takes ownership of the `BIGNUM`s.
    unsafe {
        let exponent = bytes(functions, exponent);
        match super::generate_rsa(u32::try_from(bits).unwrap_or(0), &exponent) {
            Ok(KeyReference { handle, public }) => {
                // `rsa_number` fails only if the modulus is too short to embed a handle, and no HSM
                // key is that short.
                let secret = fake_pem::rsa_number(public.len(), handle.0).unwrap_or_default();
                let new = |bytes| number(functions, bytes);
                // Set the primes and CRT parameters to zero, because OpenSSL can't write the key to
                // a file if they are missing.
                let zero = || new(&[]);
                c_int::from(
                    (functions.RSA_set0_key)(key, new(&public), new(&exponent), new(&secret)) == 1
                        && (functions.RSA_set0_factors)(key, zero(), zero()) == 1
                        && (functions.RSA_set0_crt_params)(key, zero(), zero(), zero()) == 1,
                )
            }
            Err(reason) => {
                libcrypto.report(&reason);
                0
            }
        }
    }
}

/// # Safety
/// `key` must be a live `EC_KEY` of the loaded libcrypto, `hash` must be NULL or valid for reads of
/// `length` bytes, and `inverse` and `r` must be NULL or live `BIGNUM`s.
unsafe extern "C" fn sign_ec(
    hash: *const u8,
    length: c_int,
    inverse: *const BigNum,
    r: *const BigNum,
    key: *mut EcKey,
) -> *mut EcdsaSig {
    let Some((libcrypto, methods)) = loaded() else { return null_mut() };
    let functions = &libcrypto.functions;
    // SAFETY: OpenSSL passes a live key and `length` bytes of hash. The signature takes ownership
    // of `r` and `s`.
    unsafe {
        let Some(reference) = ec_reference(functions, key) else {
            return (methods.sign_ec)(hash, length, inverse, r, key);
        };
        let hash = input(hash, length);
        match super::sign_ec(&reference, hash) {
            Ok(signed) => {
                let (r, s) = signed.split_at(signed.len() / 2);
                let signature = (functions.ECDSA_SIG_new)();
                let [r, s] = [r, s].map(|bytes| number(functions, bytes));
                // Creating and filling in the signature fails only if OpenSSL is out of memory.
                let is_set =
                    !signature.is_null() && (functions.ECDSA_SIG_set0)(signature, r, s) == 1;
                if is_set { signature } else { null_mut() }
            }
            Err(reason) => {
                libcrypto.report(&reason);
                null_mut()
            }
        }
    }
}

/// Performs ECDH with a software key, and fails if `key` refers to a key in the HSM.
///
/// CloudHSM's engine and provider don't support ECDH. Such a key holds a handle in place of the
/// private scalar, so passing it to OpenSSL would give a wrong secret.
///
/// # Safety
/// `key` and `peer` must be a live `EC_KEY` and `EC_POINT` of the loaded libcrypto, and `secret`
/// and `length` must be valid for writes.
unsafe extern "C" fn derive_ec(
    secret: *mut *mut u8,
    length: *mut usize,
    peer: *const EcPoint,
    key: *const EcKey,
) -> c_int {
    let Some((libcrypto, methods)) = loaded() else { return 0 };
    // SAFETY: guaranteed by the caller.
    unsafe {
        if ec_reference(&libcrypto.functions, key).is_none() {
            return (methods.derive_ec)(secret, length, peer, key);
        }
    }
    libcrypto.report(&super::reject_ecdh());
    0
}
