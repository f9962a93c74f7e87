//! `crypto sign` and `crypto verify`, checked against each other and against OpenSSL.

use super::{Cluster, OWNER};
use crate::support::openssl;

/// Generates a key pair labeled `public` and `private`.
fn make_pair(cluster: &Cluster, kind: &str) {
    cluster.succeed(
        OWNER,
        &format!(
            "key generate-asymmetric-pair {kind} --public-label public --private-label private \
             --public-attributes verify=true --private-attributes sign=true"
        ),
    );
}

const RSA: &str = "rsa --modulus-size-bits 2048 --public-exponent 65537";
const SIGN: &str = "--key-filter attr.label=private --hash-function";
const VERIFY: &str = "--key-filter attr.label=public --hash-function";

#[test]
fn ecdsa_and_rsa_signatures_verify_only_for_the_signed_data() {
    for (pair, options) in [
        ("ec --curve prime256v1", "ecdsa # sha256"),
        ("ec --curve secp521r1", "ecdsa # sha512"),
        (RSA, "rsa-pkcs # sha384"),
        (RSA, "rsa-pkcs-pss # sha512 --mgf mgf1-sha512 --salt-length 20"),
    ] {
        let cluster = Cluster::new();
        make_pair(&cluster, pair);
        let data = "--data bWVzc2FnZQ==";
        let signed =
            cluster.succeed(OWNER, &format!("crypto sign {} {data}", options.replace('#', SIGN)));
        signed.assert_matches(
            include_str!("answers/signature.json"),
            &["key-reference", "signature"],
        );
        let signature = signed.text_at("/data/signature");
        let verify =
            format!("crypto verify {} --signature {signature}", options.replace('#', VERIFY));
        let verified = cluster.succeed(OWNER, &format!("{verify} {data}"));
        assert_eq!(verified.text_at("/data/message"), "Signature verified successfully");
        let other = cluster.run(Some(OWNER), &format!("{verify} --data AAAA"));
        assert_eq!(other.stdout(), include_str!("answers/wrong-signature.json"));
    }
}

#[test]
fn base64_arguments_may_contain_line_breaks() {
    let cluster = Cluster::new();
    make_pair(&cluster, RSA);
    let data = format!("{}\n{}\n", "YWJj".repeat(19), "YWJj");
    let run = |command: &str, options: &[&str]| {
        let words = format!("cloudhsm-cli crypto {command} sha256");
        let words: Vec<_> = words.split(' ').chain(["--data", &data]).collect();
        let mut command = cluster.scratch.command(&[&words, options].concat());
        let (role, pin) = OWNER;
        let output = command.envs([("CLOUDHSM_ROLE", role), ("CLOUDHSM_PIN", pin)]).output();
        let text = String::from_utf8(output.unwrap().stdout).unwrap();
        serde_json::from_str::<serde_json::Value>(&text).unwrap()
    };
    let signed = run(&format!("sign rsa-pkcs {SIGN}"), &[]);
    let mut signature = signed["data"]["signature"].as_str().unwrap().to_owned();
    signature.insert(76, '\n');
    let verified = run(&format!("verify rsa-pkcs {VERIFY}"), &["--signature", &signature]);
    assert_eq!(verified["data"]["message"], "Signature verified successfully");
}

#[test]
fn signature_covers_all_of_a_large_file_and_files_over_1_gib_are_rejected() {
    let cluster = Cluster::new();
    make_pair(&cluster, "ec --curve prime256v1");
    let mut image = vec![7; (1 << 24) + 2];
    cluster.scratch.write("image", &image);
    let sign = format!("crypto sign ecdsa {SIGN} sha256 --data-path image");
    let signature = cluster.succeed(OWNER, &sign).text_at("/data/signature");
    let verify = format!("crypto verify ecdsa {VERIFY} sha256 --data-path image");
    let verify = format!("{verify} --signature {signature}");
    cluster.succeed(OWNER, &verify);
    image[(1 << 24) + 1] ^= 1;
    cluster.scratch.write("image", &image);
    assert_eq!(cluster.fail(Some(OWNER), &verify), "Signature verification failed");
    // Create a file just over the 1 GiB limit. It is sparse, so it uses no disk space.
    let image = std::fs::File::create(cluster.scratch.path("image")).unwrap();
    image.set_len((1 << 30) + 1).unwrap();
    for line in [&sign, &verify, &format!("{sign} --data-type digest")] {
        let reason = "image can't be read: it is longer than 1073741824 bytes";
        assert_eq!(cluster.fail(Some(OWNER), line), reason, "{line}");
    }
}

