//! The `setAttribute` command.

use super::prelude::*;

pub static COMMAND: Command = Command {
    operation: Operation::Set,
    ..Command::new(
        "setAttribute",
        "<key handle> <attribute id> <value>",
        3..=3,
        |context, words| {
            let (Ok(handle), Ok(number)) = (words[0].parse().map(Handle), words[1].parse()) else {
                return context.show_usage();
            };
            if !context.confirm() {
                return Outcome::Nothing;
            }
            context.send_to_each(|request| request.change_attribute(handle, number, &words[2]))
        },
    )
};
