//! Parses kmu's positional arguments, such as `scriptfile FILE`. They select which tool to run and
//! where it reads commands from.

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use crate::shell::inspect;
use crate::tools::cloudhsm_cli;
use crate::tools::cloudhsm_mgmt_util::NAMES;
use crate::tools::cloudhsm_mgmt_util::wording::Wording;
use crate::tools::common::start::RawArguments;
use crate::tools::key_mgmt_util::run::InputMode;
use crate::tools::key_mgmt_util::{NAME as AWS_NAME, commands};

/// The real `key_mgmt_util`'s internal name. It is accepted as a prefix, as in
/// `kmu Cfm3Util singlecmd ...`.
pub const NAME: &str = "Cfm3Util";

/// The name of the client in Azure's package.
pub const AZURE_NAME: &str = "azcloudhsm_util";

pub const SINGLE_COMMAND: &str = "singlecmd";

/// The arguments that select a `key_mgmt_util` mode. `key_mgmt_util` by itself opens the prompt.
pub const MODES: [&str; 3] = [SINGLE_COMMAND, "scriptfile", AWS_NAME];

#[derive(Debug, PartialEq, Eq)]
pub enum RunMode {
    KeyMgmtUtil(InputMode),
    /// Runs `cloudhsm_mgmt_util`. Holds the wording of its messages (such as AWS's or Azure's), and
    /// the configuration file, if one was given.
    CloudhsmMgmtUtil(Wording, Option<PathBuf>),
    CloudhsmCli(RawArguments),
    /// The positional arguments don't form a valid mode. Holds the error message.
    Unknown(String),
}

impl RunMode {
    /// Parses the run mode from the positional arguments, skipping any leading `key_mgmt_util`,
    /// `azcloudhsm_util` or `Cfm3Util`.
    pub fn from_words(words: &[OsString]) -> Self {
        let Some((first, rest)) = words.split_first() else {
            return Self::KeyMgmtUtil(InputMode::Lines);
        };

        if let Some(wording) = mgmt_util_wording(first) {
            return match rest {
                [] => Self::CloudhsmMgmtUtil(wording, None),
                [file] => Self::CloudhsmMgmtUtil(wording, Some(file.into())),
                _ => Self::not_one_file(first, rest),
            };
        }

        match &*first.to_string_lossy() {
            NAME | AWS_NAME | AZURE_NAME => Self::from_words(rest),
            SINGLE_COMMAND => Self::KeyMgmtUtil(InputMode::Single(RawArguments(rest.to_vec()))),
            cloudhsm_cli::NAME => Self::CloudhsmCli(RawArguments(rest.to_vec())),
            "scriptfile" => match rest {
                [file] => Self::KeyMgmtUtil(InputMode::Script(file.into())),
                _ => Self::not_one_file(first, rest),
            },
            unknown => Self::Unknown(unknown_mode(unknown)),
        }
    }

    fn not_one_file(mode: &OsStr, arguments: &[OsString]) -> Self {
        let mode = mode.display();
        let count = arguments.len();
        Self::Unknown(format!("{mode} takes one file, but got {count} arguments"))
    }
}

/// If `name` is one of the names for `cloudhsm_mgmt_util`, returns which vendor's messages to use.
pub fn mgmt_util_wording(name: &OsStr) -> Option<Wording> {
    NAMES.iter().find(|(known, _)| name == *known).map(|(_, wording)| *wording)
}

/// Whether the arguments after `word` belong to `key_mgmt_util` or `cloudhsm-cli`.
pub(super) fn starts_tool(word: &OsStr) -> bool {
    word == cloudhsm_cli::NAME || MODES.iter().any(|mode| word == *mode) || is_command(word)
}

/// Whether a word is a `key_mgmt_util` command or the `$` prefix, as in `$ keys`.
pub(super) fn is_command(word: &OsStr) -> bool {
    word == inspect::PREFIX || word.to_str().and_then(commands::find).is_some()
}

fn unknown_mode(word: &str) -> String {
    if commands::find(word).is_some() {
        return format!("to run a single command, use {SINGLE_COMMAND} {word} ...");
    }
    match commands::advice_for(word) {
        Some(advice) => format!("unknown command {word:?}; {advice}"),
        None => format!("unknown mode {word:?}"),
    }
}
