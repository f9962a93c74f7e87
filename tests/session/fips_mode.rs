//! Tests that FIPS mode restricts weak keys and mechanisms, including keys that were created before
//! it was enabled.

use crate::support::{LOGIN, Scratch};

fn run(scratch: &Scratch, fips_mode: bool, lines: &str) -> String {
    scratch.write("cluster.toml", format!("fips_mode = {fips_mode}\n"));
    scratch.as_user(&["--state", "state", "--cluster", "cluster.toml"], lines)
}

#[test]
fn weak_keys_can_verify_and_be_exported_but_cannot_sign_or_wrap() {
    let scratch = Scratch::new();
    scratch.write("message", "message");
    // With FIPS mode off, generate three weak key pairs (handles 6 to 11) and an RC4 key (handle
    // 12).
    run(
        &scratch,
        false,
        "genECCKeyPair -i 1 -l weak\ngenECCKeyPair -i 4 -l weak\ngenRSAKeyPair -m 1024 -e 65537 -l weak\n\
         genSymKey -t 18 -s 16 -l weak\n\
         sign -f message -k 7 -m 17 -out 7.sig\nsign -f message -k 9 -m 17 -out 9.sig\n\
         sign -f message -k 11 -m 1 -out 11.sig\nextractMaskedObject -o 7 -out masked",
    );
    let output = run(
        &scratch,
        true,
        "sign -f message -k 7 -m 17 -out no\nsign -f message -k 9 -m 17 -out no\n\
         sign -f message -k 11 -m 1 -out no\ninsertMaskedObject -f masked\n\
         wrapKey -k 12 -w 10 -m 8 -noheader -out no",
    );
    assert_eq!(output.matches("returned: 0xb3").count(), 5, "{output}");
    assert!(!scratch.path("no").exists());
    let output = run(
        &scratch,
        true,
        "verify -f message -s 7.sig -k 6 -m 17\nverify -f message -s 9.sig -k 8 -m 17\n\
         verify -f message -s 11.sig -k 10 -m 1\nexportPrivateKey -k 7 -w 4 -out 7.pem\n\
         getAttribute -o 12 -a 512 -out 12.attributes\ndeleteKey -k 12",
    );
    assert!(!output.contains("0xb3"), "{output}");
    assert_eq!(output.matches("Cfm3Verify returned: 0x00").count(), 3, "{output}");
    assert!(output.contains("Cfm3DeleteKey returned: 0x00"), "{output}");
}

#[test]
fn triple_des_key_with_repeated_subkeys_is_rejected() {
    let scratch = Scratch::new();
    let import = "imSymKey -f des -t 21 -l x -w 4";
    // Only the last key has three distinct subkeys. DES ignores the lowest (parity) bit of each
    // byte, so `[2; 8]` and `[3; 8]` are the same subkey.
    for (key, strong) in [
        ([[2; 8], [2; 8], [2; 8]], false),
        ([[2; 8], [3; 8], [2; 8]], false),
        ([[2; 8], [4; 8], [2; 8]], false),
        ([[2; 8], [2; 8], [4; 8]], false),
        ([[2; 8], [4; 8], [7; 8]], true),
    ] {
        scratch.write("des", key.as_flattened());
        let output = run(&scratch, true, import);
        assert_eq!(output.contains("Cfm3UnWrapKey returned: 0xb3"), !strong, "{output}");
        assert_eq!(output.contains("Key Unwrapped."), strong, "{output}");
    }
    scratch.write("des", [2; 24]);
    assert!(run(&scratch, false, import).contains("Key Unwrapped.  Key Handle: 7"));
    let output = run(&scratch, true, "wrapKey -k 6 -w 7 -m 9 -out w");
    assert!(output.contains("Cfm2WrapKey returned: 0xb3"), "{output}");
}

#[test]
fn profile_for_aws_sdk_3_rejects_triple_des_and_pkcs1_padding() {
    let scratch = Scratch::new();
    let session = |profile: &str, lines: &str| {
        let options = ["--state", "state", "--profile", profile];
        scratch.run(&options, format!("{LOGIN}\n{lines}\nexit\n")).stdout()
    };
    // The new keys get handles 6 (Triple DES), 7 (AES), 8 (RSA public) and 9 (RSA private).
    let made = session(
        "aws-classic",
        "genSymKey -t 21 -s 24 -l des\ngenSymKey -t 31 -s 16 -l aes\n\
         genRSAKeyPair -m 2048 -e 65537 -l rsa\nwrapKey -k 7 -w 8 -m 12 -noheader -out wrapped\n\
         wrapKey -k 7 -w 6 -m 9 -noheader -out wrapped",
    );
    assert_eq!(made.matches("WrapKey returned: 0x00").count(), 2, "{made}");
    let refused = session(
        "aws-3",
        "genSymKey -t 21 -s 24 -l des\nwrapKey -k 7 -w 8 -m 12 -noheader -out no\n\
         wrapKey -k 7 -w 6 -m 9 -noheader -out no",
    );
    assert_eq!(refused.matches("0xb3").count(), 3, "{refused}");
    let kept = session("aws-3", "exSymKey -k 6 -w 4 -out des\ngetKeyInfo -k 6\ndeleteKey -k 6");
    assert!(!kept.contains("0xb3") && kept.contains("Cfm3DeleteKey returned: 0x00"), "{kept}");
    assert_eq!(std::fs::read(scratch.path("des")).unwrap().len(), 24);
}
