//! Tests which cluster kmu uses under `sudo`, and who owns the files that it creates. These tests
//! must run as root.

use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::process::{Command, Output};

use crate::support::Scratch;

/// The UID of the unprivileged user who calls `sudo` in these tests.
const USER: u32 = 65_534;

/// Creates a scratch directory that belongs to root, with a copy of kmu that `USER` can run.
fn scratch() -> Scratch {
    assert!(rustix::process::geteuid().is_root(), "this test needs root");
    let scratch = Scratch::new();
    std::fs::set_permissions(scratch.path(""), PermissionsExt::from_mode(0o755)).unwrap();
    scratch.copy_program();
    scratch
}

fn command(scratch: &Scratch, arguments: &str) -> Command {
    let mut command = scratch.program(scratch.path("kmu"));
    command.args(arguments.split(' '));
    command
}

fn with_sudo(scratch: &Scratch, arguments: &str) -> Output {
    command(scratch, arguments).env("SUDO_UID", USER.to_string()).output().unwrap()
}

#[test]
#[ignore = "needs root"]
fn output_files_are_written_as_root_but_the_cluster_belongs_to_the_user() {
    let scratch = scratch();
    scratch
        .write("lines", "loginHSM CO admin admin_pwd\nserver 0\ngetCertReq P1.csr\nexit\nquit\n");
    scratch.write(
        "script",
        "shell echo home $HOME\nloginHSM -u CU -s example_user -p example_pwd\n\
         genSymKey -t 31 -s 32 -l mine\n",
    );
    // Run `getCertReq` as if under `sudo`. It must write `P1.csr` as root, because the working
    // directory belongs to root.
    let lines = std::fs::File::open(scratch.path("lines")).unwrap();
    let officer = command(&scratch, "--state a/state cloudhsm_mgmt_util")
        .env("SUDO_UID", USER.to_string())
        .stdin(lines)
        .output()
        .unwrap();
    assert!(String::from_utf8_lossy(&officer.stdout).contains("getCertReq success"), "{officer:?}");
    assert_eq!(scratch.path("P1.csr").metadata().unwrap().uid(), 0);
    let session = with_sudo(&scratch, "--state a/state --allow-shell scriptfile script");
    let text = String::from_utf8(session.stdout).unwrap();
    assert!(text.contains(&format!("home {}", scratch.path("").display())), "{text}");
    for name in ["a", "a/state", "a/state/cluster.sqlite"] {
        assert_eq!(scratch.path(name).metadata().unwrap().uid(), USER, "{name}");
    }
    let find =
        "--state a/state singlecmd loginHSM -u CU -s example_user -p example_pwd findKey -l mine";
    let found = command(&scratch, find).uid(USER).gid(USER).output().unwrap();
    assert!(String::from_utf8_lossy(&found.stdout).contains("keys present 1"), "{found:?}");
}

#[test]
#[ignore = "needs root"]
fn sudo_does_not_fall_back_to_the_root_cluster_if_the_caller_has_no_home() {
    let scratch = scratch();
    // The user who calls `sudo` has no home directory, so kmu must fail and suggest `--state`.
    let refused = with_sudo(&scratch, "cluster init");
    assert!(String::from_utf8_lossy(&refused.stderr).contains("--state"), "{refused:?}");
    assert!(!scratch.path(".local").exists());
}

#[test]
#[ignore = "needs root"]
fn cluster_files_keep_their_owner_when_root_uses_them() {
    let scratch = scratch();
    assert!(with_sudo(&scratch, "--state s cluster init").status.success());
    let line = "--state s singlecmd loginHSM -u CU -s example_user -p example_pwd listUsers";
    assert!(command(&scratch, line).output().unwrap().status.success());
    // A cluster that root creates in the user's directory belongs to the user.
    std::fs::create_dir(scratch.path("t")).unwrap();
    std::os::unix::fs::chown(scratch.path("t"), Some(USER), None).unwrap();
    assert!(command(&scratch, "--state t cluster init").output().unwrap().status.success());
    for directory in ["s", "t"] {
        for file in std::fs::read_dir(scratch.path(directory)).unwrap() {
            assert_eq!(file.unwrap().metadata().unwrap().uid(), USER, "{directory}");
        }
    }
}
