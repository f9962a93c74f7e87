//! What the report of `kmu run` says, and how `--expect` compares it.

use clap::CommandFactory;
use kmu::cli::Cli;
use kmu_test_support::{LOGIN, keys, user_entry};
use serde_json::json;

use crate::{CREDENTIALS, kmu, on_script, report, results, scratch_with, write_script};

const ROTATE: &str = "exec > /dev/null
    hsm genECCKeyPair -i 2 -l v2
    hsm exportPubKey -k 9 -out \"$PWD/v2.pem\"
    hsm wrapKey -k 10 -w 8 -m 4 -out \"$(mktemp -u)\"
    hsm deleteKey -k 7";

#[test]
fn report_lists_requests_changes_and_the_exit_status() {
    let scratch = scratch_with(&ROTATE.replace("$(mktemp -u)", "/dev/null"));
    let finished = on_script(&scratch, "run", &["--fault", "wrapKey: stop before"]);
    let expected = "
Requests
      1  key_mgmt_util  loginHSM -u CU -s example_user -p ********    ok
      2  key_mgmt_util  genECCKeyPair -i 2 -l v2                      ok
      3  key_mgmt_util  loginHSM -u CU -s example_user -p ********    ok
      4  key_mgmt_util  exportPubKey -k 9 -out v2.pem                 ok
      5  key_mgmt_util  loginHSM -u CU -s example_user -p ********    ok
      6  key_mgmt_util  wrapKey -k 10 -w 8 -m 4 -out <file 1>         0x40000040 (injected)
      7  key_mgmt_util  loginHSM -u CU -s example_user -p ********    ok
      8  key_mgmt_util  deleteKey -k 7                                ok
Changes
    handle  class    type  size or curve  label  id  owner         shared with  extractable  storage  quorum
  - 7       private  EC    prime256v1     v1     -   example_user  -            yes          token    0
  + 9       public   EC    prime256v1     v2     -   example_user  -            yes          token    0
  + 10      private  EC    prime256v1     v2     -   example_user  -            yes          token    0
The program exited with 0.
";
    assert_eq!((finished.status(), finished.stderr().as_str()), (0, expected));
}

#[test]
fn expect_passes_in_another_directory_and_notices_each_change_to_the_script() {
    let script = ROTATE.replace("$(mktemp -u)", "$(dirname \"$KMU_STATE\")/$$");
    // The tool's hints would otherwise precede the diff on standard error.
    let script = format!("exec 2> /dev/null\n{script}");
    let first = scratch_with(&script);
    on_script(&first, "run", &["--report", "expected"]).succeeded();
    let scratch = scratch_with(&script);
    scratch.write("expected", first.read("expected").replace('\n', "\r\n"));
    let same = on_script(&scratch, "run", &["--expect", "expected"]);
    assert_eq!((same.status(), same.stderr().as_str()), (0, ""));
    for (old, new) in [
        ("-i 2", "-i 14"),
        ("-l v2", "-l v2 -nex"),
        ("-l v2", "-l v2 -u 4"),
        ("-l v2", "-l v2 -min_srv 2"),
        ("hsm exportPubKey", ": exportPubKey"),
        ("-k 7", "-k 7; exit 3"),
    ] {
        write_script(&scratch, &script.replace(old, new));
        let changed = on_script(&scratch, "run", &["--expect", "expected"]);
        assert_eq!(changed.status(), 1, "{new}");
        assert!(!changed.stderr().contains("loginHSM ****"), "{}", changed.stderr());
        assert!(changed.stderr().starts_with("The report differs from expected:\n"), "{new}");
    }
}

#[test]
fn expect_fails_unless_the_entire_report_matches() {
    let scratch = scratch_with("hsm findKey");
    on_script(&scratch, "run", &["--report", "whole"]).succeeded();
    let whole = scratch.read("whole");
    for text in ["", &whole[..whole.find("Changes").unwrap()], &whole.repeat(2)] {
        scratch.write("expected", text);
        assert_eq!(on_script(&scratch, "run", &["--expect", "expected"]).status(), 1, "{text}");
    }
}

