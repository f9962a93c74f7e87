//! Prepares output for comparison by separating its fixed text from the values that may vary
//! between runs, such as key handles.

use std::ops::Range;

use super::match_mode::{MatchMode, MatchModes};
use super::shape::{self, MIN_RANDOM_LENGTH, Shape};
use crate::tools::common::key_table;
use crate::tools::key_mgmt_util::output::Item;
use crate::tools::key_mgmt_util::output::varying::{
    AFTER_HANDLES, BEFORE_HANDLES, BEFORE_WRAPPED_LENGTH, KEY_LENGTH, KEY_MATERIAL, KEY_WRAPPED,
    LISTS, RESULT_DATA, ROWS, SESSION_HANDLE, is_bytes,
};

/// The unit of comparison: one line, or several lines that form one value, such as a modulus.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Segment {
    /// The text that must match exactly, with placeholders for the varying values.
    pub skeleton: String,
    /// The values that the placeholders in `skeleton` stand for. This includes key handles, but
    /// other values only if they are to be compared (`MatchMode::ByRole`).
    pub values: Vec<VaryingValue>,
    /// The 0-based indexes of the output lines that this segment covers.
    pub lines: Vec<usize>,
    /// The length of the encoded key that this segment states or contains, or else 0.
    pub key_length: usize,
    /// The node's ID, if this is a `Node id N …` status line.
    node: Option<u64>,
}

/// A value in the output that may differ between a recording and its replay, such as a key handle.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VaryingValue {
    pub item: Item,
    pub text: String,
    /// The value's byte range within its line, or `None` if it spans several lines.
    pub span: Option<Range<usize>>,
    /// Whether recorded and replayed values must map one-to-one. For example, once recorded handle
    /// 7 has matched handle 6 in the replay, neither may match any other handle.
    pub strict: bool,
}

/// Delimits a placeholder. Recordings can't contain this control character.
const PLACEHOLDER_MARK: char = '\u{1}';

const VALUE_LENGTH: &str = "OBJ_ATTR_VALUE_LEN";

/// Splits a command's output into the segments to compare.
pub fn tokenize(lines: &[String], modes: &MatchModes) -> Vec<Segment> {
    let first_line = lines.iter().find(|line| !line.trim().is_empty());
    if first_line.is_some_and(|line| key_table::is_header(line)) {
        return key_rows(lines, modes);
    }

    let mut segments = Vec::new();
    // The previous nonempty line, which may announce what this one contains.
    let mut heading = "";
    let mut in_handle_list = false;
    let mut at = 0;
    while let Some(line) = lines.get(at) {
        let trimmed = line.trim();
        if trimmed.is_empty() && modes.is_free(Item::Layout) {
            at += 1;
            continue;
        }
        // A value under its own heading, such as a modulus, is one segment however long it is.
        if let Some((item, length)) = value_below(heading, &lines[at..], modes) {
            let range = at..at + length;
            segments.push(multiline_segment(heading, &lines[range.clone()], range, item, modes));
            at += length;
            heading = "";
            continue;
        }

        // A list of handles starts below its heading, and may continue over several lines.
        let expects_list = in_handle_list || LISTS.iter().any(|list| heading.starts_with(list));
        in_handle_list = expects_list && is_list(trimmed);
        let spans = match heading {
            // A label or ID is the user's text, whatever it looks like.
            "OBJ_ATTR_LABEL" | "OBJ_ATTR_ID" => Vec::new(),
            _ if in_handle_list => numbers(line).map(|span| (Item::Handles, span)).collect(),
            _ => varying_spans(line),
        };
        segments.push(line_segment(line, at, spans, modes));

        if !trimmed.is_empty() {
            heading = trimmed;
        }
        at += 1;
    }
    normalize_node_lines(segments, modes)
}

/// Extracts the key handles that `tokenize` recognizes in a command's output.
pub fn handles_in(lines: &[String]) -> Vec<String> {
    let values =
        tokenize(lines, &MatchModes::default()).into_iter().flat_map(|segment| segment.values);
    values.filter(|value| value.item == Item::Handles).map(|value| value.text).collect()
}

/// Extracts the handles of newly created keys from a command's output.
pub fn created_handles(lines: &[String]) -> Vec<String> {
    let mut handles = Vec::new();
    for line in lines {
        for span in created_handle_spans(line) {
            handles.push(line[span].to_owned());
        }
    }
    handles
}

