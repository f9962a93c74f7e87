//! The entry point: runs a single command or the interactive prompt.

use std::ffi::OsString;
use std::fmt::Display;
use std::io;

use clap::{ArgMatches, CommandFactory};
use kmu_client::{Client, ClusterConfig};

use super::clusters::{ClusterConnections, LoginSource};
use super::commands::{Command, CommandLine, command_of};
use super::connection::Connection;
use super::response::Failure;
use super::secrecy::secrecy;
use super::synopsis::synopsis;
use super::tool::CloudhsmCli;
use super::{NAME, configuration, invalid_values, usage_errors};
use crate::shell::input::typography;
use crate::shell::input::words::Word;
use crate::shell::output::messages::{print_clap_message, report_error};
use crate::shell::tool::LineOutcome;
use crate::shell::{Ended, Hint, Presentation, Shell, journal, print, run_standalone};
use crate::tools::catalog::command_finder::CommandFinder;
use crate::tools::common::environment_login::{log_in_with, send_login};
use crate::tools::common::greeting::{DocumentedPasswords, LoginSyntax};
use crate::tools::common::start::{RawArguments, Start};
use crate::tools::common::tool_kind::ToolKind;
use kmu_cluster_setup::run::journal::note_message;
use kmu_cluster_setup::{Error, Opened};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::store::CLI_HISTORY_NAME;
use kmu_hsm::user::LoginType;

const LOGIN: LoginSyntax = LoginSyntax {
    login_type: LoginType::CryptoUser,
    command: "login --role crypto-user --username",
    before_password: "--password ",
    without_password: "",
    activation: || "cluster activate".into(),
};

/// Runs the tool. Exits the process after printing the help, the version or a usage error.
pub fn run(start: &Start, arguments: RawArguments) -> io::Result<Ended> {
    if start.recording.is_some() {
        report_error(&Hint::with_command(
            "record doesn't support cloudhsm-cli; for a golden test, pipe your script to this \
             command, save its output, and compare later runs with diff",
            "kmu --ephemeral --seed 1 --login --echo --strict cloudhsm-cli interactive",
        ));
        return Ok(Ended::NotStarted);
    }

    let invocation = Invocation::parse_or_exit(start, arguments);
    let cluster = match invocation.cluster(start) {
        Ok(cluster) => cluster,
        Err(reason) => {
            note_rejection(start, &invocation.words, &reason);
            fail(&reason);
            return Ok(Ended::CommandFailed);
        }
    };

    let is_interactive = matches!(invocation.command, Command::Interactive);
    let login_syntax = if is_interactive { Some(&LOGIN) } else { None };
    let (connection, opened) = match connect(start, &cluster, login_syntax) {
        Ok(connected) => connected,
        Err(Error::Unreachable { .. }) => {
            fail(&"no HSM of the cluster can be reached");
            return Ok(Ended::CommandFailed);
        }
        Err(error) => {
            fail(&error);
            return Ok(Ended::CommandFailed);
        }
    };

    let clusters = ClusterConnections::new(start.cluster.clone(), connection);
    let ended = if is_interactive {
        run_prompt(start, clusters, &cluster, &opened)?
    } else {
        run_command(clusters, invocation, start.shell.presentation)?
    };

    note_result(ended);
    Ok(start.end(ended, &opened.cluster))
}

/// Runs commands from the prompt or standard input, starting on `cluster`.
fn run_prompt(
    start: &Start,
    clusters: ClusterConnections,
    cluster: &ClusterConfig,
    opened: &Opened,
) -> io::Result<Ended> {
    let finder =
        CommandFinder::new(ToolKind::CloudhsmCli, &cluster.options, start.shell.presentation);
    let tool = CloudhsmCli::new(clusters).with_finder(finder);
    let history = opened.history(CLI_HISTORY_NAME);
    Shell::for_user(tool, start.shell, history.as_deref())?.run_lines()
}

/// Notes in the journal whether the tool succeeded.
fn note_result(ended: Ended) {
    let outcome = match ended {
        Ended::Normally => LineOutcome::Ran(ReturnCode::SUCCESS),
        _ => LineOutcome::Refused,
    };
    journal::end(NAME, outcome);
}

