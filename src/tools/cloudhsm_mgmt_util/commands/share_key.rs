//! The `shareKey` command.

use super::prelude::*;
use crate::shell::presentation::Persona;
use crate::tools::cloudhsm_mgmt_util::key_names::UNRESOLVED;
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
    ..Command::new("shareKey", &[KEY, RECIPIENT, SHARES], |context, words| {
        let Ok(handle) = words[0].parse().map(Handle) else {
            // A malformed name must not print `INVALID_INPUT`, because the HSM's refusal does.
            let is_name = context.persona == Persona::Kmu && words[0].contains(['@', '/']);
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
        context.send_to_each(|request| request.share_key(handle, user, is_shared))
    })
};
