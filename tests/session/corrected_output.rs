//! Tests `key_mgmt_util` output that earlier versions of kmu got wrong, such as the key limit in
//! `getPartitionInfo`. Recordings made with those versions must still replay.

use crate::support::Scratch;

#[test]
fn reported_key_limit_matches_the_cluster_settings() {
    for (setting, expected) in [
        ("", ":16666 "),
        ("hsm_type = 'hsm1.medium'", ": 3300 "),
        ("max_keys = 9223372036854775807", ":9223372036854775807 "),
    ] {
        let scratch = Scratch::new();
        scratch.write("cluster.toml", setting);
        let output =
            scratch.as_user(&["--cluster", "cluster.toml"], "getPartitionInfo\ngetHSMInfo");
        assert!(output.contains(&format!("MaxKeys                     {expected}")), "{output}");
    }
}

/// Earlier versions printed a different key limit and help text, and replay accepts those too.
#[test]
fn recordings_still_replay_after_corrections_to_the_output() {
    let scratch = Scratch::new();
    let record = ["--ephemeral", "--profile", "azure", "record", "new"];
    scratch.as_user(&record, "getPartitionInfo\nwrapKey -h\ngenECCKeyPair -h");
    let new = scratch.read("new");
    let old = new.replace(":16666", ": 3300").replace(": 8 or 12", ": 4, 8 or 12");
    let old: String = old.split_inclusive('\n').filter(|it| !it.contains("-wrap_with")).collect();
    assert_eq!(new.lines().filter(|line| !old.contains(line)).count(), 4);
    scratch.write("old", old);
    scratch.write("wrong", new.replace(":16666", ": 3301"));
    let status = |file| scratch.run(&["replay", file], "").status();
    assert_eq!(["new", "old", "wrong"].map(status), [0, 0, 1]);
}

#[test]
fn recording_that_shows_the_name_of_a_signed_file_still_passes_its_check() {
    for (name, masked) in [("missing.json", "********"), ("auth.json", "********"), ("42", "1")] {
        let scratch = Scratch::new();
        let script = format!("loginHSM CO admin admin_pwd -2fa auth.json\n{name}\n");
        scratch.run(&["--ephemeral", "record", "new", "cloudhsm_mgmt_util"], &script).succeeded();

        let new = scratch.read("new");
        let error = new.lines().find(|line| line.starts_with(&format!("{masked}: "))).unwrap();
        let old_error = error.replace(&format!("{masked}: "), &format!("{name}: "));
        scratch.write("old", new.replace(error, &old_error));
        scratch.write("wrong", new.replace(error, &format!("{name}: another reason")));

        let status = |file| {
            let check = ["--ephemeral", "record", "--check", file, "cloudhsm_mgmt_util"];
            scratch.run(&check, &script).status()
        };
        assert_eq!(["new", "old", "wrong"].map(status), [0, 0, 1], "{name}");
    }
}
