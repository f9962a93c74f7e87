//! Mutual TLS. A client presents a certificate that must chain to a registered trust anchor. Trust
//! anchors are registered on each HSM separately and aren't synchronized.

use zeroize::Zeroizing;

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

/// The result of editing the mutual TLS settings.
struct Edited<T> {
    /// The value for the response.
    value: T,
    /// A client sends the same change to each node in turn, and only the first of those requests
    /// needs quorum approval.
    needs_approval: bool,
}

/// The result of registering a trust anchor on one node.
struct Registration {
    reference: u8,
    is_new_to_node: bool,
}

impl MutualTls {
    /// Registers the trust anchor `chain` on `node`.
    fn register(&mut self, chain: String, node: NodeId) -> Outcome<Edited<Registration>> {
        if let Some(anchor) = self.anchors.iter_mut().find(|anchor| anchor.certificate == chain) {
            return Ok(anchor.add_node(node));
        }

        let reference = self.unused_reference().ok_or(Reason::TooManyTrustAnchors)?;
        self.anchors.push(TrustAnchor {
            reference,
            certificate: chain,
            nodes: vec![node],
            is_wanted: true,
        });
        Ok(Edited { value: Registration { reference, is_new_to_node: true }, needs_approval: true })
    }

    fn unused_reference(&self) -> Option<u8> {
        (1..=MAX_TRUST_ANCHORS)
            .find(|reference| self.anchors.iter().all(|anchor| anchor.reference != *reference))
    }

    /// Removes a trust anchor from `node`. The value is whether the node had it.
    fn deregister(&mut self, reference: u8, node: NodeId) -> Outcome<Edited<bool>> {
        let anchor = self.anchors.iter_mut().find(|anchor| anchor.reference == reference);
        let Some(anchor) = anchor else {
            return Ok(Edited { value: false, needs_approval: false });
        };

        let removal = anchor.remove_node(node);
        let was_last_anchor = self.anchors.iter().all(|anchor| !anchor.is_wanted);
        if self.is_enforced && was_last_anchor {
            let reason = "then no client could connect: end the enforcement of mutual TLS first";
            return Err(Refusal::explained(ReturnCode::INVALID_STATE, reason.into()));
        }

        // Forget the anchor once the last node has dropped it.
        self.anchors.retain(|anchor| !anchor.nodes.is_empty());
        Ok(removal)
    }
}

impl TrustAnchor {
    /// Registers this anchor on `node`.
    fn add_node(&mut self, node: NodeId) -> Edited<Registration> {
        // An anchor is wanted from its first registration until its first removal. Adding it to
        // one more node during that time continues a change that is already approved.
        let needs_approval = !self.is_wanted;
        self.is_wanted = true;

        let is_new_to_node = !self.nodes.contains(&node);
        if is_new_to_node {
            self.nodes.push(node);
        }
        Edited { value: Registration { reference: self.reference, is_new_to_node }, needs_approval }
    }

    /// Removes this anchor from `node`. The value is whether the node had it.
    fn remove_node(&mut self, node: NodeId) -> Edited<bool> {
        let was_on_node = self.nodes.contains(&node);
        self.nodes.retain(|other| *other != node);

        // Only the first node to drop the anchor needs approval.
        let needs_approval = self.is_wanted;
        self.is_wanted = false;
        Edited { value: was_on_node, needs_approval }
    }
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
        let Ok(anchor_chain) = pem::read_certificates(anchor.certificate.as_bytes()) else {
            return false;
        };
        // A parsed chain is never empty, and starts with the anchor's own certificate.
        let anchor_certificate = anchor_chain[0].as_slice();
        let Self(client_chain) = self;

        // The anchor may have issued any certificate in the client's chain, so try each prefix.
        // `is_chain` expects the issuers first.
        (1..=client_chain.len()).any(|length| {
            let mut chain = vec![anchor_certificate];
            chain.extend(client_chain[..length].iter().rev().map(Vec::as_slice));
            certificate::is_chain(&chain)
        })
    }
}

