//! Converts a recorded `cloudhsm_mgmt_util` command into input for this run: maps its handles,
//! restores masked passwords, extracts the answers to its prompts, and checks its paths.

use std::path::Path;

use super::input::{CommandInput, RecordedLogin, WRONG_PASSWORD, check_path, handle, word};
use super::roles::RoleMap;
use super::step::ReplayStep;
use crate::shell::input::secrets::{MASK, SHORT_MASK};
use crate::shell::input::words::{self, Word};
use crate::tools::approvals;
use crate::tools::cloudhsm_mgmt_util::commands::{Lookup, find};
use crate::tools::cloudhsm_mgmt_util::wording::{
    NO_PASSWORD, PASSWORDS_DIFFER, QUESTION, RETRY_PROMPT,
};
use kmu_hsm::fault::Operation;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::InitialUser;

/// Prompts that repeat if the answer is empty.
const CHOICES: [&str; 2] = [QUESTION, RETRY_PROMPT.trim_ascii_start()];

/// The prompt for a file name. Unlike `CHOICES`, it doesn't repeat after an empty answer.
const FILE_QUESTION: &str = "Enter filename:";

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
    ) -> Result<CommandInput, String> {
        let Ok(recorded) = words::split(line) else { return Ok(CommandInput::unchanged(line)) };
        let Some(Lookup::Command(command)) = recorded.first().map(|name| find(name)) else {
            return Ok(CommandInput::unchanged(line));
        };
        let mut words = recorded.clone();
        if let Some((at, recorded)) = handle_in(&recorded) {
            words[at] = Word::new(handle(&recorded, roles));
        }
        let (Some(index), Some(name)) = (command.password, recorded.get(2)) else {
            return CommandInput::new(line, &recorded, &words, None, Vec::new());
        };
        let name = name.to_lowercase();
        let password = if command.operation != Operation::Login {
            self.changing = Some(name);
            word(MASK)
        } else if step.shows_refused_login() && !step.expects(SUCCEEDED) {
            word(WRONG_PASSWORD)
        } else {
            self.password_for(&name)
        };
        let masked = Some(index + 1).filter(|at| words.get(*at).is_some_and(|it| **it == MASK));
        let prompted = prompted(step, &password);
        CommandInput::new(line, &recorded, &words, masked.map(|at| (at, password)), prompted)
    }

    /// Updates the known passwords if the output shows that the current command set one.
    pub fn note_output(&mut self, printed: &str) {
        self.changed.extend(self.changing.take().filter(|_| printed.contains(SUCCEEDED)));
    }

    fn password_for(&self, name: &str) -> Word {
        let first = self.users.iter().find(|user| user.name.to_lowercase() == name);
        let first = first.filter(|_| !self.changed.iter().any(|changed| changed == name));
        first.map_or_else(|| word(MASK), |user| user.password.clone())
    }
}

/// Chooses responses to a command's password prompts so as to reproduce the recorded outcome.
fn prompted(step: &ReplayStep, password: &Word) -> Vec<Word> {
    if step.expects(NO_PASSWORD) {
        // In the recording, the last password prompt got no response. Reproduce that by answering
        // only the earlier ones.
        let prompts = step.texts().concat().matches("password:").count();
        vec![password.clone(); prompts.saturating_sub(1)]
    } else if step.expects(PASSWORDS_DIFFER) {
        vec![word(MASK), word(WRONG_PASSWORD)]
    } else if step.expects(&ReturnCode::INVALID_PASSWORD.text()) {
        vec![word(SHORT_MASK); 2]
    } else {
        vec![password.clone(); 2]
    }
}

/// Checks that the files a command may use are inside the scratch directory.
///
/// Arguments have no declared types, so an argument counts as a path if it contains a slash.
/// Passwords and attribute values are exempt.
pub fn check_paths(words: &[Word], answers: &str) -> Result<(), String> {
    let Some((name, arguments)) = words.split_first() else { return Ok(()) };
    let Lookup::Command(command) = find(name) else { return Ok(()) };
    let is_text = |at| command.password == Some(at) || command.name == "setAttribute";
    let others = arguments.iter().enumerate().filter(|(at, _)| !is_text(*at));
    let mut paths: Vec<&str> = others.map(|(_, word)| word.as_str()).collect();
    if let Some([_, file]) = arguments.windows(2).find(|pair| pair[0].as_str() == "-2fa") {
        // With `-2fa`, the command takes one file as an argument and prompts for another, so the
        // answers to its prompts count as paths too.
        paths.push(file);
        paths.extend(answers.lines());
    }
    paths.into_iter().filter(|path| path.contains('/')).try_for_each(check_path)?;
    if let ("approveToken", [template]) = (command.name, arguments) {
        let files = approvals::files_in(Path::new(template.as_str()));
        files.iter().try_for_each(|file| check_path(&file.to_string_lossy()))?;
    }
    Ok(())
}

/// Returns a command's key handle argument as a list of zero or one handles, like `input::handles`
/// does for `key_mgmt_util`.
pub fn handles(line: &str) -> Vec<String> {
    let words = words::split(line).unwrap_or_default();
    handle_in(&words).map(|(_, handle)| handle).into_iter().collect()
}

/// Finds the key handle argument, and returns its index and value.
fn handle_in(words: &[Word]) -> Option<(usize, String)> {
    let Lookup::Command(command) = find(words.first()?) else { return None };
    let takes_handle = command.syntax.trim_start_matches("[-k] ").starts_with("<key");
    let at = if words.get(1)?.as_str() == "-k" { 2 } else { 1 };
    let word = words.get(at).filter(|word| takes_handle && word.parse::<u64>().is_ok())?;
    Some((at, word.to_string()))
}

/// Parses a login command. Returns `None` unless the login succeeded in the recording.
pub fn login(line: &str, step: &ReplayStep) -> Option<RecordedLogin> {
    let words = words::split(line).ok()?;
    let Lookup::Command(command) = find(words.first()?) else { return None };
    let [_, user_type, name, rest @ ..] = words.as_slice() else { return None };
    let password = rest.first().filter(|word| word.as_str() != "-hpswd").cloned();
    (command.operation == Operation::Login && step.expects(SUCCEEDED)).then(|| RecordedLogin {
        user_type: user_type.to_string(),
        name: name.to_string(),
        password,
    })
}

/// Extracts what the user typed at a command's prompts from its expected output, one response per
/// line. In the recording, each response is on the same line as its prompt.
pub fn answers(step: &ReplayStep) -> String {
    let answer = |line: &str| {
        let mut questions = CHOICES.iter().chain(&[FILE_QUESTION]);
        questions.find_map(|question| Some((*question, line.split_once(question)?.1.to_owned())))
    };
    let mut answers: Vec<_> = step.expected.iter().filter_map(|(_, line)| answer(line)).collect();
    // Drop an empty answer to a final multiple-choice prompt such as `(y/n)?`. Pressing Enter would
    // have repeated the prompt, so the input must have ended there.
    answers.pop_if(|(question, answer)| CHOICES.contains(question) && answer.is_empty());
    answers.into_iter().map(|(_, answer)| answer + "\n").collect()
}
