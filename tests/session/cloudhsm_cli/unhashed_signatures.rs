//! Tests signing and verifying with Ed25519 and ML-DSA. These algorithms take the message itself
//! instead of its hash.

use super::{Cluster, OWNER};
use base64ct::{Base64, Encoding};

const PAIR: &str = "--public-label p --private-label q --public-attributes verify=true \
                    --private-attributes sign=true";

#[test]
fn ml_dsa_signs_raw_messages_and_external_mu() {
    let cluster = Cluster::new();
    let generate = "key generate-asymmetric-pair ml-dsa --mldsa-algorithm ML-DSA-44";
    let pair = cluster.succeed(OWNER, &format!("{generate} {PAIR}"));
    let attributes = |half: &str| pair.json["data"][half]["attributes"].clone();
    let lengths =
        ["public_key", "private_key"].map(|half| attributes(half)["key-length-bytes"].clone());
    assert_eq!(lengths, [1312, 2560]);
    let names: Vec<_> =
        pair.text.lines().filter_map(|line| line.trim().split('"').nth(1)).collect();
    let place = names.iter().position(|name| *name == "mldsa-algorithm").unwrap();
    assert_eq!(names[place - 1..=place + 1], ["private", "mldsa-algorithm", "sensitive"]);
    let found = cluster
        .succeed(OWNER, "key list --filter attr.key-type=ml-dsa attr.mldsa-algorithm=ML-DSA-44");
    assert_eq!(found.json["data"]["total_key_count"], 2);

    cluster.aes_key("w", "wrap=true");
    let wrap = "key wrap aes-zero-pad --payload-filter attr.label=q --wrapping-filter attr.label=w";
    assert!(cluster.fail(Some(OWNER), wrap).contains("can't be wrapped"));

    for (data_type, length) in [("raw", 1), ("raw", 16_000), ("external-mu", 64)] {
        cluster.scratch.write("data", vec![7; length]);
        let options = format!("--hash-function shake256 --data-type {data_type} --data-path data");
        let sign = format!("crypto sign ml-dsa --key-filter attr.label=q {options}");
        let signature = cluster.succeed(OWNER, &sign).text_at("/data/signature");
        assert_eq!(Base64::decode_vec(&signature).unwrap().len(), 2420);
        let verify =
            format!("crypto verify ml-dsa --key-filter attr.label=p {options} --signature");
        cluster.succeed(OWNER, &format!("{verify} {signature}"));
        assert_eq!(
            cluster.fail(Some(OWNER), &format!("{verify} AAAA")),
            "Signature verification failed"
        );
        cluster.scratch.write("data", vec![7; 16_001]);
        let reason = if data_type == "raw" { "external-mu" } else { "64 bytes" };
        assert!(cluster.fail(Some(OWNER), &sign).contains(reason));
    }
}

#[test]
fn ed25519_signs_and_verifies() {
    let cluster = Cluster::with_cluster_file("fips_mode = false");
    cluster.succeed(OWNER, &format!("key generate-asymmetric-pair ec --curve ed25519 {PAIR}"));
    let sign = "crypto sign ed25519 --key-filter attr.label=q --data aGVsbG8=";
    let signature = cluster.succeed(OWNER, sign).text_at("/data/signature");
    let verify =
        format!("crypto verify ed25519 --key-filter attr.label=p --signature {signature} --data");
    cluster.succeed(OWNER, &format!("{verify} aGVsbG8="));
    assert_eq!(
        cluster.fail(Some(OWNER), &format!("{verify} AAAA")),
        "Signature verification failed"
    );
}
