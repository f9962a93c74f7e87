//! Quorum (M of N) authentication for key operations and for changes made by officers.

pub mod officers;
pub mod tokens;
