//! kmu: the CloudHSM client tools, backed by an emulated cluster ([`kmu_hsm`]).
//!
//! # The path of one command
//!
//! `genECCKeyPair -i 2 -l my-key` becomes a typed request, and its result becomes text only in the
//! last step:
//!
//! | Step | File |
//! |---|---|
//! | read the line and split it into words | [`src/shell/mod.rs`](shell) |
//! | find the command | [`src/tools/key_mgmt_util/commands/dispatch.rs`](tools::key_mgmt_util::commands) |
//! | parse its flags | [`src/tools/key_mgmt_util/language/parse.rs`](tools::key_mgmt_util::language) |
//! | look up the curve, check the other values | `src/tools/key_mgmt_util/language/read.rs` |
//! | build the request | `src/tools/key_mgmt_util/commands/generate_ecc_key_pair.rs` |
//! | apply any fault, choose a node (`Session::begin`) | [`crates/hsm/src/session/admitted.rs`](kmu_hsm::Admitted) |
//! | build the key templates | [`crates/hsm/src/operations/keys/requests.rs`](kmu_hsm::GenerateEccKeyPair) |
//! | check the policy, generate the pair (`generate_and_store_pair`) | [`crates/hsm/src/operations/keys/generate.rs`](kmu_hsm::PairKind) |
//! | assign handles, seal the keys (`create_keys`) | `crates/hsm/src/operations/keys/store_key.rs` |
//! | insert their rows (`insert_keys`) | [`crates/hsm/src/store/keys.rs`](kmu_hsm::store) |
//! | build a typed reply | `src/tools/key_mgmt_util/commands/finish.rs` |
//! | write the `Cfm3…` text (`key_pair`) | [`src/tools/key_mgmt_util/output/keys.rs`](tools::key_mgmt_util::output) |
//!
//! Imports point one way, in the order of the tables in docs/dev/architecture.md.

#![deny(unsafe_code)]
// This crate's public items are used only by the `kmu` binary, the tests and the fuzz targets, so
// they are documented only where the name isn't enough.
#![allow(missing_docs)]

pub mod administration;
pub mod cli;
pub mod files;
mod golden;
mod harness;
mod hexadecimal;
pub mod installation;
pub mod recording;
pub mod replay;
pub mod run;
pub mod session_options;
pub mod shell;
pub mod tools;
pub mod translation;
