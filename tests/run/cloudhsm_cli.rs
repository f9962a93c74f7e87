//! The warnings about `cloudhsm-cli` commands that AWS's guide doesn't allow.

use kmu_test_support::user_entry;

use crate::{CREDENTIALS, report, results, scratch_with};

/// Runs `body`, whose commands must succeed, on a cluster with the users `u1` to `u8`.
fn warnings_of(body: &str) -> String {
    let scratch = scratch_with(&format!("{CREDENTIALS}\n{body}"));
    let mut cluster = String::from("fips_mode = false\n");
    cluster += &user_entry("admin", "PCO");
    for name in ["example_user", "u1", "u2", "u3", "u4", "u5", "u6", "u7", "u8"] {
        cluster += &user_entry(name, "CU");
    }
    scratch.write("cluster.toml", cluster);

    let report = report(&scratch, &["--cluster", "cluster.toml"]);
    assert!(results(&report).iter().all(|result| result.ends_with(": ok")), "{report}");
    report["warnings"].to_string()
}

#[test]
fn sharing_a_key_with_an_eighth_user_is_a_warning() {
    let seven = "--share-crypto-users u1 u2 u3 u4 u5 u6 u7";
    let aes = "cloudhsm-cli key generate-symmetric aes --key-length-bytes 32 --label k";
    let pair = "cloudhsm-cli key generate-asymmetric-pair ec --curve secp256r1 \
                --public-label p --private-label k";
    let unwrap = "must wrapKey -k 8 -w 8 -m 6 -noheader -out w; cloudhsm-cli key unwrap \
                  aes-zero-pad --filter key-reference=8 --data-path w --key-type-class aes --label k";
    let share = "cloudhsm-cli key share --filter attr.label=k --role crypto-user --username";
    let delete = "CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:example_pwd \
                  cloudhsm-cli user delete --role crypto-user --username";

    for (body, is_expected) in [
        (format!("{aes} {seven} u8"), true),
        (format!("{pair} {seven} u8"), true),
        (format!("{unwrap} {seven} u8"), true),
        (format!("{aes} {seven}; {share} u8"), true),
        (format!("{aes} {seven} u7; {share} u7"), false),
        (format!("{aes} {seven}; {delete} u1; {share} u8"), false),
    ] {
        assert_eq!(warnings_of(&body).contains("at most seven"), is_expected, "{body}");
    }
}

#[test]
fn ed25519ph_without_a_data_type_is_a_warning() {
    let generate = "cloudhsm-cli key generate-asymmetric-pair ec --curve ed25519 --public-label p \
                    --private-label s --public-attributes verify=true --private-attributes sign=true";
    let data = "--hash-function sha512 --data YWJj";
    let sign = format!("crypto sign ed25519ph --key-filter attr.label=s {data}");
    let verify = format!(
        "crypto verify ed25519ph --key-filter attr.label=p {data} --signature \
         $(cloudhsm-cli {sign} --data-type=raw | grep signature | cut -d '\"' -f 4)"
    );

    for (command, is_expected) in [
        (format!("cloudhsm-cli {sign}"), true),
        (format!("echo {sign} | kmu --login cloudhsm-cli interactive"), true),
        (format!("cloudhsm-cli {verify}"), true),
        (format!("cloudhsm-cli {verify} --data-type raw"), false),
        (format!("cloudhsm-cli crypto sign ecdsa --key-filter key-reference=7 {data}"), false),
    ] {
        let warnings = warnings_of(&format!("{generate}\n{command}"));
        assert_eq!(warnings.contains("requires --data-type"), is_expected, "{command}");
    }
}
