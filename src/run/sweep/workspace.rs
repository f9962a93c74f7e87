//! One run of a sweep, on its own cluster and in its own working directory.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use super::outcome::{Flaw, Outcome};
use super::{Sweep, working_directory};
use crate::run::Error;
use crate::run::calls::Calls;
use crate::run::process::Status;
use crate::run::testbed::ClusterCopy;
use kmu_cluster_setup::run::Progress;

/// How much of a program's output an error shows.
const TAIL_BYTES: u64 = 4096;
const TAIL_LINES: usize = 20;

pub struct Workspace<'a> {
    sweep: &'a Sweep<'a>,
    directory: PathBuf,
    copy: ClusterCopy,
}

/// A program's standard output and error, in a file without a name.
pub struct Output(File);

impl<'a> Workspace<'a> {
    pub fn new(sweep: &'a Sweep<'a>, fault: Option<String>) -> Result<Self, Error> {
        let copy = sweep.testbed.copy_cluster(fault)?;
        let directory = copy.directory().join("work");
        sweep.files.copy_to(&directory)?;
        Ok(Self { sweep, directory, copy })
    }

    /// Runs the program. Returns `None` if it hangs.
    pub fn run_program(&mut self, output: Option<&Output>) -> Result<Option<Status>, Error> {
        self.run(&self.sweep.files.command(&self.sweep.options.program, &self.directory)?, output)
    }

    pub fn calls(&self) -> io::Result<Calls> {
        Ok(Calls::new(self.copy.run.events()?, &self.directory))
    }

    pub fn progress(&self) -> io::Result<Progress> {
        self.copy.run.progress()
    }

    pub fn outcome(&self) -> Result<Outcome, Error> {
        let testbed = &self.sweep.testbed;
        let cluster = self.copy.run.cluster();
        let snapshot = testbed.inspector.snapshot(&cluster, Some(&testbed.before))?;
        Ok(Outcome { snapshot, files: working_directory::nonempty_files(&self.directory)? })
    }

    /// What is wrong after a run that exited with 0, or `None` if nothing is.
    pub fn flaws(
        &mut self,
        found: &Outcome,
        expected: &Outcome,
    ) -> Result<Option<Vec<Flaw>>, Error> {
        if self.sweep.options.check.is_some() {
            let last_line = |output: Output| output.tail().pop().unwrap_or_default();
            return Ok(self.failed_check()?.map(|it| vec![Flaw::FailedCheck(last_line(it))]));
        }
        Ok(Some(found.differences_from(expected)).filter(|flaws| !flaws.is_empty()))
    }

    /// Runs the `--check` command, if there is one. Returns its output if it fails.
    pub fn failed_check(&mut self) -> Result<Option<Output>, Error> {
        let Some(check) = &self.sweep.options.check else { return Ok(None) };
        self.copy.clear_faults()?;
        let output = Output::new()?;
        let status = self.run(&["sh", "-c", check].map(OsString::from), Some(&output))?;
        if status.is_none() {
            writeln!(&output.0, "\nno exit within {} s", self.sweep.options.timeout)?;
        }
        Ok((status != Some(Status::SUCCESS)).then_some(output))
    }

    fn run(
        &mut self,
        words: &[OsString],
        output: Option<&Output>,
    ) -> Result<Option<Status>, Error> {
        let sink =
            || output.map_or(Ok(Stdio::null()), |output| output.0.try_clone().map(Stdio::from));
        let configure = |command: &mut Command| {
            command.current_dir(&self.directory).env("PWD", &self.directory);
            self.copy.configure(command.stdin(Stdio::null()).stdout(sink()?).stderr(sink()?))
        };
        Ok(self.sweep.testbed.signals.run_in_session(words, &configure, self.sweep.timeout)?.0)
    }
}

impl Output {
    pub fn new() -> io::Result<Self> {
        tempfile::tempfile().map(Self)
    }

    /// The end of the output, for appending to an error message.
    pub fn quoted(&self) -> String {
        self.tail().iter().map(|line| format!("\n  | {line}")).collect()
    }

    /// The last lines that aren't blank.
    fn tail(&self) -> Vec<String> {
        let length = self.0.metadata().map_or(0, |metadata| metadata.len());
        let mut bytes = vec![0; TAIL_BYTES as usize];
        // The output only adds to a message that stands without it.
        let count = self.0.read_at(&mut bytes, length.saturating_sub(TAIL_BYTES)).unwrap_or(0);
        let text = String::from_utf8_lossy(&bytes[..count]);
        let lines: Vec<_> = text.lines().filter(|line| !line.trim().is_empty()).collect();
        let last = &lines[lines.len().saturating_sub(TAIL_LINES)..];
        last.iter().map(|line| line.replace('\t', "    ")).collect()
    }
}
