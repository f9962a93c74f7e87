//! The identity keys and certificates of the manufacturer, the customer, each node and the cluster.
//! The keys are generated on first use.
//!
//! The manufacturer issues each node's certificate. The cluster's identity key, which signs
//! attestations, has two certificates: one issued by a node and one by the customer.

use zeroize::Zeroizing;

use crate::cluster::users;
use crate::crypto::certificate::{self, Issuer, Statement};
use crate::crypto::rsa;
use crate::session::Admitted;
use crate::session::logged_in::UserChange;
use crate::session::upgrade::open_identity;
use crate::store::UserRow;
use crate::types::information::serial_number;
use crate::types::{Answer, NodeId, Outcome, Refusal, ReturnCode, UserType};

/// The size in bits of each RSA key in the certificate hierarchy, as in the real HSM.
const KEY_BITS: usize = 2048;

/// The subject or issuer of a certificate. Each has its own RSA key pair, called its identity key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Holder {
    /// The manufacturer of the HSMs.
    Manufacturer,
    /// The customer who owns the cluster.
    Customer,
    /// One of the HSMs.
    Node(NodeId),
    /// The cluster as a whole. All nodes share its identity key, which signs attestations.
    Cluster,
}

impl Holder {
    /// Returns the name of the database record that stores this holder's private key.
    fn record(self) -> String {
        match self {
            Self::Manufacturer => String::from("manufacturer_key"),
            Self::Customer => String::from("customer_key"),
            Self::Node(node) => format!("node_{node}_key"),
            Self::Cluster => String::from("cluster_key_pair"),
        }
    }

    /// Returns the distinguished name (RFC 4514) that identifies this holder in certificates.
    fn name(self) -> String {
        match self {
            Self::Manufacturer => String::from("CN=kmu manufacturer root,OU=emulated HSMs,O=kmu"),
            Self::Customer => String::from("CN=kmu customer root,O=customer"),
            Self::Node(node) => {
                format!("CN=HSM {},OU=emulated HSMs,O=kmu", serial_number(node))
            }
            Self::Cluster => String::from("CN=PARTITION_1,OU=emulated HSMs,O=kmu"),
        }
    }

    /// The path length constraint if the holder is a CA, or `None` if it isn't.
    fn authority(self) -> Option<u8> {
        match self {
            Self::Manufacturer | Self::Customer => Some(1),
            Self::Node(_) => Some(0),
            Self::Cluster => None,
        }
    }
}

/// Returns the name of the database record for a certificate that the customer issued. `subject` is
/// 4 for the customer's root certificate, or 8 for the cluster's certificate.
pub(crate) fn stored_certificate(subject: u32) -> String {
    format!("certificate {subject}")
}

type SubjectAndIssuer = (Holder, Holder);

