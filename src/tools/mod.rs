//! The three emulated tools, each in its own directory, and the code they share. No tool imports
//! another. Each has a `run` function that opens the cluster and returns on exit.

pub mod catalog;
pub mod cloudhsm_cli;
pub mod cloudhsm_mgmt_util;
pub mod common;
pub mod key_mgmt_util;
