//! Renders a command's `-h` help from its declaration.

use super::lists;
use super::templates::Style;
use crate::shell::output::synopsis::{FlagSyntax, Synopsis};
use crate::tools::key_mgmt_util::language::{Command, Ending, Group};
use kmu_hsm::settings::Vendor;

/// Renders the `-h` help for `command`, including any flags specific to `style.vendor`. Tabs in the
/// syntax lines are replaced with `style.indent`.
pub fn render(style: Style, command: &Command) -> String {
    let indent = style.indent;
    if command.syntax.is_empty() {
        let condition = command.condition;
        let purpose = command.purpose.join(" ");
        return format!(
            "\n{indent}This command doesn't expect any arguments{condition}\n\
             \nDescription:\n{indent}{purpose}\n"
        );
    }

    let purpose = command.purpose.join("\n");
    let syntax = syntax_lines(style, command);
    let introduction = format!("\n\nDescription\n===========\n{purpose}\n\n{syntax}\n");
    introduction + &flag_descriptions(style, command) + &ending(style, command)
}

/// Summarizes the flags that `command` has in `vendor`'s client.
pub fn synopsis(vendor: Vendor, command: &Command) -> Synopsis {
    let mut flags = Vec::new();
    for flag in command.flags_of(vendor) {
        let flag = flag.declaration();
        flags.push(FlagSyntax {
            name: flag.name.to_owned(),
            // The real tool's help has a stray space in `<label >`.
            placeholder: flag.placeholder.trim().replace(" >", ">"),
            is_optional: flag.optional,
        });
    }
    Synopsis { command: command.name().to_owned(), flags }
}

/// Renders the `Where:` section, which describes `-h` and each flag that isn't hidden.
fn flag_descriptions(style: Style, command: &Command) -> String {
    let indent = style.indent;
    // The real client prints trailing spaces here.
    let spaces = if command.group == Group::Quorum { "   " } else { "" };
    let help_explanation = format!("Shows this text{spaces}");
    let mut text = format_flag(indent, "Where: -h", &[help_explanation], command.column);

    for flag in command.flags_of(style.vendor) {
        let declaration = flag.declaration();
        let explanation = declaration.explanation();
        if explanation.is_empty() {
            continue;
        }
        let name = format!("       {}", declaration.name);
        text.push('\n');
        text += &format_flag(indent, &name, &explanation, command.column);
    }
    text
}

/// Renders the command's syntax, and the blank lines that follow it.
fn syntax_lines(style: Style, command: &Command) -> String {
    let vendor_flags: String = command
        .flags_of(style.vendor)
        .map(|flag| flag.declaration())
        .filter(|flag| flag.only_for.is_some() && flag.optional)
        .map(|flag| format!("\n\t\t\t[{} {}]", flag.name, flag.placeholder))
        .collect();

    // `command.syntax` omits vendor-specific flags, so insert them before its trailing whitespace.
    let mut text = command.syntax.join("\n");
    text.insert_str(text.trim_end().len(), &vendor_flags);
    text += &"\n".repeat(command.gap);
    text.replace('\t', style.indent)
}

/// Formats a flag and its description for the help, aligning the description at `column`.
///
/// Start a line with a tab to opt out of the alignment. The first line then begins two spaces after
/// the flag, and a later line has its tabs replaced with `indent`.
fn format_flag(indent: &str, flag: &str, explanation: &[String], column: usize) -> String {
    let first_line = explanation.first().map_or("", String::as_str);
    let mut text = match first_line.strip_prefix('\t') {
        Some(unaligned_line) => format!("{flag}  {unaligned_line}"),
        None => {
            // Leave at least one space after a flag that extends to `column`.
            let padding = " ".repeat(column.saturating_sub(flag.len()).max(1));
            format!("{flag}{padding}{first_line}")
        }
    };

    for line in explanation.iter().skip(1) {
        text.push('\n');
        if line.starts_with('\t') {
            text += &line.replace('\t', indent);
        } else if !line.is_empty() {
            text += &" ".repeat(column);
            text += line;
        }
    }
    text
}

/// Renders the text that follows the last flag in a command's help.
fn ending(style: Style, command: &Command) -> String {
    match command.ending {
        Ending::Line => String::from("\n"),
        Ending::EmptyLine => String::from("\n\n"),
        Ending::TokenFlags => String::from(
            "\n       4 - replaces your token for the same use,\
             \n           if it was not used within ten minutes\n\n",
        ),
        Ending::Curves => format!("\n\n\n{}\n", lists::curves(style.vendor)),
        Ending::SettableAttributes => {
            let rows: String = command
                .flags
                .iter()
                .flat_map(|flag| flag.declaration().choices)
                .map(|(value, name)| format!("\n           {name:<32}= {value}"))
                .collect();
            format!("\n           [the attributes that can be set]{rows}\n\n")
        }
        Ending::AttributesNote => {
            String::from("\n\n       [listAttributes shows the numbers of the attributes]\n\n")
        }
    }
}
