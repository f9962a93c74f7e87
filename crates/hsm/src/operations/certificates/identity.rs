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
use crate::types::information::serial_number;
use crate::types::{Answer, NodeId, Outcome, Refusal, ReturnCode, UserType};

/// The size in bits of each RSA key in the certificate hierarchy, as in the real HSM.
const KEY_BITS: usize = 2048;

/// The public exponent of each RSA key in the certificate hierarchy.
const KEY_EXPONENT: u64 = 65_537;

// The numbers by which `getCert -s` and `storeCert` select a certificate.
const MANUFACTURER_ROOT: u32 = 1;
const NODE_HARDWARE: u32 = 2;
pub(crate) const CUSTOMER_ROOT: u32 = 4;
pub(crate) const CLUSTER_BY_CUSTOMER: u32 = 8;
const CLUSTER_BY_NODE: u32 = 16;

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
    fn issued_by(self, issuer: Self) -> SubjectAndIssuer {
        SubjectAndIssuer { subject: self, issuer }
    }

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
/// [`CUSTOMER_ROOT`] or [`CLUSTER_BY_CUSTOMER`].
pub(crate) fn stored_certificate(subject: u32) -> String {
    format!("certificate {subject}")
}

#[derive(Clone, Copy)]
struct SubjectAndIssuer {
    subject: Holder,
    issuer: Holder,
}

