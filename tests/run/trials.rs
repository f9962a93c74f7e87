//! A correct and a buggy script for each kind of trial, and for each rule of a sweep's judge.

use std::collections::BTreeSet;

use kmu_test_support::Scratch;

use crate::sweep::{reproduce, sweep};
use crate::{on_script, scratch_with};

/// Shell functions that fail if their command does, and one that sets `n` to a number of keys.
const FUNCTIONS: &str = r#"
try() { (must "$@"); }
count() { must findKey -l $1; n=$(echo "$out" | sed -n 's/.*keys present:* \([0-9]*\).*/\1/p'); }
"#;

const CREATE: &str = "genSymKey -t 31 -s 16 -l new";
const SIGN: &str = "sign -f $0 -k 7 -m 17 -out signature";
const WRAP: &str = "wrapKey -k 7 -w 8 -m 4 -out wrapped";

fn script(body: &str) -> Scratch {
    scratch_with(&format!("{FUNCTIONS}{body}"))
}

#[track_caller]
fn assert_clean(body: &str, options: &[&str]) {
    let options = [options, &["--deny-warnings", "--jobs", "2"]].concat();
    assert_eq!(sweep(&script(body), &options), (0, Vec::new()), "{body}");
}

/// Asserts the distinct findings of a sweep, without numbers, and that each can be reproduced.
#[track_caller]
fn assert_finds(body: &str, expected: &[&str]) {
    let scratch = script(body);
    let (status, findings) = sweep(&scratch, &["--jobs", "2"]);
    let mut found = BTreeSet::new();
    for finding in &findings {
        let trial =
            finding["trial"].as_str().unwrap().split(char::is_numeric).next().unwrap().trim();
        let [severity, verdict, detail] =
            [&finding["severity"], &finding["verdict"], &finding["details"][0]]
                .map(|it| it.as_str().unwrap());
        if found.insert(format!("{severity} in {trial}: {verdict}, {}", detail.replace('"', ""))) {
            let again = reproduce(&scratch, finding);
            assert!(again.stdout().contains(detail), "{finding}: {}", again.stderr());
            assert_eq!(again.status(), i32::from(severity == "failure"));
        }
    }
    assert_eq!(Vec::from_iter(found), expected, "{body}");
    assert_eq!(status, i32::from(expected[0].starts_with("failure")));
}

#[test]
fn outage_finds_retries_that_run_out() {
    let retry = format!("for i in 1 2; do try {SIGN} && exit; echo $i >> errors.log; done");
    assert_clean(&format!("{retry}; exit 1"), &[]);
    assert_finds(&retry, &["failure in outage: false success, missing: the file signature"]);
}

#[test]
fn waiting_out_an_outage_is_a_note_that_ends_these_trials() {
    let scratch = script("until try findKey; do sleep 0.2; done");
    let options = ["--timeout", "10", "--jobs", "2", "--deny-warnings"];
    let expected = "note: in 'outage 1', the program didn't exit within 10 s, so later outages weren't tried\n\
        2 requests, 10 runs: 0 failures, 0 warnings\n";
    assert_eq!(on_script(&scratch, "sweep", &options).succeeded(), expected);
}

#[test]
fn second_run_finds_a_failed_lookup_that_reads_as_no_key() {
    assert_clean(&format!("count new; [ $n = 1 ] || must {CREATE}"), &[]);
    for if_found in ["exit 0", "exit 1"] {
        assert_finds(
            &format!("(count new; [ $n = 1 ]) && {if_found}; must {CREATE}"),
            &["failure in second run, request: false success, extra: the secret key new"],
        );
    }
}

#[test]
fn second_run_may_replace_the_keys_of_the_first_but_not_just_delete_them() {
    let delete = "kmu --login --strict deleteKey -k @new || exit 1";
    assert_clean(&format!("count new; [ $n = 0 ] || {delete}; must {CREATE}"), &[]);
    assert_finds(
        &format!("count new; [ $n = 0 ] || {{ {delete}; exit 1; }}; must {CREATE}"),
        &["failure in second run: lost key, lost: the secret key new"],
    );
}

