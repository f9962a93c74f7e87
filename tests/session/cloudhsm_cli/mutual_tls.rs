//! Tests mutual TLS: managing trust anchors, and connecting with and without a client certificate.

use super::{ADMIN, Cluster, OWNER, Response};
use crate::support::{Finished, keys};
use kmu_hsm::crypto::certificate::{Issuer, Statement, issue};
use kmu_hsm::crypto::pem;

const REGISTER: &str = "cluster mtls register-trust-anchor --path";
const ENFORCE: &str = "cluster mtls set-enforcement --level";
const NOT_MUTUAL: &str =
    "Failed to set the mtls enforcement. Current connection must be mtls to set this enforcement.";

/// Returns a PEM certificate for the test key `holder`, signed with the test key `issuer`.
pub fn certificate(holder: &str, issuer: &str) -> String {
    let [subject, name] = [holder, issuer].map(|key| format!("CN={key}"));
    let authority = (holder == issuer).then_some(1);
    let statement = Statement { subject: &subject, public_key: &keys::der(holder).1, authority };
    let issuer = Issuer { name: &name, private_key: &keys::der(issuer).0 };
    pem::write("CERTIFICATE", &issue(&statement, &issuer).unwrap()).unwrap()
}

#[test]
fn at_most_two_trust_anchors_can_be_registered() {
    let cluster = Cluster::new();
    let list = || Response::new(cluster.run(None, "cluster mtls list-trust-anchors").stdout());
    for (number, name) in [(1, "rsa"), (2, "alice")] {
        // Append a private key to the certificate file to check that only the certificate is
        // stored. A stored key would leak, because anyone can list trust anchors.
        let key = String::from_utf8(keys::file("rsa.pem")).unwrap();
        cluster.scratch.write("ca.crt", certificate(name, name) + &key);
        let registered = cluster.succeed(ADMIN, &format!("{REGISTER} ca.crt"));
        assert_eq!(
            registered.json["data"]["trust_anchor"],
            list().json["data"]["trust_anchors"][number - 1]
        );
        assert_eq!(
            registered.text_at("/data/trust_anchor/certificate-reference"),
            format!("0x0{number}")
        );
        assert_eq!(registered.text_at("/data/trust_anchor/certificate"), certificate(name, name));
        assert_eq!(registered.text_at("/data/trust_anchor/cluster-coverage"), "full");
    }
    let again = cluster.fail(Some(ADMIN), &format!("{REGISTER} ca.crt"));
    assert_eq!(again, "Invalid Certificate: Trust anchor already exists.");
    cluster.scratch.write("ca.crt", certificate("bob", "bob"));
    let third = cluster.fail(Some(ADMIN), &format!("{REGISTER} ca.crt"));
    assert_eq!(third, "Maximum number of certificates registered.");
    let remove = "cluster mtls deregister-trust-anchor --certificate-reference 0x01";
    assert!(cluster.fail(Some(OWNER), remove).contains("role"));
    let removed = cluster.succeed(ADMIN, remove).text_at("/data/message");
    assert_eq!(removed, "Trust anchor with reference 0x01 deregistered successfully");
    assert!(cluster.fail(Some(ADMIN), remove).contains("no trust anchor with reference 0x01"));
    assert_eq!(list().text_at("/data/trust_anchors/0/certificate-reference"), "0x02");
}

#[test]
fn invalid_trust_anchor_certificates_are_rejected() {
    let cluster = Cluster::new();
    let [own, other] = [certificate("rsa", "rsa"), certificate("alice", "alice")];
    for (content, reason) in [
        (own.repeat(7), "Oversized Certificate: Certificate is too long"),
        (String::new(), "no valid certificate"),
        (own.replace("MII", "MIJ"), "no valid certificate"),
        (String::from_utf8(keys::file("rsa.pub")).unwrap(), "no valid certificate"),
        (certificate("rsa1024", "rsa1024"), "2048"),
        (own + &other, "signed by the next one"),
    ] {
        cluster.scratch.write("ca.crt", content);
        let refused = cluster.fail(Some(ADMIN), &format!("{REGISTER} ca.crt"));
        assert!(refused.contains(reason), "{reason}: {refused}");
    }
    let anchors = Response::new(cluster.run(None, "cluster mtls list-trust-anchors").stdout());
    assert_eq!(anchors.json["data"]["trust_anchors"], serde_json::json!([]));
}

