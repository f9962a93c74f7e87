//! The verdicts of `kmu sweep`, and what it refuses.

use kmu_test_support::rng::{Rng, repetitions};
use kmu_test_support::{Finished, LOGIN, Scratch};
use serde_json::{Value, json};

use crate::processes::interrupted;
use crate::{CREDENTIALS, kmu, on_script, report, scratch_with, write_script};

/// Sweeps `script`, and returns the exit status and the findings.
pub fn sweep(scratch: &Scratch, options: &[&str]) -> (i32, Vec<Value>) {
    let finished = on_script(scratch, "sweep", &[options, &["--output", "json"]].concat());
    let summary: Value = serde_json::from_str(&finished.stdout()).unwrap();
    let findings = summary["findings"].as_array().unwrap_or_else(|| panic!("{summary}"));
    (finished.status(), findings.clone())
}

/// Each finding as `request, fault: verdict [details]`.
fn verdicts(scratch: &Scratch, options: &[&str]) -> (i32, Vec<String>) {
    let (status, findings) = sweep(scratch, options);
    let line = |it: &Value| {
        format!("{}, {}: {} {}", it["request"], it["fault"], it["verdict"], it["details"])
    };
    (status, findings.iter().map(|it| line(it).replace(['"', '\\'], "")).collect())
}

/// Runs a finding's command.
pub fn reproduce(scratch: &Scratch, finding: &Value) -> Finished {
    let command = finding["reproduce"].as_str().unwrap().strip_prefix("kmu").unwrap();
    let mut shell = scratch.program("sh");
    Finished(
        shell
            .args(["-c", &format!("\"$0\"{command}")])
            .arg(kmu_test_support::kmu())
            .output()
            .unwrap(),
    )
}

/// Every finding can be reproduced, and a correct program has none.
#[test]
fn script_fails_its_sweep_exactly_where_a_check_is_removed() {
    const STEPS: [&str; 5] = [
        "genSymKey -t 31 -s 16 -l new",
        "genECCKeyPair -i 2 -l v2",
        "deleteKey -k 7",
        "exportPubKey -k 6 -out v1.pem",
        "getAttribute -o 8 -a 512 -out attributes",
    ];
    let mut rng = Rng::from_environment("PROPTEST_RNG_SEED", 83);
    for _ in 0..repetitions(2) {
        let mut unused = STEPS.to_vec();
        let steps: Vec<_> =
            (0..3).map(|_| unused.remove(rng.below(unused.len() as u64) as usize)).collect();
        let script = |unchecked: Option<usize>| {
            let line = |(at, step)| match unchecked == Some(at) {
                true => format!("hsm {step} > /dev/null || exit 1\n"),
                false => format!("must {step}\n"),
            };
            // The script refuses to repeat a change, which is one way to make a rerun safe.
            String::from("once\n") + &steps.iter().enumerate().map(line).collect::<String>()
        };
        let scratch = scratch_with(&script(None));
        assert_eq!(sweep(&scratch, &["--deny-warnings"]), (0, Vec::new()), "{steps:?}");
        for (at, step) in steps.iter().enumerate() {
            write_script(&scratch, &script(Some(at)));
            let (status, findings) = sweep(&scratch, &[]);
            assert!(status == 1 && findings.len() == 2, "{step}: {findings:?}");
            for finding in findings {
                assert_eq!(
                    (&finding["command"], &finding["verdict"]),
                    (&(*step).into(), &"false success".into())
                );
                let run = reproduce(&scratch, &finding);
                let report = run.stderr();
                let line = report.lines().find(|line| line.contains(step)).unwrap();
                assert!(run.status() == 1 && line.ends_with("(injected)"), "{report}");
            }
        }
    }
}

