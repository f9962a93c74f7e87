//! An operation that AWS would refuse gets a warning at the prompt, in scripts and in golden tests.

use kmu::tools::common::differences::{DIFFERENCES, Scope};
use kmu_cluster_setup::run::journal::Difference;
use serde_json::{Value, json};

use crate::support::{Finished, LOGIN, Scratch};

/// With the seed 1, this generates an RSA key (7) that can be wrapped without padding, an AES key
/// (8) and a P-521 pair (9 and 10).
const KEYS: &str = "genRSAKeyPair -m 2048 -e 65537 -l rsa\n\
                    genSymKey -t 31 -s 32 -l aes\n\
                    genECCKeyPair -i 15 -l p521\n";

const STATE: &str = ".local/share/kmu";

const SIGN_ON_P521: &str = "sign -f small -k 10 -m 19 -out signature";
const UNPADDED_WRAP: &str = "wrapKey -k 7 -w 8 -m 5 -noheader -out wrapped";

/// A command that succeeds, but relies on `difference`.
fn command_with(difference: Difference) -> &'static str {
    match difference {
        Difference::Curve => SIGN_ON_P521,
        Difference::VerificationCurve => "verify -f small -k 9 -m 19 -s signature",
        Difference::LargeMessage => "sign -f large -k 7 -m 1 -out large.sig",
        Difference::CustomIv => "wrapKey -k 8 -w 8 -m 4 -noheader -i 0102030405060708 -out wrapped",
        Difference::UnpaddedRsaWrap => UNPADDED_WRAP,
        other => panic!("add a command that relies on {other:?}"),
    }
}

/// A stored cluster with `KEYS`, and the input files of the commands.
fn scratch_with_keys() -> Scratch {
    let scratch = Scratch::new();
    scratch.write("small", "hello");
    scratch.write("large", vec![0; 65_537]);

    // This is a golden test's seed, so the signature is valid there too.
    scratch.as_user(&["--strict", "--seed", "1"], &format!("{KEYS}{SIGN_ON_P521}"));
    scratch
}

/// Runs kmu in the profile that has every difference. `arguments` is split at whitespace.
fn run(scratch: &Scratch, arguments: &str, input: &str) -> Finished {
    let arguments = format!("--profile aws-3 {arguments}");
    scratch.run(&arguments.split_whitespace().collect::<Vec<_>>(), input)
}

#[test]
fn each_refusal_is_reported_once_in_every_mode() {
    let scratch = scratch_with_keys();
    scratch.link("key_mgmt_util");

    let refusals = Vec::from_iter(DIFFERENCES.iter().filter(|it| it.scope == Scope::Everywhere));
    assert!(refusals.len() >= 5);
    for known in refusals {
        let command = command_with(known.difference);
        check_prompt(&scratch, command, known.text);
        check_scripts(&scratch, command, known.text);
        check_run(&scratch, command, known.text);
        check_golden_test(&scratch, command, known.text);
    }
}

fn check_prompt(scratch: &Scratch, command: &str, warning: &str) {
    let mut terminal = scratch.on_plain_terminal("xterm", &["--profile", "aws-3", "--login"]);
    let printed = terminal.enter(command).enter(command).exit();

    let unwrapped = printed.split_whitespace().collect::<Vec<_>>().join(" ");
    assert_eq!(unwrapped.matches(&format!("kmu: {warning}")).count(), 1, "{printed}");
}

fn check_scripts(scratch: &Scratch, command: &str, warning: &str) {
    let script = format!("{LOGIN}\n{command}\n{command}\nexit\n");
    scratch.write("script", &script);

    for (mode, line) in [
        ("", "line 2: "),
        ("scriptfile script", "line 2: "),
        (&format!("singlecmd {LOGIN} {command}"), ""),
        (&format!("--login {command}"), ""),
    ] {
        for options in ["", "--strict", "--output json"] {
            let finished = run(scratch, &format!("{options} {mode}"), &script);
            assert!(!finished.succeeded().contains(warning), "{options} {mode}");
            assert_eq!(finished.stderr(), format!("kmu: {line}{warning}\n"), "{options} {mode}");
        }
    }

    let recorded = run(scratch, "record --force session.txt", &script);
    assert!(recorded.stderr().contains(warning), "{}", recorded.stderr());
    assert!(!scratch.read("session.txt").contains(warning));

    let real_tool = Finished(scratch.shell("KMU_PROFILE=aws-3 ./key_mgmt_util --strict < script"));
    assert_eq!((real_tool.status(), real_tool.stderr().as_str()), (0, ""));
}

