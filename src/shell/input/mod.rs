//! Splits input into lines and words. Also detects passwords, and characters such as curly quotes
//! that come from pasting formatted text.

pub(crate) mod filters;
pub mod line;
pub mod secrets;
pub mod typography;
pub mod words;
