//! Starts a cluster from a recording's settings.

use std::ffi::OsString;
use std::io::Write;

use clap::builder::Resettable;
use clap::{CommandFactory, FromArgMatches, Parser};
use tempfile::NamedTempFile;

use super::context::ReplayContext;
use super::error::SettingError;
use super::files::create_files;
use super::header::faults_in;
use super::plan::{Plan, Setting};
use crate::harness::Diagnostic;
use crate::harness::faults::InjectedFaults;
use crate::harness::paths::{EscapingPath, check_path};
use crate::harness::scratch_dir::ScratchDir;
use crate::session_options::{ClockChoice, SessionOptions, option_words};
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
    let mut settings = CombinedSettings::new(context.session.clone());
    for setting in &plan.settings {
        settings
            .apply(setting, context, directory)
            .map_err(|error| Diagnostic::at(setting.line, error))?;
    }
    let RecordedOptions { mut session, brief_help, program } = settings.options;
    let warnings = override_warnings(&context.session, &session);

    ignore_copied_faults_file(&mut session);
    let cluster_line = plan.values_of("cluster").next().map(|(line, _)| line);
    let faults = InjectedFaults {
        faults: session.fault.clone(),
        lines: settings.fault_lines,
        shared: session.faults.as_deref().and_then(faults_in).unwrap_or_default(),
        cluster_line,
    };

    session.clock.get_or_insert(ClockChoice::Virtual);
    let opened = open_cluster(&session, &settings.cluster, cluster_line)?;

    let output =
        OutputFormat::new(opened.settings.firmware, opened.settings.vendor, session.indent)
            .with_brief_help(brief_help)
            .with_program(program.as_deref());
    Ok(Setup { opened, output, warnings, faults, servers: settings.servers })
}

/// Ignores the `--faults` file if the recording's `# fault:` lines are a copy of it, so that its
/// faults aren't injected twice.
fn ignore_copied_faults_file(session: &mut SessionOptions) {
    if let Some(file_faults) = session.faults.as_deref().and_then(faults_in)
        && session.fault.ends_with(&file_faults)
    {
        session.faults = None;
    }
}

/// Opens an in-memory cluster. If the recording has `# cluster:` lines, `cluster_text` is their
/// contents and `cluster_line` is the number of the first one.
fn open_cluster(
    session: &SessionOptions,
    cluster_text: &str,
    cluster_line: Option<usize>,
) -> Result<Opened, Diagnostic> {
    let mut options = Options { ephemeral: true, warn: |_| {}, ..session.cluster() };
    // Dropping this deletes the file, so it must outlive `open`.
    let cluster_file;
    if let Some(line) = cluster_line {
        cluster_file = embedded_file(cluster_text, line, &options)?;
        options.cluster_file = Some(cluster_file.path().to_owned());
    }

    open(options).map_err(|error| match error {
        Error::Invalid(reason) => Diagnostic::without_line(reason),
        error => cluster_start_error(&error),
    })
}

/// The options from the command line, with the recording's settings applied to them.
struct CombinedSettings {
    options: RecordedOptions,
    /// The line number of each fault in `options`; `None` for one from the command line.
    fault_lines: Vec<Option<usize>>,
    /// The cluster file that the `# cluster:` lines form.
    cluster: String,
    servers: Vec<ServerEntry>,
}

impl CombinedSettings {
    fn new(session: SessionOptions) -> Self {
        Self {
            fault_lines: vec![None; session.fault.len()],
            options: RecordedOptions { session, ..RecordedOptions::default() },
            cluster: String::new(),
            servers: Vec::new(),
        }
    }

    /// Applies one of the recording's settings.
    fn apply(
        &mut self,
        setting: &Setting,
        context: &ReplayContext<'_>,
        directory: &ScratchDir,
    ) -> Result<(), SettingError> {
        let Setting { line, name, value } = setting;
        match name.as_str() {
            "kmu" => self.options.add(value)?,
            "cluster" => self.cluster += &format!("{value}\n"),
            "fault" => self.options.session.fault.push(value.clone()),
            "server" => self.servers.push(server(value)?),
            // These commands run later, once the cluster is open.
            "before" => {}
            // `copy`, `file` and `hex`.
            _ => create_files(directory, name, value, context)?,
        }

        // Attribute any new faults to this line. A `# kmu:` line can add several.
        self.fault_lines.resize(self.options.session.fault.len(), Some(*line));
        Ok(())
    }
}

/// Returns a warning for each `requested` option that isn't in effect.
fn override_warnings(requested: &SessionOptions, effective: &SessionOptions) -> Vec<String> {
    let reason = "is ignored, because the recording's `# kmu:` line overrides it";
    let effective = option_words(effective);
    let mut warnings = Vec::new();
    for name_and_value in option_words(requested).chunks(2) {
        if !effective.chunks(2).any(|option| option == name_and_value) {
            warnings.push(format!("{} {reason}", name_and_value.join(" ")));
        }
    }
    warnings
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
    let mut file = NamedTempFile::new_in(".")?;
    file.write_all(text.as_bytes())?;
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
    let (name, host, port) = match words.as_slice() {
        [name] => (name, name, PORT),
        [name, host] => (name, host, PORT),
        [name, host, port] => (name, host, port.parse().map_err(|_| SettingError::InvalidServer)?),
        _ => return Err(SettingError::InvalidServer),
    };
    Ok(ServerEntry { name: name.to_string(), hostname: host.to_string(), port })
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
        // The profile and the dialect are replaced as a pair.
        if added.profile.is_some() || added.dialect.is_some() {
            session.profile = added.profile;
            session.dialect = added.dialect;
        }
        session.fault.extend(added.fault);
        Ok(())
    }
}
