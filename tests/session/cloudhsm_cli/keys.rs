//! Generating, listing, modifying and deleting keys.

use super::{ADMIN, ALICE, Cluster, OWNER};
use crate::support::keys;

#[test]
fn key_generation_prints_the_same_json_as_the_published_aws_examples() {
    let cluster = Cluster::new();
    let line = "key generate-symmetric aes --label example-aes --key-length-bytes 24";
    let ignored_fields = ["key-reference", "username", "check-value"];
    cluster
        .succeed(OWNER, line)
        .assert_matches(include_str!("answers/aes-key.json"), &ignored_fields);
    let pair = cluster.succeed(
        OWNER,
        "key generate-asymmetric-pair rsa --public-exponent 65537 --modulus-size-bits 2048 \
         --public-label rsa-public-key-example --private-label rsa-private-key-example",
    );
    // These fields may differ from AWS's example. They include `key-length-bytes`, because an RSA
    // private key's encoded length varies slightly.
    let ignored_fields =
        ["key-reference", "username", "check-value", "modulus", "key-length-bytes"];
    pair.assert_matches(include_str!("answers/rsa-pair.json"), &ignored_fields);
    assert_eq!(pair.json["data"]["public_key"]["attributes"]["key-length-bytes"], 512);
    let secret = cluster.succeed(
        OWNER,
        "key generate-symmetric generic-secret --label s --key-length-bytes 800 --attributes id=0x0a",
    );
    let attributes = &secret.json["data"]["key"]["attributes"];
    assert!(attributes.get("check-value").is_none());
    assert_eq!((&attributes["id"], &attributes["key-length-bytes"]), (&"0x0a".into(), &800.into()));
}

#[test]
fn key_list_returns_ten_keys_per_page_by_default() {
    let cluster = Cluster::new();
    for number in 1..=12 {
        cluster.aes_key(&format!("test_label_{number}"), "encrypt=true");
    }
    let list = |options: &str| cluster.succeed(OWNER, &format!("key list {options}"));
    let page = list("--max-items 2");
    page.assert_matches(
        include_str!("answers/key-list.json"),
        &["key-reference", "total_key_count"],
    );
    let first = list("");
    let last = list(&format!("--starting-token {}", first.text_at("/data/next_token")));
    let counts = |list: &super::Response| {
        ["total_key_count", "returned_key_count"]
            .map(|name| list.json["data"][name].as_u64().unwrap())
    };
    assert_eq!((counts(&first), counts(&last)), ([12, 10], [12, 2]));
    assert!(last.json["data"].get("next_token").is_none());
    assert_eq!(counts(&list("--filter attr.label=none")), [0, 0]);
    assert_eq!(counts(&cluster.succeed(ALICE, "key list")), [0, 0]);
}

#[test]
fn filters_find_keys_by_reference_and_by_attributes() {
    let cluster = Cluster::new();
    let aes = cluster.aes_key("0xAB", "encrypt=true id=0xAB");
    let pair = "key generate-asymmetric-pair ec --curve secp384r1 --public-label mine --private-label mine";
    let pair = cluster.succeed(OWNER, pair);
    let private = pair.text_at("/data/private_key/key-reference");
    let point = pair.text_at("/data/private_key/attributes/ec-point");
    let handle = u64::from_str_radix(&aes[2..], 16).unwrap();
    for (filter, expected) in [
        ("attr.encrypt=true", &aes),
        ("attr.id=0xab", &aes),
        ("attr.id=0xAB attr.label=0xAB", &aes),
        ("attr.key-length-bytes=32", &aes),
        (&format!("key-reference={handle}"), &aes),
        (&format!("key-reference={handle:#X}").replace("0X", "0x"), &aes),
        ("attr.label=mine attr.class=private-key", &private),
        ("attr.label=mine --filter attr.class=private-key", &private),
        (&format!("attr.ec-point={point} attr.sensitive=true"), &private),
        ("attr.curve=secp384r1 attr.extractable=true attr.class=private-key", &private),
    ] {
        let found = cluster.succeed(OWNER, &format!("key list --verbose --filter {filter}"));
        assert_eq!(found.json["data"]["total_key_count"], 1, "{filter}");
        assert_eq!(found.text_at("/data/matched_keys/0/key-reference"), **expected, "{filter}");
    }
    let reason = cluster.fail(Some(OWNER), "key delete --filter attr.label=mine");
    let published = include_str!("answers/several-keys.json").replace("48", "2");
    assert!(published.contains(&reason), "{reason}");
}

