//! The script alone decides what runs.

use super::{FIRST_LINE, ROOT, assert_rejected, bless, suite, test};
use crate::support::{Finished, user_entry};

const ADMIN: &str = "# kmu: cloudhsm_mgmt_util\nloginHSM CO admin admin_pwd\n";

#[test]
fn golden_file_is_a_seeded_recording_without_settings_or_comments() {
    let keys = "genECCKeyPair -i 2 -l a\nsign -f message -k @a -m 17 -out s\n$ hex s\n\
                getAttribute -o public@a -a 512 -out all\n$ ls\nexit\n";
    let users = "changePswd CU example_user Hunter2xyz\ny\nserver 0\nlistUsers\nexit\nquit\n";
    for (tool, commands) in [("key_mgmt_util", keys), ("cloudhsm_mgmt_util", users)] {
        for options in ["--indent tab", "--dialect v3", "--profile azure"] {
            let commented = commands.replace('\n', "\n\n  # A comment.\n");
            let scratch = suite(format!("# kmu: --login\n# kmu: {options} {tool}\n{commented}"));
            let golden = bless(&scratch);

            scratch.write("message", "hello\n");
            let record = format!("--ephemeral --seed 1 --login {options} record r.txt {tool}");
            scratch.run(&Vec::from_iter(record.split(' ')), commands).succeeded();
            let recording = scratch.read("r.txt");
            let lines = recording.trim_end().lines().filter(|line| !line.starts_with('#'));
            let expected: String = lines.flat_map(|line| [line.trim_end(), "\n"]).collect();
            assert_eq!(golden, format!("{FIRST_LINE}\n{expected}"));
        }
    }
}

#[test]
fn key_mgmt_util_script_that_does_not_run_as_it_says_is_rejected() {
    for (lines, status, message) in [
        ("deleteKey -k 99", 1, "line 3: deleteKey failed\n"),
        ("# fails: SUCCESS\nfindKey", 1, "line 4: findKey should fail, but succeeded"),
        ("# fails: not extractable\nwrapKey -k @rot -w 4 -out w", 1, "doesn't contain \"not ex"),
        ("# fails: wrapping key\nwrapKey -k @rot -w 4 -out w", 1, "usage text counts only"),
        ("# fails: -k 99\ndeleteKey -k 99", 1, "doesn't contain \"-k 99\""),
        ("# fails: 0xa8\ndeleteKey -k 99\ndeleteKey -k 99", 1, "line 5: deleteKey failed\n"),
        ("genSymKey -t 31 -s 32 -l a -min_srv 4", 1, "hint  -min_srv 4 wasn't met"),
        ("$ cmp message a.kmu", 1, "line 3: $ cmp failed"),
        ("# fails: 0x\nsetAttribute -o 6 -a 1", 1, "line 4: setAttribute leaves a question"),
        ("# fails: 0x\nsetAttribute -o 6 -a 1\nfindKey", 1, "leaves a question unanswered"),
        ("# fails: terminal\nloginHSM -u CU -s bob -hpswd", 1, "a test has no terminal"),
        ("# fails: e\nHunter2xyz", 1, "line 4: a golden file can't hold this line"),
        ("loginHSM -u CU -s bob -p example_pwd Hunter2xyz", 1, "can't hold this line"),
        ("genSymKey -t 31 -s 32 -l a\nexSymKey -k @a -w 4 -out k\n$ hex k", 1, "hold no secret"),
        ("findKey -l 'Hunter2", 1, "line 3: a quote is not closed"),
        ("$ openssl version", 1, "line 3: a test can't run other programs"),
        ("exit\n\n# Next.\nfindKey", 2, "line 6: the session has exited"),
        ("# A note.\rdeleteKey -k 99", 2, "line 3: the line contains the control character '\\r'"),
        ("# fails:\nfindKey", 2, "line 3: say what the command prints"),
        ("# fails: x", 2, "line 3: \"# fails:\" must come right before"),
        ("# fails: x\n# fails: 0xa8\ndeleteKey -k 99", 2, "line 3: \"# fails:\" must"),
        ("# fails: 0xa0\n# kmu:\nfindKey", 2, "line 3: \"# fails:\" must"),
        ("# kmu: --login", 2, "line 3: this starts a new session, which has no commands"),
        ("# kmu: --seed=2\nlistUsers", 2, "line 3: --seed applies to the whole test"),
    ] {
        assert_rejected(&suite(format!("{ROOT}{lines}\n")), status, message);
    }
}

