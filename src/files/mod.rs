//! Atomic writes of output files.

mod temporary;
pub mod write_file;
