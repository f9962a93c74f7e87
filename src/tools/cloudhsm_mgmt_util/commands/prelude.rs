//! Imports that most commands need.

pub use crate::shell::input::words::Word;
pub use crate::shell::tool::LineOutcome;
pub use crate::tools::cloudhsm_mgmt_util::command::{Command, CommandMode};
pub use crate::tools::cloudhsm_mgmt_util::context::Context;
pub use crate::tools::cloudhsm_mgmt_util::parameter::*;
pub use crate::tools::common::question::Question;
pub use kmu_hsm::fault::Operation;
pub use kmu_hsm::names::Handle;
pub use kmu_hsm::return_code::ReturnCode;
