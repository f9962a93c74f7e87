//! Tests object attributes with `KMU_PKCS11=standard`: their defaults, whether they persist, and
//! which ones can be read.

use std::ptr::null_mut;
use std::time::Duration;

use cryptoki_sys::*;
use kmu_cluster_setup::Options;
use kmu_hsm::crypto::asymmetric::PrivateKey;
use kmu_hsm::crypto::curve;

use crate::child::run;
use crate::library::{self, CURVE, Library, Template, attributes, call};

crate::child::programs![
    check_attribute_defaults,
    pass_duplicate_attributes,
    store_attributes,
    read_stored_attributes,
    change_attributes,
    copy_certificates,
    read_private_key_components,
    read_protected_key_value,
    read_components_and_check_audit_log,
    search_by_each_attribute,
    search_by_unreadable_values,
    search_by_wrap_template
];

pub const YES: &[u8] = &[CK_TRUE];
pub const NO: &[u8] = &[CK_FALSE];
pub const READABLE: Template<'_> = &[(CKA_SENSITIVE, NO), (CKA_EXTRACTABLE, YES)];
pub const AES: Template<'_> =
    &[(CKA_CLASS, &CKO_SECRET_KEY.to_ne_bytes()), (CKA_KEY_TYPE, &CKK_AES.to_ne_bytes())];
pub const P_256: Template<'_> = &[(CKA_EC_PARAMS, &CURVE)];
pub const CERTIFICATE: Template<'_> = &[
    (CKA_CLASS, &CKO_CERTIFICATE.to_ne_bytes()),
    (CKA_CERTIFICATE_TYPE, &CKC_X_509.to_ne_bytes()),
    (CKA_SUBJECT, b"subject"),
    (CKA_VALUE, b"DER"),
];
const RSA_NUMBERS: [CK_ATTRIBUTE_TYPE; 6] = [
    CKA_PRIVATE_EXPONENT, CKA_PRIME_1, CKA_PRIME_2, CKA_EXPONENT_1, CKA_EXPONENT_2, CKA_COEFFICIENT,
];

/// A home directory whose cluster file turns FIPS mode off and the audit log on.
pub fn non_fips_home() -> tempfile::TempDir {
    let home = tempfile::tempdir().unwrap();
    std::fs::write(home.path().join("cluster.toml"), "fips_mode = false\naudit_log = true")
        .unwrap();
    home
}

/// The library and an open session, for use in a test's child process. Prints "done" when dropped,
/// unless the thread is panicking.
pub struct Token {
    pub library: Library,
    pub session: CK_SESSION_HANDLE,
}

impl Drop for Token {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            println!("\nhost: done");
        }
    }
}

impl Token {
    pub fn begin() -> Self {
        let (library, session) = Library::begin();
        Self { library, session }
    }

    /// Opens a session without logging in.
    pub fn anonymous() -> Self {
        let library = Library::load();
        assert_eq!(library.initialize(), CKR_OK);
        Self { library, session: library.open_session() }
    }

    #[track_caller]
    pub fn log_in(&self, user: CK_USER_TYPE, pin: &str) {
        let (pin, length) = (pin.as_ptr().cast_mut(), pin.len().try_into().unwrap());
        assert_eq!(call!(self.library, C_Login(self.session, user, pin, length)), CKR_OK);
    }

    #[track_caller]
    pub fn log_out(&self) {
        assert_eq!(call!(self.library, C_Logout(self.session)), CKR_OK);
    }

    pub fn destroy(&self, object: CK_OBJECT_HANDLE) -> CK_RV {
        call!(self.library, C_DestroyObject(self.session, object))
    }

