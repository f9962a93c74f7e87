//! Atomic writes of output files.

pub mod descriptor;
mod temporary;
pub mod write_file;
