//! `unWrapKeyWithSize` imports a key wrapped by another tool, using flags to describe the key.

use super::key_flags;
use super::new_key_flags::{self, KEY_TYPES, LABEL, SESSION, format_choice};
use super::prelude::*;
use super::unwrap_key::{FILE, explain_base64};
use crate::tools::key_mgmt_util::language::{Message, WRAPPING_KEY};
use crate::tools::key_mgmt_util::reply::KeyCreated;
use kmu_hsm::crypto::wrap::Mechanism;
use kmu_hsm::key::KeyType;
use kmu_hsm::{KeyOptions, UnwrapWithSize};

/// The IV length in bytes, whether it's passed with `-i` or prepended to the file.
const IV_LENGTH: usize = 8;

static KEY: Flag<Handle> =
    key_flags::IMPORT_KEY.explained(&["Handle of the AES key that unwraps it; 4 is the HSM's own"]);

static KEY_TYPE: Flag<u32> = new_key_flags::SYMMETRIC_KEY_TYPE
    .choices(KEY_TYPES, |value, name| format_choice(value, name, &["0", "18"], "\n\t\t "));

static SIZE: Flag<u32> = Flag::required(
    "-s",
    "<key size>",
    "Key Size (-s) is missing for NIST_AES_WRAP_NO_PAD or NIST_AES_WRAP",
    &[
        "Bytes of the key before it was wrapped; not for mechanism 10,",
        "which finds the end by itself:",
        "\t\t RSA, DSA, ECDSA: length of the PKCS#8 DER",
        "\t\t AES: 16, 24 or 32",
        "\t\t 3DES: 24",
        "\t\t DES: not on this HSM",
        "\t\t RC4: below 256",
        "\t\t GENERIC_SECRET: up to 800",
    ],
    read::integer,
)
.numbers(&[1..=u32::MAX as u64])
.requirement("required; omit it with `-mech 10`");

static MODULUS_BITS: Flag<u32> = Flag::optional(
    "-m",
    "modlen",
    &[" Bits of an RSA modulus;", "\t\t             needed without -template"],
    |word| match read::integer(word) {
        Ok(0) => Err(Rejection::Message(Message::Plain("modules should not be zero".into()))),
        other => other,
    },
)
.numbers(&[1024..=4096])
.default("what the key has");

static MECHANISM: Flag<Mechanism> =
    Flag::optional("-mech", "<4/5/10>", &[" Mechanism; 5 is the default"], |word| {
        match read::integer(word) {
            Ok(4) => Ok(Mechanism::NistAesWrapPad),
            Ok(5) => Ok(Mechanism::NistAesWrapNoPad),
            Ok(10) => Ok(Mechanism::AesKeyWrapPadPkcs5),
            Ok(_) => Err(Rejection::ShowHelp),
            Err(_) => {
                Err(Rejection::Message(Message::Unindented("Invalid mech type passed".into())))
            }
        }
    })
    .choices(
        &[("4", "NIST_AES_WRAP"), ("5", "NIST_AES_WRAP_NO_PAD"), ("10", "AES_KEY_WRAP_PKCS_PAD")],
        |value, name| format!("\n {value:<2} = {name}"),
    )
    .default("5");

static TEMPLATE: Flag<()> =
    Flag::switch("-template", &["The file begins with the IV, as wrapKey of old clients wrote it"]);

static IV: Flag<Vec<u8>> = Flag::optional(
    "-i",
    "<Unwrapping IV>",
    &["Initialization vector: 8 bytes in hexadecimal"],
    |word| {
        read::iv(word).map_err(|rejection| match rejection {
            Rejection::Message(Message::Unindented(text)) => {
                Rejection::Message(Message::Unindented(format!("{text} {word}")))
            }
            other => other,
        })
    },
)
.takes("16 hexadecimal digits")
.default("the mechanism's own");

static EXTRACTABLE: Flag<()> =
    Flag::switch("-extractable", &["Makes the key extractable; by default it is not"]);

