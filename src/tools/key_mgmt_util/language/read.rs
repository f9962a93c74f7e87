//! Parsers for flag values. Each returns a typed value or the reason it was rejected.

use std::collections::BTreeSet;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use super::flag::{IfUnreadable, Message, Rejection, UnreadableFile};
use super::value::FileContent;
use crate::files::MAX_FILE_LENGTH;
use crate::hexadecimal;
use crate::shell::input::words::Word;
use kmu_cluster_setup::key_file::{Unusable, read_private_key};
use kmu_cluster_setup::own;
use kmu_cluster_setup::read_whole::read_whole;
use kmu_cluster_setup::text::utf8;
use kmu_hsm::crypto::asymmetric::PrivateKey;
use kmu_hsm::crypto::curve::{self, Curve};
use kmu_hsm::crypto::pem;
use kmu_hsm::names::{
    Handle, KeyId, Label, MAX_CLUSTER_SIZE, MAX_TEXT_LENGTH, MAX_USERS_SHARED, UserId,
};
use kmu_hsm::settings::Vendor;

/// Parses a 32-bit decimal number. Rejects anything else with `CountsAsMissing`, so that a required
/// flag is reported as missing.
pub fn integer(word: &str) -> Result<u32, Rejection> {
    digits(word).ok_or(Rejection::CountsAsMissing)
}

/// Parses a key handle, a 64-bit decimal number. Anything else is treated as a missing value.
pub fn handle(word: &str) -> Result<Handle, Rejection> {
    digits(word).map(Handle).ok_or(Rejection::CountsAsMissing)
}

pub fn text(word: &str) -> Result<String, Rejection> {
    Ok(word.to_owned())
}

/// Copies the value into a string that is zeroized on drop.
pub fn password(word: &str) -> Result<Word, Rejection> {
    Ok(Zeroizing::new(word.to_owned()))
}

pub fn label(word: &str) -> Result<Label, Rejection> {
    if word.contains('\0') {
        return Err(Rejection::error("Key label (-l) has a zero byte."));
    }
    Label::new(word).map_err(|_| {
        Rejection::error(format!("Key label (-l) is longer than {MAX_TEXT_LENGTH} bytes."))
    })
}

pub fn key_id(word: &str) -> Result<KeyId, Rejection> {
    KeyId::new(word).map_err(|_| {
        Rejection::error(format!("Key ID (-id) is longer than {MAX_TEXT_LENGTH} bytes."))
    })
}

pub fn curve(word: &str) -> Result<&'static Curve, Rejection> {
    digits(word).and_then(curve::by_id).ok_or(Rejection::UnknownCurve)
}

/// Parses the ID of a curve that Azure's HSMs support.
pub fn azure_curve(word: &str) -> Result<&'static Curve, Rejection> {
    let id: Option<u8> = digits(word);
    let curve = Vendor::Azure.curves().find(|curve| Some(curve.id) == id);
    curve.ok_or(Rejection::UnknownCurve)
}

/// Parses `0` as false and `1` as true.
pub fn boolean(word: &str) -> Result<bool, Rejection> {
    match word {
        "0" => Ok(false),
        "1" => Ok(true),
        _ => Err(Rejection::CountsAsMissing),
    }
}

/// Parses a comma-separated list of user IDs. Sorts them, and drops duplicates and empty items.
pub fn users(word: &str) -> Result<Vec<UserId>, Rejection> {
    let items = word.split(',').filter(|item| !item.is_empty());
    let users: Option<BTreeSet<UserId>> = items.map(digits).collect();
    let Some(users) = users else {
        return Err(Rejection::error(format!("Invalid value for -u: {word}.")));
    };

    if users.len() > MAX_USERS_SHARED {
        let message = format!("more than {MAX_USERS_SHARED} user ids are passed with -u.");
        return Err(Rejection::error(message));
    }
    Ok(users.into_iter().collect())
}

/// Parses `-m_value`, which must be 0 to 8. A larger number is a usage error that shows the help.
pub fn m_value(word: &str) -> Result<u8, Rejection> {
    at_most(MAX_USERS_SHARED as u8, word, "-m_value")
}

