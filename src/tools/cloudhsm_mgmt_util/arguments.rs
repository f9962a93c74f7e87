//! Checks arguments against a command's parameters, to explain a failure or warn of ignored words.

use std::path::Path;

use super::command::Command;
use super::commands::{login_type, service};
use super::parameter::{HIDDEN, Parameter, ValueKind};
use super::secrets;
use crate::shell::input::words::Word;
use crate::shell::presentation::Persona;
use crate::shell::tool::LineOutcome;
use crate::tools::common::existence::{UNKNOWN_KEY, is_unknown_key, is_unknown_user};
use crate::tools::common::key_name::KeyName;
use kmu_hsm::Session;
use kmu_hsm::attribute::{ALL_ATTRIBUTES, Attribute};
use kmu_hsm::names::{Handle, UserId};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::{PASSWORD_LENGTH, UserType};

/// A word that older versions of the real tool took after a password. It asks for no second factor,
/// which is the default.
const SINGLE_FACTOR: &str = "1FA";

/// Returns a warning if a command that is about to run will ignore words after its password. The
/// warning doesn't show them, because they may be a password, or the rest of one.
pub fn ignored_words(command: &Command, words: &[Word]) -> Option<String> {
    if !command.takes_password() {
        return None;
    }

    let ignored = match command.unused_words(words) {
        [] => return None,
        [word] if word.as_str() == SINGLE_FACTOR => return None,
        [_] => "the word",
        _ => "the words",
    };
    Some(format!(
        "{} ignores {ignored} after the password; usage: {}",
        command.name,
        command.usage()
    ))
}

/// Returns an error message for each invalid argument.
pub fn invalid_values(
    command: &Command,
    words: &[Word],
    server_count: usize,
    persona: Persona,
) -> Vec<String> {
    let mut errors = Vec::new();
    for (at, Parameter { name, kind, .. }) in command.values(words) {
        let Some(rule) = unmet_rule(*kind, &words[at], server_count, persona) else { continue };
        // Don't echo a word that could be a misplaced password, or `user:password`.
        let is_safe = secrets::may_quote(command, words, at) && !words[at].contains(':');
        let shown_value = if is_safe { words[at].as_str() } else { "" };
        let subject = format!("{name} {shown_value}");
        errors.push(format!("{}: must be {rule}", subject.trim()));
    }
    errors
}

/// Returns a message for each key or user in `words` that doesn't exist. `outcome` is how the
/// command failed.
pub fn unknown(
    command: &Command,
    words: &[Word],
    outcome: LineOutcome,
    session: &mut Session,
) -> Vec<String> {
    let has_other_cause =
        matches!(outcome, LineOutcome::Ran(code) if code != ReturnCode::UNKNOWN_USER);
    let ends_with_zero = words.last().is_some_and(|word| word.as_str() == "0");

    let mut messages = Vec::new();
    for (at, Parameter { name, kind, .. }) in command.values(words) {
        let word = words[at].as_str();
        match kind {
            // `shareKey KEY USER 0` accepts a deleted user.
            ValueKind::OtherCryptoUser if has_other_cause && ends_with_zero => {}
            ValueKind::UserId | ValueKind::OtherCryptoUser => {
                let Ok(id) = word.parse() else { continue };
                // In `findAllKeys`, user ID 0 means all users.
                if id != 0 && is_unknown_user(session, id) {
                    messages.push(format!("{name} {word}: there is no such user"));
                }
            }
            ValueKind::Handle => {
                let Ok(handle) = word.parse() else { continue };
                if is_unknown_key(session, Handle(handle)) {
                    // An officer sees every key.
                    let reason = match session.user() {
                        Some((UserType::CryptoUser, _)) => UNKNOWN_KEY,
                        _ => "there is no such key",
                    };
                    messages.push(format!("{name} {word}: {reason}"));
                }
            }
            _ => {}
        }
    }
    messages
}

/// Describes the valid values of `kind`, unless `word` is one of them.
fn unmet_rule(
    kind: ValueKind,
    word: &Word,
    server_count: usize,
    persona: Persona,
) -> Option<String> {
    let is_attribute = |id| id == ALL_ATTRIBUTES || Attribute::from_number(id).is_some();
    let server_range = format!("0 to {}", server_count.saturating_sub(1));

    let (is_valid, rule) = match kind {
        ValueKind::UserType => (login_type(word).is_some(), "CU, CO or PRECO"),
        ValueKind::Password => {
            (**word == HIDDEN || PASSWORD_LENGTH.contains(&word.len()), "7 to 32 bytes long")
        }
        ValueKind::UserId | ValueKind::OtherCryptoUser => {
            (word.parse::<UserId>().is_ok(), "a user ID (see listUsers)")
        }
        ValueKind::Handle if persona == Persona::Kmu => (
            word.parse::<u64>().is_ok() || KeyName::parse(word).is_some(),
            "a key handle (see findAllKeys), or a name such as @LABEL or OWNER/private@LABEL",
        ),
        ValueKind::Handle => (word.parse::<u64>().is_ok(), "a key handle (see findAllKeys)"),
        ValueKind::Attribute => {
            (word.parse().is_ok_and(is_attribute), "an attribute number (see listAttributes)")
        }
        ValueKind::Service => (service(word).is_some(), "3 (user management) or 4 (other tasks)"),
        ValueKind::Server => {
            (word.parse().is_ok_and(|number: usize| number < server_count), server_range.as_str())
        }
        ValueKind::Approvers => (word.parse::<u8>().is_ok(), "the number of approvers, such as 2"),
        ValueKind::OneOf(choices, rule) => {
            (word.parse().is_ok_and(|number| choices.contains(&number)), rule)
        }
        ValueKind::InputFile | ValueKind::ApprovalFile => {
            (Path::new(word.as_str()).is_file(), "an existing file")
        }
        ValueKind::UserName | ValueKind::Text | ValueKind::OutputFile => return None,
    };
    if is_valid { None } else { Some(rule.to_owned()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::input::words::split;
    use crate::tools::cloudhsm_mgmt_util::commands::{Lookup, find};

    #[test]
    fn invalid_arguments_are_reported_without_echoing_passwords() {
        let invalid_values = |line: &str| {
            let words = split(line).unwrap();
            let Lookup::Command(command) = find(&words[0]) else { panic!("{line}") };
            invalid_values(command, &words[1..], 3, Persona::RealTool).join("\n")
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
