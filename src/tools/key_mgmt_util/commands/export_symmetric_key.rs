//! The `exSymKey` command.

use super::import_export::{HOST_UNWRAPPING_KEY, KEY_FILE, MECHANISM, export};
use super::key_flags;
use super::prelude::*;
use kmu_hsm::key::Class;

static KEY: Flag<Handle> = Flag::required(
    "-k",
    "<key to export>",
    "Handle of key to export (-k) is missing.",
    &["Handle of the key to export"],
    read::handle,
)
.classes(&[Class::Secret]);

static WRAPPING_KEY: Flag<Handle> = key_flags::EXPORT_KEY
    .shown_as("<wrapping key>")
    .if_missing("Handle of wrapping Key (-w) is missing.");

pub static COMMAND: Command = Command {
    names: &["exSymKey"],
    group: Group::Transfer,
    operation: Operation::Use,
    summary: &["Exports a Symmetric key"],
    purpose: &["Writes the bytes of a symmetric key of yours to a file."],
    flags: &[&WRAPPING_KEY, &KEY, &MECHANISM, &KEY_FILE, &HOST_UNWRAPPING_KEY],
    required: &[&KEY, &WRAPPING_KEY, &KEY_FILE],
    syntax: &[
        "Syntax: exSymKey -h -w <wrapping key> -k <key to export> -out <key file>",
        "                 [-m <wrapping mechanism>] [-wk <unwrapping key file>]",
    ],
    column: 12,
    ending: Ending::EmptyLine,
    example: Example::new(&[LOGIN, AES_KEY, "exSymKey -k 6 -w 4 -out aes.key"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let key = arguments.required(&KEY)?;
    let wrapping_key = arguments.required(&WRAPPING_KEY)?;
    // The file holds the key's raw bytes, so `Some` serves as the encoder.
    export(context, arguments, Class::Secret, key, wrapping_key, Some)
}