/// Parses `-min_srv`, which must not exceed the maximum cluster size. A larger number is a usage
/// error that shows the help.
pub fn minimum_servers(word: &str) -> Result<u8, Rejection> {
    at_most(MAX_CLUSTER_SIZE, word, "-min_srv")
}

fn at_most(maximum: u8, word: &str, flag: &str) -> Result<u8, Rejection> {
    let value: u64 = digits(word).ok_or(Rejection::error(format!("Invalid value for {flag}.")))?;
    match u8::try_from(value) {
        Ok(value) if value <= maximum => Ok(value),
        _ => Err(Rejection::ShowHelp),
    }
}

/// Parses `-timeout`, a 32-bit number of seconds.
pub fn timeout(word: &str) -> Result<u32, Rejection> {
    digits(word).ok_or_else(|| Rejection::error("Invalid value for -timeout."))
}

/// Parses hex bytes, with an optional `0x` prefix. An odd number of digits implies a leading zero.
pub fn hexadecimal(word: &str) -> Result<Vec<u8>, Rejection> {
    let digits = word.strip_prefix("0x").or_else(|| word.strip_prefix("0X")).unwrap_or(word);
    hexadecimal::decode(digits)
        .ok_or_else(|| Rejection::error(format!("{word} is not a hexadecimal value.")))
}

/// Parses an 8-byte IV in hex, without a `0x` prefix.
pub fn iv(word: &str) -> Result<Vec<u8>, Rejection> {
    match hexadecimal::decode(word) {
        Some(iv) if iv.len() == 8 => Ok(iv),
        Some(iv) => {
            Err(Rejection::Message(Message::Unindented(format!("Invalid IV length {}", iv.len()))))
        }
        None => Err(Rejection::Message(Message::Unindented(String::from("Invalid IV")))),
    }
}

pub fn path(word: &str) -> Result<PathBuf, Rejection> {
    Ok(PathBuf::from(word))
}

/// Reads a file during argument parsing. A file that is empty or larger than 64 MiB counts as
/// unreadable.
pub fn file(word: &str) -> Result<FileContent, Rejection> {
    read_file_or(word, IfUnreadable::CountAsMissing)
}

/// Like [`file()`], but if the file is unreadable, the command prints its help without reporting
/// the flag as missing.
pub fn file_or_help(word: &str) -> Result<FileContent, Rejection> {
    read_file_or(word, IfUnreadable::ShowHelp)
}

/// Like [`file()`], but the command runs even if the file is unreadable.
pub fn file_or_continue(word: &str) -> Result<FileContent, Rejection> {
    read_file_or(word, IfUnreadable::Continue)
}

fn read_file_or(word: &str, effect: IfUnreadable) -> Result<FileContent, Rejection> {
    read_file(Path::new(word)).map_err(|file| Rejection::UnreadableFile(file, effect))
}

/// Reads a whole file of up to 64 MiB. An empty file is an error.
pub fn read_file(path: &Path) -> Result<FileContent, UnreadableFile> {
    let content = own::open(path).and_then(|file| read_whole(file, MAX_FILE_LENGTH));
    let path = path.to_owned();
    match content {
        Ok(content) if content.is_empty() => {
            Err(UnreadableFile { path, empty: true, reason: String::from("it is empty") })
        }
        Ok(content) => Ok(FileContent { path, content }),
        Err(error) => Err(UnreadableFile { path, empty: false, reason: error.to_string() }),
    }
}

/// The start of a file that should hold a PEM key.
pub struct KeyFile {
    /// The contents as UTF-8. It is longer than `pem::MAX_LENGTH` if the file's text is.
    pub text: Zeroizing<Vec<u8>>,
    bytes: Zeroizing<Vec<u8>>,
}

impl KeyFile {
    /// Parses the private key. `path` is used only in the error.
    pub fn private_key(&self, path: &Path) -> Result<PrivateKey, Unusable> {
        match read_private_key(path, &self.text) {
            Ok(key) => Ok(key),
            // Decoding garbles a binary file, so take the explanation from the original bytes.
            Err(_) => read_private_key(path, &self.bytes),
        }
    }
}

