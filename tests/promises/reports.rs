//! Tests that reports saved by earlier versions of `kmu run` still pass `--expect`.
//!
//! Commit 57baed1e wrote them. Never update them; add new ones instead.

use crate::support::Scratch;

#[test]
fn reports_saved_by_earlier_versions_still_match() {
    let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/promises/reports");
    for tool in ["key_mgmt_util", "cloudhsm_mgmt_util", "cloudhsm-cli"] {
        for format in ["text", "json"] {
            let scratch = Scratch::new();
            scratch.write("keys.txt", include_str!("reports/keys.txt"));
            let [report, script] = [format, "sh"].map(|it| format!("{directory}/{tool}.{it}"));
            let mut run = scratch.command(&["run", "--setup", "keys.txt", "--output", format]);
            run.args(["--fault", "node 2 synchronization_delay 600000"]);
            run.args(["--fault", "deleteKey: stop after"]);
            let output = run.args(["--expect", &report, "--", "sh", &script]).output().unwrap();
            assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        }
    }
}
