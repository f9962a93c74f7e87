//! `kmu sweep`: fails each of a program's requests in turn, and looks for a failure that the
//! program doesn't survive. A run without such a fault is the standard that the others must meet.

mod finding;
mod outcome;
mod working_directory;
mod workspace;

use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};

use super::process::Status;
use super::snapshot::LOCKED;
use super::testbed::Testbed;
use super::{Error, Scenario, SweepOptions, untriggered};
use crate::installation;
use crate::shell::presentation::Format;
use crate::shell::{print, warn};
use finding::{Failure, Finding, Summary, Verdict};
use kmu_cluster_setup::run::journal::SentRequest;
use outcome::Outcome;
use workspace::{Output, Workspace};

/// The most requests that a program may make. Each costs up to six runs of it.
const MAX_REQUESTS: usize = 1000;

/// What all runs of a sweep have in common.
struct Sweep<'a> {
    options: &'a SweepOptions,
    files: working_directory::Template,
    timeout: Duration,
    testbed: Testbed,
}

/// What a run without a fault does.
struct Baseline {
    requests: Vec<SentRequest>,
    outcome: Outcome,
    warnings: Vec<String>,
}

/// Sweeps the program, prints the findings, and returns whether it passed.
pub fn run(options: &SweepOptions, scenario: Scenario, format: Format) -> Result<bool, Error> {
    let testbed = Testbed::prepare(scenario)?;
    let files = working_directory::Template::new(
        &options.copy,
        &options.program,
        testbed.directory.path(),
    )?;
    let timeout = Duration::from_secs(options.timeout.into());
    let sweep = Sweep { options, files, timeout, testbed };

    let baseline = sweep.baseline()?;
    let requests = baseline.requests.len();
    if requests > MAX_REQUESTS {
        return Err(Error::Invalid(format!(
            "the program made {requests} requests, but a sweep is limited to {MAX_REQUESTS}; give \
             it less to do"
        )));
    }
    baseline.warnings.iter().for_each(|warning| warn(warning));
    let findings = sweep.findings(&baseline)?;
    sweep.check_agreement(&baseline, &sweep.baseline()?)?;
    let summary = Summary { findings, requests, runs: sweep.testbed.copies.get() };
    print(&summary.render(format))?;
    Ok(summary.failures() == 0 && !(options.deny_warnings && summary.warnings() > 0))
}