/// Why a key file has no contents, with the system's message. The real tool tells these apart.
#[derive(Debug, PartialEq, Eq)]
pub enum KeyFileError {
    NotOpened(String),
    /// The file opens but reading fails, as it does for a directory.
    NotRead(String),
}

/// Reads a PEM key file.
pub fn key_file(path: &Path) -> Result<KeyFile, KeyFileError> {
    /// Room for UTF-16 with a byte-order mark and one character too many.
    const LIMIT: usize = 2 * (pem::MAX_LENGTH + 2);

    let file = own::open(path).map_err(|error| KeyFileError::NotOpened(system_message(&error)))?;
    let mut bytes = Zeroizing::new(Vec::with_capacity(LIMIT));
    if let Err(error) = file.take(LIMIT as u64).read_to_end(&mut bytes) {
        return Err(KeyFileError::NotRead(system_message(&error)));
    }
    Ok(KeyFile { text: utf8(&bytes), bytes })
}

/// Like [`key_file`], but returns only the text.
pub fn key_text(path: &Path) -> Result<Zeroizing<Vec<u8>>, KeyFileError> {
    Ok(key_file(path)?.text)
}

/// The system's message for `error`, without the "(os error N)" suffix that Rust appends.
fn system_message(error: &io::Error) -> String {
    let text = error.to_string();
    text.split(" (os error").next().unwrap_or_default().to_owned()
}

/// Parses a number in C notation: decimal, hex with a `0x` prefix, or octal with a leading zero.
pub fn c_number(word: &str) -> Option<u64> {
    let lower = word.to_ascii_lowercase();
    let (digits, radix) = if let Some(hex_digits) = lower.strip_prefix("0x") {
        (hex_digits, 16)
    } else if let Some(octal_digits) = lower.strip_prefix('0')
        && !octal_digits.is_empty()
    {
        (octal_digits, 8)
    } else {
        (lower.as_str(), 10)
    };

    // `from_str_radix` would accept a sign.
    if !digits.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return None;
    }
    u64::from_str_radix(digits, radix).ok()
}

