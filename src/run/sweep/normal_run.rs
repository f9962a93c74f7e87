//! Checks that a program's normal runs, which have no fault of the sweep, can serve as its standard.

use super::observation::Observation;
use super::options::SweepOptions;
use crate::installation;
use crate::run::calls::Call;
use crate::run::process::Status;
use crate::run::snapshot::LOCKED;
use crate::run::testbed::Testbed;
use crate::run::{Error, untriggered};
use kmu_cluster_setup::cryptoki;
use kmu_cluster_setup::run::journal::CallResult;

/// The most requests that a program may make. Each costs several runs of it.
const MAX_REQUESTS: usize = 1000;

/// Fails unless the run succeeded and made requests.
pub fn check(run: &Observation, options: &SweepOptions) -> Result<(), Error> {
    let refuse = |reason: String, output: &[String]| {
        let quoted: String = output.iter().map(|line| format!("\n  | {line}")).collect();
        Err(Error::Invalid(format!("without a fault, {reason}{quoted}")))
    };
    let (requests, seconds) = (run.calls.requests(), options.timeout);
    let problem = match (run.status, failed_call(run)) {
        (None, _) => Some(format!("the program didn't exit within {seconds} s; raise --timeout")),
        (Some(status), _) if status != Status::SUCCESS => {
            Some(format!("the program {status}{}", advice(options)))
        }
        _ if requests.is_empty() => Some(format!("the program made no request{}", advice(options))),
        // A program that already fails, as with a wrong password, survives every fault.
        (_, Some(failure)) if requests.iter().all(|(_, call)| call.has_failed()) => {
            Some(format!("no request succeeded ({failure})"))
        }
        _ => None,
    };
    if let Some(problem) = problem {
        return refuse(problem, &run.output);
    }
    if let Some(check) = &run.failed_check {
        let what =
            check.exceeded.map_or("failed".into(), |it| format!("didn't exit within {it} s"));
        return refuse(format!("the --check command {what}"), &check.output);
    }
    match requests.len() {
        ..=MAX_REQUESTS => Ok(()),
        count => Err(Error::Invalid(format!(
            "the program made {count} requests, but a sweep is limited to {MAX_REQUESTS}; give it \
             less to do"
        ))),
    }
}

/// What is suspicious about a run. With `--deny-warnings`, a gap in the sweep's coverage is an error.
pub fn warnings(
    run: &Observation,
    options: &SweepOptions,
    testbed: &Testbed,
) -> Result<Vec<String>, Error> {
    let mut gaps = untriggered::warnings(&testbed.scenario, &run.progress);
    gaps.extend(run.calls.rejections());
    gaps.extend(run.calls.unfinished());
    let compares_keys = options.check.is_none() && !run.outcome.snapshot.keys.is_empty();
    if compares_keys && !testbed.inspector.is_unlocked() {
        gaps.push(format!("most attributes can't be compared, because {LOCKED}"));
    }
    if let Some(gap) = gaps.first().filter(|_| options.deny_warnings) {
        return Err(Error::Invalid(format!("{gap} (--deny-warnings)")));
    }
    // A failed call isn't a gap, because it may be deliberate.
    let failure = failed_call(run).map(|it| format!("a call fails even without a fault ({it})"));
    Ok(failure.into_iter().chain(gaps).collect())
}

/// The first call that the cluster refused, other than a probe for an attribute, and its result.
fn failed_call(run: &Observation) -> Option<String> {
    let is_probe = |call: &Call| {
        matches!(call.result, Some(CallResult::Pkcs11(code)) if cryptoki::is_unavailable_attribute(code))
            && call.requests.iter().all(|request| !request.has_effect)
    };
    let mut calls = run.calls.list.iter();
    let call = calls.find(|call| call.has_failed() && !call.is_rejected() && !is_probe(call))?;
    Some(format!("{}: {}", call.text, call.result_text()))
}

/// How a sweep differs from the user's shell, for a program that doesn't work in one.
fn advice(options: &SweepOptions) -> String {
    let mut advice = String::from("; its standard input was empty, and it had no terminal");
    if options.copy.is_empty() {
        advice += "\nIt runs in a new directory, so add the files that it needs with --copy PATH.";
    }
    if !installation::is_installed() {
        advice += "\nIf it uses the tools in /opt/cloudhsm, run kmu install as root.";
    }
    if options.jobs > 1 {
        advice += "\nIf its runs share a file or a port, leave out --jobs.";
    }
    advice
}