#[test]
fn findings_with_the_same_damage_are_merged_in_the_same_order_for_any_number_of_jobs() {
    let scratch = scratch_with("hsm exportPubKey -k 6 -out a; hsm exportPubKey -k 6 -out b");
    let expected = "\
FAIL  exportPubKey (request 2) fails, but the program exits with 0
      command: loginHSM -u CU -s example_user -p ********
      command: exportPubKey -k 6 -out a
      missing: the file a
      hint: if a file is optional, judge the runs with --check instead
      kmu sweep --setup keys.txt --copy . --only 'request 2: stop before' -- ./script

FAIL  exportPubKey (request 4) fails, but the program exits with 0
      command: exportPubKey -k 6 -out b
      missing: the file b
      hint: if a file is optional, judge the runs with --check instead
      kmu sweep --setup keys.txt --copy . --only 'request 4: stop before' -- ./script

4 requests, 14 runs: 2 failures, 0 warnings
";
    for jobs in ["1", "8"] {
        let finished = on_script(&scratch, "sweep", &["--copy", ".", "--jobs", jobs]);
        assert_eq!((finished.status(), finished.stdout().as_str()), (1, expected));
    }
}

#[test]
fn json_has_an_entry_for_a_trial_without_a_request() {
    let scratch =
        scratch_with("must genSymKey -t 31 -s 16 -l k; echo deleting; must deleteKey -k 9 2> log");
    let expected = json!({
        "trial": "handles", "request": 0, "name": "", "command": "", "fault": "",
        "verdict": "fixed handles", "severity": "failure",
        "details": ["the program exited with 1", "last line: deleting"],
        "reproduce": "kmu sweep --setup keys.txt --only handles -- ./script",
    });
    assert_eq!(sweep(&scratch, &["--only", "handles"]), (1, vec![expected]));
}

#[test]
fn interrupted_sweep_prints_its_findings_so_far() {
    let body = "hsm exportPubKey -k 6 -out a; (must findKey) || { echo > ~/started; sleep 600; }";
    let output = |format| {
        let arguments = ["sweep", "--setup", "keys.txt", "--output", format, "./script"];
        let finished = interrupted(&scratch_with(body), &arguments, "TERM");
        assert_eq!((finished.status(), finished.stderr().as_str()), (143, "kmu: interrupted\n"));
        finished.stdout()
    };
    assert!(output("text").ends_with("\n4 requests, 7 runs: 1 failure, 0 warnings so far\n"));
    let summary: Value = serde_json::from_str(&output("json")).unwrap();
    assert_eq!((&summary["failures"], &summary["ok"]), (&json!(5), &json!(false)));
}

#[test]
fn difference_from_aws_is_a_warning() {
    let scratch = scratch_with(&format!("printf '{LOGIN}\\nquit\\n' | key_mgmt_util"));
    let expected = "warning: quit: the real key_mgmt_util doesn't accept quit; use exit\n\
        1 request, 8 runs: 0 failures, 1 warning\n";
    assert_eq!(on_script(&scratch, "sweep", &[]).succeeded(), expected);
    assert_eq!(on_script(&scratch, "sweep", &["--deny-warnings"]).status(), 1);
}

#[test]
fn difference_or_typo_in_an_error_handler_is_reported_with_its_trial() {
    let scratch = scratch_with(
        "cloudhsm-cli user list && exit; cloudhsm-cli key list --filtr x; echo help | key_mgmt_util; false",
    );
    let swept = kmu(&scratch, &["sweep", "--deny-warnings", "./script"]);
    for expected in [
        "warning: in 'request 1: stop before': the real key_mgmt_util prompts forever",
        "note: in 'request 1: stop before': key list",
        "0 failures, 1 warning\n",
    ] {
        assert!(swept.stdout().contains(expected), "{}", swept.stdout());
    }
    assert_eq!(swept.status(), 1);
}

#[test]
fn command_of_a_finding_keeps_line_breaks_and_tabs_but_no_other_control_characters() {
    let script = "cloudhsm-cli user list &&\n\techo > done; true";
    let printed = kmu(&scratch_with(""), &["sweep", "sh", "-c", script, "\x1b[2J"]).stdout();
    assert!(printed.contains(&format!(" -- sh -c '{script}' ")), "{printed}");
    assert!(!printed.contains('\x1b'), "{printed}");
}

#[test]
fn varying_outcome_is_refused_after_two_runs() {
    let scratch = scratch_with("echo >> ~/runs; hsm findKey > keys-$(echo $$ | tr 0-9 a-j)");
    assert_eq!((on_script(&scratch, "sweep", &[]).status(), &*scratch.read("runs")), (2, "\n\n"));
}