#[test]
fn signing_fails_with_an_unsuitable_key_or_invalid_data() {
    let cluster = Cluster::new();
    make_pair(&cluster, "ec --curve prime256v1");
    cluster.aes_key("secret", "sign=true");
    let data = "--data bWVzc2FnZQ==";
    for (line, expected) in [
        (format!("rsa-pkcs {SIGN} sha256 {data}"), "RSA pair"),
        (format!("ecdsa {VERIFY} sha256 {data}"), "attribute sign is false"),
        (format!("ecdsa --key-filter attr.label=secret --hash-function sha256 {data}"), "EC pair"),
        (format!("ecdsa {SIGN} sha256 --data-type digest {data}"), "has 32 bytes"),
        (format!("ed25519ph {SIGN} sha512 --data-type raw {data}"), "ed25519 pair"),
        (format!("ecdsa {SIGN} sha256 --data !"), "not valid Base64"),
    ] {
        let reason = cluster.fail(Some(OWNER), &format!("crypto sign {line}"));
        assert!(reason.contains(expected), "{line}: {reason}");
    }
}

#[test]
fn fips_mode_rejects_ecdsa_with_a_weak_hash_by_default() {
    let cluster = Cluster::installed();
    let curves = [("secp256r1", "sha1", "sha256"), ("secp384r1", "sha256", "sha384")];
    for (curve, _, _) in curves {
        let pair = format!("key generate-asymmetric-pair ec --curve {curve} --public-label p");
        let options = format!("--private-label {curve} --private-attributes sign=true");
        cluster.succeed(OWNER, &format!("{pair} {options}"));
    }
    let sign = |curve: &str, hash: &str| {
        format!(
            "crypto sign ecdsa --key-filter attr.label={curve} --hash-function {hash} --data AAAA"
        )
    };
    for (curve, weak, strong) in curves {
        let reason = cluster.fail(Some(OWNER), &sign(curve, weak));
        assert!(reason.starts_with("invalid mechanism"), "{reason}");
        cluster.succeed(OWNER, &sign(curve, strong));
    }
    cluster.configure("--enable-ecdsa-with-weak-hash-function");
    for (curve, weak, _) in curves {
        cluster.succeed(OWNER, &sign(curve, weak));
    }
}

#[test]
fn ed25519ph_works_only_outside_fips_mode() {
    let cluster = Cluster::new();
    let pair = "key generate-asymmetric-pair ed25519";
    assert_eq!(cluster.run(Some(OWNER), pair).status(), 2);
    let pair = "key generate-asymmetric-pair ec --curve ed25519 --public-label p --private-label q";
    assert!(cluster.fail(Some(OWNER), pair).contains("FIPS mode"));
    let cluster = Cluster::with_cluster_file("fips_mode = false");
    let run = |line: &str| cluster.succeed(OWNER, line);
    run(&format!("{pair} --public-attributes verify=true --private-attributes sign=true"));
    let sign = "--key-filter attr.label=q --hash-function sha512 --data-type raw --data AAAA";
    let signature = run(&format!("crypto sign ed25519ph {sign}")).text_at("/data/signature");
    let verify = sign.replace("=q", "=p");
    run(&format!("crypto verify ed25519ph {verify} --signature {signature}"));
}