#[test]
fn expected_report_is_never_overwritten() {
    let scratch = scratch_with("hsm findKey");
    scratch.write("expected", "old\n");
    std::os::unix::fs::symlink("expected", scratch.path("link")).unwrap();
    for name in ["expected", "./expected", "link"] {
        let refused = on_script(&scratch, "run", &["--expect", "expected", "--report", name]);
        assert!(refused.status() == 125 && refused.stderr().contains("would overwrite"), "{name}");
        assert_eq!(scratch.read("expected"), "old\n");
    }
}

#[test]
fn repeats_are_collapsed() {
    let scratch = scratch_with(&format!(
        "exec > /dev/null; for i in 1 2 3; do hsm findKey; done
        printf '%s\\n' '{LOGIN}' listUsers listUsers listUsers exit | key_mgmt_util"
    ));
    let report = on_script(&scratch, "run", &[]).stderr();
    let expected = "
Requests
      1  key_mgmt_util  loginHSM -u CU -s example_user -p ********    ok
      2  key_mgmt_util  findKey                                       ok
    3-6  (the last 2 lines, 3 times in all)
      7  key_mgmt_util  loginHSM -u CU -s example_user -p ********    ok
   8-10  key_mgmt_util  listUsers                                     ok, 3 times
Changes
  none
The program exited with 0.
";
    assert_eq!(report, expected);
}

#[test]
fn repeats_are_not_collapsed_if_their_results_or_faults_differ() {
    let scratch = scratch_with(&format!(
        "printf '%s\\n' '{LOGIN}' 'deleteKey -k 8' 'deleteKey -k 8' 'deleteKey -k 8' exit | key_mgmt_util"
    ));
    let report = report(&scratch, &["--fault", "request 4: code 0xa8"]);
    assert_eq!(results(&report), ["ok", "0xa8", "0xa8"].map(|it| format!("deleteKey -k 8: {it}")));
    assert_eq!([2, 3].map(|at| report["requests"][at]["injected"].clone()), [false, true]);
}

#[test]
fn every_change_to_a_user_is_listed() {
    let scratch = scratch_with(
        "echo example_pwd | kmu cluster register-key alice new.pub
        for i in 1 2 3 4 5; do key_mgmt_util singlecmd loginHSM -u CU -s bob -p wrong_pwd; done
        printf '%s\\n' 'loginHSM CO admin admin_pwd' 'deleteUser CU trent' \\
            'createUser CU trent example_pwd' y quit | cloudhsm_mgmt_util",
    );
    scratch.write("old.pub", keys::file("alice.pub"));
    scratch.write("new.pub", keys::file("bob.pub"));
    scratch.run(&["--state", "base", "cluster", "init"], "").succeeded();
    let register = ["--state", "base", "cluster", "register-key", "alice", "old.pub"];
    scratch.run(&register, "example_pwd\n").succeeded();
    let report = on_script(&scratch, "run", &["--from", "base"]).stderr();
    let changes = "
  + user alice (CU, quorum key, new quorum key)
  + user bob (CU, locked)
  + user trent (CU, recreated, new password)
";
    assert!(report.contains(changes), "{report}");
}

