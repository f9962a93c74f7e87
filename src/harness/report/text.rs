//! Human-readable results: diffs, one status line per file, and a summary.

use std::collections::HashSet;
use std::path::Path;

use similar::ChangeTag;

use super::{Report, ReportOptions, Status, Subcommand};
use crate::harness::Outcome;
use crate::harness::difference::{Difference, DifferenceKind};
use crate::recording::test_files;
use crate::shell::output::color::{BOLD, GREEN, RED, RESET, YELLOW};
use crate::shell::output::escape::escape_controls;
use crate::shell::output::messages::without_passwords;
use crate::shell::output::wrap;
use crate::shell::quoting::quoted;

/// The number of lines shown around a difference.
const CONTEXT: usize = 3;

const RECORD_AGAIN: &str = "To record the script again, use --force in place of --check.\n\
    That runs the script in this directory, and overwrites its output files.\n\
    It also discards any manual edits to the recording.\n";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TextStyle {
    pub is_colored: bool,
    /// The terminal's width, at which kmu's own messages wrap.
    pub width: Option<usize>,
}

impl TextStyle {
    /// For text that never goes to a terminal.
    pub const PLAIN: Self = Self { is_colored: false, width: None };
}

/// Formats the lines in which two texts differ, with context and the line numbers of `expected`.
pub fn diff_texts(expected: &str, actual: &str) -> String {
    let expected: Vec<_> = expected.split_terminator('\n').collect();
    let actual: Vec<_> = actual.split_terminator('\n').collect();
    diff(&Difference::default().with_changes(&expected, &actual), TextStyle::PLAIN)
}

/// Formats one file's transcript (with `--verbose`), differences and status line.
pub fn report(report: &Report, subcommand: Subcommand, style: TextStyle) -> String {
    let mut text: String = report.session.lines().map(|line| printable(line) + "\n").collect();
    if !text.is_empty() {
        text.push('\n');
    }

    // A new test's whole transcript would bury the other failures.
    if !matches!(report.status, Status::GoldenMissing { .. } | Status::Error(_)) {
        text += &details(report, style);
    }
    text + &status_line(report, subcommand, style)
}

/// Formats a line such as `ok    FILE`.
fn status_line(report: &Report, subcommand: Subcommand, style: TextStyle) -> String {
    let name = escape_controls(&report.name());
    let reason = reason(&report.status);
    let failure = || format!("FAIL  {name}: {}", failure_reason(report, subcommand));

    let (color, text) = match report.status {
        Status::Error(_) => (RED, format!("ERROR {name}")),
        Status::Different(_)
        | Status::Failed { .. }
        | Status::GoldenMissing { .. }
        | Status::OtherOptions { .. } => (RED, failure()),
        _ if report.is_denied() => (RED, failure()),
        Status::Same => (GREEN, format!("ok    {name}")),
        Status::Skipped => (YELLOW, format!("skip  {name}")),
        Status::Blessed { .. } => (YELLOW, format!("bless {name}: {reason}")),
        Status::Rewritten(_) => (YELLOW, format!("new   {name}: {reason}")),
    };
    colored_line(&text, color, style)
}

/// Like [`reason`], but also counts the warnings that `--deny-warnings` fails.
fn failure_reason(report: &Report, subcommand: Subcommand) -> String {
    let reason = reason(&report.status);
    let warnings = match report.warnings.iter().filter(|warning| report.denies(warning)).count() {
        0 => return reason,
        1 => String::from("1 warning"),
        number => format!("{number} warnings"),
    };

    if report.status.outcome() == Outcome::Same {
        return format!("{warnings} (--deny-warnings)");
    }
    match subcommand {
        // No advice follows a denied test, so only this line can say why it wasn't blessed.
        Subcommand::Test => format!("{reason}, {warnings} (--deny-warnings)"),
        Subcommand::Replay | Subcommand::Check => format!("{reason}, {warnings}"),
    }
}

/// Formats a file's diffs or a failed command's output, followed by any hints.
pub fn details(report: &Report, style: TextStyle) -> String {
    let mut text = String::new();
    for difference in report.status.differences() {
        let title = match difference.kind {
            DifferenceKind::Output => &difference.title,
            DifferenceKind::Command => "the script differs",
            DifferenceKind::Setting => "the settings differ",
        };
        text += &heading(report, difference.line, title, style);
        text += &explained_diff(difference, style);
    }

    if let Status::Failed { reason, output, .. } = &report.status
        && let Some(number) = reason.line
        && let Some((command, output)) = output.split_first()
    {
        text += &heading(report, number, command, style);
        text.extend(output.iter().map(|line| printable(line) + "\n"));
    }

    for hint in &report.hints {
        text += &hint_lines(hint, style);
    }
    text
}

