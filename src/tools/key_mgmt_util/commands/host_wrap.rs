//! The `aesWrapUnwrap` and `aesUnwrapPkcs8Buffer` commands.

use super::import_export::AES_KEY_ADVICE;
use super::output_file;
use super::prelude::*;
use super::unwrap_key::explain_base64;
use crate::files::write_file::Readers;
use crate::shell::input::words::{Word, asks_for_help};
use crate::tools::key_mgmt_util::language::AnyFlag;
use crate::tools::key_mgmt_util::reply::HostWrapped;
use kmu_hsm::HostWrap;
use kmu_hsm::key::Class;

/// The maximum size in bytes of a file to wrap.
const MAX_LENGTH: usize = 4096;

/// The maximum size in bytes of a file to unwrap. Wrapping adds padding and an integrity check.
const MAX_WRAPPED_LENGTH: usize = MAX_LENGTH + 16;

static FILE: Flag<FileContent> = Flag::required(
    "-f",
    "<file to wrap/unwrap>",
    "file to be wrapped/unwrapped (-f) is missing.",
    &["File to wrap or unwrap, up to 4 KiB"],
    read::file,
)
.takes("file of 1 to 4096 bytes; up to 4112 to unwrap");

static WRAPPED_FILE: Flag<FileContent> = Flag::required(
    "-f",
    "<file to unwrap>",
    "file to be unwrapped (-f) is missing.",
    &["File to unwrap, up to 4 KiB"],
    read::file,
)
.takes("file of 16 to 4112 bytes");

static KEY: Flag<Handle> = Flag::required(
    "-w",
    "<wrapping/unwrapping key handle>",
    "Handle of wrapping Key (-w) is missing.",
    &["Handle of the AES key"],
    read::handle,
)
.classes(&[Class::Secret])
.advice(AES_KEY_ADVICE);

static UNWRAPPING_KEY: Flag<Handle> =
    KEY.shown_as("<unwrapping key handle>").if_missing("Handle of unwrapping Key (-w) is missing.");

static MODE: Flag<HostWrap> = Flag::required(
    "-m",
    "<wrap/unwrap mode>",
    "wrapping or unwrapping mode (-m) is missing.",
    &["What to do:"],
    read_mode,
)
.choices(&[("1", "wrap"), ("0", "unwrap")], |value, name| format!("\n {name} - {value}"))
.numbers(&[0..=0, 1..=1]);

static IV: Flag<Vec<u8>> = Flag::optional(
    "-i",
    "<wrapping IV>",
    &["Initialization vector: 8 bytes in hexadecimal"],
    read::iv,
)
.takes("16 hexadecimal digits")
.default("a6a6a6a6a6a6a6a6");

static OUTPUT: Flag<PathBuf> = Flag::optional(
    "-out",
    "<file to write the wrapped/unwrapped data out>",
    &["File to write the result to; wrapped_key or unwrapped_key is the default"],
    read::path,
)
.output()
.default("wrapped_key or unwrapped_key");

static UNWRAPPED_OUTPUT: Flag<PathBuf> = Flag::optional(
    "-out",
    "<file to write the unwrapped data out>",
    &["File to write the result to; unwrapped_key is the default"],
    read::path,
)
.output()
.default("unwrapped_key");

pub static WRAP_UNWRAP: Command = Command {
    names: &["aesWrapUnwrap"],
    group: Group::Crypto,
    operation: Operation::Use,
    summary: &["Does NIST AES Wrap/Unwrap"],
    purpose: &["Wraps or unwraps a file with an AES key of the HSM."],
    flags: &[&KEY, &FILE, &MODE, &IV, &OUTPUT],
    // `-m` is required too, but `wrap_or_unwrap` checks for it. That way, the warning about a
    // missing `-i` is printed before the error about a missing `-m`.
    required: &[&FILE, &KEY],
    syntax: &[
        "Syntax: aesWrapUnwrap -h -f <file to wrap/unwrap> -w <wrapping/unwrapping key handle> \
         -m <wrap/unwrap mode> ",
        "\t\t      [-i <wrapping IV>] [-out <file to write the wrapped/unwrapped data out>]",
    ],
    column: 13,
    example: Example::new(&[
        LOGIN,
        AES_KEY,
        "exSymKey -k 6 -w 4 -out aes.key",
        "aesWrapUnwrap -f aes.key -w 6 -m 1 -out wrapped.key",
    ]),
    default_output: |words| default_output(&WRAP_UNWRAP, words, None),
    ..Command::new(wrap_or_unwrap)
};

