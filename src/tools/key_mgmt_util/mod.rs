//! `key_mgmt_util`, the Client SDK 3 key management shell. `language` parses a line, `commands`
//! runs it and produces a typed `reply`, and `output` renders the reply.

pub mod commands;
mod completion;
pub mod context;
mod hints;
mod inspect;
pub mod language;
mod lost_flag;
pub mod output;
pub mod printer;
pub mod reply;
pub mod run;
pub mod secrets;
pub mod tool;

use crate::tools::common::tool_kind::ToolKind;

pub const NAME: &str = ToolKind::KeyMgmtUtil.name();
