//! Tests the `hsm` shell function, which readers copy from the manual into their own scripts.

use std::collections::BTreeSet;
use std::path::Path;

use kmu::tools::key_mgmt_util::commands::COMMANDS;
use kmu::tools::key_mgmt_util::language::ValueHint;

use crate::documents::{files, read};
use crate::support::{Finished, Scratch, keys};

const GUIDE: &str = "docs/guides/own-scripts.md";

/// Commands that succeed in this order. `<` marks an input file, and `>` an output file. Some
/// labels and names look like error messages.
const SESSION: &str = "\
genSymKey -t 31 -s 32 -l error
genSymKey -t 31 -s 32 -l SUCCESS
genRSAKeyPair -m 2048 -e 65537 -l failed
genECCKeyPair -i 2 -l guarded -u 4,5 -m_value 2
getToken -n 5 -k 11 -u example_user -f >token
approveToken -af <template
delToken -tf <token
exSymKey -k 7 -w 4 -out >error.key
exSymKey -k 6 -w 7 -wk <error.key -out >aes
imSymKey -l x -t 31 -f <aes -w 7 -wk <error.key
exportPubKey -k 8 -out >failed.pem
importPubKey -l x -f <failed.pem
exportPrivateKey -k 9 -w 7 -wk <error.key -out >private
importPrivateKey -l x -f <private -w 7 -wk <error.key
wrapKey -k 6 -w 7 -m 10 -noheader -aad <aes -iv_file >iv -out >gcm
unWrapKey -f <gcm -w 7 -m 10 -noheader -aad <aes -iv_file <iv -l x -kc 4 -kt 31
wrapKey -k 6 -w 7 -m 5 -noheader -out >bare
unWrapKeyWithSize -f <bare -w 7 -l x -t 31 -s 32
wrapKey -k 9 -w 7 -m 4 -noheader -out >wrapped
aesUnwrapPkcs8Buffer -f <wrapped -w 7 -out >der
aesWrapUnwrap -f <aes -w 7 -m 1 -out >error.bin
findKey -m <modulus
getAttribute -o 9 -a 512 -out >error.txt
getCert -s 8 -f >certificate
extractMaskedObject -o 6 -out >masked
insertMaskedObject -f <masked
sign -f <aes -k 9 -m 1 -out >error.sig
verify -f <aes -s <error.sig -k 8 -m 1
getCaviumPrivKey -k 9 -out >fake
IsValidKeyHandlefile -f <fake
deleteKey -k 6";

const TEMPLATE: &str = "\
Token File Path = token;
Multi Token File Path = token;
Number of Approvals = 2;
Approver Type = 1;
Approver Name = alice;
Approval File = alice.sig;
Approver Type = 1;
Approver Name = bob;
Approval File = bob.sig;
";

const APPROVERS: [&str; 2] = ["alice", "bob"];

#[test]
fn examples_use_the_function_from_the_guide() {
    for example in ["docs/examples/ci/new-signing-key.sh", "docs/examples/container/start.sh"] {
        assert_eq!(function_in(example), function_in(GUIDE), "{example}");
    }
}

#[test]
fn session_covers_every_flag_that_takes_a_file() {
    let mut declared = BTreeSet::new();
    for command in COMMANDS {
        for flag in command.flags.iter().map(|flag| flag.declaration()) {
            if matches!(flag.hint, ValueHint::File) {
                declared.insert((command.name(), flag.name));
            }
        }
    }

    let mut tested = BTreeSet::new();
    for line in SESSION.lines() {
        let words: Vec<_> = line.split(' ').collect();
        for pair in words.windows(2).filter(|pair| pair[1].starts_with(['<', '>'])) {
            tested.insert((words[0], pair[0]));
        }
    }
    assert_eq!(tested, declared);
}

#[test]
fn script_stops_if_and_only_if_a_command_fails() {
    check_session("aws-3");
}

#[test]
fn classic_dialect_is_checked_in_the_same_way() {
    check_session("aws-classic");
}

#[test]
fn script_stops_if_an_hsm_is_down_although_the_key_is_created() {
    let scratch = cluster("aws-3");
    assert_stops(&scratch, "genECCKeyPair -i 2 -l root", "node 1 down");
    assert!(scratch.run(&["cluster", "keys"], "").succeeded().contains("root"));
}