#[test]
fn other_handles_find_a_handle_that_is_fixed_or_computed() {
    let export = |public: &str| {
        format!(
            r#"once; must genECCKeyPair -i 2 -l new
            handle() {{ echo "$out" | sed -n "s/.*$1 key handle: \([0-9]*\).*/\1/p"; }}
            k={public}; must exportPubKey -k $k -out $k.pem"#
        )
    };
    assert_clean(
        &format!("{}; must {CREATE}-for-$k; must {SIGN}", export("$(handle public)")),
        &[],
    );
    for public in ["9", "$(($(handle private) - 1))"] {
        assert_finds(
            &export(public),
            &["failure in handles: fixed handles, the program exited with 1"],
        );
    }
    let scratch = script(&export("9"));
    scratch.write("cluster.toml", "first_handles = [6]");
    assert_eq!(sweep(&scratch, &["--cluster", "cluster.toml"]), (0, Vec::new()));
}

#[test]
#[ignore = "needs openssl"]
fn padding_finds_a_signature_that_goes_to_openssl_as_it_is() {
    let verify = |filter: &str| {
        format!(
            "must exportPubKey -k 6 -out key; must {SIGN}; {filter} signature > der
            openssl dgst -sha256 -verify key -signature der $0"
        )
    };
    assert_clean(&verify("head -c $(($(od -An -tu1 -j1 -N1 signature) + 2))"), &[]);
    assert_finds(
        &verify("cat"),
        &["failure in padding: unhandled padding, the program exited with 1"],
    );
}

#[test]
fn padded_signatures_have_the_full_length_end_with_zero_and_verify() {
    let scratch = script(&format!(
        "for i in $(seq 20); do must {SIGN}; must verify -f $0 -s signature -k 6 -m 17
        echo padded $(wc -c < signature) $(tail -c 1 signature | od -An -tu1); done"
    ));
    let finished = on_script(&scratch, "sweep", &["--only", "padding"]);
    assert_eq!((finished.status(), finished.stderr().matches("padded 72 0\n").count()), (0, 20));
}

#[test]
fn node_down_finds_a_user_who_is_missing_from_it() {
    let create = "set -e; export CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:admin_pwd
        cloudhsm-cli user create --username carol --role crypto-user --password carol_pwd";
    let printed = on_script(&script(create), "sweep", &["--only", "node 1 down"]).stdout();
    let (_, hint) = printed.split_once("hint: stop unless all HSMs respond: ").unwrap();
    assert_clean(&format!("set -e; {}; {create}", hint.lines().next().unwrap()), &[]);
    assert_finds(create, &["warning in node: false success, missing: the user carol (CU)"]);
}

#[test]
fn ignored_step_is_skipped_work_unless_a_check_decides() {
    let verify = |run| format!("must {SIGN}; {run} verify -f $0 -s signature -k 6 -m 17");
    assert_clean(&verify("must"), &[]);
    assert_clean(&verify("hsm"), &["--check", "test -s signature"]);
    let work = "skipped work: a step that uses or creates a key (if that is intended, use --check)";
    assert_finds(&verify("hsm"), &[&format!("failure in request: false success, {work}")]);
    // A rerun's work adds to the first run's.
    let sign = format!("[ -e signature ] || must {SIGN}");
    assert_clean(&format!("{sign}; must {WRAP}"), &[]);
    assert_finds(
        &format!("[ -e signature ] && exit; {}", verify("must")),
        &[&format!("warning in request: unsafe rerun, {work}")],
    );
}

#[test]
fn key_that_is_deleted_and_never_replaced_is_lost() {
    let create = "genSymKey -t 31 -s 32 -l backup";
    assert_clean(
        &format!(
            "count backup; [ $n = 0 ] || kmu --login --strict deleteKey -k @backup || exit; must {create}"
        ),
        &[],
    );
    assert_clean(
        &format!(
            "once; must {CREATE}; must deleteKey -k 8
        CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=example_user:example_pwd \
        cloudhsm-cli key set-attribute --filter attr.label=new --name label --value backup"
        ),
        &[],
    );
    assert_finds(
        &format!("must deleteKey -k 8; must {create}"),
        &["failure in request: lost key, lost: the secret key backup"],
    );
}

#[test]
fn deletion_before_the_work_is_done_is_a_failure_if_it_follows_the_fault() {
    assert_clean(&format!("must {WRAP}; must deleteKey -k 7"), &[]);
    for step in
        [format!("try {SIGN}"), format!("[ -e signature ] || {{ : > signature; must {SIGN}; }}")]
    {
        assert_finds(
            &format!("{step}; must deleteKey -k 7; test -s signature"),
            &["failure in request: unsafe deletion, deleted: the private key v1"],
        );
    }
    // Cleaning up another key after the fault doesn't make it a failure.
    assert_finds(
        &format!(
            "once; must {CREATE}; trap 'kmu --login deleteKey -k @new' EXIT
        must deleteKey -k 7; must exportPubKey -k 6 -out key; trap - EXIT"
        ),
        &["warning in request: early deletion, deleted: the private key v1"],
    );
}

