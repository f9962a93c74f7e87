//! Clusters in PostgreSQL, which several machines share: the tests of directories that apply here,
//! and tests for databases only. Each test uses a server of this program.
//!
//! `cargo test` leaves this program out, because it needs PostgreSQL. Long runs by hand: `KMU_SECONDS`,
//! `KMU_RESTARTS`, `KMU_CUTS`.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

#[path = "../session/accounts.rs"]
mod accounts;
#[path = "../session/audit_log.rs"]
mod audit_log;
mod broken_connections;
mod certificates;
#[path = "../trust/concurrency.rs"]
mod concurrency;
#[path = "../trust/crash.rs"]
mod crash;
mod library;
mod machines;
mod round_trips;
mod server_settings;
#[path = "../session/setup_guides.rs"]
mod setup_guides;
#[path = "../trust/state.rs"]
mod state;
mod tampering;
mod urls;

use kmu_test_support::{self as support, proxy};

/// The machine for the tests that this program shares with `session` and `trust`.
fn new_scratch() -> support::Scratch {
    support::Scratch::on_postgres()
}
