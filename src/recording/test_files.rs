//! Recognizes the files of golden tests, which users may mistake for recordings or plain scripts.

use std::path::Path;

use kmu_cluster_setup::suggestion::quoted_path;

pub const SCRIPT_EXTENSION: &str = "kmu";
pub const GOLDEN_EXTENSION: &str = "golden";

/// Whether `file` is named like a test's script, ignoring case.
pub fn is_script(file: &Path) -> bool {
    file.extension().is_some_and(|extension| extension.eq_ignore_ascii_case(SCRIPT_EXTENSION))
}

/// Whether `file` is named like a test's script, or is the golden file next to one.
pub fn is_test(file: &Path) -> bool {
    let is_golden = file.extension() == Some(GOLDEN_EXTENSION.as_ref());
    is_script(file) || (is_golden && file.with_extension(SCRIPT_EXTENSION).is_file())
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