/// Yields the values of `OBJ_ATTR_VALUE_LEN` that are large enough to be random.
pub fn long_value_lengths(lines: &[String]) -> impl Iterator<Item = usize> {
    let rows = lines.windows(2).filter(|pair| pair[0].trim() == VALUE_LENGTH);
    rows.map(|pair| hex_number(pair[1].trim())).filter(|length| *length >= MIN_RANDOM_LENGTH)
}

/// Whether the output contains any value that may differ between runs.
pub fn has_varying_values(lines: &[String]) -> bool {
    tokenize(lines, &MatchModes::default())
        .iter()
        .any(|segment| segment.skeleton.contains(PLACEHOLDER_MARK))
}

/// Tokenizes the table of keys that the built-in `$ keys` command prints. The column widths and row
/// order depend on the key handles, which vary between runs, so both are normalized. The row order
/// is kept if handles must match exactly.
fn key_rows(lines: &[String], modes: &MatchModes) -> Vec<Segment> {
    let mut segments = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        if line.trim().is_empty() && modes.is_free(Item::Layout) {
            continue;
        }
        let leading_handle = handle_at(line, 0);
        let mut segment = line_segment(line, at, leading_handle, modes);
        segment.skeleton = key_table::cells(&segment.skeleton).collect::<Vec<_>>().join("  ");
        segments.push(segment);
    }

    // Lines without a varying handle, such as the header, stay in place.
    for rows in segments.split_mut(|segment| segment.values.is_empty()) {
        rows.sort_by(|one, other| one.skeleton.cmp(&other.skeleton));
    }
    segments
}

/// Checks whether `heading` is a heading such as `OBJ_ATTR_MODULUS`, with its value at the start of
/// `following`. If so, returns the kind of value and the number of lines it takes up.
///
/// Returns `None` if `modes` requires that kind of value to match exactly, so that it is compared
/// as ordinary text.
fn value_below(heading: &str, following: &[String], modes: &MatchModes) -> Option<(Item, usize)> {
    let count_rows =
        |is_row: fn(&str) -> bool| following.iter().take_while(|row| is_row(row.trim())).count();
    // `.min(1)` marks the values that take up only one row.
    let (item, row_count) = match heading {
        RESULT_DATA => (Item::Data, count_rows(|row| row == KEY_MATERIAL || is_bytes(row))),
        VALUE_LENGTH => (Item::Data, count_rows(|row| hex_number(row) >= MIN_RANDOM_LENGTH).min(1)),
        "OBJ_ATTR_KCV" | "Key Hash:" => (Item::CheckValues, count_rows(is_hexadecimal).min(1)),
        // The client prints a modulus on one line, but the examples in the user guide wrap it. When
        // layout is ignored, accept several lines so that both forms match.
        "OBJ_ATTR_MODULUS" if modes.is_free(Item::Layout) => {
            (Item::Moduli, count_rows(is_hexadecimal))
        }
        "OBJ_ATTR_MODULUS" => (Item::Moduli, count_rows(is_hexadecimal).min(1)),
        _ if heading.starts_with("-----BEGIN ") => (Item::Data, count_rows(is_base64)),
        _ => return None,
    };

    if row_count == 0 || modes.mode_for(item) == MatchMode::Exact {
        return None;
    }
    Some((item, row_count))
}

/// Parses a number such as `0x000004c2`. Returns 0 for any other text.
fn hex_number(row: &str) -> usize {
    let digits = row.strip_prefix("0x").unwrap_or_default();
    u32::from_str_radix(digits, 16).map_or(0, |number| number as usize)
}

fn is_hexadecimal(row: &str) -> bool {
    let digits = row.strip_prefix("0x").unwrap_or(row);
    !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn is_base64(row: &str) -> bool {
    let known = |byte: u8| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte);
    !row.is_empty() && row.bytes().all(known)
}

/// Whether a row is a list of handles. `findAllKeys` marks each as owned or shared.
fn is_list(row: &str) -> bool {
    row.starts_with(|first: char| first.is_ascii_digit())
        && row.bytes().all(|byte| byte.is_ascii_digit() || b", (os)".contains(&byte))
}

