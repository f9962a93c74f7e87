//! Cross-checks encryption, wrapping, derivation and Ed25519 signatures with OpenSSL.

use std::io::Write;
use std::process::{Command, Stdio};
use std::ptr::null_mut;

use crate::child::run;
use crate::library::{self, Library, Template, mechanism};
use cryptoki_sys::*;
use kmu_hsm::crypto::{asymmetric::PublicKey, numbers};
use kmu_test_support::ghash;

crate::child::programs![encrypt_data, wrap_keys, derive_keys, sign_messages];

/// Runs the function `program` in a child process. FIPS mode is off, so that legacy mechanisms work
/// too.
fn run_outside_fips_mode(program: impl Fn()) {
    let home = tempfile::tempdir().unwrap();
    std::fs::write(home.path().join("cluster.toml"), "fips_mode = false\n").unwrap();
    assert_eq!(run(program, home.path(), "aws-5"), "done");
}

#[test]
#[ignore = "needs openssl"]
fn encryption_interoperates_with_openssl() {
    run_outside_fips_mode(encrypt_data);
}

#[test]
#[ignore = "needs openssl"]
fn key_wrapping_interoperates_with_openssl() {
    run_outside_fips_mode(wrap_keys);
}

#[test]
#[ignore = "needs openssl"]
fn key_derivation_matches_openssl() {
    run_outside_fips_mode(derive_keys);
}

#[test]
#[ignore = "needs openssl"]
fn openssl_verifies_ed25519_and_the_library_verifies_ml_dsa() {
    run_outside_fips_mode(sign_messages);
}

/// Runs `openssl` with `data` on standard input, and returns its output.
fn openssl(words: &str, data: &[u8]) -> Vec<u8> {
    let mut command = Command::new("openssl");
    command.args(words.split(' ')).stdin(Stdio::piped()).stdout(Stdio::piped());
    if words.starts_with("enc ") {
        // Newer versions of `openssl enc` require `-in` for key wrapping, so pass standard input as
        // a file name.
        command.args(["-in", "/dev/stdin"]);
    }
    let mut child = command.spawn().unwrap();
    child.stdin.take().unwrap().write_all(data).unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(output.status.success(), "{words}");
    output.stdout
}

fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

const YES: &[u8] = &[CK_TRUE];
const AES: [u8; 32] = *b"an AES key that OpenSSL knows, 2";
const DES3: [u8; 24] = *b"abcdefghijklmnopqrstuvwx";
const IV: [u8; 16] = [0xf7; 16];
const TEXT: &[u8; 48] = b"Three blocks of sixteen bytes, which are whole..";

fn ulong_bytes(number: CK_ULONG) -> [u8; size_of::<CK_ULONG>()] {
    number.to_ne_bytes()
}

/// Imports a secret key that can encrypt, decrypt, wrap and unwrap.
fn import_secret_key(
    library: Library,
    session: CK_SESSION_HANDLE,
    key_type: CK_KEY_TYPE,
    value: &[u8],
) -> CK_OBJECT_HANDLE {
    let (class, key_type) = (ulong_bytes(CKO_SECRET_KEY), ulong_bytes(key_type));
    let common: Template<'_> =
        &[(CKA_CLASS, &class), (CKA_KEY_TYPE, &key_type), (CKA_VALUE, value)];
    let uses = [CKA_ENCRYPT, CKA_DECRYPT, CKA_WRAP, CKA_UNWRAP].map(|attribute| (attribute, YES));
    library.create(session, &[common, &uses].concat()).unwrap()
}

