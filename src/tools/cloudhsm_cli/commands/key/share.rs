//! The `key share` and `key unshare` commands.

use super::Selection;
use crate::tools::cloudhsm_cli::commands::Role;
use crate::tools::cloudhsm_cli::commands::prelude::*;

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
        let user_lookup = context.user_ids(&[self.username]);
        let (key, user_ids) = context.combine(key_lookup, user_lookup, "--username")?;

        // One name yields exactly one ID.
        for user in user_ids {
            context.approve(self.key.approval.as_deref())?;
            context.begin(Operation::Set).share_key(key.handle, user, is_shared).into_result()?;
        }
        Ok(())
    }
}
