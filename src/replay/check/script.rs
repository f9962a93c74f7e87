//! Runs the script on standard input as `kmu record` would, but in a temporary directory.

use std::path::Path;

use crate::harness::faults::{InjectedFaults, UntriggeredFaults};
use crate::harness::paths::EscapingPath;
use crate::harness::scratch_dir::{FileError, ScratchDir};
use crate::harness::script_runner::{FinishedLine, ScriptRunner, ScriptTool};
use crate::harness::{Diagnostic, system_error};
use crate::recording::{self, Recording};
use crate::replay::compare::key_length;
use crate::replay::context::ReplayContext;
use crate::replay::error::SettingError;
use crate::replay::files::create_files;
use crate::replay::header::{ClusterAge, faults_in, header};
use crate::replay::plan::{self, Plan};
use crate::replay::{input, mgmt_input};
use crate::shell::input::line::Line;
use crate::shell::input::words;
use crate::shell::memory_io::MemoryIo;
use crate::shell::recorder::Header;
use crate::shell::tool::{LineOutcome, Tool};
use crate::shell::{Explanation, Shell, ShellOptions};
use crate::tools::common::start::{OpenTool, RecordingTarget, Start};
use crate::tools::key_mgmt_util::run::InputMode;
use crate::tools::{cloudhsm_mgmt_util, key_mgmt_util};

/// A script's new recording, with what a recording doesn't store.
pub struct ScriptRun {
    pub recording: Recording,
    pub plan: Plan,
    /// One entry for each step of `plan`.
    pub notes: Vec<StepNotes>,
    /// Whether the script has a command other than `exit`.
    pub has_commands: bool,
    /// The user's files that the script couldn't read, because no `# copy:` line lists them.
    pub unlisted_inputs: Vec<String>,
    pub stop: Option<Stop>,
    pub faults: UntriggeredFaults,
}

#[derive(Clone, Default)]
pub struct StepNotes {
    pub outcome: Option<LineOutcome>,
    pub explanation: Explanation,
    pub has_fixed_key_length: bool,
}

/// Why a script didn't run to its end.
pub struct Stop {
    pub summary: String,
    pub reasons: Vec<String>,
}

/// Runs the script with the input files that the `expected` recording lists.
pub fn run(
    tool: &ScriptTool,
    mut start: Start,
    expected: &Plan,
    context: &ReplayContext<'_>,
) -> Result<ScriptRun, Diagnostic> {
    // Only the faults file is read again after the directory has changed.
    start.cluster.faults_file.clone_from(&context.session.faults);
    // Like a replay, a check doesn't warn that its keys are predictable.
    start.cluster.warn = |_| {};
    let header = header(&context.session, &mut start.cluster, ClusterAge::New);
    let file = context.recording.to_owned();
    start.recording = Some(RecordingTarget { file, force: false, header: header.clone() });

    let check = Check { tool, options: start.shell, header, expected, context };
    let not_started = |error| Diagnostic::without_line(format!("can't run the script: {error}"));
    match tool {
        ScriptTool::KeyMgmtUtil => {
            let opened =
                key_mgmt_util::run::open(&start, &InputMode::Lines, context.session.indent);
            check.run(opened.map_err(not_started)?)
        }
        ScriptTool::MgmtUtil(wording, file) => {
            let opened = cloudhsm_mgmt_util::run::open(&start, *wording, file.as_deref())
                .map_err(not_started)?;
            if !opened.tool.is_connected() {
                return Err(Diagnostic::without_line(
                    "can't run the script: a server is unreachable",
                ));
            }
            check.run(opened)
        }
    }
}

struct Check<'a> {
    tool: &'a ScriptTool,
    options: ShellOptions,
    header: Header,
    expected: &'a Plan,
    context: &'a ReplayContext<'a>,
}

