//! Identifies the arguments that are, or might be, passwords.

use super::command::{Command, Role};
use super::commands::{Lookup, find, login_type};
use super::parameter::{HIDDEN, ValueKind};
use crate::shell::input::secrets::{HistoryEntry, Secrecy};
use crate::shell::input::words::Word;
use crate::shell::presentation::Persona;
use crate::tools::catalog::passwords::{ParsedCommand, with_malformed_words};
use kmu_hsm::attribute::Attribute;

/// Classifies each word as a password (`Secret`), a possible password in the wrong position
/// (`Suspect`) or neither (`Plain`). Returns `None` if the line isn't a command.
pub fn secrecy(words: &[Word]) -> Option<Vec<Secrecy>> {
    let (name, arguments) = words.split_first()?;
    // The command's name is safe to show.
    let mut classes = vec![Secrecy::Plain];

    match find(name) {
        Lookup::Command(command) => {
            classes.extend(argument_secrecy(command, arguments));
            let is_rejected = !command.accepts(arguments);
            let parsed = ParsedCommand { takes_password: command.takes_password(), is_rejected };
            Some(with_malformed_words(words, classes, parsed))
        }
        Lookup::Help => {
            // `help` takes one command name. Any further words could include a password.
            classes.extend((0..arguments.len()).map(|at| Secrecy::suspect_if(at > 0)));
            let parsed = ParsedCommand { takes_password: false, is_rejected: false };
            Some(with_malformed_words(words, classes, parsed))
        }
        _ => None,
    }
}

/// Like [`secrecy`], for the report of `kmu run`. A report masks every word that contains a colon,
/// unless it is a key name that the tool accepts. Even a new label is masked, because saved reports
/// expect that.
pub(super) fn report_secrecy(words: &[Word], persona: Persona) -> Option<Vec<Secrecy>> {
    let mut classes = secrecy(words)?;
    let (name, arguments) = words.split_first()?;
    let Lookup::Command(command) = find(name) else { return Some(classes) };

    for (at, parameter) in command.values(arguments) {
        let word = &arguments[at];
        let is_name = persona == Persona::Kmu && parameter.key_name(word).is_some();
        if word.contains(':') && !is_name && classes[1 + at] == Secrecy::Plain {
            classes[1 + at] = Secrecy::Suspect;
        }
    }
    Some(classes)
}

/// Decides how the history keeps a line. In a well-formed command, `-hpswd` replaces the password,
/// because the next word would otherwise take its place.
pub fn history_entry(words: &[Word]) -> HistoryEntry {
    HistoryEntry::choose(words, secrecy(words), |password_at| {
        let (name, arguments) = words.split_first()?;
        let Lookup::Command(command) = find(name) else { return None };
        let user_type = &arguments[command.position(ValueKind::UserType, arguments)?];
        if login_type(user_type).is_none() || !command.unused_words(arguments).is_empty() {
            return None;
        }

        let mut entry = words.to_vec();
        entry[password_at] = Word::new(HIDDEN.to_owned());
        Some(entry)
    })
}

/// Whether a message may quote `arguments[at]`, because it can't be a password.
pub(super) fn may_quote(command: &Command, arguments: &[Word], at: usize) -> bool {
    let words = [&[Word::new(command.name.to_owned())], arguments].concat();
    secrecy(&words).is_some_and(|classes| classes[1 + at] == Secrecy::Plain)
}

/// Classifies the words after the name of `command`.
fn argument_secrecy(command: &Command, words: &[Word]) -> Vec<Secrecy> {
    let password_at = command.password_in(words);
    let label_at = new_label_in(command, words);
    let max_words = *command.word_counts().end();

    let mut secrecy = Vec::new();
    for (at, role) in command.walk(words).into_iter().enumerate() {
        let word = &words[at];
        let class = if password_at == Some(at) {
            Secrecy::Secret
        } else if label_at == Some(at) {
            Secrecy::Plain
        } else if has_stray_colon(word, role) || at >= max_words {
            // User names can't contain a colon, so the word is probably `user:password`. An extra
            // argument could be a misplaced password.
            Secrecy::Suspect
        } else {
            Secrecy::suspect_if(may_be_password(command, words, word, role))
        };
        secrecy.push(class);
    }
    secrecy
}

