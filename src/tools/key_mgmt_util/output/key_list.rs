//! Renders the result of `findKey` in chunks, because it can list millions of keys.

use std::fmt::Write;

use super::templates::{Style, Templates};
use kmu_hsm::Answer;
use kmu_hsm::names::Handle;

/// The number of handles to render at a time. It's a multiple of 15, the number of handles per line
/// in `v3::TEMPLATES`.
const HANDLES_PER_CHUNK: usize = 1500;

/// Yields the headings, the handles in chunks that are rendered on demand, and the result.
pub fn parts(style: Style, answer: &Answer<Vec<Handle>>) -> impl Iterator<Item = String> {
    let handles = answer.value.as_deref().unwrap_or_default();
    let mut headings = Vec::new();
    if answer.value.is_some() {
        headings.push(style.fill(style.templates.key_count, &[&handles.len()]));
    }
    if !handles.is_empty() {
        let last_index = handles.len() - 1;
        headings.push(style.fill(style.templates.handles, &[&last_index]));
    }

    let chunk_starts = (0..handles.len()).step_by(HANDLES_PER_CHUNK);
    let chunks = chunk_starts.map(move |first| render_chunk(style, handles, first));
    let result =
        style.node_statuses(&answer.status) + &style.returned("Cfm3FindKey", answer.status.code);
    headings.into_iter().chain(chunks).chain([result])
}

/// Renders up to `HANDLES_PER_CHUNK` handles as a comma-separated list, starting at index `first`.
fn render_chunk(style: Style, handles: &[Handle], first: usize) -> String {
    let Templates { handles_per_line, handles_indented, .. } = *style.templates;
    let mut text = String::new();
    for (index, handle) in handles.iter().enumerate().skip(first).take(HANDLES_PER_CHUNK) {
        let column = index % handles_per_line;
        if column == 0 && handles_indented {
            text += style.indent;
        }
        // Writing to a String does not fail.
        let _ = write!(text, "{handle}");

        let ends_list = index + 1 == handles.len();
        let ends_line = column + 1 == handles_per_line;
        if ends_list {
            text += "\n";
        } else if ends_line {
            text += ", \n";
        } else {
            text += ", ";
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::key_mgmt_util::output::{classic, v3};
    use kmu_hsm::Status;
    use kmu_hsm::return_code::ReturnCode;
    use kmu_hsm::settings::Vendor;

    fn text(style: Style, count: u64) -> Vec<String> {
        let handles = (6..6 + count).map(Handle).collect();
        let status = Status::local(ReturnCode::SUCCESS);
        parts(style, &Answer { status, value: Some(handles) }).collect()
    }

    /// Long lists are rendered in chunks, which must not affect the line breaks.
    #[test]
    fn lines_break_in_the_same_places_however_many_keys_are_listed() {
        let classic = Style {
            indent: "  ",
            templates: &classic::TEMPLATES,
            vendor: Vendor::Aws,
            is_alibaba: false,
        };
        let v3 = Style { templates: &v3::TEMPLATES, indent: "\t", ..classic };
        for count in [1, 14, 15, 16, 30, 1499, 1500, 1501, 4000] {
            let handles: Vec<_> = (6..6 + count).map(|handle: u64| handle.to_string()).collect();
            assert!(text(classic, count).concat().contains(&format!("\n{}\n", handles.join(", "))));
            let lines: Vec<_> = handles.chunks(15).map(|line| line.join(", ")).collect();
            let lines = lines.join(", \n\t");
            assert!(text(v3, count).concat().contains(&format!(":\n\t{lines}\n")), "{count}");
        }
        assert_eq!(text(v3, 0).len(), 2);
        assert_eq!(text(v3, 4000).len(), 6);
    }
}