#[test]
#[ignore = "needs the openssl command"]
fn rsa_signatures_can_be_verified_with_openssl() {
    let cluster = Cluster::new();
    let scratch = &cluster.scratch;
    let directory = scratch.path("");
    scratch.write("message", "to be signed");
    make_pair(&cluster, RSA);
    cluster.succeed(
        OWNER,
        "key generate-file --encoding pem --path public.pem --filter attr.label=public",
    );
    let pss = "--mgf mgf1-sha256 --salt-length 32";
    for (mechanism, options, padding) in [("rsa-pkcs", "", "pkcs1"), ("rsa-pkcs-pss", pss, "pss")] {
        let line = format!("crypto sign {mechanism} {SIGN} sha256 {options} --data-path message");
        scratch.write("signature.txt", cluster.succeed(OWNER, &line).text_at("/data/signature"));
        openssl(&directory, &["base64", "-d", "-A", "-in", "signature.txt", "-out", "signature"]);
        let padding = format!("rsa_padding_mode:{padding}");
        let verify = ["dgst", "-sha256", "-verify", "public.pem", "-sigopt", &padding];
        openssl(&directory, &[&verify[..], &["-signature", "signature", "message"]].concat());
        let verify = format!("crypto verify {mechanism} {VERIFY} sha256 {options}");
        cluster.succeed(OWNER, &format!("{verify} --data-path message --signature-path signature"));
    }
}

#[test]
#[ignore = "needs the openssl command"]
fn openssl_verifies_ecdsa_signature_after_conversion_to_der() {
    let cluster = Cluster::new();
    let scratch = &cluster.scratch;
    let directory = scratch.path("");
    scratch.write("message", "to be signed");
    make_pair(&cluster, "ec --curve prime256v1");
    cluster.succeed(
        OWNER,
        "key generate-file --encoding pem --path public.pem --filter attr.label=public",
    );
    let line = format!("crypto sign ecdsa {SIGN} sha256 --data-path message");
    scratch.write("signature.txt", cluster.succeed(OWNER, &line).text_at("/data/signature"));
    openssl(&directory, &["base64", "-d", "-A", "-in", "signature.txt", "-out", "raw"]);
    let raw = std::fs::read(scratch.path("raw")).unwrap();
    assert_eq!(raw.len(), 64);
    let number = |part: &[u8]| {
        format!("INTEGER:0x{}", part.iter().map(|byte| format!("{byte:02x}")).collect::<String>())
    };
    let (r, s) = raw.split_at(32);
    scratch.write("asn1", format!("asn1=SEQUENCE:s\n[s]\nr={}\ns={}\n", number(r), number(s)));
    openssl(&directory, &["asn1parse", "-genconf", "asn1", "-noout", "-out", "signature"]);
    let verify = ["dgst", "-sha256", "-verify", "public.pem", "-signature", "signature", "message"];
    openssl(&directory, &verify);
}

#[test]
fn hint_for_a_bare_rsa_digest_leads_to_the_signature_of_the_message() {
    use kmu_hsm::crypto::signature::Hash;

    let cluster = Cluster::new();
    cluster.scratch.as_user(&["--strict"], "genRSAKeyPair -m 2048 -e 65537 -l rsa");
    cluster.scratch.write("message", "hello");

    for (name, hash) in [("sha256", Hash::Sha256), ("sha512", Hash::Sha512)] {
        let sign =
            format!("crypto sign rsa-pkcs --key-filter key-reference=7 --hash-function {name}");
        let sign_digest = format!("{sign} --data-type digest --data-path digest");
        cluster.scratch.write("digest", hash.of(b"hello"));
        let hint = cluster.run(Some(OWNER), &sign_digest).stderr();

        let prefix = hint.split(' ').skip_while(|word| *word != "bytes").nth(1).unwrap();
        let mut digest_info = base16ct::lower::decode_vec(prefix).unwrap();
        digest_info.extend(hash.of(b"hello"));
        cluster.scratch.write("digest", digest_info);

        let expected = cluster.succeed(OWNER, &format!("{sign} --data-path message"));
        assert_eq!(cluster.succeed(OWNER, &sign_digest).text, expected.text);
    }
}
