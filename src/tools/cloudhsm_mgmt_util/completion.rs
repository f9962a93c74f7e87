//! Tab completion of commands and arguments.

use super::command::{Command, Role};
use super::commands::{Lookup, find, names};
use super::parameter::{Parameter, ValueKind};
use super::wording::Wording;
use crate::shell::completion::{Choice, Expected, NextWord};
use crate::shell::input::words::Word;
use crate::tools::common::completion_source::{CompletionSource, user_ids};
use crate::tools::common::value_names;

pub struct CompletionContext<'a> {
    pub wording: Wording,
    pub in_server_mode: bool,
    pub servers: usize,
    pub data: &'a CompletionSource,
}

/// Completes the word that follows `words`.
pub fn next(words: &[Word], known: &CompletionContext<'_>) -> NextWord {
    match words {
        [] => command_names(known),
        [name] if name.as_str() == "help" => command_names(known),
        [name, arguments @ ..] => match find(name) {
            Lookup::Command(command) => next_argument(command, arguments, known),
            _ => NextWord::default(),
        },
    }
}

fn command_names(known: &CompletionContext<'_>) -> NextWord {
    let names = names(known.wording, known.in_server_mode);
    NextWord { expected: Expected::Names(plain(&names)), hint: None }
}

fn next_argument(command: &Command, arguments: &[Word], known: &CompletionContext<'_>) -> NextWord {
    // Add a placeholder for the next word, to learn what its role would be.
    let mut words: Vec<_> = arguments.iter().map(|word| word.as_str()).collect();
    words.push("");

    match command.walk(&words).pop() {
        Some(Role::Value(parameter)) => {
            NextWord { expected: expected(parameter, known), hint: Some(parameter.placeholder()) }
        }
        Some(Role::Flag(parameter)) => NextWord {
            expected: Expected::Names(plain(parameter.flag().as_slice())),
            hint: if parameter.is_required() { Some(parameter.syntax()) } else { None },
        },
        Some(Role::Extra) | None => NextWord::default(),
    }
}

fn expected(parameter: &Parameter, known: &CompletionContext<'_>) -> Expected {
    let kind = parameter.kind;
    let CompletionSource { users, other_crypto_users, .. } = known.data;
    Expected::Values(match kind {
        ValueKind::UserType => plain(&["CO", "CU", "PRECO"]),
        ValueKind::UserName => users.iter().map(|(_, name)| Choice::new(name, "")).collect(),
        ValueKind::UserId => user_ids(users),
        ValueKind::OtherCryptoUser => user_ids(other_crypto_users),
        ValueKind::Handle => {
            let names = known.data.key_names(parameter.classes);
            return Expected::Key { handles: known.data.handles(None), names };
        }
        ValueKind::Attribute => value_names::attributes(),
        ValueKind::Server => (0..known.servers).map(|number| Choice::new(number, "")).collect(),
        ValueKind::Service => vec![Choice::new(3, "USER_MGMT"), Choice::new(4, "MISC_CO")],
        ValueKind::OneOf(numbers, _) => plain(numbers),
        _ if kind.is_file() => return Expected::File,
        _ => return Expected::Unknown,
    })
}

fn plain(values: &[impl ToString + Copy]) -> Vec<Choice> {
    values.iter().map(|value| Choice::new(*value, "")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::input::words;
    use kmu_hsm::key::Class;
    use kmu_hsm::names::Handle;

    #[test]
    fn tab_offers_values_that_suit_each_positional_argument() {
        let data = CompletionSource {
            own_keys: Vec::new(),
            keys: vec![(Handle(6), Class::Private, String::from("mine"))],
            users: vec![(4, String::from("alice"))],
            other_crypto_users: vec![(5, String::from("bob"))],
        };
        let known = CompletionContext {
            wording: Wording::Aws,
            in_server_mode: false,
            servers: 2,
            data: &data,
        };
        let offered = |line: &str| match next(&words::split(line).unwrap(), &known).expected {
            Expected::Values(choices) | Expected::Key { handles: choices, .. } => {
                choices.into_iter().map(|it| it.value).collect()
            }
            Expected::File => vec![String::from("file")],
            other => panic!("{line}: {other:?}"),
        };
        assert_eq!(offered("createUser"), ["CO", "CU", "PRECO"]);
        assert_eq!(offered("deleteUser CU"), ["alice"]);
        assert_eq!(offered("shareKey"), ["6"]);
        assert_eq!(offered("shareKey 6"), ["5"]);
        assert_eq!(offered("server"), ["0", "1"]);
        assert_eq!(offered("getToken 3 admin"), ["file"]);
        assert_eq!(offered("getKeyInfo -k"), ["6"]);
        assert_eq!(offered("info server"), ["0", "1"]);
        assert_eq!(offered("loginHSM CO admin password -2fa"), ["file"]);
        for (line, hint) in [
            ("getKeyInfo", Some("<key-handle>")),
            ("getKeyInfo 6", Some("<output file>")),
            ("getKeyInfo -k 6 file", None),
            ("info", Some("server <server ID>")),
            ("loginHSM CO admin password", None),
        ] {
            assert_eq!(next(&words::split(line).unwrap(), &known).hint.as_deref(), hint, "{line}");
        }
        assert!(matches!(
            next(&words::split("createUser CU x").unwrap(), &known).expected,
            Expected::Unknown
        ));
    }
}
