//! The `findKey` command.

use std::path::Path;

use super::new_key_flags::{self, KEY_TYPES};
use super::prelude::*;
use crate::shell::presentation::Persona;
use crate::tools::common::key_name::{KeyName, plain_label_hint};
use crate::tools::key_mgmt_util::language::{UnreadableFile, ValueHint};
use kmu_cluster_setup::text::utf8;
use kmu_cluster_setup::typography;
use kmu_hsm::FindKey;
use kmu_hsm::names::UserId;

static CLASS: Flag<u32> =
    Flag::optional("-c", "<key class>", &["Class of the keys:"], read::integer)
        .choices(&[("2", "public"), ("3", "private"), ("4", "secret")], |value, name| {
            format!("\n{value} = {name}")
        })
        .default("any");

static KEY_TYPE: Flag<u32> =
    Flag::optional("-t", "<key type>", &["Type of the keys:"], read::integer)
        .choices(KEY_TYPES, |value, name| format!("\n{value:<2} = {name}"))
        .default("any");

static LABEL: Flag<String> =
    Flag::optional("-l", "<key label>", &["Label of the keys"], read::text)
        .takes("text")
        .default("any")
        .hint(ValueHint::Label);

static ID: Flag<String> =
    Flag::optional("-id", "<key ID>", &["ID of the keys"], read::text).takes("text").default("any");

static ID_HEXADECIMAL: Flag<Vec<u8>> = Flag::optional(
    "-idx",
    "<key ID in hex>",
    &["ID of the keys in hexadecimal; not together with -id"],
    read::hexadecimal,
)
.default("any");

static SESSION: Flag<bool> = Flag::optional(
    "-sess",
    "0/1",
    &["1 finds session keys only, 0 finds token keys only"],
    |word| match word {
        "0" => Ok(false),
        "1" => Ok(true),
        number if read::integer(number).is_ok() => Err(Rejection::ShowHelp),
        _ => Err(Rejection::error("Invalid value for -sess.")),
    },
)
.numbers(&[0..=0, 1..=1])
.default("both");

static USERS: Flag<Vec<UserId>> = new_key_flags::USERS
    .explained(&["Crypto users who can all use the keys: IDs, separated by commas"])
    .default("any");

static MODULUS: Flag<PathBuf> = Flag::optional(
    "-m",
    "<modulus>",
    &["File with the modulus or point in hexadecimal"],
    read::path,
)
.takes("file of hexadecimal digits, up to 64 MiB")
.default("any");

static CHECK_VALUE: Flag<Vec<u8>> =
    Flag::optional("-kcv", "<kcv in hex>", &["Key check value in hexadecimal"], read::hexadecimal)
        .takes("hexadecimal digits; zeros in front may be left out")
        .default("any");

pub static COMMAND: Command = Command {
    names: &["findKey"],
    group: Group::KeyManagement,
    operation: Operation::Find,
    summary: &["Find Key"],
    purpose: &["Finds the keys that you may use and that match all the given values."],
    flags: &[
        &CLASS, &KEY_TYPE, &LABEL, &ID, &ID_HEXADECIMAL, &SESSION, &USERS, &MODULUS, &CHECK_VALUE,
    ],
    syntax: &[
        "Syntax: findKey -h [-c <key class>] [-t <key type>]",
        "\t\t [-l <key label>] [-id <key ID>] [-idx <key ID in hex>]",
        "\t\t [-sess 0/1] [-u <user-ids>] ",
        "\t\t [-m <modulus>] [-kcv <kcv in hex>]",
    ],
    gap: 1,
    column: 14,
    example: Example::new(&[LOGIN, AES_KEY, EC_PAIR, "findKey -c 3 -l ec"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let id = key_id(arguments)?;
    let mut modulus = None;
    if let Some(path) = arguments.get(&MODULUS) {
        match read_modulus(&path) {
            Ok(bytes) => modulus = Some(bytes),
            Err(file) => {
                context.show(&Reply::UnreadableFile(file));
                return Ok(ReturnCode::OPEN_FILE);
            }
        }
    }

    let answer = context.begin().find_key(&FindKey {
        class: arguments.get(&CLASS),
        key_type: arguments.get(&KEY_TYPE),
        session: arguments.get(&SESSION),
        label: arguments.get(&LABEL),
        id,
        shared_with: arguments.get(&USERS).unwrap_or_default(),
        modulus,
        check_value: arguments.get(&CHECK_VALUE).map(|value| pad_check_value(&value)),
    });
    let found_nothing = answer.value.as_ref().is_some_and(Vec::is_empty);
    let code = context.end(&Reply::KeysFound(answer))?;

    let is_name = arguments.get(&LABEL).is_some_and(|label| KeyName::parse(&label).is_some());
    if found_nothing && is_name && context.console.presentation().persona == Persona::Kmu {
        context.console.warn(&plain_label_hint("findKey -l"));
    }
    Ok(code)
}

/// Returns the ID to search for, from either `-id` or `-idx`.
fn key_id(arguments: &Arguments) -> Result<Option<Vec<u8>>, Usage> {
    if arguments.has(&ID) && arguments.has(&ID_HEXADECIMAL) {
        return Err(Usage::with_reason(format!(
            "{} and {} are mutually exclusive",
            ID.declaration.name, ID_HEXADECIMAL.declaration.name
        )));
    }

    match arguments.get(&ID) {
        Some(text) => Ok(Some(text.into_bytes())),
        None => Ok(arguments.get(&ID_HEXADECIMAL)),
    }
}

/// Reads the modulus from a file of hexadecimal digits, which may be broken into lines. Removes
/// leading zero bytes.
fn read_modulus(path: &Path) -> Result<Vec<u8>, UnreadableFile> {
    let file = read::read_file(path)?;
    let text = String::from_utf8_lossy(&utf8(&file.content)).into_owned();
    let digits: String = text.split_ascii_whitespace().collect();

    match read::hexadecimal(&digits) {
        Ok(bytes) => Ok(bytes.into_iter().skip_while(|byte| *byte == 0).collect()),
        Err(_) => Err(UnreadableFile {
            path: path.to_owned(),
            empty: false,
            reason: typography::explain(&"it must contain only hexadecimal digits", &text),
        }),
    }
}

/// Pads a check value to three bytes: leading zeros may have been left out.
fn pad_check_value(value: &[u8]) -> Vec<u8> {
    let missing = 3usize.saturating_sub(value.len());
    [&[0; 3][..missing], value].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn modulus_file_accepts_0x_prefix_and_line_breaks() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("m");
        let read = |text: &str| {
            std::fs::write(&file, text).unwrap();
            read_modulus(&file)
        };
        let empty = |result: Result<_, UnreadableFile>| result.map_err(|file| file.empty);
        assert_eq!(read("0x00ab\ncd\n"), Ok(vec![0xab, 0xcd]));
        assert_eq!(empty(read("not hexadecimal")), Err(false));
        assert_eq!(empty(read("")), Err(true));
        assert_eq!(empty(read_modulus(&directory.path().join("none"))), Err(false));
    }

    #[test]
    fn short_check_value_is_padded_to_three_bytes() {
        assert_eq!(pad_check_value(&[0xab]), [0, 0, 0xab]);
        assert_eq!(pad_check_value(&[1, 2, 3]), [1, 2, 3]);
        assert_eq!(pad_check_value(&[1, 2, 3, 4]), [1, 2, 3, 4]);
    }
}
