//! The entry point: runs the prompt, a single command or a script file.

use std::fmt::Display;
use std::io;
use std::path::PathBuf;

use super::commands;
use super::hints::{Hints, LOGIN};
use super::output::{Indent, OutputFormat, json};
use super::reply::Reply;
use super::tool::KeyMgmtUtil;
use crate::shell::input::words::{Word, asks_for_help, quoted};
use crate::shell::output::messages::report_error;
use crate::shell::output::workflow_commands::escape_commands_in_json;
use crate::shell::presentation::{Format, Persona};
use crate::shell::{self, Ended, Shell, SilentCommand, journal, print};
use crate::tools::catalog::command_finder::CommandFinder;
use crate::tools::common::environment_login::{self, CompletedLogin};
use crate::tools::common::greeting::{DocumentedPasswords, LoginSyntax};
use crate::tools::common::start::{
    OpenTool, RawArguments, Start, configuration_directory, sdk3_session,
};
use crate::tools::common::tool_kind::ToolKind;
use kmu_client::sdk_3_file::{self, DAEMON_FILE};
use kmu_cluster_setup::run::journal::{Argument, Difference};
use kmu_cluster_setup::{Error, read_settings};
use kmu_hsm::Session;
use kmu_hsm::fault::Operation;
use kmu_hsm::settings::Settings;
use kmu_hsm::store::HISTORY_NAME;

#[derive(Debug, PartialEq, Eq)]
pub enum InputMode {
    /// Reads commands from an interactive prompt or standard input.
    Lines,
    Single(RawArguments),
    Script(PathBuf),
}

impl InputMode {
    /// Whether this is `singlecmd` with a command that fails without a login.
    fn needs_login(&self) -> bool {
        let Self::Single(RawArguments(words)) = self else { return false };
        let words: Vec<_> = words.iter().map(|word| word.to_string_lossy()).collect();
        let command = words.first().and_then(|word| commands::find(word));
        command.is_some_and(|command| command.needs_login)
            && !words.iter().any(|word| asks_for_help(word))
    }

    /// Whether this is `singlecmd` without a leading `loginHSM`.
    fn is_single_without_login(&self) -> bool {
        let Self::Single(RawArguments(words)) = self else { return false };
        words.first().is_some_and(|word| {
            let command = commands::find(&word.to_string_lossy());
            command.is_none_or(|command| command.operation != Operation::Login)
        })
    }
}

/// Runs the tool on the commands from `input`.
pub fn run(start: &Start, input: InputMode, indent: Option<Indent>) -> io::Result<Ended> {
    let presentation = start.shell.presentation;
    if start.recording.is_some()
        && let Err(reason) = check_recordable(start, &input)
    {
        report_error(&reason);
        return Ok(Ended::NotStarted);
    }

    let OpenTool { tool, opened, login } = match open(start, &input, indent) {
        Ok(open_tool) => open_tool,
        Err(Error::Unreachable { firmware, vendor }) => {
            let output = OutputFormat::new(firmware, vendor, indent);
            // Ignore write errors: startup has already failed.
            let _ = print(&output.daemon_unreachable(presentation.format));
            return Ok(Ended::NotStarted);
        }
        Err(error) => {
            fail(presentation.format, &error);
            return Ok(Ended::NotStarted);
        }
    };

    let ended = match input {
        InputMode::Lines => {
            let history = opened.history(HISTORY_NAME);
            let shell = Shell::for_user(tool, start.shell, history.as_deref())?;
            start.run_lines(shell.with_silent_command(login))
        }
        InputMode::Script(file) => Shell::on_standard_streams(tool, start.shell)?.run_script(&file),
        InputMode::Single(arguments) => run_single(start, tool, arguments),
    }?;
    Ok(start.end(ended, &opened.cluster))
}

fn check_recordable(start: &Start, input: &InputMode) -> Result<(), &'static str> {
    if start.shell.presentation.is_json() {
        return Err("record doesn't support --output json, because recordings are plain text");
    }
    if *input != InputMode::Lines {
        return Err("record needs typed or piped input, not singlecmd or scriptfile");
    }
    Ok(())
}

/// Opens the cluster and a session, and logs in if the options or the environment say so.
pub fn open(
    start: &Start,
    input: &InputMode,
    indent: Option<Indent>,
) -> Result<OpenTool<KeyMgmtUtil>, Error> {
    let login_syntax = if *input == InputMode::Lines { Some(&LOGIN) } else { None };
    let ((session, documented, login), opened) = start.open(login_syntax, |opened| {
        let mut session = sdk3_session(&opened.cluster)?;
        session.set_minimum_nodes(minimum_nodes(start).map_err(Error::Invalid)?);

        let documented = DocumentedPasswords::new(&opened.settings);
        let login = log_in(start, input, &mut session, &documented).map_err(Error::Invalid)?;
        Ok((session, documented, login))
    })?;

    let output = output_format(start, input, &opened.settings, indent);
    let hints = Hints { documented, nodes: opened.cluster.nodes().len() };
    let finder =
        CommandFinder::new(ToolKind::KeyMgmtUtil, &start.cluster, start.shell.presentation);
    let tool = KeyMgmtUtil::new(session, output).with_hints(hints).with_finder(finder);

    let login = match login {
        Some(login) if start.recording.is_some() => Some(recorded_login(login, output)),
        _ => None,
    };
    Ok(OpenTool { tool, opened, login })
}