#[test]
fn deleting_a_key_without_its_backup_is_a_failure_whatever_the_rerun_does() {
    let careless =
        |backup: &str| format!("try {backup}; s=$?; must deleteKey -k 7; [ $s = 0 ] || exit");
    for body in [
        careless("extractMaskedObject -o 7 -out masked") + "; must deleteKey -k 6",
        format!(
            "count v1; [ $n = 2 ] || exit 0; {}",
            careless("exportPrivateKey -k 7 -w 8 -m 4 -out key")
        ),
    ] {
        assert_finds(
            &body,
            &[
                "failure in request: unsafe deletion, deleted: the private key v1, without its backup",
            ],
        );
    }
    assert_eq!(sweep(&script(&careless(WRAP)), &["--check", "test -s wrapped"]).0, 1);
    // Another key's backup may fail.
    let other = "try extractMaskedObject -o 8 -out masked; s=$?";
    assert_clean(&format!("once; {other}; must {WRAP}; must deleteKey -k 7; exit $s"), &[]);
}

#[test]
fn numbers_in_the_name_of_a_file_may_vary_but_it_must_exist() {
    assert_clean("for i in 9 10; do try findKey && echo > log-$$-$i && exit; done; false", &[]);
    assert_finds(
        "echo > part-1; try findKey && echo > part-2 || echo > part-",
        &["failure in request: false success, missing: the file part-2"],
    );
}

#[test]
fn blind_retry_leaves_a_duplicate() {
    let ensure = |create: String| {
        format!("count new; [ $n = 0 ] || exit 1; {create}; count new; [ $n = 1 ]")
    };
    assert_clean(&ensure(format!("try {CREATE}")), &[]);
    let blind = ensure(format!("try {CREATE} || try {CREATE}"));
    assert_clean(&blind, &["--check", "true"]);
    assert_finds(&blind, &["warning in request: duplicate, duplicate: the secret key new"]);
}

#[test]
fn job_that_stays_half_done_gets_one_note() {
    let text = |body: &str| on_script(&script(body), "sweep", &["--deny-warnings"]).succeeded();
    assert_eq!(
        text(&format!("once; must {CREATE}")),
        "2 requests, 12 runs: 0 failures, 0 warnings\n"
    );
    assert_eq!(
        text(&format!("once; must {CREATE}; must {WRAP}")),
        "note: in 6 trials, the job is left half done and a rerun fails too; see --only 'request 2: stop after' (missing: the file wrapped)\n\
         4 requests, 17 runs: 0 failures, 0 warnings\n"
    );
}

#[test]
fn handles_are_tried_for_new_users_only_on_request() {
    let scratch = script(
        "grep -o 'scatters_handles\":true' \"$KMU_RUN/state.json\" >> ~/trials
        CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:admin_pwd \
        cloudhsm-cli user create --username carol --role crypto-user --password carol_pwd",
    );
    for (options, count) in [(&[][..], 0), (&["--only", "handles"], 1)] {
        on_script(&scratch, "sweep", options).succeeded();
        assert_eq!(scratch.read("trials").lines().count(), count);
    }
}

#[test]
fn stale_lock_blocks_the_rerun_unless_a_check_accepts_that() {
    let job = format!("count new; [ $n = 1 ] || must {CREATE}");
    assert_clean(&format!("mkdir lock || exit; trap 'rmdir lock' EXIT; {job}"), &[]);
    let stale = format!("mkdir lock || exit; {job}; rmdir lock");
    assert_finds(&stale, &["warning in request: unsafe rerun, the program exited with 1"]);
    assert_clean(&stale, &["--check", "true"]);
}

#[test]
fn temporary_key_does_not_hide_a_lost_key() {
    let scratch = script(&format!(
        "must {CREATE}; must deleteKey -k 8; must genSymKey -t 31 -s 16 -l backup"
    ));
    let (status, findings) = sweep(&scratch, &["--only", "request 6: stop before"]);
    assert_eq!((status, &findings[0]["verdict"]), (1, &"lost key".into()));
}
