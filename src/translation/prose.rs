//! Distinguishes prose from commands in handwritten text, such as a runbook.
//!
//! When in doubt, both `is_prose` and `is_shell_command` return false. In a runbook, the line then
//! gets a TODO, unless it appears to be a command's output.

use std::ops::Range;

use super::{command_names, prompts};
use crate::shell::input::secrets::MASK;
use crate::tools::cloudhsm_mgmt_util::commands::{Lookup, find};

/// The TODO message for lines that may or may not be commands.
pub const UNCLEAR: &str = "kmu can't tell whether the following lines are commands for the shell, \
    for an old tool, or neither. Translate or uncomment those that must run.";

/// Shell keywords and programs that can take ordinary words as arguments. A line that starts with
/// one, such as `echo all is done.`, can look like a sentence.
const SHELL_WORDS: &str = "aws case cat cd cp do docker echo else for git grep if kubectl logger ls mkdir \
                           mv printf read rm set ssh sudo touch unset until while";

/// More programs whose name at the start of a line suggests a shell command. `SHELL_WORDS` has the
/// rest.
const PROGRAMS: &str = "apt apt-get base64 bash chmod chown cloudhsm-cli cmp curl date diff dnf du env \
                        export gpg head hostname jq ln make openssl pwd scp sed service sh sha256sum \
                        shred sleep source sync systemctl tail tar true umask wc whoami xxd yum";

/// Entries in `SHELL_WORDS` and `PROGRAMS` that can also begin an English sentence.
const ENGLISH: &str =
    "case date do else export head if make read set sleep source touch until while";

const PRINTERS: &str = "echo logger printf";

/// Words that usually begin a sentence rather than a command.
const FIRST_WORDS: &str = "add after afterwards before change check create delete finally first generate \
                           list log next note now open please run start step then use";

const FUNCTION_WORDS: &str = "and are for from into is of on our that the this to with your";

/// Short English words that indicate that a line is prose. Unlike `FUNCTION_WORDS`, they don't rule
/// out a shell command, because commands such as `for x in a b` use them too.
const SHORT_WORDS: &str = "a an as in";

/// Whether a line is a title, its underline, or a sentence that doesn't give a command to run.
pub fn is_prose(line: &str) -> bool {
    let sentence = prompts::after_bullet(line).unwrap_or(line);
    let is_plain = |letter: char| letter.is_alphabetic() || "'’,:-".contains(letter);
    let first = sentence.split_once(' ').map(|(first, _)| first);
    let is_capitalized = sentence.starts_with(char::is_uppercase)
        && first.is_some_and(|first| first.chars().all(is_plain));
    let is_rule = line.len() > 2 && line.chars().all(|it| "=-*_".contains(it));
    (is_capitalized || is_rule || is_remark(sentence))
        && !has_tool_prompt(line)
        && !quotes_command(line)
}

/// Whether a line has inline code of several words, or names an SDK 3 command with its arguments.
pub fn quotes_command(line: &str) -> bool {
    let is_separator = |it: char| it.is_whitespace() || "`*|\"'()[]>".contains(it);
    let words = line.split(is_separator).map(|it| it.trim_start_matches('_'));
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    let is_call = |pair: &[&str]| {
        let is_known = command_names::is_known(pair[0]);
        let is_value = pair[1].starts_with(|it: char| it.is_ascii_digit() || "<$".contains(it));
        is_known && is_option(pair[1])
            || is_camel_case(pair[0]) && (is_user_type(pair[1]) || is_known && is_value)
    };
    let mut spans = line.split('`').skip(1).step_by(2);
    line.contains("``")
        || spans.any(|code| code.trim().contains(' '))
        || words.windows(2).any(is_call)
}

