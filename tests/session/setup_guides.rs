//! Runs the cluster setup guides in scripts/guides, from a new cluster through the first signature.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;

use crate::support::Scratch;

/// Programs that the guides call, replaced with no-op stubs.
const STUBS: [&str; 4] = ["service", "start", "systemctl", "yum"];

const SUDO: &str = "#!/bin/sh\n[ \"$1\" = -E ] && shift\nexec \"$@\"\n";

/// Creates a scratch directory to run a setup guide in. It has a cluster from
/// `kmu cluster init --factory`, the files from `kmu install` in `root/`, and stubs for `sudo` and
/// the `STUBS` programs in `bin/`.
fn new_machine() -> Scratch {
    let scratch = crate::new_scratch();
    for words in [&["cluster", "init", "--factory"][..], &["install", "--root", "root"]] {
        scratch.run(words, "").succeeded();
    }
    fs::create_dir(scratch.path("bin")).unwrap();
    let programs = STUBS.map(|name| (name, "#!/bin/sh\n"));
    for (name, text) in programs.into_iter().chain([("sudo", SUDO)]) {
        scratch.write_script(&format!("bin/{name}"), text);
    }
    scratch
}

/// Runs the script `guide` with `sh -eu`, so it stops at the first failure.
fn follow(machine: &Scratch, guide: &str) -> Output {
    let installed = machine.path("root/opt/cloudhsm");
    let text = guide.replace("/opt/cloudhsm", installed.to_str().unwrap());
    let mut shell = machine.program("sh");
    shell.args(["-eu", "-c", &format!("exec 2>&1\n{text}")]);
    // The engine is installed in the scratch directory, where OpenSSL doesn't look by default.
    shell.env("OPENSSL_ENGINES", installed.join("lib"));
    shell.envs(machine.cluster().map(|url| ("KMU_STATE", url)));
    shell.output().unwrap()
}

fn guides() -> Vec<PathBuf> {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/session/scripts/guides");
    fs::read_dir(directory).unwrap().map(|file| file.unwrap().path()).collect()
}

#[test]
#[ignore = "needs openssl, opensc, expect and jq"]
fn setup_guides_run_and_produce_a_valid_signature() {
    let guides = guides();
    assert!(guides.len() > 4);
    let failure = |guide: &PathBuf| {
        let output = follow(&new_machine(), &fs::read_to_string(guide).unwrap());
        let text = String::from_utf8_lossy(&output.stdout);
        let is_signed = text.ends_with(": OK\n") || text.ends_with("Verified OK\n");
        (!output.status.success() || !is_signed).then(|| format!("{}: {text}", guide.display()))
    };
    let failures: Vec<_> = guides.iter().filter_map(failure).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
#[ignore = "needs openssl and jq"]
fn setup_guide_for_sdk_3_still_works_after_translation_to_sdk_5() {
    let machine = new_machine();
    let guide = guides().into_iter().find(|guide| guide.ends_with("aws_2018.sh")).unwrap();
    let text = fs::read_to_string(guide).unwrap();
    // Drop the `yum install` lines: they name SDK 3 packages, which `translate` leaves for the user
    // to update.
    let lines = text.lines().filter(|line| !line.contains("yum install"));
    let old = lines.map(|line| format!("{line}\n")).collect::<String>();
    machine.write("old.sh", old);
    let translation = machine.run(&["translate", "old.sh"], "");
    let passwords = "ADMIN_NEW_PASSWORD=officer_pwd WEB_SERVER_PASSWORD=server_pwd\n";
    let new = passwords.to_owned() + &translation.stdout();
    assert_eq!(translation.status(), 0, "{new}");
    let output = follow(&machine, &new);
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && text.ends_with(": OK\n"), "{text}\n{new}");
}