#[test]
fn registering_a_trust_anchor_again_adds_it_to_an_hsm_that_was_down() {
    let cluster = Cluster::new();
    cluster.scratch.write("ca.crt", certificate("rsa", "rsa"));
    let mut command = cluster.scratch.command(&["--fault", "node 1 down", "cloudhsm-cli"]);
    command.envs([("CLOUDHSM_ROLE", ADMIN.0), ("CLOUDHSM_PIN", ADMIN.1)]);
    let line = format!("{REGISTER} ca.crt");
    let missed = Finished(command.args(line.split(' ')).output().unwrap());
    let coverage = |answer: &Response, place| answer.text_at(&format!("{place}/cluster-coverage"));
    assert_eq!(coverage(&Response::new(missed.stdout()), "/data/trust_anchor"), "inconsistent");
    assert!(missed.stderr().contains("node 1 missed this change"), "{}", missed.stderr());
    let repaired = cluster.fail(Some(ADMIN), &line);
    assert!(repaired.ends_with("Trust anchor is already installed in Hsm."), "{repaired}");
    let list = cluster.succeed(ADMIN, "cluster mtls list-trust-anchors");
    assert_eq!(coverage(&list, "/data/trust_anchors/0"), "full");
}

#[test]
fn once_mutual_tls_is_enforced_clients_need_a_certificate() {
    let cluster = Cluster::installed();
    let scratch = &cluster.scratch;
    let [level, enforce] =
        [String::from("cluster mtls get-enforcement"), format!("{ENFORCE} cluster")];
    assert_eq!(cluster.succeed(OWNER, &level).text_at("/data/mtls-enforcement-level"), "none");
    scratch.write("ca.crt", certificate("rsa", "rsa"));
    cluster.succeed(ADMIN, &format!("{REGISTER} ca.crt"));
    // A certificate from an untrusted CA counts as no certificate.
    scratch.write("client.key", keys::file("alice.pem"));
    cluster.configure("--client-cert-hsm-tls-file client.crt --client-key-hsm-tls-file client.key");
    for issuer in ["bob", "rsa"] {
        scratch.write("client.crt", certificate("alice", issuer));
        match issuer {
            "bob" => assert_eq!(cluster.fail(Some(ADMIN), &enforce), NOT_MUTUAL),
            _ => drop(cluster.succeed(ADMIN, &enforce)),
        }
    }
    // The SDK 3 tools have no mTLS client certificate.
    for (tool, words) in [
        ("key_mgmt_util", &[][..]),
        ("key_mgmt_util", &["singlecmd", "listUsers"]),
        ("cloudhsm_mgmt_util", &[]),
    ] {
        let refused = Finished(cluster.program(tool).args(words).output().unwrap());
        assert_eq!((refused.status(), refused.stdout().as_str()), (255, ""), "{tool}");
        assert!(refused.stderr().contains(&format!("{ENFORCE} none")), "{}", refused.stderr());
    }
    let other = cluster.fail(Some(OWNER), &format!("{ENFORCE} none"));
    assert_eq!(other, "An Admin must be logged in to set policy on an HSM");
    assert_eq!(cluster.succeed(OWNER, &level).text_at("/data/mtls-enforcement-level"), "cluster");
    let last = "cluster mtls deregister-trust-anchor --certificate-reference 1";
    assert!(cluster.fail(Some(ADMIN), last).contains("Then no client could connect"));
    scratch.write("client.crt", certificate("alice", "bob"));
    assert_eq!(cluster.fail(Some(OWNER), "key list"), "HSM is disconnected");
    for line in ["key list", "interactive"] {
        let cause = cluster.run(Some(OWNER), line).stderr();
        assert!(
            cause.contains("any of their trust anchors") && cause.contains("configure-cli"),
            "{cause}"
        );
    }
    scratch.write("client.key", keys::file("bob.pem"));
    assert!(cluster.fail(Some(OWNER), "key list").contains("the client's certificate"));
    std::fs::remove_file(scratch.path("client.crt")).unwrap();
    let missing = cluster.fail(Some(OWNER), "key list");
    let begin =
        "Could not read configuration-referenced file client_cert_hsm_tls_path at location /";
    assert!(missing.starts_with(begin), "{missing}");
    assert!(missing.ends_with("/client.crt: No such file or directory"), "{missing}");
}

