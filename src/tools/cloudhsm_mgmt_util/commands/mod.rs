//! The command table, and lookup by name or unique prefix.

mod certificates;
mod find_all_keys;
mod get_attribute;
mod get_hsm_info;
mod get_key_info;
mod info;
mod list_users;
mod login;
mod prelude;
mod quorum;
mod server;
mod set_attribute;
mod share_key;
mod sync;
mod tokens;
mod users;

pub use login::login_type;
pub use quorum::service;
pub use server::QUIT;

use super::command::{Command, CommandMode};
use super::wording::Wording;
use crate::shell::completion::suggest::nearest;
use crate::shell::input::words::asks_for_help;

/// Every command, in the order that `help` lists them.
pub static COMMANDS: &[&Command] = &[
    &tokens::APPROVE,
    &users::CHANGE_PASSWORD,
    &users::CREATE,
    &users::DELETE,
    &login::ENABLE_E2E,
    &server::EXIT,
    &find_all_keys::COMMAND,
    &get_attribute::GET,
    &certificates::GET,
    &certificates::REQUEST,
    &info::CLUSTER,
    &get_hsm_info::COMMAND,
    &get_key_info::COMMAND,
    &quorum::GET_M_VALUE,
    &tokens::GET,
    &users::GET_INFO,
    &info::COMMAND,
    &get_attribute::LIST,
    &tokens::LIST,
    &list_users::COMMAND,
    &login::LOG_IN,
    &login::LOG_OUT,
    &server::QUIT,
    &quorum::REGISTER,
    &server::SERVER,
    &set_attribute::COMMAND,
    &quorum::SET_M_VALUE,
    &share_key::COMMAND,
    &certificates::STORE,
    &sync::KEY,
    &sync::USER,
    &users::UNLOCK,
];

/// Commands that the real tools have but kmu doesn't implement, because nothing but their names is
/// known. `help` is implemented outside `COMMANDS`, and is listed here so that `find` can match an
/// abbreviation of it.
const UNSUPPORTED: [&str; 42] = [
    "backupPartition",
    "clone",
    "delToken",
    "deregisterUserAuthPubKey",
    "disableUserAccess",
    "generateKEK",
    "getAuditUDD",
    "getChallenge",
    "getConfigPreGenCacheSize",
    "getKeyDiffMap",
    "getPartitionInfo",
    "getPolicy",
    "getPreGenCacheSize",
    "getSingleUserHash",
    "getTokenTimeout",
    "getUserDiffMap",
    "getUserHash",
    "listKBKSlots",
    "listUserAuthPubKeys",
    "modifyKeyOwner",
    "reconnect",
    "registerMofnPubKey",
    "registerUserAuthPubKey",
    "renamePCO",
    "resetUserAuthPubKey",
    "restorePartition",
    "setAuditUDD",
    "setConfigPreGenCacheSize",
    "setHSMConfig",
    "setKBKPrimary",
    "setPolicy",
    "setTokenTimeout",
    "setUserAttributes",
    "setUserAuthPubKey",
    "smAppCtrl",
    "smAppDelete",
    "smAppDiagInfo",
    "smAppUpdate",
    "storeFixedKey",
    "unlockCO",
    "updateUserAuthPubKey",
    "help",
];

pub enum Lookup {
    Command(&'static Command),
    Help,
    /// A command that the real tool has but kmu doesn't implement.
    Unsupported(&'static str),
    Ambiguous(Vec<&'static str>),
    Nothing,
}

/// Looks up a command by name or unique prefix. Unsupported commands are considered only if no
/// supported command matches.
pub fn find(word: &str) -> Lookup {
    if asks_for_help(word) {
        return Lookup::Help;
    }
    if word.is_empty() {
        return Lookup::Nothing;
    }

    let candidates = names_starting_with(word);
    if let Some(exact_match) = candidates.iter().find(|name| **name == word) {
        return find_exact(exact_match);
    }
    match candidates[..] {
        [] => Lookup::Nothing,
        [name] => find_exact(name),
        _ => Lookup::Ambiguous(candidates),
    }
}

/// The supported commands that start with `prefix`, or else the unsupported ones that do.
fn names_starting_with(prefix: &str) -> Vec<&'static str> {
    let names = COMMANDS.iter().map(|command| command.name);
    let supported: Vec<_> = names.filter(|name| name.starts_with(prefix)).collect();
    if !supported.is_empty() {
        return supported;
    }
    UNSUPPORTED.into_iter().filter(|name| name.starts_with(prefix)).collect()
}

/// Looks up a full name from `COMMANDS` or `UNSUPPORTED`.
fn find_exact(name: &'static str) -> Lookup {
    match COMMANDS.iter().find(|command| command.name == name) {
        Some(command) => Lookup::Command(command),
        None if name == "help" => Lookup::Help,
        None => Lookup::Unsupported(name),
    }
}

/// Returns the name of the command that `word` abbreviates or misspells.
pub fn nearest_name(word: &str) -> Option<&'static str> {
    match find(word) {
        Lookup::Command(command) => Some(command.name),
        _ => nearest(word, COMMANDS.iter().map(|command| command.name)),
    }
}

pub fn named(word: &str) -> Option<&'static str> {
    COMMANDS.iter().map(|command| command.name).find(|name| *name == word)
}

/// The command names that `help` lists, in alphabetical order.
pub fn names(wording: Wording, in_server_mode: bool) -> Vec<&'static str> {
    let mode = if in_server_mode { CommandMode::Server } else { CommandMode::Global };
    let mut names: Vec<_> = COMMANDS
        .iter()
        .filter(|command| command.mode == mode || command.mode == CommandMode::Both)
        .map(|command| command.name)
        .collect();

    if wording == Wording::Azure {
        // Azure's help also lists the commands that kmu doesn't implement. `UNSUPPORTED` already
        // has an entry for `help`.
        names.extend(UNSUPPORTED);
    } else {
        names.push("help");
    }

    names.sort_unstable_by_key(|name| name.to_lowercase());
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(word: &str) -> &'static str {
        match find(word) {
            Lookup::Command(command) => command.name,
            Lookup::Help => "the help",
            Lookup::Unsupported(_) => "unsupported",
            Lookup::Ambiguous(_) => "ambiguous",
            Lookup::Nothing => "nothing",
        }
    }

    #[test]
    fn command_is_found_by_unique_prefix() {
        for (word, expected) in [
            ("listU", "listUsers"),
            ("get", "ambiguous"),
            ("listUsers", "listUsers"),
            ("logout", "logoutHSM"),
            ("getToken", "getToken"),
            ("getTokenT", "unsupported"),
            ("help", "the help"),
            ("findAllKey", "findAllKeys"),
            ("loginhsm", "nothing"),
            ("", "nothing"),
        ] {
            assert_eq!(name(word), expected, "{word}");
        }
    }
}