#[test]
fn mgmt_util_script_that_does_not_run_as_it_says_is_rejected() {
    for (lines, status, message) in [
        ("deleteUser CU nobody\nlistUsers", 1, "line 3: deleteUser failed\n"),
        ("deleteUser CU nobody\nI\nI\nI", 1, "line 3: deleteUser failed\n"),
        ("# fails: failed\ndeleteUser CU nobody", 1, "add the line A after it"),
        ("setMValue 3 2", 1, "line 3: setMValue leaves a question unanswered"),
        ("createUser CU a Hunter2xyz\n# kmu:\nlistUsers", 1, "leaves a question unanswered"),
        ("createUser CU a Hunter2xyz\nlistUsers\ny", 1, "leaves a question unanswered"),
        ("createUser CU a Hunter2xyz\n# fails: x\ny", 2, "line 4: \"# fails:\" must"),
        ("createUser CO a Hunter2xyz -2fa f\ny\nf", 1, "line 3: a test can't use -2fa"),
        ("deleteUser CU bob\ny", 1, "no question was asked"),
        ("createUser CU a b Hunter2xyz\ny", 1, "\"help createUser\" shows the syntax"),
        ("# fails: key handle\nshareKey 6 4", 1, "usage text counts only"),
        ("$ keys", 1, "line 3: $ lines work only in key_mgmt_util"),
        ("quit\nlistUsers", 2, "line 4: the session has exited"),
    ] {
        assert_rejected(&suite(format!("{ADMIN}{lines}\n")), status, message);
    }
}

#[test]
fn usage_error_can_be_expected_in_both_tools() {
    bless(&suite(format!(
        "{ROOT}# fails: Syntax: findKey\nfindKey -x\n{ADMIN}# fails: Syntax\nshareKey\n"
    )));
}

#[test]
fn script_without_commands_is_rejected() {
    for script in ["", "\n# Nothing.\n", "# kmu: --login\n", "# kmu: --login\nexit\n"] {
        assert_rejected(&suite(script), 2, "the script has no commands");
    }
}

#[test]
fn invalid_or_ineffective_option_is_rejected() {
    for (options, status, message) in [
        ("--help", 2, "line 2: a test can't use --help;"),
        ("--faults=f", 2, "line 2: a test can't use --faults;"),
        ("--clock system", 2, "line 2: a test can't use --clock;"),
        ("--seed 3", 2, "line 2: the argument '--seed <N>' cannot be used multiple times"),
        ("cloudhsm-cli interactive", 2, "line 2: unexpected word"),
        ("--login alice Hunter2xyz", 2, "line 2: unexpected word"),
        ("--login=Hunter2xyz", 2, "line 2: unexpected word"),
        (
            "--fault 'node 9 down'",
            2,
            "line 2: can't start the cluster: --fault: there is no node 9",
        ),
        ("cloudhsm_mgmt_util a.cfg", 2, "line 2: unexpected word"),
        ("--cluster /dev/null", 2, "line 2: /dev/null is missing or isn't a regular file"),
        ("--login --cluster users.toml", 2, "line 2: --login needs example_user"),
        ("--login --fault 'loginHSM: code 0xbc'", 1, "line 2: --login failed"),
        ("--fault ''", 2, "line 2: --fault needs a fault"),
        ("--fault 'sing: down'", 2, "did you mean sign?"),
        ("--fault 'sign: down'", 1, "line 2: the fault \"sign: down\" was never triggered"),
        ("--fault 'node 1 down_after 9000'", 1, "never triggered"),
        ("--cluster timer.toml", 1, "line 2: the cluster file's change of node 0"),
    ] {
        let scratch = suite(format!("# kmu: --seed 2\n# kmu: {options}\nlistUsers\n"));
        scratch.write("tests/users.toml", user_entry("admin", "PCO") + &user_entry("carol", "CU"));
        scratch.write("tests/timer.toml", "[[node]]\nid = 0\ndown_after = 9000\n");
        assert_rejected(&scratch, status, message);
    }
}

#[test]
fn outage_counts_once_it_has_begun_and_faults_span_sessions() {
    let faults = "# kmu: --fault 'node 1 up_after 9000' --fault 'findKey: code 0xbc'";
    bless(&suite(format!("{faults}\nlistUsers\n# kmu: --login\n# fails: 0xbc\nfindKey\n")));
}

#[test]
fn comment_that_resembles_an_option_or_a_marker_is_rejected() {
    for line in [
        "#kmu: --login",
        "# KMU: --login",
        "# kmu : --login",
        "# kmu --login",
        "#\u{a0}kmu: --login",
        "# kum: --login",
        "# kmu -login",
        "# kmu test: --login",
        "#\u{200b} kmu:",
        "# kmu cloudhsm_mgmt_util",
        "# --fault 'node 1 down'",
        "# fault: node 1 down",
        "# faults: x",
        "# Fault: x",
        "# fault\u{202f}: x",
        "# kmu\u{202f}: --login",
        "# lcuster: a.toml",
        "# gault: node 1 down",
        "# fault node 1 down",
        "# Cluter: a.toml",
        "# cluster max_keys = 1",
        "# Profile: azure",
        "# file: a",
        "# seed: 2",
        "# clock: system",
        "# before: findKey",
        "# free: all",
        "# fails",
        "#fails: x",
        "# fail: x",
        "# Fails: x",
        "# fails 0xa8",
        "Command:  #fails: x",
    ] {
        assert_rejected(
            &suite(format!("{line}\nlistUsers\n")),
            2,
            "line 1: this line has no effect",
        );
    }
    bless(&suite(
        "## fault: x\n##kmu: x\n# kmu test runs this.\n# Fails if not.\n# kmu - a tool\n#\nlistUsers\n",
    ));
}

