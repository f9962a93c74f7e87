//! Hints in the log must match the vendor's library that is being emulated.

use cryptoki_sys::*;

use crate::child::run;
use crate::library::{CURVE, call};
use crate::plain_attributes::{CERTIFICATE, Token, YES, bare};

#[test]
fn only_the_libraries_of_aws_recommend_its_tools_and_mechanisms() {
    for (behavior, is_aws) in [("aws-5", true), ("azure", false), ("standard", false)] {
        let home = tempfile::tempdir().unwrap();
        let one_node = "key_availability_check = true\n[[node]]\nid = 0\n";
        std::fs::write(home.path().join("cluster.toml"), one_node).unwrap();
        assert_eq!(run(make_mistakes, home.path(), behavior), "done");
        let log = std::fs::read_to_string(home.path().join("log")).unwrap();
        for advice in ["HSMs;", "strong as the ECDSA key", "C_WrapKey: CKR_MECH", "is locked"] {
            assert!(log.contains(advice), "{behavior}: {advice}: {log}");
        }
        for name in ["configure-pkcs11", "cloudhsm-cli", "CKM_CLOUDHSM"] {
            assert_eq!(log.contains(name), is_aws, "{behavior}: {name}: {log}");
        }
    }
}

fn make_mistakes() {
    let log = std::path::Path::new(&std::env::var_os("HOME").unwrap()).join("log");
    // SAFETY: the library isn't loaded yet, and no other thread reads the environment.
    unsafe { std::env::set_var("KMU_PKCS11_LOG", log) };
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let key = token.aes(&[]).unwrap();
    library.wrap(session, bare(CKM_AES_CTR), key, key).unwrap_err();
    let stored = library.make_pair(session).unwrap();
    library.sign_data(session, bare(CKM_ECDSA), stored, &[7; 32]).unwrap_err();
    let pair = token.pair(CKM_EC_KEY_PAIR_GEN, &[(CKA_EC_PARAMS, &CURVE)], &[(CKA_SIGN, YES)]);
    library.sign_data(session, bare(CKM_ECDSA_SHA1), pair.unwrap().1, b"message").unwrap_err();
    token.aes(&[(CKA_TRUSTED, YES)]).unwrap_err();
    // A plain token allows these.
    let _ = (token.copy(key, &[]), token.create(&[CERTIFICATE]));
    let mut pin = *b"alice:wrong_password";
    let (pin, length) = (pin.as_mut_ptr(), pin.len().try_into().unwrap());
    assert_ne!(call!(library, C_InitPIN(session, pin, length)), CKR_OK);
    token.log_out();
    for _ in 0..6 {
        assert_ne!(call!(library, C_Login(session, CKU_USER, pin, length)), CKR_OK);
    }
}
