//! The `key share` and `key unshare` commands.

use super::Selection;
use crate::shell::presentation::Persona;
use crate::tools::cloudhsm_cli::commands::Role;
use crate::tools::cloudhsm_cli::commands::prelude::*;
use kmu_cluster_setup::run::journal::{self, Difference};
use kmu_hsm::key::Key;
use kmu_hsm::names::UserId;

/// The most users that AWS's guide allows a key to be shared with, besides its owner.
const MAX_AWS_SHARED_USERS: usize = 7;

#[derive(Args)]
pub struct Share {
    #[command(flatten)]
    key: Selection,

    /// A username with which the key will be shared
    #[arg(long)]
    username: String,

    /// Role the user has in the cluster
    #[arg(long, value_enum)]
    role: Role,
}

impl Share {
    pub fn share(self, context: &mut Context<'_>) -> CommandResult {
        let (key, _) = self.set_shared(context, true)?;

        if journal::is_kept()
            && let Some(key) =
                context.connection.session().begin_without_fault().describe_key(key.handle).value
            && let Ok(users) = context.users_on_any_node()
        {
            let remaining = key.shared_with.iter().filter(|id| users.contains_key(id));
            note_shared_users(context, remaining.count());
        }
        done("Key shared successfully")
    }

    pub fn unshare(self, context: &mut Context<'_>) -> CommandResult {
        let (key, user_ids) = self.set_shared(context, false)?;

        let had_share = user_ids.iter().any(|id| key.shared_with.contains(id));
        if !had_share && context.console.presentation().persona == Persona::Kmu {
            context.console.warn(&format!(
                "nothing changed, because the key wasn't shared with {}; key list --verbose shows \
                 each key's users",
                self.username
            ));
        }
        done("Key unshared successfully")
    }

    /// Shares or unshares the selected key. Returns the key as it was before, and the IDs of the
    /// users that `--username` refers to.
    fn set_shared(
        &self,
        context: &mut Context<'_>,
        is_shared: bool,
    ) -> Result<(Key, Vec<UserId>), Failure> {
        if !matches!(self.role, Role::CryptoUser) {
            return Err(Failure::new("Keys can be shared with crypto users only."));
        }

        // Do both lookups before failing, so that both errors can be reported.
        let key_lookup = context.select(&self.key.filter);
        let user_lookup = match &key_lookup {
            Ok(key) if !is_shared => users_to_unshare(context, key, self.username.clone()),
            _ => context.user_ids(std::slice::from_ref(&self.username)),
        };
        let (key, user_ids) = context.combine(key_lookup, user_lookup, "--username")?;

        for &user in &user_ids {
            context.approve(self.key.approval.as_deref())?;
            context.begin(Operation::Set).share_key(key.handle, user, is_shared).into_result()?;
        }
        Ok((key, user_ids))
    }
}

/// Tells `kmu run` if a key is now shared with more users than AWS allows.
pub fn note_shared_users(context: &Context<'_>, count: usize) {
    if count > MAX_AWS_SHARED_USERS {
        context.note_difference(Difference::TooManySharedUsers);
    }
}

/// Looks up `name` among the key's users first. A user who was deleted on the session's node may
/// still have access through another, even if a new user has taken the name.
fn users_to_unshare(
    context: &mut Context<'_>,
    key: &Key,
    name: String,
) -> Result<Vec<UserId>, Failure> {
    let users = context.users_on_any_node()?;
    let mut ids = key.shared_with.clone();
    ids.retain(|id| users.get(id).is_some_and(|user| user.eq_ignore_ascii_case(&name)));

    if ids.is_empty() { context.user_ids(&[name]) } else { Ok(ids) }
}
