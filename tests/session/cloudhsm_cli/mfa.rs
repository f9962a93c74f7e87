//! Multi-factor authentication with signed login tokens.

use std::io::Write;
use std::process::Stdio;
use std::time::Duration;

use super::quorum::sign_tokens;
use super::{ADMIN, ALICE, Cluster};
use crate::support::{Finished, keys};

/// Runs an MFA command in `cloudhsm-cli interactive`, and signs its token file as a user would.
///
/// Sends `lines`, which must make the command write a file named `token`. Once that exists, signs
/// it with the test key `key`, and sends `answers` as the remaining input.
fn type_and_sign(cluster: &Cluster, lines: &str, key: &str, answers: &str) -> Finished {
    let token = cluster.scratch.path("token");
    let _ = std::fs::remove_file(&token);
    let mut child = cluster.scratch.spawn(&["cloudhsm-cli", "interactive"], Stdio::piped());
    let mut input = child.stdin.take().unwrap();
    writeln!(input, "{lines}").unwrap();
    for _ in 0..1000 {
        if token.exists() {
            break;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    sign_tokens(cluster, "token", key);
    writeln!(input, "{answers}quit").unwrap();
    drop(input);
    Finished(child.wait_with_output().unwrap())
}

const LOGIN: &str = "login --username alice --role crypto-user --password example_pwd";

fn log_in(cluster: &Cluster, key: &str, answer: &str) -> String {
    let line = format!("{LOGIN} mfa-token-sign --token token");
    type_and_sign(cluster, &line, key, &format!("{answer}\nkey list\n")).stdout()
}

#[test]
fn mfa_login_requires_freshly_signed_tokens() {
    let cluster = Cluster::new();
    cluster.scratch.write("public.pem", keys::file("rsa.pub"));
    let account = "--username alice --role crypto-user";
    let register = format!(
        "{LOGIN}\nuser change-mfa token-sign {account} --change-password example_pwd --token token"
    );
    let refused = type_and_sign(&cluster, &register, "bob", "\npublic.pem\n").stdout();
    assert!(refused.contains("not signed with the private key"), "{refused}");
    cluster.succeed(ALICE, "key list");
    let changed = type_and_sign(&cluster, &register, "rsa", "\npublic.pem\n").stdout();
    assert_eq!(changed.matches("\"error_code\": 0").count(), 2, "{changed}");
    assert!(cluster.fail(Some(ALICE), "key list").contains("second factor"));

    assert!(log_in(&cluster, "rsa", "").contains("total_key_count"));
    // An earlier login's signatures are rejected, and so are signatures made with another key.
    std::fs::copy(cluster.scratch.path("token"), cluster.scratch.path("old")).unwrap();
    for (key, answer, reason) in [("rsa", "old", "must be signed"), ("bob", "", "second factor")] {
        let refused = log_in(&cluster, key, answer);
        assert!(refused.contains(reason) && !refused.contains("total_key_count"), "{refused}");
    }

    let change = format!("user change-password {account} --password example_pwd");
    cluster.succeed(ADMIN, &change);
    assert!(cluster.fail(Some(ALICE), "key list").contains("second factor"));
    assert!(cluster.fail(Some(ADMIN), &format!("{change} --deregister-quorum")).contains("both"));
    cluster.succeed(ADMIN, &format!("{change} --deregister-mfa true --deregister-quorum"));
    cluster.succeed(ALICE, "key list");
}

#[test]
fn setting_up_mfa_does_not_replace_a_quorum_key_unless_asked_to() {
    let cluster = Cluster::new();
    cluster.scratch.write("public.pem", keys::file("rsa.pub"));
    cluster.run(None, "user list");
    cluster
        .scratch
        .run(&["cluster", "register-key", "alice", "public.pem"], "example_pwd\n")
        .succeeded();
    let change = "user change-mfa token-sign --username alice --role crypto-user \
                  --change-password example_pwd --token token";
    assert!(cluster.fail(Some(ALICE), change).contains("--change-quorum"));
    assert!(!cluster.scratch.path("token").exists());
}
