//! Creates a recording's input files, and runs the `$` lines that inspect its output files.

use super::context::ReplayContext;
use super::error::{InspectError, SettingError};
use crate::harness::paths::check_path;
use crate::harness::scratch_dir::{FileError, ScratchDir};
use crate::hexadecimal;
use crate::shell::input::words;
use crate::shell::inspect::{self, Inspection};
use crate::shell::tool::LineOutcome;

/// Creates the files for a `copy`, `file` or `hex` setting. A name that ends with `/` creates
/// a directory.
pub fn create_files(
    directory: &ScratchDir,
    setting: &str,
    value: &str,
    context: &ReplayContext<'_>,
) -> Result<(), SettingError> {
    if setting == "copy" {
        for name in copied_names(value) {
            copy(directory, &name, context)?;
        }
        return Ok(());
    }

    let (name, text) = value.split_once(' ').unwrap_or((value, ""));
    if name.is_empty() {
        return Err(SettingError::MissingName { setting: setting.to_owned() });
    }
    if setting == "hex" && !text.is_empty() {
        let bytes = hexadecimal::decode(text).ok_or(SettingError::InvalidHex)?;
        directory.write(name, bytes.as_slice())?;
    } else {
        directory.write(name, text.as_bytes())?;
    }
    Ok(())
}

/// Copies one file of a `# copy:` line, or creates a directory if `name` ends with `/`.
fn copy(directory: &ScratchDir, name: &str, context: &ReplayContext<'_>) -> Result<(), FileError> {
    check_path(name)?;
    if name.ends_with('/') {
        return std::fs::create_dir_all(directory.path.join(name))
            .map_err(|cause| FileError::Io { name: name.to_owned(), cause });
    }
    // A `$ openssl` line can read a file of any size.
    directory.copy_file(name, context.files, context.recording, u64::MAX)
}

/// Runs a `$` line that inspects files or calls `openssl`, and returns its output and outcome.
pub fn inspect(
    directory: &ScratchDir,
    line: &str,
    allow_programs: bool,
) -> Result<(String, LineOutcome), InspectError> {
    let words = split(line);
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match Inspection::after_prefix(&words) {
        Some(Inspection::Files(inspection)) => {
            for file in inspection.files() {
                check_path(file)?;
            }
            let result = inspection.run();
            Ok((inspect::output(&result).to_string(), outcome(result.is_ok())))
        }
        Some(Inspection::Keys(_)) => Err(InspectError::KeysUnavailable),
        None => match words.as_slice() {
            ["openssl", arguments @ ..] if allow_programs => openssl(directory, arguments),
            ["openssl", ..] => Err(InspectError::ProgramsNotAllowed),
            _ => Err(InspectError::Unsupported { line: line.to_owned() }),
        },
    }
}

/// Runs `openssl` in `directory`, and returns its output and outcome.
fn openssl(directory: &ScratchDir, words: &[&str]) -> Result<(String, LineOutcome), InspectError> {
    let output = std::process::Command::new("openssl")
        .args(words)
        .current_dir(&directory.path)
        .stdin(std::process::Stdio::null())
        .output()
        .map_err(InspectError::Openssl)?;

    let mut text = String::from_utf8_lossy(&output.stdout).into_owned();
    text.push_str(&String::from_utf8_lossy(&output.stderr));
    if !output.status.success() {
        text.push_str("openssl failed\n");
    }
    Ok((text, outcome(output.status.success())))
}

/// Parses the file names in a `# copy:` line.
pub fn copied_names(value: &str) -> Vec<String> {
    split(value).into_iter().filter(|name| !name.is_empty()).collect()
}

/// Splits `text` into words at spaces, keeping a quoted file name such as `'my key.pem'` together.
/// If the text can't be parsed, as with an unclosed quote, quotes are ordinary characters.
pub fn split(text: &str) -> Vec<String> {
    match words::split(text) {
        Ok(words) => words.iter().map(|word| word.to_string()).collect(),
        Err(_) => text.split(' ').filter(|word| !word.is_empty()).map(str::to_owned).collect(),
    }
}

fn outcome(has_succeeded: bool) -> LineOutcome {
    if has_succeeded { LineOutcome::Nothing } else { LineOutcome::Failed }
}
