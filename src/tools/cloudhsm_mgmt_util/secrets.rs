//! Identifies the arguments that are, or might be, passwords.

use super::command::{Command, Role};
use super::commands::{Lookup, find, login_type};
use super::parameter::ValueKind;
use crate::shell::input::secrets::Secrecy;
use crate::shell::input::words::Word;
use crate::tools::passwords::with_malformed_words;

/// Classifies each word as a password (`Secret`), a possible password in the wrong position
/// (`Suspect`) or neither (`Plain`). Returns `None` if the line isn't a command.
pub fn secrecy(words: &[Word]) -> Option<Vec<Secrecy>> {
    let (name, rest) = words.split_first()?;
    let mut found = vec![Secrecy::Plain];
    match find(name) {
        Lookup::Command(it) => {
            found.extend(argument_secrecy(it, rest));
            Some(with_malformed_words(words, found, it.takes_password(), !it.accepts(rest)))
        }
        // `help` takes one command name. Any further words could include a password.
        Lookup::Help => {
            found.extend((0..rest.len()).map(|at| Secrecy::suspect_if(at > 0)));
            Some(with_malformed_words(words, found, false, false))
        }
        _ => None,
    }
}

/// Classifies the words after the name of `command`.
pub(super) fn argument_secrecy(command: &Command, words: &[Word]) -> Vec<Secrecy> {
    let (takes_password, password) = (command.takes_password(), command.password_in(words));
    let is_left_out = takes_password && command.position(ValueKind::Password, words).is_none();
    let is_type = |word: &Word| login_type(&word.to_ascii_uppercase()).is_some();
    let is_shifted = is_left_out || takes_password && !words.first().is_some_and(is_type);
    let classify = |(at, (word, role)): (usize, (&Word, Role))| match role {
        _ if password == Some(at) => Secrecy::Secret,
        // User names can't contain a colon, so the word is probably `user:password`. An extra
        // argument could be a misplaced password.
        _ if word.contains(':') || at >= *command.word_counts().end() => Secrecy::Suspect,
        // The password may have been typed in place of the user type or name.
        Role::Value(_) if is_shifted => Secrecy::suspect_if(!is_type(word)),
        Role::Value(_) => Secrecy::Plain,
        Role::Flag(it) if it.flag() == Some(word) => Secrecy::Plain,
        Role::Flag(_) | Role::Extra => Secrecy::suspect_if(takes_password),
    };
    words.iter().zip(command.walk(words)).enumerate().map(classify).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::input::secrets::{for_history, masked};

    #[test]
    fn passwords_are_masked() {
        for (line, expected) in [
            ("loginHSM CO admin my_secret", "loginHSM CO admin ********"),
            ("login CO admin my_secret -2fa f", "login CO admin ******** -2fa f"),
            ("changePswd CU alice -hpswd", "changePswd CU alice -hpswd"),
            ("deleteUser CU alice", "deleteUser CU alice"),
            ("help loginHSM", "help loginHSM"),
        ] {
            assert_eq!(masked(line, secrecy).unwrap().as_str(), expected);
        }
    }

    #[test]
    fn misplaced_password_is_left_out_of_the_history() {
        for (line, expected) in [
            ("help loginHSM CO admin secret", Some("help loginHSM")),
            ("changePswd CU secret", Some("changePswd CU")),
            ("createUser secret", Some("createUser")),
            ("loginHSM CO admin password secret", Some("loginHSM CO admin")),
            ("listUsers secret", Some("listUsers")),
            ("loginHSM CO admin:secret", Some("loginHSM CO")),
            ("loginHSM CO admin:secret -hpswd", Some("loginHSM CO -hpswd")),
            ("loginHSM secret admin password", Some("loginHSM")),
            ("loginHSM -p secret -u", Some("loginHSM")),
            ("secret", None),
        ] {
            assert!(masked(line, secrecy).is_none(), "{line}");
            assert_eq!(for_history(line, secrecy).as_deref(), expected);
        }
    }
}
