//! Users and their logins.

pub mod login;
pub mod manage_users;
pub mod replicate;
