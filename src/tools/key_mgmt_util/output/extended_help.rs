//! `help COMMAND`: the regular help, followed by aliases, valid values, defaults and an example.
//! Also the lines that kmu adds to `help` on a terminal.

use super::help;
use super::templates::Style;
use crate::shell::output::wrap::fit;
use crate::shell::{Presentation, inspect, keys};
use crate::tools::key_mgmt_util::language::{Command, Example};
use kmu_hsm::settings::Vendor;

/// The indent for flags and example commands, matching the `-h` help.
const MARGIN: &str = "       ";

/// The zero-based column where value descriptions start.
const COLUMN: usize = 18;

/// Renders the extended help without wrapping.
pub(super) fn render(style: Style, command: &Command) -> String {
    wrapped(style, command, usize::MAX)
}

/// Renders the extended help wrapped to `width`. Example commands aren't wrapped, so that they can
/// be copied.
pub(super) fn wrapped(style: Style, command: &Command, width: usize) -> String {
    let help = help::render(style, command);
    let description = format!(
        "{}\n{}{}{}",
        help.trim_end_matches('\n'),
        other_names(command),
        flags(style.vendor, command),
        example_heading(command)
    );

    let mut text = fit(&description, width) + &indented(command.example.lines);
    if let Some((name, lines)) = command.example.file {
        text += &format!("\nThe file `{name}`:\n{}", indented(lines));
    }
    text + "\n"
}

fn indented(lines: &[&str]) -> String {
    lines.iter().map(|line| format!("{MARGIN}{line}\n")).collect()
}

/// Describes what kmu adds to the real tool, wrapped to `width` if that is known.
pub fn additions(width: Option<usize>, presentation: Presentation) -> String {
    let commands = if presentation.has_key_view {
        format!("{}, {}", keys::NAME, inspect::usage())
    } else {
        inspect::usage()
    };

    let text = format!(
        "In kmu, you can write @LABEL in place of a key handle, and also type:\n  {commands}\n"
    );
    fit(&text, width.unwrap_or(usize::MAX))
}

fn other_names(command: &Command) -> String {
    match command.names {
        [_, others @ ..] if !others.is_empty() => format!("\nAlso: {}\n", others.join(", ")),
        _ => String::new(),
    }
}

/// The valid values and the default of each flag that takes a value.
fn flags(vendor: Vendor, command: &Command) -> String {
    let mut rows = String::new();
    for flag in command.flags_of(vendor) {
        let flag = flag.declaration();
        if flag.is_switch() {
            continue;
        }

        let name = format!("{MARGIN}{} ", flag.name);
        rows += &format!("{name:<COLUMN$}{}", flag.takes());
        if !flag.default.is_empty() {
            rows += &format!(" [default: {}]", flag.default);
        }
        rows.push('\n');
    }
    if rows.is_empty() { rows } else { format!("\nValues:\n{rows}") }
}

fn example_heading(command: &Command) -> String {
    let Example { cluster, needs, .. } = &command.example;
    let mut heading = String::from("\nExample, on a new cluster");
    if !cluster.is_empty() {
        heading += &format!(" with `{cluster}` in its cluster file");
    }
    if !needs.is_empty() {
        heading += &format!("; it needs {needs}");
    }
    heading + ":\n"
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::key_mgmt_util::commands::COMMANDS;
    use crate::tools::key_mgmt_util::output::OutputFormat;

    #[test]
    fn extended_help_sections_fit_in_100_columns() {
        for command in COMMANDS {
            let style = OutputFormat::default().style();
            let text = render(style, command);
            let (_, added) = text.split_at(help::render(style, command).trim_end().len());
            // Skip the `createPublicKey` example, whose full modulus can't fit in 100 columns.
            for line in added.lines().filter(|line| !line.contains("createPublicKey")) {
                assert!(line.chars().count() <= 100, "{line}");
            }
        }
    }

    #[test]
    fn extended_help_lists_each_flag_that_takes_a_value_and_omits_switches() {
        let command = crate::tools::key_mgmt_util::commands::find("genECCKeyPair").unwrap();
        let rows = flags(Vendor::Azure, command);
        for flag in command.flags_of(Vendor::Azure) {
            let declaration = flag.declaration();
            let expected = usize::from(!declaration.placeholder.is_empty());
            let named = format!("{MARGIN}{} ", declaration.name);
            assert_eq!(rows.matches(&named).count(), expected, "{rows}");
        }
    }
}
