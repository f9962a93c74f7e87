//! Quorum authentication: registering keys and approving operations.

use base64ct::{Base64, Encoding};
use serde_json::{Value, json};

use super::{ADMIN, ALICE, Cluster, OWNER, Response, User};
use crate::support::{Finished, LOGIN, keys};

fn read(cluster: &Cluster, file: &str) -> Value {
    serde_json::from_str(&cluster.scratch.read(file)).unwrap()
}

/// Signs a token's `approval_data`, with the same result as `openssl pkeyutl` on its digest.
/// Returns Base64 wrapped at 76 columns, as `base64` prints it.
fn sign(key: &str, approval_data: &Value) -> String {
    let message = Base64::decode_vec(approval_data.as_str().unwrap()).unwrap();
    let digits = Base64::encode_string(&keys::sign(key, &message));
    let lines = digits.as_bytes().chunks(76).map(|line| [line, b"\n"].concat());
    String::from_utf8(lines.collect::<Vec<_>>().concat()).unwrap()
}

/// Signs each token in `file` with `key`. The file comes from
/// `quorum token-sign generate --service registration`.
pub fn sign_tokens(cluster: &Cluster, file: &str, key: &str) {
    let mut content = read(cluster, file);
    for token in content["tokens"].as_array_mut().unwrap() {
        token["signed"] = sign(key, &token["approval_data"]).into();
    }
    cluster.scratch.write(file, content.to_string());
}

pub fn register(cluster: &Cluster, user: User, key: &str) {
    cluster.scratch.write("public.pem", keys::file(&format!("{key}.pub")));
    let generate = "quorum token-sign generate --service registration --token registration";
    assert_eq!(cluster.succeed(user, generate).text_at("/data/path"), "registration");
    let command = "user change-quorum token-sign register --public-key public.pem --signed-token registration";
    assert!(cluster.fail(Some(user), command).contains("not signed"));
    sign_tokens(cluster, "registration", key);
    cluster.succeed(user, command);
}

pub fn approve(cluster: &Cluster, file: &str, approvals: &[(&str, &str, &str)]) {
    let mut token = read(cluster, file);
    let signature = |(name, role, key): &(&str, &str, &str)| json!({ "username": name, "role": role, "signature": sign(key, &token["approval_data"]) });
    token["signatures"] = approvals.iter().map(signature).collect();
    cluster.scratch.write(file, token.to_string());
}

#[test]
fn user_management_needs_the_admin_quorum() {
    let cluster = Cluster::new();
    cluster.succeed(ADMIN, "user create --username admin2 --role admin --password admin_pwd");
    register(&cluster, ADMIN, "rsa");
    register(&cluster, ("admin", "admin2:admin_pwd"), "alice");
    cluster.succeed(ADMIN, "quorum token-sign set-quorum-value --service user --value 2");
    for user in [None, Some(OWNER), Some(ADMIN)] {
        let values = cluster.run(user, "quorum token-sign list-quorum-values").stdout();
        let expected = json!({ "user": 2, "quorum": 1, "cluster": 1 });
        assert_eq!(Response::new(values).json["data"], expected);
    }
    let create = "user create --username new --role crypto-user --password example_pwd";
    assert_eq!(cluster.fail(Some(ADMIN), create), "Quorum approval is required for this operation");
    cluster.succeed(ADMIN, "quorum token-sign generate --service user --token token");
    let tokens = cluster.succeed(ADMIN, "quorum token-sign list");
    assert_eq!(tokens.json["data"]["tokens"][0]["approvals-required"], 2);
    assert_eq!(tokens.json["data"]["tokens"][0]["cluster-coverage"], "full");
    let create = format!("{create} --approval token");
    approve(&cluster, "token", &[("admin", "admin", "rsa")]);
    assert!(cluster.fail(Some(ADMIN), &create).contains("approval is required"));
    approve(&cluster, "token", &[("admin", "admin", "rsa"), ("admin2", "admin", "alice")]);
    // The token files in AWS's guide omit `role` and `service`, so both fields must be optional.
    let mut token = read(&cluster, "token");
    assert_eq!(token.as_object_mut().unwrap().remove("service").unwrap(), "user-management");
    token["signatures"][1].as_object_mut().unwrap().remove("role");
    cluster.scratch.write("token", token.to_string());
    cluster.succeed(ADMIN, &create);
    // A token is single-use.
    let again = "user delete --username new --role crypto-user --approval token";
    assert!(cluster.fail(Some(ADMIN), again).contains("Invalid username-signature pair"));
}

/// The users who approve operations on the quorum-controlled key labeled `q`, as
/// `(name, role, key)`. `key` is the name of the user's key pair in `tests/support/keys`.
const USERS: [(&str, &str, &str); 2] =
    [("example_user", "crypto-user", "rsa"), ("alice", "crypto-user", "alice")];

