//! Suggests likely causes of a failed replay, such as a missing setting or a no-break space pasted
//! from a document.

use super::Diagnostic;
use super::compare::{Hunk, compare_step, has_differences};
use super::input::{self, RecordedLogin};
use super::match_mode::MatchMode;
use super::mgmt_input;
use super::plan::Plan;
use super::roles::RoleMap;
use super::run::{MGMT_UTIL, Playback, StepResult};
use super::step::{ReplayStep, StepAction};
use crate::recording::lookalike::{Lookalike, conflict_markers};
use crate::recording::{Recording, prompt};
use crate::shell::input::secrets::MASK;
use crate::shell::input::words::{quoted, split};
use crate::shell::inspect::program_hint;
use crate::shell::tool::Outcome;
use crate::tools::command_names;
use crate::tools::key_mgmt_util::commands::BUILT_IN_COMMANDS;
use crate::tools::key_mgmt_util::output::OutputFormat;
use crate::tools::passwords::is_joined;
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
pub fn hints(recording: &Recording, plan: &Plan, ran: &Playback) -> Vec<String> {
    let failures = plan.steps.iter().zip(&ran.steps).filter(|(_, it)| has_differences(&it.hunks));
    let failures: Vec<Failure<'_>> = failures.take(MAX_EXAMINED_FAILURES).collect();
    let first =
        |hint: &dyn Fn(Failure<'_>) -> Option<String>| failures.iter().copied().find_map(hint);
    let login = first(&|failure| failed_login(failure, plan, &ran.users))
        .or_else(|| first(&|failure| missing_login(failure, plan, &ran.users)));
    let others = [
        misplaced_line(recording, ran).map(|problem| problem.to_string()),
        first(&|failure| pasted_character(failure, recording)),
        first(&missing_file),
        first(&program),
        first(&other_servers).or_else(|| first(&suggest_free_setting)),
    ];
    login.into_iter().chain(others.into_iter().flatten()).collect()
}

/// Finds a line that was parsed as expected output but is probably a mistyped command, a mistyped
/// setting or a conflict marker. Only lines that the replay didn't print are considered.
pub fn misplaced_line(recording: &Recording, ran: &Playback) -> Option<Diagnostic> {
    let markers = conflict_markers(recording.lines());
    let hunks = ran.steps.iter().flat_map(|result| &result.hunks);
    hunks.flat_map(Hunk::missing).find_map(|&index| {
        if markers.contains(&index) {
            return Some(Diagnostic::at(index + 1, CONFLICT));
        }
        let line = &recording.lines()[index];
        let bare_command = || is_command_without_prompt(line).then_some(Lookalike::Command);
        let (kind, start) = match Lookalike::detect(line).or_else(bare_command)? {
            Lookalike::SettingOrComment => ("a setting or comment", "\"# \""),
            Lookalike::Inspection => ("a $ line", "\"$ \""),
            Lookalike::Command => ("a command", "the tool's exact prompt"),
        };
        let reason = format!(
            "this looks like {kind}, but counts as expected output; start the line with {start}, \
             or delete it"
        );
        Some(Diagnostic::at(index + 1, reason))
    })
}

/// Returns true for a command that lacks its prompt, such as `deleteKey -k 7` or
/// `Command listUsers`. Indented lines and prose such as `createUser failed` don't count, because
/// they are probably real output.
fn is_command_without_prompt(line: &str) -> bool {
    let mut words = line.split_whitespace().peekable();
    words.next_if(|word| word.eq_ignore_ascii_case("command"));
    let is_name = |word: &str| command_names::is_known(word) || BUILT_IN_COMMANDS.contains(&word);
    let is_argument = |word: &str| word.starts_with('-') || !word.contains(char::is_lowercase);
    !line.starts_with(char::is_whitespace)
        && words.next().is_some_and(is_name)
        && words.next().is_none_or(is_argument)
}

/// Appends likely causes to an error: a merge conflict, or a typographic character, such as a
/// no-break space, that was pasted into the recording.
pub fn with_cause(mut diagnostic: Diagnostic, recording: &Recording) -> Diagnostic {
    let is_suspect = |line: &str, number: usize| match line.strip_prefix('#') {
        // Check the line that the error points to. Also check every `# cluster:` and `# fault:`
        // line, because errors in those settings have no exact line number.
        Some(comment) => {
            let setting = comment.trim_start();
            diagnostic.line == Some(number)
                || ["cluster:", "fault:"].iter().any(|it| setting.starts_with(it))
        }
        None => has_damaged_prompt(line),
    };
    let mut suspects = recording.lines().iter().zip(1..).filter(|(line, at)| is_suspect(line, *at));
    if let Some(cause) = suspects.find_map(|(line, number)| describe_line(line, number)) {
        diagnostic.reason += &format!("\n{cause}");
    }
    if let Some(index) = conflict_markers(recording.lines()).first() {
        diagnostic.reason += &format!("\n{}", Diagnostic::at(index + 1, CONFLICT));
    }
    diagnostic
}

/// Returns true if the line's prompt goes unrecognized because of a typographic character, such as
/// a no-break space.
fn has_damaged_prompt(line: &str) -> bool {
    prompt::strip_any_prompt(line).is_none()
        && prompt::strip_any_prompt(&typography::as_typed(line)).is_some()
}

fn describe_line(line: &str, number: usize) -> Option<String> {
    typography::in_line(line).map(|found| format!("line {number} {found}"))
}

fn pasted_character((step, result): Failure<'_>, recording: &Recording) -> Option<String> {
    let missing = result.hunks.iter().flat_map(Hunk::missing);
    let mut lines = step.line.checked_sub(1).into_iter().chain(missing.copied());
    lines.find_map(|at| describe_line(recording.lines().get(at)?, at + 1))
}

fn missing_file((step, result): Failure<'_>) -> Option<String> {
    let mut added = result.hunks.iter().flat_map(Hunk::added);
    added.any(|line| OutputFormat::is_unreadable_file_error(line)).then(|| {
        format!(
            "line {} reads a file that doesn't exist. If an earlier command creates the file, fix \
             that command. Otherwise, put the file next to the recording and list it in a \
             `# copy:` line",
            step.line
        )
    })
}

fn program((step, _): Failure<'_>) -> Option<String> {
    let StepAction::Command(line) = &step.action else { return None };
    program_hint(&split(line).ok()?).map(|hint| Diagnostic::at(step.line, hint).to_string())
}

fn missing_login(
    (step, result): Failure<'_>,
    plan: &Plan,
    users: &[InitialUser],
) -> Option<String> {
    let code = ReturnCode::NOT_LOGGED_IN;
    if result.outcome != Some(Outcome::Ran(code)) || step.expects(&code.text()) {
        return None;
    }
    let line = if plan.mgmt_util.is_some() {
        officer_login(users.iter().find(|user| is_officer(user))?)
    } else {
        let user = users.iter().find(|user| user.user_type == UserType::CryptoUser)?;
        let password = user.published_password().unwrap_or(MASK);
        format!("before: loginHSM -u CU -s {} -p {password}", quoted(&user.name))
    };
    Some(add("no user is logged in", &[line]))
}

/// Suggests a fix for a login that succeeded in the recording but failed in the replay.
fn failed_login((step, result): Failure<'_>, plan: &Plan, users: &[InitialUser]) -> Option<String> {
    let StepAction::Command(line) = &step.action else { return None };
    let RecordedLogin { user_type, name, password } = match plan.mgmt_util {
        Some(_) => mgmt_input::login(line, step),
        None => input::login(line, step),
    }?;
    let Some(Outcome::Ran(code)) = result.outcome else { return None };
    let is_masked = password.is_none_or(|password| *password == MASK);
    let is_known = users.iter().any(|user| user.name.eq_ignore_ascii_case(&name));
    let is_unknown = [ReturnCode::UNKNOWN_USER, ReturnCode::UNKNOWN_USER_NAME].contains(&code);
    let is_rejected = [ReturnCode::LOGIN_FAILURE, ReturnCode::INVALID_PASSWORD].contains(&code);
    if is_known || !is_unknown || is_joined(&name) || is_joined(&user_type) {
        return (is_rejected && !is_masked).then(|| {
            format!("the password on line {} was rejected; replace it with {MASK}", step.line)
        });
    }
    let officer = users.iter().find(|it| is_officer(it) && it.published_password().is_some());
    let user_type = if user_type == "PCO" { "CO" } else { &user_type };
    let lines = match officer {
        Some(officer) => vec![
            officer_login(officer),
            format!("before: {MGMT_UTIL}createUser {user_type} {} {MASK}", quoted(&name)),
            format!("before: {MGMT_UTIL}logoutHSM"),
        ],
        None => {
            let fields = [("name", name.as_str()), ("type", user_type), ("password", MASK)];
            let fields =
                fields.map(|(key, value)| format!("cluster: {key} = {}", toml::Value::from(value)));
            [String::from("cluster: [[user]]")].into_iter().chain(fields).collect()
        }
    };
    let advice = format!(". Replace the password on line {} with {MASK}", step.line);
    let advice = if is_masked { "" } else { &advice };
    Some(add(&format!("the cluster has no user {name}{advice}"), &lines))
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
    let (expected, printed) = (servers_in(&step.texts()), servers_in(&result.printed));
    let has_failed = !result.outcome?.is_success();
    if has_failed || expected.is_empty() || printed.is_empty() || expected == printed {
        return None;
    }
    let nodes: Vec<_> = (0..expected.len()).map(|id| format!("{{ id = {id} }}")).collect();
    let mut lines = vec![format!("cluster: node = [{}]", nodes.join(", "))];
    lines.extend(expected.iter().map(|name| format!("server: {}", quoted(name))));
    Some(add("the recording was made with different servers", &lines))
}

/// Returns the distinct server names from output lines that contain `on server N(NAME)`.
fn servers_in(lines: &[String]) -> Vec<String> {
    let mut names = Vec::new();
    for line in lines {
        let name =
            line.split_once("on server ").and_then(|(_, server)| server.split(['(', ')']).nth(1));
        names.extend(name.map(str::to_owned).filter(|name| !names.contains(name)));
    }
    names
}

/// Suggests ignoring node order, node count or whitespace if the output differs only in those, as
/// it may on another cluster. The hint gives the line to add, such as `# free: node-order`.
fn suggest_free_setting((step, result): Failure<'_>) -> Option<String> {
    let passes = |items: &&str| {
        let mut modes = step.modes.clone();
        modes.set(items, MatchMode::Free).is_ok()
            && !has_differences(&compare_step(
                step,
                &result.printed,
                &modes,
                &mut RoleMap::default(),
            ))
    };
    // `passes` starts with an empty handle mapping, which by itself can make the step match. Give
    // no hint in that case, i.e. if the step passes without ignoring anything (`""`).
    let items = FOREIGN_ITEMS.into_iter().find(passes).filter(|_| !passes(&""))?;
    let reason = "only nodes or whitespace differ, as in a transcript from another cluster";
    Some(add(reason, &[format!("free: {items}")]))
}

/// Formats a hint that suggests adding `settings` to the recording.
fn add(reason: &str, settings: &[String]) -> String {
    let lines: String = settings.iter().map(|setting| format!("\n# {setting}")).collect();
    format!("{reason}. Add this at the top of the recording:{lines}")
}
