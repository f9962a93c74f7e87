//! The `unWrapKey` command.

use super::new_key_flags::{
    self, ATTEST_ONCE, ID, M_VALUE, MINIMUM_SERVERS, NON_EXTRACTABLE, SESSION,
};
use super::new_key_flags::{KEY_TYPES, TIMEOUT, USERS, format_choice};
use super::prelude::*;
use super::wrap_key::{
    self, ADDITIONAL_DATA, HASH, IV, MECHANISMS, NO_HEADER, check_mechanism, default_mark,
    ignored_flags, note_custom_iv, read_mechanism, wrap_mechanism,
};
use super::{finish, key_flags};
use crate::tools::common::error_hints;
use crate::tools::key_mgmt_util::language::WRAPPING_KEY as WRAPPING_AES_KEY;
use kmu_hsm::crypto::wrap::Mechanism;
use kmu_hsm::key::Class;
use kmu_hsm::{Described, Status, UnwrapKey};

static UNWRAPPING_KEY: Flag<Handle> = key_flags::IMPORT_KEY
    .explained(&["Handle of the key that unwraps it; 4 is the HSM's own"])
    .classes(&[Class::Private, Class::Secret]);

pub static FILE: Flag<FileContent> = Flag::required(
    "-f",
    "<key file name>",
    "Key filename (-f) is missing.",
    &["File with the wrapped key"],
    read::file,
);

static MECHANISM: Flag<Mechanism> =
    Flag::optional("-m", "<mechanism>", &["\tMechanism:"], read_mechanism)
        .choices(MECHANISMS, |value, name| {
            format!("\n\t       {value:<2} = {name}{}", default_mark(value, "4"))
        })
        .default("the header's; without one, none as `aws-3`, otherwise 4");

static IV_FILE: Flag<FileContent> = Flag::optional(
    "-iv_file",
    "<IV file>",
    &["File with the IV of AES_GCM, when there is no header"],
    read::file,
)
.default("none");

/// `-tag_size`, the GCM tag length in bytes. Unlike `wrapKey`, `unWrapKey` accepts 4, because
/// existing files might have such tags.
static TAG_LENGTH: Flag<u8> = wrap_key::TAG_LENGTH
    .explained(&["Bytes of the tag of the GCM mechanisms: 4, 8 or 12 to 16, the default"])
    .read_by(|word| wrap_key::read_tag_length(word, 4))
    .numbers(&[4..=4, 8..=8, 12..=16])
    .takes("{}, {}, or {}");

static CLASS: Flag<u32> =
    Flag::optional("-kc", "<key class>", &["Class of a key without header:"], read::integer)
        .choices(&[("3", "private"), ("4", "secret")], |value, name| {
            format_choice(value, name, &[], "")
        })
        .default("the header's");

static KEY_TYPE: Flag<u32> =
    Flag::optional("-kt", "<key type>", &["Type of a key without header:"], read::integer)
        .choices(KEY_TYPES, |value, name| format_choice(value, name, &["18"], "\n"))
        .default("the header's");

/// `-l`, the new key's label. It defaults to the label in the header of the wrapped key file, so
/// it's required with `-noheader`.
static LABEL: Flag<kmu_hsm::names::Label> = Flag::optional(
    "-l",
    "<label>",
    &["Label of the key; the header's is the default"],
    read::label,
)
.default("the header's");