/// Creates a cluster with a private key `q` that needs two approvals to use or manage.
fn cluster_with_quorum_key() -> Cluster {
    let cluster = Cluster::new();
    register(&cluster, OWNER, "rsa");
    register(&cluster, ALICE, "alice");
    let pair = cluster.succeed(
        OWNER,
        "key generate-asymmetric-pair ec --curve prime256v1 --public-label p --private-label q \
         --private-attributes sign=true --share-crypto-users alice \
         --manage-private-key-quorum-value 2 --use-private-key-quorum-value 2",
    );
    let values = &pair.json["data"]["private_key"]["key-info"]["key-quorum-values"];
    assert_eq!(*values, json!({ "manage-key-quorum-value": 2, "use-key-quorum-value": 2 }));
    cluster
}

/// Generates a token for the key `q`, in a separate process.
fn generate(cluster: &Cluster, service: &str) {
    let filter = "--token token --filter attr.label=q";
    cluster.succeed(OWNER, &format!("quorum token-sign generate --service {service} {filter}"));
}

#[test]
fn signing_with_a_quorum_key_needs_enough_valid_approvals() {
    let cluster = cluster_with_quorum_key();
    let sign = "crypto sign ecdsa --key-filter attr.label=q --hash-function sha256 --data AAAA";
    assert_eq!(cluster.fail(Some(OWNER), sign), "Quorum Failed");
    let sign = format!("{sign} --approval token");
    generate(&cluster, "key-usage");
    let tokens = cluster.succeed(OWNER, "quorum token-sign list");
    assert_eq!(tokens.json["data"]["tokens"][0]["minimum-token-count"], 2);
    assert_eq!(cluster.fail(Some(OWNER), &sign), "No token signatures provided");
    approve(&cluster, "token", &[("alice", "crypto-user", "rsa")]);
    assert!(cluster.fail(Some(OWNER), &sign).contains("InvalidQuorumSignature"));
    approve(&cluster, "token", &USERS[..1]);
    assert_eq!(
        cluster.fail(Some(OWNER), &sign),
        "Too few quorum approvals: currently 1 approvals, but 2 approvals required"
    );
    approve(&cluster, "token", &USERS);
    cluster.succeed(OWNER, &sign);
    assert_eq!(
        cluster.fail(Some(OWNER), &sign),
        "Invalid username-signature pair for quorum authorization"
    );
}

#[test]
fn wrapping_a_quorum_key_needs_a_key_management_token() {
    let cluster = cluster_with_quorum_key();
    cluster.aes_key("w", "wrap=true");
    let wrap = "key wrap aes-zero-pad --payload-filter attr.label=q --wrapping-filter attr.label=w";
    assert_eq!(cluster.fail(Some(OWNER), wrap), "Quorum Failed");
    let wrap = format!("{wrap} --payload-approval token");
    for (service, is_enough) in [("key-usage", false), ("key-management", true)] {
        generate(&cluster, service);
        approve(&cluster, "token", &USERS);
        assert_eq!(cluster.run(Some(OWNER), &wrap).status() == 0, is_enough, "{service}");
    }
    // `key_mgmt_util` requires approvals too.
    let export = format!("{LOGIN}\nexportPrivateKey -k 7 -w 4 -out key\n");
    let exported = cluster.scratch.run(&[], export).stdout();
    assert!(exported.contains("returned: 0xb9"), "{exported}");
}

#[test]
fn key_quorum_values_must_both_be_given_and_be_greater_than_one() {
    let cluster = Cluster::new();
    let create = "key generate-symmetric aes --label x --key-length-bytes 32 \
                  --share-crypto-users alice";
    for (manage, use_key) in [(1, 1), (2, 0), (0, 2)] {
        let values = format!("--manage-key-quorum-value {manage} --use-key-quorum-value {use_key}");
        assert_eq!(
            cluster.fail(Some(OWNER), &format!("{create} {values}")),
            "The manage key and use key quorum values must be set to a value greater than 1"
        );
    }
    for option in ["--manage-key-quorum-value 2", "--use-key-quorum-value 2"] {
        assert_eq!(cluster.run(Some(OWNER), &format!("{create} {option}")).status(), 2);
    }
}

