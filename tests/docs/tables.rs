//! Checks that the tables in the reference pages are complete.

use kmu::tools::key_mgmt_util::commands::COMMANDS;
use kmu_hsm::return_code::{Origin, RETURN_CODES};

const COMMAND_LINE: &str = include_str!("../../docs/reference/command-line.md");
const COMPATIBILITY: &str = include_str!("../../docs/reference/compatibility.md");
const RETURN_CODES_PAGE: &str = include_str!("../../docs/reference/return-codes.md");

/// Parses the command compatibility table into rows of cells.
fn rows() -> Vec<Vec<&'static str>> {
    let (_, rest) =
        COMPATIBILITY.split_once("| Command | Differences | Not implemented |").unwrap();
    let rows = rest.lines().skip(2).take_while(|line| line.starts_with('|'));
    rows.map(|row| row.trim_matches('|').split('|').map(str::trim).collect()).collect()
}

#[test]
fn compatibility_table_lists_only_real_commands_and_each_once() {
    let mut unlisted: Vec<_> = COMMANDS.iter().map(|command| command.name()).collect();
    unlisted.extend(["help", "exit"]);
    for command in kmu::tools::cloudhsm_mgmt_util::commands::COMMANDS {
        if !unlisted.contains(&command.name) {
            unlisted.push(command.name);
        }
    }
    assert!(rows().len() > 10);
    for row in rows() {
        assert!(row.len() == 3 && !row[1..].concat().is_empty(), "{row:?}: what differs?");
        for name in row[0].split(", ") {
            let position = unlisted.iter().position(|unlisted| *unlisted == name);
            unlisted.remove(position.unwrap_or_else(|| panic!("{name} is unknown or repeated")));
        }
    }
    let count = format!("All {} commands of `key_mgmt_util`", COMMANDS.len());
    assert!(COMPATIBILITY.contains(&count), "{count}");
}

#[test]
fn flags_in_the_compatibility_table_exist_unless_listed_as_not_implemented() {
    for row in rows() {
        let commands = row[0].split(", ").filter_map(kmu::tools::key_mgmt_util::commands::find);
        let known: Vec<_> =
            commands.flat_map(|it| it.flags).map(|flag| flag.declaration().name).collect();
        for (cell, exists) in [(row[1], true), (row[2], false)] {
            for flag in cell.split('`').skip(1).step_by(2).filter(|code| code.starts_with('-')) {
                assert_eq!(known.contains(&flag), exists, "{flag} of {}", row[0]);
            }
        }
    }
}

#[test]
fn every_option_and_subcommand_is_documented() {
    use clap::CommandFactory;
    let command = kmu::cli::Cli::command();
    for option in command.get_arguments().filter_map(|it| it.get_long()) {
        assert!(COMMAND_LINE.contains(&format!("| `--{option}")), "--{option}");
    }
    for subcommand in command.get_subcommands() {
        assert!(
            COMMAND_LINE.contains(&format!("`kmu {}", subcommand.get_name())),
            "kmu {subcommand}"
        );
    }
}

#[test]
fn return_code_table_lists_every_code() {
    let rows: Vec<_> = RETURN_CODES_PAGE.lines().filter(|line| line.starts_with("| 0x")).collect();
    for (code, text, origin) in RETURN_CODES {
        let star = if *origin == Origin::Kmu { "*" } else { "" };
        let row = format!("| 0x{:02x}{star} | {text} | ", code.0);
        assert!(rows.iter().any(|line| line.starts_with(&row)), "{row}");
    }
    assert_eq!(rows.len(), RETURN_CODES.len());
}

#[test]
fn every_kmu_environment_variable_is_documented() {
    let (_, section) = COMMAND_LINE.split_once("## Environment variables").unwrap();
    let (section, _) = section.split_once("\n## ").unwrap();
    let source = include_str!("../../crates/cluster-setup/src/environment.rs");
    let names: Vec<_> = source.split('"').filter(|text| text.starts_with("KMU_")).collect();
    assert!(names.len() > 10, "{names:?}");
    for name in names {
        assert!(section.contains(&format!("`{name}`")), "{name}");
    }
}

#[test]
fn compatibility_page_lists_the_differences_that_a_run_reports() {
    use kmu::tools::common::differences::{DIFFERENCES, KnownDifference, Scope, Severity};

    let page = COMPATIBILITY.replace('`', "");
    let (_, table) = page.split_once("| Kind | Message | Reported |\n|---|---|---|\n").unwrap();
    let rows: Vec<_> = table.lines().take_while(|line| line.starts_with('|')).collect();
    assert_eq!(rows.len(), DIFFERENCES.len());

    for (row, KnownDifference { severity, scope, text, .. }) in rows.iter().zip(&DIFFERENCES) {
        let kind = if *severity == Severity::Warning { "warning" } else { "note" };
        let place = if *scope == Scope::Everywhere { "Everywhere" } else { "In a run" };
        let expected = format!("| {kind} | {text} | {place}");
        assert!(row.starts_with(&expected), "the page should have:\n{expected}");
    }
}
