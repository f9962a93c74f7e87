//! Checks that the documentation is accurate and complete.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod backups;
mod ci_example;
mod cluster_file_reference;
mod commands_page;
mod documents;
mod error_check;
mod examples;
mod layers;
mod manual;
mod pages;
mod pictures;
mod reader;
mod readme;
mod tables;

use kmu_test_support as support;
