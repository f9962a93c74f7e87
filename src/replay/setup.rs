//! Starts a cluster from a recording's settings.

use std::ffi::OsString;
use std::io::Write;

use clap::builder::Resettable;
use clap::{CommandFactory, FromArgMatches, Parser};
use tempfile::NamedTempFile;

use super::Diagnostic;
use super::context::ReplayContext;
use super::error::{EscapingPath, SettingError};
use super::faults::InjectedFaults;
use super::header::{faults_in, option_words};
use super::input::check_path;
use super::plan::Plan;
use super::scratch_dir::ScratchDir;
use crate::session_options::{ClockChoice, SessionOptions};
use crate::shell::input::words;
use crate::tools::cloudhsm_mgmt_util::config_file::{PORT, ServerEntry};
use crate::tools::key_mgmt_util::output::OutputFormat;
use kmu_cluster_setup::{Error, Opened, Options, cluster_file, open};

/// The cluster that was started for a replay, and the settings for the tools that run on it.
pub struct Setup {
    pub opened: Opened,
    pub output: OutputFormat,
    /// A warning for each command-line option that is ignored because a `# kmu:` line overrides it.
    pub warnings: Vec<String>,
    pub faults: InjectedFaults,
    /// The `cloudhsm_mgmt_util` servers from `# server:` lines.
    pub servers: Vec<ServerEntry>,
}

/// A `# kmu:` line, which says how the session was started.
#[derive(Default, Parser)]
#[command(no_binary_name = true, disable_help_flag = true)]
struct RecordedOptions {
    #[command(flatten)]
    session: SessionOptions,

    /// Whether `help` prints the short command list, as it does in an interactive kmu session.
    #[arg(long)]
    brief_help: bool,

    /// The name under which the tool ran.
    #[arg(long)]
    program: Option<OsString>,
}

/// Starts an in-memory cluster for a replay, and creates the recording's input files in
/// `directory`.
///
/// The recording's own settings override the options from kmu's command line, such as `--seed`,
/// except that faults are combined.
pub fn start(
    plan: &Plan,
    context: &ReplayContext<'_>,
    directory: &ScratchDir,
) -> Result<Setup, Diagnostic> {
    let session = context.session.clone();
    let requested = option_words(&session);
    let mut lines = vec![None; session.fault.len()];
    let mut options = RecordedOptions { session, ..RecordedOptions::default() };
    let (mut cluster, mut servers) = (String::new(), Vec::new());
    for (line, name, value) in &plan.settings {
        let at = |reason: SettingError| Diagnostic::at(*line, reason);
        match name.as_str() {
            "kmu" => options.add(value).map_err(at)?,
            "cluster" => cluster = cluster + value + "\n",
            "fault" => options.session.fault.push(value.clone()),
            "server" => servers.push(server(value).map_err(at)?),
            "before" => {}
            _ => directory.create_files(name, value, context).map_err(|error| at(error.into()))?,
        }
        lines.resize(options.session.fault.len(), Some(*line));
    }
    let RecordedOptions { mut session, brief_help, program } = options;
    let effective = option_words(&session);
    let overridden =
        requested.chunks(2).filter(|option| !effective.chunks(2).any(|it| it == *option));
    let reason = "is ignored, because the recording's `# kmu:` line overrides it";
    let warnings = overridden.map(|option| format!("{} {reason}", option.join(" "))).collect();
    // The recording's `# fault:` lines may be a copy of the `--faults` file. If so, ignore the
    // file, so that its faults aren't injected twice.
    session.faults.take_if(|file| faults_in(file).is_some_and(|it| session.fault.ends_with(&it)));
    session.clock.get_or_insert(ClockChoice::Virtual);
    let mut options = Options { ephemeral: true, warn: |_| {}, ..session.cluster() };
    let cluster_line = plan.values_of("cluster").next().map(|(line, _)| line);
    let shared = session.faults.as_deref().and_then(faults_in).unwrap_or_default();
    let faults = InjectedFaults { faults: session.fault.clone(), lines, shared, cluster_line };
    let file = cluster_line.map(|line| embedded_file(&cluster, line, &options)).transpose()?;
    if let Some(file) = &file {
        options.cluster_file = Some(file.path().to_owned());
    }
    let opened = open(options).map_err(|error| match error {
        Error::Invalid(reason) => Diagnostic::without_line(reason),
        error => cluster_start_error(&error),
    })?;
    let output =
        OutputFormat::new(opened.settings.firmware, opened.settings.vendor, session.indent)
            .with_brief_help(brief_help)
            .with_program(program.as_deref());
    Ok(Setup { opened, output, warnings, faults, servers })
}

