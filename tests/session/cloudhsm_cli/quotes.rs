//! Tests that `cloudhsm-cli` keeps quotes and backslashes in its arguments. The exception is an
//! attribute or filter such as `attr.label="x"`, where the quotes are removed.

use super::{ADMIN, Cluster, OWNER, Response};

/// Key labels that contain quotes or backslashes. They are passed to `cloudhsm-cli` without a
/// shell.
const VALUES: [&str; 5] = ["a=\"b\"", "'a=b'", "a='b c'", "\\", "attr.label=\"x\""];

#[test]
fn key_generation_keeps_quotes_and_backslashes_in_the_label() {
    let cluster = Cluster::new();
    for label in VALUES {
        let mut command = cluster.scratch.command(&["cloudhsm-cli", "key", "generate-symmetric"]);
        command.args(["aes", "--key-length-bytes", "16", "--label", label]);
        command.env("CLOUDHSM_ROLE", OWNER.0).env("CLOUDHSM_PIN", OWNER.1);
        let answer = Response::new(String::from_utf8(command.output().unwrap().stdout).unwrap());
        assert_eq!(answer.text_at("/data/key/attributes/label"), label);
    }
}

#[test]
fn attribute_values_may_be_quoted() {
    let cluster = Cluster::new();
    cluster.aes_key("x", "id=\"0x1f\"");
    for filter in ["attr.label=\"x\"", "attr.label='x'", "attr.label=x attr.id=\"0x1f\""] {
        let found = cluster.succeed(OWNER, &format!("key list --filter {filter}"));
        assert_eq!(found.json["data"]["total_key_count"], 1, "{filter}");
    }
}

#[test]
fn quotes_in_a_new_password_are_part_of_the_password() {
    let cluster = Cluster::new();
    let line = "user change-password --username alice --role crypto-user --password";
    cluster.succeed(ADMIN, &format!("{line} key=\"value\""));
    cluster.succeed(("crypto-user", "alice:key=\"value\""), "key list");
    cluster.fail(Some(("crypto-user", "alice:key=value")), "key list");
}

#[test]
fn interactive_mode_keeps_quotes_in_labels_but_strips_them_from_attribute_values() {
    let cluster = Cluster::new();
    let lines = "login --username example_user --role crypto-user --password example_pwd\n\
                 key generate-symmetric aes --label 'a=\"b\"' --key-length-bytes 16\n\
                 key generate-symmetric aes --label x --key-length-bytes 16 --attributes id=\"0x1f\"\n\
                 key list --filter attr.id=\"0x1f\"\n";
    let finished = cluster.scratch.run(&["cloudhsm-cli", "interactive"], lines);
    let text = finished.stdout();
    let answers: Vec<_> =
        text.split_inclusive("\n}\n").map(|text| Response::new(text.to_owned())).collect();
    assert_eq!(answers[1].text_at("/data/key/attributes/label"), "a=\"b\"");
    assert_eq!(answers[2].text_at("/data/key/attributes/id"), "0x1f");
    assert_eq!(answers[3].json["data"]["total_key_count"], 1);
}
