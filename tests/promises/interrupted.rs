//! Killing kmu while the first login migrates a format 1 cluster must not lose keys.

use crate::clusters::{FORMAT_1, OPTIONS, restore};
use crate::support::{LOGIN, Scratch};

/// Checks that the cluster is usable, by signing with a key from the fixture and generating a new
/// key.
fn use_keys(scratch: &Scratch) {
    let lines = format!(
        "{LOGIN}\nsign -f message -k 262177 -m 17 -out new\ngenSymKey -t 31 -s 16 -l new\n"
    );
    scratch.run(&[&OPTIONS[..], &["--strict"]].concat(), lines).succeeded();
}

#[test]
#[ignore = "needs strace"]
fn killed_migration_is_completed_by_the_next_login() {
    for cluster in FORMAT_1 {
        let mut kills = 0;
        for write in (1..).step_by(5) {
            let scratch = restore(cluster);
            let inject = format!("inject=pwrite64:signal=KILL:when={write}");
            let options = ["-f", "-o", "calls", "-e", "trace=pwrite64", "-e", &inject, "--"];
            let login = OPTIONS.into_iter().chain(["singlecmd"]).chain(LOGIN.split(' '));
            let login: Vec<_> = login.chain(["findKey"]).collect();
            let ended = scratch.traced(&options, &login).output().unwrap();
            let keys = scratch.run(&[&OPTIONS[..], &["cluster", "keys"]].concat(), "").stdout();
            assert_eq!(keys.lines().count(), 16, "{write}: {keys}");
            use_keys(&scratch);
            if ended.status.success() {
                break;
            }
            kills += 1;
        }
        assert!(kills > 9, "{kills}");
    }
}
