//! Backward compatibility of stored clusters, golden tests, recordings and public names.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod clusters;
mod damaged;
mod golden;
mod interface;
mod interrupted;
mod recordings;
mod reports;

use kmu_test_support as support;
