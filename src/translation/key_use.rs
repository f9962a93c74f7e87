//! Translates the commands that find, describe, modify, export and delete keys.

use super::flag_values::Flags;
use super::new_command::NewCommand;
use super::script::ScriptWriter;
use super::word::ShellWord;
use crate::hexadecimal;
use crate::tools::cloudhsm_cli::attributes::{self, BOOLEANS};
use crate::tools::key_mgmt_util::language::read;
use kmu_hsm::attribute::{ALL_ATTRIBUTES, Attribute};

/// Makes `key list` return every key. It returns 10 by default, and hsm2m.medium holds up to
/// 16,666.
pub const EVERY_KEY: &str = "--max-items 20000";

const CLASSES: [(&str, &str); 3] = [("2", "public-key"), ("3", "private-key"), ("4", "secret-key")];

const TYPES: [(&str, &str); 5] =
    [("0", "rsa"), ("3", "ec"), ("16", "generic-secret"), ("21", "des3"), ("31", "aes")];

/// The attributes that are not boolean.
const OTHER_ATTRIBUTES: [(Attribute, &str); 9] = [
    (Attribute::Class, "class"),
    (Attribute::Label, "label"),
    (Attribute::KeyType, "key-type"),
    (Attribute::Id, "id"),
    (Attribute::Modulus, "modulus"),
    (Attribute::ModulusBits, "modulus-size-bits"),
    (Attribute::PublicExponent, "public-exponent"),
    (Attribute::ValueLength, "key-length-bytes"),
    (Attribute::CheckValue, "check-value"),
];

fn filter(script: &mut ScriptWriter<'_>, flags: &Flags, flag: &str) -> String {
    let key = flags.get(flag).map(|handle| script.key(handle));
    format!("--filter {}", key.unwrap_or_default())
}

/// Translates `findKey`.
pub fn find(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    let filter = search_filter(flags)?;
    if flags.has("-u") {
        script.add_todo(
            "key list can't filter by user. Use --verbose and filter on shared-users with jq.",
        );
    }

    let mut command = format!("key list {EVERY_KEY}");
    if !filter.is_empty() {
        command += &format!(" --filter{filter}");
    }
    Ok(NewCommand::cli(&command))
}

/// Converts the flags of `findKey` to filter terms, each with a leading space.
fn search_filter(flags: &Flags) -> Result<String, String> {
    let mut filter = String::new();
    let advice = "It doesn't support such keys.";
    if flags.has("-c") {
        filter += &format!(" attr.class={}", flags.choice("-c", "", &CLASSES, advice)?);
    }
    if flags.has("-t") {
        filter += &format!(" attr.key-type={}", flags.choice("-t", "", &TYPES, advice)?);
    }
    if let Some(label) = flags.get("-l") {
        if label.value.as_ref().is_some_and(|label| label.starts_with(['"', '\''])) {
            return Err(String::from("A filter can't match a label that starts with a quote."));
        }
        filter += &format!(" attr.label={}", label.written);
    }

    if flags.has("-id") {
        let id = attributes::hexadecimal(flags.literal_value("-id")?.as_bytes());
        filter += &format!(" attr.id={id}");
    }
    if flags.has("-idx") {
        filter += &format!(" attr.id=0x{}", hex_digits(flags, "-idx")?);
    }
    if flags.has("-kcv") {
        filter += &format!(" attr.check-value=0x{:0>6}", hex_digits(flags, "-kcv")?);
    }
    if flags.has("-id") && flags.has("-idx") {
        return Err(String::from("The old tool rejected -id together with -idx."));
    }

    if let Some(session) = flags.get("-sess") {
        filter += if boolean(session)? { " attr.token=false" } else { " attr.token=true" };
    }
    if let Some(file) = flags.get("-m") {
        filter += &format!(" attr.modulus=0x$(tr -d ' \\n' < {} | sed 's/^0x//')", file.written);
    }
    Ok(filter)
}

/// Returns the value of a flag that takes hexadecimal bytes, with two digits per byte.
fn hex_digits(flags: &Flags, flag: &str) -> Result<String, String> {
    let bytes = read::hexadecimal(flags.literal_value(flag)?)
        .map_err(|_| format!("{flag} takes hexadecimal digits."))?;
    Ok(hexadecimal::encode(&bytes))
}

/// Translates `findSingleKey` or `getKeyInfo` into a `key list --verbose` command that describes
/// the key.
pub fn describe(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    Ok(NewCommand::cli(&format!("key list --verbose {}", filter(script, flags, "-k"))))
}

/// Translates `getAttribute`.
pub fn get_attribute(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    let query = attribute_query(flags.literal_value("-a")?)?;
    script.warn_of_file(
        "The file now contains only the value, without a heading, and values are words such as \
         true.",
    );
    let list = format!("key list --verbose {} | jq -r '{query}'", filter(script, flags, "-o"));
    Ok(NewCommand::cli(&list).redirected(flags.written("-out")?))
}

/// The `jq` expression that selects an attribute from the output of `key list --verbose`.
pub fn attribute_query(number: &str) -> Result<String, String> {
    let all = ".data.matched_keys[0] // error(\"no such key\") | .attributes";
    if number == ALL_ATTRIBUTES.to_string() {
        return Ok(all.to_owned());
    }
    Ok(format!("{all}[\"{}\"]", attribute_name(number)?))
}

/// Returns the name that `cloudhsm-cli` uses for the attribute with this number.
pub fn attribute_name(number: &str) -> Result<&'static str, String> {
    if let Some(attribute) = number.parse().ok().and_then(Attribute::from_number) {
        if let Some((name, _)) = BOOLEANS.iter().find(|(_, known)| *known == Some(attribute)) {
            return Ok(name);
        }
        if let Some((_, name)) = OTHER_ATTRIBUTES.iter().find(|(known, _)| *known == attribute) {
            return Ok(name);
        }
    }
    Err(format!("cloudhsm-cli doesn't show attribute {number}."))
}

/// Translates `setAttribute`. Making a session key persistent needs no command, because the new
/// script creates only persistent keys.
pub fn set_attribute(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    if attribute_name(flags.literal_value("-a")?)? != "token" {
        return Err(String::from("The old tool rejected every attribute except 1."));
    }
    script.note("setAttribute: Not needed, because this script creates only persistent keys.");
    Ok(NewCommand::default())
}

pub fn delete(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    Ok(NewCommand::cli(&format!("key delete {}", filter(script, flags, "-k"))))
}

/// Translates `exportPubKey`.
pub fn public_key_file(script: &mut ScriptWriter<'_>, flags: &Flags) -> Result<NewCommand, String> {
    key_file(script, flags, "pem")
}

/// Translates `getCaviumPrivKey`.
pub fn private_key_reference(
    script: &mut ScriptWriter<'_>,
    flags: &Flags,
) -> Result<NewCommand, String> {
    key_file(script, flags, "reference-pem")
}

fn key_file(
    script: &mut ScriptWriter<'_>,
    flags: &Flags,
    encoding: &str,
) -> Result<NewCommand, String> {
    let filter = filter(script, flags, "-k");
    let file = flags.written("-out")?;
    Ok(NewCommand::cli(&format!("key generate-file --encoding {encoding} --path {file} {filter}")))
}

/// Parses a boolean as the SDK 3 tools write it: 0 or 1.
pub fn boolean(word: &ShellWord) -> Result<bool, String> {
    match word.value.as_deref() {
        Some("0") => Ok(false),
        Some("1") => Ok(true),
        _ => Err(format!("The translation depends on {}, which must be 0 or 1.", word.written)),
    }
}