/// Generates an RSA key with OpenSSL and imports it. Returns a temporary directory, the path of the
/// PEM file in it, and the handles of the public and the private key.
fn import_rsa_pair(
    library: Library,
    session: CK_SESSION_HANDLE,
) -> (tempfile::TempDir, String, [CK_OBJECT_HANDLE; 2]) {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("key.pem").display().to_string();
    let pem = openssl("genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048 -quiet", &[]);
    std::fs::write(&file, &pem).unwrap();
    let der = openssl("rsa -traditional -outform DER", &pem);
    let [_, modulus, exponent, private, prime, other, ..] = numbers::read::<9>(&der).unwrap();
    let (public_class, private_class) = (ulong_bytes(CKO_PUBLIC_KEY), ulong_bytes(CKO_PRIVATE_KEY));
    let key_type = ulong_bytes(CKK_RSA);
    let common: Template<'_> =
        &[(CKA_KEY_TYPE, &key_type), (CKA_MODULUS, &modulus), (CKA_PUBLIC_EXPONENT, &exponent)];
    let public: Template<'_> = &[(CKA_CLASS, &public_class), (CKA_ENCRYPT, YES), (CKA_WRAP, YES)];
    let private: Template<'_> = &[
        (CKA_CLASS, &private_class),
        (CKA_PRIVATE_EXPONENT, &private),
        (CKA_PRIME_1, &prime),
        (CKA_PRIME_2, &other),
        (CKA_DECRYPT, YES),
        (CKA_UNWRAP, YES),
    ];
    let keys = [public, private];
    let keys = keys.map(|key| library.create(session, &[common, key].concat()).unwrap());
    (directory, file, keys)
}

/// Computes the AES-GCM ciphertext and tag, using `openssl` for everything except GHASH.
fn expected_gcm_output(
    key: &[u8],
    vector: &[u8],
    additional_data: &[u8],
    data: &[u8],
) -> (Vec<u8>, Vec<u8>) {
    let counter = |number: u32| to_hex(&[vector, &number.to_be_bytes()].concat());
    let key = to_hex(key);
    let run = |first: u32, data: &[u8]| {
        openssl(&format!("enc -aes-256-ctr -K {key} -iv {}", counter(first)), data)
    };
    let hash_key = openssl(&format!("enc -aes-256-ecb -nopad -K {key}"), &[0; 16]);
    let encrypted = run(2, data);
    let bits = |data: &[u8]| (8 * data.len() as u64).to_be_bytes();
    let lengths = [bits(additional_data), bits(&encrypted)].concat();
    let strings: &[&[u8]] = &[additional_data, &encrypted, &lengths];
    let hash = ghash::ghash(hash_key.try_into().unwrap(), strings);
    (encrypted, run(1, &hash))
}

fn gcm_parameters(vector: &mut [u8], additional_data: &[u8]) -> CK_GCM_PARAMS {
    CK_GCM_PARAMS {
        pIv: if vector.is_empty() { null_mut() } else { vector.as_mut_ptr() },
        ulIvLen: vector.len().try_into().unwrap(),
        ulIvBits: 0,
        pAAD: additional_data.as_ptr().cast_mut(),
        ulAADLen: additional_data.len().try_into().unwrap(),
        ulTagBits: 128,
    }
}

/// RSA-OAEP parameters as AWS's samples pass them, with `source` set to 0.
fn oaep_parameters(hash: CK_MECHANISM_TYPE, mgf: CK_RSA_PKCS_MGF_TYPE) -> CK_RSA_PKCS_OAEP_PARAMS {
    CK_RSA_PKCS_OAEP_PARAMS {
        hashAlg: hash,
        mgf,
        source: 0,
        pSourceData: null_mut(),
        ulSourceDataLen: 0,
    }
}

