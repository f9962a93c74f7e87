//! Identifies the arguments that are, or might be, passwords, including misplaced ones.

use super::commands::{self, COMMANDS};
use super::language::{AnyFlag, Argument, Command, Declaration, ValueHint};
use crate::shell::input::secrets::Secrecy;
use crate::shell::input::words::Word;
use crate::tools::passwords::{ParsedCommand, with_malformed_words};
use kmu_hsm::user::PASSWORD_LENGTH;

/// The switch that prompts for the password.
const HIDDEN: &str = "-hpswd";

/// Classifies each word of a command line as safe to show (`Plain`), a password (`Secret`), or
/// possibly a misplaced password (`Suspect`). Returns `None` if the line isn't a command.
pub fn secrecy(words: &[Word]) -> Option<Vec<Secrecy>> {
    let (name, rest) = words.split_first()?;
    // The command's name is safe to show.
    let mut secrecy = vec![Secrecy::Plain];
    if commands::is_built_in_command(name) {
        for word in rest {
            secrecy.push(Secrecy::suspect_if(commands::find(word).is_none()));
        }
        return Some(secrecy);
    }

    let command = commands::find(name)?;
    let arguments = command.walk(rest);
    if may_contain_password(command, rest) {
        secrecy.extend(argument_secrecy(command, &arguments));
    } else {
        secrecy.resize(words.len(), Secrecy::Plain);
    }

    let is_rejected = arguments.iter().any(|argument| argument.flag.is_none());
    let parsed = ParsedCommand { takes_password: command.takes_secret(), is_rejected };
    Some(with_malformed_words(words, secrecy, parsed))
}

/// Whether the words after the name of `command` could include a password.
fn may_contain_password(command: &Command, words: &[Word]) -> bool {
    // If a command has no flags, any argument could be a stray password.
    if command.takes_secret() || command.flags.is_empty() {
        return true;
    }
    words.iter().any(|word| command.flag(word).is_none() && is_like_secret_flag(word))
}

/// Classifies each flag and value of a line that may contain a password.
fn argument_secrecy(command: &Command, arguments: &[Argument<'_, Word>]) -> Vec<Secrecy> {
    let mut flags = arguments.iter().filter_map(|argument| argument.flag).map(AnyFlag::declaration);
    let has_password_flag = flags.any(|flag| flag.secret || flag.name == HIDDEN);
    let lacks_password = command.takes_secret() && !has_password_flag;

    let mut secrecy = Vec::new();
    for Argument { word, flag, value, .. } in arguments {
        // An unknown word could be a password, or a mistyped flag followed by one.
        let is_unknown = flag.is_none() && word.as_str() != "-h";
        secrecy.push(Secrecy::suspect_if(is_unknown));

        let Some(value) = value else { continue };
        secrecy.push(match flag {
            Some(flag) => value_secrecy(flag.declaration(), value, lacks_password),
            None => Secrecy::Suspect,
        });
    }
    secrecy
}

/// Classifies a flag's value. If the line lacks its password, any value could be that password.
fn value_secrecy(flag: &Declaration, value: &str, lacks_password: bool) -> Secrecy {
    if flag.secret {
        return Secrecy::Secret;
    }
    if !is_plausible_value(flag, value) {
        return Secrecy::Suspect;
    }

    let may_be_password = lacks_password && value.len() >= *PASSWORD_LENGTH.start();
    if may_be_password && flag.hint == ValueHint::UserName {
        // The line is rejected whatever the user name is, so it can be recorded with that name
        // masked.
        return Secrecy::Secret;
    }
    Secrecy::suspect_if(may_be_password)
}

/// Replaces a `-p` that has no value with `-hpswd`, which prompts for the password. Returns `None`
/// if there is no such `-p`, or if the command doesn't support `-hpswd`.
pub fn asking_for_password(mut words: Vec<Word>) -> Option<Vec<Word>> {
    let command = commands::find(words.first()?)?;
    let hidden = command.flag(HIDDEN)?.declaration().name;
    let at = (1..words.len()).find(|at| is_password_flag_without_value(command, &words, *at))?;
    words[at] = Word::new(hidden.to_owned());
    Some(words)
}

/// Whether `words[at]` is a password flag that ends the line or is followed by another flag.
fn is_password_flag_without_value(command: &Command, words: &[Word], at: usize) -> bool {
    let is_password_flag = command.flag(&words[at]).is_some_and(|flag| flag.declaration().secret);
    let has_value = words.get(at + 1).is_some_and(|next| command.flag(next).is_none());
    is_password_flag && !has_value
}

/// Whether `word` is a plausible value for `flag` rather than a misplaced password.
fn is_plausible_value(flag: &Declaration, word: &str) -> bool {
    // A user name can't contain a colon, so one that does is probably `user:password`.
    if flag.hint == ValueHint::UserName && word.contains(':') {
        return false;
    }
    if word.len() < *PASSWORD_LENGTH.start() {
        return true;
    }
    flag.choices.is_empty() || flag.choices.iter().any(|(value, _)| *value == word)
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
