//! A per-session cache of decrypted keys and other query results. It saves a program that signs
//! repeatedly from reading and decrypting the same key each time. The cache is cleared when the
//! stored data changes.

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
    /// Clears the cache if the cluster's database or the session key store has changed.
    pub fn invalidate_if_changed(&mut self, versions: Versions) {
        if self.versions != versions {
            *self = Self { versions, ..Self::default() };
        }
    }

    /// Drops the cached keys and certificates. The rest of the cache isn't secret, and is kept.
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

    /// Returns the cached certificate record if it is the one identified by `start`. A record holds
    /// several certificates, and `start` is the handle just before that of its first one.
    pub fn certificates(&self, start: Handle) -> Option<CertificateRecord> {
        let (known, record) = self.certificates.as_ref()?;
        (*known == start).then(|| Arc::clone(record))
    }

    /// Caches the certificate record identified by `start`. The cache holds one record at a time,
    /// so this evicts any other.
    pub fn set_certificates(&mut self, start: Handle, record: &CertificateRecord) {
        self.certificates = Some((start, Arc::clone(record)));
    }
}
