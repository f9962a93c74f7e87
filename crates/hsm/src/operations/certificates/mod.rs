//! Certificates: those that programs store, and those that authenticate the cluster and its
//! clients.

pub mod attestation;
pub mod identity;
pub mod mutual_tls;
pub mod stored;
