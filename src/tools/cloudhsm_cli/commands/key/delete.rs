//! The `key delete` command.

use crate::tools::cloudhsm_cli::commands::prelude::*;

#[derive(Args)]
pub struct Delete {
    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select a matching key for deletion
    #[arg(long, required = true, num_args = 0.., value_name = "FILTER")]
    filter: Vec<String>,
}

impl Delete {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let key = context.select(&self.filter)?;
        context.begin(Operation::Delete).delete_key(key.handle).into_result()?;
        done("Key deleted successfully")
    }
}
