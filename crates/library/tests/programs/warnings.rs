//! Tests that the library warns about settings that it ignores, even if logging is off.

use crate::child;
use crate::library::Library;
use cryptoki_sys::*;

crate::child::programs![initialize];

fn initialize() {
    assert_eq!(Library::load().initialize(), CKR_OK);
}

/// Initializes the library in a child process, and returns what it printed to standard error.
///
/// `variable` is set to the path of `file` in the child's home directory. `content` is always
/// written to `$HOME/file`, so pass another name as `file` to test a missing file.
fn stderr_of_initialize(variable: &str, file: &str, content: &str) -> String {
    let home = tempfile::tempdir().unwrap();
    std::fs::write(home.path().join("file"), content).unwrap();
    let mut command = child::command(initialize);
    command.env_clear().env("HOME", home.path());
    let output = command.env(variable, home.path().join(file)).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn ignored_settings_cause_a_warning_on_standard_error() {
    let options = |text| format!(r#"{{"clusters": [{{"cluster": {{"options": {{{text}}}}}}}]}}"#);
    let (config, faults) = ("CLOUDHSM_CONFIG_FILENAME", "KMU_FAULTS");
    for (variable, file, content, expected) in [
        (faults, "missing", "", "doesn't exist yet"),
        ("KMU_FAULT", "file", "", "did you mean KMU_FAULTS?"),
        (faults, "file", "c_sign: down", "did you mean C_Sign?"),
        (faults, "file", "Signatur: down", "did you mean Signature?"),
        (faults, "file", "Any: down", "did you mean any?"),
        ("KMU_PKCS11_LOG", "file/log", "", "Not a directory"),
        (config, "file", &options(r#""ecdh-without-kfd": true"#), "mean ecdh_without_kdf?"),
        (config, "file", &options(r#""default_retry_mode": "Off""#), "must be off or standard"),
    ] {
        let errors = stderr_of_initialize(variable, file, content);
        assert_eq!(errors.matches(expected).count(), 1, "{variable}, {content}: {errors}");
    }
    assert_eq!(
        stderr_of_initialize(faults, "file", "sign: down\nwrapKey: down\nloginHSM: down"),
        ""
    );
    assert_eq!(
        stderr_of_initialize(config, "file", &options(r#""validate_key_at_init": false"#)),
        ""
    );
}
