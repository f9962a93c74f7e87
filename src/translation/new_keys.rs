//! Translates the commands that create keys. `key_mgmt_util` lets the HSM choose a key's permitted
//! uses, whereas `cloudhsm-cli` needs them as explicit attributes.

use std::path::Path;

use super::flag_values::Flags;
use super::key_use::boolean;
use super::new_command::NewCommand;
use super::script::ScriptWriter;
use crate::tools::cloudhsm_cli::attributes::{self, BOOLEANS};
use crate::tools::key_mgmt_util::language::read;
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::curve::Curve;
use kmu_hsm::crypto::pem;
use kmu_hsm::key::{Class, KeyType};
use kmu_hsm::{initial_uses, rsa_modulus_allowed};

/// The curves that `cloudhsm-cli` supports, by `key_mgmt_util` curve ID.
const CURVES: [(&str, &str); 5] = [
    ("2", "prime256v1"),
    ("13", "secp224r1"),
    ("14", "secp384r1"),
    ("15", "secp521r1"),
    ("16", "secp256k1"),
];

/// The symmetric key types that `cloudhsm-cli` can generate, by `key_mgmt_util` type number.
const SYMMETRIC_KEYS: [(&str, (&str, KeyType)); 2] =
    [("31", ("aes", KeyType::Aes)), ("16", ("generic-secret", KeyType::GenericSecret))];

/// Translates `genSymKey`.
pub fn symmetric_key(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    let (algorithm, key_type) = flags.choice("-t", "", &SYMMETRIC_KEYS, "Use AES.")?;
    match key_type {
        KeyType::Aes => flags.check("-s", "16, 24 or 32", |size| matches!(size, 16 | 24 | 32))?,
        _ => flags.check("-s", "14 to 800 in FIPS mode", |size| (14..=800).contains(&size))?,
    }

    let size = flags.written("-s")?;
    let label = flags.written("-l")?;
    Ok(NewCommand::cli(&format!(
        "key generate-symmetric {algorithm} --label {label} --key-length-bytes {size} \
         --attributes {}{}",
        attributes(flags, Class::Secret, key_type)?,
        options(script, flags, "")?
    )))
}

/// Translates `genRSAKeyPair`.
pub fn rsa_pair(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    flags.check("-m", "2048 to 4096, in steps of 256", |bits| rsa_modulus_allowed(true, bits))?;
    flags.check("-e", "odd numbers from 65537", |number| number >= 65537 && number % 2 == 1)?;
    let algorithm = format!(
        "rsa --modulus-size-bits {} --public-exponent {}",
        flags.written("-m")?,
        flags.written("-e")?
    );
    pair(script, flags, &algorithm, KeyType::Rsa)
}

/// Translates `genECCKeyPair`.
pub fn ec_pair(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    let curve = flags.choice("-i", "", &CURVES, "Use prime256v1 or another prime curve.")?;
    pair(script, flags, &format!("ec --curve {curve}"), KeyType::Ec)
}

/// Builds the command that generates a key pair. `algorithm` includes its options, as in
/// `ec --curve prime256v1`.
fn pair(
    script: &mut ScriptWriter<'_>,
    flags: &Flags,
    algorithm: &str,
    key_type: KeyType,
) -> Result<NewCommand, String> {
    let label = flags.written("-l")?;
    Ok(NewCommand::cli(&format!(
        "key generate-asymmetric-pair {algorithm} --public-label {label} --private-label {label} \
         --public-attributes {} --private-attributes {}{}",
        attributes(flags, Class::Public, key_type)?,
        attributes(flags, Class::Private, key_type)?,
        options(script, flags, "private-")?
    )))
}

/// Translates `importPubKey`. Reads the key file, because `cloudhsm-cli` needs the key type.
pub fn public_key(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    let file = flags.get("-f").and_then(|file| file.value.as_deref()).unwrap_or_default();
    let key_type = public_key_type(script, file)?;

    let class = if key_type == KeyType::Ec { "ec-public" } else { "rsa-public" };
    Ok(NewCommand::cli(&format!(
        "key import pem --path {} --label {} --key-type-class {class} --attributes {}{}",
        flags.written("-f")?,
        flags.written("-l")?,
        attributes(flags, Class::Public, key_type)?,
        options(script, flags, "")?
    )))
}

