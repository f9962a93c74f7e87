//! Reasons for refusals that share a return code with others, or that name a user or key.

use crate::types::answer::{Refusal, Status};
use crate::types::names::Handle;
use crate::types::return_code::ReturnCode;

/// The reason for a refusal, if the return code alone doesn't show it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Reason {
    /// The account of this user is locked after too many wrong passwords.
    #[error("the account of {0} is locked")]
    AccountLocked(String),
    /// The user's second factor for the login is missing or wrong.
    #[error("the user needs a second factor")]
    SecondFactor,
    /// The key can't be deleted, because its attribute DESTROYABLE is 0.
    #[error("the key is not destroyable")]
    NotDestroyable,
    /// The key to wrap needs a trusted wrapping key, and this one isn't trusted.
    #[error("key {0} is not trusted")]
    NotTrusted(Handle),
    /// The template of this wrapping key requires attributes that the key to wrap doesn't have.
    #[error("the template of key {0} wants other attributes")]
    OtherAttributes(Handle),
    /// The type of this key can't wrap and unwrap others.
    #[error("{0} cannot wrap and unwrap keys")]
    NoWrappingKey(Handle),
    /// The key to wrap is a public key.
    #[error("{0} is a public key, which needs no wrapping")]
    PublicKey(Handle),
    /// The token lacks approvals.
    #[error("{given} of {needed} users have approved it")]
    TooFewApprovals {
        /// The number of users who have approved it.
        given: usize,
        /// The number of users who must approve it.
        needed: u8,
    },
    /// The HSMs of the cluster are of the type hsm1.medium, which doesn't support this.
    #[error("HSMs of the type hsm1.medium can't do this")]
    FirstType,
    /// The cluster already has the maximum number of trust anchors.
    #[error("there are two trust anchors already")]
    TooManyTrustAnchors,
    /// A trust anchor with its chain is longer than HSMs accept.
    #[error("the chain of certificates is too long")]
    LongChain,
    /// The request must be made over mutual TLS.
    #[error("the connection is not mutual TLS")]
    NoMutualTls,
    /// The other cluster isn't a copy of this one.
    #[error("the clusters are not copies of each other")]
    UnrelatedCluster,
    /// The user or key to replicate isn't the same on all HSMs.
    #[error("it is not the same on all HSMs")]
    NotEverywhere,
    /// The other cluster has the user or key with other attributes.
    #[error("the destination has it with other attributes")]
    OtherVersion,
    /// Only the first officer, `admin`, may do this.
    #[error("only the officer admin can do this")]
    OtherOfficer,
    /// FIPS mode forbids this.
    #[error("FIPS mode forbids {0}")]
    FipsMode(String),
    /// The mechanism can't use keys of this key's type.
    #[error("{0} is of another type than the mechanism needs")]
    OtherType(Handle),
    /// The state of the cluster, at this location, was deleted while it was open.
    #[error("the cluster's state {0} was deleted")]
    StateDeleted(String),
    /// The unwrapped key doesn't have the length that its template specifies.
    #[error("the unwrapped key doesn't have the requested length")]
    OtherLength,
    /// The unwrapped key doesn't match the public key that its template specifies.
    #[error("the unwrapped key doesn't match the given public key")]
    OtherPublicKey,
    /// A fault has ended the session.
    #[error("a fault line has ended the session: log in again")]
    SessionLost,
}

impl Reason {
    /// FIPS mode forbids this. Say what to use instead.
    pub(crate) fn fips_mode(what: &str) -> Self {
        Self::FipsMode(what.to_owned())
    }
}