/// Builds one `Segment` from all the lines of a value, such as a modulus or the body of a PEM file.
fn multiline_segment(
    heading: &str,
    rows: &[String],
    range: Range<usize>,
    item: Item,
    modes: &MatchModes,
) -> Segment {
    // Line breaks and indentation must match, except with `# free: layout`.
    let ignores_layout = modes.is_free(Item::Layout);
    let separator = if ignores_layout { "" } else { "\n" };
    let indent = match rows.first() {
        Some(row) if !ignores_layout => " ".repeat(indentation(row)),
        _ => String::new(),
    };
    let text = rows.iter().map(|row| row.trim()).collect::<Vec<_>>().join(separator);

    let Shape { description, key_length } =
        if modes.is_free(item) { Shape::default() } else { shape_of(item, heading, &text) };
    let skeleton = format!("{indent}{}{description}", placeholder(item));

    let mut values = Vec::new();
    if modes.mode_for(item) == MatchMode::ByRole {
        values.push(VaryingValue { item, text, span: single_row_span(rows), strict: true });
    }
    Segment { skeleton, values, lines: range.collect(), key_length, node: None }
}

/// Returns the byte range of a value within its row, or `None` unless it has exactly one row.
fn single_row_span(rows: &[String]) -> Option<Range<usize>> {
    let [row] = rows else { return None };
    Some(indentation(row)..row.trim_end().len())
}

/// Returns what is the same in every run about the value `text`, which follows `heading`.
fn shape_of(item: Item, heading: &str, text: &str) -> Shape {
    let joined = text.replace('\n', "");
    match item {
        // Not even the number of bytes is fixed, because they may encode an RSA or DSA key.
        Item::Data if heading == RESULT_DATA => Shape::default(),
        Item::Data if heading == VALUE_LENGTH => {
            Shape { key_length: hex_number(text), ..Shape::default() }
        }
        Item::Data => shape::of_pem(&joined),
        Item::Moduli => {
            let digit_count = joined.trim_start_matches("0x").len();
            Shape { description: digit_count.to_string(), ..Shape::default() }
        }
        _ => Shape::default(),
    }
}

/// Builds the segment for the line at index `at`, whose varying values are at `spans`.
fn line_segment(
    line: &str,
    at: usize,
    spans: Vec<(Item, Range<usize>)>,
    modes: &MatchModes,
) -> Segment {
    let mut skeleton = String::with_capacity(line.len());
    let mut values = Vec::new();
    let mut key_length = 0;
    let mut copied_up_to = 0;
    for (item, span) in spans {
        let mode = modes.mode_for(item);
        if mode == MatchMode::Exact {
            continue;
        }
        skeleton.push_str(&line[copied_up_to..span.start]);
        skeleton.push_str(&placeholder(item));
        copied_up_to = span.end;

        // Within a line, the only value of this kind is the length of a key.
        if item == Item::Data && mode != MatchMode::Free {
            key_length = line[span.clone()].parse().unwrap_or(usize::MAX);
        }
        // Keep the values that will be compared. Also keep key handles regardless, because later
        // commands need to translate recorded handles to this run's.
        let strict = mode == MatchMode::ByRole;
        if strict || item == Item::Handles {
            let text = line[span.clone()].to_owned();
            values.push(VaryingValue { item, text, span: Some(span), strict });
        }
    }
    skeleton.push_str(&line[copied_up_to..]);

    let skeleton = normalize_whitespace(skeleton, modes.mode_for(Item::Layout));
    Segment { skeleton, values, lines: vec![at], key_length, node: node_of(line.trim()) }
}

/// Removes the differences in whitespace that the `layout` mode ignores.
fn normalize_whitespace(text: String, layout: MatchMode) -> String {
    match layout {
        MatchMode::Free => text.split_whitespace().collect::<Vec<_>>().join(" "),
        MatchMode::Trimmed => text.trim_end_matches([' ', '\t']).to_owned(),
        MatchMode::Exact | MatchMode::ByRole | MatchMode::Alike => text,
    }
}

fn placeholder(item: Item) -> String {
    format!("{PLACEHOLDER_MARK}{item:?}{PLACEHOLDER_MARK}")
}

