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
    let mut script = utf8(&script.map_err(Error::in_file(file))?);

    let text = Zeroizing::new(String::from_utf8_lossy(&script).into_owned());
    if let Some(Exit { line, is_early }) = first_exit(&text) {
        // Drop the rest, or the shell would warn too, without naming the file.
        let length =
            script.split_inclusive(|byte| *byte == b'\n').take(line).map(<[u8]>::len).sum();
        script.truncate(length);
        if is_early {
            warn(&format_args!(
                "{}: the commands after line {line} don't run, because it exits; remove that line",
                file.display()
            ));
        }
    }

    let (reader, mut writer) = io::pipe()?;
    // The write fails only if the shell has exited, which its status explains.
    thread::Builder::new().spawn(move || drop(writer.write_all(&script)))?;
    Ok(reader)
}

struct Exit {
    line: usize,
    /// Whether other commands follow it.
    is_early: bool,
}

fn first_exit(script: &str) -> Option<Exit> {
    let mut exit = None;
    for (index, line) in script.lines().map(str::trim).enumerate() {
        let command = after_key_mgmt_util(line).unwrap_or(line);
        let Some(name) = command.split_whitespace().next() else { continue };
        if is_comment(command) {
            continue;
        }

        if commands::is_exit(name) {
            exit.get_or_insert(Exit { line: index + 1, is_early: false });
        } else if let Some(exit) = &mut exit {
            exit.is_early = true;
        }
    }
    exit
}
