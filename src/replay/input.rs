//! Converts a recorded `key_mgmt_util` command into input for this run: maps its handles, restores
//! masked passwords, and rejects paths outside the scratch directory.

use super::compare::roles::RoleMap;
use super::error::InputError;
use super::step::ReplayStep;
use crate::harness::paths::{EscapingPath, check_path};
use crate::shell::input::secrets::{MASK, SHORT_MASK};
use crate::shell::input::words::{self, Word};
use crate::shell::inspect::Inspection;
use crate::shell::memory_io::CTRL_D;
use crate::tools::common::question::Question;
use crate::tools::key_mgmt_util::commands;
use crate::tools::key_mgmt_util::language::{AnyFlag, Command, Declaration, ValueHint};
use crate::tools::key_mgmt_util::output::varying::SUCCEEDED;
use crate::tools::key_mgmt_util::output::{Item, OutputFormat};
use crate::tools::key_mgmt_util::reply::Reply;
use crate::tools::key_mgmt_util::tool::{approval_files, file_flags};
use kmu_hsm::fault::Operation;
use kmu_hsm::names::Handle;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::InitialUser;

/// The error printed when a login can't prompt for the password.
const NO_TERMINAL: &str = "-hpswd needs a terminal";

/// The error printed after Ctrl-D at a login's password prompt.
const NO_PASSWORD: &str = "no password was entered";

/// The password sent to reproduce a failed login.
pub const WRONG_PASSWORD: &str = "a wrong password";

/// Handles from this number up stand in for recorded handles that have no key in this run.
const FIRST_UNUSED_HANDLE: u32 = 1 << 30;

pub struct CommandInput {
    pub line: Word,
    /// A copy of `line` for display. It keeps the recording's `********` instead of the real
    /// password.
    pub shown: String,
    /// The answers to password prompts.
    pub passwords: Vec<Word>,
}

/// A login that succeeded in the recording.
pub struct RecordedLogin {
    pub user_type: String,
    pub name: String,
    /// The password, unless the command prompted for it.
    pub password: Option<Word>,
}

impl CommandInput {
    pub fn unchanged(line: &str) -> Self {
        Self { line: word(line), shown: line.to_owned(), passwords: Vec::new() }
    }

    /// Builds the input for a command from its rewritten arguments, `words`. If they are the same
    /// as the `recorded` arguments, the original `line` is sent unchanged.
    ///
    /// If `unmasked` is `Some((index, password))`, the password is sent in place of the `********`
    /// at that index.
    pub fn new(
        line: &str,
        recorded: &[Word],
        words: &[Word],
        unmasked: Option<(usize, Word)>,
        passwords: Vec<Word>,
    ) -> Result<Self, InputError> {
        let shown = rewritten_line(line, recorded, words).to_string();

        let mut sent_words = words.to_vec();
        if let Some((index, password)) = unmasked {
            sent_words[index] = password;
        }
        let sent_line = rewritten_line(line, recorded, &sent_words);

        // A line break would end the command early, and the shell would read the rest as another
        // command or as the response to a prompt.
        if sent_line.contains(['\r', '\n']) {
            return Err(InputError::LineBreak);
        }
        // Make sure that the quoting round-trips.
        if words::split(&sent_line).as_ref() != Ok(&sent_words) {
            return Err(InputError::MixedQuotes);
        }
        Ok(Self { line: sent_line, shown, passwords })
    }
}

pub fn word(text: &str) -> Word {
    Word::new(text.to_owned())
}

/// Joins `words` into a line, or returns the original `line` if they are its `recorded` words.
fn rewritten_line(line: &str, recorded: &[Word], words: &[Word]) -> Word {
    if words == recorded { word(line) } else { words::join(words) }
}

/// Converts a recorded command line to input for this run, translating its handles and replacing
/// `********` with a password. If `step` shows that the recorded login failed, a wrong password is
/// used to reproduce the failure.
pub fn command_input(
    line: &str,
    step: Option<&ReplayStep>,
    users: &[InitialUser],
    roles: &mut RoleMap,
) -> Result<CommandInput, InputError> {
    // Leave it to the shell to report a line that isn't a command.
    let Some(parsed) = Parsed::parse(line) else { return Ok(CommandInput::unchanged(line)) };

    let translated = translate_values(&parsed, roles);
    let password = parsed.password(step, users);
    let prompted = prompted_passwords(step, &password);

    let mut unmasked = None;
    for (index, flag) in parsed.values() {
        if flag.declaration().secret && parsed.words[index].as_str() == MASK {
            unmasked = Some((index, password.clone()));
        }
    }
    CommandInput::new(line, &parsed.words, &translated, unmasked, prompted)
}

/// Returns a command's words with this run's handles and check values in place of the recorded ones.
fn translate_values(parsed: &Parsed, roles: &mut RoleMap) -> Vec<Word> {
    let mut translated = parsed.words.clone();
    for (index, flag) in parsed.values() {
        let value = &parsed.words[index];
        if let Some(recorded) = handle_in(flag, value) {
            let actual = handle(&recorded, roles);
            if actual != recorded {
                translated[index] = word(&actual);
            }
        } else if flag.declaration().name == "-kcv"
            && let Some(actual) = changed_check_value(value, roles)
        {
            translated[index] = word(actual);
        }
    }
    translated
}