fn heading(report: &Report, number: usize, title: &str, style: TextStyle) -> String {
    let name = escape_controls(&report.name());
    colored_line(&format!("--- {name}, line {number}: {}", printable(title)), BOLD, style)
}

/// Formats a command's diff, followed by the reasons why the command fails.
pub fn explained_diff(difference: &Difference, style: TextStyle) -> String {
    let mut text = diff(difference.folded(), style);
    for explanation in &difference.explanations {
        text += &hint_lines(explanation, style);
    }
    text
}

/// Formats a hint. Only its first line wraps, because the others are meant to be copied.
fn hint_lines(hint: &str, style: TextStyle) -> String {
    const LABEL: &str = "hint  ";
    const INDENT: usize = LABEL.len();

    let mut lines = hint.lines().map(printable);
    let first_line = format!("{LABEL}{}", lines.next().unwrap_or_default());
    let mut text = wrap::fill(&first_line, style.width.unwrap_or(usize::MAX), INDENT) + "\n";
    for line in lines {
        text += &format!("{:INDENT$}{line}\n", "");
    }
    text
}

/// Says in one line why a file fails, or how it was updated.
pub fn reason(status: &Status) -> String {
    escape_controls(&match (status, status.cause()) {
        (Status::Blessed { summary, .. }, _) => summary.clone(),
        (Status::Error(error), _) => without_passwords(&error.to_string()),
        (_, Some(cause)) => cause.to_string(),
        (_, None) => count(status.differences()),
    })
}

/// Formats a count such as "2 commands differ".
fn count(differences: &[Difference]) -> String {
    let settings =
        differences.iter().filter(|difference| difference.kind == DifferenceKind::Setting).count();
    match (settings, differences.len() - settings) {
        (0, 1) => String::from("1 command differs"),
        (0, commands) => format!("{commands} commands differ"),
        (_, 0) => String::from("the settings differ"),
        (_, _) => String::from("the settings and commands differ"),
    }
}

/// Formats the changed rows with their context and line numbers.
fn diff(difference: &Difference, style: TextStyle) -> String {
    let respaced = respaced_rows(difference);
    let mut text = String::new();
    let mut number = difference.offset;
    let mut is_skipping = false;
    for (index, (change, row)) in difference.rows().enumerate() {
        // An inserted row has no line in the file.
        if change != ChangeTag::Insert {
            number += 1;
        }
        // Replace each run of rows that are far from any change with one ellipsis.
        if !is_near_change(&difference.changes, index) {
            if !is_skipping {
                text += "   ...\n";
            }
            is_skipping = true;
            continue;
        }
        is_skipping = false;

        // Make whitespace visible where it is all that changed.
        let row = if change != ChangeTag::Equal && respaced.contains(&without_whitespace(row)) {
            printable(&with_visible_whitespace(row))
        } else {
            printable(row)
        };
        text += &diff_line(change, number, &row, style);
    }
    text
}

/// Formats one row of a diff. An inserted row is shown without the line `number`.
fn diff_line(change: ChangeTag, number: usize, row: &str, style: TextStyle) -> String {
    match change {
        ChangeTag::Equal => format!("{number:>6}   {row}\n"),
        ChangeTag::Delete => colored_line(&format!("{number:>6} - {row}"), RED, style),
        ChangeTag::Insert => colored_line(&format!("       + {row}"), GREEN, style),
    }
}

fn is_near_change(changes: &[ChangeTag], index: usize) -> bool {
    let start = index.saturating_sub(CONTEXT);
    let end = (index + CONTEXT + 1).min(changes.len());
    changes[start..end].iter().any(|change| *change != ChangeTag::Equal)
}

/// Returns the rows in which only whitespace changed, with the whitespace removed.
fn respaced_rows(difference: &Difference) -> HashSet<String> {
    let added: HashSet<_> = difference.added().map(without_whitespace).collect();
    difference.missing().map(without_whitespace).filter(|row| added.contains(row)).collect()
}

fn without_whitespace(text: &str) -> String {
    text.replace(char::is_whitespace, "")
}