impl Session {
    /// Whether the HSMs accept a client with this certificate, or without one. They accept every
    /// client until mutual TLS is enforced.
    #[must_use]
    pub fn admits(&self, client: Option<&ClientCertificate>) -> Answer<bool> {
        Answer::of(|| {
            let settings = load(&self.state().read())?;
            Ok(!settings.is_enforced || is_trusted_client(&settings.anchors, client))
        })
    }
}

fn is_trusted_client(anchors: &[TrustAnchor], client: Option<&ClientCertificate>) -> bool {
    client.is_some_and(|client| anchors.iter().any(|anchor| client.chains_to(anchor)))
}

impl Admitted<'_> {
    /// Lists the trust anchors registered on at least one node. No login is needed.
    ///
    /// Like all mutual TLS requests, fails with 0x82 (invalid state) on hsm1.medium.
    #[must_use]
    pub fn trust_anchors(&self) -> Answer<Vec<TrustAnchor>> {
        Answer::of(|| {
            self.check_hsm2m()?;
            Ok(load(&self.session.state().read())?.anchors)
        })
    }

    /// Registers a trust anchor on the session's node. Returns the anchor's reference number, and
    /// whether it was newly added to the node.
    ///
    /// Fails with 0x84 (invalid parameters) for invalid certificates, or 0x82 (invalid state) if
    /// two other anchors are already registered.
    pub fn register_trust_anchor(&mut self, chain: &str) -> Answer<(u8, bool)> {
        let node = self.nodes.session_node();
        self.answering_everywhere(|hsm| {
            let chain = read_chain(chain)?;
            let registration = hsm.change_mutual_tls(|settings| settings.register(chain, node))?;
            Ok((registration.reference, registration.is_new_to_node))
        })
    }

    /// Removes a trust anchor from the session's node. Returns whether the node had it.
    ///
    /// Fails with 0x82 (invalid state) if this is the last anchor and mutual TLS is enforced.
    pub fn deregister_trust_anchor(&mut self, reference: u8) -> Answer<bool> {
        let node = self.nodes.session_node();
        let outcome = self.change_mutual_tls(|settings| settings.deregister(reference, node));
        self.answer_everywhere(outcome)
    }

    /// Whether the HSMs refuse clients without mutual TLS.
    #[must_use]
    pub fn is_mutual_tls_enforced(&self) -> Answer<bool> {
        Answer::of(|| {
            self.check_hsm2m()?;
            self.login()?;
            Ok(load(&self.session.state().read())?.is_enforced)
        })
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
        self.answering_everywhere(|hsm| {
            let is_admin = hsm.login()?.name().eq_ignore_ascii_case("admin");
            if !is_admin || !hsm.is_officer()? {
                return Err(Reason::OtherOfficer.into());
            }

            hsm.change_mutual_tls(|settings| {
                if !is_trusted_client(&settings.anchors, client) {
                    return Err(Reason::NoMutualTls.into());
                }

                let needs_approval = settings.is_enforced != is_enforced;
                settings.is_enforced = is_enforced;
                Ok(Edited { value: (), needs_approval })
            })
        })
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
    fn change_mutual_tls<T>(
        &mut self,
        edit: impl FnOnce(&mut MutualTls) -> Outcome<Edited<T>>,
    ) -> Outcome<T> {
        self.check_hsm2m()?;
        self.require_officer()?;
        self.nodes.check_writable()?;

        let mut permit = self.permit();
        let node = self.nodes.session_node();
        let now = self.nodes.now();
        let UserChange { change, login, .. } = self.session.change_as_user(node)?;

        let mut settings = load(&change.read())?;
        let Edited { value, needs_approval } = edit(&mut settings)?;
        if needs_approval {
            let Quorum { m_value, users, .. } =
                officers_quorum(&change.read(), &login.cluster_key, MUTUAL_TLS)?;
            permit.require_officers(MUTUAL_TLS, m_value, users);
            permit.redeem(&change, login, now)?;
        }

        save(&change, &settings)?;
        change.commit()?;
        Ok(value)
    }
}

