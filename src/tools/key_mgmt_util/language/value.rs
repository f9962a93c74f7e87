//! The types that a flag's value can have. Each type supplies defaults for the flag's valid values,
//! their description in the help, and tab completion.

use std::path::PathBuf;

use zeroize::Zeroizing;

use super::valid::Valid;
use crate::shell::input::words::Word;
use kmu_hsm::HostWrap;
use kmu_hsm::crypto::curve::Curve;
use kmu_hsm::crypto::wrap::{Hash, Mechanism};
use kmu_hsm::names::{Handle, KeyId, Label, UserId};
use kmu_hsm::return_code::ReturnCode;

/// What completion offers for a flag, in addition to its declared choices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueHint {
    Nothing,
    File,
    /// Bytes in hexadecimal.
    Data,
    Handle,
    Label,
    UserId,
    /// The ID of a user with whom a key can be shared.
    OtherCryptoUser,
    UserName,
    Curve,
    Attribute,
}

#[derive(Clone)]
pub struct FileContent {
    pub path: PathBuf,
    pub content: Zeroizing<Vec<u8>>,
}

/// A type that can be a flag's value.
pub trait FlagValue: 'static {
    const VALID: Valid = Valid::Any;
    /// The default description of the valid values, such as `hexadecimal digits`. If it's empty,
    /// the help lists the values instead.
    const TAKES: &'static str = "";
    /// The kind of values that completion offers.
    const HINT: ValueHint = ValueHint::Nothing;
}

impl FlagValue for Handle {
    const TAKES: &'static str = "a key's handle, decimal";
    const HINT: ValueHint = ValueHint::Handle;
}

impl FlagValue for Label {
    const TAKES: &'static str = "text of up to 127 bytes";
}

impl FlagValue for KeyId {
    const TAKES: &'static str = "text of up to 127 bytes";
}

impl FlagValue for Vec<UserId> {
    const TAKES: &'static str = "up to 8 ids of users, as in 4,5";
    const HINT: ValueHint = ValueHint::UserId;
}

impl FlagValue for &'static Curve {
    const VALID: Valid = Valid::Numbers(&[1..=16]);
    const HINT: ValueHint = ValueHint::Curve;
}

impl FlagValue for Vec<u8> {
    const TAKES: &'static str = "hexadecimal digits";
    const HINT: ValueHint = ValueHint::Data;
}

impl FlagValue for FileContent {
    const TAKES: &'static str = "file of 1 byte to 64 MiB";
    const HINT: ValueHint = ValueHint::File;
}

impl FlagValue for PathBuf {
    const TAKES: &'static str = "file to write";
    const HINT: ValueHint = ValueHint::File;
}

impl FlagValue for () {}
impl FlagValue for bool {}
impl FlagValue for u8 {}
impl FlagValue for u32 {}
impl FlagValue for String {}
impl FlagValue for Word {}
impl FlagValue for ReturnCode {}
impl FlagValue for HostWrap {}
impl FlagValue for Mechanism {}
impl FlagValue for Hash {}
