//! The shell's [`Console`], which reads lines from a terminal or a pipe and writes output. If the
//! session is being recorded, it also passes the input and output to the recorder.

mod recording;

use std::fmt::Display;
use std::io::{self, Read, Write};

use super::current_line::CurrentLine;
use super::input::line::{self, Line, LineRead};
use super::input::secrets::{self, HistoryEntry};
use super::input::typography::password_remark;
use super::input::words::{self, Word};
use super::journal::note_convenience;
use super::keys::{self, KeysCommand};
use super::memory_io::MemoryIo;
use super::output::color;
use super::output::escape::{escape_controls, escape_output};
use super::output::hint::Hint;
use super::output::messages::{warn_of_replay, without_passwords};
use super::output::progress::LineCounter;
use super::output::wrap::window_width;
use super::pasted::{has_two_prompts, without_prompt};
use super::presentation::{Echo, Input, Presentation, Verbosity};
use super::recorder::Recorder;
use super::signals::interrupt::Interrupts;
use super::standard_input::{self, ArrivedInput, WipingReader};
use super::terminal::Terminal;
use super::terminal::password;
use super::terminal::typed_input::TypedInput;
use super::tool::{Console, NoAnswer, Tool};
use kmu_cluster_setup::run::journal::{self, Difference};
use kmu_cluster_setup::suggestion::has_stored_cluster;
use kmu_cluster_setup::text::Utf8;
use kmu_hsm::names::Handle;
use kmu_hsm::user::PASSWORD_LENGTH;

const INTERRUPTED: &str = "Ctrl-C interrupted a command";

/// A source of command lines.
pub enum LineSource {
    Terminal(Terminal),
    /// A terminal in a session that isn't interactive. Its lines are treated like piped ones.
    Typed(TypedInput),
    /// A pipe or a file.
    Piped(line::Reader<WipingReader<Utf8<Box<dyn Read>>>>),
}

impl LineSource {
    /// Opens standard input for a session that isn't interactive.
    pub fn standard_input(presentation: Presentation) -> io::Result<Self> {
        if let Some(typed) = TypedInput::open(presentation)? {
            return Ok(Self::Typed(typed));
        }
        Ok(Self::piped(standard_input::unbuffered()))
    }

    /// Reads lines from a pipe or a file.
    pub fn piped(text: impl Read + 'static) -> Self {
        Self::Piped(line::Reader::new(WipingReader::new(Utf8::new(Box::new(text)))))
    }
}

/// Where the answers to password prompts come from.
#[derive(Clone)]
pub enum PasswordSource {
    /// The controlling terminal, if there is one.
    User,
    Replay(MemoryIo),
    /// The session behaves as if there were no terminal.
    Script,
}

pub struct ShellConsole {
    source: LineSource,
    sink: Box<dyn Write>,
    presentation: Presentation,
    pub allows_comments: bool,
    /// Whether the input has turned out to be a golden test, and the cluster is a stored one.
    is_misplaced_test: bool,
    /// The number of lines that were read from a pipe.
    lines_read: usize,
    /// Whether the cursor is still on the prompt's line after a read, because the input and its
    /// newline weren't echoed.
    is_prompt_line_open: bool,
    pub line: CurrentLine,
    counter: LineCounter,
    interrupts: Interrupts,
    /// The first error writing to `sink`. It ends the session.
    write_error: Option<io::Error>,
    passwords: PasswordSource,
    recorder: Option<Recorder>,
}

impl ShellConsole {
    pub fn new(
        source: LineSource,
        sink: Box<dyn Write>,
        presentation: Presentation,
        interrupts: Interrupts,
    ) -> Self {
        Self {
            source,
            sink,
            presentation,
            allows_comments: false,
            is_misplaced_test: false,
            lines_read: 0,
            is_prompt_line_open: false,
            line: CurrentLine::default(),
            counter: LineCounter::begin(presentation.verbosity),
            interrupts,
            write_error: None,
            passwords: PasswordSource::User,
            recorder: None,
        }
    }

    pub fn read_passwords_from(&mut self, source: PasswordSource) {
        self.passwords = source;
    }

    pub fn interrupts(&self) -> &Interrupts {
        &self.interrupts
    }

    /// Resets the per-line state. `number` is the line number if the line comes from a script.
    pub fn begin_line(&mut self, number: Option<usize>) {
        self.line = CurrentLine { number, ..CurrentLine::default() };
        self.counter.count(number.unwrap_or(0));
    }

