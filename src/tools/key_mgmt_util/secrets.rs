//! Identifies the arguments that are, or might be, passwords, including misplaced ones.

use super::commands::{self, COMMANDS};
use super::language::{Argument, Declaration, ValueHint};
use crate::shell::input::secrets::Secrecy;
use crate::shell::input::words::Word;
use crate::tools::passwords::with_malformed_words;
use kmu_hsm::user::PASSWORD_LENGTH;

/// The switch that prompts for the password.
const HIDDEN: &str = "-hpswd";

/// Classifies each word of a command line as safe to show (`Plain`), a password (`Secret`), or
/// possibly a misplaced password (`Suspect`). Returns `None` if the line isn't a command.
pub fn secrecy(words: &[Word]) -> Option<Vec<Secrecy>> {
    let (name, rest) = words.split_first()?;
    let mut found = vec![Secrecy::Plain];
    if commands::is_built_in_command(name) {
        let known = |word: &Word| commands::find(word).is_some();
        let secrecy = |word| if known(word) { Secrecy::Plain } else { Secrecy::Suspect };
        found.extend(rest.iter().map(secrecy));
        return Some(found);
    }
    let command = commands::find(name)?;
    let arguments = command.walk(rest);
    let is_rejected = arguments.iter().any(|argument| argument.flag.is_none());
    // If the command takes no password, treat the whole line as safe to show. There are two
    // exceptions: a word that looks like a password flag, such as `-psecret`, and a command with no
    // flags, where any argument could be a stray password.
    if !command.takes_secret()
        && !command.flags.is_empty()
        && !rest.iter().any(|word| command.flag(word).is_none() && is_like_secret_flag(word))
    {
        found.resize(words.len(), Secrecy::Plain);
        return Some(with_malformed_words(words, found, false, is_rejected));
    }
    let is_source = |flag: &Declaration| flag.secret || flag.name == HIDDEN;
    let lacks_password = command.takes_secret()
        && !arguments.iter().any(|it| it.flag.is_some_and(|flag| is_source(flag.declaration())));
    for Argument { word, flag, value, .. } in arguments {
        let flag = flag.map(|flag| flag.declaration());
        // An unknown word could be a password, or a mistyped flag followed by one.
        found.push(Secrecy::suspect_if(flag.is_none() && word.as_str() != "-h"));
        found.extend(value.map(|value| match flag {
            Some(flag) if flag.secret => Secrecy::Secret,
            Some(flag) if !is_value(flag, value) => Secrecy::Suspect,
            // The missing password may be in another value. The line is rejected whatever the user
            // name is, so it can be recorded with that name masked.
            Some(flag) if lacks_password && value.len() >= *PASSWORD_LENGTH.start() => {
                if flag.hint == ValueHint::UserName { Secrecy::Secret } else { Secrecy::Suspect }
            }
            _ => Secrecy::suspect_if(flag.is_none()),
        }));
    }
    Some(with_malformed_words(words, found, command.takes_secret(), is_rejected))
}

/// Replaces a `-p` that has no value with `-hpswd`, which prompts for the password. Returns `None`
/// if there is no such `-p`, or if the command doesn't support `-hpswd`.
pub fn asking_for_password(mut words: Vec<Word>) -> Option<Vec<Word>> {
    let command = commands::find(words.first()?)?;
    let hidden = command.flag(HIDDEN)?.declaration().name;
    let flag_at = |at: usize| Some(command.flag(words.get(at)?)?.declaration());
    let lacks_value = |at: &usize| {
        flag_at(*at).is_some_and(|flag| flag.secret)
            && (at + 1 == words.len() || flag_at(at + 1).is_some())
    };
    let at = (1..words.len()).find(lacks_value)?;
    words[at] = Word::new(hidden.to_owned());
    Some(words)
}

/// Whether `word` is a plausible value for `flag` rather than a misplaced password. A user name
/// can't contain a colon, so one that does is probably `user:password`.
fn is_value(flag: &Declaration, word: &str) -> bool {
    let is_choice = flag.choices.is_empty()
        || flag.choices.iter().any(|(value, _)| *value == word)
        || word.len() < *PASSWORD_LENGTH.start();
    is_choice && !(matches!(flag.hint, ValueHint::UserName) && word.contains(':'))
}

