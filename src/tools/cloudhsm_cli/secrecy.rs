//! Identifies the arguments that are, or might be, passwords.

use clap::{Arg, Command};

use super::commands::prompt_commands;
use super::completion::{CommandWords, command_of, option_of, takes_several};
use crate::shell::input::filters::rejoin_quoted_filters;
use crate::shell::input::secrets::{HistoryEntry, Secrecy};
use crate::shell::input::words::{Word, asks_for_help};
use crate::tools::catalog::passwords::{ParsedCommand, with_malformed_words};

const SECRET: [&str; 2] = ["password", "change-password"];

const PASSWORD_OPTION: &str = "--password";

/// The options that take user names.
const NAMES: [&str; 2] = ["username", "share-crypto-users"];

/// Classifies each word as a password (`Secret`), a possible password (`Suspect`) or neither
/// (`Plain`). Returns `None` if the line isn't a command.
pub fn secrecy(words: &[Word]) -> Option<Vec<Secrecy>> {
    let mut root = prompt_commands();
    root.build();
    let CommandWords { command, name, arguments, .. } = command_of(&root, words);
    if name.is_empty() {
        return None;
    }

    let leading = &words[..words.len() - arguments.len()];
    let mut classes: Vec<_> =
        leading.iter().map(|word| Secrecy::suspect_if(runs_into_password(word))).collect();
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

/// Decides how the history keeps a line. A valid command loses its `--password` and the value,
/// unless it is a login with MFA.
pub fn history_entry(words: &[Word]) -> HistoryEntry {
    let Ok(matches) = prompt_commands().try_get_matches_from(rejoin_quoted_filters(words)) else {
        return HistoryEntry::choose(words, for_echo(words), |_| None);
    };
    let login = matches.subcommand_matches("login");
    let has_mfa = login.is_some_and(|login| login.subcommand().is_some());

    HistoryEntry::choose(words, Some(valid_command_secrecy(words)), |password_at| {
        if has_mfa || words[password_at - 1].as_str() != PASSWORD_OPTION {
            return None;
        }
        let mut entry = words.to_vec();
        entry.remove(password_at);
        asking_for_password(entry)
    })
}

/// Classifies the words of a command that clap accepts, however its options are written. None of
/// them is stray, so only the value of an option can hold a password.
fn valid_command_secrecy(words: &[Word]) -> Vec<Secrecy> {
    let mut classes = Vec::new();
    // The name of the latest option.
    let mut option = "";
    for word in words {
        let mut value = word.as_str();
        if let Some(name) = word.strip_prefix("--") {
            (option, value) = name.split_once('=').unwrap_or((name, ""));
        }

        if SECRET.contains(&option) && !value.is_empty() {
            classes.push(Secrecy::Secret);
        } else {
            classes.push(Secrecy::suspect_if(may_hold_password(option, value)));
        }
    }

    let parsed = ParsedCommand { takes_password: takes_password(words), is_rejected: false };
    with_malformed_words(words, classes, parsed)
}

/// Returns `words` without a `--password` that has no value, so that the command prompts for the
/// password. Returns `None` if `--password` is absent or has a value, or if the command takes none.
pub fn asking_for_password(mut words: Vec<Word>) -> Option<Vec<Word>> {
    let at = words.iter().position(|word| word.as_str() == PASSWORD_OPTION)?;
    let has_value = words.get(at + 1).is_some_and(|next| !next.starts_with("--"));
    let root = prompt_commands();
    let command = command_of(&root, &words).command;
    if has_value || option_of(command, PASSWORD_OPTION).is_none() {
        return None;
    }

    words.remove(at);
    Some(words)
}

/// Whether `words` start with a command that has an option for a password.
fn takes_password(words: &[Word]) -> bool {
    let root = prompt_commands();
    command_of(&root, words).command.get_arguments().any(is_secret)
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

/// Whether the `value` of the option `name` may include a password, as in `user:password`.
fn may_hold_password(name: &str, value: &str) -> bool {
    let is_user_with_password =
        NAMES.contains(&name) && (value.contains(':') || value.contains(PASSWORD_OPTION));
    is_user_with_password || runs_into_password(value)
}

/// Whether a missing space has joined a value with an option such as `--password=…`.
fn runs_into_password(value: &str) -> bool {
    SECRET.iter().any(|name| value.contains(&format!("--{name}=")))
}

/// Returns true if `word` is a plausible value for `option`, and holds no password.
fn is_value(option: &Arg, word: &str) -> bool {
    if may_hold_password(option.get_long().unwrap_or_default(), word) {
        return false;
    }

    let values = option.get_possible_values();
    values.is_empty() || values.iter().any(|value| value.matches(word, false))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::input::secrets::masked;
    use crate::shell::input::words::split;

    #[test]
    fn password_is_masked() {
        let line = "login --password my_secret --username a";
        assert_eq!(masked(line, secrecy).unwrap(), "login --password ******** --username a");
    }

    #[test]
    fn valid_command_is_saved_without_its_password_and_prompts_for_it() {
        for line in [
            "login --username a --password secret --role admin",
            "login --password secret --username=a --role=admin",
            "user change-password --username a --role admin --deregister-mfa --password secret",
            "cluster activate --password secret",
            "--cluster-id a login --username a --role admin --password secret",
            "user --cluster-id=a create --username a --role admin --password secret",
        ] {
            // Old history files have the option without its value.
            let old_entry = split(&line.replace(" secret", "")).unwrap();
            let run = split(&line.replace(" --password secret", "")).unwrap();
            assert_eq!(asking_for_password(old_entry), Some(run.clone()), "{line}");
            assert_eq!(history_entry(&split(line).unwrap()), HistoryEntry::WithoutPassword(run));
        }
    }

    #[test]
    fn line_without_a_possible_password_is_saved_whole() {
        for line in [
            "key list --filter attr.label=a attr.class=b",
            "key list -v --filter=attr.label=a --max-items=3",
            "key list --filter attr.label=\"a b\" -v",
            "--cluster-id=a key list",
            "login --username a --role admin mfa-token-sign --token t",
            "key delete --filter attr.label=a -h",
        ] {
            assert_eq!(history_entry(&split(line).unwrap()), HistoryEntry::Saved, "{line}");
        }
    }

    #[test]
    fn other_lines_with_a_possible_password_are_not_saved() {
        for line in [
            "login --username a --role admin --password=secret",
            "login --password secret --username a --role admin mfa-token-sign --token t",
            "login --username a --role admin --password secret mfa-token-sign --token t",
            "user change-mfa token-sign --username a --role admin --deregister --change-password x",
            "--cluster-id a--password=secret login --username a --role admin",
            "--cluster-id --password=secret login",
            "login --username=a--password=secret",
            "login --username a--passwordsecret",
            "user create --username a --role admin --approval f--password=secret",
            "user change-mfa token-sign --username a--change-password=secret",
            "login --username a --password secret",
            "login --username a --role admin --password secret -h",
            "login --username a secret",
            "user create --password secret secret",
            "login --username a:secret --role admin",
            "login --username=a:secret --role admin",
            "login --role admin --username=a--password=secret",
            "login --username a --role secret",
            "key list --filter attr.label=a --password secret",
            "login --role admin --username a\t--password\tsecret",
            "secret",
        ] {
            assert_eq!(history_entry(&split(line).unwrap()), HistoryEntry::MemoryOnly, "{line}");
        }
    }

    #[test]
    fn only_a_command_that_takes_a_password_prompts_for_one() {
        for line in [
            "key delete --filter attr.label=a --password",
            "user delete --username a --password --role admin",
            "login --username a --role admin --password mfa-token-sign --token t",
        ] {
            assert_eq!(asking_for_password(split(line).unwrap()), None, "{line}");
        }
    }
}
