//! The `setAttribute` command, which prompts for the value instead of taking a flag.

use super::key_flags::OBJECT;
use super::prelude::*;
use crate::shell::tool::NoAnswer;
use crate::tools::common::question::Question;
use kmu_hsm::Status;
use kmu_hsm::attribute::{Attribute, AttributeNumber};

static ATTRIBUTE: Flag<AttributeNumber> = Flag::required(
    "-a",
    "<attribute>",
    "Attribute ID (-a) is missing.",
    &["Number of the attribute"],
    read::integer,
)
.choices(&[("1", "OBJ_ATTR_TOKEN")], |_, _| String::new());

pub static COMMAND: Command = Command {
    names: &["setAttribute"],
    group: Group::KeyManagement,
    operation: Operation::Set,
    summary: &["Sets an attribute of an object"],
    purpose: &["Changes an attribute of a key of yours: makes a session key persistent."],
    flags: &[&OBJECT, &ATTRIBUTE],
    required: &[&OBJECT, &ATTRIBUTE],
    syntax: &["Syntax: setAttribute -h -o <object handle> -a <attribute> "],
    column: 11,
    ending: Ending::SettableAttributes,
    questions: &[Question::Boolean],
    example: Example::new(&[
        LOGIN,
        "genSymKey -l aes -t 31 -s 32 -sess",
        "setAttribute -o 6 -a 1",
        "1",
    ]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let object = arguments.required(&OBJECT)?;
    // This tool can set only `OBJ_ATTR_TOKEN`, and prompts for its value.
    if arguments.required(&ATTRIBUTE)? != Attribute::Token.number() {
        context.error("\n{i}This attribute is either not modifiable or unknown", &[]);
        let status = Status::local(ReturnCode::ARGUMENTS_BAD);
        return context.end(&Reply::Returned("Cfm3SetAttribute", status));
    }

    let status = match context.ask_boolean() {
        Ok(value) => context.begin().set_token(object, value).status,
        Err(NoAnswer::Cancelled) => {
            context.show(&Reply::Cancelled);
            return Ok(ReturnCode::INVALID_USER_INPUT);
        }
        Err(NoAnswer::NoTerminal | NoAnswer::Unusable) => {
            context.show(&Reply::UnreadableInput);
            Status::local(ReturnCode::INVALID_USER_INPUT)
        }
    };
    context.end(&Reply::Returned("Cfm3SetAttribute", status))
}