    /// Reads an attribute, and asserts that the length query returns the exact length.
    pub fn get(
        &self,
        object: CK_OBJECT_HANDLE,
        type_: CK_ATTRIBUTE_TYPE,
    ) -> Result<Vec<u8>, CK_RV> {
        let mut asked = CK_ATTRIBUTE { type_, pValue: null_mut(), ulValueLen: 0 };
        let get = |asked: &mut CK_ATTRIBUTE| {
            library::checked(call!(
                self.library,
                C_GetAttributeValue(self.session, object, asked, 1)
            ))
        };
        get(&mut asked)?;
        let mut value = vec![0; asked.ulValueLen.try_into().unwrap()];
        asked.pValue = value.as_mut_ptr().cast();
        get(&mut asked)?;
        assert_eq!(usize::try_from(asked.ulValueLen), Ok(value.len()));
        Ok(value)
    }

    #[track_caller]
    pub fn expect(&self, object: CK_OBJECT_HANDLE, values: Template<'_>) {
        for (attribute, value) in values {
            assert_eq!(self.get(object, *attribute), Ok(value.to_vec()), "{attribute:#x}");
        }
    }

    pub fn set(&self, object: CK_OBJECT_HANDLE, template: Template<'_>) -> CK_RV {
        let (mut given, count) = (attributes(template), template.len().try_into().unwrap());
        call!(self.library, C_SetAttributeValue(self.session, object, given.as_mut_ptr(), count))
    }

    pub fn copy(&self, object: CK_OBJECT_HANDLE, with: Template<'_>) -> Result<CK_ULONG, CK_RV> {
        let (mut given, count, mut copy) = (attributes(with), with.len().try_into().unwrap(), 0);
        let given = given.as_mut_ptr();
        let code = call!(self.library, C_CopyObject(self.session, object, given, count, &mut copy));
        library::checked(code).map(|()| copy)
    }

    pub fn find(&self, template: Template<'_>) -> Vec<CK_OBJECT_HANDLE> {
        let Self { library, session } = *self;
        let (mut given, count) = (attributes(template), template.len().try_into().unwrap());
        assert_eq!(call!(library, C_FindObjectsInit(session, given.as_mut_ptr(), count)), CKR_OK);
        let (mut found, mut count) = ([0; 200], 0);
        let place = found.as_mut_ptr();
        assert_eq!(call!(library, C_FindObjects(session, place, 200, &mut count)), CKR_OK);
        assert_eq!(call!(library, C_FindObjectsFinal(session)), CKR_OK);
        found[..count.try_into().unwrap()].to_vec()
    }

    pub fn create(&self, parts: &[Template<'_>]) -> Result<CK_OBJECT_HANDLE, CK_RV> {
        self.library.create(self.session, &parts.concat())
    }

    pub fn import_aes_key(&self, with: Template<'_>) -> Result<CK_OBJECT_HANDLE, CK_RV> {
        self.create(&[AES, &[(CKA_VALUE, &[7; 16])], with])
    }

    pub fn generate_pair(
        &self,
        mechanism: CK_MECHANISM_TYPE,
        public: Template<'_>,
        private: Template<'_>,
    ) -> Result<(CK_OBJECT_HANDLE, CK_OBJECT_HANDLE), CK_RV> {
        self.library.generate_both(self.session, mechanism, public, private)
    }

    pub fn generate_ec_pair(
        &self,
        private: Template<'_>,
    ) -> Result<(CK_OBJECT_HANDLE, CK_OBJECT_HANDLE), CK_RV> {
        self.generate_pair(CKM_EC_KEY_PAIR_GEN, P_256, private)
    }

    pub fn generate_rsa_pair(&self, bits: CK_ULONG, private: Template<'_>) -> (CK_ULONG, CK_ULONG) {
        let public: Template<'_> = &[(CKA_MODULUS_BITS, &bits.to_ne_bytes())];
        self.generate_pair(CKM_RSA_PKCS_KEY_PAIR_GEN, public, private).unwrap()
    }
}

/// A mechanism without a parameter.
pub fn bare(mechanism: CK_MECHANISM_TYPE) -> CK_MECHANISM {
    CK_MECHANISM { mechanism, ..CK_MECHANISM::default() }
}

#[test]
fn attribute_defaults_follow_the_standard() {
    assert_eq!(run(check_attribute_defaults, non_fips_home().path(), "standard"), "done");
}

fn check_attribute_defaults() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let (public, private) = token.generate_ec_pair(&[(CKA_DERIVE, YES)]).unwrap();
    let secret = token.import_aes_key(&[]).unwrap();
    let data = token.create(&[&[(CKA_CLASS, &CKO_DATA.to_ne_bytes())]]).unwrap();
    for object in [public, private, secret, data, token.create(&[CERTIFICATE]).unwrap()] {
        token.expect(object, &[(CKA_TOKEN, NO), (CKA_MODIFIABLE, YES)]);
        token.expect(object, &[(CKA_COPYABLE, YES), (CKA_DESTROYABLE, YES)]);
    }
    token.expect(public, &[(CKA_PRIVATE, NO), (CKA_VERIFY, YES), (CKA_DERIVE, NO)]);
    token.expect(private, &[(CKA_SENSITIVE, YES), (CKA_EXTRACTABLE, NO), (CKA_SIGN, YES)]);
    token
        .expect(private, &[(CKA_SUBJECT, &[]), (CKA_END_DATE, &[]), (CKA_ALWAYS_AUTHENTICATE, NO)]);
    token.expect(secret, &[(CKA_SENSITIVE, NO), (CKA_EXTRACTABLE, NO), (CKA_ENCRYPT, YES)]);
    assert_eq!(token.get(secret, CKA_VALUE), Err(CKR_ATTRIBUTE_SENSITIVE));

