//! Tests that commands can't read or write kmu's own files in the cluster's state directory.

use crate::support::{LOGIN, Scratch};

#[test]
fn commands_cannot_access_state_files_under_any_path() {
    let scratch = Scratch::new();
    let run =
        |lines: &str| scratch.run(&["--state", "s", "--strict"], format!("{LOGIN}\n{lines}\n"));
    run("genECCKeyPair -i 2 -l kept\ngenSymKey -t 31 -s 32 -l kept");
    std::os::unix::fs::symlink("s/cluster.sqlite", scratch.path("link")).unwrap();
    std::fs::hard_link(scratch.path("s/cluster.sqlite"), scratch.path("other")).unwrap();
    let names = ["s/cluster.sqlite", "./s/../s/cluster.sqlite", "link", "other"];
    let more = ["s/cluster.sqlite-wal", "s/cluster.sqlite-journal", "s/history"];
    for name in names.iter().chain(&more) {
        for command in [
            "exportPubKey -k 6 -out FILE",
            "exSymKey -k 8 -w 4 -out FILE",
            "getAttribute -o 8 -a 512 -out FILE",
            "sign -f FILE -k 7 -m 17 -out never",
            "imSymKey -f FILE -t 31 -l x -w 4",
            "verify -f FILE -s FILE -k 6 -m 17",
        ] {
            let line = command.replace("FILE", name);
            let finished = run(&line);
            let reason = finished.stderr();
            assert_eq!(finished.status(), 1, "{line}: {}", finished.stdout());
            assert!(reason.contains("it belongs to the cluster's state"), "{line}: {reason}");
        }
    }
    let record = ["--state", "s", "record", "--force", "s/cluster.sqlite"];
    assert_ne!(scratch.run(&record, "listUsers\n").status(), 0);
    assert!(!scratch.path("never").exists());
    assert!(run("findKey").stdout().contains("Total number of keys present 3"));
}