/// Whether `text` reads as a sentence: it has no shell syntax, doesn't start like a command, and
/// has closing punctuation or typical English words.
fn is_remark(text: &str) -> bool {
    let is_plain = |letter: char| letter.is_alphanumeric() || " '’,:".contains(letter);
    let words: Vec<_> = text.split([' ', ',', ':', '.']).filter(|it| !it.is_empty()).collect();
    let Some(first) = words.first() else { return false };
    let is_command = is_among(SHELL_WORDS, first)
        || command_names::is_known(first)
            && !words.get(1).is_some_and(|next| is_among(FUNCTION_WORDS, next))
        || *first == "then" && words.get(1).is_some_and(|next| is_among(SHELL_WORDS, next));
    let is_function_word = |word| is_among(FUNCTION_WORDS, word) || is_among(SHORT_WORDS, word);
    let is_sentence = ends_like_sentence(text)
        || is_among(FIRST_WORDS, first) && words.len() > 1
        || words.windows(2).any(|pair| is_function_word(pair[0]) && pair[1].len() > 1);
    text.trim_end_matches(['.', '!']).chars().all(is_plain) && !is_command && is_sentence
}

/// Whether a line without a prompt starts a shell command: it names a common program or a path, or
/// has arguments that prose wouldn't have.
pub fn is_shell_command(line: &str) -> bool {
    let words: Vec<_> = line.split_whitespace().take_while(|word| *word != "#").collect();
    let Some((first, arguments)) = words.split_first() else { return false };
    let is_listed = |list: &str| list.split(' ').any(|word| word == *first);
    let variable = first.split_once('=').map(|(name, _)| name);
    if is_listed(PRINTERS) || variable.is_some_and(is_variable_name) {
        return true;
    }
    let mut unquoted = arguments.iter().take_while(|word| !word.contains(['"', '\'']));
    let reads_like_prose = unquoted.any(|word| is_among(FUNCTION_WORDS, word))
        || !line.contains('#') && ends_like_sentence(line)
        || is_listed(ENGLISH)
            && arguments.len() > 1
            && arguments.iter().all(|word| word.chars().all(char::is_lowercase));
    let is_path = |word: &str| ["/", "./", "../", "~/"].iter().any(|it| word.starts_with(it));
    let is_expansion = |word: &str| {
        let name = word.trim_start_matches('"').strip_prefix('$');
        name.is_some_and(|name| {
            name.starts_with(|it: char| it.is_alphabetic() || "{(".contains(it))
        })
    };
    let is_syntax = ["[", "[[", "."].contains(first) || first.ends_with("()");
    let is_program_name = first.starts_with(|it: char| it.is_ascii_lowercase())
        && first.chars().all(|it| it.is_ascii_alphanumeric() || "-_".contains(it))
        && !command_names::is_known(first);
    let has_shell_arguments =
        arguments.iter().any(|it| is_option(it) || is_path(it) || is_expansion(it))
            || arguments.len() > 1 && arguments.iter().all(|word| word.len() == 1);
    !reads_like_prose
        && (is_listed(SHELL_WORDS)
            || is_listed(PROGRAMS)
            || is_path(first)
            || is_expansion(first)
            || is_syntax
            || is_program_name && has_shell_arguments && !is_camel_case(first))
}

/// Whether a line that appears where output is expected could be a command instead.
pub fn may_be_command(line: &str) -> bool {
    is_shell_command(line) || is_tool_command(line) || has_other_shell_prompt(line)
}

/// Whether a line is clearly meant for an SDK 3 tool, even if its command is misspelled.
pub fn is_tool_command(line: &str) -> bool {
    let mut words = prompts::after_prompt(line).unwrap_or(line).split_whitespace();
    let (name, argument) = (words.next().unwrap_or_default(), words.next());
    has_tool_prompt(line)
        || match argument {
            Some(argument) if is_option(argument) => {
                is_camel_case(name) || command_names::is_known(name)
            }
            Some(argument) => is_camel_case(name) && is_user_type(argument),
            None => is_camel_case(name) && command_names::is_known(name),
        }
}

