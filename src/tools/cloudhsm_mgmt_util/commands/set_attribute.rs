//! The `setAttribute` command.

use super::prelude::*;

const VALUE: Parameter = Parameter::new("value", ValueKind::Text);

pub static COMMAND: Command = Command {
    operation: Operation::Set,
    questions: &[Question::Confirmation],
    ..Command::new("setAttribute", &[HANDLE, ATTRIBUTE, VALUE], |context, words| {
        let (Ok(handle), Ok(number)) = (words[0].parse().map(Handle), words[1].parse()) else {
            return context.show_usage();
        };
        if !context.confirm() {
            return Outcome::Nothing;
        }
        context.send_to_each(|request| request.change_attribute(handle, number, &words[2]))
    })
};
