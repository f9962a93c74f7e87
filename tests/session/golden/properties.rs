//! The guarantees of `kmu test`, on generated suites.

use serde_json::Value;

use super::{ROOT, assert_rejected, bless, snapshot, suite, test};
use crate::support::rng::{Rng, repetitions};
use crate::support::{Finished, Scratch, keys};

const NAMES: [&str; 6] = ["a", "b", "c", "d", "e", "f"];

/// Lines that work in any order after [`ROOT`]. `%` stands for a unique number.
const STEPS: [&str; 10] = [
    "genSymKey -t 31 -s 32 -l k%\nexSymKey -k @k% -w 4 -out message",
    "genSymKey -t 31 -s 16 -l k% -sess\nwrapKey -k @k% -w 4 -m 4 -out out/w\n$ hex out/w",
    "genECCKeyPair -i 5 -l p%\nexportPubKey -k @p% -out a.kmu\n$ cat a.kmu",
    "sign -f message -k private@root -m 17 -out b.golden\n$ hex b.golden",
    "getAttribute -o public@root -a 512 -out attributes",
    "# fails: not extractable\nwrapKey -k private@root -w 4 -m 4 -out wrapped",
    "# kmu: cloudhsm_mgmt_util\nloginHSM CO admin admin_pwd\ndeleteUser -h\n# kmu: --login\nfindKey",
    "exit\n# kmu: --login\ngetHSMInfo",
    "$ keys",
    "$ ls",
];

fn script(rng: &mut Rng) -> String {
    let options = rng.pick(&["", "--seed 7", "--profile aws-3", "--indent tab"]);
    let mut script = format!("# kmu: {options}\n{ROOT}");
    for number in 0..=rng.below(5) {
        script += &(rng.pick(&STEPS).replace('%', &number.to_string()) + "\n");
    }
    script
}

fn generated_suite(rng: &mut Rng) -> Scratch {
    let scratch = suite("");
    for name in NAMES {
        scratch.write(&format!("tests/{name}.kmu"), script(rng));
    }
    scratch
}

#[test]
fn blessed_suite_passes_from_a_copy_in_any_order() {
    for seed in 0..repetitions(4) {
        let mut rng = Rng::new(seed);
        let original = generated_suite(&mut rng);
        bless(&original);

        let copy = Scratch::new();
        for entry in std::fs::read_dir(original.path("tests")).unwrap().map(Result::unwrap) {
            std::fs::copy(entry.path(), copy.path("").join(entry.file_name())).unwrap();
        }
        drop(original);

        let mut scripts = NAMES.map(|name| format!("{name}.kmu"));
        scripts.sort_by_cached_key(|_| rng.next());
        let lines: String = scripts.iter().map(|name| format!("ok    {name}\n")).collect();
        let result = test(&copy, &scripts.each_ref().map(String::as_str));
        assert_eq!(result, (0, lines + "6 passed, 0 failed\n"));
    }
}

#[test]
fn changing_any_word_of_a_golden_file_fails() {
    let word = regex::Regex::new(r"\S+").unwrap();
    for seed in 0..repetitions(1) {
        let mut rng = Rng::new(seed);
        let script = script(&mut rng);
        let scratch = suite(&script);
        let golden = bless(&scratch);

        let words: Vec<_> = word.find_iter(&golden).collect();
        for (index, word) in words.iter().enumerate() {
            let at = word.start() + rng.below(word.len() as u64) as usize;
            let mut changed = golden.clone().into_bytes();
            changed[at] = if changed[at] == b'1' { b'2' } else { b'1' };
            scratch.write(&format!("tests/{index}.kmu"), &script);
            scratch.write(&format!("tests/{index}.golden"), changed);
        }
        let printed = test(&scratch, &[]).1;
        assert!(printed.contains(&format!("\n1 passed, {} failed\n", words.len())), "{script}");
    }
}

#[test]
fn diff_has_every_line_that_bless_changes_and_no_other_file_changes() {
    for seed in 0..repetitions(4) {
        let mut rng = Rng::new(seed);
        let scratch = generated_suite(&mut rng);
        scratch.create_private_dir("tmp");
        let old = bless(&scratch);
        scratch.write("tests/a.kmu", script(&mut rng) + "listUsers\n");
        scratch.write("tests/b.kmu", script(&mut rng) + "deleteKey -k 99\n");
        let run = |options: &[&str]| {
            let mut command = scratch.command(&["test", "--output", "json"]);
            Finished(command.args(options).env("TMPDIR", scratch.path("tmp")).output().unwrap())
        };

        let mut expected = snapshot(&scratch);
        let report: Value = run(&[]).stdout().lines().next().unwrap().parse().unwrap();
        assert!(snapshot(&scratch) == expected);
        assert_eq!(run(&["--bless"]).status(), 1);
        let new = scratch.read("tests/a.golden");
        expected.insert(scratch.path("tests/a.golden"), Some(new.clone().into()));
        assert!(new != old && snapshot(&scratch) == expected);
        assert_eq!(std::fs::read_dir(scratch.path("tests")).unwrap().count(), 2 * NAMES.len() + 1);
        assert_eq!(scratch.read("tests/message"), "hello\n");

        // The old lines plus the added ones are the new lines plus the removed ones.
        let [left, right] = [(&old, "actual"), (&new, "expected")].map(|(text, side)| {
            let mut lines: Vec<_> = text.lines().collect();
            for difference in report["differences"].as_array().unwrap() {
                lines.extend(difference[side].as_array().unwrap().iter().filter_map(Value::as_str));
            }
            lines.sort_unstable();
            lines
        });
        assert_eq!(left, right);
    }
}

#[test]
fn wait_passes_only_if_the_real_tool_would_stop_waiting() {
    let mut rng = Rng::new(0);
    let commands = ["genECCKeyPair -i 2", "genSymKey -t 31 -s 32", "importPubKey -f key.pem"];
    for command in commands {
        let node = rng.below(3);
        let waiting = |outage: &str, marker: &str, timeout: &str| {
            let scratch = suite(format!(
                "# kmu: --login --fault 'node {node} {outage}'\n{marker}\n\
                 {command} -l a -min_srv 3 {timeout}\n"
            ));
            scratch.write("tests/key.pem", keys::file("alice.pub"));
            scratch
        };

        let rollback = "# fails: Rolling back";
        for no_limit in ["", "-timeout 0"] {
            for marker in ["", rollback] {
                let message = "line 3: the real key_mgmt_util waits forever for -min_srv";
                assert_rejected(&waiting("down", marker, no_limit), 1, message);
            }
            bless(&waiting("up_after 3", "", no_limit));
        }
        bless(&waiting("down", rollback, "-timeout 2"));
    }
}