impl Admitted<'_> {
    /// Returns the subject and issuer of the certificate that `getCert -s` selects with this
    /// number, or `None` if the number is unknown. A node is always the session's node.
    fn subject_and_issuer(&self, number: u32) -> Option<SubjectAndIssuer> {
        let node = Holder::Node(self.nodes.session_node());
        Some(match number {
            MANUFACTURER_ROOT => Holder::Manufacturer.issued_by(Holder::Manufacturer),
            NODE_HARDWARE => node.issued_by(Holder::Manufacturer),
            CUSTOMER_ROOT => Holder::Customer.issued_by(Holder::Customer),
            CLUSTER_BY_CUSTOMER => Holder::Cluster.issued_by(Holder::Customer),
            CLUSTER_BY_NODE => Holder::Cluster.issued_by(node),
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

            let parties = self.subject_and_issuer(subject).ok_or_else(|| {
                Refusal::arguments(format!("there is no certificate of the subject {subject}"))
            })?;
            self.certificate(parties)
        })
    }

    /// Returns a certificate signing request (DER) for the cluster's key, for the customer to sign.
    pub fn certificate_request(&mut self) -> Answer<Vec<u8>> {
        self.answering_everywhere(|hsm| {
            hsm.check()?;
            let key = hsm.identity_key(Holder::Cluster)?;
            Ok(certificate::request(&Holder::Cluster.name(), &key)?)
        })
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
                hsm.require_officer()?;
            }

            let is_valid = match subject {
                // The customer's root certificate is a trust anchor, so it only has to parse.
                CUSTOMER_ROOT => certificate::public_key(der).is_ok(),
                CLUSTER_BY_CUSTOMER => hsm.is_cluster_certificate(der)?,
                _ => false,
            };
            if !is_valid {
                return Err(ReturnCode::INVALID_PARAMETERS.into());
            }

            let node = hsm.nodes.session_node();
            let UserChange { change, .. } = hsm.session.change_as_user(node)?;
            change.set_blob(&stored_certificate(subject), der)?;
            Ok(change.commit()?)
        })
    }

    /// Whether `der` certifies the cluster's key, and was issued by the customer's root.
    fn is_cluster_certificate(&mut self, der: &[u8]) -> Outcome<bool> {
        let root = self.certificate(Holder::Customer.issued_by(Holder::Customer))?;
        let expected_key = rsa::public_key_of(&self.identity_key(Holder::Cluster)?)?;
        let has_expected_key = certificate::public_key(der).is_ok_and(|key| key == expected_key);
        Ok(has_expected_key && certificate::is_chain(&[&root, der]))
    }

    /// Whether the cluster is uninitialized: it still has a precrypto officer (PRECO), and the
    /// customer hasn't stored the cluster certificate. Returns false if the database can't be read;
    /// the next request reports that error.
    #[must_use]
    pub fn is_new(&self) -> bool {
        let view = self.session.state().read();
        let Ok(rows) = view.users() else { return false };
        let has_preco =
            rows.iter().any(|row| users::user_type(row) == Some(UserType::PrecryptoOfficer));
        has_preco && matches!(view.blob(&stored_certificate(CLUSTER_BY_CUSTOMER)), Ok(None))
    }

    /// The chain of certificates from the manufacturer to the cluster's key.
    pub(crate) fn manufacturer_chain(&mut self) -> Outcome<[Vec<u8>; 3]> {
        let node = Holder::Node(self.nodes.session_node());
        Ok([
            self.certificate(Holder::Manufacturer.issued_by(Holder::Manufacturer))?,
            self.certificate(node.issued_by(Holder::Manufacturer))?,
            self.certificate(Holder::Cluster.issued_by(node))?,
        ])
    }

    /// Issues a certificate, unless the customer is its issuer and has stored one.
    fn certificate(&mut self, parties: SubjectAndIssuer) -> Outcome<Vec<u8>> {
        let SubjectAndIssuer { subject, issuer } = parties;

        // The customer issues two certificates: its own root, and the cluster's.
        let record_name = match subject {
            Holder::Customer => stored_certificate(CUSTOMER_ROOT),
            _ => stored_certificate(CLUSTER_BY_CUSTOMER),
        };
        let stored = self.session.state().read().blob(&record_name)?;
        if issuer == Holder::Customer
            && let Some(der) = stored
        {
            return Ok(der);
        }

        let public_key = rsa::public_key_of(&self.identity_key(subject)?)?;
        let private_key = self.identity_key(issuer)?;
        let statement = Statement {
            subject: &subject.name(),
            public_key: &public_key,
            authority: subject.authority(),
        };

        let signer = Issuer { name: &issuer.name(), private_key: &private_key };
        Ok(certificate::issue(&statement, &signer)?)
    }

    /// Returns the private identity key (PKCS#8) of the manufacturer, the customer, a node or the
    /// cluster, generating it on first use.
    ///
    /// The key is stored unencrypted, because it protects nothing and certificates must be
    /// available without a login.
    pub(crate) fn identity_key(&mut self, holder: Holder) -> Outcome<Zeroizing<Vec<u8>>> {
        let record_name = holder.record();

        if let Some(stored_key) = self.session.state().read().blob(&record_name)? {
            // The stored key may be encrypted under the cluster key, if it dates from database
            // format 1 or was written by an older kmu that still has the database open. The cluster
            // key needs a login, so without one, only a plaintext key can be used.
            return match self.session.login() {
                Ok(login) => Ok(open_identity(&record_name, stored_key, &login.cluster_key)),
                Err(_) if rsa::public_key_of(&stored_key).is_ok() => Ok(Zeroizing::new(stored_key)),
                Err(refusal) => Err(refusal),
            };
        }

        self.generate_identity_key(&record_name)
    }

    /// Generates an identity key, stores it as `record_name`, and returns the stored key.
    fn generate_identity_key(&mut self, record_name: &str) -> Outcome<Zeroizing<Vec<u8>>> {
        let engine = self.session.engine();
        let (_login, state, random) = self.session.with_optional_login();
        let generated = engine.generate_rsa(KEY_BITS, KEY_EXPONENT, random)?.der;
        let change = state.change()?;

        // If another process stored a key in the meantime, use that one.
        if let Some(earlier) = change.read().blob(record_name)? {
            return Ok(Zeroizing::new(earlier));
        }

        change.set_blob(record_name, &generated)?;
        change.commit()?;
        Ok(generated)
    }
}
