//! `help COMMAND`: the regular help, followed by aliases, valid values, defaults and an example.

use super::help;
use super::templates::Style;
use crate::shell::wrap::fit;
use crate::tools::key_mgmt_util::language::{Command, Example};
use kmu_hsm::settings::Vendor;

/// The indent of flags, as in the helps, and of the lines to type.
const MARGIN: &str = "       ";

/// The column at which the descriptions of the values begin, from 0.
const COLUMN: usize = 18;

/// The whole text. TABs of the help are indents.
pub fn render(s: Style, command: &Command) -> String {
    wrapped(s, command, usize::MAX)
}

/// The text for a window of this width. The example's commands stay whole, so that they can be copied.
pub fn wrapped(s: Style, command: &Command, width: usize) -> String {
    let help = help::render(s, command);
    let description = format!(
        "{}\n{}{}{}",
        help.trim_end_matches('\n'),
        other_names(command),
        flags(s.vendor, command),
        example_heading(command)
    );
    let lines = command.example.lines.iter().map(|line| format!("{MARGIN}{line}\n"));
    fit(&description, width) + &lines.collect::<String>() + "\n"
}

fn other_names(command: &Command) -> String {
    match command.names {
        [_, others @ ..] if !others.is_empty() => format!("\nAlso: {}\n", others.join(", ")),
        _ => String::new(),
    }
}

/// The valid values and the default of each flag that takes a value.
fn flags(vendor: Vendor, command: &Command) -> String {
    let rows: String = command
        .flags_of(vendor)
        .filter(|flag| !flag.declaration().placeholder.is_empty())
        .map(|flag| {
            let declaration = flag.declaration();
            let name = format!("{MARGIN}{} ", declaration.name);
            let default = match declaration.default {
                "" => String::new(),
                default => format!(" [default: {default}]"),
            };
            format!("{name:<COLUMN$}{}{default}\n", declaration.takes())
        })
        .collect();
    if rows.is_empty() { rows } else { format!("\nValues:\n{rows}") }
}

fn example_heading(command: &Command) -> String {
    let Example { cluster, needs, .. } = &command.example;
    let on = if cluster.is_empty() {
        String::from("on a new cluster")
    } else {
        format!("on a new cluster with `{cluster}` in its cluster file")
    };
    let needs = if needs.is_empty() { String::new() } else { format!("; it needs {needs}") };
    format!("\nExample, {on}{needs}:\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::key_mgmt_util::commands::COMMANDS;
    use crate::tools::key_mgmt_util::output::OutputFormat;

    #[test]
    fn what_is_added_fits_a_terminal() {
        for command in COMMANDS {
            let style = OutputFormat::default().style();
            let text = render(style, command);
            let (_, added) = text.split_at(help::render(style, command).trim_end().len());
            // The line with the modulus of a key can't be shorter.
            for line in added.lines().filter(|line| !line.contains("createPublicKey")) {
                assert!(line.chars().count() <= 100, "{line}");
            }
        }
    }

    #[test]
    fn every_flag_with_a_value_is_there_once() {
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
