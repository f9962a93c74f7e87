//! A per-session cache of decrypted keys and other query results. With it, repeated signing doesn't
//! read and decrypt the same key each time. The cache is cleared when the stored data changes.

use std::collections::HashMap;
use std::sync::Arc;

use zeroize::Zeroizing;

use crate::types::{Handle, NodeId, OpenKey};

/// The maximum number of cached keys.
const LIMIT: usize = 256;

/// The `Store::version` of each of a session's stores, which changes when that store's data does.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Versions {
    pub state: u64,
    pub session_keys: u64,
}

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

    /// Drops the cached keys and the certificate record, which may hold a user's private objects.
    /// Keeps the versions and the node list, which aren't secret.
    pub fn forget_secrets(&mut self) {
        *self = Self {
            versions: self.versions,
            nodes: std::mem::take(&mut self.nodes),
            ..Self::default()
        };
    }

    /// Whether the user is known to exist on `node`.
    pub fn is_user_confirmed_on(&self, node: NodeId) -> bool {
        self.nodes.contains(&node)
    }

    /// Records that the user exists on `node`.
    pub fn confirm_user_on(&mut self, node: NodeId) {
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

    /// Returns the certificate record with the base handle `start`, if it is cached. A record holds
    /// several objects, whose handles count up from `start + 1`.
    pub fn certificates(&self, start: Handle) -> Option<CertificateRecord> {
        let (cached_start, record) = self.certificates.as_ref()?;
        if *cached_start == start { Some(Arc::clone(record)) } else { None }
    }

    /// Caches `record` under its base handle, `start`. The cache holds one certificate record at a
    /// time, so this evicts any other.
    pub fn set_certificates(&mut self, start: Handle, record: &CertificateRecord) {
        self.certificates = Some((start, Arc::clone(record)));
    }
}
