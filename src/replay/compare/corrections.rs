//! Known errors in the output of earlier kmu versions. Recordings that contain them still pass.

use crate::tools::common::question::Question;

/// Text that earlier kmu versions printed incorrectly, as (current text, old text) pairs. A
/// recording passes with either one.
const REPLACED: [(&str, &str); 2] = [
    ("MaxKeys                     :16666", "MaxKeys                     : 3300"),
    ("GCM mechanisms: 8 or 12 to 16", "GCM mechanisms: 4, 8 or 12 to 16"),
];

/// A flag that earlier kmu versions omitted from the help for Azure's key pair commands.
const ADDED_FLAG: &str = "-wrap_with_trusted";

/// Rewrites `printed` to the output of earlier kmu versions wherever `expected` contains one of
/// their known errors, so that old recordings still match.
pub fn undo(printed: &[String], expected: &[String]) -> Vec<String> {
    let file_error = signed_file_error(expected);
    let mut lines = Vec::new();
    for line in printed {
        // Drop the help line of a flag that the recording doesn't know yet.
        let shows_added_flag = line.trim_start().trim_start_matches('[').starts_with(ADDED_FLAG);
        if shows_added_flag && !contains(expected, ADDED_FLAG) {
            continue;
        }
        match &file_error {
            Some((recorded, masked)) if line == masked => lines.push((*recorded).to_owned()),
            _ => lines.push(with_old_wording(line, expected)),
        }
    }
    lines
}

/// Returns the error that follows `Enter filename:` in `expected`, both as it was recorded and with
/// the file name masked. Earlier kmu versions didn't mask the name.
fn signed_file_error(expected: &[String]) -> Option<(&str, String)> {
    let prompt = Question::SignedFile.prompt();
    let question = expected.iter().position(|text| text.starts_with(prompt))?;
    let masked_name = &expected[question][prompt.len()..];

    let error = expected.get(question + 1)?;
    let (name, _) = error.split_once(": ")?;
    let masked_error = error.replace(&format!("{name}: "), &format!("{masked_name}: "));
    Some((error, masked_error))
}

/// Puts a known error back into `line`, if `expected` contains that error.
fn with_old_wording(line: &str, expected: &[String]) -> String {
    for (correct, mistaken) in REPLACED {
        if line.contains(correct) && contains(expected, mistaken) {
            return line.replace(correct, mistaken);
        }
    }
    line.to_owned()
}

/// Whether a line contains `text`. Whitespace is ignored, because a recording can opt out of
/// comparing it (`# free: layout`).
fn contains(lines: &[String], text: &str) -> bool {
    let text = text.replace(char::is_whitespace, "");
    lines.iter().any(|line| line.replace(char::is_whitespace, "").contains(&text))
}
