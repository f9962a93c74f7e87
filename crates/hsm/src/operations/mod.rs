//! The operations that a cluster performs, such as managing users and keys, grouped by topic.
//! Command-line parsing and output formatting are left to the clients.

pub mod certificates;
mod guest;
pub mod information;
pub mod inventory;
pub mod keys;
pub mod quorum;
pub mod search;
pub mod usage;
pub mod users;
