//! Mutual TLS. A client presents a certificate that must chain to a registered trust anchor. Trust
//! anchors are registered on each HSM separately and aren't synchronized.

use crate::crypto::asymmetric::{Algorithm, PublicKey};
use crate::crypto::{Error, certificate, pem};
use crate::operations::quorum::officers::{MUTUAL_TLS, Quorum, officers_quorum};
use crate::session::logged_in::UserChange;
use crate::session::{Admitted, Session};
use crate::store::{Change, View};
use crate::types::{
    Answer, AttributeNumber, HsmType, NodeId, Outcome, Reason, Refusal, ReturnCode, record,
};

/// The maximum number of trust anchors in a cluster.
const MAX_TRUST_ANCHORS: u8 = 2;

/// The maximum size in bytes of the PEM text that holds a trust anchor and its issuer chain.
const MAX_LENGTH: usize = 6980;

/// The name of the database record that holds the mutual TLS settings. The record isn't encrypted,
/// because trust anchors are public.
pub(crate) const RECORD: &str = "mutual TLS";

/// The tag of the "mutual TLS is enforced" flag in the database record. The record's other entries
/// are trust anchors, tagged with their reference numbers.
const ENFORCED: AttributeNumber = 0;

/// The tags of the fields in a serialized trust anchor.
const CERTIFICATE: AttributeNumber = 0;
const NODES: AttributeNumber = 1;
const IS_WANTED: AttributeNumber = 2;

/// A CA certificate. The HSMs accept clients whose certificates chain to it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TrustAnchor {
    /// The number that identifies this trust anchor in the cluster, starting at 1.
    pub reference: u8,
    /// The PEM certificate, followed by its issuer chain.
    pub certificate: String,
    /// The nodes on which the anchor is registered.
    pub nodes: Vec<NodeId>,
    /// Whether the anchor is meant to stay registered. Deregistering it from one node clears this,
    /// even if other nodes still have it.
    is_wanted: bool,
}

/// A client certificate, followed by its issuer chain.
pub struct ClientCertificate(Vec<Vec<u8>>);

#[derive(Default)]
pub(crate) struct MutualTls {
    pub is_enforced: bool,
    pub anchors: Vec<TrustAnchor>,
}

impl ClientCertificate {
    /// Parses a PEM certificate chain, client certificate first, and its PEM private key.
    ///
    /// # Errors
    /// Returns [`Error::Mismatch`] if the key doesn't match the certificate, or another error if
    /// parsing fails.
    pub fn new(chain: &[u8], private_key: &[u8]) -> Result<Self, Error> {
        let chain = pem::read_certificates(chain)?;
        let key = pem::read_private_key(private_key)?;
        let certified = PublicKey::from_der(&certificate::public_key(&chain[0])?)?;
        if certified == key.public { Ok(Self(chain)) } else { Err(Error::Mismatch) }
    }

    /// Whether the certificate chains to `anchor`. Returns false if the anchor can't be parsed.
    fn chains_to(&self, anchor: &TrustAnchor) -> bool {
        let Ok(anchors) = pem::read_certificates(anchor.certificate.as_bytes()) else {
            return false;
        };
        (1..=self.0.len()).any(|length| {
            let below = self.0[..length].iter().rev().map(Vec::as_slice);
            let chain: Vec<_> = [anchors[0].as_slice()].into_iter().chain(below).collect();
            certificate::is_chain(&chain)
        })
    }
}

impl Session {
    /// Whether the HSMs accept a client with this certificate, or without one. They accept every
    /// client until mutual TLS is enforced.
    #[must_use]
    pub fn admits(&self, client: Option<&ClientCertificate>) -> Answer<bool> {
        let is_admitted =
            |mutual: MutualTls| !mutual.is_enforced || is_mutual(&mutual.anchors, client);
        Answer::local(load(&self.state().read()).map(is_admitted))
    }
}

fn is_mutual(anchors: &[TrustAnchor], client: Option<&ClientCertificate>) -> bool {
    client.is_some_and(|client| anchors.iter().any(|anchor| client.chains_to(anchor)))
}