/// Returns the kind and byte range of each value in `line` that may differ between runs, such as a
/// key handle, from left to right.
fn varying_spans(line: &str) -> Vec<(Item, Range<usize>)> {
    // This comes first, because the file's name in that line can look like anything.
    if line.trim_start().starts_with(KEY_WRAPPED)
        && let Some(at) = line.rfind(BEFORE_WRAPPED_LENGTH)
    {
        let start = at + BEFORE_WRAPPED_LENGTH.len();
        return vec![(Item::Data, start..start + leading_digits(&line[start..]))];
    }

    let starts_with_handle = AFTER_HANDLES.iter().any(|phrase| line.contains(phrase));
    if starts_with_handle {
        return handle_at(line, indentation(line));
    }

    if let Some((name, value)) = line.split_once(':')
        && let Some((_, item)) = ROWS.iter().find(|(known, _)| *known == name.trim())
    {
        return field_spans(line, *item, value.trim());
    }

    if let Some(at) = line.find(SESSION_HANDLE) {
        let start = at + SESSION_HANDLE.len();
        let end = line.trim_end().len().max(start);
        return vec![(Item::Sessions, start..end)];
    }
    if let Some(number) = line.strip_prefix(KEY_LENGTH) {
        let start = KEY_LENGTH.len();
        let end = start + leading_digits(number);
        return vec![(Item::Data, start..end)];
    }
    created_handle_spans(line).into_iter().map(|span| (Item::Handles, span)).collect()
}

/// Like [`varying_spans`], for a `line` of the form `NAME: VALUE`.
fn field_spans(line: &str, item: Item, value: &str) -> Vec<(Item, Range<usize>)> {
    let is_number = leading_digits(value) == value.len();
    if item == Item::Handles && !is_number {
        // A handle field can show arbitrary text that was read from a file. Compare that as
        // ordinary text.
        return Vec::new();
    }
    // The value ends the line, apart from trailing whitespace.
    let end = line.trim_end().len();
    let start = end - value.len();
    vec![(item, start..end)]
}

/// Returns the span of the handle that starts at byte `start`, or no span if there is no number.
fn handle_at(line: &str, start: usize) -> Vec<(Item, Range<usize>)> {
    match leading_digits(&line[start..]) {
        0 => Vec::new(),
        length => vec![(Item::Handles, start..start + length)],
    }
}

/// Finds the handles of newly created keys in a line, from left to right.
fn created_handle_spans(line: &str) -> Vec<Range<usize>> {
    let mut spans = Vec::new();
    for label in BEFORE_HANDLES {
        for (at, _) in line.match_indices(label) {
            let label_end = at + label.len();
            let start = label_end + indentation(&line[label_end..]);
            let length = leading_digits(&line[start..]);
            if length > 0 {
                spans.push(start..start + length);
            }
        }
    }
    spans.sort_by_key(|span| span.start);
    spans
}

fn leading_digits(text: &str) -> usize {
    text.bytes().take_while(u8::is_ascii_digit).count()
}

/// The length in bytes of the whitespace at the start of `text`.
fn indentation(text: &str) -> usize {
    text.len() - text.trim_start().len()
}

/// Yields the byte range of each run of digits in `text`.
pub fn numbers(text: &str) -> impl Iterator<Item = Range<usize>> + '_ {
    let mut at = 0;
    std::iter::from_fn(move || {
        let start = at + text[at..].find(|first: char| first.is_ascii_digit())?;
        at = start + leading_digits(&text[start..]);
        Some(start..at)
    })
}

/// Parses the node ID from a `Node id N …` status line.
fn node_of(trimmed: &str) -> Option<u64> {
    let (id, rest) = trimmed.strip_prefix("Node id ")?.split_once(' ')?;
    let is_status = rest.starts_with("and err state ") || rest.starts_with("status: ");
    if is_status { id.parse().ok() } else { None }
}

/// Normalizes each block of `Node id N …` status lines. Sorts the lines if `modes` ignores node
/// order, and merges lines that differ only in node ID if it ignores the number of nodes.
fn normalize_node_lines(mut segments: Vec<Segment>, modes: &MatchModes) -> Vec<Segment> {
    if modes.is_free(Item::NodeCount) {
        segments = merge_node_lines(segments);
    }
    if modes.is_free(Item::NodeOrder) {
        for block in segments.split_mut(|segment| segment.node.is_none()) {
            block.sort_by_key(|segment| segment.node);
        }
    }
    segments
}