#[test]
#[ignore = "needs opensc"]
fn probing_for_attributes_gets_no_warning() {
    let library = kmu_test_support::library_path();
    let list = format!(
        "pkcs11-tool --module {} -l -p example_user:example_pwd -O -y secrkey",
        library.display()
    );
    let finished = on_script(&scratch_with(&list), "sweep", &["--only", "node 1 down"]);
    let errors = finished.stderr();
    assert!(errors.contains("CKR_ATTRIBUTE_") && !errors.contains("even without"), "{errors}");
}

#[test]
fn unsafe_rerun_is_a_warning_that_can_be_denied_and_reproduced() {
    let scratch = scratch_with("must genSymKey -t 31 -s 16 -l new");
    let expected = vec![String::from("2, stop after: unsafe rerun [extra: the secret key new]")];
    assert_eq!(verdicts(&scratch, &[]), (0, expected));
    let (status, findings) = sweep(&scratch, &["--deny-warnings"]);
    assert_eq!(status, 1);
    let run = reproduce(&scratch, &findings[0]);
    assert_eq!((run.status(), run.stderr().matches("  + ").count()), (1, 3), "{}", run.stderr());
}

#[test]
fn lost_key_is_a_failure_whatever_the_status_but_an_intended_deletion_is_not() {
    let scratch =
        scratch_with("must deleteKey -k 6; (must findKey) || { hsm deleteKey -k 8; exit 1; }");
    let (status, found) = verdicts(&scratch, &[]);
    assert_eq!((status, found.len()), (1, 5), "{found:?}");
    assert!(
        found.iter().all(|it| it.ends_with("lost key [lost: the secret key backup]")),
        "{found:?}"
    );
}

#[test]
fn key_deleted_by_the_second_run_is_reported_as_lost() {
    for (status, options) in [(1, &[][..]), (0, &[]), (0, &["--check", "true"])] {
        let scratch = scratch_with(&format!(
            "mkdir started || {{ hsm deleteKey -k 8; exit {status}; }}; must findKey"
        ));
        let (status, findings) = sweep(&scratch, options);
        assert!(status == 1 && findings.len() == 5, "{findings:?}");
        assert!(findings.iter().all(|it| it["verdict"] == "lost key"), "{findings:?}");
        assert!(reproduce(&scratch, &findings[0]).stderr().contains("\n  - 8 "));
    }
}

#[test]
fn other_attributes_users_and_empty_files_make_a_different_outcome() {
    let generate = "genSymKey -t 31 -s 16 -l new";
    let scratch = scratch_with(&format!(
        "once; out=$(hsm {generate}) || exit 1
        case $out in *0x90*) must {generate} -nex ;; *0x40000040*) exit 1 ;; esac
        mkdir d; : > d/out; hsm listUsers | grep alice > d/out; :"
    ));
    let (_, found) = verdicts(&scratch, &[]);
    assert_eq!(
        found[0],
        "2, session lost: false success [different: the secret key new (extractable, never_extractable)]"
    );
    assert_eq!(found.last().unwrap(), "4, session lost: false success [missing: the file d/out]");

    write_script(
        &scratch,
        "printf '%s\\n' 'loginHSM CO admin admin_pwd' 'deleteUser CU bob' quit | cloudhsm_mgmt_util",
    );
    let (_, found) = verdicts(&scratch, &[]);
    let partial = "6, stop before: false success [extra: the user bob (CU, only on node 2)]";
    assert!(found.iter().any(|it| it == partial), "{found:?}");
}

#[test]
fn every_attribute_is_part_of_the_outcome() {
    let set = |name, value| {
        format!(
            "cloudhsm-cli key set-attribute --filter attr.label=backup --name {name} --value {value}"
        )
    };
    let trust = "printf '%s\\n' 'loginHSM CO admin admin_pwd' 'setAttribute 8 134 1' y quit | cloudhsm_mgmt_util";
    for (command, name) in [
        (set("destroyable", false), "destroyable"),
        (set("decrypt", false), "decrypt"),
        (set("wrap-with-trusted", true), "wrap_with_trusted"),
        (set("modifiable", false), "attribute 368"),
        (format!("hsm findKey | grep -q 'keys present' && {trust}"), "trusted"),
    ] {
        let login = "export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=example_user:example_pwd";
        let scratch = scratch_with(&format!("{login}; {command}; :"));
        let (status, found) = verdicts(&scratch, &[]);
        let expected =
            format!("1, stop before: false success [different: the secret key backup ({name})]");
        assert_eq!((status, found.first()), (1, Some(&expected)));
        let report = report(&scratch, &[]);
        assert_eq!(report["notes"], json!([format!("key 8 has changed ({name})")]));
        assert_eq!(
            [&report["keys"]["removed"][0]["handle"], &report["keys"]["added"][0]["handle"]],
            [8, 8]
        );
    }
}

