//! A stand-in for the `cloudhsm_client` daemon. kmu doesn't need a daemon, so this one prints the
//! line that startup scripts wait for and then sleeps until it is killed.

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::Path;
use std::thread;

use super::tool_error::ToolError;

/// Runs the daemon. Its only argument is the path of its configuration file.
pub fn run(words: &[OsString]) -> Result<(), ToolError> {
    let [file] = words else {
        return Err(ToolError::Usage("expected one argument: the client's configuration file"));
    };
    let file = Path::new(file);
    file.metadata().map_err(|error| ToolError::file(file, error))?;

    let mut output = io::stdout();
    // A daemon must keep running even if nothing reads its output.
    writeln!(output, "libevmulti_init: Ready !").and_then(|()| output.flush()).ok();
    loop {
        thread::park();
    }
}
