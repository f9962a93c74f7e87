//! Lists what a cluster stores besides keys and users, for the report of `kmu run`. This module
//! isn't part of the crate's stable interface.

use std::collections::BTreeSet;

use super::certificates::identity::{CLUSTER_BY_CUSTOMER, CUSTOMER_ROOT, stored_certificate};
use super::certificates::mutual_tls::{self, TrustAnchor};
use super::certificates::stored::{Collection, StoredCertificate};
use super::quorum::officers::{M_VALUES_RECORD, m_values, published_m_values};
use crate::crypto::seal::SealingKey;
use crate::session::keys::reader::KeyReader;
use crate::store::{Error, View};
use crate::types::UserId;

/// Something that a program can change for good.
#[derive(Clone, PartialEq, Eq)]
pub enum Entry {
    /// A certificate or data object, with its owner if it is private.
    Object(StoredCertificate, Option<UserId>),
    /// A service, as `cloudhsm-cli` names it, and the number of admins who must approve its use.
    QuorumValue(&'static str, u8),
    /// A trust anchor for mutual TLS.
    TrustAnchor(TrustAnchor),
    /// Whether mutual TLS is enforced.
    MutualTls(bool),
    /// A certificate from `storeCert`, after the number that selects it.
    ClusterCertificate(u32, Vec<u8>),
    /// The name and bytes of a record that is damaged, or can't be decrypted.
    Unreadable(String, Vec<u8>),
}

/// Reads all entries. Without a `reader`, private objects are unreadable.
///
/// # Errors
/// If the database can't be read.
pub fn read(view: &View<'_>, reader: Option<&KeyReader>) -> Result<Vec<Entry>, Error> {
    let cluster_key = reader.map(|reader| &*reader.0);
    let users: BTreeSet<_> = view.user_rows()?.iter().map(|row| row.id).collect();

    let mut entries = objects(view, Collection::Public, None)?;
    for user in users {
        entries.extend(objects(view, Collection::Private(user), cluster_key)?);
    }

    entries.extend(quorum_values(view, cluster_key)?);
    entries.extend(mutual_tls_settings(view)?);

    for subject in [CUSTOMER_ROOT, CLUSTER_BY_CUSTOMER] {
        if let Some(der) = view.blob(&stored_certificate(subject))? {
            entries.push(Entry::ClusterCertificate(subject, der));
        }
    }
    Ok(entries)
}

/// Returns an entry for each object in `collection`, or reports the collection as unreadable.
fn objects(
    view: &View<'_>,
    collection: Collection,
    key: Option<&SealingKey>,
) -> Result<Vec<Entry>, Error> {
    let Ok(objects) = collection.load(view, key) else {
        return unreadable(view, &collection.name());
    };

    let owner = match collection {
        Collection::Public => None,
        Collection::Private(owner) => Some(owner),
    };
    Ok(objects.all.into_iter().map(|object| Entry::Object(object, owner)).collect())
}

/// Returns the officers' quorum sizes. Without the cluster key, reads their unencrypted copy.
fn quorum_values(view: &View<'_>, cluster_key: Option<&SealingKey>) -> Result<Vec<Entry>, Error> {
    let values = match cluster_key {
        Some(cluster_key) => m_values(view, cluster_key),
        None => published_m_values(view),
    };
    let Ok([user, quorum, cluster]) = values else { return unreadable(view, M_VALUES_RECORD) };

    Ok(vec![
        Entry::QuorumValue("user", user),
        Entry::QuorumValue("quorum", quorum),
        Entry::QuorumValue("cluster", cluster),
    ])
}

fn mutual_tls_settings(view: &View<'_>) -> Result<Vec<Entry>, Error> {
    let Ok(settings) = mutual_tls::load(view) else { return unreadable(view, mutual_tls::RECORD) };

    let mut entries: Vec<_> = settings.anchors.into_iter().map(Entry::TrustAnchor).collect();
    entries.push(Entry::MutualTls(settings.is_enforced));
    Ok(entries)
}

/// Lists the record `name` as unreadable, if it exists.
fn unreadable(view: &View<'_>, name: &str) -> Result<Vec<Entry>, Error> {
    let Some(bytes) = view.blob(name)? else { return Ok(Vec::new()) };
    Ok(vec![Entry::Unreadable(name.to_owned(), bytes)])
}
