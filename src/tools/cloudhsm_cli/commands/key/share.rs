//! The `key share` and `key unshare` commands.

use super::Selection;
use crate::tools::cloudhsm_cli::commands::Role;
use crate::tools::cloudhsm_cli::commands::prelude::*;
use kmu_hsm::key::Key;
use kmu_hsm::names::UserId;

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
        self.set_shared(context, true)?;
        done("Key shared successfully")
    }

    pub fn unshare(self, context: &mut Context<'_>) -> CommandResult {
        self.set_shared(context, false)?;
        done("Key unshared successfully")
    }

    fn set_shared(self, context: &mut Context<'_>, is_shared: bool) -> Result<(), Failure> {
        if !matches!(self.role, Role::CryptoUser) {
            return Err(Failure::new("Keys can be shared with crypto users only."));
        }

        // Do both lookups before failing, so that both errors can be reported.
        let key_lookup = context.select(&self.key.filter);
        let user_lookup = match &key_lookup {
            Ok(key) if !is_shared => users_to_unshare(context, key, self.username),
            _ => context.user_ids(&[self.username]),
        };
        let (key, user_ids) = context.combine(key_lookup, user_lookup, "--username")?;

        for user in user_ids {
            context.approve(self.key.approval.as_deref())?;
            context.begin(Operation::Set).share_key(key.handle, user, is_shared).into_result()?;
        }
        Ok(())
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