    let open = token.import_aes_key(&[(CKA_EXTRACTABLE, YES)]).unwrap();
    let wrapped = library.wrap(session, bare(CKM_AES_KEY_WRAP), secret, open).unwrap();
    let unwrapped = library.unwrap(session, bare(CKM_AES_KEY_WRAP), secret, &wrapped, AES).unwrap();
    token.expect(unwrapped, &[(CKA_EXTRACTABLE, YES), (CKA_VALUE, &[7; 16])]);

    let mut point = token.get(public, CKA_EC_POINT).unwrap();
    let mut parameter = CK_ECDH1_DERIVE_PARAMS {
        kdf: CKD_NULL,
        pPublicData: point.as_mut_ptr(),
        ulPublicDataLen: point.len().try_into().unwrap(),
        ..CK_ECDH1_DERIVE_PARAMS::default()
    };
    let how = library::mechanism(CKM_ECDH1_DERIVE, &mut parameter);
    let hidden = [AES, &[(CKA_SENSITIVE, YES)]].concat();
    let (_, readable) = token.generate_ec_pair(&[READABLE, &[(CKA_DERIVE, YES)]].concat()).unwrap();
    for (base, always) in [(private, YES), (readable, NO)] {
        let derived = library.derive(session, how, base, &hidden).unwrap();
        token.expect(derived, &[(CKA_VALUE_LEN, &CK_ULONG::to_ne_bytes(32)), (CKA_LOCAL, NO)]);
        token.expect(derived, &[(CKA_ALWAYS_SENSITIVE, always), (CKA_NEVER_EXTRACTABLE, always)]);
    }
}

#[test]
fn duplicate_attribute_is_accepted_only_with_the_same_value() {
    assert_eq!(run(pass_duplicate_attributes, non_fips_home().path(), "standard"), "done");
}

fn pass_duplicate_attributes() {
    let token = Token::begin();
    let same: Template<'_> = &[(CKA_LABEL, b"one"), (CKA_LABEL, b"one")];
    let different: Template<'_> = &[(CKA_LABEL, b"one"), (CKA_LABEL, b"other")];
    for template in [&[AES, &[(CKA_VALUE, &[7; 16])]].concat(), CERTIFICATE] {
        assert_eq!(token.create(&[template, different]), Err(CKR_TEMPLATE_INCONSISTENT));
        let object = token.create(&[template, same]).unwrap();
        token.expect(object, &same[..1]);
        assert_eq!(token.set(object, different), CKR_TEMPLATE_INCONSISTENT);
        assert_eq!(token.set(object, same), CKR_OK);
    }
}

