//! Tests that `unWrapKeyWithSize` can unwrap keys that were wrapped by OpenSSL.

use crate::support::{Scratch, keys};

/// A 20-byte secret key. RFC 3394 can't wrap it without padding.
const SECRET: &[u8] = b"a secret of 20 bytes";

/// RFC 3394's default IV. `OTHER` is a non-default one.
const DEFAULT: &str = "A6A6A6A6A6A6A6A6";
const OTHER: &str = "0001020304050607";

/// The output of `openssl enc CIPHER -K 00010203..1f -iv IV`. Each comment gives the cipher, IV and
/// input.
const WRAPPED: [(&str, &str); 5] = [
    // `SECRET` plus four zero bytes, wrapped with `-id-aes256-wrap` and the `DEFAULT` IV.
    ("bare", "1d0c766d47fcc2c1fc6acaddf85fc65cb8cadc96a27e44acda9b4390560f77aa"),
    // `SECRET` plus four zero bytes, wrapped with `-id-aes256-wrap` and the `OTHER` IV.
    ("other", "1bbe1f858cccdfa06e4fa8931b1b0acb6d8693373efed6054bc6fa252c8ce52f"),
    // `SECRET`, wrapped with `-id-aes256-wrap-pad` and the IV A65959A6.
    ("with-length", "cf0be4ef72e26cf8ba5c72fd843018e70a8e48dd0d2de2b4f09f36893eeb5aa4"),
    // `SECRET` plus four 0x04 bytes, wrapped with `-id-aes256-wrap` and the `DEFAULT` IV.
    ("padded", "5d74db59ca3ded00dcce48cb7abe0b3ea5a98a8f879a98c4afb11a95703fe8c8"),
    // 32 bytes of 0x07, wrapped with `-id-aes256-wrap` and the `DEFAULT` IV.
    ("sevens", "e41d3429e7503fde29e9ddf523ddf43be5b991a9cbd52d2be9f075779e754fcc43f4d9b6363c107f"),
];

fn prepared() -> Scratch {
    let scratch = Scratch::new();
    let bytes: Vec<u8> = (0..32).collect();
    scratch.write("kek", bytes);
    for (name, digits) in WRAPPED {
        let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
        scratch.write(name, (0..digits.len()).step_by(2).map(byte).collect::<Vec<_>>());
    }
    scratch
}

/// Imports the AES key in the file `kek` as key 6, runs the commands in `lines`, and returns the
/// output.
fn run(scratch: &Scratch, lines: &str) -> String {
    scratch.session(&format!("imSymKey -l kek -t 31 -f kek -w 4\n{lines}"))
}

#[test]
fn every_mechanism_unwraps_keys_wrapped_by_openssl() {
    let scratch = prepared();
    for (vector, wrapped, name) in
        [([0; 8], "bare", "template"), ([0, 1, 2, 3, 4, 5, 6, 7], "other", "other-template")]
    {
        let wrapped = std::fs::read(scratch.path(wrapped)).unwrap();
        scratch.write(name, [&vector[..], &wrapped].concat());
    }
    let common = "-w 6 -l in -t 16 -extractable";
    let output = run(
        &scratch,
        &format!(
            "unWrapKeyWithSize {common} -f bare -s 20\n\
             unWrapKeyWithSize {common} -f bare -s 20 -mech 5 -i {DEFAULT}\n\
             unWrapKeyWithSize {common} -f other -s 20 -mech 5 -i {OTHER}\n\
             unWrapKeyWithSize {common} -f with-length -s 20 -mech 4\n\
             unWrapKeyWithSize {common} -f padded -mech 10\n\
             unWrapKeyWithSize {common} -f template -s 20 -template\n\
             unWrapKeyWithSize {common} -f other-template -s 20 -template\n\
             {}",
            (7..14)
                .map(|key| format!("exSymKey -k {key} -w 4 -out out{key}\n"))
                .collect::<String>()
        ),
    );
    let success = "Cfm3UnWrapKeyWithSize: 0x00 : HSM Return: SUCCESS";
    assert_eq!(output.matches(success).count(), 7, "{output}");
    for key in 7..14 {
        assert_eq!(std::fs::read(scratch.path(&format!("out{key}"))).unwrap(), SECRET, "{key}");
    }
}

#[test]
fn unwrapped_private_keys_are_not_extractable_by_default() {
    let scratch = prepared();
    let size = keys::der("rsa").0.len();
    scratch.write("rsa.pem", keys::file("rsa.pem"));
    scratch.session(
        "imSymKey -l kek -t 31 -f kek -w 4\nimportPrivateKey -f rsa.pem -l x -w 4\n\
         wrapKey -k 7 -w 6 -m 6 -noheader -out rsa",
    );
    let common = format!("-f rsa -w 6 -l rsa -t 0 -s {size} -mech 4");
    let output = run(
        &scratch,
        &format!(
            "unWrapKeyWithSize {common} -m 2048\n\
             unWrapKeyWithSize {common} -m 2048 -extractable -sess\n\
             unWrapKeyWithSize {common} -m 3072\n\
             unWrapKeyWithSize {common}\n\
             exportPrivateKey -k 7 -w 4 -out never\n\
             exportPrivateKey -k 8 -w 4 -out out.pem\n\
             findKey -sess 1"
        ),
    );
    assert_eq!(output.matches("  Key Unwrapped.").count(), 2, "{output}");
    assert!(output.contains("Cfm3UnWrapKeyWithSize: 0x33"), "{output}");
    assert!(output.contains(
        "Error: Modulus size in bits (-m) is missing for RSA key type in no template case\n"
    ));
    assert!(output.contains("Cfm3WrapKey returned: 0xba"), "{output}");
    assert!(output.contains("0::0\n8\n"), "{output}");
    assert!(!scratch.path("never").exists());
    assert_eq!(scratch.read("rsa.pem"), scratch.read("out.pem"));
}

#[test]
fn unwrapping_creates_no_key_if_the_arguments_do_not_match_the_wrapped_key() {
    let scratch = prepared();
    scratch.write("short", "seven b");
    let common = "-w 6 -l in";
    let output = run(
        &scratch,
        &format!(
            "unWrapKeyWithSize {common} -f sevens -t 31 -s 33\n\
             unWrapKeyWithSize {common} -f sevens -t 31 -s 24\n\
             unWrapKeyWithSize {common} -f sevens -t 31 -s 32 -i {OTHER}\n\
             unWrapKeyWithSize {common} -f sevens -t 31 -s 32 -mech 4\n\
             unWrapKeyWithSize {common} -f sevens -t 31 -mech 10\n\
             unWrapKeyWithSize {common} -f sevens -t 21 -s 32\n\
             unWrapKeyWithSize {common} -f sevens -t 19 -s 32\n\
             unWrapKeyWithSize {common} -f sevens -t 3 -s 32\n\
             unWrapKeyWithSize {common} -f short -t 31 -s 32 -template\n\
             unWrapKeyWithSize {common} -f sevens -t 31 -s 32 -mech 4 -i {OTHER}\n\
             unWrapKeyWithSize -w 99 -l in -f sevens -t 31 -s 32\n\
             findKey -c 4"
        ),
    );
    assert_eq!(output.matches("Cfm3UnWrapKeyWithSize: 0x").count(), 11, "{output}");
    assert!(!output.contains("  Key Unwrapped."), "{output}");
    assert!(output.contains("Total number of keys present 1\n"), "{output}");
}
