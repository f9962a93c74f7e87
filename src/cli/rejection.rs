//! Tells `kmu run` about a tool's command line that was refused before the tool started.

use std::ffi::{OsStr, OsString};
use std::path::Path;

use clap::CommandFactory;

use super::Cli;
use super::mode::{self, MODES};
use crate::shell::input::words::Word;
use crate::shell::tool::asks_for_help;
use crate::tools::key_mgmt_util::{secrets, tool};
use crate::tools::{cloudhsm_cli, cloudhsm_mgmt_util, key_mgmt_util};
use kmu_cluster_setup::run::journal::Argument;
use kmu_cluster_setup::{Options, Profile, environment};

/// Notes a command line as rejected, if it would have used the cluster of a run. `options` are kmu's
/// own, and `words` are the other arguments.
pub fn note(program: &OsStr, options: &[OsString], words: &[OsString]) {
    let Some(run) = cluster(options).run() else { return };
    let (name, words) = match words.split_first() {
        Some((first, rest)) if is_tool(first) => (first.as_os_str(), rest),
        _ => (program, words),
    };
    let words: Vec<_> = words.iter().map(|it| Word::new(it.to_string_lossy().into())).collect();
    let is_subcommand = |word: &Word| Cli::command().find_subcommand(word.as_str()).is_some();
    let is_help = |word: &Word| word.as_str() == "help" || asks_for_help(word);
    if words.first().is_some_and(is_help) || !is_tool(name) && words.iter().any(is_subcommand) {
        return;
    }
    let name = Path::new(name).file_stem().unwrap_or_default();
    if name == cloudhsm_cli::NAME {
        run.note_rejection(cloudhsm_cli::NAME, cloudhsm_cli::journal::arguments(&words));
    } else if mode::mgmt_util_wording(name).is_some() {
        let is_known = |word: &&Word| cloudhsm_mgmt_util::is_command(word);
        let command = words.iter().find(is_known).map(|it| Argument::Text(it.to_string()));
        let shown = command.into_iter().chain([Argument::Secret]).collect();
        run.note_rejection(cloudhsm_mgmt_util::NAME, shown);
    } else {
        run.note_rejection(key_mgmt_util::NAME, key_mgmt_util_arguments(&words));
    }
}

fn is_tool(word: &OsStr) -> bool {
    // A tool's configuration file is named after it.
    Profile::of_program(word).is_some() && Path::new(word).extension().is_none_or(|it| it != "cfg")
}

/// The cluster that kmu's `options` select. clap can't tell, because it stops at an invalid option.
fn cluster(options: &[OsString]) -> Options {
    let state = options.iter().enumerate().find_map(|(at, option)| match option.to_str()? {
        "--state" => options.get(at + 1).cloned(),
        option => option.strip_prefix("--state=").map(OsString::from),
    });
    Options {
        state: state.or_else(|| environment::variable(environment::STATE)),
        ephemeral: options.iter().any(|option| option == "--ephemeral"),
        ..Options::default()
    }
}

/// Masks the words up to the first known command, except for a mode, and the rest as usual.
fn key_mgmt_util_arguments(words: &[Word]) -> Vec<Argument> {
    let start = words.iter().position(|word| key_mgmt_util::commands::find(word).is_some());
    let (leading, command) = words.split_at(start.unwrap_or(words.len()));
    let mode = |word: &Word| match MODES.contains(&word.as_str()) {
        true => Argument::Text(word.to_string()),
        false => Argument::Secret,
    };
    let mut shown: Vec<_> = leading.iter().map(mode).collect();
    shown.dedup();
    if !command.is_empty() || shown.is_empty() {
        shown.extend(tool::journal_arguments(command, secrets::secrecy(command)));
    }
    shown
}
