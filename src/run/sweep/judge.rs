//! Judges a trial by comparing its requests and outcome with those of a normal run. Nothing here
//! does I/O or reads the program's output.
//!
//! A false alarm is worse than a miss. So a failure needs proof of damage, a risk is a warning, and
//! what may be deliberate is only a note.

use std::collections::{BTreeMap, HashSet};

use super::observation::Observation;
use super::outcome::{Damage, Outcome, describe};
use super::trial::Trial;
use crate::run::calls::Call;
use crate::run::key_state::KeyState;
use crate::run::process::Status;
use crate::run::snapshot::Snapshot;
use kmu_cluster_setup::run::journal::{RequestKind, SentRequest};

/// Everything that a judgment depends on.
pub struct Evidence<'a> {
    pub trial: Trial,
    /// The cluster that `run` started with.
    pub before: &'a Snapshot,
    /// The same run without the trial's conditions.
    pub normal: &'a Observation,
    pub run: &'a Observation,
    /// The run without a fault that follows if `run` reports the failure.
    pub rerun: Option<&'a Observation>,
    /// Whether `--check` replaces the comparisons with the normal outcome.
    pub has_check: bool,
}

#[derive(PartialEq, Eq)]
pub enum Judgment {
    /// The program exited with 0, and did its job.
    Survived,
    /// The program did no harm, although it may have reported a failure.
    Harmless,
    /// The rerun failed too, and the job is half done.
    HalfDone,
    /// The program didn't exit in time, but may be right to wait.
    StillWaiting,
    /// The trial couldn't be carried out, because the program behaved differently this time.
    NotRepeatable,
    /// `--check` rejects a second run even without a fault.
    FailsCheck,
    Found(Verdict, Vec<Damage>),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    FalseSuccess,
    LostKey,
    Hang,
    /// A key was deleted although an earlier step had failed.
    UnsafeDeletion,
    FixedHandles,
    UnhandledPadding,
    /// The program reported the failure, but can't safely be run again.
    UnsafeRerun,
    /// A key was deleted before a step that then failed.
    EarlyDeletion,
    Duplicate,
}

impl Verdict {
    /// Whether the verdict is a failure in this trial, rather than a warning.
    pub fn is_failure(self, trial: Trial) -> bool {
        !matches!(self, Self::UnsafeRerun | Self::EarlyDeletion | Self::Duplicate)
            && !matches!(trial, Trial::NodeDown(_))
    }
}

pub fn judge(evidence: &Evidence<'_>) -> Judgment {
    let Evidence { trial, run, rerun, .. } = *evidence;
    let Some(status) = evidence.last().status else {
        return match trial {
            Trial::Outage(_) => Judgment::StillWaiting,
            _ => Judgment::Found(Verdict::Hang, Vec::new()),
        };
    };
    let lost = found(Verdict::LostKey, evidence.lost_keys())
        .or_else(|| found(Verdict::UnsafeDeletion, evidence.deleted_without_backup()));
    if let Some(lost) = lost {
        return lost;
    }
    let verdict = match trial {
        Trial::Handles => Verdict::FixedHandles,
        Trial::Padding => Verdict::UnhandledPadding,
        _ if run.has_succeeded() => Verdict::FalseSuccess,
        _ if status == Status::SUCCESS => Verdict::UnsafeRerun,
        _ if rerun.is_none() || evidence.has_check => return Judgment::Harmless,
        _ => return evidence.judge_failed_rerun(),
    };
    let damage =
        if status == Status::SUCCESS { evidence.damage() } else { vec![Damage::Status(status)] };
    found(verdict, damage).unwrap_or(if rerun.is_none() {
        Judgment::Survived
    } else {
        Judgment::Harmless
    })
}

/// Judges a second run without a fault. It may refuse, or repeat or replace the first run's work,
/// but must not destroy it.
pub fn judge_second_run(before: &Snapshot, first: &Snapshot, second: &Observation) -> Judgment {
    if second.status.is_none() {
        return Judgment::StillWaiting;
    }
    let has_fewer = second.outcome.snapshot.keys.len() < first.keys.len();
    let deleted = second.outcome.deleted_keys(first);
    let lost = deleted.filter(|(handle, _)| has_fewer && !before.keys.contains_key(handle));
    found(Verdict::LostKey, lost.map(|(_, key)| Damage::Lost(describe(key))).collect()).unwrap_or(
        if second.failed_check.is_some() { Judgment::FailsCheck } else { Judgment::Harmless },
    )
}