/// Validates a new trust anchor's chain, and returns it as normalized PEM.
fn read_chain(text: &str) -> Outcome<String> {
    if text.len() > MAX_LENGTH {
        return Err(Reason::LongChain.into());
    }

    let no_certificate = |_| invalid("the file has no valid certificate in PEM");
    let chain = pem::read_certificates(text.as_bytes()).map_err(no_certificate)?;
    // A parsed chain is never empty, and starts with the anchor's own certificate.
    let key = certificate::public_key(&chain[0]).map_err(no_certificate)?;
    if !is_allowed_anchor_key(&key) {
        return Err(invalid(
            "the key of a trust anchor must be RSA with 2048, 3072 or 4096 bits, or EC on P-256, \
             P-384 or P-521",
        ));
    }

    let issuers_first: Vec<_> = chain.iter().rev().map(Vec::as_slice).collect();
    if !certificate::is_chain(&issuers_first) {
        return Err(invalid("each certificate of the chain must be signed by the next one"));
    }

    // Keep only the certificates: anything else in the file may be secret.
    let blocks = chain.iter().map(|certificate| pem::write("CERTIFICATE", certificate));
    Ok(blocks.collect::<Result<_, _>>()?)
}

fn invalid(reason: &str) -> Refusal {
    Refusal::explained(ReturnCode::INVALID_PARAMETERS, reason.to_owned())
}

fn is_allowed_anchor_key(der: &[u8]) -> bool {
    let Ok(key) = PublicKey::from_der(der) else { return false };
    if key.algorithm == Algorithm::Rsa {
        return [2048, 3072, 4096].contains(&key.modulus_bits);
    }
    let Some(curve) = key.curve() else { return false };
    ["prime256v1", "secp384r1", "secp521r1"].contains(&curve.openssl_name)
}

pub(crate) fn load(state: &View<'_>) -> Outcome<MutualTls> {
    let Some(stored) = state.blob(RECORD)? else { return Ok(MutualTls::default()) };
    decode(&stored).ok_or_else(|| ReturnCode::RECORD_DAMAGED.into())
}

fn decode(stored: &[u8]) -> Option<MutualTls> {
    let mut entries = record::attributes(stored)?;
    let is_enforced = entries.remove(&ENFORCED)? == [1];

    let mut anchors = Vec::new();
    for (reference, encoded) in entries {
        anchors.push(decode_anchor(reference, encoded)?);
    }
    Some(MutualTls { is_enforced, anchors })
}

fn decode_anchor(reference: AttributeNumber, encoded: &[u8]) -> Option<TrustAnchor> {
    let mut fields = record::attributes(encoded)?;
    Some(TrustAnchor {
        reference: reference.try_into().ok()?,
        certificate: String::from_utf8(fields.remove(&CERTIFICATE)?.to_vec()).ok()?,
        nodes: fields.remove(&NODES)?.to_vec(),
        is_wanted: fields.remove(&IS_WANTED)? == [1],
    })
}

fn save(change: &Change<'_>, settings: &MutualTls) -> Outcome<()> {
    let is_enforced = [u8::from(settings.is_enforced)];
    let encoded_anchors: Vec<_> = settings.anchors.iter().map(encode_anchor).collect();

    let mut entries = vec![(ENFORCED, is_enforced.as_slice())];
    for (anchor, encoded) in settings.anchors.iter().zip(&encoded_anchors) {
        entries.push((anchor.reference.into(), encoded.as_slice()));
    }
    Ok(change.set_blob(RECORD, &record::write(&entries))?)
}

fn encode_anchor(anchor: &TrustAnchor) -> Zeroizing<Vec<u8>> {
    record::write(&[
        (CERTIFICATE, anchor.certificate.as_bytes()),
        (NODES, &anchor.nodes),
        (IS_WANTED, &[u8::from(anchor.is_wanted)]),
    ])
}
