//! The read-eval-print loop. It reads lines from a terminal, a pipe, the command line (`singlecmd`)
//! or a file (`scriptfile`), and passes them to a client tool through the [`tool::Tool`] trait.

mod choice;
pub mod color;
pub mod completion;
mod console;
pub mod editing;
mod editor;
pub mod escape;
mod interrupt;
pub mod line;
pub mod memory_io;
pub mod messages;
mod outcome;
mod password;
mod pasted;
mod plain;
pub mod progress;
mod raw_mode;
pub mod recorded_files;
pub mod recorder;
pub(crate) mod recording_file;
mod screen;
pub mod secrets;
pub mod signals;
mod standard_input;
mod standard_output;
mod stdio;
pub mod suggest;
pub mod suspension;
mod terminal;
pub mod tool;
pub mod typography;
pub mod words;

use std::io::{self, BufRead, BufReader, IsTerminal, Write};
use std::path::Path;

pub use messages::warn;
pub use standard_output::StandardOutput;
pub use stdio::{argument_words, ask_hidden, is_interactive, print, run_standalone};

use console::{LineSource, ShellConsole};
use editing::Editing;
use interrupt::Interrupts;
use kmu_cluster_setup::own;
use kmu_cluster_setup::text::Utf8;
use kmu_hsm::return_code::ReturnCode;
use line::Line;
use memory_io::MemoryIo;
use recorder::{Header, Recorder};
use terminal::Terminal;
use tool::{Console, Notice, Outcome, Tool};
use words::Word;

pub struct Shell {
    tool: Box<dyn Tool>,
    console: ShellConsole,
    options: ShellOptions,
    silent_command: Option<SilentCommand>,
}

