//! Tests that FIPS mode restricts weak keys and mechanisms, including keys that were created before
//! it was enabled.

use crate::support::repl::{PROMPT, code};
use crate::support::{LOGIN, Scratch};

fn run(scratch: &Scratch, fips_mode: bool, lines: &str) -> String {
    scratch.write("cluster.toml", format!("fips_mode = {fips_mode}\n"));
    scratch.as_user(&["--state", "state", "--cluster", "cluster.toml"], lines)
}

/// Checks the return code of each command between the login and `exit`.
#[track_caller]
fn assert_codes(output: &str, codes: &[u32]) {
    let responses: Vec<_> = output.split(PROMPT).collect();
    let [_banner, _login, commands @ .., _exit] = &responses[..] else { panic!("{output}") };
    let returned: Vec<_> = commands.iter().copied().map(code).collect();
    assert_eq!(returned, codes, "{output}");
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
    assert_codes(&output, &[0xb3; 5]);
    assert!(!scratch.path("no").exists());
    let output = run(
        &scratch,
        true,
        "verify -f message -s 7.sig -k 6 -m 17\nverify -f message -s 9.sig -k 8 -m 17\n\
         verify -f message -s 11.sig -k 10 -m 1\nexportPrivateKey -k 7 -w 4 -out 7.pem\n\
         getAttribute -o 12 -a 512 -out 12.attributes\ndeleteKey -k 12",
    );
    assert!(!output.contains("0xb3"), "{output}");
    assert_codes(&output, &[0; 6]);
}

#[test]
fn triple_des_key_with_repeated_subkeys_cannot_wrap() {
    let scratch = Scratch::new();
    scratch.write("des", [2; 24]);
    let output =
        run(&scratch, false, "genSymKey -t 31 -s 16 -l x\nimSymKey -f des -t 21 -l x -w 4");
    assert!(output.contains("Key Unwrapped.  Key Handle: 7"), "{output}");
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
    assert_codes(&made, &[0; 5]);
    let refused = session(
        "aws-3",
        "genSymKey -t 21 -s 24 -l des\nwrapKey -k 7 -w 8 -m 12 -noheader -out no\n\
         wrapKey -k 7 -w 6 -m 9 -noheader -out no",
    );
    assert_codes(&refused, &[0xb3; 3]);
    let kept = session("aws-3", "exSymKey -k 6 -w 4 -out des\ngetKeyInfo -k 6\ndeleteKey -k 6");
    assert!(!kept.contains("0xb3"), "{kept}");
    assert_codes(&kept, &[0; 3]);
    assert_eq!(std::fs::read(scratch.path("des")).unwrap().len(), 24);
}
