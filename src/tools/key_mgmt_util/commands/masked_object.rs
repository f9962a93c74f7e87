//! The `extractMaskedObject` and `insertMaskedObject` commands.

use super::key_flags::OBJECT;
use super::new_key_flags::{MINIMUM_SERVERS, TIMEOUT};
use super::prelude::*;
use super::{finish, output_file};
use crate::files::write_file::Readers;

static OUTPUT: Flag<PathBuf> = Flag::required(
    "-out",
    "<masked object file>",
    "Masked Object File (-out) is missing.",
    &["File to write the masked object to"],
    read::path,
)
.output();

static FILE: Flag<FileContent> = Flag::required(
    "-f",
    "<filename>",
    "File name (-f) is missing.",
    &["File with a masked object"],
    read::file,
);

pub static INSERT: Command = Command {
    names: &["insertMaskedObject"],
    group: Group::Masked,
    operation: Operation::Create,
    summary: &["Inserts a masked object"],
    purpose: &["Stores the key of a masked object, with all that belongs to it, on the HSM."],
    flags: &[&FILE, &MINIMUM_SERVERS, &TIMEOUT],
    required: &[&FILE],
    syntax: &[
        "Syntax: insertMaskedObject -h -f <filename> ",
        "\t\t\t   [-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
    ],
    column: 16,
    example: Example::new(&[
        LOGIN,
        AES_KEY,
        "extractMaskedObject -o 6 -out masked",
        "deleteKey -k 6",
        "insertMaskedObject -f masked",
    ]),
    ..Command::new(insert)
};

pub static EXTRACT: Command = Command {
    names: &["extractMaskedObject"],
    group: Group::Masked,
    operation: Operation::Use,
    summary: &["Extracts a masked object"],
    purpose: &["Writes a key of yours, encrypted so that only its cluster reads it, to a file."],
    flags: &[&OBJECT, &OUTPUT],
    required: &[&OBJECT, &OUTPUT],
    syntax: &["Syntax: extractMaskedObject -h -o <object handle> -out <masked object file>"],
    column: 13,
    ending: Ending::EmptyLine,
    example: Example::new(&[LOGIN, AES_KEY, "extractMaskedObject -o 6 -out masked"]),
    ..Command::new(extract)
};

fn insert(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let masked = arguments.required(&FILE)?.content;
    let minimum_servers = arguments.get(&MINIMUM_SERVERS).unwrap_or(0);
    let mut answer = context.begin().insert_masked_object(&masked, minimum_servers);

    // The code's own message blames "this key", although the command names none.
    if answer.status.code == ReturnCode::UNWRAP_FAILED {
        let cause = "the file is damaged, or isn't a masked object from this cluster";
        answer.status.detail = Some(cause.to_owned());
    }
    Ok(finish::key(context, arguments, KeyOrigin::InsertMasked, answer, Reply::KeyCreated))
}

fn extract(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&OUTPUT)?;
    let answer = context.begin().extract_masked_object(arguments.required(&OBJECT)?);
    let mut status = answer.status;
    output_file::write(&mut status, &file, answer.value, Readers::Unrestricted);
    context.end(&Reply::MaskedObjectExtracted(status, file))
}
