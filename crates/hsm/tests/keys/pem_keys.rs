//! Tests that kmu and OpenSSL can read each other's PEM keys, and that a file is rejected unless it
//! contains exactly one key.

use kmu_hsm::crypto::Error;
use kmu_hsm::crypto::asymmetric::Algorithm;
use kmu_hsm::crypto::curve::CURVES;
use kmu_hsm::crypto::pem::{
    read_private_key, read_public_key, write_private_key, write_public_key,
};
use kmu_test_support::{Scratch, openssl};
use proptest::prelude::*;

fn text(scratch: &Scratch, name: &str) -> Vec<u8> {
    std::fs::read(scratch.path(name)).unwrap()
}

/// Reads a private key from a PEM file, re-encodes it, and checks that OpenSSL derives the same
/// public key from the result.
fn read(scratch: &Scratch, name: &str) -> kmu_hsm::crypto::asymmetric::PrivateKey {
    let key =
        read_private_key(&text(scratch, name)).unwrap_or_else(|error| panic!("{name}: {error}"));
    let directory = scratch.path("");
    scratch.write("written.pem", write_private_key(&key.der).unwrap().as_bytes());
    openssl(&directory, &["pkey", "-in", "written.pem", "-pubout", "-out", "theirs.pem"]);
    assert_eq!(scratch.read("theirs.pem"), write_public_key(&key.public.der).unwrap(), "{name}");
    assert_eq!(read_public_key(&text(scratch, "theirs.pem")).as_ref(), Ok(&key.public), "{name}");
    key
}

#[test]
#[ignore = "needs openssl"]
fn ec_keys_are_read_in_every_format_on_every_curve() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    for curve in &CURVES {
        // `ecparam` writes an EC PARAMETERS block before the key.
        let make = ["ecparam", "-name", curve.openssl_name, "-genkey", "-out", "sec1.pem"];
        openssl(&directory, &make);
        openssl(
            &directory,
            &["pkcs8", "-topk8", "-nocrypt", "-in", "sec1.pem", "-out", "pkcs8.pem"],
        );
        let no_public = ["ec", "-in", "sec1.pem", "-no_public", "-out", "bare.pem"];
        openssl(&directory, &no_public);
        let keys = ["sec1.pem", "pkcs8.pem", "bare.pem"].map(|name| read(&scratch, name));
        assert_eq!(keys[0].der, keys[1].der, "{}", curve.name);
        assert_eq!(keys[0].der, keys[2].der, "{}", curve.name);
        assert_eq!(keys[0].public.modulus_bits, curve.nid);
        assert_eq!(keys[0].public.algorithm, Algorithm::Ec);
        let explicit = ["ec", "-in", "sec1.pem", "-param_enc", "explicit", "-out", "explicit.pem"];
        openssl(&directory, &explicit);
        let refused = read_private_key(&text(&scratch, "explicit.pem")).err();
        assert_eq!(refused, Some(Error::ExplicitCurve), "{}", curve.name);

        // SEC 1's other point encodings must work in both private and public keys.
        for form in ["compressed", "hybrid"] {
            let convert = ["ec", "-in", "sec1.pem", "-conv_form", form, "-out"];
            openssl(&directory, &[&convert[..], &["old.pem"]].concat());
            openssl(&directory, &[&convert[..], &["public.pem", "-pubout"]].concat());
            openssl(&directory, &["pkey", "-in", "old.pem", "-out", "new.pem"]);
            assert_ne!(text(&scratch, "new.pem"), text(&scratch, "pkcs8.pem"), "{form}");
            for file in ["old.pem", "new.pem"] {
                let read = read_private_key(&text(&scratch, file)).unwrap();
                assert_eq!(read.der, keys[0].der, "{} {form} {file}", curve.name);
            }
            let public = read_public_key(&text(&scratch, "public.pem"));
            assert_eq!(public.as_ref(), Ok(&keys[0].public), "{} {form}", curve.name);
        }
    }
}