/// Covers changing attributes, sharing, unsharing and deleting.
#[test]
fn owner_can_manage_a_key_from_creation_to_deletion() {
    let cluster = Cluster::new();
    let key = cluster.aes_key("old", "modifiable=true");
    let key = format!("--filter key-reference={key}");
    let attribute = |name: &str| {
        let list = cluster.succeed(OWNER, &format!("key list -v {key}"));
        list.json["data"]["matched_keys"][0]["attributes"][name].clone()
    };
    let set = |change: &str| format!("key set-attribute {key} {change}");
    let done = cluster.succeed(OWNER, &set("--name encrypt --value true"));
    assert_eq!(done.text_at("/data/message"), "Attribute set successfully");
    cluster.succeed(OWNER, &set("--name label --value new"));
    assert_eq!((attribute("encrypt"), attribute("label")), (true.into(), "new".into()));
    cluster.succeed(OWNER, &set("--name id --value 0x01ff"));
    assert_eq!(attribute("id"), "0x01ff");
    let wrong = cluster.fail(Some(OWNER), &set("--name id --value xyz"));
    assert!(wrong.contains("is not an id"), "{wrong}");
    let share = |word: &str| format!("key {word} {key} --username alice --role crypto-user");
    let shared = cluster.succeed(OWNER, &share("share"));
    assert_eq!(shared.text_at("/data/message"), "Key shared successfully");
    let info = cluster.succeed(ALICE, &format!("key list -v {key}"));
    let info = &info.json["data"]["matched_keys"][0]["key-info"];
    assert_eq!(info["shared-users"][0]["username"], "alice");
    cluster.fail(Some(ALICE), &format!("key delete {key}"));
    let unshared = cluster.succeed(OWNER, &share("unshare"));
    assert_eq!(unshared.text_at("/data/message"), "Key unshared successfully");
    cluster.fail(Some(ALICE), &format!("key delete {key}"));
    // Once `modifiable` is false, the key's attributes can't be changed.
    cluster.succeed(OWNER, &set("--name modifiable --value false"));
    assert_eq!(attribute("modifiable"), false);
    cluster.fail(Some(OWNER), &set("--name encrypt --value false"));
    let deleted = cluster.succeed(OWNER, &format!("key delete {key}"));
    deleted.assert_matches(include_str!("answers/key-deleted.json"), &[]);
}

#[test]
fn concurrent_key_generation_loses_no_keys() {
    let cluster = Cluster::new();
    cluster.aes_key("first", "sign=true");
    std::thread::scope(|scope| {
        for number in 0..8 {
            let cluster = &cluster;
            scope.spawn(move || {
                for _ in 0..3 {
                    cluster.aes_key(&format!("k{number}"), "sign=true");
                }
            });
        }
    });
    let list = cluster.succeed(OWNER, "key list --max-items 4000");
    assert_eq!(list.json["data"]["returned_key_count"], 25);
}

#[test]
fn error_message_names_the_key_by_its_hex_key_reference() {
    let cluster = Cluster::new();
    cluster.aes_key("wrapping", "wrap=true");
    let pair = "key generate-asymmetric-pair ec --curve prime256v1 --public-label public \
                --private-label private";
    cluster.succeed(OWNER, pair);
    let wrap = "key wrap aes-zero-pad --payload-filter attr.label=public \
                --wrapping-filter attr.label=wrapping";
    assert!(cluster.fail(Some(OWNER), wrap).contains("0x0000000000000007 is a public key"));
}

/// Only an admin can mark the wrapping key as trusted.
#[test]
fn key_that_requires_trusted_wrapping_cannot_be_wrapped_by_an_untrusted_key() {
    let cluster = Cluster::new();
    cluster.aes_key("guarded", "wrap-with-trusted=true");
    cluster.aes_key("wrapping", "wrap=true");
    let wrap = "key wrap aes-zero-pad --payload-filter attr.label=guarded \
                --wrapping-filter attr.label=wrapping";
    let refused = cluster.fail(Some(OWNER), wrap);
    assert!(refused.contains("is not trusted") && refused.contains("key set-attribute"));
    let trust = "key set-attribute --filter attr.label=wrapping --name trusted --value true";
    cluster.fail(Some(OWNER), trust);
    cluster.succeed(ADMIN, trust);
    cluster.succeed(OWNER, wrap);
    // Admins see references and labels only.
    let list = cluster.succeed(ADMIN, "key list --verbose");
    assert_eq!(list.json["data"]["total_key_count"], 2);
    assert!(list.json["data"]["matched_keys"][0].get("key-info").is_none());
}

/// Only `hsm2m.medium` supports Ed25519 and ML-DSA keys, and changing `derive` or `id`.
#[test]
fn older_hsm_type_rejects_key_features_of_the_newer_type() {
    let pair = |kind: &str| {
        format!(
            "key generate-asymmetric-pair {kind} --public-label p --private-label {}",
            &kind[..3]
        )
    };
    let rsa = pair("rsa --modulus-size-bits 2048 --public-exponent 65537");
    let set = |name: &str, value: &str| {
        format!("key set-attribute --filter attr.label=rsa --name {name} --value {value}")
    };
    for (hsm_type, has_later_ones) in [("hsm1.medium", false), ("hsm2m.medium", true)] {
        let cluster =
            Cluster::with_cluster_file(&format!("hsm_type = {hsm_type:?}\nfips_mode = false\n"));
        cluster.succeed(OWNER, &rsa);
        cluster.succeed(OWNER, &set("sign", "true"));
        for line in [
            pair("ec --curve ed25519"),
            pair("ml-dsa --mldsa-algorithm ML-DSA-44"),
            set("derive", "true"),
            set("id", "0x01"),
        ] {
            if has_later_ones {
                cluster.succeed(OWNER, &line);
            } else {
                let reason = cluster.fail(Some(OWNER), &line);
                assert!(reason.contains("hsm1.medium"), "{line}: {reason}");
            }
        }
    }
}

#[test]
fn public_ed25519_keys_can_be_imported_outside_fips_mode() {
    let import = "key import pem --path edwards.pub --label edwards --key-type-class ec-public";
    let [free, fips] = [Cluster::with_cluster_file("fips_mode = false\n"), Cluster::new()];
    for cluster in [&free, &fips] {
        cluster.scratch.write("edwards.pub", keys::file("ed25519.pub"));
    }
    let imported = free.succeed(OWNER, import);
    assert_eq!(imported.text_at("/data/key/attributes/curve"), "ed25519");
    fips.fail(Some(OWNER), import);
}
