//! Migrates a cluster from storage format 1. This happens at the first login, because the keys
//! can't be decrypted without a password.

use crate::cluster::handle_allocator;
use crate::crypto::random::{self, Random};
use crate::crypto::seal::{self, SealingKey};
use crate::session::{Session, keys};
use crate::store::{self, Change, KeyRow};
use crate::types::format_1;
use zeroize::Zeroizing;

impl Session {
    /// Migrates the token keys, the private keys of the cluster's certificates and the handle
    /// allocator to the current format, in one transaction. On error, nothing changes, and the next
    /// login tries again. A damaged key doesn't affect the others.
    pub(super) fn upgrade(&mut self, cluster_key: &SealingKey) -> Result<(), store::Error> {
        let Some(change) = self.stores.state_mut().begin_upgrade()? else { return Ok(()) };
        // Use a separate random number generator, so that migrating doesn't change the keys that a
        // seeded run generates.
        let random = &mut random::beside(&self.random);
        handle_allocator::upgrade(&change)?;
        open_identities(&change, cluster_key)?;

        let mut damaged = Vec::new();
        for handle in change.replace_keys_table()? {
            if let Some(row) = converted_row(&change, handle, cluster_key, random)? {
                change.insert_key(&row)?;
            } else {
                change.keep_damaged_key(handle)?;
                damaged.push(handle);
            }
        }

        change.end_upgrade(&damaged)?;
        change.commit()
    }
}

fn open_identities(change: &Change<'_>, cluster_key: &SealingKey) -> Result<(), store::Error> {
    // If an identity key's row is damaged, skip this step rather than fail the login. The identity
    // keys then stay encrypted, which is safe because `identity_key` can decrypt them on use, as
    // long as a user is logged in.
    for (name, stored) in store::unless_damaged(change.old_identities())?.unwrap_or_default() {
        change.set_blob(&name, &open_identity(&name, stored, cluster_key))?;
    }
    Ok(())
}

/// Returns the plaintext of an identity key, the private key for one of the cluster's certificates.
///
/// Only storage format 1 encrypts these keys. If `stored` can't be decrypted, it is assumed to be
/// plaintext already and is returned unchanged.
pub(crate) fn open_identity(
    name: &str,
    stored: Vec<u8>,
    cluster_key: &SealingKey,
) -> Zeroizing<Vec<u8>> {
    let context = format!("kmu identity 1 {name}");
    seal::unseal(cluster_key, &stored, context.as_bytes()).unwrap_or(Zeroizing::new(stored))
}

/// Converts a format 1 key to a row in the current format. Returns `None` if the key is damaged.
fn converted_row(
    change: &Change<'_>,
    handle: i64,
    cluster_key: &SealingKey,
    random: &mut Random,
) -> Result<Option<KeyRow>, store::Error> {
    let Some((key, sealed)) = change.old_key(handle)? else { return Ok(None) };
    let Ok(material) = seal::unseal(cluster_key, &sealed, &format_1::seal_context(&key)) else {
        return Ok(None);
    };

    let row = keys::to_row(&key, &material, cluster_key, random).map_err(|refusal| {
        let reason = refusal.detail.unwrap_or_else(|| refusal.code.text());
        store::Error::Database(format!("key {handle} can't be converted: {reason}"))
    })?;
    Ok(Some(row))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::{Store, races};

    #[test]
    fn upgrade_fails_if_the_private_keys_of_the_cluster_cannot_be_read() {
        let mut store = Store::in_memory().unwrap();
        races::fail_query("FROM blobs", 0);
        let opened = open_identities(&store.change().unwrap(), &Zeroizing::new([1; 32]));
        assert!(matches!(opened, Err(store::Error::Database(_))));
    }
}
