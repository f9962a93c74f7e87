//! Identifies the arguments that are, or might be, passwords, including misplaced ones.

use super::commands::{self, COMMANDS};
use super::language::{AnyFlag, Argument, Command, Declaration, ValueHint};
use crate::shell::input::secrets::{HistoryEntry, Secrecy};
use crate::shell::input::words::Word;
use crate::tools::catalog::passwords::{ParsedCommand, with_malformed_words};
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

/// Decides how the history keeps a line. A well-formed `loginHSM` loses the value of its `-p`.
pub fn history_entry(words: &[Word]) -> HistoryEntry {
    HistoryEntry::choose(words, secrecy(words), |password_at| {
        if !can_prompt_instead(commands::find(&words[0])?, &words[1..]) {
            return None;
        }
        let mut entry = words.to_vec();
        entry.remove(password_at);
        Some(entry)
    })
}

/// Whether `command` supports `-hpswd`, and `words` are exactly its required flags, with valid
/// values apart from the password.
fn can_prompt_instead(command: &Command, words: &[Word]) -> bool {
    if command.flag(HIDDEN).is_none() {
        return false;
    }

    let flags = command.flags.iter().map(|flag| flag.declaration());
    let required: Vec<_> = flags.filter(|flag| !flag.optional).collect();
    let arguments = command.walk(words);
    for flag in &required {
        let argument = arguments.iter().find(|argument| argument.word.as_str() == flag.name);
        let Some(value) = argument.and_then(|argument| argument.value) else { return false };
        if !flag.secret && !flag.valid.contains(value) {
            return false;
        }
    }
    arguments.len() == required.len()
}

/// Replaces a `-p` that has no value with `-hpswd`, which prompts for the password. Returns `None`
/// if there is no such `-p`, or if the command doesn't support `-hpswd`.
pub fn asking_for_password(mut words: Vec<Word>) -> Option<Vec<Word>> {
    let command = commands::find(words.first()?)?;
    let hidden = command.flag(HIDDEN)?.declaration().name;

    let password = command
        .walk(&words[1..])
        .into_iter()
        .find(|argument| argument.flag.is_some_and(|flag| flag.declaration().secret))?;
    // Without a value, `-p` ends the line or takes the next flag with it.
    if password.value.is_some_and(|value| command.flag(value).is_none()) {
        return None;
    }

    let at = 1 + password.at;
    words[at] = Word::new(hidden.to_owned());
    Some(words)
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
    use crate::shell::input::secrets::masked;
    use crate::shell::input::words::split;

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
    fn well_formed_login_is_saved_without_its_password_and_prompts_for_it() {
        for (line, saved, run) in [
            ("-u CU -p secret -s 'a b'", "-u CU -p -s 'a b'", "-u CU -hpswd -s 'a b'"),
            ("-p 'two words' -s x -u PO", "-p -s x -u PO", "-hpswd -s x -u PO"),
            ("-u CU -s x -p -secret", "-u CU -s x -p", "-u CU -s x -hpswd"),
            ("-u CU -s -p -p secret", "-u CU -s -p -p", "-u CU -s -p -hpswd"),
        ] {
            let login = |arguments| split(&format!("loginHSM {arguments}")).unwrap();
            assert_eq!(history_entry(&login(line)), HistoryEntry::WithoutPassword(login(saved)));
            assert_eq!(asking_for_password(login(saved)), Some(login(run)), "{line}");
            assert_eq!(asking_for_password(login(line)), None, "{line}");
        }
    }

    #[test]
    fn line_without_a_possible_password_is_saved_whole() {
        for line in [
            "loginHSM -p",
            "loginHSM -u PO -s x",
            "loginHSM -u CU -s example_user -hpswd",
            "deleteKey -k 6 -dry_run",
            "listUsers -h",
            "help genSymKey",
            "exit",
        ] {
            assert_eq!(history_entry(&split(line).unwrap()), HistoryEntry::Saved, "{line}");
        }
    }

    #[test]
    fn other_lines_with_a_possible_password_are_not_saved() {
        for line in [
            "loginHSM -u CU -s x -psecret",
            "loginHSM -u CU -s x -pw secret",
            "loginHSM -u CU -s x -P secret",
            "loginHSM -u CU -s x --p secret",
            "loginHSM -u CU -s x -p\\ secret",
            "loginHSM -u CU -s x p secret",
            "loginHSM -u CU -s x secret",
            "loginHSM -u CU -s x -hpswd secret",
            "loginHSM -u CU -s x –p secret",
            "loginHSM -u CU -s x -p secret -h",
            "loginHSM -u CU -s x -p -h",
            "loginHSM -u CU -s x -p secret -hpswd",
            "loginHSM -u CU -s x -s y -p secret",
            "loginHSM -u cu -s x -p secret",
            "loginHSM -u CU -p secret",
            "loginHSM -u CU -s my_secret",
            "loginHSM -u CU -s x:secret",
            "loginHSM -u my_secret -s x",
            "loginHSM -p -p secret -s x",
            "LoginHSM -u CU -s x -p secret",
            "genPBEKey -l x -s salt -c 1 -p secret",
            "genPBEKey -l x -P secret",
            "logoutHSM secret",
            "logoutHSM -p secret",
            "findKey -psecret",
            "help secret",
            "secret",
        ] {
            assert_eq!(history_entry(&split(line).unwrap()), HistoryEntry::MemoryOnly, "{line}");
        }
    }
}
