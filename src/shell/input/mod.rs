//! Splits input into lines and words, and detects passwords and pasted characters such as curly
//! quotes.

pub mod line;
pub mod secrets;
pub mod typography;
pub mod words;
