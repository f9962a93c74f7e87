//! The interface between the shell and a client tool.

use std::io;
use std::path::Path;

use super::completion::Completer;
use super::input::secrets::{HistoryEntry, Secrecy};
use super::input::words::Word;
use super::journal::{self, Replaced, ValueKind};
pub use super::outcome::LineOutcome;
use super::output::hint::Hint;
use super::output::progress::ProgressHook;
use super::output::wrap::Window;
use super::presentation::{Format, Presentation};
use super::recorder::Recorder;
use super::recorder::recorded_files::NamedFile;
use kmu_cluster_setup::run::journal::{Argument, Difference};
use kmu_hsm::key::Key;
use kmu_hsm::names::Handle;

/// Strips the prompt from a line. Returns `None` if the line doesn't start with one.
pub type AfterPrompt = fn(&str) -> Option<&str>;

/// The hint shown when the tool rejects a comment as an unknown command.
pub fn comment_hint() -> Hint {
    let cause = "the real tool doesn't accept comments here";
    Hint::from(format!("{cause}; with --strict, kmu skips lines that start with #"))
        .with_cause(cause)
}

/// The hint shown when a line that fails ends with what looks like a comment.
pub(crate) const TRAILING_COMMENT_HINT: &str = "a # comment needs its own line";

/// An emulated client tool, which runs commands and supplies its prompts and messages. The shell
/// handles input, output, history and recording.
pub trait Tool {
    /// The name of AWS's tool.
    fn name(&self) -> &'static str;

    /// The current prompt, including any leading newline.
    fn prompt(&self) -> String;

    /// Returns the function that strips this tool's prompt from a line.
    fn after_prompt(&self) -> AfterPrompt;

    fn greeting(&self) -> String;

    fn farewell(&self) -> String {
        String::new()
    }

    /// The text between the greeting and the first prompt.
    fn introduction(&self) -> String {
        String::new()
    }

    /// Returns extra lines for a recording's header, such as `# server: …`. A replay uses them to
    /// restore the settings that the tool had when it was recorded.
    fn recorded_settings(&self) -> String {
        String::new()
    }

    /// Formats the tool's message for a `Notice`. The default is no message.
    fn notice(&self, _notice: Notice<'_>, _format: Format) -> String {
        String::new()
    }

    /// Runs a line that has been split into words.
    fn run(&mut self, words: &[Word], console: &mut dyn Console) -> LineOutcome;

    /// Joins this line with any preceding continuation lines to form the full command. Returns
    /// `None` if the command is still incomplete.
    fn whole_command(&self, line: &str) -> Option<Word> {
        Some(Word::new(line.to_owned()))
    }

    /// Whether the next line continues an unfinished command.
    fn is_continuing(&self) -> bool {
        false
    }

    /// Discards the lines of an unfinished command after Ctrl-C.
    fn cancel_command(&mut self) {}

    /// Prints `reason` as the error for an input line that was unreadable or couldn't be tokenized.
    fn refuse(&mut self, reason: &str, console: &mut dyn Console);

    /// Returns how many arguments at the start of a `singlecmd` command line belong to the login.
    /// The remaining arguments are the command to run.
    fn login_length(&self, _words: &[Word]) -> usize {
        0
    }

    /// Whether `words` is a login command, such as `loginHSM`. If that is the only command given to
    /// `singlecmd`, the shell warns that a script on standard input won't run.
    fn is_login(&self, _words: &[Word]) -> bool {
        false
    }

    /// Returns the name of the command in `words`, or `None` if it isn't a known command. An
    /// unknown word isn't returned because it might be a password.
    fn command_name(&self, words: &[Word]) -> Option<String>;

    /// Decides how the history keeps a complete command.
    fn history_entry(&self, words: &[Word]) -> HistoryEntry;

    /// Rewrites a command whose password option has no value, as in an entry of the history, so
    /// that it prompts for the password. Returns `None` for other commands.
    fn asking_for_password(&self, _words: Vec<Word>) -> Option<Vec<Word>> {
        None
    }

    /// Classifies each word as safe to show, secret or suspect. Returns `None` if the line isn't a
    /// command.
    fn secrecy(&self, words: &[Word]) -> Option<Vec<Secrecy>>;

