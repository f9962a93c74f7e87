//! Implements the shell's [`Tool`] trait for `key_mgmt_util`.

use std::io;
use std::path::{Path, PathBuf};

use super::commands;
use super::completion;
use super::context::Presenter;
use super::hints::{self, Hints};
use super::inspect::Inspector;
use super::language::{Declaration, ValueHint};
use super::lost_flag;
use super::output::OutputFormat;
use super::printer::Printer;
use super::reply::Reply;
use super::secrets;
use crate::recording::{line, prompt};
use crate::shell::Hint;
use crate::shell::completion::Completer;
use crate::shell::input::secrets::{HistoryEntry, Secrecy};
use crate::shell::input::words::{Word, has_trailing_comment};
use crate::shell::inspect::Inspection;
use crate::shell::journal::{self, Replaced, ValueKind};
use crate::shell::output::progress::ProgressHook;
use crate::shell::output::wrap::Window;
use crate::shell::presentation::Format;
use crate::shell::tool::{AfterPrompt, Console, FileArgument, LineOutcome, Notice, Tool};
use crate::tools::catalog::command_finder::CommandFinder;
use crate::tools::catalog::passwords;
use crate::tools::common::completion_source::CompletionSource;
use crate::tools::common::differences::{self, Scope};
use crate::tools::common::key_view;
use crate::tools::common::tool_kind::ToolKind;
use kmu_cluster_setup::run::journal::{Argument, Difference};
use kmu_hsm::Session;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::Key;
use kmu_hsm::names::Handle;

pub struct KeyMgmtUtil {
    session: Session,
    output: OutputFormat,
    hints: Hints,
    finder: Option<CommandFinder>,
}

impl KeyMgmtUtil {
    pub fn new(session: Session, output: OutputFormat) -> Self {
        Self { session, output, hints: Hints::default(), finder: None }
    }

    /// Sets the number of HSMs, for the hint about `-min_srv`.
    pub fn with_node_count(mut self, nodes: usize) -> Self {
        self.hints.nodes = nodes;
        self
    }

    pub(super) fn with_hints(self, hints: Hints) -> Self {
        Self { hints, ..self }
    }

    pub(crate) fn with_finder(self, finder: Option<CommandFinder>) -> Self {
        Self { finder, ..self }
    }

    /// Runs a command, or answers an unknown one with the commands that may be meant.
    fn run_command(
        &mut self,
        words: &[Word],
        printer: &mut Printer,
        console: &mut dyn Console,
    ) -> LineOutcome {
        if let Some(hint) = self.finder_hint(words) {
            printer.show(&Reply::UnknownCommand(hint), console);
            // `help` with an unknown topic still counts as help.
            let is_help = words[0].as_str() == "help";
            return if is_help { LineOutcome::Helped } else { LineOutcome::Refused };
        }
        commands::run(&mut self.session, console, printer, words, self.output.is_extended())
    }

    fn finder_hint(&self, words: &[Word]) -> Option<Hint> {
        let hint = self.finder.as_ref()?.hint(words, &self.session)?;

        // A command that only the real tool has gets its own message, on standard output.
        let name = words.iter().find(|word| word.as_str() != "help")?;
        if commands::is_unsupported(name, self.session.vendor()) { None } else { Some(hint) }
    }

    fn inspection<'w>(&self, words: &'w [Word]) -> Option<Inspection<'w>> {
        if self.output.is_extended() { Inspection::parse(words) } else { None }
    }
}

