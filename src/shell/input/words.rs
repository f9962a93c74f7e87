//! Splits a line into words. This follows the real client's rules, and also supports quoting.

use zeroize::Zeroizing;

/// A word of a command line. It may be a password, so its `Debug` output hides it.
pub type Word = Zeroizing<String>;

/// The maximum number of words on a line, as in the real client.
pub const MAX_WORDS: usize = 98;

/// How a double quote is written between double quotes.
const ESCAPED_QUOTE: &str = r#"\""#;

/// Why a line can't be split.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SplitError {
    #[error("a quote is not closed.")]
    OpenQuote,
    #[error("the line has more than {MAX_WORDS} words.")]
    TooManyWords,
}

/// How a line uses quotes, which the real tools don't support.
#[derive(Default)]
pub(crate) struct Quoting {
    pub has_quotes: bool,
    /// The indexes of the words that are quoted as a whole.
    pub quoted_words: Vec<usize>,
}

impl Quoting {
    pub fn of(line: &str) -> Self {
        // Only an opening quote can make a word differ from what was typed.
        let has_quotes = line.split(' ').any(|word| word.starts_with(['"', '\'']));
        let quoted_words = if has_quotes { last_word(line).quoted_words } else { Vec::new() };
        Self { has_quotes, quoted_words }
    }
}

/// Splits a line at runs of spaces; tabs don't separate words. A single or double quote at the
/// start of a word quotes everything up to the matching quote. Anywhere else, a quote is literal.
///
/// The real tools' rules for quotes are unknown, so kmu follows other shells: between double
/// quotes, `\"` is a quote.
pub fn split(line: &str) -> Result<Vec<Word>, SplitError> {
    let LastWord { before: mut words, start, text, open_quote, .. } = last_word(line);
    if open_quote.is_some() {
        return Err(SplitError::OpenQuote);
    }

    let ends_with_word = start < line.len();
    if ends_with_word {
        words.push(text);
    }
    if words.len() > MAX_WORDS {
        return Err(SplitError::TooManyWords);
    }
    Ok(words)
}

/// The word at the end of a line that is still being typed.
pub struct LastWord {
    pub before: Vec<Word>,
    /// The byte offset at which the last word starts. If the line is empty or ends with an unquoted
    /// space, this is the line's length.
    pub start: usize,
    /// The word without its quotes.
    pub text: Word,
    pub open_quote: Option<char>,
    /// The indexes of the words that are quoted as a whole.
    quoted_words: Vec<usize>,
}

/// Parses a partly typed line into its last word and the words before it. The rules are those of
/// [`split`], except that an unclosed quote is allowed.
pub fn last_word(line: &str) -> LastWord {
    let mut before = Vec::new();
    let mut start = 0;
    let mut text = Word::default();
    let mut open_quote = None;
    let mut quoted_words = Vec::new();

    let mut characters = line.char_indices().peekable();
    while let Some((offset, character)) = characters.next() {
        if let Some(quote) = open_quote {
            if character == quote {
                open_quote = None;
                let ends_word = matches!(characters.peek(), None | Some((_, ' ')));
                if ends_word {
                    quoted_words.push(before.len());
                }
            } else if quote == '"' && line[offset..].starts_with(ESCAPED_QUOTE) {
                // `character` is the backslash, so consume the quote as well.
                characters.next();
                text.push('"');
            } else {
                text.push(character);
            }
            continue;
        }

        let is_inside_word = offset > start;
        match character {
            ' ' => {
                if is_inside_word {
                    before.push(std::mem::take(&mut text));
                }
                start = offset + 1;
            }
            '"' | '\'' if !is_inside_word => open_quote = Some(character),
            _ => text.push(character),
        }
    }
    LastWord { before, start, text, open_quote, quoted_words }
}

/// Puts a word in quotes if [`split`] needs them to read it back.
pub fn quoted(word: &str) -> String {
    let needs_quotes = word.is_empty() || word.contains(' ') || word.starts_with(['\'', '"']);
    if !needs_quotes {
        return word.to_owned();
    }
    if !word.contains('\'') {
        return format!("'{word}'");
    }

    // If the word ends with a backslash, quoting all of it would end in `\"`, an escaped quote. So
    // quote it only through its last space: `it's a\` becomes `"it's "a\`.
    let inside = if word.ends_with('\\') {
        word.trim_end_matches(|character| character != ' ')
    } else {
        word
    };
    let outside = &word[inside.len()..];
    format!("\"{}\"{outside}", inside.replace('"', ESCAPED_QUOTE))
}

