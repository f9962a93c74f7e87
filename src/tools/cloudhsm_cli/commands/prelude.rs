//! Re-exports the items that most command modules use.

pub use std::path::PathBuf;

pub use clap::{Args, Subcommand, ValueEnum};
pub use serde::Serialize;

pub use crate::tools::cloudhsm_cli::context::Context;
pub use crate::tools::cloudhsm_cli::response::{CommandResult, Failure, done, success};
pub use crate::tools::common::key_name::reference;
pub use kmu_hsm::fault::Operation;
