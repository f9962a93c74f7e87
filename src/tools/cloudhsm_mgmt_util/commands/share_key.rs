//! The `shareKey` command.

use super::prelude::*;

pub static COMMAND: Command = Command {
    operation: Operation::Set,
    ..Command::new(
        "shareKey",
        "<key handle> <user id> <(share/unshare key?) 1/0>",
        3..=3,
        |context, words| {
            let (Ok(handle), Ok(user), "0" | "1") =
                (words[0].parse().map(Handle), words[1].parse(), words[2].as_str())
            else {
                return context.reject("shareKey failed: HSM Error: Invalid input data/params");
            };
            if !context.confirm() {
                return Outcome::Nothing;
            }
            context
                .send_to_each(|request| request.share_key(handle, user, words[2].as_str() == "1"))
        },
    )
};
