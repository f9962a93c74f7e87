//! What a session of the program has.

use cryptoki_sys::*;
use kmu_hsm::names::Handle;

use super::digest::Digest;
use super::encryption::Encryption;
use super::signing::Signing;
use super::wrapping::Wrapped;

/// The most sessions that a program can have.
pub const LIMIT: usize = 1024;

/// A session.
#[derive(Default)]
pub struct Session {
    /// Its session keys, which end with it.
    pub keys: Vec<Handle>,
    /// The keys of a search that are still to be fetched, the next one last.
    pub found: Option<Vec<CK_OBJECT_HANDLE>>,
    pub digest: Option<Digest>,
    pub encrypting: Option<Encryption>,
    pub decrypting: Option<Encryption>,
    /// A wrapped key that was too long for the program's buffer.
    pub wrapped: Option<Wrapped>,
    pub signing: Option<Signing>,
    pub verifying: Option<Signing>,
}
