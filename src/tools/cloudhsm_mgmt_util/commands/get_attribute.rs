//! The `getAttribute` and `listAttributes` commands.

use super::prelude::*;
use crate::hexadecimal;
use crate::shell::output::escape::escape_controls;
use crate::tools::cloudhsm_mgmt_util::wording::Wording;
use kmu_hsm::AttributeDump;
use kmu_hsm::attribute::{ALL_ATTRIBUTES, ATTRIBUTES, Attribute, AttributeValue};

pub static GET: Command = Command::new(
    "getAttribute",
    &[HANDLE, ATTRIBUTE, OPTIONAL_FILE.shown_as("filename")],
    |context, words| {
        let (Ok(handle), Ok(number)) = (words[0].parse().map(Handle), words[1].parse()) else {
            return context.show_usage();
        };
        let mut text = String::new();
        let outcome = context.send_to_each_with(
            |request| request.get_attribute(handle, number),
            |context, number, dump| {
                let values = match dump {
                    AttributeDump::One(attribute, value) => vec![(attribute, value)],
                    AttributeDump::All(values) => values,
                };
                let values: String = values.iter().map(describe).collect();
                text += &format!("Attribute Value on {}:\n{values}\n", context.server_name(number));
            },
        );
        let outcome = context.write_or_print(outcome, &text, words.get(2));
        if let Some(file) = words.get(2).filter(|_| outcome.is_success())
            && let Some(recorder) = context.console.recorder()
        {
            recorder.show_file(std::path::Path::new(file.as_str()));
        }
        outcome
    },
);

pub static LIST: Command = Command::new("listAttributes", &[], |context, _| {
    // These are the attribute numbers to list. AWS's `cloudhsm_mgmt_util` printed `first` until
    // about 2019. Newer versions and Azure's print `later`.
    let first = [0, 1, 2, 3, 256, 260, 261, 262, 263, 264, 266, 355, 288, 289, 290, 353, 354, 371];
    let later = [
        0, 1, 2, 3, 134, 256, 258, 259, 260, 261, 262, 263, 264, 266, 268, 355, 288, 289, 290, 353,
        354, 356, 357, 370, 371, 528, 1_073_742_353, 1_073_742_354, ALL_ATTRIBUTES,
    ];
    let numbers = match context.servers.wording {
        Wording::FirstAws => &first[..],
        Wording::Aws | Wording::Azure => &later[..],
    };
    let name = |number: u32| Attribute::from_number(number).map_or("OBJ_ATTR_ALL", Attribute::name);
    let rows: String =
        numbers.iter().map(|number| format!("      {:<32}= {number}\n", name(*number))).collect();
    context.print(&format!(
        "\nFollowing are the possible attribute values for getAttribute:\n\n{rows}"
    ));
    debug_assert!(ATTRIBUTES.len() < later.len());
    Outcome::Ran(ReturnCode::SUCCESS)
});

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