/// Translates the argument of `-kcv` to this run's check value, if that is a different one.
fn changed_check_value<'a>(argument: &str, roles: &'a RoleMap) -> Option<&'a str> {
    let recorded = format!("0x{:0>6}", argument.to_lowercase().trim_start_matches("0x"));
    let actual = roles.actual(Item::CheckValues, &recorded)?;
    if actual == recorded { None } else { Some(actual.trim_start_matches("0x")) }
}

/// Chooses the response to a password prompt so as to reproduce the recorded outcome.
fn prompted_passwords(step: Option<&ReplayStep>, password: &Word) -> Vec<Word> {
    match step {
        Some(step) if step.expects(NO_TERMINAL) => Vec::new(),
        Some(step) if step.expects(NO_PASSWORD) => vec![word(CTRL_D)],
        Some(step) if step.expects(&ReturnCode::INVALID_PASSWORD.text()) => vec![word(SHORT_MASK)],
        _ => vec![password.clone()],
    }
}

/// Returns the key handles in a command's arguments.
pub fn handles(line: &str) -> Vec<String> {
    let Some(parsed) = Parsed::parse(line) else { return Vec::new() };
    parsed.values().filter_map(|(at, flag)| handle_in(flag, &parsed.words[at])).collect()
}

/// Parses a login command. Returns `None` unless the login succeeded in the recording.
pub fn login(line: &str, step: &ReplayStep) -> Option<RecordedLogin> {
    let parsed = Parsed::parse(line)?;
    if !parsed.is_login() || !step.expects(SUCCEEDED) {
        return None;
    }
    Some(RecordedLogin {
        user_type: parsed.value(|flag| flag.name == "-u")?.to_string(),
        name: parsed.user_name()?.to_string(),
        password: parsed.value(|flag| flag.secret).cloned(),
    })
}

/// Returns true if the command derives a key from a masked password (`********`). The real password
/// isn't in the recording, so a replay derives a different key.
pub fn derives_key_from_mask(line: &str) -> bool {
    if !line.contains(SHORT_MASK) {
        return false;
    }
    let Some(parsed) = Parsed::parse(line) else { return false };
    !parsed.is_login() && parsed.value(|flag| flag.secret).is_some()
}

/// Extracts the user's answers to "Enter the boolean attribute value (0 or 1)" from a step's
/// expected output. An answer normally follows the prompt on the same line. If not, it is the next
/// nonblank line.
pub fn answers(step: &ReplayStep, output: OutputFormat) -> String {
    let no_input_error = output.render(&Reply::UnreadableInput);
    let mut answers = String::new();
    let mut awaits_answer = false;
    for (_, line) in &step.expected {
        let answer = if let Some((_, after_prompt)) = line.split_once(Question::Boolean.prompt()) {
            after_prompt
        } else if !awaits_answer {
            continue;
        } else if line.trim() == no_input_error.trim() {
            // This error message starts with an empty line, which was taken for an answer.
            answers.pop();
            break;
        } else {
            line
        };

        // A blank answer is input too, but the tool then keeps waiting.
        awaits_answer = !Question::Boolean.is_answered_by(answer);
        answers.push_str(answer);
        answers.push('\n');
    }
    answers
}

/// A command line whose first word is a known command.
struct Parsed {
    command: &'static Command,
    words: Vec<Word>,
}

impl Parsed {
    fn parse(line: &str) -> Option<Self> {
        let words = words::split(line).ok()?;
        Some(Self { command: commands::find(words.first()?)?, words })
    }

    /// Yields the index of each flag's value, with the flag.
    fn values(&self) -> impl Iterator<Item = (usize, &'static dyn AnyFlag)> {
        self.command.values(&self.words[1..]).map(|(at, flag)| (at + 1, flag))
    }

    fn value(&self, is_wanted: impl Fn(&Declaration) -> bool) -> Option<&Word> {
        self.values().find(|(_, flag)| is_wanted(flag.declaration())).map(|(at, _)| &self.words[at])
    }

    fn is_login(&self) -> bool {
        self.command.operation == Operation::Login
    }

    fn user_name(&self) -> Option<&Word> {
        self.value(|flag| flag.hint == ValueHint::UserName)
    }

    /// Returns the password to send for this command. Recordings hide passwords as `********`, so
    /// it is looked up in `users`; if it isn't there, the asterisks themselves are sent.
    fn password(&self, step: Option<&ReplayStep>, users: &[InitialUser]) -> Word {
        // If the password was rejected in the recording, send a wrong one so that the login fails
        // again. Errors from some nodes don't count if the login as a whole succeeded.
        if self.is_login()
            && step.is_some_and(|step| step.shows_refused_login() && !step.expects(SUCCEEDED))
        {
            return word(WRONG_PASSWORD);
        }

        let Some(name) = self.user_name() else { return word(MASK) };
        match users.iter().find(|user| name.eq_ignore_ascii_case(&user.name)) {
            Some(user) => user.password.clone(),
            None => word(MASK),
        }
    }
}

