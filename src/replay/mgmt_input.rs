//! Converts a recorded `cloudhsm_mgmt_util` command into input for this run: maps its handles,
//! restores masked passwords, extracts the answers to its prompts, and checks its paths.

use super::compare::roles::RoleMap;
use super::error::InputError;
use super::input::{CommandInput, RecordedLogin, WRONG_PASSWORD, handle, word};
use super::step::ReplayStep;
use crate::harness::paths::{EscapingPath, check_path};
use crate::shell::input::secrets::{MASK, SHORT_MASK};
use crate::shell::input::words::{self, Word};
use crate::tools::cloudhsm_mgmt_util::parameter::ValueKind;
use crate::tools::cloudhsm_mgmt_util::tool::{approval_files, asks_for_signed_file, parse};
use crate::tools::cloudhsm_mgmt_util::wording::{NO_PASSWORD, PASSWORDS_DIFFER};
use crate::tools::common::question::Question;
use kmu_hsm::fault::Operation;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::InitialUser;

/// Appears in the output when a command that takes a password succeeds on a server.
const SUCCEEDED: &str = "success";

/// Tracks users' passwords during a replay, starting from those of the initial users. A recording
/// shows a new password as `********`, so the replay sets it to those literal asterisks.
pub struct Passwords {
    users: Vec<InitialUser>,
    changed: Vec<String>,
    /// The user whose password the current command sets.
    changing: Option<String>,
}

impl Passwords {
    /// Starts with the passwords of `users`, the cluster's initial users.
    pub fn new(users: Vec<InitialUser>) -> Self {
        Self { users, changed: Vec::new(), changing: None }
    }

    /// Converts a recorded line to input for this run.
    pub fn command_input(
        &mut self,
        line: &str,
        step: &ReplayStep,
        roles: &mut RoleMap,
    ) -> Result<CommandInput, InputError> {
        let Ok(recorded) = words::split(line) else { return Ok(CommandInput::unchanged(line)) };
        let Some((command, arguments)) = parse(&recorded) else {
            return Ok(CommandInput::unchanged(line));
        };

        let mut words = recorded.clone();
        if let Some(at) = handle_position(&recorded) {
            words[at] = Word::new(handle(&recorded[at], roles));
        }

        let user_name = match command.position(ValueKind::UserName, arguments) {
            Some(at) if command.takes_password() => arguments[at].to_lowercase(),
            // There is no password to fill in.
            _ => return CommandInput::new(line, &recorded, &words, None, Vec::new()),
        };
        let password = self.choose_password(command.operation, user_name, step);
        let prompted = prompt_responses(step, &password);
        let unmasked = match command.password_in(arguments) {
            // Unlike `arguments`, `words` starts with the command's name.
            Some(at) if *arguments[at] == MASK => Some((at + 1, password)),
            _ => None,
        };
        CommandInput::new(line, &recorded, &words, unmasked, prompted)
    }

    /// Returns the password to send where the recording hides it.
    fn choose_password(
        &mut self,
        operation: Operation,
        user_name: String,
        step: &ReplayStep,
    ) -> Word {
        if operation != Operation::Login {
            // The command sets a new password. Use the asterisks themselves, and note whose it is.
            self.changing = Some(user_name);
            return word(MASK);
        }

        let recorded_login_failed = step.shows_refused_login() && !step.expects(SUCCEEDED);
        if recorded_login_failed { word(WRONG_PASSWORD) } else { self.password_for(&user_name) }
    }

    /// Updates the known passwords if the output shows that the current command set one.
    pub fn note_output(&mut self, printed: &str) {
        if let Some(name) = self.changing.take()
            && printed.contains(SUCCEEDED)
        {
            self.changed.push(name);
        }
    }

    fn password_for(&self, name: &str) -> Word {
        let has_changed = self.changed.iter().any(|changed| changed == name);
        match self.users.iter().find(|user| user.name.to_lowercase() == name) {
            Some(user) if !has_changed => user.password.clone(),
            _ => word(MASK),
        }
    }
}

/// Chooses responses to a command's password prompts so as to reproduce the recorded outcome.
/// There are at most two prompts: one for the password, and one to confirm it.
fn prompt_responses(step: &ReplayStep, password: &Word) -> Vec<Word> {
    if step.expects(NO_PASSWORD) {
        // In the recording, the last password prompt got no response. Reproduce that by answering
        // only the earlier ones.
        let prompts = step.texts().concat().matches("password:").count();
        vec![password.clone(); prompts.saturating_sub(1)]
    } else if step.expects(PASSWORDS_DIFFER) {
        vec![word(MASK), word(WRONG_PASSWORD)]
    } else if step.expects(&ReturnCode::INVALID_PASSWORD.text()) {
        // Send a password that is too short.
        vec![word(SHORT_MASK); 2]
    } else {
        vec![password.clone(); 2]
    }
}

/// Checks that the files a command may use are inside the scratch directory.
pub fn check_paths(words: &[Word], answers: &str) -> Result<(), EscapingPath> {
    let Some((command, arguments)) = parse(words) else { return Ok(()) };
    for (at, parameter) in command.values(arguments) {
        if parameter.kind.is_file() {
            check_path(&arguments[at])?;
        }
    }
    for file in approval_files(words) {
        check_path(&file.to_string_lossy())?;
    }

    // The answer to this question is a path too.
    if asks_for_signed_file(words) {
        answers.lines().try_for_each(check_path)?;
    }
    Ok(())
}

/// Returns a command's key handle argument as a list of zero or one handles, like `input::handles`
/// does for `key_mgmt_util`.
pub fn handles(line: &str) -> Vec<String> {
    let words = words::split(line).unwrap_or_default();
    handle_position(&words).map(|at| words[at].to_string()).into_iter().collect()
}

fn handle_position(words: &[Word]) -> Option<usize> {
    let (command, arguments) = parse(words)?;
    let at = command.position(ValueKind::Handle, arguments)?;
    if arguments[at].parse::<u64>().is_ok() { Some(at + 1) } else { None }
}

/// Parses a login command. Returns `None` unless the login succeeded in the recording.
pub fn login(line: &str, step: &ReplayStep) -> Option<RecordedLogin> {
    let words = words::split(line).ok()?;
    let (command, arguments) = parse(&words)?;
    if command.operation != Operation::Login || !step.expects(SUCCEEDED) {
        return None;
    }

    let value = |kind| command.position(kind, arguments).map(|at| arguments[at].to_string());
    Some(RecordedLogin {
        user_type: value(ValueKind::UserType)?,
        name: value(ValueKind::UserName)?,
        password: command.password_in(arguments).map(|at| arguments[at].clone()),
    })
}

/// Extracts what the user typed at a command's prompts from its expected output, one response per
/// line. In the recording, each response is on the same line as its prompt.
pub fn answers(step: &ReplayStep) -> String {
    let lines = step.expected.iter();
    let mut answers: Vec<_> = lines.filter_map(|(_, line)| Question::find_in(line)).collect();
    // Drop an empty answer to a final multiple-choice prompt such as `(y/n)?`. Pressing Enter would
    // have repeated the prompt, so the input must have ended there.
    answers.pop_if(|(question, answer)| answer.is_empty() && !question.is_answered_by(answer));
    answers.into_iter().map(|(_, answer)| format!("{answer}\n")).collect()
}
