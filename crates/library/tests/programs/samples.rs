//! Compiles and runs C programs that use the same features as AWS's samples.

use std::path::Path;
use std::process::Command;

#[test]
#[ignore = "needs a C compiler"]
fn c_sample_programs_compile_and_run() {
    let library = kmu_test_support::library_path();
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/samples");
    let mut count = 0;
    for name in ["sessions", "objects", "data", "wrapping", "derivation"] {
        let home = tempfile::tempdir().unwrap();
        // Write a cluster file that turns FIPS mode off, because `tests/samples/data.c` uses Triple
        // DES.
        let cluster = home.path().join("cluster.toml");
        std::fs::write(&cluster, "fips_mode = false\n").unwrap();
        let program = home.path().join(name);
        let mut compiler = Command::new("cc");
        compiler.args(["-std=gnu11", "-Wall", "-Wextra", "-Werror", "-o"]).arg(&program);
        compiler.arg(samples.join(name).with_extension("c")).arg("-ldl");
        assert!(compiler.status().unwrap().success(), "{name}");
        let mut run = Command::new(program);
        run.arg("--library").arg(&library).args(["--pin", "example_user:example_pwd"]);
        run.env_remove("KMU_STATE").env("HOME", home.path()).env("KMU_CLUSTER", cluster);
        let output = run.output().unwrap();
        assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
        count += 1;
    }
    assert_eq!(count, std::fs::read_dir(samples).unwrap().count() - 1, "each file is a sample");
}
