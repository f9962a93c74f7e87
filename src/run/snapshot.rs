//! Everything in a cluster that a program can change for good, at one moment.

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::time::Duration;

use serde::Serialize;

use super::Error;
use super::item::{Item, OnlyOn};
use super::key_state::{KeyName, KeyState};
use crate::administration;
use crate::tools::common::environment_login::known_credentials;
use crate::tools::common::greeting::DocumentedPasswords;
use crate::tools::common::key_table::{KeyTable, Layout, Row, id_text};
use kmu_hsm::settings::Settings;
use kmu_hsm::store::{KeyFilter, Location, Store, UserRow, View, known_to};
use kmu_hsm::user::{MAX_LOGIN_FAILURES, UserType};
use kmu_hsm::{Clock, Cluster, KeyReader, NodeId, inventory};

/// The message for a cluster that [`Inspector`] couldn't unlock.
pub const LOCKED: &str =
    "kmu couldn't unlock the cluster; set KMU_USER and KMU_PASSWORD to a crypto user's credentials";

/// Takes snapshots of a cluster and its copies.
pub struct Inspector {
    reader: Option<KeyReader>,
    /// Whether the first login will re-encrypt the keys, because they have an older format.
    will_migrate: bool,
    nodes: Vec<NodeId>,
    lock_timeout: Duration,
}

#[derive(Default)]
pub struct Snapshot {
    /// The keys by handle.
    pub keys: BTreeMap<u64, KeyState>,
    /// The same keys as a report shows them.
    pub key_table: BTreeMap<u64, Row>,
    pub users: Vec<User>,
    pub items: Vec<Item>,
    user_rows: Vec<UserRow>,
}

/// An account, as some or all of the HSMs know it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct User {
    name: String,
    #[serde(rename = "type")]
    pub user_type: &'static str,
    /// What has changed since the run began, and what is unusual, such as `locked`.
    details: Vec<&'static str>,
    /// The HSMs that know the account in this state.
    only_on: OnlyOn,
}

impl Inspector {
    /// Tries to unlock the cluster with the credentials that `--login` would use.
    pub fn new(cluster: &Path, settings: &Settings, lock_timeout: Duration) -> Result<Self, Error> {
        let store = Location::Directory(cluster.to_owned()).open(lock_timeout)?;
        let has_old_format = store.check_upgraded().is_err();

        let reader = unlock(store, settings)?;
        Ok(Self {
            // A migration matters only if keys have to be compared in their encrypted form.
            will_migrate: has_old_format && reader.is_none(),
            reader,
            nodes: settings.nodes.iter().map(|node| node.id).collect(),
            lock_timeout,
        })
    }

    pub fn is_unlocked(&self) -> bool {
        self.reader.is_some()
    }

    /// Reads the cluster. Passwords and quorum keys are compared with those `before`.
    pub fn snapshot(&self, cluster: &Path, before: Option<&Snapshot>) -> Result<Snapshot, Error> {
        let store = Location::Directory(cluster.to_owned()).open(self.lock_timeout)?;
        let view = store.read();
        let user_rows = view.user_rows()?;

        let users = match before {
            Some(before) => self.users(&user_rows, &before.user_rows),
            None => self.users(&user_rows, &user_rows),
        };
        let mut items = Vec::new();
        for entry in inventory::read(&view, self.reader.as_ref())? {
            items.push(Item::new(entry, &user_rows, &self.nodes));
        }

        let mut snapshot = Snapshot { users, items, user_rows, ..Snapshot::default() };
        self.add_keys(&mut snapshot, &view)?;
        Ok(snapshot)
    }

