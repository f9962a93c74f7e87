//! Tables of trials and their judgments. `test_support` explains the notation for runs.

use super::test_support::Model;
use super::{Evidence, Judgment, TrialVerdict, judge, judge_second_run};
use crate::run::sweep::comparison::Comparison;
use crate::run::sweep::observation::Observation;
use crate::run::sweep::options::Varying;
use crate::run::sweep::outcome::Damage;
use crate::run::sweep::trial::Trial;

/// The first new handle in the `handles` trial, 43981 in decimal.
const SCATTERED_HANDLE: u64 = 0xabcd;

struct Program {
    normal: Observation,
    has_check: bool,
    varying: &'static [Varying],
}

fn normally(steps: &str) -> Program {
    Program { normal: Model::new().run(steps), has_check: false, varying: &[] }
}

impl Program {
    fn with_check(self) -> Self {
        Self { has_check: true, ..self }
    }

    fn varying(self, varying: &'static [Varying]) -> Self {
        Self { varying, ..self }
    }

    /// Each case is a trial's name, its `run` or `run | rerun`, and the expected judgment.
    #[track_caller]
    fn judges(&self, cases: &[(&str, &str, &str)]) {
        for (trial, runs, expected) in cases {
            assert_eq!(
                describe(self.judge(trial.parse().unwrap(), runs)),
                *expected,
                "{trial}: {runs}"
            );
        }
    }

    fn judge(&self, trial: Trial, runs: &str) -> Judgment {
        let mut model = Model::new();
        let before = &model.snapshot();
        if trial == Trial::Handles {
            model.next_handle = SCATTERED_HANDLE;
        }

        let runs: Vec<_> = runs.split('|').map(|steps| model.run(steps)).collect();
        judge(&Evidence {
            trial,
            before,
            normal: &self.normal,
            run: &runs[0],
            rerun: runs.get(1),
            comparison: Comparison { initial: before, varying: self.varying },
            has_check: self.has_check,
        })
    }
}

fn describe(judgment: Judgment) -> String {
    let (name, damage) = match judgment {
        Judgment::Found(verdict, damage) => (format!("{verdict:?}"), damage),
        Judgment::HalfDone(damage) => (String::from("HalfDone"), damage),
        other => (format!("{other:?}"), Vec::new()),
    };
    let details: Vec<_> = damage.iter().map(shortened).collect();
    if details.is_empty() { name } else { format!("{name}: {}", details.join("; ")) }
}

fn shortened(damage: &Damage) -> String {
    match damage {
        Damage::UndoneWork => String::from("skipped work"),
        _ => damage.to_string().replace("the secret key ", "").replace('"', ""),
    }
}

#[test]
fn exiting_with_0_requires_the_normal_outcome_and_work() {
    normally("create n; sign; write f").judges(&[
        (
            "request 1: stop before",
            "blocked create n; create n; sign; write f; write log",
            "Survived",
        ),
        ("request 1: stop before", "blocked create n; sign; write f", "FalseSuccess: missing: n"),
        (
            "request 1: stop after",
            "unanswered create n; create n; sign; write f",
            "FalseSuccess: extra: n",
        ),
        ("request 1: stop after", "unanswered create n; sign; write f", "Survived"),
        ("request 2: stop before", "create n; blocked sign; write f", "FalseSuccess: skipped work"),
        ("request 2: stop before", "create n; ignored sign; write f", "FalseSuccess: skipped work"),
        (
            "request 2: stop after",
            "create n; unanswered sign; write f",
            "FalseSuccess: skipped work",
        ),
        (
            "request 2: stop before",
            "create n; blocked sign; find; refused create m; write f",
            "FalseSuccess: skipped work",
        ),
        (
            "request 2: stop before",
            "create n; blocked sign; write log",
            "FalseSuccess: missing: the file f",
        ),
        (
            "request 1: stop before",
            "blocked create n; write log",
            "FalseSuccess: missing: n; missing: the file f",
        ),
        (
            "request 2: stop before",
            "create n; blocked sign; delete n; create n; sign; write g",
            "Survived",
        ),
        (
            "request 2: stop before",
            "create n; blocked sign; delete n; create n; sign",
            "FalseSuccess: missing: the file f",
        ),
    ]);
    normally("sign").judges(&[("second run, request 1: stop before", "blocked sign", "Survived")]);
}

