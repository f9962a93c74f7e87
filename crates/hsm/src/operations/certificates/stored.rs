//! Storage for certificates, which can be read without logging in, and for private objects, which
//! only the crypto user who owns them can read.

use std::borrow::Cow;
use std::sync::Arc;

use zeroize::Zeroizing;

use crate::crypto::random::Random;
use crate::crypto::seal::{self, SealingKey};
use crate::session::Admitted;
use crate::store::{self, Change, View};
use crate::types::event::Action;
use crate::types::key::MODIFIABLE;
use crate::types::record;
use crate::types::{
    Answer, Attribute, AttributeNumber, Handle, Outcome, Reason, Refusal, ReturnCode, UserId,
    UserType,
};

/// The maximum number of certificates per cluster, and of private objects per user.
pub const MAX_CERTIFICATES: usize = 60;

/// The attribute that stores the handle. Callers can't set it.
const HANDLE: AttributeNumber = 1 << 31;

/// The bit that marks the handle of a certificate or private object. Key handles never set it.
const OBJECT_HANDLE_BIT: u64 = 1 << 48;

/// The bit that distinguishes a private object's handle from a certificate's. Such a handle also
/// has the owner's ID in bits 32 to 47.
const PRIVATE: u64 = 1 << 50;

/// The tag under which a `Collection` stores the last handle that it assigned. Keeping this value
/// prevents the handles of deleted objects from being reused.
const LAST_HANDLE_TAG: AttributeNumber = AttributeNumber::MAX;

/// A group of objects stored in one database record: the certificates, or one user's private
/// objects.
#[derive(Clone, Copy)]
pub(crate) enum Collection {
    /// Certificates, stored unencrypted.
    Public,
    /// The private objects of the user with this ID, stored encrypted under the cluster key.
    Private(UserId),
}

impl Collection {
    /// Returns the collection that `handle` belongs to.
    fn of(handle: Handle) -> Self {
        match handle.0 & PRIVATE {
            0 => Self::Public,
            // Extract the owner's ID from bits 32 to 47. The cast to 16 bits drops
            // `OBJECT_HANDLE_BIT` and `PRIVATE`.
            _ => Self::Private((handle.0 >> 32) as UserId),
        }
    }

    /// The base value for this collection's handles. The first object gets the base plus 1.
    fn start(self) -> u64 {
        match self {
            Self::Public => OBJECT_HANDLE_BIT,
            Self::Private(owner) => OBJECT_HANDLE_BIT | PRIVATE | u64::from(owner) << 32,
        }
    }

    pub(crate) fn name(self) -> Cow<'static, str> {
        match self {
            Self::Public => "certificates".into(),
            Self::Private(owner) => format!("private objects of {owner}").into(),
        }
    }

    pub(crate) fn load(self, state: &View<'_>, key: Option<&SealingKey>) -> Outcome<Certificates> {
        match self.read(state, key)? {
            Some(record) => decode(&record).ok_or_else(|| ReturnCode::RECORD_DAMAGED.into()),
            None => Ok(Certificates { last: self.start(), all: Vec::new() }),
        }
    }

    /// Reads this collection's serialized objects from the database, decrypting them if `key` is
    /// given. Returns `None` if the collection isn't in the database.
    fn read(
        self,
        state: &View<'_>,
        key: Option<&SealingKey>,
    ) -> Outcome<Option<Zeroizing<Vec<u8>>>> {
        let name = self.name();
        let Some(stored) = state.blob(&name)? else { return Ok(None) };
        Ok(Some(match key {
            Some(key) => seal::unseal(key, &stored, name.as_bytes())?,
            None => Zeroizing::new(stored),
        }))
    }

    /// Serializes the record, and encrypts it if there is a `key`.
    fn encode(
        self,
        certificates: &Certificates,
        key: Option<&SealingKey>,
        random: &mut Random,
    ) -> Outcome<Vec<u8>> {
        let encoded = encode(certificates);
        match key {
            Some(key) => Ok(seal::seal(key, &encoded, self.name().as_bytes(), random)?),
            None => Ok(encoded.to_vec()),
        }
    }
}

pub(crate) struct Certificates {
    last: u64,
    pub all: Vec<StoredCertificate>,
}

