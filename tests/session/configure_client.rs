//! Tests Client SDK 5's `configure-*` and `*_info` tools, including adding clusters to the client's
//! configuration with `configure-cli`.

use std::process::Output;

use serde_json::{Value, json};

use crate::support::Scratch;

/// A scratch directory in which `kmu install` has been run.
struct Machine(Scratch);

impl Machine {
    fn new() -> Self {
        let scratch = Scratch::new();
        scratch.run(&["install", "--root", "."], "").succeeded();
        Self(scratch)
    }

    fn output(&self, line: &str) -> Output {
        let (program, words) = line.split_once(' ').unwrap();
        let mut command = self.0.program(self.0.path("opt/cloudhsm/bin").join(program));
        command.args(words.split(' '));
        command.env("CLOUDHSM_ROLE", "crypto-user").env("CLOUDHSM_PIN", "alice:example_pwd");
        command.output().unwrap()
    }

    /// Runs an installed program, asserts that it succeeds, and returns its stdout.
    fn run(&self, line: &str) -> String {
        let output = self.output(line);
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs an installed program, asserts that it fails, and returns its exit status and stderr.
    fn run_expecting_failure(&self, line: &str) -> (Option<i32>, String) {
        let output = self.output(line);
        assert!(!output.status.success(), "{line}");
        (output.status.code(), String::from_utf8(output.stderr).unwrap())
    }

    fn file(&self, client: &str) -> Value {
        serde_json::from_str(&self.0.read(&format!("opt/cloudhsm/etc/{client}.cfg"))).unwrap()
    }

    /// Returns the `total_key_count` that `key list` reports for `cluster`.
    fn keys(&self, cluster: &str) -> Value {
        let answer = self.run(&format!("cloudhsm-cli key list --cluster-id {cluster}"));
        serde_json::from_str::<Value>(&answer).unwrap()["data"]["total_key_count"].clone()
    }
}

#[test]
fn each_option_is_written_to_its_config_field() {
    let machine = Machine::new();
    let cluster = "/clusters/0/cluster";
    // Relative paths are made absolute, because clients run in other working directories.
    let here = machine.0.path("");
    for (options, place, value) in [
        ("-a 10.0.0.7 10.0.0.8", "/servers/1/hostname", json!("10.0.0.8")),
        ("--hsm-ca-cert ca.crt", "/hsm_ca_file", json!(here.join("ca.crt"))),
        ("--server-client-cert-file /c.crt", "/client_cert_path", json!("/c.crt")),
        ("--server-client-key-file /c.key", "/client_key_path", json!("/c.key")),
        (
            "--disable-key-availability-check",
            "/options/disable_key_availability_check",
            json!(true),
        ),
        (
            "--enable-ecdsa-with-weak-hash-function",
            "/options/enable_ecdsa_with_weak_hash",
            json!(true),
        ),
        ("--default-retry-mode off", "/options/default_retry_mode", json!("off")),
        (
            "--enable-key-availability-check",
            "/options/disable_key_availability_check",
            json!(false),
        ),
        ("--cluster-id cluster-1 --region eu-west-1", "/cluster_id", json!("cluster-1")),
    ] {
        for (tool, client) in
            [("configure-cli", "cloudhsm-cli"), ("configure-pkcs11", "cloudhsm-pkcs11")]
        {
            assert_eq!(machine.run(&format!("{tool} {options}")), "");
            let found = machine.file(client).pointer(&format!("{cluster}{place}")).cloned();
            assert_eq!(found, Some(value.clone()), "{tool} {options}");
        }
    }
    // Other settings are preserved.
    assert_eq!(
        machine.file("cloudhsm-cli").pointer("/clusters/0/cluster/region"),
        Some(&json!("eu-west-1"))
    );
    machine.run(
        "configure-pkcs11 --enable-certificate-storage --enable-ecdh-without-kdf --log-type term",
    );
    let file = machine.file("cloudhsm-pkcs11");
    let expected = json!({
        "default_retry_mode": "off", "disable_key_availability_check": false,
        "ecdh_without_kdf": true, "enable_certificate_storage": true,
        "enable_ecdsa_with_weak_hash": true,
    });
    assert_eq!(file.pointer(&format!("{cluster}/options")), Some(&expected));
    assert_eq!(file["logging"]["log_type"], "term");
    machine.run("configure-jce --enable-ecdh-without-kdf --log-rotation weekly");
    let file = machine.file("cloudhsm-jce");
    assert_eq!(file.pointer(&format!("{cluster}/options/ecdh_without_kdf")), Some(&json!(true)));
    assert_eq!(file["logging"]["log_interval"], "weekly");
}

#[test]
fn only_openssl_clients_log_to_the_terminal_by_default() {
    let machine = Machine::new();
    for (client, log_type) in [
        ("cli", "file"),
        ("pkcs11", "file"),
        ("jce", "file"),
        ("dyn", "term"),
        ("openssl-provider", "term"),
    ] {
        let file = machine.file(&format!("cloudhsm-{client}"));
        assert_eq!(file["logging"]["log_type"], log_type, "{client}");
    }
}

#[test]
fn diagnostic_tools_collect_the_config_and_the_log_in_an_archive() {
    let machine = Machine::new();
    let log = machine.0.write("client.log", "C_Login: CKR_PIN_INCORRECT");
    machine.run(&format!("configure-pkcs11 --log-file {}", log.display()));
    let collect =
        "TMPDIR=. opt/cloudhsm/bin/pkcs11_info && tar -xzf pkcs11-data.tar.gz && ls pkcs11-data";
    let output = machine.0.shell(collect);
    let listed = String::from_utf8(output.stdout).unwrap();
    let expected = "./pkcs11-data.tar.gz\nclient.log\ncloudhsm-pkcs11.cfg\nversions\n";
    assert_eq!(listed, expected, "{}", String::from_utf8_lossy(&output.stderr));
    assert!(machine.0.read("pkcs11-data/client.log").contains("CKR_PIN_INCORRECT"));
    assert!(machine.0.read("pkcs11-data/versions").starts_with("kmu "));
    let output = machine.0.shell("TMPDIR=. opt/cloudhsm/bin/jce-info && tar -tzf jce-data.tar.gz");
    assert!(String::from_utf8(output.stdout).unwrap().contains("jce-data/cloudhsm-jce.cfg"));
}

#[test]
fn invalid_arguments_leave_the_config_unchanged() {
    let machine = Machine::new();
    let before = machine.file("cloudhsm-cli");
    for (line, status, reason) in [
        ("-a 10.0.0.7 -a 10.0.0.8", 2, "'-a <HSM ENI IP>...' cannot be used multiple times"),
        ("-a 10.0.0.7 --cluster-id cluster-1", 2, "cannot be used with"),
        ("--enable-certificate-storage", 2, "unexpected argument"),
        ("--log-level loud", 2, "invalid value"),
        ("add-cluster --region eu-west-1", 2, "--cluster-id"),
        ("add-cluster --cluster-id ../x", 2, "can't be the name of a cluster"),
        ("remove-cluster --cluster-id cluster-1", 1, "no cluster with this ID"),
    ] {
        let (found, told) = machine.run_expecting_failure(&format!("configure-cli {line}"));
        assert!(found == Some(status) && told.contains(reason), "{line}: {told}");
    }
    assert_eq!(machine.file("cloudhsm-cli"), before);
}

#[test]
fn added_clusters_have_separate_keys() {
    let machine = Machine::new();
    // The first cluster added replaces the placeholder in the installed config.
    machine.run("configure-cli add-cluster --cluster-id cluster-1");
    machine.run("cloudhsm-cli key generate-symmetric aes --label x --key-length-bytes 16");
    let state = ".local/share/kmu";
    machine
        .0
        .run(&["cluster", "copy", state, &format!("{state}/clusters/cluster-2")], "")
        .succeeded();
    for id in ["cluster-2", "cluster-3"] {
        machine.run(&format!("configure-cli add-cluster --cluster-id {id}"));
    }
    let keys = || ["cluster-1", "cluster-2", "cluster-3"].map(|id| machine.keys(id));
    assert_eq!(keys(), [1, 1, 0]);
    machine.run("cloudhsm-cli key delete --filter attr.label=x --cluster-id cluster-1");
    assert_eq!(keys(), [0, 1, 0]);
    let prompt = "opt/cloudhsm/bin/cloudhsm-cli interactive --cluster-id cluster-2";
    let lines = "user list --cluster-id cluster-1\nuser list --cluster-id cluster-2";
    let output = machine.0.shell(&format!("printf '{lines}\n' | {prompt}"));
    let printed = String::from_utf8(output.stdout).unwrap();
    assert_eq!((printed.matches("error_code").count(), printed.matches("alice").count()), (2, 2));
    for (line, reason) in [
        ("cloudhsm-cli key list", "Please specify `cluster-id`"),
        ("cloudhsm-cli key list --cluster-id cluster-4", "there is no cluster cluster-4"),
        ("configure-cli -a 10.0.0.7", "several clusters are configured"),
        ("configure-cli add-cluster --cluster-id cluster-2", "already configured"),
    ] {
        let (status, told) = machine.run_expecting_failure(line);
        assert!(status == Some(1) && told.contains(reason), "{line}: {told}");
    }
    for id in ["cluster-1", "cluster-3"] {
        machine.run(&format!("configure-cli remove-cluster --cluster-id {id}"));
    }
    assert_eq!(machine.keys("cluster-2"), 1);
}
