//! Tests what FIPS mode allows with a Triple DES key that was created before the mode was on.

use cryptoki_sys::*;

use crate::child::run;
use crate::library::{Template, mechanism};
use crate::plain_attributes::{AES, NO, Token, YES, bare, non_fips_home};

crate::child::programs![protect_data, recover_data];

const PLAINTEXT: &[u8] = b"a record of 2023";
const MECHANISMS: [CK_MECHANISM_TYPE; 3] = [CKM_DES3_ECB, CKM_DES3_CBC, CKM_DES3_CBC_PAD];
const DES3_NIST_WRAP: CK_MECHANISM_TYPE = 0x8000_8000;

const KEY: Template<'_> = &[
    (CKA_CLASS, &CKO_SECRET_KEY.to_ne_bytes()),
    (CKA_KEY_TYPE, &CKK_DES3.to_ne_bytes()),
    (CKA_VALUE, b"abcdefghijklmnopqrstuvwx"),
    (CKA_LABEL, b"old"),
    (CKA_TOKEN, YES),
    (CKA_ENCRYPT, YES),
    (CKA_DECRYPT, YES),
    (CKA_WRAP, YES),
    (CKA_UNWRAP, YES),
];

#[test]
fn fips_mode_allows_only_decrypting_and_unwrapping() {
    for library in ["aws-5", "azure"] {
        let home = non_fips_home();
        assert_eq!(run(protect_data, home.path(), library), "done");
        std::fs::write(home.path().join("cluster.toml"), "profile = 'aws-3'").unwrap();
        assert_eq!(run(recover_data, home.path(), library), "done");
    }
}

fn protect_data() {
    let token = Token::begin();
    let (key, mut iv) = (token.create(&[KEY]).unwrap(), [7; 8]);
    for number in MECHANISMS {
        let encrypted =
            token.library.encrypt(token.session, cipher(number, &mut iv), key, PLAINTEXT);
        std::fs::write(file(number), encrypted.unwrap()).unwrap();
    }
    if can_wrap() {
        std::fs::write(file(DES3_NIST_WRAP), wrap(&token, key).unwrap()).unwrap();
    }
}

fn recover_data() {
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let (key, mut iv) = (token.find(&[(CKA_LABEL, b"old")])[0], [7; 8]);
    let stored = |number| std::fs::read(file(number)).unwrap();
    for number in MECHANISMS {
        let how = cipher(number, &mut iv);
        assert_eq!(library.decrypt(session, how, key, &stored(number)).unwrap(), PLAINTEXT);
        assert_eq!(library.encrypt(session, how, key, PLAINTEXT), Err(CKR_FUNCTION_FAILED));
    }
    assert_eq!(token.create(&[KEY]), Err(CKR_FUNCTION_FAILED));
    if can_wrap() {
        library.unwrap(session, bare(DES3_NIST_WRAP), key, &stored(DES3_NIST_WRAP), AES).unwrap();
        assert_eq!(wrap(&token, key), Err(CKR_FUNCTION_FAILED));
    }
}

/// Only Azure's library wraps with Triple DES.
fn can_wrap() -> bool {
    std::env::var("KMU_PKCS11").unwrap() == "azure"
}

fn wrap(token: &Token, key: CK_OBJECT_HANDLE) -> Result<Vec<u8>, CK_RV> {
    let untrusted = [(CKA_EXTRACTABLE, YES), (CKA_WRAP_WITH_TRUSTED, NO)];
    let wrapped = token.import_aes_key(&untrusted).unwrap();
    token.library.wrap(token.session, bare(DES3_NIST_WRAP), key, wrapped)
}

fn cipher(number: CK_MECHANISM_TYPE, iv: &mut [u8; 8]) -> CK_MECHANISM {
    if number == CKM_DES3_ECB { bare(number) } else { mechanism(number, iv) }
}

/// The file that holds the output of a mechanism.
fn file(number: CK_MECHANISM_TYPE) -> String {
    format!("{}/{number}", std::env::var("HOME").unwrap())
}
