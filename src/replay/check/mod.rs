//! `kmu record --check`: records a script in memory, and compares the result with a recording.
//!
//! The script itself runs, with its own passwords and input files. Replaying the new recording
//! instead would hide a wrong password, because recordings mask them.

mod inputs;
mod script;

use std::io::Write;
use std::path::Path;

use super::compare::compare_step;
use super::compare::match_mode::MatchMode;
use super::compare::roles::RoleMap;
use super::context::ReplayContext;
use super::diff;
use super::hints;
use super::plan::{self, Plan};
use super::playback::StepResult;
use super::step::{StepAction, Terminator};
use crate::harness::difference::{Difference, DifferenceKind};
use crate::harness::report::{Report, ReportOptions, ReportStyle, Reporter, Status, Subcommand};
use crate::harness::script_runner::ScriptTool;
use crate::harness::{Diagnostic, Error, Outcome, current_dir};
use crate::recording::{Recording, line};
use crate::session_options::{SessionOptions, with_absolute_paths};
use crate::shell::input::words::quoted;
use crate::tools::common::start::Start;
use crate::tools::key_mgmt_util::output::Item;
use script::ScriptRun;

/// Checks the script on standard input against the recording in `file`, and reports to `sink`.
pub fn check(
    file: &Path,
    tool: &ScriptTool,
    start: Start,
    session: &SessionOptions,
    style: ReportStyle,
    sink: &mut dyn Write,
) -> Result<Outcome, Error> {
    let start_dir = current_dir()?;
    let context = ReplayContext {
        start_dir: &start_dir,
        recording: &start_dir.join(file),
        files: &start_dir,
        session: with_absolute_paths(session, &start_dir),
        allow_shell: false,
    };
    let options =
        ReportOptions { subcommand: Subcommand::Check, style, ..ReportOptions::default() };

    let mut report = Report::new(file.to_owned(), &options);
    report.status =
        run_and_compare(&mut report, tool, start, &context).unwrap_or_else(Status::Error);

    let mut reporter = Reporter::new(&options, sink);
    reporter.add(report).map_err(Error::Output)?;
    reporter.finish()
}

/// Runs the script, and adds the warnings and hints to `report`.
fn run_and_compare(
    report: &mut Report,
    tool: &ScriptTool,
    start: Start,
    context: &ReplayContext<'_>,
) -> Result<Status, Diagnostic> {
    if matches!(report.file.try_exists(), Ok(false)) {
        return Err(Diagnostic::without_line("no such recording; to create it, omit --check"));
    }
    let recording = Recording::read(&report.file)?;
    let plan = plan::read(&recording)
        .map_err(|error| hints::with_cause(error, &recording, &report.file))?;
    report.add_warnings(plan.warnings.clone());

    let wrong_tool = match (tool, plan.mgmt_util) {
        (ScriptTool::KeyMgmtUtil, Some(_)) => Some("add cloudhsm_mgmt_util after the file name"),
        (ScriptTool::MgmtUtil(..), None) => Some("remove the tool's name from the command"),
        _ => None,
    };
    if let Some(advice) = wrong_tool {
        report.hints.push(advice.to_owned());
        let reason = Diagnostic::without_line("this is a recording of another tool");
        return Ok(Status::failed(reason, Vec::new()));
    }

    let is_strict = start.shell.strict;
    let run = script::run(tool, start, &plan, context)?;
    let mut failure = None;
    if run.stop.is_none() {
        if !run.has_commands {
            let reason = Diagnostic::without_line("the script has no commands");
            return Ok(Status::failed(reason, Vec::new()));
        }
        report.add_faults(&run.faults, &context.session);
        if is_strict && !run.faults.unused_options.is_empty() {
            failure = Some(Diagnostic::without_line("a --fault was never triggered (--strict)"));
        }
    }

    let commands = inputs::compare_commands(&recording, &plan, &run);
    let mut differences = inputs::compare_settings(&plan, &run.plan);
    let has_other_options = !differences.is_empty() || commands.lacks_login;
    if differences.is_empty() {
        let results = compare_output(&plan, &run, commands.same_steps);
        differences = diff::differences(&recording, &plan, &results);
    } else {
        report.hints.push(String::from("pass the options that the recording was made with"));
    }
    differences.extend(commands.differences);
    if commands.lacks_login {
        report.hints.push(String::from("if you recorded with --login, pass it here too"));
    }

    if let Some(stop) = &run.stop {
        failure = Some(Diagnostic::without_line(&stop.summary));
        for reason in &stop.reasons {
            if !differences.iter().any(|difference| difference.explanations.contains(reason)) {
                report.hints.push(reason.clone());
            }
        }
    }

    for name in &run.unlisted_inputs {
        let setting = line::setting("copy", &quoted(name));
        differences.push(Difference::of_input(
            DifferenceKind::Setting,
            1,
            None,
            Some(setting.trim_end()),
        ));
        report.hints.push(format!(
            "the script couldn't read {name}, because the recording doesn't list that file"
        ));
    }

    if has_other_options {
        return Ok(Status::OtherOptions { differences, failure });
    }
    Ok(match failure {
        Some(reason) => Status::failed(reason, differences),
        None if differences.is_empty() => Status::Same,
        None => Status::Different(differences),
    })
}

/// Compares the output of the script's first `same_steps` steps, whose commands are the recording's.
/// Later output would differ only as a result of the changed command.
fn compare_output(plan: &Plan, run: &ScriptRun, same_steps: usize) -> Vec<StepResult> {
    let mut script_steps = run.plan.steps.iter().zip(&run.notes).take(same_steps);
    let mut roles = RoleMap::default();
    let mut results = Vec::new();
    for step in &plan.steps {
        let mut result = StepResult::default();
        let mut modes = step.modes.clone();

        if !step.is_empty_prompt() {
            let Some((script_step, notes)) = script_steps.next() else { break };
            result.outcome = notes.outcome;
            result.explanation = notes.explanation.clone();
            result.printed = script_step.expected.iter().map(|(_, line)| line.clone()).collect();
            // The prompt of `key_mgmt_util` starts with an empty line.
            if plan.mgmt_util.is_none() && script_step.terminator() == Terminator::Prompt {
                result.printed.pop();
            }
            if notes.has_fixed_key_length {
                modes.replace(Item::Data, MatchMode::Alike, MatchMode::Exact);
            }
        }

        // As in a replay, the banner is optional.
        if step.action != StepAction::Begin || step.expects_output() {
            result.hunks = compare_step(step, &result.printed, &modes, &mut roles);
        }
        results.push(result);
    }
    results
}
