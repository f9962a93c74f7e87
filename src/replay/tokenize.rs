//! Prepares output for comparison by separating its fixed text from the values that may vary
//! between runs, such as key handles.

use std::ops::Range;

use super::match_mode::{MatchMode, MatchModes};
use super::shape::{self, MIN_RANDOM_LENGTH};
use crate::tools::key_mgmt_util::output::Item;
use crate::tools::key_mgmt_util::output::varying::{
    AFTER_HANDLES, BEFORE_HANDLES, KEY_LENGTH, KEY_MATERIAL, LISTS, RESULT_DATA, ROWS,
    SESSION_HANDLE, is_bytes,
};
use crate::tools::key_table;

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

pub fn tokenize(lines: &[String], modes: &MatchModes) -> Vec<Segment> {
    if lines.iter().find(|line| !line.trim().is_empty()).is_some_and(|it| key_table::is_header(it))
    {
        return key_rows(lines, modes);
    }
    let mut segments: Vec<Segment> = Vec::new();
    let mut nodes: Vec<Option<u64>> = Vec::new();
    let mut before = "";
    let mut in_list = false;
    let mut at = 0;
    while let Some(line) = lines.get(at) {
        let trimmed = line.trim();
        if trimmed.is_empty() && modes.is_free(Item::Layout) {
            at += 1;
            continue;
        }
        if let Some((item, length)) = rows_after(before, &lines[at..], modes) {
            let range = at..at + length;
            segments.push(multiline_segment(before, &lines[range.clone()], range, item, modes));
            nodes.push(None);
            at += length;
            before = "";
            continue;
        }
        in_list =
            is_list(trimmed) && (in_list || LISTS.iter().any(|list| before.starts_with(list)));
        // A label or ID is the user's text, whatever it looks like.
        let is_text = ["OBJ_ATTR_LABEL", "OBJ_ATTR_ID"].contains(&before);
        let spans = if is_text { Vec::new() } else { spans(line, in_list) };
        segments.push(line_segment(line, at, spans, modes));
        nodes.push(node_of(trimmed));
        if !trimmed.is_empty() {
            before = trimmed;
        }
        at += 1;
    }
    normalize_node_lines(segments, &nodes, modes)
}

/// Extracts the key handles that `tokenize` recognizes in a command's output.
pub fn handles_in(lines: &[String]) -> Vec<String> {
    let values =
        tokenize(lines, &MatchModes::default()).into_iter().flat_map(|segment| segment.values);
    values.filter(|value| value.item == Item::Handles).map(|value| value.text).collect()
}

/// Extracts the handles of newly created keys from a command's output.
pub fn created_handles(lines: &[String]) -> Vec<String> {
    let handles = |line: &String| -> Vec<String> {
        created_handle_spans(line).into_iter().map(|span| line[span].to_owned()).collect()
    };
    lines.iter().flat_map(handles).collect()
}

/// Yields the values of `OBJ_ATTR_VALUE_LEN` that are large enough to be random.
pub fn long_value_lengths(lines: &[String]) -> impl Iterator<Item = usize> {
    let rows = lines.windows(2).filter(|pair| pair[0].trim() == VALUE_LENGTH);
    rows.map(|pair| hex_number(pair[1].trim())).filter(|length| *length >= MIN_RANDOM_LENGTH)
}

/// Whether the output contains any value that may differ between runs.
pub fn has_varying_values(lines: &[String]) -> bool {
    tokenize(lines, &MatchModes::default()).iter().any(|it| it.skeleton.contains(PLACEHOLDER_MARK))
}

/// Tokenizes the table of keys that the built-in `$ keys` command prints. The column widths and row
/// order depend on the key handles, which vary between runs, so both are normalized. The row order
/// is kept if handles must match exactly.
fn key_rows(lines: &[String], modes: &MatchModes) -> Vec<Segment> {
    let row = |(at, line): (usize, &String)| {
        let handle = Some((Item::Handles, 0..digits(line))).filter(|(_, span)| !span.is_empty());
        let mut segment = line_segment(line, at, handle.into_iter().collect(), modes);
        segment.skeleton = key_table::cells(&segment.skeleton).collect::<Vec<_>>().join("  ");
        segment
    };
    let rows = lines.iter().enumerate();
    let rows = rows.filter(|(_, line)| !(line.trim().is_empty() && modes.is_free(Item::Layout)));
    let mut segments: Vec<_> = rows.map(row).collect();
    for rows in segments.split_mut(|segment| segment.values.is_empty()) {
        rows.sort_by(|one, other| one.skeleton.cmp(&other.skeleton));
    }
    segments
}