    /// Like `secrecy`, for echoing a line that may continue an unfinished command.
    fn echo_secrecy(&self, words: &[Word]) -> Option<Vec<Secrecy>> {
        self.secrecy(words)
    }

    /// Like `secrecy`, for the report of `kmu run`.
    fn report_secrecy(&self, words: &[Word]) -> Option<Vec<Secrecy>> {
        self.secrecy(words)
    }

    /// Whether an argument starts with `#` where the command takes no such value.
    fn has_trailing_comment(&self, _words: &[Word]) -> bool {
        false
    }

    /// Returns an error message if one of the command's flags has become a value, or part of one.
    /// The words at the indexes in `quoted` are meant literally.
    fn lost_flag(&self, _words: &[Word], _quoted: &[usize]) -> Option<String> {
        None
    }

    /// Masks the words in a comment that look like passwords.
    fn masked_comment(&self, text: &str) -> String;

    /// Returns the words of a command that its declaration takes as file names. The implementation
    /// for `cloudhsm-cli`, which can't be recorded, returns none.
    fn files(&self, _words: &[Word]) -> Vec<FileArgument> {
        Vec::new()
    }

    /// Returns the file that a command writes although none of its words names it.
    fn default_output(&self, _words: &[Word]) -> Option<&'static str> {
        None
    }

    /// Masks a line for the report of `kmu run`. Returns `None` if it doesn't complete a command.
    fn journaled(&self, words: &[Word]) -> Option<Vec<Argument>> {
        let files =
            self.files(words).into_iter().map(|file| Replaced::word(file.at, ValueKind::File));
        Some(journal::arguments(words, self.report_secrecy(words), &files.collect::<Vec<_>>()))
    }

    /// Returns the shell's warning about a `difference` that a command has noted, or `None` if only
    /// `kmu run` reports it.
    fn warning_for(&self, _difference: Difference) -> Option<&'static str> {
        None
    }

    /// Returns the name of the command that `name` refers to, allowing for typos. The
    /// implementation for `cloudhsm-cli` always returns `None`.
    fn nearest_command(&self, name: &str) -> Option<&'static str>;

    fn completer(&self) -> Completer;

    /// Returns the answer to `keys`, or to `keys KEY` with a handle or a label. Sends no request.
    fn key_view(&mut self, key: Option<&str>, window: Window) -> String;

    /// The labels that Tab offers after `keys`.
    fn key_labels(&self) -> Vec<String>;

    /// The logged-in user's keys, read without a request. A replay uses them to tell which of their
    /// attributes are random.
    fn own_keys(&self) -> Vec<Key> {
        Vec::new()
    }

    /// Like `own_keys`, for one key. It triggers no fault.
    fn key(&mut self, _handle: Handle) -> Option<Key> {
        None
    }

    /// Sets the hook that the tool calls during long operations.
    fn report_progress(&mut self, hook: ProgressHook);

    /// Flushes the changes made by earlier commands to disk.
    fn sync(&mut self) -> io::Result<()>;
}

/// Returns the files in a command's `words`, and its default output.
pub(super) fn named_files(words: &[Word], tool: &dyn Tool) -> Vec<NamedFile> {
    let mut files = Vec::new();
    for FileArgument { at, is_output } in tool.files(words) {
        files.push(NamedFile { name: words[at].clone(), is_output });
    }
    if let Some(name) = tool.default_output(words) {
        files.push(NamedFile { name: Word::new(name.to_owned()), is_output: true });
    }
    files
}

/// A word of a command line that names a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileArgument {
    /// The word's index; the command's name is at 0.
    pub at: usize,
    /// Whether the command doesn't depend on what the file held before.
    pub is_output: bool,
}

