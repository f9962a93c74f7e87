//! A key as it appears in responses: its reference, users and attributes.

use std::collections::BTreeMap;

use serde::Serialize;

use super::attributes::Attributes;
use super::context::Context;
use super::response::Failure;
use crate::tools::common::key_name::reference;
use kmu_hsm::Answer;
use kmu_hsm::key::Key;
use kmu_hsm::names::{Handle, UserId};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::token::Service;

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct DescribedKey {
    key_reference: String,
    key_info: KeyAccess,
    attributes: Attributes,
}

/// A key's owners, shared users, quorum values and cluster coverage.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct KeyAccess {
    key_owners: Vec<KeyUser>,
    shared_users: Vec<KeyUser>,
    key_quorum_values: KeyQuorumValues,
    cluster_coverage: &'static str,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct KeyUser {
    username: String,
    key_coverage: &'static str,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct KeyQuorumValues {
    manage_key_quorum_value: u8,
    use_key_quorum_value: u8,
}

/// The `data` field of a response that returns a single key.
#[derive(Serialize)]
pub struct OneKey {
    pub key: DescribedKey,
}

impl Context<'_> {
    pub fn describe(&mut self, handles: &[Handle]) -> Result<Vec<DescribedKey>, Failure> {
        let users = self.users_on_any_node()?;
        let request = self.connection.session().begin_without_fault();

        let mut keys = Vec::new();
        for &handle in handles {
            let answer = request.describe_key(handle);
            let nodes = answer.status.nodes.as_deref().unwrap_or_default();
            let is_everywhere = nodes.iter().all(|node| node.code.is_success());
            let coverage = if is_everywhere { "full" } else { "inconsistent" };
            if let Some(key) = unless_deleted(answer)? {
                keys.push(DescribedKey::new(&key, &users, coverage));
            }
        }
        Ok(keys)
    }

    pub fn describe_one(&mut self, handle: Handle) -> Result<OneKey, Failure> {
        match self.describe(&[handle])?.pop() {
            Some(key) => Ok(OneKey { key }),
            None => Err(Failure::new("The key is gone.")),
        }
    }
}

/// Returns the key or error in `answer`, or `None` if another process has deleted the key since the
/// search found it.
pub fn unless_deleted(answer: Answer<Key>) -> Result<Option<Key>, Failure> {
    if answer.status.code == ReturnCode::INVALID_HANDLE {
        return Ok(None);
    }
    Ok(Some(answer.into_result()?))
}

impl DescribedKey {
    fn new(key: &Key, users: &BTreeMap<UserId, String>, coverage: &'static str) -> Self {
        let coverage = if key.token { coverage } else { "session" };
        let owner = users.get(&key.owner).map_or("", String::as_str);
        // A key's sharing list keeps the IDs of deleted users.
        let shared_with = key.shared_with.iter().filter_map(|id| users.get(id));

        Self {
            key_reference: reference(key.handle),
            key_info: KeyAccess {
                key_owners: vec![KeyUser::new(owner)],
                shared_users: shared_with.map(|name| KeyUser::new(name)).collect(),
                key_quorum_values: KeyQuorumValues {
                    manage_key_quorum_value: key.m_value_for(Service::ManageKey),
                    use_key_quorum_value: key.m_value_for(Service::UseKey),
                },
                cluster_coverage: coverage,
            },
            attributes: Attributes::from_key(key),
        }
    }
}

impl KeyUser {
    fn new(name: &str) -> Self {
        Self { username: name.to_lowercase(), key_coverage: "full" }
    }
}