fn encrypt_data() {
    let (library, session) = Library::begin();
    let (aes, des) = (
        import_secret_key(library, session, CKK_AES, &AES),
        import_secret_key(library, session, CKK_DES3, &DES3),
    );
    let (key, des_key, vector) = (to_hex(&AES), to_hex(&DES3), to_hex(&IV));
    let short = &vector[..16];
    let mut counter = CK_AES_CTR_PARAMS { ulCounterBits: 128, cb: IV };
    let (mut block, mut half, mut nothing) = (IV, [0xf7_u8; 8], [0_u8; 0]);
    for (key, mechanism, words) in [
        (aes, mechanism(CKM_AES_ECB, &mut nothing), format!("aes-256-ecb -nopad -K {key}")),
        (
            aes,
            mechanism(CKM_AES_CBC, &mut block),
            format!("aes-256-cbc -nopad -K {key} -iv {vector}"),
        ),
        (aes, mechanism(CKM_AES_CBC_PAD, &mut block), format!("aes-256-cbc -K {key} -iv {vector}")),
        (aes, mechanism(CKM_AES_CTR, &mut counter), format!("aes-256-ctr -K {key} -iv {vector}")),
        (des, mechanism(CKM_DES3_ECB, &mut nothing), format!("des-ede3 -nopad -K {des_key}")),
        (
            des,
            mechanism(CKM_DES3_CBC, &mut half),
            format!("des-ede3-cbc -nopad -K {des_key} -iv {short}"),
        ),
        (
            des,
            mechanism(CKM_DES3_CBC_PAD, &mut half),
            format!("des-ede3-cbc -K {des_key} -iv {short}"),
        ),
    ] {
        let encrypted = library.encrypt(session, mechanism, key, TEXT).unwrap();
        assert_eq!(openssl(&format!("enc -d -{words}"), &encrypted), TEXT, "{words}");
        let theirs = openssl(&format!("enc -{words}"), TEXT);
        assert_eq!(library.decrypt(session, mechanism, key, &theirs), Ok(TEXT.to_vec()), "{words}");
    }

    // The HSM generates the IV, and writes it to the caller's buffer.
    let (mut drawn, data) = ([0; 12], b"not encrypted");
    let mut parameters = gcm_parameters(&mut drawn, data);
    let encrypted =
        library.encrypt(session, mechanism(CKM_AES_GCM, &mut parameters), aes, TEXT).unwrap();
    assert_ne!(drawn, [0; 12]);
    let (theirs, tag) = expected_gcm_output(&AES, &drawn, data, TEXT);
    assert_eq!(encrypted, [theirs, tag].concat());
    let mut parameters = gcm_parameters(&mut drawn, data);
    let back = library.decrypt(session, mechanism(CKM_AES_GCM, &mut parameters), aes, &encrypted);
    assert_eq!(back, Ok(TEXT.to_vec()));
    let mut own = gcm_parameters(&mut [], data);
    let own = mechanism(0x8000_1087, &mut own);
    let encrypted = library.encrypt(session, own, aes, TEXT).unwrap();
    let (theirs, tag) = expected_gcm_output(&AES, &encrypted[..12], data, TEXT);
    assert_eq!(encrypted[12..], [theirs, tag].concat());
    assert_eq!(library.decrypt(session, own, aes, &encrypted), Ok(TEXT.to_vec()));

    let (_directory, file, [public, private]) = import_rsa_pair(library, session);
    let mut parameters = oaep_parameters(CKM_SHA256, CKG_MGF1_SHA256);
    let block = [&[0_u8; 208][..], TEXT].concat();
    for (mechanism, padding, text) in [
        (mechanism(CKM_RSA_PKCS, &mut nothing), "rsa_padding_mode:pkcs1", &TEXT[..]),
        (
            mechanism(CKM_RSA_PKCS_OAEP, &mut parameters),
            "rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256 -pkeyopt rsa_mgf1_md:sha256",
            TEXT,
        ),
        (mechanism(CKM_RSA_X_509, &mut nothing), "rsa_padding_mode:none", &block),
    ] {
        let words = format!("-inkey {file} -pkeyopt {padding}");
        let encrypted = library.encrypt(session, mechanism, public, text).unwrap();
        assert_eq!(openssl(&format!("pkeyutl -decrypt {words}"), &encrypted), text, "{padding}");
        let theirs = openssl(&format!("pkeyutl -encrypt {words}"), text);
        assert_eq!(library.decrypt(session, mechanism, private, &theirs), Ok(text.to_vec()));
    }
    println!("\nhost: done");
}

/// Asserts that `key` produces the same ciphertext as OpenSSL does with the raw AES key `value`.
fn assert_aes_key_value(
    library: Library,
    session: CK_SESSION_HANDLE,
    key: CK_OBJECT_HANDLE,
    value: &[u8],
) {
    let encrypted =
        library.encrypt(session, mechanism(CKM_AES_ECB, &mut [] as &mut [u8; 0]), key, TEXT);
    let words = format!("enc -aes-{}-ecb -nopad -K {}", 8 * value.len(), to_hex(value));
    assert_eq!(encrypted, Ok(openssl(&words, TEXT)));
}

