//! The context passed to each command, through which it sends requests and talks to the user.

use std::path::Path;

use super::OFFICER_COMMANDS;
use super::parameter::HIDDEN;
use super::servers::Servers;
use super::wording::{FAREWELL, INVALID_CHOICE, NO_PASSWORD, PASSWORDS_DIFFER};
use crate::files::write_file::{Readers, write_file};
use crate::shell::input::words::Word;
use crate::shell::journal::note_difference;
use crate::shell::presentation::Persona;
use crate::shell::tool::{Console, LineOutcome};
use crate::tools::common::error_hints;
use crate::tools::common::question::{Question, note_unanswered};
use kmu_cluster_setup::run::journal::Difference;
use kmu_hsm::fault::{Operation, RequestInfo};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::UserType;
use kmu_hsm::{Admitted, Answer, Reason, Status};

/// The commands that change users, which HSMs don't synchronize.
const USER_CHANGES: [&str; 5] =
    ["changePswd", "createUser", "deleteUser", "registerQuorumPubKey", "unlockUser"];

pub struct Context<'a> {
    pub servers: &'a mut Servers,
    /// The running command's name and request type.
    pub request: RequestInfo<'static>,
    pub usage: String,
    pub questions: &'static [Question],
    /// Finds the command that a word resembles.
    pub nearest_name: fn(&str) -> Option<&'static str>,
    /// The user who is logging in, for matching per-user faults.
    pub user: Option<String>,
    /// Whether `--strict` ends the session at the first failure.
    pub stops_at_failure: bool,
    pub persona: Persona,
    pub console: &'a mut dyn Console,
}

/// How a request to one server ended, after any retries.
enum Delivery<T> {
    Succeeded(T),
    Ignored(ReturnCode),
    Aborted(ReturnCode),
    /// The request must be sent again, starting with the first server.
    StartOver,
}

enum Recovery {
    Retry,
    Ignore,
    Abort,
}

