//! Turns input into lines and words, and finds the passwords and pasted typography in them.

pub mod line;
pub mod secrets;
pub mod typography;
pub mod words;