impl Check<'_> {
    fn run(&self, open_tool: OpenTool<impl Tool + 'static>) -> Result<ScriptRun, Diagnostic> {
        let OpenTool { tool, opened, login } = open_tool;
        let directory = ScratchDir::enter(self.context.start_dir)?;
        for (line, names) in self.expected.values_of("copy") {
            create_files(&directory, "copy", names, self.context)
                .map_err(|error| Diagnostic::at(line, describe(&error)))?;
        }

        let clock = opened.cluster.clock();
        let start_time = clock.now();
        let output = MemoryIo::default();
        let shell = Shell::for_check(tool, self.options, &self.header, &output)?;
        let mut runner = ScriptRunner::begin(shell.with_silent_command(login), output)?;

        // The first step is the banner.
        let mut notes = vec![StepNotes::default(); 1 + runner.shell.recorder()?.step_count()];
        let stop = self.run_lines(&mut runner, &mut notes)?;

        let mut shell = runner.shell;
        let recorder = shell.recorder()?;
        system_error::check(recorder.files.system_error.take(), None)?;
        let has_commands = recorder.has_commands();
        let recording = Recording::parse(recorder.text().as_bytes()).map_err(unrecordable)?;
        let plan = plan::read_unchecked(&recording)?;

        // The user's copy of a file that the script writes is only an old output.
        let mut unlisted_inputs = Vec::from_iter(recorder.files.missing_inputs.clone());
        unlisted_inputs
            .retain(|name| !Path::new(name).exists() && self.context.files.join(name).is_file());

        if stop.is_none() {
            shell.finish_recording()?;
        }

        let session = &self.context.session;
        let injected = InjectedFaults {
            faults: session.fault.clone(),
            lines: vec![None; session.fault.len()],
            shared: session.faults.as_deref().and_then(faults_in).unwrap_or_default(),
            cluster_line: None,
        };

        let elapsed = clock.now().saturating_sub(start_time);
        let faults = injected.never_begun_in(&opened.cluster, &opened.settings.nodes, elapsed);
        Ok(ScriptRun { recording, plan, notes, has_commands, unlisted_inputs, stop, faults })
    }

    /// Runs lines until the script ends or must stop, and adds `notes` for each recorded step.
    fn run_lines(
        &self,
        runner: &mut ScriptRunner,
        notes: &mut Vec<StepNotes>,
    ) -> Result<Option<Stop>, Diagnostic> {
        loop {
            let (number, line) = runner.next_line()?;
            let place = format!("line {number} of the script");
            if let Line::Text(text) = &line {
                check_paths(self.tool, text).map_err(|EscapingPath(path)| {
                    Diagnostic::without_line(format!(
                        "{place} uses {path:?}, but --check runs in a temporary directory; use a \
                         relative path without \"..\""
                    ))
                })?;
            }

            let Some(FinishedLine { outcome, recorded }) = runner.run(line)? else {
                return Ok(None);
            };
            let shell = &mut runner.shell;
            if shell.recorder()?.text().len() as u64 > recording::MAX_LENGTH {
                return Err(unrecordable(recording::Error::TooLong));
            }

            let wrapped_key = shell.wrapped_key();
            let has_fixed_key_length =
                key_length::is_fixed(&recorded, wrapped_key.as_ref(), || shell.own_keys());
            let step_notes = StepNotes {
                outcome: Some(outcome),
                explanation: shell.explanation(),
                has_fixed_key_length,
            };
            notes.resize(1 + shell.recorder()?.step_count(), step_notes);

            let mut reasons = shell.explanation().reasons;
            if let Some(omission) = shell.recorder()?.omission() {
                reasons.push(format!("record leaves this line out: {omission}"));
                return Ok(Some(Stop { summary: format!("{place} can't be recorded"), reasons }));
            }
            if self.options.strict && shell.current_line().has_failed(outcome) {
                if reasons.is_empty() {
                    reasons.extend(shell.current_line().failure(outcome));
                }
                return Ok(Some(Stop { summary: format!("{place} failed (--strict)"), reasons }));
            }
            if shell.recorder()?.has_lost_command {
                return Ok(Some(Stop {
                    summary: format!("{place} leaves a question unanswered"),
                    reasons,
                }));
            }
            if outcome == LineOutcome::Exit {
                return Ok(None);
            }
        }
    }
}

/// Checks that a line's files are inside the temporary directory.
fn check_paths(tool: &ScriptTool, line: &str) -> Result<(), EscapingPath> {
    // A line that can't be split into words never runs.
    let Ok(words) = words::split(line) else { return Ok(()) };
    match tool {
        ScriptTool::KeyMgmtUtil => input::check_paths(&words),
        // The answers aren't known yet, but none of them names a file to write.
        ScriptTool::MgmtUtil(..) => mgmt_input::check_paths(&words, ""),
    }
}

fn unrecordable(error: recording::Error) -> Diagnostic {
    Diagnostic::without_line(format!("can't record the script: {error}"))
}

/// Describes an error in a `# copy:` line, whose files come from the current directory.
fn describe(error: &SettingError) -> String {
    match error {
        SettingError::File(FileError::MissingSource { name, cause }) => format!(
            "{name}: {cause}; --check takes input files from the current directory. If the script \
             no longer reads this one, delete it from this line"
        ),
        SettingError::File(FileError::EscapingLink(name)) => {
            format!("{name}: links to a file outside the current directory; use a copy instead")
        }
        other => other.to_string(),
    }
}