fn check_run(scratch: &Scratch, command: &str, warning: &str) {
    let arguments = format!("run --from {STATE} --report report -- kmu --login {command}");
    let finished = run(scratch, &arguments, "");
    assert!(!(finished.succeeded() + &finished.stderr()).contains(warning));
    assert_eq!(scratch.read("report").matches(warning).count(), 1, "{command}");
}

fn check_golden_test(scratch: &Scratch, command: &str, warning: &str) {
    let script =
        format!("# kmu: --login --profile aws-3\n{KEYS}{command}\n# kmu: --login\n{command}\n");
    scratch.write("a.kmu", script);
    scratch.run(&["test", "--bless", "a.kmu"], "").succeeded();

    for (options, status, level) in [(&[][..], 0, "warning"), (&["--deny-warnings"], 1, "error")] {
        let test = |format: &[&str]| {
            let mut command = scratch.command(&[&["test", "a.kmu"], options, format].concat());
            let finished = Finished(command.env("GITHUB_ACTIONS", "true").output().unwrap());
            assert_eq!(finished.status(), status, "{warning}");
            finished
        };

        for format in [&["--junit", "junit.xml"][..], &["--quiet"]] {
            let finished = test(format);
            assert_eq!(finished.stderr(), format!("kmu: a.kmu, line 5: {warning}\n"));
            let annotation = format!("::{level} file=a.kmu,line=5::{warning}\n");
            assert!(finished.stdout().ends_with(&annotation), "{}", finished.stdout());
        }

        let junit = scratch.read("junit.xml");
        assert!(junit.contains(&format!("<system-err>warning: line 5: {warning}\n<")), "{junit}");
        assert!(junit.contains(&format!("failures=\"{status}\"")), "{junit}");

        let report: Value = test(&["--output", "json"]).stdout().parse().unwrap();
        assert_eq!(report["warnings"], json!([{"line": 5, "message": warning}]));
        assert_eq!(report["ok"], status == 0);
    }
}

#[test]
fn only_a_generated_rsa_key_is_wrapped_by_luck() {
    let scratch = scratch_with_keys();
    let import =
        "exportPrivateKey -k 7 -w 8 -out rsa.pem\nimportPrivateKey -f rsa.pem -l copy -w 8";
    scratch.as_user(&["--strict"], import);

    for (key, number, name, is_lucky) in [
        (7, 5, "aes-no-pad", true),
        (7, 6, "aes-zero-pad", false),
        (8, 5, "aes-no-pad", false),
        (11, 5, "aes-no-pad", false),
    ] {
        let shell = format!("--login --strict wrapKey -k {key} -w 8 -m {number} -out wrapped");
        let cli = format!(
            "run --from {STATE} -- kmu --login cloudhsm-cli key wrap {name} \
             --payload-filter key-reference={key} --wrapping-filter key-reference=8"
        );
        for arguments in [shell, cli] {
            let finished = run(&scratch, &arguments, "");
            finished.succeeded();
            assert_eq!(finished.stderr().contains("by luck"), is_lucky, "{arguments}");
        }
    }
}

#[test]
fn detecting_a_refusal_triggers_no_fault() {
    let scratch = scratch_with_keys();
    let script = format!("{LOGIN}\n{SIGN_ON_P521}\n{UNPADDED_WRAP}\nfindKey\n");
    let options = ["--strict", "--fault", "any: pass times 3", "--fault", "any: code 0xbc"];

    let errors = scratch.run(&options, script).stderr();
    for expected in ["line 2: the real", "line 3: most generated", "because line 4 failed"] {
        assert!(errors.contains(expected), "{errors}");
    }
}
