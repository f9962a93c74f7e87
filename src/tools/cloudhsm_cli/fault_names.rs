//! Maps each command to its request name, which injected faults are matched against.

use clap::ArgMatches;
use kmu_hsm::fault::{Operation, RequestInfo};

/// Maps each command that contacts the cluster, except `login`, to the name that `--fault` matches.
///
/// That is the name of the equivalent SDK 3 command, e.g. `deleteKey` for `key delete`, so that one
/// `--fault` works for all tools. A command with no equivalent maps to itself.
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

/// The request name for logins, including the implicit login before a single command.
pub const LOGIN: &str = "loginHSM";

/// The request name for logouts.
pub const LOGOUT: &str = "logoutHSM";

/// The request that submits quorum approvals. A command that is given `--approval` sends it before
/// the operation that needs the approvals.
pub const APPROVAL: RequestInfo<'static> =
    RequestInfo { command: "approveToken", operation: Operation::Token, user: None };

/// Returns the name that `--fault` matches for a parsed command, e.g. `deleteKey` for `key delete`.
/// Returns an empty string if the command isn't in `NAMES`.
pub fn for_command(mut matches: &ArgMatches) -> &'static str {
    let mut words = Vec::new();
    while let Some((word, rest)) = matches.subcommand() {
        words.push(word);
        matches = rest;
    }

    for (command, name) in NAMES {
        let command_words: Vec<_> = command.split(' ').collect();
        if words.starts_with(&command_words) {
            return name;
        }
    }
    ""
}

/// Converts a `cloudhsm-cli` command named in a `--fault` to its request name, e.g. `crypto sign`
/// to `sign`.
pub fn find(text: &str) -> Option<&'static str> {
    let normalized = text.split_whitespace().collect::<Vec<_>>().join(" ");
    NAMES.iter().find(|(command, _)| *command == normalized).map(|(_, name)| *name)
}

#[cfg(test)]
mod tests {
    use clap::Command;

    use super::*;
    use crate::tools::catalog::find_command;
    use crate::tools::cloudhsm_cli::commands::prompt_commands;

    /// The commands that are deliberately missing from `NAMES`: the login, which uses `LOGIN`, and
    /// those that send no request.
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
    fn faults_can_be_injected_into_every_command_that_sends_requests() {
        check("", &prompt_commands());
    }

    #[test]
    fn fault_can_target_a_command_by_its_cli_name_or_its_sdk_3_name() {
        for (command, name) in NAMES {
            assert_eq!((find_command(name), find_command(command)), (Some(name), Some(name)));
        }
        assert_eq!(find("  key   list "), Some("findKey"));
        for unknown in ["", "key", "sign ", "key list x", "crypto sign ecdsa"] {
            assert_eq!(find(unknown), None, "{unknown}");
        }
    }
}
