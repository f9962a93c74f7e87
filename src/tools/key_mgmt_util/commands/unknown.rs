//! Answers an unknown command with what the user may have meant.

use super::{COMMANDS, is_unsupported};
use crate::shell::completion::suggest::nearest_with_synonyms;
use crate::shell::input::words::is_comment;
use crate::shell::tool::comment_hint;
use crate::shell::{Hint, Presentation, inspect, keys};
use crate::tools::key_mgmt_util::reply::Reply;
use kmu_hsm::settings::Vendor;

/// Command names that users commonly guess, and what to use instead.
const COMMON_GUESSES: [(&[&str], &str); 8] = [
    (&["listKeys"], "use findKey to list keys"),
    (&["list", "ls"], "use findKey to list keys, or listUsers to list users"),
    (&["clear"], "Ctrl-L clears the screen"),
    (
        &["genKey", "genKeyPair", "generateKey", "generateKeyPair", "createKey"],
        "use genSymKey, genECCKeyPair, genRSAKeyPair or genDSAKeyPair",
    ),
    (&["exportKey"], "use exSymKey, exportPrivateKey or exportPubKey"),
    (&["importKey"], "use imSymKey, importPrivateKey or importPubKey"),
    (
        &["backup", "restore"],
        "for one key, use extractMaskedObject and insertMaskedObject; for the whole cluster, run \
         kmu cluster copy in the system shell",
    ),
    (&["createUser", "deleteUser", "changePswd", "shareKey"], "run it in kmu cloudhsm_mgmt_util"),
];

/// Advice for a commonly guessed command name that this tool doesn't have.
pub fn advice_for(name: &str) -> Option<&'static str> {
    let is_name = |word: &&str| word.eq_ignore_ascii_case(name);
    COMMON_GUESSES.iter().find(|(words, _)| words.iter().any(is_name)).map(|(_, advice)| *advice)
}

/// Suggests the command that the user probably meant by `name`.
pub fn nearest_name(name: &str) -> Option<&'static str> {
    let names = COMMANDS.iter().flat_map(|command| command.names).copied();
    nearest_with_synonyms(name, names.chain(["exit", "help"]).map(|name| (name, Vec::new())))
}

/// The reply to an unknown or unsupported command.
pub(super) fn unknown_reply(
    name: &str,
    vendor: Vendor,
    is_extended: bool,
    presentation: Presentation,
) -> Reply {
    if is_extended && let Some(hint) = inspection_hint(name, presentation) {
        return Reply::UnknownCommand(hint.into());
    }
    if is_unsupported(name, vendor) {
        return Reply::Rejected(format!("kmu doesn't support {name}"));
    }
    Reply::UnknownCommand(unknown_command(name))
}

/// The hint for an unknown command. It echoes `name` only if that resembles a command, because
/// anything else could be a misplaced password.
fn unknown_command(name: &str) -> Hint {
    if is_comment(name) {
        return comment_hint();
    }
    if name.contains('\t') {
        return Hint::from("unknown command; separate arguments with spaces, not tabs");
    }
    if let Some(advice) = advice_for(name) {
        let cause = format!("unknown command {name:?}");
        return Hint::from(format!("{cause}; {advice}")).with_cause(cause);
    }
    match nearest_name(name) {
        Some(nearest) => format!("unknown command {name:?}; did you mean {nearest}?").into(),
        None => Hint::from("unknown command; type help to list the commands")
            .with_cause("unknown command"),
    }
}

/// Suggests an inspection command, such as `$ ls`, for an unknown command such as `ls` or `cat`.
fn inspection_hint(name: &str, presentation: Presentation) -> Option<String> {
    let keys_command = if presentation.has_key_view { keys::NAME } else { "$ keys" };
    let name = name.to_lowercase();
    let advice: &str = match name.strip_prefix(inspect::PREFIX).unwrap_or(&name) {
        "" => return Some(format!("unknown command; a $ line must be {}", inspect::usage())),
        "keys" | "listkeys" => &format!("to list your keys, type {keys_command}"),
        "list" | "ls" | "dir" => {
            &format!("type {keys_command} for your keys, $ ls for files, or listUsers for users")
        }
        "cat" | "less" | "more" => "to show a file, type $ cat FILE",
        "hex" | "hexdump" | "xxd" => "to show a binary file, type $ hex FILE",
        "cmp" | "diff" => "to compare two files, type $ cmp FILE FILE",
        _ => return None,
    };
    Some(format!("unknown command {name:?}; {advice}"))
}
