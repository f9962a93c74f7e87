//! The requests to a cluster, in a room for each subject. An operation knows users and keys, but
//! neither command-line options nor messages.

pub mod certificates;
mod guest;
pub mod information;
pub mod keys;
pub mod quorum;
pub mod search;
pub mod usage;
pub mod users;
