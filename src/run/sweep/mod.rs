//! `kmu sweep`: runs a program many times under adverse conditions, and reports those that it
//! mishandles.
//!
//! `trial` chooses the conditions, a `Workspace` runs the program, `judge` compares what happened
//! with a normal run, and `summary` prints the findings.

mod agreement;
mod comparison;
mod finding;
mod jobs;
mod judge;
mod normal_run;
mod observation;
mod options;
mod originals;
mod outcome;
mod output;
mod summary;
mod trial;
mod working_directory;
mod workspace;

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use indicatif::{ProgressBar, ProgressStyle};

use super::snapshot::Snapshot;
use super::testbed::Testbed;
use super::{Error, Scenario, Status};
use crate::shell::presentation::Format;
use crate::shell::{print, warn};
use comparison::Comparison;
use finding::TrialResult;
use judge::{Evidence, Judgment, judge, judge_second_run};
use observation::Observation;
pub use options::SweepOptions;
use options::Varying;
use originals::Originals;
use summary::Summary;
use trial::Trial;
use working_directory::Template;
use workspace::Workspace;

/// What all trials of a sweep have in common.
struct Sweep<'a> {
    options: &'a SweepOptions,
    testbed: &'a Testbed,
    format: Format,
    files: Template<'a>,
    /// The second run, if it changed nothing. It is the standard for second runs with a fault.
    second_run: OnceLock<Observation>,
    is_parallel: AtomicBool,
}

/// Sweeps the program, prints the findings, and returns kmu's exit status.
pub fn run(options: &SweepOptions, scenario: Scenario, format: Format) -> Result<Status, Error> {
    let mut originals = Originals::watch(options, &scenario)?;
    let testbed = match Testbed::prepare(scenario) {
        Ok(testbed) => testbed,
        Err(error) => {
            originals.rescue_changed();
            return Err(error);
        }
    };

    let status = run_and_report(options, &testbed, format, &mut originals);
    // Some earlier contents are in the testbed's directory, so it must still exist.
    originals.rescue_changed();
    status
}

fn run_and_report(
    options: &SweepOptions,
    testbed: &Testbed,
    format: Format,
    originals: &mut Originals,
) -> Result<Status, Error> {
    let files = Template::new(&options.copy, &options.program, testbed)?;
    originals.watch_after_setup(&files, options, &testbed.working_directory);
    let sweep = Sweep {
        options,
        testbed,
        format,
        files,
        second_run: OnceLock::new(),
        is_parallel: false.into(),
    };

    let first_runs = if options.only.is_some() { 1 } else { 2 };
    let normal = sweep.first_runs(first_runs)?;
    for warning in normal_run::warnings(&normal) {
        warn(&warning);
    }
    for gap in normal_run::gaps(&normal, options, testbed)? {
        warn(&gap);
    }

    let mut results = Vec::new();
    let completion = match options.only {
        Some(trial) => sweep.run_only(trial, &normal, &mut results),
        None => sweep.run_all(&normal, &mut results),
    };
    let interruption = match completion {
        Ok(()) => None,
        Err(error @ Error::Interrupted(_)) => Some(error),
        Err(error) => return Err(error),
    };

    let has_final_run = options.only.is_none() && interruption.is_none();
    results.sort_by_key(|result| result.trial);
    let summary = Summary {
        options,
        scenario: &testbed.scenario,
        results,
        hsm_count: testbed.settings.nodes.iter().filter(|node| node.up).count(),
        normal: &normal.calls,
        normal_runs: if has_final_run { first_runs + 1 } else { first_runs },
        is_parallel: sweep.is_parallel.load(Ordering::Relaxed),
        interruption,
    };
    print_summary(&summary, format)
}

/// Prints the findings, and returns kmu's exit status.
fn print_summary(summary: &Summary<'_>, format: Format) -> Result<Status, Error> {
    // An interruption decides the exit status even if printing fails.
    let printed = print(&summary.render(format));
    if let Some(error) = &summary.interruption {
        warn(error);
        return Ok(error.status());
    }
    printed?;
    Ok(if summary.has_passed() { Status::SUCCESS } else { Status::Exited(1) })
}