/// Within each block of status lines, merges the lines that differ only in node ID.
fn merge_node_lines(segments: Vec<Segment>) -> Vec<Segment> {
    let mut merged: Vec<Segment> = Vec::new();
    let mut block_start = 0;
    for mut segment in segments {
        let Some(node) = segment.node else {
            merged.push(segment);
            block_start = merged.len();
            continue;
        };

        segment.skeleton = segment.skeleton.replacen(&format!("Node id {node} "), "Node id * ", 1);
        match merged[block_start..].iter_mut().find(|other| other.skeleton == segment.skeleton) {
            Some(earlier) => earlier.lines.append(&mut segment.lines),
            None => merged.push(segment),
        }
    }
    merged
}

#[cfg(test)]
mod tests {
    use super::*;

    fn values(text: &str) -> Vec<(Item, String)> {
        let lines: Vec<_> = text.lines().map(str::to_owned).collect();
        let segments = tokenize(&lines, &MatchModes::default());
        segments
            .into_iter()
            .flat_map(|segment| segment.values)
            .map(|it| (it.item, it.text))
            .collect()
    }

    #[test]
    fn handles_and_other_key_details_are_recognized_in_output() {
        let handles = |texts: &[&str]| -> Vec<(Item, String)> {
            texts.iter().map(|text| (Item::Handles, (*text).to_owned())).collect()
        };
        for (text, expected) in [
            (
                "  public key handle: 262179    private key handle: 262177",
                &["262179", "262177"][..],
            ),
            ("Symmetric Key Created.  Key Handle: 6", &["6"]),
            ("This key is already imported with handle 9", &["9"]),
            ("\t12 is not a symmetric key", &["12"]),
            (" number of keys matched from start index 0::2\n6, 7, 524296", &["6", "7", "524296"]),
            ("also, shared to following 1 user(s):\n\n4, 5", &[]),
            ("   Key handle      : 7", &["7"]),
            ("Key handle : 7 -out x", &[]),
        ] {
            assert_eq!(values(text), handles(expected), "{text}");
        }
        let file =
            "OBJ_ATTR_KCV\n0xbbb32a\nOBJ_ATTR_MODULUS\n044a0f\nOBJ_ATTR_MODULUS_BITS\n0x0000019f";
        let expected = [(Item::CheckValues, "0xbbb32a".into()), (Item::Moduli, "044a0f".into())];
        assert_eq!(values(file), expected);
    }

    /// It also drops empty lines and collapses spaces.
    #[test]
    fn ignoring_layout_joins_values_that_span_several_lines() {
        let mut modes = MatchModes::default();
        modes.set("layout", MatchMode::Free).unwrap();
        let lines = ["", "  OBJ_ATTR_MODULUS", "ab", "cd", "", "a   b"].map(str::to_owned);
        let segments = tokenize(&lines, &modes);
        assert_eq!(segments.len(), 3);
        assert_eq!(
            (segments[1].values[0].text.as_str(), &segments[1].lines[..]),
            ("abcd", &[2, 3][..])
        );
        assert_eq!(segments[2].skeleton, "a b");
    }

    #[test]
    fn replay_can_ignore_the_order_or_number_of_nodes() {
        let line = |node: u64| format!("  Node id {node} and err state 0x00000000 : fine");
        let skeletons = |nodes: &[u64], free: &str| -> Vec<String> {
            let mut modes = MatchModes::default();
            modes.set(free, MatchMode::Free).unwrap();
            let lines: Vec<_> = nodes.iter().map(|node| line(*node)).collect();
            tokenize(&lines, &modes).into_iter().map(|segment| segment.skeleton).collect()
        };
        assert_eq!(skeletons(&[2, 1, 0], "node-order"), skeletons(&[0, 1, 2], "node-order"));
        assert_ne!(skeletons(&[2, 1], "times"), skeletons(&[1, 2], "times"));
        assert_ne!(skeletons(&[2, 1], "node-order"), skeletons(&[0, 1], "node-order"));
        assert_eq!(skeletons(&[2, 1, 0], "node-count"), skeletons(&[5], "node-count"));
    }
}
