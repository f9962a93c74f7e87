//! Hints for a signature or a wrapped key that is valid, but in the wrong encoding.

use base64ct::{Base64, Encoding};
use serde_json::Value;

use crate::support::{Finished, Scratch};

fn shell(scratch: &Scratch, line: &str) -> Finished {
    scratch.run(&["--login", "--strict"], format!("{line}\n"))
}

fn cli(scratch: &Scratch, line: &str) -> Finished {
    let words: Vec<_> = ["--login", "cloudhsm-cli"].into_iter().chain(line.split(' ')).collect();
    scratch.run(&words, "")
}

fn read(scratch: &Scratch, name: &str) -> Vec<u8> {
    std::fs::read(scratch.path(name)).unwrap()
}

#[test]
fn unparsable_signature_names_the_tools_encoding() {
    for (generate, mechanism, scheme, shell_hint, cli_hint) in [
        (
            "genECCKeyPair -i 2",
            17,
            "ecdsa",
            "binary DER",
            "r and s as raw bytes, not DER: 64 bytes",
        ),
        ("genRSAKeyPair -m 2048 -e 65537", 1, "rsa-pkcs", "raw bytes", "raw bytes: 256 bytes"),
    ] {
        let scratch = Scratch::new();
        scratch.write("message", "hello");
        scratch.write("forged", "other");
        let sign = format!("sign -f message -k 7 -m {mechanism} -out from-shell");
        shell(&scratch, &format!("{generate} -l a\n{sign}")).succeeded();

        let options = "--hash-function sha256 --key-filter key-reference";
        let signed =
            cli(&scratch, &format!("crypto sign {scheme} {options}=7 --data-path message"));
        let response: Value = signed.succeeded().parse().unwrap();
        let text = response["data"]["signature"].as_str().unwrap();
        scratch.write("text", text);
        scratch.write("from-cli", Base64::decode_vec(text).unwrap());

        let is_ec = scheme == "ecdsa";
        for (signature, shell_parses, cli_parses) in
            [("from-shell", true, !is_ec), ("from-cli", !is_ec, true), ("text", false, false)]
        {
            let finished =
                shell(&scratch, &format!("verify -f forged -k 6 -m {mechanism} -s {signature}"));
            assert_eq!(finished.status(), 1);
            assert_eq!(
                finished.stderr().contains(shell_hint),
                !shell_parses,
                "{scheme} {signature}"
            );

            let files = format!("--data-path forged --signature-path {signature}");
            let finished = cli(&scratch, &format!("crypto verify {scheme} {options}=6 {files}"));
            assert!(finished.stdout().contains("\"Signature verification failed\""));
            assert_eq!(finished.stderr().contains(cli_hint), !cli_parses, "{scheme} {signature}");
        }
    }
}

#[test]
fn wrapped_key_in_base64_is_not_blamed_on_the_wrapping_key() {
    const HINT: &str = "the file is base64 text";

    let scratch = Scratch::new();
    let setup = "genSymKey -t 31 -s 32 -l kek\ngenSymKey -t 31 -s 32 -l other\n\
                 wrapKey -k 7 -w 7 -m 5 -noheader -out binary";
    shell(&scratch, setup).succeeded();
    let blob = read(&scratch, "binary");
    let text = Base64::encode_string(&blob);
    let hexadecimal: String = blob.iter().map(|byte| format!("{byte:02x}")).collect();

    for (content, is_base64) in [
        (text.clone().into_bytes(), true),
        (format!("{}\r\n{}\r\n", &text[..20], &text[20..]).into_bytes(), true),
        (hexadecimal.into_bytes(), false),
        (b"a message".to_vec(), false),
        (blob, false),
    ] {
        scratch.write("f", content);
        for line in [
            "unWrapKey -f f -w 6",
            "unWrapKey -f f -w 6 -m 5 -noheader -kc 4 -kt 31 -l a",
            "unWrapKeyWithSize -f f -w 6 -t 31 -s 32 -l a",
            "aesWrapUnwrap -f f -w 6 -m 0",
            "aesUnwrapPkcs8Buffer -f f -w 6",
        ] {
            let finished = shell(&scratch, line);
            let hints = finished.stderr();
            assert!(finished.status() == 1 && hints.contains(HINT) == is_base64, "{line}: {hints}");
            assert!(!is_base64 || !hints.contains("this wrapping key"), "{line}: {hints}");
        }

        let unwrap = "key unwrap aes-no-pad --filter key-reference=6 --data-path f \
                      --key-type-class aes --label a";
        let finished = cli(&scratch, unwrap);
        assert!(finished.stdout().contains("The data can't be unwrapped with this key"));
        assert_eq!(finished.stderr().contains(HINT), is_base64);
    }
}
