//! The shell of `record --check`, which the caller runs line by line.

use std::io;

use super::console::LineSource;
use super::memory_io::MemoryIo;
use super::output::progress;
use super::presentation::Verbosity;
use super::recorder::{Header, Recorder};
use super::tool::{Console, Tool};
use super::{CurrentLine, Presentation, Shell, ShellOptions, standard_input};

impl Shell {
    /// Creates a shell that reads a script from standard input, prints to `output`, and records
    /// the session in memory.
    pub fn for_check(
        mut tool: impl Tool + 'static,
        options: ShellOptions,
        header: &Header,
        output: &MemoryIo,
    ) -> io::Result<Self> {
        let presentation = Presentation {
            persona: options.presentation.persona,
            verbosity: Verbosity::Silent,
            ..Presentation::default()
        };
        let options = ShellOptions { presentation, ..options };
        tool.report_progress(progress::hook(output.interrupts(), presentation.verbosity));
        let header = header.followed_by(&tool.recorded_settings());
        let recorder = Recorder::in_memory(&header, &tool.prompt())?;

        let source = LineSource::piped(standard_input::unbuffered());
        let sink = Box::new(output.clone());
        let mut shell = Self::with_source(tool, options, source, sink, output.interrupts());
        shell.console.record(recorder);
        Ok(shell)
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
