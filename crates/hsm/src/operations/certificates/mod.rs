//! Certificate storage for applications, and authentication of the cluster and its clients.

pub mod attestation;
pub mod identity;
pub mod mutual_tls;
pub mod stored;
