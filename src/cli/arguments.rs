//! Parses kmu's command line.
//!
//! The *mode* is the positional argument that selects what to run, such as `singlecmd` or
//! `cloudhsm-cli`. The program name can also select a tool. kmu's own options may come before the
//! mode, and usually after it too. With `cloudhsm-cli`, they must come first.

use std::ffi::{OsStr, OsString};
use std::path::Path;

use clap::builder::Resettable;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::parser::ValueSource;
use clap::{Arg, Command, CommandFactory, FromArgMatches};

use super::mode::{self, NAME, is_command};
use super::own_options::{self, Split, UnknownOptions};
use super::{Cli, TEST, rejection};
use crate::run;
use crate::shell::output::messages::{exit_with, exit_with_status};
use crate::tools::cloudhsm_cli;
use kmu_cluster_setup::{Profile, environment};

/// The subcommands whose last arguments are another program's command line.
const TAKES_PROGRAM: [&str; 2] = ["run", "sweep"];

/// What other test runners call `--bless`.
const BLESS_SYNONYMS: [&str; 5] = ["-u", "--update", "--accept", "--overwrite", "--regenerate"];

/// What people who look for `kmu cluster copy` may try instead.
const COPY_SYNONYMS: [&str; 2] = ["backup", "restore"];

impl Cli {
    /// Parses the process's arguments, or exits after printing the help, the version or a usage
    /// error.
    pub fn from_process(arguments: Vec<OsString>) -> Self {
        let program_profile = arguments.first().and_then(|name| Profile::of_program(name));
        let arguments = without_client_name(with_tool_as_mode(arguments));
        let mut cli = Self::parse_or_exit(&arguments);

        // Under a real tool's name, the trailing arguments belong to the tool.
        if program_profile.is_none() {
            cli = cli.with_trailing_options(&arguments).with_shorthands_expanded(&arguments);
        }

        // `kmu azcloudhsm_util` implies the Azure profile, unless another one was chosen.
        if cli.words().first().is_some_and(|word| word == mode::AZURE_NAME) {
            cli.session.profile.get_or_insert(Profile::Azure);
        }
        cli.session.program_profile = program_profile;
        cli
    }

    /// If kmu's options follow the mode, as in `kmu singlecmd findKey --strict`, parses `arguments`
    /// again with those options first.
    fn with_trailing_options(self, arguments: &[OsString]) -> Self {
        // The options of `cloudhsm-cli` look like kmu's.
        if self.mode.first().is_some_and(|mode| mode == cloudhsm_cli::NAME) {
            return self;
        }
        let Split { options, others } = own_options::split(&self.mode, UnknownOptions::AreKmus);
        if options.is_empty() {
            return self;
        }

        // `self.mode` holds the end of the command line: the mode and every word after it.
        let mode_start = arguments.len() - self.mode.len();
        let (program, before_mode) = arguments[..mode_start].split_at(1);
        exit_if_invalid(program, &options);
        Self::parse_or_exit(&[program, &options, before_mode, &others].concat())
    }

    /// Reads `kmu findKey` and `kmu help findKey` as `singlecmd`, and `kmu help replay` as
    /// `kmu replay --help`.
    fn with_shorthands_expanded(mut self, arguments: &[OsString]) -> Self {
        let is_help = self.mode.first().is_some_and(|word| word == "help");
        let subject = if is_help { &self.mode[1..] } else { &self.mode[..] };

        if subject.first().is_some_and(|word| is_command(word)) {
            self.mode.insert(0, mode::SINGLE_COMMAND.into());
        } else if is_help {
            let program = &arguments[..1];
            return Self::parse_or_exit(&[program, subject, &["--help".into()]].concat());
        }
        self
    }

    /// Parses the arguments, or exits after printing the help, the version or a usage error.
    fn parse_or_exit(arguments: &[OsString]) -> Self {
        let error = match Self::parse_with_environment(arguments) {
            Ok(cli) => return cli,
            Err(error) => error,
        };

        // An option that a subcommand such as `record` doesn't know may be one of kmu's. After
        // `run` or `sweep`, though, it may belong to the user's program.
        let subcommand = subcommand_name(arguments).unwrap_or_default();
        let may_be_kmu_option = error.kind() == ErrorKind::UnknownArgument
            && !TAKES_PROGRAM.contains(&subcommand.as_str());
        if !may_be_kmu_option {
            exit_with_usage(error, arguments, &subcommand);
        }

        // Try again with kmu's options moved to the front.
        let (program, rest) = arguments.split_at(1);
        let Split { options, others } = own_options::split(rest, UnknownOptions::Stay);
        let reordered = [program, &options, &others].concat();
        Self::parse_with_environment(&reordered)
            .unwrap_or_else(|error| exit_with_usage(error, &reordered, &subcommand))
    }

