//! Errors and edge cases of `wrapKey` and `unWrapKey` that the transcripts don't cover. `interop`
//! checks the raw blobs against OpenSSL.

use crate::support::{LOGIN, Scratch};

/// The handle of the AES wrapping key. The next three constants are the other wrapping keys.
const AES: u64 = 6;
const DES3: u64 = 7;
const RSA_PUBLIC: u64 = 8;
const RSA_PRIVATE: u64 = 9;

/// Each wrapping mechanism's number, with the handles of its wrapping and unwrapping keys.
const MECHANISMS: [(u32, u64, u64); 9] = [
    (4, AES, AES),
    (5, AES, AES),
    (6, AES, AES),
    (7, RSA_PUBLIC, RSA_PRIVATE),
    (8, RSA_PUBLIC, RSA_PRIVATE),
    (9, DES3, DES3),
    (10, AES, AES),
    (11, AES, AES),
    (12, RSA_PUBLIC, RSA_PRIVATE),
];

/// Creates the wrapping keys, then runs `lines`. The AES key has the same bytes in every run.
fn run(scratch: &Scratch, lines: &str) -> String {
    scratch.write("aes.key", [0x5a; 32]);
    scratch.write("aad", "additional data");
    let make = "imSymKey -f aes.key -t 31 -l aes -w 4\n\
                genSymKey -t 21 -s 24 -l des\n\
                genRSAKeyPair -m 2048 -e 65537 -l rsa";
    let output = scratch.session(&format!("{make}\n{lines}"));
    assert!(output.contains("public key handle: 8    private key handle: 9"), "{output}");
    output
}

/// Its `OBJ_ATTR_LOCAL` attribute is false, because it wasn't generated on the HSM.
#[test]
fn unwrapped_key_keeps_its_label() {
    let scratch = Scratch::new();
    let mut lines = String::from("genSymKey -t 31 -s 32 -l original\n");
    for (handle, (mechanism, wrapping, unwrapping)) in (11..).zip(MECHANISMS) {
        lines += &format!(
            "wrapKey -k 10 -w {wrapping} -out w{mechanism} -m {mechanism}\n\
             unWrapKey -f w{mechanism} -w {unwrapping}\n\
             getAttribute -o {handle} -a 3 -out label{mechanism}\n\
             getAttribute -o {handle} -a 355 -out local{mechanism}\n"
        );
    }
    run(&scratch, &lines);
    for (mechanism, ..) in MECHANISMS {
        assert_eq!(scratch.read(&format!("label{mechanism}")), "OBJ_ATTR_LABEL\noriginal\n");
        assert_eq!(scratch.read(&format!("local{mechanism}")), "OBJ_ATTR_LOCAL\n0x00000000\n");
    }
}

#[test]
fn wrapped_private_key_can_be_unwrapped_only_as_its_original_type() {
    let scratch = Scratch::new();
    let output = run(
        &scratch,
        "genECCKeyPair -i 12 -l ec\n\
         wrapKey -k 11 -w 6 -out ec.wrapped\n\
         unWrapKey -f ec.wrapped -w 6 -l again\n\
         exportPrivateKey -k 11 -w 6 -out one.pem\n\
         exportPrivateKey -k 12 -w 6 -out two.pem\n\
         wrapKey -k 9 -w 6 -out rsa.wrapped -m 6 -noheader\n\
         unWrapKey -f rsa.wrapped -w 6 -m 6 -noheader -l rsa -kc 3 -kt 0\n\
         unWrapKey -f rsa.wrapped -w 6 -m 6 -noheader -l rsa -kc 3 -kt 3\n\
         unWrapKey -f rsa.wrapped -w 6 -m 6 -noheader -l rsa -kc 4 -kt 31",
    );
    assert_eq!(scratch.read("one.pem"), scratch.read("two.pem"), "{output}");
    assert!(output.contains("Key Unwrapped.  Key Handle: 13\n"), "{output}");
    assert_eq!(output.matches("Cfm2UnWrapWithTemplate3 returned: 0x33").count(), 2, "{output}");
}

