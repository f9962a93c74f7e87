//! Parses kmu's command line.
//!
//! The *mode* is the positional argument that selects what to run, such as `singlecmd` or
//! `cloudhsm-cli`. The program name can also select a tool. kmu's own options may come before the
//! mode, and usually after it too. With `cloudhsm-cli`, they must come first.

use std::ffi::{OsStr, OsString};
use std::path::Path;

use clap::builder::Resettable;
use clap::error::{ContextKind, ErrorKind};
use clap::{Arg, ArgMatches, Command, CommandFactory, FromArgMatches};

use super::mode::{self, MODES, NAME};
use super::{Cli, rejection};
use crate::run;
use crate::shell::inspect;
use crate::shell::output::messages::{exit_with, exit_with_status};
use crate::tools::cloudhsm_cli;
use crate::tools::key_mgmt_util::commands;
use kmu_cluster_setup::{Profile, environment};

/// The subcommands whose last arguments are another program's command line.
const TAKES_PROGRAM: [&str; 2] = ["run", "sweep"];

impl Cli {
    /// Parses the process's arguments, or exits after printing the help, the version or a usage
    /// error.
    pub fn from_process(arguments: Vec<OsString>) -> Self {
        let name = arguments.first().and_then(|name| Profile::of_program(name));
        let mut arguments = arguments;
        // Tools other than `key_mgmt_util` are selected by a mode argument. If kmu was invoked
        // under one of their names, insert that name as the mode.
        let stem = arguments.first().and_then(|name| Path::new(name).file_stem());
        let is_mode =
            |stem: &&OsStr| *stem == cloudhsm_cli::NAME || mode::mgmt_util_wording(stem).is_some();
        if let Some(stem) = stem.filter(is_mode) {
            let (program, words) = arguments.split_at(1);
            let (options, words) = options_of_tool(stem, words);
            if !options.is_empty() {
                // Parse the options alone, just to exit if one lacks its value. Below, they are
                // placed before the tool name, which clap would take as the missing value.
                let _ = Self::parse_or_exit(&[program, &options].concat());
            }
            arguments = [program, &options, &[stem.to_owned()], &words].concat();
        }
        let arguments = without_client_name(arguments);
        let mut cli = Self::parse_or_exit(&arguments);
        // Move kmu's options to the front, so that `kmu singlecmd findKey --strict` works. Skip
        // this when running under a real tool's name or as `kmu cloudhsm-cli`, whose options look
        // like kmu's. In those cases, the trailing arguments belong to the tool.
        if name.is_none() && cli.mode.first().is_none_or(|mode| mode != cloudhsm_cli::NAME) {
            // Treat an unknown `--option` as one of kmu's, so that clap reports it as an error.
            let (options, words) =
                split_options(&cli.mode, |name| takes_value(name).or(Some(false)));
            if !options.is_empty() {
                let (first, rest) = arguments.split_at(1);
                let rest = &rest[..rest.len() - cli.mode.len()];
                // Exit now if an option lacks its value. In the reordered command line, clap could
                // take the next word, such as `singlecmd`, as that value.
                let _ = Self::parse_or_exit(&[first, &options].concat());
                cli = Self::parse_or_exit(&[first, &options, rest, &words].concat());
            }
        }
        let is_help = cli.mode.first().is_some_and(|word| word == "help");
        if name.is_none() && cli.mode.get(usize::from(is_help)).is_some_and(|it| is_command(it)) {
            cli.mode.insert(0, mode::SINGLE_COMMAND.into());
        } else if name.is_none() && is_help {
            let help = [&arguments[..1], &cli.mode[1..], &["--help".into()]].concat();
            cli = Self::parse_or_exit(&help);
        }
        if cli.words().first().is_some_and(|word| word == mode::AZURE_NAME) {
            cli.session.profile.get_or_insert(Profile::Azure);
        }
        cli.session.program_profile = name;
        cli
    }

