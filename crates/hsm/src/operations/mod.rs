//! The requests that a cluster handles, grouped by topic. Operations deal with users and keys, and
//! know nothing about command-line options or output formats.

pub mod certificates;
mod guest;
pub mod information;
pub mod keys;
pub mod quorum;
pub mod search;
pub mod usage;
pub mod users;
