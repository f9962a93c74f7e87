//! Translates `wrapKey` and `unWrapKey`.

use super::flag_values::Flags;
use super::new_command::NewCommand;
use super::new_keys;
use super::script::ScriptWriter;
use kmu_hsm::key::{Class, KeyType};

/// Mechanism names by `key_mgmt_util` mechanism number.
const MECHANISMS: [(&str, &str); 8] = [
    ("4", "aes-pkcs5-pad"),
    ("5", "aes-no-pad"),
    ("6", "aes-zero-pad"),
    ("7", "rsa-aes"),
    ("8", "rsa-oaep"),
    ("10", "aes-gcm"),
    ("11", "cloudhsm-aes-gcm"),
    ("12", "rsa-pkcs"),
];

const HASHES: [(&str, &str); 5] =
    [("2", "sha1"), ("3", "sha256"), ("4", "sha384"), ("5", "sha512"), ("6", "sha224")];

/// The key types that can be unwrapped, by `key_mgmt_util` type number.
const KEY_TYPES: [(&str, (&str, Class, KeyType)); 5] = [
    ("0", ("rsa-private", Class::Private, KeyType::Rsa)),
    ("3", ("ec-private", Class::Private, KeyType::Ec)),
    ("16", ("generic-secret", Class::Secret, KeyType::GenericSecret)),
    ("21", ("des3", Class::Secret, KeyType::Des3)),
    ("31", ("aes", Class::Secret, KeyType::Aes)),
];

const DEFAULT_MECHANISM: &str = "4";
const DEFAULT_HASH: &str = "2";
const DEFAULT_KEY_TYPE: &str = "31";
const DEFAULT_TAG_SIZE: &str = "16";

/// Translates `wrapKey`.
pub fn wrap(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    let Mechanism { name: mechanism, options } = read_mechanism(script, flags)?;
    let payload = flags.get("-k").map(|key| script.key(key)).unwrap_or_default();
    let wrapping = flags.get("-w").map(|key| script.key(key)).unwrap_or_default();
    let file = flags.written("-out")?;
    if !flags.has("-noheader") {
        script.warn_of_file(
            "The file no longer has a header, so pass the key's type and label to key unwrap as \
             options.",
        );
    }

    let wrap = format!(
        "key wrap {mechanism} --payload-filter {payload} --wrapping-filter {wrapping} \
         --path {file}{options}"
    );
    if mechanism != "aes-gcm" {
        return Ok(NewCommand::cli(&wrap));
    }
    // `cloudhsm-cli` prints the IV in its JSON, whereas the old tool wrote it to a file.
    let print_iv = NewCommand::cli(&format!("{wrap} | jq -r .data.iv | sed 's/^0x//' | xxd -r -p"));
    Ok(print_iv.redirected(flags.written("-iv_file")?))
}

/// Translates `unWrapKey`. `key_mgmt_util` can read the key's type and label from the file's
/// header, but `cloudhsm-cli` needs them as options.
pub fn unwrap(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    let Mechanism { name: mechanism, mut options } = read_mechanism(script, flags)?;
    if mechanism == "aes-gcm" {
        options += &format!(" --iv {}", hexadecimal_of(flags.written("-iv_file")?));
    }
    let wrapping = flags.get("-w").map(|key| script.key(key)).unwrap_or_default();
    if !flags.has("-noheader") {
        script.add_todo(
            "Check the key type and label, which used to come from the file's header. \
             cloudhsm-cli can't read files with a header, so wrap the key again with cloudhsm-cli \
             or with wrapKey -noheader.",
        );
    }

    let (key_type_class, class, key_type) =
        flags.choice("-kt", DEFAULT_KEY_TYPE, &KEY_TYPES, "Unwrap an AES key.")?;
    if flags.has("-noheader") {
        check_key_description(flags, class)?;
    }

    let label = flags.get("-l").map_or("unwrapped", |label| &label.written);
    Ok(NewCommand::cli(&format!(
        "key unwrap {mechanism} --filter {wrapping} --data-path {} \
         --key-type-class {key_type_class} --label {label} --attributes {}{}{options}",
        flags.written("-f")?,
        new_keys::attributes(flags, class, key_type)?,
        new_keys::options(script, flags, "")?
    )))
}

/// Checks the flags that describe a key whose file has no header. `class` follows from `-kt`.
fn check_key_description(flags: &Flags, class: Class) -> Result<(), String> {
    // `written` fails if a flag is missing.
    for required in ["-l", "-kc", "-kt"] {
        flags.written(required)?;
    }
    if flags.literal_value("-kc")? != class.number().to_string() {
        return Err(String::from("The old tool rejected a -kc that doesn't match -kt."));
    }
    Ok(())
}

/// A wrapping mechanism in `cloudhsm-cli`.
struct Mechanism {
    name: &'static str,
    /// The options for its parameters, each with a leading space.
    options: String,
}

/// Translates `-m` and the flags for the mechanism's parameters.
fn read_mechanism(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<Mechanism, String> {
    let name = flags.choice("-m", DEFAULT_MECHANISM, &MECHANISMS, "Use aes-zero-pad.")?;
    if name == "rsa-pkcs" {
        script.add_todo("In FIPS mode, cloudhsm-cli rejects rsa-pkcs. Use rsa-oaep.");
    }
    if flags.has("-i") {
        return Err(String::from("cloudhsm-cli doesn't accept a custom IV. Remove -i."));
    }
    if ["-k", "-w"].iter().any(|flag| flags.get(flag).is_some_and(|key| key.is("4"))) {
        return Err(String::from(
            "Key 4 is the HSM's built-in wrapping key. Use your own AES key instead.",
        ));
    }

    let options = match name {
        "rsa-aes" | "rsa-oaep" => {
            let hash = flags.choice("-t", DEFAULT_HASH, &HASHES, "Use sha256.")?;
            format!(" --hash-function {hash} --mgf mgf1-{hash}")
        }
        "aes-gcm" | "cloudhsm-aes-gcm" => gcm_options(flags)?,
        _ => String::new(),
    };
    Ok(Mechanism { name, options })
}

/// Translates `-tag_size`, which is in bytes, and `-aad`.
fn gcm_options(flags: &Flags) -> Result<String, String> {
    let tag_size =
        if flags.has("-tag_size") { flags.literal_value("-tag_size")? } else { DEFAULT_TAG_SIZE };
    let tag_bytes: u8 = tag_size.parse().map_err(|_| format!("-tag_size can't be {tag_size}."))?;

    let mut options = format!(" --tag-length-bits {}", 8 * u32::from(tag_bytes));
    if let Some(file) = flags.get("-aad") {
        options += &format!(" --aad {}", hexadecimal_of(&file.written));
    }
    Ok(options)
}

/// Returns a shell expression that expands to a file's contents in hexadecimal. `tr` removes the
/// line breaks that `xxd` adds every 30 bytes.
fn hexadecimal_of(file: &str) -> String {
    format!("$(xxd -p {file} | tr -d '\\n')")
}
