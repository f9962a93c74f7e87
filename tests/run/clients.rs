//! Programs other than shell scripts appear in a report.

use kmu_test_support::{LOGIN, library_path};

use crate::{on_script, report, results, scratch_with};

#[test]
#[ignore = "needs python3-pexpect"]
fn pexpect_session_is_reported() {
    let scratch = scratch_with("/usr/bin/python3 driver.py");
    let driver = format!(
        "import pexpect\ntool = pexpect.spawn('key_mgmt_util')\n\
         for line in ['{LOGIN}', 'deleteKey -k 8', 'exit']:\n \
         tool.expect('Command:'); tool.sendline(line)\ntool.expect(pexpect.EOF)\n"
    );
    scratch.write("driver.py", driver);
    assert_eq!(results(&report(&scratch, &[])), ["deleteKey -k 8: ok"]);
}

#[test]
#[ignore = "needs opensc"]
fn pkcs11_functions_are_reported_and_share_the_faults() {
    let generate = format!(
        "pkcs11-tool --module {} --login --pin example_user:example_pwd --keygen --key-type AES:16 \
         --sensitive --private --label k",
        library_path().display()
    );
    let scratch = scratch_with(&format!("{generate} || {generate}"));
    let report = report(&scratch, &["--fault", "C_GenerateKey: code CKR_DEVICE_ERROR"]);
    let mut generated = results(&report);
    generated.retain(|it| it.starts_with("C_GenerateKey"));
    assert_eq!(generated, ["C_GenerateKey: CKR_DEVICE_ERROR", "C_GenerateKey: ok"], "{report}");
    assert_eq!(report["requests"][0]["client"], "PKCS#11");
    assert_eq!(report["keys"]["added"][0]["label"], "k");
}

#[test]
#[ignore = "needs opensc"]
fn pkcs11_program_whose_requests_all_fail_cannot_be_swept() {
    let library = library_path();
    let login =
        format!("pkcs11-tool --module {} --login --pin bob:wrong_pwd -O", library.display());
    let refused = on_script(&scratch_with(&format!("{login}; :")), "sweep", &[]);
    let reason = "no request succeeded (C_Login: CKR_PIN_INCORRECT)";
    assert!(refused.status() == 2 && refused.stderr().contains(reason), "{}", refused.stderr());
}

#[test]
#[ignore = "needs java"]
fn java_classes_are_reported() {
    let scratch = scratch_with(&format!(
        "KMU_LIBRARY={} HSM_USER=example_user HSM_PASSWORD=example_pwd \
         java -XX:-UsePerfData -cp {}/src/installation/cloudhsm-jce.jar Main.java",
        library_path().display(),
        env!("CARGO_MANIFEST_DIR")
    ));
    scratch.write(
        "Main.java",
        r#"class Main { public static void main(String[] arguments) throws Exception {
            var provider = new com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider();
            var generator = javax.crypto.KeyGenerator.getInstance("AES", provider);
            generator.init(128);
            generator.generateKey();
        } }"#,
    );
    let report = report(&scratch, &[]);
    assert!(results(&report).contains(&String::from("KeyGenerator: ok")), "{report}");
    assert_eq!(report["requests"][0]["client"], "Java");
}
