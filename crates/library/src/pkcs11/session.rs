//! The state of one session: its session keys and active operations.

use cryptoki_sys::*;
use kmu_hsm::names::Handle;

use super::digest::DigestOperation;
use super::encryption::CipherOperation;
use super::signing::SignOperation;
use super::wrapping::PendingWrap;

/// The maximum number of open sessions per slot.
pub const MAX_SESSIONS: usize = 1024;

/// The state of an open session.
#[derive(Default)]
pub struct SessionState {
    /// The session keys, which are destroyed when the session closes.
    pub keys: Vec<Handle>,
    /// The remaining results of the active search, in reverse order.
    pub search_results: Option<Vec<CK_OBJECT_HANDLE>>,
    pub digest: Option<DigestOperation>,
    pub encrypting: Option<CipherOperation>,
    pub decrypting: Option<CipherOperation>,
    /// The result of a `C_WrapKey` call whose buffer was NULL or too small. It is kept for the
    /// retry, because wrapping again would use up more quorum approvals.
    pub wrapped: Option<PendingWrap>,
    pub signing: Option<SignOperation>,
    pub verifying: Option<SignOperation>,
}

impl SessionState {
    /// Discards everything but the list of session keys. Non-private keys outlive a logout, and
    /// must still be destroyed when the session closes.
    pub fn end_operations(&mut self) {
        let keys = std::mem::take(&mut self.keys);
        *self = Self { keys, ..Self::default() };
    }
}
