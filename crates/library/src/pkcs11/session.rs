//! The state of one session: its session keys and active operations.

use cryptoki_sys::*;
use kmu_hsm::names::Handle;

use super::digest::DigestOperation;
use super::encryption::CipherOperation;
use super::signing::SignOperation;
use super::wrapping::PendingWrap;

/// The most sessions that a program can have.
pub const MAX_SESSIONS: usize = 1024;

/// A session.
#[derive(Default)]
pub struct SessionState {
    /// Its session keys, which end with it.
    pub keys: Vec<Handle>,
    /// The keys of a search that are still to be fetched, the next one last.
    pub found: Option<Vec<CK_OBJECT_HANDLE>>,
    pub digest: Option<DigestOperation>,
    pub encrypting: Option<CipherOperation>,
    pub decrypting: Option<CipherOperation>,
    /// A wrapped key that was too long for the program's buffer.
    pub wrapped: Option<PendingWrap>,
    pub signing: Option<SignOperation>,
    pub verifying: Option<SignOperation>,
}
