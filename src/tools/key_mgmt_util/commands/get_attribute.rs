//! The `getAttribute` command.

use super::key_flags;
use super::new_key_flags::ATTEST_ONCE;
use super::prelude::*;
use crate::files::write_file::{Readers, write_file};
use crate::tools::key_mgmt_util::language::ValueHint;
use crate::tools::key_mgmt_util::reply::AttributesRead;
use kmu_hsm::attestation::attested_code;
use kmu_hsm::attribute::AttributeNumber;

static OBJECT: Flag<Handle> = key_flags::OBJECT.shown_as("<object Handle>");

static ATTRIBUTE: Flag<AttributeNumber> = Flag::required(
    "-a",
    "<attribute>",
    "Attribute ID (-a) is missing.",
    &["Number of the attribute; 512 stands for all of them"],
    read::integer,
)
.valid(Valid::Attribute)
.takes("a number from listAttributes, or 512")
.hint(ValueHint::Attribute);

static FILE: Flag<PathBuf> = Flag::required(
    "-out",
    "<attribute file>",
    "Attribute File (-out) is missing.",
    &["File to write the attribute to"],
    read::path,
)
.output();

pub static COMMAND: Command = Command {
    names: &["getAttribute"],
    group: Group::KeyManagement,
    summary: &["Reads an attribute from an object"],
    purpose: &["Writes an attribute of a key, or all of them, to a file."],
    flags: &[&OBJECT, &ATTRIBUTE, &FILE, &ATTEST_ONCE],
    required: &[&OBJECT, &ATTRIBUTE, &FILE],
    syntax: &[
        "Syntax: getAttribute -h -o <object Handle> -a <attribute> -out <attribute file> [-attest]",
    ],
    gap: 1,
    column: 16,
    ending: Ending::AttributesNote,
    example: Example::new(&[LOGIN, EC_PAIR, "getAttribute -o 7 -a 512 -out attributes.txt"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&FILE)?;
    let answer = context
        .begin()
        .get_attribute(arguments.required(&OBJECT)?, arguments.required(&ATTRIBUTE)?);

    let attestations = match &answer.value {
        Some(dump) if arguments.has(&ATTEST_ONCE) => {
            context.session.begin_without_fault().attest_attributes(dump)
        }
        _ => Vec::new(),
    };
    let mut status = answer.status;
    status.code = attested_code(status.code, &attestations);

    // Don't write the attributes if attestation failed.
    let dump = if status.code.is_success() { answer.value } else { None };
    if let Some(dump) = &dump {
        let content = context.presenter.attribute_file(dump);
        if let Err(error) = write_file(&file, &content, Readers::Unrestricted) {
            status.code = ReturnCode::OPEN_FILE;
            status.detail = Some(format!("{}: {error}", file.display()));
        }
    }

    let written = dump.is_some() && status.code.is_success();
    context.end(&Reply::AttributesRead(AttributesRead {
        status,
        dump,
        attestations,
        file,
        written,
    }))
}