impl Sweep<'_> {
    /// Runs the program without a fault of the sweep. It must succeed and make requests.
    fn baseline(&self) -> Result<Baseline, Error> {
        let mut workspace = Workspace::new(self, None)?;
        let output = Output::new()?;
        let status = workspace.run_program(Some(&output))?;
        let refuse = |what: &str, output: &Output| {
            Error::Invalid(format!("without a fault, {what}{}", output.quoted()))
        };
        match status {
            Some(Status::SUCCESS) => {}
            Some(status) => {
                let advice = self.advice();
                return Err(refuse(&format!("the program {status}{advice}"), &output));
            }
            None => {
                let seconds = self.options.timeout;
                let what = format!("the program didn't exit within {seconds} s; raise --timeout");
                return Err(refuse(&what, &output));
            }
        }
        let calls = workspace.calls()?;
        let requests: Vec<_> = calls.requests().into_iter().map(|(it, _)| it.clone()).collect();
        if requests.is_empty() {
            return Err(refuse(&format!("the program made no request{}", self.advice()), &output));
        }
        let mut warnings = Vec::new();
        // A program that already fails, as with a wrong password, survives every fault.
        if let Some(call) = calls.list.iter().find(|call| call.has_failed() && !call.is_rejected())
        {
            let failure = format!("{}: {}", call.text, call.result_text());
            if calls.requests().iter().all(|(_, call)| call.has_failed()) {
                return Err(refuse(&format!("no request succeeded ({failure})"), &output));
            }
            warnings.push(format!("a call fails even without a fault ({failure})"));
        }
        let outcome = workspace.outcome()?;
        // Gaps in the sweep's coverage. A failed call doesn't count, because it may be deliberate.
        let mut gaps = untriggered::warnings(&self.testbed.scenario, &workspace.progress()?);
        gaps.extend(calls.rejections());
        let compares_keys = self.options.check.is_none() && !outcome.snapshot.keys.is_empty();
        if compares_keys && !self.testbed.inspector.is_unlocked() {
            gaps.push(format!("most attributes can't be compared, because {LOCKED}"));
        }
        if let Some(gap) = gaps.first().filter(|_| self.options.deny_warnings) {
            return Err(Error::Invalid(format!("{gap} (--deny-warnings)")));
        }
        warnings.extend(gaps);
        match workspace.failed_check()? {
            Some(output) => Err(refuse("the --check command failed", &output)),
            None => Ok(Baseline { requests, outcome, warnings }),
        }
    }

    /// How a sweep differs from the user's shell, for a program that doesn't work in one.
    fn advice(&self) -> String {
        let mut advice = String::from("; its standard input was empty, and it had no terminal");
        if self.options.copy.is_empty() {
            advice +=
                "\nIt runs in a new directory, so add the files that it needs with --copy PATH.";
        }
        if !installation::is_installed() {
            advice += "\nIf it uses the tools in /opt/cloudhsm, run kmu install as root.";
        }
        advice
    }

    /// Fails unless two runs without a fault did the same, because the findings would mean nothing.
    fn check_agreement(&self, first: &Baseline, last: &Baseline) -> Result<(), Error> {
        let counts = [first, last].map(|baseline| baseline.requests.len());
        if counts[0] != counts[1] {
            return Err(Error::Invalid(format!(
                "two runs without a fault made {} and {} requests; the program must not depend on \
                 chance, or on files outside its working directory",
                counts[0], counts[1]
            )));
        }
        let differences = last.outcome.differences_from(&first.outcome);
        if self.options.check.is_some() || differences.is_empty() {
            return Ok(());
        }
        let lines: String = differences.iter().map(|it| format!("\n  {it}")).collect();
        Err(Error::Invalid(format!(
            "two runs without a fault had different outcomes; if that is intended, judge the runs \
             with --check COMMAND{lines}"
        )))
    }

    fn findings(&self, baseline: &Baseline) -> Result<Vec<Finding>, Error> {
        let failures = |request: &SentRequest| {
            let number = request.number;
            Failure::ways(request.has_effect).iter().map(move |failure| (number, *failure))
        };
        let plan: Vec<_> = baseline.requests.iter().flat_map(failures).collect();
        // The bar is hidden unless standard error is a terminal, and cleared when it is dropped.
        let style =
            ProgressStyle::with_template("Sweeping {wide_bar} {pos}/{len} runs, {eta} left");
        let bar = ProgressBar::new(plan.len() as u64)
            .with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()));
        let mut findings = Vec::new();
        for (number, failure) in bar.wrap_iter(plan.into_iter()) {
            findings.extend(self.try_failure(number, failure, baseline)?);
        }
        Ok(findings)
    }

    /// Fails request `number`, and returns what went wrong in the program, if anything.
    fn try_failure(
        &self,
        number: u64,
        failure: Failure,
        baseline: &Baseline,
    ) -> Result<Option<Finding>, Error> {
        let fault = format!("request {number}: {}", failure.action());
        let mut workspace = Workspace::new(self, Some(fault.clone()))?;
        let status = workspace.run_program(None)?;
        let calls = workspace.calls()?;
        let (requests, progress) = (calls.requests(), workspace.progress()?);
        let failed = requests.iter().find(|(request, _)| request.number == number);
        let Some((request, call)) = failed.filter(|_| progress.has_triggered_request(number))
        else {
            return Err(Error::Invalid(format!(
                "the fault {fault:?} was never triggered; the program must make the same requests \
                 in every run, and no fault in the cluster file may match them first"
            )));
        };
        let Some((verdict, is_rerun)) = self.judge(&mut workspace, status, baseline)? else {
            return Ok(None);
        };
        let scenario = &self.testbed.scenario;
        Ok(Some(Finding {
            request: (*request).clone(),
            call: call.text.clone(),
            failure,
            verdict,
            reproduction: finding::command(
                &scenario.arguments(&fault),
                &self.options.program,
                is_rerun,
            ),
        }))
    }

    /// Returns the verdict on a run with a fault, and whether it took a second run to reach it.
    fn judge(
        &self,
        workspace: &mut Workspace<'_>,
        mut status: Option<Status>,
        baseline: &Baseline,
    ) -> Result<Option<(Verdict, bool)>, Error> {
        for is_rerun in [false, true] {
            if is_rerun {
                // The program reported the failure, so an operator would run it again.
                status = workspace.run_program(None)?;
            }
            let Some(status) = status else { return Ok(Some((Verdict::Hang, is_rerun))) };
            let outcome = workspace.outcome()?;
            let lost = outcome.lost_keys(&self.testbed.before, &baseline.outcome);
            if !lost.is_empty() {
                return Ok(Some((Verdict::LostKey(lost), is_rerun)));
            }
            if status == Status::SUCCESS {
                let verdict = if is_rerun { Verdict::UnsafeRerun } else { Verdict::FalseSuccess };
                let flaws = workspace.flaws(&outcome, &baseline.outcome)?;
                return Ok(flaws.map(|flaws| (verdict(flaws), is_rerun)));
            }
        }
        Ok(None)
    }
}
