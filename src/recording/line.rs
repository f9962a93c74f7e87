//! Reads and writes the individual lines of a recording.

use std::borrow::Cow;

use super::lookalike::{self, Lookalike};
use super::prompt;

/// The last line of an incomplete recording. `kmu record` removes it when the session ends, unless
/// recording stopped early. It is also removed while kmu waits for input from a terminal.
pub const UNFINISHED: &str = "# kmu record has not finished writing this file.";

/// The first line of a recording written to a pipe or a device, where an [`UNFINISHED`] marker
/// couldn't be removed later. Such a recording is complete only if it contains [`STREAM_END`].
pub const STREAM_START: &str = "# kmu record started writing to a pipe.";

pub const STREAM_END: &str = "# kmu record finished writing to a pipe.";

/// The prefix of the comment that replaces an unrecordable line. It is followed by the reason.
pub const LEFT_OUT: &str = "# A line is left out here: ";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LineKind {
    /// The name and value of a `# NAME: VALUE` line. For any other comment, the name is empty.
    Comment(String, String),
    /// A prompt, with what was typed after it.
    Prompt(String),
    /// A line such as `$ cat FILE`, which inspects the session's files or keys. Holds the text
    /// after the `$`.
    Inspect(String),
    /// Expected output, unescaped.
    Output(String),
}

impl LineKind {
    /// Classifies a line by how it starts. A leading backslash escapes a line of output.
    pub fn classify(line: &str) -> Self {
        if let Some(output) = line.strip_prefix('\\') {
            return Self::Output(output.to_owned());
        }
        if let Some(comment) = line.strip_prefix('#') {
            // An ordinary comment has no name.
            let (name, value) = parse_setting(comment).unwrap_or(("", comment));
            return Self::Comment(name.to_owned(), value.to_owned());
        }
        if let Some(words) = line.strip_prefix("$ ") {
            return Self::Inspect(words.trim_matches(' ').to_owned());
        }
        match prompt::strip_any_prompt(line) {
            Some(typed) => Self::Prompt(typed.to_owned()),
            None => Self::Output(line.to_owned()),
        }
    }
}

/// Splits the text after the `#` of `# NAME: VALUE` into the name and the value.
fn parse_setting(comment: &str) -> Option<(&str, &str)> {
    let (name, value) = comment.strip_prefix(' ')?.split_once(':')?;
    if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_lowercase()) {
        return None;
    }
    Some((name, value.strip_prefix(' ').unwrap_or(value)))
}

/// Escapes a line of output with a leading backslash if it looks like a command, setting, comment,
/// `$` line or the start or end of a merge conflict, or if it already starts with a backslash.
pub fn escaped(output: &str) -> Cow<'_, str> {
    let is_ambiguous = output.starts_with('\\')
        || Lookalike::detect(output).is_some()
        || lookalike::opens_or_closes_conflict(output);
    if is_ambiguous { format!("\\{output}").into() } else { output.into() }
}

/// Formats a setting, including the newline.
pub fn setting(name: &str, value: &str) -> String {
    format!("# {name}: {value}\n")
}

/// Formats a `$` line, such as `$ cat FILE`, including the newline.
pub fn inspection(words: &str) -> String {
    format!("$ {words}\n")
}

/// Formats a newline-terminated comment. It starts with `##`, so that it can't be parsed as a
/// `# NAME: VALUE` setting.
pub fn comment(text: &str) -> String {
    format!("##{text}\n")
}

/// Returns the first control character other than a tab. Recordings can't contain these.
pub fn control_character(line: &str) -> Option<char> {
    line.chars().find(|character| character.is_control() && *character != '\t')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn lines_are_classified_by_prefix() {
        for (line, kind) in [
            ("# kmu: --seed 1", LineKind::Comment("kmu".into(), "--seed 1".into())),
            ("# A note: x", LineKind::Comment(String::new(), " A note: x".into())),
            ("", LineKind::Output(String::new())),
            ("Command: findKey", LineKind::Prompt("findKey".into())),
            ("$  cat f", LineKind::Inspect("cat f".into())),
            ("\\# x", LineKind::Output("# x".into())),
        ] {
            assert_eq!(LineKind::classify(line), kind);
        }
    }

    proptest! {
        #[test]
        fn escaping_an_output_line_and_parsing_it_returns_the_original_text(
            output in "[\\\\#$ \t]{0,2}(Command: |server ?[0-9]>|aws-cloudhsm>|cloudmgmt>|fault:)?\\PC*"
        ) {
            let line = escaped(&output);
            prop_assert_eq!(Lookalike::detect(&line), None);
            prop_assert_eq!(LineKind::classify(&line), LineKind::Output(output.clone()));
        }
    }
}
