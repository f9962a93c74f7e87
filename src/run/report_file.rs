//! The file that `--report` writes, which must not be one of the run's inputs.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::{env, io};

use rustix::fs::{Access, access};

use super::testbed::search_path;
use super::{Error, RunOptions, Scenario, expected, report};
use crate::files::descriptor::is_standard_input;
use crate::files::write_file::is_same_file;

/// What may precede a file's name, as in `--in=FILE`, `@FILE`, `file:FILE` and `file://FILE`.
const PREFIX_ENDS: [&str; 4] = ["=", "@", ":", "://"];

/// Rejects a file that can't or mustn't be written, before the program runs in vain.
pub fn check(file: &Path, options: &RunOptions, scenario: &Scenario) -> Result<(), Error> {
    if file.is_dir() {
        return Err(Error::in_file(file)(io::ErrorKind::IsADirectory.into()));
    }
    if let Some(directory) = file.parent()
        && !directory.as_os_str().is_empty()
    {
        directory.metadata().map_err(Error::in_file(directory))?;
    }

    match role_as_input(file, options, scenario) {
        Some(role) => Err(Error::Invalid(format!(
            "--report would overwrite {}, which {role}; give it another file",
            file.display()
        ))),
        None => Ok(()),
    }
}

/// Says how the run uses `file`, if overwriting it would destroy an input.
fn role_as_input(file: &Path, options: &RunOptions, scenario: &Scenario) -> Option<&'static str> {
    let inputs = [
        ("--expect reads", &options.expect),
        ("--setup reads", &scenario.setup),
        ("--cluster reads", &scenario.session.cluster),
        ("--faults reads", &scenario.session.faults),
    ];
    for (role, input) in inputs {
        if let Some(input) = input
            && is_same_file(input, file)
        {
            return Some(role);
        }
    }

    if file.is_file() && is_standard_input(file) {
        return Some("is the standard input");
    }

    let (program, arguments) = options.program.split_first()?;
    if find_program(program).is_some_and(|program| is_same_file(&program, file)) {
        return Some("is the program");
    }
    if arguments.iter().any(|argument| names(argument, file)) && is_worth_keeping(file) {
        return Some("is one of the program's arguments");
    }
    None
}

/// The file that the system would execute for this name.
fn find_program(name: &OsStr) -> Option<PathBuf> {
    if name.as_bytes().contains(&b'/') {
        return Some(name.into());
    }
    env::split_paths(&search_path())
        .map(|directory| directory.join(name))
        .find(|file| file.is_file() && access(file, Access::EXEC_OK).is_ok())
}

/// Whether an argument names `file`, either as a whole or after a prefix.
fn names(argument: &OsStr, file: &Path) -> bool {
    if is_same_file(Path::new(argument), file) {
        return true;
    }
    let Some(argument) = argument.to_str() else { return false };
    let mut splits = PREFIX_ENDS.iter().filter_map(|end| argument.split_once(end));
    splits.any(|(_, value)| is_same_file(Path::new(value), file))
}

/// Whether `file` is a regular file that is neither empty nor an earlier report.
fn is_worth_keeping(file: &Path) -> bool {
    if !file.is_file() {
        return false;
    }
    match expected::read(file) {
        Ok(text) => !text.is_empty() && !report::is_report(&text),
        Err(_) => true,
    }
}
