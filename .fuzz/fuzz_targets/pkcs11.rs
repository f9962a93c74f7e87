//! Fuzzes sequences of PKCS#11 calls, and checks that whatever a key encrypts or signs also
//! decrypts or verifies. `KMU_PKCS11` selects the library to emulate.
#![no_main]

use std::ptr::null_mut;

use cryptoki_sys::*;
use kmu_pkcs11 as _;

use kmu_test_support::library::{self, Library, attributes, call};

unsafe extern "C" {
    fn C_GetFunctionList(functions: *mut *mut CK_FUNCTION_LIST) -> CK_RV;
}

/// A cursor over the fuzzer's input.
struct Input<'a>(&'a [u8]);

impl<'a> Input<'a> {
    fn byte(&mut self) -> u8 {
        self.bytes(1).first().copied().unwrap_or_default()
    }

    fn bytes(&mut self, length: usize) -> &'a [u8] {
        let (taken, rest) = self.0.split_at(length.min(self.0.len()));
        self.0 = rest;
        taken
    }

    /// Reads a length-prefixed value of up to 255 bytes.
    fn value(&mut self) -> &'a [u8] {
        let length = self.byte();
        self.bytes(length.into())
    }

    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[usize::from(self.byte()) % values.len()]
    }

    fn template(&mut self) -> Vec<(CK_ATTRIBUTE_TYPE, &'a [u8])> {
        const TYPES: [CK_ATTRIBUTE_TYPE; 24] = [
            CKA_CLASS, CKA_KEY_TYPE, CKA_TOKEN, CKA_PRIVATE, CKA_LABEL, CKA_ID, CKA_VALUE,
            CKA_VALUE_LEN, CKA_ENCRYPT, CKA_DECRYPT, CKA_SIGN, CKA_VERIFY, CKA_WRAP, CKA_UNWRAP,
            CKA_DERIVE, CKA_SENSITIVE, CKA_EXTRACTABLE, CKA_MODIFIABLE, CKA_EC_PARAMS,
            CKA_EC_POINT, CKA_MODULUS, CKA_PUBLIC_EXPONENT, CKA_APPLICATION,
            CKA_ALLOWED_MECHANISMS,
        ];
        let count = self.byte() % 12;
        (0..count).map(|_| (self.pick(&TYPES), self.value())).collect()
    }
}

/// The fuzz target's PKCS#11 state: a logged-in session, the mechanism list and a few keys.
struct Program {
    library: Library,
    session: CK_SESSION_HANDLE,
    mechanisms: Vec<CK_MECHANISM_TYPE>,
    keys: Vec<CK_OBJECT_HANDLE>,
}

thread_local! {
    /// The PKCS#11 state, created for the first fuzz input and reused for later ones.
    static PROGRAM: Program = Program::start();
}

impl Program {
    fn start() -> Self {
        let state = Box::leak(Box::new(tempfile::tempdir().unwrap()));
        let settings = state.path().join("cluster.toml");
        std::fs::write(&settings, "fips_mode = false\n").unwrap();
        // SAFETY: no other thread uses the environment.
        unsafe {
            std::env::set_var("KMU_STATE", state.path().join("state"));
            std::env::set_var("KMU_CLUSTER", settings);
        }
        let mut functions = null_mut();
        // SAFETY: the function list lives as long as the process.
        let functions = unsafe {
            assert_eq!(C_GetFunctionList(&mut functions), CKR_OK);
            &*functions
        };
        let library = Library { handle: null_mut(), functions };
        assert_eq!(library.initialize(), CKR_OK);
        let session = library.log_in();
        let (slot, mut mechanisms, mut count) = (library.slots()[0], vec![0; 200], 200);
        let place = mechanisms.as_mut_ptr();
        assert_eq!(call!(library, C_GetMechanismList(slot, place, &mut count)), CKR_OK);
        mechanisms.truncate(count.try_into().unwrap());
        let keys = keys(library, session);
        Self { library, session, mechanisms, keys }
    }
}