impl Tool for KeyMgmtUtil {
    fn name(&self) -> &'static str {
        super::NAME
    }

    fn prompt(&self) -> String {
        OutputFormat::PROMPT.to_owned()
    }

    fn after_prompt(&self) -> AfterPrompt {
        prompt::after_key_mgmt_util
    }

    fn greeting(&self) -> String {
        self.output.start(self.session.fips_state())
    }

    fn introduction(&self) -> String {
        self.output.before_first_prompt()
    }

    fn recorded_settings(&self) -> String {
        self.output.recorded_options().map(|option| line::setting("kmu", &option)).collect()
    }

    fn notice(&self, notice: Notice<'_>, format: Format) -> String {
        self.output.notice(notice, format)
    }

    fn run(&mut self, words: &[Word], console: &mut dyn Console) -> LineOutcome {
        if let Some(inspection) = self.inspection(words) {
            let inspector = Inspector { session: &mut self.session, hints: &self.hints, console };
            let name_after_prefix = &words[1];
            let outcome = inspector.run(name_after_prefix, inspection);
            self.session.wipe_traces();
            return outcome;
        }

        // The error about a lost flag replaces the warnings.
        if console.strict_rejection().is_none() {
            for warning in self.hints.warnings(words) {
                console.advise(&warning);
            }
        }
        if let Some(recorder) = console.recorder() {
            recorder.note_approvals(approval_files(words));
        }

        let mut printer = Printer::new(self.output);
        let outcome = self.run_command(words, &mut printer, console);
        if printer.needs_login {
            console.advise(&self.hints.login(&mut self.session, console));
        }
        if let Some(finder) = &self.finder
            && let Some(hint) = hints::attribute_of_other_tool(words, finder, &self.session)
        {
            console.advise(&hint);
        }
        self.session.wipe_traces();

        if outcome == LineOutcome::Exit && words[0].as_str() == "quit" {
            // Tell `kmu run` that the real tool has only `exit`.
            journal::note_difference(super::NAME, Difference::Quit);
        }
        printer.finish(words.first(), outcome, console);
        outcome
    }

    fn refuse(&mut self, reason: &str, console: &mut dyn Console) {
        let mut printer = Printer::new(self.output);
        printer.show(&Reply::Rejected(reason.to_owned()), console);
        printer.finish(None, LineOutcome::Refused, console);
    }

    /// Returns the number of words in a leading `loginHSM` that is followed by another command, or
    /// 0 if there is no such login.
    fn login_length(&self, words: &[Word]) -> usize {
        /// The number of words in `loginHSM -u TYPE -s NAME -p PASSWORD`.
        const WITH_PASSWORD: usize = 7;
        /// The number of words if the `-hpswd` switch replaces `-p PASSWORD`.
        const WITH_SWITCH: usize = 6;

        let Some(command) = words.first().and_then(|name| commands::find(name)) else { return 0 };
        if command.operation != Operation::Login {
            return 0;
        }

        let mut flags = words.iter().take(WITH_SWITCH).filter_map(|word| command.flag(word));
        let has_switch = flags.any(|flag| flag.declaration().is_switch());
        let length = if has_switch { WITH_SWITCH } else { WITH_PASSWORD };
        let has_next_command = words.len() > length;
        if has_next_command { length } else { 0 }
    }

    fn is_login(&self, words: &[Word]) -> bool {
        let command = words.first().and_then(|name| commands::find(name));
        command.is_some_and(|command| command.operation == Operation::Login)
    }

    fn command_name(&self, words: &[Word]) -> Option<String> {
        match self.inspection(words) {
            Some(_) => Some(format!("{} {}", words[0].as_str(), words[1].as_str())),
            None => Some(commands::find(words.first()?)?.name().to_owned()),
        }
    }

    fn history_entry(&self, words: &[Word]) -> HistoryEntry {
        if self.inspection(words).is_some() {
            return HistoryEntry::Saved;
        }
        secrets::history_entry(words)
    }

    fn asking_for_password(&self, words: Vec<Word>) -> Option<Vec<Word>> {
        secrets::asking_for_password(words)
    }

    fn secrecy(&self, words: &[Word]) -> Option<Vec<Secrecy>> {
        if self.inspection(words).is_some() {
            return Some(vec![Secrecy::Plain; words.len()]);
        }
        secrets::secrecy(words)
    }

    fn has_trailing_comment(&self, words: &[Word]) -> bool {
        let values: Vec<_> = flag_values(words).map(|(at, _)| at).collect();
        self.inspection(words).is_none() && has_trailing_comment(words, &values)
    }

    fn lost_flag(&self, words: &[Word], quoted: &[usize]) -> Option<String> {
        // A password may look like a flag, and a login with a missing value fails anyway.
        if self.is_login(words) {
            return None;
        }

        let command = commands::find(words.first()?)?;
        for (at, flag) in flag_values(words) {
            if !quoted.contains(&at)
                && let Some(reason) = lost_flag::explain(command, flag, &words[at])
            {
                return Some(reason);
            }
        }
        None
    }

    fn masked_comment(&self, text: &str) -> String {
        passwords::masked_comment(text)
    }

    fn files(&self, words: &[Word]) -> Vec<FileArgument> {
        let files = file_flags(words);
        files.map(|(at, flag)| FileArgument { at, is_output: flag.is_output }).collect()
    }

    fn default_output(&self, words: &[Word]) -> Option<&'static str> {
        let (name, arguments) = words.split_first()?;
        (commands::find(name)?.default_output)(arguments)
    }

    fn journaled(&self, words: &[Word]) -> Option<Vec<Argument>> {
        Some(journal_arguments(words, self.secrecy(words)))
    }

    fn warning_for(&self, difference: Difference) -> Option<&'static str> {
        let known = differences::find(super::NAME, difference)?;
        (known.scope == Scope::Everywhere).then_some(known.text)
    }

    fn nearest_command(&self, name: &str) -> Option<&'static str> {
        commands::nearest_name(name)
    }

    fn completer(&self) -> Completer {
        let vendor = self.session.vendor();
        let mut known = CompletionSource::new(&self.session);
        if self.output.is_extended() {
            known.own_keys = self.session.newest_own_keys();
        }
        Box::new(move |words| completion::next(words, &known, vendor))
    }

    fn key_view(&mut self, key: Option<&str>, window: Window) -> String {
        key_view::render(&mut self.session, key, ToolKind::KeyMgmtUtil, window)
    }

    fn key_labels(&self) -> Vec<String> {
        key_view::labels(&self.session)
    }

    fn own_keys(&self) -> Vec<Key> {
        let keys = self.session.own_keys(None).value.unwrap_or_default();
        keys.into_iter().filter_map(|stored| stored.key).collect()
    }

    fn key(&mut self, handle: Handle) -> Option<Key> {
        self.session.begin_without_fault().describe_key(handle).value
    }

    fn report_progress(&mut self, hook: ProgressHook) {
        self.session.on_progress(hook);
    }

    fn sync(&mut self) -> io::Result<()> {
        self.session.sync().map_err(io::Error::other)
    }
}

