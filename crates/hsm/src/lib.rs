#![doc = include_str!("../README.md")]
#![deny(unsafe_code)]

mod cluster;
pub mod crypto;
mod deprecated;
pub mod forks;
mod operations;
mod session;
pub mod store;
#[cfg(test)]
mod test_support;
mod types;

#[doc(hidden)]
pub use cluster::coordinator;
pub use cluster::handle_allocator::contradicts_first_handles;
pub use cluster::{Cluster, StartError, Watch, audit_log, fault, set_up, settings};
pub use operations::certificates::attestation;
pub use operations::certificates::mutual_tls::{ClientCertificate, TrustAnchor};
pub use operations::certificates::stored::{MAX_CERTIFICATES, StoredCertificate};
#[doc(hidden)]
pub use operations::inventory;
pub use operations::keys::generate::{
    GeneratePasswordBasedKey, PairKind, dsa_modulus_allowed, rsa_modulus_allowed,
};
pub use operations::keys::import::{ExportStep, ImportKey, ImportStep, Incoming, KeyMaterial};
pub use operations::keys::requests::{
    GenerateDsaKeyPair, GenerateEccKeyPair, GenerateRsaKeyPair, GenerateSymmetricKey,
};
pub use operations::keys::unwrap_key::{BareKey, Described, UnwrapKey};
pub use operations::keys::unwrap_with_size::UnwrapWithSize;
pub use operations::keys::wrap_key::{WrapKey, WrapMechanism, WrappedKey};
pub use operations::quorum::tokens::{Approval, DeleteTokens, GetToken, IssuedToken, TokenInfo};
pub use operations::search::find_key::{FindKey, FoundKeys, KeyPage};
pub use operations::search::get_attribute::AttributeDump;
pub use operations::search::get_key_info::KeyInfo;
pub use operations::usage::encrypt::Encryption;
pub use operations::usage::host_wrap::HostWrap;
pub use operations::usage::signature_scheme::{MessageScheme, SignatureScheme};
pub use operations::users::manage_users::Credentials;
#[doc(hidden)]
pub use session::keys::reader::KeyReader;
pub use session::login::Attempt;
pub use session::{Admitted, CompletionData, OwnKey, ProgressHook, Session};
pub use types::*;

/// Compile-time check that `Cluster` is `Send + Sync` and `Session` is `Send`.
const _: () = {
    const fn shared<T: Send + Sync>() {}
    const fn sent<T: Send>() {}
    shared::<Cluster>();
    sent::<Session>();
};