    /// Parses the arguments, with defaults from environment variables. Under `kmu run`, that
    /// includes the variables that the user's program has dropped.
    fn parse_with_environment(arguments: &[OsString]) -> Result<Self, clap::Error> {
        // The first condition spares other commands a parse.
        if arguments.iter().any(|word| word == TEST)
            && subcommand_name(arguments).as_deref() == Some(TEST)
        {
            return Self::parse_test(arguments);
        }

        let command = || Self::command().mut_args(without_empty_variable);
        let mut matches = command().try_get_matches_from(arguments)?;

        // Which variables apply depends on `--state`, so they take a second parse.
        let state = matches.get_one::<OsString>("state").map(OsString::as_os_str);
        if let Some(dropped) = environment::dropped_variables(state) {
            let with_defaults = command().mut_args(|option| {
                let variable = option.get_env().and_then(OsStr::to_str);
                match variable.and_then(|name| dropped.get(name)) {
                    Some(value) => option.default_value(value.as_os_str()),
                    None => option,
                }
            });
            matches = with_defaults.try_get_matches_from(arguments)?;
        }
        Self::from_arg_matches_mut(&mut matches)
    }

    /// Parses the command line of `kmu test`, which ignores kmu's environment variables.
    fn parse_test(arguments: &[OsString]) -> Result<Self, clap::Error> {
        let mut command = Self::command().mut_args(|option| option.env(Resettable::Reset));
        let matches = command.try_get_matches_from_mut(arguments)?;

        let mut cli = Self::from_arg_matches(&matches)?;
        for option in command.get_arguments() {
            let id = option.get_id().as_str();
            let is_given = matches.value_source(id) == Some(ValueSource::CommandLine);
            if is_given && !global_options_used_by(TEST).contains(&id) {
                cli.stray_test_option = Some(match option.get_long() {
                    Some(name) => format!("--{name}"),
                    None => option.to_string(),
                });
            }
        }
        // Under a real tool's name, `-v` would exit with 0 before it could be rejected.
        cli.versions = false;
        Ok(cli)
    }
}

/// Tells `kmu run` that this process's command line was refused.
pub fn note_rejection() {
    let arguments: Vec<_> = std::env::args_os().collect();
    if let Some((program, rest)) = arguments.split_first() {
        let Split { options, others } = own_options::split(rest, UnknownOptions::Stay);
        rejection::note(program, &options, &others);
    }
}

/// Treats an empty environment variable as unset; clap would use it as an empty value.
fn without_empty_variable(option: Arg) -> Arg {
    match option.get_env() {
        Some(name) if environment::counts_as_unset(name) => option.env(Resettable::Reset),
        _ => option,
    }
}

/// Finds the subcommand in a command line that may be invalid.
fn subcommand_name(arguments: &[OsString]) -> Option<String> {
    let matches = Cli::command().ignore_errors(true).try_get_matches_from(arguments).ok()?;
    matches.subcommand_name().map(str::to_owned)
}

/// Parses `options` alone, before they are moved to the front of the command line. If one lacked
/// its value there, clap would take the next word, such as `singlecmd`, for it.
fn exit_if_invalid(program: &[OsString], options: &[OsString]) {
    if !options.is_empty() {
        Cli::parse_or_exit(&[program, options].concat());
    }
}

/// Prints the help, the version or the usage error that `arguments` caused, and exits.
fn exit_with_usage(mut error: clap::Error, arguments: &[OsString], subcommand: &str) -> ! {
    // Reparse without the environment. Otherwise the usage line would list options from
    // environment variables as if they were required.
    let command = Cli::command().mut_args(|option| option.env(Resettable::Reset));
    if let Err(clearer_error) = without_unused_options(command).try_get_matches_from(arguments) {
        error = clearer_error;
    }

    if error.kind() == ErrorKind::UnknownArgument {
        // Remove clap's tip to put `--` before the unknown option. Following it would turn that
        // option into a file name.
        error.remove(ContextKind::Suggested);
        if subcommand == TEST {
            suggest_test_option(&mut error);
        }
    }

    if subcommand == "cluster"
        && let Some(ContextValue::String(unknown)) = error.get(ContextKind::InvalidSubcommand)
        && COPY_SYNONYMS.contains(&unknown.as_str())
    {
        // For `restore`, clap would suggest `reset`, which deletes the cluster.
        error.remove(ContextKind::SuggestedSubcommand);
        let tip = "to back up or restore a cluster, use 'kmu cluster copy FROM TO'";
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    }

    let is_usage_error = error.use_stderr();
    if is_usage_error {
        // `kmu run` passes on its program's status, so it has a distinct one for its own errors.
        if subcommand == "run" {
            exit_with_status(&error, run::Error::STATUS.into());
        }
        note_rejection();
    }
    exit_with(&error)
}

