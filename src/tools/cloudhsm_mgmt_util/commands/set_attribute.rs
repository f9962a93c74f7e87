//! The `setAttribute` command.

use super::prelude::*;

const VALUE: Parameter = Parameter::new("value", ValueKind::Text);

pub static COMMAND: Command = Command {
    operation: Operation::Set,
    questions: &[Question::Confirmation],
    ..Command::new("setAttribute", &[HANDLE, ATTRIBUTE, VALUE], |context, words| {
        let Ok(handle) = words[0].parse().map(Handle) else { return context.show_usage() };
        let Ok(attribute) = words[1].parse() else { return context.show_usage() };
        let value = &words[2];

        if !context.confirm() {
            return LineOutcome::Nothing;
        }
        context.send_to_each(|request| request.change_attribute(handle, attribute, value))
    })
};
