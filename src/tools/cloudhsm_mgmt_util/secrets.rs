//! Identifies the arguments that are, or might be, passwords.

use super::command::Command;
use super::commands::{Lookup, find, login_type};
use crate::shell::input::secrets::Secrecy;
use crate::shell::input::words::Word;

/// Classifies each word as a password (`Secret`), a possible password in the wrong position
/// (`Suspect`) or neither (`Plain`). Returns `None` if the line isn't a command.
pub fn secrecy(words: &[Word]) -> Option<Vec<Secrecy>> {
    let found = find(words.first()?);
    let of = |at: usize| match &found {
        Lookup::Command(command) if at > 0 => argument_secrecy(command, &words[1..], at - 1),
        // `help` takes one command name. Any further words could include a password.
        Lookup::Help if at > 1 => Secrecy::Suspect,
        _ => Secrecy::Plain,
    };
    matches!(found, Lookup::Command(_) | Lookup::Help).then(|| (0..words.len()).map(of).collect())
}

fn argument_secrecy(command: &Command, words: &[Word], at: usize) -> Secrecy {
    let doubtful = match command.password {
        // Treat a word with a colon as a possible password. User names can't contain a colon, so
        // the word is probably `user:password`.
        _ if words[at].contains(':') => true,
        Some(index) if at == index && words[at].as_str() != "-hpswd" => return Secrecy::Secret,
        // The password may have been typed in place of the user type or name.
        Some(index) if at == 0 || words.len() <= index => {
            login_type(&words[at].to_ascii_uppercase()).is_none()
        }
        Some(index) if at > index => words[index + 1].as_str() != "-2fa",
        _ => false,
    };
    // An extra argument could be a misplaced password.
    if doubtful || at >= *command.words.end() { Secrecy::Suspect } else { Secrecy::Plain }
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
            ("loginHSM secret admin password", Some("loginHSM admin")),
            ("secret", None),
        ] {
            assert!(masked(line, secrecy).is_none(), "{line}");
            assert_eq!(for_history(line, secrecy).as_deref(), expected);
        }
    }
}
