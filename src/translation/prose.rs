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
const SHELL_WORDS: &str = "aws case cat cd cp do docker echo else for git grep if kubectl logger \
    ls mkdir mv printf read rm set ssh sudo touch unset until while";

/// More programs whose name at the start of a line suggests a shell command. `SHELL_WORDS` has the
/// rest.
const PROGRAMS: &str = "apt apt-get base64 bash chmod chown cloudhsm-cli cmp curl date diff dnf du \
    env export gpg head hostname jq ln make openssl pwd scp sed service sh sha256sum shred sleep \
    source sync systemctl tail tar true umask wc whoami xxd yum";

/// Entries in `SHELL_WORDS` and `PROGRAMS` that can also begin an English sentence.
const ENGLISH: &str =
    "case date do else export head if make read set sleep source touch until while";

const PRINTERS: &str = "echo logger printf";

/// Words that usually begin a sentence rather than a command.
const FIRST_WORDS: &str = "add after afterwards before change check create delete finally first \
    generate list log next note now open please run start step then use";

const FUNCTION_WORDS: &str = "and are for from into is of on our that the this to with your";

/// Short English words that indicate that a line is prose. Unlike `FUNCTION_WORDS`, they don't rule
/// out a shell command, because commands such as `for x in a b` use them too.
const SHORT_WORDS: &str = "a an as in";

/// Whether a line is a title, its underline, or a sentence that doesn't give a command to run.
pub fn is_prose(line: &str) -> bool {
    let sentence = prompts::after_bullet(line).unwrap_or(line);
    let is_underline = line.len() > 2 && line.chars().all(|c| "=-*_".contains(c));
    let is_text = is_underline || starts_like_sentence(sentence) || is_remark(sentence);
    is_text && !has_tool_prompt(line) && !quotes_command(line)
}

fn starts_like_sentence(text: &str) -> bool {
    let Some((first_word, _)) = text.split_once(' ') else { return false };
    first_word.starts_with(char::is_uppercase)
        && first_word.chars().all(|c| c.is_alphabetic() || "'’,:-".contains(c))
}

/// Whether a line has inline code of several words, or names an SDK 3 command with its arguments.
pub fn quotes_command(line: &str) -> bool {
    has_multiword_code(line) || contains_call(line)
}

/// Whether a line has inline code that contains a space or is delimited by double backticks.
fn has_multiword_code(line: &str) -> bool {
    // Every second piece lies between two backticks.
    let mut code_spans = line.split('`').skip(1).step_by(2);
    line.contains("``") || code_spans.any(|code| code.trim().contains(' '))
}

/// Whether a line names an SDK 3 command with its arguments, ignoring any markup.
fn contains_call(line: &str) -> bool {
    let is_separator = |c: char| c.is_whitespace() || "`*|\"'()[]>".contains(c);
    let words: Vec<_> = line
        .split(is_separator)
        .map(|word| word.trim_start_matches('_'))
        .filter(|word| !word.is_empty())
        .collect();
    words.array_windows().any(|[name, argument]| is_call(name, argument))
}

/// Whether two words of a sentence look like an SDK 3 command and its first argument.
fn is_call(name: &str, argument: &str) -> bool {
    if is_option(argument) {
        return command_names::is_known(name);
    }
    if is_user_type(argument) {
        return is_camel_case(name);
    }
    let is_value = argument.starts_with(|c: char| c.is_ascii_digit() || "<$".contains(c));
    is_value && is_camel_case(name) && command_names::is_known(name)
}

/// Whether `text` reads as a sentence: it has no shell syntax, doesn't start like a command, and
/// has closing punctuation or typical English words.
fn is_remark(text: &str) -> bool {
    let is_plain = |c: char| c.is_alphanumeric() || " '’,:".contains(c);
    if !text.trim_end_matches(['.', '!']).chars().all(is_plain) {
        return false;
    }
    let words: Vec<_> = text.split([' ', ',', ':', '.']).filter(|word| !word.is_empty()).collect();
    let Some(first) = words.first() else { return false };
    if starts_like_command(first, words.get(1).copied()) {
        return false;
    }

    let is_instruction = is_listed_in_any_case(FIRST_WORDS, first) && words.len() > 1;
    let has_phrase = words.array_windows().any(|[word, next]| is_english_phrase(word, next));
    ends_like_sentence(text) || is_instruction || has_phrase
}

fn starts_like_command(first: &str, second: Option<&str>) -> bool {
    let continues_with = |list| second.is_some_and(|word| is_listed_in_any_case(list, word));
    // "sign the file" is a sentence, although `sign` is a command.
    let is_for_tool = command_names::is_known(first) && !continues_with(FUNCTION_WORDS);
    let is_shell_branch = first == "then" && continues_with(SHELL_WORDS);
    is_listed_in_any_case(SHELL_WORDS, first) || is_for_tool || is_shell_branch
}

