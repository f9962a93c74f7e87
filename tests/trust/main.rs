//! Promises to users: access rules, stored data, secrets, and all of them under crashes, tampering
//! and parallel use.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod access_matrix;
mod access_of_officers;
mod at_rest;
mod concurrency;
mod crash;
mod fuzz_seeds;
mod locked_state;
mod memory;
mod own_files;
mod shown_secrets;
mod state;
mod state_files;
mod synced;
mod tampering;

use kmu_test_support as support;

/// The machine for the tests that `postgres` runs, too.
fn new_scratch() -> support::Scratch {
    support::Scratch::new()
}
