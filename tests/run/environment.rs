//! The cluster, `PATH`, signals and exit status of a run.

use std::process::Stdio;

use kmu_test_support::{Finished, with_default_signals};
use serde_json::json;

use crate::{command, kmu, on_script, report, results, scratch_with, temporary_files, wait_for};

#[test]
fn exit_status_is_that_of_the_program_or_tells_why_it_did_not_run() {
    let scratch = scratch_with("exit 7");
    scratch.write("plain", "");
    scratch.write("bad.txt", "deleteKey -k 99\n");
    for (arguments, status, message) in [
        ("run ./script", 7, "The program exited with 7."),
        ("run ./script --strict --seed 1", 7, "The program exited with 7."),
        ("run ./plain", 126, "chmod +x"),
        ("run plain", 127, "did you mean ./plain?"),
        ("run", 125, "<PROGRAM>"),
        ("run --seed 1 ./script", 125, "--seed"),
        ("--seed 1 run ./script", 125, "--seed doesn't apply"),
        ("--login run ./script", 125, "use --setup"),
        ("run --state s ./script", 125, "use --from"),
        ("run --from nowhere ./script", 125, "there is no cluster in nowhere"),
        ("run --setup bad.txt ./script", 125, "the setup script bad.txt failed"),
        ("run --faults nothing ./script", 125, "nothing: No such file"),
        ("run --fault sing:down ./script", 125, "unknown command \"sing\""),
        ("run --expect nothing ./script", 125, "create it with --report"),
        ("run --report no/report ./script", 125, "no: No such file"),
    ] {
        let finished = kmu(&scratch, &arguments.split(' ').collect::<Vec<_>>());
        assert_eq!(finished.status(), status, "{arguments}: {}", finished.stderr());
        assert!(finished.stderr().contains(message), "{arguments}: {}", finished.stderr());
    }
}

#[test]
fn run_leaves_the_users_cluster_alone_even_through_sudo_and_from() {
    let scratch = scratch_with("sudo -E -Hn A=b kmu --login deleteKey -k 6 && ! sudo -u root true");
    scratch
        .run(&["--state", "mine", "--login", "genSymKey", "-t", "31", "-s", "16", "-l", "k"], "");
    let keys = || scratch.run(&["--state", "mine", "cluster", "keys"], "").succeeded();
    let before = keys();
    let mut run = command(&scratch, &["run", "--from", "mine", "./script"]);
    let finished = Finished(run.env("KMU_STATE", scratch.path("mine")).output().unwrap());
    finished.succeeded();
    assert!(finished.stderr().contains("  - 6       secret  AES   128 "), "{}", finished.stderr());
    assert!(finished.stderr().contains("-u isn't supported"));
    assert_eq!(keys(), before);
}

#[test]
fn setup_runs_without_faults_and_its_keys_are_on_every_node() {
    let scratch = scratch_with("hsm findSingleKey -k 8 | grep -c 'Node id.*SUCCESS' > nodes");
    let cluster = "faults = ['create: down always', 'node 1 synchronization_delay 900000']";
    scratch.write("cluster.toml", cluster);
    let report = report(&scratch, &["--cluster", "cluster.toml"]);
    assert_eq!(results(&report), ["findSingleKey -k 8: ok"]);
    // Three nodes for the login, and three for the search.
    assert_eq!(scratch.read("nodes"), "6\n");
    assert_eq!(report["keys"], json!({ "added": [], "removed": [] }));
}

#[test]
fn kmu_outlives_interrupts_and_forwards_termination() {
    for (signal, status) in [("TERM", 143), ("HUP", 129), ("ALRM", 142)] {
        let scratch = scratch_with("echo > started; exec sleep 600");
        let mut run = command(&scratch, &["run", "./script"]);
        let child = with_default_signals(&mut run).stderr(Stdio::piped()).spawn().unwrap();
        wait_for(&scratch, "started");
        scratch.shell(&format!("for s in INT QUIT {signal}; do kill -$s {}; done", child.id()));
        let finished = Finished(child.wait_with_output().unwrap());
        assert_eq!(finished.status(), status);
        assert!(finished.stderr().ends_with(&format!("The program was killed by SIG{signal}.\n")));
        assert_eq!(temporary_files(&scratch), 0);
    }
}

#[test]
fn background_processes_fail_after_the_run_and_create_no_cluster() {
    let late = format!("{} --login findKey", kmu_test_support::kmu().display());
    let scratch = scratch_with(&format!(
        "until_over() {{ while [ ! -e over ]; do sleep 0.05; done; }}
        (exec 2>&-; echo findKey; until_over; echo findKey) | (kmu --login > open 2>&1; {late} > late 2>&1; echo $? > done) >&- 2>&- &
        until grep -q 'Cfm3FindKey' open; do sleep 0.05; done 2> /dev/null"
    ));
    on_script(&scratch, "run", &[]).succeeded();
    scratch.write("over", "");
    assert_eq!(wait_for(&scratch, "done"), "255");
    assert!(scratch.read("open").contains("0x40000040"), "{}", scratch.read("open"));
    assert!(scratch.read("late").contains("the kmu run that started this process has ended"));
    assert_eq!(temporary_files(&scratch), 0);
}
