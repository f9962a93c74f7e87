//! `key_mgmt_util`: the declaration of commands (`language`), the commands themselves (`commands`),
//! and the texts of their replies (`output`).
//!
//! Commands show replies, and a reply can be the help of a command. Therefore `language`, `console`
//! and `reply` refer to each other.

pub mod commands;
mod completion;
pub mod context;
mod hints;
pub mod language;
pub mod output;
pub mod printer;
pub mod reply;
pub mod run;
mod secrets;
pub mod tool;