pub static COMMAND: Command = Command {
    names: &["unWrapKey"],
    group: Group::Transfer,
    operation: Operation::Create,
    summary: &["UnWraps a key into HSM using the specified handle"],
    purpose: &["Stores a key from a file, encrypted under a key of the HSM, on the HSM."],
    flags: &[
        &FILE, &UNWRAPPING_KEY, &MECHANISM, &SESSION, &ATTEST_ONCE, &MINIMUM_SERVERS, &TIMEOUT,
        &HASH, &ADDITIONAL_DATA, &NO_HEADER, &IV, &IV_FILE, &TAG_LENGTH, &LABEL, &ID, &CLASS,
        &KEY_TYPE, &NON_EXTRACTABLE, &USERS, &M_VALUE,
    ],
    required: &[&UNWRAPPING_KEY, &FILE],
    checks: new_key_flags::CHECKS,
    syntax: &[
        "Syntax: unWrapKey -h -f <key file name> -w <wrapper key handle>",
        "                  [-sess] [-attest] [-m <mechanism>]",
        "                  [-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
        "                  [-t <hash type>] [-aad <additional authenticated data file>] \
         [-tag_size <number of tag bytes>]",
        "                  [-noheader] [-l <label>] [-id <key ID>] [-kc <key class>] \
         [-kt <key type>]",
        "                  [-i <wrapping IV>] [-iv_file <IV file>] [-nex] [-u <user-ids>] \
         [-m_value <0..8>]",
    ],
    column: 16,
    ending: Ending::EmptyLine,
    example: Example::new(&[
        LOGIN,
        AES_KEY,
        WRAPPING_AES_KEY,
        "wrapKey -k 6 -w 7 -out wrapped.key",
        "unWrapKey -f wrapped.key -w 7",
    ]),
    ..Command::new(unwrap)
};

fn unwrap(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    check_mechanism(context, arguments.has(&MECHANISM))?;
    let request = unwrap_request(arguments)?;

    let (step, mut answer) = context.begin().unwrap_key(&request);
    explain_base64(&mut answer.status, &request.wrapped);
    if answer.value.is_some() {
        note_custom_iv(context, &request.how);
    }

    let has_header = !arguments.has(&NO_HEADER);
    if has_header {
        return Ok(finish::key(context, arguments, KeyOrigin::Unwrap, answer, Reply::KeyCreated));
    }

    // Warn about flags that have no effect with the mechanism. Only here is the mechanism known,
    // because a header may name a different one than `request` does.
    if answer.status.code.is_success() && answer.status.detail.is_none() {
        answer.status.detail = ignored_flags(arguments, request.how.mechanism);
    }
    let reply = |created| Reply::BareKeyUnwrapped(created, step);
    Ok(finish::key(context, arguments, KeyOrigin::Unwrap, answer, reply))
}

/// Replaces the reason why `file` can't be unwrapped, if it is base64 text.
pub fn explain_base64(status: &mut Status, file: &[u8]) {
    if let Some(hint) = error_hints::base64_wrapped_key(status, file) {
        status.detail = Some(hint.to_owned());
    }
}

fn unwrap_request(arguments: &Arguments) -> Result<UnwrapKey, Usage> {
    let file = arguments.required(&FILE)?;
    let label = arguments.get(&LABEL);
    let described =
        if arguments.has(&NO_HEADER) { Some(describe_bare_key(arguments)?) } else { None };
    let iv = arguments.get(&IV_FILE).map(|iv_file| iv_file.content.to_vec());

    Ok(UnwrapKey {
        wrapped: file.content.to_vec(),
        unwrapping_key: arguments.required(&UNWRAPPING_KEY)?,
        how: wrap_mechanism(arguments, iv),
        mechanism_given: arguments.has(&MECHANISM),
        described,
        labelled: label.is_some(),
        options: new_key_flags::options_with_label(arguments, label.unwrap_or_default()),
    })
}

/// Reads the flags that are required when there is no header to describe the key.
fn describe_bare_key(arguments: &Arguments) -> Result<Described, Usage> {
    if !arguments.has(&LABEL) {
        return Err(Usage::error("Key label (-l) is missing."));
    }
    let Some(class) = arguments.get(&CLASS) else {
        return Err(Usage::error("Key class (-kc) is missing."));
    };
    let Some(key_type) = arguments.get(&KEY_TYPE) else {
        return Err(Usage::error("Key type (-kt) is missing."));
    };
    Ok(Described { class, key_type })
}
