//! Warns about settings that are valid but have no effect, because a test that relies on one would
//! pass without testing anything.

use std::path::Path;

use kmu_hsm::names::Handle;
use kmu_hsm::settings::{InitialUser, Settings};
use kmu_hsm::store::{self, Store};

use crate::{environment, typography};

/// A setting in the cluster file that has no effect because the cluster already exists. Users and
/// `first_handles` are applied only when a cluster is created.
pub enum Ignored<'a> {
    User(&'a str),
    FirstHandles,
}

impl Ignored<'_> {
    /// Formats the warning. `file` is the cluster file that contains the setting.
    pub fn warning(&self, file: &Path) -> String {
        let file = file.display();
        match self {
            Self::User(name) => format!(
                "the cluster has no user {name}: users in {file} are only added when a cluster is created"
            ),
            Self::FirstHandles => format!(
                "first_handles in {file} has no effect, because the cluster was created without \
                 these handles: use --ephemeral or another --state, or run kmu cluster reset"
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
    let known = state.user_rows()?;
    let is_unknown = |name: &&str| !known.iter().any(|row| row.name.eq_ignore_ascii_case(name));
    let user = users.iter().map(|user| user.name.as_str()).find(is_unknown).map(Ignored::User);
    let differ =
        !first_handles.is_empty() && kmu_hsm::contradicts_first_handles(&state, first_handles);
    Ok(user.into_iter().chain(differ.then_some(Ignored::FirstHandles)).collect())
}

/// Returns a warning for each nonexistent user or node that an injected fault refers to, such as
/// `alice` in `sign: user alice down`. A deleted user isn't reported.
pub fn faults(store: &Store, settings: &Settings) -> Result<Vec<String>, store::Error> {
    let mut warnings = Vec::new();
    for fault in &settings.faults {
        if let Some(id) = fault.node.filter(|id| settings.nodes.iter().all(|node| node.id != *id)) {
            warnings.push(format!("a fault refers to node {id}, which isn't in the cluster"));
        }
    }
    let mut names: Vec<_> = settings.faults.iter().filter_map(|it| it.user.as_deref()).collect();
    let users: Vec<_> = match (names.is_empty(), store.is_new()) {
        (true, _) => return Ok(warnings),
        (false, true) => settings.users.iter().map(|user| user.name.clone()).collect(),
        (false, false) => store.read().user_rows()?.into_iter().map(|row| row.name).collect(),
    };
    names.retain(|name| !users.iter().any(|user| user.eq_ignore_ascii_case(name)));
    names.sort_unstable();
    names.dedup();
    warnings.extend(names.into_iter().map(|name| {
        let warning = format!("a fault refers to user {name:?}, who doesn't exist");
        typography::explain_line(&warning, name)
    }));
    Ok(warnings)
}

/// Returns warnings about environment variables that look like misspelled `KMU_*` names.
pub fn misspelled_variable_warnings() -> impl Iterator<Item = String> {
    std::env::vars_os().filter(|(_, value)| !value.is_empty()).filter_map(|(name, _)| {
        let name = name.into_string().ok().filter(|name| !environment::NAMES.contains(&&**name))?;
        let stem = name.strip_suffix("_FILE").or_else(|| name.strip_suffix("_DIR"));
        let similar = |word| closest_match(word, environment::NAMES);
        let suggestion = similar(&name).or_else(|| similar(stem?))?;
        let is_unset = std::env::var_os(suggestion).is_none();
        is_unset.then(|| format!("the variable {name} has no effect; did you mean {suggestion}?"))
    })
}

/// The known name that is within one typo of `word`, ignoring case.
pub fn closest_match<'k>(word: &str, known: impl IntoIterator<Item = &'k str>) -> Option<&'k str> {
    let word = word.to_ascii_lowercase();
    let distance = |name: &&str| strsim::osa_distance(&word, &name.to_ascii_lowercase());
    let has_length = |name: &&str| name.len().abs_diff(word.len()) <= 1;
    known.into_iter().filter(has_length).min_by_key(distance).filter(|name| distance(name) <= 1)
}
