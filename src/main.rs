//! The `kmu` binary: parses the command line and dispatches to a tool or a subcommand.

#![forbid(unsafe_code)]

use std::alloc::System;
use std::fmt::Display;
use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use kmu::administration::{self, ClusterAction};
use kmu::cli::exit::Exit;
use kmu::cli::manual;
use kmu::cli::mode::RunMode;
use kmu::cli::{Cli, TopCommand, note_rejection};
use kmu::installation;
use kmu::replay;
use kmu::run;
use kmu::shell::output::messages::report_error;
use kmu::shell::presentation::{Format, Persona};
use kmu::shell::signals;
use kmu::shell::{Ended, StandardOutput, print, warn};
use kmu::tools::key_mgmt_util::output::{OutputFormat, json};
use kmu::tools::start::RecordingTarget;
use kmu::tools::{cloudhsm_cli, cloudhsm_mgmt_util, key_mgmt_util};
use kmu::translation::{self, Translation};
use kmu_cluster_setup::read_settings;
// Linking mimalloc replaces musl's `malloc`, which maps and unmaps memory for almost every command.
#[cfg(target_env = "musl")]
use libmimalloc_sys as _;
use zeroizing_alloc::ZeroAlloc;

/// Zeroes memory when it is freed, because not every cryptography crate does that for keys.
#[global_allocator]
static ALLOCATOR: ZeroAlloc<System> = ZeroAlloc(System);

fn main() -> ExitCode {
    // Catch SIGXFSZ, so that exceeding the file size limit is a write error instead of a crash.
    // Failing to install either handler isn't fatal: the signal just keeps its default action.
    let _ = signal_hook::flag::register(signal_hook::consts::SIGXFSZ, Arc::default());
    let _ = signals::install_handlers();
    // `watch` lets the process ID be cached, which is safe because kmu never forks without `exec`.
    kmu_hsm::forks::watch();
    let arguments: Vec<_> = std::env::args_os().collect();
    if let Some(done) =
        installation::run_as_named(&arguments).or_else(|| run::sudo::run_as_named(&arguments))
    {
        return done;
    }
    let cli = Cli::from_process(arguments);
    if cli.strict {
        StandardOutput::fail_when_closed();
    }
    let exit = run(&cli).unwrap_or_else(|error| {
        fail(&cli, &error);
        Exit::IoError
    });
    ExitCode::from(exit.status())
}

fn run(cli: &Cli) -> io::Result<Exit> {
    if cli.versions {
        let number = |text: &str| text.parse().unwrap_or(0);
        let major = number(env!("CARGO_PKG_VERSION_MAJOR"));
        print(&OutputFormat::versions(major, number(env!("CARGO_PKG_VERSION_MINOR"))))?;
        return Ok(Exit::Shell(Ended::Normally));
    }
    if let Some(TopCommand::Replay { options, .. }) = &cli.command
        && let Err(error) = options.reserve_report()
    {
        return replay_failed(cli, error);
    }
    if let Some((reason, ended)) = option_error(cli) {
        note_rejection();
        fail(cli, &reason);
        return Ok(Exit::Shell(ended));
    }
    dispatch(cli)
}

fn dispatch(cli: &Cli) -> io::Result<Exit> {
    match &cli.command {
        None | Some(TopCommand::Record { .. }) => run_tool(cli),
        Some(TopCommand::Cluster { action }) => administer(cli, action),
        Some(TopCommand::Replay { recordings, options }) => {
            let options = replay::ReplayOptions {
                allow_shell: cli.allow_shell,
                strict: cli.strict,
                style: replay::ReportStyle::from_process(cli.output == Format::Json),
                ..options.clone()
            };
            let replayed = replay::replay(recordings, &options, &cli.session, &mut StandardOutput);
            replayed.map(Exit::Replayed).or_else(|error| replay_failed(cli, error))
        }
        Some(TopCommand::Run(options)) => {
            let ran = cli
                .scenario(&options.cluster)
                .and_then(|it| run::run(options, it, cli.output))
                .map(run::Status::pass_on);
            Ok(Exit::Ran(
                ran.inspect_err(|error| report_error(error))
                    .unwrap_or_else(|error| error.status().pass_on()),
            ))
        }
        Some(TopCommand::Sweep(options)) => {
            let swept = cli
                .scenario(&options.cluster)
                .and_then(|it| run::sweep::run(options, it, cli.output));
            Ok(Exit::Ran(match swept.inspect_err(|error| fail(cli, error)) {
                Ok(status) => status.pass_on(),
                Err(error @ run::Error::Interrupted(_)) => error.status().pass_on(),
                Err(_) => 2,
            }))
        }
        Some(TopCommand::Translate { file }) => translate(cli, file),
        Some(TopCommand::Install { vendor, client, root, remove }) => {
            let done = match remove {
                true => installation::remove(*vendor, root),
                false => installation::install(*vendor, *client, root),
            };
            report(cli, done)
        }
        Some(TopCommand::Library) => {
            report(cli, installation::library_path().map(|path| format!("{}\n", path.display())))
        }
        Some(TopCommand::Man) => print_manual(manual::page),
        Some(TopCommand::Completions { shell }) => {
            print_manual(|sink| manual::completions(*shell, sink))
        }
    }
}

/// Returns why the fault or login options are invalid, and how kmu then exits.
fn option_error(cli: &Cli) -> Option<(String, Ended)> {
    if let None | Some(TopCommand::Record { .. } | TopCommand::Replay { .. }) = &cli.command
        && let Some(reason) = cli.fault_option_error()
    {
        let is_sdk_5 = matches!(cli.mode(), RunMode::CloudhsmCli(_));
        return Some((reason, if is_sdk_5 { Ended::CommandFailed } else { Ended::NotStarted }));
    }
    match cli.command {
        Some(TopCommand::Run(_) | TopCommand::Sweep(_)) => None,
        _ => Some((cli.login_option_error()?, Ended::Refused)),
    }
}

