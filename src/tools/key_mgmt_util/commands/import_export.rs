//! Flags and steps shared by the commands that import and export secret key material.

use std::io;

use zeroize::Zeroizing;

use super::prelude::*;
use super::{finish, new_key_flags, output_file};
use crate::files::write_file::{NewFile, Readers};
use crate::tools::key_mgmt_util::reply::Exported;
use kmu_hsm::attribute::{Attribute, AttributeValue};
use kmu_hsm::key::Class;
use kmu_hsm::{AttributeDump, ImportKey, Incoming};

/// Advice for a missing `-w`, in commands that can't use the HSM's built-in wrapping key.
pub const AES_KEY_ADVICE: &str =
    "to generate an AES key, run genSymKey -t 31 -s 32 -l wrapping -sess";

/// `-wk`: a file with the raw wrapping key, so that the client can wrap the imported key locally.
pub static HOST_KEY: Flag<FileContent> = Flag::optional(
    "-wk",
    "<wrapping key file>",
    &["File with the bytes of the wrapping key, to wrap outside the HSM"],
    read::file_or_continue,
)
.takes("file of 16, 24 or 32 bytes")
.default("none: the HSM wraps");

pub static HOST_UNWRAPPING_KEY: Flag<FileContent> = HOST_KEY
    .shown_as("<unwrapping key file>")
    .explained(&["File with the bytes of the wrapping key, to unwrap outside the HSM"])
    .default("none: the HSM unwraps");

pub static KEY_FILE: Flag<PathBuf> = Flag::required(
    "-out",
    "<key file>",
    "Key File (-out) is missing.",
    &["File to write the key to"],
    read::path,
)
.output();

/// `-m` for export commands. It's repeatable, accepts any value, and has no effect.
pub static MECHANISM: Flag<String> = Flag::optional(
    "-m",
    "<wrapping mechanism>",
    &["Wrapping mechanism; the key leaves in the clear, so it has no effect"],
    read::text,
)
.choices(&[("4", "NIST_AES_WRAP")], |value, name| format!("\n{name} = {value}"))
.repeatable()
.valid(Valid::Any)
.takes("text")
.default("4");

/// Returns the AES key from the `-wk` file, if one was given. Shows an error and fails if the file
/// is unreadable or isn't the size of an AES key.
pub fn host_key(
    context: &mut Context<'_>,
    arguments: &Arguments,
    flag: &Flag<FileContent>,
) -> Result<Option<Zeroizing<Vec<u8>>>, ReturnCode> {
    let is_given = arguments.has(flag) || arguments.is_unreadable(flag);
    if !is_given {
        return Ok(None);
    }

    match arguments.get(flag) {
        Some(file) if matches!(file.content.len(), 16 | 24 | 32) => Ok(Some(file.content)),
        _ => {
            context.error("\nInvalid file. Should be an AES key\n", &[]);
            Err(ReturnCode::INVALID_INPUT)
        }
    }
}

/// Imports a key, shows the result and returns the command's return code. `host_key` is the AES key
/// from the `-wk` file. If it's given, the client uses it to wrap the incoming key locally.
pub fn import(
    context: &mut Context<'_>,
    arguments: &Arguments,
    origin: KeyOrigin,
    incoming: Incoming,
    wrapping_key: Handle,
    host_key: Option<Zeroizing<Vec<u8>>>,
) -> Result<ReturnCode, Usage> {
    let options = new_key_flags::options(arguments)?;
    let on_host = host_key.is_some();
    let (step, answer) =
        context.begin().import_key(&ImportKey { incoming, wrapping_key, host_key, options });

    let reply = |created| Reply::KeyImported(created, step, on_host);
    Ok(finish::key(context, arguments, origin, answer, reply))
}

pub type Encode = fn(Zeroizing<Vec<u8>>) -> Option<Zeroizing<Vec<u8>>>;

/// Exports `key` to a file and shows the result. `encode` converts the key to the file's format.
/// Returns the command's return code, which is an error if the key's class isn't `class`.
pub fn export(
    context: &mut Context<'_>,
    arguments: &Arguments,
    class: Class,
    key: Handle,
    wrapping_key: Handle,
    encode: Encode,
) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&KEY_FILE)?;
    let host_key = match host_key(context, arguments, &HOST_UNWRAPPING_KEY) {
        Ok(host_key) => host_key,
        Err(code) => return Ok(code),
    };

    let mut request = context.begin();
    if has_other_class(&request, key, class) {
        let class_name = if class == Class::Secret { "symmetric" } else { "private" };
        context.error("\n{i}{} is not a {} key\n", &[&key, &class_name]);
        return Ok(ReturnCode::INVALID_INPUT);
    }

    let on_host = host_key.is_some();
    let (step, answer) =
        request.export_key(key, wrapping_key, host_key.as_deref().map(Vec::as_slice));

    // `write_key` sets `opened` and `written` as it gets that far.
    let mut exported = Exported {
        class,
        step,
        on_host,
        status: answer.status,
        file,
        opened: false,
        written: false,
    };
    if let Some(content) = answer.value.and_then(encode)
        && let Err(error) = write_key(&mut exported, &content)
    {
        output_file::fail(&mut exported.status, &exported.file, &error);
    }
    context.end(&Reply::KeyExported(exported))
}

/// Whether `key` is known not to be of `class`. If its class can't be read, the export will report
/// that error.
fn has_other_class(hsm: &kmu_hsm::Admitted<'_>, key: Handle, class: Class) -> bool {
    match hsm.get_attribute(key, Attribute::Class.number()).value {
        Some(AttributeDump::One(_, AttributeValue::Byte(number))) => number != class.number(),
        _ => false,
    }
}

/// Writes the key file, and records in `exported` which steps succeeded.
fn write_key(exported: &mut Exported, content: &[u8]) -> io::Result<()> {
    let output = NewFile::open(&exported.file, Readers::Owner)?;
    exported.opened = true;
    output.write_and_commit(content)?;
    exported.written = true;
    Ok(())
}
