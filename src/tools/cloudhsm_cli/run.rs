//! The entry point: runs a single command or the interactive prompt.

use std::ffi::OsString;
use std::fmt::Display;
use std::io;

use clap::CommandFactory;
use kmu_client::Client;

use super::clusters::ClusterConnections;
use super::commands::{Command, CommandLine, command_of, log_in_from_environment};
use super::connection::Connection;
use super::response::Failure;
use super::secrecy::secrecy;
use super::tool::CloudhsmCli;
use super::{NAME, configuration, invalid_values, usage_errors};
use crate::shell::input::typography;
use crate::shell::input::words::Word;
use crate::shell::output::messages::{exit_with, report_error};
use crate::shell::tool::Outcome;
use crate::shell::{Ended, Presentation, Shell, journal, print, run_standalone};
use crate::tools::greeting::LoginSyntax;
use crate::tools::start::{RawArguments, Start};
use kmu_cluster_setup::Error;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::store::CLI_HISTORY_NAME;
use kmu_hsm::user::LoginType;

const LOGIN: LoginSyntax = LoginSyntax {
    login_type: LoginType::CryptoUser,
    command: "login --role crypto-user --username",
    before_password: "--password ",
    without_password: "",
    activation: "cluster activate",
};

/// Runs the tool. Exits the process after printing the help, the version or a usage error.
pub fn run(start: &Start, arguments: RawArguments) -> io::Result<Ended> {
    if start.recording.is_some() {
        report_error(&"record doesn't support cloudhsm-cli, whose output is already JSON");
        return Ok(Ended::NotStarted);
    }
    let words = arguments.0.iter().map(|word| Word::new(word.to_string_lossy().into_owned()));
    let words: Vec<_> = words.collect();
    if let Some(remark) = typography::remark(&words, || secrecy(&words)) {
        start.shell.presentation.warn(&remark);
    }
    let reject = || {
        if let Some(run) = start.cluster.run() {
            run.note_rejection(NAME, super::journal::arguments(&words));
        }
    };
    let exit = |error: clap::Error| -> ! {
        if error.use_stderr() {
            reject();
        }
        exit_with(&error)
    };
    let arguments = [OsString::from(NAME)].into_iter().chain(arguments.0);
    let matches = usage_errors::parse(CommandLine::command(), arguments.collect());
    let matches = matches.unwrap_or_else(|error| exit(error));
    let (command, name) = command_of(&matches).unwrap_or_else(|error| exit(error));
    let is_interactive = matches!(command, Command::Interactive);
    let id = matches.get_one::<String>("cluster_id").map(String::as_str);
    let cluster = match command.replication() {
        Some(ids) => configuration::related_cluster(start.cluster.clone(), &ids.source_cluster_id),
        None => configuration::cluster(start.cluster.clone(), id),
    };
    let opened = cluster.inspect_err(|_| reject()).map_err(Error::Invalid).and_then(|cluster| {
        let options = cluster.options.clone();
        let start = Start { cluster: options, recording: None, ..*start };
        start.open(is_interactive.then_some(&LOGIN), |opened| {
            let connection = Connection::new(
                Client::with_cluster(&cluster, opened, configuration::TOOL),
                &start.cluster,
            );
            connection.map_err(|failure| Error::Invalid(failure.reason()))
        })
    });
    let (clusters, opened) = match opened {
        Ok((connection, opened)) => {
            (ClusterConnections::new(start.cluster.clone(), connection), opened)
        }
        Err(error) => {
            match error {
                Error::Unreachable { .. } => fail(&"no HSM of the cluster can be reached"),
                error => fail(&error),
            }
            return Ok(Ended::CommandFailed);
        }
    };
    journal::begin(NAME, || (!is_interactive).then(|| super::journal::arguments(&words)));
    let ended = if is_interactive {
        let history = opened.history(CLI_HISTORY_NAME);
        Shell::for_user(CloudhsmCli::new(clusters), start.shell, history.as_deref())?.run_lines()?
    } else if let Some(failure) =
        invalid_values::combined_failure(&matches, &clusters.current().client)
    {
        print(&failure.text())?;
        Ended::CommandFailed
    } else {
        run_command(clusters, command, name, start.shell.presentation)?
    };
    let outcome =
        if ended == Ended::Normally { Outcome::Ran(ReturnCode::SUCCESS) } else { Outcome::Refused };
    journal::end(NAME, outcome, false);
    Ok(start.end(ended, &opened.cluster))
}

/// Runs a single command, first logging in from environment variables unless the command is exempt
/// (`Command::needs_no_login`).
fn run_command(
    mut clusters: ClusterConnections,
    command: Command,
    name: &'static str,
    presentation: Presentation,
) -> io::Result<Ended> {
    let mut succeeded = false;
    run_standalone(presentation, |console| {
        succeeded = clusters.execute(console, command, name, |context, needs_no_login| {
            if needs_no_login { Ok(()) } else { log_in_from_environment(context) }
        });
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