fn found(verdict: Verdict, damage: Vec<Damage>) -> Option<Judgment> {
    (!damage.is_empty()).then_some(Judgment::Found(verdict, damage))
}

impl Evidence<'_> {
    fn last(&self) -> &Observation {
        self.rerun.unwrap_or(self.run)
    }

    /// The deleted keys that a normal run keeps, or replaces with a key of the same class and label.
    fn lost_keys(&self) -> Vec<Damage> {
        let (outcome, normal) = (&self.last().outcome, &self.normal.outcome);
        let (names, normal_names) = (by_name(&outcome.snapshot), by_name(&normal.snapshot));
        let is_final = self.rerun.is_some_and(|rerun| !(self.has_check && rerun.has_succeeded()));
        let lacks_successor = |key: &KeyState| {
            // A successor that only has yet to be renamed isn't missing.
            let is_missing = |handles: &Vec<u64>| !handles.iter().any(|it| outcome.has_key(*it));
            !names.contains_key(&name(key)) && normal_names.get(&name(key)).is_some_and(is_missing)
        };
        let deleted = outcome.deleted_keys(self.before);
        let lost = deleted
            .filter(|(handle, key)| normal.has_key(*handle) || (is_final && lacks_successor(key)));
        lost.map(|(_, key)| Damage::Lost(describe(key))).collect()
    }

    /// The existing keys that a normal run backs up, but neither the run nor the rerun did.
    fn skipped_backups(&self) -> HashSet<u64> {
        let done = &self.run.calls.backups() | &self.last().calls.backups();
        let mut skipped = &self.normal.calls.backups() - &done;
        skipped.retain(|handle| self.before.keys.contains_key(handle));
        skipped
    }

    /// The keys that a failing program deleted without their backups, unless `--check` approves.
    fn deleted_without_backup(&self) -> Vec<Damage> {
        let is_approved =
            |it: &Observation| self.has_check && it.has_succeeded() && it.failed_check.is_none();
        let Some(rerun) = self.rerun.filter(|it| !is_approved(it)) else { return Vec::new() };
        let skipped = self.skipped_backups();
        let lost = rerun.outcome.deleted_keys(self.before).filter(|(it, _)| skipped.contains(it));
        lost.map(|(_, key)| Damage::DeletedWithoutBackup(describe(key))).collect()
    }

    /// How the result falls short of a normal run's.
    fn damage(&self) -> Vec<Damage> {
        let Observation { outcome, failed_check, .. } = self.last();
        if self.has_check {
            return failed_check.iter().map(|it| Damage::FailedCheck(it.to_string())).collect();
        }
        let normal = &self.normal.outcome;
        let mut damage = outcome.differences_from(&normal.snapshot);
        if self.trial == Trial::Handles
            && self.labels_contain_handles(outcome)
            && outcome.snapshot.keys.len() == normal.snapshot.keys.len()
        {
            damage.clear();
        }
        // File names may contain handles, which also change if the program recreates a key.
        let has_other_handles = self.trial == Trial::Handles
            || (damage.is_empty() && !outcome.has_handles_of(&normal.snapshot));
        if !has_other_handles || outcome.files.len() < normal.files.len() {
            damage.extend(outcome.missing_files(normal));
        }
        if damage.is_empty() && self.undone_work() > 0 {
            damage.push(Damage::UndoneWork);
        }
        damage
    }

    /// Whether a key is named after a new key's handle, which is too long to appear by chance.
    fn labels_contain_handles(&self, outcome: &Outcome) -> bool {
        let keys = &outcome.snapshot.keys;
        let new = keys.keys().filter(|handle| !self.before.keys.contains_key(handle));
        let mut spellings = new.flat_map(|handle| [handle.to_string(), format!("{handle:x}")]);
        spellings.any(|handle| keys.values().any(|key| key.row.label().contains(&handle)))
    }

    fn judge_failed_rerun(&self) -> Judgment {
        let is_half_done =
            || self.last().outcome.has_changed_from(self.before) && !self.damage().is_empty();
        self.judge_deletions()
            .or_else(|| found(Verdict::Duplicate, self.duplicates()))
            .unwrap_or_else(|| if is_half_done() { Judgment::HalfDone } else { Judgment::Harmless })
    }

    /// Finds a program that has done all of its deletions, but not all of its work.
    fn judge_deletions(&self) -> Option<Judgment> {
        let deleted: Vec<_> = self.normal.outcome.deleted_keys(self.before).collect();
        // Deleting keys that are backed up doesn't depend on the backups of other keys.
        let backups = self.normal.calls.backups();
        let are_backed_up = deleted.iter().all(|(handle, _)| backups.contains(handle));
        let unrelated = if are_backed_up { self.skipped_backups().len() } else { 0 };
        if self.undone_work() <= unrelated
            || deleted.iter().any(|(it, _)| self.last().outcome.has_key(*it))
        {
            return None;
        }
        let is_unsafe = deleted.iter().any(|(handle, _)| self.was_deleted_despite_failure(*handle));
        let damage = deleted.iter().map(|(_, key)| Damage::Deleted(describe(key))).collect();
        found(if is_unsafe { Verdict::UnsafeDeletion } else { Verdict::EarlyDeletion }, damage)
    }

    fn was_deleted_despite_failure(&self, handle: u64) -> bool {
        let deletion = |run: &Observation| run.calls.deletions.get(&handle).copied();
        if let Some(request) = deletion(self.run) {
            return self.trial.fault().is_some_and(|(failed, _)| request > failed);
        }
        // A rerun may delete the key once it has caught up on the work that comes first.
        let work_before = |run: &Observation| {
            deletion(run).map(|request| work(run, None).filter(|it| *it < request).count())
        };
        let done = work(self.run, Some(self.trial)).count();
        let counts = self.rerun.and_then(work_before).zip(work_before(self.normal));
        counts.is_some_and(|(rerun, normal)| done + rerun < normal)
    }

    fn duplicates(&self) -> Vec<Damage> {
        let snapshot = &self.last().outcome.snapshot;
        let usual = [self.before, &self.normal.outcome.snapshot].map(by_name);
        let duplicated = by_name(snapshot).into_iter().filter(|(name, handles)| {
            usual.iter().all(|usual| handles.len() > usual.get(name).map_or(1, Vec::len))
        });
        duplicated
            .map(|(_, handles)| Damage::Duplicate(describe(&snapshot.keys[&handles[0]])))
            .collect()
    }

    /// How much less work the run and the rerun did than a normal run. A second run owes none.
    fn undone_work(&self) -> usize {
        let owed = if self.trial.is_second_run() { 0 } else { work(self.normal, None).count() };
        let rerun = self.rerun.map_or(0, |rerun| work(rerun, None).count());
        owed.saturating_sub(work(self.run, Some(self.trial)).count() + rerun)
    }
}

/// A run's work: one request number for each successful call that used or created something. A call
/// that the `trial` failed counts too if its creation took effect.
fn work(run: &Observation, trial: Option<Trial>) -> impl Iterator<Item = u64> {
    let is_work = move |call: &Call, request: &SentRequest| match (request.kind, trial) {
        (RequestKind::Login | RequestKind::Other, _) => false,
        (_, Some(trial)) if trial.blocks(request.number) => false,
        (RequestKind::Create, Some(_)) if call.is_injected => true,
        _ => !call.has_failed(),
    };
    let calls = run.calls.list.iter();
    calls.filter_map(move |call| Some(call.requests.iter().find(|it| is_work(call, it))?.number))
}

/// A key's class and label.
type Name<'a> = (String, &'a str);

fn name(key: &KeyState) -> Name<'_> {
    (key.row.class(), key.row.label())
}

/// The handles of the keys with each name.
fn by_name(snapshot: &Snapshot) -> BTreeMap<Name<'_>, Vec<u64>> {
    let mut handles: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (handle, key) in &snapshot.keys {
        handles.entry(name(key)).or_default().push(*handle);
    }
    handles
}
