//! Guest sessions, which have no logged-in user. A standard PKCS#11 token lets a program create and
//! use session keys without logging in, as long as the keys aren't marked private.

use std::sync::Arc;

use rand_core::Rng;
use zeroize::Zeroizing;

use crate::cluster::handle_allocator::HandleAllocator;
use crate::cluster::record_mac::MacKey;
use crate::cluster::{Cluster, StartError};
use crate::crypto::seal::{KEY_LENGTH, SealingKey};
use crate::session::Session;
use crate::session::audit::AuditSession;
use crate::session::login::{GUEST, Login};
use crate::store::{Store, UserRow};
use crate::types::{Handle, UserType};

/// The serial number that a guest session treats as the last one used, so its keys are numbered
/// above it. No cluster has this many keys, so the handles stay unique if the keys move to a user's
/// session at login.
const LAST_SERIAL: u64 = 1 << 39;

impl Session {
    pub(crate) fn is_guest(&self) -> bool {
        self.public_keys.is_some()
    }
}

impl Cluster {
    /// Begins a session that can create and use session keys without a login. These keys are held
    /// in memory, encrypted under a random key. The only token keys that it can see are public keys
    /// not marked private, and it can't modify them.
    ///
    /// # Errors
    /// Same as [`Cluster::session`].
    pub fn guest_session(self: &Arc<Self>) -> Result<Session, StartError> {
        let mut session = self.session()?;
        let mut guest_key: Box<SealingKey> = Box::new(Zeroizing::new([0; KEY_LENGTH]));
        session.random.fill_bytes(guest_key.as_mut().as_mut());
        // A guest's requests aren't audited.
        session.audit = AuditSession::default();

        // The guest works in an in-memory cluster of its own, and uses the real one only to read
        // public keys.
        let real_cluster = std::mem::replace(session.stores.state_mut(), Store::in_memory()?);
        session.public_keys = Some(real_cluster);
        set_up_guest_cluster(session.stores.state_mut(), &guest_key)?;

        session.login = Some(Login::new(GUEST, UserType::CryptoUser, String::new(), guest_key));
        Ok(session)
    }
}

/// Adds the guest user and a handle allocator to the empty store `state`.
fn set_up_guest_cluster(state: &mut Store, guest_key: &SealingKey) -> Result<(), StartError> {
    // Use up the handle with `LAST_SERIAL`, so that the guest's handles continue from there.
    let node = 0;
    let mut allocator = HandleAllocator::new(&[Handle::new(node, LAST_SERIAL)]);
    allocator.take(node);

    let change = state.change()?;
    change.put_user(&guest_user())?;
    allocator.save(&change, &MacKey::new(guest_key))?;
    change.commit()?;
    Ok(())
}

/// The row of the only user in a guest's in-memory cluster.
fn guest_user() -> UserRow {
    UserRow {
        id: GUEST,
        node: None,
        name: String::new(),
        user_type: UserType::CryptoUser.number(),
        login_failures: 0,
        memory: 0,
        passes: 0,
        salt: Vec::new(),
        // A dummy value that no password decrypts. It makes the row look like a real user's.
        sealed: vec![0],
        quorum_key: None,
        second_factor: false,
    }
}
