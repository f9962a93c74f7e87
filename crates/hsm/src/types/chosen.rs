//! Deprecated types for the attributes of new keys. Use [`KeyTemplate`](crate::KeyTemplate)
//! instead.
#![allow(deprecated)]

use crate::types::attribute::Booleans;
use crate::types::names::{KeyId, Label};

/// The attributes of a new key, or of both keys of a pair.
#[deprecated(note = "use `KeyTemplate`")]
#[derive(Clone, Debug)]
pub struct ChosenAttributes {
    /// The attributes of the public key of a pair.
    pub public: ChosenHalf,
    /// The attributes of the key that isn't public: the private key of a pair, or a secret key.
    pub hidden: ChosenHalf,
    /// The number of users who must approve a change to the private or secret key.
    pub manage_m_value: u8,
}

/// The caller-specified attributes of a single key, whether public, private or secret.
#[deprecated(note = "use `KeyTemplate`")]
#[derive(Clone, Debug)]
pub struct ChosenHalf {
    /// The key's label, which doesn't have to be unique.
    pub label: Label,
    /// The key ID, which may be empty.
    pub id: KeyId,
    /// The boolean attributes that are true. The HSM overrides LOCAL, ALWAYS_SENSITIVE and
    /// NEVER_EXTRACTABLE.
    pub booleans: Booleans,
    /// Whether attributes can be changed later.
    pub modifiable: bool,
}