/// Returns the index in `words` of the label in `setAttribute KEY 3 LABEL`, which may have a colon.
fn new_label_in(command: &Command, words: &[Word]) -> Option<usize> {
    let attribute = &words[command.position(ValueKind::Attribute, words)?];
    if !command.accepts(words) || attribute.parse() != Ok(Attribute::Label.number()) {
        return None;
    }
    command.position(ValueKind::Text, words)
}

/// Whether `word` has a colon anywhere but in the label of a key name, such as `@env:prod`.
fn has_stray_colon(word: &str, role: Role) -> bool {
    if let Role::Value(parameter) = role
        && let Some(name) = parameter.key_name(word)
    {
        return name.owner.is_some_and(|owner| owner.contains(':'));
    }
    word.contains(':')
}

/// Whether `word`, which has `role` among `words`, could be a password in the wrong position.
fn may_be_password(command: &Command, words: &[Word], word: &Word, role: Role) -> bool {
    match role {
        Role::Value(_) => may_have_misplaced_password(command, words) && !is_user_type(word),
        Role::Flag(parameter) if parameter.flag() == Some(word.as_str()) => false,
        Role::Flag(_) | Role::Extra => command.takes_password(),
    }
}

/// Whether the password may have been typed in place of the user type or name.
fn may_have_misplaced_password(command: &Command, words: &[Word]) -> bool {
    if !command.takes_password() {
        return false;
    }
    let lacks_password = command.position(ValueKind::Password, words).is_none();
    let lacks_user_type = !words.first().is_some_and(is_user_type);
    lacks_password || lacks_user_type
}

fn is_user_type(word: &Word) -> bool {
    login_type(&word.to_ascii_uppercase()).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::input::secrets::masked;
    use crate::shell::input::words::split;

    #[test]
    fn passwords_are_masked() {
        for (line, expected) in [
            ("loginHSM CO admin my_secret", "loginHSM CO admin ********"),
            ("login CO admin my_secret -2fa f", "login CO admin ******** -2fa f"),
            ("changePswd CU alice -hpswd", "changePswd CU alice -hpswd"),
            ("deleteUser CU alice", "deleteUser CU alice"),
            ("help loginHSM", "help loginHSM"),
            ("setAttribute 6 3 web:public", "setAttribute 6 3 web:public"),
            ("shareKey alice/@env:prod 4 1", "shareKey alice/@env:prod 4 1"),
        ] {
            assert_eq!(masked(line, secrecy).unwrap().as_str(), expected);
        }
    }

    #[test]
    fn history_replaces_the_password_of_a_well_formed_command() {
        for line in [
            "loginHSM CO admin secret",
            "login CO admin secret -2fa f",
            "createUser CU 'a b' secret",
            "changePswd CO admin secret -2fa f",
        ] {
            let saved = split(&line.replace("secret", HIDDEN)).unwrap();
            assert_eq!(history_entry(&saved), HistoryEntry::Saved, "{line}");
            assert_eq!(history_entry(&split(line).unwrap()), HistoryEntry::WithoutPassword(saved));
        }
        for line in [
            "loginHSM co admin secret",
            "loginHSM CO admin secret -2fa",
            "loginHSM CO admin -2fa",
            "loginHSM CO admin ?",
            "createUser CU bob --help",
        ] {
            assert_eq!(history_entry(&split(line).unwrap()), HistoryEntry::MemoryOnly, "{line}");
        }
    }

    #[test]
    fn line_with_a_misplaced_password_is_neither_recorded_nor_saved() {
        for line in [
            "help loginHSM CO admin secret",
            "changePswd CU secret",
            "createUser secret",
            "loginHSM CO admin password secret",
            "listUsers secret",
            "loginHSM CO admin:secret",
            "loginHSM CO admin:secret -hpswd",
            "loginHSM secret admin password",
            "loginHSM -p secret -u",
            "loginHSM CO @admin:secret",
            "getKeyInfo admin:sec/@ret",
            "setAttribute 6 134 admin:secret",
            "setAttribute admin:secret 3 label",
            "getAttribute 6 3 admin:secret",
            "secret",
        ] {
            assert!(masked(line, secrecy).is_none(), "{line}");
            assert_eq!(history_entry(&split(line).unwrap()), HistoryEntry::MemoryOnly, "{line}");
        }
    }
}
