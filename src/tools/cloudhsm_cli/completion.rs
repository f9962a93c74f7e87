//! Tab completion of commands, options and values.

use clap::{Arg, Command, ValueHint};

use super::commands::prompt_commands;
use crate::shell::completion::{Choice, Expected, NextWord};
use crate::shell::input::words::Word;
use crate::tools::common::completion_source::CompletionSource;

/// Completes the next word of a line.
pub fn next(words: &[Word], known: &CompletionSource) -> NextWord {
    let mut root = prompt_commands();
    root.build();
    let CommandWords { command, early_options, arguments, .. } = command_of(&root, words);
    let arguments = [&early_options, arguments].concat();
    NextWord { expected: expected_after(command, &arguments, known), hint: None }
}

/// Returns what can follow the `arguments` that have been typed for `command`.
fn expected_after(command: &Command, arguments: &[Word], known: &CompletionSource) -> Expected {
    let mut choices = Vec::new();
    if let Some(option) = option_accepting_value(command, arguments) {
        if option.get_value_hint() == ValueHint::AnyPath {
            return Expected::File;
        }
        choices = option_values(command, option, known);
        // The option needs a value before anything else can follow.
        if ends_with_option(command, arguments) {
            return Expected::Names(choices);
        }
    }

    if arguments.len() == cluster_id_length(arguments) {
        for subcommand in command.get_subcommands() {
            choices.push(Choice::new(subcommand.get_name(), ""));
        }
    }
    choices.extend(unused_options(command, arguments));
    Expected::Names(choices)
}

/// Returns the last option in `arguments`, if the next word can be a value of it.
fn option_accepting_value<'c>(command: &'c Command, arguments: &[Word]) -> Option<&'c Arg> {
    let option = arguments.iter().rev().find_map(|word| option_of(command, word))?;
    let has_room = ends_with_option(command, arguments) || takes_several(option);
    if option.get_action().takes_values() && has_room { Some(option) } else { None }
}

fn ends_with_option(command: &Command, arguments: &[Word]) -> bool {
    arguments.last().is_some_and(|word| option_of(command, word).is_some())
}

fn unused_options(command: &Command, arguments: &[Word]) -> Vec<Choice> {
    command
        .get_arguments()
        .filter(|option| !option.is_hide_set())
        .filter_map(Arg::get_long)
        .map(|name| format!("--{name}"))
        .filter(|option| arguments.iter().all(|word| word.as_str() != option))
        .map(|option| Choice::new(option, ""))
        .collect()
}

/// A line, split after the name of its command.
pub struct CommandWords<'c, 'w> {
    pub command: &'c Command,
    /// Empty if the line names no command.
    pub name: Vec<Word>,
    /// The words of any `--cluster-id` that precedes the last word of the name.
    pub early_options: Vec<Word>,
    pub arguments: &'w [Word],
}

/// Finds the deepest subcommand that `words` start with, wherever `--cluster-id` appears.
pub fn command_of<'c, 'w>(root: &'c Command, words: &'w [Word]) -> CommandWords<'c, 'w> {
    let mut line = CommandWords {
        command: root,
        name: Vec::new(),
        early_options: Vec::new(),
        arguments: words,
    };
    loop {
        let (options, rest) = line.arguments.split_at(cluster_id_length(line.arguments));
        let Some((word, arguments)) = rest.split_first() else { return line };
        let Some(subcommand) = line.command.find_subcommand(word.as_str()) else { return line };

        line.command = subcommand;
        line.name.push(word.clone());
        line.early_options.extend_from_slice(options);
        line.arguments = arguments;
    }
}

/// Counts the leading words that set `--cluster-id`, the only global option.
fn cluster_id_length(words: &[Word]) -> usize {
    match words {
        [option, value, ..] if option.as_str() == "--cluster-id" && !value.starts_with('-') => 2,
        [option, ..] if option.starts_with("--cluster-id=") => 1,
        _ => 0,
    }
}

pub fn option_of<'c>(command: &'c Command, word: &str) -> Option<&'c Arg> {
    let name = word.strip_prefix("--")?;
    command.get_arguments().find(|option| option.get_long() == Some(name))
}

pub fn takes_several(option: &Arg) -> bool {
    option.get_num_args().is_some_and(|range| range.max_values() > 1)
}

/// Returns the Tab completions for the value of an option that doesn't take a path.
fn option_values(command: &Command, option: &Arg, known: &CompletionSource) -> Vec<Choice> {
    let values = option.get_possible_values();
    let mut choices: Vec<_> =
        values.iter().map(|value| Choice::new(value.get_name(), "")).collect();

    let name = option.get_long().unwrap_or_default();
    if name.ends_with("filter") {
        choices.extend(label_filters(known));
    }

    let is_sharing = matches!(command.get_name(), "share" | "unshare");
    let users = match name {
        "share-crypto-users" => &known.other_crypto_users[..],
        "username" if is_sharing => &known.other_crypto_users,
        "username" => &known.users,
        _ => &[],
    };
    choices.extend(users.iter().map(|(_, user)| Choice::new(user, "")));
    choices
}

/// Offers an `attr.label=` filter for each distinct key label, in sorted order.
fn label_filters(known: &CompletionSource) -> Vec<Choice> {
    let mut filters: Vec<_> =
        known.keys.iter().map(|(.., label)| format!("attr.label={label}")).collect();
    filters.sort_unstable();
    filters.dedup();
    filters.into_iter().map(|filter| Choice::new(filter, "")).collect()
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
        assert_eq!(complete("--cluster-id a ke"), "key ");
        assert_eq!(complete("--cluster-id=a key del"), "delete ");
        assert_eq!(complete("key --cluster-id a delete --fi"), "--filter ");
        assert_eq!(complete("--cluster-id a key delete --cl"), "");
    }
}
