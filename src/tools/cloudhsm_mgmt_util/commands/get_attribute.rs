//! The `getAttribute` and `listAttributes` commands.

use super::prelude::*;
use crate::hexadecimal;
use crate::shell::output::escape::escape_controls;
use crate::tools::cloudhsm_mgmt_util::wording::Wording;
use kmu_hsm::AttributeDump;
use kmu_hsm::attribute::{ALL_ATTRIBUTES, ATTRIBUTES, Attribute, AttributeValue};

pub static GET: Command =
    Command::new("getAttribute", &[HANDLE, ATTRIBUTE, OPTIONAL_FILE.shown_as("filename")], get);

pub static LIST: Command = Command::new("listAttributes", &[], list);

/// The attributes that AWS's `listAttributes` printed until about 2019.
const FIRST_ATTRIBUTES: &[u32] =
    &[0, 1, 2, 3, 256, 260, 261, 262, 263, 264, 266, 355, 288, 289, 290, 353, 354, 371];

/// The attributes that newer versions and Azure's print.
const LATER_ATTRIBUTES: &[u32] = &[
    0, 1, 2, 3, 134, 256, 258, 259, 260, 261, 262, 263, 264, 266, 268, 355, 288, 289, 290, 353,
    354, 356, 357, 370, 371, 528, 1_073_742_353, 1_073_742_354, ALL_ATTRIBUTES,
];

/// Runs `getAttribute <key handle> <attribute id> [<filename>]`.
fn get(context: &mut Context<'_>, words: &[Word]) -> LineOutcome {
    let [handle, attribute_id, optional_file @ ..] = words else { return context.show_usage() };
    let Ok(handle) = handle.parse().map(Handle) else { return context.show_usage() };
    let Ok(attribute_id) = attribute_id.parse() else { return context.show_usage() };
    let file = optional_file.first();

    let mut text = String::new();
    let outcome = context.send_to_each_with(
        |request| request.get_attribute(handle, attribute_id),
        |context, server, dump| {
            let values = describe_dump(dump);
            text += &format!("Attribute Value on {}:\n{values}\n", context.server_name(server));
        },
    );

    let outcome = context.write_or_print(outcome, &text, file);
    // A recording includes the contents of the file.
    if outcome.is_success()
        && let Some(file) = file
        && let Some(recorder) = context.console.recorder()
    {
        recorder.show_file(std::path::Path::new(file.as_str()));
    }
    outcome
}

fn describe_dump(dump: AttributeDump) -> String {
    match dump {
        AttributeDump::One(attribute, value) => describe(&(attribute, value)),
        AttributeDump::All(attributes) => attributes.iter().map(describe).collect(),
    }
}

fn list(context: &mut Context<'_>, _words: &[Word]) -> LineOutcome {
    // The later list has room for every attribute, plus `OBJ_ATTR_ALL`.
    debug_assert!(ATTRIBUTES.len() < LATER_ATTRIBUTES.len());
    let numbers = match context.servers.wording {
        Wording::FirstAws => FIRST_ATTRIBUTES,
        Wording::Aws | Wording::Azure => LATER_ATTRIBUTES,
    };

    let mut text =
        String::from("\nFollowing are the possible attribute values for getAttribute:\n\n");
    for &number in numbers {
        let name = Attribute::from_number(number).map_or("OBJ_ATTR_ALL", Attribute::name);
        text += &format!("      {name:<32}= {number}\n");
    }
    context.print(&text);
    LineOutcome::Ran(ReturnCode::SUCCESS)
}

fn describe((attribute, value): &(Attribute, AttributeValue)) -> String {
    let value = match value {
        AttributeValue::Byte(byte) => format!("0x{byte:08x}"),
        AttributeValue::Number(number) => format!("0x{number:08x}"),
        AttributeValue::Text(text) => escape_controls(text),
        AttributeValue::Integer(value) | AttributeValue::Bytes(value) => {
            String::from("0x") + &hexadecimal::encode(value)
        }
    };
    format!("{}\n{value}\n", attribute.name())
}
