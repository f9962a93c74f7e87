//! Login and user management.

pub mod login;
pub mod manage_users;
pub mod replicate;