#[test]
fn comment_that_only_resembles_a_recordings_setting_is_skipped() {
    let mut script = String::from("# exact handles\n# fault tolerance\n# cluster2: spare\n");
    for name in "File Role Before Server Copy HEX Exact Free Clock Vault servers files".split(' ') {
        script += &format!("# {name}: keys.kmu\n");
    }
    assert_eq!(bless(&suite(script + ROOT)), bless(&suite(ROOT)));
}

#[test]
fn environment_and_terminal_do_not_count() {
    let scratch =
        suite(format!("{ROOT}help\n{ADMIN}createUser CU a -hpswd\nHunter2xyz\nHunter2xyz\ny\n"));
    assert!(!bless(&scratch).contains("Hunter2"));

    for value in ["azure", "nonsense", ""] {
        let mut command = scratch.command(&["test"]);
        for name in
            "STATE CLUSTER FAULTS CLOCK PROFILE DIALECT LOCK_TIMEOUT USER PASSWORD RUN".split(' ')
        {
            command.env(format!("KMU_{name}"), value);
        }
        let finished = Finished(command.output().unwrap());
        assert_eq!(finished.succeeded() + &finished.stderr(), "ok    tests/a.kmu\n");
    }
    assert!(scratch.on_terminal(&["test"]).expect("ok    tests/a.kmu").wait().success());
}

#[test]
fn session_options_on_the_command_line_are_rejected() {
    let scratch = suite(ROOT);
    bless(&scratch);
    for option in [
        "--login", "--seed=1", "--fault=x", "--faults=f", "--cluster=f", "--profile=azure",
        "--dialect=v3", "--indent=tab", "--clock=virtual", "--state=s", "--ephemeral", "--strict",
        "--echo", "--allow-shell", "--lock-timeout=10000", "-v",
    ] {
        for arguments in [[option, "test"], ["test", option]] {
            let finished = scratch.run(&arguments, "");
            assert_eq!((finished.status(), finished.stdout()), (2, String::new()), "{arguments:?}");
            assert!(finished.stderr().contains(option.split('=').next().unwrap()), "{arguments:?}");
        }
    }
}

#[test]
fn later_sessions_share_the_cluster_and_the_files_but_not_the_login() {
    let share = |value| format!("# kmu: --login cloudhsm_mgmt_util\nshareKey 7 4 {value}\ny\n");
    let alice = "# kmu:\n# fails: No user\nfindKey\nloginHSM -u CU -s alice -p example_pwd\n";
    let sign = "sign -f message -k 7 -m 17 -out signature\n";
    bless(&suite(format!(
        "{ROOT}exportPubKey -k 6 -out first\nexit\n{}{alice}{sign}{}{alice}# fails: Error\n{sign}\
         {ROOT}exportPubKey -k 8 -out second\n$ cat first\n# fails: differ\n$ cmp first second\n",
        share(1),
        share(0)
    )));
}

#[test]
fn seed_is_1_unless_the_script_sets_it() {
    let script = format!("{ROOT}exportPubKey -k 6 -out key\n$ cat key\n");
    let scratch = suite(&script);
    bless(&scratch);
    for (seed, status) in [(1, 0), (2, 1)] {
        scratch.write("tests/a.kmu", format!("# kmu: --seed {seed}\n{script}"));
        assert_eq!(test(&scratch, &[]).0, status);
    }
}

#[test]
fn expected_refusal_follows_the_named_key_when_handles_shift() {
    let script = |setup: &str, name: &str| {
        suite(format!(
            "# kmu: --login\n{setup}\n# kmu:\nloginHSM -u CU -s bob -p example_pwd\n\
             # fails: 0xa8\nsign -f message -k {name} -m 17 -out s\n"
        ))
    };
    let release = "genECCKeyPair -i 2 -l release";
    for earlier in ["", "genECCKeyPair -i 2 -l nightly\n"] {
        bless(&script(&format!("{earlier}{release}"), "example_user/@release"));

        let shared = script(&format!("{earlier}{release} -u 5"), "example_user/@release");
        assert_rejected(&shared, 1, "should fail, but succeeded");
    }
    for typo in ["example_user/@relase", "example_usr/@release", "@release"] {
        assert_rejected(&script(release, typo), 1, "its output doesn't contain \"0xa8\"");
    }
}

#[test]
fn new_label_may_have_a_colon() {
    let rename = "setAttribute public@root 3 web:public";
    let scratch = suite(format!("{ROOT}# kmu: --login cloudhsm_mgmt_util\n{rename}\ny\n"));
    assert!(bless(&scratch).contains(rename));
}