#[test]
fn no_password_reaches_the_report_or_the_journal() {
    let scratch = scratch_with(
        "exec > /dev/null 2>&1
        printf '%s\\n' 'loginHSM -u CU -s bob -p Hunter2xyz' Hunter2xyz 'loginHSM Hunter2xyz' \\
            \"findKey -l 'Hunter2xyz\" 'loginhsm -u CU -s bob -p Hunter2xyz' exit | key_mgmt_util
        printf '%s\\n' 'loginHSM CO admin admin_pwd' 'createUser CU carol Hunter2xyz' y \\
            'changePswd CU bob Hunter2xyz' y 'deleteUser CU trent' quit | cloudhsm_mgmt_util
        printf '%s\\n' 'login --username carol --role crypto-user \\' '--password=Hunter2xyz' |
            cloudhsm-cli interactive
        CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:admin_pwd \\
            cloudhsm-cli user create --username dave --role crypto-user --password Hunter2xyz
        cp \"$KMU_RUN/journal.json\" .",
    );
    let report = on_script(&scratch, "run", &[]).stderr();
    for text in [&report, &scratch.read("journal.json")] {
        assert!(!text.contains("Hunter2xyz") && !text.contains("admin_pwd"), "{text}");
    }
    let changes = "Changes
  - user bob (CU)
  - user trent (CU)
  + user bob (CU, new password)
  + user carol (CU)
  + user dave (CU)
";
    assert!(report.contains(changes), "{report}");
}