/// Joins words into a line, quoting as needed. The inverse of [`split`].
pub fn join(words: &[Word]) -> Word {
    Word::new(words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" "))
}

/// Whether a word is a help request, either on its own or after a command.
pub fn asks_for_help(word: &str) -> bool {
    ["?", "-h", "--help"].contains(&word)
}

/// Returns the rest of the line if its first word is `shell`.
pub fn strip_shell_keyword(line: &str) -> Option<&str> {
    let rest = line.trim_start_matches(' ').strip_prefix("shell")?;
    let is_whole_word = rest.is_empty() || rest.starts_with(' ');
    if is_whole_word { Some(rest.trim_start_matches(' ')) } else { None }
}

/// Whether a line is a comment, which may be indented.
pub fn is_comment(line: &str) -> bool {
    line.trim_start_matches([' ', '\t']).starts_with('#')
}

/// Whether a command is followed by a comment. The words at the indexes in `values` may start with
/// `#`, as a label or a password can.
pub(crate) fn has_trailing_comment(words: &[Word], values: &[usize]) -> bool {
    for (at, word) in words.iter().enumerate() {
        if word.as_str() == "#" || (is_comment(word) && !values.contains(&at)) {
            return at > 0;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn split_plain(line: &str) -> Result<Vec<String>, SplitError> {
        Ok(split(line)?.iter().map(|word| word.to_string()).collect())
    }

    #[test]
    fn spaces_separate_words_but_tabs_do_not() {
        assert_eq!(split_plain("  a  b\tc "), Ok(vec!["a".into(), "b\tc".into()]));
        assert_eq!(split_plain("   "), Ok(vec![]));
    }

    #[test]
    fn quoted_words_can_contain_spaces_and_other_quotes() {
        assert_eq!(split_plain(r#"-l "my key""#), Ok(vec!["-l".into(), "my key".into()]));
        assert_eq!(split_plain(r#"'b "c' d"#), Ok(vec![r#"b "c"#.into(), "d".into()]));
        assert_eq!(split_plain("'' x"), Ok(vec![String::new(), "x".into()]));
        assert_eq!(split_plain("it's"), Ok(vec!["it's".into()]));
        assert_eq!(split_plain(r#""a \"b\" c" d"#), Ok(vec![r#"a "b" c"#.into(), "d".into()]));
        assert_eq!(
            split_plain(r#""a\b" 'c\' d\"e"#),
            Ok(vec![r"a\b".into(), r"c\".into(), r#"d\"e"#.into()])
        );
        assert_eq!(split_plain("-l 'open"), Err(SplitError::OpenQuote));
    }

    #[test]
    fn word_is_quoted_as_a_whole_only_if_it_ends_at_its_closing_quote() {
        let line = r#"a  'b c' ''d e'f' "g\" h" 'i'j ''"#;
        assert_eq!(Quoting::of(line).quoted_words, [1, 4, 6]);
    }

    #[test]
    fn quoted_word_is_parsed_back_to_the_original() {
        let words =
            ["x", "", "a b", "it's", "'", "it's a", "say \"x\" now", "\"x", "it's \"a b\"", "'\\"];
        for word in words {
            assert_eq!(split_plain(&quoted(word)), Ok(vec![word.into()]));
        }
    }

    #[test]
    fn command_line_with_too_many_words_is_rejected() {
        assert_eq!(split_plain(&"x ".repeat(98)).unwrap().len(), 98);
        assert_eq!(split_plain(&"x ".repeat(99)), Err(SplitError::TooManyWords));
    }

    #[test]
    fn shell_keyword_is_recognized_only_as_the_first_word() {
        assert_eq!(strip_shell_keyword("shell  ls -l"), Some("ls -l"));
        assert_eq!(strip_shell_keyword("  shell"), Some(""));
        assert_eq!(strip_shell_keyword("shellfish shell ls"), None);
        assert_eq!(strip_shell_keyword("findKey -l 'a shell ls'"), None);
        assert_eq!(strip_shell_keyword("genECCKeyPair -i 2 -l seashell"), None);
        assert_eq!(strip_shell_keyword("findKey -l shells"), None);
    }

    proptest! {
        #[test]
        fn joined_words_round_trip(words in proptest::collection::vec("[ab '\"\\\\]{0,9}", 1..4)) {
            let line = join(&words.iter().cloned().map(Word::new).collect::<Vec<_>>());
            prop_assert_eq!(split_plain(&line), Ok(words));
        }

        #[test]
        fn unquoted_words_round_trip(words in proptest::collection::vec("[^ '\"]{1,8}", 0..20)) {
            prop_assert_eq!(split_plain(&words.join(" ")), Ok(words));
        }
    }
}