const KEPT: Template<'_> = &[
    (CKA_SUBJECT, b"subject"),
    (CKA_START_DATE, b"20260101"),
    (CKA_END_DATE, b"20301231"),
    (CKA_COPYABLE, NO),
    (CKA_TOKEN, YES),
];

#[test]
fn cka_subject_and_dates_and_flags_persist_across_processes() {
    let home = non_fips_home();
    assert_eq!(run(store_attributes, home.path(), "standard"), "done");
    assert_eq!(run(read_stored_attributes, home.path(), "standard"), "done");
}

fn store_attributes() {
    let token = Token::begin();
    let public = [P_256, KEPT, &[(CKA_VERIFY, NO), (CKA_VERIFY_RECOVER, YES)]].concat();
    let private = [KEPT, &[(CKA_SIGN_RECOVER, NO)]].concat();
    token.generate_pair(CKM_EC_KEY_PAIR_GEN, &public, &private).unwrap();
    token.generate_ec_pair(&[(CKA_TOKEN, YES)]).unwrap();
    for date in [&b"2026-1-1"[..], b"202601"] {
        assert_eq!(token.import_aes_key(&[(CKA_END_DATE, date)]), Err(CKR_ATTRIBUTE_VALUE_INVALID));
    }
    assert_eq!(
        token.import_aes_key(&KEPT[..1]),
        Err(CKR_ATTRIBUTE_TYPE_INVALID),
        "only pairs have subjects"
    );
}

fn read_stored_attributes() {
    let token = Token::begin();
    let [public, private] = token.find(&KEPT[..2])[..] else { panic!("not a pair") };
    token.expect(public, &[(CKA_VERIFY, NO), (CKA_VERIFY_RECOVER, YES)]);
    token.expect(private, &[(CKA_SIGN, YES), (CKA_SIGN_RECOVER, NO)]);
    for key in [public, private] {
        token.expect(key, KEPT);
        assert_eq!(token.copy(key, &[]), Err(CKR_ACTION_PROHIBITED));
    }
}

#[test]
fn restrictions_on_a_key_can_be_tightened_but_not_loosened() {
    assert_eq!(run(change_attributes, non_fips_home().path(), "standard"), "done");
}

fn change_attributes() {
    let token = Token::begin();
    let both = [CKM_ECDSA, CKM_ECDSA_SHA256].map(CK_ULONG::to_ne_bytes).concat();
    let one: Template<'_> = &[(CKA_ALLOWED_MECHANISMS, &both[..both.len() / 2])];
    let (public, key) = token.generate_ec_pair(&[(CKA_ALLOWED_MECHANISMS, &both)]).unwrap();
    assert_eq!(token.set(key, &KEPT[..3]), CKR_OK);
    let copy = token.copy(key, &[one, &[(CKA_SUBJECT, b"other")]].concat()).unwrap();
    token.expect(copy, &[one, &KEPT[1..3], &[(CKA_SUBJECT, b"other")]].concat());
    assert_eq!(token.set(copy, &[(CKA_COPYABLE, NO), (CKA_ALWAYS_AUTHENTICATE, YES)]), CKR_OK);
    for looser in [
        (CKA_COPYABLE, YES),
        (CKA_ALWAYS_AUTHENTICATE, NO),
        (CKA_ALLOWED_MECHANISMS, &both),
        (CKA_ALLOWED_MECHANISMS, &[]),
        (CKA_SENSITIVE, NO),
        (CKA_VALUE, &[1; 32]),
    ] {
        assert_eq!(token.set(copy, &[looser]), CKR_ATTRIBUTE_READ_ONLY, "{looser:x?}");
    }
    assert_eq!(token.set(public, P_256), CKR_ATTRIBUTE_READ_ONLY);

    let (_, asking) = token.generate_ec_pair(&[(CKA_ALWAYS_AUTHENTICATE, YES)]).unwrap();
    assert_eq!(token.copy(asking, &[(CKA_PRIVATE, NO)]), Err(CKR_TEMPLATE_INCONSISTENT));

    let frozen = token.import_aes_key(&[(CKA_MODIFIABLE, NO)]).unwrap();
    assert_eq!(token.set(frozen, &[(CKA_LABEL, b"new")]), CKR_ACTION_PROHIBITED);
    assert_eq!(token.copy(frozen, &[(CKA_LABEL, b"new")]), Err(CKR_ATTRIBUTE_READ_ONLY));
    assert_eq!(token.copy(frozen, &[(CKA_MODIFIABLE, YES)]), Err(CKR_ATTRIBUTE_READ_ONLY));
    let stored = token.copy(frozen, &[(CKA_TOKEN, YES)]).unwrap();
    token.expect(stored, &[(CKA_TOKEN, YES), (CKA_MODIFIABLE, NO)]);
}