#[test]
fn corrupted_blobs_and_mismatched_arguments_are_rejected() {
    let scratch = Scratch::new();
    run(&scratch, "genSymKey -t 31 -s 16 -l x\nwrapKey -k 10 -w 6 -out w");
    let wrapped = std::fs::read(scratch.path("w")).unwrap();
    let mut lines = String::new();
    // Flip one bit in each byte of the blob in turn. `run` imports the same AES wrapping key each
    // time, so that bit is the only reason for an unwrap to fail.
    for at in 0..wrapped.len() {
        let mut changed = wrapped.clone();
        changed[at] ^= 1;
        scratch.write(&format!("c{at}"), changed);
        lines += &format!("unWrapKey -f c{at} -w 6\n");
    }
    scratch.write("cut", &wrapped[..wrapped.len() - 8]);
    let output = run(
        &scratch,
        &(lines
            + "unWrapKey -f cut -w 6\n\
               unWrapKey -f w -w 6 -m 6\n\
               unWrapKey -f aad -w 6\n\
               findKey -c 4\n\
               unWrapKey -f w -w 7\n\
               wrapKey -k 6 -w 99 -out never\n\
               wrapKey -k 99 -w 6 -out never\n\
               wrapKey -k 8 -w 6 -out never\n\
               wrapKey -k 6 -w 9 -out never -m 8\n\
               wrapKey -k 6 -w 7 -out never -m 6\n\
               wrapKey -k 6 -w 6 -out never -m 3\n\
               wrapKey -k 6 -w 6 -out never -m 10 -noheader\n\
               unWrapKey -f w -w 6 -noheader\n\
               genSymKey -t 31 -s 16 -l fixed -nex\n\
               wrapKey -k 10 -w 6 -out never"),
    );
    assert!(output.contains("\n6, 7\n"), "no changed blob became a key: {output}");
    assert!(!scratch.path("never").exists());
    assert!(output.contains("Cfm2WrapKey returned: 0xa8"), "{output}");
    assert!(output.contains("Cfm2WrapKey returned: 0xba"), "{output}");
    assert!(output.contains("Cfm2WrapKey returned: 0x33"), "{output}");
    assert!(output.contains("Error: IV file (-iv_file) is missing"), "{output}");
    assert!(output.contains("Error: Key label (-l) is missing."), "{output}");
}

/// Also checks that `aesWrapUnwrap` rejects invalid arguments.
#[test]
fn file_wrapped_with_aes_unwraps_to_its_original_contents() {
    let scratch = Scratch::new();
    scratch.write("3DES.key", [0x11; 24]);
    scratch.write("long", vec![1; 4097]);
    let output = run(
        &scratch,
        "aesWrapUnwrap -f 3DES.key -w 6 -m 1 -out 3DES.key.wrapped\n\
         aesWrapUnwrap -m 0 -f 3DES.key.wrapped -w 6 -out 3DES.key.unwrapped\n\
         aesUnwrapPkcs8Buffer -f 3DES.key.wrapped -w 6\n\
         aesWrapUnwrap -f 3DES.key -w 6 -m 1 -i 0011223344556677\n\
         aesWrapUnwrap -f wrapped_key -w 6 -m 0 -out never\n\
         aesWrapUnwrap -f 3DES.key -w 4 -m 1 -out never\n\
         aesWrapUnwrap -f 3DES.key -w 7 -m 1 -out never\n\
         aesWrapUnwrap -f long -w 6 -m 1 -out never\n\
         aesWrapUnwrap -f 3DES.key -w 6 -m 2 -out never\n\
         aesWrapUnwrap -f 3DES.key -w 6 -m 1 -i 00 -out never\n\
         aesWrapUnwrap -f 3DES.key -w 6 -out never",
    );
    let warning = "\n        Warning: IV (-i) is missing.\n                 0xA6A6A6A6A6A6A6A6 is \
                   considered as default IV\nresult data:\n";
    assert!(output.contains(warning), "{output}");
    let unwrapped = "result data:\n11 11 11 11 11 11 11 11 \n11 11 11 11 11 11 11 11 \n\
                     11 11 11 11 11 11 11 11 \n\nresult written to file 3DES.key.unwrapped \n\n        \
                     Cfm3UnWrapHostKey returned: 0x00 : HSM Return: SUCCESS\n";
    assert!(output.contains(unwrapped), "{output}");
    assert!(output.contains("aesUnwrapPkcs8Buffer returned: 0x00"), "{output}");
    assert_eq!(std::fs::read(scratch.path("3DES.key.wrapped")).unwrap().len(), 40);
    assert_eq!(std::fs::read(scratch.path("3DES.key.unwrapped")).unwrap(), [0x11; 24]);
    assert_eq!(std::fs::read(scratch.path("unwrapped_key")).unwrap(), [0x11; 24]);
    for expected in [
        "Cfm3UnWrapHostKey returned: 0xbe",
        "Cfm3WrapHostKey returned: 0xb8",
        "Error: long is longer than 4096 bytes.",
        "Error: wrapping or unwrapping mode should be 0 or 1.",
        "Error: Invalid IV length 1",
        "Error: wrapping or unwrapping mode (-m) is missing.",
    ] {
        assert!(output.contains(expected), "{expected} in {output}");
    }
    assert!(!scratch.path("never").exists());
}

