//! The `getHSMInfo` and `getPartitionInfo` commands.

use super::prelude::*;

pub static HSM: Command = Command {
    names: &["getHSMInfo"],
    group: Group::Administration,
    needs_login: false,
    summary: &["Gets the HSM Information"],
    purpose: &["Describes the HSM that the session talks to."],
    words: Words::None,
    example: Example::new(&["getHSMInfo"]),
    ..Command::new(hsm)
};

pub static PARTITION: Command = Command {
    names: &["getPartitionInfo"],
    group: Group::Administration,
    needs_login: false,
    summary: &["Gets the Partition Information"],
    purpose: &["Describes the partition: its limits, and how much of them is used."],
    words: Words::None,
    example: Example::new(&["getPartitionInfo"]),
    ..Command::new(partition)
};

fn hsm(context: &mut Context<'_>, _arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let answer = context.begin().hsm_information();
    context.end(&Reply::HsmInformation(answer))
}

fn partition(context: &mut Context<'_>, _arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let answer = context.begin().partition_information();
    context.end(&Reply::PartitionInformation(answer))
}
