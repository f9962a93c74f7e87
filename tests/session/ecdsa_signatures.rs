//! Tests the ECDSA signatures that `sign` writes: they are DER without padding, and `s` is not
//! normalized. Also tests that, with `--seed`, a key generated after some signatures is the same in
//! each kmu version.

use crate::support::Scratch;

/// Returns commands that generate a key pair on `curve` and write `count` signatures to the files
/// `0`, `1` and so on.
fn signing_script(scratch: &Scratch, curve: u8, count: usize) -> String {
    scratch.write("message", "message");
    let signatures = (0..count).map(|file| format!("sign -f message -k 7 -m 17 -out {file}\n"));
    format!("genECCKeyPair -i {curve} -l signer\n{}", signatures.collect::<String>())
}

#[test]
fn signatures_are_der_encoded_and_not_normalized_to_low_s() {
    for options in [&["--ephemeral"][..], &["--ephemeral", "--seed", "7"]] {
        // The IDs of P-256, P-384 and secp256k1, each with the length of its order in bytes.
        for (curve, order_length) in [(2, 32), (14, 48), (16, 32)] {
            let scratch = Scratch::new();
            scratch.as_user(options, &signing_script(&scratch, curve, 40));
            let is_high = |file: &usize| {
                let der = std::fs::read(scratch.path(&file.to_string())).unwrap();
                assert_eq!(der.len(), 2 + usize::from(der[1]));
                // Read the length of `s`, which follows `r` in the DER. DER prepends a zero byte to
                // an integer whose top bit is set, so a length above `order_length` means that `s`
                // is in the upper half of its range.
                der[5 + usize::from(der[3])] > order_length
            };
            let high = (0..40).filter(is_high).count();
            assert!((1..40).contains(&high), "{options:?}, curve {curve}: {high} of 40");
        }
    }
}

#[test]
fn verify_accepts_a_signature_that_is_padded_with_zeros() {
    let scratch = Scratch::new();
    scratch.as_user(&["--seed", "7"], &signing_script(&scratch, 2, 8));
    let signatures = (0..8).map(|file| std::fs::read(scratch.path(&file.to_string())).unwrap());
    let mut shortest = signatures.min_by_key(Vec::len).unwrap();
    assert!(shortest.len() < 72);
    shortest.resize(72, 0);
    scratch.write("padded", shortest);
    scratch.as_user(&["--strict"], "verify -f message -s padded -k 6 -m 17");
}

#[test]
fn seeded_keys_are_reproducible_even_after_ecdsa_signing() {
    for (curve, expected) in [(2, "aec0d9"), (5, "9b9a2d"), (14, "f690f9"), (16, "ca1b5b")] {
        let scratch = Scratch::new();
        scratch.write("cluster.toml", "fips_mode = false");
        let lines = signing_script(&scratch, curve, 8)
            + "genSymKey -t 31 -s 32 -l k\ngetAttribute -o 8 -a 371 -out kcv";
        scratch.as_user(&["--ephemeral", "--cluster", "cluster.toml", "--seed", "7"], &lines);
        assert_eq!(scratch.read("kcv"), format!("OBJ_ATTR_KCV\n0x{expected}\n"), "curve {curve}");
    }
}
