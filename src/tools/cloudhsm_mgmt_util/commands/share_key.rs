//! The `shareKey` command.

use super::prelude::*;

const RECIPIENT: Parameter = Parameter::new("user id", ValueKind::OtherCryptoUser);
const SHARES: Parameter =
    Parameter::new("share/unshare", ValueKind::OneOf(&[0, 1], "1 (share) or 0 (unshare)"))
        .shown_as("(share/unshare key?) 1/0");

pub static COMMAND: Command = Command {
    operation: Operation::Set,
    questions: &[Question::Confirmation],
    ..Command::new("shareKey", &[HANDLE, RECIPIENT, SHARES], |context, words| {
        let (Ok(handle), Ok(user), "0" | "1") =
            (words[0].parse().map(Handle), words[1].parse(), words[2].as_str())
        else {
            return context.reject("shareKey failed: HSM Error: Invalid input data/params");
        };
        if !context.confirm() {
            return Outcome::Nothing;
        }
        context.send_to_each(|request| request.share_key(handle, user, words[2].as_str() == "1"))
    })
};