impl Sweep<'_> {
    /// Makes `count` normal runs, checks that they agree, and returns the first.
    fn first_runs(&self, count: usize) -> Result<Observation, Error> {
        let jobs = self.options.jobs.into();
        let mut runs = jobs::map(&vec![(); count], jobs, |()| self.normal_run(), Result::is_err);
        let mut first = runs.remove(0)?;
        for other in runs {
            let other = other?;
            agreement::check(&first, &other, self.options, self.testbed, self.format)?;
            // A trial needn't rewrite a file that only some normal runs do.
            first.outcome.rewritten_outputs.retain(|file| other.outcome.rewritten.contains(file));
        }
        Ok(first)
    }

    fn normal_run(&self) -> Result<Observation, Error> {
        let mut workspace = Workspace::new(self.options, self.testbed, &self.files)?;
        let mut run = self.observe(&workspace, "normal run", None)?;
        if run.has_succeeded() {
            run.failed_check = workspace.check()?;
        }
        normal_run::check(&run, &workspace.directory, self.options, self.testbed)?;
        Ok(run)
    }

    /// Runs every trial. The results so far are in `results` even after an error.
    fn run_all(&self, normal: &Observation, results: &mut Vec<TrialResult>) -> Result<(), Error> {
        let bar = progress_bar();
        let mut trials = self.plan(normal);
        if trial::creates_only_users(normal) {
            trials.retain(|trial| *trial != Trial::Handles);
        }
        self.run_each(&trials, normal, &bar, results)?;

        // Outages come last, because a timeout ends them.
        let mut later_trials = self.second_run_plan();
        for result in results.iter() {
            if result.judgment == Judgment::Survived
                && let Some(outage) = result.trial.outage()
            {
                later_trials.push(outage);
            }
        }
        self.run_each(&later_trials, normal, &bar, results)?;

        // The trials may have changed something outside their directories.
        agreement::check(normal, &self.normal_run()?, self.options, self.testbed, self.format)
    }

    fn run_each(
        &self,
        trials: &[Trial],
        normal: &Observation,
        bar: &ProgressBar,
        results: &mut Vec<TrialResult>,
    ) -> Result<(), Error> {
        bar.inc_length(trials.len() as u64);
        let task = |trial: &Trial| {
            let result = self.run_trial(*trial, normal);
            bar.inc(1);
            result
        };
        for result in jobs::map(trials, self.options.jobs.into(), task, ends_trials) {
            results.push(result?);
        }
        Ok(())
    }

    /// Runs the trial of `--only`, provided that it applies to the program.
    fn run_only(
        &self,
        trial: Trial,
        normal: &Observation,
        results: &mut Vec<TrialResult>,
    ) -> Result<(), Error> {
        let mut plan = self.plan(normal);
        // The requests of a second run are known only after one without a fault.
        if matches!(trial, Trial::SecondRunRequest(..)) && plan.contains(&Trial::SecondRun) {
            self.run_trial(Trial::SecondRun, normal)?;
            plan = self.second_run_plan();
        }

        let is_possible_outage = plan.iter().any(|planned| planned.outage() == Some(trial));
        if !plan.contains(&trial) && !is_possible_outage {
            return Err(Error::Invalid(format!(
                "a sweep of this program has no trial '{trial}'; sweep without --only, and copy \
                 the command from a finding"
            )));
        }

        results.push(self.run_trial(trial, normal)?);
        Ok(())
    }

    fn plan(&self, normal: &Observation) -> Vec<Trial> {
        let changes_cluster =
            self.comparison().has_changed(&normal.outcome.snapshot, &self.testbed.before);
        trial::plan(normal, changes_cluster, &self.testbed.settings)
    }

    fn comparison(&self) -> Comparison<'_> {
        Comparison { initial: &self.testbed.before, varying: &self.options.varying }
    }

    fn second_run_plan(&self) -> Vec<Trial> {
        // Whether a second run finds the first one's label, such as a time, is a matter of chance.
        if self.options.varying.contains(&Varying::Labels) {
            return Vec::new();
        }
        match self.second_run.get() {
            Some(run) => trial::each_request(run, Trial::SecondRunRequest),
            None => Vec::new(),
        }
    }

    fn run_trial(&self, trial: Trial, normal: &Observation) -> Result<TrialResult, Error> {
        let mut workspace = Workspace::new(self.options, self.testbed, &self.files)?;
        workspace.is_shown = self.options.only == Some(trial);
        if !trial.is_second_run() {
            return self.run_and_judge(workspace, trial, &self.testbed.before, normal);
        }

        let first = self.observe(&workspace, "first run", None)?;
        // The plain second run is tried first, and becomes the standard for those with a fault.
        match self.second_run.get() {
            None => self.plain_second_run(workspace, &first),
            Some(standard) => {
                self.run_and_judge(workspace, trial, &first.outcome.snapshot, standard)
            }
        }
    }

    /// Runs a trial on a cluster in the state `before`, and compares it with the `normal` run.
    fn run_and_judge(
        &self,
        mut workspace: Workspace<'_>,
        trial: Trial,
        before: &Snapshot,
        normal: &Observation,
    ) -> Result<TrialResult, Error> {
        let mut run = self.observe(&workspace, &trial.to_string(), Some(trial))?;
        if let Some((number, _)) = trial.fault()
            && !run.progress.has_triggered_request(number)
        {
            return untriggered_result(trial, &run);
        }

        // If the program reports a failed request, an operator would run it again.
        let mut rerun = None;
        if trial.fault().is_some() && run.has_failed() {
            rerun = Some(self.observe(&workspace, "rerun", None)?);
        }
        let last = rerun.as_mut().unwrap_or(&mut run);
        if last.has_succeeded() {
            last.failed_check = workspace.check()?;
        }

        let evidence = Evidence {
            trial,
            before,
            normal,
            run: &run,
            rerun: rerun.as_ref(),
            comparison: self.comparison(),
            has_check: self.options.check.is_some(),
        };
        Ok(TrialResult::new(trial, judge(&evidence), &run, rerun.as_ref()))
    }

    /// Runs the program a second time, and keeps that run as a standard if it changed nothing.
    fn plain_second_run(
        &self,
        mut workspace: Workspace<'_>,
        first: &Observation,
    ) -> Result<TrialResult, Error> {
        let mut second = self.observe(&workspace, &Trial::SecondRun.to_string(), None)?;
        let has_changed =
            self.comparison().has_changed(&second.outcome.snapshot, &first.outcome.snapshot);
        let is_idle = second.status.is_some() && !has_changed;
        if is_idle {
            second.failed_check = workspace.check()?;
        }

        let judgment = judge_second_run(&self.testbed.before, &first.outcome.snapshot, &second);
        let result = TrialResult::new(Trial::SecondRun, judgment, &second, None);

        if is_idle && second.failed_check.is_none() {
            // Only the first run's files are known to have the same names every time.
            second.outcome.files.retain(|file| first.outcome.files.contains(file));
            self.second_run.get_or_init(|| second);
        }
        Ok(result)
    }

    fn observe(
        &self,
        workspace: &Workspace<'_>,
        title: &str,
        trial: Option<Trial>,
    ) -> Result<Observation, Error> {
        let mut conditions = self.testbed.scenario.conditions();
        if let Some(trial) = trial {
            trial.apply(&mut conditions);
        }

        let run = workspace.run(title, conditions)?;
        self.is_parallel.fetch_or(run.calls.overlapped, Ordering::Relaxed);
        Ok(run)
    }
}

/// The result of a trial whose fault was never triggered.
fn untriggered_result(trial: Trial, run: &Observation) -> Result<TrialResult, Error> {
    if matches!(trial, Trial::Request(..)) {
        return Err(Error::Invalid(format!(
            "the fault \"{trial}\" was never triggered; the program must make the same \
             requests in every run, and no fault in the cluster file may match them first"
        )));
    }

    // Outages and second runs may depend on timing, which is no reason to stop.
    Ok(TrialResult::new(trial, Judgment::NotRepeatable, run, None))
}

/// Whether the remaining trials are skipped after this one.
fn ends_trials(result: &Result<TrialResult, Error>) -> bool {
    let Ok(result) = result else { return true };
    // A program that waits out one outage would wait out the others too.
    matches!(result.trial, Trial::Outage(_)) && result.judgment == Judgment::StillWaiting
}

/// The bar is hidden unless standard error is a terminal, and cleared when it is dropped.
fn progress_bar() -> ProgressBar {
    let style = ProgressStyle::with_template("Sweeping {wide_bar} {pos}/{len} trials, {eta} left");
    ProgressBar::new(0).with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()))
}
