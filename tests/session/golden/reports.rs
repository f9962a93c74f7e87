//! What `kmu test` prints for people and for CI.

use serde_json::{Value, json};

use super::{ROOT, bless, suite, test};
use crate::support::{Finished, Scratch};

#[test]
fn diff_shows_an_edit_with_its_effect_and_bless_prints_the_same() {
    let scratch = suite(format!("{ROOT}\n$ keys\n"));
    bless(&scratch);
    scratch.write("tests/a.kmu", format!("{ROOT}\n$ keys\n").replace(" -nex", ""));

    let diff = "\
--- tests/a.kmu, line 2: Command:  genECCKeyPair -i 2 -l root
    11  \x20
    12 - Command:  genECCKeyPair -i 2 -l root -nex
       + Command:  genECCKeyPair -i 2 -l root
    13  \x20
    14           Cfm3GenerateKeyPair returned: 0x00 : HSM Return: SUCCESS
    15  \x20
   ...
--- tests/a.kmu, line 4: $ keys
    22   $ keys
    23   handle  class    type  size or curve  label  id  owner         shared with  extractable  storage  quorum
    24   6       public   EC    prime256v1     root   -   example_user  -            yes          token    0
    25 - 7       private  EC    prime256v1     root   -   example_user  -            no           token    0
       + 7       private  EC    prime256v1     root   -   example_user  -            yes          token    0
";
    let failed = "FAIL  tests/a.kmu: 2 commands differ\n\
                  To accept the new output: kmu test --bless tests/a.kmu\n";
    assert_eq!(test(&scratch, &[]), (1, format!("{diff}{failed}")));
    let updated = "bless tests/a.kmu: updated tests/a.golden\n";
    assert_eq!(test(&scratch, &["--bless"]), (0, format!("{diff}{updated}")));
}

#[test]
fn edited_command_is_paired_with_its_old_form_despite_an_insertion() {
    let scratch = suite(format!("{ROOT}findKey -l x\n"));
    bless(&scratch);
    scratch.write("tests/a.kmu", format!("{ROOT}listUsers\nfindKey -l y\n"));

    let report: Value = test(&scratch, &["--output", "json"]).1.parse().unwrap();
    let (old, new) = ("Command:  findKey -l x", "Command:  findKey -l y");
    let edit = json!({"line": 4, "input": new, "expected": [old], "actual": [new]});
    assert_eq!(report["differences"][1], edit);
}