impl Admitted<'_> {
    /// Lists the trust anchors registered on at least one node. No login is needed.
    ///
    /// Like all mutual TLS requests, fails with 0x82 (invalid state) on hsm1.medium.
    #[must_use]
    pub fn trust_anchors(&self) -> Answer<Vec<TrustAnchor>> {
        let anchors = self.check_hsm2m().and_then(|()| load(&self.session.state().read()));
        Answer::local(anchors.map(|mutual| mutual.anchors))
    }

    /// Registers a trust anchor on the session's node. Returns the anchor's reference number, and
    /// whether it was newly added to the node.
    ///
    /// Fails with 0x84 (invalid parameters) for invalid certificates, or 0x82 (invalid state) if
    /// two other anchors are already registered.
    pub fn register_trust_anchor(&mut self, chain: &str) -> Answer<(u8, bool)> {
        let node = self.nodes.session_node();
        let registered = read_chain(chain).and_then(|chain| {
            self.change_mutual_tls(|mutual| {
                let anchors = &mut mutual.anchors;
                let free = (1..=MAX_TRUST_ANCHORS)
                    .find(|reference| anchors.iter().all(|anchor| anchor.reference != *reference));
                let known = anchors.iter().position(|anchor| anchor.certificate == chain);
                let (index, is_first) = match known {
                    Some(index) => (index, !anchors[index].is_wanted),
                    None => {
                        let reference = free.ok_or(Reason::TooManyTrustAnchors)?;
                        let (certificate, nodes) = (chain.clone(), Vec::new());
                        anchors.push(TrustAnchor {
                            reference,
                            certificate,
                            nodes,
                            is_wanted: true,
                        });
                        (anchors.len() - 1, true)
                    }
                };
                let anchor = &mut anchors[index];
                anchor.is_wanted = true;
                let is_new = !anchor.nodes.contains(&node);
                if is_new {
                    anchor.nodes.push(node);
                }
                Ok(((anchor.reference, is_new), is_first))
            })
        });
        self.answer_everywhere(registered)
    }

    /// Removes a trust anchor from the session's node. Returns whether the node had it.
    ///
    /// Fails with 0x82 (invalid state) if this is the last anchor and mutual TLS is enforced.
    pub fn deregister_trust_anchor(&mut self, reference: u8) -> Answer<bool> {
        let node = self.nodes.session_node();
        let removed = self.change_mutual_tls(|mutual| {
            let mut anchors = mutual.anchors.iter_mut();
            let Some(anchor) = anchors.find(|anchor| anchor.reference == reference) else {
                return Ok((false, false));
            };
            let was_there = anchor.nodes.contains(&node);
            anchor.nodes.retain(|other| *other != node);
            let is_first = std::mem::replace(&mut anchor.is_wanted, false);
            if mutual.is_enforced && mutual.anchors.iter().all(|anchor| !anchor.is_wanted) {
                let reason =
                    "then no client could connect: end the enforcement of mutual TLS first";
                return Err(Refusal::explained(ReturnCode::INVALID_STATE, reason.into()));
            }
            mutual.anchors.retain(|anchor| !anchor.nodes.is_empty());
            Ok((was_there, is_first))
        });
        self.answer_everywhere(removed)
    }

    /// Whether the HSMs refuse clients without mutual TLS.
    #[must_use]
    pub fn is_mutual_tls_enforced(&self) -> Answer<bool> {
        let mutual = self.check_hsm2m().and_then(|()| {
            self.login()?;
            load(&self.session.state().read())
        });
        Answer::local(mutual.map(|mutual| mutual.is_enforced))
    }

    /// Sets whether the HSMs refuse clients without mutual TLS. Only the officer named `admin` may
    /// do this, and only from a `client` whose certificate chains to a trust anchor.
    ///
    /// Fails with 0xdb (invalid user type) for other users, or 0x82 (invalid state) if the request
    /// isn't made over mutual TLS.
    pub fn enforce_mutual_tls(
        &mut self,
        is_enforced: bool,
        client: Option<&ClientCertificate>,
    ) -> Answer<()> {
        let outcome = self.login().map(|login| login.name().eq_ignore_ascii_case("admin"));
        let outcome = outcome.and_then(|is_first| {
            if !is_first || !self.is_officer()? {
                return Err(Reason::OtherOfficer.into());
            }
            self.change_mutual_tls(|mutual| {
                if !is_mutual(&mutual.anchors, client) {
                    return Err(Reason::NoMutualTls.into());
                }
                let was_enforced = std::mem::replace(&mut mutual.is_enforced, is_enforced);
                Ok(((), was_enforced != is_enforced))
            })
        });
        self.answer_everywhere(outcome)
    }

    /// Checks that the cluster's HSM type is hsm2m.medium.
    pub(crate) fn check_hsm2m(&self) -> Outcome<()> {
        self.check()?;
        match self.session.hsm_type()? {
            HsmType::Hsm1 => Err(Reason::FirstType.into()),
            HsmType::Hsm2m => Ok(()),
        }
    }

    /// Applies `edit` to the mutual TLS settings and saves them. Requires a crypto officer.
    ///
    /// `edit` returns the value to pass on to the caller, and whether the change needs quorum
    /// approval. A client sends the same change to each node in turn, and only the first of those
    /// requests needs approval.
    fn change_mutual_tls<T>(
        &mut self,
        edit: impl FnOnce(&mut MutualTls) -> Outcome<(T, bool)>,
    ) -> Outcome<T> {
        self.check_hsm2m()?;
        self.officer()?;
        self.nodes.check_writable()?;
        let mut permit = self.permit();
        let (node, now) = (self.nodes.session_node(), self.nodes.now());
        let UserChange { change, login, .. } = self.session.change_as_user(node)?;
        let mut mutual = load(&change.read())?;
        let (value, is_first) = edit(&mut mutual)?;
        if is_first {
            let Quorum { m_value, users, .. } =
                officers_quorum(&change.read(), &login.cluster_key, MUTUAL_TLS)?;
            permit.require_officers(MUTUAL_TLS, m_value, users);
            permit.redeem(&change, login, now)?;
        }
        save(&change, &mutual)?;
        change.commit()?;
        Ok(value)
    }
}

