//! Chooses a session's output style from the options, the program name and the standard streams.

use std::fmt::Display;
use std::io::{self, IsTerminal};
use std::os::fd::AsFd;

use rustix::fs::{FileType, fstat};

use super::output::color;
use super::output::messages;
use super::terminal::editing::Editing;
use super::terminal::{self, TerminalMode};

/// A session's input and output style. The default suits a pipe: plain text, with warnings on
/// standard error.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Presentation {
    pub format: Format,
    pub persona: Persona,
    pub input: Input,
    pub terminal_mode: TerminalMode,
    pub echo: Echo,
    pub screen: Screen,
    pub verbosity: Verbosity,
    /// Whether the shell answers the `keys` command.
    pub has_key_view: bool,
}

/// The format of standard output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum Format {
    /// The same output as the real tool.
    #[default]
    Text,
    /// One line of JSON per command, and nothing else.
    Json,
}

/// The name that the program was invoked under: `kmu`, or that of an emulated tool such as
/// `key_mgmt_util`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Persona {
    #[default]
    Kmu,
    /// Invoked under a real tool's name, which disables extras such as kmu's banner and spinners.
    RealTool,
}

/// Where command lines come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Input {
    /// Commands come from a script file, from `singlecmd`, or from redirected standard input. In
    /// the first two cases, standard input may still be a terminal.
    #[default]
    Script,
    /// Input is typed at a terminal, but output is redirected, as in `kmu | tee log`.
    Keyboard,
    /// Commands are typed at a terminal, without the line editor's history and Tab completion.
    Terminal,
    /// A terminal with the line editor. Holds the editing mode from `--editing`, if given.
    Editor(Option<Editing>),
}

impl Input {
    fn is_interactive(self) -> bool {
        matches!(self, Self::Terminal | Self::Editor(_))
    }
}

/// Whether and how kmu echoes input when the session isn't interactive.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Echo {
    #[default]
    Off,
    Verbatim,
    /// Echoes input with its passwords masked, and prints a newline after the last prompt. This is
    /// the default when the output of `kmu` goes to a terminal, except with `singlecmd` or a script
    /// file.
    Masked,
}

/// Whether standard output is a terminal, and if so, whether to use color. Command output is never
/// colored in a pipe or a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Screen {
    /// Standard output goes to a pipe or a file.
    #[default]
    None,
    Monochrome,
    Color,
}

/// How much kmu prints on standard error. Each level includes the ones before it, and fatal errors
/// are printed at every level.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verbosity {
    /// Shows no progress indicators and no warnings from `Presentation::warn`. This is used in
    /// replays, and when kmu runs on a terminal under a real tool's name. A program such as
    /// `expect` may be parsing the output, and would see standard error mixed into it.
    Silent,
    #[default]
    Warnings,
    /// A spinner during slow commands.
    Spinner,
    /// A running line count, shown while a script's output goes to a file.
    LineCount,
}

/// The presentation settings from the command line.
#[derive(Clone, Copy, Debug, Default)]
pub struct Preferences {
    pub format: Format,
    pub persona: Persona,
    /// The echo that `--echo` asks for, or `Echo::Off` without that option.
    pub echo: Echo,
    /// Whether `--output json` was given. For `cloudhsm-cli`, `format` doesn't depend on that.
    pub wants_json: bool,
    pub editing: Option<Editing>,
    /// The terminal mode of the real tool, which applies under that tool's name.
    pub real_terminal_mode: TerminalMode,
}

/// What the standard streams are connected to, and what their terminal supports.
#[derive(Clone, Copy, Debug)]
struct Streams {
    input: Stream,
    output: Stream,
    errors: Stream,
    can_redraw: bool,
    is_color_wanted: bool,
}

