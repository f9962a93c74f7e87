//! The `getCaviumPrivKey` and `IsValidKeyHandlefile` commands.

use std::io;
use std::path::Path;

use super::import_export::KEY_FILE;
use super::key_flags;
use super::prelude::*;
use crate::files::write_file::{NewFile, Readers};
use crate::tools::key_mgmt_util::language::RSA_PAIR;
use crate::tools::key_mgmt_util::reply::{FakePem, HandleFileVerdict};
use kmu_hsm::attribute::{Attribute, AttributeValue};
use kmu_hsm::crypto::curve::{self, Curve};
use kmu_hsm::crypto::fake_pem::{self, Examined};
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::{Admitted, AttributeDump, FindKey};

/// Accepts the handle in C notation: decimal, hexadecimal or octal.
static KEY: Flag<Handle> = key_flags::KEY
    .explained(&["Handle of an RSA or EC private key"])
    .read_by(|word| read::c_number(word).map(Handle).ok_or(Rejection::CountsAsMissing))
    .takes("a handle: decimal, hexadecimal after 0x, octal after 0")
    .classes(&[Class::Private]);

static OUTPUT: Flag<PathBuf> = KEY_FILE.explained(&["File to write the handle to"]);

static FILE: Flag<PathBuf> = Flag::required(
    "-f",
    "<key file>",
    "Key File (-f) is missing.",
    &["PEM file with an RSA private key"],
    read::path,
)
.takes("PEM file");

pub static GET: Command = Command {
    names: &["getCaviumPrivKey", "getPrivKeyfile"],
    group: Group::Helper,
    summary: &["Saves an RSA private key handle", "in fake PEM format"],
    purpose: &["Writes the handle of a private key to a file that looks like a key (fake PEM)."],
    flags: &[&KEY, &OUTPUT],
    required: &[&KEY, &OUTPUT],
    syntax: &["Syntax:  getCaviumPrivKey -h -k <key handle> -out <key file>"],
    column: 13,
    example: Example::new(&[LOGIN, RSA_PAIR, "getCaviumPrivKey -k 7 -out handle.pem"]),
    ..Command::new(get)
};

pub static IS_VALID: Command = Command {
    names: &["IsValidKeyHandlefile"],
    group: Group::Helper,
    summary: &["Checks if private key file has", "an HSM key handle or a real key"],
    purpose: &[
        "Says whether a private key file has a handle of the HSM or a real key ",
        "(RSA only)",
    ],
    flags: &[&FILE],
    required: &[&FILE],
    syntax: &["Syntax:  IsValidKeyHandlefile -h -f <key file>"],
    column: 11,
    example: Example::new(&[
        LOGIN,
        RSA_PAIR,
        "getCaviumPrivKey -k 7 -out handle.pem",
        "IsValidKeyHandlefile -f handle.pem",
    ]),
    ..Command::new(is_valid)
};

/// Why `getCaviumPrivKey` wrote no file, and the command's return code.
struct Failure {
    code: ReturnCode,
    reason: FakePem,
}

impl Failure {
    fn invalid_input(reason: FakePem) -> Self {
        Self { code: ReturnCode::INVALID_INPUT, reason }
    }

    fn not_written(file: &Path, error: &io::Error) -> Self {
        let reason = FakePem::NotOpened(format!("{}: {error}", file.display()));
        Self { code: ReturnCode::OPEN_FILE, reason }
    }
}

fn get(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let key = arguments.required(&KEY)?;
    let file = arguments.required(&OUTPUT)?;

    if let Err(Failure { code, reason }) = write_fake_pem(context, key, &file) {
        context.show(&Reply::FakePemWritten(reason));
        return Ok(code);
    }
    context.show(&Reply::FakePemWritten(FakePem::Written(file)));
    Ok(ReturnCode::SUCCESS)
}

fn write_fake_pem(context: &mut Context<'_>, key: Handle, file: &Path) -> Result<(), Failure> {
    let not_written = |error| Failure::not_written(file, &error);
    // Like the real client, open the file before requesting the key.
    let output = NewFile::open(file, Readers::Unrestricted).map_err(not_written)?;
    let text = build_fake_pem(&context.begin(), key)?;
    output.write_and_commit(text.as_bytes()).map_err(not_written)
}

