#![doc = include_str!("../README.md")]
#![deny(unsafe_code)]

mod client_certificate;
pub mod client_file;
mod clients;
pub mod cluster_file;
pub mod cryptoki;
pub mod environment;
mod fault_table;
pub mod fault_words;
mod fingerprint;
mod ineffective;
pub mod key_file;
mod new_cluster;
mod open;
mod options;
pub mod own;
mod profile;
pub mod read_whole;
#[doc(hidden)]
pub mod run;
#[doc(hidden)]
pub mod run_directory;
mod settings_source;
mod sudo;
#[doc(hidden)]
pub mod suggestion;
pub mod text;
pub mod typography;

pub use client_certificate::CertificateFiles;
pub use clients::Clients;
pub use new_cluster::{published_users, warn_of_risks};
pub use open::{Error, Opened, SEED_WARNING, open};
pub use options::{FindCommand, Options};
pub use profile::{DIALECTS, LIBRARIES, Library, PROFILES, Profile, Word};
pub use settings_source::{keeps_audit_log, read_description, read_settings};
pub use sudo::work_for_caller;
