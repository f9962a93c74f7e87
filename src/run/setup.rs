//! The script of `--setup`.

use std::fs::File;
use std::io::{self, PipeReader, Write};
use std::path::Path;
use std::thread;

use zeroize::Zeroizing;

use super::Error;
use crate::files::MAX_FILE_LENGTH;
use crate::recording::prompt::after_key_mgmt_util;
use crate::shell::input::words::is_comment;
use crate::shell::warn;
use crate::tools::key_mgmt_util::commands;
use kmu_cluster_setup::read_whole::read_whole;
use kmu_cluster_setup::text::utf8;

/// Reads a script, warns about commands that it won't reach, and returns a pipe with its contents.
/// The file may itself be a pipe, so it is read only once.
pub fn open(file: &Path) -> Result<PipeReader, Error> {
    let script = File::open(file).and_then(|file| read_whole(file, MAX_FILE_LENGTH));
    let script = script.map_err(Error::in_file(file))?;

    let text = Zeroizing::new(String::from_utf8_lossy(&utf8(&script)).into_owned());
    if let Some(line) = early_exit(&text) {
        warn(&format_args!(
            "{}: the commands after line {line} don't run, because it exits; remove that line",
            file.display()
        ));
    }

    let (reader, mut writer) = io::pipe()?;
    // The write fails only if the shell has exited, which its status explains.
    thread::Builder::new().spawn(move || drop(writer.write_all(&script)))?;
    Ok(reader)
}

/// The number of the first line that exits, if other commands follow it.
fn early_exit(script: &str) -> Option<usize> {
    let mut first_exit = None;
    for (index, line) in script.lines().map(str::trim).enumerate() {
        let command = after_key_mgmt_util(line).unwrap_or(line);
        let Some(name) = command.split_whitespace().next() else { continue };
        if is_comment(command) {
            continue;
        }

        if commands::is_exit(name) {
            first_exit.get_or_insert(index + 1);
        } else if first_exit.is_some() {
            return first_exit;
        }
    }
    None
}
