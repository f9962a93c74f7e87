//! The value types that the other modules share: IDs, users, keys, attributes, return codes and
//! responses.

pub mod answer;
pub mod attribute;
pub mod attribute_template;
pub mod chosen;
pub mod client_sdk;
pub mod clock;
pub(crate) mod event;
pub(crate) mod format_1;
pub mod hsm_type;
pub mod information;
pub mod key;
pub mod names;
pub mod quorum_key;
pub mod reason;
pub mod record;
pub mod return_code;
pub mod template;
pub mod token;
pub mod user;

pub use answer::{Answer, NodeStatus, Outcome, Refusal, Status};
pub use attribute::{
    ALL_ATTRIBUTES, ATTRIBUTES, Attribute, AttributeNumber, AttributeValue, Booleans,
};
pub use attribute_template::AttributeTemplate;
#[allow(deprecated)]
pub use chosen::{ChosenAttributes, ChosenHalf};
pub use client_sdk::ClientSdk;
pub use clock::{Clock, Milliseconds};
pub use hsm_type::HsmType;
pub use information::{
    FipsState, HsmInformation, MAX_KEYS, MAX_KEYS_OF_TYPE, MAX_USERS, OBJECT_MEMORY,
    PartitionInformation,
};
pub use key::{Class, Key, KeyOptions, KeyPair, KeyType, OpenKey};
pub use names::{FIRST_SERIAL, Handle, KEY_ENCRYPTION_KEY, KeyId, Label, NodeId, UserId};
pub use quorum_key::QuorumKey;
pub use reason::Reason;
pub use return_code::ReturnCode;
pub use template::{KeyTemplate, initial_uses};
pub use token::{Service, SessionId, TOKEN_LENGTH, Token};
pub use user::{LoginType, MAX_LOGIN_FAILURES, PASSWORD_LENGTH, User, UserType};
