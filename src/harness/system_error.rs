//! Detects when a session fails because of a system problem, such as a full disk, rather than
//! because the output has changed.

use std::io::{self, Write};

use super::Diagnostic;

/// Returns an error if a system problem, such as a full disk, is preventing writes to the scratch
/// directory. Call this after an unexpected result, so that the real cause is reported. `line` is
/// the file's line number to show in the error, and `noted` is the error of a failed write.
pub fn check(noted: Option<String>, line: Option<usize>) -> Result<(), Diagnostic> {
    // `noted` covers only kmu's own failed writes, not failed reads or other programs' writes. If
    // it is `None`, write a test file to see whether the directory is still usable.
    let cause = match noted {
        Some(cause) => cause,
        None => match write_test_file() {
            Ok(()) => return Ok(()),
            Err(error) => error.to_string(),
        },
    };

    let reason = format!(
        "can't write to the temporary directory: {cause}; free up space, or set TMPDIR to another \
         directory"
    );
    Err(Diagnostic { line, reason })
}

fn write_test_file() -> io::Result<()> {
    tempfile::tempfile_in(".")?.write_all(b"\n")
}
