//! Atomic writes of output files.

pub mod descriptor;
pub mod journal;
mod temporary;
pub mod write_file;
