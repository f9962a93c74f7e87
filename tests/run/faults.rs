//! The fault counter and the clock that a run's processes share.

use kmu_test_support::rng::{Rng, repetitions};
use kmu_test_support::{Finished, LOGIN};
use serde_json::json;

use crate::{command, kmu, on_script, report, results, scratch_with, write_script};

/// A list of commands gets the same results under the same request faults, whether it runs in one
/// process outside a run, or in one process per command within a run.
#[test]
fn commands_get_the_same_results_in_one_process_as_in_many() {
    const COMMANDS: [&str; 5] = [
        "genSymKey -t 31 -s 16 -l k",
        "genECCKeyPair -i 2 -l p",
        "findKey",
        "deleteKey -k 6",
        "getKeyInfo -k 7",
    ];
    const TARGETS: [&str; 6] = ["create", "find", "read", "genSymKey", "deleteKey", "findKey"];
    const ACTIONS: [&str; 6] =
        ["pass", "code 0xbc", "stop before", "stop after", "down times 2", "node 1 down"];
    let mut rng = Rng::from_environment("PROPTEST_RNG_SEED", 82);
    let mut failures = 0;
    for _ in 0..repetitions(8) {
        let commands: Vec<_> = (0..8).map(|_| *rng.pick(&COMMANDS)).collect();
        let faults = (0..4).map(|_| format!("{}: {}\n", rng.pick(&TARGETS), rng.pick(&ACTIONS)));
        let faults: String = faults.collect();
        let each: Vec<_> =
            commands.iter().map(|it| format!("kmu --output json --login {it}")).collect();
        let scratch = scratch_with(&each.join("\n"));
        scratch.write("faults", &faults);
        let many = kmu(&scratch, &["run", "--faults", "faults", "./script"]).stdout();
        let options = ["--ephemeral", "--output", "json", "--login", "--faults", "faults"];
        let one = scratch.run(&options, commands.join("\n")).succeeded();
        assert_eq!(many, one, "{commands:?} under {faults}");
        failures += usize::from(one.contains("Key storage is not available"));
    }
    assert!(failures > 0);
}

#[test]
fn parallel_processes_share_the_counts_and_get_distinct_numbers() {
    let scratch =
        scratch_with("for i in 1 2 3 4 5 6 7 8; do hsm findKey -l $i > /dev/null & done; wait");
    let report = report(&scratch, &["--fault", "findKey: code 0xbc times 3"]);
    assert_eq!(results(&report).iter().filter(|it| it.ends_with("0xbc")).count(), 3);
    let calls = report["requests"].as_array().unwrap();
    assert_eq!(calls.iter().map(|it| it["times"].as_u64().unwrap()).sum::<u64>(), 16);
    let mut numbers: Vec<_> = calls.iter().map(|it| it["numbers"][0].as_u64().unwrap()).collect();
    numbers.sort_unstable();
    assert!(numbers.windows(2).all(|pair| pair[0] < pair[1]), "{numbers:?}");
}

#[test]
fn request_n_fails_that_request_and_works_only_in_a_run() {
    let scratch = scratch_with("hsm deleteKey -k 6; hsm deleteKey -k 7; hsm deleteKey -k 8");
    scratch.write("faults", "request 4: stop after\nrequest 99: down\n");
    let report = report(&scratch, &["--faults", "faults", "--fault", "request 6: code 0xbc"]);
    let expected = ["deleteKey -k 6: ok", "deleteKey -k 7: 0x40000040", "deleteKey -k 8: 0xbc"];
    assert_eq!(results(&report), expected);
    assert_eq!(report["keys"]["removed"].as_array().unwrap().len(), 2);
    assert_eq!(report["warnings"], json!(["the fault \"request 99: down\" was never triggered"]));
    let outside = scratch.run(&["--ephemeral", "--fault", "request 1: down"], "");
    assert!(outside.status() == 255 && outside.stderr().contains("works only in kmu run"));
}

#[test]
fn skipped_waits_and_sleeps_advance_one_clock() {
    // Each command waits for ten minutes, and the node recovers during the second wait.
    let generate = "hsm genSymKey -t 31 -s 16 -l k -min_srv 3 -timeout 600";
    let scratch = scratch_with(&format!("{generate}; {}", generate.replace("-l k", "-l j")));
    let waited = report(&scratch, &["--fault", "node 1 up_after 900000"]);
    let codes: Vec<_> = results(&waited).iter().map(|it| it.ends_with(": ok")).collect();
    assert_eq!(codes, [false, true], "{waited}");
    assert_eq!(waited["warnings"], json!([]));

    write_script(&scratch, "sleep 0.3; hsm findKey | grep -c 0x30000085 > down");
    for clock in ["virtual", "system"] {
        on_script(&scratch, "run", &["--clock", clock, "--fault", "node 1 down_after 250"]);
        assert_ne!(scratch.read("down"), "0\n", "{clock}");
    }
    let never = report(&scratch, &["--fault", "node 1 down_after 9000000"]);
    assert_eq!(
        never["warnings"],
        json!(["the fault \"node 1 down_after 9000000\" was never triggered"])
    );
}

#[test]
fn clock_variable_skips_waits_outside_a_run() {
    let scratch = scratch_with("");
    let line = format!(
        "--ephemeral singlecmd {LOGIN} genSymKey -t 31 -s 16 -l k -min_srv 3 -timeout 3000"
    );
    let arguments: Vec<_> = ["--fault", "node 1 down"].into_iter().chain(line.split(' ')).collect();
    let output = command(&scratch, &arguments).env("KMU_CLOCK", "virtual").output().unwrap();
    assert!(Finished(output).succeeded().contains("Rolling back"));
}

#[test]
fn unfinished_outage_is_described_as_such_and_matches_an_older_report() {
    let scratch = scratch_with("hsm findKey");
    let fault = "--fault=node 1 up_after 900000";
    on_script(&scratch, "run", &[fault, "--report", "new"]).succeeded();
    let wording = "is unfinished: the outage began, but didn't end";
    assert!(scratch.read("new").contains(wording));

    scratch.write("old", scratch.read("new").replace(wording, "was never triggered"));
    for saved in ["old", "new"] {
        on_script(&scratch, "run", &[fault, "--expect", saved]).succeeded();
    }
}
