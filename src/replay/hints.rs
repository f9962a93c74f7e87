//! Suggests likely causes of a failed replay, such as a missing setting or a no-break space pasted
//! from a document.

use std::path::Path;

use super::compare::match_mode::MatchMode;
use super::compare::roles::RoleMap;
use super::compare::{Hunk, compare_step, has_differences};
use super::input::{self, RecordedLogin};
use super::mgmt_input;
use super::plan::Plan;
use super::playback::{Playback, StepResult};
use super::player::MGMT_UTIL;
use super::step::{ReplayStep, StepAction};
use crate::harness::Diagnostic;
use crate::recording::lookalike::{Lookalike, conflict_markers};
use crate::recording::{Recording, prompt, test_files};
use crate::shell::input::secrets::MASK;
use crate::shell::input::words::{quoted, split};
use crate::shell::inspect::program_hint;
use crate::shell::tool::LineOutcome;
use crate::tools::catalog::command_names;
use crate::tools::catalog::passwords::is_joined;
use crate::tools::key_mgmt_util::commands::BUILT_IN_COMMANDS;
use crate::tools::key_mgmt_util::output::OutputFormat;
use kmu_cluster_setup::typography;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::InitialUser;
use kmu_hsm::user::UserType;

/// Most hints examine only this many failing commands, because later failures usually follow from
/// the first few.
const MAX_EXAMINED_FAILURES: usize = 5;

/// The ways in which another cluster's output may differ, in the order that `suggest_free_setting`
/// tries them. Each is a value for `# free:`, the setting that makes a replay ignore a difference.
const FOREIGN_ITEMS: [&str; 5] =
    ["node-order", "node-count", "layout", "layout, node-order", "layout, node-order, node-count"];

const CONFLICT: &str = "this is a conflict marker; resolve the merge conflict first";

/// A step whose output didn't match, and its result.
type Failure<'a> = (&'a ReplayStep, &'a StepResult);

/// Returns hints for a failed replay. A hint may span several lines.
pub fn hints(recording: &Recording, plan: &Plan, playback: &Playback) -> Vec<String> {
    let first_failures: Vec<Failure<'_>> = playback
        .results(plan)
        .filter(|(_, result)| has_differences(&result.hunks))
        .take(MAX_EXAMINED_FAILURES)
        .collect();
    let failures = || first_failures.iter().copied();

    // Give each kind of hint once, for the first failure that it explains.
    let login_hint = failures()
        .find_map(|failure| failed_login(failure, plan, &playback.users))
        .or_else(|| failures().find_map(|failure| missing_login(failure, plan, &playback.users)));
    let other_cluster_hint =
        failures().find_map(other_servers).or_else(|| failures().find_map(suggest_free_setting));
    let hints = [
        login_hint,
        misplaced_line(recording, playback).map(|problem| problem.to_string()),
        failures().find_map(|failure| pasted_character(failure, recording)),
        failures().find_map(missing_file),
        failures().find_map(program),
        other_cluster_hint,
    ];
    hints.into_iter().flatten().collect()
}

/// Finds a line that was parsed as expected output but is probably a mistyped command, a mistyped
/// setting or a conflict marker. Only lines that the replay didn't print are considered.
pub fn misplaced_line(recording: &Recording, playback: &Playback) -> Option<Diagnostic> {
    let markers = conflict_markers(recording.lines());
    let hunks = playback.steps.iter().flat_map(|result| &result.hunks);
    for &index in hunks.flat_map(Hunk::missing) {
        if markers.contains(&index) {
            return Some(Diagnostic::at(index + 1, CONFLICT));
        }

        let line = &recording.lines()[index];
        let Some(lookalike) = intended_kind(line) else { continue };
        let (kind, start) = match lookalike {
            Lookalike::SettingOrComment => ("a setting or comment", "\"# \""),
            Lookalike::Inspection => ("a $ line", "\"$ \""),
            Lookalike::Command => ("a command", "the tool's exact prompt"),
        };
        let reason = format!(
            "this looks like {kind}, but counts as expected output; start the line with {start}, \
             or delete it"
        );
        return Some(Diagnostic::at(index + 1, reason));
    }
    None
}

/// Guesses what a line of expected output was meant to be. Returns `None` for ordinary output.
fn intended_kind(line: &str) -> Option<Lookalike> {
    match Lookalike::detect(line) {
        None if is_command_without_prompt(line) => Some(Lookalike::Command),
        detected => detected,
    }
}

/// Returns true for a command that lacks its prompt, such as `deleteKey -k 7` or
/// `Command listUsers`. Indented lines and prose such as `createUser failed` don't count, because
/// they are probably real output.
fn is_command_without_prompt(line: &str) -> bool {
    if line.starts_with(char::is_whitespace) {
        return false;
    }
    let mut words = line.split_whitespace().peekable();
    // Skip a prompt that lacks its colon.
    words.next_if(|word| word.eq_ignore_ascii_case("command"));
    let Some(name) = words.next() else { return false };

    let is_command = command_names::is_known(name) || BUILT_IN_COMMANDS.contains(&name);
    let is_prose = words
        .next()
        .is_some_and(|word| !word.starts_with('-') && word.contains(char::is_lowercase));
    is_command && !is_prose
}