    /// The number of the next line in a piped script.
    pub fn next_line_number(&self) -> Option<usize> {
        if self.presentation.input == Input::Script { Some(self.lines_read + 1) } else { None }
    }

    pub fn warn_without_line_number(&self, text: &dyn Display) {
        self.counter.suspend(|| self.presentation.warn(text));
    }

    pub fn is_terminal(&self) -> bool {
        matches!(self.source, LineSource::Terminal(_))
    }

    /// Whether `line` is a `#` comment to skip. Comments are a kmu extension that `--strict`
    /// enables. Without it, they are rejected at the prompt, as in the real tools.
    pub fn is_comment(&self, line: &str) -> bool {
        self.allows_comments && words::is_comment(line)
    }

    /// Warns at the first `# kmu:` line if the session uses a stored cluster, because a golden test
    /// expects a new one, and may delete the user's keys. The cluster of `kmu run` is temporary.
    pub fn warn_if_test(&mut self, line: &str) {
        let is_test = line.trim_start().starts_with("# kmu:");
        if is_test && !self.is_misplaced_test && has_stored_cluster() && !journal::is_kept() {
            self.is_misplaced_test = true;
            self.warn(
                "the options of a # kmu: line are ignored here, and the commands run on your \
                 stored cluster; to run a golden test safely, use kmu test",
            );
        }
    }

    /// Prompts for a command line and reads it.
    pub fn command_line(&mut self, tool: &dyn Tool) -> io::Result<Line> {
        let presentation = self.presentation;
        let prompt = tool.prompt();
        let reader_prompt = self.print_prompt(&prompt);
        self.take_write_error()?;
        let LineSource::Terminal(terminal) = &mut self.source else {
            return self.piped_command_line(tool);
        };

        self.interrupts.clear();
        let completer = keys::completer(tool, presentation);
        let line = terminal.read_command(reader_prompt, completer, &self.interrupts)?;
        let Line::Text(text) = line else {
            if line == Line::End {
                // Ctrl-D isn't echoed, so later output would start on the prompt's line.
                self.print_unrecorded("\n");
            }
            return Ok(line);
        };

        if has_two_prompts(&text, tool) && !tool.is_continuing() {
            // The tool rejects this line, but would run it if it came back with only one prompt.
            terminal.remember_without_saving(&text);
            return Ok(Line::Text(without_prompt(text, tool, presentation)));
        }

        let mut text = without_prompt(text, tool, presentation);
        // A command that continues over several lines is handled once it is complete.
        if let Some(command) = tool.whole_command(&text) {
            remember(terminal, &command, tool, presentation);
            terminal.leave_raw_mode_if_named_in(&command);
        }
        if terminal.may_be_recalled() && !tool.is_continuing() {
            text = with_password_prompt(text, tool);
        }
        Ok(Line::Text(text))
    }

    /// Reads a command from piped input, without any prompt that was pasted along with it.
    fn piped_command_line(&mut self, tool: &dyn Tool) -> io::Result<Line> {
        let presentation = self.presentation;
        // Without an echo, nothing ends the line that the prompt is on.
        self.is_prompt_line_open = presentation.echo == Echo::Off;
        let line = self.read_piped(
            |line| without_prompt(line, tool, presentation),
            |line| masked_command(line, tool),
        );

        // Note in the journal that the real tool might not accept this input's encoding.
        if let LineSource::Piped(input) = &self.source
            && input.get_ref().source().has_converted()
        {
            note_convenience(tool.name(), presentation, Difference::Encoding);
        }
        line
    }

    /// Prints text without adding it to the session's recording, e.g. a prompt or an echoed command
    /// line. Prints nothing in JSON mode.
    pub fn print_unrecorded(&mut self, text: &str) {
        if !self.presentation.is_json() {
            self.write(text);
        }
    }

    /// Writes output. When running as `kmu` on a terminal, control characters are escaped, because
    /// labels and file names may contain escape sequences.
    fn write(&mut self, text: &str) {
        if self.presentation.is_kmu_terminal() {
            self.write_raw(&Word::new(escape_output(text)));
        } else {
            self.write_raw(text);
        }
    }

    fn write_raw(&mut self, text: &str) {
        if self.write_error.is_none() {
            let written = self.sink.write_all(text.as_bytes()).and_then(|()| self.sink.flush());
            self.write_error = written.err();
        }
    }