pub static UNWRAP_PKCS8: Command = Command {
    names: &["aesUnwrapPkcs8Buffer"],
    group: Group::Crypto,
    operation: Operation::Use,
    summary: &["Does NIST AES Unwrap of a PKCS8 buffer"],
    purpose: &["Unwraps a file, such as a wrapped private key, with an AES key of the HSM."],
    flags: &[&UNWRAPPING_KEY, &WRAPPED_FILE, &IV, &UNWRAPPED_OUTPUT],
    required: &[&WRAPPED_FILE, &UNWRAPPING_KEY],
    syntax: &[
        "Syntax: aesUnwrapPkcs8Buffer -h -f <file to unwrap> -w <unwrapping key handle>",
        "\t\t      [-i <wrapping IV>] [-out <file to write the unwrapped data out>]",
    ],
    column: 13,
    example: Example::new(&[
        LOGIN,
        AES_KEY,
        EC_PAIR,
        "wrapKey -k 8 -w 6 -out wrapped.key -m 4 -noheader",
        "aesUnwrapPkcs8Buffer -f wrapped.key -w 6 -out private.der",
    ]),
    default_output: |words| default_output(&UNWRAP_PKCS8, words, Some(HostWrap::Unwrap)),
    ..Command::new(unwrap_pkcs8)
};

fn read_mode(word: &str) -> Result<HostWrap, Rejection> {
    match word {
        "1" => Ok(HostWrap::Wrap),
        "0" => Ok(HostWrap::Unwrap),
        _ => Err(Rejection::error("wrapping or unwrapping mode should be 0 or 1.")),
    }
}

fn default_name(direction: HostWrap) -> &'static str {
    match direction {
        HostWrap::Wrap => "wrapped_key",
        HostWrap::Unwrap => "unwrapped_key",
    }
}

/// Returns the file that `command` writes if `words` have no `-out`, even if they are otherwise
/// invalid. `direction` is `None` if `-m` chooses it.
fn default_output(
    command: &Command,
    words: &[Word],
    mut direction: Option<HostWrap>,
) -> Option<&'static str> {
    for argument in command.walk(words) {
        let word = argument.word.as_str();
        if word == OUTPUT.declaration().name || asks_for_help(word) {
            return None;
        }
        if direction.is_none() && word == MODE.declaration().name {
            direction = read_mode(argument.value?).ok();
        }
    }
    direction.map(default_name)
}

/// Returns the input file, or an error if it exceeds the size limit for `direction`.
fn checked_input(
    arguments: &Arguments,
    flag: &Flag<FileContent>,
    direction: Option<HostWrap>,
) -> Result<FileContent, Usage> {
    let file = arguments.required(flag)?;
    let limit = if direction == Some(HostWrap::Unwrap) { MAX_WRAPPED_LENGTH } else { MAX_LENGTH };
    if file.content.len() > limit {
        return Err(Usage::error(format!("{} is longer than {limit} bytes.", file.path.display())));
    }
    Ok(file)
}

fn wrap_or_unwrap(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    // An oversized file is reported before a missing mode.
    let file = checked_input(arguments, &FILE, arguments.get(&MODE))?;
    warn_of_default_iv(context, arguments);

    let direction = arguments.required(&MODE)?;
    let key = arguments.required(&KEY)?;
    let output = arguments.get(&OUTPUT).unwrap_or_else(|| default_name(direction).into());

    let wrapped = convert_file(context, arguments, direction, key, &file, output);
    context.end(&Reply::HostWrapped(wrapped))
}

fn unwrap_pkcs8(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = checked_input(arguments, &WRAPPED_FILE, Some(HostWrap::Unwrap))?;
    warn_of_default_iv(context, arguments);
    let key = arguments.required(&UNWRAPPING_KEY)?;
    let output =
        arguments.get(&UNWRAPPED_OUTPUT).unwrap_or_else(|| default_name(HostWrap::Unwrap).into());

    let unwrapped = convert_file(context, arguments, HostWrap::Unwrap, key, &file, output);
    context.end(&Reply::HostWrapped(HostWrapped { pkcs8: true, ..unwrapped }))
}

fn warn_of_default_iv(context: &mut Context<'_>, arguments: &Arguments) {
    if !arguments.has(&IV) {
        context.warn(
            "\n{i}Warning: IV (-i) is missing.\n\
             {i}{i} 0xA6A6A6A6A6A6A6A6 is considered as default IV\n",
            &[],
        );
    }
}

/// Wraps or unwraps `input` with `key`, and writes the result to `file`.
fn convert_file(
    context: &mut Context<'_>,
    arguments: &Arguments,
    direction: HostWrap,
    key: Handle,
    input: &FileContent,
    file: PathBuf,
) -> HostWrapped {
    let iv = arguments.get(&IV);
    let answer = context.begin().wrap_on_host(direction, key, iv.as_deref(), &input.content);

    let mut status = answer.status;
    explain_base64(&mut status, &input.content);
    // An unwrapped key is plaintext, so only the file's owner may read it.
    let readers = if direction == HostWrap::Wrap { Readers::Unrestricted } else { Readers::Owner };
    output_file::write(&mut status, &file, answer.value.as_deref(), readers);
    HostWrapped { direction, pkcs8: false, status, result: answer.value, file }
}