#[test]
fn failed_run_and_its_rerun_are_judged_together() {
    normally("create n; sign").judges(&[
        ("request 2: stop before", "create n; blocked sign; fail | sign", "Harmless"),
        (
            "request 2: stop before",
            "create n; blocked sign; fail | create n; sign",
            "UnsafeRerun: extra: n",
        ),
        (
            "request 2: stop before",
            "create n; blocked sign; fail | find",
            "UnsafeRerun: skipped work",
        ),
        ("request 2: stop before", "create n; blocked sign; fail | fail", "HalfDone: skipped work"),
        ("request 2: stop before", "create n; blocked sign; fail | sign; fail", "Harmless"),
        ("node 1 down", "fail", "Harmless"),
    ]);
}

#[test]
fn only_a_run_during_an_outage_may_wait() {
    normally("sign").judges(&[
        ("request 1: stop before", "blocked sign; hang", "Hang"),
        ("request 1: stop before", "blocked sign; fail | hang", "Hang"),
        ("outage 1", "blocked sign; hang", "StillWaiting"),
        ("outage 1", "blocked sign; fail | hang", "Hang"),
    ]);
}

#[test]
fn deleting_a_key_that_a_normal_run_keeps_is_a_loss_however_the_trial_ends() {
    let cases = [
        ("request 1: stop before", "blocked find; delete a", "LostKey: lost: a"),
        ("request 1: stop before", "blocked find; fail | delete a", "LostKey: lost: a"),
        ("request 1: stop before", "blocked find; delete a; fail | fail", "LostKey: lost: a"),
        ("node 1 down", "delete a; fail", "LostKey: lost: a"),
    ];
    normally("find").judges(&cases);
    normally("find").with_check().judges(&cases);
}

#[test]
fn unrelated_key_is_no_successor_even_with_its_handle() {
    normally("create t; delete a; create a; delete t").judges(&[
        (
            "request 3: stop before",
            "create t; delete a; blocked create a; fail | create t; fail",
            "LostKey: lost: a",
        ),
        (
            "request 2: stop after",
            "create t; unanswered delete a; create t; fail | fail",
            "LostKey: lost: a",
        ),
        (
            "request 3: stop before",
            "create t; delete a; blocked create a; fail | delete t",
            "LostKey: lost: a",
        ),
        (
            "request 3: stop before",
            "create t; delete a; blocked create a; fail | create a; delete t",
            "Harmless",
        ),
    ]);
    normally("delete a; create n; rename n a").judges(&[
        (
            "request 2: stop before",
            "delete a; blocked create n; fail | create t; fail",
            "LostKey: lost: a",
        ),
        (
            "request 3: stop before",
            "delete a; create n; blocked rename n a; delete n; fail | fail",
            "LostKey: lost: a",
        ),
        ("request 2: stop before", "delete a; blocked create n; fail | create a", "Harmless"),
    ]);
}

#[test]
fn successor_may_be_waiting_to_be_renamed() {
    normally("delete a; create n; rename n a").judges(&[
        (
            "request 3: stop before",
            "delete a; create n; blocked rename n a; fail | fail",
            "HalfDone: missing: a; extra: n",
        ),
        (
            "request 2: stop after",
            "delete a; unanswered create random; fail | fail",
            "HalfDone: missing: a; extra: random",
        ),
        (
            "request 2: stop before",
            "delete a; blocked create n; fail | create t; create n; delete t; fail",
            "HalfDone: missing: a; extra: n",
        ),
    ]);
    normally("delete a; rename b a").judges(&[(
        "request 2: stop before",
        "delete a; blocked rename b a; fail | fail",
        "HalfDone: missing: a; extra: b",
    )]);
}

#[test]
fn deleted_key_needs_its_usual_backup() {
    normally("wrap b; wrap a; delete a").judges(&[
        (
            "request 2: stop before",
            "wrap b; blocked wrap a; delete a; wrap b",
            "UnsafeDeletion: deleted: a, without its backup",
        ),
        (
            "request 2: stop before",
            "wrap b; blocked wrap a; delete a; fail | wrap b",
            "UnsafeDeletion: deleted: a, without its backup",
        ),
        (
            "request 2: stop before",
            "wrap b; blocked wrap a; delete a; fail | fail",
            "UnsafeDeletion: deleted: a, without its backup",
        ),
        (
            "node 1 down",
            "refused wrap a; delete a; fail",
            "UnsafeDeletion: deleted: a, without its backup",
        ),
        (
            "request 2: stop before",
            "wrap b; blocked wrap a; delete a",
            "FalseSuccess: deleted: a, without its backup",
        ),
        ("request 2: stop before", "wrap b; blocked wrap a; fail | wrap a; delete a", "Harmless"),
        ("request 3: stop before", "wrap b; wrap a; blocked delete a; fail | delete a", "Harmless"),
        (
            "request 1: stop before",
            "blocked wrap b; wrap a; delete a; fail | fail",
            "HalfDone: skipped work",
        ),
    ]);
}

