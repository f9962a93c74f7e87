//! Formats and prints kmu's own text: messages, hints, colors and spinners.

pub mod color;
pub mod escape;
pub(super) mod hint;
pub mod messages;
pub mod progress;
pub(super) mod standard_output;
pub(crate) mod synopsis;
pub(crate) mod workflow_commands;
pub mod wrap;
