//! An end-to-end test of setting up a new cluster with `cloudhsm-cli`: activation, mutual TLS,
//! quorum approval, users and keys. Each command runs in a separate process.

use super::mutual_tls::certificate;
use super::quorum::{approve, register};
use super::{Cluster, Response, User};
use crate::support::{Finished, keys};

const ADMIN: User = ("admin", "admin:officer_pwd");
const SECOND: User = ("admin", "second:officer_pwd");
const SIGNER: User = ("crypto-user", "signer:signer_pwd");

/// Walks through activation, mutual TLS, quorum approval and a first signature.
#[test]
fn new_cluster_can_be_set_up_securely_and_used_for_signing() {
    let cluster = Cluster::installed();
    let scratch = &cluster.scratch;

    // Activate the cluster, and require a certificate from every client.
    scratch.run(&["cluster", "init", "--factory"], "").succeeded();
    let activated = cluster.run(None, "cluster activate --password officer_pwd").stdout();
    assert_eq!(Response::new(activated).text_at("/data"), "Cluster activation successful");
    scratch.write("ca.crt", certificate("trent", "trent"));
    cluster.succeed(ADMIN, "cluster mtls register-trust-anchor --path ca.crt");
    scratch.write("client.crt", certificate("bob", "trent"));
    scratch.write("client.key", keys::file("bob.pem"));
    cluster.configure("--client-cert-hsm-tls-file client.crt --client-key-hsm-tls-file client.key");
    cluster.succeed(ADMIN, "cluster mtls set-enforcement --level cluster");
    let stranger = scratch.run(&["cloudhsm-cli", "user", "list"], "").stdout();
    assert_eq!(Response::new(stranger).text_at("/data"), "HSM is disconnected");

    // Add a second admin, and require two approvals to manage users and the cluster.
    cluster.succeed(ADMIN, "user create --username second --role admin --password officer_pwd");
    register(&cluster, ADMIN, "rsa");
    register(&cluster, SECOND, "alice");
    for service in ["user", "cluster"] {
        let set = format!("quorum token-sign set-quorum-value --service {service} --value 2");
        cluster.succeed(ADMIN, &set);
    }

    // Create a user with two approvals while one HSM is down, so that this HSM lacks the user.
    let create = "user create --username signer --role crypto-user --password signer_pwd";
    assert!(cluster.fail(Some(ADMIN), create).contains("approval is required"));
    let with_approval = |service: &str, line: &str, fault: &str| {
        let token = format!("quorum token-sign generate --service {service} --token token");
        cluster.succeed(ADMIN, &token);
        let officers = [("admin", "admin", "rsa"), ("second", "admin", "alice")];
        approve(&cluster, "token", &officers);
        let mut command = cluster.program("cloudhsm-cli");
        command.envs([("CLOUDHSM_ROLE", ADMIN.0), ("CLOUDHSM_PIN", ADMIN.1)]);
        command.env("KMU_FAULTS", scratch.write("faults", fault));
        command.args(line.split(' ')).args(["--approval", "token"]);
        let finished = Finished(command.output().unwrap());
        assert_eq!(finished.status(), 0, "{line}: {}", finished.stdout());
    };
    with_approval("user", create, "node 1 down");
    let coverage = || {
        let users = Response::new(cluster.run(None, "user list").stdout());
        let users = users.json["data"]["users"].as_array().unwrap().clone();
        let signer = users.into_iter().find(|user| user["username"] == "signer").unwrap();
        signer["cluster-coverage"].as_str().unwrap().to_owned()
    };
    assert_eq!(coverage(), "inconsistent");

    // With the HSM back up, rerunning the command creates the user there too.
    with_approval("user", create, "");
    assert_eq!(coverage(), "full");

    // Sign and verify as the new user. Then add a second trust anchor, which needs approval now
    // that the cluster has a quorum.
    let pair = "key generate-asymmetric-pair ec --curve prime256v1 --public-label p \
                --private-label q --private-attributes sign=true --public-attributes verify=true";
    cluster.succeed(SIGNER, pair);
    let data = "--hash-function sha256 --data aGVsbG8=";
    let sign = format!("crypto sign ecdsa --key-filter attr.label=q {data}");
    let signature = cluster.succeed(SIGNER, &sign).text_at("/data/signature");
    let verify = format!("crypto verify ecdsa --key-filter attr.label=p {data} --signature");
    cluster.succeed(SIGNER, &format!("{verify} {signature}"));
    scratch.write("new.crt", certificate("rsa", "rsa"));
    let second = "cluster mtls register-trust-anchor --path new.crt";
    assert!(cluster.fail(Some(ADMIN), second).contains("approval is required"));
    with_approval("cluster", second, "");
    let anchors = cluster.succeed(ADMIN, "cluster mtls list-trust-anchors");
    assert_eq!(anchors.json["data"]["trust_anchors"].as_array().unwrap().len(), 2);
}
