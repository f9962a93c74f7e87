//! Passes the session's commands and output to the recorder. If the session isn't being recorded,
//! these methods do nothing.

use std::io;

use super::{INTERRUPTED, LineSource, ShellConsole, masked_comment};
use crate::shell::CONTINUES_AFTER_EXIT;
use crate::shell::input::words;
use crate::shell::output::messages::warn;
use crate::shell::recorder::Recorder;
use crate::shell::tool::{LineOutcome, Tool, named_files};

impl ShellConsole {
    pub fn record(&mut self, recorder: Recorder) {
        self.recorder = Some(recorder);
    }

    pub fn record_command(&mut self, line: &str, tool: &dyn Tool) -> io::Result<()> {
        let Some(recorder) = &mut self.recorder else { return Ok(()) };
        let comment = masked_comment(line, tool);
        let recorded_line = comment.as_deref().unwrap_or(line);
        recorder.command(recorded_line, &tool.prompt(), |words| tool.secrecy(words))?;
        recorder.files.begin(named_files(&words::split(line).unwrap_or_default(), tool));
        Ok(())
    }

    pub fn record_output(&mut self, text: &str) {
        if let Some(recorder) = &mut self.recorder {
            recorder.print(text);
        }
    }

    pub fn record_answer(&mut self, answer: &str) {
        if let Some(recorder) = &mut self.recorder {
            recorder.answer(answer);
        }
    }

    /// Notes in the recording that an unrecordable line was omitted.
    pub fn record_omission(&mut self, reason: &str) -> io::Result<()> {
        let Some(recorder) = &mut self.recorder else { return Ok(()) };
        recorder.leave_out(reason)
    }

    /// Records the output of the command that just finished.
    pub fn record_end(&mut self, outcome: LineOutcome) -> io::Result<()> {
        let Some(recorder) = &mut self.recorder else { return Ok(()) };
        if self.interrupts.pressed() {
            recorder.warn_of_replay(INTERRUPTED);
        }
        recorder.end_command(outcome)
    }

    /// Tells the recorder that the shell is about to wait, unless pasted input is still to be run.
    pub fn record_idle(&mut self) -> io::Result<()> {
        let Some(recorder) = &self.recorder else { return Ok(()) };
        let has_typeahead = match &mut self.source {
            LineSource::Terminal(terminal) => terminal.has_typeahead()?,
            LineSource::Typed(input) => input.has_typeahead()?,
            LineSource::Piped(_) => false,
        };
        if has_typeahead { Ok(()) } else { recorder.note_idle() }
    }

    /// Ends the recording of a session that stopped early. An existing recording isn't replaced.
    pub fn abandon_recording(&mut self, tool: &dyn Tool) -> io::Result<()> {
        let Some(recorder) = self.recorder.take() else { return Ok(()) };
        recorder.abandon(&tool.prompt())
    }

    /// Finishes the recording, unless it has ended already.
    pub fn finish_recording(&mut self, tool: &dyn Tool) -> io::Result<()> {
        let Some(recorder) = self.recorder.take() else { return Ok(()) };
        recorder.finish(&tool.prompt())?;

        if self.has_unread_command() {
            warn(&format_args!("{CONTINUES_AFTER_EXIT} or recorded"));
        }
        Ok(())
    }
}