/// Parses a decimal number, rejecting signs and whitespace.
fn digits<T: std::str::FromStr>(word: &str) -> Option<T> {
    let is_decimal = !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit());
    if is_decimal { word.parse().ok() } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn integer_arguments_may_contain_only_decimal_digits() {
        assert_eq!(integer("0012"), Ok(12));
        for word in ["", "-1", "+1", "0x10", "1 ", "abc", "4294967296", "١"] {
            assert_eq!(integer(word), Err(Rejection::CountsAsMissing), "{word}");
        }
        assert_eq!(handle("18446744073709551615"), Ok(Handle(u64::MAX)));
    }

    #[test]
    fn user_list_is_parsed_from_comma_separated_ids() {
        assert_eq!(users("5,6"), Ok(vec![5, 6]));
        assert_eq!(users(",6,,5,6,"), Ok(vec![5, 6]));
        assert!(users("5,abc").is_err());
        assert!(users("70000").is_err());
        assert!(users("1,2,3,4,5,6,7,8,9").is_err());
    }

    #[test]
    fn hex_arguments_may_have_a_0x_prefix_or_an_odd_length() {
        assert_eq!(hexadecimal("0xab01"), Ok(vec![0xab, 1]));
        assert_eq!(hexadecimal("f01"), Ok(vec![0xf, 1]));
        assert_eq!(hexadecimal("a"), Ok(vec![0xa]));
        assert_eq!(hexadecimal("ab"), Ok(vec![0xab]));
        assert_eq!(hexadecimal("abcde"), Ok(vec![0xa, 0xbc, 0xde]));
        assert!(hexadecimal("0x").is_err());
        assert!(hexadecimal("0xgg").is_err());
        assert!(hexadecimal("é").is_err());
    }

    #[test]
    fn c_style_numbers_can_be_decimal_or_hex_or_octal() {
        for (word, number) in
            [("0xdb", 219), ("0XDB", 219), ("219", 219), ("0333", 219), ("0", 0), ("012", 10)]
        {
            assert_eq!(c_number(word), Some(number), "{word}");
        }
        for word in ["", "0x", "abc", "-1", "+1", "0x+1", "08", "0x1ffffffffffffffff", "é"] {
            assert_eq!(c_number(word), None, "{word}");
        }
    }

    #[test]
    fn out_of_range_numbers_are_rejected() {
        assert_eq!((m_value("0"), m_value("8")), (Ok(0), Ok(8)));
        assert_eq!((minimum_servers("0"), minimum_servers("32")), (Ok(0), Ok(32)));
        assert_eq!(m_value("9"), Err(Rejection::ShowHelp));
        assert_eq!(minimum_servers("33"), Err(Rejection::ShowHelp));
        assert!(matches!(m_value("x"), Err(Rejection::Message(_))));
        assert!(matches!(minimum_servers("x"), Err(Rejection::Message(_))));
        assert_eq!(timeout("4294967295"), Ok(u32::MAX));
        assert!(matches!(timeout("4294967296"), Err(Rejection::Message(_))));
        assert_eq!(curve("2").map(|curve| curve.id), Ok(2));
        assert_eq!(curve("17").err(), Some(Rejection::UnknownCurve));
        assert_eq!(users("8,7,6,5,4,3,2,1").map(|users| users.len()), Ok(8));
    }

    #[test]
    fn iv_must_be_eight_bytes() {
        assert_eq!(iv("0102030405060708"), Ok(vec![1, 2, 3, 4, 5, 6, 7, 8]));
        let message = |text: &str| Err(Rejection::Message(Message::Unindented(text.to_owned())));
        assert_eq!(iv("010203"), message("Invalid IV length 3"));
        assert_eq!(iv("0x02030405060708"), message("Invalid IV"));
    }

    #[test]
    fn input_file_is_read_only_if_it_is_a_nonempty_file_within_the_size_limit() {
        let directory = tempfile::tempdir().unwrap();
        let name = |name: &str| directory.path().join(name).to_str().unwrap().to_owned();
        let sized = |file: &str, length| {
            std::fs::File::create(name(file)).unwrap().set_len(length).unwrap();
            name(file)
        };
        std::fs::write(name("file"), "content").unwrap();
        for reader in [file, file_or_help, file_or_continue] {
            let read = reader(&name("file")).ok().unwrap();
            assert_eq!((read.path, &**read.content), (name("file").into(), &b"content"[..]));
        }
        assert_eq!(file(&sized("full", MAX_FILE_LENGTH)).unwrap().content.len(), 64 << 20);
        let unreadable = |path: &str, empty, reason: &str| UnreadableFile {
            path: path.into(),
            empty,
            reason: reason.to_owned(),
        };
        for (path, empty, reason) in [
            (name("none"), false, "No such file or directory (os error 2)"),
            (sized("empty", 0), true, "it is empty"),
            (sized("long", MAX_FILE_LENGTH + 1), false, "it is longer than 67108864 bytes"),
            (name(""), false, "Is a directory (os error 21)"),
        ] {
            let because = unreadable(&path, empty, reason);
            let expected = Rejection::UnreadableFile(because, IfUnreadable::CountAsMissing);
            assert_eq!(file(&path).err(), Some(expected));
        }
    }

    #[test]
    fn reading_a_missing_key_file_returns_the_os_error_message() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("key");
        assert_eq!(
            key_text(&file),
            Err(KeyFileError::NotOpened("No such file or directory".into()))
        );
        std::fs::write(&file, "key").unwrap();
        assert_eq!(**key_text(&file).unwrap(), *b"key");
        assert_eq!(key_text(directory.path()), Err(KeyFileError::NotRead("Is a directory".into())));
    }

    proptest! {
        #[test]
        fn value_parsers_never_panic(word in "\\PC*") {
            let _ = (integer(&word), handle(&word), label(&word), key_id(&word), users(&word));
            let _ = (m_value(&word), minimum_servers(&word), timeout(&word), hexadecimal(&word));
            let _ = (curve(&word).is_ok(), c_number(&word));
        }
    }
}
