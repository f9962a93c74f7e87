//! The key availability check, and disabling it with `configure-cli`.

use super::Cluster;

#[test]
fn using_keys_requires_two_hsms_unless_the_availability_check_is_disabled() {
    let Cluster { scratch } = Cluster::new();
    scratch.run(&["install", "--root", "root"], "").succeeded();
    scratch.write("cluster.toml", "[[node]]\nid = 0\n");
    let run = |program: &str, line: &str| {
        let mut command = scratch.program(scratch.path("root/opt/cloudhsm/bin").join(program));
        command.args(line.split_whitespace());
        command.env("KMU_CLUSTER", scratch.path("cluster.toml"));
        command.env("CLOUDHSM_ROLE", "crypto-user");
        command.env("CLOUDHSM_PIN", "example_user:example_pwd");
        let output = command.output().unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
    };
    let new_key = "key generate-symmetric aes --label x --key-length-bytes 16";
    for line in [new_key, "key list"] {
        let (status, text) = run("cloudhsm-cli", line);
        assert!(status == 1 && text.contains("must be available on at least 2 HSMs"), "{text}");
    }
    let done = run("configure-cli", "--disable-key-availability-check");
    assert_eq!(done, (0, String::new()));
    assert_eq!(run("configure-cli", "-a 10.0.0.7 --log-level debug"), (0, String::new()));
    for line in [new_key, "key list", "key delete --filter attr.label=x"] {
        let (status, text) = run("cloudhsm-cli", line);
        assert_eq!(status, 0, "{text}");
    }
    assert!(scratch.read("root/opt/cloudhsm/etc/cloudhsm-cli.cfg").contains("10.0.0.7"));
    assert_eq!(run("configure-cli", "--enable-key-availability-check"), (0, String::new()));
    assert_eq!(run("cloudhsm-cli", "key list").0, 1);
    // The cluster file takes precedence over the installed configuration.
    scratch.write("cluster.toml", "key_availability_check = false\n[[node]]\nid = 0\n");
    assert_eq!(run("cloudhsm-cli", "key list").0, 0);
}

#[test]
fn failed_availability_check_explains_how_to_disable_it() {
    let cluster = Cluster::with_cluster_file("[[node]]\nid = 0\n");
    let refused = cluster.run(Some(super::OWNER), "key list");
    assert!(refused.stderr().contains("key_availability_check = false"), "{}", refused.stderr());
}
