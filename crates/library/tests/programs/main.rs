//! Tests the PKCS#11 library and the Java providers by loading them as applications do.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod application;
mod azure;
mod behavior;
mod buffers;
mod clusters;
mod failures;
mod host_process;
#[cfg(feature = "java")]
mod java;
mod keys;
mod log_hints;
mod lost_sessions;
mod openssl;
mod plain;
mod plain_access;
mod plain_attributes;
mod plain_checks;
mod plain_operations;
mod promises;
mod samples;
mod sdk_3;
mod sessions;
mod suites;
mod threads;
mod triple_des;
mod warnings;

use kmu_test_support::{child, library};

#[test]
fn child_processes_report_output_and_failures() {
    child::self_test(&[
        application::PROGRAMS,
        azure::PROGRAMS,
        behavior::PROGRAMS,
        buffers::PROGRAMS,
        clusters::PROGRAMS,
        failures::PROGRAMS,
        host_process::PROGRAMS,
        keys::PROGRAMS,
        log_hints::PROGRAMS,
        lost_sessions::PROGRAMS,
        openssl::PROGRAMS,
        plain::PROGRAMS,
        plain_access::PROGRAMS,
        plain_attributes::PROGRAMS,
        plain_checks::PROGRAMS,
        plain_operations::PROGRAMS,
        promises::PROGRAMS,
        sdk_3::PROGRAMS,
        sessions::PROGRAMS,
        threads::PROGRAMS,
        triple_des::PROGRAMS,
        warnings::PROGRAMS,
    ]);
}