/// Reads the type of the public key in `file`. Assumes RSA, with a TODO, if the key is unreadable.
fn public_key_type(script: &mut ScriptWriter<'_>, file: &str) -> Result<KeyType, String> {
    // Treat an unreadable file as empty. It then fails to parse below, which produces a TODO.
    let content = read::key_text(Path::new(file)).unwrap_or_default();

    let is_supported = |curve: &Curve| CURVES.iter().any(|(_, name)| *name == curve.openssl_name);
    let key_type = match pem::read_public_key(&content) {
        Ok(key) if key.curve().is_some_and(is_supported) => KeyType::Ec,
        // Only an RSA key has an exponent.
        Ok(key) if !key.public_exponent.is_empty() && key.modulus_bits >= 2048 => KeyType::Rsa,
        Ok(_) => {
            return Err(String::from(
                "cloudhsm-cli can't import this key. Use an RSA key with at least 2048 bits, or an \
                 EC key on prime256v1 or another supported curve.",
            ));
        }
        Err(_) => {
            script
                .add_todo("kmu couldn't read the key file. If it isn't an RSA key, use ec-public.");
            KeyType::Rsa
        }
    };
    Ok(key_type)
}

/// Returns the `cloudhsm-cli` attributes for a new key, such as `extractable=false`. They permit
/// the same operations as on a key created by `key_mgmt_util`.
pub fn attributes(flags: &Flags, class: Class, key_type: KeyType) -> Result<String, String> {
    let mut assignments = usage_attributes(class, key_type);
    if class != Class::Public {
        if flags.has("-nex") {
            assignments.push(String::from("extractable=false"));
        }
        if let Some(value) = flags.get("-wrap_with_trusted")
            && boolean(value)?
        {
            assignments.push(String::from("wrap-with-trusted=true"));
        }
    }
    if let Some(id) = flags.get("-id") {
        assignments.push(match &id.value {
            Some(text) => format!("id={}", attributes::hexadecimal(text.as_bytes())),
            None => format!("id=0x$(printf %s {} | od -An -tx1 | tr -d ' \\n')", id.written),
        });
    }
    Ok(assignments.join(" "))
}

/// Returns assignments such as `encrypt=true` for the uses of a key in which `key_mgmt_util`
/// differs from the defaults of `cloudhsm-cli`.
fn usage_attributes(class: Class, key_type: KeyType) -> Vec<String> {
    let uses = initial_uses(class, key_type);
    let is_rsa_public = class == Class::Public && key_type == KeyType::Rsa;

    let mut assignments = Vec::new();
    for (name, attribute) in BOOLEANS {
        let Some(attribute) = attribute else { continue };
        // `key_mgmt_util` can wrap with any RSA key that can encrypt.
        let is_allowed =
            uses.contains(&attribute) || (is_rsa_public && attribute == Attribute::Wrap);
        let cli_default =
            class == Class::Secret && matches!(attribute, Attribute::Sign | Attribute::Verify);
        if is_allowed != cli_default {
            assignments.push(format!("{name}={is_allowed}"));
        }
    }
    assignments
}

/// Builds the options shared by all commands that create keys. `prefix` goes into the quorum
/// option names: `private-` for a key pair, and empty otherwise.
pub fn options(
    script: &mut ScriptWriter<'_>,
    flags: &Flags,
    prefix: &str,
) -> Result<String, String> {
    if flags.has("-sess") {
        script.add_todo(
            "Delete this key when you no longer need it. It is now persistent, because a session \
             key would last for only one cloudhsm-cli command.",
        );
    }
    if flags.has("-id") {
        script.add_todo(
            "The old tool rejected a duplicate ID, but cloudhsm-cli allows it. Check first that no \
             key has this ID.",
        );
    }
    if flags.has("-timeout") && !flags.has("-min_srv") {
        return Err(String::from("The old tool rejected -timeout without -min_srv."));
    }

    let options = sharing_options(script, flags, prefix)?;
    if ["-min_srv", "-timeout", "-attest"].iter().any(|flag| flags.has(flag)) {
        script.note(
            "-min_srv, -timeout and -attest were dropped: cloudhsm-cli itself checks that a key \
             is on two HSMs.",
        );
    }
    Ok(options)
}

/// Translates `-u` and `-m_value`. See [`options`] for `prefix`.
fn sharing_options(
    script: &mut ScriptWriter<'_>,
    flags: &Flags,
    prefix: &str,
) -> Result<String, String> {
    let mut options = String::new();
    if flags.has("-u") {
        options += " --share-crypto-users";
        for id in flags.literal_value("-u")?.split(',') {
            options += &format!(" {}", script.user(id)?);
        }
    }
    // An M value of 0 or 1 means that the key needs no quorum.
    if let Some(number) = flags.get("-m_value")
        && !number.is("0")
        && !number.is("1")
    {
        let number = &number.written;
        options += &format!(
            " --manage-{prefix}key-quorum-value {number} --use-{prefix}key-quorum-value {number}"
        );
    }
    Ok(options)
}
