//! Java programs that share a cluster with the command-line tools.

use std::path::Path;
use std::process::Command;

use super::support::Scratch;

/// Runs `command` with the scratch directory as its home and working directory. Asserts that it
/// succeeds, and returns its standard output.
fn run(scratch: &Scratch, command: &mut Command) -> String {
    command.current_dir(scratch.path("")).env("HOME", scratch.path(""));
    command.env("KMU_STATE", scratch.path("state")).env("KMU_JAVA_LOG", scratch.path("log"));
    let output = command.output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{}{errors}", String::from_utf8_lossy(&output.stdout));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[ignore = "needs java"]
fn java_app_decrypts_files_after_a_lost_connection_and_after_a_key_is_rewrapped() {
    let scratch = Scratch::new();
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let program = Path::new(env!("CARGO_BIN_EXE_kmu"));
    let application = |step| {
        let mut java = Command::new("java");
        java.arg("-cp").arg(package.join("src/installation/cloudhsm-jce.jar"));
        java.arg(package.join("crates/library/tests/java/Application.java")).arg(step);
        java.env("KMU_LIBRARY", kmu_test_support::library_path());
        java.env("HSM_USER", "example_user").env("HSM_PASSWORD", "example_pwd");
        run(&scratch, java.env("KMU_FAULTS", scratch.path("faults")))
    };
    let tool = |line: &str| {
        let mut tool = Command::new(program);
        tool.arg("cloudhsm-cli").args(line.split(' '));
        tool.env("CLOUDHSM_ROLE", "crypto-user").env("CLOUDHSM_PIN", "example_user:example_pwd");
        run(&scratch, &mut tool);
    };
    scratch.write("faults", "node 1 down\nCipher: pass times 20\nCipher: down\n");
    assert_eq!(application("encrypt"), "lost connections: 1\n");
    assert_eq!(application("decrypt"), "lost connections: 1\n");

    let wrapped = std::fs::read(scratch.path("key7")).unwrap();
    tool(
        "key unwrap aes-zero-pad --filter attr.label=master --key-type-class aes --label opened \
         --data-path key7",
    );
    std::fs::remove_file(scratch.path("key7")).unwrap();
    tool(
        "key wrap aes-zero-pad --payload-filter attr.label=opened --wrapping-filter \
         attr.label=master --path key7",
    );
    assert_eq!(std::fs::read(scratch.path("key7")).unwrap(), wrapped);
    scratch.write("faults", "");
    assert_eq!(application("decrypt"), "lost connections: 0\n");
}

#[test]
#[ignore = "needs java"]
fn running_program_logs_in_again_after_its_user_or_cluster_is_recreated() {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let program = Path::new(env!("CARGO_BIN_EXE_kmu"));
    let jar = package.join("src/installation/cloudhsm-3.jar");
    let make = r#"
        export CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:admin_pwd
        user='--username carol --role crypto-user'
        case $1 in
            user) "$KMU" cloudhsm-cli user delete $user ;;
            cluster) rm -r state; "$KMU" cluster init ;;
            *) "$KMU" cluster init ;;
        esac
        "$KMU" cloudhsm-cli user create $user --password carols_pwd"#;
    for client in ["3", "5"] {
        let scratch = Scratch::new();
        run(&scratch, Command::new("sh").args(["-ec", make]).env("KMU", program));
        let source = |name| package.join("crates/library/tests/java").join(name);
        let mut javac = Command::new("javac");
        javac.args(["-d", ".", "-cp"]).arg(&jar).args(["Anew.java", "Checks.java"].map(source));
        run(&scratch, &mut javac);
        let mut java = Command::new("java");
        java.args(["-cp", &format!("{}:.", jar.display()), "Anew", client, make]);
        java.env("KMU_LIBRARY", kmu_test_support::library_path());
        java.env("HSM_USER", "carol").env("HSM_PASSWORD", "carols_pwd");
        java.env("HSM_PARTITION", "PARTITION_1").env("KMU", program);
        assert_eq!(run(&scratch, &mut java), "done\n");
    }
}
