//! Identifies the arguments that are, or might be, passwords.

use clap::{Arg, Command};

use super::commands::prompt_commands;
use super::completion::{command_of, option_of, takes_several};
use crate::shell::input::secrets::Secrecy;
use crate::shell::input::words::{Word, asks_for_help};
use crate::tools::passwords::{ParsedCommand, with_malformed_words};

const SECRET: [&str; 2] = ["password", "change-password"];

/// The options that take user names.
const NAMES: [&str; 2] = ["username", "share-crypto-users"];

/// Classifies each word as a password (`Secret`), a possible password (`Suspect`) or neither
/// (`Plain`). Returns `None` if the line isn't a command.
pub fn secrecy(words: &[Word]) -> Option<Vec<Secrecy>> {
    let mut root = prompt_commands();
    root.build();
    let (command, arguments) = command_of(&root, words);
    let name_word_count = words.len() - arguments.len();
    if name_word_count == 0 {
        return None;
    }

    let mut classes = vec![Secrecy::Plain; name_word_count];
    classes.extend(argument_secrecy(command, arguments));

    let takes_password = command.get_arguments().any(is_secret);
    let parsed = ParsedCommand { takes_password, is_rejected: false };
    Some(with_malformed_words(words, classes, parsed))
}

/// Classifies the words after the name of `command`.
fn argument_secrecy(command: &Command, arguments: &[Word]) -> Vec<Secrecy> {
    let mut classes = Vec::new();
    // The option that the next word would be a value of.
    let mut open_option: Option<&Arg> = None;
    for word in arguments {
        if let Some(option) = option_of(command, word) {
            classes.push(Secrecy::Plain);
            open_option = if option.get_action().takes_values() { Some(option) } else { None };
            continue;
        }

        // Unless it is a password, a word that starts with `-` may be a misspelled option. The
        // values after it then count as possible passwords.
        if word.starts_with('-') && !open_option.is_some_and(is_secret) {
            open_option = None;
        }
        classes.push(value_secrecy(word, open_option));
        // Most options end after one value.
        if !open_option.is_some_and(takes_several) {
            open_option = None;
        }
    }
    classes
}

/// Like [`secrecy`], but keeps an echoed command readable: it shows a request for help, and judges
/// `--option=value` as it does `--option value`.
pub fn for_echo(words: &[Word]) -> Option<Vec<Secrecy>> {
    let mut classes = if asks_for_help(words.first()?) {
        vec![Secrecy::Suspect; words.len()]
    } else {
        secrecy(words)?
    };

    for (at, word) in words.iter().enumerate() {
        if asks_for_help(word) {
            let is_password = at > 0 && names_secret(&words[at - 1]);
            classes[at] = if is_password { Secrecy::Secret } else { Secrecy::Plain };
        } else if classes[at] == Secrecy::Suspect
            && let Some((option, value)) = word.split_once('=')
            && !names_secret(option)
        {
            classes[at] = inline_option_secrecy(&words[..at], option, value)?;
        }
    }
    Some(classes)
}

/// Classifies `option=value` as if it were two words after `preceding_words`. It is safe to show if
/// both of them are.
fn inline_option_secrecy(preceding_words: &[Word], option: &str, value: &str) -> Option<Secrecy> {
    let mut words = preceding_words.to_vec();
    words.extend([Word::new(option.to_owned()), Word::new(value.to_owned())]);
    let are_both_plain = secrecy(&words)?.ends_with(&[Secrecy::Plain, Secrecy::Plain]);
    Some(Secrecy::suspect_if(!are_both_plain))
}

/// Returns `words` without a `--password` that has no value, so that the command prompts for the
/// password. Returns `None` if `--password` is absent or has a value.
pub fn asking_for_password(mut words: Vec<Word>) -> Option<Vec<Word>> {
    let at = words.iter().position(|word| word.as_str() == "--password")?;
    words.remove(at);
    let ends_option = |word: &Word| word.starts_with("--") || word.as_str() == "mfa-token-sign";
    let lacks_value = words.get(at).is_none_or(ends_option);
    if lacks_value { Some(words) } else { None }
}

fn is_secret(option: &Arg) -> bool {
    option.get_long().is_some_and(|name| SECRET.contains(&name))
}

/// Whether `word` is an option that takes a password.
fn names_secret(word: &str) -> bool {
    word.strip_prefix("--").is_some_and(|name| SECRET.contains(&name))
}

/// Classifies a word that is in the position of a value of `option`, or of no option.
fn value_secrecy(word: &str, option: Option<&Arg>) -> Secrecy {
    match option {
        Some(option) if is_secret(option) => Secrecy::Secret,
        Some(option) if is_value(option, word) => Secrecy::Plain,
        // A lone backslash continues the command on the next line, so it isn't a password.
        _ if word == "\\" => Secrecy::Plain,
        _ => Secrecy::Suspect,
    }
}

/// Returns true if `word` is a plausible value for `option`. Rejects a user name that contains a
/// colon, because it may be `user:password`.
fn is_value(option: &Arg, word: &str) -> bool {
    let is_name = option.get_long().is_some_and(|name| NAMES.contains(&name));
    if is_name && word.contains(':') {
        return false;
    }

    let values = option.get_possible_values();
    values.is_empty() || values.iter().any(|value| value.matches(word, false))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::input::secrets::{for_history, masked};

    /// Also checks that masking a line replaces its password with asterisks.
    #[test]
    fn passwords_are_left_out_of_the_history() {
        for (line, expected) in [
            (
                "login --username a --password secret --role admin",
                Some("login --username a --password --role admin"),
            ),
            ("login --username a --password=secret", Some("login --username a")),
            ("login --username a secret", Some("login --username a")),
            ("user create --password secret secret", Some("user create --password")),
            ("login --username a:secret --role admin", Some("login --username --role admin")),
            ("login --username a --role secret", Some("login --username a --role")),
            (
                "key list --filter attr.label=a --password secret",
                Some("key list --filter attr.label=a"),
            ),
            (
                "key list --filter attr.label=a attr.class=b",
                Some("key list --filter attr.label=a attr.class=b"),
            ),
            ("login --username a\t--password\tsecret", Some("login --username")),
            ("secret", None),
        ] {
            assert_eq!(for_history(line, secrecy).as_deref(), expected, "{line}");
        }
        let line = "login --password my_secret --username a";
        assert_eq!(
            masked(line, secrecy).unwrap().as_str(),
            "login --password ******** --username a"
        );
    }
}