/// Checks whether `before` is a heading such as `OBJ_ATTR_MODULUS`, with its value at the start of
/// `next`. If so, returns the kind of value and the number of lines it takes up.
///
/// Returns `None` if `modes` requires that kind of value to match exactly, so that it is compared
/// as ordinary text.
fn rows_after(before: &str, next: &[String], modes: &MatchModes) -> Option<(Item, usize)> {
    let rows = |is_row: fn(&str) -> bool| next.iter().take_while(|row| is_row(row.trim())).count();
    let (item, length) = match before {
        RESULT_DATA => (Item::Data, rows(|row| row == KEY_MATERIAL || is_bytes(row))),
        VALUE_LENGTH => (Item::Data, rows(|row| hex_number(row) >= MIN_RANDOM_LENGTH).min(1)),
        "OBJ_ATTR_KCV" | "Key Hash:" => (Item::CheckValues, rows(is_hexadecimal).min(1)),
        // The client prints a modulus on one line, but the examples in the user guide wrap it. When
        // layout is ignored, accept several lines so that both forms match.
        "OBJ_ATTR_MODULUS" if modes.is_free(Item::Layout) => (Item::Moduli, rows(is_hexadecimal)),
        "OBJ_ATTR_MODULUS" => (Item::Moduli, rows(is_hexadecimal).min(1)),
        _ if before.starts_with("-----BEGIN ") => (Item::Data, rows(is_base64)),
        _ => return None,
    };
    (length > 0 && modes.mode_for(item) != MatchMode::Exact).then_some((item, length))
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
    let separator = if modes.is_free(Item::Layout) { "" } else { "\n" };
    let text = rows.iter().map(|row| row.trim()).collect::<Vec<_>>().join(separator);
    // Indentation must match, except with `# free: layout`.
    let indent = rows.first().map_or(0, |row| row.len() - row.trim_start().len());
    let indent = if modes.is_free(Item::Layout) { "" } else { &" ".repeat(indent) };
    let joined = || text.replace('\n', "");
    let (shape, key_length) = match item {
        // The number of bytes that a command prints is random if they encode an RSA or DSA key.
        _ if modes.is_free(item) || heading == RESULT_DATA => Default::default(),
        Item::Data if heading == VALUE_LENGTH => (String::new(), hex_number(&text)),
        Item::Data => shape::of_pem(&joined()),
        Item::Moduli => (joined().trim_start_matches("0x").len().to_string(), 0),
        _ => Default::default(),
    };
    let skeleton = format!("{indent}{}{shape}", placeholder(item));
    let lines = range.clone().collect();
    let mut segment = Segment { skeleton, values: Vec::new(), lines, key_length };
    if modes.mode_for(item) == MatchMode::ByRole {
        let row = rows.first().filter(|_| range.len() == 1);
        let span = row.map(|row| row.len() - row.trim_start().len()..row.trim_end().len());
        segment.values.push(VaryingValue { item, text, span, strict: true });
    }
    segment
}