/// Points from an option such as `--update` to `--bless`, and never to an option that `kmu test`
/// rejects.
fn suggest_test_option(error: &mut clap::Error) {
    if let Some(ContextValue::String(unknown)) = error.get(ContextKind::InvalidArg)
        && BLESS_SYNONYMS.contains(&unknown.as_str())
    {
        error.remove(ContextKind::SuggestedArg);
        let tip = "if you meant to overwrite the golden files, the option is '--bless'";
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    } else if let Some(ContextValue::String(similar)) = error.get(ContextKind::SuggestedArg) {
        let name = similar.trim_start_matches('-');
        let is_global = Cli::command().get_arguments().any(|option| option.get_id() == name);
        if is_global && !global_options_used_by(TEST).contains(&name) {
            error.remove(ContextKind::SuggestedArg);
        }
    }
}

/// Hides each global option from the help of the subcommands that accept it but don't use it.
fn without_unused_options(kmu: Command) -> Command {
    let globals: Vec<_> =
        kmu.get_arguments().filter(|option| option.is_global_set()).cloned().collect();
    kmu.mut_subcommands(|subcommand| {
        let used = global_options_used_by(subcommand.get_name());
        let unused = globals.iter().filter(|option| !used.contains(&option.get_id().as_str()));
        // A subcommand's own, hidden copy of an option takes the place of the global one.
        subcommand.args(unused.map(|option| option.clone().hide(true)))
    })
}

fn global_options_used_by(subcommand: &str) -> &'static [&'static str] {
    match subcommand {
        "cluster" => &["cluster", "profile", "state", "output"],
        "record" => &["cluster", "profile", "dialect", "state"],
        "replay" => &["cluster", "profile", "dialect", "output"],
        "run" | "sweep" => &["cluster", "profile", "dialect", "output"],
        TEST => &["output"],
        "translate" => &["cluster"],
        _ => &[],
    }
}

/// Tools other than `key_mgmt_util` are selected by a mode. If kmu was invoked under one of their
/// names, this inserts that name as the mode, after kmu's own options.
fn with_tool_as_mode(arguments: Vec<OsString>) -> Vec<OsString> {
    let Some(tool) = arguments.first().and_then(|name| Path::new(name).file_stem()) else {
        return arguments;
    };

    let (program, words) = arguments.split_at(1);
    let Split { options, others } = if tool == cloudhsm_cli::NAME {
        own_options::split_leading(words)
    } else if mode::mgmt_util_wording(tool).is_some() {
        // This tool has no options, and would take a misspelled one for its configuration file.
        own_options::split(words, UnknownOptions::AreKmus)
    } else {
        return arguments;
    };

    exit_if_invalid(program, &options);
    [program, &options, &[tool.to_owned()], &others].concat()
}

/// Removes the optional `Cfm3Util` word, as in `kmu Cfm3Util --echo singlecmd findKey`. It is the
/// real client's internal name and has no effect, but clap would stop parsing options at it.
fn without_client_name(mut arguments: Vec<OsString>) -> Vec<OsString> {
    let mut before_mode =
        arguments.iter().enumerate().skip(1).take_while(|(_, word)| !starts_mode(word));
    if let Some((index, _)) = before_mode.find(|(_, word)| *word == NAME) {
        arguments.remove(index);
    }
    arguments
}

/// Whether the arguments after `word` belong to a tool or to the user's program.
fn starts_mode(word: &OsStr) -> bool {
    mode::starts_tool(word) || TAKES_PROGRAM.iter().any(|name| word == *name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::mode::RunMode;
    use crate::tools::common::start::RawArguments;
    use crate::tools::key_mgmt_util::run::InputMode;

    fn mode(words: &[&str]) -> RunMode {
        let words = [&["kmu"], words].concat().into_iter().map(OsString::from);
        Cli::from_process(words.collect()).mode()
    }

    #[test]
    fn positional_arguments_select_the_run_mode() {
        let lines = RunMode::KeyMgmtUtil(InputMode::Lines);
        assert_eq!(
            (mode(&[]), mode(&["Cfm3Util"])),
            (lines, RunMode::KeyMgmtUtil(InputMode::Lines))
        );
        let single = InputMode::Single(RawArguments(vec!["findKey".into(), "-h".into()]));
        let single = RunMode::KeyMgmtUtil(single);
        assert_eq!(mode(&["--ephemeral", "singlecmd", "findKey", "-h"]), single);
        assert_eq!(mode(&["Cfm3Util", "singlecmd", "findKey", "-h"]), single);
        assert_eq!(mode(&["scriptfile", "x"]), RunMode::KeyMgmtUtil(InputMode::Script("x".into())));
        assert_eq!(mode(&["Cfm3Util", "--echo", "singlecmd", "findKey", "-h"]), single);
        assert_eq!(mode(&["--echo", "Cfm3Util", "singlecmd", "findKey", "-h"]), single);
        let around = ["--echo", "Cfm3Util", "--strict", "singlecmd", "findKey", "-h"];
        assert_eq!(mode(&around), single);
        assert_eq!(mode(&["findKey", "--strict", "-h"]), single);
        for unknown in [&["scriptfile"][..], &["scriptfile", "x", "y"], &["findkey"]] {
            assert!(matches!(mode(unknown), RunMode::Unknown(_)), "{unknown:?}");
        }
    }
}
