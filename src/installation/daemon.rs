//! `cloudhsm_client`, the daemon of the real tools. kmu needs none, so this one only reports that
//! it is ready, which start scripts wait for, and runs until it is stopped.

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::Path;
use std::thread;

/// Runs the daemon with the name of its configuration file.
pub fn run(words: &[OsString]) -> Result<(), String> {
    let [file] = words else {
        return Err(String::from("the client takes one configuration file"));
    };
    let file = Path::new(file);
    file.metadata().map_err(|error| format!("{}: {error}", file.display()))?;
    let mut output = io::stdout();
    writeln!(output, "libevmulti_init: Ready !").and_then(|()| output.flush()).ok();
    loop {
        thread::park();
    }
}
