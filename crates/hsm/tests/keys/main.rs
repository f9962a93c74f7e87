//! Keys and signatures, through the functions that the cluster's operations use: published
//! vectors, files that OpenSSL writes and reads, and keys that must be refused.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod ec_keys;
mod forged;
mod mutated_keys;
mod pem_keys;
mod rejected;
mod signatures;
mod vectors;
