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
    builtin_sign_rsa: Transform,
    builtin_decrypt_rsa: Transform,
    builtin_sign_ec: SignHash,
    builtin_derive_ec: Derive,
}

// SAFETY: the methods are never modified after they are created.
unsafe impl Send for Methods {}
// SAFETY: the methods are never modified, so threads can share them.
unsafe impl Sync for Methods {}

static METHODS: OnceLock<Result<Methods, LoadError>> = OnceLock::new();

/// Where new RSA keys are generated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum KeyGeneration {
    InCluster,
    InSoftware,
}

/// Creates kmu's methods. Later calls return the first call's result.
///
/// # Safety
/// `library` must be libcrypto.
pub unsafe fn load(
    library: &SharedObject,
    generation: KeyGeneration,
) -> Result<&'static Methods, LoadError> {
    // SAFETY: guaranteed by the caller.
    let result = METHODS.get_or_init(|| unsafe { create(library, generation) });
    result.as_ref().map_err(|error| *error)
}

/// Copies OpenSSL's built-in methods and overrides the private key operations.
///
/// # Safety
/// `library` must be libcrypto.
unsafe fn create(library: &SharedObject, generation: KeyGeneration) -> Result<Methods, LoadError> {
    // SAFETY: the caller guarantees that `library` is libcrypto, so its functions have the types
    // declared in the `libcrypto` module.
    unsafe {
        let functions = &Libcrypto::load(library)?.functions;
        let builtin_rsa = (functions.RSA_PKCS1_OpenSSL)();
        let rsa = (functions.RSA_meth_dup)(builtin_rsa);
        let builtin_ec = (functions.EC_KEY_OpenSSL)();
        let ec = (functions.EC_KEY_METHOD_new)(builtin_ec);
        if rsa.is_null() || ec.is_null() {
            return Err(LoadError::Failed);
        }

        (functions.RSA_meth_set_priv_enc)(rsa, sign_rsa);
        (functions.RSA_meth_set_priv_dec)(rsa, decrypt_rsa);
        if generation == KeyGeneration::InCluster {
            (functions.RSA_meth_set_keygen)(rsa, generate_rsa as Generate);
        }

        // The three signing callbacks are set together, so pass the first two back unchanged.
        let mut sign = null_mut();
        let mut prepare = null_mut();
        let mut builtin_sign_ec = None;
        (functions.EC_KEY_METHOD_get_sign)(
            builtin_ec, &mut sign, &mut prepare, &mut builtin_sign_ec,
        );
        (functions.EC_KEY_METHOD_set_sign)(ec, sign, prepare, sign_ec);

        let mut builtin_derive_ec = None;
        (functions.EC_KEY_METHOD_get_compute_key)(builtin_ec, &mut builtin_derive_ec);
        (functions.EC_KEY_METHOD_set_compute_key)(ec, derive_ec);

        Ok(Methods {
            rsa,
            ec,
            builtin_sign_rsa: (functions.RSA_meth_get_priv_enc)(builtin_rsa)
                .ok_or(LoadError::Failed)?,
            builtin_decrypt_rsa: (functions.RSA_meth_get_priv_dec)(builtin_rsa)
                .ok_or(LoadError::Failed)?,
            builtin_sign_ec: builtin_sign_ec.ok_or(LoadError::Failed)?,
            builtin_derive_ec: builtin_derive_ec.ok_or(LoadError::Failed)?,
        })
    }
}

/// Returns the state that `load` set up. OpenSSL calls the callbacks below only after that.
fn loaded() -> Option<(&'static Libcrypto, &'static Methods)> {
    Some((Libcrypto::get()?, METHODS.get()?.as_ref().ok()?))
}

