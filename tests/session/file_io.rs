//! Tests that commands read and write files without losing data or exposing it to other users.

use crate::support::repl::PROMPT;
use crate::support::{LOGIN, Scratch};

/// Commands that generate an AES wrapping key (handle 6) and an AES key to wrap (handle 7).
const KEYS: &str = "genSymKey -t 31 -s 32 -l wrapping\ngenSymKey -t 31 -s 16 -l wrapped\n";

#[test]
fn input_file_can_be_a_pipe() {
    let scratch = Scratch::new();
    let state = |words: &str, input: &str| {
        let words = format!("--state state singlecmd {LOGIN} {words}");
        scratch.run(&words.split(' ').collect::<Vec<_>>(), input).stdout()
    };
    state("genSymKey -t 31 -s 32 -l wrapping", "");
    state("genSymKey -t 31 -s 16 -l wrapped", "");
    let wrap = "wrapKey -w 6 -k 7 -m 10 -out w -aad /dev/stdin";
    assert!(state(wrap, "context").contains("Key Wrapped."));
    assert!(
        !state("unWrapKey -w 6 -f w -m 10", "")
            .contains("returned: 0x00 : HSM Return: SUCCESS\n\n        Key")
    );
    let unwrap = "unWrapKey -w 6 -f w -m 10 -aad /dev/stdin";
    assert!(state(unwrap, "context").contains("Key Unwrapped."));
    assert!(!state(unwrap, "another").contains("Key Unwrapped."));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn iv_and_wrapped_key_are_written_together_or_not_at_all() {
    let scratch = Scratch::new();
    let wrap = "wrapKey -w 6 -k 7 -m 10 -noheader";
    for same in ["-out both -iv_file both", "-out both -iv_file ./both"] {
        let output = scratch.session(&format!("{KEYS}{wrap} {same}"));
        assert!(
            output.contains("Error: IV file (-iv_file) and wrapped key file (-out) are the same."),
            "{output}"
        );
        assert!(!scratch.path("both").exists());
    }
    scratch.write("vector", "old");
    for failing in ["none/key", "/dev/full"] {
        let finished = scratch.run(
            &["--ephemeral", "--strict"],
            format!("{LOGIN}\n{KEYS}{wrap} -out {failing} -iv_file vector\n"),
        );
        assert_eq!(finished.status(), 1);
        assert_eq!(scratch.read("vector"), "old");
        assert!(finished.stderr().contains(&format!(": {failing}: No ")), "{}", finished.stderr());
        assert!(!finished.stderr().contains(".kmu-"));
    }
    assert_eq!(std::fs::read_dir(scratch.path("")).unwrap().count(), 1);
}

#[test]
fn exporting_a_secret_key_over_an_existing_file_makes_the_file_private() {
    use std::fs::Permissions;
    use std::os::unix::fs::PermissionsExt;
    let scratch = Scratch::new();
    let path = scratch.write("key", "old");
    std::fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
    scratch.session(&format!("{KEYS}exSymKey -k 7 -w 4 -out key"));
    let metadata = path.metadata().unwrap();
    assert_eq!((metadata.len(), metadata.permissions().mode() & 0o7777), (16, 0o600));
}

#[test]
fn only_stderr_explains_why_a_key_file_was_rejected() {
    let scratch = Scratch::new();
    let keys = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/support/keys");
    for name in ["encrypted.pem", "ed25519.pem", "ed25519.pub"] {
        std::fs::copy(keys.join(name), scratch.path(name)).unwrap();
    }
    scratch.write("text", "no key");
    for (command, said, reason) in [
        (
            "importPrivateKey -w 4 -f encrypted.pem",
            "failed to read private key from file\n\n",
            "encrypted",
        ),
        ("importPrivateKey -w 4 -f ed25519.pem", "Error: Invalid Key Type -1\n", "neither an RSA"),
        ("importPubKey -f ed25519.pub", "Error: Invalid Key Type -1\n", "neither an RSA"),
        (
            "importPubKey -f text",
            "\n         Failed to read Public Key from file text\n",
            "it has no public key in PEM form",
        ),
    ] {
        let input = format!("{LOGIN}\n{command} -l x\nexit\n");
        let finished = scratch.run(&["--ephemeral"], input);
        assert!(finished.stdout().contains(said), "{command}: {}", finished.stdout());
        assert!(!finished.stdout().contains(reason), "{command}: {}", finished.stdout());
        assert!(finished.stderr().contains(reason), "{command}: {}", finished.stderr());
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn wrapping_keeps_the_old_output_file_if_the_iv_cannot_be_saved() {
    let scratch = Scratch::new();
    let wrap = |vector: &str| {
        format!("wrapKey -k 7 -w 6 -m 10 -noheader -out wrapped -iv_file {vector}\n")
    };
    scratch.session(&format!("{KEYS}{}", wrap("vector")));
    let before = std::fs::read(scratch.path("wrapped")).unwrap();
    for vector in ["/dev/full", "no/such/directory"] {
        let input = format!("{LOGIN}\n{KEYS}{}", wrap(vector));
        let finished = scratch.run(&["--ephemeral"], input);
        assert!(finished.stdout().contains("Failed to write"), "{}", finished.stdout());
        assert!(finished.stderr().contains(vector), "{}", finished.stderr());
        assert_eq!(std::fs::read(scratch.path("wrapped")).unwrap(), before);
    }
}

#[test]
fn file_written_to_stdout_stays_in_order_with_other_output() {
    let scratch = Scratch::new();
    let line = format!(
        "printf '{LOGIN}\\ngenECCKeyPair -i 2 -l x\\nexportPubKey -k 6 -out /dev/stdout\\nlistUsers\\n' \
         | {} --ephemeral",
        env!("CARGO_BIN_EXE_kmu")
    );
    for line in [format!("{line} > log"), format!("{line} | cat > log")] {
        assert!(scratch.shell(&line).status.success());
        let log = scratch.read("log");
        let at = |text: &str| log.find(text).unwrap_or_else(|| panic!("{text}: {log}"));
        assert!(at("public key handle: 6") < at("-----END PUBLIC KEY-----"), "{log}");
        assert!(at("-----END PUBLIC KEY-----") < at("Number Of Users found 6"), "{log}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn endless_input_files_are_rejected() {
    let scratch = Scratch::new();
    for option in ["--faults", "--cluster"] {
        let finished = scratch.run(&["--ephemeral", option, "/dev/zero"], "exit\n");
        assert_eq!(finished.status(), 255);
        assert!(finished.stderr().contains("it is longer than"), "{}", finished.stderr());
    }
    let script = format!(
        "ulimit -v 2000000; echo 'IsValidKeyHandlefile -f /dev/zero' | {} --ephemeral",
        env!("CARGO_BIN_EXE_kmu")
    );
    let printed = String::from_utf8(scratch.shell(&script).stdout).unwrap();
    assert!(printed.contains("error in Reading private key file /dev/zero"), "{printed}");
}

#[test]
fn key_file_that_cannot_be_opened_is_reported_with_the_cause() {
    let finished = Scratch::new().run(&["--ephemeral"], "IsValidKeyHandlefile -f missing.pem\n");
    assert!(finished.stdout().contains("error in opening file missing.pem"));
    assert!(finished.stderr().contains("missing.pem: No such file"), "{}", finished.stderr());
}

#[test]
fn signature_covers_all_of_a_large_file_and_files_over_64_mib_are_rejected() {
    let scratch = Scratch::new();
    let mut image = vec![7; (1 << 24) + 2];
    scratch.write("image", &image);
    image[(1 << 24) + 1] ^= 1;
    scratch.write("other", &image);
    // Create a file just over the 64 MiB limit. It is sparse, so it uses no disk space.
    let long = std::fs::File::create(scratch.path("long")).unwrap();
    long.set_len((64 << 20) + 1).unwrap();
    let lines = "genECCKeyPair -i 2 -l x\nsign -f image -k 7 -m 17 -out signature\n\
                 verify -f image -s signature -k 6 -m 17\nverify -f other -s signature -k 6 -m 17\n\
                 sign -f long -k 7 -m 17 -out never\nverify -f long -s signature -k 6 -m 17\n";
    let finished = scratch.run(&["--ephemeral"], format!("{LOGIN}\n{lines}"));
    let printed = finished.stdout();
    // Skip the banner and the responses to the login, `genECCKeyPair` and `sign`.
    let responses: Vec<_> = printed.split(PROMPT).skip(4).collect();
    assert!(responses[0].contains("Cfm3Verify returned: 0x00"), "{printed}");
    assert!(responses[1].contains("Cfm3Verify returned: 0x1b"), "{printed}");
    assert_eq!(printed.matches("Cfm3Verify returned").count(), 2, "{printed}");
    let reason = "long: it is longer than 67108864 bytes";
    assert_eq!(finished.stderr().matches(reason).count(), 2, "{}", finished.stderr());
    assert!(!scratch.path("never").exists());
}

#[test]
fn mgmt_util_rejects_oversized_files() {
    let scratch = Scratch::new();
    for (name, length) in [("certificate", 1 << 16), ("configuration", 1 << 20)] {
        let file = std::fs::File::create(scratch.path(name)).unwrap();
        file.set_len(length + 1).unwrap();
    }
    let options = ["--ephemeral", "cloudhsm_mgmt_util", "configuration"];
    let finished = scratch.run(&options, "server 0\nstoreCert certificate 4\nexit\nquit\n");
    let said = finished.stdout() + &finished.stderr();
    assert!(said.contains("certificate: it is longer than 65536 bytes"), "{said}");
    assert!(said.contains("configuration: it is longer than 1048576 bytes"), "{said}");
}

#[test]
fn wrapping_a_key_warns_about_flags_that_the_mechanism_ignores() {
    let scratch = Scratch::new();
    scratch.write("context", "context");
    for (words, told) in [
        ("-m 4 -aad context", "-aad has no effect with this mechanism"),
        (
            "-m 4 -aad context -iv_file vector",
            "-aad has no effect with this mechanism; -iv_file has no effect with this mechanism",
        ),
        ("-m 11 -noheader -iv_file vector", "-iv_file has no effect with this mechanism"),
        ("-m 11 -aad context", ""),
        ("-m 10 -aad context -iv_file vector", ""),
    ] {
        assert!(!scratch.path("vector").exists());
        let input = format!("{LOGIN}\n{KEYS}wrapKey -w 6 -k 7 -out wrapped {words}\n");
        let finished = scratch.run(&["--ephemeral"], input);
        assert!(finished.stdout().contains("Key Wrapped."), "{}", finished.stdout());
        assert!(finished.stderr().contains(told), "{}", finished.stderr());
        assert_eq!(finished.stderr().is_empty(), told.is_empty(), "{}", finished.stderr());
    }
}

/// Returns commands that import `KNOWN_KEY` as handle 6 and export it to `out`.
fn export_a_known_key(scratch: &Scratch, out: &str) -> String {
    scratch.write("key.bin", KNOWN_KEY);
    format!("{LOGIN}\\nimSymKey -f key.bin -t 31 -l x -w 4\\nexSymKey -k 6 -w 4 -out {out}\\n")
}

const KNOWN_KEY: &[u8; 16] = b"a key of 16 byte";

fn has_known_key(bytes: &[u8]) -> bool {
    bytes.windows(KNOWN_KEY.len()).any(|window| window == KNOWN_KEY)
}

#[test]
fn inherited_descriptors_can_be_output_files() {
    use std::os::unix::fs::PermissionsExt;
    let scratch = Scratch::new();
    let kmu = env!("CARGO_BIN_EXE_kmu");
    for (out, stream) in [("/dev/fd/3", "3"), ("/proc/self/fd/9", "9")] {
        let lines = export_a_known_key(&scratch, out);
        let script =
            format!("printf before > log; printf '{lines}' | {kmu} --ephemeral {stream}>> log");
        let finished = scratch.shell(&script);
        let printed = String::from_utf8(finished.stdout).unwrap();
        assert!(printed.contains("written to file"), "{printed}");
        let log = std::fs::read(scratch.path("log")).unwrap();
        assert_eq!(log, [b"before", &KNOWN_KEY[..]].concat());
        let mode = scratch.path("log").metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
    }
    let lines = export_a_known_key(&scratch, "/dev/fd/3");
    scratch.write("input", "input");
    let finished = scratch.shell(&format!("printf '{lines}' | {kmu} --ephemeral 3< input"));
    let errors = String::from_utf8(finished.stderr).unwrap();
    assert!(errors.contains("this stream is not open for output"), "{errors}");
    assert_eq!(scratch.read("input"), "input");
    let script = format!("printf '{lines}' | {kmu} --ephemeral 3>&1 > printed | cat > piped");
    assert!(scratch.shell(&script).status.success());
    assert_eq!(std::fs::read(scratch.path("piped")).unwrap(), KNOWN_KEY);
}

#[test]
fn export_to_dev_fd_3_stays_in_order_with_other_writes_to_that_descriptor() {
    let scratch = Scratch::new();
    let lines = export_a_known_key(&scratch, "/dev/fd/3");
    let kmu = env!("CARGO_BIN_EXE_kmu");
    let run = format!("printf '{lines}' | {kmu} --ephemeral");
    scratch.shell(&format!("{{ printf before >&3; {run}; printf after >&3; }} 3> log"));
    let log = std::fs::read(scratch.path("log")).unwrap();
    assert_eq!(log, [b"before", &KNOWN_KEY[..], b"after"].concat());
}

#[test]
fn export_cannot_write_to_stdin_or_to_descriptors_that_kmu_opened_itself() {
    let scratch = Scratch::new();
    let kmu = env!("CARGO_BIN_EXE_kmu");
    // Shell redirections that close descriptors 3 to 9, so that kmu doesn't inherit them.
    let closed: String = (3..10).map(|stream| format!(" {stream}>&-")).collect();
    for stream in [0, 3, 4, 5, 6, 7, 8, 9] {
        let lines = export_a_known_key(&scratch, &format!("/dev/fd/{stream}"));
        let script = format!("rm -rf s; printf '{lines}findKey\\n' | {kmu} --state s{closed}");
        let finished = scratch.shell(&script);
        let printed = String::from_utf8(finished.stdout.clone()).unwrap();
        assert!(!printed.contains("written to file"), "{stream}: {printed}");
        // The export didn't corrupt standard input, so the next command still runs.
        assert!(printed.contains("Total number of keys present 1"), "{stream}: {printed}");
        assert!(!has_known_key(&finished.stdout), "{stream}");
        for file in std::fs::read_dir(scratch.path("s")).unwrap() {
            let file = file.unwrap().path();
            assert!(!has_known_key(&std::fs::read(&file).unwrap()), "{stream}: {}", file.display());
        }
    }
}

/// kmu must not mistake `/proc/PID/fd/1` for its own stdout.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn key_can_be_exported_to_the_stdout_of_another_process() {
    let scratch = Scratch::new();
    let kmu = env!("CARGO_BIN_EXE_kmu");
    let lines = export_a_known_key(&scratch, "/proc/OTHER/fd/1");
    let script = format!(
        "sleep 60 > other & other=$!; printf '{lines}' | sed \"s/OTHER/$other/\" | {kmu} --ephemeral; \
         kill $other"
    );
    let finished = scratch.shell(&script);
    assert!(!has_known_key(&finished.stdout));
    assert_eq!(std::fs::read(scratch.path("other")).unwrap(), KNOWN_KEY);
}

/// Runs the command `line` in kmu as an unprivileged user, and returns its output. If the tests run
/// as root, which can write to any directory, kmu runs as `nobody`.
///
/// `line` can use a key pair (handles 6 and 7) and a secret key (handle 8). `limit` is a `ulimit`
/// command to run before kmu starts, or empty.
fn run_as_nobody(scratch: &Scratch, limit: &str, line: &str) -> String {
    // Other users may not have access to the kmu binary, so run a copy.
    scratch.copy_program();
    let lines =
        format!("{LOGIN}\\ngenECCKeyPair -i 2 -l x\\ngenSymKey -t 31 -s 16 -l x\\n{line}\\n");
    let script = format!("{limit} printf '{lines}' | ./kmu --ephemeral 2>&1");
    let nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"];
    let command = [if is_root() { &nobody[..] } else { &[] }, &["sh", "-c", &script]];
    let command = command.concat();
    let output = std::process::Command::new(command[0])
        .args(&command[1..])
        .current_dir(scratch.path(""))
        .output()
        .unwrap();
    String::from_utf8(output.stdout).unwrap()
}

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// Creates a directory with the permissions `mode`, containing a world-writable file `out`.
fn create_dir_with_file(scratch: &Scratch, directory: &str, mode: u32) {
    use std::os::unix::fs::PermissionsExt;
    let rights = |name: &str, mode| {
        std::fs::set_permissions(scratch.path(name), PermissionsExt::from_mode(mode)).unwrap();
    };
    let file = format!("{directory}/out");
    std::fs::create_dir_all(scratch.path(directory)).unwrap();
    rights("", 0o755);
    rights(directory, 0o755);
    scratch.write(&file, "old");
    rights(&file, 0o666);
    rights(directory, mode);
}

/// Removes a directory even if it is read-only.
fn remove(scratch: &Scratch, directory: &str) {
    use std::os::unix::fs::PermissionsExt;
    let directory = scratch.path(directory);
    std::fs::set_permissions(&directory, PermissionsExt::from_mode(0o755)).unwrap();
    std::fs::remove_dir_all(directory).unwrap();
}

const EXPORT: &str = "exportPubKey -k 6 -out closed/out";

#[test]
fn a_file_that_cannot_be_replaced_is_written_in_place() {
    let scratch = Scratch::new();
    // Try two directories that prevent replacing the output file. The first is read-only. The
    // second has the sticky bit, which protects another user's file; that is the case if the test
    // runs as root.
    for mode in [0o555, 0o1777] {
        create_dir_with_file(&scratch, "closed", mode);
        scratch.write("closed/out", "a longer old content\n".repeat(100));
        let printed = run_as_nobody(&scratch, "", EXPORT);
        assert!(printed.contains("Cfm3ExportPubKey returned: 0x00"), "{printed}");
        let new = scratch.read("closed/out");
        assert!(new.starts_with("-----BEGIN") && new.ends_with("KEY-----\n"), "{new}");
        assert_eq!(std::fs::read_dir(scratch.path("closed")).unwrap().count(), 1);
    }
}

#[test]
fn read_only_file_is_overwritten_only_by_root() {
    let scratch = Scratch::new();
    create_dir_with_file(&scratch, "closed", 0o777);
    scratch.shell("chmod 444 closed/out");
    let printed = run_as_nobody(&scratch, "", EXPORT);
    assert!(printed.contains("closed/out: permission denied"), "{printed}");
    scratch.run(&["--ephemeral", "--login"], format!("genECCKeyPair -i 2 -l key\n{EXPORT}\n"));
    assert_eq!(scratch.read("closed/out").starts_with("-----BEGIN"), is_root());
}

#[test]
fn failed_in_place_write_warns_that_the_file_may_be_incomplete() {
    let scratch = Scratch::new();
    create_dir_with_file(&scratch, "closed", 0o555);
    let printed = run_as_nobody(&scratch, "ulimit -f 0;", EXPORT);
    assert!(printed.contains("Cfm3ExportPubKey returned: 0x31"), "{printed}");
    let reason = "closed/out: File too large (os error 27); the file may be incomplete";
    assert!(printed.contains(reason), "{printed}");
    remove(&scratch, "closed");
}

/// Exports a secret key to an existing file that can be written but not replaced. Checks that the
/// export succeeds if the user owns the file (`is_own`), and fails otherwise. `mode` is the
/// permissions of the file's directory.
fn export_secret_in_place(is_own: bool, mode: u32) {
    use std::os::unix::fs::{MetadataExt, chown};
    let scratch = Scratch::new();
    create_dir_with_file(&scratch, "closed", mode);
    if is_own && is_root() {
        chown(scratch.path("closed/out"), Some(65534), None).unwrap();
    }
    let printed = run_as_nobody(&scratch, "", "exSymKey -k 8 -w 4 -out closed/out");
    assert_eq!(printed.contains("written to file"), is_own, "{printed}");
    assert_eq!(printed.contains("it belongs to another user"), !is_own, "{printed}");
    let found = scratch.path("closed/out").metadata().unwrap();
    let expected = if is_own { (16, 0o600) } else { (3, 0o666) };
    assert_eq!((found.len(), found.mode() & 0o777), expected);
    remove(&scratch, "closed");
}

#[test]
fn secret_key_can_be_exported_to_your_own_file_in_a_read_only_directory() {
    export_secret_in_place(true, 0o555);
}

#[test]
#[ignore = "needs root"]
fn secret_key_is_not_written_into_a_file_that_someone_else_created_as_root() {
    assert!(is_root(), "this test needs root");
    export_secret_in_place(false, 0o555);
    export_secret_in_place(false, 0o1777);
}

#[test]
fn output_path_is_validated_before_the_key_handle_as_in_the_real_client() {
    let scratch = Scratch::new();
    std::fs::create_dir(scratch.path("directory")).unwrap();
    for (line, said) in [
        ("getToken -n 5 -k 99 -u example_user -f none/x", "failed to open the file none/x\n"),
        ("getToken -n 5 -k 99 -u example_user -f new", "Cfm3GetToken returned: 0xa8"),
        ("getCaviumPrivKey -k 99 -out directory", "Failed to open file for writing"),
        ("getCaviumPrivKey -k 99 -out new", "Failed to get key attribute"),
    ] {
        let finished = scratch.run(&["--ephemeral"], format!("{LOGIN}\n{line}\n"));
        assert!(finished.stdout().contains(said), "{}", finished.stdout());
        assert_eq!(finished.stderr().contains(" (os error"), !line.ends_with("new"));
    }
    assert!(!scratch.path("new").exists());
}

#[test]
fn directory_given_as_a_key_file_is_not_called_empty() {
    let scratch = Scratch::new();
    for command in ["importPrivateKey -f key -l x -w 4", "IsValidKeyHandlefile -f key"] {
        let path = scratch.write("key", "");
        let empty = scratch.run(&["--ephemeral", "--login"], command);
        assert!(empty.stderr().contains("key: it is empty"), "{}", empty.stderr());
        std::fs::remove_file(&path).unwrap();

        std::fs::create_dir(&path).unwrap();
        let directory = scratch.run(&["--ephemeral", "--login"], command);
        assert_eq!(directory.stderr(), "kmu: line 1: key: Is a directory\n");
        assert_eq!(directory.stdout(), empty.stdout());
        std::fs::remove_dir(&path).unwrap();
    }
}
