//! The translation rule for each `key_mgmt_util` command, and the code that applies it to a line.

use super::command_names::is_known;
use super::flag_values::Flags;
use super::legacy_tool::LegacyTool;
use super::new_command::{CommandKind, NewCommand};
use super::script::ScriptWriter;
use super::syntax::Tree;
use super::word::ShellWord;
use super::{key_use, login, mgmt_util, new_keys, placeholders, signatures, wrapped_keys};
use crate::tools::key_mgmt_util::commands;

pub enum Rule {
    /// A fixed translation that ignores the arguments.
    Always(CommandKind, &'static str),
    /// A function that builds the translation from the command's flags.
    ByFlags(fn(&mut ScriptWriter<'_>, &Flags) -> Result<NewCommand, String>),
    /// The command is left out of the translated script. The message is added as a comment.
    Unnecessary(&'static str),
    /// `cloudhsm-cli` has no equivalent command. The message says what to do instead.
    Missing(&'static str),
}

use CommandKind::{Anonymous, Authenticated, Logout};
use Rule::{Always, ByFlags, Missing, Unnecessary};

const KEY_IN: &str = "cloudhsm-cli can't import a private or secret key in plaintext. Wrap the \
    key locally with a public key from the HSM, then use key unwrap. See \
    docs/guides/migrating.md.";
const KEY_OUT: &str = "cloudhsm-cli can't export a private or secret key in plaintext. Import \
    your own public key, then use key wrap. See docs/guides/migrating.md.";
const DATA: &str = "cloudhsm-cli can't encrypt data. Use the PKCS #11 library or the JCE \
    provider.";
const APPROVAL: &str = "Approvals work differently. Generate a token with quorum token-sign \
    generate, have the approvers sign it with openssl, and add --approval FILE to the command \
    that needs it.";
const CLONE: &str = "cloudhsm-cli doesn't support masked objects. Use key replicate to copy keys \
    between clusters.";
/// The TODO for a line that starts with `$`, which can't be translated. It needs a subject in
/// front, such as "This line".
pub const DOLLAR_LINE_TODO: &str = "starts with $, so it is meant for kmu's prompt or for the \
    shell. Replace it with a shell command, or with cloudhsm-cli key list for $ keys.";
const INFORMATION: &str = "This command is informational and has no equivalent.";

/// How to translate each `key_mgmt_util` command to `cloudhsm-cli`, by canonical command name.
const COMMANDS: [(&[&str], Rule); 33] = [
    (&["getHSMInfo"], Always(Anonymous, "cloudhsm-cli cluster hsm-info")),
    (&["listUsers"], Always(Anonymous, "cloudhsm-cli user list")),
    (&["loginHSM"], ByFlags(login::log_in)),
    (&["logoutHSM"], Always(Logout, "unset CLOUDHSM_ROLE CLOUDHSM_PIN")),
    (&["getToken", "approveToken"], Missing(APPROVAL)),
    (&["delToken"], Always(Authenticated, "cloudhsm-cli quorum token-sign delete --scope user")),
    (&["listTokens"], Always(Authenticated, "cloudhsm-cli quorum token-sign list")),
    (&["genRSAKeyPair"], ByFlags(new_keys::rsa_pair)),
    (
        &["genDSAKeyPair"],
        Missing("cloudhsm-cli doesn't support DSA keys. Use an RSA or EC key pair."),
    ),
    (&["genECCKeyPair"], ByFlags(new_keys::ec_pair)),
    (&["genPBEKey"], Missing("cloudhsm-cli can't derive keys from passwords. Use an AES key.")),
    (&["genSymKey"], ByFlags(new_keys::symmetric_key)),
    (&["createPublicKey"], Missing("Write the key to a PEM file, and use key import pem.")),
    (&["importPubKey"], ByFlags(new_keys::public_key)),
    (&["exportPubKey"], ByFlags(key_use::public_key_file)),
    (&["importPrivateKey", "imSymKey"], Missing(KEY_IN)),
    (&["exportPrivateKey", "exSymKey"], Missing(KEY_OUT)),
    (&["wrapKey"], ByFlags(wrapped_keys::wrap)),
    (&["unWrapKey"], ByFlags(wrapped_keys::unwrap)),
    (&["unWrapKeyWithSize"], Missing("Use key unwrap, which detects the key size.")),
    (&["deleteKey"], ByFlags(key_use::delete)),
    (&["setAttribute"], ByFlags(key_use::set_attribute)),
    (&["getKeyInfo", "findSingleKey"], ByFlags(key_use::describe)),
    (&["findKey"], ByFlags(key_use::find)),
    (&["getAttribute"], ByFlags(key_use::get_attribute)),
    (&["getCert"], Missing("Use aws cloudhsmv2 describe-clusters, which shows certificates.")),
    (&["insertMaskedObject", "extractMaskedObject"], Missing(CLONE)),
    (&["sign"], ByFlags(signatures::sign)),
    (&["verify"], ByFlags(signatures::verify)),
    (&["aesWrapUnwrap", "aesUnwrapPkcs8Buffer"], Missing(DATA)),
    (&["getCaviumPrivKey"], ByFlags(key_use::private_key_reference)),
    (&["getPartitionInfo", "loginStatus", "Error2String"], Unnecessary(INFORMATION)),
    (&["IsValidKeyHandlefile", "listAttributes", "listECCCurveIds"], Unnecessary(INFORMATION)),
];

/// Translates a command that has been split into words. Unlike [`translate`], this rejects
/// unresolved placeholders in handwritten input, rewrites `--option $value` as `--option=$value`,
/// and prefixes an error with the command's name if it is a known one.
pub fn translate_words(
    script: &mut ScriptWriter<'_>,
    tool: LegacyTool,
    words: &[ShellWord],
) -> Result<NewCommand, String> {
    let Some((first_word, arguments)) = words.split_first() else {
        return Ok(NewCommand::default());
    };
    let name = first_word.value_or_empty();

    let command = match translate(script, tool, name, arguments) {
        Ok(command) => command,
        Err(reason) if is_known(name) => return Err(format!("{name}: {reason}")),
        // An unknown name isn't repeated, because it may be a password typed in the wrong place.
        Err(reason) => return Err(reason),
    };
    if script.is_handwritten && placeholders::has_leftover_placeholder(&command.text) {
        return Err(format!("{name}: {}", placeholders::UNRESOLVED));
    }
    Ok(NewCommand { text: with_attached_values(&command.text), ..command })
}

/// Rewrites `--option value` as `--option=value` if the value may start with a hyphen, because
/// `cloudhsm-cli` would parse it as an option. Nested commands stay as they are.
fn with_attached_values(command: &str) -> String {
    let tree = Tree::read(command);
    let mut rewritten = command.to_owned();
    for at in tree.outer_commands() {
        let mut words = tree.words(at);
        while let Some(word) = words.next() {
            let takes_value = tree.text(word).starts_with("--") && tree.text(word) != "--verbose";
            if takes_value
                && let Some(value) = words.next()
                && may_start_with_hyphen(tree.text(value))
            {
                // `=` takes the place of one space, so the tree's offsets remain valid.
                let space = tree.range(word).end..tree.start(value);
                rewritten.replace_range(space, "=");
            }
        }
    }
    rewritten
}

fn may_start_with_hyphen(word: &str) -> bool {
    word.trim_start_matches(['"', '\'']).starts_with(['-', '$', '`'])
}

/// Translates an SDK 3 command to its `cloudhsm-cli` equivalent, or to an empty command if none is
/// needed. On failure, the error is a message for the user.
fn translate(
    script: &mut ScriptWriter<'_>,
    tool: LegacyTool,
    name: &str,
    words: &[ShellWord],
) -> Result<NewCommand, String> {
    // There is nothing to translate for an exit command, a help request or a reply to a prompt.
    if matches!(name, "exit" | "quit" | "help" | "-h" | "y" | "n" | "0" | "1") {
        let max_arguments = if name == "help" { 1 } else { 0 };
        if script.is_handwritten && words.len() > max_arguments {
            return Err(script.with_location("looks like a sentence. Check it."));
        }
        return Ok(NewCommand::default());
    }
    if words.iter().any(|word| word.is("-h")) {
        return Ok(NewCommand::default());
    }
    if name == "$" {
        return Err(script.with_location(DOLLAR_LINE_TODO));
    }
    if name.is_empty() {
        return Err(String::from(
            "The command name comes from a shell expansion. Spell it out and translate it again.",
        ));
    }

    if tool == LegacyTool::Users
        && let Some(command) = mgmt_util::translate(script, name, words)?
    {
        return Ok(command);
    }
    apply_rule(script, name, words)
}

/// Translates a `key_mgmt_util` command by its rule in [`COMMANDS`].
fn apply_rule(
    script: &mut ScriptWriter<'_>,
    name: &str,
    words: &[ShellWord],
) -> Result<NewCommand, String> {
    let Some(command) = commands::find(name) else {
        return Err(script.with_location("doesn't start with a known command. Check it."));
    };
    let row = COMMANDS.iter().find(|(names, _)| names.contains(&command.name()));
    match row.map(|(_, rule)| rule) {
        Some(Always(kind, text)) => Ok(NewCommand::new(*kind, *text)),
        Some(ByFlags(translate)) => translate(script, &Flags::read(command, words)?),
        Some(Missing(reason)) => Err((*reason).to_owned()),
        Some(Unnecessary(reason)) => {
            script.note(&format!("{}: {reason}", command.name()));
            Ok(NewCommand::default())
        }
        None => Err(String::from("It has no equivalent.")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_mgmt_util_command_has_a_translation_rule() {
        let missing: Vec<_> = commands::COMMANDS
            .iter()
            .map(|command| command.name())
            .filter(|name| !COMMANDS.iter().any(|(names, _)| names.contains(name)))
            .collect();
        assert_eq!(missing, [""; 0]);
    }
}