#[test]
#[ignore = "needs openssl"]
fn rsa_keys_are_read_in_every_format() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    openssl(&directory, &["genrsa", "-out", "pkcs8.pem", "2048"]);
    openssl(&directory, &["rsa", "-in", "pkcs8.pem", "-traditional", "-out", "pkcs1.pem"]);
    assert!(scratch.read("pkcs1.pem").contains("BEGIN RSA PRIVATE KEY"));
    let keys = ["pkcs8.pem", "pkcs1.pem"].map(|name| read(&scratch, name));
    assert_eq!(keys[0].der, keys[1].der);
    assert_eq!(keys[0].public.modulus_bits, 2048);
    assert_eq!(keys[0].public.public_exponent, [1, 0, 1]);
    openssl(&directory, &["rsa", "-in", "pkcs8.pem", "-RSAPublicKey_out", "-out", "public.pem"]);
    assert!(scratch.read("public.pem").contains("BEGIN RSA PUBLIC KEY"));
    assert_eq!(read_public_key(&text(&scratch, "public.pem")).as_ref(), Ok(&keys[0].public));
}

/// Rewraps a PEM block to lines of `width` characters that end in `line_end`.
fn rewrap_lines(pem: &str, width: usize, line_end: &str) -> String {
    let lines: Vec<_> = pem.lines().collect();
    let (first, last) = (lines[0], lines[lines.len() - 1]);
    let digits = lines[1..lines.len() - 1].concat();
    let mut text = format!("{first}{line_end}");
    for line in digits.as_bytes().chunks(width) {
        text += std::str::from_utf8(line).unwrap();
        text += line_end;
    }
    text + last + line_end
}

/// Runs each layout through both OpenSSL and kmu's parser.
#[test]
#[ignore = "needs openssl"]
fn pem_layouts_that_openssl_accepts_are_accepted() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    openssl(&directory, &["ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", "sec1"]);
    openssl(&directory, &["pkey", "-in", "sec1", "-out", "pkcs8"]);
    openssl(&directory, &["pkey", "-in", "sec1", "-pubout", "-out", "public"]);
    let key = read_private_key(&text(&scratch, "pkcs8")).unwrap();
    let latin1 = b"Cl\xe9 de No\xebl \xff\xfe\0\x80\n";
    let mut read = 0;
    for name in ["sec1", "pkcs8", "public"] {
        let plain = scratch.read(name);
        let mut layouts: Vec<Vec<u8>> = Vec::new();
        for width in [4, 16, 48, 60, 63, 64, 65, 72, 76, 80, 128, 200] {
            for line_end in ["\n", "\r\n", " \n", "\t\n", "  \t \r\n"] {
                layouts.push(rewrap_lines(&plain, width, line_end).into_bytes());
            }
        }
        for (before, after) in [
            (&b"some text\n\nand more -----\n"[..], &b"some text\n"[..]),
            (b"-----BEGIN\n", b"-----END PRIVATE KEY-----\n"),
            (latin1, b""),
            (b"", latin1),
            (b"\n\r\n \n", b"\n\n"),
            (b"Bag Attributes\n    localKeyID: 01\nKey Attributes: <No Attributes>\n", b""),
        ] {
            layouts.push([before, plain.as_bytes(), after].concat());
        }
        layouts.push(plain.trim_end().as_bytes().to_vec());
        for (index, layout) in layouts.iter().enumerate() {
            scratch.write("layout", layout);
            let kind: &[&str] = if name == "public" { &["-pubin"] } else { &[] };
            openssl(&directory, &[&["pkey", "-noout", "-in", "layout"], kind].concat());
            if name == "public" {
                assert_eq!(read_public_key(layout).as_ref(), Ok(&key.public), "{name} {index}");
            } else {
                let found = read_private_key(layout).unwrap_or_else(|error| {
                    panic!("{name} {index}: {error}: {}", String::from_utf8_lossy(layout))
                });
                assert_eq!(found.der, key.der, "{name} {index}");
            }
            read += 1;
        }
    }
    assert_eq!(read, 3 * (12 * 5 + 6 + 1));
}

