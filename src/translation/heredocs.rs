//! Finds here-documents. The tree-sitter grammar misparses many lines that contain one, so each is
//! replaced with a string before parsing: `cat <<END; …` becomes `cat <"TEXT"; …`.

use std::ops::Range;

#[derive(Clone, Debug)]
pub struct Heredoc {
    /// The operator and the delimiter: `<<END`.
    pub start: Range<usize>,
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
    /// Maps `text` back to the script. Each entry has a segment's offset in `text`, its offset in
    /// the script, and the index of the here-document it came from, if any.
    parts: Vec<(usize, usize, Option<usize>)>,
}

impl Flattened {
    pub fn new(source: &str) -> Self {
        let (heredocs, _) = scan(source, ScanContext::Commands { cases: 0, end: 0 });
        let starts = heredocs.iter().enumerate().map(|(at, it)| (it.start.clone(), Some(at)));
        let bodies = heredocs.iter().map(|it| (it.text.start..it.end, None));
        let mut cuts: Vec<_> = starts.chain(bodies).collect();
        cuts.sort_by_key(|(range, heredoc)| (range.start, heredoc.is_none()));
        let (mut text, mut parts, mut at) = (String::new(), Vec::new(), 0);
        for (range, heredoc) in cuts {
            parts.push((text.len(), at, None));
            text += source.get(at..range.start).unwrap_or_default();
            at = at.max(range.end);
            let Some(heredoc) = heredoc else { continue };
            parts.push((text.len(), range.start, None));
            text.push('<');
            // The here-document's body becomes a quoted string. Map its opening quote to the
            // newline before the body, so that the text inside lines up with the original script.
            parts.push((text.len(), heredocs[heredoc].text.start - 1, Some(heredoc)));
            text += &heredocs[heredoc].as_string(source);
        }
        parts.push((text.len(), at, None));
        text += source.get(at..).unwrap_or_default();
        Self { text, heredocs, parts }
    }

    /// Converts a range in `self.text`, where here-documents have been replaced with strings, to
    /// the corresponding range in the original script.
    pub fn position(&self, range: Range<usize>) -> Range<usize> {
        let part = |at: usize| {
            let after = self.parts.partition_point(|(begin, ..)| *begin <= at);
            let (begin, source, heredoc) = self.parts[after.saturating_sub(1)];
            (source + at - begin, heredoc)
        };
        let (start, within) = part(range.start);
        let (last, heredoc) = part(range.end.saturating_sub(1).max(range.start));
        match heredoc.filter(|_| within != heredoc) {
            Some(heredoc) => start..self.heredocs[heredoc].start.end,
            None => start..last + usize::from(!range.is_empty()),
        }
    }

    /// The offset of the first unterminated here-document.
    pub fn unfinished(&self) -> Option<usize> {
        let heredoc = self.heredocs.iter().find(|it| it.pending_delimiter.is_some());
        heredoc.map(|it| it.start.start)
    }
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
        let mut string = format!("\"{text}\"");
        for at in scan(text, ScanContext::Heredoc).1 {
            string.replace_range(at + 1..at + 2, ".");
        }
        if text.ends_with('\\') {
            string.replace_range(text.len()..=text.len(), ".");
        }
        string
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
    String,
    Heredoc,
}

