//! Collects the public names that are declared in the code: options, commands, flags, their values,
//! and cluster file keys.

use std::path::Path;

use clap::{Command, CommandFactory};
use kmu::cli::Cli;
use kmu::installation::configure_client::TOOLS;
use kmu::tools::cloudhsm_cli::attributes;
use kmu::tools::cloudhsm_cli::commands::CommandLine;
use kmu::tools::cloudhsm_mgmt_util;
use kmu::tools::key_mgmt_util::commands::{BUILT_IN_COMMANDS, COMMANDS};
use kmu::tools::key_mgmt_util::language::AnyFlag;
use kmu_cluster_setup::{Options as ClusterOptions, cluster_file};

use super::Names;

/// Candidate user types to test the parsers with. They are hard-coded because the error message for
/// an invalid user type has no list that is easy to parse.
const USER_TYPES: [&str; 5] = ["AU", "CO", "CU", "PCO", "PRECO"];

pub fn kmu() -> Names {
    command_line(Cli::command())
}

pub fn configure_client() -> Names {
    TOOLS.iter().flat_map(|tool| command_line(tool.command())).collect()
}

/// Lists the subcommands, options, values and key attribute names of `cloudhsm-cli`. The attribute
/// names aren't declared in clap, so they are taken from an error message.
pub fn cloudhsm_cli() -> Names {
    let message = attributes::check_name("").unwrap_err().text();
    let (_, attributes) = message.split_once("The key attributes are ").unwrap();
    let (attributes, _) = attributes.split_once('.').unwrap();
    let attributes = attributes.split(", ").map(|name| format!("cloudhsm-cli attribute {name}"));
    command_line(CommandLine::command()).into_iter().chain(attributes).collect()
}

/// Every subcommand, option and value that a clap command accepts.
fn command_line(mut command: Command) -> Names {
    command.build();
    let mut names = Names::new();
    add_command(&mut names, command.get_name(), &command);
    names
}

fn add_command(names: &mut Names, path: &str, command: &Command) {
    names.insert(path.to_owned());
    for argument in command.get_arguments() {
        let long = argument.get_all_aliases().unwrap_or_default().into_iter();
        let long = long.chain(argument.get_long());
        let short = argument.get_all_short_aliases().unwrap_or_default().into_iter();
        let short = short.chain(argument.get_short());
        let spellings =
            long.map(|name| format!("--{name}")).chain(short.map(|name| format!("-{name}")));
        let place = argument.get_index().map(|index| format!("argument {index}"));
        for spelling in spellings.chain(place) {
            names.insert(format!("{path} {spelling}"));
            for value in argument.get_possible_values() {
                let values = value.get_name_and_aliases();
                names.extend(values.map(|value| format!("{path} {spelling} {value}")));
            }
        }
        names.extend(argument.get_env().map(|name| format!("environment {}", name.display())));
    }
    for subcommand in command.get_subcommands() {
        let path = format!("{path} {}", subcommand.get_name());
        // Don't recurse into clap's `help` subcommand, which duplicates the command tree.
        if subcommand.get_name() == "help" {
            names.insert(path);
            continue;
        }
        add_command(names, &path, subcommand);
    }
    let aliases = command.get_subcommands().flat_map(Command::get_all_aliases);
    names.extend(aliases.map(|alias| format!("{path} {alias}")));
}

pub fn key_mgmt_util(baseline: &Names) -> Names {
    let mut names: Names = BUILT_IN_COMMANDS.map(|name| format!("key_mgmt_util {name}")).into();
    for command in COMMANDS {
        names.extend(command.names.iter().map(|name| format!("key_mgmt_util {name}")));
        for flag in command.flags {
            let name = format!("key_mgmt_util {} {}", command.name(), flag.declaration().name);
            let values = values(*flag).into_iter().map(|value| format!("{name} {value}"));
            let values: Vec<_> = values.collect();
            // Record each value of a flag that accepts fewer than 20. A flag with more probably
            // takes free text or a wide range, so record just the values that are already in the
            // baseline.
            let are_few = values.len() < 20;
            names.extend(values.into_iter().filter(|value| are_few || baseline.contains(value)));
            names.insert(name);
        }
    }
    names
}

/// Tries the numbers 0 to 999 and the user types as values of `flag`, and returns those that it
/// accepts.
fn values(flag: &dyn AnyFlag) -> Vec<String> {
    let numbers = (0..1000).map(|number| number.to_string());
    let types = USER_TYPES.iter().chain(&["PO"]).map(|word| (*word).to_owned());
    numbers.chain(types).filter(|word| flag.read(word).is_ok()).collect()
}

/// Lists the `cloudhsm_mgmt_util` commands, with one entry for each valid number of arguments. Each
/// argument is written as `WORD`.
pub fn cloudhsm_mgmt_util() -> Names {
    let mut names = Names::from([String::from("cloudhsm_mgmt_util help")]);
    for command in cloudhsm_mgmt_util::commands::COMMANDS {
        for words in command.word_counts() {
            names.insert(format!("cloudhsm_mgmt_util {}{}", command.name, " WORD".repeat(words)));
        }
    }
    names
}

/// Lists the cluster file's keys, and the valid values of `profile`, `dialect` and `user.type`.
/// The keys of `[[fault]]` tables aren't included.
///
/// Most are taken from the parser's "expected …" message for an invalid key or value. For
/// `user.type`, each of `USER_TYPES` is parsed to see if it is accepted.
pub fn cluster_file() -> Names {
    let mut names = Names::new();
    for (table, before) in [
        ("", ""),
        ("node.", "[[node]]\nid = 0\n"),
        ("user.", "[[user]]\nname = 'u'\ntype = 'CU'\npassword = 'long enough'\n"),
    ] {
        let keys = expected(&format!("{before}other = 1\n"));
        names.extend(keys.iter().map(|key| format!("cluster file {table}{key}")));
    }
    for key in ["profile", "dialect"] {
        let values = expected(&format!("{key} = 'other'\n"));
        names.extend(values.iter().map(|value| format!("cluster file {key} = {value}")));
    }
    let is_type = |word: &&str| {
        let user = format!("[[user]]\nname = 'u'\ntype = '{word}'\npassword = 'long enough'\n");
        parse(&user).is_ok()
    };
    let types = USER_TYPES.into_iter().filter(is_type);
    names.extend(types.map(|word| format!("cluster file user.type = {word}")));
    names
}

fn parse(text: &str) -> Result<(), String> {
    let read = cluster_file::parse(text, Path::new(""), &ClusterOptions::default());
    read.map(|_| ()).map_err(|error| error.to_string())
}

fn expected(text: &str) -> Vec<String> {
    let message = parse(text).unwrap_err();
    let (_, expected) = message.split_once("expected ").unwrap_or_else(|| panic!("{message}"));
    expected.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}