/// Checks that kmu and OpenSSL both reject a PEM block with a damaged header, footer or body.
#[test]
#[ignore = "needs openssl"]
fn malformed_pem_blocks_are_rejected() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    openssl(&directory, &["ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", "sec1"]);
    let plain = scratch.read("sec1");
    let block = "EC PRIVATE KEY";
    for (broken, expected) in [
        (plain.replace(&format!("-----END {block}"), "-----END PRIVATE KEY"), Error::NoKey),
        (plain.replace(&format!("-----END {block}-----\n"), ""), Error::NoKey),
        (plain.replace("-----BEGIN", " -----BEGIN"), Error::NoKey),
        (plain.replace("-----BEGIN", "----BEGIN"), Error::NoKey),
        (plain.replace("KEY-----\nM", "KEY----\nM"), Error::NoKey),
        (plain.replace("KEY-----\nM", "KEY-----\n!M"), Error::InvalidKey),
        (plain.replace("KEY-----\nM", "KEY-----\n=M"), Error::InvalidKey),
        (plain.replace("KEY-----\nM", "KEY-----\n"), Error::InvalidKey),
        (plain.replace("KEY-----\nM", "KEY-----\nComment: x\n\nM"), Error::InvalidKey),
        (plain.replace("KEY-----\nM", "KEY-----\n-----BEGIN X-----\nM"), Error::InvalidKey),
        (plain.replace("KEY-----\nM", "KEY-----\n\u{e9}M"), Error::InvalidKey),
        (plain.replace('\n', "\r"), Error::NoKey),
    ] {
        assert_ne!(broken, plain);
        assert_eq!(read_private_key(broken.as_bytes()).err(), Some(expected), "{broken}");
        scratch.write("broken", &broken);
        let output = std::process::Command::new("openssl")
            .args(["pkey", "-noout", "-in", "broken"])
            .current_dir(&directory)
            .output()
            .unwrap();
        assert!(!output.status.success(), "OpenSSL reads {broken}");
    }
}

/// A key may be surrounded by other blocks, as in bundles and the output of `ecparam -genkey`.
#[test]
#[ignore = "needs openssl"]
fn unrelated_pem_blocks_are_skipped() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    openssl(&directory, &["ecparam", "-name", "secp384r1", "-genkey", "-out", "whole.pem"]);
    openssl(&directory, &["ec", "-in", "whole.pem", "-out", "key.pem"]);
    openssl(&directory, &["ec", "-in", "whole.pem", "-pubout", "-out", "public.pem"]);
    let subject = ["-subj", "/CN=x", "-days", "2", "-out", "certificate.pem"];
    openssl(&directory, &[&["req", "-x509", "-new", "-key", "key.pem"], &subject[..]].concat());
    let parts = ["whole.pem", "key.pem", "public.pem", "certificate.pem"];
    let [whole, key, public, certificate] = parts.map(|name| scratch.read(name));
    assert!(whole.starts_with("-----BEGIN EC PARAMETERS-----"));
    let expected = read_private_key(key.as_bytes()).unwrap();
    for text in [
        whole.clone(),
        [&certificate[..], &key, &certificate, &public].concat(),
        [&public[..], &whole, &certificate].concat(),
    ] {
        assert_eq!(read_private_key(text.as_bytes()).unwrap().der, expected.der);
    }
    let text = [&certificate[..], &whole, &public].concat();
    assert_eq!(read_public_key(text.as_bytes()), Ok(expected.public));
}

#[test]
#[ignore = "needs openssl"]
fn dsa_keys_are_read_in_every_format() {
    let scratch = Scratch::new();
    let directory = scratch.path("");
    openssl(&directory, &["dsaparam", "-out", "parameters.pem", "2048"]);
    openssl(&directory, &["gendsa", "-out", "pkcs8.pem", "parameters.pem"]);
    openssl(&directory, &["dsa", "-in", "pkcs8.pem", "-out", "traditional.pem"]);
    let traditional = ["pkey", "-in", "pkcs8.pem", "-traditional", "-out", "traditional.pem"];
    openssl(&directory, &traditional);
    assert!(scratch.read("traditional.pem").contains("BEGIN DSA PRIVATE KEY"));
    let keys = ["pkcs8.pem", "traditional.pem"].map(|name| read(&scratch, name));
    assert_eq!(keys[0].der, keys[1].der);
    assert_eq!(keys[0].public.modulus_bits, 2048);

    let mut random = kmu_hsm::crypto::random::from_system().unwrap();
    let made = kmu_hsm::crypto::asymmetric::PrivateKey::generate_dsa(2048, &mut random).unwrap();
    scratch.write("made.pem", write_private_key(&made.der).unwrap().as_bytes());
    read(&scratch, "made.pem");
}

