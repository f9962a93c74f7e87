//! Finds here-documents. The tree-sitter grammar misparses many lines that contain one, so each is
//! replaced with a string before parsing: `cat <<END; …` becomes `cat <"TEXT"; …`.

use std::ops::Range;

#[derive(Clone, Debug)]
pub struct Heredoc {
    /// Its operator and the word after it: `<<END`.
    pub start: Range<usize>,
    /// Its lines, without the last one.
    pub text: Range<usize>,
    /// The end of its last line.
    pub end: usize,
    /// Whether the shell fills in variables.
    pub is_expanded: bool,
    /// Whether tabs at the beginnings of lines are left out.
    pub has_tabs: bool,
    /// The word that ends it, until that has been found.
    missing: Option<String>,
}

pub struct Flattened {
    pub text: String,
    pub heredocs: Vec<Heredoc>,
    /// The beginnings of parts in the text and in the script, with the document that they are from.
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
            // The quotes stand for the ends of the lines before and in the document.
            parts.push((text.len(), heredocs[heredoc].text.start - 1, Some(heredoc)));
            text += &heredocs[heredoc].as_string(source);
        }
        parts.push((text.len(), at, None));
        text += source.get(at..).unwrap_or_default();
        Self { text, heredocs, parts }
    }

    /// The place in the script of a range of the text.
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

    /// The first document whose end is missing.
    pub fn unfinished(&self) -> Option<usize> {
        let heredoc = self.heredocs.iter().find(|it| it.missing.is_some());
        heredoc.map(|it| it.start.start)
    }
}

impl Heredoc {
    /// The document as a string of the shell. Signs that would end it are replaced.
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

/// What a byte is a part of.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ScanContext {
    /// Commands, up to the sign `end`, with the number of `case` that still lack their `esac`.
    Commands {
        cases: usize,
        end: u8,
    },
    Arithmetic,
    /// Parentheses in arithmetic.
    Group,
    /// `${…}`.
    Braces {
        in_string: bool,
    },
    String,
    Heredoc,
}

/// Finds the documents, and the quotes that belong to the text of a document itself.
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
    // No line follows the last one.
    heredocs[complete..].iter_mut().for_each(|heredoc| heredoc.finish(source, source.len()));
    (heredocs, quotes)
}

/// The number of bytes before the first `end`, or all of them.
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

/// Updates the number of open `case` statements for a `word` that follows the text `before`.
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

/// Reads the operator of a document, and the word that ends it.
fn start(source: &str, begin: usize) -> Heredoc {
    let has_tabs = source[begin..].starts_with("<<-");
    let operator = begin + if has_tabs { 3 } else { 2 };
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
    Heredoc { start, text, end, is_expanded, has_tabs, missing: Some(word) }
}

impl Heredoc {
    /// Finds the lines of the document, which begin here.
    fn finish(&mut self, source: &str, begin: usize) {
        let mut end = begin;
        for line in source[begin..].split_inclusive('\n') {
            let text = line.strip_suffix('\n').unwrap_or(line);
            let text = if self.has_tabs { text.trim_start_matches('\t') } else { text };
            if self.missing.as_deref() == Some(text) {
                self.missing = None;
                (self.text, self.end) = (begin..end, end + line.len());
                return;
            }
            end += line.len();
        }
        (self.text, self.end) = (begin..end, end);
    }
}
