//! The `sign` and `verify` commands.

use super::prelude::*;
use super::{key_flags, output_file};
use crate::files::write_file::Readers;
use kmu_cluster_setup::run::journal::Difference;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::signature::{Mechanism, Verdict};
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::settings::Vendor;
use kmu_hsm::{Answer, Status};

/// The size in bytes of the largest file that AWS's tool signs or verifies.
const MAX_AWS_MESSAGE_LENGTH: usize = 65_536;

/// The OpenSSL NIDs of the curves that AWS's tool supports: prime256v1, secp256k1 and secp384r1.
const AWS_CURVES: [u32; 3] = [415, 714, 715];

/// `-f` for `sign`: the file that holds the message to sign. Unlike in `verify`, an unreadable file
/// doesn't also cause the "Message file (-f) is missing." error.
static SIGNED_MESSAGE: Flag<FileContent> = Flag::required(
    "-f",
    "<msg file>",
    "Message file (-f) is missing.",
    &["File with the message"],
    read::file_or_help,
);

static VERIFIED_MESSAGE: Flag<FileContent> = SIGNED_MESSAGE.read_by(read::file);

static SIGNATURE: Flag<FileContent> = Flag::required(
    "-s",
    "<signature file>",
    "Signature file (-s) is missing.",
    &["File with the signature"],
    read::file,
);

static PRIVATE_KEY: Flag<Handle> = key_flags::KEY
    .if_missing("Private Key (-k) is missing.")
    .explained(&["Handle of the private key"])
    .classes(&[Class::Private]);

/// `-k` for `verify`. It takes a public key, but the real client's error for a missing `-k` still
/// says "Private Key".
static PUBLIC_KEY: Flag<Handle> =
    PRIVATE_KEY.explained(&["Handle of the public key"]).classes(&[Class::Public]);

const MECHANISMS: Choices = &[
    ("0", "SHA1_RSA_PKCS"),
    ("1", "SHA256_RSA_PKCS"),
    ("2", "SHA384_RSA_PKCS"),
    ("3", "SHA512_RSA_PKCS"),
    ("4", "SHA224_RSA_PKCS"),
    ("5", "SHA1_RSA_PKCS_PSS"),
    ("6", "SHA256_RSA_PKCS_PSS"),
    ("7", "SHA384_RSA_PKCS_PSS"),
    ("8", "SHA512_RSA_PKCS_PSS"),
    ("9", "SHA224_RSA_PKCS_PSS"),
    ("15", "ECDSA_SHA1"),
    ("16", "ECDSA_SHA224"),
    ("17", "ECDSA_SHA256"),
    ("18", "ECDSA_SHA384"),
    ("19", "ECDSA_SHA512"),
];

/// Formats a mechanism as a line in the help for `-m`, indented by one extra space.
fn mechanism_line(value: &str, name: &str) -> String {
    format!("\n {name:<20}- {value}")
}

static SIGNATURE_MECHANISM: Flag<u32> = Flag::required(
    "-m",
    "<signature mechanism>",
    "Mechanism (-m) is missing.",
    &["Signature mechanism:"],
    read::integer,
)
.choices(MECHANISMS, mechanism_line)
.numbers(&[0..=9, 15..=19])
.takes("{} for RSA keys, {} for EC keys");

static VERIFY_MECHANISM: Flag<u32> = SIGNATURE_MECHANISM.shown_as("<verify mechanism>");

static OUTPUT: Flag<PathBuf> = Flag::required(
    "-out",
    "<signature file>",
    "Signature File (-out) is missing.",
    &["File to write the signature to"],
    read::path,
)
.output();

pub static SIGN: Command = Command {
    names: &["sign"],
    group: Group::Crypto,
    operation: Operation::Use,
    summary: &["Generates a signature"],
    purpose: &["Signs a file with a private key."],
    flags: &[&SIGNED_MESSAGE, &PRIVATE_KEY, &SIGNATURE_MECHANISM, &OUTPUT],
    required: &[&SIGNED_MESSAGE, &PRIVATE_KEY, &SIGNATURE_MECHANISM, &OUTPUT],
    syntax: &["Syntax: sign -h -f <msg file> -k <key handle> -m <signature mechanism> \
         -out <signature file>"],
    column: 12,
    example: Example::new(&[
        LOGIN,
        EC_PAIR,
        "exportPubKey -k 6 -out public.pem",
        "sign -f public.pem -k 7 -m 17 -out signature",
    ]),
    ..Command::new(run_sign)
};

pub static VERIFY: Command = Command {
    names: &["verify"],
    group: Group::Crypto,
    operation: Operation::Use,
    summary: &["Verifies a signature"],
    purpose: &["Verifies the signature of a file with a public key."],
    flags: &[&VERIFIED_MESSAGE, &SIGNATURE, &PUBLIC_KEY, &VERIFY_MECHANISM],
    required: &[&VERIFIED_MESSAGE, &SIGNATURE, &PUBLIC_KEY, &VERIFY_MECHANISM],
    syntax: &[
        "Syntax: verify -h -f <msg file> -s <signature file> -k <key handle> -m <verify mechanism>",
    ],
    column: 11,
    example: Example::new(&[
        LOGIN,
        EC_PAIR,
        "exportPubKey -k 6 -out public.pem",
        "sign -f public.pem -k 7 -m 17 -out signature",
        "verify -f public.pem -s signature -k 6 -m 17",
    ]),
    ..Command::new(run_verify)
};

