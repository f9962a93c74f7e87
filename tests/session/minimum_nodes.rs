//! Tests `create_object_minimum_nodes` with an installed `key_mgmt_util`.

use crate::support::{Finished, LOGIN, Scratch, handle};

/// Puts kmu where `kmu install` puts `key_mgmt_util`, with `minimum` as the setting's value.
fn configure(scratch: &Scratch, minimum: &str) {
    if !scratch.path("root").exists() {
        scratch.copy_program();
        let install = "mkdir -p root/bin root/etc && mv kmu root/bin/key_mgmt_util";
        assert!(scratch.shell(install).status.success());
    }
    let content = format!(r#"{{"client": {{"create_object_minimum_nodes": {minimum}}}}}"#);
    scratch.write("root/etc/cloudhsm_client.cfg", content);
}

/// Runs `lines`, and then `findKey`, on a new cluster of three HSMs with `up` of them running.
fn run(scratch: &Scratch, up: usize, lines: &str) -> Finished {
    scratch.write("faults", (up..3).map(|node| format!("node {node} down\n")).collect::<String>());
    let input = scratch.write("input", format!("{LOGIN}\n{lines}\nfindKey\nexit\n"));
    let mut tool = scratch.program(scratch.path("root/bin/key_mgmt_util"));
    tool.args(["--ephemeral", "--clock", "virtual"]).env("KMU_FAULTS", "faults");
    Finished(tool.stdin(std::fs::File::open(input).unwrap()).output().unwrap())
}

fn key_count(output: &str) -> u64 {
    handle(output, "Total number of keys present")
}

#[test]
fn key_is_kept_only_if_it_reaches_the_larger_of_the_setting_and_min_srv() {
    let scratch = Scratch::new();
    for minimum in 1..=4 {
        configure(&scratch, &minimum.to_string());
        for (up, min_srv) in [1, 2, 3].into_iter().flat_map(|up| [0, 1, 3].map(|it| (up, it))) {
            let line = format!("genECCKeyPair -i 2 -l pair -min_srv {min_srv} -timeout 1");
            let output = run(&scratch, up, &line).stdout();
            let expected = if up >= minimum.max(min_srv) { 2 } else { 0 };
            assert_eq!(key_count(&output), expected, "{minimum}, {up}, {min_srv}: {output}");
        }
    }
}

#[test]
fn setting_applies_to_every_kind_of_new_token_key_but_not_to_session_keys() {
    let scratch = Scratch::new();
    configure(&scratch, "2");
    scratch.write("secret", [7; 32]);
    let lines = "genSymKey -t 31 -s 32 -l session -sess
                 wrapKey -k 6 -w 4 -m 4 -noheader -out wrapped
                 genSymKey -t 31 -s 32 -l generated
                 imSymKey -f secret -t 31 -l imported -w 4
                 unWrapKey -f wrapped -w 4 -m 4 -noheader -l unwrapped -kc 4 -kt 31";
    assert_eq!(key_count(&run(&scratch, 2, lines).stdout()), 4);
    let finished = run(&scratch, 1, lines);
    assert_eq!(key_count(&finished.stdout()), 1);
    assert_eq!(finished.stdout().matches("returned: 0x30000087").count(), 3);
    let reason = "the key was not kept: it reached 1 HSM(s), but create_object_minimum_nodes is 2";
    assert_eq!(finished.stderr().matches(reason).count(), 3, "{}", finished.stderr());
}

#[test]
fn invalid_setting_stops_the_tool() {
    let scratch = Scratch::new();
    configure(&scratch, r#""two""#);
    let finished = run(&scratch, 3, "");
    assert_ne!(finished.status(), 0);
    let reason = "cloudhsm_client.cfg: create_object_minimum_nodes must be a number of HSMs";
    assert!(finished.stderr().contains(reason), "{}", finished.stderr());
}
