//! Lists what a cluster stores besides keys and users, for the report of `kmu run`. This module
//! isn't part of the crate's stable interface.

use std::collections::BTreeSet;

use super::certificates::identity::stored_certificate;
use super::certificates::mutual_tls::{self, TrustAnchor};
use super::certificates::stored::{Collection, StoredCertificate};
use super::quorum::officers::{M_VALUES_RECORD, m_values, published_m_values};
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
    let key = reader.map(|reader| &*reader.0);
    let unreadable = |name: &str| {
        Ok::<_, Error>(view.blob(name)?.map(|bytes| Entry::Unreadable(name.to_owned(), bytes)))
    };
    let mut entries = Vec::new();

    let users: BTreeSet<_> = view.user_rows()?.iter().map(|it| it.id).collect();
    for owner in [None].into_iter().chain(users.into_iter().map(Some)) {
        let collection = owner.map_or(Collection::Public, Collection::Private);
        match collection.load(view, owner.and(key)) {
            Ok(found) => entries.extend(found.all.into_iter().map(|it| Entry::Object(it, owner))),
            Err(_) => entries.extend(unreadable(&collection.name())?),
        }
    }

    let values = match key {
        Some(key) => m_values(view, key).map(|values| values.map(|(_, value)| value)),
        None => published_m_values(view),
    };
    match values.map(|values| ["user", "quorum", "cluster"].into_iter().zip(values)) {
        Ok(values) => entries.extend(values.map(|(name, value)| Entry::QuorumValue(name, value))),
        Err(_) => entries.extend(unreadable(M_VALUES_RECORD)?),
    }

    match mutual_tls::load(view) {
        Ok(mutual) => {
            entries.extend(mutual.anchors.into_iter().map(Entry::TrustAnchor));
            entries.push(Entry::MutualTls(mutual.is_enforced));
        }
        Err(_) => entries.extend(unreadable(mutual_tls::RECORD)?),
    }

    for subject in [4, 8] {
        let stored = view.blob(&stored_certificate(subject))?;
        entries.extend(stored.map(|der| Entry::ClusterCertificate(subject, der)));
    }
    Ok(entries)
}
