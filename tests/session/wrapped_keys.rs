//! Errors and edge cases of `wrapKey` and `unWrapKey` that the transcripts don't cover. `interop`
//! checks the raw blobs against OpenSSL.

use crate::support::{LOGIN, Scratch};

/// Creates the wrapping keys, then runs `lines`. The AES key has the same bytes in every run.
fn run(scratch: &Scratch, lines: &str) -> String {
    scratch.write("aes.key", [0x5a; 32]);
    let make = "imSymKey -f aes.key -t 31 -l aes -w 4\n\
                genSymKey -t 21 -s 24 -l des\n\
                genRSAKeyPair -m 2048 -e 65537 -l rsa";
    let output = scratch.session(&format!("{make}\n{lines}"));
    assert!(output.contains("public key handle: 8    private key handle: 9"), "{output}");
    output
}

#[test]
fn corrupted_blobs_are_rejected() {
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
    let output = run(&scratch, &(lines + "unWrapKey -f cut -w 6\nfindKey -c 4"));
    assert!(output.contains("\n6, 7\n"), "no changed blob became a key: {output}");
}

#[test]
fn aes_wrap_rejects_a_file_over_4096_bytes() {
    let scratch = Scratch::new();
    scratch.write("long", vec![1; 4097]);
    let output = run(&scratch, "aesWrapUnwrap -f long -w 6 -m 1 -out never");
    assert!(output.contains("Error: long is longer than 4096 bytes."), "{output}");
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
fn unsuitable_wrapping_key_is_blamed_before_the_lack_of_padding() {
    let scratch = Scratch::new();
    let keys = "genECCKeyPair -i 2 -l ec\ngenSymKey -t 31 -s 32 -l aes\n\
                genSymKey -t 21 -s 24 -l des\ngenRSAKeyPair -m 2048 -e 65537 -l rsa";
    scratch.as_user(&["--strict"], keys);

    for (key, hint) in [("aes", "-m 6"), ("des", "wrapping key"), ("rsa", "wrapping key")] {
        let line = format!("wrapKey -k @ec -w @{key} -m 5 -out wrapped\n");
        let errors = scratch.run(&["--login"], line).stderr();
        assert!(errors.contains(hint) && errors.lines().count() == 1, "{key}: {errors}");
    }
}
