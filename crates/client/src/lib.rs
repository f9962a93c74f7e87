//! Client logic shared by kmu's front ends: the libraries that programs load, and `cloudhsm-cli`.
//! This crate is internal to kmu, and its interface isn't stable.
//!
//! - `config` finds the clusters in the vendor's configuration file, and `open_clusters` opens
//!   them. `sdk_3_file` reads Client SDK 3's files.
//! - `client` holds a login and a pool of connections.
//! - `rules` has the checks that the real client makes itself, `policy` says how they differ
//!   between clients, and `keys` encodes points and decodes imported keys.
//! - `process` handles forks and panics, and `log` writes a library's log.
//! - `posix` inspects the process's signals and descriptors.
#![deny(unsafe_code)]

mod client;
mod config;
mod error;
mod escape;
mod export;
mod keys;
mod log;
mod open_clusters;
mod policy;
#[allow(unsafe_code)]
pub mod posix;
#[allow(unsafe_code)]
mod process;
mod rules;
pub mod sdk_3_file;

pub use client::{Client, LoginGuard, request, update};
pub use config::{
    ClusterConfig, ConfigurationError, Frontend, clusters_in, is_azure, is_loaded_as, options_of,
};
pub use error::{Error, explain, fips_mode_hint};
pub use escape::{escape_controls, needs_escaping};
pub use export::is_withheld;
pub use keys::{
    curve_of, curve_oid, ec_point, octet_string, raw_point, strip_leading_zeros, strip_point_header,
};
pub use log::Logger;
pub use open_clusters::reset_faults;
pub use process::{PerProcess, call, lock, read_lock, write_lock};
pub use rules::MIN_HSMS;

/// The maximum input length in bytes that Client SDK 5 accepts for AES-GCM and Ed25519.
///
/// The real limit for ML-DSA is unknown, so kmu's `cloudhsm-cli` and Java provider use this one for
/// it too. kmu's PKCS#11 library uses this constant only for Ed25519.
pub const MAX_SINGLE_PART: usize = 16_000;

/// Splits `user:password` at the first colon, so a password can contain colons.
#[must_use]
pub fn name_and_password(text: &str) -> Option<(&str, &str)> {
    text.split_once(':')
}