/// Appends likely causes to an error: `file` is a golden test, has a merge conflict, or has a
/// pasted typographic character, such as a no-break space.
pub fn with_cause(mut diagnostic: Diagnostic, recording: &Recording, file: &Path) -> Diagnostic {
    if test_files::is_script(file) {
        let advice = test_files::advice(file);
        if recording.lines().iter().all(|line| prompt::strip_any_prompt(line).is_none()) {
            return Diagnostic::without_line(format!("this isn't a recording; {advice}"));
        }
        // A recording can have any name, so its error may still apply.
        diagnostic.reason += &format!("\n{advice}");
    }

    for (line, number) in recording.lines().iter().zip(1..) {
        if may_have_caused(&diagnostic, line, number)
            && let Some(cause) = describe_line(line, number)
        {
            diagnostic.reason += &format!("\n{cause}");
            break;
        }
    }

    if let Some(index) = conflict_markers(recording.lines()).first() {
        diagnostic.reason += &format!("\n{}", Diagnostic::at(index + 1, CONFLICT));
    }
    diagnostic
}

fn may_have_caused(error: &Diagnostic, line: &str, number: usize) -> bool {
    let Some(comment) = line.strip_prefix('#') else { return has_damaged_prompt(line) };
    // Errors in `# cluster:` and `# fault:` lines have no exact line number.
    let setting = comment.trim_start();
    error.line == Some(number) || setting.starts_with("cluster:") || setting.starts_with("fault:")
}

/// Returns true if the line's prompt goes unrecognized because of a typographic character, such as
/// a no-break space.
fn has_damaged_prompt(line: &str) -> bool {
    prompt::strip_any_prompt(line).is_none()
        && prompt::strip_any_prompt(&typography::as_typed(line)).is_some()
}

fn describe_line(line: &str, number: usize) -> Option<String> {
    typography::in_line(line).map(|description| format!("line {number} {description}"))
}

fn pasted_character((step, result): Failure<'_>, recording: &Recording) -> Option<String> {
    let missing = result.hunks.iter().flat_map(Hunk::missing);
    let mut lines = step.action_index().into_iter().chain(missing.copied());
    lines.find_map(|at| describe_line(recording.lines().get(at)?, at + 1))
}

/// Suggests a fix for a command that couldn't read a file.
fn missing_file((step, result): Failure<'_>) -> Option<String> {
    let mut added = result.hunks.iter().flat_map(Hunk::added);
    if !added.any(|line| OutputFormat::is_unreadable_file_error(line)) {
        return None;
    }
    Some(format!(
        "line {} reads a file that doesn't exist. If an earlier command creates the file, fix that \
         command. Otherwise, put the file next to the recording and list it in a `# copy:` line",
        step.line
    ))
}

fn program((step, _): Failure<'_>) -> Option<String> {
    let StepAction::Command(line) = &step.action else { return None };
    program_hint(&split(line).ok()?).map(|hint| Diagnostic::at(step.line, hint).to_string())
}

/// Suggests a `# before:` login for a command that unexpectedly failed for lack of one.
fn missing_login(
    (step, result): Failure<'_>,
    plan: &Plan,
    users: &[InitialUser],
) -> Option<String> {
    let not_logged_in = ReturnCode::NOT_LOGGED_IN;
    if result.outcome != Some(LineOutcome::Ran(not_logged_in))
        || step.expects(&not_logged_in.text())
    {
        return None;
    }

    let login_setting = if plan.mgmt_util.is_some() {
        officer_login(users.iter().find(|user| is_officer(user))?)
    } else {
        let user = users.iter().find(|user| user.user_type == UserType::CryptoUser)?;
        let password = user.published_password().unwrap_or(MASK);
        format!("before: loginHSM -u CU -s {} -p {password}", quoted(&user.name))
    };
    Some(suggest_settings("no user is logged in", &[login_setting]))
}

