//! Runs a script line by line, and records it in memory. The caller judges each line.

use std::io;
use std::path::PathBuf;

use crate::recording;
use crate::shell::Shell;
use crate::shell::input::line::Line;
use crate::shell::input::words;
use crate::shell::memory_io::MemoryIo;
use crate::shell::tool::LineOutcome;
use crate::tools::cloudhsm_mgmt_util::wording::Wording;

/// The tool that runs a script.
pub enum ScriptTool {
    KeyMgmtUtil,
    /// `cloudhsm_mgmt_util`, with its configuration file.
    MgmtUtil(Wording, Option<PathBuf>),
}

pub struct ScriptRunner {
    pub shell: Shell,
    output: MemoryIo,
}

/// The result of a line that has run.
pub struct FinishedLine {
    pub outcome: LineOutcome,
    /// What it added to the recording. This can include a `$ cat` of the file that it wrote.
    pub recorded: Vec<String>,
}

impl ScriptRunner {
    /// Starts a `shell` that prints to `output`.
    pub fn begin(mut shell: Shell, output: MemoryIo) -> io::Result<Self> {
        shell.begin()?;
        Ok(Self { shell, output })
    }

    /// Reads the next line that isn't blank or a comment, and returns it with its 1-based number.
    pub fn next_line(&mut self) -> io::Result<(usize, Line)> {
        loop {
            // Only the recording is compared.
            self.output.take_output();
            match self.shell.read_line()? {
                Line::Text(text) if is_blank_or_comment(&text) => {}
                line => return Ok((self.shell.current_line().number.unwrap_or(1), line)),
            }
        }
    }

    /// Runs a line, which may read further lines as answers. Returns `None` at the script's end.
    pub fn run(&mut self, line: Line) -> io::Result<Option<FinishedLine>> {
        let old_length = self.shell.recorder()?.text().len();
        let Some(outcome) = self.shell.run_line(line)? else { return Ok(None) };

        let added = &self.shell.recorder()?.text().as_bytes()[old_length..];
        let recorded = String::from_utf8_lossy(added).lines().map(str::to_owned).collect();
        Ok(Some(FinishedLine { outcome, recorded }))
    }

    /// Whether a command was stopped because it printed too much.
    pub fn has_overflowed(&self) -> bool {
        self.output.overflowed()
    }
}

fn is_blank_or_comment(line: &str) -> bool {
    let is_recordable = recording::line::control_character(line).is_none();
    let is_blank = words::split(line).is_ok_and(|words| words.is_empty());
    is_recordable && (is_blank || words::is_comment(line))
}
