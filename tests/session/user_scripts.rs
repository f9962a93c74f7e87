//! Runs typical scripts for the real clients unchanged, with kmu in `PATH` under the clients' names.

use std::path::Path;

use crate::support::{Scratch, keys, openssl};

const NAMES: [&str; 3] = ["kmu", "key_mgmt_util", "azcloudhsm_util"];

/// Runs a script in tests/session/scripts, which must succeed. Returns its output with each line
/// trimmed.
fn run(scratch: &Scratch, script: &str) -> String {
    std::fs::create_dir(scratch.path("bin")).unwrap();
    for name in NAMES {
        scratch.link(&format!("bin/{name}"));
    }
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/session/scripts").join(script);
    let interpreter = std::fs::read_to_string(&script).unwrap();
    let mut interpreter =
        interpreter.lines().next().unwrap().trim_start_matches("#!").split_whitespace();
    let output = scratch
        .program(interpreter.next().unwrap())
        .args(interpreter)
        .arg(&script)
        .env("TERM", "dumb")
        .env("HSM_USER", "example_user")
        .env("HSM_PASSWORD", "example_pwd")
        .output()
        .unwrap_or_else(|error| panic!("{}: {error}", script.display()));
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let (printed, errors) = (text(&output.stdout), text(&output.stderr));
    assert!(output.status.success(), "{}: {printed}{errors}", script.display());
    printed.lines().map(|line| line.trim().to_owned() + "\n").collect()
}

#[test]
fn shell_script_parses_handles_from_the_output() {
    assert_eq!(run(&Scratch::new(), "replace_keys.sh"), "17\n17\n17  HSM Return\n0\n");
}

#[test]
fn shell_script_can_parse_handles_printed_in_the_classic_dialect() {
    let expected = "6 7\n8 9\n10 11\n6 Cfm3DeleteKey returned: 0x00\n0\n";
    assert_eq!(run(&Scratch::new(), "replace_keys_classic.sh"), expected);
}

#[test]
#[ignore = "needs expect"]
fn an_expect_script_imports_a_key() {
    let scratch = Scratch::new();
    scratch.write("server.pem", keys::file("rsa.pem"));
    assert_eq!(run(&scratch, "import_key.exp"), "imported 7, exit status 0\n");
    assert!(scratch.read("fake.pem").starts_with("-----BEGIN RSA PRIVATE KEY-----"));
}

#[test]
#[ignore = "needs pexpect and openssl"]
fn a_pexpect_script_signs_a_file() {
    let scratch = Scratch::new();
    scratch.write("message", "what is signed");
    let expected = "mode 00000000\nnodes ['1', '2', '3']\nsigned True\nmissing 0xa8\nstatus 0\n";
    assert_eq!(run(&scratch, "sign_file.py"), expected);
    let verify = ["dgst", "-sha256", "-verify", "public.pem", "-signature", "signature", "message"];
    assert!(openssl(&scratch.path(""), &verify).contains("Verified OK"));
}

#[test]
#[ignore = "needs python3"]
fn python_script_generates_and_finds_keys_through_a_pseudo_terminal() {
    let expected = "4\n7\n9\n['7,', '9']\n0\n";
    assert_eq!(run(&Scratch::new(), "drive_terminal.py"), expected);
}
