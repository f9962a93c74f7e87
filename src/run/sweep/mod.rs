//! `kmu sweep`: runs a program many times under adverse conditions, and reports those that it
//! mishandles.
//!
//! `trial` chooses the conditions, a `Workspace` runs the program, `judge` compares what happened
//! with a normal run, and `summary` prints the findings.

mod jobs;
mod judge;
mod normal_run;
mod observation;
mod options;
mod outcome;
mod output;
mod summary;
mod trial;
mod working_directory;
mod workspace;

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use indicatif::{ProgressBar, ProgressStyle};

use super::testbed::Testbed;
use super::{Error, Scenario, Status};
use crate::shell::presentation::Format;
use crate::shell::{print, warn};
use judge::{Evidence, Judgment, judge, judge_second_run};
use observation::Observation;
pub use options::SweepOptions;
use summary::{Summary, TrialResult};
use trial::Trial;
use working_directory::Template;
use workspace::Workspace;

/// What all trials of a sweep have in common.
struct Sweep<'a> {
    options: &'a SweepOptions,
    testbed: &'a Testbed,
    files: Template<'a>,
    /// The second run, if it changed nothing. It is the standard for second runs with a fault.
    second_run: OnceLock<Observation>,
    is_parallel: AtomicBool,
}

/// Sweeps the program, prints the findings, and returns kmu's exit status.
pub fn run(options: &SweepOptions, scenario: Scenario, format: Format) -> Result<Status, Error> {
    let testbed = &Testbed::prepare(scenario)?;
    let files = Template::new(&options.copy, &options.program, testbed)?;
    let sweep =
        Sweep { options, testbed, files, second_run: OnceLock::new(), is_parallel: false.into() };

    let first_runs = if options.only.is_some() { 1 } else { 2 };
    let runs = jobs::map(
        &vec![(); first_runs],
        options.jobs.into(),
        |()| sweep.normal_run(),
        Result::is_err,
    );
    let runs = runs.into_iter().collect::<Result<Vec<_>, _>>()?;
    let normal = &runs[0];
    runs[1..].iter().try_for_each(|other| normal_run::check_agreement(normal, other, options))?;
    normal_run::warnings(normal, options, testbed)?.iter().for_each(|warning| warn(warning));

    let mut results = Vec::new();
    let ended = match options.only {
        Some(trial) => sweep.run_only(trial, normal).map(|result| results.push(result)),
        None => sweep.run_all(normal, &mut results),
    };
    let interruption = match ended {
        Ok(()) | Err(Error::Interrupted(_)) => ended.err(),
        Err(error) => return Err(error),
    };
    results.sort_by_key(|result| result.trial);
    let summary = Summary {
        options,
        scenario: &testbed.scenario,
        results,
        normal: &normal.calls,
        normal_runs: first_runs + usize::from(options.only.is_none() && interruption.is_none()),
        is_parallel: sweep.is_parallel.load(Ordering::Relaxed),
        interruption,
    };
    let printed = print(&summary.render(format));
    if let Some(error) = &summary.interruption {
        warn(error);
        return Ok(error.status());
    }
    printed?;
    Ok(Status::Exited(u8::from(!summary.has_passed())))
}

