//! The attributes that can be given to a new key or changed later, and how they are printed.

use super::{ADMIN, ALICE, Cluster, OWNER};
use crate::support::{LOGIN, keys};

const SET_EXTRACTABLE: &str = "key set-attribute --filter attr.label=k --name extractable --value";

#[test]
fn owner_can_make_a_key_non_extractable_for_good() {
    let cluster = Cluster::new();
    cluster.aes_key("k", "sign=true --share-crypto-users alice");
    cluster.aes_key("kek", "wrap=true unwrap=true");
    let lock = format!("{SET_EXTRACTABLE} false");
    let wrap =
        "key wrap aes-zero-pad --payload-filter attr.label=k --wrapping-filter attr.label=kek";

    cluster.fail(Some(ALICE), &lock);
    cluster.fail(Some(ADMIN), &lock);
    let mgmt_util = ["--login", "--strict", "cloudhsm_mgmt_util"];
    assert_eq!(cluster.scratch.run(&mgmt_util, "setAttribute 6 354 0\ny\n").status(), 1);
    cluster.succeed(OWNER, wrap);

    cluster.succeed(OWNER, &lock);
    assert!(
        cluster.fail(Some(OWNER), &format!("{SET_EXTRACTABLE} true")).contains("cannot be set")
    );
    assert!(cluster.fail(Some(OWNER), wrap).contains("extractable is false"));
    for export in ["wrapKey -k 6 -w 7 -m 6 -out file", "exSymKey -k 6 -w 7 -out file"] {
        let printed = cluster.scratch.run(&[], format!("{LOGIN}\n{export}\n")).stdout();
        assert!(printed.contains("not extractable"), "{printed}");
    }

    let listing = "key list --filter attr.extractable=false attr.never-extractable=false";
    assert_eq!(cluster.succeed(OWNER, listing).json["data"]["total_key_count"], 1);
}

#[test]
fn changing_extractable_needs_hsm2m_a_modifiable_key_and_its_quorum() {
    let quorum =
        "--share-crypto-users alice bob --manage-key-quorum-value 2 --use-key-quorum-value 2";
    for (hsm_type, options, expected) in [
        ("hsm1.medium", "", "cannot be set"),
        ("hsm2m.medium", "modifiable=false", "cannot be set"),
        ("hsm2m.medium", quorum, "Quorum Failed"),
    ] {
        let cluster = Cluster::with_cluster_file(&format!("hsm_type = '{hsm_type}'"));
        cluster.aes_key("k", options);
        let reason = cluster.fail(Some(OWNER), &format!("{SET_EXTRACTABLE} false"));
        assert!(reason.contains(expected), "{hsm_type} {options}: {reason}");
    }
}

#[test]
fn new_key_accepts_token_class_and_type_only_if_they_match() {
    let cluster = Cluster::new();
    cluster.scratch.write("rsa.pem", keys::file("rsa.pub"));
    let setup = "genSymKey -t 31 -s 32 -l kek\nwrapKey -k 6 -w 6 -m 6 -noheader -out wrapped";
    cluster.scratch.as_user(&["--strict"], setup);

    let aes = "generate-symmetric aes --key-length-bytes 32 --label k";
    let labels = "--public-label k --private-label k";
    let ec = format!("generate-asymmetric-pair ec --curve secp256r1 {labels}");
    let ml_dsa = format!("generate-asymmetric-pair ml-dsa --mldsa-algorithm ML-DSA-44 {labels}");
    let import = "import pem --path rsa.pem --key-type-class rsa-public --label k";
    let unwrap = "unwrap aes-zero-pad --filter attr.label=kek --data-path wrapped \
                  --key-type-class generic-secret --label k";

    for (command, token, class, key_type) in [
        (format!("{aes} --attributes"), true, "secret", "aes"),
        (format!("{aes} --session --attributes"), false, "secret", "aes"),
        (format!("{ec} --public-attributes"), true, "public", "ec"),
        (format!("{ml_dsa} --session --private-attributes"), false, "private", "ml-dsa"),
        (format!("{import} --attributes"), true, "public", "rsa"),
        (format!("{unwrap} --attributes"), true, "secret", "generic-secret"),
    ] {
        let matching = format!("token={token} class={class}-key key-type={key_type}");
        let created = cluster.succeed(OWNER, &format!("key {command} {matching}"));
        assert!(created.text.contains(&format!("\"token\": {token}")), "{command}");

        let other_class = if class == "public" { "class=private-key" } else { "class=public-key" };
        for other in [&format!("token={}", !token), other_class, "key-type=dsa"] {
            let reason = cluster.fail(Some(OWNER), &format!("key {command} {other}"));
            assert!(reason.contains("cannot be set"), "{command} {other}: {reason}");
        }
    }
}

#[test]
fn ed25519_point_is_printed_as_a_public_key_and_found_in_both_forms() {
    let cluster = Cluster::with_cluster_file("fips_mode = false");
    cluster.scratch.write("key.pem", keys::file("ed25519.pub"));
    let import = "key import pem --path key.pem --key-type-class ec-public --label k";
    let printed = cluster.succeed(OWNER, import).text_at("/data/key/attributes/ec-point");
    let (_, public_key) = keys::der("ed25519");
    assert_eq!(printed, format!("0x{}", base16ct::lower::encode_string(&public_key)));

    let point = printed.strip_prefix("0x302a300506032b6570032100").unwrap();
    for (value, count) in [
        (printed.clone(), 1),
        (printed.to_uppercase(), 1),
        (format!("0x0420{point}"), 1),
        (format!("0x{point}"), 0),
        // The same point as an X25519 key.
        (format!("0x302a300506032b656e032100{point}"), 0),
        (String::from("0x30"), 0),
    ] {
        let found = cluster.succeed(OWNER, &format!("key list --filter attr.ec-point={value}"));
        assert_eq!(found.json["data"]["total_key_count"], count, "{value}");
    }
}

#[test]
fn key_pair_is_found_by_the_curve_name_that_created_it() {
    let cluster = Cluster::with_cluster_file("fips_mode = false");
    let p256 = ["prime256v1", "secp256r1"];
    let others = ["secp224r1", "secp384r1", "secp256k1", "secp521r1", "ed25519"];
    for curve in p256.iter().chain(&others) {
        let labels = format!("--public-label {curve} --private-label {curve}");
        cluster
            .succeed(OWNER, &format!("key generate-asymmetric-pair ec --curve {curve} {labels}"));
    }

    let labels_of = |curve: &str| {
        let found = cluster.succeed(OWNER, &format!("key list --filter attr.curve={curve}")).json;
        let keys = found["data"]["matched_keys"].as_array().unwrap();
        Vec::from_iter(keys.iter().map(|key| key["attributes"]["label"].clone()))
    };
    for curve in ["prime256v1", "secp256r1", "SECP256R1"] {
        assert_eq!(labels_of(curve), ["prime256v1", "prime256v1", "secp256r1", "secp256r1"]);
    }
    for curve in others {
        assert_eq!(labels_of(curve), [curve, curve]);
    }
}