/// Matches two words such as "the key" or "as admin".
fn is_english_phrase(first: &str, second: &str) -> bool {
    (is_listed_in_any_case(FUNCTION_WORDS, first) || is_listed_in_any_case(SHORT_WORDS, first))
        && second.len() > 1
}

/// Whether a line without a prompt starts a shell command: it names a common program or a path, or
/// has arguments that prose wouldn't have.
pub fn is_shell_command(line: &str) -> bool {
    let words: Vec<_> = line.split_whitespace().take_while(|word| *word != "#").collect();
    let Some((first, arguments)) = words.split_first() else { return false };

    let is_assignment = first.split_once('=').is_some_and(|(name, _)| is_variable_name(name));
    // These come first, because their text may well read like prose.
    if is_listed(PRINTERS, first) || is_assignment {
        return true;
    }
    if reads_like_prose(line, first, arguments) {
        return false;
    }

    let is_common_program = is_listed(SHELL_WORDS, first) || is_listed(PROGRAMS, first);
    let is_syntax = ["[", "[[", "."].contains(first) || first.ends_with("()");
    if is_common_program || is_syntax || is_path(first) || is_expansion(first) {
        return true;
    }
    may_be_program(first) && are_shell_arguments(arguments)
}

/// Whether a line, whose words are `first` and `rest`, is English even if `first` names a program.
fn reads_like_prose(line: &str, first: &str, rest: &[&str]) -> bool {
    // A word such as "the", before any quoted text.
    let mut unquoted = rest.iter().take_while(|word| !word.contains(['"', '\'']));
    if unquoted.any(|word| is_listed_in_any_case(FUNCTION_WORDS, word)) {
        return true;
    }
    // Closing punctuation, unless it may belong to a shell comment.
    if !line.contains('#') && ends_like_sentence(line) {
        return true;
    }

    // For example, "make two backups".
    let has_only_plain_words = rest.iter().all(|word| word.chars().all(char::is_lowercase));
    is_listed(ENGLISH, first) && rest.len() > 1 && has_only_plain_words
}

fn may_be_program(word: &str) -> bool {
    word.starts_with(|c: char| c.is_ascii_lowercase())
        && word.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
        && !command_names::is_known(word)
        && !is_camel_case(word)
}

fn are_shell_arguments(words: &[&str]) -> bool {
    let are_single_characters = words.len() > 1 && words.iter().all(|word| word.len() == 1);
    are_single_characters
        || words.iter().any(|word| is_option(word) || is_path(word) || is_expansion(word))
}

fn is_path(word: &str) -> bool {
    ["/", "./", "../", "~/"].iter().any(|prefix| word.starts_with(prefix))
}

fn is_expansion(word: &str) -> bool {
    let Some(name) = word.trim_start_matches('"').strip_prefix('$') else { return false };
    name.starts_with(|c: char| c.is_alphabetic() || "{(".contains(c))
}

/// Whether a line that appears where output is expected could be a command instead.
pub fn may_be_command(line: &str) -> bool {
    is_shell_command(line) || is_tool_command(line) || has_other_shell_prompt(line)
}