fn wrap_keys() {
    let (library, session) = Library::begin();
    let wrapping = import_secret_key(library, session, CKK_AES, &AES);
    let payload = import_secret_key(library, session, CKK_AES, &AES[..16]);
    let (class, key_type) = (ulong_bytes(CKO_SECRET_KEY), ulong_bytes(CKK_AES));
    let template: Template<'_> =
        &[(CKA_CLASS, &class), (CKA_KEY_TYPE, &key_type), (CKA_ENCRYPT, YES)];
    let back = |mechanism, key, wrapped: &[u8]| {
        let key = library.unwrap(session, mechanism, key, wrapped, template).unwrap();
        assert_aes_key_value(library, session, key, &AES[..16]);
    };
    let key = to_hex(&AES);
    let mut nothing = [0_u8; 0];
    // PKCS#5 padding appends a whole block to the key.
    let padded = [&AES[..16], &[8; 8]].concat();
    for (number, words, plaintext) in [
        (0x8000_2109, "id-aes256-wrap -iv a6a6a6a6a6a6a6a6", &AES[..16]),
        (0x8000_210a, "id-aes256-wrap -iv a6a6a6a6a6a6a6a6", &padded),
        (0x8000_216f, "id-aes256-wrap-pad -iv a65959a6", &AES[..16]),
    ] {
        let mechanism = mechanism(number, &mut nothing);
        let wrapped = library.wrap(session, mechanism, wrapping, payload).unwrap();
        assert_eq!(wrapped, openssl(&format!("enc -{words} -K {key}"), plaintext), "{words}");
        back(mechanism, wrapping, &wrapped);
    }

    let mut vector = [0; 12];
    let mut parameters = gcm_parameters(&mut vector, &[]);
    let mechanism_with_vector = mechanism(CKM_AES_GCM, &mut parameters);
    let wrapped = library.wrap(session, mechanism_with_vector, wrapping, payload).unwrap();
    let (theirs, tag) = expected_gcm_output(&AES, &vector, &[], &AES[..16]);
    assert_eq!(wrapped, [theirs, tag].concat());
    back(mechanism_with_vector, wrapping, &wrapped);

    let (_directory, file, [public, private]) = import_rsa_pair(library, session);
    let mut inner = oaep_parameters(CKM_SHA_1, CKG_MGF1_SHA1);
    let mut both = CK_RSA_AES_KEY_WRAP_PARAMS { ulAESKeyBits: 256, pOAEPParams: &mut inner };
    let mut alone = inner;
    for (mechanism, padding) in [
        (mechanism(CKM_RSA_PKCS, &mut nothing), "pkcs1"),
        (mechanism(CKM_RSA_PKCS_OAEP, &mut alone), "oaep"),
        (mechanism(CKM_RSA_AES_KEY_WRAP, &mut both), "oaep"),
    ] {
        let wrapped = library.wrap(session, mechanism, public, payload).unwrap();
        let (first, second) = wrapped.split_at(256);
        let words = format!("pkeyutl -decrypt -inkey {file} -pkeyopt rsa_padding_mode:{padding}");
        let mut opened = openssl(&words, first);
        if !second.is_empty() {
            let key = to_hex(&opened);
            opened = openssl(&format!("enc -d -id-aes256-wrap-pad -iv a65959a6 -K {key}"), second);
        }
        assert_eq!(opened, AES[..16], "{padding}");
        back(mechanism, private, &wrapped);
    }

    // `NO_PAD` refuses a P-256 private key, which has 138 bytes. An RSA key's length varies.
    let unaligned = library.make_pair(session).unwrap();
    let no_pad = mechanism(0x8000_2109, &mut nothing);
    assert_eq!(library.wrap(session, no_pad, wrapping, unaligned), Err(CKR_KEY_SIZE_RANGE));

    // Wrap the RSA private key with `PKCS5_PAD` and `ZERO_PAD`. OpenSSL must be able to unwrap and
    // parse it, whatever padding was added.
    for number in [0x8000_210a, 0x8000_216f] {
        let mechanism = mechanism(number, &mut nothing);
        let wrapped = library.wrap(session, mechanism, wrapping, private).unwrap();
        let words = match number {
            0x8000_216f => "id-aes256-wrap-pad -iv a65959a6",
            _ => "id-aes256-wrap -iv a6a6a6a6a6a6a6a6",
        };
        let der = openssl(&format!("enc -d -{words} -K {key}"), &wrapped);
        let own = openssl(&format!("pkey -in {file}"), &[]);
        assert_eq!(openssl("pkey -inform DER", &der), own, "{words}");
        let (class, key_type) = (ulong_bytes(CKO_PRIVATE_KEY), ulong_bytes(CKK_RSA));
        let template: Template<'_> = &[(CKA_CLASS, &class), (CKA_KEY_TYPE, &key_type)];
        library.unwrap(session, mechanism, wrapping, &wrapped, template).unwrap();
    }
    println!("\nhost: done");
}

