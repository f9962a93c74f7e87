//! The judge's rules, as listed under "Verdicts" in the manual.

use std::collections::BTreeSet;

use super::evidence::Evidence;
use super::judgment::{Judgment, TrialVerdict};
use crate::run::snapshot::Snapshot;
use crate::run::sweep::observation::Observation;
use crate::run::sweep::outcome::Damage;
use crate::run::sweep::trial::Trial;

/// Returns a judgment if the rule applies.
pub type Rule = fn(&Evidence<'_>) -> Option<Judgment>;

/// A program may be right to wait for as long as the cluster is down.
pub fn waiting_out_outage(evidence: &Evidence<'_>) -> Option<Judgment> {
    match evidence.trial {
        Trial::Outage(_) => Some(Judgment::StillWaiting),
        _ => None,
    }
}

pub fn hang(_: &Evidence<'_>) -> Option<Judgment> {
    Some(Judgment::Found(TrialVerdict::Hang, Vec::new()))
}

/// The program deleted a key that a normal run keeps.
pub fn lost_key(evidence: &Evidence<'_>) -> Option<Judgment> {
    let mut damage = Vec::new();
    for (handle, key) in evidence.deleted_keys() {
        if evidence.normal_cluster().has_key(handle) {
            damage.push(Damage::Lost(key.name.to_string()));
        }
    }
    finding(TrialVerdict::LostKey, damage)
}

/// Like [`lost_key`], but also finds a key that was deleted without getting its usual replacement.
pub fn lost_or_unreplaced_key(evidence: &Evidence<'_>) -> Option<Judgment> {
    let mut damage = Vec::new();
    for (handle, key) in evidence.deleted_keys() {
        if evidence.normal_cluster().has_key(handle) || evidence.lacks_successor(&key.name) {
            damage.push(Damage::Lost(key.name.to_string()));
        }
    }
    finding(TrialVerdict::LostKey, damage)
}

/// The program deleted a key without the backup that a normal run makes.
pub fn deletion_without_backup(evidence: &Evidence<'_>) -> Option<Judgment> {
    finding(TrialVerdict::UnsafeDeletion, keys_deleted_without_backup(evidence))
}

/// The program exited with 0, but didn't do its job.
pub fn false_success(evidence: &Evidence<'_>) -> Option<Judgment> {
    let shortfall = evidence.damage();
    if shortfall.is_empty() {
        return None;
    }

    // A deleted key is the worst damage, and its missing backup explains any skipped work.
    let mut damage = keys_deleted_without_backup(evidence);
    if damage.is_empty() || shortfall != [Damage::UndoneWork] {
        damage.extend(shortfall);
    }
    let verdict = broken_assumption(evidence.trial).unwrap_or(TrialVerdict::FalseSuccess);
    finding(verdict, damage)
}

/// The program exited with 0, but `--check` failed.
pub fn failed_check(evidence: &Evidence<'_>) -> Option<Judgment> {
    let verdict = broken_assumption(evidence.trial).unwrap_or(TrialVerdict::FalseSuccess);
    finding(verdict, check_damage(evidence))
}

/// The program failed in a trial that fails no request and takes no HSM down.
pub fn needless_failure(evidence: &Evidence<'_>) -> Option<Judgment> {
    let verdict = broken_assumption(evidence.trial)?;
    finding(verdict, vec![Damage::Status(evidence.run.status?)])
}

/// The rerun exited with 0, but left the job unfinished or did part of it twice.
pub fn unsafe_rerun(evidence: &Evidence<'_>) -> Option<Judgment> {
    finding(TrialVerdict::UnsafeRerun, evidence.damage())
}

pub fn rerun_passed_check(evidence: &Evidence<'_>) -> Option<Judgment> {
    if evidence.last().failed_check.is_none() { Some(Judgment::Harmless) } else { None }
}

pub fn rerun_failed_check(evidence: &Evidence<'_>) -> Option<Judgment> {
    finding(TrialVerdict::UnsafeRerun, check_damage(evidence))
}

/// The program has done all of its deletions, but not all of its work.
pub fn deletion_before_work(evidence: &Evidence<'_>) -> Option<Judgment> {
    let deleted = evidence.normal.outcome.deleted_keys(evidence.before);
    if deleted.keys().any(|handle| evidence.cluster().has_key(*handle)) {
        return None;
    }

    // Deleting keys that are backed up doesn't depend on the backups of other keys.
    let backups = evidence.normal.calls.backups();
    let are_backed_up = deleted.keys().all(|handle| backups.contains(handle));
    let unrelated_work = if are_backed_up { evidence.skipped_backups().len() } else { 0 };
    if evidence.undone_work() <= unrelated_work {
        return None;
    }

    let is_unsafe = deleted.keys().any(|handle| evidence.was_deleted_despite_failure(*handle));
    let verdict =
        if is_unsafe { TrialVerdict::UnsafeDeletion } else { TrialVerdict::EarlyDeletion };
    finding(verdict, deleted.values().map(|key| Damage::Deleted(key.name.to_string())).collect())
}

/// More keys share a class and label than before or after a normal run.
pub fn duplicate(evidence: &Evidence<'_>) -> Option<Judgment> {
    let mut duplicates = BTreeSet::new();
    for (handle, key) in &evidence.cluster().keys {
        let name = &key.name;
        // Only a new or changed key can have become a duplicate.
        if evidence.before.keys.get(handle) == Some(key) {
            continue;
        }

        let count = evidence.cluster().keys_named(name).len();
        let initial_count = evidence.before.keys_named(name).len();
        let normal_count = evidence.normal_cluster().keys_named(name).len();
        if count > 1 && count > initial_count.max(normal_count) {
            duplicates.insert(name.to_string());
        }
    }
    finding(TrialVerdict::Duplicate, duplicates.into_iter().map(Damage::Duplicate).collect())
}

/// The cluster is just as a normal run finds it, so something else stops the rerun, such as a stale
/// lock or a deleted input.
pub fn blocked_rerun(evidence: &Evidence<'_>) -> Option<Judgment> {
    let rerun = evidence.rerun?;
    if evidence.trial.is_second_run() || !evidence.has_changed_cluster(evidence.normal) {
        return None;
    }
    if evidence.has_changed_cluster(evidence.run) || evidence.has_changed_cluster(rerun) {
        return None;
    }
    finding(TrialVerdict::BlockedRerun, vec![Damage::Status(rerun.status?)])
}

/// The program changed the cluster, but didn't finish. Refusing to continue may be deliberate.
pub fn half_done(evidence: &Evidence<'_>) -> Option<Judgment> {
    let damage = evidence.damage();
    if damage.is_empty() || !evidence.has_changed_cluster(evidence.last()) {
        return None;
    }
    Some(Judgment::HalfDone(damage))
}

/// Judges a second run without a fault. It may refuse, or repeat or replace the first run's work,
/// but must not destroy it.
pub fn judge_second_run(before: &Snapshot, first: &Snapshot, second: &Observation) -> Judgment {
    if second.status.is_none() {
        return Judgment::StillWaiting;
    }

    let mut lost = Vec::new();
    if second.outcome.snapshot.keys.len() < first.keys.len() {
        for (handle, key) in second.outcome.deleted_keys(first) {
            if !before.has_key(handle) {
                lost.push(Damage::Lost(key.name.to_string()));
            }
        }
    }

    if !lost.is_empty() {
        Judgment::Found(TrialVerdict::LostKey, lost)
    } else if second.failed_check.is_some() {
        Judgment::FailsCheck
    } else {
        Judgment::Harmless
    }
}

/// The verdict of a trial that only makes kmu behave more like AWS.
fn broken_assumption(trial: Trial) -> Option<TrialVerdict> {
    match trial {
        Trial::Handles => Some(TrialVerdict::FixedHandles),
        Trial::Padding => Some(TrialVerdict::UnhandledPadding),
        _ => None,
    }
}

fn keys_deleted_without_backup(evidence: &Evidence<'_>) -> Vec<Damage> {
    let skipped = evidence.skipped_backups();
    let mut damage = Vec::new();
    for (handle, key) in evidence.deleted_keys() {
        if skipped.contains(&handle) {
            damage.push(Damage::DeletedWithoutBackup(key.name.to_string()));
        }
    }
    damage
}

fn check_damage(evidence: &Evidence<'_>) -> Vec<Damage> {
    match &evidence.last().failed_check {
        Some(check) => vec![Damage::FailedCheck(check.to_string())],
        None => Vec::new(),
    }
}

/// A finding with this verdict, if there is any damage.
fn finding(verdict: TrialVerdict, damage: Vec<Damage>) -> Option<Judgment> {
    if damage.is_empty() { None } else { Some(Judgment::Found(verdict, damage)) }
}