    /// Parses the arguments, or exits through `exit_with`, which masks URL passwords in the
    /// message.
    fn parse_or_exit(arguments: &[OsString]) -> Self {
        // Treat an empty environment variable as unset; clap would use it as an empty value.
        let without_empty = |option: Arg| match option.get_env() {
            Some(name) if environment::counts_as_unset(name) => option.env(Resettable::Reset),
            _ => option,
        };
        let parse = |arguments: &[OsString]| {
            let command = || Self::command().mut_args(without_empty);
            let matches = command().try_get_matches_from(arguments)?;
            let state = matches.get_one::<OsString>("state").map(OsString::as_os_str);
            let Some(variables) = environment::dropped_variables(state) else { return Ok(matches) };
            let with_default =
                |option: Arg| match option.get_env().and_then(|name| variables.get(name.to_str()?))
                {
                    Some(value) => option.default_value(value.as_os_str()),
                    None => option,
                };
            command().mut_args(with_default).try_get_matches_from(arguments)
        };
        let (mut matches, mut arguments) = (parse(arguments), arguments);
        let reordered;
        let lenient = || Self::command().ignore_errors(true).try_get_matches_from(arguments).ok();
        let subcommand = matches.is_err().then(lenient).flatten();
        let subcommand = subcommand.as_ref().and_then(ArgMatches::subcommand_name);
        // The options after `run` or `sweep` may belong to the user's program.
        if matches.as_ref().is_err_and(|error| error.kind() == ErrorKind::UnknownArgument)
            && !subcommand.is_some_and(|name| TAKES_PROGRAM.contains(&name))
        {
            // Options may also follow a subcommand, such as `record`.
            let (first, rest) = arguments.split_at(1);
            let (options, words) = split_options(rest, takes_value);
            reordered = [first, &options, &words].concat();
            (matches, arguments) = (parse(&reordered), &reordered);
        }
        let parsed = matches.and_then(|mut matches| Self::from_arg_matches_mut(&mut matches));
        parsed.unwrap_or_else(|error| {
            // Reparse without the environment. Otherwise the usage line would list options from
            // environment variables as if they were required.
            let command = Self::command().mut_args(|option| option.env(Resettable::Reset));
            let command = without_unused_options(command);
            let mut error = command.try_get_matches_from(arguments).err().unwrap_or(error);
            if error.kind() == ErrorKind::UnknownArgument {
                // Remove clap's tip to put `--` before the unknown option. Following it would turn
                // that option into a file name.
                error.remove(ContextKind::Suggested);
            }
            if subcommand == Some("run") && error.use_stderr() {
                exit_with_status(&error, run::Error::STATUS.into());
            }
            if error.use_stderr() {
                note_rejection();
            }
            exit_with(&error)
        })
    }
}

/// Tells `kmu run` that this process's command line was refused.
pub fn note_rejection() {
    let arguments: Vec<_> = std::env::args_os().collect();
    if let Some((program, rest)) = arguments.split_first() {
        let (options, words) = split_options(rest, takes_value);
        rejection::note(program, &options, &words);
    }
}

/// Hides each global option from the help of the subcommands that accept it but don't use it.
fn without_unused_options(kmu: Command) -> Command {
    let globals: Vec<_> = kmu.get_arguments().filter(|it| it.is_global_set()).cloned().collect();
    kmu.mut_subcommands(|subcommand| {
        let used: &[&str] = match subcommand.get_name() {
            "cluster" => &["cluster", "profile", "state", "output"],
            "record" => &["cluster", "profile", "dialect", "state"],
            "replay" => &["cluster", "profile", "dialect", "output"],
            "run" | "sweep" => &["cluster", "profile", "dialect", "output"],
            "translate" => &["cluster"],
            _ => &[],
        };
        let unused = globals.iter().filter(|option| !used.contains(&option.get_id().as_str()));
        subcommand.args(unused.map(|option| option.clone().hide(true)))
    })
}

/// Separates kmu's own options from the tool's arguments when kmu is invoked as `tool`.
fn options_of_tool(tool: &OsStr, words: &[OsString]) -> (Vec<OsString>, Vec<OsString>) {
    if tool != cloudhsm_cli::NAME {
        // `cloudhsm_mgmt_util` has no options, so treat any `--option` as kmu's. Otherwise a
        // misspelled one would be taken for the tool's configuration file.
        return split_options(words, |name| takes_value(name).or(Some(false)));
    }
    let option_at = |at: usize| {
        let name = words.get(at)?.to_str()?.strip_prefix("--")?;
        takes_value(name).filter(|_| name != "version")
    };
    let mut end = 0;
    while let Some(takes_value) = option_at(end) {
        end += 1 + usize::from(takes_value);
    }
    let (options, others) = words.split_at(end.min(words.len()));
    (options.to_vec(), others.to_vec())
}

