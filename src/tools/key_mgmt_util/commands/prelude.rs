//! Re-exports the items that most commands need.

pub use std::path::PathBuf;

pub use crate::tools::key_mgmt_util::context::Context;
pub use crate::tools::key_mgmt_util::language::{
    AES_KEY, Arguments, Choices, Command, EC_PAIR, Ending, Example, FileContent, Flag, Group,
    LOGIN, Rejection, Usage, Valid, Words, read,
};
pub use crate::tools::key_mgmt_util::reply::{KeyOrigin, Reply};
pub use kmu_hsm::fault::Operation;
pub use kmu_hsm::names::Handle;
pub use kmu_hsm::return_code::ReturnCode;
