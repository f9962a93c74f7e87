//! `key wrap`, `key unwrap`, `key import pem` and `key generate-file`.

use super::{Cluster, OWNER};
use crate::support::{keys, openssl};

const RSA: &str = "key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 \
    --public-label wrapping --private-label unwrapping --public-attributes wrap=true \
    --private-attributes unwrap=true";

#[test]
fn wrap_and_unwrap_round_trip_with_every_mechanism() {
    // Turn FIPS mode off, because it forbids the `rsa-pkcs` mechanism.
    let cluster = Cluster::with_cluster_file("fips_mode = false");
    cluster.succeed(OWNER, RSA);
    cluster.aes_key("aes", "wrap=true unwrap=true");
    let payload =
        cluster.succeed(OWNER, "key generate-symmetric aes --label payload --key-length-bytes 16");
    let check_value = payload.text_at("/data/key/attributes/check-value");
    let oaep = "--hash-function sha256 --mgf mgf1-sha256";
    // The expected wrapped key lengths come from published sample responses.
    for (mechanism, options, length) in [
        ("aes-gcm", "--tag-length-bits 64 --aad 0xab", 24),
        ("cloudhsm-aes-gcm", "--tag-length-bits 64", 36),
        ("aes-no-pad", "", 24),
        ("aes-zero-pad", "", 24),
        ("aes-pkcs5-pad", "", 32),
        ("rsa-aes", oaep, 280),
        ("rsa-oaep", oaep, 256),
        ("rsa-pkcs", "", 256),
    ] {
        let (wrapping, unwrapping) = match mechanism.starts_with("rsa") {
            true => ("wrapping", "unwrapping"),
            false => ("aes", "aes"),
        };
        let keys =
            format!("--payload-filter attr.label=payload --wrapping-filter attr.label={wrapping}");
        let wrapped = cluster.succeed(OWNER, &format!("key wrap {mechanism} {keys} {options}"));
        // For the two OAEP mechanisms, AWS spells the JSON fields with hyphens: `wrapped-key-data`
        // instead of `wrapped_key_data`.
        let has_oaep = ["rsa-aes", "rsa-oaep"].contains(&mechanism);
        let name = |name: &str| if has_oaep { name.replace('_', "-") } else { name.to_owned() };
        let data = wrapped.text_at(&format!("/data/{}", name("wrapped_key_data")));
        for reference in ["payload_key_reference", "wrapping_key_reference"] {
            assert!(wrapped.text_at(&format!("/data/{}", name(reference))).starts_with("0x"));
        }
        assert_eq!(data.trim_end_matches('=').len() * 3 / 4, length, "{mechanism}");
        let mut options = options.to_owned();
        if mechanism == "aes-gcm" {
            let own = ["payload_key_reference", "wrapping_key_reference", "iv", "wrapped_key_data"];
            wrapped.assert_matches(include_str!("answers/wrapped-key.json"), &own);
            options += &format!(" --iv {}", wrapped.text_at("/data/iv"));
        }
        let unwrap = format!(
            "key unwrap {mechanism} --filter attr.label={unwrapping} {options} --data {data} \
             --key-type-class aes --label back-{mechanism}"
        );
        let back = cluster.succeed(OWNER, &unwrap);
        assert_eq!(back.text_at("/data/key/attributes/check-value"), check_value, "{mechanism}");
        let attributes = &back.json["data"]["key"]["attributes"];
        let values = ["local", "always-sensitive", "sign"].map(|name| attributes[name].as_bool());
        assert_eq!(values, [false, false, true].map(Some));
    }
    let keys = "--payload-filter attr.label=payload --wrapping-filter attr.label=unwrapping";
    let reason = cluster.fail(Some(OWNER), &format!("key wrap rsa-pkcs {keys}"));
    assert!(reason.contains("attribute wrap is false"), "{reason}");
}