/// The tool's parsed command line.
struct Invocation {
    words: Vec<Word>,
    matches: ArgMatches,
    command: Command,
    /// The name that injected faults are matched against.
    fault_name: &'static str,
}

impl Invocation {
    fn parse_or_exit(start: &Start, RawArguments(mut arguments): RawArguments) -> Self {
        let presentation = start.shell.presentation;
        let words: Vec<_> =
            arguments.iter().map(|word| Word::new(word.to_string_lossy().into_owned())).collect();
        if let Some(remark) = typography::remark(&words, || secrecy(&words)) {
            presentation.warn(&remark);
        }

        // clap expects the program's name first.
        arguments.insert(0, OsString::from(NAME));
        let matches = usage_errors::parse(CommandLine::command(), arguments, presentation.persona)
            .unwrap_or_else(|error| exit(start, &words, &error));
        let (command, fault_name) =
            command_of(&matches).unwrap_or_else(|error| exit(start, &words, &error));
        Self { words, matches, command, fault_name }
    }

    /// The cluster that `--cluster-id` selects, or the source of a replication.
    fn cluster(&self, start: &Start) -> Result<ClusterConfig, String> {
        let options = start.cluster.clone();
        if let Some(ids) = self.command.replication() {
            return configuration::related_cluster(options, &ids.source_cluster_id);
        }

        let id = self.matches.get_one::<String>("cluster_id");
        configuration::cluster(options, id.map(String::as_str))
    }
}

/// Prints the help, the version or a usage error, and exits.
fn exit(start: &Start, words: &[Word], error: &clap::Error) -> ! {
    if error.use_stderr() {
        note_rejection(start, words, error);
    }

    let status = print_clap_message(error, error.exit_code());
    if !error.use_stderr() {
        synopsis(words).print_after(&error.to_string(), start.shell.presentation);
    }
    std::process::exit(status)
}

/// Tells `kmu run` that the command line was rejected.
fn note_rejection(start: &Start, words: &[Word], reason: &dyn Display) {
    if let Some(run) = start.cluster.run() {
        run.note_usage_error(NAME, super::journal::arguments(words), Some(reason.to_string()));
    }
}

/// Opens `cluster`, and logs in if `--login` was given. See [`Start::open`] for `prompt`.
fn connect(
    start: &Start,
    cluster: &ClusterConfig,
    prompt: Option<&LoginSyntax>,
) -> Result<(Connection, Opened), Error> {
    // Open the configured cluster, which may differ from the one on kmu's command line.
    let start = Start { cluster: cluster.options.clone(), recording: None, ..*start };
    start.open(prompt, |opened| {
        let client = Client::with_cluster(cluster, opened, configuration::TOOL);
        let mut connection = Connection::new(client, &start.cluster)
            .map_err(|failure| Error::Invalid(failure.reason()))?;

        if start.login {
            let documented = DocumentedPasswords::new(&opened.settings);
            log_in_with(&documented, start.shell.presentation, |name, password| {
                send_login(connection.session(), NAME, name, password)
            })
            .map_err(Error::Invalid)?;
        }
        Ok(connection)
    })
}

/// Runs a single command, first logging in from environment variables unless the command is exempt
/// (`Command::needs_no_login`).
fn run_command(
    mut clusters: ClusterConnections,
    invocation: Invocation,
    presentation: Presentation,
) -> io::Result<Ended> {
    let Invocation { words, matches, command, fault_name } = invocation;
    journal::begin(NAME, || Some(super::journal::arguments(&words)));
    if let Some(failure) = invalid_values::combined_failure(&matches, &clusters.current().client) {
        print(&failure.text())?;
        note_message(&failure.reason());
        return Ok(Ended::CommandFailed);
    }

    super::journal::note_parsed(&words);
    super::journal::note_omitted_data_type(&matches);
    let mut succeeded = false;
    run_standalone(presentation, |console| {
        succeeded = clusters.execute(console, command, fault_name, LoginSource::Environment);
    })?;

    clusters.sync()?;
    Ok(if succeeded { Ended::Normally } else { Ended::CommandFailed })
}

/// Reports a fatal error, both as a JSON response and on standard error.
pub fn fail(reason: &dyn Display) {
    // Ignore write errors, because the tool is failing anyway.
    let _ = print(&Failure::new(reason.to_string()).text());
    report_error(reason);
}
