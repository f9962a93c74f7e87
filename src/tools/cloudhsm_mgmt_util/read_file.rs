//! Reads the files passed to commands.

use std::path::Path;

use crate::shell::input::words::Word;
use kmu_cluster_setup::own;
use kmu_cluster_setup::read_whole::read_whole;

/// The maximum size of an input file, in bytes.
const MAX_FILE_LENGTH: u64 = 1 << 16;

pub fn read_file(file: &Word) -> Result<Vec<u8>, String> {
    let opened = own::open(Path::new(file.as_str()));
    let content = opened.and_then(|file| read_whole(file, MAX_FILE_LENGTH));
    content.map(|content| content.to_vec()).map_err(|error| format!("{}: {error}", file.as_str()))
}