fn output_format(
    start: &Start,
    input: &InputMode,
    settings: &Settings,
    indent: Option<Indent>,
) -> OutputFormat {
    let presentation = start.shell.presentation;
    let is_at_prompt = *input == InputMode::Lines && presentation.is_interactive_kmu();
    let real_name = match presentation.persona {
        Persona::RealTool => std::env::args_os().next(),
        Persona::Kmu => None,
    };

    OutputFormat::new(settings.firmware, settings.vendor, indent)
        .with_brief_help(is_at_prompt)
        .with_program(real_name.as_deref())
}

fn run_single(
    start: &Start,
    tool: KeyMgmtUtil,
    RawArguments(arguments): RawArguments,
) -> io::Result<Ended> {
    match shell::argument_words(arguments) {
        Ok(words) => Shell::on_standard_streams(tool, start.shell)?.run_single(&words),
        Err(argument) => {
            let masked = vec![Argument::Text("singlecmd".into()), Argument::Secret];
            journal::reject(super::NAME, masked);

            let reason = format!("the argument {argument:?} is not valid UTF-8");
            fail(start.shell.presentation.format, &reason);
            Ok(Ended::NotStarted)
        }
    }
}

/// Reads `create_object_minimum_nodes` from the installation, if kmu runs under the real tool's
/// name.
fn minimum_nodes(start: &Start) -> Result<usize, String> {
    match configuration_directory() {
        Some(directory) if start.shell.presentation.persona == Persona::RealTool => {
            sdk_3_file::minimum_nodes(&directory.join(DAEMON_FILE), start.cluster.warn)
        }
        _ => Ok(0),
    }
}

/// Logs in before the first command, if `--login` was given or if `KMU_USER` is set for a
/// `singlecmd` that doesn't start with `loginHSM`. Returns the credentials and status for
/// `--login`, and `None` otherwise.
fn log_in(
    start: &Start,
    input: &InputMode,
    session: &mut Session,
    documented: &DocumentedPasswords,
) -> Result<Option<CompletedLogin>, String> {
    let presentation = start.shell.presentation;
    if start.login {
        journal::note_convenience(super::NAME, presentation, Difference::AutomaticLogin);
        return environment_login::log_in_by_option(session, super::NAME, documented, presentation)
            .map(Some);
    }

    if input.is_single_without_login() {
        let has_logged_in = environment_login::log_in(session, super::NAME, presentation)?;
        // Tell `kmu run` if the command depends on this login, which the real tool wouldn't do.
        if has_logged_in && input.needs_login() {
            journal::note_convenience(super::NAME, presentation, Difference::AutomaticLogin);
        }
    }
    Ok(None)
}

/// Builds the `loginHSM` command that represents `--login` in a recording.
fn recorded_login(
    CompletedLogin { name, password, status }: CompletedLogin,
    output: OutputFormat,
) -> SilentCommand {
    let output = output.render(&Reply::LoginReturned("Cfm3LoginHSM", status));
    SilentCommand { line: login_line(&name, &password), output }
}

pub(crate) fn login_line(name: &str, password: &str) -> Word {
    let LoginSyntax { command, before_password, .. } = LOGIN;
    format!("{command} {} {before_password}{}", quoted(name), quoted(password)).into()
}

/// Prints the real tool's error for unknown arguments, followed by `reason`. The text depends on
/// the cluster's settings. If those can't be read, reports that instead.
pub fn reject_arguments(start: &Start, indent: Option<Indent>, reason: &str) -> io::Result<Ended> {
    let format = start.shell.presentation.format;
    let settings = match read_settings(&start.cluster) {
        Ok(settings) => settings,
        Err(reason) => {
            fail(format, &reason);
            return Ok(Ended::NotStarted);
        }
    };

    let output = OutputFormat::new(settings.firmware, settings.vendor, indent);
    print(&output.unknown_arguments(settings.fips_state(), format))?;
    report_error(&format_args!("{reason}; see kmu --help"));
    Ok(start.shell.refused())
}

/// Reports a fatal error on standard error. In JSON mode, also prints a failure object.
pub fn fail(format: Format, reason: &dyn Display) {
    if format == Format::Json {
        // Ignore write errors: kmu is already failing.
        let _ = print(&escape_commands_in_json(&json::failure(None, &reason.to_string())));
    }
    report_error(reason);
}
