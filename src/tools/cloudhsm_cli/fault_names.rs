//! Maps each command to the name that fault lines use for its requests.

use clap::ArgMatches;
use kmu_hsm::fault::{Operation, RequestInfo};

/// The commands that send requests to the cluster, and the names of their requests. These are the
/// names of the SDK 3 tools' commands for the same purpose, so that one fault line works for all
/// tools. Commands that the SDK 3 tools lack have their own name.
pub const NAMES: [(&str, &str); 32] = [
    ("cluster activate", "changePswd"),
    ("cluster hsm-info", "getHSMInfo"),
    ("cluster mtls", "cluster mtls"),
    ("crypto sign", "sign"),
    ("crypto verify", "verify"),
    ("key delete", "deleteKey"),
    ("key generate-asymmetric-pair ec", "genECCKeyPair"),
    ("key generate-asymmetric-pair ml-dsa", "key generate-asymmetric-pair ml-dsa"),
    ("key generate-asymmetric-pair rsa", "genRSAKeyPair"),
    ("key generate-file", "exportPubKey"),
    ("key generate-symmetric", "genSymKey"),
    ("key import", "importPubKey"),
    ("key list", "findKey"),
    ("key replicate", "key replicate"),
    ("key set-attribute", "setAttribute"),
    ("key share", "shareKey"),
    ("key unshare", "shareKey"),
    ("key unwrap", "unWrapKey"),
    ("key wrap", "wrapKey"),
    ("logout", LOGOUT),
    ("quorum token-sign delete", "delToken"),
    ("quorum token-sign generate", "getToken"),
    ("quorum token-sign list", "listTokens"),
    ("quorum token-sign list-quorum-values", "getMValue"),
    ("quorum token-sign set-quorum-value", "setMValue"),
    ("user change-mfa", "changePswd"),
    ("user change-password", "changePswd"),
    ("user change-quorum", "registerQuorumPubKey"),
    ("user create", "createUser"),
    ("user delete", "deleteUser"),
    ("user list", "listUsers"),
    ("user replicate", "user replicate"),
];

/// The name of logins, also of those before another command.
pub const LOGIN: &str = "loginHSM";

/// The name of logouts.
pub const LOGOUT: &str = "logoutHSM";

/// The request for an approval, which precedes another request.
pub const APPROVAL: RequestInfo<'static> =
    RequestInfo { command: "approveToken", operation: Operation::Token, user: None };

/// Finds the name of a command's requests.
pub fn of(mut matches: &ArgMatches) -> &'static str {
    let mut words = Vec::new();
    while let Some((word, rest)) = matches.subcommand() {
        words.push(word);
        matches = rest;
    }
    let begins = |command: &str| words.starts_with(&command.split(' ').collect::<Vec<_>>());
    NAMES.iter().find(|(command, _)| begins(command)).map_or("", |(_, name)| name)
}

/// Finds the name of a command's requests, given the command of a fault line, as in `crypto sign`.
pub fn find(text: &str) -> Option<&'static str> {
    let words = || text.split_whitespace();
    NAMES.iter().find(|(command, _)| command.split(' ').eq(words())).map(|(_, name)| *name)
}

#[cfg(test)]
mod tests {
    use clap::Command;

    use super::*;
    use crate::tools::cloudhsm_cli::commands::prompt_commands;
    use crate::tools::find_command;

    /// The commands without requests of their own.
    const OTHERS: [&str; 3] = ["interactive", "login mfa-token-sign", "quit"];

    fn check(path: &str, command: &Command) {
        for subcommand in command.get_subcommands() {
            check(&format!("{path} {}", subcommand.get_name()), subcommand);
        }
        let is_named = NAMES.iter().any(|(name, _)| path.trim().starts_with(name));
        let is_other = OTHERS.contains(&path.trim());
        assert!(command.has_subcommands() || is_named != is_other, "{path}");
    }

    #[test]
    fn every_command_that_asks_has_a_name() {
        check("", &prompt_commands());
    }

    #[test]
    fn the_names_are_those_of_the_older_tools() {
        for (command, name) in NAMES {
            assert_eq!((find_command(name), find_command(command)), (Some(name), Some(name)));
        }
        assert_eq!(find("  key   list "), Some("findKey"));
        for unknown in ["", "key", "sign ", "key list x", "crypto sign ecdsa"] {
            assert_eq!(find(unknown), None, "{unknown}");
        }
    }
}
