//! Tab completion of commands and arguments.

use super::commands::{Lookup, find, names};
use super::wording::Wording;
use crate::shell::completion::{Choice, Expected, NextWord};
use crate::shell::input::words::Word;
use crate::tools::completion_source::{CompletionSource, user_ids};
use crate::tools::value_names;

pub struct CompletionContext<'a> {
    pub wording: Wording,
    pub in_server_mode: bool,
    pub servers: usize,
    pub data: &'a CompletionSource,
}

pub fn next(words: &[Word], known: &CompletionContext<'_>) -> NextWord {
    let names = || {
        let names = names(known.wording, known.in_server_mode).into_iter();
        Expected::Names(names.map(|name| Choice::new(name, "")).collect())
    };
    match words {
        [] => NextWord { expected: names(), hint: None },
        [help] if help.as_str() == "help" => NextWord { expected: names(), hint: None },
        [name, rest @ ..] => {
            let Lookup::Command(command) = find(name) else { return NextWord::default() };
            let parameter = command.syntax.split(" <").nth(rest.len());
            let Some(parameter) = parameter.map(|it| it.trim_start_matches(['[', '<'])) else {
                return NextWord::default();
            };
            let hint = (!command.syntax.is_empty()).then(|| format!("<{parameter}"));
            NextWord { expected: expected(parameter, command.name == "shareKey", known), hint }
        }
    }
}

/// Returns the completions for one parameter of a command. `parameter` is its syntax without the
/// opening `<`, such as `user-name>`. If `shares` is true (for `shareKey`), the user IDs offered
/// are those of crypto users other than the logged-in user.
fn expected(parameter: &str, shares: bool, known: &CompletionContext<'_>) -> Expected {
    let plain = |words: &[&str]| words.iter().map(|word| Choice::new(word, "")).collect();
    let CompletionSource { users, other_crypto_users, .. } = known.data;
    let parameter = parameter.split('>').next().unwrap_or_default();
    Expected::Values(match parameter {
        "user-type" => plain(&["CO", "CU", "PRECO"]),
        "user-name" | "CO name" => users.iter().map(|(_, name)| Choice::new(name, "")).collect(),
        "user id" if shares => user_ids(other_crypto_users),
        "user id" => user_ids(users),
        "key handle" | "key-handle" => known.data.handles(None),
        "attribute id" => value_names::attributes(),
        "server ID" => (0..known.servers).map(|number| Choice::new(number, "")).collect(),
        "service" => vec![Choice::new(3, "USER_MGMT"), Choice::new(4, "MISC_CO")],
        _ if parameter.contains("file")
            || parameter.contains("token")
            || parameter.contains("-key") =>
        {
            return Expected::File;
        }
        _ => return Expected::Unknown,
    })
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
            Expected::Values(choices) => choices.into_iter().map(|it| it.value).collect(),
            Expected::File => vec![String::from("file")],
            other => panic!("{line}: {other:?}"),
        };
        assert_eq!(offered("createUser"), ["CO", "CU", "PRECO"]);
        assert_eq!(offered("deleteUser CU"), ["alice"]);
        assert_eq!(offered("shareKey"), ["6"]);
        assert_eq!(offered("shareKey 6"), ["5"]);
        assert_eq!(offered("server"), ["0", "1"]);
        assert_eq!(offered("getToken 3 admin"), ["file"]);
        assert!(matches!(
            next(&words::split("createUser CU x").unwrap(), &known).expected,
            Expected::Unknown
        ));
    }
}
