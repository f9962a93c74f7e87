//! Describes a command for the report of `kmu run`.

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command, ValueHint};

use super::commands::prompt_commands;
use super::completion::{CommandWords, command_of, option_of, takes_several};
use super::secrecy::secrecy;
use crate::shell::input::words::Word;
use crate::shell::journal::{self, Replaced, ValueKind};
use kmu_cluster_setup::run::journal::{Argument, Difference, allow_messages, is_kept};

/// The options whose values are data.
const DATA_OPTIONS: [&str; 4] = ["aad", "data", "iv", "signature"];

/// The filters whose values depend on the key material.
const DATA_FILTERS: [&str; 3] = ["attr.check-value=", "attr.ec-point=", "attr.modulus="];

/// Converts a command's words for the report, marking the values that are files or data.
pub fn arguments(words: &[Word]) -> Vec<Argument> {
    let mut root = prompt_commands();
    root.build();
    let CommandWords { command, name, early_options, arguments } = command_of(&root, words);
    // Reports and sweeps expect a command to start with its name.
    let words = split_inline_values(command, &[&name, &early_options, arguments].concat());

    let replacements = find_replacements(command, &words);
    journal::arguments(&words, secrecy(&words), &replacements)
}

/// Finds the option values that are files or data.
fn find_replacements(command: &Command, words: &[Word]) -> Vec<Replaced> {
    let mut replacements = Vec::new();
    // The option that the next word is a value of.
    let mut open_option = None;
    for (index, word) in words.iter().enumerate() {
        if let Some(option) = option_of(command, word) {
            open_option = if option.get_action().takes_values() { Some(option) } else { None };
        } else if let Some(option) = open_option {
            if let Some(replacement) = replacement_for(option, word, index) {
                replacements.push(replacement);
            }
            if !takes_several(option) {
                open_option = None;
            }
        }
    }

    replacements
}

/// Notes that a command line is valid. From here on, no message quotes the value of `--password`,
/// so the messages are safe unless another word may be a password too.
pub fn note_parsed(words: &[Word]) {
    if !is_kept() {
        return;
    }

    let password_option = Argument::Text(String::from("--password"));
    let mut follows_password_option = false;
    for argument in arguments(words) {
        if argument == Argument::Secret && !follows_password_option {
            // A message could quote this word, so leave the messages withheld.
            return;
        }
        follows_password_option = argument == password_option;
    }
    allow_messages();
}

/// Notes an `ed25519ph` command that relies on the default of `--data-type`, which AWS lacks.
pub fn note_omitted_data_type(matches: &ArgMatches) {
    if let Some(("crypto", crypto)) = matches.subcommand()
        && let Some((_, sign_or_verify)) = crypto.subcommand()
        && let Some(("ed25519ph", options)) = sign_or_verify.subcommand()
        && options.value_source("data_type") == Some(ValueSource::DefaultValue)
    {
        journal::note_difference(super::NAME, Difference::OmittedDataType);
    }
}

/// Splits each `--option=value` into two words, so that both spellings give the same report.
fn split_inline_values(command: &Command, words: &[Word]) -> Vec<Word> {
    let mut split = Vec::new();
    for word in words {
        if let Some((name, value)) = word.split_once('=')
            && option_of(command, name).is_some()
        {
            split.push(Word::new(name.to_owned()));
            split.push(Word::new(value.to_owned()));
        } else {
            split.push(word.clone());
        }
    }
    split
}

/// Returns how the report replaces the option value at index `at`, or `None` if it is plain text.
fn replacement_for(option: &Arg, value: &str, at: usize) -> Option<Replaced> {
    if option.get_value_hint() == ValueHint::AnyPath {
        return Some(Replaced { at, prefix: 0, kind: ValueKind::File });
    }
    if let Some(filter) = DATA_FILTERS.into_iter().find(|filter| value.starts_with(filter)) {
        return Some(Replaced { at, prefix: filter.len(), kind: ValueKind::Data });
    }
    if option.get_long().is_some_and(|name| DATA_OPTIONS.contains(&name)) {
        return Some(Replaced { at, prefix: 0, kind: ValueKind::Data });
    }
    None
}
