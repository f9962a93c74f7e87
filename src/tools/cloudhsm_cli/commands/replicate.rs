//! `key replicate` and `user replicate` copy a key or user to a clone of the cluster.

use super::Role;
use super::listed_user::ListedUser;
use super::prelude::*;
use crate::tools::cloudhsm_cli::connection::Connection;
use crate::tools::cloudhsm_cli::described_key::DescribedKey;
use kmu_client::request;
use kmu_hsm::{Reason, Status};

const INCONSISTENT_KEY: &str = "The selected key is not synchronized throughout the cluster";
const INCONSISTENT_USER: &str = "Specified user is inconsistent across the cluster";

/// The options shared by `key replicate` and `user replicate`.
#[derive(Args)]
pub struct ClusterIds {
    /// Source cluster ID
    #[arg(long)]
    pub source_cluster_id: String,

    /// Destination cluster ID
    #[arg(long)]
    pub destination_cluster_id: String,
}

#[derive(Args)]
pub struct ReplicateKey {
    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select a matching key on the source cluster
    #[arg(long, required = true, num_args = 0.., value_name = "FILTER")]
    filter: Vec<String>,

    #[command(flatten)]
    pub clusters: ClusterIds,
}

#[derive(Args)]
pub struct ReplicateUser {
    /// Username of the user to replicate
    #[arg(long)]
    username: String,

    /// Role the user has in the cluster
    #[arg(long, value_enum)]
    role: Role,

    #[command(flatten)]
    pub clusters: ClusterIds,
}

#[derive(Serialize)]
struct CopiedKey {
    key: DescribedKey,
    message: &'static str,
}

#[derive(Serialize)]
struct CopiedUser {
    user: ListedUser,
    message: &'static str,
}

/// Returns the connection to the destination cluster, leaving `None` in `context.destination`.
fn take_destination<'a>(context: &mut Context<'a>) -> Result<&'a mut Connection, Failure> {
    context.destination.take().ok_or_else(|| Failure::new("There is no destination."))
}

/// Converts a failed replication to the real tool's error message. `what` is `Key` or `User`, and
/// `inconsistent_message` is used for an original that isn't on every HSM.
fn replication_failure(status: Status, what: &str, inconsistent_message: &str) -> Failure {
    let advice = match status.reason() {
        Some(Reason::NotEverywhere) => return Failure::new(inconsistent_message),
        Some(Reason::OtherVersion) => {
            "the destination has a copy with different attributes; delete the one you don't need"
        }
        Some(Reason::FirstType) => {
            "users can't be replicated from hsm2m.medium to hsm1.medium; create them there instead"
        }
        _ => return status.into(),
    };

    let nodes = status.nodes.as_deref().unwrap_or_default();
    let failed_count = nodes.iter().filter(|node| node.code == status.code).count();
    let reason =
        format!("{what} replicate failed on {failed_count} of {} connections", nodes.len());
    Failure::with_advice(reason, advice)
}

impl ReplicateKey {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let original_handle = context.select(&self.filter)?.handle;
        let target_connection = take_destination(context)?;
        let request_info = request(context.connection.command, Operation::Create);
        let mut source_request = context.connection.session().begin(request_info);
        let mut target_request = target_connection.session().begin_without_fault();

        let copy_handle = source_request
            .replicate_key(original_handle, &mut target_request)
            .into_result()
            .map_err(|status| replication_failure(status, "Key", INCONSISTENT_KEY))?;

        // The copy must be looked up on the cluster that it was sent to.
        let mut target_context = Context {
            connection: target_connection,
            destination: None,
            console: &mut *context.console,
        };
        let key = target_context.describe_one(copy_handle)?.key;
        success(CopiedKey { key, message: "Successfully replicated key" })
    }
}

impl ReplicateUser {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let target_connection = take_destination(context)?;
        let request_info = request(context.connection.command, Operation::Create);
        let mut source_request = context.connection.session().begin(request_info);
        let mut target_request = target_connection.session().begin_without_fault();

        let role = self.role.login_type();
        source_request
            .replicate_user(role, &self.username, &mut target_request)
            .into_result()
            .map_err(|status| replication_failure(status, "User", INCONSISTENT_USER))?;

        let user = target_request.find_user(&self.username).into_result()?;
        success(CopiedUser {
            user: ListedUser::new(&user),
            message: "Successfully replicated user",
        })
    }
}
