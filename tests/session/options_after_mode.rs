//! Tests that kmu's own options, such as `--strict`, can follow the subcommands `singlecmd`,
//! `scriptfile`, `record` and `replay`.

use std::os::unix::process::CommandExt;

use crate::support::{LOGIN, Scratch};

#[test]
fn options_can_follow_the_singlecmd_or_scriptfile_argument() {
    let scratch = Scratch::new();
    let run = |line: &str| scratch.run(&line.split(' ').collect::<Vec<_>>(), "");
    let finished = run(&format!("singlecmd --ephemeral {LOGIN} genSymKey -t 31 -s 16 -l x"));
    assert!(finished.stdout().contains("Key Handle: 6"), "{}", finished.stdout());
    assert!(!scratch.path(".local").exists());
    assert_eq!(run("singlecmd findKey --strict --ephemeral").status(), 1);
    scratch.write("script", "findKey\n");
    assert_eq!(run("scriptfile script --ephemeral --strict").status(), 1);
    // After a flag such as `-l`, `--strict` is that flag's value rather than a kmu option.
    let label =
        format!("singlecmd {LOGIN} genSymKey -t 31 -s 16 -l --strict --state s --output json");
    assert!(run(&label).stdout().contains(r#""handle":6"#));
    let found = run(&format!("--state s singlecmd {LOGIN} findKey -l --strict"));
    assert!(found.stdout().contains("number of keys matched from start index 0::0"));
    for wrong in ["--stritc", "--output xml", "--state"] {
        let finished = run(&format!("singlecmd findKey {wrong}"));
        assert_eq!((finished.status(), finished.stdout().as_str()), (2, ""), "{wrong}");
    }
    assert!(!scratch.path(".local").exists());
}

#[test]
fn options_may_follow_the_record_or_replay_subcommand() {
    let scratch = Scratch::new();
    let run = |line: &str, input: &str| scratch.run(&line.split(' ').collect::<Vec<_>>(), input);
    let recorded = run("record s.txt --strict --nonsense", "");
    assert_eq!(recorded.status(), 2);
    let told = recorded.stderr();
    assert!(told.contains("unexpected argument '--nonsense'") && !told.contains("tip"), "{told}");
    assert!(run("replay --bles s.txt", "").stderr().contains("tip: a similar argument exists"));
    assert!(run("replay --strict --help", "").stdout().contains("--bless"));
    let line = "--seed 1 record s.txt --ephemeral --strict --clock=virtual";
    assert_eq!(run(line, "findKey\n").status(), 1);
    assert!(scratch.read("s.txt").starts_with("# kmu: --seed 1 --profile aws-classic --clock"));
    assert!(!scratch.path(".local").exists());
    scratch.write("s.txt", "Command:  exit\n$ openssl version\n");
    assert_eq!(run("replay --bless s.txt --allow-shell", "").status(), 0);
    assert_eq!(run("replay s.txt", "").status(), 2);
    assert_eq!(run("replay --allow-shell s.txt", "").status(), 0);
    // `--fault` options before and after `record` must both apply.
    let faults = ["--fault", "sign: down", "record", "t.txt", "--fault", "max_keys 9"];
    scratch.run(&[&faults[..], &["--ephemeral"]].concat(), "exit\n");
    assert!(scratch.read("t.txt").contains("# fault: sign: down\n# fault: max_keys 9\n"));
}

#[test]
fn azure_tool_treats_trailing_options_as_part_of_the_command() {
    let scratch = Scratch::new();
    let mut command = scratch.command(&["--ephemeral", "singlecmd", "findKey", "--strict"]);
    let output = command.arg0("azcloudhsm_util").output().unwrap();
    assert_eq!(output.status.code(), Some(0));
    assert!(String::from_utf8(output.stdout).unwrap().contains("findKey  --strict"));
}
