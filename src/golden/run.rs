//! Runs a test's sessions on a new cluster, in a temporary directory.

use std::io::Cursor;
use std::path::Path;

use super::files::TestFiles;
use super::options::Header;
use super::script::{Script, ScriptLine, Session};
use super::verdict::{self, Stop};
use super::warnings::Warnings;
use crate::harness::faults::InjectedFaults;
use crate::harness::script_runner::{FinishedLine, ScriptRunner, ScriptTool};
use crate::harness::{Diagnostic, system_error};
use crate::recording::test_files::FIRST_LINE;
use crate::recording::{MAX_LENGTH, MAX_LINES};
use crate::session_options::with_absolute_paths;
use crate::shell::input::line::Line;
use crate::shell::input::words::{self, Word};
use crate::shell::memory_io::MemoryIo;
use crate::shell::recorder::recorded_files::PublicFiles;
use crate::shell::tool::LineOutcome;
use crate::shell::{Presentation, Shell, inspect};
use crate::tools::catalog::command_finder::CommandFinder;
use crate::tools::cloudhsm_mgmt_util::automatic_login;
use crate::tools::cloudhsm_mgmt_util::servers::Servers;
use crate::tools::cloudhsm_mgmt_util::tool::{CloudhsmMgmtUtil, asks_for_signed_file};
use crate::tools::common::differences::{self, Scope};
use crate::tools::common::environment_login::DEFAULT_USER;
use crate::tools::common::greeting::DocumentedPasswords;
use crate::tools::common::start::sdk3_session;
use crate::tools::common::tool_kind::ToolKind;
use crate::tools::key_mgmt_util;
use crate::tools::key_mgmt_util::output::OutputFormat;
use crate::tools::key_mgmt_util::tool::KeyMgmtUtil;
use kmu_cluster_setup::run::journal::Difference;
use kmu_cluster_setup::{Opened, Options, own, read_settings};

const DEFAULT_SEED: u64 = 1;

/// The result of a script whose commands all succeeded or failed as expected.
#[derive(Default)]
pub struct Transcript {
    /// The text of the golden file.
    pub text: String,
    line_count: usize,
    /// The line number in the script for each prompt and `$` line of `text`.
    pub script_lines: Vec<usize>,
    pub warnings: Warnings,
}

/// Runs the `script`, which was read from the absolute `path`.
pub fn run(script: &Script, path: &Path, start_dir: &Path) -> Result<Transcript, Stop> {
    let header = &script.sessions[0].header;
    let session = with_absolute_paths(&header.options.session, own::directory(path));
    let options = Options {
        ephemeral: true,
        seed: session.seed.or(Some(DEFAULT_SEED)),
        virtual_clock: Some(true),
        warn: |_| {},
        ..session.cluster()
    };
    let opened = open_cluster(&options, header)?;
    let clock = opened.cluster.clock();
    let start_time = clock.now();

    let mut test = Test {
        opened: &opened,
        options: &options,
        format: OutputFormat::new(opened.settings.firmware, opened.settings.vendor, session.indent),
        files: TestFiles::enter(path, start_dir)?,
        public_files: PublicFiles::default(),
        transcript: Transcript {
            text: format!("{FIRST_LINE}\n"),
            line_count: 1,
            ..Transcript::default()
        },
        has_commands: false,
    };
    for session in &script.sessions {
        test.run_session(session)?;
    }
    if !test.has_commands {
        return Err(
            Diagnostic::without_line("the script has no commands, so it tests nothing").into()
        );
    }

    let injected = InjectedFaults {
        faults: options.faults.clone(),
        lines: header.fault_lines.clone(),
        shared: Vec::new(),
        cluster_line: header.cluster_line,
    };
    let elapsed = clock.now().saturating_sub(start_time);
    let untriggered = injected.never_begun_in(&opened.cluster, &opened.settings.nodes, elapsed);
    if let Some((first, others)) = untriggered.warnings.split_first() {
        return Err(Stop::failure(first.clone(), others.iter().map(ToString::to_string).collect()));
    }
    Ok(test.transcript)
}

fn open_cluster(options: &Options, header: &Header) -> Result<Opened, Diagnostic> {
    let line = header.cluster_line.or(header.line);
    if let Some(file) = &options.cluster_file
        && !file.is_file()
    {
        let reason = format!(
            "{} is missing or isn't a regular file; --cluster is relative to the script",
            file.display()
        );
        return Err(Diagnostic { line, reason });
    }

    kmu_cluster_setup::open(options.clone()).map_err(|error| {
        // Add the faults one by one, to find the line to blame.
        let first_invalid = (0..=options.faults.len()).find(|count| {
            let faults = options.faults[..*count].to_vec();
            read_settings(&Options { faults, ..options.clone() }).is_err()
        });
        let line = match first_invalid {
            None | Some(0) => line,
            Some(count) => header.fault_lines[count - 1],
        };
        Diagnostic { line, reason: format!("can't start the cluster: {error}") }
    })
}

