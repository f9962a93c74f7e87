//! Loads the PKCS#11 library, and wraps the calls that many tests make.
//!
//! For brevity, these helpers aren't marked `unsafe`, although they trust the raw pointers in a
//! `CK_MECHANISM` and in the arguments of [`call!`]. The test must keep those pointers valid.

use std::ffi::c_void;
use std::path::Path;
use std::ptr::null_mut;

use cryptoki_sys::*;

/// The library, loaded with `dlopen` as an application would load it.
#[derive(Clone, Copy)]
pub struct Library {
    pub handle: *mut c_void,
    pub functions: &'static CK_FUNCTION_LIST,
}

// SAFETY: the library can be used from all threads.
unsafe impl Send for Library {}

/// A PKCS#11 template, as `(attribute type, value)` pairs.
pub type Template<'a> = &'a [(CK_ATTRIBUTE_TYPE, &'a [u8])];

/// Converts a template to `CK_ATTRIBUTE`s, which point into its values.
pub fn attributes(template: Template<'_>) -> Vec<CK_ATTRIBUTE> {
    let attribute = |(type_, value): &(CK_ATTRIBUTE_TYPE, &[u8])| CK_ATTRIBUTE {
        type_: *type_,
        pValue: value.as_ptr().cast_mut().cast(),
        ulValueLen: value.len().try_into().unwrap(),
    };
    template.iter().map(attribute).collect()
}

/// Calls a PKCS#11 function through a [`Library`]'s function list.
#[macro_export]
macro_rules! call {
    ($library:expr, $name:ident($($argument:expr),*)) => {
        // SAFETY: the caller must pass pointers that are valid for the call. The macro doesn't
        // check them.
        unsafe { ($library.functions.$name.unwrap())($($argument),*) }
    };
}

pub use call;

/// A mechanism that points to `parameter`, which must outlive every use of the mechanism.
pub fn mechanism<T: ?Sized>(mechanism: CK_MECHANISM_TYPE, parameter: &mut T) -> CK_MECHANISM {
    CK_MECHANISM {
        mechanism,
        ulParameterLen: size_of_val(parameter).try_into().unwrap(),
        pParameter: (&raw mut *parameter).cast(),
    }
}

pub fn checked(code: CK_RV) -> Result<(), CK_RV> {
    if code == CKR_OK { Ok(()) } else { Err(code) }
}

/// Calls `write` twice, as most applications do: first for the output length, then for the output.
fn written(mut write: impl FnMut(*mut u8, &mut CK_ULONG) -> CK_RV) -> Result<Vec<u8>, CK_RV> {
    let mut length = 0;
    checked(write(null_mut(), &mut length))?;
    let mut buffer = vec![0; length.try_into().unwrap()];
    checked(write(buffer.as_mut_ptr(), &mut length))?;
    buffer.truncate(length.try_into().unwrap());
    Ok(buffer)
}

pub const PIN: &[u8] = b"example_user:example_pwd";

/// The DER-encoded object identifier of P-256.
pub const CURVE: [u8; 10] = [0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07];

impl Library {
    pub fn load() -> Self {
        Self::load_from(&crate::library_path())
    }

    pub fn load_from(file: &Path) -> Self {
        let name = std::ffi::CString::new(file.to_str().unwrap()).unwrap();
        let mut functions = null_mut();
        // SAFETY: tests only load PKCS#11 libraries, which export `C_GetFunctionList` with this
        // signature. The list stays valid until the library is unloaded.
        unsafe {
            let handle = libc::dlopen(name.as_ptr(), libc::RTLD_NOW);
            assert!(!handle.is_null(), "{}", file.display());
            let symbol = libc::dlsym(handle, c"C_GetFunctionList".as_ptr());
            assert!(!symbol.is_null(), "{} doesn't export C_GetFunctionList", file.display());
            type GetFunctionList = unsafe extern "C" fn(*mut *mut CK_FUNCTION_LIST) -> CK_RV;
            let get = std::mem::transmute::<*mut c_void, GetFunctionList>(symbol);
            assert_eq!(get(&mut functions), CKR_OK);
            Self { handle, functions: &*functions }
        }
    }

    pub fn initialize(self) -> CK_RV {
        call!(self, C_Initialize(null_mut()))
    }

    pub fn open_session(self) -> CK_SESSION_HANDLE {
        self.open_session_in(self.slots()[0])
    }

    pub fn slots(self) -> Vec<CK_SLOT_ID> {
        let (mut slots, mut count) = ([0; 4], 4);
        assert_eq!(call!(self, C_GetSlotList(1, slots.as_mut_ptr(), &mut count)), CKR_OK);
        slots[..usize::try_from(count).unwrap()].to_vec()
    }

    pub fn open_session_in(self, slot: CK_SLOT_ID) -> CK_SESSION_HANDLE {
        let mut session = 0;
        let flags = CKF_SERIAL_SESSION | CKF_RW_SESSION;
        let opened = call!(self, C_OpenSession(slot, flags, null_mut(), None, &mut session));
        assert_eq!(opened, CKR_OK);
        session
    }

    /// Opens a session in the first slot, and logs in as `example_user`.
    pub fn log_in(self) -> CK_SESSION_HANDLE {
        self.log_in_to(self.slots()[0])
    }

    pub fn log_in_to(self, slot: CK_SLOT_ID) -> CK_SESSION_HANDLE {
        let session = self.open_session_in(slot);
        let length = PIN.len().try_into().unwrap();
        let pin = PIN.as_ptr().cast_mut();
        assert_eq!(call!(self, C_Login(session, CKU_USER, pin, length)), CKR_OK);
        session
    }

    /// Loads and initializes the library, and returns it with a logged-in session.
    pub fn begin() -> (Self, CK_SESSION_HANDLE) {
        let library = Self::load();
        assert_eq!(library.initialize(), CKR_OK);
        (library, library.log_in())
    }

    /// Generates a P-256 token key pair, and returns the private key.
    pub fn make_pair(self, session: CK_SESSION_HANDLE) -> Result<CK_OBJECT_HANDLE, CK_RV> {
        self.generate_pair(
            session,
            CKM_EC_KEY_PAIR_GEN,
            &[(CKA_TOKEN, &[CK_TRUE]), (CKA_EC_PARAMS, &CURVE)],
            &[(CKA_TOKEN, &[CK_TRUE]), (CKA_SIGN, &[CK_TRUE])],
        )
    }

    /// Generates a key pair, and returns the private key.
    pub fn generate_pair(
        self,
        session: CK_SESSION_HANDLE,
        mechanism: CK_MECHANISM_TYPE,
        public: Template<'_>,
        private: Template<'_>,
    ) -> Result<CK_OBJECT_HANDLE, CK_RV> {
        self.generate_both(session, mechanism, public, private).map(|(_, private)| private)
    }

    /// Generates a key pair, and returns the public and the private key.
    pub fn generate_both(
        self,
        session: CK_SESSION_HANDLE,
        mechanism: CK_MECHANISM_TYPE,
        public: Template<'_>,
        private: Template<'_>,
    ) -> Result<(CK_OBJECT_HANDLE, CK_OBJECT_HANDLE), CK_RV> {
        let mut mechanism = CK_MECHANISM { mechanism, ..CK_MECHANISM::default() };
        let (mut public, mut private) = (attributes(public), attributes(private));
        let counts = [&public, &private].map(|template| template.len().try_into().unwrap());
        let (public, private) = (public.as_mut_ptr(), private.as_mut_ptr());
        let (mut public_key, mut private_key) = (0, 0);
        let keys = (&raw mut public_key, &raw mut private_key);
        let code = call!(
            self,
            C_GenerateKeyPair(
                session, &mut mechanism, public, counts[0], private, counts[1], keys.0, keys.1
            )
        );
        checked(code).map(|()| (public_key, private_key))
    }

    /// Signs a fixed digest with ECDSA and returns `r` followed by `s`. Because `r` depends only on
    /// the nonce, comparing the first 32 bytes of two signatures reveals a reused nonce.
    pub fn sign(self, session: CK_SESSION_HANDLE, key: CK_OBJECT_HANDLE) -> [u8; 64] {
        let mut mechanism = CK_MECHANISM { mechanism: CKM_ECDSA, ..CK_MECHANISM::default() };
        assert_eq!(call!(self, C_SignInit(session, &mut mechanism, key)), CKR_OK);
        let (mut hash, mut signature, mut length) = ([7; 32], [0; 64], 64);
        let (hash, out) = (hash.as_mut_ptr(), signature.as_mut_ptr());
        assert_eq!(call!(self, C_Sign(session, hash, 32, out, &mut length)), CKR_OK);
        signature
    }

    /// Returns the SubjectPublicKeyInfo of the P-256 public key with this `CKA_ID`.
    pub fn public_key(self, session: CK_SESSION_HANDLE, id: &[u8]) -> Vec<u8> {
        let class = CKO_PUBLIC_KEY.to_ne_bytes();
        let mut wanted = attributes(&[(CKA_CLASS, &class), (CKA_ID, id)]);
        let (mut key, mut count) = (0, 0);
        assert_eq!(call!(self, C_FindObjectsInit(session, wanted.as_mut_ptr(), 2)), CKR_OK);
        assert_eq!(call!(self, C_FindObjects(session, &mut key, 1, &mut count)), CKR_OK);
        assert_eq!((call!(self, C_FindObjectsFinal(session)), count), (CKR_OK, 1));
        // The point is preceded by a two-byte DER header.
        let mut point = [0; 67];
        let mut asked =
            CK_ATTRIBUTE { type_: CKA_EC_POINT, pValue: point.as_mut_ptr().cast(), ulValueLen: 67 };
        assert_eq!(call!(self, C_GetAttributeValue(session, key, &mut asked, 1)), CKR_OK);
        let curve = kmu_hsm::crypto::curve::by_id(2).unwrap();
        kmu_hsm::crypto::asymmetric::PublicKey::from_point(curve, &point[2..]).unwrap().der
    }

    pub fn create(
        self,
        session: CK_SESSION_HANDLE,
        template: Template<'_>,
    ) -> Result<CK_OBJECT_HANDLE, CK_RV> {
        let (mut template, mut key) = (attributes(template), 0);
        let count = template.len().try_into().unwrap();
        checked(call!(self, C_CreateObject(session, template.as_mut_ptr(), count, &mut key)))?;
        Ok(key)
    }

    /// Encrypts `data` with `C_EncryptInit` and `C_Encrypt`.
    pub fn encrypt(
        self,
        session: CK_SESSION_HANDLE,
        mut mechanism: CK_MECHANISM,
        key: CK_OBJECT_HANDLE,
        data: &[u8],
    ) -> Result<Vec<u8>, CK_RV> {
        checked(call!(self, C_EncryptInit(session, &mut mechanism, key)))?;
        let (data, length) = (data.as_ptr().cast_mut(), data.len().try_into().unwrap());
        written(|out, size| call!(self, C_Encrypt(session, data, length, out, size)))
    }

    /// Decrypts `data` with `C_DecryptInit` and `C_Decrypt`.
    pub fn decrypt(
        self,
        session: CK_SESSION_HANDLE,
        mut mechanism: CK_MECHANISM,
        key: CK_OBJECT_HANDLE,
        data: &[u8],
    ) -> Result<Vec<u8>, CK_RV> {
        checked(call!(self, C_DecryptInit(session, &mut mechanism, key)))?;
        let (data, length) = (data.as_ptr().cast_mut(), data.len().try_into().unwrap());
        written(|out, size| call!(self, C_Decrypt(session, data, length, out, size)))
    }

    /// Signs `data` with `C_SignInit` and `C_Sign`.
    pub fn sign_data(
        self,
        session: CK_SESSION_HANDLE,
        mut mechanism: CK_MECHANISM,
        key: CK_OBJECT_HANDLE,
        data: &[u8],
    ) -> Result<Vec<u8>, CK_RV> {
        checked(call!(self, C_SignInit(session, &mut mechanism, key)))?;
        let (data, length) = (data.as_ptr().cast_mut(), data.len().try_into().unwrap());
        written(|out, size| call!(self, C_Sign(session, data, length, out, size)))
    }

    /// Returns the result of `C_Verify`. Panics if `C_VerifyInit` fails.
    pub fn verify(
        self,
        session: CK_SESSION_HANDLE,
        mut mechanism: CK_MECHANISM,
        key: CK_OBJECT_HANDLE,
        data: &[u8],
        signature: &[u8],
    ) -> CK_RV {
        assert_eq!(call!(self, C_VerifyInit(session, &mut mechanism, key)), CKR_OK);
        let (data, length) = (data.as_ptr().cast_mut(), data.len().try_into().unwrap());
        let (out, size) = (signature.as_ptr().cast_mut(), signature.len().try_into().unwrap());
        call!(self, C_Verify(session, data, length, out, size))
    }

    pub fn wrap(
        self,
        session: CK_SESSION_HANDLE,
        mut mechanism: CK_MECHANISM,
        wrapping_key: CK_OBJECT_HANDLE,
        key: CK_OBJECT_HANDLE,
    ) -> Result<Vec<u8>, CK_RV> {
        written(|out, size| {
            call!(self, C_WrapKey(session, &mut mechanism, wrapping_key, key, out, size))
        })
    }

    pub fn unwrap(
        self,
        session: CK_SESSION_HANDLE,
        mut mechanism: CK_MECHANISM,
        unwrapping_key: CK_OBJECT_HANDLE,
        wrapped: &[u8],
        template: Template<'_>,
    ) -> Result<CK_OBJECT_HANDLE, CK_RV> {
        let (mut template, mut key) = (attributes(template), 0);
        let count = template.len().try_into().unwrap();
        let (wrapped, length) = (wrapped.as_ptr().cast_mut(), wrapped.len().try_into().unwrap());
        let template = template.as_mut_ptr();
        let code = call!(
            self,
            C_UnwrapKey(
                session, &mut mechanism, unwrapping_key, wrapped, length, template, count, &mut key
            )
        );
        checked(code).map(|()| key)
    }

    pub fn derive(
        self,
        session: CK_SESSION_HANDLE,
        mut mechanism: CK_MECHANISM,
        base: CK_OBJECT_HANDLE,
        template: Template<'_>,
    ) -> Result<CK_OBJECT_HANDLE, CK_RV> {
        let (mut template, mut key) = (attributes(template), 0);
        let count = template.len().try_into().unwrap();
        let template = template.as_mut_ptr();
        let code =
            call!(self, C_DeriveKey(session, &mut mechanism, base, template, count, &mut key));
        checked(code).map(|()| key)
    }

    pub fn count(self, session: CK_SESSION_HANDLE) -> CK_ULONG {
        self.objects(session).len().try_into().unwrap()
    }

    /// Returns the handles of up to 100 objects that the session can see.
    pub fn objects(self, session: CK_SESSION_HANDLE) -> Vec<CK_OBJECT_HANDLE> {
        assert_eq!(call!(self, C_FindObjectsInit(session, null_mut(), 0)), CKR_OK);
        let (mut found, mut count) = ([0; 100], 0);
        let out = found.as_mut_ptr();
        assert_eq!(call!(self, C_FindObjects(session, out, 100, &mut count)), CKR_OK);
        assert_eq!(call!(self, C_FindObjectsFinal(session)), CKR_OK);
        found[..usize::try_from(count).unwrap()].to_vec()
    }
}