/// Validates a new trust anchor's chain, and returns it as normalized PEM.
fn read_chain(text: &str) -> Outcome<String> {
    if text.len() > MAX_LENGTH {
        return Err(Reason::LongChain.into());
    }
    let invalid =
        |reason: &str| Refusal::explained(ReturnCode::INVALID_PARAMETERS, reason.to_owned());
    let read = pem::read_certificates(text.as_bytes())
        .and_then(|chain| Ok((certificate::public_key(&chain[0])?, chain)));
    let (key, chain) = read.map_err(|_| invalid("the file has no valid certificate in PEM"))?;
    let is_strong = PublicKey::from_der(&key).is_ok_and(|key| match key.algorithm {
        Algorithm::Rsa => [2048, 3072, 4096].contains(&key.modulus_bits),
        _ => key.curve().is_some_and(|curve| {
            ["prime256v1", "secp384r1", "secp521r1"].contains(&curve.openssl_name)
        }),
    });
    if !is_strong {
        return Err(invalid(
            "the key of a trust anchor must be RSA with 2048, 3072 or 4096 bits, or EC on P-256, \
             P-384 or P-521",
        ));
    }
    let from_above: Vec<_> = chain.iter().rev().map(Vec::as_slice).collect();
    if !certificate::is_chain(&from_above) {
        return Err(invalid("each certificate of the chain must be signed by the next one"));
    }
    // Keep only the certificates: anything else in the file may be secret.
    let written = chain.iter().map(|certificate| pem::write("CERTIFICATE", certificate));
    Ok(written.collect::<Result<_, _>>()?)
}

pub(crate) fn load(state: &View<'_>) -> Outcome<MutualTls> {
    let Some(stored) = state.blob(RECORD)? else { return Ok(MutualTls::default()) };
    decode(&stored).ok_or_else(|| ReturnCode::RECORD_DAMAGED.into())
}

fn decode(stored: &[u8]) -> Option<MutualTls> {
    let anchor = |(reference, one): (AttributeNumber, &[u8])| {
        let mut parts = record::attributes(one)?;
        Some(TrustAnchor {
            reference: reference.try_into().ok()?,
            certificate: String::from_utf8(parts.remove(&CERTIFICATE)?.to_vec()).ok()?,
            nodes: parts.remove(&NODES)?.to_vec(),
            is_wanted: parts.remove(&IS_WANTED)? == [1],
        })
    };
    let mut parts = record::attributes(stored)?;
    let is_enforced = parts.remove(&ENFORCED)? == [1];
    let anchors = parts.into_iter().map(anchor).collect::<Option<_>>()?;
    Some(MutualTls { is_enforced, anchors })
}

fn save(change: &Change<'_>, mutual: &MutualTls) -> Outcome<()> {
    let anchor = |anchor: &TrustAnchor| {
        let parts = [
            (CERTIFICATE, anchor.certificate.as_bytes()),
            (NODES, &anchor.nodes),
            (IS_WANTED, &[u8::from(anchor.is_wanted)]),
        ];
        (anchor.reference.into(), record::write(&parts))
    };
    let anchors: Vec<(AttributeNumber, _)> = mutual.anchors.iter().map(anchor).collect();
    let enforced = [u8::from(mutual.is_enforced)];
    let anchors = anchors.iter().map(|(reference, record)| (*reference, record.as_slice()));
    let parts: Vec<_> = [(ENFORCED, enforced.as_slice())].into_iter().chain(anchors).collect();
    Ok(change.set_blob(RECORD, &record::write(&parts))?)
}
