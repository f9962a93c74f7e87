//! Describes a command for the report of `kmu run`.

use clap::{Arg, ValueHint};

use super::commands::prompt_commands;
use super::completion::{command_of, option_of, takes_several};
use super::secrecy::secrecy;
use crate::shell::input::words::Word;
use crate::shell::journal::{self, Replaced, ValueKind};
use kmu_cluster_setup::run::journal::Argument;

/// The options whose values are data.
const DATA_OPTIONS: [&str; 4] = ["aad", "data", "iv", "signature"];

/// The filters whose values depend on the key material.
const DATA_FILTERS: [&str; 3] = ["attr.check-value=", "attr.ec-point=", "attr.modulus="];

pub fn arguments(words: &[Word]) -> Vec<Argument> {
    let mut root = prompt_commands();
    root.build();
    let (command, _) = command_of(&root, words);
    // Split `--option=value`, so that both spellings give the same report.
    let split = |word: &Word| match word.split_once('=') {
        Some((name, value)) if option_of(command, name).is_some() => {
            vec![Word::new(name.to_owned()), Word::new(value.to_owned())]
        }
        _ => vec![word.clone()],
    };
    let words: Vec<_> = words.iter().flat_map(split).collect();
    let (mut replaced, mut expected) = (Vec::new(), None);
    for (at, word) in words.iter().enumerate() {
        if let Some(option) = option_of(command, word) {
            expected = Some(option).filter(|option| option.get_action().takes_values());
        } else if let Some(option) = expected {
            replaced.extend(kind(option, word).map(|(prefix, kind)| Replaced { at, prefix, kind }));
            expected = expected.filter(|option| takes_several(option));
        }
    }
    journal::arguments(&words, secrecy(&words), &replaced)
}

/// The kind of an option's value, with the length of its prefix, unless the value is plain text.
fn kind(option: &Arg, value: &str) -> Option<(usize, ValueKind)> {
    if option.get_value_hint() == ValueHint::AnyPath {
        return Some((0, ValueKind::File));
    }
    let is_data = option.get_long().is_some_and(|name| DATA_OPTIONS.contains(&name));
    let filter = DATA_FILTERS.into_iter().find(|filter| value.starts_with(filter));
    Some((filter.map(str::len).or(is_data.then_some(0))?, ValueKind::Data))
}