impl Certificates {
    /// Adds an object under the next handle, and returns that handle.
    fn add(&mut self, attributes: &[(AttributeNumber, &[u8])]) -> Outcome<Handle> {
        if self.all.len() >= MAX_CERTIFICATES {
            return Err(ReturnCode::KEY_STORE_FULL.into());
        }

        self.last += 1;
        let handle = Handle(self.last);
        let mut certificate = StoredCertificate { handle, attributes: Vec::new() };
        certificate.edit(attributes);
        self.all.push(certificate);
        Ok(handle)
    }

    fn index_of(&self, handle: Handle) -> Outcome<usize> {
        let index = self.all.iter().position(|certificate| certificate.handle == handle);
        Ok(index.ok_or(ReturnCode::INVALID_HANDLE)?)
    }
}

/// A certificate with its attributes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredCertificate {
    /// The object handle, which never collides with a key handle.
    pub handle: Handle,
    /// The attributes by PKCS#11 type, sorted and without duplicates.
    pub attributes: Vec<(AttributeNumber, Vec<u8>)>,
}

impl StoredCertificate {
    /// Returns true if `handle` is in the range for certificates and private objects (objects that
    /// only their owner can read), rather than the range for keys. The object need not exist.
    #[must_use]
    pub fn has(handle: Handle) -> bool {
        handle.0 & OBJECT_HANDLE_BIT != 0
    }

    /// Whether anyone can read the object, as opposed to only its owner.
    #[must_use]
    pub fn is_shared(&self) -> bool {
        self.handle.0 & PRIVATE == 0
    }

    /// Whether `attribute`, a permission such as MODIFIABLE or DESTROYABLE, is set to false.
    /// Clients check this in advance, but another client may have changed it since.
    fn forbids(&self, attribute: AttributeNumber) -> bool {
        self.attributes.iter().any(|(number, value)| *number == attribute && *value == [0])
    }

    /// Sets these attributes, and leaves the others unchanged.
    pub fn edit(&mut self, attributes: &[(AttributeNumber, &[u8])]) {
        self.attributes.retain(|(old, _)| attributes.iter().all(|(new, _)| old != new));

        // Ignore attempts to set `HANDLE`, the internal attribute that stores the object's handle.
        let new = attributes.iter().filter(|(attribute, _)| *attribute != HANDLE);
        self.attributes.extend(new.map(|(attribute, value)| (*attribute, value.to_vec())));
        self.attributes.sort_unstable_by_key(|(attribute, _)| *attribute);
    }
}

