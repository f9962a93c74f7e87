//! The list that `keys` shows, with one line per key.

use super::text::{self, Cut};
use super::{Numbering, ShownKey};
use crate::shell::output::escape::escape_controls;
use crate::shell::output::wrap::Window;
use crate::tools::common::key_table::{KeySize, Row, Storage};
use crate::tools::common::tool_kind::ToolKind;
use kmu_cluster_setup::suggestion;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::token::Service;

const GAP: &str = "  ";

/// The rows of the screen that hold no key: the command, the titles, and the next prompt with the
/// empty line before it.
const RESERVED_ROWS: usize = 4;

/// A label that is any shorter says too little, so the `key` column is shortened instead.
const MIN_LABEL_WIDTH: usize = 12;

/// Labels are padded only as far as leaves this much room for notes. It fits `non-extractable`.
const MIN_NOTES_WIDTH: usize = 15;

/// The width of `…`, which is all that remains of a fully shortened cell.
const MARK_WIDTH: usize = 1;

struct Table {
    number: Column,
    kind: Column,
    label: Column,
    notes: Column,
    /// The width that labels are padded to. A longer label takes the room from its own notes.
    label_padding: usize,
}

struct Column {
    /// The title, and then one cell per key.
    cells: Vec<String>,
    width: usize,
}

/// Lists as many of the newest `keys` as fit in `window`.
pub fn lines(keys: &[ShownKey], tool: ToolKind, window: Window) -> Vec<String> {
    let longest_footer = footer(keys.len(), tool, window.columns).join("\n");
    let max_keys = window.without(&longest_footer).rows.saturating_sub(RESERVED_ROWS).max(1);
    let (older, newest) = keys.split_at(keys.len().saturating_sub(max_keys));

    let table = fitted_table(newest, Numbering::of(tool), window.columns);

    // Line 0 has the titles, and one line per key follows.
    let mut lines: Vec<_> = (0..=newest.len()).map(|index| table.line(index)).collect();
    if !older.is_empty() {
        lines.extend(footer(older.len(), tool, window.columns));
    }
    lines
}

/// Says how to see the `hidden` keys. The command is never wrapped, so that it can be copied.
fn footer(hidden: usize, tool: ToolKind, columns: usize) -> Vec<String> {
    let advice = format!("… and {hidden} more; search with keys TEXT, or list all:");
    let command = match tool {
        ToolKind::KeyMgmtUtil => String::from("$ keys"),
        // This tool has no command that lists keys for a crypto user.
        ToolKind::CloudhsmMgmtUtil => {
            escape_controls(&format!("{} cluster keys", suggestion::kmu()))
        }
        // Without the option, it stops after ten keys.
        ToolKind::CloudhsmCli => String::from("key list --max-items 999999"),
    };

    let line = format!("{advice} {command}");
    if text::width(&line) <= columns {
        return vec![line];
    }
    let mut lines = text::wrap(&advice, columns);
    lines.push(format!("  {command}"));
    lines
}

/// Builds the table of `keys`, and narrows it if it is wider than `max_width`.
fn fitted_table(keys: &[ShownKey], numbering: Numbering, max_width: usize) -> Table {
    let label = Column::new("label", keys, |key| key.row.label.clone());
    let mut table = Table {
        number: Column::new(numbering.title(), keys, |key| numbering.full(key.row.handle)),
        kind: Column::new("key", keys, |key| kind(&key.row)),
        label_padding: label.width,
        label,
        notes: Column::new("notes", keys, |key| notes(key).join(", ")),
    };
    if table.width() > max_width {
        table.number = Column::new(numbering.title(), keys, |key| numbering.short(key.row.handle));
        table.shrink_to(max_width);
    }
    table
}

impl Table {
    fn width(&self) -> usize {
        let widths = [self.number.width, self.kind.width, self.label.width, self.notes.width];
        widths.iter().sum::<usize>() + GAP.len() * (widths.len() - 1)
    }