/// A command that ran before the first prompt. Only a recording shows it.
pub struct SilentCommand {
    pub line: Word,
    pub output: String,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct ShellOptions {
    /// Whether standard output gets JSON objects, and so no prompts.
    pub json: bool,
    /// Whether lines from a pipe are printed after their prompts.
    pub echo: bool,
    /// Whether the first failed command ends the run, except at a terminal.
    pub strict: bool,
    /// Whether a script's shell lines are run.
    pub allow_shell: bool,
    /// The keys that edit lines; `None` for those of readline's file.
    pub editing: Option<Editing>,
    /// Whether the terminal is used like the client does: without a line editor, unless `editing`
    /// asks for one.
    pub as_client: bool,
}

impl ShellOptions {
    /// The end of a run whose command line is wrong. The clients count that as success.
    pub fn refused(self) -> Ended {
        match (self.strict, self.as_client) {
            (true, _) => Ended::CommandFailed,
            (false, true) => Ended::Normally,
            (false, false) => Ended::Refused,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ended {
    /// At its end, or with `exit`.
    Normally,
    /// In strict mode, after a command that failed.
    CommandFailed,
    /// In singlecmd, because the login failed.
    LoginFailed,
    /// Without a command: the words of the command line are wrong.
    Refused,
    /// Before the first command: the tool could not start.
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

    pub fn on_standard_streams(
        mut tool: impl Tool + 'static,
        options: ShellOptions,
    ) -> io::Result<Self> {
        let source = LineSource::piped(standard_input::open());
        let (sink, interrupts) = (Box::new(StandardOutput), Interrupts::fatal()?);
        tool.report_progress(progress::hook(interrupts.clone(), true));
        Ok(Self::with_source(tool, options, source, sink, interrupts))
    }

    /// A shell on the terminal, if standard input and output are one; on standard streams
    /// otherwise. The file `history` keeps the terminal's lines.
    pub fn for_user(
        mut tool: impl Tool + 'static,
        options: ShellOptions,
        history: Option<&Path>,
    ) -> io::Result<Self> {
        if is_interactive() {
            let edited = options.editing.is_some() || !options.as_client;
            let edited = edited && terminal::can_redraw();
            let terminal = match edited {
                true => Terminal::with_editor(history, options.editing)?,
                false => Terminal::plain()?,
            };
            let terminal = LineSource::Terminal(terminal);
            let (sink, interrupts) = (Box::new(io::stdout()), Interrupts::caught()?);
            tool.report_progress(progress::hook(interrupts.clone(), true));
            let mut shell = Self::with_source(tool, options, terminal, sink, interrupts);
            shell.console.set_color(edited && !options.as_client && color::is_wanted());
            return Ok(shell);
        }
        let mut shell = Self::on_standard_streams(tool, options)?;
        if io::stdout().is_terminal() && !options.as_client {
            shell.console.echo_masked();
        }
        Ok(shell)
    }

    /// A shell whose input and output are in memory.
    pub fn in_memory(
        mut tool: impl Tool + 'static,
        options: ShellOptions,
        memory: &MemoryIo,
    ) -> Self {
        tool.report_progress(progress::hook(memory.interrupts(), false));
        let source = LineSource::piped(memory.clone());
        let sink = Box::new(memory.clone());
        let mut shell = Self::with_source(tool, options, source, sink, memory.interrupts());
        shell.console.read_passwords_from(memory.clone());
        shell
    }

    /// Records the session from now on, in a file that begins with `header`.
    pub fn record(&mut self, file: &Path, force: bool, header: &Header) -> io::Result<()> {
        let text = header.text.clone() + &self.tool.recorded_settings();
        let header = Header { text, ..header.clone() };
        self.console.record(Recorder::create(file, force, &header, self.tool.after_prompt())?);
        Ok(())
    }

    /// The same shell, for a tool that has already run this command.
    pub fn after(self, silent_command: Option<SilentCommand>) -> Self {
        Self { silent_command, ..self }
    }

    pub fn prompt(&self) -> String {
        self.tool.prompt()
    }

    /// Prompts for one line and runs it. Returns `None` at the end of the input.
    pub fn run_next(&mut self) -> io::Result<Option<Outcome>> {
        let line = self.console.command_line(&*self.tool)?;
        self.run_line(line)
    }

    fn with_source(
        tool: impl Tool + 'static,
        options: ShellOptions,
        source: LineSource,
        sink: Box<dyn Write>,
        interrupts: Interrupts,
    ) -> Self {
        let console = ShellConsole::new(source, sink, options.json, options.echo, interrupts);
        Self { tool: Box::new(tool), console, options, silent_command: None }
    }

    /// Prints the greeting and the introduction, which precede the first prompt.
    pub fn begin(&mut self) -> io::Result<()> {
        self.console.print(&self.tool.greeting());
        self.console.print(&self.tool.introduction());
        if let Some(SilentCommand { line, output }) = self.silent_command.take() {
            self.console.record_command(&line, &*self.tool)?;
            self.console.record_output(&output);
            self.console.record_end(Outcome::Ran(ReturnCode::SUCCESS))?;
        }
        self.console.check()
    }

    /// Reads and runs lines until `exit` or the end of the input. In strict
    /// mode a pipe ends at the first command that fails; a terminal goes on.
    pub fn run_lines(&mut self) -> io::Result<Ended> {
        self.begin()?;
        let mut failed = false;
        let mut lines = progress::LineCounter::begin();
        for number in 0.. {
            lines.count(number);
            StandardOutput::count_line()?;
            if !self.console.has_waiting_input() {
                self.tool.sync()?;
                self.console.record_idle()?;
            }
            let Some(outcome) = self.run_next()? else {
                self.console.finish_recording(&*self.tool, true)?;
                self.console.print(&self.tool.farewell());
                break;
            };
            failed |= !outcome.is_success();
            if self.options.strict && failed && !self.console.is_terminal() {
                warn_of_stop(self.console.line_number());
                self.console.finish_recording(&*self.tool, false)?;
                break;
            }
            if outcome == Outcome::Exit {
                break;
            }
        }
        self.console.finish_recording(&*self.tool, true)?;
        self.ended(failed)
    }

    /// Runs one command from the process's arguments. If they begin with a login that another
    /// command follows, the login runs first.
    pub fn run_single(&mut self, words: &[Word]) -> io::Result<Ended> {
        self.console.print(&self.tool.greeting());
        let (login, command) = words.split_at(self.tool.login_length(words));
        let mut is_login_refused = false;
        if !login.is_empty() {
            match self.run_words(login)? {
                Outcome::Ran(code) if !code.is_success() => return Ok(Ended::LoginFailed),
                Outcome::Refused if self.options.strict => return Ok(Ended::CommandFailed),
                Outcome::Refused => {
                    // As in the client, the command still runs.
                    warn(
                        &"the loginHSM arguments are invalid, so the command runs without a login",
                    );
                    is_login_refused = true;
                }
                _ => {}
            }
        }
        if command.is_empty() {
            if login.is_empty() {
                self.console.print(&self.tool.notice(Notice::NoCommand));
                warn(&"singlecmd needs a command");
                self.console.check()?;
                return Ok(self.options.refused());
            }
            return self.ended(false);
        }
        self.print_frame(Notice::SingleCommand(command));
        let outcome = self.run_words(command)?;
        if is_login_refused || outcome == Outcome::Refused {
            self.tool.sync()?;
            return Ok(self.options.refused());
        }
        self.ended(!outcome.is_success())
    }

    pub fn run_script(&mut self, file: &Path) -> io::Result<Ended> {
        self.console.print(&self.tool.greeting());
        let opened = match own::open(file) {
            Ok(opened) => opened,
            Err(error) => {
                self.console.print(&self.tool.notice(Notice::ScriptMissing(file)));
                warn(&format_args!("{}: {error}", file.display()));
                self.console.check()?;
                return Ok(self.options.refused());
            }
        };
        let named =
            |error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", file.display()));
        let mut input = BufReader::new(Utf8::new(opened));
        let mut failed = false;
        for number in 1.. {
            StandardOutput::count_line()?;
            let outcome = match line::read(&mut input).map_err(named)? {
                Line::Text(text) => Some(self.run_script_line(text)?),
                line => self.run_line(line)?,
            };
            let Some(outcome) = outcome else { break };
            failed |= !outcome.is_success();
            if self.options.strict && failed {
                warn_of_stop(number);
                break;
            }
            if outcome == Outcome::Exit {
                break;
            }
        }
        self.ended(failed)
    }

    /// Runs a line of a script: a comment, a program for the system's shell, or a command.
    fn run_script_line(&mut self, text: Word) -> io::Result<Outcome> {
        let text = pasted::without_prompt(text, &*self.tool);
        if text.is_empty() {
            return Ok(Outcome::Nothing);
        }
        if text.starts_with('#') || self.is_comment(&text) {
            self.print_frame(Notice::ScriptComment(&text));
            return self.console.check().map(|()| Outcome::Nothing);
        }
        if let Some(program) = words::after_shell(&text) {
            return self.run_program(program);
        }
        self.print_frame(Notice::ScriptLine(&text));
        Ok(self.run_line(Line::Text(text))?.unwrap_or(Outcome::Nothing))
    }

    /// Gives the rest of a script's `shell` line to the system's shell, if that is allowed.
    fn run_program(&mut self, program: &str) -> io::Result<Outcome> {
        self.console.record_nothing("a shell line")?;
        if !self.options.allow_shell {
            self.console.print(&self.tool.notice(Notice::ShellRefused));
            return self.console.check().map(|()| Outcome::Refused);
        }
        self.console.print_frame(&format!("\n{program}\n"));
        self.console.check()?;
        let status = std::process::Command::new("sh").arg("-c").arg(program).status();
        let success = status.is_ok_and(|status| status.success());
        Ok(if success { Outcome::Nothing } else { Outcome::Refused })
    }

    /// Runs a line. Returns `None` at the end of the input. An empty line succeeds without output.
    fn run_line(&mut self, line: Line) -> io::Result<Option<Outcome>> {
        let reason = match line {
            Line::End => return Ok(None),
            Line::Interrupted => return Ok(Some(Outcome::Nothing)),
            Line::Unreadable(reason) => {
                self.console.record_nothing(&reason.to_string())?;
                reason.to_string()
            }
            Line::Text(text) => {
                self.console.record_command(&text, &*self.tool)?;
                match words::split(&text) {
                    _ if self.is_comment(&text) => return Ok(Some(Outcome::Nothing)),
                    Ok(words) if words.is_empty() => return Ok(Some(Outcome::Nothing)),
                    Ok(words) => return self.run_split(&words).map(Some),
                    Err(reason) => reason.to_string(),
                }
            }
        };
        self.tool.refuse(&reason, &mut self.console);
        self.console.record_end(Outcome::Refused)?;
        self.console.check().map(|()| Some(Outcome::Refused))
    }

    /// Whether a line is skipped as a comment. The real tools reject such lines, so only strict mode
    /// has them.
    fn is_comment(&self, line: &str) -> bool {
        self.options.strict && words::is_comment(line)
    }

    /// Runs words that come from the process's arguments.
    fn run_words(&mut self, words: &[Word]) -> io::Result<Outcome> {
        self.console.record_command(&words::join(words), &*self.tool)?;
        self.run_split(words)
    }

    fn run_split(&mut self, words: &[Word]) -> io::Result<Outcome> {
        if let Some(remark) = typography::remark(words, || self.tool.secrecy(words)) {
            self.console.warn(&remark);
        }
        let outcome = self.tool.run(words, &mut self.console);
        self.console.record_end(outcome)?;
        self.console.interrupts().end_wait();
        self.console.check().map(|()| outcome)
    }

    /// Ends a run after its changes were synced to the disk.
    fn ended(&mut self, failed: bool) -> io::Result<Ended> {
        self.tool.sync()?;
        Ok(if self.options.strict && failed { Ended::CommandFailed } else { Ended::Normally })
    }

    /// Prints the text before the output of a line. It may hold a password, so it is not recorded.
    fn print_frame(&mut self, notice: Notice<'_>) {
        self.console.print_frame(&self.tool.notice(notice));
    }
}

fn warn_of_stop(line: usize) {
    warn(&format_args!("stopping because line {line} failed (--strict)"));
}
