//! Decides whether a command did what its script says.

use std::io;

use super::script::ScriptLine;
use crate::harness::Diagnostic;
use crate::harness::script_runner::{FinishedLine, ScriptTool};
use crate::recording::{LineKind, prompt};
use crate::shell::tool::{LineOutcome, TRAILING_COMMENT_HINT};
use crate::shell::{Explanation, Shell, inspect};
use crate::tools::cloudhsm_mgmt_util::commands::login_type;
use crate::tools::common::question::Question;
use crate::tools::{cloudhsm_mgmt_util, key_mgmt_util};
use kmu_hsm::fault::Operation;
use kmu_hsm::return_code::ReturnCode;

/// Starts the line that shows a command's syntax. `cloudhsm_mgmt_util` has no other usage text.
const SYNTAX: &str = "Syntax";

/// Why a test can neither pass nor be blessed.
pub enum Stop {
    /// The test can't be run or compared.
    Error(Diagnostic),
    /// The script failed. `output` is the command at fault, and what it printed.
    Failure { reason: Diagnostic, output: Vec<String>, hints: Vec<String> },
}

impl Stop {
    pub fn failure(reason: Diagnostic, hints: Vec<String>) -> Self {
        Self::Failure { reason, output: Vec::new(), hints }
    }
}

impl From<Diagnostic> for Stop {
    fn from(error: Diagnostic) -> Self {
        Self::Error(error)
    }
}

impl From<io::Error> for Stop {
    fn from(error: io::Error) -> Self {
        Self::Error(error.into())
    }
}

/// Judges the `line` that `shell` has just run.
pub fn judge(
    line: &ScriptLine,
    finished: &FinishedLine,
    tool: &ScriptTool,
    shell: &mut Shell,
) -> Result<(), Stop> {
    let Explanation { reasons: mut hints, usage_lines } = shell.explanation();
    if let Some(other) = intended_tool(&line.text, tool) {
        hints.push(format!("this line is for {other}; to switch tools, add \"# kmu: {other}\""));
    }
    if let Some(omission) = shell.recorder()?.omission() {
        let reason = format!("a golden file can't hold this line: {omission}");
        hints.extend(omission_hint(&line.text, shell.current_line().command.as_deref()));
        return Err(Stop::failure(Diagnostic::at(line.number, reason), hints));
    }

    let is_unanswered = shell.recorder()?.has_lost_command || shell.current_line().lacks_answer;
    let current = shell.current_line();
    let has_failed = current.has_failed(finished.outcome);
    // `cloudhsm_mgmt_util` asks what to do after a request has failed.
    let awaits_recovery = is_unanswered
        && matches!(tool, ScriptTool::MgmtUtil(..))
        && matches!(finished.outcome, LineOutcome::Ran(code) if !code.is_success());
    let recovery_advice =
        format!("add the line A after it, to answer {:?}", Question::Recovery.prompt());
    let marker_advice =
        "if it should fail, put \"# fails: TEXT\" before it, where TEXT is part of its output";

    if finished.outcome == LineOutcome::Ran(ReturnCode::NOT_LOGGED_IN) {
        hints.push(String::from("use loginHSM, or add --login to the session's \"# kmu:\" line"));
    }
    if !is_unanswered && let Some(requirement) = &current.unmet {
        hints.push(requirement.clone());
    }

    let output = command_and_output(finished);
    let problem = match &line.marker {
        None if awaits_recovery => {
            hints.push(format!("{marker_advice}, and {recovery_advice}"));
            String::from("failed")
        }
        Some(_) if awaits_recovery => {
            hints.push(recovery_advice);
            String::from("leaves a question unanswered")
        }
        _ if is_unanswered => String::from("leaves a question unanswered"),
        None if has_failed => {
            hints.push(marker_advice.to_owned());
            String::from("failed")
        }
        None => return Ok(()),
        Some(_) if !has_failed => String::from("should fail, but succeeded"),
        Some(marker) if is_printed(&marker.text, output, usage_lines) => return Ok(()),
        Some(marker) => {
            if marker.text.contains(" #") {
                hints.push(TRAILING_COMMENT_HINT.to_owned());
            }
            if output.iter().any(|line| line.starts_with(SYNTAX)) {
                hints.push(String::from("usage text counts only for \"# fails: Syntax\""));
            }
            format!("failed, but its output doesn't contain {:?}", marker.text)
        }
    };

    let command = current.command.as_deref().unwrap_or("the command");
    let reason = Diagnostic::at(line.number, format!("{command} {problem}"));
    Err(Stop::Failure { reason, output: abridged(output.to_vec(), usage_lines), hints })
}

