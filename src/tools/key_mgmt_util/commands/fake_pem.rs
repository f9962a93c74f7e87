//! The `getCaviumPrivKey` and `IsValidKeyHandlefile` commands.

use std::path::Path;

use super::import_export::KEY_FILE;
use super::key_flags;
use super::prelude::*;
use crate::files::write_file::{NewFile, Readers};
use crate::tools::key_mgmt_util::language::RSA_PAIR;
use crate::tools::key_mgmt_util::reply::{FakePem, HandleFileVerdict};
use kmu_cluster_setup::key_file::read_private_key;
use kmu_hsm::attribute::{Attribute, AttributeValue};
use kmu_hsm::crypto::curve;
use kmu_hsm::crypto::fake_pem::{self, Examined};
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::{AttributeDump, FindKey};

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

fn get(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let key = arguments.required(&KEY)?;
    let file = arguments.required(&OUTPUT)?;
    let unwritten = |error: std::io::Error| {
        (ReturnCode::OPEN_FILE, FakePem::NotOpened(format!("{}: {error}", file.display())))
    };
    // Like the real client, open the file before requesting the key.
    let (code, outcome) = NewFile::open(&file, Readers::Unrestricted)
        .map_err(unwritten)
        .and_then(|new| Ok((new, fake(context, key)?)))
        .and_then(|(mut new, text)| {
            new.write(text.as_bytes()).and_then(|()| new.commit()).map_err(unwritten)
        })
        .map_or_else(|failed| failed, |()| (ReturnCode::SUCCESS, FakePem::Written(file.clone())));
    context.show(&Reply::FakePemWritten(outcome));
    Ok(code)
}

/// Builds a fake PEM file, which holds a private key's handle in place of its secret values.
fn fake(context: &mut Context<'_>, key: Handle) -> Result<String, (ReturnCode, FakePem)> {
    let request = context.begin();
    let value = |attribute: Attribute| {
        let answer = request.get_attribute(key, attribute.number());
        match answer.value {
            Some(AttributeDump::One(_, value)) => Ok(value),
            _ => Err((answer.status.code, FakePem::NoAttribute)),
        }
    };
    let key_type = value(Attribute::KeyType)?;
    let class = value(Attribute::Class)?;
    let is = |value: &AttributeValue, number: u8| *value == AttributeValue::Byte(number);
    let (rsa, ec) = (is(&key_type, KeyType::Rsa.number()), is(&key_type, KeyType::Ec.number()));
    if !is(&class, Class::Private.number()) || !(rsa || ec) {
        return Err((ReturnCode::INVALID_INPUT, FakePem::WrongKey));
    }
    let modulus = bytes(value(Attribute::Modulus)?);
    let text = if rsa {
        fake_pem::rsa(&modulus, &bytes(value(Attribute::PublicExponent)?), key.0)
    } else {
        let AttributeValue::Number(nid) = value(Attribute::ModulusBits)? else {
            return Err((ReturnCode::INVALID_INPUT, FakePem::NoAttribute));
        };
        match curve::by_nid(nid) {
            // The real client also fails for binary curves, because it assumes a prime field.
            Some(curve) if curve.is_binary() || curve.is_edwards() => {
                return Err((ReturnCode::INVALID_INPUT, FakePem::UnsupportedCurve));
            }
            Some(curve) => fake_pem::ec(curve, &modulus, key.0),
            None => return Err((ReturnCode::INVALID_INPUT, FakePem::NoAttribute)),
        }
    };
    text.map_err(|_| (ReturnCode::INVALID_INPUT, FakePem::NoAttribute))
}

fn bytes(value: AttributeValue) -> Vec<u8> {
    match value {
        AttributeValue::Bytes(bytes) | AttributeValue::Integer(bytes) => bytes,
        _ => Vec::new(),
    }
}

fn is_valid(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.required(&FILE)?;
    let (code, verdict) = verdict(context, &file);
    context.show(&Reply::HandleFileExamined(file, verdict));
    Ok(code)
}

fn verdict(context: &mut Context<'_>, file: &Path) -> (ReturnCode, HandleFileVerdict) {
    // A file that opens but can't be read yields empty text, so no key is found in it.
    let text = match read::key_text(file) {
        Ok(text) => text,
        Err(reason) => {
            context.show(&Reply::Hints(vec![format!("{}: {reason}", file.display())]));
            return (ReturnCode::OPEN_FILE, HandleFileVerdict::NotOpened);
        }
    };
    match fake_pem::examine(&text) {
        Err(_) => {
            if let Err(reason) = read_private_key(file, &text) {
                context.show(&Reply::Hints(vec![format!("{}: {reason}", file.display())]));
            }
            (ReturnCode::INVALID_INPUT, HandleFileVerdict::NotRead)
        }
        Ok(Examined::RealKey) => (ReturnCode::SUCCESS, HandleFileVerdict::RealKey),
        Ok(Examined::Handle(handle)) => {
            // The real client compares only the lower 32 bits of key handles.
            let handle = handle as u32;
            let request = context.begin();
            // Listing every private key is slow. The 32 bits may be the whole handle, so look that
            // key up first. If it's a private key, limit the search below to keys with its modulus.
            let exact = request.describe_key(Handle(handle.into())).value;
            let answer = request.find_key(&FindKey {
                class: Some(Class::Private.number().into()),
                modulus: exact.filter(|key| key.class == Class::Private).map(|key| key.modulus),
                ..FindKey::default()
            });
            let found = answer.value.unwrap_or_default();
            if !answer.status.code.is_success() {
                // The real client reports a failed search as an invalid handle.
                (answer.status.code, HandleFileVerdict::Unknown(handle))
            } else if found.iter().any(|key| key.0 as u32 == handle) {
                (ReturnCode::SUCCESS, HandleFileVerdict::Known(handle))
            } else {
                (ReturnCode::INVALID_HANDLE, HandleFileVerdict::Unknown(handle))
            }
        }
    }
}
