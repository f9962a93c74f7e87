//! What a run shows and compares about everything in a cluster that is neither a key nor a user.

use std::fmt;

use serde::Serialize;

use super::key_state::{Attributes, ID, LABEL};
use crate::tools::common::key_table::id_text;
use kmu_hsm::attribute::{Attribute, AttributeNumber};
use kmu_hsm::inventory::Entry;
use kmu_hsm::store::UserRow;
use kmu_hsm::{NodeId, StoredCertificate};

/// PKCS#11's `CKA_VALUE`.
const VALUE: AttributeNumber = 0x11;

/// The attributes of an object that a sweep compares. The others, such as a serial number, may
/// differ each time that a certificate is issued.
const COMPARED: [(AttributeNumber, &str); 8] = [
    (0x10, "application"),
    (0x12, "object_id"),
    (0x86, "trusted"),
    (0x87, "certificate_category"),
    (0x102, ID),
    (0x170, "modifiable"),
    (0x171, "copyable"),
    (0x172, "destroyable"),
];

#[derive(Clone, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Item {
    summary: Summary,
    #[serde(skip)]
    entry: Entry,
}

/// The part of an item that a report shows.
#[derive(Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum Summary {
    Object { class: &'static str, label: String, id: String, owner: Option<String> },
    QuorumValue { service: &'static str, value: u8 },
    TrustAnchor { reference: u8, only_on: OnlyOn },
    MutualTls { enforced: bool },
    ClusterCertificate { subject: u32 },
    Unreadable { record: String },
}

/// The HSMs that have something, or `None` if all do.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct OnlyOn(Option<Vec<NodeId>>);

impl Item {
    pub fn new(entry: Entry, users: &[UserRow], nodes: &[NodeId]) -> Self {
        let summary = match &entry {
            Entry::Object(object, owner) => {
                let owner = users.iter().find(|user| Some(user.id) == *owner);
                Summary::of_object(object, owner)
            }
            &Entry::QuorumValue(service, value) => Summary::QuorumValue { service, value },
            Entry::TrustAnchor(anchor) => Summary::TrustAnchor {
                reference: anchor.reference,
                only_on: OnlyOn::new(&anchor.nodes, nodes),
            },
            &Entry::MutualTls(enforced) => Summary::MutualTls { enforced },
            &Entry::ClusterCertificate(subject, _) => Summary::ClusterCertificate { subject },
            Entry::Unreadable(name, _) => Summary::Unreadable { record: name.clone() },
        };
        Self { summary, entry }
    }

    pub fn is_unreadable(&self) -> bool {
        matches!(self.entry, Entry::Unreadable(..))
    }

    /// The class of a certificate or data object.
    pub fn object_class(&self) -> Option<&'static str> {
        match self.summary {
            Summary::Object { class, .. } => Some(class),
            _ => None,
        }
    }

    /// Names the item in a sweep's findings.
    pub fn description(&self) -> String {
        match &self.summary {
            Summary::Object { class, label, .. } => format!("the {class} {label:?}"),
            Summary::TrustAnchor { only_on, .. } => format!("a trust anchor{only_on}"),
            _ => format!("the {self}"),
        }
    }

    /// What a sweep compares, besides the description and the contents.
    pub fn attributes(&self) -> Attributes {
        let mut attributes = Attributes::default();
        if let Entry::Object(object, _) = &self.entry {
            for (number, name) in COMPARED {
                attributes.set(name, attribute(object, number).unwrap_or_default());
            }
        }
        if let Summary::Object { label, owner, .. } = &self.summary {
            attributes.set(LABEL, label.clone());
            attributes.set("owner", owner.clone().unwrap_or_default());
        }
        attributes
    }

    pub fn contents(&self) -> &[u8] {
        match &self.entry {
            Entry::Object(object, _) => attribute(object, VALUE).unwrap_or_default(),
            Entry::TrustAnchor(anchor) => anchor.certificate.as_bytes(),
            Entry::ClusterCertificate(_, bytes) | Entry::Unreadable(_, bytes) => bytes,
            Entry::QuorumValue(..) | Entry::MutualTls(_) => &[],
        }
    }
}

impl Summary {
    fn of_object(object: &StoredCertificate, owner: Option<&UserRow>) -> Self {
        // Only a data object stores its class.
        let is_data = attribute(object, Attribute::Class.number()).is_some();
        Self::Object {
            class: if is_data { "data object" } else { "certificate" },
            label: id_text(attribute(object, Attribute::Label.number()).unwrap_or_default()),
            id: id_text(attribute(object, Attribute::Id.number()).unwrap_or_default()),
            owner: owner.map(|user| user.name.clone()),
        }
    }
}

impl fmt::Display for Item {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.summary {
            Summary::Object { class, label, id, owner } => {
                write!(formatter, "{class} {label:?}")?;
                if !id.is_empty() {
                    write!(formatter, ", ID {id}")?;
                }
                if let Some(owner) = owner {
                    write!(formatter, ", private to {owner}")?;
                }
                Ok(())
            }
            Summary::QuorumValue { service, value } => {
                write!(formatter, "quorum value {value} for the {service} service")
            }
            Summary::TrustAnchor { reference, only_on } => {
                write!(formatter, "trust anchor {reference}{only_on}")
            }
            Summary::MutualTls { enforced } => {
                write!(
                    formatter,
                    "mutual TLS enforcement ({})",
                    if *enforced { "on" } else { "off" }
                )
            }
            Summary::ClusterCertificate { subject } => {
                write!(formatter, "cluster certificate {subject}")
            }
            Summary::Unreadable { record } => write!(formatter, "unreadable record {record:?}"),
        }
    }
}

impl OnlyOn {
    pub fn new(some: &[NodeId], all: &[NodeId]) -> Self {
        let nodes: Vec<_> = all.iter().copied().filter(|node| some.contains(node)).collect();
        if nodes == all { Self(None) } else { Self(Some(nodes)) }
    }
}

impl fmt::Display for OnlyOn {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(nodes) = &self.0 else { return Ok(()) };
        let ids: Vec<_> = nodes.iter().map(ToString::to_string).collect();
        let noun = if ids.len() == 1 { "node" } else { "nodes" };
        write!(formatter, ", only on {noun} {}", ids.join(" and "))
    }
}

fn attribute(object: &StoredCertificate, number: AttributeNumber) -> Option<&[u8]> {
    object.attributes.iter().find(|(it, _)| *it == number).map(|(_, value)| value.as_slice())
}
