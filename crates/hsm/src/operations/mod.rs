//! The requests that a cluster handles, grouped by topic. Operations deal with users and keys, and
//! leave command-line parsing and output formatting to the clients.

pub mod certificates;
mod guest;
pub mod information;
pub mod keys;
pub mod quorum;
pub mod search;
pub mod usage;
pub mod users;