/// Whether a word is a `key_mgmt_util` command or the `$` prefix, as in `$ keys`.
fn is_command(word: &OsStr) -> bool {
    word == inspect::PREFIX || word.to_str().and_then(commands::find).is_some()
}

/// Whether a kmu option takes the next word as its value, or `None` if there is no such option.
/// `name` may include `=VALUE`.
fn takes_value(name: &str) -> Option<bool> {
    let (name, value) = name.split_once('=').map_or((name, None), |(name, it)| (name, Some(it)));
    let kmu = Cli::command();
    let option = kmu.get_arguments().find(|option| option.get_long() == Some(name))?;
    Some(value.is_none() && option.get_action().takes_values())
}

/// Removes the optional `Cfm3Util` word, as in `kmu Cfm3Util --echo singlecmd findKey`. It is the
/// real client's internal name and has no effect, but clap would stop parsing options at it.
fn without_client_name(mut arguments: Vec<OsString>) -> Vec<OsString> {
    let mode = |word: &OsString| {
        word == cloudhsm_cli::NAME
            || MODES.iter().chain(&TAKES_PROGRAM).any(|mode| word == mode)
            || is_command(word)
    };
    let end = arguments.iter().skip(1).position(mode).map_or(arguments.len(), |at| at + 1);
    if let Some(name) = arguments[..end].iter().skip(1).position(|word| word == NAME) {
        arguments.remove(name + 1);
    }
    arguments
}

/// Splits `words` into kmu's own options, such as `--strict`, and the remaining words. The value of
/// a command's flag is never taken as an option, as in `findKey -l --strict`.
///
/// `option_takes_value` is called with each option's name. If it returns `None`, that option stays
/// with the remaining words.
fn split_options(
    words: &[OsString],
    option_takes_value: impl Fn(&str) -> Option<bool>,
) -> (Vec<OsString>, Vec<OsString>) {
    let (mut options, mut others) = (Vec::new(), Vec::new());
    let mut command = None;
    let mut words = words.iter().cloned();
    while let Some(word) = words.next() {
        let text = word.to_string_lossy();
        // Don't treat `--help` as kmu's option, so that `findKey --help` shows the help for
        // `findKey`.
        let option = text.strip_prefix("--").filter(|name| !["", "help"].contains(name));
        let (list, takes_value) = if let Some(takes_value) = option.and_then(&option_takes_value) {
            (&mut options, takes_value)
        } else {
            command = commands::find(&text).or(command);
            let flag = command.and_then(|command| command.flag(&text));
            (&mut others, flag.is_some_and(|flag| !flag.declaration().placeholder.is_empty()))
        };
        list.push(word);
        if takes_value {
            list.extend(words.next());
        }
    }
    (options, others)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::mode::RunMode;
    use crate::tools::key_mgmt_util::run::InputMode;
    use crate::tools::start::RawArguments;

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

    #[test]
    fn kmu_options_are_extracted_unless_they_are_the_value_of_a_command_flag() {
        for (line, options, others) in [
            ("singlecmd findKey --strict -l x", "--strict", "singlecmd findKey -l x"),
            ("singlecmd --seed 1 findKey --state=s", "--seed 1 --state=s", "singlecmd findKey"),
            ("singlecmd findKey -l --strict", "", "singlecmd findKey -l --strict"),
            ("singlecmd genSymKey -sess --echo -l x", "--echo", "singlecmd genSymKey -sess -l x"),
            (
                "singlecmd loginHSM -u CU -s x -p --strict findKey --bogus",
                "--bogus",
                "singlecmd loginHSM -u CU -s x -p --strict findKey",
            ),
            ("singlecmd findKey --help", "", "singlecmd findKey --help"),
            ("scriptfile x --strict", "--strict", "scriptfile x"),
        ] {
            let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            let joined = |words: Vec<OsString>| words.join(" ".as_ref()).into_string().unwrap();
            let takes_value = |name: &str| takes_value(name).or(Some(false));
            let (found, rest) = split_options(&words, takes_value);
            assert_eq!((joined(found).as_str(), joined(rest).as_str()), (options, others));
        }
    }
}
