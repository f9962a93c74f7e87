//! Warns about settings that are valid but have no effect, because a test that relies on one would
//! pass without testing anything.

use std::path::Path;

use kmu_hsm::names::Handle;
use kmu_hsm::settings::{InitialUser, Settings};
use kmu_hsm::store::{self, Location, Store};

use crate::{environment, suggestion, typography};

/// A setting in the cluster file that has no effect because the cluster already exists. Users and
/// `first_handles` are applied only when a cluster is created.
pub enum Ignored<'a> {
    User(&'a str),
    FirstHandles,
}

impl Ignored<'_> {
    /// Formats the warning. `file` is the cluster file that contains the setting.
    pub fn warning(&self, file: &Path, location: &Location) -> String {
        let file = file.display();
        match self {
            Self::User(name) => format!(
                "the cluster has no user {name}: users in {file} are only added when a cluster \
                 is created"
            ),
            Self::FirstHandles => format!(
                "first_handles in {file} has no effect, because the cluster was created without \
                 these handles: use --ephemeral or another --state, or delete the cluster with {}",
                suggestion::reset_command(&location.to_string())
            ),
        }
    }
}

/// Lists the cluster file's settings that have no effect because the cluster already exists.
///
/// If some of `users` were never in the cluster, the first such user is listed. Deleted users don't
/// count. `first_handles` is listed if the cluster was created without those handles.
pub fn in_stored_cluster<'a>(
    store: &Store,
    users: &'a [InitialUser],
    first_handles: &[Handle],
) -> Result<Vec<Ignored<'a>>, store::Error> {
    let state = store.read();
    let mut ignored = Vec::new();

    let rows = state.user_rows()?;
    let is_stored = |name: &str| rows.iter().any(|row| row.name.eq_ignore_ascii_case(name));
    if let Some(user) = users.iter().find(|user| !is_stored(&user.name)) {
        ignored.push(Ignored::User(&user.name));
    }

    if !first_handles.is_empty() && kmu_hsm::contradicts_first_handles(&state, first_handles) {
        ignored.push(Ignored::FirstHandles);
    }
    Ok(ignored)
}

/// Returns a warning for each nonexistent user or node that an injected fault refers to, such as
/// `alice` in `sign: user alice down`. A deleted user isn't reported.
pub fn faults(store: &Store, settings: &Settings) -> Result<Vec<String>, store::Error> {
    let mut warnings = Vec::new();
    for fault in &settings.faults {
        if let Some(id) = fault.node
            && !settings.nodes.iter().any(|node| node.id == id)
        {
            warnings.push(format!("a fault refers to node {id}, which isn't in the cluster"));
        }
    }

    for name in unknown_fault_users(store, settings)? {
        let warning = format!("a fault refers to user {name:?}, who doesn't exist");
        warnings.push(typography::explain_line(&warning, name));
    }
    Ok(warnings)
}

/// The sorted names of the users that faults refer to, but that the cluster never had.
fn unknown_fault_users<'a>(
    store: &Store,
    settings: &'a Settings,
) -> Result<Vec<&'a str>, store::Error> {
    let mut names: Vec<_> =
        settings.faults.iter().filter_map(|fault| fault.user.as_deref()).collect();
    if names.is_empty() {
        return Ok(names);
    }

    let users: Vec<_> = if store.is_new() {
        settings.users.iter().map(|user| user.name.clone()).collect()
    } else {
        store.read().user_rows()?.into_iter().map(|row| row.name).collect()
    };

    names.retain(|name| !users.iter().any(|user| user.eq_ignore_ascii_case(name)));
    names.sort_unstable();
    names.dedup();
    Ok(names)
}

/// Returns warnings about environment variables that look like misspelled `KMU_*` names.
pub fn misspelled_variable_warnings() -> Vec<String> {
    let mut warnings = Vec::new();
    for (name, value) in std::env::vars_os() {
        let Some(name) = name.to_str() else { continue };
        if value.is_empty() || environment::NAMES.contains(&name) {
            continue;
        }

        if let Some(intended) = similar_variable(name)
            && std::env::var_os(intended).is_none()
        {
            warnings.push(format!("the variable {name} has no effect; did you mean {intended}?"));
        }
    }
    warnings
}

/// The variable of kmu's that `name` resembles, with or without a `_FILE` or `_DIR` suffix.
fn similar_variable(name: &str) -> Option<&'static str> {
    if let Some(variable) = closest_match(name, environment::NAMES) {
        return Some(variable);
    }
    let stem = name.strip_suffix("_FILE").or(name.strip_suffix("_DIR"))?;
    closest_match(stem, environment::NAMES)
}

/// The known name that is within one typo of `word`, ignoring case.
pub fn closest_match<'k>(word: &str, known: impl IntoIterator<Item = &'k str>) -> Option<&'k str> {
    let word = word.to_ascii_lowercase();
    let distance = |name: &str| strsim::osa_distance(&word, &name.to_ascii_lowercase());

    let candidates = known.into_iter().filter(|name| name.len().abs_diff(word.len()) <= 1);
    let closest = candidates.min_by_key(|name| distance(name))?;
    if distance(closest) <= 1 { Some(closest) } else { None }
}
