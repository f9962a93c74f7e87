//! The file format of quorum tokens. Approvers sign the file exactly as it is.
//!
//! A token is a record of [`TOKEN_LENGTH`] bytes. Integers are big-endian:
//!
//! | Offset | Bytes | Content |
//! |---|---|---|
//! | 0 | 8 | `KMUTOKEN` |
//! | 8 | 1 | version: 1 |
//! | 9 | 1 | service: 3 USER_MGMT, 4 MISC_CO, 5 USE_KEY, 6 MANAGE_KEY |
//! | 10 | 2 | ID of the requesting user |
//! | 12 | 4 | zero |
//! | 16 | 8 | key handle; for services 3 and 4, zero or [`WHOLE_CLUSTER`] (see `Token::key`) |
//! | 24 | 8 | creation time, in milliseconds since the Unix epoch |
//! | 32 | 16 | session that requested it |
//! | 48 | 16 | random nonce |
//! | 64 | 32 | HMAC-SHA-256 of all previous bytes, under a key derived from the cluster key |
//!
//! A file may contain several concatenated tokens.

use crate::crypto::mac;
use crate::crypto::seal::{self, SealingKey};
use crate::types::clock::Milliseconds;
use crate::types::names::{Handle, NodeId, UserId};

/// The length of a token in bytes.
pub const TOKEN_LENGTH: usize = SIGNED_LENGTH + mac::MAC_LENGTH;

/// The time until a new token expires, in milliseconds.
pub const TOKEN_LIFETIME: Milliseconds = 10 * 60 * 1000;

/// The length in bytes of the part of a token that the HMAC covers.
const SIGNED_LENGTH: usize = 64;

/// The magic string and format version at the start of every token.
const FORMAT: &[u8; 9] = b"KMUTOKEN\x01";

/// The context for deriving the authentication key from the cluster key.
const KEY_CONTEXT: &[u8] = b"kmu token key 1";

/// A category of operations that can require quorum approval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    /// Creating and deleting users, and changing their passwords.
    ManageUsers,
    /// Changing the number of officers who must approve, or a cluster setting such as mutual TLS.
    ManageQuorum,
    /// Using a key in a cryptographic operation. Wrapping and unwrapping can fall under `ManageKey`
    /// instead (see `ClientSdk::wrapping_service`).
    UseKey,
    /// Managing the key, for example changing or copying it.
    ManageKey,
}

/// Each quorum service with the number and name that the client uses for it.
pub const SERVICES: [(u8, &str, Service); 4] = [
    (3, "USER_MGMT", Service::ManageUsers),
    (4, "MISC_CO", Service::ManageQuorum),
    (5, "USE_KEY", Service::UseKey),
    (6, "MANAGE_KEY", Service::ManageKey),
];

impl Service {
    /// The number that the client uses for this service, such as 3 for `USER_MGMT`.
    #[must_use]
    pub fn number(self) -> u8 {
        let row = SERVICES.into_iter().find(|(.., service)| *service == self);
        row.map_or(0, |(number, ..)| number)
    }

    /// Returns whether operations in this category are approved by crypto officers. The others,
    /// `UseKey` and `ManageKey`, are approved by the users of the key.
    #[must_use]
    pub fn is_officers(self) -> bool {
        matches!(self, Self::ManageUsers | Self::ManageQuorum)
    }

    /// The name that the client uses for this service, such as `USER_MGMT`.
    #[must_use]
    pub fn name(self) -> &'static str {
        let row = SERVICES.into_iter().find(|(.., service)| *service == self);
        row.map_or("", |(_, name, _)| name)
    }

    /// The service with this number.
    #[must_use]
    pub fn from_number(number: u32) -> Option<Self> {
        let row = SERVICES.into_iter().find(|(row_number, ..)| u32::from(*row_number) == number);
        row.map(|(.., service)| service)
    }
}

/// A special key handle that marks a quorum token as being for a cluster-wide setting, such as
/// mutual TLS. Client SDK 3 has no quorum service for these settings, so such tokens use
/// [`Service::ManageQuorum`].
pub const WHOLE_CLUSTER: Handle = Handle(u64::MAX);

/// A random ID for the session that requested a token. Its last byte is the session's node.
pub type SessionId = [u8; 16];

/// A quorum token, which approvers sign to authorize an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Token {
    /// The kind of operation that the token authorizes.
    pub service: Service,
    /// The key that the token applies to. Crypto officers' tokens have no key, so this is
    /// [`WHOLE_CLUSTER`] for a cluster-wide setting such as mutual TLS, and 0 otherwise.
    pub key: Handle,
    /// The user who requested the token.
    pub requester: UserId,
    /// The session that requested the token.
    pub session: SessionId,
    /// Random bytes that make each token unique.
    pub nonce: [u8; 16],
    /// When the token was issued, in milliseconds since the Unix epoch.
    pub created: Milliseconds,
}

