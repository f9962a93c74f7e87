//! What `kmu run` and `kmu sweep` say about a program that fails without a fault.

use crate::{CREDENTIALS, SETUP, kmu, on_script, pkcs11, scratch_with};

/// A phrase from each kind of advice.
const ADVICE: [&str; 6] = [
    "the credentials", "--setup FILE", "--factory", "--copy PATH", "kmu install as root",
    "standard input",
];

/// A command that sends no request but its login.
const REFERENCE_PEM: &str = "cloudhsm-cli key generate-file --encoding reference-pem --path key \
    --filter key-reference=0x7";

fn advice_in(errors: &str) -> String {
    let given: Vec<_> = ADVICE.into_iter().filter(|advice| errors.contains(advice)).collect();
    given.join(", ")
}

#[test]
fn last_failed_call_is_shown_with_its_reason_and_only_advice_that_fits() {
    for (body, reason, advice) in [
        (
            "CLOUDHSM_PIN=bob:wrong_pwd cloudhsm-cli key list",
            "Incorrect credentials",
            "the credentials",
        ),
        ("unset CLOUDHSM_PIN; cloudhsm-cli key list", "Login is required", "the credentials"),
        ("key_mgmt_util singlecmd findKey", "No user is logged in", "the credentials"),
        ("cloudhsm-cli key delete --filter attr.label=x", "matched 0 keys", "--setup FILE"),
        ("cloudhsm-cli key delete --filter attr.label=v1", "matched 2 keys", ""),
        ("hsm genSymKey; hsm deleteKey -k 99", "Invalid object handle", "--setup FILE"),
        (
            "cloudhsm-cli cluster activate --password new_password",
            "already been activated",
            "--factory",
        ),
        ("echo loginHSM PRECO admin password | cloudhsm_mgmt_util", "HSM Error", "--factory"),
        ("cloudhsm-cli key delete", "--filter", ""),
        ("echo key delete | cloudhsm-cli interactive", "--filter", ""),
        ("hsm genSymKey -t 31 -s 16", "-l", ""),
        ("hsm sign -f nothing -k 7 -m 17 -out signature", "nothing", ""),
        ("hsm exportPubKey -k 6 -out nowhere/key", "nowhere/key", ""),
    ] {
        let scratch =
            scratch_with(&format!("exec > /dev/null 2>&1; {CREDENTIALS}; {body}; exit 3"));
        for (subcommand, status) in [("run", 3), ("sweep", 2)] {
            let finished = on_script(&scratch, subcommand, &[]);
            let errors = finished.stderr();
            let (_, explanation) = errors.split_once("\nreason: ").unwrap_or_default();
            assert!(explanation.contains(reason), "{body}: {errors}");
            assert_eq!(
                (finished.status(), advice_in(&errors).as_str()),
                (status, advice),
                "{errors}"
            );
        }
    }
}

#[test]
fn explanation_stays_out_of_reports_and_expected_or_injected_failures() {
    let scratch = scratch_with("must deleteKey -k 99 2> /dev/null");
    let errors = on_script(&scratch, "run", &["--report", "saved"]).stderr();
    assert!(
        errors.starts_with(
            "kmu: last failed call (key_mgmt_util):\n  deleteKey -k 99\nreason: 0xa8 "
        ),
        "{errors}"
    );
    assert!(scratch.read("saved").ends_with("The program exited with 1.\n"));

    for options in
        [["--expect", "saved"], ["--output", "json"], ["--fault", "deleteKey: stop before"]]
    {
        let errors = on_script(&scratch, "run", &options).stderr();
        assert!(!errors.contains("kmu: "), "{errors}");
    }
}

#[test]
fn no_reason_quotes_a_password() {
    for body in [
        "CLOUDHSM_ROLE=bob:Hunter2xyz cloudhsm-cli key list",
        "CLOUDHSM_PIN=Hunter2xyz cloudhsm-cli key list",
        "CLOUDHSM_PIN=Hunter2xyz:bob cloudhsm-cli key list",
        "cloudhsm-cli user create Hunter2xyz",
        "cloudhsm-cli user create --role Hunter2xyz",
        "cloudhsm-cli user delete --role admin --username bob:Hunter2xyz",
        "echo Hunter2xyz | cloudhsm-cli interactive",
        "echo Hunter2xyz | cloudhsm_mgmt_util",
        "echo loginHSM CU bob x Hunter2xyz | cloudhsm_mgmt_util",
        "echo Hunter2xyz | kmu",
        "kmu loginHSM -u CU -s bob Hunter2xyz",
        "kmu findKey",
    ] {
        let scratch = scratch_with(&format!(
            "exec > /dev/null 2>&1; {CREDENTIALS}; {body}; cp \"$KMU_RUN/journal.json\" .; false"
        ));
        let shown = on_script(&scratch, "run", &[]).stderr() + &scratch.read("journal.json");
        assert!(shown.contains("last failed call"), "{body}: {shown}");
        assert!(!shown.contains("unter2xyz") && !shown.contains("example_pwd"), "{body}: {shown}");
    }
}