#[test]
fn session_certificate_can_be_copied_to_the_token_but_not_moved_there() {
    assert_eq!(run(copy_certificates, non_fips_home().path(), "standard"), "done");
}

fn copy_certificates() {
    let token = Token::begin();
    let authority: Template<'_> = &[(CKA_CERTIFICATE_CATEGORY, &CK_ULONG::to_ne_bytes(2))];
    let empty: Template<'_> = &[(CKA_PRIVATE, &[])];
    assert_eq!(token.create(&[CERTIFICATE, empty]), Err(CKR_ATTRIBUTE_VALUE_INVALID));
    let first = token.create(&[CERTIFICATE, authority]).unwrap();
    assert_eq!(token.set(first, &[(CKA_TOKEN, YES)]), CKR_ATTRIBUTE_READ_ONLY);
    let stored = token.copy(first, &[(CKA_TOKEN, &[0xff]), (CKA_COPYABLE, NO)]).unwrap();
    assert_eq!(token.find(&[CERTIFICATE, authority, &[(CKA_TOKEN, YES)]].concat()), [stored]);
    assert_eq!(token.copy(stored, &[]), Err(CKR_ACTION_PROHIBITED));
    assert_eq!(token.set(stored, &[(CKA_COPYABLE, YES)]), CKR_ATTRIBUTE_READ_ONLY);
}

#[test]
fn components_of_non_sensitive_private_keys_are_readable() {
    assert_eq!(run(read_private_key_components, non_fips_home().path(), "standard"), "done");
}

fn read_private_key_components() {
    let token = Token::begin();
    let (public, private) = token.generate_ec_pair(READABLE).unwrap();
    let scalar = token.get(private, CKA_VALUE).unwrap();
    let key = PrivateKey::from_scalar(curve::by_id(2).unwrap(), &scalar).unwrap();
    assert_eq!(key.public.modulus, token.get(public, CKA_EC_POINT).unwrap()[2..]);

    let (public, private) = token.generate_rsa_pair(2048, READABLE);
    let [n, e] = [CKA_MODULUS, CKA_PUBLIC_EXPONENT].map(|it| token.get(public, it).unwrap());
    let [d, p, q, dp, dq, inverse] = RSA_NUMBERS.map(|it| token.get(private, it).unwrap());
    PrivateKey::from_rsa_numbers(&n, &e, &d, &[&p, &q], [Some(&dp), Some(&dq), Some(&inverse)])
        .unwrap();

    // These numbers are CloudHSM's vendor-defined constants: `0x8000_061d` is the parameter set
    // attribute, and `0x8000_001c` is the mechanism that generates ML-DSA key pairs.
    let ml_dsa_44: Template<'_> = &[(0x8000_061d, &CK_ULONG::to_ne_bytes(1))];
    let (public, private) =
        token.generate_pair(0x8000_001c, ml_dsa_44, &[ml_dsa_44, READABLE].concat()).unwrap();
    let [public, private, seed] = [(public, CKA_VALUE), (private, CKA_VALUE), (private, CKA_SEED)]
        .map(|(key, attribute)| token.get(key, attribute).unwrap());
    assert_eq!([&public, &private, &seed].map(Vec::len), [1312, 2560, 32]);
    assert_eq!(public[..32], private[..32], "both begin with the seed of the matrix");
}