pub static COMMAND: Command = Command {
    names: &["unWrapKeyWithSize"],
    group: Group::Transfer,
    operation: Operation::Create,
    summary: &["UnWraps a key of a given size into HSM"],
    purpose: &["Stores a key that was wrapped elsewhere on the HSM."],
    flags: &[
        &LABEL, &FILE, &KEY, &KEY_TYPE, &SIZE, &MODULUS_BITS, &MECHANISM, &TEMPLATE, &SESSION, &IV,
        &EXTRACTABLE,
    ],
    // `-l` is required but not listed here, because a missing `-s` must be reported first. `run`
    // checks both, since the mechanism determines whether `-s` is needed.
    required: &[&KEY, &FILE, &KEY_TYPE],
    syntax: &[
        "Syntax: unWrapKeyWithSize -h -f <key file name> -w <wrapper key handle>",
        "\t\t\t-l <label > -t <key type> -s <key size> -m modlen [-mech <4/5/10>]",
        "\t\t\t-i [<Unwrapping IV>] [-template] [-sess] [-extractable]",
    ],
    gap: 0,
    column: 16,
    example: Example::new(&[
        LOGIN,
        AES_KEY,
        WRAPPING_KEY,
        "wrapKey -k 6 -w 7 -out bare.key -m 5 -noheader",
        "unWrapKeyWithSize -f bare.key -w 7 -l unwrapped -t 31 -s 32",
    ]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&FILE)?;
    let key_type = arguments.required(&KEY_TYPE)?;
    let unwrapping_key = arguments.required(&KEY)?;
    let mechanism = arguments.get(&MECHANISM).unwrap_or(Mechanism::NistAesWrapNoPad);
    let size = key_size(arguments, mechanism)?;
    let label = arguments.required(&LABEL)?;

    let modulus_bits = modulus_size(arguments, key_type)?;
    warn_of_defaults(context, arguments);

    let (iv, wrapped) = iv_and_wrapped_key(arguments, &file.content);
    let mut answer = context.begin().unwrap_with_size(&UnwrapWithSize {
        wrapped: wrapped.to_vec(),
        unwrapping_key,
        mechanism,
        // An all-zero IV means that the mechanism's default IV was used.
        vector: iv.filter(|iv| iv.iter().any(|byte| *byte != 0)),
        key_type,
        size,
        modulus_bits,
        options: KeyOptions {
            extractable: arguments.has(&EXTRACTABLE),
            ..new_key_flags::options_with_label(arguments, label)
        },
    });
    explain_base64(&mut answer.status, &file.content);
    context.end(&Reply::KeyCreated(KeyCreated {
        origin: KeyOrigin::UnwrapWithSize,
        answer,
        attested: None,
    }))
}

/// Reads `-m`, which is required for an RSA key unless `-template` is given.
fn modulus_size(arguments: &Arguments, key_type: u32) -> Result<Option<u32>, Usage> {
    let modulus_bits = arguments.get(&MODULUS_BITS);
    let needs_modulus = key_type == u32::from(KeyType::Rsa.number()) && !arguments.has(&TEMPLATE);
    if needs_modulus && modulus_bits.is_none() {
        return Err(Usage::error(
            "Modulus size in bits (-m) is missing for RSA key type in no template case",
        ));
    }
    Ok(modulus_bits)
}

/// Reads `-s`, which is required unless the mechanism's padding encodes the key's size.
fn key_size(arguments: &Arguments, mechanism: Mechanism) -> Result<Option<u32>, Usage> {
    if mechanism != Mechanism::AesKeyWrapPadPkcs5 {
        return Ok(Some(arguments.required(&SIZE)?));
    }
    if arguments.has(&SIZE) {
        let message = "don't pass key size for CRYPTO_MECH_AES_KEY_WRAP_PKCS_PAD";
        return Err(Usage::with_message(Message::NoNewline(message.into())));
    }
    Ok(None)
}

/// Returns the IV, if any, and the wrapped key. With `-template`, the file starts with the IV.
fn iv_and_wrapped_key<'a>(arguments: &Arguments, content: &'a [u8]) -> (Option<Vec<u8>>, &'a [u8]) {
    if !arguments.has(&TEMPLATE) {
        return (arguments.get(&IV), content);
    }
    match content.split_at_checked(IV_LENGTH) {
        Some((iv, wrapped)) => (Some(iv.to_vec()), wrapped),
        // A file too short for an IV holds no key, so pass empty data to the HSM.
        None => (None, &[]),
    }
}

/// Prints the real client's warnings for each of `-i`, `-mech` and `-template` that was omitted. If
/// `-template` was given, warns that the IV is ignored.
fn warn_of_defaults(context: &mut Context<'_>, arguments: &Arguments) {
    if !arguments.has(&IV) {
        context.warn(
            "\n{i}Warning: IV (-i) is missing.\n\
             {i}{i} 0xA6A6A6A6A6A6A6A6/0x0 is considered as default IV based on fw ver\n",
            &[],
        );
    }
    if !arguments.has(&MECHANISM) {
        context.warn(
            "\n{i} Warning: Mechanism for wrap/unwrap is missing.\
             \n{i} NIST_AES_WRAP_NO_PAD is the default mechanishm\n",
            &[],
        );
    }

    let warning = if arguments.has(&TEMPLATE) {
        "\n{i}WARN IV is ignored for template case\n"
    } else {
        "\n{i}WARN template option is missing.\n{i}so unwrapping key without template.\n"
    };
    context.warn(warning, &[]);
}
