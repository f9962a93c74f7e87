//! Finds here-documents. The tree-sitter grammar misparses many lines that contain one, so each is
//! replaced with a string before parsing: `cat <<END; …` becomes `cat <"TEXT"; …`.

use std::ops::Range;

#[derive(Clone, Debug)]
pub struct Heredoc {
    /// The operator and the delimiter: `<<END`.
    pub operator: Range<usize>,
    /// The byte range of the here-document's body, without the closing delimiter.
    pub text: Range<usize>,
    /// The offset just past the line that closes the here-document, such as `END`.
    pub end: usize,
    /// Whether the shell expands the body, which it does unless the delimiter is quoted.
    pub is_expanded: bool,
    /// Whether leading tabs are stripped (`<<-`).
    pub strips_tabs: bool,
    /// The closing delimiter to look for, or `None` once it has been found.
    pending_delimiter: Option<String>,
}

pub struct Flattened {
    pub text: String,
    pub heredocs: Vec<Heredoc>,
    /// Maps `text` back to the script, in order of offset.
    parts: Vec<Part>,
}

/// A stretch of the flattened text that corresponds byte for byte to a stretch of the script.
struct Part {
    flat_start: usize,
    source_start: usize,
    /// The index of the here-document whose body this is, if any.
    heredoc: Option<usize>,
}

impl Part {
    fn source_offset(&self, flat_offset: usize) -> usize {
        self.source_start + flat_offset - self.flat_start
    }
}

/// What to do with a range of the script. At the same offset, an operator comes before a body.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cut {
    /// Replace `<<END` with the body of the here-document at this index.
    Operator(usize),
    /// Remove a body and its closing delimiter.
    Body,
}

impl Flattened {
    /// Replaces each `<<END` in `source` with `<"BODY"`, and removes the body from where it was.
    pub fn new(source: &str) -> Self {
        let heredocs = Scanner::scan(source, ScanContext::TOP_LEVEL).heredocs;
        let cuts = sorted_cuts(&heredocs);

        let mut flat = Self { text: String::new(), heredocs, parts: Vec::new() };
        let mut copied_up_to = 0;
        for (range, cut) in cuts {
            flat.push(source.get(copied_up_to..range.start).unwrap_or_default(), copied_up_to);
            copied_up_to = copied_up_to.max(range.end);
            if let Cut::Operator(index) = cut {
                flat.push("<", range.start);
                flat.push_body(index, source);
            }
        }
        flat.push(source.get(copied_up_to..).unwrap_or_default(), copied_up_to);
        flat
    }

    fn push(&mut self, text: &str, source_start: usize) {
        self.parts.push(Part { flat_start: self.text.len(), source_start, heredoc: None });
        self.text += text;
    }

    /// Appends the body of the here-document at `index` as a quoted string.
    fn push_body(&mut self, index: usize, source: &str) {
        let heredoc = &self.heredocs[index];
        // Map the opening quote to the newline before the body, so that the text inside lines up
        // with the original script.
        let source_start = heredoc.text.start - 1;
        self.parts.push(Part { flat_start: self.text.len(), source_start, heredoc: Some(index) });
        self.text += &heredoc.as_string(source);
    }

    /// Converts a range in `self.text`, where here-documents have been replaced with strings, to
    /// the corresponding range in the original script.
    pub fn position(&self, range: Range<usize>) -> Range<usize> {
        let first_part = self.part_at(range.start);
        let start = first_part.source_offset(range.start);
        if range.is_empty() {
            return start..start;
        }

        let last_part = self.part_at(range.end - 1);
        if let Some(index) = last_part.heredoc
            && first_part.heredoc != Some(index)
        {
            // The range ends with a whole here-document, so in the script it ends with `<<END`.
            return start..self.heredocs[index].operator.end;
        }
        start..last_part.source_offset(range.end)
    }

    fn part_at(&self, flat_offset: usize) -> &Part {
        let after = self.parts.partition_point(|part| part.flat_start <= flat_offset);
        &self.parts[after.saturating_sub(1)]
    }

    /// The offset of the first unterminated here-document.
    pub fn unfinished(&self) -> Option<usize> {
        let heredoc = self.heredocs.iter().find(|heredoc| heredoc.pending_delimiter.is_some());
        heredoc.map(|heredoc| heredoc.operator.start)
    }
}

/// Returns the ranges of the script that flattening changes, in order of offset.
fn sorted_cuts(heredocs: &[Heredoc]) -> Vec<(Range<usize>, Cut)> {
    let mut cuts = Vec::new();
    for (index, heredoc) in heredocs.iter().enumerate() {
        cuts.push((heredoc.operator.clone(), Cut::Operator(index)));
        cuts.push((heredoc.text.start..heredoc.end, Cut::Body));
    }
    cuts.sort_by_key(|(range, cut)| (range.start, *cut));
    cuts
}

