//! Caches what a session has read until the store changes, so that a program that signs repeatedly
//! doesn't have to read and decrypt the same key each time.

use std::collections::HashMap;
use std::sync::Arc;

use zeroize::Zeroizing;

use crate::types::{Handle, NodeId, OpenKey};

/// The maximum number of cached keys.
const LIMIT: usize = 256;

/// The data versions of the cluster's database and the session key store, in that order.
pub(crate) type Versions = (u64, u64);

/// Cached query results, valid until the cluster's database or the session key store changes.
#[derive(Default)]
pub(crate) struct ReadCache {
    versions: Versions,
    /// The nodes on which the user is known to exist.
    nodes: Vec<NodeId>,
    keys: HashMap<Handle, OpenKey>,
    /// The most recently read certificate record. It can be many megabytes.
    certificates: Option<(Handle, CertificateRecord)>,
}

/// A decrypted certificate record.
pub(crate) type CertificateRecord = Arc<Zeroizing<Vec<u8>>>;

impl ReadCache {
    /// Clears the cache if either store has changed.
    pub fn invalidate_if_changed(&mut self, versions: Versions) {
        if self.versions != versions {
            *self = Self { versions, ..Self::default() };
        }
    }

    /// Drops the cached keys and certificates, but remembers which nodes the user exists on.
    pub fn forget_secrets(&mut self) {
        *self = Self {
            versions: self.versions,
            nodes: std::mem::take(&mut self.nodes),
            ..Self::default()
        };
    }

    /// Whether the user is known to exist on `node`.
    pub fn has_node(&self, node: NodeId) -> bool {
        self.nodes.contains(&node)
    }

    /// Records that the user exists on `node`.
    pub fn add_node(&mut self, node: NodeId) {
        self.nodes.push(node);
    }

    /// The decrypted key for `handle`, if it is cached.
    pub fn key(&self, handle: Handle) -> Option<&OpenKey> {
        self.keys.get(&handle)
    }

    /// Caches a decrypted key, evicting all others if the cache is full.
    pub fn add_key(&mut self, key: OpenKey) {
        if self.keys.len() == LIMIT {
            self.keys.clear();
        }
        self.keys.insert(key.key.handle, key);
    }

    /// Returns the cached certificate record if it was stored under `start`, the handle just before
    /// the record's first certificate.
    pub fn certificates(&self, start: Handle) -> Option<CertificateRecord> {
        let (known, record) = self.certificates.as_ref()?;
        (*known == start).then(|| Arc::clone(record))
    }

    /// Caches a certificate record, replacing the previous one.
    pub fn set_certificates(&mut self, start: Handle, record: &CertificateRecord) {
        self.certificates = Some((start, Arc::clone(record)));
    }
}