impl Admitted<'_> {
    /// Returns the subject and issuer of the certificate that `getCert -s` selects with this
    /// number, or `None` if the number is unknown. Numbers 2 and 16 involve the session's node.
    fn certified(&self, subject: u32) -> Option<SubjectAndIssuer> {
        let node = Holder::Node(self.nodes.session_node());
        Some(match subject {
            1 => (Holder::Manufacturer, Holder::Manufacturer),
            2 => (node, Holder::Manufacturer),
            4 => (Holder::Customer, Holder::Customer),
            8 => (Holder::Cluster, Holder::Customer),
            16 => (Holder::Cluster, node),
            _ => return None,
        })
    }

    /// Returns a DER certificate. `subject` selects the manufacturer root (1), the hardware
    /// certificate of the session's node (2), the customer root (4), or the cluster certificate as
    /// issued by the customer root (8) or by the node's hardware (16).
    ///
    /// Fails with 0xa0 (not logged in) without a login, unless the session is pinned to one node,
    /// or 0x33 (bad arguments) for any other `subject`.
    pub fn get_certificate(&mut self, subject: u32) -> Answer<Vec<u8>> {
        Answer::of(|| {
            self.check()?;
            // A login is required unless the session is restricted to one node. Such sessions are
            // used to initialize the cluster, before anyone can log in.
            if !self.session.is_pinned() {
                self.session.login()?;
            }
            let certified = self.certified(subject).ok_or_else(|| {
                Refusal::arguments(format!("there is no certificate of the subject {subject}"))
            })?;
            self.certificate(certified)
        })
    }

    /// Returns a certificate signing request (DER) for the cluster's key, for the customer to sign.
    pub fn certificate_request(&mut self) -> Answer<Vec<u8>> {
        let outcome = self.check().and_then(|()| {
            let key = self.identity_key(Holder::Cluster)?;
            Ok(certificate::request(&Holder::Cluster.name(), &key)?)
        });
        self.answer_everywhere(outcome)
    }

    /// Stores a certificate issued by the customer: first the root (`subject` 4), then the cluster
    /// certificate that the root issued (`subject` 8). Requires a crypto officer, or a new
    /// cluster's precrypto officer (PRECO).
    ///
    /// Fails with 0xa0 (not logged in) without a login, 0xdb (invalid user type) for other users,
    /// or 0x84 (invalid parameters) for any other `subject` or a certificate that doesn't match.
    pub fn store_certificate(&mut self, subject: u32, der: &[u8]) -> Answer<()> {
        self.answering_everywhere(|hsm| {
            hsm.check()?;
            if hsm.login()?.user_type() != UserType::PrecryptoOfficer {
                hsm.officer()?;
            }
            let belongs = match subject {
                // The customer's root certificate is a trust anchor, so it only has to parse.
                4 => certificate::public_key(der).is_ok(),
                8 => {
                    let root = hsm.certificate((Holder::Customer, Holder::Customer))?;
                    let expected = rsa::public_key_of(&hsm.identity_key(Holder::Cluster)?)?;
                    certificate::public_key(der).is_ok_and(|key| key == expected)
                        && certificate::is_chain(&[&root, der])
                }
                _ => false,
            };
            if !belongs {
                return Err(ReturnCode::INVALID_PARAMETERS.into());
            }
            let node = hsm.nodes.session_node();
            let UserChange { change, .. } = hsm.session.change_as_user(node)?;
            change.set_blob(&stored_certificate(subject), der)?;
            Ok(change.commit()?)
        })
    }

    /// Whether the cluster is uninitialized: it still has a precrypto officer (PRECO), and the
    /// customer hasn't stored the cluster certificate. Returns false if the database can't be read;
    /// the next request reports that error.
    #[must_use]
    pub fn is_new(&self) -> bool {
        let view = self.session.state().read();
        let is_first = |row: &UserRow| users::user_type(row) == Some(UserType::PrecryptoOfficer);
        view.users().is_ok_and(|rows| rows.iter().any(is_first))
            && matches!(view.blob(&stored_certificate(8)), Ok(None))
    }

    /// The chain of certificates from the manufacturer to the cluster's key.
    pub(crate) fn manufacturer_chain(&mut self) -> Outcome<[Vec<u8>; 3]> {
        let node = Holder::Node(self.nodes.session_node());
        Ok([
            self.certificate((Holder::Manufacturer, Holder::Manufacturer))?,
            self.certificate((node, Holder::Manufacturer))?,
            self.certificate((Holder::Cluster, node))?,
        ])
    }

    fn certificate(&mut self, (holder, signer): SubjectAndIssuer) -> Outcome<Vec<u8>> {
        let subject = if holder == Holder::Customer { 4 } else { 8 };
        let stored = self.session.state().read().blob(&stored_certificate(subject))?;
        if let Some(stored) = stored.filter(|_| signer == Holder::Customer) {
            return Ok(stored);
        }
        let public_key = rsa::public_key_of(&self.identity_key(holder)?)?;
        let private_key = self.identity_key(signer)?;
        let (subject, name) = (holder.name(), signer.name());
        let statement =
            Statement { subject: &subject, public_key: &public_key, authority: holder.authority() };
        Ok(certificate::issue(&statement, &Issuer { name: &name, private_key: &private_key })?)
    }

    /// Returns the private identity key (PKCS#8) of the manufacturer, the customer, a node or the
    /// cluster, generating it on first use.
    ///
    /// The key is stored unencrypted, because it protects nothing and certificates must be
    /// available without a login.
    pub(crate) fn identity_key(&mut self, holder: Holder) -> Outcome<Zeroizing<Vec<u8>>> {
        let record = holder.record();
        let engine = self.session.engine();
        if let Some(stored) = self.session.state().read().blob(&record)? {
            // The stored key may be encrypted under the cluster key, if it dates from database
            // format 1 or was written by an older kmu that still has the database open. The cluster
            // key needs a login, so without one, only a plaintext key can be used.
            return match self.session.login() {
                Ok(login) => Ok(open_identity(&record, stored, &login.cluster_key)),
                Err(_) if rsa::public_key_of(&stored).is_ok() => Ok(Zeroizing::new(stored)),
                Err(refusal) => Err(refusal),
            };
        }
        let (_, state, random) = self.session.with_optional_login();
        let generated = engine.generate_rsa(KEY_BITS, 65_537, random)?.der;
        let change = state.change()?;
        // If another process stored a key in the meantime, use that one.
        if let Some(earlier) = change.read().blob(&record)? {
            return Ok(Zeroizing::new(earlier));
        }
        change.set_blob(&record, &generated)?;
        change.commit()?;
        Ok(generated)
    }
}