/// What a test's sessions share.
struct Test<'a> {
    opened: &'a Opened,
    options: &'a Options,
    format: OutputFormat,
    files: TestFiles<'a>,
    /// The files of earlier sessions that `$ cat` and `$ hex` may show.
    public_files: PublicFiles,
    transcript: Transcript,
    /// Whether the script has run a command other than `exit`.
    has_commands: bool,
}

impl Test<'_> {
    fn run_session(&mut self, session: &Session) -> Result<(), Stop> {
        let tool = session.header.tool();
        let mut runner = self.start_tool(&tool, session)?;
        if let Some(number) = session.header.login_line {
            self.log_in(&mut runner, &tool, number)?;
        }

        let mut has_exited = false;
        let mut next_index = 0;
        loop {
            // The shell reads answers by itself, so its position tells which line is the next command.
            let (position, input) = runner.next_line()?;
            let index = (position - 1).min(session.lines.len());
            let answers = &session.lines[next_index..index];
            if let Some(marker) = answers.iter().find_map(|answer| answer.marker.as_ref()) {
                return Err(marker.misplaced().into());
            }
            next_index = index + 1;

            let Some(line) = session.lines.get(index) else { break };
            if has_exited {
                let reason = "the session has exited, so this line wouldn't run; remove the exit, \
                              or start a new session with \"# kmu:\"";
                return Err(Diagnostic::at(line.number, reason).into());
            }

            has_exited = self.run_command(&mut runner, &tool, line, input)? == LineOutcome::Exit;
            self.has_commands |= !has_exited;
        }

        self.public_files = std::mem::take(&mut runner.shell.recorder()?.files.public);
        Ok(())
    }

    fn start_tool(
        &mut self,
        tool: &ScriptTool,
        session: &Session,
    ) -> Result<ScriptRunner, Diagnostic> {
        let Opened { cluster, settings, .. } = self.opened;
        let not_started = |cause: &dyn std::fmt::Display| Diagnostic {
            line: session.header.line,
            reason: format!("can't start the session: {cause}"),
        };
        let finder = |kind| CommandFinder::new(kind, self.options, Presentation::default());
        let text = Word::new(session.lines.iter().flat_map(|line| [&line.text, "\n"]).collect());
        let input = Cursor::new(text);
        let output = MemoryIo::default();

        // Neither tool can connect if this fails.
        let connection = sdk3_session(cluster).map_err(|error| not_started(&error))?;
        let mut shell = match tool {
            ScriptTool::KeyMgmtUtil => {
                let tool = KeyMgmtUtil::new(connection, self.format)
                    .with_node_count(settings.nodes.len())
                    .with_finder(finder(ToolKind::KeyMgmtUtil));
                Shell::for_test(tool, input, &output)?
            }
            ScriptTool::MgmtUtil(wording, _) => {
                drop(connection);
                let wording = wording.for_cluster(settings.firmware, settings.vendor);
                let servers = Servers::connect_to(cluster, wording, Vec::new(), None)
                    .map_err(|error| not_started(&error))?;
                let tool = CloudhsmMgmtUtil::new(servers)
                    .stopping_at_failure(true)
                    .with_finder(finder(ToolKind::CloudhsmMgmtUtil));
                if !tool.is_connected() {
                    return Err(not_started(&"cloudhsm_mgmt_util exits if an HSM is down"));
                }
                Shell::for_test(tool, input, &output)?
            }
        };

        shell.recorder()?.files.public = std::mem::take(&mut self.public_files);
        Ok(ScriptRunner::begin(shell, output)?)
    }

    /// Runs the `loginHSM` command that the `--login` on line `number` stands for.
    fn log_in(
        &mut self,
        runner: &mut ScriptRunner,
        tool: &ScriptTool,
        number: usize,
    ) -> Result<(), Stop> {
        let documented = DocumentedPasswords::new(&self.opened.settings);
        let Some(password) = documented.password_for(DEFAULT_USER) else {
            let reason = format!(
                "--login needs {DEFAULT_USER} with the default password, which this cluster lacks; \
                 use loginHSM instead"
            );
            return Err(Diagnostic::at(number, reason).into());
        };
        let command = match tool {
            ScriptTool::KeyMgmtUtil => key_mgmt_util::run::login_line(DEFAULT_USER, password),
            ScriptTool::MgmtUtil(..) => automatic_login::login_line(DEFAULT_USER, password),
        };

        let finished = self.record(runner, Line::Text(command), number)?;
        if !finished.outcome.is_success() {
            return Err(Stop::Failure {
                reason: Diagnostic::at(number, "--login failed"),
                output: verdict::command_and_output(&finished).to_vec(),
                hints: vec![String::from(
                    "to use another password, or to expect a failure, replace --login with loginHSM",
                )],
            });
        }
        Ok(())
    }

    /// Runs and judges a `line` of the script, which the shell has read as `input`.
    fn run_command(
        &mut self,
        runner: &mut ScriptRunner,
        tool: &ScriptTool,
        line: &ScriptLine,
        input: Line,
    ) -> Result<LineOutcome, Stop> {
        if let Line::Text(text) = &input {
            let words = words::split(text)
                .map_err(|error| Stop::failure(Diagnostic::at(line.number, error), Vec::new()))?;
            if let Some(reason) = why_unsupported(&words, tool) {
                return Err(Stop::failure(Diagnostic::at(line.number, reason), Vec::new()));
            }
            self.files
                .prepare(&words, tool, &runner.shell)
                .map_err(|error| Diagnostic::at(line.number, error))?;
        }

        let finished = self.record(runner, input, line.number)?;
        for &difference in &runner.shell.current_line().differences {
            let Some(known) = differences::find(key_mgmt_util::NAME, difference) else { continue };
            if difference == Difference::EndlessWait {
                let hint = String::from("-timeout takes a number of seconds; 0 means no limit");
                return Err(Stop::failure(Diagnostic::at(line.number, known.text), vec![hint]));
            }
            if known.scope == Scope::Everywhere {
                self.transcript.warnings.add_refusal(line.number, known);
            }
        }

        verdict::judge(line, &finished, tool, &mut runner.shell)?;
        if runner.shell.current_line().has_empty_listing {
            let message = "$ keys found no key with this label, so the table is empty; if you \
                           expected keys, correct the label";
            self.transcript.warnings.add_for_review(line.number, message);
        }
        // An expected usage error may still have an unexpected cause, such as a mistyped label.
        if line.marker.is_none() || finished.outcome == LineOutcome::Refused {
            for warning in runner.shell.explanation().reasons {
                self.transcript.warnings.add_for_review(line.number, &warning);
            }
        }
        Ok(finished.outcome)
    }

    /// Runs `input`, and adds it to the transcript as the result of the script's line `number`.
    fn record(
        &mut self,
        runner: &mut ScriptRunner,
        input: Line,
        number: usize,
    ) -> Result<FinishedLine, Diagnostic> {
        let old_steps = runner.shell.recorder()?.step_count();
        let result = runner.run(input);
        if runner.has_overflowed() {
            return Err(too_long(number));
        }
        let finished = result?.ok_or_else(|| Diagnostic::at(number, "the input ended early"))?;

        // A full disk must not pass for an expected failure.
        let recorder = runner.shell.recorder()?;
        if recorder.files.system_error.is_some() {
            system_error::check(recorder.files.system_error.take(), Some(number))?;
        }

        let transcript = &mut self.transcript;
        transcript.script_lines.extend(vec![number; recorder.step_count() - old_steps]);
        transcript.text.extend(finished.recorded.iter().flat_map(|line| [line, "\n"]));
        transcript.line_count += finished.recorded.len();
        if transcript.text.len() as u64 > MAX_LENGTH || transcript.line_count > MAX_LINES {
            return Err(too_long(number));
        }
        Ok(finished)
    }
}

fn why_unsupported(words: &[Word], tool: &ScriptTool) -> Option<&'static str> {
    let is_mgmt_util = matches!(tool, ScriptTool::MgmtUtil(..));
    if inspect::program_hint(words).is_some() {
        Some("a test can't run other programs; to test a shell script, use kmu run --expect")
    } else if is_mgmt_util && words.first()?.as_str() == inspect::PREFIX {
        Some("$ lines work only in key_mgmt_util; start a new session with \"# kmu: --login\"")
    } else if is_mgmt_util && asks_for_signed_file(words) {
        Some("a test can't use -2fa, which needs another program to sign; use kmu run --expect")
    } else {
        None
    }
}

fn too_long(number: usize) -> Diagnostic {
    let reason = format!(
        "the output exceeds {} MiB or {MAX_LINES} lines; split the test, or limit a wait with -timeout",
        MAX_LENGTH >> 20
    );
    Diagnostic::at(number, reason)
}
