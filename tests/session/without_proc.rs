//! Tests kmu on a system without `/proc`, such as macOS or a bare chroot.
//!
//! Each test runs as root in its own mount namespace. It gets a private `/dev`, so that a bug can't
//! damage the real one.
#![cfg(target_os = "linux")]

use crate::support::{Finished, LOGIN, Scratch, kmu, library_path};

/// Hides `/proc` and mounts a private `/dev`. Runs under `sh -e`, so a failed mount stops the test.
const SETUP: &str = "
mount -t tmpfs none /dev
mknod -m 666 /dev/null c 1 3
mknod -m 666 /dev/urandom c 1 9
mkdir /dev/shm
ln -s /proc/self/fd /dev/fd
ln -s /proc/self/fd/1 /dev/stdout
mount -t tmpfs none /proc
";

fn run_without_proc(scratch: &Scratch, script: &str) -> Finished {
    let mut unshare = scratch.program("unshare");
    unshare.args(["--mount", "--propagation", "private", "sh", "-ec", &format!("{SETUP}{script}")]);
    Finished(unshare.env("KMU", kmu()).env("LIBRARY", library_path()).output().unwrap())
}

/// Writes a kmu script named `export`, which imports `KEY` and then exports it to the path `out`.
fn write_export(scratch: &Scratch, out: &str) {
    scratch.write("key", KEY);
    let export = format!("imSymKey -f key -t 31 -l x -w 4\nexSymKey -k 6 -w 4 -out {out}");
    scratch.write("export", format!("{LOGIN}\n{export}\n"));
}

const KEY: &str = "0123456789abcdef";

#[test]
#[ignore = "needs root"]
fn kmu_running_as_root_can_export_a_key_to_an_open_file_descriptor() {
    // These paths must work even though `SETUP` leaves `/dev/stdout` and `/dev/fd` as dangling
    // links and doesn't create `/dev/stderr`.
    for (out, descriptor) in [("/dev/stdout", 1), ("/dev/stderr", 2), ("/dev/fd/3", 3)] {
        let scratch = Scratch::new();
        write_export(&scratch, out);
        let script = format!(
            "{{ echo before >&{descriptor}; \"$KMU\" --ephemeral --strict < export; \
             echo after >&{descriptor}; }} {descriptor}> log; find /dev -type f > created"
        );
        run_without_proc(&scratch, &script).succeeded();
        let log = scratch.read("log");
        assert!(
            log.starts_with("before") && log.contains(KEY) && log.ends_with("after\n"),
            "{log}"
        );
        assert_eq!(scratch.read("created"), "", "{out}");
    }
}

#[test]
#[ignore = "needs root"]
fn kmu_does_not_create_or_replace_files_in_the_dev_directory_even_as_root() {
    let commands = [
        "\"$KMU\" --ephemeral --strict < export",
        "\"$KMU\" --ephemeral record --force \"$path\" < script",
        "\"$KMU\" replay --junit \"$path\" golden.txt",
        "\"$KMU\" --state \"$path\" < script",
        "\"$KMU\" --state \"$path\" cluster init",
        "\"$KMU\" cluster copy state \"$path\"",
        "\"$KMU\" install --root \"$path\"",
    ];
    let paths = [
        "/dev",
        "/dev/missing",
        "/dev/missing/below",
        "/dev/regular",
        "/dev/shm/../missing",
        "missing/../devices/missing",
        "link-to-missing",
        "link-to-regular",
    ];
    for path in paths {
        let scratch = Scratch::new();
        write_export(&scratch, path);
        scratch.write("script", "listUsers\n");
        let attempts = commands.map(|it| format!("! {it} > /dev/null || echo 'succeeded: {it}'"));
        let script = format!(
            "path={path}; echo kept > /dev/regular; ln -s /dev devices
             ln -s /dev/missing link-to-missing; ln -s /dev/regular link-to-regular
             \"$KMU\" --state state record golden.txt < script > /dev/null
             ls -ilA /dev > before
             {}
             ls -ilA /dev | diff before -; cat /dev/regular",
            attempts.join("\n")
        );
        let finished = run_without_proc(&scratch, &script);
        assert_eq!(finished.stdout(), "kept\n", "{path}: {}", finished.stderr());
        assert!(
            finished.stderr().contains("kmu doesn't create or replace files in /dev"),
            "{path}"
        );
    }
}

#[test]
#[ignore = "needs root"]
fn kmu_can_write_state_and_keys_to_dev_shm_when_run_as_root() {
    let scratch = Scratch::new();
    write_export(&scratch, "/dev/shm/key");
    let script = "\"$KMU\" --state /dev/shm/state --strict < export > /dev/null; cat /dev/shm/key";
    assert_eq!(run_without_proc(&scratch, script).succeeded(), KEY);
}

/// Also checks that logging to `/dev/log` creates no file in `/dev`.
#[test]
#[ignore = "needs root and python3"]
fn process_running_as_root_cannot_initialize_two_copies_of_the_pkcs11_library() {
    let script = r#"cp "$LIBRARY" one.so; cp "$LIBRARY" two.so
KMU_PKCS11_LOG=/dev/log python3 -c '
import ctypes
print([ctypes.CDLL(name).C_Initialize(None) for name in ["./one.so", "./two.so"]])'
find /dev -type f"#;
    let expected = format!("[{}, {}]\n", cryptoki_sys::CKR_OK, cryptoki_sys::CKR_GENERAL_ERROR);
    let finished = run_without_proc(&Scratch::new(), script);
    assert_eq!(finished.stdout(), expected, "{}", finished.stderr());
}

#[test]
#[ignore = "needs root"]
fn kmu_running_as_root_ignores_sigint_if_its_parent_did() {
    let scratch = Scratch::new();
    scratch.write("script", "shell kill -INT $PPID\nloginStatus\n");
    let run = "trap '' INT; exec \"$KMU\" --ephemeral --allow-shell scriptfile script";
    let output = run_without_proc(&scratch, run).succeeded();
    assert!(output.contains("No user has logged-in"), "{output}");
}
