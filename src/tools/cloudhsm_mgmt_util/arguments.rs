//! Checks positional arguments against a command's syntax, to explain why the command failed.

use std::path::Path;

use super::command::Command;
use super::commands::{login_type, service};
use super::secrets;
use crate::shell::input::secrets::Secrecy;
use crate::shell::input::words::Word;
use crate::tools::existence::{is_unknown_key, is_unknown_user};
use kmu_hsm::Session;
use kmu_hsm::attribute::{ALL_ATTRIBUTES, Attribute};
use kmu_hsm::names::{Handle, UserId};
use kmu_hsm::user::PASSWORD_LENGTH;

/// A parameter's name, its validator, and a description of its valid values.
type ArgumentRule = (&'static str, fn(&Word) -> bool, &'static str);

const RULES: [ArgumentRule; 17] = [
    ("user-type", |it| login_type(it).is_some(), "CU, CO or PRECO"),
    ("password | -hpswd", is_password, "7 to 32 bytes long"),
    ("new-password | -hpswd", is_password, "7 to 32 bytes long"),
    ("user id", |it| it.parse::<UserId>().is_ok(), "a user ID (see listUsers)"),
    ("key handle", is_handle, "a key handle (see findAllKeys)"),
    ("key-handle", is_handle, "a key handle (see findAllKeys)"),
    ("attribute id", is_attribute, "an attribute number (see listAttributes)"),
    ("key hash (0/1)", is_boolean, "0 or 1"),
    ("(share/unshare key?) 1/0", is_boolean, "1 (share) or 0 (unshare)"),
    ("service", |it| service(it).is_some(), "3 (user management) or 4 (other tasks)"),
    ("m value", |it| it.parse::<u8>().is_ok(), "the number of approvers, such as 2"),
    ("type: 1, 2, 4, 8 or 16", |it| is_one_of(it, &[1, 2, 4, 8, 16]), "1, 2, 4, 8 or 16"),
    ("type: 4 or 8", |it| is_one_of(it, &[4, 8]), "4 or 8"),
    ("approval file", is_file, "an existing file"),
    ("registration-token", is_file, "an existing file"),
    ("signed-registration-token", is_file, "an existing file"),
    ("public-key", is_file, "an existing file"),
];

fn is_password(word: &Word) -> bool {
    word.as_str() == "-hpswd" || PASSWORD_LENGTH.contains(&word.len())
}

fn is_handle(word: &Word) -> bool {
    word.parse::<u64>().is_ok()
}

fn is_attribute(word: &Word) -> bool {
    let number = word.parse().ok();
    number.is_some_and(|it| it == ALL_ATTRIBUTES || Attribute::from_number(it).is_some())
}

fn is_boolean(word: &Word) -> bool {
    is_one_of(word, &[0, 1])
}

fn is_one_of(word: &Word, numbers: &[u8]) -> bool {
    word.parse().is_ok_and(|number| numbers.contains(&number))
}

fn is_file(word: &Word) -> bool {
    Path::new(word.as_str()).is_file()
}

/// The positional parameters in a command's syntax, excluding optional flags.
pub fn parameters(command: &Command) -> Vec<&'static str> {
    let (mut parameters, mut rest) = (Vec::new(), command.syntax);
    while !rest.is_empty() && !rest.starts_with("[-2fa") {
        let end = if rest.starts_with(['<', '[']) { ">" } else { " " };
        let (parameter, after) = rest.split_once(end).unwrap_or((rest, ""));
        rest = after.trim_start_matches([']', ' ']);
        parameters.push(parameter.trim_start_matches("[-k] ").trim_start_matches(['[', '<']));
    }
    parameters
}

/// Returns an error message for each invalid argument. `servers` is the number of servers.
pub fn invalid_values(command: &Command, words: &[Word], servers: usize) -> Vec<String> {
    let name = Word::new(command.name.to_owned());
    let line: Vec<_> = std::iter::once(name).chain(words.iter().cloned()).collect();
    let secrecy = secrets::secrecy(&line).unwrap_or_default();
    let words = words.iter().zip(secrecy.iter().skip(1)).filter(|(word, _)| word.as_str() != "-k");
    let error = |(parameter, (word, secrecy)): (&str, (&Word, &Secrecy))| {
        let takes = match RULES.iter().find(|(known, ..)| *known == parameter) {
            Some((_, accepts, takes)) => Some(*takes).filter(|_| !accepts(word))?.to_owned(),
            None if parameter == "server ID" => {
                let is_server = word.parse().is_ok_and(|number: usize| number < servers);
                format!("0 to {}", Some(servers - 1).filter(|_| !is_server)?)
            }
            None => return None,
        };
        // Don't echo a word that could be a misplaced password.
        let word = if *secrecy == Secrecy::Plain { word.as_str() } else { "" };
        let parameter = parameter.split(['(', ':', '|']).next().unwrap_or_default().trim();
        let what = [parameter, word].into_iter().filter(|it| !it.is_empty()).collect::<Vec<_>>();
        Some(format!("{}: must be {takes}", what.join(" ")))
    };
    parameters(command).into_iter().zip(words).filter_map(error).collect()
}

/// Returns a message for each key or user in `words` that doesn't exist.
pub fn unknown(command: &Command, words: &[Word], session: &mut Session) -> Vec<String> {
    let unknown = |(parameter, word): (&str, &Word)| match parameter {
        // In `findAllKeys`, user ID 0 means all users.
        "user id" if is_unknown_user(session, word.parse().ok().filter(|id| *id != 0)?) => {
            Some(format!("{parameter} {}: there is no such user", **word))
        }
        "key handle" | "key-handle" if is_unknown_key(session, Handle(word.parse().ok()?)) => {
            Some(format!("{parameter} {}: there is no such key", **word))
        }
        _ => None,
    };
    let words = words.iter().filter(|word| word.as_str() != "-k");
    parameters(command).into_iter().zip(words).filter_map(unknown).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::input::words::split;
    use crate::tools::cloudhsm_mgmt_util::commands::{COMMANDS, Lookup, find};

    /// Parameters that don't need an entry in `RULES`.
    const EXEMPT_PARAMETERS: [&str; 9] = [
        "user-name", "CO name", "file", "filename", "output file", "value", "server", "server ID",
        "approval file",
    ];

    #[test]
    fn every_parameter_that_needs_validation_has_a_rule() {
        for command in COMMANDS {
            for parameter in parameters(command) {
                let is_known = RULES.iter().any(|(known, ..)| *known == parameter);
                assert!(
                    is_known || EXEMPT_PARAMETERS.contains(&parameter),
                    "{}: {parameter}",
                    command.name
                );
            }
        }
    }

    #[test]
    fn invalid_arguments_are_reported_without_echoing_passwords() {
        let invalid_values = |line: &str| {
            let words = split(line).unwrap();
            let Lookup::Command(command) = find(&words[0]) else { panic!("{line}") };
            invalid_values(command, &words[1..], 3).join("\n")
        };
        for (line, expected) in [
            (
                "createUser cu carol short",
                "user-type cu: must be CU, CO or PRECO\npassword: must be 7 to 32 bytes long",
            ),
            ("createUser secret carol", "user-type: must be CU, CO or PRECO"),
            ("getKeyInfo -k x", "key-handle x: must be a key handle (see findAllKeys)"),
            ("server 3", "server ID 3: must be 0 to 2"),
            ("shareKey 6 4 1", ""),
        ] {
            assert_eq!(invalid_values(line), expected, "{line}");
        }
    }
}