/// An event in the shell for which a tool can print its own message (see `Tool::notice`), such as
/// reaching a script line or failing to find a script file.
#[derive(Clone, Copy)]
pub enum Notice<'a> {
    SingleCommand(&'a [Word]),
    NoCommand,
    ScriptLine(&'a str),
    ScriptComment(&'a str),
    ScriptMissing(&'a Path),
    /// A script's `shell` line is not run, because `--allow-shell` was not given.
    ShellRefused,
}

/// The interface that commands use to print output and prompt the user.
pub trait Console {
    fn presentation(&self) -> Presentation {
        Presentation::default()
    }

    /// Prints without buffering. When running as `kmu` on a terminal, control characters are
    /// escaped.
    fn print(&mut self, text: &str);

    /// Turns failure highlighting on or off. While it is on, output and warnings are printed in
    /// red.
    ///
    /// Highlighting requires an interactive `kmu` session with the line editor and colors. It is
    /// disabled in JSON mode and while recording.
    fn set_failing(&mut self, _is_failing: bool) {}

    /// Prints `text`, one or more complete lines, highlighted as a failure. See `set_failing`.
    fn print_failure(&mut self, text: &str) {
        self.set_failing(true);
        self.print(text);
        self.set_failing(false);
    }

    /// Prints text with key material or a possible password. A recording gets the `masked` text
    /// instead.
    fn print_secret(&mut self, text: &str, _masked: &str) {
        self.print(text);
    }

    /// Prints a newline if the output still ends with the prompt, as it does for piped input
    /// without `--echo`.
    fn end_prompt_line(&mut self) {}

    /// The number of columns for kmu's own help; `None` if it must not be wrapped.
    fn width(&self) -> Option<usize> {
        None
    }

    /// Prints `text`, which is `original` adapted to a terminal, such as wrapped to
    /// [`Console::width`]. A recording gets `original`, because a replay has no terminal.
    fn print_wrapped(&mut self, _text: &str, original: &str) {
        self.print(original);
    }

    /// Whether the input has turned out to be a golden test, and the cluster is a stored one.
    fn is_misplaced_test(&self) -> bool {
        false
    }

    /// Why `--strict` forbids running the current command. See [`Tool::lost_flag`].
    fn strict_rejection(&self) -> Option<String> {
        None
    }

    /// The recorder, if the session is being recorded.
    fn recorder(&mut self) -> Option<&mut Recorder> {
        None
    }

    /// Prints a question, which has no trailing newline, and reads the answer from the same input
    /// as commands.
    fn ask(&mut self, question: &str) -> Result<Word, NoAnswer>;

    /// Like [`Console::ask`], but skips comments if `--strict` allows them.
    fn ask_skipping_comments(&mut self, question: &str) -> Result<Word, NoAnswer> {
        self.ask(question)
    }

    /// Prompts for a password at the terminal, without echoing it.
    fn ask_hidden(&mut self, question: &str) -> Result<Word, NoAnswer>;

    /// Prompts for a password like [`Console::ask_hidden`]. If there is no terminal, reads the
    /// password from the next line of input instead.
    fn ask_password(&mut self, question: &str) -> Result<Word, NoAnswer> {
        self.ask_hidden(question)
    }

    /// Prints a kmu-specific warning on standard error, with the line number if in a script.
    fn warn(&self, text: &str);

    /// Prints a hint the way [`Console::warn`] prints a warning. The hint may suggest a command to
    /// run.
    fn advise(&self, hint: &Hint) {
        self.warn(&hint.to_string());
    }

    /// Records an error message for a failure that has no return code. `--strict` includes the
    /// message when it reports the failed command.
    fn note_error(&mut self, _error: &str) {}

    /// Records that the command's output ends with this usage text, which a replay folds.
    fn note_usage(&mut self, _usage: &str) {}

    /// Records that the command missed a requirement such as `-min_srv`. The real tool still
    /// reports success in this case, so only `--strict` treats it as a failure.
    fn note_unmet(&mut self, _requirement: &str) {}

    /// Records which key the command wrapped. A replay needs its type to compare the length.
    fn note_wrapped_key(&mut self, _key: Handle) {}

    /// Records that `$ keys LABEL` found no key, for `kmu test`.
    fn note_empty_listing(&mut self) {}

    /// Records how the real tool would have run the command differently.
    fn note_difference(&mut self, _difference: Difference) {}

    /// Keeps Ctrl-C from terminating the process until the command ends. The command must poll
    /// [`Console::interrupted`] and clean up after itself.
    fn begin_wait(&mut self);

    /// Whether Ctrl-C was pressed since the command began. Returning true also marks Ctrl-C as
    /// handled, so that it doesn't cancel the operations that roll back the command's changes.
    fn interrupted(&self) -> bool;
}

/// The reason that prompting the user, as with `Console::ask`, produced no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoAnswer {
    Cancelled,
    /// A password is needed, but there is no terminal to type it at.
    NoTerminal,
    /// There is no input, or it cannot be read.
    Unusable,
}
