//! For kmu's own use: a client of the cluster. The libraries that programs load, and `cloudhsm-cli`,
//! are faces of it. A face says how it is called ([`Frontend`]), and words the errors.
//!
//! - `configured` finds the clusters that the vendor's configuration file names;
//! - `open_clusters` opens them, but not if another copy of the library has;
//! - `client` has a login, and connections for any number of threads;
//! - `rules` is what client 5 refuses by itself, and `keys` reads keys that programs describe;
//! - `process` makes forks safe.
#![deny(unsafe_code)]

mod client;
mod configured;
mod error;
mod keys;
mod log;
mod open_clusters;
#[allow(unsafe_code)]
mod process;
mod rules;
mod visible;

pub use client::{Client, Login, change, request};
pub use configured::{ConfigurationError, Configured, Frontend, in_file, is_azure, options_of};
pub use error::{Error, against_fips_mode, explain};
pub use keys::{bare, bare_point, curve_name, curve_of};
pub use log::Log;
pub use open_clusters::reset_faults;
pub use process::{PerProcess, call, lock, share, take};
pub use rules::MIN_HSMS;
pub use visible::{is_hidden, visible};

/// The most bytes that client 5 takes at once for AES-GCM, Ed25519 and ML-DSA.
pub const MAX_AT_ONCE: usize = 16_000;

/// The name and the password in a `user:password`. A password may have colons.
#[must_use]
pub fn name_and_password(text: &str) -> Option<(&str, &str)> {
    text.split_once(':')
}