/// Formats the final summary: totals, failed files, and the `--bless` command to update them.
pub fn summary(reports: &[Report], options: &ReportOptions) -> String {
    let mut text = String::new();
    if reports.len() > 1 {
        text += &counts(reports, options.subcommand);
        let failed = reports.iter().filter(|report| report.result() != Outcome::Same);
        let lines: String =
            failed.map(|report| failure_entry(report, options.subcommand)).collect();
        if !lines.is_empty() {
            text += &format!("Failed:\n{lines}");
        }
    }

    let mut files = Vec::new();
    for report in reports.iter().filter(|report| report.status.is_outdated()) {
        // Only a change to the script or its input can fix a denied test.
        if options.subcommand == Subcommand::Test && report.is_denied() {
            continue;
        }

        // Updating a test's file as a recording would ruin it.
        if options.subcommand != Subcommand::Test && test_files::is_test(&report.file) {
            text += &hint_lines(&test_files::advice(&report.file), TextStyle::PLAIN);
        } else {
            files.push(argument(&report.file));
        }
    }
    if !files.is_empty() {
        match options.subcommand {
            Subcommand::Replay | Subcommand::Test => text += &bless_suggestion(&files, options),
            Subcommand::Check => text += RECORD_AGAIN,
        }
    }
    text
}

/// Formats a line of the final list of failures.
fn failure_entry(report: &Report, subcommand: Subcommand) -> String {
    let name = escape_controls(&report.name());
    match subcommand {
        Subcommand::Test => format!("  {name}: {}\n", failure_reason(report, subcommand)),
        Subcommand::Replay | Subcommand::Check => format!("  {name}\n"),
    }
}

/// Formats the advice to update `files` with `--bless`.
fn bless_suggestion(files: &[String], options: &ReportOptions) -> String {
    let mut words = options.repeated_options.clone();
    let mut purpose = String::from("To accept the new output");
    if options.bless {
        // A recording can still differ after `--bless` only if `--deny-warnings` blocked the
        // update, so suggest the command without that option.
        purpose += " despite the warnings";
    } else if options.deny_warnings {
        words.push(String::from("--deny-warnings"));
    }
    words.extend_from_slice(files);

    let arguments: Vec<_> = words.iter().map(|word| quoted(&escape_controls(word))).collect();
    format!("{purpose}: {} --bless {}\n", options.subcommand.name(), arguments.join(" "))
}

/// Formats the totals, such as "3 same, 1 different, 0 not replayed".
fn counts(reports: &[Report], subcommand: Subcommand) -> String {
    let [mut same, mut different, mut errors, mut rewritten, mut skipped, mut denied] = [0; 6];
    for report in reports {
        match report.status {
            Status::Error(_) => errors += 1,
            Status::Different(_)
            | Status::Failed { .. }
            | Status::GoldenMissing { .. }
            | Status::OtherOptions { .. } => different += 1,
            _ if report.is_denied() => denied += 1,
            Status::Same => same += 1,
            Status::Blessed { .. } | Status::Rewritten(_) => rewritten += 1,
            Status::Skipped => skipped += 1,
        }
    }

    let (mut text, optional_counts) = match subcommand {
        Subcommand::Replay | Subcommand::Check => (
            format!("{same} same, {different} different, {errors} not replayed"),
            vec![(rewritten, "rewritten"), (skipped, "skipped"), (denied, "failed with warnings")],
        ),
        Subcommand::Test => (
            format!("{same} passed, {} failed", different + errors + denied),
            vec![(rewritten, "blessed")],
        ),
    };
    for (count, label) in optional_counts {
        if count > 0 {
            text += &format!(", {count} {label}");
        }
    }
    text + "\n"
}

/// Formats a path as an argument, prefixing `./` if it starts with a hyphen.
pub fn argument(path: &Path) -> String {
    let path = path.to_string_lossy();
    format!("{}{path}", if path.starts_with('-') { "./" } else { "" })
}

/// Appends a newline to `text`, in `color` if the style allows it.
fn colored_line(text: &str, color: &str, style: TextStyle) -> String {
    if style.is_colored { format!("{color}{text}{RESET}\n") } else { format!("{text}\n") }
}

/// Escapes control characters other than tabs.
pub fn printable(line: &str) -> String {
    line.split('\t').map(escape_controls).collect::<Vec<_>>().join("\t")
}

fn with_visible_whitespace(line: &str) -> String {
    line.chars()
        .map(|character| match character {
            ' ' => String::from("·"),
            '\t' => String::from("→"),
            other if other.is_whitespace() => format!("<U+{:04X}>", u32::from(other)),
            other => other.to_string(),
        })
        .collect()
}