impl Admitted<'_> {
    /// All certificates, in the order in which they were added.
    #[must_use]
    pub fn certificates(&self) -> Answer<Vec<StoredCertificate>> {
        Answer::of(|| {
            self.check()?;
            Ok(Collection::Public.load(&self.session.state().read(), None)?.all)
        })
    }

    /// The private objects of the crypto user who is logged in, in the order in which they were
    /// added.
    #[must_use]
    pub fn private_objects(&self) -> Answer<Vec<StoredCertificate>> {
        Answer::of(|| {
            let user = self.require_crypto_user()?;
            let state = self.session.state().read();
            Ok(Collection::Private(user.id).load(&state, Some(user.cluster_key))?.all)
        })
    }

    /// Looks up a certificate, or one of the logged-in crypto user's private objects, by handle.
    ///
    /// Fails with 0xa8 (invalid handle) if there is no such object, or another user owns it.
    #[must_use]
    pub fn find_certificate(&self, handle: Handle) -> Answer<StoredCertificate> {
        Answer::of(|| {
            self.check()?;
            let record = self.read_collection(Collection::of(handle))?;
            decode_by_handle(&record, handle)
        })
    }

    /// Returns a collection's serialized objects. They are cached, because programs read an
    /// object's attributes one at a time.
    fn read_collection(&self, collection: Collection) -> Outcome<Arc<Zeroizing<Vec<u8>>>> {
        let sealing_key = match collection {
            Collection::Public => None,
            Collection::Private(owner) => Some(self.private_objects_key(owner)?),
        };

        // The cache identifies a collection by the base value of its handles.
        let base_handle = Handle(collection.start());
        let cache = self.session.cache()?;
        if let Some(cache) = &cache
            && let Some(record) = cache.certificates(base_handle)
        {
            return Ok(record);
        }

        let record = collection.read(&self.session.state().read(), sealing_key)?;
        let record = Arc::new(record.ok_or(ReturnCode::INVALID_HANDLE)?);
        if let Some(mut cache) = cache {
            cache.set_certificates(base_handle, &record);
        }
        Ok(record)
    }

    /// Returns the key that decrypts the private objects of `owner`. To anyone else, the objects
    /// appear not to exist.
    fn private_objects_key(&self, owner: UserId) -> Outcome<&SealingKey> {
        if self.session.login().is_err() {
            return Err(ReturnCode::INVALID_HANDLE.into());
        }

        // Unlike the check above, this also verifies that the user still exists.
        let login = self.login()?;
        if login.user_type() != UserType::CryptoUser || login.user != owner {
            return Err(ReturnCode::INVALID_HANDLE.into());
        }
        Ok(&login.cluster_key)
    }

    /// Stores a certificate.
    ///
    /// Fails with 0xac (key store full) if there are already [`MAX_CERTIFICATES`], or 0x82 (invalid
    /// state) on hsm1.medium.
    pub fn add_certificate(&mut self, attributes: &[(AttributeNumber, &[u8])]) -> Answer<Handle> {
        self.answering_everywhere(|hsm| {
            hsm.check_not_hsm1()?;
            hsm.prepare_creation_event(Action::AddCertificate);
            hsm.change_certificates(Collection::Public, |certificates| certificates.add(attributes))
        })
    }

    /// Stores an object that only the logged-in crypto user can read, change or delete.
    ///
    /// Fails with 0xac (key store full) if the user already has [`MAX_CERTIFICATES`] objects.
    pub fn add_private_object(
        &mut self,
        attributes: &[(AttributeNumber, &[u8])],
    ) -> Answer<Handle> {
        self.answering_everywhere(|hsm| {
            let collection = Collection::Private(hsm.require_crypto_user()?.id);
            hsm.change_certificates(collection, |objects| objects.add(attributes))
        })
    }

    /// Sets the given attributes of a certificate. This also works on a private object, which is
    /// stored like a certificate but can be read only by its owner.
    ///
    /// Fails with 0xa8 (invalid handle) if there is no such object or another user owns it, or 0xc6
    /// (access denied) if its MODIFIABLE attribute is false.
    pub fn change_certificate(
        &mut self,
        handle: Handle,
        attributes: &[(AttributeNumber, &[u8])],
    ) -> Answer<()> {
        // Only certificates are audited. The event has one handle, and lists the attributes.
        if let Collection::Public = Collection::of(handle) {
            let numbers: Vec<_> = attributes.iter().map(|(number, _)| number.to_string()).collect();
            self.prepare_event_with(Action::ChangeCertificate, [handle.0, 0], &numbers.join(" "));
        }

        let outcome = self.change_certificates(Collection::of(handle), |certificates| {
            let index = certificates.index_of(handle)?;
            let object = &mut certificates.all[index];
            if object.forbids(MODIFIABLE) {
                let reason = "the object's attribute MODIFIABLE is 0";
                return Err(Refusal::explained(ReturnCode::ACCESS_DENIED, reason.into()));
            }

            object.edit(attributes);
            Ok(handle)
        });
        self.answer_everywhere(outcome.map(drop))
    }

    /// Deletes a certificate, or a private object that the user stored with `add_private_object`.
    ///
    /// Fails with 0xa8 (invalid handle) if there is no such object or another user owns it, or 0xb8
    /// (use not permitted) if its DESTROYABLE attribute is false. Deleting a private object
    /// requires a logged-in crypto user.
    pub fn delete_certificate(&mut self, handle: Handle) -> Answer<()> {
        // Only certificates are audited.
        if let Collection::Public = Collection::of(handle) {
            self.prepare_audit_event(Action::DeleteCertificate, handle);
        }

        let outcome = self.change_certificates(Collection::of(handle), |certificates| {
            let index = certificates.index_of(handle)?;
            if certificates.all[index].forbids(Attribute::Destroyable.number()) {
                return Err(Reason::NotDestroyable.into());
            }

            certificates.all.remove(index);
            Ok(handle)
        });
        self.answer_everywhere(outcome.map(drop))
    }

    /// Loads `collection`, applies `edit` and saves the result, in one transaction. `edit` returns
    /// the handle of the object that it affected, which is passed on to the caller.
    fn change_certificates(
        &mut self,
        collection: Collection,
        edit: impl Fn(&mut Certificates) -> Outcome<Handle>,
    ) -> Outcome<Handle> {
        self.check()?;
        self.nodes.check_writable()?;
        if let Collection::Private(owner) = collection
            && self.require_crypto_user()?.id != owner
        {
            return Err(ReturnCode::INVALID_HANDLE.into());
        }

        let now = self.nodes.now();
        let statuses = self.nodes.everywhere(ReturnCode::SUCCESS);
        let node = self.nodes.session_node();
        let (login, state, random) = self.session.with_optional_login();

        // Only private objects have an owner, and are encrypted.
        let owner_login = match collection {
            Collection::Private(_) => login,
            Collection::Public => None,
        };

        let sealing_key = owner_login.map(|login| &*login.cluster_key);
        if let Some(owner_login) = owner_login {
            state.prefetch(&[owner_login.query(node)]);
        }

        state.transact(|change| {
            // Recheck the login: an officer may have deleted the user, along with the user's
            // objects.
            if let Some(owner_login) = owner_login {
                owner_login.check(&change.read(), node)?;
            }

            let mut certificates = collection.load(&change.read(), sealing_key)?;
            let handle = edit(&mut certificates)?;
            change.set_blob(
                &collection.name(),
                &collection.encode(&certificates, sealing_key, random)?,
            )?;

            self.pending_event.set_handle(handle);
            self.pending_event.write(&change, now, &statuses)?;
            change.commit()?;
            Ok(handle)
        })
    }
}

