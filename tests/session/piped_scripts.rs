//! Scripts on standard input and in files: comments, `shell` lines, echo and warnings.

use crate::support::{LOGIN, Scratch};

#[test]
fn strict_mode_skips_comments() {
    let scratch = Scratch::new();
    let script = format!("# Log in\n{LOGIN}\n  # the 'key\n\t#\ngenSymKey -t 31 -s 32 -l #1\n");
    scratch.write("script", &script);
    for mode in [&[][..], &["scriptfile", "script"]] {
        let strict = scratch.run(&[&["--ephemeral", "--strict"], mode].concat(), &script);
        assert!(strict.succeeded().contains("Key Handle: 6"));
        assert_eq!(strict.stderr(), "");
        let lenient = scratch.run(&[&["--ephemeral"], mode].concat(), &script);
        assert!(lenient.succeeded().contains("Help Commands Available"));
        assert!(lenient.stderr().contains("--strict"), "{}", lenient.stderr());
    }
    let script = " # Users\nlistUsers\n";
    scratch.run(&["--ephemeral", "--strict", "cloudhsm_mgmt_util"], script).succeeded();
    let lenient = scratch.run(&["--ephemeral", "cloudhsm_mgmt_util"], script);
    assert!(lenient.stderr().contains("--strict"), "{}", lenient.stderr());
}

#[test]
fn a_label_never_runs_as_a_program() {
    let scratch = Scratch::new();
    let lines = "genSymKey -t 31 -s 32 -l \"a shell touch ran #\"\n # shell touch ran\n";
    scratch.write("script", format!("{LOGIN}\n{lines}  shell touch wanted\n"));
    let mut command = scratch.command(&["--allow-shell", "scriptfile", "script"]);
    assert!(command.env("PATH", "/usr/bin:/bin").output().unwrap().status.success());
    assert!(scratch.path("wanted").exists() && !scratch.path("ran").exists());
    assert!(scratch.run(&["cluster", "keys"], "").stdout().contains("a shell touch ran #"));
}