/// Parses the value of a flag that takes a handle, and formats it in decimal. The accepted number
/// formats depend on the command.
fn handle_in(flag: &dyn AnyFlag, value: &str) -> Option<String> {
    if flag.declaration().hint != ValueHint::Handle {
        return None;
    }
    flag.read(value).ok()?.downcast_ref().map(Handle::to_string)
}

/// Translates a key handle from the recording to the same key's handle in this run.
///
/// A handle with no mapping is returned unchanged, unless its number belongs to another key in this
/// run. Suppose that recorded handle 262177 maps to 6. Passing a recorded 6 through would select
/// that key by accident, so an unused number is returned instead.
pub fn handle(recorded: &str, roles: &mut RoleMap) -> String {
    if let Some(actual) = roles.actual(Item::Handles, recorded) {
        return actual.to_owned();
    }
    let is_taken = |handle: &str| roles.recorded(Item::Handles, handle).is_some();
    if !is_taken(recorded) {
        return recorded.to_owned();
    }

    let mut number = FIRST_UNUSED_HANDLE;
    while is_taken(&number.to_string()) {
        number += 1;
    }
    let unused = number.to_string();
    roles.bind(Item::Handles, recorded, &unused);
    unused
}

/// Checks that the file arguments of a command, or of an inspection such as `$ cat FILE`, stay
/// inside the scratch directory.
pub fn check_paths(words: &[Word]) -> Result<(), EscapingPath> {
    if let Some(Inspection::Files(inspection)) = Inspection::parse(words) {
        return inspection.files().into_iter().try_for_each(check_path);
    }

    for (at, _) in file_flags(words) {
        check_path(&words[at])?;
    }
    for file in approval_files(words) {
        check_path(&file.to_string_lossy())?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replay::compare::match_mode::MatchModes;
    use crate::replay::step::StepAction;
    use kmu_hsm::settings::Settings;

    fn line(line: &str, expected: &str, roles: &mut RoleMap) -> Result<String, InputError> {
        let mut step = ReplayStep::new(1, StepAction::Begin, MatchModes::default());
        step.expected.push((1, expected.to_owned()));
        command_input(line, Some(&step), &Settings::default().users, roles)
            .map(|typed| typed.line.to_string())
    }

    #[test]
    fn recorded_handles_in_commands_are_replaced_with_current_ones() {
        let mut roles = RoleMap::default();
        roles.bind(Item::Handles, "262177", "6");
        let mut typed = |recorded: &str| line(recorded, "", &mut roles).unwrap();
        assert_eq!(typed("getKeyInfo -k 262177"), "getKeyInfo -k 6");
        assert_eq!(
            typed("getAttribute -o 262177 -a 512 -out a_262177"),
            "getAttribute -o 6 -a 512 -out a_262177"
        );
        assert_eq!(typed("getKeyInfo  -k 7"), "getKeyInfo  -k 7");
        assert_eq!(typed("getKeyInfo -k 6"), "getKeyInfo -k 1073741824");
        assert_eq!(typed("getKeyInfo -k 6"), "getKeyInfo -k 1073741824");
        assert_eq!(typed("bogus -k 262177 'x"), "bogus -k 262177 'x");
        assert_eq!(typed("getKeyInfo -k 0262177"), "getKeyInfo -k 6");
        assert_eq!(typed("getKeyInfo -k 0x40021"), "getKeyInfo -k 0x40021");
        assert_eq!(typed("getCaviumPrivKey -k 0x40021 -out f"), "getCaviumPrivKey -k 6 -out f");
        assert_eq!(typed("getCaviumPrivKey -k 07 -out f"), "getCaviumPrivKey -k 07 -out f");
    }

    #[test]
    fn masked_password_is_filled_in_to_reproduce_the_recorded_login_result() {
        let login = |expected: &str| {
            line("loginHSM -u CU -s Alice -p ********", expected, &mut RoleMap::default()).unwrap()
        };
        assert!(login("Cfm3LoginHSM returned: 0x00 : x").ends_with("-p example_pwd"));
        assert!(login("").ends_with("-p example_pwd"));
        assert!(login("Cfm3LoginHSM returned: 0xa3").ends_with("-p 'a wrong password'"));
    }

    #[test]
    fn paths_outside_the_scratch_directory_are_rejected() {
        let checked = |line: &str| check_paths(&words::split(line).unwrap());
        for name in ["/tmp/x", "../x", "a/../../x"] {
            for command in ["getAttribute -o 6 -a 512 -out", "imSymKey -t 31 -l x -w 6 -f"] {
                assert!(checked(&format!("{command} {name}")).is_err(), "{command} {name}");
            }
        }
        assert!(checked("genSymKey -t 31 -s 32 -l /x").is_ok());
    }
}
