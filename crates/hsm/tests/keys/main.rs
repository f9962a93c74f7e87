//! Tests the cryptography against published vectors, OpenSSL and invalid keys.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod ec_keys;
mod forged;
mod mutated_keys;
mod pem_keys;
mod rejected;
mod signatures;
mod vectors;