    /// Whether piped input can be read without blocking. Always false at a terminal.
    pub fn has_waiting_input(&self) -> bool {
        match &self.source {
            LineSource::Terminal(_) | LineSource::Typed(_) => false,
            // The next read may block once it has skipped the rest of this line.
            LineSource::Piped(input) if input.is_in_rejected_line() => false,
            LineSource::Piped(input) => {
                input.get_ref().has_waiting_line() || standard_input::is_ready()
            }
        }
    }

    /// Whether a script has more than empty lines and comments left. Doesn't wait for input,
    /// because the writer may be waiting for kmu to exit.
    pub fn has_unread_command(&mut self) -> bool {
        let LineSource::Piped(input) = &mut self.source else { return false };
        self.presentation.input == Input::Script
            && line::has_command(WipingReader::new(ArrivedInput(input.get_mut())))
    }

    /// Skips the rest of a piped line that was too long, so that no other reader of standard input
    /// gets it.
    pub fn skip_rejected_line(&mut self) -> io::Result<()> {
        let LineSource::Piped(input) = &mut self.source else { return Ok(()) };
        input.skip_rejected_line()
    }

    /// Returns and clears the first write error, if any.
    pub fn take_write_error(&mut self) -> io::Result<()> {
        match self.write_error.take() {
            Some(error) => Err(error),
            None => Ok(()),
        }
    }

    /// Prints `prompt`, and returns the part that is left for the line reader to display: its last
    /// line on a terminal, and otherwise nothing.
    fn print_prompt<'p>(&mut self, prompt: &'p str) -> &'p str {
        if !self.is_terminal() {
            self.print_unrecorded(prompt);
            return "";
        }

        let last_line_start = prompt.rfind('\n').map_or(0, |newline| newline + 1);
        let (earlier_lines, last_line) = prompt.split_at(last_line_start);
        self.print_unrecorded(earlier_lines);
        last_line
    }

    /// Like `print_prompt`, but also adds `question` to the recording.
    fn print_question<'q>(&mut self, question: &'q str) -> &'q str {
        let reader_prompt = self.print_prompt(question);
        self.record_output(question);
        reader_prompt
    }

    fn read_answer(&mut self, question: &str) -> Result<Word, NoAnswer> {
        let prompt = self.print_question(question);
        let answer = match &mut self.source {
            LineSource::Terminal(terminal) => terminal.ask(prompt, &self.interrupts),
            _ => self.read_piped(|answer| answer, masked_answer),
        };
        self.answer_of(answer)
    }

    /// Reads a line of piped input, and echoes it if echo is on.
    ///
    /// The line is first passed through `clean`, e.g. to remove a pasted prompt. If passwords must
    /// be hidden, the echo shows the result of calling `mask` on it.
    fn read_piped(
        &mut self,
        clean: impl FnOnce(Word) -> Word,
        mask: impl FnOnce(&str) -> String,
    ) -> io::Result<Line> {
        let LineRead { line, has_lone_return, text_with_crs } = match &mut self.source {
            // A terminal session has no piped input.
            LineSource::Terminal(_) => return Ok(Line::End),
            LineSource::Typed(input) => {
                let line = input.read_line(&self.interrupts)?;
                LineRead { line, has_lone_return: false, text_with_crs: None }
            }
            LineSource::Piped(input) => input.read()?,
        };
        let line = match line {
            Line::Text(text) => Line::Text(clean(text)),
            line => line,
        };
        self.lines_read += 1;
        self.line.text_with_crs = text_with_crs;

        self.echo(&line, mask);
        if has_lone_return {
            self.warn(line::LONE_RETURN);
        }
        Ok(line)
    }

    /// Echoes a line of piped input, if echo is on. `mask` hides its passwords.
    fn echo(&mut self, line: &Line, mask: impl FnOnce(&str) -> String) {
        match self.presentation.echo {
            Echo::Off => {}
            Echo::Verbatim => match line {
                Line::Text(text) => self.print_unrecorded(&format!("{}\n", text.as_str())),
                Line::Unreadable(_) => self.print_unrecorded("\n"),
                Line::Interrupted | Line::End => {}
            },
            Echo::Masked => match line {
                Line::Text(text) => self.print_unrecorded(&(escape_controls(&mask(text)) + "\n")),
                _ => self.print_unrecorded("\n"),
            },
        }
    }

    fn note_password_prompt(&mut self) {
        if let Some(recorder) = &mut self.recorder {
            recorder.note_password_prompt();
        }
    }

    /// Shows `question`, and reads the password from somewhere other than the session's input.
    fn ask_password_out_of_band(&mut self, question: &str) -> io::Result<Line> {
        match self.passwords.clone() {
            PasswordSource::User => {
                // The session isn't interactive, so ask at the controlling terminal.
                self.record_output(question);
                password::ask(question, self.presentation, &self.interrupts).map(Line::Text)
            }
            PasswordSource::Replay(memory) => {
                self.print(question);
                memory.password().ok_or_else(|| io::ErrorKind::NotFound.into())
            }
            PasswordSource::Script => {
                self.warn("a test has no terminal; put the password in the command");
                Err(io::ErrorKind::NotFound.into())
            }
        }
    }

    fn password_of(&mut self, line: io::Result<Line>) -> Result<Word, NoAnswer> {
        let password = self.answer_of(line)?;
        if let Some(remark) = password_remark("the password", &password) {
            self.warn(&remark);
        }
        Ok(password)
    }

    /// Converts the result of reading a line to the answer to a question.
    fn answer_of(&mut self, line: io::Result<Line>) -> Result<Word, NoAnswer> {
        let reason = match line {
            Ok(Line::Text(text)) => return Ok(text),
            Ok(Line::Interrupted) => NoAnswer::Cancelled,
            Ok(Line::Unreadable(_) | Line::End) => NoAnswer::Unusable,
            Err(error) => match error.kind() {
                io::ErrorKind::Interrupted => NoAnswer::Cancelled,
                io::ErrorKind::NotFound => NoAnswer::NoTerminal,
                _ => NoAnswer::Unusable,
            },
        };

        // The line editor reads Ctrl-C as a keystroke rather than a signal, so `record_end` won't
        // warn about the interruption. Warn here instead.
        if reason == NoAnswer::Cancelled && self.recorder.is_some() && !self.interrupts.pressed() {
            warn_of_replay(&INTERRUPTED);
        }
        self.line.lacks_answer = true;
        Err(reason)
    }
}