#[test]
fn components_of_protected_private_keys_are_not_readable() {
    assert_eq!(run(read_protected_key_value, non_fips_home().path(), "standard"), "done");
    assert_eq!(run(read_protected_key_value, non_fips_home().path(), "aws-5"), "done");
}

fn read_protected_key_value() {
    let token = Token::begin();
    let private: Template<'_> = &[
        (CKA_CLASS, &CKO_PRIVATE_KEY.to_ne_bytes()),
        (CKA_KEY_TYPE, &CKK_EC.to_ne_bytes()),
        (CKA_EC_PARAMS, &CURVE),
        (CKA_VALUE, &[1; 32]),
    ];
    let value = |with| token.get(token.create(&[private, with]).unwrap(), CKA_VALUE);
    let trusted = [READABLE, &[(CKA_WRAP_WITH_TRUSTED, YES)]].concat();
    for hidden in [&READABLE[1..], &[(CKA_SENSITIVE, NO), (CKA_EXTRACTABLE, NO)], &trusted] {
        assert_eq!(value(hidden), Err(CKR_ATTRIBUTE_SENSITIVE), "{hidden:x?}");
    }
    let is_plain = std::env::var("KMU_PKCS11").unwrap() == "standard";
    assert_eq!(
        value(READABLE),
        if is_plain { Ok(vec![1; 32]) } else { Err(CKR_ATTRIBUTE_SENSITIVE) }
    );
}

#[test]
fn reading_private_key_components_logs_one_audit_event_per_call() {
    assert_eq!(
        run(read_components_and_check_audit_log, non_fips_home().path(), "standard"),
        "done"
    );
}

fn read_components_and_check_audit_log() {
    let token = Token::begin();
    let (_, key) = token.generate_rsa_pair(1024, &[READABLE, &[(CKA_TOKEN, YES)]].concat());
    let opened = kmu_cluster_setup::open(Options::from_environment().unwrap()).unwrap();
    let state = opened.location.unwrap().open(Duration::from_secs(60)).unwrap();
    let mut reader = kmu_hsm::audit_log::Reader::default();
    let mut exports = |places: &mut [CK_ATTRIBUTE; 6]| {
        let places = places.as_mut_ptr();
        assert_eq!(
            call!(token.library, C_GetAttributeValue(token.session, key, places, 6)),
            CKR_OK
        );
        let events = reader.read(&state).unwrap();
        events.iter().filter(|event| event.message.contains("CN_WRAP_KEY")).count()
    };
    let mut places = RSA_NUMBERS.map(|type_| CK_ATTRIBUTE { type_, ..CK_ATTRIBUTE::default() });
    assert_eq!(exports(&mut places), 0, "lengths are no secret");
    let mut buffers = [[0_u8; 128]; 6];
    for (place, buffer) in places.iter_mut().zip(&mut buffers) {
        place.pValue = buffer.as_mut_ptr().cast();
    }
    assert_eq!(exports(&mut places), 1);
}

#[test]
fn key_can_be_found_by_each_of_its_readable_attributes() {
    for library in ["standard", "aws-5"] {
        assert_eq!(run(search_by_each_attribute, non_fips_home().path(), library), "done");
    }
}

