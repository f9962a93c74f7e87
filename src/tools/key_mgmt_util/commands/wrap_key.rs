//! `wrapKey`, and the flags that it shares with `unWrapKey`.

use std::io;
use std::path::Path;

use super::prelude::*;
use super::{key_flags, output_file};
use crate::files::write_file::{NewFile, Readers, is_same_file};
use crate::tools::common::differences::is_generated_rsa_private_key;
use crate::tools::key_mgmt_util::language::WRAPPING_KEY as WRAPPING_AES_KEY;
use kmu_cluster_setup::run::journal::Difference;
use kmu_hsm::crypto::wrap::{DEFAULT_IV, Hash, Mechanism};
use kmu_hsm::key::Class;
use kmu_hsm::settings::{Firmware, Vendor};
use kmu_hsm::{WrapKey, WrapMechanism, WrappedKey};

static KEY: Flag<Handle> = Flag::required(
    "-k",
    "<key to be wrapped>",
    "key to be wrapped (-k) is missing.",
    &["Handle of the key to wrap"],
    read::handle,
)
.classes(&[Class::Private, Class::Secret]);

static WRAPPING_KEY: Flag<Handle> = key_flags::EXPORT_KEY
    .if_missing("wrapping Key handle (-w) is missing.")
    .explained(&["Handle of the key that wraps it; 4 is the HSM's own"])
    .classes(&[Class::Public, Class::Secret])
    .repeatable();

static OUTPUT: Flag<PathBuf> = Flag::required(
    "-out",
    "<wrapped key file>",
    "Wrapped Key File (-out) is missing.",
    &["File to write the wrapped key to"],
    read::path,
)
.output();

pub const MECHANISMS: Choices = &[
    ("4", "AES_KEY_WRAP_PAD_PKCS5"),
    ("5", "NIST_AES_WRAP_NO_PAD"),
    ("6", "NIST_AES_WRAP_PAD"),
    ("7", "RSA_AES"),
    ("8", "RSA_OAEP"),
    ("9", "NIST_TDEA_WRAP"),
    ("10", "AES_GCM"),
    ("11", "CLOUDHSM_AES_GCM"),
    ("12", "RSA_PKCS"),
];

/// Marks a choice in the help if it is the default.
pub fn default_mark(value: &str, default: &str) -> &'static str {
    if value == default { ", the default" } else { "" }
}

static MECHANISM: Flag<Mechanism> =
    Flag::optional("-m", "<mechanism>", &["Mechanism:"], read_mechanism)
        .choices(MECHANISMS, |value, name| {
            format!("\n{value:<2} = {name}{}", default_mark(value, "4"))
        })
        .default("none as `aws-3`, otherwise 4");

/// Parses a mechanism number. If `word` isn't a known mechanism, the command prints its help.
pub fn read_mechanism(word: &str) -> Result<Mechanism, Rejection> {
    let number = read::integer(word).map_err(|_| Rejection::ShowHelp)?;
    Mechanism::from_number(number).ok_or(Rejection::ShowHelp)
}

pub static HASH: Flag<Hash> =
    Flag::optional("-t", "<hash type>", &["Hash of RSA_AES and RSA_OAEP:"], |word| {
        let number = read::integer(word).map_err(|_| Rejection::ShowHelp)?;
        Hash::from_number(number).ok_or(Rejection::ShowHelp)
    })
    .choices(
        &[("2", "SHA1"), ("3", "SHA256"), ("4", "SHA384"), ("5", "SHA512"), ("6", "SHA224")],
        |value, name| {
            let begin = if value == "2" { "\n" } else { " " };
            format!("{begin}{value} = {name}{};", default_mark(value, "2"))
        },
    )
    .default("2");

pub static ADDITIONAL_DATA: Flag<FileContent> = Flag::optional(
    "-aad",
    "<additional authenticated data file>",
    &["File with additional data that the GCM mechanisms authenticate"],
    read::file,
)
.default("none");

pub static NO_HEADER: Flag<()> =
    Flag::switch("-noheader", &["Without kmu's header: the bare wrapped key of other tools"]);

pub static IV: Flag<Vec<u8>> = Flag::optional(
    "-i",
    "<wrapping IV>",
    &["Initialization vector of mechanisms 4 and 5: 8 bytes in hexadecimal"],
    |word| match read::hexadecimal(word) {
        Ok(iv) if iv.len() == 8 => Ok(iv),
        _ => Err(Rejection::error("Invalid IV length, 8 bytes are needed.")),
    },
)
.takes("16 hexadecimal digits")
.default("a6a6a6a6a6a6a6a6");