impl Heredoc {
    /// Returns the here-document's body as a quoted shell string. A character that would break the
    /// quoting is replaced with a dot rather than escaped, so that the text after it doesn't shift.
    fn as_string(&self, source: &str) -> String {
        let text = &source[self.text.clone()];
        let text = text.strip_suffix('\n').unwrap_or(text);
        if !self.is_expanded {
            return format!("'{}'", text.replace('\'', "."));
        }

        let mut body = text.to_owned();
        for at in Scanner::scan(text, ScanContext::HeredocBody).quotes {
            body.replace_range(at..=at, ".");
        }
        // A final backslash would escape the closing quote.
        if body.ends_with('\\') {
            body.pop();
            body.push('.');
        }
        format!("\"{body}\"")
    }
}

/// The shell construct that the scanner is inside.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ScanContext {
    /// A list of commands. `end` is the character that closes it, such as `)`, or 0 at the top
    /// level. `cases` counts the open `case` statements.
    Commands {
        cases: usize,
        end: u8,
    },
    Arithmetic,
    /// A parenthesized group in an arithmetic expression.
    Group,
    /// A parameter expansion, `${…}`.
    Braces {
        in_string: bool,
    },
    DoubleQuotes,
    HeredocBody,
}

impl ScanContext {
    const TOP_LEVEL: Self = Self::Commands { cases: 0, end: 0 };

    fn commands_until(end: u8) -> Self {
        Self::Commands { cases: 0, end }
    }
}

/// Finds here-documents by tracking just enough of the shell's syntax.
struct Scanner<'a> {
    source: &'a str,
    /// The offset of the next byte to read.
    at: usize,
    context: ScanContext,
    /// The constructs around `context`, outermost first.
    enclosing: Vec<ScanContext>,
    heredocs: Vec<Heredoc>,
    /// The here-documents that start on the current line. Their bodies follow that line.
    pending: Vec<Heredoc>,
    /// If `source` is itself a here-document's body, the offsets of its `"` characters outside
    /// expansions such as `$(…)`. `as_string` must replace them.
    quotes: Vec<usize>,
}

impl<'a> Scanner<'a> {
    fn scan(source: &'a str, context: ScanContext) -> Self {
        let mut scanner = Self {
            source,
            at: 0,
            context,
            enclosing: Vec::new(),
            heredocs: Vec::new(),
            pending: Vec::new(),
            quotes: Vec::new(),
        };
        while scanner.at < source.len() {
            scanner.step();
        }

        // Here-documents that start on the last line get an empty body.
        scanner.at = source.len();
        scanner.read_bodies();
        scanner
    }

    /// Consumes the next token.
    fn step(&mut self) {
        use ScanContext::{Arithmetic, Braces, Commands, DoubleQuotes, Group, HeredocBody};
        let rest = &self.source.as_bytes()[self.at..];
        let in_string =
            matches!(self.context, DoubleQuotes | HeredocBody | Braces { in_string: true });

        match (self.context, rest) {
            // The end of the current construct.
            (Commands { end: b'`', .. }, [b'`', ..]) => self.leave("`"),
            (Commands { cases: 0, end: b')' } | Group, [b')', ..]) => self.leave(")"),
            (Arithmetic, [b')', b')', ..]) => self.leave("))"),
            (Braces { .. }, [b'}', ..]) => self.leave("}"),
            (DoubleQuotes, [b'"', ..]) => self.leave("\""),

            // Escapes and expansions work everywhere.
            (_, [b'\\', ..]) => self.at += 2, // Skip the escaped character too.
            (_, [b'$', b'(', b'(', ..]) => self.enter("$((", Arithmetic),
            (_, [b'$', b'(', ..]) => self.enter("$(", ScanContext::commands_until(b')')),
            (_, [b'$', b'{', ..]) => self.enter("${", Braces { in_string }),
            (_, [b'`', ..]) => self.enter("`", ScanContext::commands_until(b'`')),

            // Quotes.
            (HeredocBody, [b'"', ..]) => {
                self.quotes.push(self.at);
                self.at += 1;
            }
            (_, [b'"', ..]) => self.enter("\"", DoubleQuotes),
            (_, [b'$', b'\'', ..]) if !in_string => self.at += ansi_c_string_length(rest),
            (_, [b'\'', text @ ..]) if !in_string => {
                self.at += length_until(text, b'\'') + "''".len()
            }

            (Arithmetic | Group, [b'(', ..]) => self.enter("(", Group),
            (Commands { .. }, _) => self.step_in_commands(rest),
            _ => self.at += 1,
        }
    }

    /// Consumes a token that is special only in a list of commands. `rest` is the unread text.
    fn step_in_commands(&mut self, rest: &[u8]) {
        match rest {
            [b'(', b'(', ..] => self.enter("((", ScanContext::Arithmetic),
            [b'(', ..] => self.enter("(", ScanContext::commands_until(b')')),
            [b'#', ..] if self.is_at_word_start() => self.at += length_until(rest, b'\n'),
            [b'<', b'<', b'<', ..] => self.at += "<<<".len(),
            [b'<', b'<', ..] => {
                let heredoc = parse_operator(self.source, self.at);
                self.at = heredoc.operator.end;
                self.pending.push(heredoc);
            }
            [b'\n', ..] => {
                self.at += 1;
                self.read_bodies();
            }
            // The first letters of `case` and `esac`.
            [b'c' | b'e', ..] => self.track_case_keywords(rest),
            _ => self.at += 1,
        }
    }

