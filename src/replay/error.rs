//! Why a line of a recording can't be replayed. A `Diagnostic` adds the line number.

use std::io;

use crate::harness::paths::EscapingPath;
use crate::harness::scratch_dir::FileError;
use crate::shell::inspect;

/// Why a command can't be sent to the shell.
#[derive(Debug, thiserror::Error)]
pub enum InputError {
    #[error("can't replay a password that contains a line break")]
    LineBreak,
    #[error("can't replay an argument that contains both kinds of quotes")]
    MixedQuotes,
}

/// An invalid `# NAME: VALUE` line.
#[derive(Debug, thiserror::Error)]
pub enum SettingError {
    #[error("unknown setting {0:?}; write \"# kmu: --{0} …\"")]
    OptionAsSetting(String),
    #[error(
        "unknown setting {name:?}; did you mean {suggestion}? If this is a comment, start it with \
         ##"
    )]
    Misspelled { name: String, suggestion: &'static str },
    #[error("the {0} setting must come before the first prompt")]
    AfterFirstPrompt(String),
    #[error("unknown item {name:?}; expected one of {choices}")]
    UnknownItem { name: String, choices: String },
    #[error("{0} must be either exact or free")]
    ItemWithoutRole(String),
    #[error("expected \"# server: NAME [HOST [PORT]]\"")]
    InvalidServer,
    #[error("{}", first_line(.0))]
    InvalidOptions(#[from] clap::Error),
    #[error(
        "a recording can't refer to local files with --cluster or --faults; use # cluster: and \
         # fault: lines"
    )]
    LocalFile,
    #[error("expected a file name after \"# {setting}:\"")]
    MissingName { setting: String },
    #[error("expected pairs of hexadecimal digits")]
    InvalidHex,
    #[error(transparent)]
    File(#[from] FileError),
}

/// Why a `$` line can't be run.
#[derive(Debug, thiserror::Error)]
pub enum InspectError {
    #[error(transparent)]
    EscapingPath(#[from] EscapingPath),
    #[error("$ keys works only in a recording of key_mgmt_util without `# kmu: --program`")]
    KeysUnavailable,
    #[error("running programs requires --allow-shell")]
    ProgramsNotAllowed,
    #[error("can't replay {line:?}: a $ line must be $ openssl ARGS, {}", inspect::usage())]
    Unsupported { line: String },
    #[error("openssl: {0}")]
    Openssl(io::Error),
}

/// Returns clap's message without the usage text that follows it.
fn first_line(error: &clap::Error) -> String {
    error.to_string().lines().next().unwrap_or_default().to_owned()
}
