//! Implements the shell's [`Tool`] trait for `cloudhsm-cli`.

use std::ffi::OsString;
use std::io::{self, Write};

use super::clusters::{ClusterConnections, LoginSource};
use super::commands::{Command, command_of, prompt_commands};
use super::response::Failure;
use super::synopsis::synopsis;
use super::{completion, invalid_values, journal, secrecy, usage_errors};
use crate::shell::completion::Completer;
use crate::shell::input::filters::rejoin_quoted_filters;
use crate::shell::input::secrets::{HistoryEntry, Secrecy};
use crate::shell::input::words::{self, Word};
use crate::shell::output::messages::without_passwords;
use crate::shell::output::progress::ProgressHook;
use crate::shell::output::workflow_commands::escape_commands;
use crate::shell::output::wrap::Window;
use crate::shell::presentation::Persona;
use crate::shell::tool::{AfterPrompt, Console, LineOutcome, Tool};
use crate::tools::catalog::command_finder::CommandFinder;
use crate::tools::catalog::passwords;
use crate::tools::common::completion_source::CompletionSource;
use crate::tools::common::key_view;
use crate::tools::common::tool_kind::ToolKind;
use kmu_client::Client;
use kmu_cluster_setup::run::journal::{Argument, note_message};
use kmu_hsm::return_code::ReturnCode;

/// The default prompt.
const PROMPT: &str = "aws-cloudhsm > ";

/// The interactive mode of `cloudhsm-cli`.
pub struct CloudhsmCli {
    clusters: ClusterConnections,
    /// Whether the prompt shows the user and cluster, as it does after a login with `--cluster-id`.
    shows_cluster: bool,
    /// The words of an unfinished command, saved when a line ends with a backslash.
    pending: Vec<Word>,
    finder: Option<CommandFinder>,
}

impl CloudhsmCli {
    pub fn new(clusters: ClusterConnections) -> Self {
        Self { clusters, shows_cluster: false, pending: Vec::new(), finder: None }
    }

    pub(super) fn with_finder(self, finder: Option<CommandFinder>) -> Self {
        Self { finder, ..self }
    }

    /// Whether a line is a comment. Comments are ignored, because they are often pasted along with
    /// commands.
    fn is_comment(&self, words: &[Word]) -> bool {
        self.pending.is_empty() && words.first().is_some_and(|word| word.starts_with('#'))
    }

    /// Answers a line that isn't a command to run: with the commands that may be meant, or else
    /// with clap's help or usage error.
    fn explain(
        &self,
        words: &[Word],
        error: &clap::Error,
        console: &mut dyn Console,
    ) -> LineOutcome {
        // The finder knows how to open only the cluster that the tool started on.
        let is_first_cluster = self.clusters.current == 0;
        if is_first_cluster
            && let Some(finder) = &self.finder
            && let Some(hint) = finder.hint(words, &self.clusters.current().client.login())
        {
            console.advise(&hint);
            return LineOutcome::Refused;
        }
        print_help_or_error(words, error, console)
    }

    /// Runs a command on cluster `id`, or on the current cluster if `id` is `None`. Returns whether
    /// the command succeeded.
    ///
    /// After a successful login, `id` stays the current cluster. Otherwise it applies to this
    /// command alone.
    fn execute(
        &mut self,
        command: Command,
        fault_name: &'static str,
        id: Option<&str>,
        console: &mut dyn Console,
    ) -> bool {
        let previous_cluster = self.clusters.current;
        if let Some(id) = id
            && let Err(failure) = self.clusters.choose(id)
        {
            failure.print(console);
            return false;
        }

        let is_login = matches!(command, Command::Login(_));
        let succeeded = self.clusters.execute(console, command, fault_name, LoginSource::Session);
        if is_login && succeeded {
            // The prompt names the cluster only if the login did.
            self.shows_cluster = id.is_some();
        } else {
            self.clusters.current = previous_cluster;
        }
        succeeded
    }
}

/// A command that was typed at the prompt.
struct ParsedLine {
    command: Command,
    /// The name that injected faults are matched against.
    fault_name: &'static str,
    /// The value of `--cluster-id`.
    cluster_id: Option<String>,
    /// The combined failure, if several values are invalid.
    invalid_values: Option<Failure>,
    matches: clap::ArgMatches,
}

/// Parses a command typed at the prompt. `words` doesn't include the program name.
fn parse(words: &[Word], client: &Client, persona: Persona) -> Result<ParsedLine, clap::Error> {
    let mut words = rejoin_quoted_filters(words);
    if words.pop_if(|word| word == "?").is_some() {
        // A trailing `?` is short for `--help`. On its own, it lists the commands like `help`.
        words.push(String::from(if words.is_empty() { "help" } else { "--help" }));
    }

    let arguments = words.into_iter().map(OsString::from).collect();
    let matches = usage_errors::parse(prompt_commands(), arguments, persona)?;
    let (command, fault_name) = command_of(&matches)?;
    Ok(ParsedLine {
        command,
        fault_name,
        cluster_id: matches.get_one::<String>("cluster_id").cloned(),
        invalid_values: invalid_values::combined_failure(&matches, client),
        matches,
    })
}

/// Prints clap's help on the console, or its usage error on standard error.
fn print_help_or_error(
    words: &[Word],
    error: &clap::Error,
    console: &mut dyn Console,
) -> LineOutcome {
    let text = error.to_string();
    if !error.use_stderr() {
        console.print(&text);
        synopsis(words).print_after(&text, console.presentation());
        return LineOutcome::Helped;
    }

    note_message(&text);
    // There is nowhere left to report a failed write to standard error.
    let _ = io::stderr().write_all(escape_commands(&without_passwords(&text)).as_bytes());
    LineOutcome::Refused
}