impl Console for ShellConsole {
    fn presentation(&self) -> Presentation {
        self.presentation
    }

    /// Output is dropped after a write error, which [`ShellConsole::take_write_error`] reports.
    fn print(&mut self, text: &str) {
        self.record_output(text);
        self.write(text);
    }

    fn set_failing(&mut self, is_failing: bool) {
        if self.presentation.has_red_failures() && self.recorder.is_none() {
            self.write_raw(if is_failing { color::RED } else { color::RESET });
        }
    }

    fn print_secret(&mut self, text: &str, masked: &str) {
        self.record_output(masked);
        self.write(text);
    }

    fn end_prompt_line(&mut self) {
        if self.is_prompt_line_open {
            self.print_unrecorded("\n");
        }
    }

    fn width(&self) -> Option<usize> {
        if self.presentation.is_kmu_terminal() { window_width(io::stdout()) } else { None }
    }

    fn print_wrapped(&mut self, text: &str, original: &str) {
        self.record_output(original);
        self.write(text);
    }

    fn is_misplaced_test(&self) -> bool {
        self.is_misplaced_test
    }

    fn strict_rejection(&self) -> Option<String> {
        self.line.strict_rejection.clone()
    }

    fn recorder(&mut self) -> Option<&mut Recorder> {
        self.recorder.as_mut()
    }

    fn ask(&mut self, question: &str) -> Result<Word, NoAnswer> {
        let answer = self.read_answer(question)?;
        self.record_answer(&answer);
        Ok(answer)
    }

    fn ask_skipping_comments(&mut self, question: &str) -> Result<Word, NoAnswer> {
        let mut answer = self.read_answer(question)?;
        // A comment isn't recorded, because a replay would take it for the answer.
        while self.is_comment(&answer) {
            answer = self.read_answer("")?;
        }
        self.record_answer(&answer);
        Ok(answer)
    }

    fn ask_hidden(&mut self, question: &str) -> Result<Word, NoAnswer> {
        // The terminal must be restored before Ctrl-C ends the process.
        self.begin_wait();
        self.note_password_prompt();

        let prompt = if self.is_terminal() { self.print_question(question) } else { "" };
        let shows_length = self.presentation.shows_password_length();
        let answer = match &mut self.source {
            LineSource::Terminal(terminal) => {
                terminal.ask_password(prompt, shows_length, &self.interrupts)
            }
            LineSource::Typed(_) | LineSource::Piped(_) => self.ask_password_out_of_band(question),
        };
        self.password_of(answer)
    }