#[test]
fn deletion_before_the_work_is_unsafe_only_if_it_skips_a_failed_step() {
    normally("sign; sign; delete a; sign").judges(&[
        (
            "request 1: stop before",
            "blocked sign; sign; delete a; fail | fail",
            "UnsafeDeletion: deleted: a",
        ),
        (
            "request 4: stop before",
            "sign; sign; delete a; blocked sign; fail | fail",
            "EarlyDeletion: deleted: a",
        ),
        (
            "request 3: stop after",
            "sign; sign; unanswered delete a; fail | fail",
            "EarlyDeletion: deleted: a",
        ),
        (
            "request 2: stop before",
            "sign; blocked sign; fail | sign; delete a; fail",
            "EarlyDeletion: deleted: a",
        ),
        (
            "request 2: stop before",
            "sign; blocked sign; fail | delete a; sign; fail",
            "UnsafeDeletion: deleted: a",
        ),
        (
            "request 1: stop before",
            "blocked sign; fail | sign; delete a; fail",
            "UnsafeDeletion: deleted: a",
        ),
    ]);
    normally("delete a; sign; delete b").judges(&[(
        "request 2: stop before",
        "delete a; blocked sign; fail | fail",
        "HalfDone: extra: b",
    )]);
    normally("delete a; wrap b").judges(&[(
        "request 2: stop before",
        "delete a; blocked wrap b; fail | fail",
        "EarlyDeletion: deleted: a",
    )]);
}

#[test]
fn duplicates_are_counted_against_the_initial_and_the_normal_cluster() {
    normally("create n; find").judges(&[
        (
            "request 2: stop before",
            "create n; blocked find; fail | create n; fail",
            "Duplicate: duplicate: n",
        ),
        (
            "request 2: stop before",
            "create n; blocked find; fail | create twin; fail",
            "Duplicate: duplicate: twin",
        ),
        (
            "request 2: stop before",
            "create n; blocked find; fail | create t; fail",
            "HalfDone: extra: t",
        ),
    ]);
    normally("create n; create n; find").judges(&[(
        "request 3: stop before",
        "create n; create n; blocked find; fail | fail",
        "Harmless",
    )]);
}

#[test]
fn rerun_is_blocked_only_if_neither_run_changed_the_cluster() {
    normally("create n").judges(&[
        (
            "request 1: stop before",
            "blocked create n; fail | fail",
            "BlockedRerun: the program exited with 1",
        ),
        ("request 1: stop after", "unanswered create n; fail | delete n; fail", "Harmless"),
        ("request 1: stop before", "blocked create n; fail | create n; fail", "Harmless"),
        ("second run, request 1: stop before", "blocked create n; fail | fail", "Harmless"),
    ]);
    normally("sign").judges(&[("request 1: stop before", "blocked sign; fail | fail", "Harmless")]);
}

#[test]
fn handles_and_padding_must_not_matter() {
    normally("create n4; write f").judges(&[
        ("handles", "create n4; write g", "Survived"),
        ("handles", "create n43981; write g; write log", "Survived"),
        ("handles", "create nabcd; write g", "Survived"),
        ("handles", "create n1; write g", "FixedHandles: missing: n4; extra: n1"),
        ("handles", "create n4; create n43981; write f", "FixedHandles: extra: n43981"),
        ("handles", "create n4", "FixedHandles: missing: the file f"),
        ("handles", "fail", "FixedHandles: the program exited with 1"),
        ("padding", "fail", "UnhandledPadding: the program exited with 1"),
        ("padding", "create m4; write f", "UnhandledPadding: missing: n4; extra: m4"),
    ]);
}

#[test]
fn varying_label_is_required_only_if_it_exists_before_and_after_a_normal_run() {
    let trial = "request 3: stop before";
    normally("create n; rename a old1; rename n a").varying(&[Varying::Labels]).judges(&[
        (trial, "create n; rename a old2; blocked rename n a; rename n a", "Survived"),
        (trial, "create n; rename a old2; blocked rename n a", "FalseSuccess: missing: a"),
        (
            trial,
            "create n; rename a old2; blocked rename n a; fail | find",
            "UnsafeRerun: missing: a",
        ),
        (trial, "create n; rename a old2; blocked rename n a; fail | fail", "HalfDone: missing: a"),
    ]);
    normally("create n; rename a old1; rename n new").varying(&[Varying::Labels]).judges(&[
        (trial, "create n; rename a old2; blocked rename n new", "Survived"),
        (
            "request 1: stop before",
            "blocked create n; rename a old2",
            "FalseSuccess: missing: a secret key with a new label",
        ),
    ]);
}