    /// Consumes a word that may be `case` or `esac`. Between them, `)` only ends a pattern.
    fn track_case_keywords(&mut self, rest: &[u8]) {
        let length = rest.iter().take_while(|byte| byte.is_ascii_alphanumeric()).count();
        if let ScanContext::Commands { cases, .. } = &mut self.context {
            let before = self.source.get(..self.at).unwrap_or_default();
            *cases = open_cases(*cases, before, &rest[..length]);
        }
        self.at += length;
    }

    fn read_bodies(&mut self) {
        for mut heredoc in self.pending.drain(..) {
            heredoc.finish(self.source, self.at);
            self.at = heredoc.end;
            self.heredocs.push(heredoc);
        }
    }

    fn is_at_word_start(&self) -> bool {
        self.at == 0 || b" \t\n;&|()".contains(&self.source.as_bytes()[self.at - 1])
    }

    fn enter(&mut self, opening: &str, context: ScanContext) {
        self.at += opening.len();
        self.enclosing.push(self.context);
        self.context = context;
    }

    fn leave(&mut self, closing: &str) {
        self.at += closing.len();
        if let Some(context) = self.enclosing.pop() {
            self.context = context;
        }
    }
}

/// The offset of the first `end` byte, or the length of `bytes` if there is none.
fn length_until(bytes: &[u8], end: u8) -> usize {
    bytes.iter().take_while(|byte| **byte != end).count()
}

/// The length of the `$'…'` string at the start of `bytes`.
fn ansi_c_string_length(bytes: &[u8]) -> usize {
    let mut end = 2;
    while bytes.get(end).is_some_and(|byte| *byte != b'\'') {
        end += if bytes[end] == b'\\' { 2 } else { 1 };
    }
    end + 1
}

/// Returns the number of `case` statements that are open after `word`. `before` is the preceding
/// text, which determines whether `case` or `esac` is a keyword here.
fn open_cases(cases: usize, before: &str, word: &[u8]) -> usize {
    let before = before.trim_end_matches([' ', '\t']);
    let is_keyword = before.is_empty()
        || before.ends_with(['\n', ';', '&', '|', '(', '{', '`'])
        || ["do", "then", "else"].iter().any(|keyword| before.ends_with(keyword));
    match word {
        b"case" if is_keyword => cases + 1,
        b"esac" if is_keyword => cases.saturating_sub(1),
        _ => cases,
    }
}

/// Parses the operator and the delimiter of the here-document at `begin`.
fn parse_operator(source: &str, begin: usize) -> Heredoc {
    let strips_tabs = source[begin..].starts_with("<<-");
    let symbol = if strips_tabs { "<<-" } else { "<<" };
    let rest = source[begin + symbol.len()..].trim_start_matches([' ', '\t']);
    let delimiter_start = source.len() - rest.len();
    let (delimiter, written_length) = read_delimiter(rest);
    let is_quoted = rest[..written_length].contains(['\'', '"', '\\']);

    Heredoc {
        operator: begin..delimiter_start + written_length,
        // `Heredoc::finish` sets these two when the scanner reaches the body.
        text: 0..0,
        end: 0,
        is_expanded: !is_quoted,
        strips_tabs,
        pending_delimiter: Some(delimiter),
    }
}

/// Returns the word at the start of `text` without its quotes, and its length as written.
fn read_delimiter(text: &str) -> (String, usize) {
    let mut word = String::new();
    let mut open_quote = None;
    let mut characters = text.char_indices();
    while let Some((at, character)) = characters.next() {
        match character {
            _ if open_quote == Some(character) => open_quote = None,
            _ if open_quote.is_some() => word.push(character),
            '\'' | '"' => open_quote = Some(character),
            '\\' => {
                if let Some((_, escaped)) = characters.next() {
                    word.push(escaped);
                }
            }
            ' ' | '\t' | '\n' | ';' | '&' | '|' | '<' | '>' | '(' | ')' | '`' => return (word, at),
            _ => word.push(character),
        }
    }
    (word, text.len())
}

impl Heredoc {
    /// Searches for the closing delimiter from `begin`, where the here-document's body starts, and
    /// sets `text` and `end`. If there is no delimiter, the body runs to the end of `source`.
    fn finish(&mut self, source: &str, begin: usize) {
        self.text = begin..source.len();
        self.end = source.len();

        let mut line_start = begin;
        for line in source[begin..].split_inclusive('\n') {
            let mut content = line.strip_suffix('\n').unwrap_or(line);
            if self.strips_tabs {
                content = content.trim_start_matches('\t');
            }
            if self.pending_delimiter.as_deref() == Some(content) {
                self.pending_delimiter = None;
                self.text = begin..line_start;
                self.end = line_start + line.len();
                return;
            }
            line_start += line.len();
        }
    }
}
