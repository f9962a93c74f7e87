//! Sends a recording's steps to the tools, and captures their output.

mod before;
mod comparison;

use std::path::Path;

use super::compare::roles::RoleMap;
use super::compare::tokenize::tokenize;
use super::confined_shell::ConfinedShell;
use super::context::ReplayContext;
use super::files;
use super::input::{self, CommandInput};
use super::mgmt_input::{self, Passwords};
use super::plan::Plan;
use super::playback::{HandleArgument, StepResult};
use super::prepared_keys::PreparedKeys;
use super::setup::Setup;
use super::step::{ReplayStep, StepAction};
use crate::files::write_file::Readers;
use crate::files::write_tracker;
use crate::harness::Diagnostic;
use crate::harness::scratch_dir::ScratchDir;
use crate::shell::input::words;
use crate::shell::inspect::Inspection;
use crate::shell::memory_io::{MAX_OUTPUT_LENGTH, MemoryIo};
use crate::shell::recorder::recorded_files::PublicFiles;
use crate::shell::tool::LineOutcome;
use crate::tools::cloudhsm_mgmt_util::wording::Wording;
use crate::tools::key_mgmt_util::output::OutputFormat;
use crate::tools::key_mgmt_util::output::varying::without_key_material;
use kmu_hsm::settings::InitialUser;

/// The prefix of a `# before:` command that runs in `cloudhsm_mgmt_util`.
pub const MGMT_UTIL: &str = "cloudhsm_mgmt_util ";

pub struct Player {
    active: ConfinedShell,
    /// The shell of whichever tool isn't active: `key_mgmt_util` or `cloudhsm_mgmt_util`. `None` if
    /// the recording doesn't use `cloudhsm_mgmt_util`.
    inactive: Option<ConfinedShell>,
    memory: MemoryIo,
    output: OutputFormat,
    pub roles: RoleMap,
    pub prepared: PreparedKeys,
    /// The check values of the keys derived from a masked password, which differ from the recorded
    /// ones even with `--seed`.
    unrepeatable: Vec<String>,
    pub users: Vec<InitialUser>,
    /// The users' current passwords, for replaying masked logins. `None` unless this is a
    /// `cloudhsm_mgmt_util` recording.
    mgmt_passwords: Option<Passwords>,
    public: PublicFiles,
    /// The first write that failed because of the system, such as a full disk.
    pub system_error: Option<String>,
    ended: bool,
}

impl Player {
    /// Starts `key_mgmt_util` as the active tool, and `cloudhsm_mgmt_util` if the recording or its
    /// `# before:` lines use it.
    pub fn new(plan: &Plan, setup: &Setup) -> Result<Self, Diagnostic> {
        let memory = MemoryIo::default();
        let active = ConfinedShell::key_mgmt_util(setup, &memory)?;
        let uses_mgmt_util = plan.mgmt_util.is_some()
            || plan.values_of("before").any(|(_, command)| command.starts_with(MGMT_UTIL));
        let inactive = if uses_mgmt_util {
            Some(ConfinedShell::mgmt_util(plan.mgmt_util.unwrap_or(Wording::Aws), setup, &memory)?)
        } else {
            None
        };

        let settings = &setup.opened.settings;
        Ok(Self {
            active,
            inactive,
            memory,
            output: setup.output,
            roles: reserve_recorded_values(plan),
            prepared: PreparedKeys::default(),
            unrepeatable: Vec::new(),
            mgmt_passwords: plan.mgmt_util.map(|_| Passwords::new(settings.users.clone())),
            users: settings.users.clone(),
            public: embedded_files(plan),
            system_error: None,
            ended: false,
        })
    }

    /// Runs one step, and compares its output with the recording.
    pub fn play(
        &mut self,
        step: &ReplayStep,
        directory: &ScratchDir,
        context: &ReplayContext<'_>,
    ) -> Result<StepResult, Diagnostic> {
        let mut result = match &step.action {
            StepAction::Begin => self.begin(step)?,
            StepAction::Command(line) => self.command(line, step)?,
            StepAction::Inspect(line) => self.inspect(line, step, directory, context)?,
        };
        self.compare(step, &mut result)?;
        Ok(result)
    }

    fn swap_shells(&mut self) {
        if let Some(other) = &mut self.inactive {
            std::mem::swap(&mut self.active, other);
        }
    }

    fn handles_used_by(&self, line: &str) -> Vec<String> {
        match self.mgmt_passwords {
            Some(_) => mgmt_input::handles(line),
            None => input::handles(line),
        }
    }

    /// Captures the tool's startup banner. Does nothing if the recording doesn't include a banner.
    fn begin(&mut self, step: &ReplayStep) -> Result<StepResult, Diagnostic> {
        if !step.expects_output() {
            return Ok(StepResult::default());
        }
        self.active.shell.begin()?;
        let banner = String::from_utf8_lossy(&self.memory.take_output()).into_owned();
        let heading = String::new();
        Ok(StepResult::new(heading, &banner, None))
    }

