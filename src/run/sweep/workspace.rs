//! A trial's own cluster and working directory, in which the program runs one or more times.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

use super::observation::{FailedCheck, Observation};
use super::options::SweepOptions;
use super::outcome::RunOutcome;
use super::output::Output;
use super::working_directory::{self, Template, nonempty_files};
use crate::run::calls::Call;
use crate::run::process::{Group, Status};
use crate::run::report::Report;
use crate::run::testbed::{ClusterCopy, Testbed};
use crate::run::{Error, stderr};
use crate::shell::presentation::Format;
use kmu_cluster_setup::run::Conditions;

pub struct Workspace<'a> {
    options: &'a SweepOptions,
    testbed: &'a Testbed,
    files: &'a Template<'a>,
    cluster: ClusterCopy,
    pub directory: PathBuf,
    program: Vec<OsString>,
    /// Whether to print each run's output and report.
    pub is_shown: bool,
}

/// A command that has exited or timed out.
struct Execution {
    status: Option<Status>,
    /// The last lines of its output.
    output: Vec<String>,
    /// After a timeout, the command runs until this is dropped, so that the journal shows where it hangs.
    _hanging: Option<Group>,
}

impl<'a> Workspace<'a> {
    pub fn new(
        options: &'a SweepOptions,
        testbed: &'a Testbed,
        files: &'a Template<'a>,
    ) -> Result<Self, Error> {
        let mut cluster = testbed.copy_cluster()?;
        let directory = cluster.directory().join("work");
        files.copy_to(&directory)?;
        cluster.search_path = files.search_path(&cluster.search_path, &directory);
        let program = files.command(&options.program, &directory)?;
        Ok(Self { options, testbed, files, cluster, directory, program, is_shown: false })
    }

    /// Runs the program on whatever earlier runs have left. `title` introduces it if it is shown.
    pub fn run(&self, title: &str, conditions: Conditions) -> Result<Observation, Error> {
        self.cluster.restart(conditions)?;
        // A program that hangs keeps running until `execution` is dropped, at the end.
        let execution = self.execute_program(title)?;
        if self.is_shown {
            let report = Report::new(
                self.testbed,
                &self.cluster,
                &self.directory,
                &self.cluster.progress()?,
                execution.status,
            )?;
            stderr::print_text(&format!("\n{}\n", report.render(Format::Text)));
        }

        let calls = self.cluster.calls(&self.directory)?;
        let rewritten = self.files.rewritten_files(&self.directory);
        let named: BTreeSet<_> = calls.list.iter().flat_map(Call::files).collect();
        let outputs: BTreeSet<_> = calls.list.iter().flat_map(Call::possible_outputs).collect();
        let mut rewritten_outputs = BTreeSet::new();
        for file in named {
            // An input that the program replaces can be stale too. One that it appends to is
            // probably a log, which a correct trial may leave unchanged.
            if let Ok(place) = file.strip_prefix(&self.directory)
                && rewritten.contains(place)
                && (outputs.contains(file) || !self.files.was_appended_to(place, &self.directory))
            {
                rewritten_outputs.insert(place.to_owned());
            }
        }

        Ok(Observation {
            status: execution.status,
            progress: self.cluster.progress()?,
            calls,
            outcome: RunOutcome {
                snapshot: self.testbed.snapshot(&self.cluster)?,
                files: nonempty_files(&self.directory)?,
                rewritten,
                rewritten_outputs,
            },
            output: execution.output,
            failed_check: None,
        })
    }

    /// Runs the `--check` command, if there is one.
    pub fn check(&mut self) -> Result<Option<FailedCheck>, Error> {
        let Some(check) = &self.options.check else { return Ok(None) };
        self.cluster.clear_faults()?;
        let Execution { status, output, .. } =
            self.execute("check", &["sh", "-c", check].map(OsString::from))?;

        Ok(match status {
            Some(Status::SUCCESS) => None,
            Some(_) => Some(FailedCheck { output, exceeded: None }),
            None => Some(FailedCheck { output, exceeded: Some(self.options.timeout) }),
        })
    }

    fn execute_program(&self, title: &str) -> Result<Execution, Error> {
        match self.execute(title, &self.program) {
            // Name the program as the user did, not by the path of its copy.
            Err(Error::Start { cause, .. }) => {
                Err(Error::Start { program: PathBuf::from(&self.options.program[0]), cause })
            }
            result => result,
        }
    }

    fn execute(&self, title: &str, words: &[OsString]) -> Result<Execution, Error> {
        if self.is_shown {
            stderr::print_text(&format!("== {title}\n"));
        }
        working_directory::restore(&self.directory).map_err(Error::in_file(&self.directory))?;

        let (output, writer) = Output::capture(self.is_shown)?;
        let configure = |command: &mut Command| {
            command.current_dir(&self.directory).env("PWD", &self.directory);
            command.stdin(Stdio::null()).stdout(writer.try_clone()?).stderr(writer.try_clone()?);
            self.cluster.configure(command)
        };
        let timeout = Duration::from_secs(self.options.timeout.into());
        let (status, group) = self.testbed.signals.run_in_session(words, &configure, timeout)?;

        // Dropping the group ends any background processes. They and `writer` keep the output open.
        // A command that hangs is left running, so that the journal shows where.
        let hanging = if status.is_none() {
            Some(group)
        } else {
            drop(group);
            None
        };
        drop(writer);
        Ok(Execution { status, output: output.last_lines(), _hanging: hanging })
    }
}