#[test]
fn key_material_is_not_part_of_the_outcome_but_an_exponent_is() {
    let scratch = scratch_with(
        "once; e=65537; (must logoutHSM) || e=65539
        must genRSAKeyPair -m 2048 -e $e -l rsa",
    );
    let (_, found) = verdicts(&scratch, &[]);
    let expected = "false success [different: the private key rsa (public_exponent),\
                    different: the public key rsa (public_exponent)]";
    assert!(!found.is_empty() && found.iter().all(|it| it.ends_with(expected)), "{found:?}");
}

#[test]
fn call_that_fails_without_a_fault_gets_a_warning() {
    let finished = on_script(&scratch_with("hsm deleteKey -k 99"), "sweep", &[]);
    assert_eq!(
        finished.stderr(),
        "kmu: a call fails even without a fault (deleteKey -k 99: 0xa8)\n"
    );
}

#[test]
fn deleted_working_directory_counts_as_missing_files() {
    let scratch = scratch_with("(must exportPubKey -k 6 -out key) || rm -r \"$PWD\"");
    let (status, found) = verdicts(&scratch, &[]);
    assert_eq!((status, &*found[0]), (1, "1, stop before: false success [missing: the file key]"));
}

#[test]
fn hang_is_a_failure() {
    let scratch = scratch_with(&format!(
        "key_mgmt_util singlecmd {LOGIN} | grep -q 0x90 && echo waiting && sleep 600; :"
    ));
    assert_eq!(
        verdicts(&scratch, &["--timeout", "10"]),
        (1, vec![String::from("1, session lost: hang [last line: waiting]")])
    );
}

/// Starts a command that waits for an answer if its request fails.
const ASKS: &str = "mkfifo input; cloudhsm_mgmt_util < input > output & exec 3> input
    echo listUsers >&3; until grep -qsE 'Retry|example_user' output; do sleep 0.05; done";

#[test]
fn hang_names_its_unfinished_command() {
    let scratch = scratch_with(&format!("{ASKS}; grep -q Retry output || exec 3>&-; wait"));
    let options = ["sweep", "--timeout", "10", "--only", "request 1: stop before", "./script"];
    let printed = kmu(&scratch, &options).stdout();
    assert!(printed.contains("      unfinished: listUsers\n"), "{printed}");
}

#[test]
fn calls_that_overlap_only_in_a_trial_get_a_note() {
    let scratch =
        scratch_with(&format!("{ASKS}; cloudhsm-cli user list; echo A >&3; exec 3>&-; wait"));
    let printed =
        kmu(&scratch, &["sweep", "--only", "request 1: stop before", "./script"]).stdout();
    assert!(printed.contains("in parallel"), "{printed}");
}

#[test]
fn hang_in_the_rerun_is_a_failure() {
    let scratch = scratch_with(&format!(
        "mkdir started 2>&- || sleep 600; ! key_mgmt_util singlecmd {LOGIN} | grep -q 0x90"
    ));
    assert_eq!(
        verdicts(&scratch, &["--timeout", "10"]),
        (1, vec![String::from("1, session lost: hang []")])
    );
}

#[test]
fn check_fails_if_it_times_out() {
    let options = ["--timeout", "10", "--check", "sleep 600"];
    let refused = on_script(&scratch_with("must findKey"), "sweep", &options);
    let expected = "kmu: without a fault, the --check command didn't exit within 10 s\n";
    assert_eq!((refused.status(), refused.stderr().as_str()), (2, expected));
}

#[test]
fn each_duplicate_is_listed() {
    let generate = "must genSymKey -t 31 -s 16 -l new";
    let scratch = scratch_with(&format!("(must logoutHSM) || {{ {generate}; {generate}; }}"));
    let (_, found) = verdicts(&scratch, &[]);
    let extra = "extra: the secret key new";
    assert_eq!(found[0], format!("1, stop before: false success [{extra},{extra}]"));
}