#[test]
fn file_without_exactly_one_unencrypted_key_is_rejected() {
    let private = |bytes: &[u8]| read_private_key(bytes).err();
    let rsa = include_bytes!("../../../../tests/support/keys/rsa.pem").to_vec();
    let traditional = "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\
                       DEK-Info: AES-128-CBC,00112233445566778899AABBCCDDEEFF\n\n\
                       AAAA\n-----END RSA PRIVATE KEY-----\n";
    for (file, expected) in [
        (&include_bytes!("../../../../tests/support/keys/encrypted.pem")[..], Error::Encrypted),
        (traditional.as_bytes(), Error::Encrypted),
        (include_bytes!("../../../../tests/support/keys/rsa.pub"), Error::NoKey),
    ] {
        assert_eq!(private(file), Some(expected));
    }
    assert_eq!(private(&[rsa.clone(), rsa.clone()].concat()), Some(Error::SeveralKeys));
    assert_eq!(private(&rsa[..rsa.len() / 2]), Some(Error::NoKey));
    assert_eq!(private(b""), Some(Error::NoKey));
    assert_eq!(private(&vec![b'x'; 100_000]), Some(Error::NoKey));
    assert_eq!(read_public_key(&rsa).err(), Some(Error::NoKey));
    let half = String::from_utf8(rsa).unwrap();
    let cut: String = half
        .lines()
        .enumerate()
        .filter(|(at, _)| *at != 5)
        .map(|(_, line)| format!("{line}\n"))
        .collect();
    assert!(private(cut.as_bytes()).is_some());
}

#[test]
fn mismatched_ec_pairs_and_off_curve_points_are_rejected() {
    let mut random = kmu_hsm::crypto::random::from_seed(3, 0);
    for curve in &CURVES {
        let secret = curve.generate_secret(&mut random);
        let other = curve.public_point(&curve.generate_secret(&mut random)).unwrap();
        let der = kmu_hsm::crypto::ec_key::private_key_info(curve, &secret, &other).unwrap();
        let text = write_private_key(&der).unwrap();
        assert_eq!(
            read_private_key(text.as_bytes()).err(),
            Some(Error::Mismatch),
            "{}",
            curve.name
        );
        // A public key whose point isn't on the curve must be rejected too.
        let mut point = curve.public_point(&secret).unwrap();
        let last = point.len() - 1;
        point[last] ^= 1;
        let der = kmu_hsm::crypto::ec_key::subject_public_key_info(curve, &point).unwrap();
        let text = write_public_key(&der).unwrap();
        assert_eq!(
            read_public_key(text.as_bytes()).err(),
            Some(Error::InvalidPoint),
            "{}",
            curve.name
        );
    }
}

proptest! {
    #[test]
    fn pem_parsing_never_panics(bytes: Vec<u8>) {
        let _ = read_private_key(&bytes).is_ok();
        let _ = read_public_key(&bytes).is_ok();
        for label in ["PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY", "DSA PRIVATE KEY", "PUBLIC KEY"] {
            let text = kmu_hsm::crypto::pem::write(label, &bytes).unwrap();
            let _ = read_private_key(text.as_bytes()).is_ok();
            let _ = read_public_key(text.as_bytes()).is_ok();
        }
    }
}

/// A DSA key whose generator and public value are much shorter than its prime.
const SHORT_GENERATOR: &str = "\
-----BEGIN PUBLIC KEY-----\n\
MIIBQjCCATgGByqGSM44BAEwggErAoIBAQD/////////////////////////////\n\
////////////////////////////////////////////////////////////////\n\
////////////////////////////////////////////////////////////////\n\
////////////////////////////////////////////////////////////////\n\
////////////////////////////////////////////////////////////////\n\
////////////////////////////////////////////////////////AiEAgAAA\n\
AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAECAQIDBAACAQQ=\n\
-----END PUBLIC KEY-----\n";

#[test]
fn dsa_key_with_a_short_generator_is_rejected_without_a_panic() {
    assert_eq!(read_public_key(SHORT_GENERATOR.as_bytes()).err(), Some(Error::InvalidKey));
}