fn line_segment(
    line: &str,
    at: usize,
    spans: Vec<(Item, Range<usize>)>,
    modes: &MatchModes,
) -> Segment {
    let mut skeleton = String::with_capacity(line.len());
    let mut values = Vec::new();
    let (mut end, mut key_length) = (0, 0);
    for (item, span) in spans {
        let mode = modes.mode_for(item);
        if mode == MatchMode::Exact {
            continue;
        }
        skeleton.push_str(&line[end..span.start]);
        skeleton.push_str(&placeholder(item));
        end = span.end;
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
    skeleton.push_str(&line[end..]);
    match modes.mode_for(Item::Layout) {
        MatchMode::Free => skeleton = skeleton.split_whitespace().collect::<Vec<_>>().join(" "),
        MatchMode::Trimmed => skeleton.truncate(skeleton.trim_end_matches([' ', '\t']).len()),
        MatchMode::Exact | MatchMode::ByRole | MatchMode::Alike => {}
    }
    Segment { skeleton, values, lines: vec![at], key_length }
}

fn placeholder(item: Item) -> String {
    format!("{PLACEHOLDER_MARK}{item:?}{PLACEHOLDER_MARK}")
}

/// Returns the kind and byte range of each value in `line` that may differ between runs, such as a
/// key handle, from left to right.
fn spans(line: &str, in_list: bool) -> Vec<(Item, Range<usize>)> {
    if in_list {
        return numbers(line).map(|span| (Item::Handles, span)).collect();
    }
    let start = line.len() - line.trim_start().len();
    if AFTER_HANDLES.iter().any(|after| line.contains(after)) {
        let length = digits(&line[start..]);
        return if length > 0 { vec![(Item::Handles, start..start + length)] } else { Vec::new() };
    }
    if let Some((name, value)) = line.split_once(':')
        && let Some((_, item)) = ROWS.iter().find(|(known, _)| *known == name.trim())
    {
        // The value starts at the first non-whitespace character after the colon. An empty value
        // starts right after the colon, regardless of trailing whitespace.
        let from = (line.len() - value.trim_start().len()).min(line.trim_end().len());
        if *item == Item::Handles && digits(value.trim()) != value.trim().len() {
            // A handle field can show arbitrary text that was read from a file. This value isn't a
            // number, so compare it as ordinary text.
            return Vec::new();
        }
        return vec![(*item, from..from.max(line.trim_end().len()))];
    }
    if let Some(at) = line.find(SESSION_HANDLE) {
        let from = at + SESSION_HANDLE.len();
        return vec![(Item::Sessions, from..from.max(line.trim_end().len()))];
    }
    if let Some(number) = line.strip_prefix(KEY_LENGTH) {
        return vec![(Item::Data, KEY_LENGTH.len()..KEY_LENGTH.len() + digits(number))];
    }
    created_handle_spans(line).into_iter().map(|span| (Item::Handles, span)).collect()
}

/// Finds the handles of newly created keys in a line, from left to right.
fn created_handle_spans(line: &str) -> Vec<Range<usize>> {
    let mut spans: Vec<_> = BEFORE_HANDLES
        .iter()
        .flat_map(|before| line.match_indices(before).map(|(at, before)| at + before.len()))
        .map(|at| line.len() - line[at..].trim_start().len())
        .map(|from| from..from + digits(&line[from..]))
        .filter(|span| !span.is_empty())
        .collect();
    spans.sort_by_key(|span| span.start);
    spans
}

fn digits(text: &str) -> usize {
    text.bytes().take_while(u8::is_ascii_digit).count()
}

/// Yields the byte range of each run of digits in `text`.
pub fn numbers(text: &str) -> impl Iterator<Item = Range<usize>> + '_ {
    let mut at = 0;
    std::iter::from_fn(move || {
        let start = at + text[at..].find(|first: char| first.is_ascii_digit())?;
        at = start + digits(&text[start..]);
        Some(start..at)
    })
}

/// Parses the node ID from a `Node id N …` status line.
fn node_of(trimmed: &str) -> Option<u64> {
    let (id, rest) = trimmed.strip_prefix("Node id ")?.split_once(' ')?;
    let known = ["and err state ", "status: "].iter().any(|known| rest.starts_with(known));
    id.parse().ok().filter(|_| known)
}

/// Normalizes each block of `Node id N …` status lines. Sorts the lines if `modes` ignores node
/// order, and merges lines that differ only in node ID if it ignores the number of nodes.
fn normalize_node_lines(
    segments: Vec<Segment>,
    nodes: &[Option<u64>],
    modes: &MatchModes,
) -> Vec<Segment> {
    let (any_order, any_count) = (modes.is_free(Item::NodeOrder), modes.is_free(Item::NodeCount));
    if !any_order && !any_count {
        return segments;
    }
    let mut result: Vec<Segment> = Vec::new();
    let mut block: Vec<(u64, Segment)> = Vec::new();
    for (mut segment, node) in segments.into_iter().zip(nodes) {
        let Some(node) = node else {
            result.extend(ordered(std::mem::take(&mut block), any_order));
            result.push(segment);
            continue;
        };
        if any_count {
            segment.skeleton =
                segment.skeleton.replacen(&format!("Node id {node} "), "Node id * ", 1);
            if let Some((_, same)) =
                block.iter_mut().find(|(_, same)| same.skeleton == segment.skeleton)
            {
                same.lines.append(&mut segment.lines);
                continue;
            }
        }
        block.push((*node, segment));
    }
    result.extend(ordered(block, any_order));
    result
}

fn ordered(mut block: Vec<(u64, Segment)>, any_order: bool) -> impl Iterator<Item = Segment> {
    if any_order {
        block.sort_by_key(|(node, _)| *node);
    }
    block.into_iter().map(|(_, segment)| segment)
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