/// The output file for the IV that the HSM generates.
static IV_OUTPUT: Flag<PathBuf> = Flag::optional(
    "-iv_file",
    "<IV file>",
    &["File to write the IV of AES_GCM to, when there is no header"],
    read::path,
)
.output()
.default("none");

pub static TAG_LENGTH: Flag<u8> = Flag::optional(
    "-tag_size",
    "<number of tag bytes>",
    &["Bytes of the tag of the GCM mechanisms: 8 or 12 to 16, the default"],
    |word| read_tag_length(word, 8),
)
.numbers(&[8..=8, 12..=16])
.takes("{}, or {}")
.default("16");

/// Parses a tag length that GCM allows (SP 800-38D, section 5.2.1.2) and that is at least `minimum`
/// bytes.
pub fn read_tag_length(word: &str, minimum: u32) -> Result<u8, Rejection> {
    match read::integer(word) {
        Ok(length @ (4 | 8 | 12..=16)) if length >= minimum => Ok(length as u8),
        _ => Err(Rejection::error("Invalid value for -tag_size.")),
    }
}

pub static COMMAND: Command = Command {
    names: &["wrapKey"],
    group: Group::Transfer,
    operation: Operation::Use,
    summary: &["Wraps a key from from HSM using the specified handle"],
    purpose: &["Writes a key of yours, encrypted under another key, to a file."],
    flags: &[
        &KEY, &WRAPPING_KEY, &OUTPUT, &MECHANISM, &HASH, &ADDITIONAL_DATA, &NO_HEADER, &IV,
        &IV_OUTPUT, &TAG_LENGTH,
    ],
    required: &[&WRAPPING_KEY, &KEY, &OUTPUT],
    syntax: &[
        "Syntax: wrapKey -h -k <key to be wrapped> -w <wrapping key handle> \
         -out <wrapped key file>",
        "                [-m <mechanism>] [-t <hash type>] \
         [-aad <additional authenticated data file>]",
        "                [-noheader] [-i <wrapping IV>] [-iv_file <IV file>] \
         [-tag_size <number of tag bytes>]",
    ],
    column: 13,
    ending: Ending::EmptyLine,
    example: Example::new(&[
        LOGIN,
        AES_KEY,
        WRAPPING_AES_KEY,
        "wrapKey -k 6 -w 7 -out wrapped.key",
    ]),
    ..Command::new(wrap)
};

/// Builds the mechanism from the flags. `iv` overrides `-i`.
pub fn wrap_mechanism(arguments: &Arguments, iv: Option<Vec<u8>>) -> WrapMechanism {
    WrapMechanism {
        mechanism: arguments.get(&MECHANISM).unwrap_or(Mechanism::AesKeyWrapPadPkcs5),
        hash: arguments.get(&HASH).unwrap_or(Hash::Sha1),
        initialization_vector: iv.or_else(|| arguments.get(&IV)),
        additional_data: arguments
            .get(&ADDITIONAL_DATA)
            .map(|file| file.content.to_vec())
            .unwrap_or_default(),
        tag_length: arguments.get(&TAG_LENGTH).unwrap_or(16),
    }
}

/// Checks that `-m` was given if it's required. AWS's Client SDK 3 (the `aws-3` profile) requires
/// it, while the other emulated clients have a default mechanism.
pub fn check_mechanism(context: &Context<'_>, is_given: bool) -> Result<(), Usage> {
    if is_given || !is_aws_3(context) {
        return Ok(());
    }
    Err(Usage::error("Wrapping mechanism (-m) is missing."))
}

/// Notes an IV that AWS's Client SDK 3 has refused since version 3.1.0.
pub fn note_custom_iv(context: &mut Context<'_>, how: &WrapMechanism) {
    let Some(iv) = &how.initialization_vector else { return };
    let is_refused = match how.mechanism {
        Mechanism::AesKeyWrapPadPkcs5 | Mechanism::NistAesWrapNoPad => *iv != DEFAULT_IV,
        Mechanism::NistAesWrapPad => true,
        _ => false,
    };
    if is_refused && is_aws_3(context) {
        context.note_difference(Difference::CustomIv);
    }
}

fn is_aws_3(context: &Context<'_>) -> bool {
    context.session.vendor() == Vendor::Aws && context.session.firmware() != Firmware::First
}

