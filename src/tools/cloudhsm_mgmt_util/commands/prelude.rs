//! The names that most commands need.

pub use crate::shell::tool::Outcome;
pub use crate::shell::words::Word;
pub use crate::tools::cloudhsm_mgmt_util::command::{Command, Mode};
pub use crate::tools::cloudhsm_mgmt_util::context::Context;
pub use hsm::fault::Operation;
pub use hsm::names::Handle;
pub use hsm::return_code::ReturnCode;
