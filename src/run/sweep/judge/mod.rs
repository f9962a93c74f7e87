//! Judges a trial by comparing its requests and outcome with those of a normal run. Nothing here
//! does I/O or reads the program's output.
//!
//! How a trial ended selects a list of rules, and the first rule that applies decides.
//!
//! A false alarm is worse than a miss. So a failure needs proof of damage, a risk is a warning, and
//! what may be deliberate is only a note.

mod evidence;
mod judgment;
mod rules;
#[cfg(test)]
mod test_support;
#[cfg(test)]
mod tests;

use evidence::Ending;
pub use evidence::Evidence;
pub use judgment::{Judgment, TrialVerdict};
use rules::Rule;
pub use rules::judge_second_run;

pub fn judge(evidence: &Evidence<'_>) -> Judgment {
    let ending = evidence.ending();
    let rules = if evidence.has_check { rules_with_check(ending) } else { usual_rules(ending) };
    for rule in rules {
        if let Some(judgment) = rule(evidence) {
            return judgment;
        }
    }

    if ending == Ending::Succeeded { Judgment::Survived } else { Judgment::Harmless }
}

/// The rules for each ending, in order of precedence.
fn usual_rules(ending: Ending) -> &'static [Rule] {
    match ending {
        Ending::Succeeded => {
            &[rules::lost_key, rules::false_success, rules::deletion_without_backup]
        }
        Ending::Failed => {
            &[rules::lost_key, rules::needless_failure, rules::deletion_without_backup]
        }
        Ending::Hung => &[rules::waiting_out_outage, rules::hang],
        Ending::RerunHung => &[rules::hang],
        Ending::RerunSucceeded => {
            &[rules::lost_or_unreplaced_key, rules::deletion_without_backup, rules::unsafe_rerun]
        }
        Ending::RerunFailed => &[
            rules::lost_or_unreplaced_key,
            rules::deletion_without_backup,
            rules::deletion_before_work,
            rules::duplicate,
            rules::blocked_rerun,
            rules::half_done,
        ],
    }
}

/// The rules with `--check`, which replaces every comparison of outcome and work.
fn rules_with_check(ending: Ending) -> &'static [Rule] {
    match ending {
        Ending::Succeeded => &[rules::lost_key, rules::failed_check],
        Ending::RerunSucceeded => &[
            rules::lost_key,
            rules::rerun_passed_check,
            rules::deletion_without_backup,
            rules::rerun_failed_check,
        ],
        Ending::RerunFailed => &[rules::lost_or_unreplaced_key, rules::deletion_without_backup],
        Ending::Failed | Ending::Hung | Ending::RerunHung => usual_rules(ending),
    }
}
