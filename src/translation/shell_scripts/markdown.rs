//! Splits a runbook into lines, and finds its code blocks if it is Markdown or HTML.

use super::encoding::CARRIAGE_RETURN;
use super::invocations::names_tool;
use crate::translation::heredocs::Flattened;
use crate::translation::syntax::is_complete;
use crate::translation::{prompts, prose};

const STEP_TODO: &str = "# TODO: If the next line is a step to run, move it into a shell code block and translate again.";

/// The languages of the code blocks that can hold commands.
const SHELLS: [&str; 10] =
    ["", "bash", "console", "dash", "ksh", "sh", "sh-session", "shell", "shell-session", "zsh"];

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
    /// A line in a code block for a shell.
    Code,
    /// Any other line of Markdown or HTML. Its text is a shell comment, or empty for a code fence.
    Outside,
}

/// What a line of Markdown holds.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    Code,
    Text,
    /// Text that may tell the reader to run something.
    Step,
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

/// Splits a runbook into lines. If it has markup, everything but its shell code becomes comments.
/// Also returns whether a TODO was added above one of them.
pub fn lines(source: &str) -> (Vec<Line>, bool) {
    let plain = script_lines(&source.trim_start_matches('\u{feff}').replace(CARRIAGE_RETURN, ""));
    if !has_markup(source, &plain) {
        return (plain, false);
    }
    let (mut lines, mut block, mut has_todo) = (Vec::new(), Block::Text, false);
    for Line { mut text, .. } in plain {
        let content;
        (block, content) = block.read(&mut text);
        if content == Content::Step {
            has_todo = true;
            lines.push(Line { text: STEP_TODO.to_owned(), place: Place::Outside });
        }
        let place = if content == Content::Code { Place::Code } else { Place::Outside };
        if place == Place::Outside && !text.trim().is_empty() {
            text = prose::comment(text.trim().trim_start_matches(['#', ' ']));
        }
        lines.push(Line { text, place });
    }
    (lines, has_todo)
}

fn has_markup(source: &str, lines: &[Line]) -> bool {
    let mut fences = lines.iter().filter(|it| Fence::parse(&it.text).is_some());
    let has_fences =
        fences.next().is_some_and(|first| first.place != Place::Heredoc) && fences.next().is_some();
    let opens_element = |line: &Line| {
        let before = line.text.split_once("<pre>").filter(|_| source.contains("</pre>"));
        let is_block = before.is_some_and(|(before, _)| !prose::is_shell_command(before));
        line.place != Place::Heredoc && (is_block || line.trimmed().starts_with("<!--"))
    };
    // A script that prints HTML contains tags too, but HTML itself isn't valid shell syntax.
    has_fences || lines.iter().any(opens_element) && !is_complete(source)
}

/// The kind of Markdown block that a line continues.
#[derive(Clone, Copy)]
enum Block {
    Text,
    Fenced(Fence),
    Indented,
    Preformatted,
    Comment,
}

impl Block {
    /// Removes the markup of code blocks from `line`. Returns the next line's block, and what this
    /// line holds.
    fn read(self, line: &mut String) -> (Self, Content) {
        let is_indented = line.starts_with("    ") || line.starts_with('\t');
        let text = line.trim();
        match (self, Fence::parse(text)) {
            (Self::Fenced(open), Some(fence)) if fence.closes(open) => {
                line.clear();
                (Self::Text, Content::Text)
            }
            (Self::Fenced(open), _) if open.is_for_shell => (self, Content::Code),
            (Self::Fenced(_), _) => (self, classify(text)),
            (Self::Preformatted, _) => {
                let next = if text.contains("</pre>") { Self::Text } else { self };
                *line = without_html(line);
                (next, Content::Code)
            }
            (Self::Comment, _) => match text.split_once("-->") {
                Some((_, after)) => (Self::Text, classify(after)),
                None => (self, Content::Text),
            },
            (_, Some(fence)) => {
                line.clear();
                (Self::Fenced(fence), Content::Text)
            }
            _ if text.starts_with("<!--") => Self::Comment.read(line),
            (Self::Indented, _) if is_indented || text.is_empty() => (self, Content::Code),
            _ if text.contains("<pre>") && !text.contains("`<pre>") => {
                Self::Preformatted.read(line)
            }
            // The paragraphs of a list item are indented too, so check that this looks like code.
            _ if is_indented && (text.starts_with("$ ") || prose::may_be_command(text)) => {
                (Self::Indented, Content::Code)
            }
            _ => (Self::Text, classify(text)),
        }
    }
}

/// Classifies text that is neither shell code nor hidden in a comment.
fn classify(text: &str) -> Content {
    let text = prompts::after_bullet(text).unwrap_or(text);
    // Markup that `Block` doesn't follow, such as a code block in a quotation.
    let has_other_markup = ["```", "~~~"].iter().any(|fence| text.contains(fence))
        || text.rsplit_once("<!--").is_some_and(|(_, after)| !after.contains("-->"));
    let is_step = names_tool(text)
        || text.starts_with("$ ")
        || prose::is_tool_command(text)
        || prose::quotes_command(text)
        || prompts::answer(text).is_some_and(|answer| !["", "y"].contains(&answer));
    if is_step || has_other_markup { Content::Step } else { Content::Text }
}

#[derive(Clone, Copy)]
struct Fence {
    mark: char,
    length: usize,
    has_language: bool,
    is_for_shell: bool,
}

impl Fence {
    fn parse(line: &str) -> Option<Self> {
        let line = line.trim();
        let mark = line.chars().next().filter(|mark| "`~".contains(*mark))?;
        let info = line.trim_start_matches(mark);
        let length = line.len() - info.len();
        let language = info.split([' ', ',', '{', '}', '.']).find(|word| !word.is_empty());
        let is_for_shell = SHELLS.iter().any(|it| it.eq_ignore_ascii_case(language.unwrap_or("")));
        let fence = Self { mark, length, has_language: language.is_some(), is_for_shell };
        (length >= 3 && !info.contains('`')).then_some(fence)
    }

    fn closes(self, open: Self) -> bool {
        self.mark == open.mark && self.length >= open.length && !self.has_language
    }
}

fn without_html(line: &str) -> String {
    let characters = [("<pre>", ""), ("</pre>", ""), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];
    characters.iter().fold(line.to_owned(), |line, (html, text)| line.replace(html, text))
}
