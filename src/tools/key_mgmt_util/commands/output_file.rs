//! Writes a command's result to its output file.

use std::io;
use std::path::Path;

use crate::files::write_file::{Readers, write_file};
use kmu_hsm::Status;
use kmu_hsm::return_code::ReturnCode;

/// Writes `result`, if any, to `file`. A write error is recorded in `status`.
pub fn write(status: &mut Status, file: &Path, result: Option<impl AsRef<[u8]>>, readers: Readers) {
    if let Some(content) = result
        && let Err(error) = write_file(file, content.as_ref(), readers)
    {
        fail(status, file, &error);
    }
}

pub fn fail(status: &mut Status, file: &Path, error: &io::Error) {
    status.code = ReturnCode::WRITE_OUTPUT_FILE;
    status.detail = Some(format!("{}: {error}", file.display()));
}
