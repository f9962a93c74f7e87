//! Converts domain values to JSON. Bytes become hexadecimal strings, and secrets are omitted.

use std::path::Path;

use serde::Serialize;
use serde_json::{Value, json};

use super::{Code, RequestResult};
use crate::hexadecimal;
use crate::tools::key_mgmt_util::commands::COMMANDS;
use crate::tools::key_mgmt_util::language::{Command, Declaration};
use kmu_hsm::attribute::{Attribute, AttributeValue};
use kmu_hsm::information::{FipsState, HsmInformation, PartitionInformation};
use kmu_hsm::settings::Vendor;
use kmu_hsm::user::User;
use kmu_hsm::{AttributeDump, NodeStatus, Status, TokenInfo};

#[derive(Serialize)]
pub(super) struct NodeResult {
    node: u32,
    #[serde(flatten)]
    code: Code,
}

/// The per-node results of `status`, in ascending node order.
pub(super) fn nodes(status: &Status) -> Option<Vec<NodeResult>> {
    let mut results = Vec::new();
    for &NodeStatus { node, code } in status.nodes.as_ref()? {
        results.push(NodeResult { node: node.into(), code: code.into() });
    }
    Some(results)
}

pub(super) fn request_result(status: &Status) -> RequestResult {
    RequestResult { code: status.code.into(), nodes: nodes(status) }
}

/// Converts a path to a JSON string, replacing invalid UTF-8.
pub(super) fn file(path: &Path) -> Value {
    path.to_string_lossy().into()
}

pub(super) fn users(users: &[User]) -> Value {
    users.iter().map(user).collect()
}

fn user(user: &User) -> Value {
    json!({
        "id": user.id,
        "type": user.user_type.word(),
        "name": user.name,
        "quorum_key": user.has_quorum_key,
        "login_failures": user.login_failures,
    })
}

/// Converts a quorum token to JSON. `time_left` is in milliseconds.
pub(super) fn token(info: &TokenInfo) -> Value {
    json!({
        "token": hexadecimal::encode(&info.token.nonce),
        "service": info.token.service.name(),
        "key": info.token.key.0,
        "requester": info.token.requester,
        "requester_name": info.requester,
        "approvals": info.approvers.len(),
        "m_value": info.m_value,
        "time_left": info.time_left,
    })
}

/// Builds an object that maps each attribute's name to its value.
pub(super) fn attributes(dump: &AttributeDump) -> Value {
    match dump {
        AttributeDump::One(attribute, value) => json!({ attribute.name(): attribute_value(value) }),
        AttributeDump::All(all) => all
            .iter()
            .map(|(attribute, value)| (attribute.name(), attribute_value(value)))
            .collect(),
    }
}

fn attribute_value(value: &AttributeValue) -> Value {
    match value {
        AttributeValue::Byte(byte) => (*byte).into(),
        AttributeValue::Number(number) => (*number).into(),
        AttributeValue::Text(text) => text.as_str().into(),
        AttributeValue::Integer(bytes) | AttributeValue::Bytes(bytes) => {
            hexadecimal::encode(bytes).into()
        }
    }
}

pub(super) fn hsm(information: &HsmInformation) -> Value {
    json!({
        "serial_number": information.serial_number,
        "fips_state": information.fips_state.number(),
        "public_memory": information.public_memory,
        "free_public_memory": information.free_public_memory,
        "private_memory": information.private_memory,
        "free_private_memory": information.free_private_memory,
    })
}

pub(super) fn partition(information: &PartitionInformation) -> Value {
    json!({
        "fips_state": FipsState::number(information.fips_state),
        "max_users": information.max_users,
        "available_users": information.available_users,
        "max_keys": information.max_keys,
        "token_keys": information.token_keys,
        "session_keys": information.session_keys,
        "node": information.node,
    })
}

/// Lists each command with its summary from the help table.
pub(super) fn commands() -> Value {
    COMMANDS
        .iter()
        .map(|command| json!({ "name": command.name(), "text": command.summary.join(" ").trim() }))
        .collect()
}

/// Lists a command's flags in the order that its help shows them.
pub(super) fn flags(vendor: Vendor, command: &Command) -> Value {
    command.flags_of(vendor).map(|flag| describe_flag(flag.declaration())).collect()
}

fn describe_flag(flag: &Declaration) -> Value {
    json!({
        "flag": flag.name,
        "value": flag.placeholder,
        "required": !flag.optional && flag.requirement.is_none(),
        "takes": flag.takes(),
        "default": flag.default,
        "text": flag.explanation().join(" ").trim(),
    })
}

pub(super) fn curves(vendor: Vendor) -> Value {
    vendor.curves().map(|curve| json!({ "id": curve.id, "name": curve.name })).collect()
}

/// Lists the name and number of each attribute in `listed`.
pub(super) fn attribute_numbers(listed: impl Iterator<Item = Attribute>) -> Value {
    let row =
        |attribute: Attribute| json!({ "name": attribute.name(), "number": attribute.number() });
    listed.map(row).collect()
}