/// Converts an input buffer from OpenSSL to a slice. The pointer may be NULL if it is empty.
///
/// # Safety
/// `data` must be NULL or valid for reads of `length` bytes, which don't change during `'a`.
unsafe fn input_slice<'a>(data: *const u8, length: c_int) -> &'a [u8] {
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
unsafe fn bignum_to_bytes(functions: &Functions, number: *const BigNum) -> Zeroizing<Vec<u8>> {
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
fn new_bignum(functions: &Functions, bytes: &[u8]) -> *mut BigNum {
    let length = c_int::try_from(bytes.len()).unwrap_or(0);
    // SAFETY: `bytes` is valid for `length` bytes, and OpenSSL allocates the result.
    unsafe { (functions.BN_bin2bn)(bytes.as_ptr(), length, null_mut()) }
}

/// Returns the key reference if `key` was loaded from a reference PEM. Such a key has an HSM key
/// handle in place of its private exponent.
///
/// # Safety
/// `key` must be a live `RSA` of this libcrypto.
unsafe fn rsa_reference(functions: &Functions, key: *const Rsa) -> Option<KeyReference> {
    let mut modulus = null();
    let mut exponent = null();
    let mut private_exponent = null();
    // SAFETY: OpenSSL writes three pointers to `BIGNUM`s that the key owns.
    unsafe {
        (functions.RSA_get0_key)(key, &mut modulus, &mut exponent, &mut private_exponent);
        let handle = fake_pem::rsa_handle(&bignum_to_bytes(functions, private_exponent))?;
        Some(KeyReference {
            handle: Handle(handle),
            public: bignum_to_bytes(functions, modulus).to_vec(),
        })
    }
}

/// Returns the key reference if `key` was loaded from a reference PEM. Such a key has an HSM key
/// handle in place of its private scalar.
///
/// # Safety
/// `key` must be a live `EC_KEY` of this libcrypto.
unsafe fn ec_reference(functions: &Functions, key: *const EcKey) -> Option<KeyReference> {
    /// OpenSSL's `POINT_CONVERSION_UNCOMPRESSED`.
    const UNCOMPRESSED: c_int = 4;
    /// More than enough bytes for a point on any supported curve.
    const POINT_CAPACITY: usize = 256;

    // SAFETY: the key owns the values that the getters return, and OpenSSL writes at most
    // `capacity` bytes.
    unsafe {
        let secret = (functions.EC_KEY_get0_private_key)(key);
        let handle = fake_pem::ec_handle(&bignum_to_bytes(functions, secret))?;

        let group = (functions.EC_KEY_get0_group)(key);
        let point = (functions.EC_KEY_get0_public_key)(key);
        if group.is_null() || point.is_null() {
            // Don't pass NULL to OpenSSL, which would crash. An empty point matches no key.
            return Some(KeyReference { handle: Handle(handle), public: Vec::new() });
        }

        let mut public = vec![0; POINT_CAPACITY];
        let buffer = public.as_mut_ptr();
        let capacity = public.len();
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

/// The arguments that OpenSSL passes to a [`Transform`] callback.
struct RsaCall {
    length: c_int,
    from: *const u8,
    to: *mut u8,
    key: *mut Rsa,
    padding: c_int,
}

/// Signs or decrypts in the cluster if `key` is a reference, and otherwise calls OpenSSL's built-in
/// function. Returns the number of bytes written to `to`, or -1 on failure.
///
/// # Safety
/// `key` must be a live `RSA` of the loaded libcrypto, `from` must be NULL or valid for reads of
/// `length` bytes, and `to` must be valid for writes of as many bytes as the key's modulus has.
unsafe fn transform<T: AsRef<[u8]>>(
    RsaCall { length, from, to, key, padding }: RsaCall,
    run_in_cluster: fn(&KeyReference, Padding, &[u8]) -> Result<T, String>,
    select_builtin: fn(&Methods) -> Transform,
) -> c_int {
    let Some((libcrypto, methods)) = loaded() else { return -1 };
    // SAFETY: OpenSSL passes a live key, `length` bytes of input, and an output buffer as long as
    // the modulus.
    unsafe {
        let Some(reference) = rsa_reference(&libcrypto.functions, key) else {
            let builtin = select_builtin(methods);
            return builtin(length, from, to, key, padding);
        };

        let data = input_slice(from, length);
        let result =
            parse_padding(padding).and_then(|padding| run_in_cluster(&reference, padding, data));
        let output = match &result {
            Ok(output) => output.as_ref(),
            Err(reason) => {
                libcrypto.report(reason);
                return -1;
            }
        };

        let modulus_length = reference.public.len();
        if output.len() > modulus_length {
            return -1;
        }
        to.copy_from_nonoverlapping(output.as_ptr(), output.len());
        c_int::try_from(output.len()).unwrap_or(-1)
    }
}

fn parse_padding(mode: c_int) -> Result<Padding, String> {
    const PKCS1: c_int = 1;
    const NONE: c_int = 3;
    const OAEP: c_int = 4;
    const PKCS1_WITHOUT_IMPLICIT_REJECTION: c_int = 8;

    match mode {
        PKCS1 | PKCS1_WITHOUT_IMPLICIT_REJECTION => Ok(Padding::Pkcs1),
        NONE => Ok(Padding::Raw),
        OAEP => Ok(Padding::Oaep),
        _ => Err(format!("the HSM doesn't support OpenSSL padding mode {mode}")),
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
    let call = RsaCall { length, from, to, key, padding };
    // SAFETY: guaranteed by the caller.
    unsafe { transform(call, super::sign_rsa, |methods| methods.builtin_sign_rsa) }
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
    let call = RsaCall { length, from, to, key, padding };
    // SAFETY: guaranteed by the caller.
    unsafe { transform(call, super::decrypt_rsa, |methods| methods.builtin_decrypt_rsa) }
}

/// Generates a key in the cluster, and turns `key` into a reference to it. Returns 1 on success and
/// 0 on failure.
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
        let exponent = bignum_to_bytes(functions, exponent);
        let reference = match super::generate_rsa(u32::try_from(bits).unwrap_or(0), &exponent) {
            Ok(reference) => reference,
            Err(reason) => {
                libcrypto.report(&reason);
                return 0;
            }
        };

        // The private exponent holds the handle. `rsa_number` fails only if the modulus is too
        // short for that, and no HSM key is.
        let fake_private_exponent =
            fake_pem::rsa_number(reference.public.len(), reference.handle.0).unwrap_or_default();
        let n = new_bignum(functions, &reference.public);
        let e = new_bignum(functions, &exponent);
        let d = new_bignum(functions, &fake_private_exponent);

        // Set the primes and CRT parameters to zero, because OpenSSL can't write the key to a file
        // if they are missing.
        let zero = || new_bignum(functions, &[]);
        let is_set = (functions.RSA_set0_key)(key, n, e, d) == 1
            && (functions.RSA_set0_factors)(key, zero(), zero()) == 1
            && (functions.RSA_set0_crt_params)(key, zero(), zero(), zero()) == 1;
        if is_set { 1 } else { 0 }
    }
}

/// Signs a hash in the cluster if `key` is a reference, and otherwise in OpenSSL.
///
/// # Safety
/// `key` must be a live `EC_KEY` of the loaded libcrypto, `hash` must be NULL or valid for reads of
/// `length` bytes, and `inverse` and `precomputed_r` must be NULL or live `BIGNUM`s.
unsafe extern "C" fn sign_ec(
    hash: *const u8,
    length: c_int,
    inverse: *const BigNum,
    precomputed_r: *const BigNum,
    key: *mut EcKey,
) -> *mut EcdsaSig {
    let Some((libcrypto, methods)) = loaded() else { return null_mut() };
    let functions = &libcrypto.functions;
    // SAFETY: OpenSSL passes a live key and `length` bytes of hash. The signature takes ownership
    // of `r` and `s`.
    unsafe {
        let Some(reference) = ec_reference(functions, key) else {
            return (methods.builtin_sign_ec)(hash, length, inverse, precomputed_r, key);
        };

        let hash = input_slice(hash, length);
        let r_and_s = match super::sign_ec(&reference, hash) {
            Ok(r_and_s) => r_and_s,
            Err(reason) => {
                libcrypto.report(&reason);
                return null_mut();
            }
        };

        // Creating and filling in the signature fails only if OpenSSL is out of memory.
        let (r_bytes, s_bytes) = r_and_s.split_at(r_and_s.len() / 2);
        let signature = (functions.ECDSA_SIG_new)();
        let r = new_bignum(functions, r_bytes);
        let s = new_bignum(functions, s_bytes);
        let is_set = !signature.is_null() && (functions.ECDSA_SIG_set0)(signature, r, s) == 1;
        if is_set { signature } else { null_mut() }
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
            return (methods.builtin_derive_ec)(secret, length, peer, key);
        }
    }
    libcrypto.report(&super::reject_ecdh());
    0
}