/// Builds a fake PEM file, which holds a private key's handle in place of its secret values.
fn build_fake_pem(hsm: &Admitted<'_>, key: Handle) -> Result<String, Failure> {
    let key_type = read_attribute(hsm, key, Attribute::KeyType)?;
    let class = read_attribute(hsm, key, Attribute::Class)?;
    let is_private = class == AttributeValue::Byte(Class::Private.number());
    let is_rsa = key_type == AttributeValue::Byte(KeyType::Rsa.number());
    let is_ec = key_type == AttributeValue::Byte(KeyType::Ec.number());
    let is_supported = is_private && (is_rsa || is_ec);
    if !is_supported {
        return Err(Failure::invalid_input(FakePem::WrongKey));
    }

    let modulus_or_point = bytes(read_attribute(hsm, key, Attribute::Modulus)?);
    let text = if is_rsa {
        let exponent = bytes(read_attribute(hsm, key, Attribute::PublicExponent)?);
        fake_pem::rsa(&modulus_or_point, &exponent, key.0)
    } else {
        fake_pem::ec(supported_curve(hsm, key)?, &modulus_or_point, key.0)
    };
    text.map_err(|_| Failure::invalid_input(FakePem::NoAttribute))
}

/// Reads an EC key's curve, whose OpenSSL NID the HSM reports as the size of the modulus.
fn supported_curve(hsm: &Admitted<'_>, key: Handle) -> Result<&'static Curve, Failure> {
    let AttributeValue::Number(nid) = read_attribute(hsm, key, Attribute::ModulusBits)? else {
        return Err(Failure::invalid_input(FakePem::NoAttribute));
    };
    let curve = curve::by_nid(nid).ok_or(Failure::invalid_input(FakePem::NoAttribute))?;

    // The real client also fails for binary curves, because it assumes a prime field.
    if curve.is_binary() || curve.is_edwards() {
        return Err(Failure::invalid_input(FakePem::UnsupportedCurve));
    }
    Ok(curve)
}

fn read_attribute(
    hsm: &Admitted<'_>,
    key: Handle,
    attribute: Attribute,
) -> Result<AttributeValue, Failure> {
    let answer = hsm.get_attribute(key, attribute.number());
    match answer.value {
        Some(AttributeDump::One(_, value)) => Ok(value),
        _ => Err(Failure { code: answer.status.code, reason: FakePem::NoAttribute }),
    }
}

fn bytes(value: AttributeValue) -> Vec<u8> {
    match value {
        AttributeValue::Bytes(bytes) | AttributeValue::Integer(bytes) => bytes,
        _ => Vec::new(),
    }
}

fn is_valid(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&FILE)?;
    let (code, verdict) = examine_file(context, &file);
    context.show(&Reply::HandleFileExamined(file, verdict));
    Ok(code)
}

/// Determines whether `file` holds a real key or a handle, and whether that handle is valid.
fn examine_file(context: &mut Context<'_>, file: &Path) -> (ReturnCode, HandleFileVerdict) {
    let hint = |reason: &str| Reply::Hints(vec![format!("{}: {reason}", file.display())]);
    let content = match read::key_file(file) {
        Ok(content) => content,
        Err(read::KeyFileError::NotOpened(reason)) => {
            context.show(&hint(&reason));
            return (ReturnCode::OPEN_FILE, HandleFileVerdict::NotOpened);
        }
        Err(read::KeyFileError::NotRead(reason)) => {
            context.show(&hint(&reason));
            return (ReturnCode::INVALID_INPUT, HandleFileVerdict::NotRead);
        }
    };

    match fake_pem::examine(&content.text) {
        Ok(Examined::RealKey) => (ReturnCode::SUCCESS, HandleFileVerdict::RealKey),
        Ok(Examined::Handle(handle)) => examine_handle(&context.begin(), handle),
        Err(_) => {
            // Parse it again as a private key, because that error says what the file contains.
            if let Err(reason) = content.private_key(file) {
                context.show(&hint(&reason.to_string()));
            }
            (ReturnCode::INVALID_INPUT, HandleFileVerdict::NotRead)
        }
    }
}

/// Determines whether the handle in a fake PEM file is that of a private key.
fn examine_handle(hsm: &Admitted<'_>, handle: u64) -> (ReturnCode, HandleFileVerdict) {
    // The real client compares only the lower 32 bits of key handles.
    let lower_bits = handle as u32;

    // Listing every private key is slow. The 32 bits may be the whole handle, so look that key up
    // first. If it's a private key, limit the search to keys with its modulus.
    let mut search = FindKey { class: Some(Class::Private.number().into()), ..FindKey::default() };
    if let Some(key) = hsm.describe_key(Handle(lower_bits.into())).value
        && key.class == Class::Private
    {
        search.modulus = Some(key.modulus);
    }

    let answer = hsm.find_key(&search);
    if !answer.status.code.is_success() {
        // The real client also reports a failed search as an invalid handle.
        return (answer.status.code, HandleFileVerdict::Unknown(lower_bits));
    }

    let handles = answer.value.unwrap_or_default();
    if handles.iter().any(|handle| handle.0 as u32 == lower_bits) {
        (ReturnCode::SUCCESS, HandleFileVerdict::Known(lower_bits))
    } else {
        (ReturnCode::INVALID_HANDLE, HandleFileVerdict::Unknown(lower_bits))
    }
}