/// Whether a word at the end of a line continues the command on the next line.
fn is_continuation(word: &Word) -> bool {
    word.as_str() == "\\"
}

/// Returns the text after a leading `user@cluster > ` prompt, or `None` if `line` has no such
/// prompt.
fn strip_cluster_prompt(line: &str) -> Option<&str> {
    let (prompt, rest) = line.split_once(" > ")?;
    let is_prompt = prompt.contains('@') && !prompt.contains(char::is_whitespace);
    if is_prompt { Some(rest) } else { None }
}

impl Tool for CloudhsmCli {
    fn name(&self) -> &'static str {
        super::NAME
    }

    fn prompt(&self) -> String {
        if !self.pending.is_empty() {
            return String::from("> ");
        }

        let client = &self.clusters.current().client;
        if self.shows_cluster
            && let Some(id) = &client.cluster_id
            && let Some((_, user)) = client.login().user()
        {
            return format!("{}@{id} > ", user.to_lowercase());
        }
        PROMPT.to_owned()
    }

    fn after_prompt(&self) -> AfterPrompt {
        |line| line.strip_prefix(PROMPT).or_else(|| strip_cluster_prompt(line))
    }

    fn greeting(&self) -> String {
        String::new()
    }

    fn run(&mut self, words: &[Word], console: &mut dyn Console) -> LineOutcome {
        if self.is_comment(words) {
            return LineOutcome::Nothing;
        }

        // A trailing backslash continues the command, so collect words until a line has none.
        self.pending.extend_from_slice(words);
        if self.pending.pop_if(|word| is_continuation(word)).is_some() {
            return LineOutcome::Nothing;
        }

        let words = std::mem::take(&mut self.pending);
        let persona = console.presentation().persona;
        let line = match parse(&words, &self.clusters.current().client, persona) {
            Ok(line) => line,
            Err(error) => return self.explain(&words, &error, console),
        };
        if matches!(line.command, Command::Quit) {
            return LineOutcome::Exit;
        }
        if let Some(failure) = line.invalid_values {
            failure.print(console);
            return LineOutcome::Refused;
        }

        journal::note_parsed(&words);
        journal::note_omitted_data_type(&line.matches);
        let succeeded =
            self.execute(line.command, line.fault_name, line.cluster_id.as_deref(), console);
        if succeeded { LineOutcome::Ran(ReturnCode::SUCCESS) } else { LineOutcome::Refused }
    }

    /// Joins `line` to the earlier lines that it continues. Returns `None` if it is blank or is
    /// itself continued. A line that can't be split into words is returned as it is.
    fn whole_command(&self, line: &str) -> Option<Word> {
        let Ok(words) = words::split(line) else { return Some(Word::new(line.to_owned())) };
        let last_word = words.last()?;
        if is_continuation(last_word) && !self.is_comment(&words) {
            return None;
        }

        if self.pending.is_empty() {
            return Some(Word::new(line.to_owned()));
        }
        Some(words::join(&[self.pending.as_slice(), &words].concat()))
    }

    fn is_continuing(&self) -> bool {
        !self.pending.is_empty()
    }

    fn cancel_command(&mut self) {
        self.pending.clear();
    }

    fn refuse(&mut self, reason: &str, console: &mut dyn Console) {
        console.print_failure(&Failure::new(reason).text());
    }

    fn command_name(&self, words: &[Word]) -> Option<String> {
        let words = [self.pending.as_slice(), words].concat();
        let name = completion::command_of(&prompt_commands(), &words).name;
        if name.is_empty() { None } else { Some(words::join(&name).to_string()) }
    }

    fn history_entry(&self, words: &[Word]) -> HistoryEntry {
        secrecy::history_entry(words)
    }

    fn asking_for_password(&self, words: Vec<Word>) -> Option<Vec<Word>> {
        secrecy::asking_for_password(words)
    }

    fn secrecy(&self, words: &[Word]) -> Option<Vec<Secrecy>> {
        secrecy::secrecy(words)
    }

    fn echo_secrecy(&self, words: &[Word]) -> Option<Vec<Secrecy>> {
        let mut secrecy = secrecy::for_echo(&[&self.pending, words].concat())?;
        Some(secrecy.split_off(self.pending.len()))
    }

    fn masked_comment(&self, text: &str) -> String {
        passwords::masked_comment(text)
    }

    fn journaled(&self, words: &[Word]) -> Option<Vec<Argument>> {
        let words = [self.pending.as_slice(), words].concat();
        let is_command =
            !words.first()?.starts_with('#') && !words.last().is_some_and(is_continuation);
        if is_command { Some(journal::arguments(&words)) } else { None }
    }

    fn nearest_command(&self, _: &str) -> Option<&'static str> {
        None
    }

    fn completer(&self) -> Completer {
        let known = CompletionSource::new(&self.clusters.current().client.login());
        let pending = self.pending.clone();
        Box::new(move |words| completion::next(&[&pending, words].concat(), &known))
    }

    fn key_view(&mut self, key: Option<&str>, window: Window) -> String {
        key_view::render(self.clusters.current_mut().session(), key, ToolKind::CloudhsmCli, window)
    }

    fn key_labels(&self) -> Vec<String> {
        key_view::labels(&self.clusters.current().client.login())
    }

    fn report_progress(&mut self, _: ProgressHook) {}

    fn sync(&mut self) -> io::Result<()> {
        self.clusters.sync()
    }
}
