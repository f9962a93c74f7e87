//! Distinguishes system problems, such as a full disk, from real changes in a session's output.

use std::io::Write;

use super::Diagnostic;
use crate::files::journal;

/// Returns an error if a failure to write to the scratch directory may explain the unexpected
/// result on `line`.
pub fn check(line: Option<usize>) -> Result<(), Diagnostic> {
    let noted = journal::finish().system_error;
    journal::start();
    // `journal` doesn't track failed reads or other programs' writes, so also try a test write.
    let probe = || tempfile::tempfile_in(".").and_then(|mut file| file.write_all(b"\n"));
    let Some(cause) = noted.or_else(|| probe().err().map(|error| error.to_string())) else {
        return Ok(());
    };
    let reason = format!(
        "can't write to the temporary directory: {cause}; free up space, or set TMPDIR to another \
         directory"
    );
    Err(Diagnostic { line, reason })
}
