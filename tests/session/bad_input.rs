//! Tests how kmu handles invalid input lines, arguments and cluster files. An invalid input line
//! must be rejected, change nothing, and leave the session running.

use crate::support::repl::PROMPT;
use crate::support::{LOGIN, Scratch};

/// Sends `bytes` after a login, and checks that the user is still logged in and that no key was
/// created. Returns the response to `bytes`.
fn feed(bytes: &[u8]) -> String {
    let scratch = Scratch::new();
    let input = [LOGIN.as_bytes(), b"\n", bytes, b"\nfindKey\nloginStatus\nexit\n"].concat();
    let output = scratch.run(&["--ephemeral"], input).succeeded();
    let responses: Vec<_> = output.split(PROMPT).collect();
    let [_banner, _login, response, keys, status, _exit] = responses[..] else {
        panic!("{output}")
    };
    assert!(keys.starts_with("\nTotal number of keys present 0\n"), "{output}");
    assert_eq!(status, "\n        CU has logged-in\n");
    response.to_owned()
}

fn error(message: &str) -> String {
    format!("\n        Error: {message}\n")
}

#[test]
fn invalid_utf8_and_nul_bytes_are_rejected() {
    assert_eq!(feed(b"genECCKeyPair -i 2 -l \xff\xfe"), error("the line is not valid UTF-8."));
    assert_eq!(feed(b"genECCKeyPair -i 2 -l a\0b"), error("the line holds a NUL byte."));
}

#[test]
fn ten_megabyte_line_is_rejected() {
    let line = [b"genECCKeyPair -i 2 -l ".to_vec(), vec![b'x'; 10_000_000]].concat();
    assert_eq!(feed(&line), error("the line is longer than 65536 bytes."));
}

#[test]
fn overlong_label_and_id_are_rejected() {
    let line = format!("genECCKeyPair -i 2 -l {}", "x".repeat(10_000));
    assert!(feed(line.as_bytes()).starts_with(&error("Key label (-l) is longer than 127 bytes.")));
    let line = format!("genECCKeyPair -i 2 -l x -id {}", "x".repeat(128));
    assert!(feed(line.as_bytes()).starts_with(&error("Key ID (-id) is longer than 127 bytes.")));
}

#[test]
fn line_with_too_many_words_is_rejected() {
    let line = format!("genECCKeyPair -i 2 -l x {}", "-sess ".repeat(200));
    assert_eq!(feed(line.as_bytes()), error("the line has more than 98 words."));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn command_fails_cleanly_if_its_output_file_cannot_be_written() {
    let scratch = Scratch::new();
    scratch.write("keep", "precious");
    std::fs::create_dir(scratch.path("folder")).unwrap();
    for file in ["no/such/folder", "folder", "/dev/full", "keep/below", ""] {
        let output = scratch.session(&format!(
            "genECCKeyPair -i 2 -l x\ngetAttribute -o 7 -a 512 -out '{file}'\nfindKey"
        ));
        assert!(
            output.contains("Failed to open file\n \n        Cfm3GetAttribute returned: 0x30"),
            "{file}: {output}"
        );
        assert!(output.contains("Total number of keys present 2\n"), "{file}: {output}");
    }
    assert_eq!(scratch.read("keep"), "precious");
    assert_eq!(std::fs::read_dir(scratch.path("")).unwrap().count(), 2, "nothing was left behind");
}

#[test]
fn non_utf8_argument_is_rejected() {
    use std::os::unix::ffi::OsStrExt;
    let scratch = Scratch::new();
    let mut command = scratch.command(&["--ephemeral", "singlecmd", "findKey", "-l"]);
    let output = command.arg(std::ffi::OsStr::from_bytes(b"\xff")).output().unwrap();
    assert_eq!(output.status.code(), Some(255));
    assert!(String::from_utf8_lossy(&output.stderr).contains("is not valid UTF-8"));
}

#[test]
fn kmu_exits_with_255_if_the_cluster_file_is_invalid() {
    let scratch = Scratch::new();
    for (content, expected) in [
        ("fips = true", "line 1: "),
        ("[[node]]\nid = 'zero'", "line 2: "),
        ("[[user]]\nname = 'a'\ntype = 'CU'\npassword = 'short'", "7 to 32 bytes"),
        ("\u{0}", "line 1: "),
    ] {
        scratch.write("cluster.toml", content);
        let finished = scratch.run(&["--ephemeral", "--cluster", "cluster.toml"], "");
        assert_eq!(finished.status(), 255, "{content}");
        assert!(finished.stderr().contains(expected), "{content}: {}", finished.stderr());
        assert!(finished.stderr().starts_with("kmu: cluster file cluster.toml: "));
    }
    let finished = scratch.run(&["--ephemeral", "--cluster", "none"], "");
    assert_eq!(finished.status(), 255);
}
