//! Built-in `$` commands, such as `$ cat` and `$ keys`, which inspect files and keys from within a
//! session. They never start an external program.

use std::io;
use std::path::Path;

use zeroize::Zeroizing;

use super::input::words::Word;
use crate::files::MAX_FILE_LENGTH;
use crate::hexadecimal;
use kmu_cluster_setup::own;
use kmu_cluster_setup::read_whole::read_whole;

/// The word that introduces a built-in command, as in `$ cat key.pem`.
pub const PREFIX: &str = "$";

/// Each subcommand's name and argument syntax.
pub const SYNTAX: [(&str, &str); 5] =
    [("keys", "[LABEL]"), ("ls", ""), ("cat", "FILE"), ("hex", "FILE"), ("cmp", "FILE FILE")];

const BYTES_PER_HEX_LINE: usize = 32;

/// A parsed `$` command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Inspection<'a> {
    Files(FileInspection<'a>),
    /// `$ keys [LABEL]`, which lists keys. The emulated tool runs it, rather than this module,
    /// because it needs access to the cluster.
    Keys(Option<&'a str>),
}

/// A built-in command that inspects files: `$ cat`, `$ hex`, `$ cmp` or `$ ls`. Paths are relative
/// to the current directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileInspection<'a> {
    Cat(&'a str),
    Hex(&'a str),
    Cmp(&'a str, &'a str),
    Ls,
}

/// The result of a [`FileInspection`] that succeeded.
pub enum Found {
    Text(Zeroizing<String>),
    Bytes(Zeroizing<Vec<u8>>),
    SameContents,
    Names(Vec<String>),
}

/// Why a [`FileInspection`] failed. Recordings contain these messages as expected output.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    #[error("{0}: {1}")]
    Unreadable(String, io::Error),
    #[error("{0}: it is not text; $ hex shows it")]
    NotText(String),
    #[error("{0} {1} differ")]
    Different(String, String),
}

impl<'a> Inspection<'a> {
    /// Parses the words of a line, including the `$`. Returns `None` unless the line is a valid
    /// built-in `$` command.
    pub fn parse(words: &'a [Word]) -> Option<Self> {
        let (first, rest) = words.split_first()?;
        if first.as_str() != PREFIX {
            return None;
        }
        Self::after_prefix(&rest.iter().map(|word| word.as_str()).collect::<Vec<_>>())
    }

    /// Parses the words after the `$`.
    pub fn after_prefix(words: &[&'a str]) -> Option<Self> {
        Some(match *words {
            ["keys"] => Self::Keys(None),
            ["keys", label] => Self::Keys(Some(label)),
            ["ls"] => Self::Files(FileInspection::Ls),
            ["cat", file] => Self::Files(FileInspection::Cat(file)),
            ["hex", file] => Self::Files(FileInspection::Hex(file)),
            ["cmp", one, other] => Self::Files(FileInspection::Cmp(one, other)),
            _ => return None,
        })
    }
}

/// Lists the supported `$` commands, for an error message.
pub fn usage() -> String {
    let lines = SYNTAX.map(|(name, rest)| format!("{PREFIX} {name} {rest}").trim_end().to_owned());
    let [others @ .., last] = &lines;
    format!("{} or {last}", others.join(", "))
}

/// For a rejected line that tries to run a program, returns a hint on where such a line works.
pub fn program_hint(words: &[Word]) -> Option<&'static str> {
    let is_openssl = words.get(1).is_some_and(|word| word.as_str() == "openssl");
    match words.first()?.as_str() {
        PREFIX if is_openssl => Some(
            "$ openssl works only on a line of its own in a recording; add it there, and run kmu \
             replay --allow-shell --bless FILE",
        ),
        "shell" => Some(
            "shell works only in a script file: kmu --allow-shell scriptfile FILE. In a recording, \
             use $ openssl",
        ),
        _ => None,
    }
}

impl<'a> FileInspection<'a> {
    /// Returns the command's file arguments.
    pub fn files(self) -> Vec<&'a str> {
        match self {
            Self::Cat(file) | Self::Hex(file) => vec![file],
            Self::Cmp(one, other) => vec![one, other],
            Self::Ls => Vec::new(),
        }
    }

    pub fn run(self) -> Result<Found, Failure> {
        match self {
            Self::Cat(file) => match std::str::from_utf8(&read(file)?) {
                Ok(text) => Ok(Found::Text(Zeroizing::new(text.to_owned()))),
                Err(_) => Err(Failure::NotText(file.to_owned())),
            },
            Self::Hex(file) => read(file).map(Found::Bytes),
            Self::Cmp(one, other) => {
                if read(one)? == read(other)? {
                    Ok(Found::SameContents)
                } else {
                    Err(Failure::Different(one.to_owned(), other.to_owned()))
                }
            }
            Self::Ls => {
                names().map(Found::Names).map_err(|error| Failure::Unreadable(".".into(), error))
            }
        }
    }
}

/// Formats a result for printing.
pub fn output(result: &Result<Found, Failure>) -> Zeroizing<String> {
    Zeroizing::new(match result {
        Ok(Found::Text(text)) if text.is_empty() || text.ends_with('\n') => text.to_string(),
        Ok(Found::Text(text)) => format!("{}\n", **text),
        Ok(Found::Bytes(bytes)) => {
            bytes.chunks(BYTES_PER_HEX_LINE).map(|line| hexadecimal::encode(line) + "\n").collect()
        }
        Ok(Found::SameContents) => String::new(),
        Ok(Found::Names(names)) => names.iter().map(|name| format!("{name}\n")).collect(),
        Err(failure) => format!("{failure}\n"),
    })
}

pub(super) fn read(path: impl AsRef<Path>) -> Result<Zeroizing<Vec<u8>>, Failure> {
    let path = path.as_ref();
    let contents = match path.metadata() {
        // Reject pipes and devices. Reading one could block forever, or consume the rest of a piped
        // script.
        Ok(metadata) if !metadata.is_file() && !metadata.is_dir() => {
            Err(io::Error::other("it isn't a regular file"))
        }
        _ => own::open(path).and_then(|file| read_whole(file, MAX_FILE_LENGTH)),
    };
    contents.map_err(|error| Failure::Unreadable(path.display().to_string(), error))
}

/// Lists the current directory, sorted by name.
fn names() -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in std::fs::read_dir(".")? {
        names.push(entry?.file_name().to_string_lossy().into_owned());
    }
    names.sort();
    Ok(names)
}
