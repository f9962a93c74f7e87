//! Recognizes the files of golden tests, which users may mistake for recordings or plain scripts.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use kmu_cluster_setup::suggestion::quoted_path;
use kmu_cluster_setup::text::utf8;

pub const SCRIPT_EXTENSION: &str = "kmu";
pub const GOLDEN_EXTENSION: &str = "golden";

/// Tells kmu's golden files from recordings and from other programs' files.
pub const FIRST_LINE: &str = "# Written by kmu test --bless. Don't edit.";

/// How many bytes of a file to read when looking for [`FIRST_LINE`].
const HEAD_LENGTH: u64 = 1024;

/// Whether `file` is named like a test's script, ignoring case.
pub fn is_script(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case(SCRIPT_EXTENSION))
}

/// Whether `file` is a golden file that `kmu test` wrote.
pub fn is_golden(file: &Path) -> io::Result<bool> {
    if file.extension() != Some(GOLDEN_EXTENSION.as_ref()) || !file.is_file() {
        return Ok(false);
    }
    let mut head = Vec::new();
    File::open(file)?.take(HEAD_LENGTH).read_to_end(&mut head)?;
    Ok(has_first_line(&String::from_utf8_lossy(&utf8(&head))))
}

pub fn has_first_line(text: &str) -> bool {
    text.lines().next().map(str::trim_ascii_end) == Some(FIRST_LINE)
}

/// Whether `file` is named like a test's script, or is a test's golden file.
pub fn is_test(file: &Path) -> bool {
    is_script(file) || is_golden(file).unwrap_or(false)
}

/// Whether `file` is a test's script that has a golden file.
pub fn is_blessed_script(file: &Path) -> bool {
    is_script(file) && is_golden(&file.with_extension(GOLDEN_EXTENSION)).unwrap_or(false)
}

/// Whether `directory` itself has a test's script. Its subdirectories aren't searched.
pub fn has_scripts(directory: &Path) -> bool {
    let Ok(entries) = directory.read_dir() else { return false };
    entries.flatten().any(|entry| is_script(&entry.path()))
}

/// The command that runs the tests at `path`.
pub fn command(path: &Path) -> String {
    format!("kmu test {}", quoted_path(&path.to_string_lossy()))
}

/// What to tell someone who passed a test's `file` to another subcommand.
pub fn advice(file: &Path) -> String {
    format!("to run a golden test, use: {}", command(file))
}
