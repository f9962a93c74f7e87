//! Splits a runbook into lines, and finds its code blocks if it is Markdown or HTML.

use super::encoding::CARRIAGE_RETURN;
use super::invocations::names_tool;
use crate::translation::heredocs::Flattened;
use crate::translation::syntax::is_complete;
use crate::translation::{prompts, prose};

const STEP_TODO: &str = "# TODO: If the next line is a step to run, move it into a shell code \
    block and translate again.";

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
        self.text.trim_matches(|c: char| c.is_whitespace() || c == CARRIAGE_RETURN)
    }
}

/// Splits a shell script into lines, keeping any carriage returns.
pub fn script_lines(source: &str) -> Vec<Line> {
    let heredocs = Flattened::new(source).heredocs;
    let mut lines = Vec::new();
    let mut offset = 0;
    for text in source.split_inclusive('\n') {
        let in_heredoc = heredocs.iter().any(|heredoc| heredoc.text.contains(&offset));
        let place = if in_heredoc { Place::Heredoc } else { Place::Plain };
        lines.push(Line { text: text.trim_end_matches('\n').to_owned(), place });
        offset += text.len();
    }
    lines
}

pub struct Document {
    pub lines: Vec<Line>,
    /// Whether a TODO was added above a line of text.
    pub has_todo: bool,
}

/// Splits a runbook into lines. If it has markup, everything but its shell code becomes comments.
pub fn read(source: &str) -> Document {
    let plain = script_lines(&source.trim_start_matches('\u{feff}').replace(CARRIAGE_RETURN, ""));
    if !has_markup(source, &plain) {
        return Document { lines: plain, has_todo: false };
    }

    let mut lines = Vec::new();
    let mut block = Block::Text;
    let mut has_todo = false;
    for line in plain {
        let ParsedLine { text, content, next_block } = block.parse(&line.text);
        block = next_block;
        if content == Content::Step {
            has_todo = true;
            lines.push(Line { text: STEP_TODO.to_owned(), place: Place::Outside });
        }

        if content == Content::Code {
            lines.push(Line { text, place: Place::Code });
        } else {
            lines.push(Line { text: commented_out(text), place: Place::Outside });
        }
    }
    Document { lines, has_todo }
}

/// Turns a line of text or a heading into a shell comment. A blank line is left unchanged.
fn commented_out(text: String) -> String {
    if text.trim().is_empty() {
        return text;
    }
    prose::comment(text.trim().trim_start_matches(['#', ' ']))
}

fn has_markup(source: &str, lines: &[Line]) -> bool {
    let fences: Vec<_> = lines.iter().filter(|line| Fence::parse(&line.text).is_some()).collect();
    if fences.len() >= 2 && fences[0].place != Place::Heredoc {
        return true;
    }

    // A script that prints HTML contains tags too, but HTML itself isn't valid shell syntax.
    lines.iter().any(|line| opens_html(line, source)) && !is_complete(source)
}

/// Whether a line of `source` opens an HTML comment or a `<pre>` element.
fn opens_html(line: &Line, source: &str) -> bool {
    if line.place == Place::Heredoc {
        return false;
    }
    if line.trimmed().starts_with("<!--") {
        return true;
    }
    let Some((before, _)) = line.text.split_once("<pre>") else { return false };
    source.contains("</pre>") && !prose::is_shell_command(before)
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

struct ParsedLine {
    /// The line without the markup of code blocks.
    text: String,
    content: Content,
    /// The block that the next line continues.
    next_block: Block,
}

impl ParsedLine {
    fn new(text: &str, content: Content, next_block: Block) -> Self {
        Self { text: text.to_owned(), content, next_block }
    }

    /// A code fence, of which no text remains.
    fn fence(next_block: Block) -> Self {
        Self::new("", Content::Text, next_block)
    }
}

impl Block {
    /// Parses a line that continues this block, and determines the block of the next line.
    fn parse(self, line: &str) -> ParsedLine {
        let text = line.trim();
        match self {
            Self::Fenced(opening) => {
                if Fence::parse(text).is_some_and(|fence| fence.closes(opening)) {
                    return ParsedLine::fence(Self::Text);
                }
                let content = if opening.is_for_shell { Content::Code } else { classify(text) };
                ParsedLine::new(line, content, self)
            }
            Self::Preformatted => {
                let next_block = if text.contains("</pre>") { Self::Text } else { self };
                ParsedLine::new(&without_html(line), Content::Code, next_block)
            }
            Self::Comment => match text.split_once("-->") {
                Some((_, after)) => ParsedLine::new(line, classify(after), Self::Text),
                None => ParsedLine::new(line, Content::Text, self),
            },
            Self::Text | Self::Indented => self.parse_undelimited(line),
        }
    }

    /// Like [`Block::parse`], in a block without a closing delimiter. Any line may start a new one.
    fn parse_undelimited(self, line: &str) -> ParsedLine {
        let text = line.trim();
        if let Some(fence) = Fence::parse(text) {
            return ParsedLine::fence(Self::Fenced(fence));
        }
        if text.starts_with("<!--") {
            return Self::Comment.parse(line);
        }

        let is_indented = line.starts_with("    ") || line.starts_with('\t');
        if matches!(self, Self::Indented) && (is_indented || text.is_empty()) {
            return ParsedLine::new(line, Content::Code, Self::Indented);
        }
        // A tag in backticks is only being quoted.
        if text.contains("<pre>") && !text.contains("`<pre>") {
            return Self::Preformatted.parse(line);
        }
        // The paragraphs of a list item are indented too, so check that this looks like code.
        if is_indented && (text.starts_with("$ ") || prose::may_be_command(text)) {
            return ParsedLine::new(line, Content::Code, Self::Indented);
        }
        ParsedLine::new(line, classify(text), Self::Text)
    }
}

/// Classifies text that is neither shell code nor hidden in a comment.
fn classify(text: &str) -> Content {
    let text = prompts::after_bullet(text).unwrap_or(text);
    // Markup that `Block` doesn't follow, such as a code block in a quotation.
    let has_other_markup = ["```", "~~~"].iter().any(|fence| text.contains(fence))
        || text.rsplit_once("<!--").is_some_and(|(_, after)| !after.contains("-->"));

    // A confirmation is answered with `y` by default, so only another answer matters.
    let gives_other_answer =
        prompts::answer(text).is_some_and(|answer| !["", "y"].contains(&answer));
    let is_step = names_tool(text)
        || text.starts_with("$ ")
        || prose::is_tool_command(text)
        || prose::quotes_command(text)
        || gives_other_answer;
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
    /// Parses a code fence: at least three backticks or tildes, and optionally a language.
    fn parse(line: &str) -> Option<Self> {
        let line = line.trim();
        let mark = line.chars().next().filter(|mark| "`~".contains(*mark))?;
        let info = line.trim_start_matches(mark);
        let length = line.len() - info.len();
        // With another backtick later on the line, this is inline code.
        if length < 3 || info.contains('`') {
            return None;
        }

        let language = info.split([' ', ',', '{', '}', '.']).find(|word| !word.is_empty());
        let is_for_shell =
            SHELLS.iter().any(|shell| shell.eq_ignore_ascii_case(language.unwrap_or("")));
        Some(Self { mark, length, has_language: language.is_some(), is_for_shell })
    }

    fn closes(self, open: Self) -> bool {
        self.mark == open.mark && self.length >= open.length && !self.has_language
    }
}

fn without_html(line: &str) -> String {
    let characters = [("<pre>", ""), ("</pre>", ""), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];
    characters.iter().fold(line.to_owned(), |line, (html, text)| line.replace(html, text))
}