impl Token {
    /// Serializes the token and appends its HMAC.
    #[must_use]
    pub fn encode(&self, cluster_key: &SealingKey) -> Vec<u8> {
        let padding = [0; 4];
        let mut record = [
            &FORMAT[..],
            &[self.service.number()],
            &self.requester.to_be_bytes(),
            &padding,
            &self.key.0.to_be_bytes(),
            &self.created.to_be_bytes(),
            &self.session,
            &self.nonce,
        ]
        .concat();

        let tag = mac::authenticate(&authentication_key(cluster_key), &record);
        record.extend_from_slice(&tag);
        record
    }

    /// Decodes a token. Returns `None` if this cluster didn't create it, or it was changed.
    #[must_use]
    pub fn decode(record: &[u8], cluster_key: &SealingKey) -> Option<Self> {
        let (signed, tag) = record.split_at_checked(SIGNED_LENGTH)?;
        if !mac::is_authentic(&authentication_key(cluster_key), signed, tag) {
            return None;
        }

        let mut rest = signed.strip_prefix(FORMAT)?;
        let [service_number] = take(&mut rest)?;
        let service = Service::from_number(service_number.into())?;
        let requester = UserId::from_be_bytes(take(&mut rest)?);
        let _padding: [u8; 4] = take(&mut rest)?;
        Some(Self {
            service,
            requester,
            key: Handle(u64::from_be_bytes(take(&mut rest)?)),
            created: Milliseconds::from_be_bytes(take(&mut rest)?),
            session: take(&mut rest)?,
            nonce: take(&mut rest)?,
        })
    }

    /// Whether the token can be used on `node`. Tokens for crypto officer services are valid only
    /// on the requesting session's node, while tokens for keys are valid on every node.
    pub(crate) fn is_valid_on(&self, node: NodeId) -> bool {
        !self.service.is_officers() || self.session.last() == Some(&node)
    }

    /// The time until the token expires, in milliseconds. If the creation time is in the future
    /// because a clock was set back, the token has its full lifetime left.
    #[must_use]
    pub fn time_left(&self, now: Milliseconds) -> Milliseconds {
        TOKEN_LIFETIME.saturating_sub(now.saturating_sub(self.created))
    }
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (part, after) = rest.split_first_chunk::<N>()?;
    *rest = after;
    Some(*part)
}

fn authentication_key(cluster_key: &SealingKey) -> SealingKey {
    seal::derived_key(KEY_CONTEXT, cluster_key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use zeroize::Zeroizing;

    fn token() -> Token {
        Token {
            service: Service::ManageKey,
            key: Handle(262_177),
            requester: 3,
            session: [1; 16],
            nonce: [2; 16],
            created: 1_519_862_400_000,
        }
    }

    #[test]
    fn token_decodes_with_its_own_cluster_key_but_not_with_another() {
        let key = Zeroizing::new([5; 32]);
        let record = token().encode(&key);
        assert_eq!(record.len(), TOKEN_LENGTH);
        assert_eq!(record[..12], *b"KMUTOKEN\x01\x06\x00\x03");
        assert_eq!(record[16..24], 262_177_u64.to_be_bytes());
        assert_eq!(Token::decode(&record, &key), Some(token()));
        assert_eq!(Token::decode(&record, &Zeroizing::new([6; 32])), None);
    }

    #[test]
    fn token_is_rejected_if_its_bytes_are_altered_in_any_way() {
        let key = Zeroizing::new([5; 32]);
        let record = token().encode(&key);
        for at in 0..TOKEN_LENGTH {
            let mut changed = record.clone();
            changed[at] ^= 1;
            assert_eq!(Token::decode(&changed, &key), None, "byte {at}");
            assert_eq!(Token::decode(&record[..at], &key), None, "{at} bytes");
        }
        assert_eq!(Token::decode(&[&record[..], &[0]].concat(), &key), None);
    }

    #[test]
    fn token_expires_after_ten_minutes_and_tolerates_clock_skew() {
        let (token, made) = (token(), 1_519_862_400_000);
        assert_eq!(token.time_left(made), 600_000);
        assert_eq!(token.time_left(made + 599_999), 1);
        assert_eq!(token.time_left(made + 600_000), 0);
        assert_eq!(token.time_left(made - 1000), 600_000);
        assert_eq!(token.time_left(0), 600_000);
        assert_eq!(token.time_left(u64::MAX), 0);
    }

    proptest! {
        #[test]
        fn decoding_arbitrary_bytes_as_a_token_fails_without_a_panic(bytes: Vec<u8>) {
            prop_assert_eq!(Token::decode(&bytes, &Zeroizing::new([5; 32])), None);
        }
    }
}
