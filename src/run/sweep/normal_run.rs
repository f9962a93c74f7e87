//! Checks that a program's normal runs, which have no fault of the sweep, can serve as its standard.

use std::path::Path;

use super::observation::Observation;
use super::options::SweepOptions;
use crate::installation;
use crate::run::calls::Call;
use crate::run::process::Status;
use crate::run::snapshot::LOCKED;
use crate::run::testbed::Testbed;
use crate::run::{Error, explanation, untriggered};
use crate::shell::quoting::quoted;
use kmu_cluster_setup::own;
use kmu_cluster_setup::run::journal::Argument;

/// The most requests that a program may make. Each costs several runs of it.
const MAX_REQUESTS: usize = 1000;

const EMPTY_INPUT: &str = "Its standard input was empty, and it had no terminal. To give each run \
    the same input, use:\n  kmu sweep --copy FILE -- sh -c 'PROGRAM < FILE'";

const COPY: &str =
    "The program runs in a new directory, so add any files that it needs with --copy PATH";

/// Fails unless the run succeeded and made requests. `directory` is its working directory.
pub fn check(
    run: &Observation,
    directory: &Path,
    options: &SweepOptions,
    testbed: &Testbed,
) -> Result<(), Error> {
    if let Some(problem) = problem(run, options) {
        let mut lines = vec![format!("without a fault, {problem}{}", quote(&run.output))];
        if let Some(failure) = explanation::last_failure(&run.calls) {
            lines.push(failure);
        }
        lines.extend(advice(run, directory, options, testbed));
        return Err(Error::Invalid(lines.join("\n")));
    }

    if let Some(check) = &run.failed_check {
        let problem = match check.exceeded {
            Some(seconds) => format!("didn't exit within {seconds} s"),
            None => String::from("failed"),
        };
        let output = quote(&check.output);
        return Err(Error::Invalid(format!(
            "without a fault, the --check command {problem}{output}"
        )));
    }

    let count = run.calls.requests().len();
    if count > MAX_REQUESTS {
        return Err(Error::Invalid(format!(
            "the program made {count} requests, but a sweep is limited to {MAX_REQUESTS}; give it \
             less to do"
        )));
    }
    Ok(())
}

/// What is suspicious about a run, but may be deliberate.
pub fn warnings(run: &Observation) -> Vec<String> {
    let mut warnings = Vec::new();
    if let Some(failure) = first_failure(run) {
        warnings.push(format!("a call fails even without a fault ({failure})"));
    }
    if has_only_logged_in(run) {
        warnings.push(format!("the program only logged in. {EMPTY_INPUT}"));
    }
    warnings
}

/// The parts of the program that the sweep can't test. With `--deny-warnings`, any is an error.
pub fn gaps(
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

    if options.deny_warnings
        && let Some(gap) = gaps.first()
    {
        return Err(Error::Invalid(format!("{gap} (--deny-warnings)")));
    }
    Ok(gaps)
}

/// Why the program didn't work, if it didn't.
fn problem(run: &Observation, options: &SweepOptions) -> Option<String> {
    let Some(status) = run.status else {
        return Some(format!(
            "the program didn't exit within {} s; raise --timeout",
            options.timeout
        ));
    };
    if status != Status::SUCCESS {
        return Some(format!("the program {status}"));
    }

    let requests = run.calls.requests();
    if requests.is_empty() {
        return Some(String::from("the program made no request"));
    }
    // A program that already fails, as with a wrong password, survives every fault.
    if requests.iter().all(|(_, call)| call.has_failed()) {
        return Some(format!("no request succeeded ({})", first_failure(run)?));
    }
    None
}

/// The first call that the cluster or a library refused, and its result.
fn first_failure(run: &Observation) -> Option<String> {
    let call = run.calls.failures.iter().find(|call| !call.is_rejected())?;
    Some(format!("{}: {}", call.text, call.result_text()))
}

/// Whether the program at most logged in and out, as a tool does when it has no input.
fn has_only_logged_in(run: &Observation) -> bool {
    run.calls.failures.is_empty() && !run.calls.list.iter().any(Call::is_progress)
}

/// What to try for a program that doesn't work in a sweep.
fn advice(
    run: &Observation,
    directory: &Path,
    options: &SweepOptions,
    testbed: &Testbed,
) -> Vec<String> {
    if let Some(cluster_advice) = explanation::cluster_advice(&run.calls, &testbed.before) {
        let mut advice = vec![cluster_advice];
        if explanation::continued_after_missing_key(&run.calls, &testbed.before) {
            advice.extend(possible_fixes(run, options, testbed));
        }
        return advice;
    }
    if run.calls.ends_with_failure
        && let Some(call) = run.calls.failures.last()
        && let Some(advice) = copy_advice(call, directory)
    {
        return vec![advice];
    }

    possible_fixes(run, options, testbed)
}

/// What to try if the program's calls don't point to a single cause.
fn possible_fixes(run: &Observation, options: &SweepOptions, testbed: &Testbed) -> Vec<String> {
    let mut advice = Vec::new();
    // If the last call worked, the program failed for a reason that kmu can't see.
    let ended_with_failure = run.calls.ends_with_failure;
    if !ended_with_failure {
        let setup_files = if testbed.scenario.setup.is_some() {
            ", including those that --setup writes"
        } else {
            ""
        };
        advice.push(format!("{COPY}{setup_files}."));
    }
    if !run.calls.has_client && !installation::is_installed() {
        advice
            .push(String::from("If it uses the tools in /opt/cloudhsm, run kmu install as root."));
    }
    if options.jobs > 1 && !ended_with_failure {
        advice.push(String::from("If its runs share a file or a port, leave out --jobs."));
    }
    if has_only_logged_in(run) {
        advice.push(EMPTY_INPUT.to_owned());
    }
    advice
}

/// What to copy if a failed call names a path that the current directory has, but the run's
/// `directory` lacks.
fn copy_advice(call: &Call, directory: &Path) -> Option<String> {
    let is_uncopied = |path: &Path| path.exists() && !directory.join(path).exists();
    let mut general_advice = None;
    for pair in call.arguments.windows(2) {
        let [previous, Argument::File(_, file)] = pair else { continue };
        let Ok(file) = Path::new(file).strip_prefix(directory) else { continue };

        // An output needs only its directory.
        let needed = if call.precedes_input(previous) { file } else { own::directory(file) };
        if let Some(path) = needed.ancestors().find(|path| is_uncopied(path)) {
            let path = quoted(&Path::new(".").join(path).to_string_lossy());
            return Some(format!("The program runs in a new directory, so add --copy {path}"));
        }
        if is_uncopied(file) && !call.has_sent_more_than_login() {
            general_advice = Some(format!("{COPY}."));
        }
    }
    general_advice
}

fn quote(output: &[String]) -> String {
    output.iter().map(|line| format!("\n  | {line}")).collect()
}