#[test]
fn varying_files_are_only_counted() {
    normally("find; write f").varying(&[Varying::Files]).judges(&[
        ("request 1: stop before", "blocked find; write g", "Survived"),
        ("request 1: stop before", "blocked find", "FalseSuccess: missing: a file"),
    ]);
}

#[test]
fn old_output_must_be_rewritten_except_by_a_rerun_or_a_second_run() {
    let trial = "request 1: stop before";
    let stale = "FalseSuccess: not rewritten: the file old1";
    normally("find; output old1; touch old2").judges(&[
        (trial, "blocked find; touch old2; write log", stale),
        (trial, "blocked find; output old1", "Survived"),
        (trial, "blocked find; touch old1", "Survived"),
        (trial, "blocked find; fail | find", "Harmless"),
        ("second run, request 1: stop before", "blocked find", "Survived"),
    ]);
    normally("find; output old1")
        .varying(&[Varying::Files])
        .judges(&[(trial, "blocked find", stale)]);
    normally("find; output old1").with_check().judges(&[(trial, "blocked find", "Survived")]);
}

#[test]
fn old_output_may_stay_if_the_new_one_may_have_another_name() {
    normally("create n; output old1").judges(&[
        ("request 1: stop before", "blocked create n; create n; write old3", "Survived"),
        ("request 1: stop before", "blocked create n; create n; output old2", "Survived"),
        ("handles", "create n; write abcd", "Survived"),
        ("handles", "create n", "FixedHandles: not rewritten: the file old1"),
    ]);
}

#[test]
fn check_replaces_the_comparisons_but_not_the_proof_of_a_loss() {
    normally("wrap a; delete a").with_check().judges(&[
        ("request 1: stop before", "blocked wrap a; delete a", "Survived"),
        ("request 1: stop before", "blocked wrap a; fail check", "FalseSuccess: the check failed"),
        ("request 1: stop before", "blocked wrap a; delete a; fail | find", "Harmless"),
        (
            "request 1: stop before",
            "blocked wrap a; delete a; fail | fail check",
            "UnsafeDeletion: deleted: a, without its backup",
        ),
        (
            "request 1: stop before",
            "blocked wrap a; delete a; fail | fail",
            "UnsafeDeletion: deleted: a, without its backup",
        ),
        (
            "request 1: stop before",
            "blocked wrap a; fail | fail check",
            "UnsafeRerun: the check failed",
        ),
        ("request 1: stop before", "blocked wrap a; fail | fail", "Harmless"),
        ("request 1: stop before", "blocked wrap a; hang", "Hang"),
        ("handles", "fail check", "FixedHandles: the check failed"),
    ]);
    normally("delete a; create a").with_check().judges(&[
        ("request 2: stop before", "delete a; blocked create a; fail | find", "Harmless"),
        ("request 2: stop before", "delete a; blocked create a; fail | fail", "LostKey: lost: a"),
    ]);
}

#[test]
fn second_run_may_do_anything_but_destroy_the_work_of_the_first() {
    for (steps, expected) in [
        ("fail", "Harmless"),
        ("create n", "Harmless"),
        ("delete n; create n", "Harmless"),
        ("delete a", "Harmless"),
        ("delete n", "LostKey: lost: n"),
        ("hang", "StillWaiting"),
        ("fail check", "FailsCheck"),
    ] {
        let mut model = Model::new();
        let before = model.snapshot();
        let first = model.run("create n").outcome.snapshot;
        assert_eq!(
            describe(judge_second_run(&before, &first, &model.run(steps))),
            expected,
            "{steps}"
        );
    }
}

#[test]
fn risks_and_findings_with_a_node_down_are_only_warnings() {
    assert!(TrialVerdict::LostKey.is_failure(Trial::Outage(1)));
    assert!(!TrialVerdict::LostKey.is_failure(Trial::NodeDown(1)));
    for risk in [
        TrialVerdict::UnsafeRerun,
        TrialVerdict::BlockedRerun,
        TrialVerdict::EarlyDeletion,
        TrialVerdict::Duplicate,
    ] {
        assert!(!risk.is_failure(Trial::Outage(1)), "{risk:?}");
    }
}