fn search_by_each_attribute() {
    let token = Token::begin();
    let is_plain = std::env::var("KMU_PKCS11").unwrap() == "standard";
    let with = if is_plain { READABLE } else { &[] };
    let ml_dsa_44: Template<'_> = &[(0x8000_061d, &CK_ULONG::to_ne_bytes(1))];
    let ed25519: Template<'_> = &[(CKA_EC_PARAMS, &[0x06, 0x03, 0x2b, 0x65, 0x70])];
    let rsa: Template<'_> =
        &[(CKA_MODULUS_BITS, &CK_ULONG::to_ne_bytes(2048)), (CKA_PUBLIC_EXPONENT, &[1, 0, 1])];
    let edwards = if is_plain { CKM_EC_EDWARDS_KEY_PAIR_GEN } else { CKM_EC_KEY_PAIR_GEN };
    let pairs = [
        token.generate_ec_pair(with),
        token.generate_pair(edwards, ed25519, with),
        token.generate_pair(CKM_RSA_PKCS_KEY_PAIR_GEN, rsa, with),
        token.generate_pair(0x8000_001c, ml_dsa_44, &[ml_dsa_44, with].concat()),
    ];
    let keys = pairs.into_iter().flat_map(|pair| <[_; 2]>::from(pair.unwrap()));
    for key in keys.chain([token.import_aes_key(with).unwrap()]) {
        let attributes = (0..=CKA_SEED).chain([CKA_ALLOWED_MECHANISMS, CKA_WRAP_TEMPLATE]);
        let readable: Vec<_> =
            attributes.filter_map(|it| Some((it, token.get(key, it).ok()?))).collect();
        assert!(readable.len() > 5);
        for (attribute, value) in readable {
            assert!(token.find(&[(attribute, &value)]).contains(&key), "{key}: {attribute:#x}");
        }
    }
}

#[test]
fn search_never_matches_a_value_that_cannot_be_read() {
    assert_eq!(run(search_by_unreadable_values, non_fips_home().path(), "standard"), "done");
}

fn search_by_unreadable_values() {
    let token = Token::begin();
    let readable = token.import_aes_key(READABLE).unwrap();
    token.import_aes_key(&[(CKA_SENSITIVE, YES), (CKA_EXTRACTABLE, YES)]).unwrap();
    token.import_aes_key(&[(CKA_SENSITIVE, NO), (CKA_EXTRACTABLE, NO)]).unwrap();
    token.import_aes_key(&[READABLE, &[(CKA_WRAP_WITH_TRUSTED, YES)]].concat()).unwrap();
    assert_eq!(token.find(&[(CKA_VALUE, &[7; 16])]), [readable]);
    for other in [&[0; 16][..], &[7; 15], &[7; 17], &[]] {
        assert_eq!(token.find(&[(CKA_VALUE, other)]), [0; 0]);
    }
}

#[test]
fn searching_by_wrap_template_ignores_the_order_of_its_entries() {
    assert_eq!(run(search_by_wrap_template, non_fips_home().path(), "standard"), "done");
}

fn search_by_wrap_template() {
    let token = Token::begin();
    let nested = |entries: Template<'static>| -> Vec<u8> {
        let words = |it: CK_ATTRIBUTE| [it.type_, it.pValue as CK_ULONG, it.ulValueLen];
        attributes(entries).into_iter().flat_map(words).flat_map(CK_ULONG::to_ne_bytes).collect()
    };
    let find = |entries| token.find(&[(CKA_WRAP_TEMPLATE, &nested(entries))]);
    let key = token.import_aes_key(&[(CKA_WRAP_TEMPLATE, &nested(READABLE))]).unwrap();
    assert_eq!(find(READABLE), [key]);
    assert_eq!(find(&[(CKA_EXTRACTABLE, YES), (CKA_SENSITIVE, NO)]), [key]);
    assert_eq!(find(&[(CKA_EXTRACTABLE, YES), (CKA_SENSITIVE, YES)]), [0; 0]);
    assert_eq!(find(&READABLE[..1]), [0; 0]);
}
