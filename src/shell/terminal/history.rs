//! The history file, which has one command per line. Corrupt lines are skipped.
//!
//! The format is rustyline's, so that every version of kmu can share the file.

use std::fs::{File, Permissions};
use std::io::{self, Read, Seek, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;

/// The number of commands that the history keeps.
pub const MAX_ENTRIES: usize = 1000;

/// The first line of rustyline's version 2 format, in which backslashes are doubled.
const HEADER: &str = "#V2";

/// Reads the commands, oldest first.
pub fn load(path: &Path) -> io::Result<Vec<String>> {
    let mut file = File::open(path)?;
    file.lock_shared()?;
    Ok(parse(&read(&mut file)?))
}

/// Appends a command unless it repeats the last one. The file is locked, so concurrent sessions are
/// safe.
pub fn append(path: &Path, command: &str) -> io::Result<()> {
    // Ctrl-V can insert a line break, and the command would then be read back in pieces.
    if !is_command(command) {
        return Ok(());
    }

    let mut file = File::options()
        .read(true)
        .write(true)
        .create(true)
        .truncate(false)
        .mode(0o600)
        .open(path)?;
    file.lock()?;

    let old = read(&mut file)?;
    let mut entries = parse(&old);
    entries.push(command.to_owned());
    entries.dedup();
    let excess = entries.len().saturating_sub(MAX_ENTRIES);
    let new = serialize(&entries[excess..]);

    if !file.metadata()?.is_file() {
        // The path isn't a regular file, so save nothing. This lets users turn off saving by
        // linking the history file to `/dev/null`.
        return Ok(());
    }
    // This fails if another user owns the file. Ignore that, since the file may still be writable.
    let _ = file.set_permissions(Permissions::from_mode(0o600));

    replace_contents(&mut file, &old, &new)
}

/// Replaces the `old` contents of `file`, which is positioned at its end. Appends if it can.
fn replace_contents(file: &mut File, old: &[u8], new: &str) -> io::Result<()> {
    if let Some(added) = new.as_bytes().strip_prefix(old) {
        return file.write_all(added);
    }
    file.rewind()?;
    file.write_all(new.as_bytes())?;
    file.set_len(new.len() as u64)
}

fn read(file: &mut File) -> io::Result<Vec<u8>> {
    let length = file.metadata()?.len();
    let mut bytes = Vec::new();
    file.take(length).read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn parse(bytes: &[u8]) -> Vec<String> {
    bytes
        .split(|byte| *byte == b'\n')
        .filter_map(|line| std::str::from_utf8(line).ok())
        .map(|line| line.trim_end_matches('\r'))
        .filter(|line| is_command(line))
        .map(|line| line.replace(r"\\", r"\"))
        .collect()
}

/// Whether a line of the file is a command, rather than empty, the header or corrupt.
fn is_command(line: &str) -> bool {
    let is_corrupt = line.chars().any(|character| character.is_control() && character != '\t');
    !line.is_empty() && line != HEADER && !is_corrupt
}

fn serialize(entries: &[String]) -> String {
    let mut text = format!("{HEADER}\n");
    for entry in entries {
        text += &entry.replace('\\', r"\\");
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn history_keeps_the_newest_commands_and_has_mode_600() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("history");
        let old: String = (0..MAX_ENTRIES).map(|number| format!("{number}\n")).collect();
        std::fs::write(&path, old).unwrap();
        for command in [r"a\\b\n", "c", "c"] {
            append(&path, command).unwrap();
        }
        let entries = load(&path).unwrap();
        assert_eq!((entries.len(), entries[0].as_str()), (MAX_ENTRIES, "2"));
        assert_eq!(entries[MAX_ENTRIES - 2..], [r"a\\b\n", "c"]);
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn command_with_a_line_break_is_not_saved() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("history");
        for command in ["one", "deleteKey -k 6\n-h", "deleteKey -k 6\r"] {
            append(&path, command).unwrap();
        }
        assert_eq!(load(&path).unwrap(), ["one"]);
    }

    proptest! {
        #[test]
        fn corrupt_line_is_skipped_and_the_rest_is_kept(
            garbage: Vec<u8>,
            damage in prop::sample::select(vec![0u8, 0x1b, 0xc3, 0xff]),
            position in 0..=3usize,
        ) {
            let mut damaged: Vec<_> = garbage.into_iter().filter(|byte| *byte != b'\n').collect();
            damaged.push(damage);
            let mut lines = vec![HEADER.as_bytes(), b"one", b"two"];
            lines.insert(position, &damaged);
            let directory = tempfile::tempdir().unwrap();
            let path = directory.path().join("history");
            std::fs::write(&path, lines.join(&b'\n')).unwrap();
            prop_assert_eq!(load(&path).unwrap(), ["one", "two"]);
            append(&path, "three").unwrap();
            prop_assert_eq!(std::fs::read_to_string(&path).unwrap(), "#V2\none\ntwo\nthree\n");
        }
    }
}
