//! One function for each thing that the command line can ask for. Each passes the options to the
//! module that does the work, and prints its result or error.

use std::fmt::Display;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use super::arguments::note_rejection;
use super::exit::Exit;
use super::mode::RunMode;
use super::{Cli, TopCommand, manual};
use crate::administration::{self, ClusterAction};
use crate::harness::report::ReportStyle;
use crate::harness::script_runner::ScriptTool;
use crate::replay::ClusterAge;
use crate::shell::output::messages::report_error;
use crate::shell::presentation::{Format, Input, Persona};
use crate::shell::{Ended, StandardOutput, print, warn};
use crate::tools::common::start::{RecordingTarget, Start};
use crate::tools::key_mgmt_util::output::{OutputFormat, json};
use crate::tools::key_mgmt_util::run::InputMode;
use crate::tools::{cloudhsm_cli, cloudhsm_mgmt_util, key_mgmt_util};
use crate::translation::{self, Translation};
use crate::{golden, harness, installation, replay, run};
use kmu_cluster_setup::read_settings;

/// Makes the checks that clap can't. If one fails, reports it and returns how kmu exits.
pub fn check_options(cli: &Cli) -> io::Result<Option<Exit>> {
    // Replace an old JUnit report first, so that it can't outlive a failed check.
    let reserved = match &cli.command {
        Some(TopCommand::Replay { options, .. }) => {
            options.for_reports(&cli.session).reserve_report()
        }
        Some(TopCommand::Test(options)) => options.for_reports().reserve_report(),
        _ => Ok(()),
    };
    if let Err(error) = reserved {
        return harness_failed(cli, error).map(Some);
    }

    if cli.has_misplaced_version_flag() {
        let reason = "-v prints the version and runs nothing, so it can't be used with a \
                      subcommand or --strict; remove it";
        reject_option(cli, reason);
        return Ok(Some(match cli.command {
            Some(TopCommand::Run(_)) => Exit::Ran(run::Error::STATUS),
            _ => Exit::Shell(Ended::Refused),
        }));
    }
    if let Some(reason) = cli.fault_option_error() {
        let exit = Exit::startup_failure(&cli.mode());
        reject_option(cli, &reason);
        return Ok(Some(exit));
    }
    if let Some(reason) = cli.test_option_error().or_else(|| cli.login_option_error()) {
        reject_option(cli, &reason);
        return Ok(Some(Exit::Shell(Ended::Refused)));
    }
    Ok(None)
}

fn reject_option(cli: &Cli, reason: &str) {
    note_rejection();
    fail(cli, &reason);
}

/// Runs the client tool that the arguments select, and records it for `kmu record`.
pub fn tool(cli: &Cli) -> io::Result<Exit> {
    let mut start = cli.start();
    if let Some(file) = cli.configuration()
        && !file.is_file()
    {
        start.shell.presentation.warn(&format_args!(
            "{} does not exist; kmu doesn't need a configuration file",
            file.display()
        ));
    }

    if let Some(TopCommand::Record { file, force, .. }) = &cli.command {
        let is_existing = !cli.ephemeral && administration::warn_if_used(&start.cluster);
        let age = if is_existing { ClusterAge::Existing } else { ClusterAge::New };
        let header = replay::header(&cli.session, &mut start.cluster, age);
        start.recording = Some(RecordingTarget { file: file.clone(), force: *force, header });
    }

    let ended = match cli.mode() {
        RunMode::KeyMgmtUtil(input) => key_mgmt_util::run::run(&start, input, cli.session.indent),
        RunMode::CloudhsmMgmtUtil(wording, file) => {
            cloudhsm_mgmt_util::run::run(&start, wording, file.as_deref())
        }
        RunMode::CloudhsmCli(arguments) => cloudhsm_cli::run::run(&start, arguments),
        RunMode::Unknown(reason) => reject_mode(cli, &start, &reason),
    };
    ended.map(Exit::Shell)
}