#[test]
fn quorum_token_is_invalidated_when_its_session_logs_out_or_is_lost() {
    let cluster = cluster_with_quorum_key();
    cluster.succeed(ADMIN, "user create --username admin2 --role admin --password admin_pwd");
    register(&cluster, ADMIN, "trent");
    register(&cluster, ("admin", "admin2:admin_pwd"), "bob");
    cluster.succeed(ADMIN, "quorum token-sign set-quorum-value --service user --value 2");
    let admins = [("admin", "admin", "trent"), ("admin2", "admin", "bob")];
    let sign = "crypto sign ecdsa --key-filter attr.label=q --hash-function sha256 --data AAAA";
    let change = "user change-password --username bob --role crypto-user --password example_pwd";
    for (user, service, approvers, command) in
        [(OWNER, "key-usage --filter attr.label=q", USERS, sign), (ADMIN, "user", admins, change)]
    {
        let (name, password) = user.1.split_once(':').unwrap();
        let login = format!("login --username {name} --role {} --password {password}", user.0);
        let generate =
            |file| format!("quorum token-sign generate --token {file} --service {service}");
        for (fault, ending, survives) in [
            ("delete: pass", "", true),
            ("delete: pass", "logout", false),
            ("logout: down", "logout", true),
            ("logout: down", "logout\nlogout", false),
            ("logout: session lost", "logout", false),
            ("read: session lost", "cluster hsm-info", false),
        ] {
            cluster.succeed(user, &generate("other"));
            let script = format!("{login}\n{}\n{ending}\n", generate("token"));
            cluster.scratch.run(&["--fault", fault, "cloudhsm-cli", "interactive"], &script);
            // The token in `other` belongs to another session, so the logout must not affect it.
            // Skip this check if `token` survives, because using one admin token invalidates both.
            let other = (!survives).then_some(("other", true));
            for (file, is_valid) in [("token", survives)].into_iter().chain(other) {
                approve(&cluster, file, &approvers);
                let output =
                    cluster.run(Some(user), &format!("{command} --approval {file}")).stdout();
                let expected =
                    if is_valid { "\"error_code\": 0" } else { "Invalid username-signature" };
                assert!(
                    output.contains(expected),
                    "{service}, {fault}, {ending}, {file}: {output}"
                );
            }
        }
    }
}

const SECOND_ADMIN: User = ("admin", "admin2:admin_pwd");
const GENERATE_USER_TOKEN: &str = "quorum token-sign generate --service user --token token";

/// Creates a cluster with two admins, in which `OWNER` and `ADMIN` each have a token.
fn cluster_with_tokens() -> Cluster {
    let cluster = cluster_with_quorum_key();
    cluster.succeed(ADMIN, "user create --username admin2 --role admin --password admin_pwd");
    register(&cluster, ADMIN, "bob");
    register(&cluster, SECOND_ADMIN, "trent");
    cluster.succeed(ADMIN, "quorum token-sign set-quorum-value --service user --value 2");

    generate(&cluster, "key-usage");
    cluster.succeed(ADMIN, GENERATE_USER_TOKEN);
    cluster
}

fn listed_tokens(cluster: &Cluster, user: User) -> Vec<Value> {
    let response = cluster.succeed(user, "quorum token-sign list");
    response.json["data"]["tokens"].as_array().unwrap().clone()
}

fn requesters(cluster: &Cluster, user: User) -> Vec<Value> {
    listed_tokens(cluster, user).iter().map(|token| token["username"].clone()).collect()
}

#[test]
fn only_admins_list_the_tokens_of_all_users() {
    let cluster = cluster_with_tokens();
    assert_eq!(requesters(&cluster, SECOND_ADMIN), ["example_user", "admin"]);
    assert_eq!(listed_tokens(&cluster, OWNER), listed_tokens(&cluster, SECOND_ADMIN)[..1]);
    assert_eq!(requesters(&cluster, ("crypto-user", "bob:example_pwd")), [""; 0]);
}

#[test]
fn only_an_admin_with_scope_all_deletes_the_tokens_of_other_users() {
    let cluster = cluster_with_tokens();
    cluster.succeed(SECOND_ADMIN, GENERATE_USER_TOKEN);

    cluster.succeed(ALICE, "quorum token-sign delete --scope all");
    assert_eq!(requesters(&cluster, ADMIN), ["example_user", "admin", "admin2"]);

    cluster.succeed(ADMIN, "quorum token-sign delete --scope user");
    assert_eq!(requesters(&cluster, ADMIN), ["example_user", "admin2"]);

    cluster.succeed(ADMIN, "quorum token-sign delete --scope all");
    assert_eq!(requesters(&cluster, SECOND_ADMIN), [""; 0]);
    assert_eq!(requesters(&cluster, OWNER), [""; 0]);
}

#[test]
fn token_that_a_node_missed_is_inconsistent_although_another_admin_has_one_there() {
    let cluster = cluster_with_tokens();
    for node in 0..3 {
        let mut command = cluster.scratch.command(&["--fault", &format!("node {node} down")]);
        command.arg("cloudhsm-cli").args(GENERATE_USER_TOKEN.split(' '));
        let (role, pin) = SECOND_ADMIN;
        command.envs([("CLOUDHSM_ROLE", role), ("CLOUDHSM_PIN", pin)]);
        Finished(command.output().unwrap()).succeeded();

        assert_eq!(requesters(&cluster, ADMIN), ["example_user", "admin", "admin2"]);
        let tokens = listed_tokens(&cluster, ADMIN);
        assert_eq!(tokens[1]["cluster-coverage"], "full");
        assert_eq!(tokens[2]["cluster-coverage"], "inconsistent");
        cluster.succeed(SECOND_ADMIN, "quorum token-sign delete --scope user");
    }
}