fn derive_keys() {
    let (library, session) = Library::begin();
    let length = ulong_bytes(32);
    let (class, key_type) = (ulong_bytes(CKO_SECRET_KEY), ulong_bytes(CKK_AES));
    let template: Template<'_> = &[
        (CKA_CLASS, &class),
        (CKA_KEY_TYPE, &key_type),
        (CKA_VALUE_LEN, &length),
        (CKA_ENCRYPT, YES),
    ];

    // ECDH between a key in the HSM and one that OpenSSL generates.
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let (theirs, ours) = (path("theirs.pem"), path("ours.der"));
    let pem = openssl("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256", &[]);
    std::fs::write(&theirs, &pem).unwrap();
    let their_public = openssl("pkey -pubout -outform DER", &pem);
    let point = PublicKey::from_der(&their_public).unwrap().modulus;
    let private = library
        .generate_pair(
            session,
            CKM_EC_KEY_PAIR_GEN,
            &[(CKA_EC_PARAMS, &library::CURVE), (CKA_ID, b"pair")],
            &[(CKA_DERIVE, YES)],
        )
        .unwrap();
    std::fs::write(&ours, library.public_key(session, b"pair")).unwrap();
    let words = format!("pkeyutl -derive -inkey {theirs} -peerkey {ours} -peerform DER");
    let shared = to_hex(&openssl(&words, &[]));
    // The point may be DER-encoded, as in `CKA_EC_POINT`, or raw.
    let wrapped = [&[0x04, 65], point.as_slice()].concat();
    for (function, name, point) in [
        (0x8000_0002, "SHA1", &point),
        (0x8000_0006, "SHA256", &wrapped),
        (0x8000_0008, "SHA512", &point),
    ] {
        let mut parameters = CK_ECDH1_DERIVE_PARAMS {
            kdf: function,
            ulSharedDataLen: 0,
            pSharedData: null_mut(),
            ulPublicDataLen: point.len().try_into().unwrap(),
            pPublicData: point.as_ptr().cast_mut(),
        };
        let mechanism = mechanism(CKM_ECDH1_DERIVE, &mut parameters);
        let key = library.derive(session, mechanism, private, template).unwrap();
        let words = format!("kdf -binary -keylen 32 -kdfopt digest:{name} -kdfopt hexkey:{shared}");
        assert_aes_key_value(library, session, key, &openssl(&format!("{words} X963KDF"), &[]));
    }

    // Check the SP 800-108 KDF with the data parameter types from both older and newer CloudHSM
    // headers.
    let (class, generic) = (ulong_bytes(CKO_SECRET_KEY), ulong_bytes(CKK_GENERIC_SECRET));
    let base: Template<'_> =
        &[(CKA_CLASS, &class), (CKA_KEY_TYPE, &generic), (CKA_VALUE, &AES), (CKA_DERIVE, YES)];
    let base = library.create(session, base).unwrap();
    let (counter, method) = (ulong_bytes(32), [ulong_bytes(1), ulong_bytes(32)].concat());
    let fixed = b"label\0context";
    let part = |type_, value: &[u8]| CK_PRF_DATA_PARAM {
        type_,
        pValue: value.as_ptr().cast_mut().cast(),
        ulValueLen: value.len().try_into().unwrap(),
    };
    for mut parts in [
        vec![part(7, &method), part(4, &counter), part(5, b"label"), part(6, b"context")],
        vec![part(1, &counter), part(4, fixed), part(3, &method)],
    ] {
        // The PRF, the number of data parameters, and a pointer to them.
        let mut parameters: [usize; 3] =
            [CKM_SHA256_HMAC.try_into().unwrap(), parts.len(), parts.as_mut_ptr() as usize];
        let mechanism = mechanism(0x8000_0001, &mut parameters);
        let key = library.derive(session, mechanism, base, template).unwrap();
        let words = "kdf -binary -keylen 32 -kdfopt mac:HMAC -kdfopt digest:SHA256 -kdfopt \
                     salt:label -kdfopt info:context -kdfopt hexkey:";
        assert_aes_key_value(
            library,
            session,
            key,
            &openssl(&format!("{words}{} KBKDF", to_hex(&AES)), &[]),
        );
    }
    println!("\nhost: done");
}