#[test]
fn verdict_on_long_output_is_right_under_pipefail() {
    for (line, status) in
        [("findKey", 0), ("findKey -nonsense", 1), ("getCert -s 8 -f missing/f", 1)]
    {
        let scratch = cluster("aws-3");
        let padded = r#"key_mgmt_util() { command key_mgmt_util "$@" && seq 50000; }"#;
        let script = format!("{padded}\n{}hsm {line}", function_in(GUIDE));
        let mut shell = scratch.program("bash");
        shell.args(["-euo", "pipefail", "-c", &script]);
        shell.env("HSM_USER", "example_user").env("HSM_PASSWORD", "example_pwd");
        assert_eq!(Finished(shell.output().unwrap()).status(), status, "{line}");
    }
}

/// `grep -q` exits at the first match, which can kill the writer and so fail the pipeline.
#[test]
fn no_script_pipes_into_a_quiet_grep() {
    let pipe = regex::bytes::Regex::new(r"[^|]\|\s*grep( -\w+)* (-\w*q|--quiet)").unwrap();
    for file in ["docs/", "packaging/", "src/"].into_iter().flat_map(files) {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(&file);
        assert!(path.is_symlink() || !pipe.is_match(&std::fs::read(path).unwrap()), "{file}");
    }
}

fn check_session(profile: &str) {
    let scratch = cluster(profile);
    for line in SESSION.lines() {
        let (name, _) = line.split_once(' ').unwrap();
        if name == "approveToken" {
            sign_token(&scratch);
        }

        assert_stops(&scratch, line, &format!("{name}: code 0xbc always"));
        assert_stops(&scratch, &format!("{line} -nonsense"), "");
        for input in line.split(' ').filter(|word| word.starts_with('<')) {
            assert_stops(&scratch, &line.replace(input, "missing"), "");
        }
        for output in line.split(' ').filter(|word| word.starts_with('>')) {
            assert_stops(&scratch, &line.replace(output, "missing/file"), "");
            assert_stops(&scratch, &line.replace(output, "'result written to/file'"), "");
            if cfg!(target_os = "linux") {
                assert_stops(&scratch, &line.replace(output, "/dev/full"), "");
            }
        }
        assert_continues(&scratch, line);
    }

    for line in ["listUsers", "loginStatus", "getHSMInfo", "IsValidKeyHandlefile -f private"] {
        assert_continues(&scratch, line);
    }
    for line in [
        "nonsense",
        "exSymKey -k 9 -w 4 -out x",
        "importPrivateKey -l x -w 4 -f fake",
        "verify -f private -s error.sig -k 8 -m 1",
    ] {
        assert_stops(&scratch, line, "");
    }
    assert_stops(&scratch, "findKey", "loginHSM: code 0xbc");
    assert_stops(&scratch, "findKey", "unreachable");
}

fn function_in(file: &str) -> String {
    let text = read(file);
    let (_, rest) = text.split_once("\nhsm() {").unwrap();
    let (body, _) = rest.split_once("\n}\n").unwrap();
    format!("hsm() {{{body}\n}}\n")
}

fn cluster(profile: &str) -> Scratch {
    let scratch = Scratch::new();
    scratch.create_private_dir("bin");
    scratch.link("bin/key_mgmt_util");
    scratch.write("profile", profile);
    scratch.write("template", TEMPLATE);
    scratch.write("modulus", "c1".repeat(256));

    scratch.run(&["cluster", "init"], "").succeeded();
    for user in APPROVERS {
        scratch.write("key", keys::file(&format!("{user}.pub")));
        scratch.run(&["cluster", "register-key", user, "key"], "example_pwd\n").succeeded();
    }
    scratch
}

fn sign_token(scratch: &Scratch) {
    let token = std::fs::read(scratch.path("token")).unwrap();
    for user in APPROVERS {
        scratch.write(&format!("{user}.sig"), keys::sign(user, &token));
    }
}

fn run(scratch: &Scratch, line: &str, fault: &str) -> Finished {
    let script = format!("{}hsm {}", function_in(GUIDE), line.replace(['<', '>'], ""));
    let mut shell = scratch.program("sh");
    shell.args(["-euc", &script]).env("KMU_FAULTS", scratch.write("faults", fault));
    shell.env("KMU_PROFILE", scratch.read("profile"));
    shell.env("HSM_USER", "example_user").env("HSM_PASSWORD", "example_pwd");
    Finished(shell.output().unwrap())
}

fn assert_continues(scratch: &Scratch, line: &str) {
    let finished = run(scratch, line, "");
    assert_eq!(finished.status(), 0, "{line}: {}", finished.stderr());
}

fn assert_stops(scratch: &Scratch, line: &str, fault: &str) {
    let finished = run(scratch, line, fault);
    assert_eq!(finished.status(), 1, "{line} with the fault {fault:?}");
    assert!(!finished.stderr().contains("faults file"), "{}", finished.stderr());
}