#[test]
fn each_known_difference_is_reported_and_only_warnings_can_be_denied() {
    let session = |lines: &str| format!("printf '%s\\n' '{LOGIN}' {lines} | key_mgmt_util");
    let sign = |key| format!("hsm sign -f script -k {key} -m 17 -out signature");
    let users = "printf '%s\\n' 'loginHSM CO admin admin_pwd' 'deleteUser CU bob' quit | cloudhsm_mgmt_util";
    for (body, kind, text) in [
        (session("\"findKey -l 'a b'\" exit"), "warnings", "treats quotes as part of a value"),
        (session("quit"), "warnings", "doesn't accept quit"),
        (session("findKey"), "warnings", "prompts forever"),
        (format!("hsm genECCKeyPair -i 15 -l k; {}", sign(10)), "warnings", "signs only on"),
        (format!("{users} one.cfg"), "warnings", "only on the HSMs in its configuration file"),
        (
            String::from("hsm wrapKey -k 7 -w 8 -out w; hsm wrapKey -k 7 -w 8 -out w; :"),
            "warnings",
            "wrapKey -k 7 -w 8 -out w: key_mgmt_util rejected",
        ),
        (String::from("true"), "warnings", "the program made no request"),
        (String::from("key_mgmt_util singlecmd Error2String -r 0"), "warnings", "made no request"),
        (
            String::from("echo unreachable > f; KMU_FAULTS=f hsm findKey; :"),
            "notes",
            "no HSM was up",
        ),
        (users.replace(" quit", ""), "", ""),
        (sign(7), "notes", "pads ECDSA signatures"),
        (format!("hsm findKey -l 'a b'; {users}"), "", ""),
    ] {
        let scratch = scratch_with(&body);
        scratch.write("one.cfg", r#"{"servers": [{"hostname": "10.0.0.1"}]}"#);
        let report = report(&scratch, &[]);
        for list in ["warnings", "notes"] {
            let found = report[list].as_array().unwrap();
            assert_eq!(found.len(), usize::from(list == kind), "{body}: {report}");
            assert!(found.iter().all(|it| it.as_str().unwrap().contains(text)), "{report}");
        }
        let denied = on_script(&scratch, "run", &["--deny-warnings"]);
        assert_eq!(denied.status(), i32::from(kind == "warnings"), "{body}");
    }
}

#[test]
fn deny_warnings_keeps_a_nonzero_status_and_applies_to_expect() {
    let scratch = scratch_with("exit 4");
    assert_eq!(on_script(&scratch, "run", &["--deny-warnings", "--report", "r"]).status(), 4);
    assert_eq!(on_script(&scratch, "run", &["--expect", "r"]).status(), 0);
    let denied = on_script(&scratch, "run", &["--deny-warnings", "--expect", "r"]);
    assert!(denied.status() == 1 && denied.stderr().contains("made no request"));
}

#[test]
fn attributes_are_unknown_if_the_cluster_cannot_be_unlocked() {
    let scratch = scratch_with(
        "key_mgmt_util singlecmd loginHSM -u CU -s carol -p example_pwd genSymKey -t 31 -s 16 -l k",
    );
    scratch.write("cluster.toml", user_entry("carol", "CU"));
    let report = kmu(&scratch, &["run", "--cluster", "cluster.toml", "./script"]).stderr();
    assert!(report.contains("  + 6       secret  AES   ?  "), "{report}");
    assert!(report.contains("note: some attributes are shown as ?"), "{report}");
    let sweep = ["sweep", "--deny-warnings", "--cluster", "cluster.toml", "./script"];
    let refused = kmu(&scratch, &sweep);
    assert!(refused.status() == 2 && refused.stderr().contains("attributes can't be compared"));
}

#[test]
fn rejected_commands_and_data_are_listed_without_varying_text() {
    let scratch = scratch_with(
        "export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=example_user:example_pwd
        hsm genSymKey -l k; hsm findKey -kcv a1b2c3
        cloudhsm-cli crypto sign ecdsa --key-filter attr.label=none --hash-function sha256 --data=aGk=",
    );
    let report = report(&scratch, &[]);
    let expected = [
        "genSymKey -l k: rejected",
        "findKey -kcv <6 characters>: ok",
        "crypto sign ecdsa --key-filter attr.label=none --hash-function sha256 --data <4 characters>: failed",
    ];
    assert_eq!(results(&report), expected);
    assert_eq!(report["status"], json!(1));
}

#[test]
fn refused_command_line_is_listed_without_its_passwords() {
    for (body, client, command) in [
        ("cloudhsm-cli key delete", "cloudhsm-cli", "key delete"),
        ("cloudhsm-cli key", "cloudhsm-cli", "key"),
        ("cloudhsm-cli Hunter2xyz", "cloudhsm-cli", "********"),
        ("cloudhsm-cli --clock bad key list", "cloudhsm-cli", "key list"),
        (
            "kmu cloudhsm-cli user create --pasword=Hunter2xyz",
            "cloudhsm-cli",
            "user create ********",
        ),
        ("env -i PATH=\"$PATH\" key_mgmt_util --bogus", "key_mgmt_util", "********"),
        (
            "key_mgmt_util loginHSM -u CU -s bob -p Hunter2xyz",
            "key_mgmt_util",
            "loginHSM -u CU -s bob -p ********",
        ),
        (
            "key_mgmt_util -p Hunter2xyz singlecmd findKey",
            "key_mgmt_util",
            "******** singlecmd findKey",
        ),
        ("key_mgmt_util singlecmd", "key_mgmt_util", "singlecmd"),
        ("key_mgmt_util singlecmd \"$(printf '\\377')\"", "key_mgmt_util", "singlecmd ********"),
        ("key_mgmt_util scriptfile", "key_mgmt_util", "scriptfile"),
        ("key_mgmt_util scriptfile missing", "key_mgmt_util", "scriptfile missing"),
        ("mkdir d; key_mgmt_util scriptfile d", "key_mgmt_util", "scriptfile d"),
        ("cloudhsm_mgmt_util --bogus", "cloudhsm_mgmt_util", "********"),
        (
            "cloudhsm_mgmt_util a.cfg loginHSM CO admin Hunter2xyz",
            "cloudhsm_mgmt_util",
            "loginHSM ********",
        ),
    ] {
        let report = report(&scratch_with(&format!("{body}; exit 0")), &[]);
        assert_eq!(results(&report), [format!("{command}: rejected")], "{body}");
        assert_eq!(report["requests"][0]["client"], client, "{body}");
        assert!(report["warnings"][0].as_str().unwrap().contains("rejected"), "{report}");
    }
}

#[test]
fn help_and_command_lines_for_other_clusters_are_not_listed() {
    let scratch = scratch_with(
        "for tool in key_mgmt_util cloudhsm_mgmt_util cloudhsm-cli; do
            $tool --help; $tool -h; $tool help; $tool --version
            $tool --ephemeral --bogus; $tool --state other a b; $tool --state=other --bogus
            KMU_STATE=other $tool --bogus
        done
        kmu cluster bogus; kmu --bogus replay; exit 0",
    );
    assert_eq!(report(&scratch, &[])["requests"], json!([]));
}

#[test]
fn conveniences_are_warnings_only_under_a_real_name() {
    for (body, text) in [
        (
            "KMU_USER=bob KMU_PASSWORD=example_pwd $kmu key_mgmt_util singlecmd findKey",
            "use loginHSM",
        ),
        ("echo exit | $kmu key_mgmt_util --login", "use loginHSM"),
        ("echo 'Command: exit' | $kmu key_mgmt_util", "pasted prompt"),
        ("echo 'Command: exit' > f; $kmu key_mgmt_util scriptfile f", "pasted prompt"),
        ("echo 'aws-cloudhsm > quit' | $kmu cloudhsm-cli interactive", "pasted prompt"),
        (r"printf '\357\273\277quit\n' | $kmu cloudhsm_mgmt_util", "byte-order mark"),
        (r"printf '\377\376e\0x\0i\0t\0' > f; $kmu key_mgmt_util scriptfile f", "UTF-16"),
        (r"printf 'listUsers\rexit\r' | $kmu key_mgmt_util", "CR alone"),
        ("echo 'findKey -l nutshell' > f; $kmu key_mgmt_util scriptfile f", "the word shell"),
        ("echo exit | $kmu cloudhsm_mgmt_util", "use quit"),
    ] {
        for (kmu, count) in [("", 1), ("kmu", 0)] {
            let report = report(&scratch_with(&format!("hsm findKey; kmu={kmu}; {body}")), &[]);
            let warnings = report["warnings"].as_array().unwrap();
            assert_eq!(warnings.len(), count, "{body}: {report}");
            assert!(warnings.iter().all(|it| it.as_str().unwrap().contains(text)), "{report}");
        }
    }
}

#[test]
fn endless_wait_and_verifying_on_a_missing_curve_are_warnings() {
    let wait = "hsm genSymKey -t 31 -s 32 -l k -min_srv";
    let verify = "hsm genECCKeyPair -i 15 -l k; hsm sign -f script -k 10 -m 17 -out s
        hsm verify -f script -k 9 -m 17 -s s";
    for (body, text, is_expected) in [
        (format!("{wait} 3"), "waits forever", true),
        (format!("{wait} 3 -timeout 5"), "waits forever", false),
        (format!("{wait} 2"), "waits forever", false),
        (verify.to_owned(), "verifies only on", true),
    ] {
        let warnings = &report(&scratch_with(&body), &["--fault", "node 2 down"])["warnings"];
        assert_eq!(warnings.to_string().contains(text), is_expected, "{body}: {warnings}");
    }
}

#[test]
fn large_file_and_custom_iv_are_warnings() {
    let sign = |length| {
        format!("head -c {length} /dev/zero > large; must sign -f large -k 7 -m 17 -out s")
    };
    let wrap = |iv| format!("must wrapKey -k 8 -w 8 -m 5 -noheader -i {iv} -out w");
    for (body, text, is_expected) in [
        (sign(65_537), "over 64 KB", true),
        (sign(65_536), "over 64 KB", false),
        (wrap("0102030405060708"), "only the default IV", true),
        (wrap("a6a6a6a6a6a6a6a6"), "only the default IV", false),
    ] {
        let report = report(&scratch_with(&body), &["--profile", "aws-3"]);
        assert!(results(&report)[0].ends_with(": ok"), "{report}");
        assert_eq!(report["warnings"].to_string().contains(text), is_expected, "{body}: {report}");
    }
}

#[test]
fn killed_command_is_a_warning_and_only_overlapping_calls_count_as_parallel() {
    // The injected fault makes the command wait for an answer.
    let start = "mkfifo input; cloudhsm_mgmt_util < input > output & exec 3> input
        await() { until grep -qs \"$1\" output; do sleep 0.05; done; }
        echo listUsers >&3; await Retry";
    for (rest, is_killed, is_parallel) in [
        ("kill -9 $!; wait; hsm findKey", true, false),
        ("hsm findKey; echo A >&3", false, true),
        ("echo A >&3; echo help >&3; await createUser; hsm findKey", false, false),
    ] {
        let scratch = scratch_with(&format!("{start}\n{rest}; exec 3>&-; wait"));
        scratch.write("old", "");
        let options = ["--fault", "listUsers: code 0xa8", "--expect", "old", "--report", "new"];
        let (errors, report) = (on_script(&scratch, "run", &options).stderr(), scratch.read("new"));
        assert_eq!(
            report.contains("warning: listUsers: the program killed"),
            is_killed,
            "{report}"
        );
        assert_eq!(errors.contains("in parallel"), is_parallel, "{errors}");
        assert!(!report.contains("in parallel"), "{report}");
    }
}

#[test]
fn expect_reads_a_report_of_several_megabytes() {
    let scratch = scratch_with("kmu --login < commands > /dev/null");
    let lines: Vec<_> = (0..40).map(|it| format!("findKey -l {it:050000}\n")).collect();
    scratch.write("commands", lines.concat());
    on_script(&scratch, "run", &["--report", "report"]).succeeded();
    assert!(scratch.read("report").len() > 1 << 20);
    on_script(&scratch, "run", &["--expect", "report"]).succeeded();
}

#[test]
fn report_overwrites_an_argument_only_if_it_is_empty_or_a_report() {
    let scratch = scratch_with("hsm findKey");
    for argument in ["file", "./tmp/../file", "--input=file", "@file", "fileb://file"] {
        let run = |format| {
            kmu(
                &scratch,
                &["run", "--output", format, "--report", "file", "sh", "-e", "script", argument],
            )
        };
        for contents in [&b"key"[..], b"\n", b"\xff\x00", b"{\"keys\": []}", b"Requests\n"] {
            scratch.write("file", contents);
            assert_eq!(run("text").status(), 125, "{argument}: {contents:?}");
            assert_eq!(std::fs::read(scratch.path("file")).unwrap(), contents);
        }

        scratch.write("file", "");
        for format in ["text", "json", "text"] {
            run(format).succeeded();
        }
    }
}

#[test]
fn diff_shows_added_requests_without_the_ones_that_they_renumber() {
    let steps: Vec<_> = (0..6).map(|number| format!("hsm findKey -l {number}")).collect();
    for format in ["text", "json"] {
        let scratch = scratch_with(&steps.join("\n"));
        on_script(&scratch, "run", &["--output", format, "--report", "saved"]).succeeded();
        for position in [0, 3] {
            let mut longer = steps.clone();
            longer.insert(position, String::from("hsm listUsers"));
            write_script(&scratch, &longer.join("\n"));

            let finished = on_script(&scratch, "run", &["--output", format, "--expect", "saved"]);
            let diff = finished.stderr();
            assert_eq!(finished.status(), 1);
            assert!(diff.contains("listUsers") && !diff.contains(" - "), "{diff}");
            assert!(
                diff.ends_with("overwrite saved, pass it to --report instead of --expect.\n"),
                "{diff}"
            );
        }
    }
}

#[test]
fn report_that_differs_only_in_a_number_fails_and_shows_it() {
    let scratch = scratch_with("hsm findKey");
    on_script(&scratch, "run", &["--report", "saved"]).succeeded();
    scratch.write("saved", scratch.read("saved").replace(" 2 ", " 9 "));
    let finished = on_script(&scratch, "run", &["--expect", "saved"]);
    assert!(
        finished.status() == 1 && finished.stderr().contains("-       9 "),
        "{}",
        finished.stderr()
    );
}

#[test]
fn json_report_stays_valid_under_github_actions() {
    let scratch = scratch_with("hsm genSymKey -t 31 -s 16 -l 'key##[1]'");
    let mut run = crate::command(&scratch, &["run", "--output", "json", "./script"]);
    let errors =
        String::from_utf8(run.env("GITHUB_ACTIONS", "true").output().unwrap().stderr).unwrap();
    let report: serde_json::Value = serde_json::from_str(&errors).unwrap();
    assert_eq!(report["keys"]["added"][0]["label"], "key##[1]");
    assert!(!errors.contains("##["), "{errors}");
}

#[test]
fn saved_report_with_the_old_advice_to_install_still_matches() {
    let scratch = scratch_with("true");
    for (format, advice) in [
        ("text", r#"sudo "$(command -v kmu)" install"#),
        ("json", r#"sudo \"$(command -v kmu)\" install"#),
    ] {
        on_script(&scratch, "run", &["--output", format, "--report", format]).succeeded();
        let report = scratch.read(format);
        assert!(report.contains(advice), "{report}");

        scratch.write(format, report.replace(advice, "sudo kmu install"));
        on_script(&scratch, "run", &["--output", format, "--expect", format]).succeeded();
    }
}

#[test]
fn command_is_reported_and_echoed_wherever_cluster_id_appears() {
    let scratch = scratch_with("");
    let arguments = "--label a --key-length-bytes 32";
    let expected = format!("key generate-symmetric aes --cluster-id cluster-1 {arguments}: ok");
    for option in ["--cluster-id cluster-1", "--cluster-id=cluster-1"] {
        for position in 0..=3 {
            let mut words = vec!["key", "generate-symmetric", "aes", arguments];
            words.insert(position, option);
            let line = words.join(" ");

            write_script(&scratch, &format!("{CREDENTIALS}\ncloudhsm-cli {line}"));
            assert_eq!(results(&report(&scratch, &[])), [expected.as_str()]);
            let echoed =
                scratch.run(&["--ephemeral", "--echo", "cloudhsm-cli", "interactive"], &line);
            assert!(echoed.stdout().starts_with(&format!("aws-cloudhsm > {line}\n")), "{line}");
        }
    }
}

#[test]
fn rejected_command_is_reported_even_if_its_label_names_a_subcommand() {
    for name in Cli::command().get_subcommands().map(clap::Command::get_name) {
        let scratch = scratch_with(&format!(
            "kmu findKey -l {name} --nonsense
            kmu fnidKey -l {name}
            kmu --nonsense findKey -l {name}
            kmu --nonsense singlecmd {name}
            kmu --nonsense cloudhsm_mgmt_util {name}
            kmu {name} --nonsense
            kmu --nonsense 1 {name}
            :"
        ));
        let results = results(&report(&scratch, &[]));
        assert_eq!(results[0], format!("findKey -l {name} --nonsense: rejected"));
        assert_eq!(results.len(), 5, "{results:?}");
        assert!(results.iter().all(|result| result.ends_with(": rejected")), "{results:?}");
    }
}

#[test]
fn word_with_a_colon_is_masked_unless_the_tool_takes_it_as_a_key_name() {
    for (tool, line, expected) in [
        ("cloudhsm_mgmt_util", "shareKey @p:q 4 1", "shareKey ******** 4 1"),
        ("kmu cloudhsm_mgmt_util", "shareKey @p:q 4 1", "shareKey @p:q 4 1"),
        ("kmu cloudhsm_mgmt_util", "shareKey p:q/@r 4 1", "shareKey ******** 4 1"),
        ("cloudhsm_mgmt_util", "setAttribute 6 3 p:q", "setAttribute 6 3 ********"),
        ("kmu cloudhsm_mgmt_util", "setAttribute 6 3 @p:q", "setAttribute 6 3 ********"),
    ] {
        let body =
            format!("printf '%s\\n' 'loginHSM CU example_user example_pwd' '{line}' y | {tool}");
        let report = report(&scratch_with(&body), &[]);
        assert_eq!(report["requests"][1]["command"], expected, "{tool}");
    }
}