/// Runs `kmu record --check`.
pub fn check_recording(cli: &Cli, file: &Path) -> io::Result<Exit> {
    let refuse = |reason: &str| {
        note_rejection();
        key_mgmt_util::run::fail(cli.output, &reason);
        Ok(Exit::Shell(Ended::Refused))
    };

    let tool = match cli.mode() {
        RunMode::KeyMgmtUtil(InputMode::Lines) => ScriptTool::KeyMgmtUtil,
        RunMode::CloudhsmMgmtUtil(wording, file) => ScriptTool::MgmtUtil(wording, file),
        RunMode::KeyMgmtUtil(_) => {
            return refuse("record --check needs piped input, not singlecmd or scriptfile");
        }
        RunMode::CloudhsmCli(_) => return refuse("record doesn't support cloudhsm-cli"),
        RunMode::Unknown(reason) => {
            return refuse(&format!(
                "{reason}; record --check reads the script from standard input"
            ));
        }
    };
    if !cli.ephemeral {
        return refuse(
            "record --check needs --ephemeral, so that it can't change a stored cluster",
        );
    }
    let start = cli.start();
    if start.shell.presentation.input != Input::Script {
        return refuse("record --check needs piped input; add < SCRIPT to the command");
    }

    let style = ReportStyle::from_process(cli.output == Format::Json);
    match replay::check(file, &tool, start, &cli.session, style, &mut StandardOutput) {
        Ok(result) => Ok(Exit::Compared(result)),
        Err(error) => harness_failed(cli, error),
    }
}

pub fn cluster(cli: &Cli, action: &ClusterAction) -> io::Result<Exit> {
    if cli.ephemeral {
        fail(cli, &"--ephemeral can't be used with kmu cluster, which needs a stored cluster");
        return Ok(Exit::Failed);
    }

    match administration::run(action, cli.cluster(), cli.login, cli.output) {
        // The action has printed its own output.
        Ok(None) => Ok(Exit::Succeeded),
        Ok(Some(output)) => succeed(&match cli.output {
            Format::Json => json::cluster_action_line(action.name(), &output.text, output.result),
            Format::Text => output.text,
        }),
        // The reader may close the pipe early, as in `kmu cluster log --follow | head`. That is an
        // error only with `--strict`.
        Err(administration::Error::Io(error)) if error.kind() == io::ErrorKind::BrokenPipe => {
            if cli.strict { Err(error) } else { Ok(Exit::Succeeded) }
        }
        Err(error) => report(cli, Err(error.hint(action))),
    }
}

pub fn replay(
    cli: &Cli,
    recordings: &[PathBuf],
    options: &replay::ReplayOptions,
) -> io::Result<Exit> {
    let options = replay::ReplayOptions {
        allow_shell: cli.allow_shell,
        strict: cli.strict,
        style: ReportStyle::from_process(cli.output == Format::Json),
        ..options.clone()
    };

    match replay::replay(recordings, &options, &cli.session, &mut StandardOutput) {
        Ok(result) => Ok(Exit::Compared(result)),
        Err(error) => harness_failed(cli, error),
    }
}

pub fn test(cli: &Cli, options: &golden::TestOptions) -> io::Result<Exit> {
    let style = ReportStyle::from_process(cli.output == Format::Json);
    match golden::test(options, style, &mut StandardOutput) {
        Ok(result) => Ok(Exit::Compared(result)),
        Err(error) => harness_failed(cli, error),
    }
}

pub fn run(cli: &Cli, options: &run::RunOptions) -> Exit {
    let scenario = cli.scenario(&options.cluster);
    let result = scenario.and_then(|scenario| run::run(options, scenario, cli.output));
    if let Err(error) = &result {
        report_error(error);
    }
    Exit::after_run(result)
}