impl Status {
    /// The reason for the refusal, if the return code alone doesn't show it.
    #[must_use]
    pub fn reason(&self) -> Option<Reason> {
        // Other programs construct this struct, so it can't get a new field. The reason is read
        // from the text of the detail instead.
        let detail = self.detail.as_deref()?;
        let name =
            |before, after| Some(detail.strip_prefix(before)?.strip_suffix(after)?.to_owned());
        let key = |before, after| name(before, after)?.parse().ok().map(Handle);
        let others = [
            Reason::SecondFactor,
            Reason::NotDestroyable,
            Reason::FirstType,
            Reason::TooManyTrustAnchors,
            Reason::LongChain,
            Reason::NoMutualTls,
            Reason::OtherOfficer,
            Reason::UnrelatedCluster,
            Reason::NotEverywhere,
            Reason::OtherVersion,
            Reason::OtherLength,
            Reason::OtherPublicKey,
            Reason::SessionLost,
        ];
        name("the account of ", " is locked")
            .map(Reason::AccountLocked)
            .or_else(|| key("key ", " is not trusted").map(Reason::NotTrusted))
            .or_else(|| {
                let name = key("the template of key ", " wants other attributes");
                name.map(Reason::OtherAttributes)
            })
            .or_else(|| key("", " cannot wrap and unwrap keys").map(Reason::NoWrappingKey))
            .or_else(|| key("", " is a public key, which needs no wrapping").map(Reason::PublicKey))
            .or_else(|| {
                let numbers = name("", " users have approved it")?;
                let (given, needed) = numbers.split_once(" of ")?;
                let (given, needed) = (given.parse().ok()?, needed.parse().ok()?);
                Some(Reason::TooFewApprovals { given, needed })
            })
            .or_else(|| {
                key("", " is of another type than the mechanism needs").map(Reason::OtherType)
            })
            .or_else(|| name("the cluster's state ", " was deleted").map(Reason::StateDeleted))
            .or_else(|| name("FIPS mode forbids ", "").map(Reason::FipsMode))
            .or_else(|| others.into_iter().find(|reason| reason.to_string() == detail))
    }
}

impl From<Reason> for Refusal {
    fn from(reason: Reason) -> Self {
        let code = match reason {
            Reason::AccountLocked(_) => ReturnCode::USER_LOCKED,
            Reason::SecondFactor => ReturnCode::LOGIN_FAILURE,
            Reason::NotDestroyable | Reason::NotTrusted(_) | Reason::OtherAttributes(_) => {
                ReturnCode::USE_NOT_PERMITTED
            }
            Reason::NoWrappingKey(_)
            | Reason::PublicKey(_)
            | Reason::OtherType(_)
            | Reason::OtherLength
            | Reason::OtherPublicKey => ReturnCode::ARGUMENTS_BAD,
            Reason::FirstType
            | Reason::TooManyTrustAnchors
            | Reason::NoMutualTls
            | Reason::UnrelatedCluster
            | Reason::NotEverywhere
            | Reason::OtherVersion => ReturnCode::INVALID_STATE,
            Reason::OtherOfficer => ReturnCode::INVALID_USER_TYPE,
            Reason::LongChain => ReturnCode::INVALID_PARAMETERS,
            Reason::TooFewApprovals { .. } => ReturnCode::QUORUM_NOT_MET,
            Reason::StateDeleted(_) => ReturnCode::STORAGE_FAILURE,
            Reason::SessionLost => ReturnCode::INVALID_SESSION,
            Reason::FipsMode(_) => ReturnCode::POLICY_VIOLATION,
        };
        Self::explained(code, reason.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::Answer;

    #[test]
    fn a_status_has_the_reason_of_its_refusal() {
        for reason in [
            Reason::AccountLocked("alice".into()),
            Reason::SecondFactor,
            Reason::NotDestroyable,
            Reason::FirstType,
            Reason::TooManyTrustAnchors,
            Reason::LongChain,
            Reason::NoMutualTls,
            Reason::OtherOfficer,
            Reason::UnrelatedCluster,
            Reason::NotEverywhere,
            Reason::OtherVersion,
            Reason::OtherLength,
            Reason::OtherPublicKey,
            Reason::SessionLost,
            Reason::NotTrusted(Handle(262_177)),
            Reason::OtherAttributes(Handle(6)),
            Reason::NoWrappingKey(Handle(6)),
            Reason::PublicKey(Handle(6)),
            Reason::TooFewApprovals { given: 1, needed: 2 },
            Reason::OtherType(Handle(6)),
            Reason::StateDeleted("/a directory".into()),
            Reason::FipsMode("RC4".into()),
        ] {
            let answer = Answer::<()>::local(Err(reason.clone().into()));
            assert_eq!(answer.status.reason(), Some(reason));
        }
        assert_eq!(Answer::local(Ok(())).status.reason(), None);
        let other = Answer::<()>::local(Err(Refusal::arguments("the exponent must be odd")));
        assert_eq!(other.status.reason(), None);
    }
}
