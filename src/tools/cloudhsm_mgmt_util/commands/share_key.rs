//! The `shareKey` command.

use super::prelude::*;
use crate::shell::Hint;
use crate::shell::presentation::Persona;
use crate::tools::cloudhsm_mgmt_util::wording::UNRESOLVED;
use kmu_hsm::key::Class;

const KEY: Parameter = HANDLE.for_classes(&[Class::Private, Class::Secret]);
const RECIPIENT: Parameter = Parameter::new("user id", ValueKind::OtherCryptoUser);
const SHARES: Parameter =
    Parameter::new("share/unshare", ValueKind::OneOf(&[0, 1], "1 (share) or 0 (unshare)"))
        .shown_as("(share/unshare key?) 1/0");

const INVALID_INPUT: &str = "shareKey failed: HSM Error: Invalid input data/params";

pub static COMMAND: Command = Command {
    operation: Operation::Set,
    questions: &[Question::Confirmation],
    ..Command::new("shareKey", &[KEY, RECIPIENT, SHARES], run)
};

fn run(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    let is_kmu = context.persona == Persona::Kmu;
    let Ok(handle) = words[0].parse().map(Handle) else {
        // A malformed name must not print `INVALID_INPUT`, because the HSM's refusal does.
        let is_name = is_kmu && words[0].contains(['@', '/']);
        return context.reject(if is_name { UNRESOLVED } else { INVALID_INPUT });
    };
    let Ok(user) = words[1].parse() else { return context.reject(INVALID_INPUT) };
    let is_shared = match words[2].as_str() {
        "0" => false,
        "1" => true,
        _ => return context.reject(INVALID_INPUT),
    };

    if !context.confirm() {
        return LineOutcome::Nothing;
    }

    // Look at the key first, because the first server removes the share for all of them.
    let mut is_share_missing = false;
    if is_kmu && !is_shared {
        let key = context.servers.look_up(|request| request.describe_key(handle));
        is_share_missing = key.is_some_and(|key| !key.shared_with.contains(&user));
    }

    let outcome = context.send_to_each(|request| request.share_key(handle, user, is_shared));
    if is_share_missing && outcome.is_success() {
        let cause = format!("nothing changed, because key {handle} wasn't shared with user {user}");
        let advice = format!("{cause}; to list the key's users");
        let hint = Hint::with_command(advice, format!("getKeyInfo {handle}"));
        context.console.advise(&hint.with_cause(cause));
    }
    outcome
}