/// Generates AES, generic secret, EC and RSA keys with their usage attributes enabled.
fn keys(library: Library, session: CK_SESSION_HANDLE) -> Vec<CK_OBJECT_HANDLE> {
    let (yes, length, bits) = (&[CK_TRUE][..], 32_u64.to_ne_bytes(), 2048_u64.to_ne_bytes());
    let secret: [(_, &[u8]); 7] = [
        (CKA_VALUE_LEN, &length),
        (CKA_ENCRYPT, yes),
        (CKA_DECRYPT, yes),
        (CKA_WRAP, yes),
        (CKA_UNWRAP, yes),
        (CKA_SIGN, yes),
        (CKA_VERIFY, yes),
    ];
    let mut keys = Vec::new();
    for kind in [CKM_AES_KEY_GEN, CKM_GENERIC_SECRET_KEY_GEN] {
        let mut how = CK_MECHANISM { mechanism: kind, ..CK_MECHANISM::default() };
        let (mut template, mut key) = (attributes(&secret), 0);
        // A generic secret only signs and verifies, so cut its template down to `CKA_VALUE_LEN`,
        // `CKA_SIGN` and `CKA_VERIFY`.
        let from = if kind == CKM_AES_KEY_GEN {
            0
        } else {
            template.swap(4, 0);
            4
        };
        let (count, template) = (7 - from as CK_ULONG, template[from..].as_mut_ptr());
        assert_eq!(
            call!(library, C_GenerateKey(session, &mut how, template, count, &mut key)),
            CKR_OK
        );
        keys.push(key);
    }
    let curve = &library::CURVE[..];
    let ec = library.generate_both(
        session,
        CKM_EC_KEY_PAIR_GEN,
        &[(CKA_EC_PARAMS, curve), (CKA_VERIFY, yes)],
        &[(CKA_SIGN, yes), (CKA_DERIVE, yes)],
    );
    let rsa = library.generate_both(
        session,
        CKM_RSA_X9_31_KEY_PAIR_GEN,
        &[
            (CKA_MODULUS_BITS, &bits),
            (CKA_PUBLIC_EXPONENT, &[1, 0, 1]),
            (CKA_VERIFY, yes),
            (CKA_ENCRYPT, yes),
            (CKA_WRAP, yes),
        ],
        &[(CKA_SIGN, yes), (CKA_DECRYPT, yes), (CKA_UNWRAP, yes)],
    );
    for (public, private) in [ec.unwrap(), rsa.unwrap()] {
        keys.extend([public, private]);
    }
    keys
}

libfuzzer_sys::fuzz_target!(|data: &[u8]| PROGRAM.with(|program| run(program, data)));

fn run(program: &Program, data: &[u8]) {
    let Program { library, session, mechanisms, keys } = program;
    let (library, session, mut input) = (*library, *session, Input(data));
    let mut made = Vec::new();
    while !input.0.is_empty() {
        let (what, number) = (input.byte() % 8, input.pick(mechanisms));
        let place = usize::from(input.byte()) % keys.len();
        // Find both halves of the key at index `place`. The first two keys are secret keys, which
        // serve as both. The rest are pairs, with the public key at the even index.
        let (public, private) = if place < 2 { (place, place) } else { (place & !1, place | 1) };
        let (public, private) = (keys[public], keys[private]);
        let (mut vector, mut gcm_vector) = ([0_u8; 16], [0_u8; 12]);
        vector.iter_mut().zip(input.value()).for_each(|(to, from)| *to = *from);
        let mut gcm = CK_GCM_PARAMS {
            pIv: gcm_vector.as_mut_ptr(),
            ulIvLen: 12,
            ulIvBits: 96,
            pAAD: null_mut(),
            ulAADLen: 0,
            ulTagBits: 128,
        };
        let mut oaep = CK_RSA_PKCS_OAEP_PARAMS {
            hashAlg: CKM_SHA256,
            mgf: CKG_MGF1_SHA256,
            source: CKZ_DATA_SPECIFIED,
            pSourceData: null_mut(),
            ulSourceDataLen: 0,
        };
        let length = input.byte() % 17;
        let mechanism = match number {
            CKM_AES_GCM => library::mechanism(number, &mut gcm),
            CKM_RSA_PKCS_OAEP => library::mechanism(number, &mut oaep),
            _ => library::mechanism(number, &mut vector[..length.into()]),
        };
        match what {
            0 => {
                let data = input.value();
                if let Ok(encrypted) = library.encrypt(session, mechanism, public, data) {
                    let opened = library.decrypt(session, mechanism, private, &encrypted).unwrap();
                    // Compare only the end, because raw RSA decryption pads the plaintext with
                    // leading zeros.
                    assert!(opened.ends_with(data), "{number:#x}");
                }
            }
            1 => {
                let data = input.value();
                if let Ok(signature) = library.sign_data(session, mechanism, private, data) {
                    let code = library.verify(session, mechanism, public, data, &signature);
                    assert_eq!(code, CKR_OK, "{number:#x}");
                }
            }
            2 => drop(library.decrypt(session, mechanism, private, input.value())),
            3 => {
                if let Ok(wrapped) = library.wrap(session, mechanism, public, keys[0]) {
                    let template = input.template();
                    made.extend(library.unwrap(session, mechanism, private, &wrapped, &template));
                }
            }
            4 => {
                let (wrapped, template) = (input.value(), input.template());
                made.extend(library.unwrap(session, mechanism, private, wrapped, &template));
            }
            5 => made.extend(library.create(session, &input.template())),
            6 => made.extend(library.derive(session, mechanism, private, &input.template())),
            _ => {
                let template = input.template();
                let mut changed = attributes(&template);
                let (count, changed) = (changed.len() as CK_ULONG, changed.as_mut_ptr());
                let object = made.last().copied().unwrap_or(private);
                call!(library, C_FindObjectsInit(session, changed, count));
                call!(library, C_FindObjectsFinal(session));
                if object != private {
                    call!(library, C_SetAttributeValue(session, object, changed, count));
                }
            }
        }
    }
    for object in made {
        call!(library, C_DestroyObject(session, object));
    }
}