impl Streams {
    /// Chooses how commands are read, depending on which standard streams are terminals.
    fn input(self, preferences: Preferences) -> Input {
        let wants_editor = preferences.persona == Persona::Kmu || preferences.editing.is_some();
        if self.input != Stream::Terminal {
            Input::Script
        } else if self.output != Stream::Terminal {
            // The user is typing, but the output is redirected.
            Input::Keyboard
        } else if wants_editor && self.can_redraw {
            Input::Editor(preferences.editing)
        } else {
            Input::Terminal
        }
    }

    fn screen(self) -> Screen {
        match self.output {
            Stream::Pipe | Stream::File => Screen::None,
            Stream::Terminal if self.is_color_wanted => Screen::Color,
            Stream::Terminal => Screen::Monochrome,
        }
    }

    /// Chooses what kmu adds on standard error.
    fn verbosity(self, persona: Persona) -> Verbosity {
        if self.errors != Stream::Terminal {
            return Verbosity::Warnings;
        }
        // A program such as `expect` may be parsing the terminal's output as the real tool's.
        if persona == Persona::RealTool {
            return Verbosity::Silent;
        }
        if !self.can_redraw {
            return Verbosity::Warnings;
        }

        match self.output {
            // Show warnings but no spinner, because the program reading the pipe may write to the
            // same terminal and garble it.
            Stream::Pipe => Verbosity::Warnings,
            // A script's output is going to a file, so show how far the script has come.
            Stream::File if self.input != Stream::Terminal => Verbosity::LineCount,
            Stream::File | Stream::Terminal => Verbosity::Spinner,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stream {
    Terminal,
    /// A pipe or a socket.
    Pipe,
    /// A regular file, or a device such as `/dev/null`.
    File,
}

impl Stream {
    pub(super) fn detect(stream: impl AsFd + IsTerminal) -> Self {
        match fstat(&stream).map(|stat| FileType::from_raw_mode(stat.st_mode)) {
            Ok(FileType::Fifo | FileType::Socket) => Self::Pipe,
            _ if stream.is_terminal() => Self::Terminal,
            _ => Self::File,
        }
    }
}

impl Presentation {
    /// Chooses the input and output style from `preferences`, this process's standard streams, and
    /// its environment.
    pub fn for_process(preferences: Preferences) -> Self {
        let streams = Streams {
            input: Stream::detect(io::stdin()),
            output: Stream::detect(io::stdout()),
            errors: Stream::detect(io::stderr()),
            can_redraw: terminal::can_redraw(),
            is_color_wanted: color::is_wanted(),
        };
        Self::resolve(preferences, streams)
    }

    /// Returns the settings for replaying a recording. Commands are echoed and warnings are off, so
    /// that the output has the same form as the recording.
    pub fn for_replay() -> Self {
        Self { echo: Echo::Verbatim, verbosity: Verbosity::Silent, ..Self::default() }
    }

    fn resolve(preferences: Preferences, streams: Streams) -> Self {
        let Preferences { format, persona, .. } = preferences;
        let is_kmu = persona == Persona::Kmu;
        let input = streams.input(preferences);

        let terminal_mode = if is_kmu || matches!(input, Input::Editor(_)) {
            TerminalMode::Raw
        } else {
            preferences.real_terminal_mode
        };
        let echo = match preferences.echo {
            // Show piped commands after their prompts if someone is watching the output.
            Echo::Off if is_kmu && streams.output == Stream::Terminal => Echo::Masked,
            echo => echo,
        };

        Self {
            format,
            persona,
            input,
            terminal_mode,
            echo,
            screen: streams.screen(),
            verbosity: streams.verbosity(persona),
            has_key_view: is_kmu && input.is_interactive() && !preferences.wants_json,
        }
    }

    /// Returns these settings adjusted for `singlecmd` or a script file. In those modes, commands
    /// don't come from standard input, which is read only to answer prompts.
    pub(super) fn without_prompt(self) -> Self {
        let echo = if self.echo == Echo::Masked { Echo::Off } else { self.echo };
        Self { input: Input::Script, echo, ..self }
    }

    /// Whether standard output is JSON only, with no prompts.
    pub fn is_json(self) -> bool {
        self.format == Format::Json
    }

    /// Whether commands are typed at a prompt, with standard input and output both on a terminal.
    pub fn is_interactive(self) -> bool {
        self.input.is_interactive()
    }

    /// Whether this is an interactive session that was started as `kmu` rather than under a real
    /// tool's name. Such a session shows kmu's banner and, in `key_mgmt_util`, shorter help.
    pub fn is_interactive_kmu(self) -> bool {
        self.persona == Persona::Kmu && self.is_interactive()
    }

    /// Whether the program was invoked as `kmu` and writes to a terminal. Output may then differ
    /// from the real tool's: control characters are escaped, and help is wrapped.
    pub fn is_kmu_terminal(self) -> bool {
        self.persona == Persona::Kmu && self.screen != Screen::None
    }

    pub(super) fn has_red_failures(self) -> bool {
        let is_edited = matches!(self.input, Input::Editor(_));
        self.is_interactive_kmu() && is_edited && self.screen == Screen::Color && !self.is_json()
    }

    /// Whether a typed password is shown as asterisks. The real tools show nothing.
    pub(super) fn shows_password_length(self) -> bool {
        self.verbosity != Verbosity::Silent
    }

    /// Prints a kmu-specific warning, unless warnings are suppressed.
    pub fn warn(self, text: &dyn Display) {
        self.warn_function()(text);
    }

    /// Returns [`Presentation::warn`] as a function pointer, for code that doesn't depend on this
    /// type.
    pub fn warn_function(self) -> fn(&dyn Display) {
        if self.verbosity == Verbosity::Silent { |_| {} } else { messages::warn }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a `Presentation` for each combination of program name and kind of stdin, stdout and
    /// stderr (terminal, pipe or file). Color is requested in all of them.
    fn all_presentations() -> Vec<(Streams, Presentation)> {
        const STREAMS: [Stream; 3] = [Stream::Terminal, Stream::Pipe, Stream::File];
        let resolved = |index: usize| {
            let [input, output, errors] = [1, 3, 9].map(|place| STREAMS[index / place % 3]);
            let streams =
                Streams { input, output, errors, can_redraw: true, is_color_wanted: true };
            let persona = [Persona::Kmu, Persona::RealTool][index / 27];
            let preferences = Preferences { persona, ..Preferences::default() };
            (streams, Presentation::resolve(preferences, streams))
        };
        (0..54).map(resolved).collect()
    }

    /// Plain means that it isn't colored or escaped, and that input isn't echoed.
    #[test]
    fn redirected_output_is_always_plain() {
        for (streams, it) in all_presentations() {
            let is_changed = it.has_red_failures() || it.is_kmu_terminal() || it.echo != Echo::Off;
            let is_allowed = streams.output == Stream::Terminal && it.persona == Persona::Kmu;
            assert_eq!(is_changed, is_allowed, "{streams:?}");
        }
    }

    #[test]
    fn spinner_is_shown_only_if_stderr_is_a_terminal_and_stdout_is_not_a_pipe() {
        for (streams, it) in all_presentations() {
            let is_allowed = streams.errors == Stream::Terminal
                && streams.output != Stream::Pipe
                && it.persona == Persona::Kmu;
            assert_eq!(it.verbosity >= Verbosity::Spinner, is_allowed, "{streams:?}");
            assert!(it.verbosity != Verbosity::LineCount || streams.input != Stream::Terminal);
        }
    }

    #[test]
    fn warnings_are_hidden_on_a_terminal_when_kmu_runs_under_the_name_of_a_real_tool() {
        for (streams, it) in all_presentations() {
            let is_silent = streams.errors == Stream::Terminal && it.persona == Persona::RealTool;
            assert_eq!(it.verbosity == Verbosity::Silent, is_silent, "{streams:?}");
        }
    }
}
