//! Runs third-party PKCS#11 test suites.

use std::path::Path;
use std::process::Command;

const RSA_PAIR: &str =
    "--login --keypairgen --key-type rsa:2048 --id 01 --label rsa --private --usage-sign";

/// Runs pkcs11-tool, which must succeed, and returns its output.
fn pkcs11_tool(home: &Path, words: &str) -> String {
    run_tool(home, &["pkcs11-tool", "--pin", "example_user:example_pwd", "--module"], words)
}

/// Runs the command line that consists of `before`, the library's path and `words`. Asserts that it
/// succeeds, and returns its standard output followed by its standard error.
fn run_tool(home: &Path, before: &[&str], words: &str) -> String {
    let library = kmu_test_support::library_path();
    let mut tool = Command::new("timeout");
    tool.arg("120").args(before).arg(library).args(words.split(' '));
    let output = tool.env_remove("KMU_STATE").env("HOME", home).output().unwrap();
    let [printed, told] = [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
    let printed = printed + &told;
    assert!(output.status.success(), "{words}: {printed}");
    printed
}

#[test]
#[ignore = "needs opensc"]
fn pkcs11_tool_self_test_passes() {
    let home = tempfile::tempdir().unwrap();
    pkcs11_tool(home.path(), RSA_PAIR);
    let report = pkcs11_tool(home.path(), "--login --test");
    assert!(report.contains("SHA256-RSA-PKCS: OK") && report.contains("No errors"), "{report}");
    // Both threads initialize the library, and the second also lists the slots and the token.
    pkcs11_tool(home.path(), "--test-threads IN --test-threads ILGISLT0");
}

#[test]
#[ignore = "needs opensc and gnutls-bin"]
fn p11tool_finds_keys_and_signs_with_them() {
    let home = tempfile::tempdir().unwrap();
    pkcs11_tool(home.path(), RSA_PAIR);
    let pin = ["p11tool", "--set-pin", "example_user:example_pwd", "--provider"];
    let listed = run_tool(home.path(), &pin, "--login --list-all");
    assert!(listed.contains("Label: rsa") && listed.contains("Type: Private key"), "{listed}");
    let signed = run_tool(home.path(), &pin, "--login --test-sign pkcs11:object=rsa;type=private");
    assert!(signed.contains("Verifying against private key parameters... ok"), "{signed}");
}
