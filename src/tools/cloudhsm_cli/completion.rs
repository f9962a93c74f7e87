//! Tab completion of commands, options and values.

use clap::{Arg, Command};

use super::commands::prompt_commands;
use crate::shell::completion::{Choice, Expected, NextWord};
use crate::shell::input::words::Word;
use crate::tools::completion_source::CompletionSource;

/// Completes the next word of a line.
pub fn next(words: &[Word], known: &CompletionSource) -> NextWord {
    let mut root = prompt_commands();
    root.build();
    let (command, rest) = command_of(&root, words);
    let option = rest.iter().rev().find_map(|word| option_of(command, word));
    let is_open = rest.last().is_some_and(|word| option_of(command, word).is_some());
    let takes_more =
        |option: &&Arg| option.get_action().takes_values() && (is_open || takes_several(option));
    let shares = matches!(command.get_name(), "share" | "unshare");
    let mut choices = Vec::new();
    if let Some(option) = option.filter(takes_more) {
        if let Expected::File = value(option, shares, known, &mut choices) {
            return NextWord { expected: Expected::File, hint: None };
        }
        if is_open {
            return NextWord { expected: Expected::Names(choices), hint: None };
        }
    }
    let subcommands = command.get_subcommands().filter(|_| rest.is_empty());
    choices.extend(subcommands.map(|it| Choice::new(it.get_name(), "")));
    let names = command.get_arguments().filter(|it| !it.is_hide_set()).filter_map(Arg::get_long);
    let options = names.map(|name| format!("--{name}"));
    let missing = options.filter(|option| rest.iter().all(|word| word.as_str() != option));
    choices.extend(missing.map(|option| Choice::new(option, "")));
    NextWord { expected: Expected::Names(choices), hint: None }
}

/// Returns the deepest subcommand that `words` start with, and the remaining words.
pub fn command_of<'c, 'w>(root: &'c Command, words: &'w [Word]) -> (&'c Command, &'w [Word]) {
    let mut command = root;
    for (at, word) in words.iter().enumerate() {
        let Some(found) = command.find_subcommand(word.as_str()) else {
            return (command, &words[at..]);
        };
        command = found;
    }
    (command, &[])
}

pub fn option_of<'c>(command: &'c Command, word: &str) -> Option<&'c Arg> {
    let name = word.strip_prefix("--")?;
    command.get_arguments().find(|option| option.get_long() == Some(name))
}

pub fn takes_several(option: &Arg) -> bool {
    option.get_num_args().is_some_and(|range| range.max_values() > 1)
}

/// Adds the Tab completions for an option's value to `choices`, or returns `Expected::File` if the
/// option takes a path.
///
/// `shares` is true for `key share` and `key unshare`. It limits `--username` to the users that a
/// key can be shared with.
fn value(
    option: &Arg,
    shares: bool,
    known: &CompletionSource,
    choices: &mut Vec<Choice>,
) -> Expected {
    let name = option.get_long().unwrap_or_default();
    let is_path = matches!(option.get_value_hint(), clap::ValueHint::AnyPath);
    if is_path {
        return Expected::File;
    }
    let values = option.get_possible_values();
    choices.extend(values.iter().map(|value| Choice::new(value.get_name(), "")));
    if name.ends_with("filter") {
        let labels = known.keys.iter().map(|(.., label)| format!("attr.label={label}"));
        let mut labels: Vec<_> = labels.collect();
        labels.sort_unstable();
        labels.dedup();
        choices.extend(labels.into_iter().map(|label| Choice::new(label, "")));
    }
    let users = match name {
        "share-crypto-users" => &known.other_crypto_users[..],
        "username" if shares => &known.other_crypto_users,
        "username" => &known.users,
        _ => &[],
    };
    choices.extend(users.iter().map(|(_, name)| Choice::new(name, "")));
    Expected::Unknown
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::completion::{Completer, candidates};
    use kmu_hsm::key::Class;
    use kmu_hsm::names::Handle;

    #[test]
    fn clap_definitions_are_valid() {
        prompt_commands().debug_assert();
    }

    #[test]
    fn tab_completes_each_part_of_a_command() {
        let completer: Completer = Box::new(|words| {
            let keys = vec![(Handle(6), Class::Secret, String::from("mine"))];
            next(
                words,
                &CompletionSource {
                    keys,
                    users: vec![(3, String::from("alice"))],
                    ..CompletionSource::default()
                },
            )
        });
        let complete = |line: &str| {
            let pairs = candidates(line, &completer).pairs;
            pairs.into_iter().map(|pair| pair.replacement).collect::<Vec<_>>().concat()
        };
        assert_eq!(
            complete("key gen"),
            "generate-file generate-asymmetric-pair generate-symmetric "
        );
        assert_eq!(complete("key delete --fi"), "--filter ");
        assert_eq!(complete("key delete --filter attr.l"), "attr.label=mine ");
        assert_eq!(complete("login --username alice --ro"), "--role ");
        assert_eq!(complete("login --username alice --role c"), "crypto-user ");
        assert_eq!(complete("login --username "), "alice ");
    }
}