/// Masks a command for the report of `kmu run`.
pub fn journal_arguments(words: &[Word], secrecy: Option<Vec<Secrecy>>) -> Vec<Argument> {
    let mut replaced = Vec::new();
    for (at, flag) in flag_values(words) {
        match flag.hint {
            ValueHint::File => replaced.push(Replaced::word(at, ValueKind::File)),
            ValueHint::Data => replaced.push(Replaced::word(at, ValueKind::Data)),
            _ => {}
        }
    }
    journal::arguments(words, secrecy, &replaced)
}

/// Yields the index of each file name in a command line, with its flag.
pub fn file_flags(words: &[Word]) -> impl Iterator<Item = (usize, &'static Declaration)> {
    flag_values(words).filter(|(_, flag)| flag.hint == ValueHint::File)
}

/// Yields the index of each flag's value in a command line, with the flag.
fn flag_values(words: &[Word]) -> impl Iterator<Item = (usize, &'static Declaration)> {
    let command = words.first().and_then(|name| commands::find(name));
    let values = command.into_iter().flat_map(|command| command.values(&words[1..]));
    values.map(|(at, flag)| (at + 1, flag.declaration()))
}

/// Lists the files referenced by the command's approval template.
pub fn approval_files(words: &[Word]) -> Vec<PathBuf> {
    file_flags(words).flat_map(|(at, flag)| (flag.files_in)(Path::new(&*words[at]))).collect()
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use proptest::prelude::*;

    use super::*;
    use crate::shell::input::words;
    use crate::shell::{Ended, Shell, ShellOptions};
    use kmu_hsm::Cluster;
    use kmu_hsm::clock::Clock;
    use kmu_hsm::settings::Settings;
    use kmu_hsm::store::Store;

    fn tool() -> KeyMgmtUtil {
        let store = Store::in_memory().unwrap();
        let cluster =
            Cluster::open(Settings::default(), store, Clock::new_virtual(), Some(1)).unwrap();
        KeyMgmtUtil::new(cluster.session().unwrap(), OutputFormat::default())
    }

    fn run(input: &[u8]) -> Ended {
        let input = Box::new(Cursor::new(input.to_vec()));
        let mut shell = Shell::new(tool(), ShellOptions::default(), input, Box::new(io::sink()));
        shell.run_lines().unwrap()
    }

    #[test]
    fn login_and_a_command_on_the_same_line_are_split_into_two_commands() {
        let tool = tool();
        let length = |line: &str| tool.login_length(&words::split(line).unwrap());
        assert_eq!(length("loginHSM -u CU -s a -p b findKey -l x"), 7);
        assert_eq!(length("loginHSM -u CU -s a -hpswd findKey"), 6);
        assert_eq!(length("loginHSM -u CU -s a -p b"), 0);
        assert_eq!(length("findKey -l loginHSM -u CU -s a -p b c"), 0);
    }

    /// Generates one word of a random command line. Four times out of five it is a command name, a
    /// flag or a plausible value, so that some lines get past parsing.
    fn word() -> impl Strategy<Value = String> {
        let names = commands::COMMANDS.iter().flat_map(|command| command.names.to_vec());
        let flags = commands::COMMANDS
            .iter()
            .flat_map(|command| command.flags.iter().map(|flag| flag.declaration().name));
        let known: Vec<&str> = names
            .chain(flags)
            .chain([
                "0", "1", "2", "6", "7", "512", "-1", "99999999999999999999", "CU", "/dev/null",
            ])
            // Leave out `-min_srv`, which could wait forever, and `-out`, which would write files.
            .filter(|word| !["-min_srv", "-out"].contains(word))
            .collect();
        prop_oneof![4 => proptest::sample::select(known).prop_map(str::to_owned), 1 => "\\PC{0,12}"]
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn shell_exits_normally_on_arbitrary_bytes(bytes: Vec<u8>) {
            prop_assert_eq!(run(&bytes), Ended::Normally);
        }

        #[test]
        fn random_commands_do_not_crash_the_shell(
            lines in proptest::collection::vec(proptest::collection::vec(word(), 0..8), 0..12)
        ) {
            let login = String::from("loginHSM -u CU -s example_user -p example_pwd\n\
                                      genECCKeyPair -i 2 -l x\n");
            let lines: String = lines.iter().map(|words| words.join(" ") + "\n").collect();
            prop_assert_eq!(run((login + &lines).as_bytes()), Ended::Normally);
        }
    }
}