/// Returns true if `line` contains a command-line option, such as `-k` or `--label`.
pub fn has_option(line: &str) -> bool {
    line.split(' ').any(is_option)
}

/// Turns a line into a shell comment, masking the passwords in the SDK 3 commands that it quotes.
pub fn comment(line: &str) -> String {
    let line = masked(line);
    if line.starts_with('#') { line } else { format!("# {line}") }
}

/// Masks the passwords of `loginHSM`, `genPBEKey`, `createUser` and `changePswd` in `line`, such as
/// `secret` in "Run createUser CU bob secret". Abbreviations that `cloudhsm_mgmt_util` accepts count
/// too. A word that starts with `<`, `$` or `-` is left as is.
pub fn masked(line: &str) -> String {
    let ends = line.match_indices(char::is_whitespace);
    let mut passwords: Vec<_> = ends.filter_map(|(end, _)| password_after(line, end)).collect();
    passwords.sort_by_key(|password| password.start);
    let (mut text, mut copied) = (String::new(), 0);
    for password in passwords {
        if password.start >= copied && !line[password.clone()].starts_with(['<', '$', '-']) {
            text = text + &line[copied..password.start] + MASK;
            copied = password.end;
        }
    }
    text + &line[copied..]
}

pub fn is_variable_name(text: &str) -> bool {
    text.starts_with(|it: char| it.is_ascii_alphabetic() || it == '_')
        && text.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
}

/// Returns the range of the password in `line`, if the word that ends at offset `end` is a command
/// that takes one.
fn password_after(line: &str, end: usize) -> Option<Range<usize>> {
    let name = line[..end].rsplit(|it: char| !it.is_ascii_alphabetic()).next()?;
    // Abbreviations such as `change` and `login` are English words too. They count as commands only
    // at the start of a line or after a prompt.
    let before =
        line[..end - name.len()].trim_end_matches(|it: char| it.is_whitespace() || it == '#');
    let is_command =
        name.contains(char::is_uppercase) || before.is_empty() || before.ends_with('>');
    let is_abbreviation =
        is_command && matches!(find(name), Lookup::Command(it) if it.takes_password());
    let full_names = ["loginHSM", "genPBEKey", "createUser", "changePswd"];
    let takes_password = is_abbreviation || full_names.iter().any(|it| name.ends_with(it));
    let first = next_argument(line, end).filter(|_| takes_password)?;
    let kind = &line[first.clone()];
    let mut arguments = std::iter::successors(Some(first), |it| next_argument(line, it.end));
    if is_option(kind) {
        return arguments.skip_while(|it| &line[it.clone()] != "-p").nth(1);
    }
    let is_type = is_user_type(&kind.trim_matches(['"', '\'']).to_uppercase())
        || kind.starts_with(['<', '$']);
    arguments.nth(2).filter(|_| is_type)
}

/// Returns the range of the first argument after offset `from`. A quoted argument or a placeholder
/// can contain spaces. Unlike the tools' parser, this accepts the stray quotes found in prose.
fn next_argument(line: &str, from: usize) -> Option<Range<usize>> {
    let start = from + line[from..].find(|it: char| !it.is_whitespace())?;
    let text = &line[start..];
    let is_unescaped = |at: &usize| !text[..*at].ends_with('\\');
    let pairs = [("\"", "\""), ("'", "'"), ("\\\"", "\\\""), ("“", "”"), ("‘", "’"), ("<", ">")];
    let closed = pairs.iter().find(|(open, _)| text.starts_with(open)).and_then(|(_, close)| {
        text.match_indices(close).map(|(at, _)| at).find(|at| *at > 0 && is_unescaped(at))
    });
    let mut spaces = text.match_indices(char::is_whitespace).map(|(at, _)| at);
    let length = spaces.find(|at| *at > closed.unwrap_or(0) && is_unescaped(at));
    Some(start..start + length.unwrap_or(text.len()))
}

