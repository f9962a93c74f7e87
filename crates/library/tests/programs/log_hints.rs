//! Hints in the log must be appropriate for the vendor library being emulated.

use cryptoki_sys::*;

use crate::child::run;
use crate::library::call;
use crate::plain_attributes::{CERTIFICATE, Token, YES, bare};
use crate::sdk_3::derive_with_ecdh;

crate::child::programs![trigger_log_hints];

#[test]
fn log_hints_mention_sdk_5_tools_and_mechanisms_only_when_emulating_sdk_5() {
    for behavior in ["aws-5", "aws-3", "azure", "standard"] {
        let home = tempfile::tempdir().unwrap();
        let one_node = "key_availability_check = true\n[[node]]\nid = 0\n";
        std::fs::write(home.path().join("cluster.toml"), one_node).unwrap();
        assert_eq!(run(trigger_log_hints, home.path(), behavior), "done");
        let log = std::fs::read_to_string(home.path().join("log")).unwrap();
        for advice in ["HSMs;", "C_WrapKey: CKR_MECH", "run kmu cluster unlock alice"] {
            assert!(log.contains(advice), "{behavior}: {advice}: {log}");
        }
        assert_eq!(log.contains("strong as the ECDSA key"), behavior != "aws-3", "{log}");
        for name in ["configure-pkcs11", "cloudhsm-cli", "CKM_CLOUDHSM", "CKD_CLOUDHSM"] {
            assert_eq!(log.contains(name), behavior == "aws-5", "{behavior}: {name}: {log}");
        }
    }
}

fn trigger_log_hints() {
    let log = std::path::Path::new(&std::env::var_os("HOME").unwrap()).join("log");
    // SAFETY: the library isn't loaded yet, and no other thread reads the environment.
    unsafe { std::env::set_var("KMU_PKCS11_LOG", log) };
    let token = Token::begin();
    let (library, session) = (token.library, token.session);
    let key = token.import_aes_key(&[]).unwrap();
    library.wrap(session, bare(CKM_AES_CTR), key, key).unwrap_err();
    let stored = library.make_pair(session).unwrap();
    library.sign_data(session, bare(CKM_ECDSA), stored, &[7; 32]).unwrap_err();
    let private = token.generate_ec_pair(&[(CKA_SIGN, YES), (CKA_DERIVE, YES)]).unwrap().1;
    token.import_aes_key(&[(CKA_TRUSTED, YES)]).unwrap_err();
    // These calls fail with some emulated libraries and succeed with others, so don't check their
    // results.
    let _ = library.sign_data(session, bare(CKM_ECDSA_SHA1), private, b"message");
    let _ = derive_with_ecdh(&token, CKD_NULL, private, &[]);
    let _ = (token.copy(key, &[]), token.create(&[CERTIFICATE]));
    let mut pin = *b"alice:wrong_password";
    let (pin, length) = (pin.as_mut_ptr(), pin.len().try_into().unwrap());
    assert_ne!(call!(library, C_InitPIN(session, pin, length)), CKR_OK);
    token.log_out();
    for _ in 0..6 {
        assert_ne!(call!(library, C_Login(session, CKU_USER, pin, length)), CKR_OK);
    }
}