    /// Narrows the columns until the table fits. People choose a key by its label, so a label stays
    /// whole if it fits beside the number, the kind and `…`. A number is never shortened.
    fn shrink_to(&mut self, max_width: usize) {
        let mut excess = self.width().saturating_sub(max_width);
        if excess > 0 && self.notes.cells[1..].iter().all(String::is_empty) {
            // A shortened title would suggest that there are notes to see.
            self.notes.cells[0].clear();
        }

        let room_for_notes = self.notes.width.min(MIN_NOTES_WIDTH);
        excess -= self.notes.narrow(excess, MARK_WIDTH);
        excess -= self.label.narrow(excess, MIN_LABEL_WIDTH);
        excess -= self.kind.narrow(excess, MARK_WIDTH);
        self.label.narrow(excess, MARK_WIDTH);

        // Pad to the widest label that leaves room for notes, or else to the narrowest one.
        let limit = (self.label.width + self.notes.width).saturating_sub(room_for_notes);
        let widths = self.label.cells[1..].iter().map(|label| text::width(label));
        let padding = widths.clone().filter(|width| *width <= limit).max().or(widths.min());
        let title_width = text::width(&self.label.cells[0]);
        self.label_padding = padding.unwrap_or(0).max(title_width).min(self.label.width);
    }

    /// Formats a line of the table. Line 0 has the titles.
    fn line(&self, index: usize) -> String {
        let label = &self.label.cells[index];
        let label_width = text::width(label).clamp(self.label_padding, self.label.width);
        let notes_width = self.label.width + self.notes.width - label_width;

        let cells = [
            text::cell(&self.number.cells[index], self.number.width, Cut::End),
            text::cell(&self.kind.cells[index], self.kind.width, Cut::End),
            // Labels often differ only in a date or a version at the end.
            text::cell(label, label_width, Cut::Middle),
            text::cell(&self.notes.cells[index], notes_width, Cut::End),
        ];
        cells.join(GAP).trim_end().to_owned()
    }
}

impl Column {
    fn new(title: &str, keys: &[ShownKey], cell: impl Fn(&ShownKey) -> String) -> Self {
        let mut cells = vec![title.to_owned()];
        cells.extend(keys.iter().map(|key| escape_controls(&cell(key))));

        let width = cells.iter().map(|cell| text::width(cell)).max().unwrap_or_default();
        Self { cells, width }
    }

    /// Reduces the width by up to `excess`, but not below `min_width`. Returns the reduction.
    fn narrow(&mut self, excess: usize, min_width: usize) -> usize {
        let reduction = excess.min(self.width.saturating_sub(min_width));
        self.width -= reduction;
        reduction
    }
}

/// Describes a key's class, type and size, as in `private EC prime256v1`.
fn kind(row: &Row) -> String {
    let class = row.class();
    match row.size {
        Some(KeySize::Bits(bits)) => format!("{class} {} {bits}", row.key_type),
        Some(KeySize::Curve(curve)) => format!("{class} {} {curve}", row.key_type),
        Some(KeySize::ParameterSet(name)) => format!("{class} {name}"),
        None => format!("{class} {}", row.key_type),
    }
}

/// Lists what sets a key apart from one that the user created without options.
fn notes(shown: &ShownKey) -> Vec<String> {
    let row = &shown.row;
    let Some(key) = &shown.key else { return vec![String::from("damaged")] };

    let mut notes = Vec::new();
    if row.storage == Storage::Session {
        notes.push(String::from("session key"));
    }
    if !key.booleans.has(Attribute::Extractable) {
        notes.push(String::from("non-extractable"));
    }
    if key.booleans.has(Attribute::Trusted) {
        notes.push(String::from("trusted"));
    }
    if !key.booleans.has(Attribute::Destroyable) {
        notes.push(String::from("non-destroyable"));
    }

    let quorum = key.m_value_for(Service::UseKey).max(key.m_value_for(Service::ManageKey));
    if quorum > 1 {
        notes.push(format!("quorum of {quorum}"));
    }
    if !shown.is_owned {
        notes.push(format!("owned by {}", row.owner));
    } else if !row.shared_with.is_empty() {
        notes.push(format!("shared with {}", row.shared_with.join(" and ")));
    }
    if !row.id.is_empty() {
        notes.push(format!("ID {}", row.id));
    }
    notes
}