/// Whether a line is clearly meant for an SDK 3 tool, even if its command is misspelled.
pub fn is_tool_command(line: &str) -> bool {
    if has_tool_prompt(line) {
        return true;
    }

    let mut words = prompts::after_prompt(line).unwrap_or(line).split_whitespace();
    let name = words.next().unwrap_or_default();
    match words.next() {
        // For example, `deleteKey -k 7` or `sign -f data`.
        Some(argument) if is_option(argument) => {
            is_camel_case(name) || command_names::is_known(name)
        }
        // For example, `createUser CU bob`.
        Some(argument) => is_camel_case(name) && is_user_type(argument),
        // For example, `listUsers`.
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
/// `secret` in "Run createUser CU bob secret". Abbreviations that `cloudhsm_mgmt_util` accepts
/// count too. A word that starts with `<`, `$` or `-` is left as is.
pub fn masked(line: &str) -> String {
    let word_ends = line.match_indices(char::is_whitespace);
    let mut passwords: Vec<_> =
        word_ends.filter_map(|(end, _)| password_after(line, end)).collect();
    passwords.sort_by_key(|password| password.start);

    let mut text = String::new();
    let mut copied_up_to = 0;
    for password in passwords {
        let overlaps_previous = password.start < copied_up_to;
        let is_literal = !line[password.clone()].starts_with(['<', '$', '-']);
        if is_literal && !overlaps_previous {
            text += &line[copied_up_to..password.start];
            text += MASK;
            copied_up_to = password.end;
        }
    }
    text + &line[copied_up_to..]
}

pub fn is_variable_name(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

/// Returns the range of the password in `line`, if the word that ends at offset `end` is a command
/// that takes one.
fn password_after(line: &str, end: usize) -> Option<Range<usize>> {
    if !ends_with_password_command(&line[..end]) {
        return None;
    }
    let first = next_argument(line, end)?;
    let first_text = &line[first.clone()];

    // `key_mgmt_util` takes `-p PASSWORD`.
    if is_option(first_text) {
        return password_flag_value(line, first);
    }

    // `cloudhsm_mgmt_util` takes `TYPE NAME PASSWORD`.
    let may_be_type = is_user_type(&first_text.trim_matches(['"', '\'']).to_uppercase())
        || first_text.starts_with(['<', '$']);
    if !may_be_type {
        return None;
    }
    let user_name = next_argument(line, first.end)?;
    next_argument(line, user_name.end)
}

/// Returns the range of the value of `-p`, searching `line` from the argument `first` onward.
fn password_flag_value(line: &str, first: Range<usize>) -> Option<Range<usize>> {
    let mut argument = first;
    while &line[argument.clone()] != "-p" {
        argument = next_argument(line, argument.end)?;
    }
    next_argument(line, argument.end)
}

/// Whether the last word of `text` is a command that takes a password.
fn ends_with_password_command(text: &str) -> bool {
    let full_names = ["loginHSM", "genPBEKey", "createUser", "changePswd"];
    if full_names.iter().any(|name| text.ends_with(name)) {
        return true;
    }

    let before_word = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let last_word = &text[before_word.len()..];
    let is_abbreviation =
        matches!(find(last_word), Lookup::Command(command) if command.takes_password());

    // Lowercase abbreviations such as `change` and `login` are English words too. They count as
    // commands only at the start of a line or after a prompt.
    let context = before_word.trim_end_matches(|c: char| c.is_whitespace() || c == '#');
    let is_in_command_position = context.is_empty() || context.ends_with('>');
    is_abbreviation && (last_word.contains(char::is_uppercase) || is_in_command_position)
}

/// Returns the range of the first argument after offset `from`. A quoted argument or a placeholder
/// can contain spaces. Unlike the tools' parser, this accepts the stray quotes found in prose.
fn next_argument(line: &str, from: usize) -> Option<Range<usize>> {
    let start = from + line[from..].find(|c: char| !c.is_whitespace())?;
    let text = &line[start..];
    let quoted_until = closing_quote(text).unwrap_or(0);

    for (at, _) in text.match_indices(char::is_whitespace) {
        if at > quoted_until && !is_escaped(text, at) {
            return Some(start..start + at);
        }
    }
    Some(start..line.len())
}

/// If `text` starts with a quote or `<`, returns the offset of its closing counterpart.
fn closing_quote(text: &str) -> Option<usize> {
    let pairs = [("\"", "\""), ("'", "'"), ("\\\"", "\\\""), ("“", "”"), ("‘", "’"), ("<", ">")];
    let (_, close) = pairs.into_iter().find(|(open, _)| text.starts_with(open))?;
    text.match_indices(close).map(|(at, _)| at).find(|at| *at > 0 && !is_escaped(text, *at))
}

fn is_escaped(text: &str, at: usize) -> bool {
    text[..at].ends_with('\\')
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
    let Some((prompt, _)) = line[end..].split_once(' ') else { return false };
    let is_comment = prompt.chars().all(|c| c == '#');
    prompt == "%" || (prompt.ends_with(['$', '#']) && !is_comment)
}

fn ends_like_sentence(text: &str) -> bool {
    text.strip_suffix(['.', ':']).is_some_and(|rest| !rest.ends_with([' ', '.', '/']))
}

fn is_option(word: &str) -> bool {
    let name = word.strip_prefix("--").or_else(|| word.strip_prefix('-'));
    name.is_some_and(|name| name.starts_with(|c: char| c.is_ascii_alphabetic()))
}

fn is_camel_case(word: &str) -> bool {
    word.starts_with(|c: char| c.is_ascii_lowercase()) && word.contains(char::is_uppercase)
}

fn is_user_type(word: &str) -> bool {
    ["AU", "CO", "CU", "PCO", "PRECO"].contains(&word)
}

/// Whether a space-separated list contains exactly this word.
fn is_listed(list: &str, word: &str) -> bool {
    list.split(' ').any(|entry| entry == word)
}

/// Like [`is_listed`], but ignores case.
fn is_listed_in_any_case(list: &str, word: &str) -> bool {
    list.split(' ').any(|entry| entry.eq_ignore_ascii_case(word))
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
