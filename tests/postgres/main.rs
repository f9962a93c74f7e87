//! Tests clusters stored in PostgreSQL on a temporary server, and reruns some `session` and `trust`
//! tests that depend on the storage backend. Plain `cargo test` skips this test binary.
//!
//! `KMU_SECONDS`, `KMU_RESTARTS` and `KMU_CUTS` lengthen the stress tests.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

#[path = "../session/accounts.rs"]
mod accounts;
#[path = "../session/audit_log.rs"]
mod audit_log;
mod broken_connections;
mod certificates;
#[path = "../trust/concurrency.rs"]
mod concurrency;
mod copies;
#[path = "../trust/crash.rs"]
mod crash;
mod indexes;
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

/// Creates a scratch directory whose cluster is stored in PostgreSQL. The modules included above
/// from `session` and `trust` call this, which makes their tests run on PostgreSQL.
fn new_scratch() -> support::Scratch {
    support::Scratch::on_postgres()
}