/// Whether the `output` after the command's own line contains `text`. Any typo prints the usage
/// text, so that counts only if the script asks for it.
fn is_printed(text: &str, output: &[String], usage_lines: usize) -> bool {
    let mut printed: Vec<_> = output.iter().skip(1).collect();
    if !text.starts_with(SYNTAX) {
        printed.truncate(printed.len().saturating_sub(usage_lines));
        printed.retain(|line| !line.starts_with(SYNTAX));
    }
    printed.iter().any(|line| line.contains(text))
}

/// Advice for a `line` that a golden file can't hold.
fn omission_hint(line: &str, command: Option<&str>) -> Option<String> {
    match command {
        Some(name) if !name.starts_with(inspect::PREFIX) => {
            Some(format!("check its arguments; \"help {name}\" shows the syntax"))
        }
        None if line.trim().len() == 1 => {
            Some(String::from("if this is an answer, remove it; no question was asked"))
        }
        _ => None,
    }
}

/// Returns the other tool's name if only that tool has this command, or this form of `loginHSM`.
fn intended_tool(line: &str, tool: &ScriptTool) -> Option<&'static str> {
    let mut words = prompt::strip_any_prompt(line).unwrap_or(line).split_whitespace();
    let name = words.next()?;
    let (fits_key_mgmt_util, fits_mgmt_util) = match key_mgmt_util::commands::find(name) {
        Some(command) if command.operation == Operation::Login => {
            let argument = words.next()?;
            (command.flag(argument).is_some(), login_type(argument).is_some())
        }
        Some(_) => (true, cloudhsm_mgmt_util::is_command(name)),
        None if key_mgmt_util::commands::is_built_in_command(name) => return None,
        None => (false, cloudhsm_mgmt_util::commands::named(name).is_some()),
    };

    match tool {
        ScriptTool::KeyMgmtUtil if fits_mgmt_util && !fits_key_mgmt_util => {
            Some(cloudhsm_mgmt_util::NAME)
        }
        ScriptTool::MgmtUtil(..) if fits_key_mgmt_util && !fits_mgmt_util => {
            Some(key_mgmt_util::NAME)
        }
        _ => None,
    }
}

/// Folds the `usage_lines` at the end of a command's output, and the middle of a long wait.
fn abridged(mut output: Vec<String>, usage_lines: usize) -> Vec<String> {
    /// How many lines are kept at each end.
    const KEPT: usize = 30;

    if usage_lines > 0 && usage_lines < output.len() {
        output.truncate(output.len() - usage_lines);
        output.push(format!("[{usage_lines} lines of usage text]"));
    }
    if output.len() > 3 * KEPT {
        let middle = KEPT..output.len() - KEPT;
        let note = format!("[{} more lines]", middle.len());
        output.splice(middle, [note]);
    }
    output
}

/// Returns what a line added to the transcript, without the banner or spacing before its prompt.
pub fn command_and_output(finished: &FinishedLine) -> &[String] {
    let is_output = |line: &&String| matches!(LineKind::classify(line), LineKind::Output(_));
    &finished.recorded[finished.recorded.iter().take_while(is_output).count()..]
}