#[test]
fn check_replaces_the_comparison_and_runs_without_faults() {
    let scratch = scratch_with("hsm genSymKey -t 31 -s 16 -l key-$$");
    let check = "kmu --login --strict findKey > /dev/null && kmu cluster keys | grep -q key- || { echo no key; exit 1; }";
    let (status, found) =
        verdicts(&scratch, &["--check", check, "--fault", "findKey: down always"]);
    let expected = ["stop before", "session lost"]
        .map(|it| format!("2, {it}: false success [the check failed: no key]"));
    assert_eq!((status, found), (1, expected.to_vec()));
}

#[test]
fn programs_that_cannot_be_judged_are_refused() {
    let many = format!("(echo {LOGIN}; yes listUsers | head -n 1000) | key_mgmt_util");
    let counted = "echo >> \"$HOME/runs\"; n=$(wc -l < \"$HOME/runs\")";
    for (body, options, message) in [
        ("must findKey; echo oops; exit 3", &[][..], "the program exited with 3"),
        ("echo oops", &[], "made no request"),
        ("key_mgmt_util singlecmd findKey; :", &[], "no request succeeded (findKey: 0xa0)"),
        (
            "must findKey; hsm genSymKey; :",
            &["--deny-warnings"],
            "genSymKey: key_mgmt_util rejected",
        ),
        (
            "must findKey",
            &["--deny-warnings", "--fault", "sign: down"],
            "\"sign: down\" was never triggered (--deny-warnings)",
        ),
        (
            "CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:wrong_pwd cloudhsm-cli key list; :",
            &[],
            "no request succeeded (key list: failed)",
        ),
        (
            "must findKey",
            &["--cluster", "pass.toml"],
            "\"request 2: stop before\" was never triggered",
        ),
        ("sleep 600", &["--timeout", "1"], "didn't exit within 1 s"),
        ("must findKey", &["--check", "echo oops; false"], "the --check command failed"),
        ("must genSymKey -t 31 -s 16 -l key-$$", &[], "different outcomes"),
        (&many, &[], "made 1001 requests"),
        (&format!("{counted}; [ $n -gt 2 ] || must findKey"), &[], "was never triggered"),
        (
            &format!("{counted}; must findKey; [ $n -le 2 ] || must findKey"),
            &[],
            "made 2 and 4 requests",
        ),
        ("must findKey", &["--only", "outage 3"], "has no trial 'outage 3'"),
        ("must findKey", &["--only", "request 1"], "expected a trial such as"),
        ("must findKey", &["--copy", "nothing"], "nothing: No such file"),
    ] {
        let scratch = scratch_with(body);
        scratch.write("pass.toml", "faults = ['findKey: pass']");
        let finished = on_script(&scratch, "sweep", options);
        let errors = finished.stderr();
        assert!(finished.status() == 2 && errors.contains(message), "{body}: {errors}");
        assert_eq!(errors.contains("  | oops"), format!("{body}{options:?}").contains("oops"));
    }
}

#[test]
fn each_run_gets_its_own_copy_of_the_files() {
    let scratch = scratch_with("must findKey; rm data/input keys.txt");
    std::fs::create_dir(scratch.path("data")).unwrap();
    scratch.write("data/input", "text");
    let outside = scratch.path("keys.txt");
    let copies = ["--copy", "script", "--copy", "data/", "--copy", outside.to_str().unwrap()];
    kmu(&scratch, &[&["sweep"], &copies[..], &["sh", "script"]].concat()).succeeded();
    kmu(&scratch, &["sweep", "--copy", ".", "sh", "script"]).succeeded();
    assert_eq!(scratch.read("data/input"), "text");
}