#[test]
#[ignore = "needs opensc"]
fn enforced_mtls_also_applies_to_the_pkcs11_library() {
    let cluster = Cluster::installed();
    let scratch = &cluster.scratch;
    scratch.write("ca.crt", certificate("rsa", "rsa"));
    scratch.write("client.crt", certificate("alice", "rsa"));
    scratch.write("client.key", keys::file("alice.pem"));
    let files = "--client-cert-hsm-tls-file client.crt --client-key-hsm-tls-file client.key";
    cluster.configure(files);
    cluster.succeed(ADMIN, &format!("{REGISTER} ca.crt"));
    cluster.succeed(ADMIN, &format!("{ENFORCE} cluster"));

    let library = kmu_test_support::library_path();
    for (options, is_admitted) in [("-a 10.0.0.1", false), (files, true)] {
        let configured = cluster.program("configure-pkcs11").args(options.split(' ')).output();
        assert!(configured.unwrap().status.success());
        let mut tool = scratch.program("pkcs11-tool");
        tool.args(["--list-slots", "--module"]).arg(&library);
        tool.env("KMU_PKCS11_LOG", scratch.path("log"));
        let configuration = scratch.path("opt/cloudhsm/etc/cloudhsm-pkcs11.cfg");
        tool.env("CLOUDHSM_CONFIG_FILENAME", configuration);
        assert_eq!(tool.output().unwrap().status.success(), is_admitted, "{options}");
        let log = std::fs::read_to_string(scratch.path("log")).unwrap();
        assert!(log.contains("--client-cert-hsm-tls-file"), "{log}");
    }
}

#[test]
fn older_hsm_type_does_not_support_mutual_tls() {
    let cluster = Cluster::with_cluster_file("hsm_type = 'hsm1.medium'");
    for line in [
        "cluster mtls get-enforcement",
        "quorum token-sign set-quorum-value --service cluster --value 2",
    ] {
        assert!(cluster.fail(Some(ADMIN), line).contains("hsm1.medium"), "{line}");
    }
    let values = cluster.succeed(ADMIN, "quorum token-sign list-quorum-values");
    assert_eq!(values.json["data"], serde_json::json!({ "user": 1, "quorum": 1 }));
    // The cluster keeps its HSM type until a cluster file specifies another one.
    std::fs::remove_file(cluster.scratch.path("cluster.toml")).unwrap();
    cluster.fail(Some(ADMIN), "cluster mtls get-enforcement");
    cluster.scratch.write("cluster.toml", "hsm_type = 'hsm2m.medium'");
    cluster.succeed(ADMIN, "cluster mtls get-enforcement");
}

#[test]
fn a_client_certificate_and_its_key_may_have_a_byte_order_mark() {
    let cluster = Cluster::installed();
    let key = ["\u{feff}", str::from_utf8(&keys::file("alice.pem")).unwrap()].concat();
    let utf16: Vec<u8> = key.encode_utf16().flat_map(u16::to_le_bytes).collect();
    cluster.scratch.write("client.key", utf16);
    cluster.scratch.write("client.crt", ["\u{feff}", &certificate("alice", "rsa")].concat());
    cluster.configure("--client-cert-hsm-tls-file client.crt --client-key-hsm-tls-file client.key");
    cluster.succeed(OWNER, "key list");
}

#[test]
fn missing_ca_certificate_is_reported_by_name() {
    let cluster = Cluster::installed();
    cluster.configure("--hsm-ca-cert company.crt");
    let errors = cluster.run(Some(OWNER), "key list").stderr();
    assert!(errors.contains("hsm_ca_file") && errors.contains("company.crt"), "{errors}");
    cluster.scratch.write("company.crt", certificate("rsa", "rsa"));
    cluster.succeed(OWNER, "key list");
}
