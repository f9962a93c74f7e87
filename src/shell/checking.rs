//! The shells of `record --check` and `kmu test`, which the caller runs line by line.

use std::io::{self, Read};

use super::console::{LineSource, PasswordSource};
use super::input::words::Word;
use super::memory_io::MemoryIo;
use super::output::progress;
use super::presentation::Verbosity;
use super::recorder::recorded_files::NamedFile;
use super::recorder::{Header, Recorder};
use super::tool::{Console, Tool, named_files};
use super::{CurrentLine, Presentation, Shell, ShellOptions, standard_input};

impl Shell {
    /// Creates a shell that reads a script from standard input, prints to `output`, and records
    /// the session in memory.
    pub fn for_check(
        tool: impl Tool + 'static,
        options: ShellOptions,
        header: &Header,
        output: &MemoryIo,
    ) -> io::Result<Self> {
        let header = header.followed_by(&tool.recorded_settings());
        let recorder = Recorder::in_memory(&header, &tool.prompt())?;
        Ok(Self::with_recorder(tool, options, standard_input::unbuffered(), output, recorder))
    }

    /// Creates a strict shell that reads nothing but `script`, and keeps a transcript in memory.
    pub(crate) fn for_test(
        tool: impl Tool + 'static,
        script: impl Read + 'static,
        output: &MemoryIo,
    ) -> io::Result<Self> {
        let options = ShellOptions { strict: true, ..ShellOptions::default() };
        let recorder = Recorder::for_transcript(&tool.prompt())?;
        let mut shell = Self::with_recorder(tool, options, script, output, recorder);
        shell.console.read_passwords_from(PasswordSource::Script);
        Ok(shell)
    }

    fn with_recorder(
        mut tool: impl Tool + 'static,
        options: ShellOptions,
        script: impl Read + 'static,
        output: &MemoryIo,
        recorder: Recorder,
    ) -> Self {
        let presentation = Presentation {
            persona: options.presentation.persona,
            verbosity: Verbosity::Silent,
            ..Presentation::default()
        };
        let options = ShellOptions { presentation, ..options };
        tool.report_progress(progress::hook(output.interrupts(), presentation.verbosity));

        let source = LineSource::piped(script);
        let sink = Box::new(output.clone());
        let mut shell = Self::with_source(tool, options, source, sink, output.interrupts());
        shell.console.record(recorder);
        shell
    }

    /// Returns the files that a command reads and writes.
    pub(crate) fn files(&self, words: &[Word]) -> Vec<NamedFile> {
        named_files(words, &*self.tool)
    }

    /// The line that was read last.
    pub fn current_line(&self) -> &CurrentLine {
        &self.console.line
    }

    /// Returns the recorder, unless the recording has been finished.
    pub fn recorder(&mut self) -> io::Result<&mut Recorder> {
        self.console.recorder().ok_or_else(|| io::Error::other("the session isn't being recorded"))
    }

    /// Finishes the recording, and warns if the script has commands left.
    pub fn finish_recording(&mut self) -> io::Result<()> {
        self.console.finish_recording(&*self.tool)
    }
}
