//! The session and cluster options that both the command line and a recording can set.

use std::path::{Path, PathBuf};

use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};

use crate::shell::warn;
use crate::tools::catalog::find_command;
use crate::tools::key_mgmt_util::commands::nearest_name;
use crate::tools::key_mgmt_util::output::Indent;
use kmu_cluster_setup::{DIALECTS, Options, PROFILES, Profile, Word, environment, fault_words};
use kmu_hsm::settings::{Firmware, Node, Settings};

/// Options that set up a session, such as `--seed`. They come from the command line or from a
/// recording's `# kmu:` line. Some can also be set by environment variables.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct SessionOptions {
    /// Read the cluster's nodes, users and policy from a file
    #[arg(long, hide_short_help = true, value_name = "FILE", env = environment::CLUSTER, global = true)]
    pub cluster: Option<PathBuf>,

    /// Generate the same keys on every run; such keys are not secret
    #[arg(long, hide_short_help = true, value_name = "N")]
    pub seed: Option<u64>,

    /// The clock to use [default: virtual with --seed, system otherwise]
    #[arg(long, hide_short_help = true, value_name = "CLOCK", env = environment::CLOCK)]
    pub clock: Option<ClockChoice>,

    /// Inject a fault, such as 'node 1 down' (repeatable)
    #[arg(long, hide_short_help = true, value_name = "FAULT")]
    pub fault: Vec<String>,

    /// Inject the faults listed in a file, which is reread before every command
    #[arg(long, hide_short_help = true, value_name = "FILE", env = environment::FAULTS)]
    pub faults: Option<PathBuf>,

    /// The vendor and version to emulate [default: from the program name, or aws-classic]
    #[arg(
        long,
        hide_short_help = true,
        value_name = "PROFILE",
        env = environment::PROFILE,
        value_parser = one_of(&PROFILES),
        global = true
    )]
    pub profile: Option<Profile>,

    /// Which tool version's output to print [default: from the profile]
    #[arg(
        long,
        hide_short_help = true,
        value_name = "DIALECT",
        env = environment::DIALECT,
        value_parser = one_of(&DIALECTS),
        global = true
    )]
    pub dialect: Option<Firmware>,

    /// How to indent output [default: blanks for classic, tab for v3]
    #[arg(long, hide_short_help = true, value_name = "INDENT")]
    pub indent: Option<Indent>,

    /// The vendor and version to emulate according to the program's name. Set if kmu was invoked
    /// under a real tool's name, such as `key_mgmt_util`.
    #[arg(skip)]
    pub program_profile: Option<Profile>,
}

/// Returns a clap parser that accepts the names in `words` and lists their descriptions in the
/// help.
fn one_of<T: Copy + Send + Sync>(words: &'static [Word<T>]) -> impl TypedValueParser<Value = T> {
    let possible = |word: &Word<T>| PossibleValue::new(word.name).help(word.description);
    PossibleValuesParser::new(words.iter().map(possible)).try_map(|name| {
        let known = words.iter().find(|word| word.name == name);
        known.map(|word| word.value).ok_or("unknown value")
    })
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ClockChoice {
    /// The system clock
    System,
    /// Simulated time: waits return immediately
    Virtual,
}

impl SessionOptions {
    /// Converts these options to the `Options` for opening a cluster. The result uses the default
    /// storage location.
    pub fn cluster(&self) -> Options {
        Options {
            cluster_file: self.cluster.clone(),
            profile: self.profile,
            firmware: self.dialect,
            program: self.program_profile,
            seed: self.seed,
            virtual_clock: self.clock.map(|clock| clock == ClockChoice::Virtual),
            faults: self.fault.clone(),
            faults_file: self.faults.clone(),
            find_command,
            warn,
            ..Options::default()
        }
    }

    /// The value of `--profile`, as the command line spells it.
    pub fn profile_name(&self) -> Option<&'static str> {
        name_in(&PROFILES, self.profile?)
    }

    /// The value of `--dialect`, as the command line spells it.
    pub fn dialect_name(&self) -> Option<&'static str> {
        name_in(&DIALECTS, self.dialect?)
    }
}

/// Makes the `--cluster` and `--faults` paths absolute, for a session that runs in another directory.
pub(crate) fn with_absolute_paths(session: &SessionOptions, start_dir: &Path) -> SessionOptions {
    let mut session = session.clone();
    session.cluster = session.cluster.map(|file| start_dir.join(file));
    session.faults = session.faults.map(|file| start_dir.join(file));
    session
}

/// Returns the command-line arguments to write in the `# kmu:` line.
pub(crate) fn option_words(session: &SessionOptions) -> Vec<String> {
    let options = [
        ("--seed", session.seed.map(|seed| seed.to_string())),
        ("--profile", session.profile_name().map(str::to_owned)),
        ("--dialect", session.dialect_name().map(str::to_owned)),
        ("--indent", name_of(session.indent)),
        ("--clock", name_of(session.clock)),
    ];

    let mut words = Vec::new();
    for (name, value) in options {
        if let Some(value) = value {
            words.extend([name.to_owned(), value]);
        }
    }
    words
}

fn name_of<T: ValueEnum>(value: Option<T>) -> Option<String> {
    Some(value?.to_possible_value()?.get_name().to_owned())
}

fn name_in<T: PartialEq>(words: &[Word<T>], value: T) -> Option<&'static str> {
    words.iter().find(|word| word.value == value).map(|word| word.name)
}

/// Whether `line` is a valid fault specification, assuming that every node ID exists.
pub fn is_fault(line: &str) -> bool {
    let nodes = (0..=u8::MAX).map(Node::new).collect();
    fault_words::apply(line, &mut Settings { nodes, ..Settings::default() }, find_command).is_ok()
}

/// Returns an error if the target of a `--fault` is a misspelled command.
pub(crate) fn misspelled_command(fault: &str) -> Option<String> {
    let (target, _) = fault.split_once(':')?;
    let is_valid_target = is_fault(&format!("{target}: down"));
    if is_valid_target {
        return None;
    }

    let command = find_command(nearest_name(target.trim())?)?;
    Some(format!("--fault: unknown command {target:?}; did you mean {command}?"))
}

/// Collapses the whitespace in a fault line. Returns `None` for an empty line or a comment.
pub(crate) fn normalized_fault(line: &str) -> Option<String> {
    let fault = line.split_whitespace().collect::<Vec<_>>().join(" ");
    if fault.is_empty() || fault.starts_with('#') { None } else { Some(fault) }
}
