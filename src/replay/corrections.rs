//! Known errors in the output of earlier kmu versions. Recordings that contain them still pass.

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
    // Ignore whitespace, because a recording can opt out of comparing it (`# free: layout`).
    let squeezed = |text: &str| text.split_whitespace().collect::<String>();
    let is_expected = |text: &str| {
        let text = squeezed(text);
        expected.iter().any(|line| squeezed(line).contains(&text))
    };
    let as_recorded = |line: &String| {
        let outdated = REPLACED.iter().find(|(new, old)| line.contains(new) && is_expected(old));
        outdated.map_or_else(|| line.clone(), |(new, old)| line.replace(new, old))
    };
    let is_added = |line: &&String| {
        line.trim_start().trim_start_matches('[').starts_with(ADDED_FLAG)
            && !is_expected(ADDED_FLAG)
    };
    printed.iter().filter(|line| !is_added(line)).map(as_recorded).collect()
}
