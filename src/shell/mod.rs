//! The read-eval-print loop. It reads lines from a terminal, a pipe, the command line (`singlecmd`)
//! or a file (`scriptfile`), and passes them to a client tool through the [`tool::Tool`] trait.
//!
//! | Folder | Job |
//! |---|---|
//! | [`terminal`] | the line editor, its history, and the terminal's modes |
//! | [`input`] | splitting input into lines and words |
//! | [`completion`] | Tab completion and spelling suggestions |
//! | [`output`] | kmu's own messages, colors and spinners |
//! | [`recorder`] | writing recordings |
//! | [`signals`] | Ctrl-C, Ctrl-Z and fatal signals |

mod checking;
pub mod completion;
mod console;
mod current_line;
pub mod input;
pub mod inspect;
pub mod journal;
pub mod keys;
pub mod memory_io;
mod outcome;
pub mod output;
mod pasted;
pub mod presentation;
pub(crate) mod quoting;
pub mod recorder;
mod script;
pub mod signals;
mod single;
mod standard_input;
mod stdio;
pub mod terminal;
pub mod tool;

use std::io::{self, BufRead, Write};
use std::path::Path;

pub use current_line::{CurrentLine, Explanation};
pub use output::hint::Hint;
pub use output::messages::warn;
pub use output::standard_output::StandardOutput;
pub use presentation::Presentation;
pub(crate) use standard_input::read_password;
pub use stdio::{
    argument_words, ask_hidden, check_password, is_interactive, print, run_standalone,
};

use console::{LineSource, PasswordSource, ShellConsole};
use input::line::Line;
use input::words::{Quoting, Word};
use keys::KeysCommand;
use kmu_cluster_setup::run::journal::{Argument, Difference, is_kept};
use kmu_hsm::key::Key;
use kmu_hsm::return_code::ReturnCode;
use memory_io::MemoryIo;
use presentation::{Input, Persona, Screen, Verbosity};
use recorder::{Header, Recorder};
use signals::interrupt::Interrupts;
use terminal::Terminal;
use tool::{Console, LineOutcome, Notice, TRAILING_COMMENT_HINT, Tool};

const CONTINUES_AFTER_EXIT: &str =
    "the input continues after the session's end, and the rest wasn't run";

const UNFINISHED_COMMAND: &str = "the script ends in the middle of a command, so that command \
                                  didn't run; finish it, or remove its last backslash";

pub struct Shell {
    tool: Box<dyn Tool>,
    console: ShellConsole,
    options: ShellOptions,
    silent_command: Option<SilentCommand>,
    /// The differences from AWS that this session has warned about.
    reported_differences: Vec<Difference>,
}

