//! Settings that are valid, but have no effect. They get warnings, because a test that relies on
//! one would pass without having tested anything.

use std::path::Path;

use hsm::names::Handle;
use hsm::settings::InitialUser;
use hsm::store::{self, Store};

/// A setting for new clusters that the stored cluster wasn't created with.
pub enum Ignored<'a> {
    User(&'a str),
    FirstHandles,
}

impl Ignored<'_> {
    /// The warning about this setting of a cluster file.
    pub fn warning(&self, file: &Path) -> String {
        let file = file.display();
        match self {
            Self::User(name) => format!(
                "the cluster has no user {name}: {file} describes the users of a new cluster only"
            ),
            Self::FirstHandles => format!(
                "first_handles in {file} has no effect, because the cluster was created without \
                 these handles: use --ephemeral or another --state, or run kmu cluster reset"
            ),
        }
    }
}

/// The settings of a cluster file that a stored cluster ignores. Deleted users don't count.
pub fn in_stored_cluster<'a>(
    store: &Store,
    users: &'a [InitialUser],
    first_handles: &[Handle],
) -> Result<Vec<Ignored<'a>>, store::Error> {
    let state = store.read();
    let known = state.user_rows()?;
    let is_unknown = |name: &&str| !known.iter().any(|row| row.name.eq_ignore_ascii_case(name));
    let user = users.iter().map(|user| user.name.as_str()).find(is_unknown).map(Ignored::User);
    let differ = !first_handles.is_empty() && hsm::contradicts_first_handles(&state, first_handles);
    Ok(user.into_iter().chain(differ.then_some(Ignored::FirstHandles)).collect())
}
