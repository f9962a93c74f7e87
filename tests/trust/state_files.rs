//! Tests how kmu handles the files in a state directory, including damaged ones.

use std::os::unix::fs::PermissionsExt;

use crate::state::run;
use crate::support::{LOGIN, Scratch};

#[test]
fn state_files_are_owner_only_and_have_no_plaintext_secrets() {
    let scratch = Scratch::new();
    scratch.run(&["--state", "s", "--seed", "1"], format!("{LOGIN}\ngenECCKeyPair -i 2 -l mark\n"));
    let mode = |name: &str| scratch.path(name).metadata().unwrap().permissions().mode() & 0o777;
    assert_eq!(mode("s"), 0o700);
    let mut content = Vec::new();
    for entry in std::fs::read_dir(scratch.path("s")).unwrap() {
        let entry = entry.unwrap();
        assert_eq!(entry.metadata().unwrap().permissions().mode() & 0o777, 0o600, "{entry:?}");
        content.extend(std::fs::read(entry.path()).unwrap());
    }
    let holds = |part: &[u8]| content.windows(part.len()).any(|window| window == part);
    assert!(holds(b"mark"), "labels are readable, so this is the state");
    assert!(!holds(b"example_pwd"));
    // The state files must not contain the PKCS#8 header of a plaintext P-256 private key.
    assert!(!holds(&[0x30, 0x81, 0x87, 0x02, 0x01, 0x00, 0x30, 0x13]));
}

#[test]
fn world_writable_state_directory_is_rejected() {
    let scratch = Scratch::new();
    run(&scratch, "findKey");
    let directory = scratch.path(".local/share/kmu");
    std::fs::set_permissions(&directory, std::fs::Permissions::from_mode(0o777)).unwrap();
    let finished = scratch.run(&[], "findKey\n");
    assert_eq!(finished.status(), 255);
    assert!(finished.stderr().contains("can be written by other users"), "{}", finished.stderr());
}

#[test]
fn rejected_directory_stays_empty_and_the_suggested_subdirectory_works() {
    let scratch = Scratch::new();
    assert!(scratch.shell("mkdir -m 777 volume").status.success());
    let errors = scratch.run(&["--state", "volume"], "").stderr();
    assert!(errors.ends_with("or use a subdirectory such as volume/kmu\n"), "{errors}");
    assert_eq!(std::fs::read_dir(scratch.path("volume")).unwrap().count(), 0);
    scratch.run(&["--state", "volume/kmu"], "").succeeded();
}

/// The outcome depends on the account that runs the tests, so the shell works out what to expect.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn group_may_write_to_the_state_only_if_it_is_the_private_group_of_the_owner() {
    let scratch = Scratch::new();
    let is_private = scratch.shell(
        r#"user=$(id -un) && group=$(id -g) && [ "$(id -gn)" = "$user" ] &&
        [ "$(awk -F: -v group="$group" '$4 == group { print $1 }' /etc/passwd)" = "$user" ] &&
        ! getent group "$group" | cut -d: -f4 | tr , '\n' | grep -vx -e "$user" -e ''"#,
    );
    let expected = if is_private.status.success() { 0 } else { 255 };
    scratch.run(&["--state", "s"], "").succeeded();
    for change in ["chmod 775 s", "chmod 700 s; chmod 664 s/cluster.sqlite"] {
        assert!(scratch.shell(change).status.success());
        let finished = scratch.run(&["--state", "s"], "");
        assert_eq!(finished.status(), expected, "{change}: {}", finished.stderr());
    }
}

#[test]
fn damaged_database_is_reported_and_not_modified() {
    let scratch = Scratch::new();
    run(&scratch, "genECCKeyPair -i 2 -l x");
    let file = ".local/share/kmu/cluster.sqlite";
    let whole = std::fs::read(scratch.path(file)).unwrap();
    for damaged in
        [b"not a database at all, but long enough to be looked at".to_vec(), whole[..5000].to_vec()]
    {
        std::fs::write(scratch.path(file), &damaged).unwrap();
        let finished = scratch.run(&[], "findKey\n");
        assert_eq!(finished.status(), 255, "{}", finished.stdout());
        assert!(finished.stderr().starts_with("kmu: the cluster state "), "{}", finished.stderr());
        assert_eq!(std::fs::read(scratch.path(file)).unwrap(), damaged);
    }
}

#[test]
fn database_with_a_newer_format_is_rejected() {
    let scratch = Scratch::new();
    run(&scratch, "findKey");
    let file = scratch.path(".local/share/kmu/cluster.sqlite");
    let connection = rusqlite::Connection::open(file).unwrap();
    connection.pragma_update(None, "user_version", 99).unwrap();
    let finished = scratch.run(&[], "findKey\n");
    assert_eq!(finished.status(), 255);
    assert!(finished.stderr().contains("format 99"));
}

#[test]
fn modified_key_record_is_detected() {
    let scratch = Scratch::new();
    run(&scratch, "genECCKeyPair -i 2 -l mine\ngenECCKeyPair -i 2 -l other");
    let file = scratch.path(".local/share/kmu/cluster.sqlite");
    for change in [
        "UPDATE keys SET label = 'his' WHERE handle = 7",
        "UPDATE keys SET owner = 4 WHERE handle = 7; UPDATE keys SET shared_with = ',3,' WHERE handle = 7",
        "UPDATE keys SET modulus = (SELECT modulus FROM keys WHERE handle = 9) WHERE handle = 7",
        "UPDATE keys SET sealed = (SELECT sealed FROM keys WHERE handle = 9) WHERE handle = 7",
        "UPDATE keys SET sealed = x'00' WHERE handle = 7",
        "UPDATE keys SET class = 77 WHERE handle = 7",
    ] {
        let untouched = std::fs::read(&file).unwrap();
        rusqlite::Connection::open(&file).unwrap().execute_batch(change).unwrap();
        let output = run(&scratch, "getAttribute -o 7 -a 512 -out never");
        assert!(output.contains("Cfm3GetAttribute returned: 0xbd"), "{change}: {output}");
        assert!(!scratch.path("never").exists());
        for suffix in ["-wal", "-shm"] {
            let _ = std::fs::remove_file(
                scratch.path(&format!(".local/share/kmu/cluster.sqlite{suffix}")),
            );
        }
        std::fs::write(&file, untouched).unwrap();
    }
    assert!(run(&scratch, "findSingleKey -k 7").contains("Cfm3FindKey returned: 0x00"));
}

#[test]
fn full_disk_is_reported_and_leaves_the_keys_unchanged() {
    let scratch = Scratch::new();
    run(&scratch, "genECCKeyPair -i 2 -l first");
    // `ulimit -f` simulates a full disk. SIGXFSZ is ignored, so that the write fails with an error
    // instead of killing the process.
    let script = format!(
        "trap '' XFSZ; ulimit -f 1; printf '{LOGIN}\\ngenECCKeyPair -i 2 -l second\\nfindKey\\n' | {} 2>&1",
        env!("CARGO_BIN_EXE_kmu")
    );
    let output = scratch.program("sh").args(["-c", &script]).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(!text.contains("panicked"), "{text}");
    assert!(!text.contains("public key handle"), "{text}");
    assert!(text.contains("kmu: "), "{text}");
    let after = run(&scratch, "findKey\ngenECCKeyPair -i 2 -l third");
    assert!(after.contains("Total number of keys present 2\n"), "{after}");
}