/// Returns a warning if `-aad` or `-iv_file` was given but has no effect with `mechanism`. The real
/// client ignores them silently.
pub fn ignored_flags(arguments: &Arguments, mechanism: Mechanism) -> Option<String> {
    let warning = |flag: &str| format!("{flag} has no effect with this mechanism");
    let authenticates = matches!(mechanism, Mechanism::AesGcm | Mechanism::CloudHsmAesGcm);

    let mut warnings = Vec::new();
    if arguments.has(&ADDITIONAL_DATA) && !authenticates {
        warnings.push(warning(ADDITIONAL_DATA.declaration.name));
    }
    if arguments.has(&IV_OUTPUT) && mechanism != Mechanism::AesGcm {
        warnings.push(warning(IV_OUTPUT.declaration.name));
    }
    if warnings.is_empty() { None } else { Some(warnings.join("; ")) }
}

fn wrap(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    check_mechanism(context, arguments.has(&MECHANISM))?;
    let key_file = arguments.required(&OUTPUT)?;
    let how = wrap_mechanism(arguments, None);
    let iv_file = checked_iv_file(arguments, how.mechanism, &key_file)?;
    let request = WrapKey {
        key: arguments.required(&KEY)?,
        wrapping_key: arguments.required(&WRAPPING_KEY)?,
        how,
        header: !arguments.has(&NO_HEADER),
    };

    let needs_luck = depends_on_luck(context, &request);
    let answer = context.begin().wrap_key(&request);
    let mut status = answer.status;
    if let Some(wrapped) = &answer.value {
        context.console.note_wrapped_key(request.key);
        note_custom_iv(context, &request.how);
        if needs_luck {
            context.note_difference(Difference::UnpaddedRsaWrap);
        }

        let outputs = outputs_for(wrapped, &key_file, iv_file.as_deref());
        if let Err((path, error)) = write_together(&outputs) {
            output_file::fail(&mut status, path, &error);
        }
    }

    // With nothing else to report, warn about flags that had no effect.
    if status.code.is_success() && status.detail.is_none() {
        status.detail = ignored_flags(arguments, request.how.mechanism);
    }
    let wrapped_length = answer.value.map_or(0, |wrapped| wrapped.length);
    context.end(&Reply::KeyWrapped(status, key_file, wrapped_length))
}

/// Whether `request` wraps a generated RSA private key without padding. Call this before the
/// request, which may trigger a fault that makes the key unreadable.
fn depends_on_luck(context: &mut Context<'_>, request: &WrapKey) -> bool {
    if request.how.mechanism != Mechanism::NistAesWrapNoPad {
        return false;
    }
    let key = context.session.begin_without_fault().describe_key(request.key).value;
    key.is_some_and(|key| is_generated_rsa_private_key(&key))
}

/// Returns the path in `-iv_file`. Fails if it is needed but missing, or is `key_file` too.
fn checked_iv_file(
    arguments: &Arguments,
    mechanism: Mechanism,
    key_file: &Path,
) -> Result<Option<PathBuf>, Usage> {
    let iv_file = arguments.get(&IV_OUTPUT);
    let needs_iv_file = mechanism == Mechanism::AesGcm && arguments.has(&NO_HEADER);
    if needs_iv_file && iv_file.is_none() {
        return Err(Usage::error("IV file (-iv_file) is missing for AES_GCM without header."));
    }
    if iv_file.as_ref().is_some_and(|path| is_same_file(path, key_file)) {
        return Err(Usage::error("IV file (-iv_file) and wrapped key file (-out) are the same."));
    }
    Ok(iv_file)
}

/// The files to write: the wrapped key, and the IV if the HSM generated one and it has a path.
fn outputs_for<'a>(
    wrapped: &'a WrappedKey,
    key_file: &'a Path,
    iv_file: Option<&'a Path>,
) -> Vec<Output<'a>> {
    let mut outputs = vec![Output { path: key_file, content: &wrapped.file }];
    if let Some(iv) = &wrapped.drawn_vector
        && let Some(path) = iv_file
    {
        outputs.push(Output { path, content: iv });
    }
    outputs
}

/// A file to write.
struct Output<'a> {
    path: &'a Path,
    content: &'a [u8],
}

/// Writes every file before it commits any, because a wrapped key and its IV are useless without
/// each other. The error includes the path that failed.
fn write_together<'a>(outputs: &[Output<'a>]) -> Result<(), (&'a Path, io::Error)> {
    let mut files = Vec::new();
    for output in outputs {
        let file = NewFile::open(output.path, Readers::Unrestricted)
            .map_err(|error| (output.path, error))?;
        files.push((file, output));
    }

    // Write to streams last: unlike an uncommitted file, a stream can't be rolled back.
    files.sort_by_key(|(file, _)| matches!(file, NewFile::Stream(_)));
    for (file, output) in &mut files {
        file.write(output.content).map_err(|error| (output.path, error))?;
    }

    for (file, output) in files {
        file.commit().map_err(|error| (output.path, error))?;
    }
    Ok(())
}
