//! Tells `kmu run` about a tool's command line that was refused before the tool started.

use std::ffi::{OsStr, OsString};
use std::path::Path;

use clap::CommandFactory;

use super::Cli;
use super::mode::{self, MODES};
use crate::shell::input::words::{Word, asks_for_help};
use crate::tools::key_mgmt_util::{secrets, tool};
use crate::tools::{cloudhsm_cli, cloudhsm_mgmt_util, key_mgmt_util};
use kmu_cluster_setup::run::journal::Argument;
use kmu_cluster_setup::{Options, Profile, environment};

/// Notes a command line as rejected, if it would have used the cluster of a run. `options` are
/// kmu's own, and `words` are the other arguments.
pub fn note(program: &OsStr, options: &[OsString], words: &[OsString]) {
    let Some(run) = cluster(options).run() else { return };
    // The tool is named by the first word, as in `kmu cloudhsm-cli`, or else by the program.
    let (name, arguments) = match words.split_first() {
        Some((first, rest)) if is_tool(first) => (first.as_os_str(), rest),
        _ => (program, words),
    };
    let arguments: Vec<_> =
        arguments.iter().map(|word| Word::new(word.to_string_lossy().into())).collect();

    if !is_tool_command(name, &arguments) {
        return;
    }

    let tool_name = Path::new(name).file_stem().unwrap_or_default();
    if tool_name == cloudhsm_cli::NAME {
        run.note_rejection(cloudhsm_cli::NAME, cloudhsm_cli::journal::arguments(&arguments));
    } else if mode::mgmt_util_wording(tool_name).is_some() {
        run.note_rejection(cloudhsm_mgmt_util::NAME, mgmt_util_arguments(&arguments));
    } else {
        run.note_rejection(key_mgmt_util::NAME, key_mgmt_util_arguments(&arguments));
    }
}

/// Whether the arguments of the program `name` neither ask for help nor name a kmu subcommand.
fn is_tool_command(name: &OsStr, arguments: &[Word]) -> bool {
    let is_help =
        arguments.first().is_some_and(|word| word.as_str() == "help" || asks_for_help(word));
    let is_for_kmu = !is_tool(name) && has_subcommand(arguments);
    !is_help && !is_for_kmu
}

/// Whether a subcommand comes first, apart from unknown options and their values.
fn has_subcommand(arguments: &[Word]) -> bool {
    let kmu = Cli::command();
    let mut follows_option = false;
    for word in arguments.iter().map(|word| word.as_str()) {
        if kmu.find_subcommand(word).is_some() {
            return true;
        }

        let starts_tool = mode::starts_tool(word.as_ref()) || is_tool(word.as_ref());
        let may_be_value = follows_option && !starts_tool;
        let is_option = word.starts_with('-');
        if !is_option && !may_be_value {
            return false;
        }
        follows_option = is_option;
    }
    false
}

fn is_tool(word: &OsStr) -> bool {
    // A tool's configuration file is named after it.
    Profile::of_program(word).is_some()
        && Path::new(word).extension().is_none_or(|extension| extension != "cfg")
}

/// The cluster that kmu's `options` select. clap can't tell, because it stops at an invalid option.
fn cluster(options: &[OsString]) -> Options {
    Options {
        state: state_option(options).or_else(|| environment::variable(environment::STATE)),
        ephemeral: options.iter().any(|option| option == "--ephemeral"),
        ..Options::default()
    }
}

/// The value of `--state DIR` or `--state=DIR`.
fn state_option(options: &[OsString]) -> Option<OsString> {
    for (index, option) in options.iter().enumerate() {
        if option == "--state" {
            return options.get(index + 1).cloned();
        }
        if let Some(value) = option.to_str().and_then(|text| text.strip_prefix("--state=")) {
            return Some(value.into());
        }
    }
    None
}

/// Masks everything but the name of the first known command.
fn mgmt_util_arguments(words: &[Word]) -> Vec<Argument> {
    match words.iter().find(|word| cloudhsm_mgmt_util::is_command(word)) {
        Some(command) => vec![Argument::Text(command.to_string()), Argument::Secret],
        None => vec![Argument::Secret],
    }
}

/// Masks the words up to the first known command, except for a mode, and the rest as usual.
fn key_mgmt_util_arguments(words: &[Word]) -> Vec<Argument> {
    if words.is_empty() {
        // Show an empty command line like an unknown command.
        return tool::journal_arguments(words, secrets::secrecy(words));
    }

    let start = words.iter().position(|word| key_mgmt_util::commands::find(word).is_some());
    let (leading, command) = words.split_at(start.unwrap_or(words.len()));

    let mut shown = mask_all_but_modes(leading);

    if !command.is_empty() {
        shown.extend(tool::journal_arguments(command, secrets::secrecy(command)));
    }
    shown
}

fn mask_all_but_modes(words: &[Word]) -> Vec<Argument> {
    let mut shown = Vec::new();
    for word in words {
        let is_mode = MODES.contains(&word.as_str());
        shown.push(if is_mode { Argument::Text(word.to_string()) } else { Argument::Secret });
    }
    // One mask stands for a whole run of masked words.
    shown.dedup();
    shown
}
