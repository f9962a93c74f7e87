//! Reads the files passed to commands.

use std::io;
use std::path::Path;

use crate::shell::input::words::Word;
use kmu_cluster_setup::own;
use kmu_cluster_setup::read_whole::read_whole;

/// The maximum size of an input file, in bytes.
const MAX_FILE_LENGTH: u64 = 1 << 16;

/// Reads a file. The error message names it.
pub fn read_file(file: &Word) -> Result<Vec<u8>, String> {
    read_bytes(file).map_err(|error| format!("{}: {error}", file.as_str()))
}

pub fn read_bytes(file: &Word) -> io::Result<Vec<u8>> {
    let opened = own::open(Path::new(file.as_str()))?;
    Ok(read_whole(opened, MAX_FILE_LENGTH)?.to_vec())
}