    fn ask_password(&mut self, question: &str) -> Result<Word, NoAnswer> {
        let is_out_of_band = match self.passwords {
            PasswordSource::User => self.is_terminal() || password::has_terminal(),
            PasswordSource::Replay(_) => true,
            PasswordSource::Script => false,
        };
        if is_out_of_band {
            return self.ask_hidden(question);
        }
        self.note_password_prompt();

        self.print_question(question);
        let answer = self.read_piped(|answer| answer, |_| secrets::MASK.to_owned());
        self.password_of(answer)
    }

    fn begin_wait(&mut self) {
        self.interrupts.begin_wait();
    }

    fn interrupted(&self) -> bool {
        let pressed = self.interrupts.pressed();
        if pressed {
            self.interrupts.mark_handled();
        }
        pressed
    }

    fn warn(&self, text: &str) {
        self.advise(&text.into());
    }

    fn advise(&self, hint: &Hint) {
        if self.presentation.verbosity == Verbosity::Silent
            && let Some(reason) = hint.in_replay()
        {
            self.line.explanation.borrow_mut().reasons.push(without_passwords(reason));
        }

        match self.line.number {
            Some(number) => self.warn_without_line_number(&hint.at_line(number)),
            None => self.warn_without_line_number(hint),
        }
    }

    fn note_error(&mut self, error: &str) {
        journal::note_message(&error);
        self.line.error = Some(error.trim_end().to_owned());
    }

    fn note_usage(&mut self, usage: &str) {
        let lines = usage.trim_start_matches('\n').lines();
        self.line.explanation.get_mut().usage_lines = lines.count();
    }

    fn note_unmet(&mut self, requirement: &str) {
        self.line.unmet = Some(requirement.to_owned());
    }

    fn note_wrapped_key(&mut self, key: Handle) {
        self.line.wrapped_key = Some(key);
    }

    fn note_empty_listing(&mut self) {
        self.line.has_empty_listing = true;
    }

    fn note_difference(&mut self, difference: Difference) {
        self.line.differences.push(difference);
    }
}

/// Masks the passwords in a command line, so that it can be echoed.
fn masked_command(line: &str, tool: &dyn Tool) -> String {
    // Inside a multi-line command, `#` may start a password.
    if !tool.is_continuing()
        && let Some(comment) = masked_comment(line, tool)
    {
        return comment;
    }
    secrets::echoed(line, |name| tool.nearest_command(name), |words| tool.echo_secrecy(words))
}

/// If the line is a comment, returns it with its passwords masked.
fn masked_comment(line: &str, tool: &dyn Tool) -> Option<String> {
    let text = line.trim_start().strip_prefix('#')?;
    Some(format!("#{}", tool.masked_comment(text)))
}

/// Adds a command to the history, and to the history file unless it may hold a password.
fn remember(terminal: &mut Terminal, command: &str, tool: &dyn Tool, presentation: Presentation) {
    // `keys` is kmu's own command. The tool doesn't know it, and it takes no password.
    let keys_command = KeysCommand::parse(command, tool, presentation);
    if matches!(keys_command, Some(KeysCommand::List | KeysCommand::Show(_))) {
        terminal.remember(command);
        return;
    }

    let entry = match words::split(command) {
        Ok(words) if words.is_empty() => return,
        Ok(words) => tool.history_entry(&words),
        Err(_) => HistoryEntry::MemoryOnly,
    };
    match entry {
        HistoryEntry::Saved => terminal.remember(command),
        HistoryEntry::WithoutPassword(words) => terminal.remember(&words::join(&words)),
        HistoryEntry::MemoryOnly => terminal.remember_without_saving(command),
    }
}

/// Rewrites a command whose password option has no value so that it prompts for the password.
/// A command looks like that if the history has removed its password.
fn with_password_prompt(line: Word, tool: &dyn Tool) -> Word {
    let Ok(words) = words::split(&line) else { return line };
    match tool.asking_for_password(words) {
        Some(rewritten) => words::join(&rewritten),
        None => line,
    }
}

/// Returns the text to echo for the answer to a prompt: asterisks, unless the answer is shorter
/// than a valid password. If a script is out of step with the prompts, the answer may really be a
/// line that contains a password.
fn masked_answer(answer: &str) -> String {
    if answer.len() < *PASSWORD_LENGTH.start() { answer } else { secrets::MASK }.to_owned()
}
