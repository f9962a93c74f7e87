//! Error messages and exit statuses. A failed command prints JSON, but a usage error doesn't.

use super::{ADMIN, ALICE, Cluster, OWNER};

#[test]
fn failed_commands_report_the_cause_in_json() {
    let cluster = Cluster::new();
    cluster.aes_key("mine", "sign=true");
    cluster.scratch.write("no.pem", "-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n");
    let aes = "key generate-symmetric aes --label x --key-length-bytes";
    for (user, line, expected) in [
        (None, "key list", "CLOUDHSM_ROLE"),
        (Some(("admin", "admin:wrong_pwd")), "key list", "Incorrect credentials"),
        (Some(("crypto-user", "nobody:wrong_pwd")), "key list", "Incorrect credentials"),
        (Some(("admins", "admin:admin_pwd")), "key list", "crypto-user or admin"),
        (Some(("admin", "admin")), "key list", "no colon"),
        (Some(ADMIN), &format!("{aes} 16"), "Crypto users manage keys"),
        (Some(OWNER), "user delete --username alice --role crypto-user", "admins manage users"),
        (Some(ADMIN), "user create --username a-b --role admin --password 12345678", "underscores"),
        (Some(ADMIN), "user create --username a --role admin --password 12", "8 to 32"),
        (Some(ADMIN), "user delete --username admin --role admin", "own accounts."),
        (Some(ADMIN), "user delete --username alice --role admin", "Specified user does not exist"),
        (
            Some(OWNER),
            &format!(
                "{aes} 16 --share-crypto-users bob --manage-key-quorum-value 2 --use-key-quorum-value 3"
            ),
            "Invalid quorum value provided.",
        ),
        (Some(OWNER), "user create --username a --role admin --password 12345678", "manage users"),
        (
            Some(OWNER),
            "key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 3 \
          --public-label a --private-label b",
            "The exponent must be odd",
        ),
        (Some(OWNER), &format!("{aes} 17"), "16, 24 or 32"),
        (Some(OWNER), &format!("{aes} 16 --attributes encript=true"), "encript"),
        (Some(OWNER), &format!("{aes} 16 --attributes encrypt=yes"), "true or false"),
        (
            Some(OWNER),
            &format!("{aes} 16 --attributes local=true"),
            "Attribute local cannot be set",
        ),
        (
            Some(OWNER),
            &format!("{aes} 16 --share-crypto-users mallory"),
            "no crypto user \"mallory\"",
        ),
        (Some(OWNER), "key list --filter attr.lable=x", "\"lable\" is not a key attribute"),
        (Some(OWNER), "key list --filter label=x", "attr.KEY_ATTRIBUTE_NAME"),
        (Some(OWNER), "key delete --filter attr.label=x", "matched 0 keys"),
        (Some(ALICE), "key delete --filter attr.label=mine", "matched 0 keys"),
        (
            Some(OWNER),
            "key import pem --path no.pem --label x --key-type-class rsa-public",
            "no.pem: the key cannot be read",
        ),
        (
            Some(OWNER),
            "key import pem --path none --label x --key-type-class rsa-public",
            "none can't be read",
        ),
        (None, "cluster mtls get-enforcement", "Login is required"),
    ] {
        let reason = cluster.fail(user, line);
        assert!(reason.contains(expected), "{line}: {reason}");
    }
}

#[test]
fn admin_can_unlock_an_account_by_changing_its_password() {
    let cluster = Cluster::new();
    for _ in 0..5 {
        cluster.fail(Some(("crypto-user", "alice:wrong_pwd")), "key list");
    }
    let reason = cluster.fail(Some(ALICE), "key list");
    assert!(reason.contains("alice") && reason.contains("user change-password"), "{reason}");
    let change = "user change-password --username alice --role crypto-user --password example_pwd";
    cluster.succeed(ADMIN, change);
    cluster.succeed(ALICE, "key list");
}

#[test]
fn usage_errors_exit_with_status_2_and_print_no_json() {
    let cluster = Cluster::new();
    for line in
        ["", "key", "key lists", "key delete", "key list --max-items x", "login --username x"]
    {
        let finished = cluster.run(Some(OWNER), line);
        assert_eq!((finished.status(), finished.stdout().as_str()), (2, ""), "{line}");
        assert!(finished.stderr().contains("help"), "{line}");
    }
    let help = cluster.run(None, "help key delete");
    assert!(help.status() == 0 && help.stdout().contains("--filter [<FILTER>...]"));
}

#[test]
fn startup_failure_is_reported_as_json() {
    let cluster = Cluster::new();
    let output = cluster.scratch.run(&["--cluster", "none", "cloudhsm-cli", "key", "list"], "");
    assert_eq!(output.status(), 1);
    assert!(output.stdout().contains("\"data\": \"cluster file none: "), "{}", output.stdout());
    // With the SDK 3 tools, `--output json` adds a JSON object for a startup error. `cloudhsm-cli`
    // already prints one, so its output must not change.
    let json = ["--output", "json", "--cluster", "none", "cloudhsm-cli", "key", "list"];
    assert_eq!(cluster.scratch.run(&json, "").stdout(), output.stdout());
}

#[test]
fn usage_error_at_the_prompt_masks_the_password_in_a_url() {
    let line = "key list postgres://me:hunter2@host/db\n";
    let errors = Cluster::new().scratch.run(&["cloudhsm-cli", "interactive"], line).stderr();
    assert!(
        errors.contains("postgres://me:***@host/db") && !errors.contains("hunter2"),
        "{errors}"
    );
}

#[test]
fn key_that_cannot_be_read_is_not_reported_as_missing() {
    let cluster = Cluster::new();
    let key = cluster.aes_key("mine", "sign=true");
    let file = cluster.scratch.path(".local/share/kmu/cluster.sqlite");
    let damage = "UPDATE keys SET sealed = x'00'";
    rusqlite::Connection::open(file).unwrap().execute(damage, []).unwrap();
    for command in ["key list", "key delete"] {
        let error = cluster.fail(Some(OWNER), &format!("{command} --filter key-reference={key}"));
        assert!(!error.contains("matched 0 keys"), "{error}");
    }
    let searched = cluster.run(Some(OWNER), "key list --filter attr.label=mine");
    assert_eq!(searched.status(), 0);
    assert!(searched.stderr().contains(&format!("skipped key {key}")), "{}", searched.stderr());
}