fn run_sign(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let message = arguments.required(&SIGNED_MESSAGE)?;
    let mechanism = Mechanism::from_number(arguments.required(&SIGNATURE_MECHANISM)?);
    let file = arguments.required(&OUTPUT)?;
    let key = arguments.required(&PRIVATE_KEY)?;
    let curve = match read_key_type(context, key) {
        Ok(curve) => curve,
        Err(status) => return context.end(&Reply::Signed(status, file)),
    };

    let answer = context.begin().sign(key, mechanism, &message.content);
    let mut status = answer.status;
    report_if_unreachable(context, status.code);
    if status.code.is_success() {
        match curve {
            CurveSupport::NotEc => {}
            CurveSupport::Supported => context.note_difference(Difference::UnpaddedSignature),
            CurveSupport::Unsupported => context.note_difference(Difference::Curve),
        }
        note_if_too_large(context, &message);
    }

    output_file::write(&mut status, &file, answer.value, Readers::Unrestricted);
    context.end(&Reply::Signed(status, file))
}

fn note_if_too_large(context: &mut Context<'_>, message: &FileContent) {
    if context.session.vendor() == Vendor::Aws && message.content.len() > MAX_AWS_MESSAGE_LENGTH {
        context.note_difference(Difference::LargeMessage);
    }
}

/// Whether the real tool can sign and verify on a key's curve.
#[derive(PartialEq, Eq)]
enum CurveSupport {
    NotEc,
    Supported,
    Unsupported,
}

fn run_verify(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let message = arguments.required(&VERIFIED_MESSAGE)?;
    let signature = arguments.required(&SIGNATURE)?;
    let mechanism = Mechanism::from_number(arguments.required(&VERIFY_MECHANISM)?);
    let key = arguments.required(&PUBLIC_KEY)?;
    let curve = match read_key_type(context, key) {
        Ok(curve) => curve,
        Err(status) => return context.end(&Reply::Verified(Answer { status, value: None })),
    };

    let answer = context.begin().verify(key, mechanism, &message.content, &signature.content);
    report_if_unreachable(context, answer.status.code);

    // Note if the real tool couldn't have checked this signature.
    let was_checked = answer.value.is_some();
    if was_checked {
        if curve == CurveSupport::Unsupported {
            context.note_difference(Difference::VerificationCurve);
        }
        note_if_too_large(context, &message);
    }

    let encoding_hint = answer.value.and_then(encoding_hint);
    let code = context.end(&Reply::Verified(answer))?;
    if let Some(hint) = encoding_hint {
        context.console.warn(hint);
    }
    Ok(code)
}

/// Says which encoding `verify` takes, if the signature couldn't be parsed.
fn encoding_hint(verdict: Verdict) -> Option<&'static str> {
    match verdict {
        Verdict::Malformed => Some(
            "the signature can't be parsed; key_mgmt_util takes an ECDSA signature for this key's \
             curve in binary DER, as sign and OpenSSL write it",
        ),
        Verdict::WrongLength => Some(
            "the signature can't be parsed; key_mgmt_util takes an RSA signature as raw bytes, as \
             many as the key's modulus has",
        ),
        Verdict::Valid | Verdict::OtherDigest | Verdict::Mismatch => None,
    }
}

/// Reads the key's type, as the real client does before it signs or verifies, and returns whether
/// that client supports the key's curve. Prints an error if the type can't be read.
fn read_key_type(context: &mut Context<'_>, handle: Handle) -> Result<CurveSupport, Status> {
    let request = context.session.begin_without_fault();
    let status = request.get_attribute(handle, Attribute::KeyType.number()).status;
    if !status.code.is_success() {
        report_unreadable_key_type(context, status.code);
        return Err(status);
    }

    let nid = match request.describe_key(handle).value {
        // For an EC key, `modulus_bits` identifies the curve.
        Some(key) if key.key_type == KeyType::Ec => key.modulus_bits,
        _ => return Ok(CurveSupport::NotEc),
    };
    if context.session.vendor() == Vendor::Aws && !AWS_CURVES.contains(&nid) {
        return Ok(CurveSupport::Unsupported);
    }
    Ok(CurveSupport::Supported)
}

/// Prints the "get key type failed" error if `code` means that the cluster is unreachable. The real
/// client reads the key type first, so that is the request that would fail.
fn report_if_unreachable(context: &mut Context<'_>, code: ReturnCode) {
    if code == ReturnCode::DAEMON_UNREACHABLE {
        report_unreadable_key_type(context, code);
    }
}

fn report_unreadable_key_type(context: &mut Context<'_>, code: ReturnCode) {
    let template = "Cfm3GetAttribute to get key type failed {} : {} \n";
    context.error(template, &[&code.0, &code.text()]);
}

#[cfg(test)]
mod tests {
    use super::*;
    use kmu_hsm::crypto::signature;

    #[test]
    fn sign_command_offers_exactly_the_supported_mechanisms() {
        let all = signature::MECHANISMS.iter().map(|it| (it.number.to_string(), it.name));
        let choices = MECHANISMS.iter().map(|(value, name)| ((*value).to_owned(), *name));
        assert!(all.eq(choices));
    }
}
