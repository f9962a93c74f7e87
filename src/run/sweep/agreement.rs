//! Checks that a program's normal runs agree, because a sweep's findings would otherwise mean
//! nothing.

use clap::ValueEnum;

use super::comparison::Comparison;
use super::observation::Observation;
use super::options::{SweepOptions, Varying};
use super::outcome::RunOutcome;
use crate::run::Error;
use crate::run::testbed::Testbed;
use crate::shell::presentation::Format;

/// Fails unless two normal runs did the same.
pub fn check(
    first: &Observation,
    other: &Observation,
    options: &SweepOptions,
    testbed: &Testbed,
    format: Format,
) -> Result<(), Error> {
    let first_count = first.calls.requests().len();
    let other_count = other.calls.requests().len();
    if first_count != other_count {
        return Err(Error::Invalid(format!(
            "two runs without a fault made {first_count} and {other_count} requests; the program \
             must not depend on chance, or on files outside its working directory"
        )));
    }

    let comparison = Comparison { initial: &testbed.before, varying: &options.varying };
    let differences = comparison.differences(&other.outcome, &first.outcome);
    if options.check.is_some() || differences.is_empty() {
        return Ok(());
    }

    let mut message = String::from("two runs without a fault had different outcomes:\n");
    for difference in differences {
        message += &format!("  {difference}\n");
    }
    if let Some(varying) = sufficient_varying(comparison, &other.outcome, &first.outcome) {
        let command =
            SweepOptions { varying, ..options.clone() }.command(&testbed.scenario, format);
        message +=
            &format!("To leave the generated names out of the comparison, run:\n  {command}");
    } else {
        message += "Make the program repeatable, or replace the comparison with --check COMMAND.";
    }
    Err(Error::Invalid(message))
}

/// The shortest extension of `--varying` with which two outcomes agree, if there is one.
fn sufficient_varying(
    comparison: Comparison<'_>,
    actual: &RunOutcome,
    expected: &RunOutcome,
) -> Option<Vec<Varying>> {
    let agree_with = |varying: &[Varying]| {
        Comparison { varying, ..comparison }.differences(actual, expected).is_empty()
    };
    let mut needed = Varying::value_variants().to_vec();
    if !agree_with(&needed) {
        return None;
    }

    // Drop each kind that makes no difference, unless the user asked for it.
    for candidate in Varying::value_variants() {
        if comparison.varying.contains(candidate) {
            continue;
        }
        let without_candidate: Vec<_> =
            needed.iter().copied().filter(|kind| kind != candidate).collect();
        if agree_with(&without_candidate) {
            needed = without_candidate;
        }
    }
    Some(needed)
}