#[test]
fn sweep_names_the_file_to_copy_even_if_the_setup_wrote_it() {
    let scratch = scratch_with("must sign -f key.pem -k 7 -m 17 -out signature; test -s signature");
    scratch.write("keys.txt", "genECCKeyPair -i 2 -l v1\nexportPubKey -k 6 -out key.pem\n");
    let errors = on_script(&scratch, "sweep", &["--copy", "keys.txt"]).stderr();
    assert!(errors.ends_with("so add --copy ./key.pem\n"), "{errors}");

    std::fs::remove_file(scratch.path("key.pem")).unwrap();
    on_script(&scratch, "sweep", &["--copy", "./key.pem"]).succeeded();
}

#[test]
fn program_that_only_logs_in_is_told_about_its_empty_input() {
    let scratch = scratch_with("");
    let swept = kmu(&scratch, &["sweep", "kmu", "--login"]);
    assert_eq!((swept.status(), advice_in(&swept.stderr()).as_str()), (0, "standard input"));
    let refused = kmu(&scratch, &["sweep", "cloudhsm-cli", "interactive"]);
    assert_eq!(advice_in(&refused.stderr()), "--copy PATH, standard input");

    let fed = kmu(
        &scratch,
        &["sweep", "--copy", "keys.txt", "sh", "-c", "kmu --login --strict < keys.txt"],
    );
    assert_eq!((fed.status(), fed.stderr().as_str()), (0, ""));
}

#[test]
fn creation_that_the_library_refuses_is_a_warning_but_not_in_the_report() {
    let scratch = scratch_with(&format!("{}; p11 incomplete key x; :", pkcs11::function()));
    let errors = on_script(&scratch, "sweep", &[]).stderr();
    assert_eq!(
        errors,
        "kmu: a call fails even without a fault (C_CreateObject: CKR_TEMPLATE_INCOMPLETE)\n"
    );
    assert!(!on_script(&scratch, "run", &[]).stderr().contains("C_CreateObject"));
}

#[test]
fn failure_that_the_program_got_past_gets_no_advice() {
    for failure in ["hsm deleteKey -k 99", "hsm sign -f keys.txt -k 7 -m 17 -out signature"] {
        for step in ["must findKey", "must deleteKey -k 8", "must getKeyInfo -k 8", REFERENCE_PEM] {
            let scratch = scratch_with(&format!("{CREDENTIALS}; {failure}; {step}; cat missing"));
            let errors = on_script(&scratch, "sweep", &[]).stderr();
            assert_eq!(advice_in(&errors), "--copy PATH", "{step}: {errors}");
        }
    }
}

#[test]
fn cleanup_after_a_missing_key_does_not_hide_the_advice_in_a_run_without_keys() {
    for failure in ["hsm deleteKey -k 99", "cloudhsm-cli key delete --filter attr.label=app"] {
        for cleanup in ["hsm deleteKey -k 6", "hsm listUsers", "cloudhsm-cli key list"] {
            let start = format!("{CREDENTIALS}; hsm genSymKey -t 31 -s 32 -l a");
            let scratch =
                scratch_with(&format!("{start}; trap '{cleanup}' EXIT; {failure}; exit 3"));

            let errors = kmu(&scratch, &["run", "./script"]).stderr();
            assert_eq!(advice_in(&errors), "--setup FILE", "{cleanup}: {errors}");
            let errors = kmu(&scratch, &["sweep", "./script"]).stderr();
            assert_eq!(advice_in(&errors), "--setup FILE, --copy PATH", "{cleanup}: {errors}");
        }
    }
}

#[test]
fn writing_a_reference_pem_is_more_than_logging_in() {
    let swept = on_script(&scratch_with(&format!("{CREDENTIALS}; {REFERENCE_PEM}")), "sweep", &[]);
    assert_eq!((swept.status(), swept.stderr().as_str()), (0, ""));
}

#[test]
fn sweep_suggests_copying_an_input_or_a_directory_but_never_an_output() {
    let export = "cloudhsm-cli key generate-file --encoding pem --filter attr.label=v1";
    for (body, expected) in [
        ("hsm wrapKey -k 9 -w 8 -m 4 -out old", None),
        ("hsm exportPubKey -out old", Some("PATH.")),
        ("hsm exportPubKey -k 6 -out out/old", Some("./out")),
        ("hsm sign -out old -f input -k 7 -m 17", Some("./input")),
        ("key_mgmt_util scriptfile input", Some("./input")),
        ("hsm importPrivateKey -l new -w 4 -f input", Some("./input")),
        ("hsm wrapKey -k 7 -w 8 -m 10 -aad input -out new", Some("PATH.")),
        (&format!("{export} --path old"), Some("PATH.")),
        (&format!("{export} attr.class=public-key --path out/old"), Some("./out")),
        (
            "cloudhsm-cli key import pem --path input --label new --key-type-class ec-public",
            Some("./input"),
        ),
    ] {
        let scratch = scratch_with(&format!("{CREDENTIALS}; {body}; false"));
        scratch.write("keys.txt", format!("{SETUP}genSymKey -t 31 -s 16 -l fixed -nex\n"));
        scratch.shell("mkdir out; echo text | tee input old out/old");

        let errors = on_script(&scratch, "sweep", &[]).stderr();
        let suggested = errors.split_once("--copy ").map(|(_, path)| path.trim());
        assert_eq!(suggested, expected, "{errors}");
    }
}
