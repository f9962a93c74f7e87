//! `kmu sweep --varying`, for programs that generate their labels, IDs or file names.

use serde_json::json;

use crate::sweep::{reproduce, sweep};
use crate::{CREDENTIALS, on_script, pkcs11, scratch_with};

const CREATE: &str = "genSymKey -t 31 -s 16";

/// Writes a file whose name differs in more than its digits.
const EXPORT: &str = "exportPubKey -k 6 -out $(echo $$ | tr 0-9 a-j)";

#[test]
fn refusal_ends_with_a_command_that_sweeps_the_program() {
    let set = format!("{CREDENTIALS}; cloudhsm-cli key set-attribute --filter key-reference=0x8");
    for (body, names) in [
        (format!("must {CREATE} -l key-$$"), "labels"),
        (format!("must {CREATE} -l key -id $$"), "ids"),
        (format!("must {EXPORT}"), "files"),
        (format!("must {CREATE} -l key-$$ -id $$; must {EXPORT}"), "labels,ids,files"),
        (format!("{set} --name label --value old-$$"), "labels"),
        (format!("{set} --name id --value $(printf 0x%08x $$)"), "ids"),
        (format!("{}; p11 certificate web-$$ $$", pkcs11::function()), "labels"),
    ] {
        let scratch = scratch_with(&body);
        let refused = on_script(&scratch, "sweep", &["--jobs", "2"]);
        let command = format!("kmu sweep --setup keys.txt --varying {names} --jobs 2 -- ./script");
        assert_eq!(refused.status(), 2, "{body}");
        assert!(refused.stderr().ends_with(&format!("\n  {command}\n")), "{}", refused.stderr());
        reproduce(&scratch, &json!({ "reproduce": command })).succeeded();
    }
}

#[test]
fn other_differences_get_no_such_command() {
    let scratch = scratch_with(&format!("mkdir ~/ran || nex=-nex; must {CREATE} -l key-$$ $nex"));
    let errors = on_script(&scratch, "sweep", &[]).stderr();
    assert!(
        errors.ends_with("with --check COMMAND.\n") && !errors.contains("--varying"),
        "{errors}"
    );
}

#[test]
fn everything_else_is_still_compared_and_findings_can_be_reproduced() {
    for (body, detail) in [
        (format!("hsm {CREATE} -l key-$$"), "missing: a secret key with a new label"),
        (format!("hsm {EXPORT}"), "missing: a file"),
        (String::from("hsm deleteKey -k 8"), "extra: the secret key \"backup\""),
        (
            format!("once; must deleteKey -k 8; must {CREATE} -l backup -id $$"),
            "lost: the secret key \"backup\"",
        ),
    ] {
        let scratch = scratch_with(&body);
        let (status, findings) = sweep(&scratch, &["--varying", "labels,ids,files"]);
        assert_eq!((status, &findings[0]["details"]), (1, &json!([detail])), "{body}");
        assert!(reproduce(&scratch, &findings[0]).stdout().contains(detail), "{body}");
    }
}

#[test]
fn second_run_gets_faults_unless_labels_vary() {
    let scratch = scratch_with(&format!("must findKey; once; must {CREATE} -l key -id $$"));
    for (names, status) in [("ids", 0), ("ids,labels", 2)] {
        let options = ["--varying", names, "--only", "second run, request 2: stop before"];
        assert_eq!(on_script(&scratch, "sweep", &options).status(), status, "{names}");
    }
}

#[test]
fn command_is_listed_once_whatever_names_it_had() {
    let scratch = scratch_with(&format!("hsm {CREATE} -l key-$$"));
    let printed = on_script(&scratch, "sweep", &["--varying", "labels"]).stdout();
    assert_eq!(printed.matches("command: genSymKey").count(), 1, "{printed}");
}

#[test]
fn refusal_adds_only_the_kinds_that_vary_to_those_that_were_given() {
    for (body, given, suggested) in [
        (format!("must {CREATE} -l key-$$ -id $$"), &[][..], "labels,ids"),
        (format!("must {CREATE} -l key-$$; must {EXPORT}"), &[], "labels,files"),
        (format!("must {CREATE} -l key -id $$; must {EXPORT}"), &[], "ids,files"),
        (format!("must {CREATE} -l key-$$"), &["--varying", "files"], "labels,files"),
    ] {
        let errors = on_script(&scratch_with(&body), "sweep", given).stderr();
        assert!(errors.ends_with(&format!(" --varying {suggested} -- ./script\n")), "{errors}");
    }
}

#[test]
fn rotation_must_pass_its_label_or_id_on_to_a_key_of_the_same_class() {
    for (name, value, detail) in [
        ("label", "app", "missing: the secret key \"app\""),
        ("id", "0x6964", "missing: the secret key with the ID id"),
    ] {
        let set = format!("cloudhsm-cli key set-attribute --name {name} --filter key-reference");
        let rotation = format!(
            "set -e; {CREDENTIALS}; once; must {CREATE} -l new
            {set}=0x6 --value $(printf 0x%08x $$)
            {set}=0x9 --value {value}"
        );
        for (ending, expected) in [("", json!([])), ("| cat", json!([[detail]]))] {
            let scratch = scratch_with(&format!("{rotation} {ending}"));
            // The pair keeps the same label, but is no substitute for the secret key.
            scratch
                .write("keys.txt", format!("{CREATE} -l app -id id\ngenECCKeyPair -i 2 -l app\n"));

            let (_, findings) =
                sweep(&scratch, &["--varying", "labels,ids", "--only", "request 6: stop before"]);
            let details: Vec<_> = findings.iter().map(|finding| &finding["details"]).collect();
            assert_eq!(json!(details), expected, "{name}");
        }
    }
}