impl Sweep<'_> {
    fn normal_run(&self) -> Result<Observation, Error> {
        let workspace = Workspace::new(self.options, self.testbed, &self.files)?;
        let mut run = self.observe(&workspace, "normal run", None)?;
        if run.has_succeeded() {
            run.failed_check = workspace.check()?;
        }
        normal_run::check(&run, self.options).map(|()| run)
    }

    /// Runs every trial. The results so far are in `results` even after an error.
    fn run_all(&self, normal: &Observation, results: &mut Vec<TrialResult>) -> Result<(), Error> {
        // The bar is hidden unless standard error is a terminal, and cleared when it is dropped.
        let style =
            ProgressStyle::with_template("Sweeping {wide_bar} {pos}/{len} trials, {eta} left");
        let bar =
            ProgressBar::new(0).with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()));
        let run_each = |trials: Vec<Trial>, results: &mut Vec<TrialResult>| {
            bar.inc_length(trials.len() as u64);
            let task = |trial: &Trial| self.run_trial(*trial, normal).inspect(|_| bar.inc(1));
            // A program that waits out one outage would wait out the others too.
            let is_last = |result: &Result<TrialResult, Error>| {
                matches!(
                    result,
                    Err(_)
                        | Ok(TrialResult {
                            trial: Trial::Outage(_),
                            judgment: Judgment::StillWaiting,
                            ..
                        })
                )
            };
            let new = jobs::map(&trials, self.options.jobs.into(), task, is_last);
            new.into_iter().try_for_each(|result| result.map(|result| results.push(result)))
        };
        run_each(self.plan(normal), results)?;
        let survived = results.iter().filter(|result| result.judgment == Judgment::Survived);
        let outages = survived.filter_map(|result| result.trial.outage());
        // Outages come last, because a timeout ends them.
        run_each(self.second_run_plan().into_iter().chain(outages).collect(), results)?;
        // The trials may have changed something outside their directories.
        normal_run::check_agreement(normal, &self.normal_run()?, self.options)
    }

    /// Runs the trial of `--only`, provided that it applies to the program.
    fn run_only(&self, trial: Trial, normal: &Observation) -> Result<TrialResult, Error> {
        let mut plan = self.plan(normal);
        if matches!(trial, Trial::SecondRunRequest(..)) && plan.contains(&Trial::SecondRun) {
            self.run_trial(Trial::SecondRun, normal)?;
            plan = self.second_run_plan();
        }
        if !plan.iter().any(|planned| *planned == trial || planned.outage() == Some(trial)) {
            return Err(Error::Invalid(format!(
                "a sweep of this program has no trial '{trial}'; sweep without --only, and copy the \
                 command from a finding"
            )));
        }
        self.run_trial(trial, normal)
    }

    fn plan(&self, normal: &Observation) -> Vec<Trial> {
        trial::plan(normal, &self.testbed.before, &self.testbed.settings)
    }

    fn second_run_plan(&self) -> Vec<Trial> {
        let plan =
            self.second_run.get().map(|run| trial::each_request(run, Trial::SecondRunRequest));
        plan.unwrap_or_default()
    }

    fn run_trial(&self, trial: Trial, normal: &Observation) -> Result<TrialResult, Error> {
        let mut workspace = Workspace::new(self.options, self.testbed, &self.files)?;
        workspace.is_shown = self.options.only == Some(trial);
        let first = trial
            .is_second_run()
            .then(|| self.observe(&workspace, "first run", None))
            .transpose()?;
        let mut run = self.observe(&workspace, &trial.to_string(), Some(trial))?;
        if let (Trial::SecondRun, Some(first)) = (trial, &first) {
            return self.finish_second_run(workspace, first, run);
        }
        if trial.fault().is_some_and(|(number, _)| !run.progress.has_triggered_request(number)) {
            return match trial {
                Trial::Request(..) => Err(Error::Invalid(format!(
                    "the fault \"{trial}\" was never triggered; the program must make the same \
                     requests in every run, and no fault in the cluster file may match them first"
                ))),
                _ => Ok(TrialResult::new(trial, Judgment::NotRepeatable, &run, None)),
            };
        }
        // If the program reports a failed request, an operator would run it again.
        let is_reported = trial.fault().is_some() && run.status.is_some() && !run.has_succeeded();
        let mut rerun = is_reported.then(|| self.observe(&workspace, "rerun", None)).transpose()?;
        let last = rerun.as_mut().unwrap_or(&mut run);
        if last.has_succeeded() {
            last.failed_check = workspace.check()?;
        }
        let (before, normal) = match first.as_ref().zip(self.second_run.get()) {
            Some((first, second)) => (&first.outcome.snapshot, second),
            None => (&self.testbed.before, normal),
        };
        let (run, rerun, has_check) = (&run, rerun.as_ref(), self.options.check.is_some());
        let judgment = judge(&Evidence { trial, before, normal, run, rerun, has_check });
        Ok(TrialResult::new(trial, judgment, run, rerun))
    }

    /// Judges the second run, and keeps it as a standard if it changed nothing.
    fn finish_second_run(
        &self,
        workspace: Workspace<'_>,
        first: &Observation,
        mut second: Observation,
    ) -> Result<TrialResult, Error> {
        let is_idle =
            second.status.is_some() && !second.outcome.has_changed_from(&first.outcome.snapshot);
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