    /// Runs a `$` line. The tool runs `$ keys` if it supports that, and the rest run in `directory`.
    fn inspect(
        &mut self,
        line: &str,
        step: &ReplayStep,
        directory: &ScratchDir,
        context: &ReplayContext<'_>,
    ) -> Result<StepResult, Diagnostic> {
        let typed = format!("$ {line}");
        let words = words::split(&typed).unwrap_or_default();
        let lists_keys = matches!(Inspection::parse(&words), Some(Inspection::Keys(_)));
        let is_key_mgmt_util = self.mgmt_passwords.is_none();
        let can_list_keys = is_key_mgmt_util && self.output.is_extended();

        let heading = format!("\n{typed}\n");
        if lists_keys && can_list_keys {
            let (printed, outcome) = self.run(step.line, &CommandInput::unchanged(&typed), "")?;
            let result = StepResult::new(heading, &printed, Some(outcome));
            return Ok(StepResult { explanation: self.active.shell.explanation(), ..result });
        }

        let (printed, outcome) = files::inspect(directory, line, context.allow_shell)
            .map_err(|error| Diagnostic::at(step.line, error))?;
        Ok(StepResult::new(heading, &printed, Some(outcome)))
    }

    /// Runs one recorded command and captures its output.
    fn command(&mut self, line: &str, step: &ReplayStep) -> Result<StepResult, Diagnostic> {
        if self.ended {
            return Err(Diagnostic::at(step.line, "the session has already ended at this line"));
        }
        let recorded_handles = self.handles_used_by(line);
        // A handle may mean a key from the `# before:` commands. If so, decide which one.
        if !self.prepared.is_empty() {
            for handle in &recorded_handles {
                self.prepared.choose_key_for(handle, step.line, &mut self.roles);
            }
        }

        let input = self.input_for(line, step)?;
        let answers = self.answers_for(step);

        let heading = format!("{}{}\n", self.active.shell.prompt(), input.shown);
        let (mut printed, outcome) = self.run(step.line, &input, &answers)?;
        self.ended = outcome == LineOutcome::Exit;
        if let Some(passwords) = &mut self.mgmt_passwords {
            passwords.note_output(&printed);
        }
        if !step.shows_key_material() {
            printed = without_key_material(&printed);
        }

        let actual_handles = self.handles_used_by(&input.shown);
        let handles = recorded_handles
            .into_iter()
            .zip(actual_handles)
            .map(|(recorded, actual)| HandleArgument { recorded, actual })
            .collect();
        let result = StepResult::new(heading, &printed, Some(outcome));
        let explanation = self.active.shell.explanation();
        let wrapped_key = self.active.shell.wrapped_key();
        Ok(StepResult { explanation, handles, answers, wrapped_key, ..result })
    }

    /// Converts a recorded command line to input for the recording's tool.
    fn input_for(&mut self, line: &str, step: &ReplayStep) -> Result<CommandInput, Diagnostic> {
        let result = match &mut self.mgmt_passwords {
            Some(passwords) => passwords.command_input(line, step, &mut self.roles),
            None => input::command_input(line, Some(step), &self.users, &mut self.roles),
        };
        result.map_err(|reason| Diagnostic::at(step.line, reason))
    }

    /// Returns the recorded answers to the questions that a step's command asks.
    fn answers_for(&self, step: &ReplayStep) -> String {
        match self.mgmt_passwords {
            Some(_) => mgmt_input::answers(step),
            None => input::answers(step, self.output),
        }
    }

    /// Sends a command and the `answers` to its questions to the active tool. Returns the output,
    /// without the echo of the command, and the outcome.
    fn run(
        &mut self,
        line_number: usize,
        command: &CommandInput,
        answers: &str,
    ) -> Result<(String, LineOutcome), Diagnostic> {
        let input = format!("{}\n{answers}", *command.line);
        self.memory.feed(&input, command.passwords.clone());
        let echo = format!("{}{}\n", self.active.shell.prompt(), *command.line);
        let line = self.active.read_checked_line(line_number, answers)?;

        write_tracker::start();
        let result = self.active.shell.run_line(line);
        self.finish_tracking_writes();

        let output = self.take_output(line_number)?;
        // There is no outcome at the end of the input, which ends the session.
        let outcome = result?.unwrap_or(LineOutcome::Exit);
        let printed = output.strip_prefix(&echo).unwrap_or(&output);
        Ok((printed.to_owned(), outcome))
    }

    /// Notes the files that a command wrote, and the first write that the system made fail.
    fn finish_tracking_writes(&mut self) {
        let writes = write_tracker::finish();
        for (path, readers) in &writes.written {
            self.public.note(path, *readers);
        }
        if self.system_error.is_none() {
            self.system_error = writes.system_error;
        }
    }

    fn take_output(&self, line_number: usize) -> Result<String, Diagnostic> {
        let output = String::from_utf8_lossy(&self.memory.take_output()).into_owned();
        if self.memory.overflowed() {
            let reason = format!("the command prints more than {MAX_OUTPUT_LENGTH} bytes");
            return Err(Diagnostic::at(line_number, reason));
        }
        Ok(output)
    }
}

/// Returns the files that are no secret, because the recording already has their contents.
fn embedded_files(plan: &Plan) -> PublicFiles {
    let mut files = PublicFiles::default();
    for (_, value) in plan.values_of("file").chain(plan.values_of("hex")) {
        let (name, _content) = value.split_once(' ').unwrap_or((value, ""));
        files.note(Path::new(name), Readers::Unrestricted);
    }
    files
}

/// Returns an empty mapping in which every value of the expected output is reserved.
fn reserve_recorded_values(plan: &Plan) -> RoleMap {
    let mut roles = RoleMap::default();
    for step in &plan.steps {
        for segment in tokenize(&step.texts(), &step.modes) {
            for value in segment.values {
                roles.reserve(value.item, value.text);
            }
        }
    }
    roles
}