/// Decodes one object of a serialized collection, without decoding the others.
fn decode_by_handle(collection: &[u8], handle: Handle) -> Outcome<StoredCertificate> {
    let mut objects = record::attributes(collection).ok_or(ReturnCode::RECORD_DAMAGED)?;
    // This entry is the collection's handle counter, not an object.
    objects.remove(&LAST_HANDLE_TAG);
    let encoded = objects
        .into_values()
        .find(|encoded| handle_of(encoded) == Some(handle))
        .ok_or(ReturnCode::INVALID_HANDLE)?;
    Ok(decode_one(encoded).ok_or(ReturnCode::RECORD_DAMAGED)?)
}

/// Deletes the private objects of a user.
pub fn delete_private_objects(change: &Change<'_>, owner: UserId) -> Result<(), store::Error> {
    change.delete_blob(&Collection::Private(owner).name())
}

/// Serializes a list of certificates or private objects for the database. Each object is tagged
/// with its index. A final entry, tagged `LAST_HANDLE_TAG`, holds the last handle that was
/// assigned.
fn encode(certificates: &Certificates) -> Zeroizing<Vec<u8>> {
    let objects: Vec<_> = certificates.all.iter().map(encode_one).collect();
    let last_handle = certificates.last.to_be_bytes();

    let mut entries: Vec<_> = (0..).zip(objects.iter().map(|object| object.as_slice())).collect();
    entries.push((LAST_HANDLE_TAG, &last_handle));
    record::write(&entries)
}

fn encode_one(certificate: &StoredCertificate) -> Zeroizing<Vec<u8>> {
    let handle = certificate.handle.0.to_be_bytes();
    let mut entries: Vec<_> =
        certificate.attributes.iter().map(|(number, value)| (*number, value.as_slice())).collect();
    entries.push((HANDLE, &handle));
    record::write(&entries)
}

fn handle_of(encoded: &[u8]) -> Option<Handle> {
    let handle = record::attributes(encoded)?.remove(&HANDLE)?.try_into().ok()?;
    Some(Handle(u64::from_be_bytes(handle)))
}

fn decode_one(encoded: &[u8]) -> Option<StoredCertificate> {
    let mut attributes = record::attributes(encoded)?;
    attributes.remove(&HANDLE);
    let attributes = attributes.into_iter().map(|(attribute, value)| (attribute, value.to_vec()));
    Some(StoredCertificate { handle: handle_of(encoded)?, attributes: attributes.collect() })
}

