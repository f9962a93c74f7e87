//! The session and cluster options that both the command line and a recording can set.

use std::path::PathBuf;

use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};

use crate::shell::warn;
use crate::tools::find_command;
use crate::tools::key_mgmt_util::output::Indent;
use kmu_cluster_setup::{DIALECTS, Options, PROFILES, Profile, Word, environment};
use kmu_hsm::settings::Firmware;

/// The options of a session, which recordings have, too.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct SessionOptions {
    /// Read the nodes, users and policy of the cluster from a file
    #[arg(long, hide_short_help = true, value_name = "FILE", env = environment::CLUSTER, global = true)]
    pub cluster: Option<PathBuf>,

    /// Make the same keys every time; they are not secret
    #[arg(long, hide_short_help = true, value_name = "N")]
    pub seed: Option<u64>,

    /// With virtual, waiting takes no time [default: virtual with --seed, system otherwise]
    #[arg(long, hide_short_help = true, value_name = "CLOCK")]
    pub clock: Option<ClockChoice>,

    /// Break something, such as 'node 1 down'; repeatable
    #[arg(long, hide_short_help = true, value_name = "FAULT")]
    pub fault: Vec<String>,

    /// Read faults from a file, again before every command
    #[arg(long, hide_short_help = true, value_name = "FILE", env = environment::FAULTS)]
    pub faults: Option<PathBuf>,

    /// Imitate another vendor's or version's tool [default: by the program's name, or aws-classic]
    #[arg(
        long,
        hide_short_help = true,
        value_name = "PROFILE",
        env = environment::PROFILE,
        value_parser = one_of(&PROFILES),
        global = true
    )]
    pub profile: Option<Profile>,

    /// Print the output of the older or the newer tool [default: the profile's]
    #[arg(
        long,
        hide_short_help = true,
        value_name = "DIALECT",
        env = environment::DIALECT,
        value_parser = one_of(&DIALECTS),
        global = true
    )]
    pub dialect: Option<Firmware>,

    /// Indentation of output [default: blanks in classic, tab in v3]
    #[arg(long, hide_short_help = true, value_name = "INDENT")]
    pub indent: Option<Indent>,

    /// The profile that belongs to the name of the program.
    #[arg(skip)]
    pub name: Option<Profile>,
}

/// Reads a word of a table, and explains each in the help.
fn one_of<T: Copy + Send + Sync>(words: &'static [Word<T>]) -> impl TypedValueParser<Value = T> {
    let possible = |word: &Word<T>| PossibleValue::new(word.name).help(word.description);
    PossibleValuesParser::new(words.iter().map(possible)).try_map(|name| {
        let known = words.iter().find(|word| word.name == name);
        known.map(|word| word.value).ok_or("it is unknown")
    })
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ClockChoice {
    /// The system's clock
    System,
    /// Simulated time: waits return immediately
    Virtual,
}

impl SessionOptions {
    /// The options for the cluster, without the place of its state.
    pub fn cluster(&self) -> Options {
        Options {
            cluster_file: self.cluster.clone(),
            profile: self.profile,
            firmware: self.dialect,
            program: self.name,
            seed: self.seed,
            virtual_clock: self.clock.map(|clock| clock == ClockChoice::Virtual),
            faults: self.fault.clone(),
            faults_file: self.faults.clone(),
            find_command,
            warn,
            ..Options::default()
        }
    }
}