/// A command that ran before the first prompt, such as an automatic login. Its output isn't
/// printed, but is included in a recording.
pub struct SilentCommand {
    pub line: Word,
    pub output: String,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct ShellOptions {
    pub presentation: Presentation,
    /// Whether kmu exits with status 1 if a command fails (`--strict`). Unless commands are typed
    /// at a terminal, it also stops at the first failure.
    pub strict: bool,
    /// Whether `shell` lines in a script file may run (`--allow-shell`).
    pub allow_shell: bool,
}

impl ShellOptions {
    /// Returns how the run ends if its arguments are invalid or its script file can't be opened.
    ///
    /// The real tools exit with status 0 in these cases. kmu does the same when it is invoked under
    /// one of their names, unless `--strict` is given.
    pub fn refused(self) -> Ended {
        if self.strict {
            return Ended::CommandFailed;
        }
        match self.presentation.persona {
            Persona::RealTool => Ended::Normally,
            Persona::Kmu => Ended::Refused,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// The shell finished, and the process exits successfully. Individual commands may have failed.
    Normally,
    /// The run failed under `--strict`, or a `cloudhsm-cli` command failed.
    CommandFailed,
    /// `singlecmd` couldn't log in, so it didn't run its command.
    LoginFailed,
    /// The arguments were invalid, or the script file couldn't be opened. Most such errors go
    /// through `ShellOptions::refused`, which may choose another variant to change the exit status.
    Refused,
    /// The tool couldn't start, so no command ran.
    NotStarted,
}

impl Shell {
    /// A shell that reads lines from `input` and prints to `sink`.
    pub fn new(
        tool: impl Tool + 'static,
        options: ShellOptions,
        input: Box<dyn BufRead>,
        sink: Box<dyn Write>,
    ) -> Self {
        let source = LineSource::piped(input);
        Self::with_source(tool, options, source, sink, Interrupts::default())
    }

    /// Creates a shell for a single command or a script file. Standard input is used only to answer
    /// prompts.
    pub fn on_standard_streams(
        tool: impl Tool + 'static,
        options: ShellOptions,
    ) -> io::Result<Self> {
        let presentation = options.presentation.without_prompt();
        Self::for_user(tool, ShellOptions { presentation, ..options }, None)
    }

    /// Creates a shell that reads commands from standard input. `history` is the file in which the
    /// line editor, if it is used, saves the command history.
    pub fn for_user(
        mut tool: impl Tool + 'static,
        options: ShellOptions,
        history: Option<&Path>,
    ) -> io::Result<Self> {
        let Presentation { input, terminal_mode, screen, verbosity, .. } = options.presentation;
        let source = match input {
            Input::Script | Input::Keyboard => LineSource::standard_input(options.presentation)?,
            Input::Terminal => LineSource::Terminal(Terminal::plain(terminal_mode)?),
            Input::Editor(editing) => {
                // Inline hints need color, or they would look like typed text.
                let hints = screen == Screen::Color;
                LineSource::Terminal(Terminal::with_editor(history, editing, hints)?)
            }
        };

        let interrupts = match source {
            LineSource::Terminal(_) => Interrupts::caught()?,
            LineSource::Typed(_) | LineSource::Piped(_) => Interrupts::fatal()?,
        };
        tool.report_progress(output::progress::hook(interrupts.clone(), verbosity));
        Ok(Self::with_source(tool, options, source, Box::new(StandardOutput), interrupts))
    }

    /// A shell whose input and output are in memory.
    pub fn in_memory(
        mut tool: impl Tool + 'static,
        options: ShellOptions,
        memory: &MemoryIo,
    ) -> Self {
        tool.report_progress(output::progress::hook(
            memory.interrupts(),
            options.presentation.verbosity,
        ));

        let source = LineSource::piped(memory.clone());
        let sink = Box::new(memory.clone());
        let mut shell = Self::with_source(tool, options, source, sink, memory.interrupts());
        shell.console.read_passwords_from(PasswordSource::Replay(memory.clone()));
        shell
    }

    /// Records the session from now on, in a file that begins with `header`.
    pub fn record(&mut self, file: &Path, force: bool, header: &Header) -> io::Result<()> {
        let header = header.followed_by(&self.tool.recorded_settings());
        self.console.record(Recorder::create(file, force, &header, &self.tool.prompt())?);
        Ok(())
    }

    /// Sets the command that already ran before the first prompt, such as an automatic login.
    /// `begin` adds it to the recording without printing its output.
    pub fn with_silent_command(self, silent_command: Option<SilentCommand>) -> Self {
        Self { silent_command, ..self }
    }

    pub fn prompt(&self) -> String {
        self.tool.prompt()
    }

    pub fn own_keys(&self) -> Vec<Key> {
        self.tool.own_keys()
    }

    /// The attributes of the key that the last line wrapped, if any.
    pub fn wrapped_key(&mut self) -> Option<Key> {
        self.tool.key(self.console.line.wrapped_key?)
    }

    /// Why the last line failed. This is empty unless warnings are off, as in a replay.
    pub fn explanation(&self) -> Explanation {
        self.console.line.explanation.borrow().clone()
    }

    /// Prints the prompt and reads one line.
    pub fn read_line(&mut self) -> io::Result<Line> {
        self.console.begin_line(self.console.next_line_number());
        self.console.command_line(&*self.tool)
    }

    fn with_source(
        tool: impl Tool + 'static,
        options: ShellOptions,
        source: LineSource,
        sink: Box<dyn Write>,
        interrupts: Interrupts,
    ) -> Self {
        let mut console = ShellConsole::new(source, sink, options.presentation, interrupts);
        console.allows_comments = options.strict;
        Self {
            tool: Box::new(tool),
            console,
            options,
            silent_command: None,
            reported_differences: Vec::new(),
        }
    }

    /// Prints the greeting and the introduction, which precede the first prompt.
    pub fn begin(&mut self) -> io::Result<()> {
        self.print_text(&self.tool.greeting());
        self.print_text(&self.tool.introduction());

        // Record a command that has already run without output, such as the login of `--login`.
        if let Some(SilentCommand { line, output }) = self.silent_command.take() {
            self.console.record_command(&line, &*self.tool)?;
            self.console.record_output(&output);
            self.console.record_end(LineOutcome::Ran(ReturnCode::SUCCESS))?;
            if let Some(recorder) = self.console.recorder() {
                recorder.note_automatic_commands();
            }
        }
        self.console.take_write_error()
    }

    /// Reads and runs lines until `exit` or the end of the input. In strict mode, piped input stops
    /// at the first failed command, but a terminal session continues.
    pub fn run_lines(&mut self) -> io::Result<Ended> {
        self.begin()?;

        let mut any_line_failed = false;
        loop {
            StandardOutput::count_line()?;
            self.save_if_idle()?;

            let line = self.read_line()?;
            let Some(outcome) = self.run_line(line)? else {
                if self.tool.is_continuing() && self.options.presentation.input == Input::Script {
                    self.console.warn_without_line_number(&UNFINISHED_COMMAND);
                    any_line_failed = true;
                }
                self.end_without_exit()?;
                break;
            };

            any_line_failed |= self.console.line.has_failed(outcome);
            if self.options.strict && any_line_failed && !self.console.is_terminal() {
                self.warn_of_stop(outcome);
                self.console.abandon_recording(&*self.tool)?;
                break;
            }
            self.warn_of_unmet(outcome);
            if outcome == LineOutcome::Exit {
                // A recording gives its own warning.
                if self.options.strict
                    && self.console.recorder().is_none()
                    && self.console.has_unread_command()
                {
                    self.console.warn(CONTINUES_AFTER_EXIT);
                }
                break;
            }
        }

        self.console.finish_recording(&*self.tool)?;
        self.finish(any_line_failed)
    }

    /// Saves the cluster and the recording if the shell is about to wait for input.
    fn save_if_idle(&mut self) -> io::Result<()> {
        if self.console.has_waiting_input() {
            return Ok(());
        }
        self.tool.sync()?;
        self.console.record_idle()
    }

    /// Ends a session whose input ran out before an `exit` command.
    fn end_without_exit(&mut self) -> io::Result<()> {
        journal::note_difference(self.tool.name(), Difference::NoExit);
        // Finish the recording now, so that it omits the farewell.
        self.console.finish_recording(&*self.tool)?;
        self.console.print(&self.tool.farewell());
        Ok(())
    }

    /// Runs a line. Returns `None` at the end of the input. An empty line succeeds without output.
    pub fn run_line(&mut self, line: Line) -> io::Result<Option<LineOutcome>> {
        let outcome = match line {
            Line::End => return Ok(None),
            Line::Interrupted => {
                self.tool.cancel_command();
                LineOutcome::Nothing
            }
            Line::Unreadable(reason) => {
                let reason = reason.to_string();
                self.console.record_omission(&reason)?;
                self.reject_line(&reason)?
            }
            Line::Text(text) => self.run_text(&text)?,
        };
        Ok(Some(outcome))
    }

    fn run_text(&mut self, line: &str) -> io::Result<LineOutcome> {
        // kmu answers `keys` itself, and keeps it out of the recording.
        if let Some(command) = KeysCommand::parse(line, &*self.tool, self.options.presentation) {
            command.run(&mut *self.tool, &mut self.console);
            return Ok(LineOutcome::Nothing);
        }

        self.console.warn_if_test(line);
        self.console.record_command(line, &*self.tool)?;
        if self.console.is_comment(line) {
            return Ok(LineOutcome::Nothing);
        }

        match input::words::split(line) {
            Ok(words) if words.is_empty() => Ok(LineOutcome::Nothing),
            Ok(words) => self.run_split(&words, &Quoting::of(line)),
            Err(reason) => self.reject_line(&reason.to_string()),
        }
    }

    /// Reports a line that can't be read or split into words.
    fn reject_line(&mut self, reason: &str) -> io::Result<LineOutcome> {
        journal::reject(self.tool.name(), vec![Argument::Secret]);
        self.console.note_error(reason);
        self.tool.refuse(reason, &mut self.console);

        self.console.record_end(LineOutcome::Refused)?;
        self.console.take_write_error()?;
        Ok(LineOutcome::Refused)
    }

    /// Runs a command that has been split into words, and notes it in the journal and the
    /// recording.
    fn run_split(&mut self, words: &[Word], quoting: &Quoting) -> io::Result<LineOutcome> {
        // Only golden tests and recordings have a recorder. They are exempt, so that existing files
        // keep passing.
        if self.options.strict && self.console.recorder().is_none() {
            self.console.line.strict_rejection = self.find_strict_rejection(words, quoting);
        }
        if self.console.line.strict_rejection.is_none()
            && let Some(remark) = input::typography::remark(words, || self.tool.secrecy(words))
        {
            self.console.warn(&remark);
        }
        if self.options.strict {
            // Only the failure message of `--strict` needs the command's name.
            self.console.line.command = self.tool.command_name(words);
        }

        let outcome = self.run_journaled(words, quoting);
        self.warn_of_differences();
        if outcome == LineOutcome::Refused
            && let Some(hint) = inspect::program_hint(words)
        {
            self.console.warn(hint);
        }

        let explanation = self.console.line.explanation.get_mut();
        if !explanation.reasons.is_empty() {
            // Every server may have failed for the same reason.
            explanation.reasons.dedup();
            // The hint for an unknown command never quotes its arguments.
            explanation.withhold_secrets(words, &self.tool.secrecy(words).unwrap_or_default());
        }

        self.console.record_end(outcome)?;

        // This hint quotes nothing, so it needn't be withheld from a line that may hold a password.
        let is_omitted =
            self.console.recorder().is_some_and(|recorder| recorder.omission().is_some());
        if (!outcome.is_success() || is_omitted) && self.tool.has_trailing_comment(words) {
            self.console.warn(TRAILING_COMMENT_HINT);
        }

        self.console.interrupts().end_wait();
        self.console.take_write_error()?;
        Ok(outcome)
    }

    /// Asks the tool whether a flag has become a value. Checks the line as it was received, because
    /// dropping the CR in `a\r-nex` joins the flag to the value.
    fn find_strict_rejection(&self, words: &[Word], quoting: &Quoting) -> Option<String> {
        let Some(line) = &self.console.line.text_with_crs else {
            return self.tool.lost_flag(words, &quoting.quoted_words);
        };

        let line = pasted::strip_pasted_prompt(line, &*self.tool).unwrap_or(line);
        self.tool.lost_flag(&input::words::split(line).ok()?, &Quoting::of(line).quoted_words)
    }

    /// Passes a command to the tool, and notes its start and its result in the journal.
    fn run_journaled(&mut self, words: &[Word], quoting: &Quoting) -> LineOutcome {
        let tool_name = self.tool.name();
        journal::begin(tool_name, || self.tool.journaled(words));
        if quoting.has_quotes {
            journal::note_difference(tool_name, Difference::Quotes);
        }

        let outcome = self.tool.run(words, &mut self.console);
        if outcome == LineOutcome::Ran(ReturnCode::SUCCESS) && self.console.line.unmet.is_some() {
            journal::end_with_too_few_hsms(tool_name);
        } else {
            journal::end(tool_name, outcome);
        }
        outcome
    }

    /// Syncs changes to disk and returns how the session ended. With `--strict`, the result is
    /// `Ended::CommandFailed` if `failed` is true.
    fn finish(&mut self, failed: bool) -> io::Result<Ended> {
        self.tool.sync()?;
        Ok(if self.options.strict && failed { Ended::CommandFailed } else { Ended::Normally })
    }

    /// Prints text, except in JSON mode.
    fn print_text(&mut self, text: &str) {
        if !self.options.presentation.is_json() {
            self.console.print(text);
        }
    }

    fn print_notice(&mut self, notice: Notice<'_>) {
        self.console.print(&self.tool.notice(notice, self.options.presentation.format));
    }

    /// Like `print_notice`, but keeps the message out of the session's recording. Use this to echo
    /// a script line or a `singlecmd` command, which may contain a password.
    fn print_unrecorded_notice(&mut self, notice: Notice<'_>) {
        self.console.print_unrecorded(&self.tool.notice(notice, self.options.presentation.format));
    }

    /// Warns if AWS would have refused the last command, once per kind of difference.
    fn warn_of_differences(&mut self) {
        let Presentation { persona, verbosity, .. } = self.options.presentation;
        // A run has the warning in its report. A silent shell, as in a replay or a test, would
        // collect the warning as a reason why the command failed.
        if persona == Persona::RealTool || is_kept() || verbosity == Verbosity::Silent {
            return;
        }

        for &difference in &self.console.line.differences {
            if !self.reported_differences.contains(&difference)
                && let Some(warning) = self.tool.warning_for(difference)
            {
                self.console.warn(warning);
                self.reported_differences.push(difference);
            }
        }
    }

    fn warn_of_stop(&self, outcome: LineOutcome) {
        let line = &self.console.line;
        let what = match line.number {
            Some(number) => format!("line {number}"),
            None => String::from("a command"),
        };
        let failure = match line.failure(outcome) {
            Some(failure) => format!(": {failure}"),
            None => String::new(),
        };

        self.console.warn_without_line_number(&format_args!(
            "stopping because {what} failed (--strict){failure}"
        ));
    }

    /// Under `--strict`, warns if a command succeeded without meeting a requirement such as
    /// `-min_srv`. The warning explains why kmu will exit with status 1.
    fn warn_of_unmet(&self, outcome: LineOutcome) {
        let line = &self.console.line;
        let missed_requirement = outcome.is_success() && line.unmet.is_some();
        if self.options.strict
            && missed_requirement
            && let Some(failure) = line.failure(outcome)
        {
            self.console.warn(&format!("{failure} (--strict)"));
        }
    }
}
