//! Security and durability: access rules, secrets, crashes, tampering and concurrency.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod access_matrix;
mod at_rest;
mod concurrency;
mod crash;
mod fsync;
mod fuzz_seeds;
mod locked_state;
mod memory;
mod mgmt_util_access;
mod protected_files;
mod secrets_in_output;
mod state;
mod state_files;
mod tampering;

use kmu_test_support as support;

/// Creates a scratch directory for a test. Some test modules are also compiled into the `postgres`
/// test binary, where this function uses PostgreSQL for storage instead.
fn new_scratch() -> support::Scratch {
    support::Scratch::new()
}