/// Finds the here-documents in `source`.
///
/// If `source` is itself a here-document's body, also returns the offsets of its literal `"`
/// characters, meaning those outside expansions such as `$(…)`. `as_string` must replace them.
fn scan(source: &str, whole: ScanContext) -> (Vec<Heredoc>, Vec<usize>) {
    use ScanContext::{Arithmetic, Braces, Commands, Group, Heredoc as Text, String as Quoted};
    let bytes = source.as_bytes();
    let (mut stack, mut heredocs, mut quotes) = (vec![whole], Vec::new(), Vec::new());
    let (mut at, mut complete) = (0, 0);
    while let Some(rest) = bytes.get(at..).filter(|rest| !rest.is_empty()) {
        let around = stack.last().copied().unwrap_or(whole);
        let is_quoted = matches!(around, Quoted | Text | Braces { in_string: true });
        let commands = |end| Some(Commands { cases: 0, end });
        let (length, inner) = match (around, rest) {
            (_, [b'\\', ..]) => (2, None),
            (_, [b'$', b'(', b'(', ..]) => (3, Some(Arithmetic)),
            (_, [b'$', b'(', ..]) => (2, commands(b')')),
            (_, [b'$', b'{', ..]) => (2, Some(Braces { in_string: is_quoted })),
            (Commands { end: b'`', .. }, [b'`', ..])
            | (Quoted, [b'"', ..])
            | (Braces { .. }, [b'}', ..])
            | (Group, [b')', ..])
            | (Commands { cases: 0, end: b')' }, [b')', ..]) => {
                stack.pop();
                (1, None)
            }
            (Arithmetic, [b')', b')', ..]) => {
                stack.pop();
                (2, None)
            }
            (_, [b'`', ..]) => (1, commands(b'`')),
            (Text, [b'"', ..]) => {
                quotes.push(at);
                (1, None)
            }
            (Quoted | Text, _) => (1, None),
            (_, [b'"', ..]) => (1, Some(Quoted)),
            (_, [b'$', b'\'', ..]) if !is_quoted => (ansi_c_string_length(rest), None),
            (_, [b'\'', ..]) if !is_quoted => (length_until(&rest[1..], b'\'') + 2, None),
            (Arithmetic | Group, [b'(', ..]) => (1, Some(Group)),
            (Commands { .. }, [b'(', b'(', ..]) => (2, Some(Arithmetic)),
            (Commands { .. }, [b'(', ..]) => (1, commands(b')')),
            (Commands { .. }, [b'#', ..]) if at == 0 || b" \t\n;&|()".contains(&bytes[at - 1]) => {
                (length_until(rest, b'\n'), None)
            }
            (Commands { .. }, [b'<', b'<', b'<', ..]) => (3, None),
            (Commands { .. }, [b'<', b'<', ..]) => {
                heredocs.push(start(source, at));
                (heredocs[heredocs.len() - 1].start.len(), None)
            }
            (Commands { .. }, [b'\n', ..]) => {
                at += 1;
                for heredoc in &mut heredocs[complete..] {
                    heredoc.finish(source, at);
                    at = heredoc.end;
                }
                complete = heredocs.len();
                (0, None)
            }
            (Commands { cases, end }, [b'c' | b'e', ..]) => {
                let word = rest.split(|it| !it.is_ascii_alphanumeric()).next().unwrap_or_default();
                let cases = open_cases(cases, source.get(..at).unwrap_or_default(), word);
                stack.pop();
                (word.len(), Some(Commands { cases, end }))
            }
            _ => (1, None),
        };
        stack.extend(inner);
        at += length;
    }
    // Here-documents that start on the last line have no body.
    heredocs[complete..].iter_mut().for_each(|heredoc| heredoc.finish(source, source.len()));
    (heredocs, quotes)
}

/// The offset of the first `end` byte, or the length of `bytes` if there is none.
fn length_until(bytes: &[u8], end: u8) -> usize {
    bytes.iter().take_while(|byte| **byte != end).count()
}

/// The length of the `$'…'` string at the start of `bytes`.
fn ansi_c_string_length(bytes: &[u8]) -> usize {
    let mut end = 2;
    while bytes.get(end).is_some_and(|it| *it != b'\'') {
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
        || ["do", "then", "else"].iter().any(|it| before.ends_with(it));
    match word {
        b"case" if is_keyword => cases + 1,
        b"esac" if is_keyword => cases.saturating_sub(1),
        _ => cases,
    }
}

/// Parses the operator and the delimiter of the here-document at `begin`.
fn start(source: &str, begin: usize) -> Heredoc {
    let strips_tabs = source[begin..].starts_with("<<-");
    let operator = begin + if strips_tabs { 3 } else { 2 };
    let rest = &source[operator..];
    let spaces = rest.len() - rest.trim_start_matches([' ', '\t']).len();
    let (mut word, mut quote, mut length) = (String::new(), None, rest.len());
    let mut is_expanded = true;
    let mut characters = rest[spaces..].char_indices().peekable();
    while let Some((at, character)) = characters.next() {
        match (quote, character) {
            (None, '\'' | '"') => (quote, is_expanded) = (Some(character), false),
            (Some(open), _) if character == open => quote = None,
            (None, '\\') => {
                is_expanded = false;
                word.extend(characters.next().map(|(_, next)| next));
            }
            (None, ' ' | '\t' | '\n' | ';' | '&' | '|' | '<' | '>' | '(' | ')' | '`') => {
                length = spaces + at;
                break;
            }
            _ => word.push(character),
        }
    }
    let (start, text, end) = (begin..operator + length, 0..0, 0);
    Heredoc { start, text, end, is_expanded, strips_tabs, pending_delimiter: Some(word) }
}

impl Heredoc {
    /// Searches for the closing delimiter from `begin`, where the here-document's body starts, and
    /// sets `text` and `end`. If there is no delimiter, the body runs to the end of `source`.
    fn finish(&mut self, source: &str, begin: usize) {
        let mut end = begin;
        for line in source[begin..].split_inclusive('\n') {
            let text = line.strip_suffix('\n').unwrap_or(line);
            let text = if self.strips_tabs { text.trim_start_matches('\t') } else { text };
            if self.pending_delimiter.as_deref() == Some(text) {
                self.pending_delimiter = None;
                (self.text, self.end) = (begin..end, end + line.len());
                return;
            }
            end += line.len();
        }
        (self.text, self.end) = (begin..end, end);
    }
}
