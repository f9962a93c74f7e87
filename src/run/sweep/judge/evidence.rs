//! What the judge knows about a trial, and the facts that follow from it.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::path::PathBuf;

use crate::run::calls::Call;
use crate::run::key_state::{KeyName, KeyState};
use crate::run::process::Status;
use crate::run::snapshot::Snapshot;
use crate::run::sweep::comparison::Comparison;
use crate::run::sweep::observation::Observation;
use crate::run::sweep::outcome::Damage;
use crate::run::sweep::trial::Trial;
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
    pub comparison: Comparison<'a>,
    pub has_check: bool,
}

/// How a trial ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    Succeeded,
    /// The program failed, and this kind of trial has no rerun.
    Failed,
    Hung,
    RerunSucceeded,
    RerunFailed,
    RerunHung,
}

impl Evidence<'_> {
    pub fn ending(&self) -> Ending {
        match self.rerun {
            None => match self.run.status {
                Some(Status::SUCCESS) => Ending::Succeeded,
                Some(_) => Ending::Failed,
                None => Ending::Hung,
            },
            Some(rerun) => match rerun.status {
                Some(Status::SUCCESS) => Ending::RerunSucceeded,
                Some(_) => Ending::RerunFailed,
                None => Ending::RerunHung,
            },
        }
    }

    pub fn last(&self) -> &Observation {
        self.rerun.unwrap_or(self.run)
    }

    /// The cluster at the end of the trial.
    pub fn cluster(&self) -> &Snapshot {
        &self.last().outcome.snapshot
    }

    pub fn normal_cluster(&self) -> &Snapshot {
        &self.normal.outcome.snapshot
    }

    pub fn has_changed_cluster(&self, run: &Observation) -> bool {
        self.comparison.has_changed(&run.outcome.snapshot, self.before)
    }

    pub fn deleted_keys(&self) -> BTreeMap<u64, &KeyState> {
        self.last().outcome.deleted_keys(self.before)
    }

    /// Whether a normal run leaves a key with this name, but the trial left neither such a key nor
    /// one that is waiting to be renamed.
    pub fn lacks_successor(&self, name: &KeyName) -> bool {
        let successors = self.normal_cluster().keys_named(name);
        if successors.is_empty() || !self.cluster().keys_named(name).is_empty() {
            return false;
        }
        !successors.iter().any(|handle| self.has_counterpart(*handle, name.class))
    }

    /// Whether the trial left the key that has this handle in a normal run, under any label.
    fn has_counterpart(&self, handle: u64, class: u8) -> bool {
        let Some(creation) = self.normal.calls.creations.get(&handle) else {
            // The key existed before the run.
            return self.cluster().has_key(handle);
        };

        // Up to the fault, keys get the same handles as in a normal run. After it, any key can.
        let is_before_fault =
            self.trial.fault().is_some_and(|(failed, _)| creation.request <= failed);
        let has_same_handle = is_before_fault && !self.trial.blocks(creation.request);
        if has_same_handle && self.cluster().has_key(handle) {
            return true;
        }

        let first_name = KeyName { class, label: creation.label.clone() };
        self.cluster().keys_named(&first_name).iter().any(|other| !self.before.has_key(*other))
    }

    /// The keys that a normal run backs up, but neither the run nor the rerun did. New keys don't
    /// count.
    pub fn skipped_backups(&self) -> HashSet<u64> {
        let in_run = self.run.calls.backups();
        let in_rerun = self.last().calls.backups();

        let mut skipped = self.normal.calls.backups();
        skipped.retain(|handle| self.before.has_key(*handle));
        skipped.retain(|handle| !in_run.contains(handle) && !in_rerun.contains(handle));
        skipped
    }

    /// How the trial's result falls short of a normal run's.
    pub fn damage(&self) -> Vec<Damage> {
        let outcome = &self.last().outcome;
        let normal = &self.normal.outcome;
        let mut damage = self.cluster_damage();

        // File names may contain handles. If those differ, it is enough to have as many files.
        let has_recreated_keys =
            damage.is_empty() && !outcome.snapshot.has_handles_of(&normal.snapshot);
        let names_may_differ = self.trial == Trial::Handles || has_recreated_keys;
        let missing_files = |actual: &BTreeSet<PathBuf>, expected: &BTreeSet<PathBuf>| {
            if names_may_differ && actual.len() >= expected.len() {
                return Vec::new();
            }
            self.comparison.missing_files(actual, expected)
        };
        damage.extend(missing_files(&outcome.files, &normal.files));

        // An output may have gone to another name, so compare as if no old one had been copied.
        let stale = self.stale_files();
        let only_in_trial = &outcome.rewritten - &normal.rewritten;
        let actual = &outcome.files - &stale;
        let expected = &normal.files - &only_in_trial;
        if !missing_files(&actual, &expected).is_empty() {
            damage.extend(stale.into_iter().map(Damage::StaleFile));
        }

        if damage.is_empty() && self.undone_work() > 0 {
            damage.push(Damage::UndoneWork);
        }
        damage
    }

    /// The old outputs that a normal run rewrites, but the trial left as they were copied.
    fn stale_files(&self) -> BTreeSet<PathBuf> {
        // A later run may rightly skip an output, because it finds the job done.
        if self.rerun.is_some() || self.trial.is_second_run() {
            return BTreeSet::new();
        }

        let outcome = &self.run.outcome;
        let mut stale = self.normal.outcome.rewritten_outputs.clone();
        stale.retain(|file| outcome.files.contains(file) && !outcome.rewritten.contains(file));
        stale
    }

    fn cluster_damage(&self) -> Vec<Damage> {
        let labels_may_differ = self.trial == Trial::Handles && self.labels_contain_handles();
        if labels_may_differ && self.cluster().keys.len() == self.normal_cluster().keys.len() {
            return Vec::new();
        }
        self.comparison.cluster_differences(self.cluster(), self.normal_cluster())
    }

    /// Whether a key is named after a new key's handle, which is too long to appear by chance.
    fn labels_contain_handles(&self) -> bool {
        let keys = &self.cluster().keys;
        let new_handles = keys.keys().filter(|handle| !self.before.has_key(**handle));
        for handle in new_handles {
            for spelling in [handle.to_string(), format!("{handle:x}")] {
                if keys.values().any(|key| key.name.label.contains(&spelling)) {
                    return true;
                }
            }
        }
        false
    }

    /// Whether a key was deleted although a step that normally comes first had failed.
    pub fn was_deleted_despite_failure(&self, handle: u64) -> bool {
        if let Some(deletion) = self.run.calls.deletions.get(&handle) {
            return self.trial.fault().is_some_and(|(failed, _)| *deletion > failed);
        }

        // A rerun may delete the key once it has caught up on the work that comes first.
        let Some(in_rerun) = work_before_deletion(self.last(), handle) else { return false };
        let Some(required) = work_before_deletion(self.normal, handle) else { return false };
        let in_run = work(self.run, Some(self.trial)).len();
        in_run + in_rerun < required
    }

    /// How much less work the run and the rerun did than a normal run. A second run owes none.
    pub fn undone_work(&self) -> usize {
        if self.trial.is_second_run() {
            return 0;
        }

        let mut completed = work(self.run, Some(self.trial)).len();
        if let Some(rerun) = self.rerun {
            completed += work(rerun, None).len();
        }
        work(self.normal, None).len().saturating_sub(completed)
    }
}

/// How much work a run without a fault did before it deleted a key, if it deleted it.
fn work_before_deletion(run: &Observation, handle: u64) -> Option<usize> {
    let deletion = run.calls.deletions.get(&handle)?;
    Some(work(run, None).iter().filter(|request| *request < deletion).count())
}

/// A run's work: one request number for each successful call that used or created something.
/// `trial` is `None` for a normal run or a rerun.
fn work(run: &Observation, trial: Option<Trial>) -> Vec<u64> {
    let mut numbers = Vec::new();
    for call in &run.calls.list {
        if let Some(request) = call.requests.iter().find(|request| is_work(call, request, trial)) {
            numbers.push(request.number);
        }
    }
    numbers
}

fn is_work(call: &Call, request: &SentRequest, trial: Option<Trial>) -> bool {
    if !matches!(request.kind, RequestKind::Create | RequestKind::Use) {
        return false;
    }

    if let Some(trial) = trial {
        if trial.blocks(request.number) {
            return false;
        }
        // The call failed because its response was lost, but the creation took effect.
        if request.kind == RequestKind::Create && call.is_injected {
            return true;
        }
    }
    !call.has_failed()
}
