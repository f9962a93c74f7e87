//! Generates the manual page and the shell completions from the command-line definition.

use std::io::{self, Write};

use clap::CommandFactory;
use clap_complete::Shell;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

use super::Cli;
use super::help::{self, HelpRow};
use crate::tools::cloudhsm_cli::commands::CommandLine;
use crate::tools::key_mgmt_util::commands::COMMANDS;

/// Writes the manual page kmu(1) in roff, for `man`.
pub fn page(sink: &mut dyn Write) -> io::Result<()> {
    let mut text = Vec::new();
    // Building the definition completes the usage lines of its subcommands.
    let mut kmu = Cli::command();
    kmu.build();

    // The manual page also lists the options that are hidden from `-h`.
    let with_all_options = Cli::command()
        .mut_args(|option| option.hide_short_help(false))
        .long_about(env!("CARGO_PKG_DESCRIPTION"));
    let man = Man::new(with_all_options).section("1");

    man.render_title(&mut text)?;
    man.render_name_section(&mut text)?;
    man.render_synopsis_section(&mut text)?;
    man.render_description_section(&mut text)?;
    table("EXAMPLES", &help::EXAMPLES).to_writer(&mut text)?;
    man.render_options_section(&mut text)?;
    table("MODES", &help::MODES).to_writer(&mut text)?;
    subcommands_section(&kmu).to_writer(&mut text)?;
    tool_commands_section().to_writer(&mut text)?;
    table("ENVIRONMENT", &help::VARIABLES).to_writer(&mut text)?;
    table("EXIT STATUS", &STATUSES).to_writer(&mut text)?;
    man.render_version_section(&mut text)?;
    sink.write_all(&text)
}

/// Renders the SUBCOMMANDS section, including nested subcommands.
fn subcommands_section(command: &clap::Command) -> Roff {
    let mut roff = Roff::new();
    roff.control("SH", ["SUBCOMMANDS"]);
    for subcommand in command.get_subcommands() {
        add_subcommand(&mut roff, subcommand);
    }
    roff
}

/// Adds an entry for `command` or, if it is a group such as `cluster`, for each of its subcommands.
fn add_subcommand(roff: &mut Roff, command: &clap::Command) {
    if command.has_subcommands() {
        for subcommand in command.get_subcommands() {
            add_subcommand(roff, subcommand);
        }
        return;
    }

    let usage = command.clone().render_usage().to_string();
    let about = command.get_about().map(ToString::to_string).unwrap_or_default();
    roff.control("TP", []);
    roff.text([bold(usage.trim_start_matches("Usage: "))]);
    roff.text([roman(about)]);

    for argument in command.get_arguments() {
        add_option(roff, argument);
    }
}

/// Adds a line for a subcommand's argument, if it is an option of that subcommand alone.
fn add_option(roff: &mut Roff, option: &clap::Arg) {
    let Some(name) = option.get_long() else { return };
    if option.is_global_set() || name == "help" {
        return;
    }

    let value = match option.get_value_names() {
        Some([value, ..]) if option.get_action().takes_values() => format!(" {value}"),
        _ => String::new(),
    };
    let help = option.get_help().map(ToString::to_string).unwrap_or_default();
    roff.control("br", []);
    roff.text([bold(format!("--{name}")), roman(format!("{value}: {help}"))]);
}

fn tool_commands_section() -> Roff {
    let mut roff = Roff::new();
    roff.control("SH", ["KEY_MGMT_UTIL COMMANDS"]);
    let names: Vec<_> = COMMANDS.iter().map(|command| command.names.join(", ")).collect();
    roff.text([roman(names.join(", "))]).control("PP", []);
    roff.text([roman("For details on a command, run "), bold("kmu help COMMAND"), roman(".")]);
    roff
}

const STATUSES: [HelpRow; 5] = [
    ("0", "Success. As with the real tool, this includes runs in which commands failed."),
    (
        "1",
        "A command failed under --strict, an I/O error occurred, a kmu subcommand failed, a \
         golden test failed, a replay differed, a sweep found a failure, or a translation needs \
         manual changes.",
    ),
    (
        "2",
        "The command line is invalid (an unknown mode, command, option or value, or a missing \
         file), or a file can't be tested, replayed, swept or translated. With --strict, an \
         unknown mode or command exits with 1 instead.",
    ),
    (
        "125-127",
        "kmu run failed, or couldn't start its program. Otherwise, kmu run exits with the \
         program's status, or with 1 if a check such as --expect fails.",
    ),
    ("255", "The tool couldn't start, or the login for --login or singlecmd failed."),
];

fn table(heading: &str, rows: &[HelpRow]) -> Roff {
    let mut roff = Roff::new();
    roff.control("SH", [heading]);
    for (term, text) in rows {
        roff.control("TP", []);
        roff.text([bold(*term)]);
        roff.text([roman(*text)]);
    }
    roff
}

/// Completes a program after `run --` or `sweep --`, and files after that. clap's function for Bash
/// would offer kmu's options there.
const BASH_PROGRAM_COMPLETION: &str = r#"
_kmu() {
    local before=" ${COMP_WORDS[*]:0:COMP_CWORD} "
    COMPREPLY=()
    if [[ $before != *" run "* && $before != *" sweep "* || $before != *" -- "* ]]; then
        _kmu_arguments "$@"
    elif [[ -z ${before#* -- } && $2 != */* ]]; then
        COMPREPLY=($(compgen -c -- "$2" | sort -u))
    fi
}
"#;

/// Writes the completion script for `shell`.
pub fn completions(shell: Shell, sink: &mut dyn Write) -> io::Result<()> {
    let mut text = Vec::new();
    clap_complete::generate(shell, &mut with_modes(Cli::command()), "kmu", &mut text);
    if shell == Shell::Bash {
        let script = String::from_utf8_lossy(&text).replacen("_kmu()", "_kmu_arguments()", 1);
        text = (script + BASH_PROGRAM_COMPLETION).into_bytes();
    }
    sink.write_all(&text)
}

/// Returns the clap definition used for shell completion. Modes such as `singlecmd` are really
/// positional arguments, so they are added as subcommands for the shell to suggest.
fn with_modes(kmu: clap::Command) -> clap::Command {
    // Build a new command without kmu's positional arguments, because they would stop zsh from
    // suggesting the subcommands.
    let options = kmu
        .get_arguments()
        .filter(|argument| !argument.is_positional())
        .filter(|option| !matches!(option.get_action(), clap::ArgAction::Version));
    clap::Command::new("kmu")
        .args(options)
        .subcommands(kmu.get_subcommands())
        .subcommands(modes_as_subcommands())
}

fn modes_as_subcommands() -> Vec<clap::Command> {
    let tool_commands = COMMANDS
        .iter()
        .map(|command| clap::Command::new(command.name()).about(command.summary.join(" ")));
    let file = clap::Arg::new("file").value_hint(clap::ValueHint::FilePath);

    vec![
        clap::Command::new("singlecmd")
            .about("Run one command")
            .disable_help_subcommand(true)
            .subcommands(tool_commands),
        clap::Command::new("scriptfile").about("Run the commands in a file").arg(file.clone()),
        clap::Command::new("cloudhsm_mgmt_util").about("Manage users at a prompt").arg(file),
        CommandLine::command().about("Run the Client SDK 5 tool"),
    ]
}