#[test]
fn error_about_bad_arguments_is_explained_on_stderr() {
    let scratch = Scratch::new();
    let lines = format!(
        "{LOGIN}\ngenSymKey -t 31 -s 32 -l x\n\
         wrapKey -k 6 -w 6 -m 5 -noheader -out bare\n"
    );
    for (line, told) in [
        ("unWrapKeyWithSize -f bare -w 6 -l x -t 31 -s 24", "the key has another size"),
        ("unWrapKeyWithSize -f bare -w 6 -l x -t 77 -s 32", "77 is not the type of a key"),
        (
            "unWrapKeyWithSize -f bare -w 6 -l x -t 31 -s 32 -mech 4 -i A6A6A6A6A6A6A6A6",
            "this mechanism takes no initialization vector",
        ),
        ("unWrapKey -f bare -w 6 -m 5 -noheader -l x -kc 2 -kt 31", "only secret and private keys"),
        ("getCert -f x -s 3", "there is no certificate of the subject 3"),
    ] {
        let finished = scratch.run(&["--ephemeral"], format!("{lines}{line}\n"));
        let codes = [": 0x33 : CSP Error: ERR_ARGUMENTS_BAD", "51 :CSP Error: ERR_ARGUMENTS_BAD"];
        let printed = finished.stdout();
        assert!(codes.iter().any(|code| printed.contains(code)), "{line}: {printed}");
        assert!(finished.stderr().contains(told), "{line}: {}", finished.stderr());
    }
}

#[test]
fn profile_determines_whether_the_wrapping_mechanism_must_be_specified() {
    let lines = format!(
        "{LOGIN}\ngenSymKey -t 31 -s 32 -l wrapping\ngenSymKey -t 31 -s 32 -l key\n\
         wrapKey -k 7 -w 6 -out default\nwrapKey -k 7 -w 6 -m 4 -out file\n\
         unWrapKey -f file -w 6\nunWrapKey -f file -w 6 -m 4\n"
    );
    for (profile, has_default) in [("aws-classic", true), ("aws-3", false)] {
        let scratch = Scratch::new();
        let output = scratch.run(&["--ephemeral", "--profile", profile], lines.clone()).stdout();
        assert_eq!(output.contains("(-m) is missing"), !has_default, "{output}");
        assert_eq!(output.matches("Key Unwrapped").count(), 1 + usize::from(has_default));
        let files = ["default", "file"].map(|name| scratch.path(name).exists());
        assert_eq!(files, [has_default, true]);
    }
}

#[test]
fn private_key_import_and_export_fail_if_the_wrapping_key_lacks_a_needed_attribute() {
    let import = "importPrivateKey -f key.pem -l copy -w 8";
    let export = "exportPrivateKey -k 7 -out copy.pem -w 8";
    for (attributes, imports, exports) in [
        ("wrap=true unwrap=true encrypt=false decrypt=false", false, false),
        ("wrap=false unwrap=false encrypt=true decrypt=true", false, false),
        ("wrap=false unwrap=true encrypt=true decrypt=false", true, false),
        ("wrap=true unwrap=false encrypt=false decrypt=true", false, true),
    ] {
        let scratch = Scratch::new();
        scratch.as_user(&[], "genECCKeyPair -i 2 -l k\nexportPrivateKey -k 7 -w 4 -out key.pem");
        let lines = format!(
            "login --role crypto-user --username example_user --password example_pwd\n\
             key generate-symmetric aes --key-length-bytes 32 --label w --attributes {attributes}\n"
        );
        scratch.run(&["--strict", "cloudhsm-cli", "interactive"], lines).succeeded();
        let works = |line| scratch.run(&["--strict"], format!("{LOGIN}\n{line}\n")).status() == 0;
        assert_eq!((works(import), works(export)), (imports, exports), "{attributes}");
        assert_eq!(scratch.path("copy.pem").exists(), exports);
    }
}

#[test]
fn four_byte_gcm_tag_is_accepted_only_for_unwrapping() {
    let scratch = Scratch::new();
    let gcm = "-w 6 -m 10 -noheader -iv_file iv";
    let output = run(
        &scratch,
        &format!("wrapKey -k 6 {gcm} -out short -tag_size 4\nwrapKey -k 6 {gcm} -out full"),
    );
    assert!(output.contains("Invalid value for -tag_size.") && !scratch.path("short").exists());
    // A shorter tag is a prefix of the full one.
    scratch.write("short", &std::fs::read(scratch.path("full")).unwrap()[..32 + 4]);
    let unwrap = format!("unWrapKey -f short {gcm} -tag_size 4 -l copy -kc 4 -kt 31");
    assert!(run(&scratch, &unwrap).contains("Key Handle: 10"));
}

#[test]
fn private_keys_on_azure_require_a_trusted_wrapping_key_by_default() {
    for generate in
        ["genECCKeyPair -i 2", "genRSAKeyPair -m 2048 -e 65537", "genDSAKeyPair -m 2048"]
    {
        for (flag, expected) in [("", 1), ("-wrap_with_trusted 0", 0)] {
            let scratch = Scratch::new();
            // Handle 262151 is the private key. Azure's profile generates keys on node 1, whose
            // first handle, 262150, goes to the public key.
            let lines = format!("{generate} -l k {flag}\ngetAttribute -o 262151 -a 528 -out value");
            scratch.as_user(&["--ephemeral", "--strict", "--profile", "azure"], &lines);
            let value = scratch.read("value");
            assert!(value.ends_with(&format!("0x0000000{expected}\n")), "{generate}: {value}");
        }
    }
}