fn sign_messages() {
    let (library, session) = Library::begin();
    let mut nothing = [0_u8; 0];
    let pair = |mechanism, public: Template<'_>, private: Template<'_>| {
        let public = [public, &[(CKA_VERIFY, YES)]].concat();
        let private = [private, &[(CKA_SIGN, YES)]].concat();
        library.generate_both(session, mechanism, &public, &private).unwrap()
    };
    let check = |how, (public, private), data: &[u8]| {
        let signature = library.sign_data(session, how, private, data).unwrap();
        assert_eq!(library.verify(session, how, public, data, &signature), CKR_OK);
        let changed = library.verify(session, how, public, &data[1..], &signature);
        assert_ne!(changed, CKR_OK);
        signature
    };

    let ed25519 = [0x06, 0x03, 0x2b, 0x65, 0x70];
    let keys = pair(CKM_EC_KEY_PAIR_GEN, &[(CKA_EC_PARAMS, &ed25519)], &[]);
    let signature = check(mechanism(0x8000_1057, &mut nothing), keys, TEXT);
    // For Ed25519, `CKA_EC_POINT` holds a whole SubjectPublicKeyInfo.
    let mut info = [0; 44];
    let mut asked =
        CK_ATTRIBUTE { type_: CKA_EC_POINT, pValue: info.as_mut_ptr().cast(), ulValueLen: 44 };
    let read = library::call!(library, C_GetAttributeValue(session, keys.0, &mut asked, 1));
    assert_eq!(read, CKR_OK);
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str, content: &[u8]| {
        let file = directory.path().join(name);
        std::fs::write(&file, content).unwrap();
        file.display().to_string()
    };
    let (key, text, signed) =
        (path("key", &info), path("text", TEXT), path("signature", &signature));
    let words = format!("-pubin -keyform DER -inkey {key} -rawin -in {text} -sigfile {signed}");
    openssl(&format!("pkeyutl -verify {words}"), &[]);
    let mut hashed = CK_EDDSA_PARAMS { phFlag: CK_TRUE, ..CK_EDDSA_PARAMS::default() };
    assert_ne!(check(mechanism(0x8000_1057, &mut hashed), keys, TEXT), signature);

    for (set, length) in [(1, 2_420), (2, 3_309), (3, 4_627)] {
        let set = ulong_bytes(set);
        let template: Template<'_> = &[(0x8000_061d, &set)];
        let keys = pair(0x8000_001c, template, template);
        assert_eq!(check(mechanism(0x8000_001d, &mut nothing), keys, TEXT).len(), length);
        let mu = [7; 64];
        let how = mechanism(0x8000_001e, &mut nothing);
        let signature = library.sign_data(session, how, keys.1, &mu).unwrap();
        assert_eq!(library.verify(session, how, keys.0, &mu, &signature), CKR_OK);
    }
    println!("\nhost: done");
}