#[test]
fn unexpected_failure_shows_its_output_the_hint_and_the_marker() {
    let expected = "\
--- tests/a.kmu, line 3: Command:  wrapKey -k @rot -w 4 -out w

        Error: key to be wrapped (-k) is missing.


[31 lines of usage text]
hint  -k @rot: you have no key with this label (for another user's key, use OWNER/@LABEL); $ keys lists your keys
hint  if it should fail, put \"# fails: TEXT\" before it, where TEXT is part of its output
FAIL  tests/a.kmu: line 3: wrapKey failed
";
    let scratch = suite(format!("{ROOT}wrapKey -k @rot -w 4 -out w\n"));
    assert_eq!(test(&scratch, &[]), (1, expected.into()));
}

#[test]
fn long_output_of_a_failure_is_abridged() {
    let command = "genSymKey -t 31 -s 32 -l a -min_srv 3 -timeout 60";
    let (_, printed) =
        test(&suite(format!("# kmu: --login --fault 'node 1 down'\n{command}")), &[]);
    assert!(printed.contains(" more lines]\n") && printed.contains("Rolling back"), "{printed}");
    assert_eq!(printed.lines().count(), 63);
}

#[test]
fn warning_is_shown_until_the_test_is_blessed() {
    for (lines, warning) in [
        ("genECCKeyPair -i 2 -l a -id -nex", "line 3: -nex is taken as the value of -id"),
        ("# fails: is missing\ndeleteKey -k @rot", "line 4: -k @rot: you have no key"),
        ("$ keys root\n$ keys rooot", "line 4: $ keys found no key"),
        ("$ keys 7", "line 3: $ keys found no key"),
        ("$ keys ''", "line 3: $ keys found no key"),
        ("$ keys private@root", "line 3: $ keys found no key"),
        ("findKey -l other\nfindKey -l @root", "line 4: findKey -l takes a plain label"),
    ] {
        let scratch = suite(format!("{ROOT}{lines}\n"));
        assert!(
            test(&scratch, &["--bless"]).1.starts_with(&format!("kmu: tests/a.kmu, {warning}"))
        );
        assert_eq!(test(&scratch, &[]), (0, "ok    tests/a.kmu\n".into()));
    }
}

#[test]
fn only_a_curve_that_the_real_tool_refuses_gets_a_warning() {
    let refused = [(3, "signs"), (4, "verifies"), (6, "verifies")];
    for (profile, curve, expected) in [
        ("aws-classic", 15, &refused[..]),
        ("aws-3", 5, &refused),
        ("aws-3", 2, &[]),
        ("azure", 15, &[]),
    ] {
        let scratch = suite(format!(
            "# kmu: --login --profile {profile}\ngenECCKeyPair -i {curve} -l 'a'\n\
             sign -f message -k @a -m 17 -out s\nverify -f message -s s -k @a -m 17\n\
             # fails: 0x\nverify -f s -s s -k @a -m 17\nquit\n"
        ));
        let warnings = scratch.run(&["test", "--bless"], "").stderr();
        assert_eq!(warnings.lines().count(), expected.len(), "{warnings}");
        for (line, verb) in expected {
            let warning = format!("line {line}: the real key_mgmt_util {verb} only on");
            assert!(warnings.contains(&warning), "{warnings}");
        }

        let first_of_each_kind: String = warnings.split_inclusive('\n').take(2).collect();
        assert_eq!(test(&scratch, &[]), (0, first_of_each_kind + "ok    tests/a.kmu\n"));
    }
}

/// The warnings that blessing the suite prints, without the part before their line numbers.
fn warnings_of(scratch: &Scratch) -> Vec<String> {
    let finished = scratch.run(&["test", "--bless"], "");
    finished.succeeded();
    finished.stderr().lines().map(|line| line.replace("kmu: tests/a.kmu, ", "")).collect()
}

#[test]
fn file_over_64_kb_gets_a_warning_on_aws() {
    const SIZE: &str = "the real key_mgmt_util can't sign or verify a file over 64 KB";

    for (profile, curve, length, lines, total) in [
        ("aws-classic", 2, 65_536, &[][..], 0),
        ("aws-classic", 2, 65_537, &[3, 4], 2),
        ("aws-3", 15, 65_537, &[3, 4], 4),
        ("azure", 2, 65_537, &[], 0),
    ] {
        let scratch = suite(format!(
            "# kmu: --login --profile {profile}\ngenECCKeyPair -i {curve} -l a\n\
             sign -f large -k @a -m 17 -out s\nverify -f large -s s -k @a -m 17\n"
        ));
        scratch.write("tests/large", vec![0; length]);

        let warnings = warnings_of(&scratch);
        assert_eq!(warnings.len(), total, "{warnings:?}");
        for line in lines {
            let start = format!("line {line}: {SIZE}");
            assert!(warnings.iter().any(|warning| warning.starts_with(&start)), "{warnings:?}");
        }
    }
}

#[test]
fn iv_that_aws_refuses_gets_a_warning_in_the_aws_3_profile() {
    const DEFAULT: &str = "-i A6A6A6A6A6A6A6A6";
    const CUSTOM: &str = "-i 0102030405060708";
    // Azure wraps only with a trusted key.
    const TRUST: &str = "# kmu: cloudhsm_mgmt_util\nloginHSM CO admin admin_pwd\n\
                         setAttribute example_user/@a 134 1\ny\n# kmu: --login\n";

    for profile in ["aws-3", "aws-classic", "azure"] {
        for (mechanism, iv, is_refused) in [
            (4, "", false),
            (4, DEFAULT, false),
            (4, CUSTOM, true),
            (5, DEFAULT, false),
            (5, CUSTOM, true),
            (6, "", false),
            (6, DEFAULT, true),
        ] {
            let scratch = suite(format!(
                "# kmu: --login --profile {profile}\ngenSymKey -t 31 -s 32 -l a\n{TRUST}\
                 wrapKey -k @a -w @a -m {mechanism} {iv} -noheader -out w\n\
                 unWrapKey -f w -w @a -m {mechanism} {iv} -noheader -l b -kc 4 -kt 31\n"
            ));
            let mut expected = Vec::new();
            if is_refused && profile == "aws-3" {
                expected = vec!["line 8", "line 9"];
            }

            let warnings = warnings_of(&scratch);
            let lines: Vec<_> = warnings.iter().filter_map(|it| it.split(':').next()).collect();
            assert_eq!(lines, expected, "{profile} {mechanism} {iv}");
            assert!(warnings.iter().all(|warning| warning.contains("only the default IV")));
        }
    }
}

#[test]
fn missing_golden_file_gets_one_line_and_one_annotation() {
    let scratch = suite(format!("{ROOT}genECCKeyPair -i 2 -l a -id -nex\n"));
    let finished =
        Finished(scratch.command(&["test"]).env("GITHUB_ACTIONS", "true").output().unwrap());
    let expected = "FAIL  tests/a.kmu: tests/a.golden is missing\n\
                    ::error file=tests/a.kmu,line=1::tests/a.golden is missing\n\
                    To accept the new output: kmu test --bless tests/a.kmu\n";
    assert_eq!((finished.status(), finished.stderr() + &finished.stdout()), (1, expected.into()));

    let report: Value = test(&scratch, &["--output", "json"]).1.parse().unwrap();
    assert_eq!(report["errors"], json!([{"line": null, "message": "tests/a.golden is missing"}]));
    assert_eq!(report["differences"].as_array().unwrap().len(), 4);
    assert_eq!(report["warnings"][0]["line"], 3);
}

/// Four tests: one passes, one is invalid, one has a failing command, and one is new.
fn mixed_suite() -> Scratch {
    let scratch = suite(ROOT);
    bless(&scratch);
    scratch.write("tests/b.kmu", "\n# kmu:\n");
    scratch.write("tests/c.kmu", "\n\n$ cmp message a.kmu\n");
    scratch.write("tests/d.kmu", "$ ls\n");
    scratch
}

#[test]
fn bad_test_does_not_stop_the_others() {
    let scratch = mixed_suite();
    let (status, printed) = test(&scratch, &[]);
    let end = "FAIL  tests/d.kmu: tests/d.golden is missing\n1 passed, 3 failed\n\
               Failed:\n  tests/b.kmu: the script has no commands, so it tests nothing\n  \
               tests/c.kmu: line 3: $ cmp failed\n  tests/d.kmu: tests/d.golden is missing\n\
               To accept the new output: kmu test --bless tests/d.kmu\n";
    assert!(status == 2 && printed.ends_with(end), "{printed}");

    let (status, printed) = test(&scratch, &["--bless"]);
    assert!(status == 2 && printed.contains("\n1 passed, 2 failed, 1 blessed\n"), "{printed}");
}

#[test]
fn json_junit_and_annotations_name_the_line_of_the_script() {
    let scratch = mixed_suite();
    let mut command = scratch.command(&["test", "--output", "json", "--junit", "out/r.xml"]);
    command.env("GITHUB_ACTIONS", "true").env("GITHUB_WORKSPACE", scratch.path(""));
    let finished = Finished(command.output().unwrap());

    let objects: Vec<Value> = finished.stdout().lines().map(|line| line.parse().unwrap()).collect();
    let statuses: Vec<_> = objects.iter().map(|object| object["status"].clone()).collect();
    assert_eq!(statuses, ["same", "error", "different", "different"]);
    assert_eq!(objects[2]["errors"], json!([{"line": 3, "message": "$ cmp failed"}]));
    assert_eq!(objects[2]["output"], json!(["$ cmp message a.kmu", "message a.kmu differ"]));
    assert!(finished.stderr().contains("::error file=tests/c.kmu,line=3::$ cmp failed\n"));

    let report = scratch.read("out/r.xml");
    for part in [
        r#"<testsuite name="kmu test" tests="4" failures="2" errors="1""#,
        r#"file="tests/c.kmu" line="3""#,
        "\nmessage a.kmu differ\n",
        "+ $ ls\n",
    ] {
        assert!(report.contains(part), "{part}: {report}");
    }

    assert_eq!(test(&scratch, &["--junit", "out/r.xml", "--login"]).0, 2);
    assert!(scratch.read("out/r.xml").contains("kmu test didn't finish"));
}

#[test]
fn junit_text_starts_with_the_failure_message() {
    let scratch = suite(ROOT);
    bless(&scratch);
    let cases = [
        ("a", format!("{ROOT}findKey\n"), "failure", "1 command differs"),
        (
            "b",
            String::from("# fails: 0xa8\nlistUsers\n"),
            "failure",
            "line 2: listUsers should fail, but succeeded",
        ),
        ("c", String::from("listUsers\n"), "failure", "tests/c.golden is missing"),
        (
            "d",
            String::from("# kmu: --fault 'sign: down'\nlistUsers\n"),
            "failure",
            "line 1: the fault",
        ),
        (
            "e",
            String::from("$ openssl version\n"),
            "failure",
            "line 1: a test can't run other programs",
        ),
        ("f", String::from("exit\n"), "error", "the script has no commands"),
    ];
    for (name, script, ..) in &cases {
        scratch.write(&format!("tests/{name}.kmu"), script);
    }
    test(&scratch, &["--junit", "r.xml"]);

    let report = scratch.read("r.xml");
    let elements: Vec<_> = report.split("<testcase ").skip(1).collect();
    assert_eq!(elements.len(), cases.len(), "{report}");
    for (element, (.., kind, reason)) in elements.iter().zip(cases) {
        let (_, rest) = element.split_once(&format!("<{kind} message=\"")).unwrap();
        let (message, text) = rest.split_once("\">").unwrap();
        assert!(message.starts_with(reason) && text.starts_with(message), "{element}");
    }
}
