//! Stored clusters, recordings, and every name that scripts and programs use: all of them keep
//! working.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod clusters;
mod damaged;
mod interface;
mod interrupted;
mod recordings;

use kmu_test_support as support;
