//! Splits a runbook into lines, and finds its code blocks if it is Markdown or HTML.

use super::encoding::CARRIAGE_RETURN;
use crate::translation::heredocs::Flattened;
use crate::translation::prose;
use crate::translation::syntax::is_complete;

pub struct Line {
    /// The line without its line ending.
    pub text: String,
    pub place: Place,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// A line outside any here-document, in a file that isn't treated as Markdown or HTML.
    Plain,
    /// A line in the body of a here-document, in a file that isn't treated as Markdown or HTML.
    Heredoc,
    Code,
    /// A line of prose outside the file's Markdown or HTML code blocks, or a code fence. A fence's
    /// text is replaced with an empty string.
    Outside,
}

impl Line {
    pub fn trimmed(&self) -> &str {
        self.text.trim_matches(|it: char| it.is_whitespace() || it == CARRIAGE_RETURN)
    }
}

/// Splits a shell script into lines, keeping any carriage returns.
pub fn script_lines(source: &str) -> Vec<Line> {
    let (heredocs, mut end) = (Flattened::new(source).heredocs, 0);
    let line = |text: &str| {
        let is_text = heredocs.iter().any(|heredoc| heredoc.text.contains(&end));
        end += text.len();
        let place = if is_text { Place::Heredoc } else { Place::Plain };
        Line { text: text.trim_end_matches('\n').to_owned(), place }
    };
    source.split_inclusive('\n').map(line).collect()
}

/// Splits a runbook into lines. If it has code blocks, the prose between them becomes comments.
pub fn lines(source: &str) -> Vec<Line> {
    let mut lines =
        script_lines(&source.trim_start_matches('\u{feff}').replace(CARRIAGE_RETURN, ""));
    let mut fences = lines.iter().filter(|it| is_fence(&it.text));
    let is_markdown =
        fences.next().is_some_and(|first| first.place != Place::Heredoc) && fences.next().is_some();
    // A script that prints HTML contains `<pre>` too, but HTML itself isn't valid shell syntax.
    let opens_block = |line: &Line| {
        let before = line.text.split_once("<pre>").map(|(before, _)| before);
        line.place != Place::Heredoc && before.is_some_and(|it| !prose::is_shell_command(it))
    };
    let has_block = source.contains("</pre>") && lines.iter().any(opens_block);
    if !is_markdown && (!has_block || is_complete(source)) {
        return lines;
    }
    let (mut is_fenced, mut is_html) = (false, false);
    for line in &mut lines {
        if is_fence(&line.text) {
            is_fenced = !is_fenced;
            *line = Line { text: String::new(), place: Place::Outside };
            continue;
        }
        is_html |= !is_fenced && line.text.contains("<pre>");
        // Treat a line that looks like a command as code even outside a code block, so that it
        // isn't commented out.
        let is_command = line.trimmed().starts_with("$ ")
            || prose::is_tool_command(line.trimmed())
            || line.text.starts_with(['\t', ' ']) && prose::is_shell_command(&line.text);
        line.place = if is_fenced || is_html || is_command { Place::Code } else { Place::Outside };
        if is_html {
            is_html = !line.text.contains("</pre>");
            line.text = without_html(&line.text);
        } else if line.place == Place::Outside && !line.trimmed().is_empty() {
            line.text = format!("# {}", line.trimmed().trim_start_matches(['#', ' ']));
        }
    }
    lines
}

pub fn is_fence(line: &str) -> bool {
    let line = line.trim_start();
    line.starts_with("~~~")
        || line.starts_with("```") && !line.trim_start_matches('`').contains('`')
}

fn without_html(line: &str) -> String {
    let characters = [("<pre>", ""), ("</pre>", ""), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];
    characters.iter().fold(line.to_owned(), |line, (html, text)| line.replace(html, text))
}