/// Suggests a fix for a login that succeeded in the recording but failed in the replay.
fn failed_login((step, result): Failure<'_>, plan: &Plan, users: &[InitialUser]) -> Option<String> {
    let StepAction::Command(line) = &step.action else { return None };
    let login = match plan.mgmt_util {
        Some(_) => mgmt_input::login(line, step),
        None => input::login(line, step),
    };
    let RecordedLogin { user_type, name, password } = login?;
    let Some(LineOutcome::Ran(code)) = result.outcome else { return None };
    let shows_password = password.is_some_and(|password| *password != MASK);

    let is_initial_user = users.iter().any(|user| user.name.eq_ignore_ascii_case(&name));
    let reports_unknown_user =
        [ReturnCode::UNKNOWN_USER, ReturnCode::UNKNOWN_USER_NAME].contains(&code);
    // Words that are joined by tabs or no-break spaces may include the password.
    let has_joined_words = is_joined(&name) || is_joined(&user_type);
    if reports_unknown_user && !is_initial_user && !has_joined_words {
        let mut reason = format!("the cluster has no user {name}");
        if shows_password {
            reason += &format!(". Replace the password on line {} with {MASK}", step.line);
        }
        return Some(suggest_settings(&reason, &settings_for_new_user(&user_type, &name, users)));
    }

    let is_rejected = [ReturnCode::LOGIN_FAILURE, ReturnCode::INVALID_PASSWORD].contains(&code);
    if is_rejected && shows_password {
        return Some(format!(
            "the password on line {} was rejected; replace it with {MASK}",
            step.line
        ));
    }
    None
}

/// Returns the settings that create a user: commands if an officer's password is public, or else a
/// cluster file entry.
fn settings_for_new_user(user_type: &str, name: &str, users: &[InitialUser]) -> Vec<String> {
    // `createUser` doesn't accept the type PCO (primary crypto officer).
    let user_type = if user_type == "PCO" { "CO" } else { user_type };
    let officer = users.iter().find(|user| is_officer(user) && user.published_password().is_some());
    if let Some(officer) = officer {
        return vec![
            officer_login(officer),
            format!("before: {MGMT_UTIL}createUser {user_type} {} {MASK}", quoted(name)),
            format!("before: {MGMT_UTIL}logoutHSM"),
        ];
    }

    let mut settings = vec![String::from("cluster: [[user]]")];
    for (key, value) in [("name", name), ("type", user_type), ("password", MASK)] {
        settings.push(format!("cluster: {key} = {}", toml::Value::from(value)));
    }
    settings
}

fn is_officer(user: &InitialUser) -> bool {
    matches!(user.user_type, UserType::PrimaryCryptoOfficer | UserType::CryptoOfficer)
}

fn officer_login(user: &InitialUser) -> String {
    let password = user.published_password().unwrap_or("PASSWORD");
    format!("before: {MGMT_UTIL}loginHSM CO {} {password}", quoted(&user.name))
}

/// Suggests settings to add if the server names in a `cloudhsm_mgmt_util` recording differ from
/// those in the replay.
fn other_servers((step, result): Failure<'_>) -> Option<String> {
    let expected = servers_in(&step.texts());
    let printed = servers_in(&result.printed);
    let has_failed = !result.outcome?.is_success();
    if has_failed || expected.is_empty() || printed.is_empty() || expected == printed {
        return None;
    }

    let nodes: Vec<_> = (0..expected.len()).map(|id| format!("{{ id = {id} }}")).collect();
    let mut lines = vec![format!("cluster: node = [{}]", nodes.join(", "))];
    lines.extend(expected.iter().map(|name| format!("server: {}", quoted(name))));
    Some(suggest_settings("the recording was made with different servers", &lines))
}

/// Returns the distinct server names from output lines that contain `on server N(NAME)`.
fn servers_in(lines: &[String]) -> Vec<String> {
    let mut names = Vec::new();
    for line in lines {
        if let Some(name) = server_name(line)
            && !names.iter().any(|known| known == name)
        {
            names.push(name.to_owned());
        }
    }
    names
}

/// Extracts `NAME` from a line that contains `on server N(NAME)`.
fn server_name(line: &str) -> Option<&str> {
    let (_, number_and_name) = line.split_once("on server ")?;
    number_and_name.split(['(', ')']).nth(1)
}

/// Suggests ignoring node order, node count or whitespace if the output differs only in those, as
/// it may on another cluster. The hint gives the line to add, such as `# free: node-order`.
fn suggest_free_setting((step, result): Failure<'_>) -> Option<String> {
    let items = FOREIGN_ITEMS.into_iter().find(|items| passes_ignoring(items, step, result))?;
    // The fresh handle mapping by itself can make the step match, and then no setting would help.
    if passes_ignoring("", step, result) {
        return None;
    }

    let reason = "only nodes or whitespace differ, as in a transcript from another cluster";
    Some(suggest_settings(reason, &[format!("free: {items}")]))
}

/// Whether the step would match with `# free: ITEMS` and a fresh handle mapping.
fn passes_ignoring(items: &str, step: &ReplayStep, result: &StepResult) -> bool {
    let mut modes = step.modes.clone();
    if modes.set(items, MatchMode::Free).is_err() {
        return false;
    }
    !has_differences(&compare_step(step, &result.printed, &modes, &mut RoleMap::default()))
}

/// Formats a hint that suggests adding `settings` to the recording.
fn suggest_settings(reason: &str, settings: &[String]) -> String {
    let lines: String = settings.iter().map(|setting| format!("\n# {setting}")).collect();
    format!("{reason}. Add this at the top of the recording:{lines}")
}
