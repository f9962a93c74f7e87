//! Checks that the tables in the reference pages are complete.

use kmu::tools::key_mgmt_util::commands::COMMANDS;
use kmu_hsm::return_code::{Origin, RETURN_CODES};

const COMMAND_LINE: &str = include_str!("../../docs/reference/command-line.md");
const COMPATIBILITY: &str = include_str!("../../docs/reference/compatibility.md");
const RETURN_CODES_PAGE: &str = include_str!("../../docs/reference/return-codes.md");

/// Parses the command compatibility table into rows of cells.
fn rows() -> Vec<Vec<&'static str>> {
    let (_, rest) = COMPATIBILITY.split_once("| Command | Same as the real tool |").unwrap();
    let rows = rest.lines().skip(2).take_while(|line| line.starts_with('|'));
    rows.map(|row| row.trim_matches('|').split('|').map(str::trim).collect()).collect()
}

#[test]
fn compatibility_table_lists_every_command_once() {
    let mut named: Vec<_> = rows().iter().flat_map(|row| row[0].split(", ")).collect();
    let mut names: Vec<_> = COMMANDS.iter().map(|command| command.name()).collect();
    names.extend(["help", "exit"]);
    named.sort_unstable();
    names.sort_unstable();
    assert_eq!(named, names);
    for row in rows() {
        assert_eq!(row.len(), 4, "{row:?}");
        assert!(!row[1].is_empty(), "{row:?}: what is the same?");
    }
    let count = format!("All {} commands of `key_mgmt_util`", COMMANDS.len());
    assert!(COMPATIBILITY.contains(&count), "{count}");
}

#[test]
fn compatibility_table_lists_every_alias_and_no_unknown_flag() {
    for row in rows() {
        let commands: Vec<_> =
            row[0].split(", ").filter_map(kmu::tools::key_mgmt_util::commands::find).collect();
        for alias in commands.iter().flat_map(|command| &command.names[1..]) {
            assert!(row[1].contains(alias), "{alias} is missing in {row:?}");
        }
        // Cells 1 and 2 of the row mention supported flags, in backticks. Cell 3 lists the
        // unsupported ones, and is checked separately below.
        let words = row[1..3].iter().flat_map(|cell| cell.split('`').skip(1).step_by(2));
        for word in words.flat_map(|words| words.split(' ')).filter(|word| word.starts_with('-')) {
            let known = commands.iter().flat_map(|command| command.flags);
            let known = known.map(|flag| flag.declaration().name).any(|name| name == word);
            // Words that start with `--` are kmu's own options.
            assert!(known || word.starts_with("--"), "{word} is no flag of {}", row[0]);
        }
        let missing = row[3].split('`').skip(1).step_by(2).filter(|word| word.starts_with('-'));
        for word in missing {
            let known = commands.iter().flat_map(|command| command.flags);
            assert!(!known.map(|flag| flag.declaration().name).any(|name| name == word), "{word}");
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
