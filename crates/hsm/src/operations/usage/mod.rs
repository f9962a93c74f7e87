//! Cryptographic operations with stored keys: signatures, MACs, encryption and key derivation.

mod derive_key;
pub mod encrypt;
pub mod host_wrap;
pub mod sign;
pub mod signature_scheme;
pub mod strength;
pub mod use_key;