pub fn sweep(cli: &Cli, options: &run::SweepOptions) -> Exit {
    let scenario = cli.scenario(&options.cluster);
    let result = scenario.and_then(|scenario| run::sweep::run(options, scenario, cli.output));
    if let Err(error) = &result {
        fail(cli, error);
    }
    Exit::after_sweep(result)
}

/// Translates `file` and prints the resulting `cloudhsm-cli` script.
pub fn translate(cli: &Cli, file: &Path) -> io::Result<Exit> {
    let has_cluster_file = cli.session.cluster.is_some();
    let result = read_settings(&cli.cluster())
        .and_then(|settings| translation::translate(file, &settings.users, has_cluster_file));
    let Translation { text, data, needs_attention, typography } = match result {
        Ok(translation) => translation,
        Err(reason) => {
            fail(cli, &format_args!("{}: {reason}", file.display()));
            return Ok(Exit::NotTranslated);
        }
    };

    let mut output = io::BufWriter::new(StandardOutput);
    output.write_all(&text)?;
    if let Some(data) = data {
        data.write_to(&mut output)?;
    }
    output.flush()?;

    if let Some(cause) = typography {
        warn(&format_args!("{}: {cause}", file.display()));
    }
    if needs_attention {
        warn(&"the translation needs manual changes; see its TODO comments");
    }
    Ok(Exit::Translated { needs_attention })
}

pub fn library(cli: &Cli) -> io::Result<Exit> {
    report(cli, installation::library_path().map(|path| format!("{}\n", path.display())))
}

pub fn man() -> io::Result<Exit> {
    manual::page(&mut StandardOutput)?;
    Ok(Exit::Succeeded)
}

pub fn completions(shell: clap_complete::Shell) -> io::Result<Exit> {
    manual::completions(shell, &mut StandardOutput)?;
    Ok(Exit::Succeeded)
}

/// Prints kmu's version in `key_mgmt_util`'s format.
pub fn versions() -> io::Result<Exit> {
    let major = env!("CARGO_PKG_VERSION_MAJOR").parse().unwrap_or(0);
    let minor = env!("CARGO_PKG_VERSION_MINOR").parse().unwrap_or(0);
    succeed(&OutputFormat::versions(major, minor))
}

/// Prints a kmu subcommand's output, or its error message if it failed.
pub fn report(cli: &Cli, result: Result<String, impl Display>) -> io::Result<Exit> {
    match result {
        Ok(text) => succeed(&text),
        Err(reason) => {
            fail(cli, &reason);
            Ok(Exit::Failed)
        }
    }
}

/// Reports a fatal error in the running tool's format.
pub fn fail(cli: &Cli, reason: &dyn Display) {
    match cli.mode() {
        RunMode::CloudhsmCli(_) => cloudhsm_cli::run::fail(reason),
        _ => key_mgmt_util::run::fail(cli.output, reason),
    }
}

fn succeed(output: &str) -> io::Result<Exit> {
    print(output)?;
    Ok(Exit::Succeeded)
}

/// Reports positional arguments that select no tool.
fn reject_mode(cli: &Cli, start: &Start, reason: &str) -> io::Result<Ended> {
    note_rejection();
    if cli.persona() == Persona::RealTool {
        return key_mgmt_util::run::reject_arguments(start, cli.session.indent, reason);
    }

    // There is no real tool to imitate, so print a one-line error.
    match cli.suggestion() {
        Some(suggestion) => fail(cli, &format_args!("{reason}; did you mean {suggestion}?")),
        None => fail(cli, &format_args!("{reason}; see kmu --help")),
    }
    Ok(start.shell.refused())
}

fn harness_failed(cli: &Cli, error: harness::Error) -> io::Result<Exit> {
    match error {
        harness::Error::Output(error) => Err(error),
        harness::Error::System(reason) => {
            fail(cli, &reason);
            Ok(Exit::Compared(harness::Outcome::Unreadable))
        }
    }
}
