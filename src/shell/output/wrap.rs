//! Word-wraps kmu's own messages, help and translated scripts.

use std::os::fd::AsFd;

use unicode_width::UnicodeWidthStr;

/// The most room that a tab takes.
const TAB: &str = "        ";

/// The size of a terminal, in characters.
#[derive(Clone, Copy, Debug)]
pub struct Window {
    pub columns: usize,
    pub rows: usize,
}

impl Window {
    /// The size of `stream`'s terminal. A pipe, a file or a terminal without a size has no limits.
    pub fn of(stream: impl AsFd) -> Self {
        let rows = match rustix::termios::tcgetwinsize(&stream) {
            Ok(size) if size.ws_row > 0 => size.ws_row.into(),
            _ => usize::MAX,
        };
        Self { columns: window_width(stream).unwrap_or(usize::MAX), rows }
    }

    /// The number of rows that `text` takes, given that the terminal wraps long lines.
    pub(crate) fn rows_for(self, text: &str) -> usize {
        let widths = text.lines().map(|line| line.replace('\t', TAB).width());
        widths.map(|width| width.div_ceil(self.columns).max(1)).sum()
    }

    /// The part of the window that remains beside `text`.
    pub(crate) fn without(self, text: &str) -> Self {
        Self { rows: self.rows.saturating_sub(self.rows_for(text)), ..self }
    }
}

/// Returns the terminal's width in columns, or `None` if `stream` isn't a terminal or has no size.
pub fn window_width(stream: impl AsFd) -> Option<usize> {
    let size = rustix::termios::tcgetwinsize(stream).ok()?;
    if size.ws_col > 0 { Some(size.ws_col.into()) } else { None }
}

/// Fills each line with as many words as fit, and indents the lines after the first. A word that is
/// longer than a line stays whole.
pub fn fill(line: &str, width: usize, indent: usize) -> String {
    let line = line.trim_end_matches(' ');
    let spaces = line.match_indices(' ').map(|(at, _)| at);
    let word_ends = spaces.filter(|at| !line[..*at].ends_with(' '));
    break_at(line, word_ends, width, indent).join(&format!("\n{:indent$}", ""))
}

/// Splits `text` into lines, breaking only at the ascending `break_offsets` and dropping the
/// spaces there. The lines after the first leave room for `indent` columns.
pub fn break_at(
    text: &str,
    break_offsets: impl Iterator<Item = usize>,
    width: usize,
    indent: usize,
) -> Vec<&str> {
    let mut lines = Vec::new();
    let mut line_start = 0;
    let mut line_end = 0;
    let mut column = 0;

    for part_end in break_offsets.chain([text.len()]) {
        // A part is the text up to the next possible break, with the spaces before it.
        let mut part = &text[line_end..part_end];
        let line_has_text = column > indent;
        if line_has_text && column + part.width() > width {
            // The part doesn't fit, so it starts a new line, without its leading spaces.
            lines.push(&text[line_start..line_end]);
            part = part.trim_start_matches(' ');
            line_start = part_end - part.len();
            column = indent;
        }
        column += part.width();
        line_end = part_end;
    }

    lines.push(&text[line_start..]);
    lines
}

/// Wraps long lines in help text. A table row wraps within its last column if that column gets at
/// least half of the terminal width.
pub fn fit(text: &str, width: usize) -> String {
    text.split('\n').map(|line| fit_line(line, width)).collect::<Vec<_>>().join("\n")
}

/// Wraps a line to `width`. In a table row, the continuation lines align with the last column.
fn fit_line(line: &str, width: usize) -> String {
    const COLUMN_GAP: &str = "  ";

    let expanded = line.replace('\t', TAB);
    if expanded.width() <= width {
        return line.to_owned();
    }

    let content = expanded.trim();
    // The length of the leading whitespace.
    let margin = expanded.trim_end().len() - content.len();
    let last_column_start = match content.rfind(COLUMN_GAP) {
        Some(gap) => margin + content[..gap].width() + COLUMN_GAP.len(),
        None => margin,
    };
    if last_column_start <= width / 2 {
        return fill(&expanded, width, last_column_start);
    }

    // The last column would be too narrow, so wrap the row as a paragraph.
    fill_as_paragraph(content, margin, width)
}

/// Wraps `content` with single spaces and a hanging indent, reducing a `margin` that is too wide.
fn fill_as_paragraph(content: &str, margin: usize, width: usize) -> String {
    const HANGING_INDENT: usize = 2;

    let max_indent = width / 4;
    let indent = margin.min(max_indent);
    let words: Vec<_> = content.split_whitespace().collect();
    let paragraph = " ".repeat(indent) + &words.join(" ");
    fill(&paragraph, width, indent + HANGING_INDENT)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn long_table_row_continues_on_an_indented_line() {
        assert_eq!(fit("  -l  the label of a key\n", 20), "  -l  the label of a\n      key\n");
        assert_eq!(fit("  -l          the label of a key", 20), "  -l the label of a\n    key");
    }

    #[test]
    fn spaces_are_kept_except_at_a_line_break() {
        assert_eq!(fill("  a  b   c  d ", 7, 2), "  a  b\n  c  d");
    }

    #[test]
    fn text_breaks_only_at_the_given_spaces() {
        assert_eq!(
            break_at("run --a 1 --b 2", [3, 9].into_iter(), 4, 0),
            ["run", "--a 1", "--b 2"]
        );
    }

    proptest! {
        #[test]
        fn text_wraps_only_when_the_next_word_does_not_fit(
            words in prop::collection::vec("[a-z鍵]{1,7}", 1..30),
            width in 20..90usize,
        ) {
            let filled = fill(&words.join(" "), width, 5);
            prop_assert_eq!(filled.split_whitespace().collect::<Vec<_>>(), words);
            let lines: Vec<_> = filled.lines().collect();
            prop_assert!(lines.iter().all(|line| line.width() <= width));
            for pair in lines.windows(2) {
                let next = pair[1].strip_prefix("     ").unwrap().split(' ').next().unwrap();
                prop_assert!(pair[0].width() + 1 + next.width() > width);
            }
        }
    }
}