    fn add_keys(&self, snapshot: &mut Snapshot, view: &View<'_>) -> Result<(), Error> {
        // Include deleted users, so that a key doesn't seem to change when its user is deleted.
        let user_names = snapshot.user_rows.iter().map(|user| (user.id, user.name.clone()));
        let table = KeyTable::new(Layout::Full, user_names.collect());

        for handle in view.find_keys(&KeyFilter::default())? {
            // Skip a key that a background process has deleted meanwhile.
            let Some(mut record) = view.key(handle)? else { continue };
            // A migration re-encrypts every key, which must not look like a change.
            if self.will_migrate {
                record.sealed.clear();
            }

            let decrypted = self.reader.as_ref().and_then(|reader| reader.read(&record));
            let table_row = table.row(&record.index, decrypted.as_ref());
            snapshot.keys.insert(handle, KeyState::new(&table_row, &record, decrypted.as_ref()));
            snapshot.key_table.insert(handle, table_row.with_id(id_text(&record.index.id)));
        }
        Ok(())
    }

    /// Lists each account once for every state in which some nodes know it.
    fn users(&self, rows: &[UserRow], before: &[UserRow]) -> Vec<User> {
        let mut nodes_of: BTreeMap<User, Vec<NodeId>> = BTreeMap::new();
        for node in &self.nodes {
            let old_rows = known_to(before, Some(*node));
            for row in known_to(rows, Some(*node)) {
                let old = old_rows.iter().find(|old| old.name == row.name);
                nodes_of.entry(User::new(&row, old)).or_default().push(*node);
            }
        }

        let mut users = Vec::new();
        for (user, nodes) in nodes_of {
            users.push(User { only_on: OnlyOn::new(&nodes, &self.nodes), ..user });
        }
        users
    }
}

/// Returns a reader for the cluster's keys, or `None` if the credentials are unknown or wrong.
fn unlock(store: Store, settings: &Settings) -> Result<Option<KeyReader>, Error> {
    // Use default settings, because the configured ones might make the cluster unreachable.
    let reachable = Settings { users: Vec::new(), ..Settings::default() };
    let cluster = Cluster::open(reachable, store, Clock::System, None)
        .map_err(administration::Error::from)?;
    let mut session = cluster.session().map_err(administration::Error::from)?;

    let documented = DocumentedPasswords::new(settings);
    let reader = match known_credentials(&documented).map_err(Error::Invalid)? {
        Some((name, password)) => session.key_reader(&name, &password),
        None => None,
    };
    session.wipe_traces();
    Ok(reader)
}

impl Snapshot {
    pub fn has_key(&self, handle: u64) -> bool {
        self.keys.contains_key(&handle)
    }

    pub fn has_handles_of(&self, other: &Self) -> bool {
        self.keys.keys().eq(other.keys.keys())
    }

    /// The handles of the keys with this class and label.
    pub fn keys_named(&self, name: &KeyName) -> Vec<u64> {
        let named = self.keys.iter().filter(|(_, key)| key.name == *name);
        named.map(|(handle, _)| *handle).collect()
    }
}

impl User {
    fn new(row: &UserRow, old: Option<&UserRow>) -> Self {
        let mut details = Vec::new();
        if old.is_some_and(|old| old.id != row.id) {
            details.push("recreated");
        }
        if old.is_some_and(|old| old.salt != row.salt) {
            details.push("new password");
        }
        if row.quorum_key.is_some() {
            details.push("quorum key");
        }
        if old.is_some_and(|old| old.quorum_key.is_some() && old.quorum_key != row.quorum_key) {
            details.push("new quorum key");
        }
        if row.second_factor {
            details.push("MFA");
        }
        if row.login_failures >= MAX_LOGIN_FAILURES {
            details.push("locked");
        }

        Self {
            name: row.name.clone(),
            user_type: UserType::from_number(row.user_type).map_or("?", UserType::word),
            details,
            only_on: OnlyOn::default(),
        }
    }
}

impl fmt::Display for User {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "user {} ({}", self.name, self.user_type)?;
        for detail in &self.details {
            write!(formatter, ", {detail}")?;
        }
        write!(formatter, "{})", self.only_on)
    }
}