/// Runs the client tool that the arguments select.
fn run_tool(cli: &Cli) -> io::Result<Exit> {
    let (mut start, indent) = (cli.start(), cli.session.indent);
    let presentation = start.shell.presentation;
    if let Some(file) = cli.configuration().filter(|file| !file.is_file()) {
        presentation.warn(&format_args!(
            "{} does not exist; kmu doesn't need a configuration file",
            file.display()
        ));
    }
    if let Some(TopCommand::Record { file, force, .. }) = &cli.command {
        let is_new = cli.ephemeral || !administration::warn_if_used(&start.cluster);
        let header = replay::header(&cli.session, &mut start.cluster, is_new);
        start.recording = Some(RecordingTarget { file: file.clone(), force: *force, header });
    }
    if let RunMode::Unknown(_) = cli.mode() {
        note_rejection();
    }
    let ended = match cli.mode() {
        RunMode::KeyMgmtUtil(input) => key_mgmt_util::run::run(&start, input, indent),
        RunMode::CloudhsmMgmtUtil(wording, file) => {
            cloudhsm_mgmt_util::run::run(&start, wording, file.as_deref())
        }
        RunMode::CloudhsmCli(arguments) => cloudhsm_cli::run::run(&start, arguments),
        // When invoked as `kmu`, there is no real tool to imitate, so print a one-line error.
        RunMode::Unknown(reason) if presentation.persona == Persona::Kmu => {
            let meant = cli.suggestion().map_or_else(
                || String::from("see kmu --help"),
                |meant| format!("did you mean {meant}?"),
            );
            fail(cli, &format_args!("{reason}; {meant}"));
            return Ok(Exit::Shell(start.shell.refused()));
        }
        RunMode::Unknown(reason) => {
            return Ok(match key_mgmt_util::run::reject_arguments(&start, indent, &reason)? {
                true => Exit::Shell(start.shell.refused()),
                false => Exit::Shell(Ended::NotStarted),
            });
        }
    };
    ended.map(Exit::Shell)
}

/// Reports a fatal error in the running tool's format.
fn fail(cli: &Cli, reason: &dyn Display) {
    match cli.mode() {
        RunMode::CloudhsmCli(_) => cloudhsm_cli::run::fail(reason),
        _ => key_mgmt_util::run::fail(cli.output, reason),
    }
}

fn replay_failed(cli: &Cli, error: replay::ReplayError) -> io::Result<Exit> {
    match error {
        replay::ReplayError::Output(error) => Err(error),
        replay::ReplayError::System(reason) => {
            fail(cli, &reason);
            Ok(Exit::Replayed(replay::ReplayResult::Unreadable))
        }
    }
}

/// Translates `file` and prints the resulting `cloudhsm-cli` script.
fn translate(cli: &Cli, file: &Path) -> io::Result<Exit> {
    let settings = read_settings(&cli.cluster());
    let has_cluster_file = cli.session.cluster.is_some();
    let translated = settings
        .and_then(|settings| translation::translate(file, &settings.users, has_cluster_file));
    match translated {
        Ok(Translation { text, data, needs_attention, typography }) => {
            let mut output = io::BufWriter::new(StandardOutput);
            output.write_all(&text)?;
            data.map_or(Ok(()), |data| data.write_to(&mut output))?;
            output.flush()?;
            if let Some(cause) = typography {
                warn(&format_args!("{}: {cause}", file.display()));
            }
            if needs_attention {
                warn(&"the translation needs manual changes; see its TODO comments");
            }
            Ok(Exit::Translated { needs_attention })
        }
        Err(reason) => {
            fail(cli, &format_args!("{}: {reason}", file.display()));
            Ok(Exit::NotTranslated)
        }
    }
}

fn print_manual(write: impl FnOnce(&mut dyn Write) -> io::Result<()>) -> io::Result<Exit> {
    write(&mut StandardOutput)?;
    Ok(Exit::Shell(Ended::Normally))
}

fn administer(cli: &Cli, action: &ClusterAction) -> io::Result<Exit> {
    if cli.ephemeral {
        return report(
            cli,
            Err("--ephemeral can't be used with kmu cluster, which needs a stored cluster"),
        );
    }
    let text = |done: administration::ActionOutput| match cli.output {
        Format::Json => json::cluster_action_line(action.name(), &done.text, done.result),
        Format::Text => done.text,
    };
    match administration::run(action, cli.cluster(), cli.login, cli.output) {
        // The reader may close the pipe early, as in `kmu cluster log --follow | head`. That is an
        // error only with `--strict`.
        Err(administration::Error::Io(error)) if error.kind() == io::ErrorKind::BrokenPipe => {
            if cli.strict { Err(error) } else { Ok(Exit::Succeeded) }
        }
        Err(error) => report(cli, Err(error.hint())),
        Ok(done) => print(&done.map(text).unwrap_or_default()).map(|()| Exit::Succeeded),
    }
}

/// Prints a kmu subcommand's output, or its error message if it failed.
fn report(cli: &Cli, done: Result<String, impl Display>) -> io::Result<Exit> {
    match done {
        Ok(text) => print(&text).map(|()| Exit::Succeeded),
        Err(reason) => {
            fail(cli, &reason);
            Ok(Exit::Failed)
        }
    }
}