pub fn cluster_start_error(error: &dyn std::error::Error) -> Diagnostic {
    Diagnostic::without_line(format!("can't start the recording's cluster: {error}"))
}

/// Writes `text`, the contents of a recording's `# cluster:` lines, to a temporary cluster file and
/// checks that the file is valid. Validation errors are reported at line number `line`.
fn embedded_file(text: &str, line: usize, options: &Options) -> Result<NamedTempFile, Diagnostic> {
    check_files(text).map_err(|reason| Diagnostic::at(line, reason))?;
    // Paths in a cluster file are relative to that file, so create it in the scratch directory,
    // next to the session's files.
    let mut file = NamedTempFile::new_in(".").map_err(Diagnostic::system)?;
    file.write_all(text.as_bytes()).map_err(Diagnostic::system)?;
    cluster_file::read(file.path(), options)
        .map_err(|error| Diagnostic::at(line, format!("the cluster that begins here: {error}")))?;
    Ok(file)
}

/// Rejects `# cluster:` lines whose quorum key paths may lead outside the scratch directory.
fn check_files(cluster: &str) -> Result<(), EscapingPath> {
    // Invalid TOML is accepted here, because `cluster_file::read` reports it afterward.
    let Ok(table) = cluster.parse::<toml::Table>() else { return Ok(()) };
    let users = table.get("user").and_then(toml::Value::as_array);
    let files = users.into_iter().flatten().filter_map(|user| user.get("quorum_public_key"));
    files.filter_map(toml::Value::as_str).try_for_each(check_path)
}

/// Parses the value of a `# server:` line.
fn server(value: &str) -> Result<ServerEntry, SettingError> {
    let words = words::split(value).unwrap_or_default();
    let port = words.get(2).map_or(Ok(PORT), |port| port.parse());
    match (words.first(), port) {
        (Some(name), Ok(port)) if words.len() <= 3 => {
            let hostname = words.get(1).unwrap_or(name).to_string();
            Ok(ServerEntry { name: name.to_string(), hostname, port })
        }
        _ => Err(SettingError::InvalidServer),
    }
}

impl RecordedOptions {
    /// Applies the options of a `# kmu:` line.
    fn add(&mut self, words: &str) -> Result<(), SettingError> {
        // Turn off clap's environment variable fallbacks, so that only the options written in the
        // `# kmu:` line are parsed.
        let command = Self::command().mut_args(|option| option.env(Resettable::Reset));
        let matches = command.try_get_matches_from(words.split_ascii_whitespace())?;
        let Self { session: added, brief_help, program } = Self::from_arg_matches(&matches)?;
        if added.cluster.is_some() || added.faults.is_some() {
            return Err(SettingError::LocalFile);
        }

        self.brief_help |= brief_help;
        self.program = program.or(self.program.take());
        let session = &mut self.session;
        session.seed = added.seed.or(session.seed);
        session.clock = added.clock.or(session.clock);
        session.indent = added.indent.or(session.indent);
        if added.profile.is_some() || added.dialect.is_some() {
            (session.profile, session.dialect) = (added.profile, added.dialect);
        }
        session.fault.extend(added.fault);
        Ok(())
    }
}