impl Context<'_> {
    pub fn print(&mut self, text: &str) {
        self.console.print(text);
    }

    /// Prints the action about to be taken and the number of servers, e.g.
    /// `Getting HSM Info on 3 nodes`. Prints nothing if the `server` command has selected a single
    /// server.
    pub fn print_action(&mut self, what: &str) {
        if self.servers.selected.is_none() {
            let count = self.servers.count();
            self.print(&format!("{what} on {count} nodes\n"));
        }
    }

    /// Rejects the command, printing `reason` as its error.
    pub fn reject(&mut self, reason: &str) -> LineOutcome {
        self.reject_with_secret(reason, reason)
    }

    /// Like `reject`, for a `reason` that may quote a password. Only standard output shows it.
    /// Recordings, reports and kmu's own messages get the `masked` reason.
    pub fn reject_with_secret(&mut self, reason: &str, masked: &str) -> LineOutcome {
        self.console.note_error(masked);
        self.console.set_failing(true);
        self.console.print_secret(&format!("{reason}\n"), &format!("{masked}\n"));
        self.console.set_failing(false);
        LineOutcome::Refused
    }

    pub fn show_usage(&mut self) -> LineOutcome {
        self.reject(&format!("Syntax: {}", self.usage))
    }

    /// Warns that the change won't be synchronized to nodes that miss it, and asks whether to
    /// continue. A canceled prompt or the end of input counts as no, but fails a `--strict` script.
    pub fn confirm(&mut self) -> bool {
        let question = Question::Confirmation;
        debug_assert!(self.questions.contains(&question));
        let again = format!("{INVALID_CHOICE}{}", question.prompt());
        let answer = self.choose(question, &self.servers.wording.caution(), &again);
        answer.is_some_and(|answer| question.is_yes(&answer) == Some(true))
    }

    /// Prints `prompt`, and then `retry_prompt` after each line that doesn't answer `question`.
    /// Returns `None` if the prompt is canceled, the input ends, or a command was read in place of
    /// the answer and `--strict` stops there.
    fn choose(&mut self, question: Question, prompt: &str, retry_prompt: &str) -> Option<Word> {
        let mut prompt = prompt;
        while let Ok(answer) = self.console.ask(prompt) {
            if question.is_answered_by(&answer) {
                return Some(answer);
            }

            let was_command =
                question.report_lost_command(&answer, self.nearest_name, self.console);
            if was_command && self.stops_at_failure {
                return None;
            }
            prompt = retry_prompt;
        }

        // At a recovery question, the command has already failed with its own error.
        if self.stops_at_failure && question == Question::Confirmation {
            note_unanswered(self.console);
        }
        None
    }

    /// Prompts for a line. Returns an empty string if the prompt is canceled or there is no input.
    pub fn ask(&mut self, question: &str) -> Word {
        self.console.ask(question).unwrap_or_default()
    }

    /// Returns the password argument `word`, or prompts for a password if `word` is `None` or
    /// `-hpswd`. Each password question of the command is asked in turn. If an answer is missing
    /// or the answers differ, prints an error and returns `None`.
    pub fn password(&mut self, word: Option<&Word>) -> Option<Word> {
        if let Some(word) = word
            && word.as_str() != HIDDEN
        {
            return Some(word.clone());
        }

        self.prompt_for_password()
    }

    /// Asks each of the command's password questions, and checks that the answers match.
    fn prompt_for_password(&mut self) -> Option<Word> {
        let mut password: Option<Word> = None;
        for question in self.questions {
            let Question::Password(prompt) = question else { continue };
            let Ok(answer) = self.console.ask_password(prompt) else {
                self.reject(NO_PASSWORD);
                return None;
            };
            if password.as_ref().is_some_and(|earlier| *earlier != answer) {
                self.reject(PASSWORDS_DIFFER);
                return None;
            }
            password = Some(answer);
        }
        password
    }

    /// Sends a request to each server in turn, and prints the standard message for each success.
    /// Use `send_to_each_with` to print something else.
    pub fn send_to_each<T>(
        &mut self,
        send: impl FnMut(&mut Admitted<'_>) -> Answer<T>,
    ) -> LineOutcome {
        self.send_to_each_with(send, |context, number, _| {
            let line = context.success(number);
            context.print(&line);
        })
    }

    /// Sends a request to each server in turn, and passes each successful result to `show`. After a
    /// failure in global mode, the user chooses to retry, ignore or abort. Servers that are hidden
    /// from the output (see `Server::is_listed`) get the request too, but their results are
    /// ignored.
    pub fn send_to_each_with<T>(
        &mut self,
        mut send: impl FnMut(&mut Admitted<'_>) -> Answer<T>,
        mut show: impl FnMut(&mut Self, usize, T),
    ) -> LineOutcome {
        let mut listed = self.servers.numbers();
        listed.retain(|number| self.servers.list[*number].is_listed);
        if listed.is_empty() {
            self.send_to_unlisted(&mut send);
        }

        let mut code = ReturnCode::SUCCESS;
        for &number in &listed {
            let response = match self.send_with_retries(number, &mut send) {
                Delivery::Succeeded(response) => Some(response),
                Delivery::Ignored(error_code) => {
                    // The command fails, whatever happens on the later servers.
                    code = error_code;
                    None
                }
                Delivery::Aborted(error_code) => return LineOutcome::Ran(error_code),
                Delivery::StartOver => return self.send_to_each_with(send, show),
            };

            // A script may exit as soon as it sees the last success, so finish sending first.
            if listed.last() == Some(&number) {
                self.send_to_unlisted(&mut send);
            }
            if let Some(response) = response {
                show(self, number, response);
            }
        }
        LineOutcome::Ran(code)
    }

    /// Sends a request to server `number` until it succeeds or the user stops retrying.
    fn send_with_retries<T>(
        &mut self,
        number: usize,
        mut send: impl FnMut(&mut Admitted<'_>) -> Answer<T>,
    ) -> Delivery<T> {
        loop {
            let Answer { value, status } = self.send_to(number, &mut send);
            if let Some(value) = value {
                return Delivery::Succeeded(value);
            }

            // Losing the session also undoes the logins that had succeeded on other servers.
            let are_logins_undone = status.reason() == Some(Reason::SessionLost)
                && self.request.operation == Operation::Login;
            self.report_failure(number, &status);
            match self.choose_recovery() {
                Recovery::Retry if are_logins_undone => return Delivery::StartOver,
                Recovery::Retry => {}
                Recovery::Ignore => return Delivery::Ignored(status.code),
                Recovery::Abort => return Delivery::Aborted(status.code),
            }
        }
    }

    fn send_to<T>(
        &mut self,
        number: usize,
        send: impl FnOnce(&mut Admitted<'_>) -> Answer<T>,
    ) -> Answer<T> {
        let request = RequestInfo { user: self.user.as_deref(), ..self.request };
        self.servers.list[number].send(request, send)
    }

    /// Sends a request to servers that are hidden from the output, and ignores the results.
    fn send_to_unlisted<T>(&mut self, mut send: impl FnMut(&mut Admitted<'_>) -> Answer<T>) {
        for number in self.servers.numbers() {
            if self.servers.list[number].is_listed {
                continue;
            }
            self.send_to(number, &mut send);
            if USER_CHANGES.contains(&self.request.command) {
                // Tell `kmu run` that the real tool would have left this HSM's users unchanged.
                note_difference(super::NAME, Difference::OmittedHsm);
            }
        }
    }

    /// Prints the failure of server `number`, which is named only in global mode.
    fn report_failure(&mut self, number: usize, status: &Status) {
        let name = self.request.command;
        let mut text = format!("{name} failed: {}\n", self.failure(status.code));
        if self.servers.selected.is_none() {
            text += &format!("{name} failed on {}\n", self.server_name(number));
        }
        self.console.print_failure(&text);
        if let Some(explanation) = error_hints::explanation(status) {
            self.console.advise(&explanation);
        } else if status.code == ReturnCode::INVALID_USER_TYPE
            && may_need_officer(name)
            && let Some((UserType::CryptoUser, _)) = self.servers.list[number].session.user()
        {
            // The tool's message reads as if a user type among the arguments were invalid.
            self.console.warn(
                "this needs a crypto officer, but you are logged in as a crypto user; after this \
                 command, run logoutHSM and then loginHSM CO NAME",
            );
        }
    }

    /// Asks whether to retry, ignore or abort. Aborts in server mode, or if there is no answer.
    fn choose_recovery(&mut self) -> Recovery {
        if self.servers.selected.is_some() {
            return Recovery::Abort;
        }
        let prompt = format!("\n{}", Question::Recovery.prompt());
        let answer = self.choose(Question::Recovery, &prompt, &prompt).unwrap_or_default();
        match answer.trim() {
            "R" | "r" => Recovery::Retry,
            "I" | "i" => Recovery::Ignore,
            _ => Recovery::Abort,
        }
    }

    /// Formats the success message for server `number`.
    pub fn success(&self, number: usize) -> String {
        self.servers.success(self.request.command, number)
    }

    /// The name of a server in messages: `server 0(10.0.0.1)`.
    pub fn server_name(&self, number: usize) -> String {
        self.servers.name(number)
    }

    /// Writes `text` to `file`, or prints it if there is no file. Empty text leaves the file
    /// untouched. Returns `outcome` unless the write fails.
    pub fn write_or_print(
        &mut self,
        outcome: LineOutcome,
        text: &str,
        file: Option<&Word>,
    ) -> LineOutcome {
        let file = match file {
            Some(file) if !text.is_empty() => file,
            _ => {
                self.print(text);
                return outcome;
            }
        };

        match write_file(Path::new(file.as_str()), text.as_bytes(), Readers::Unrestricted) {
            Ok(()) => outcome,
            Err(error) => {
                self.reject(&format!("{} can't be written: {error}", file.as_str()));
                LineOutcome::Ran(ReturnCode::WRITE_OUTPUT_FILE)
            }
        }
    }

    pub fn print_farewell(&mut self) {
        self.print(FAREWELL);
    }

    /// The error message for `code`. Scripts match on this exact wording.
    fn failure(&self, code: ReturnCode) -> String {
        let is_login = self.request.operation == Operation::Login;
        match code {
            // The real tool doesn't distinguish an unknown user, a wrong password and a locked
            // account.
            ReturnCode::UNKNOWN_USER_NAME | ReturnCode::UNKNOWN_USER | ReturnCode::USER_LOCKED
                if is_login =>
            {
                ReturnCode::LOGIN_FAILURE.text()
            }
            ReturnCode::QUORUM_NOT_MET => String::from("RET_MXN_AUTH_FAILED"),
            ReturnCode::DAEMON_UNREACHABLE => String::from("HSM Error: The server doesn't answer"),
            code => code.text(),
        }
    }
}

/// Whether `command` is reserved for officers, at least with some arguments: a crypto user can't
/// change another user's password, or mark a key as trusted.
fn may_need_officer(command: &str) -> bool {
    OFFICER_COMMANDS.contains(&command) || matches!(command, "changePswd" | "setAttribute")
}
