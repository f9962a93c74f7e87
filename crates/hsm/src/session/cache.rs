//! Caches what a session has read until the store changes, so that a program that signs repeatedly
//! doesn't have to read and decrypt the same key each time.

use std::collections::HashMap;
use std::sync::Arc;

use zeroize::Zeroizing;

use crate::types::{Handle, NodeId, OpenKey};

/// The maximum number of remembered keys.
const LIMIT: usize = 256;

/// The versions of both stores: the cluster's, and the one with session keys.
pub(crate) type Versions = (u64, u64);

/// Data that were read from one version of the state.
#[derive(Default)]
pub(crate) struct ReadCache {
    versions: Versions,
    /// The nodes that know the user.
    nodes: Vec<NodeId>,
    keys: HashMap<Handle, OpenKey>,
    /// The record with certificates that was read last. It may have many megabytes.
    certificates: Option<(Handle, CertificateRecord)>,
}

/// A record in the clear.
pub(crate) type CertificateRecord = Arc<Zeroizing<Vec<u8>>>;

impl ReadCache {
    /// Forgets everything if the state has changed.
    pub fn invalidate_if_changed(&mut self, versions: Versions) {
        if self.versions != versions {
            *self = Self { versions, ..Self::default() };
        }
    }

    /// Forgets the keys and certificates.
    pub fn forget_secrets(&mut self) {
        *self = Self {
            versions: self.versions,
            nodes: std::mem::take(&mut self.nodes),
            ..Self::default()
        };
    }

    /// Whether a node knows the user.
    pub fn has_node(&self, node: NodeId) -> bool {
        self.nodes.contains(&node)
    }

    /// Remembers that a node knows the user.
    pub fn add_node(&mut self, node: NodeId) {
        self.nodes.push(node);
    }

    /// A remembered key.
    pub fn key(&self, handle: Handle) -> Option<&OpenKey> {
        self.keys.get(&handle)
    }

    /// Remembers an opened key.
    pub fn add_key(&mut self, key: OpenKey) {
        if self.keys.len() == LIMIT {
            self.keys.clear();
        }
        self.keys.insert(key.key.handle, key);
    }

    /// The remembered record with certificates. `start` is the handle before its first one.
    pub fn certificates(&self, start: Handle) -> Option<CertificateRecord> {
        let (known, record) = self.certificates.as_ref()?;
        (*known == start).then(|| Arc::clone(record))
    }

    /// Remembers a record with certificates.
    pub fn set_certificates(&mut self, start: Handle, record: &CertificateRecord) {
        self.certificates = Some((start, Arc::clone(record)));
    }
}
