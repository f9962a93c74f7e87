//! For kmu's own use: a client of the cluster. The libraries that programs load, and `cloudhsm-cli`,
//! are faces of it. A face says how it is called ([`Frontend`]), and words the errors.
//!
//! - `config` finds the clusters that the vendor's configuration file names;
//! - `open_clusters` opens them, but not if another copy of the library has;
//! - `client` has a login, and connections for any number of threads;
//! - `rules` is what client 5 refuses by itself, and `keys` reads keys that programs describe;
//! - `process` makes forks safe.
#![deny(unsafe_code)]

mod client;
mod config;
mod error;
mod escape;
mod keys;
mod log;
mod open_clusters;
#[allow(unsafe_code)]
mod process;
mod rules;

pub use client::{Client, LoginGuard, request, update};
pub use config::{ClusterConfig, ConfigurationError, Frontend, clusters_in, is_azure, options_of};
pub use error::{Error, explain, fips_mode_hint};
pub use escape::{escape_controls, needs_escaping};
pub use keys::{curve_of, curve_oid, raw_point, strip_leading_zeros};
pub use log::Logger;
pub use open_clusters::reset_faults;
pub use process::{PerProcess, call, lock, read_lock, write_lock};
pub use rules::MIN_HSMS;

/// The most bytes that client 5 takes at once for AES-GCM, Ed25519 and ML-DSA.
pub const MAX_SINGLE_PART: usize = 16_000;

/// The name and the password in a `user:password`. A password may have colons.
#[must_use]
pub fn name_and_password(text: &str) -> Option<(&str, &str)> {
    text.split_once(':')
}