fn decode(stored: &[u8]) -> Option<Certificates> {
    let mut certificates = record::attributes(stored)?;
    let last = u64::from_be_bytes(certificates.remove(&LAST_HANDLE_TAG)?.try_into().ok()?);
    let all = certificates.into_values().map(decode_one).collect::<Option<_>>()?;
    Some(Certificates { last, all })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::fault::Operation;
    use crate::test_support::{cluster, logged_in};

    #[test]
    fn certificates_are_readable_without_login_until_deleted() {
        let cluster = cluster();
        let (mut session, mut other) = (cluster.session().unwrap(), cluster.session().unwrap());
        let mut request = session.begin(Operation::Create);
        let store = |request: &mut Admitted<'_>, label: &[u8]| {
            request.add_certificate(&[(17, b"DER"), (3, label)]).into_result()
        };
        let handles: Vec<_> = (0..MAX_CERTIFICATES)
            .map(|number| store(&mut request, &[number as u8]).unwrap())
            .collect();
        assert_eq!(store(&mut request, b"").unwrap_err().code, ReturnCode::KEY_STORE_FULL);
        assert!(handles.iter().all(|handle| StoredCertificate::has(*handle)));
        request.change_certificate(handles[1], &[(3, b"new")]).into_result().unwrap();
        request.change_certificate(handles[1], &[(370, &[0])]).into_result().unwrap();
        let refused = request.delete_certificate(handles[1]).into_result().unwrap_err();
        assert_eq!(refused.reason(), Some(Reason::NotDestroyable));
        request.change_certificate(handles[1], &[(370, &[1]), (368, &[0])]).into_result().unwrap();
        let refused = request.change_certificate(handles[1], &[(370, &[0])]).status.code;
        assert_eq!(refused, ReturnCode::ACCESS_DENIED);
        request.delete_certificate(handles[0]).into_result().unwrap();
        let last = handles[MAX_CERTIFICATES - 1];
        request.delete_certificate(last).into_result().unwrap();
        assert_eq!(store(&mut request, b"").unwrap(), Handle(last.0 + 1));
        let gone = request.delete_certificate(handles[0]).into_result().unwrap_err();
        assert_eq!(gone.code, ReturnCode::INVALID_HANDLE);

        let request = other.begin(Operation::Find);
        let seen = request.certificates().into_result().unwrap();
        for certificate in &seen {
            let found = request.find_certificate(certificate.handle).into_result().unwrap();
            assert_eq!(found, *certificate);
        }
        assert_eq!(request.find_certificate(last).status.code, ReturnCode::INVALID_HANDLE);
        assert_eq!(seen.len(), MAX_CERTIFICATES - 1);
        assert_eq!(seen[0].handle, handles[1]);
        let attributes = [(3, &b"new"[..]), (17, b"DER"), (368, &[0]), (370, &[1])];
        assert_eq!(seen[0].attributes, attributes.map(|(number, value)| (number, value.to_vec())));
    }

    #[test]
    fn private_objects_are_accessible_only_to_their_owner() {
        let cluster = cluster();
        let [mut alice, mut bob] = ["alice", "bob"].map(|name| logged_in(&cluster, name));
        let mut of_alice = alice.begin(Operation::Create);
        let note = of_alice.add_private_object(&[(17, b"for alice")]).into_result().unwrap();
        of_alice.change_certificate(note, &[(3, b"note")]).into_result().unwrap();
        let seen = of_alice.private_objects().into_result().unwrap();
        assert_eq!(seen[0].attributes, [(3, b"note".to_vec()), (17, b"for alice".to_vec())]);
        assert_eq!(of_alice.find_certificate(note).into_result().unwrap(), seen[0]);

        let mut of_bob = bob.begin(Operation::Create);
        assert_eq!(of_bob.private_objects().into_result().unwrap(), []);
        let own = of_bob.add_private_object(&[(17, b"for bob")]).into_result().unwrap();
        assert!(StoredCertificate::has(own) && own != note);
        for refused in [of_bob.delete_certificate(note), of_bob.change_certificate(note, &[])] {
            assert_eq!(refused.into_result().unwrap_err().code, ReturnCode::INVALID_HANDLE);
        }
        assert_eq!(of_bob.find_certificate(note).status.code, ReturnCode::INVALID_HANDLE);
        let mut nobody = cluster.session().unwrap();
        let mut request = nobody.begin(Operation::Find);
        assert_eq!(request.find_certificate(note).status.code, ReturnCode::INVALID_HANDLE);
        assert_eq!(request.certificates().into_result().unwrap(), []);
        let refused = request.add_private_object(&[]).into_result().unwrap_err();
        assert_eq!(refused.code, ReturnCode::NOT_LOGGED_IN);
        assert_eq!(request.private_objects().status.code, ReturnCode::NOT_LOGGED_IN);

        of_alice.delete_certificate(note).into_result().unwrap();
        assert_eq!(of_alice.private_objects().into_result().unwrap(), []);
        let stored =
            cluster.session().unwrap().state().read().blob("private objects of 5").unwrap();
        assert!(!stored.unwrap().windows(3).any(|bytes| bytes == b"bob"));
    }
}
