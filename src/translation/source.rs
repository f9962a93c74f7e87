//! Reads the file to translate: a script, optionally followed by binary data such as an archive.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::Path;

use super::shell_scripts::split_data;
use kmu_cluster_setup::text::utf8;

/// The maximum size of a script in bytes, not counting any binary data appended to it.
const MAX_LENGTH: u64 = 16 << 20;

pub struct SourceFile {
    pub script: Vec<u8>,
    pub data: TrailingData,
}

/// Binary data, such as an archive, that is appended to a script. It is copied to the output
/// unchanged.
#[derive(Debug)]
pub struct TrailingData {
    loaded_data: Vec<u8>,
    /// The open source file, positioned at the data that hasn't been read yet. `None` if the whole
    /// file was read.
    rest: Option<File>,
}

impl SourceFile {
    /// Reads the file at `path` and splits it into a script and any appended binary data. At most
    /// `MAX_LENGTH` bytes are loaded into memory.
    pub fn read(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;
        let metadata = file.metadata()?;
        if !metadata.is_file() {
            return Err(io::Error::other("not a regular file"));
        }

        let mut script = Vec::new();
        (&file).take(MAX_LENGTH).read_to_end(&mut script)?;
        // UTF-16 is full of NUL bytes, which would pass for appended data.
        if [b"\xff\xfe", b"\xfe\xff"].iter().any(|mark| script.starts_with(*mark)) {
            script = utf8(&script).to_vec();
        }

        let loaded_data = split_data(&mut script);
        // Only appended data may go past the limit.
        let exceeds_limit = metadata.len() > MAX_LENGTH;
        let is_script_with_data = !script.is_empty() && !loaded_data.is_empty();
        if exceeds_limit && !is_script_with_data {
            let reason = format!("it is longer than {MAX_LENGTH} bytes");
            return Err(io::Error::new(io::ErrorKind::FileTooLarge, reason));
        }
        let rest = if exceeds_limit { Some(file) } else { None };
        Ok(Self { script, data: TrailingData { loaded_data, rest } })
    }
}

impl TrailingData {
    pub fn write_to(mut self, output: &mut impl Write) -> io::Result<()> {
        output.write_all(&self.loaded_data)?;
        if let Some(rest) = &mut self.rest {
            io::copy(rest, output)?;
        }
        Ok(())
    }
}