#[test]
fn mistake_in_a_loop_gets_two_full_findings_under_the_scripts_own_command() {
    let scratch = scratch_with(&format!(
        "{CREDENTIALS}; for name in a b c d; do cloudhsm-cli key list > out && mv out $name; done; :"
    ));
    let printed = on_script(&scratch, "sweep", &["--jobs", "2"]).stdout();
    let unindented: Vec<_> =
        printed.lines().filter(|line| line.starts_with(char::is_alphanumeric)).collect();
    assert_eq!(
        unindented,
        [
            "FAIL  key list (request 2) fails, but the program exits with 0",
            "FAIL  key list (request 4) fails, but the program exits with 0",
            "FAIL  false success at key list; see --only 'request 6: stop before'",
            "FAIL  false success at key list; see --only 'request 8: stop before'",
            "8 requests, 24 runs: 4 failures, 0 warnings"
        ]
    );
}

#[test]
fn git_files_and_locked_directories_are_not_part_of_the_outcome() {
    for step in [
        "mkdir -p a/.git; echo > $(mktemp -p a/.git)",
        "mkdir -p a; echo | tee a/key; chmod 600 a",
        "mkdir -p a; chmod 0 a",
        "trap 'chmod 0 .' EXIT",
    ] {
        let scratch = scratch_with(&format!("{step}; must findKey"));
        assert_eq!(sweep(&scratch, &["--deny-warnings"]), (0, Vec::new()), "{step}");
    }
}

#[test]
fn output_of_an_earlier_run_hides_no_failure() {
    for (body, file) in [
        ("hsm getCaviumPrivKey -k 7 -out key", "key"),
        ("hsm getCert -s 4 -f key", "key"),
        ("(must findKey) && echo a > t && mv t list; must sign -f list -k 7 -m 17 -out s", "list"),
        ("(must findKey) && echo $$ > list; must sign -f list -k 7 -m 17 -out s", "list"),
        ("hsm exportPubKey -k 6 -out key; must sign -f key -k 7 -m 17 -out signature", "key"),
        ("mkdir -p out; cd out; hsm getAttribute -o 8 -a 512 -out ../out/key", "out/key"),
        (
            "[ -e key ] || { echo > key; ln -s key link; }; hsm getCaviumPrivKey -k 7 -out link",
            "link",
        ),
    ] {
        let scratch = scratch_with(body);
        on_script(&scratch, "run", &[]).succeeded();
        scratch.shell(&format!("touch -t 200101010000 {file}"));

        let expected = format!("2, stop before: false success [not rewritten: the file {file}]");
        let options = ["--copy", ".", "--only", "request 2: stop before"];
        assert_eq!(verdicts(&scratch, &options), (1, vec![expected]));
    }
}

#[test]
fn correct_script_passes_with_the_files_of_an_earlier_run() {
    for body in [
        "(must findKey) && date >> log; must exportPubKey -k 6 -out key",
        "(must findKey) && date >> log; must sign -f log -k 7 -m 17 -out signature",
        "for try in 1 2; do (must exportPubKey -k 6 -out key-$try) && exit; done; false",
        r#"must genSymKey -t 31 -s 16 -l new
        handle=$(echo "$out" | sed -n 's/.*Key Handle: *//p')
        must getAttribute -o $handle -a 512 -out key-$(printf %x $handle)"#,
    ] {
        let scratch = scratch_with(body);
        on_script(&scratch, "run", &[]).succeeded();
        let (status, found) = verdicts(&scratch, &["--copy", "."]);
        assert_eq!(status, 0, "{body}: {found:?}");
    }
}

#[test]
fn key_deleted_after_its_backup_failed_is_named_first_and_gets_no_hint() {
    let steps = "hsm wrapKey -k 7 -w 8 -m 4 -out saved; must deleteKey -k 7";
    let scratch = scratch_with(steps);
    let expected = "\
FAIL  wrapKey (request 2) fails, but the program exits with 0
      command: wrapKey -k 7 -w 8 -m 4 -out saved
      deleted: the private key \"v1\", without its backup
      missing: the file saved
      kmu sweep ";
    let printed = on_script(&scratch, "sweep", &["--only", "request 2: stop before"]).stdout();
    assert!(printed.starts_with(expected), "{printed}");

    // After two other findings, this one gets only a line.
    write_script(
        &scratch,
        &format!("for f in a b; do hsm exportPubKey -k 6 -out $f; done; {steps}"),
    );
    let printed = on_script(&scratch, "sweep", &[]).stdout();
    assert!(
        printed.contains("false success at wrapKey (deleted: the private key \"v1\""),
        "{printed}"
    );
}