#[test]
fn imported_pem_public_key_is_exported_unchanged() {
    let cluster = Cluster::new();
    cluster.scratch.write("in.pem", keys::file("rsa.pub"));
    let import = "key import pem --path in.pem --label imported --key-type-class";
    let reason = cluster.fail(Some(OWNER), &format!("{import} ec-public"));
    assert!(reason.contains("--key-type-class"), "{reason}");
    let imported = cluster.succeed(OWNER, &format!("{import} rsa-public --attributes wrap=true"));
    assert_eq!(imported.text_at("/data/message"), "Successfully imported key");
    assert_eq!(imported.json["data"]["key"]["attributes"]["local"], false);
    let file = "key generate-file --path out.pem --filter attr.label=imported --encoding";
    let written = cluster.succeed(OWNER, &format!("{file} pem"));
    assert_eq!(written.text_at("/data/message"), "Successfully generated key file");
    let text = |name: &str| cluster.scratch.read(name).trim_end().to_owned();
    assert_eq!(text("out.pem"), text("in.pem"));
    cluster.fail(Some(OWNER), &format!("{file} reference-pem"));
    let private = cluster.succeed(OWNER, RSA).text_at("/data/private_key/key-reference");
    let handle = u64::from_str_radix(&private[2..], 16).unwrap();
    cluster.succeed(OWNER, &format!("key generate-file --path fake.pem --encoding reference-pem --filter key-reference={handle}"));
    let output = cluster.scratch.run(&["singlecmd", "IsValidKeyHandlefile", "-f", "fake.pem"], "");
    assert!(output.stdout().contains(&format!("{handle:x}")), "{}", output.stdout());
}

/// Private keys can't be imported as plaintext, so OpenSSL wraps the key first.
#[test]
#[ignore = "needs the openssl command"]
fn private_key_wrapped_by_openssl_can_be_unwrapped() {
    let cluster = Cluster::new();
    cluster.succeed(OWNER, RSA);
    cluster.succeed(
        OWNER,
        "key generate-file --encoding pem --path imp.pem --filter attr.label=wrapping",
    );
    let scratch = &cluster.scratch;
    scratch.write("key.pem", keys::file("alice.pem"));
    let script = "set -e
        openssl pkcs8 -topk8 -nocrypt -outform DER -in key.pem -out key.der
        openssl rand 32 > kek
        openssl pkeyutl -encrypt -pubin -inkey imp.pem -pkeyopt rsa_padding_mode:oaep \
            -pkeyopt rsa_oaep_md:sha256 -pkeyopt rsa_mgf1_md:sha256 -in kek -out part1
        openssl enc -id-aes256-wrap-pad -K \"$(od -An -tx1 -v kek | tr -d ' \\n')\" -iv A65959A6 \
            -in key.der -out part2
        cat part1 part2 > wrapped";
    let output = scratch.shell(script);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let unwrapped = cluster.succeed(
        OWNER,
        "key unwrap rsa-aes --filter attr.label=unwrapping --hash-function sha256 --mgf mgf1-sha256 \
         --key-type-class rsa-private --label mykey --data-path wrapped --attributes sign=true",
    );
    let modulus = unwrapped.text_at("/data/key/attributes/modulus").to_uppercase();
    let own = openssl(&scratch.path(""), &["rsa", "-in", "key.pem", "-noout", "-modulus"]);
    assert_eq!(own.trim(), modulus.replace("0X", "Modulus="));
}

#[test]
fn key_wrap_without_padding_takes_only_whole_blocks() {
    let cluster = Cluster::new();
    cluster.aes_key("aes", "wrap=true unwrap=true");
    let pair =
        "key generate-asymmetric-pair ec --curve secp256r1 --public-label p --private-label ec";
    cluster.succeed(OWNER, pair);
    cluster
        .succeed(OWNER, "key generate-symmetric generic-secret --label odd --key-length-bytes 20");
    let wrap = |mechanism: &str, label: &str| {
        format!(
            "key wrap {mechanism} --payload-filter attr.label={label} --wrapping-filter attr.label=aes"
        )
    };

    let message = cluster.fail(Some(OWNER), &wrap("aes-no-pad", "ec"));
    assert!(
        message.contains("multiple of 8 bytes") && message.contains("aes-zero-pad"),
        "{message}"
    );

    let secret = wrap("aes-no-pad", "odd");
    assert_eq!(
        cluster.fail(Some(OWNER), &secret),
        "The mechanism cannot wrap a key of this length."
    );
    assert!(cluster.run(Some(OWNER), &secret).stderr().contains("aes-zero-pad"));

    for label in ["ec", "odd"] {
        cluster.succeed(OWNER, &wrap("aes-zero-pad", label));
    }
}