/// Returns whether a line is an SDK 3 tool's prompt, such as `Command:`, followed by input. Unlike
/// in `prompts::after_prompt`, a list bullet or a bare `>` doesn't count as a prompt.
fn has_tool_prompt(line: &str) -> bool {
    let line = prompts::after_bullet(line).unwrap_or(line);
    prompts::after_prompt(line).is_some_and(|typed| !typed.trim().is_empty())
        && !line.starts_with('>')
}

/// Whether a line starts with a prompt such as `[ec2-user@host ~]$ `, `root@host:~# ` or `% `.
fn has_other_shell_prompt(line: &str) -> bool {
    let end = if line.starts_with('[') { line.find(']').unwrap_or(0) } else { 0 };
    let prompt = line[end..].split_once(' ').map(|(prompt, _)| prompt);
    prompt.is_some_and(|it| it == "%" || it.ends_with(['$', '#']) && it.contains(|it| it != '#'))
}

fn ends_like_sentence(text: &str) -> bool {
    text.strip_suffix(['.', ':']).is_some_and(|rest| !rest.ends_with([' ', '.', '/']))
}

fn is_option(word: &str) -> bool {
    let name = word.strip_prefix("--").or_else(|| word.strip_prefix('-'));
    name.is_some_and(|name| name.starts_with(|it: char| it.is_ascii_alphabetic()))
}

fn is_camel_case(word: &str) -> bool {
    word.starts_with(|it: char| it.is_ascii_lowercase()) && word.contains(char::is_uppercase)
}

fn is_user_type(word: &str) -> bool {
    ["AU", "CO", "CU", "PCO", "PRECO"].contains(&word)
}

fn is_among(list: &str, word: &str) -> bool {
    list.split(' ').any(|it| it.eq_ignore_ascii_case(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn english_word_that_abbreviates_a_command_masks_nothing() {
        for line in ["Now change CU passwords every 90 days", "Use ssh to login -p 2222 host"] {
            assert_eq!(masked(line), line);
        }
    }

    #[test]
    fn command_quoted_in_a_sentence_is_detected_if_it_has_arguments() {
        assert!(is_prose("The `createUser` command asks for confirmation."));
        assert!(!is_prose("Add the user with `createUser CU carol <password>` and confirm."));
        assert!(!is_prose("Then run `deleteKey -k 7`."));
    }

    /// Placeholders such as `<password>` and ordinary words are left as they are.
    #[test]
    fn passwords_are_masked_in_lines_that_are_translated_to_comments() {
        for (line, expected) in [
            ("# loginHSM -u CU -s bob  -p secret", "# loginHSM -u CU -s bob  -p ********"),
            ("Run createUser CU bob secret next", "# Run createUser CU bob ******** next"),
            ("changePswd CU bob <password>", "# changePswd CU bob <password>"),
            ("Run createUser for each team", "# Run createUser for each team"),
        ] {
            assert_eq!(comment(line), expected);
        }
    }

    /// Also covers abbreviated command names, such as `createU` for `createUser`.
    #[test]
    fn password_is_fully_masked_even_if_it_contains_spaces() {
        for (before, password, after) in [
            ("createU CU bob ", "secret", ""),
            ("aws-cloudhsm>changeP cu bob ", "secret", " next"),
            ("login\tCO\tadmin\t", "secret", ""),
            ("Don't run createUser CU bob ", "'top secret'", " if it's late"),
            ("loginHSM -u CU -s bob -p ", r#""top \" secret""#, " findKey"),
            ("echo \"loginHSM CO admin ", r#"\"top secret\""#, " | tool"),
            ("createUser CU \"bob smith\" ", r"top\ secret", ""),
            ("createUser $TYPE <user name> ", "“top secret”", ""),
        ] {
            let line = format!("{before}{password}{after}");
            assert_eq!(masked(&line), format!("{before}{MASK}{after}"));
        }
    }
}
