//! Code that the tools share. It imports neither a tool nor `catalog`.

pub mod approval_file;
pub mod approvals;
pub(super) mod base64;
pub(super) mod completion_source;
pub mod differences;
pub mod environment_login;
pub mod error_hints;
pub(super) mod existence;
pub mod greeting;
pub mod key_name;
pub mod key_table;
pub(super) mod key_view;
pub mod question;
pub mod start;
pub(crate) mod tool_kind;
pub mod untriggered;
pub(super) mod user_name;
pub(super) mod value_names;

/// The firmware ID that the emulated HSMs report. It doesn't follow kmu's version, so that
/// upgrading kmu doesn't change the output that users have recorded.
pub(super) const FIRMWARE_ID: &str = "kmu-0.1.0";