/// Whether `word` starts with any command's password flag, as in `-psecret`.
fn is_like_secret_flag(word: &str) -> bool {
    let mut flags =
        COMMANDS.iter().flat_map(|command| command.flags).map(|flag| flag.declaration());
    flags.any(|flag| flag.secret && word.starts_with(flag.name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::input::secrets::{for_history, masked, mistyped_for_history};

    /// A malformed line is dropped entirely, because any of its words could be a password.
    #[test]
    fn passwords_in_command_lines_are_masked() {
        for (line, expected) in [
            ("loginHSM -u CU -p my_secret -s 'a b'", "loginHSM -u CU -p ******** -s 'a b'"),
            ("loginHSM -p 'two words' -s x", "loginHSM -p ******** -s x"),
            ("genPBEKey -l x -p my_secret", "genPBEKey -l x -p ********"),
            ("loginHSM -p", "loginHSM -p"),
            ("loginHSM -h", "loginHSM -h"),
            ("findKey  -l x", "findKey  -l x"),
            ("genSymKey -t 31 -q x", "genSymKey -t 31 -q x"),
            ("help genSymKey", "help genSymKey"),
            ("", ""),
        ] {
            assert_eq!(masked(line, secrecy).unwrap().as_str(), expected, "{line}");
        }
        for line in [
            "loginHSM -psecret -s x",
            "loginHSM -u CU -s x -P secret",
            "loginHSM -u CU -s x --p secret",
            "loginHSM -p -p secret",
            "loginHSM -p 'secret",
            "LoginHSM -u CU -s x p secret",
            "help secret",
            "logoutHSM secret",
            "listAttributes secret",
            "secret",
            "findKey -l a\nsecret",
        ] {
            assert!(masked(line, secrecy).is_none(), "{line}");
        }
    }

    #[test]
    fn password_is_removed_from_history_line() {
        for (line, expected) in [
            ("loginHSM -u CU -p secret -s 'a b'", "loginHSM -u CU -p -s 'a b'"),
            ("loginHSM -p 'two words' -s x", "loginHSM -p -s x"),
            ("loginHSM -p -p secret -s x", "loginHSM -p"),
            ("loginHSM -p", "loginHSM -p"),
            ("findKey -l  x", "findKey -l  x"),
            ("logoutHSM secret", "logoutHSM"),
            ("listUsers -h", "listUsers -h"),
            ("loginHSM -u CU -s x:secret", "loginHSM -u CU -s"),
            ("loginHSM -u my_secret -s x", "loginHSM -u -s x"),
            ("loginHSM -u PO -s x", "loginHSM -u PO -s x"),
            ("exit", "exit"),
            ("help  genSymKey", "help  genSymKey"),
        ] {
            assert_eq!(for_history(line, secrecy).as_deref(), Some(expected), "{line}");
        }
    }

    #[test]
    fn mistyped_command_is_kept_in_history_without_its_password() {
        for (line, expected) in [
            ("genEccKeypair -i 2 -l 'a b'", Some("genEccKeypair -i 2 -l 'a b'")),
            ("LoginHSM -u CU -s x -p secret", Some("LoginHSM -u CU -s x -p")),
            ("findKey -l 'my key", Some("findKey -l 'my key")),
            ("loginHSM -s x -p 'my secret", Some("loginHSM -s x -p")),
            ("loginHSM -s 'x -p secret", Some("loginHSM -s \"'x\" -p")),
            ("secret", None),
            ("'secret", None),
            ("", None),
        ] {
            let kept = mistyped_for_history(line, commands::nearest_name, secrecy);
            assert_eq!(kept.as_deref(), expected, "{line}");
        }
    }

    #[test]
    fn password_in_a_mistyped_command_is_not_kept_in_history() {
        let lines = [
            "loginHSM -u CU -s x -psecret",
            "loginHSM -u CU -s x -pw secret",
            "loginHSM -u CU -s x -P secret",
            "loginHSM -u CU -s x --p secret",
            "loginHSM -u CU -s x -p\\ secret",
            "loginHSM -u CU -s x p secret",
            "loginHSM -u CU -s x secret",
            "loginHSM -u CU -s x -hpswd secret",
            "loginHSM -u CU -s x –p secret",
            "loginHSM -p 'unclosed secret",
            "LoginHSM -u CU -s x -p secret",
            "genPBEKey -l x -P secret",
            "logoutHSM -p secret",
            "findKey -psecret",
            "help secret",
            "secret",
        ];
        for line in lines {
            let kept = for_history(line, secrecy).unwrap_or_default();
            assert!(!kept.contains("secret"), "{line}: {kept}");
        }
    }
}
