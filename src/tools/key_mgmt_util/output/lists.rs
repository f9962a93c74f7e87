//! Renders the output of `help`, `listECCCurveIds` and `listAttributes`.

use super::templates::Style;
use crate::shell::output::wrap::fill;
use crate::tools::key_mgmt_util::commands::{COMMANDS, unsupported};
use crate::tools::key_mgmt_util::language::Group;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::curve::Curve;
use kmu_hsm::settings::Vendor;

/// The command groups in the order that `help` lists them, each with the headings printed above it.
/// "Key Generation Commands" also covers the group after it.
const GROUPS: [(Group, &[&str]); 10] = [
    (Group::Administration, &["Configuration and Admin Commands"]),
    (Group::Quorum, &["M of N commands"]),
    (Group::AsymmetricGeneration, &["Key Generation Commands", "Asymmetric Keys:"]),
    (Group::SymmetricGeneration, &["Symmetric Keys:"]),
    (Group::Transfer, &["Key Import/Export Commands"]),
    (Group::KeyManagement, &["Key Management Commands"]),
    (Group::Certificates, &["Certificate Setup Commands"]),
    (Group::Masked, &["Key Transfer Commands"]),
    (Group::Crypto, &["Management Crypto Commands"]),
    (Group::Helper, &["Helper Commands"]),
];

/// The full table of commands, printed for `help` and for an unknown command.
pub fn help_table(style: Style) -> String {
    let indent = style.indent;
    let mut text = format!(
        "\n\nHelp Commands Available:\n\nSyntax: <command> -h{}\n\n\
         \n   Command               Description\
         \n   =======               ===========\n",
        " ".repeat(37)
    );
    text += &row("exit", &["Exits this application"]);
    text += &row("help", &["Displays this information"]);

    for (group, headings) in GROUPS {
        for heading in headings {
            text += &format!("\n\n{indent}{heading}");
        }
        text += &group_rows(group, style.vendor);
    }
    text + "\n\n"
}

/// Renders a row for each command in `group`, with the unsupported commands last.
fn group_rows(group: Group, vendor: Vendor) -> String {
    let mut text = String::new();
    for command in COMMANDS.iter().filter(|command| command.group == group) {
        text += &row(command.name(), command.summary);
    }
    for (command_group, name) in unsupported(vendor) {
        if command_group == group {
            text += &row(name, &[" (not supported by kmu)"]);
        }
    }
    text
}

/// Lists the command names by group, wrapped to `width` columns.
pub fn brief_help(vendor: Vendor, width: usize) -> String {
    const NO_INDENT: usize = 0;
    const HANGING_INDENT: usize = 4;

    let wrap = |line: &str, indent| fill(line, width.min(MAX_WIDTH), indent) + "\n";
    let mut text = String::from("\n");
    text += &wrap("Type \"help COMMAND\" for details. Commands:", NO_INDENT);
    for (group, headings) in GROUPS {
        let members = COMMANDS.iter().filter(|command| command.group == group);
        let names = members.map(|command| command.name()).collect::<Vec<_>>();
        // The last heading is the most specific.
        let heading = headings.last().unwrap_or(&"").trim_end_matches(':');
        text += &wrap(&format!("  {heading}: {}", names.join(" ")), HANGING_INDENT);
    }

    let missing = unsupported(vendor).count();
    if missing > 0 {
        text += &wrap(
            &format!("The real tool has {missing} more commands that kmu doesn't support."),
            NO_INDENT,
        );
    }
    text
}

/// The maximum line width of the brief help, however wide the terminal is.
const MAX_WIDTH: usize = 79;

fn row(name: &str, summary: &[&str]) -> String {
    format!("\n   {name:<23}{}", summary.join(&format!("\n{}", " ".repeat(26))))
}

/// The curves with their IDs, as `genECCKeyPair` prints them.
pub fn curves(vendor: Vendor) -> String {
    let row = |curve: &Curve| format!("\n      {:<25}- {}", curve.name, curve.id);
    let rows: String = vendor.curves().map(row).collect();
    format!("The following are the HSM supported ECC Curves\n{rows}\n")
}

pub fn curve_ids(vendor: Vendor) -> String {
    let row = |curve: &Curve| format!("\n      {:<32}= {}", curve.name, curve.id);
    described("The following are HSM supported ECC CurveIds", vendor.curves().map(row))
}

pub fn attributes(listed: impl Iterator<Item = Attribute>) -> String {
    let row =
        |attribute: Attribute| format!("\n      {:<32}= {}", attribute.name(), attribute.number());
    described(
        "The following are all of the possible attribute values for getAttributes.",
        listed.map(row),
    )
}

fn described(sentence: &str, rows: impl Iterator<Item = String>) -> String {
    format!("\n\nDescription\n===========\n{sentence}\n{}\n\n", rows.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brief_help_lists_every_command_and_fits_on_an_80_by_24_screen() {
        let help = brief_help(Vendor::Azure, usize::MAX);
        assert!(COMMANDS.iter().all(|command| help.contains(command.name())), "{help}");
        // Leave one line of a 24-line screen for the next prompt.
        assert!(help.lines().count() < 24 && help.lines().all(|line| line.len() < 80), "{help}");
    }
}
