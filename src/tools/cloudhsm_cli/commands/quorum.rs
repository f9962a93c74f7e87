//! The `quorum token-sign` command.

use std::path::Path;

use super::prelude::*;
use crate::tools::cloudhsm_cli::quorum_file::{QuorumFile, RegistrationFile};
use kmu_hsm::names::Handle;
use kmu_hsm::token::{Service, WHOLE_CLUSTER};
use kmu_hsm::{DeleteTokens, GetToken, HsmType, Token, TokenInfo};

#[derive(Subcommand)]
pub enum QuorumCommand {
    /// Manage token-sign quorum in the cluster
    #[command(subcommand)]
    TokenSign(TokenSignCommand),
}

#[derive(Subcommand)]
pub enum TokenSignCommand {
    /// Delete one or more Quorum tokens
    Delete {
        /// Scope of which token(s) will be deleted
        #[arg(long, value_enum)]
        scope: Scope,
    },
    /// Generate a token for quorum authentication
    Generate(GenerateToken),
    /// List the token-sign tokens in the cluster
    List,
    /// List the quorum values set in the cluster
    ListQuorumValues,
    /// Set a quorum value for a service
    SetQuorumValue {
        /// Service the quorum value is set for
        #[arg(long, value_enum)]
        service: AdminService,
        /// Value to set for the service
        #[arg(long)]
        value: u8,
        /// Filepath of signed quorum token file to approve operation
        #[arg(long)]
        approval: Option<PathBuf>,
    },
}

#[derive(Clone, Copy, ValueEnum)]
pub enum Scope {
    User,
    All,
}

#[derive(Clone, Copy, ValueEnum)]
pub enum AdminService {
    /// User management
    User,
    /// Quorum values
    Quorum,
    /// Mutual TLS
    Cluster,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum TokenService {
    /// User management
    User,
    /// Quorum values
    Quorum,
    /// Mutual TLS
    Cluster,
    /// Registration of a public key
    Registration,
    /// Cryptographic operations with a key
    KeyUsage,
    /// Changes to a key
    KeyManagement,
}

#[derive(Args)]
pub struct GenerateToken {
    /// Service the token will be used for
    #[arg(long, value_enum)]
    service: TokenService,

    /// Filepath where the unsigned token file will be written
    #[arg(long)]
    token: PathBuf,

    /// Key reference (e.g. key-reference=0xabc) or space separated list of key attributes in the form of attr.KEY_ATTRIBUTE_NAME=KEY_ATTRIBUTE_VALUE to select a matching key
    #[arg(long, num_args = 0.., value_name = "FILTER")]
    filter: Vec<String>,
}

#[derive(Serialize)]
struct TokenPath {
    path: PathBuf,
}

#[derive(Serialize)]
struct QuorumValues {
    user: u8,
    quorum: u8,
    /// The quorum value of the `cluster` service, which exists only on hsm2m.medium.
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster: Option<u8>,
}

#[derive(Serialize)]
struct Tokens {
    tokens: Vec<ListedToken>,
}

#[derive(Serialize)]
#[serde(untagged, rename_all_fields = "kebab-case")]
enum ListedToken {
    Admins {
        username: String,
        service: &'static str,
        approvals_required: u8,
        number_of_approvals: usize,
        token_timeout_seconds: u64,
        cluster_coverage: &'static str,
    },
    Key {
        username: String,
        service: &'static str,
        key_reference: String,
        minimum_token_count: u8,
    },
}

impl QuorumCommand {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let Self::TokenSign(command) = self;
        match command {
            TokenSignCommand::Delete { scope } => delete(context, scope),
            TokenSignCommand::Generate(command) => command.run(context),
            TokenSignCommand::List => list(context),
            TokenSignCommand::ListQuorumValues => list_values(context),
            TokenSignCommand::SetQuorumValue { service, value, approval } => {
                set_value(context, service, value, approval.as_deref())
            }
        }
    }
}

fn set_value(
    context: &mut Context<'_>,
    service: AdminService,
    value: u8,
    approval: Option<&Path>,
) -> CommandResult {
    if !(1..=8).contains(&value) {
        return Err(Failure::new("A quorum value is 2 to 8, or 1 to end the approvals."));
    }
    context.approve_admins(approval)?;

    context.connection.on_each_node(Operation::Set, |request| match service {
        AdminService::User => request.set_m_value(Service::ManageUsers, value),
        AdminService::Quorum => request.set_m_value(Service::ManageQuorum, value),
        AdminService::Cluster => request.set_cluster_m_value(value),
    })?;
    success("Set Quorum Value successful")
}

/// The key handle in a token that applies to neither a key nor the whole cluster.
const NO_KEY: Handle = Handle(0);

/// The name in responses of a token for `service` and `key`.
fn service_name(service: Service, key: Handle) -> &'static str {
    match service {
        Service::ManageUsers => "user",
        Service::ManageQuorum if key == WHOLE_CLUSTER => "cluster",
        Service::ManageQuorum => "quorum",
        Service::UseKey => "key-usage",
        Service::ManageKey => "key-management",
    }
}

fn list_values(context: &mut Context<'_>) -> CommandResult {
    /// The quorum value of a service that needs no approvals.
    const NO_QUORUM: u8 = 1;

    let hsm_type = context.connection.session().hsm_type();
    let hsm_type = hsm_type.map_err(|error| Failure::new(error.to_string()))?;

    // The values are stored cluster-wide, so the first node's response is enough.
    let values_by_node =
        context.connection.on_each_node(Operation::Read, |request| request.list_m_values())?;
    let [user, quorum, cluster] = values_by_node.first().copied().unwrap_or([NO_QUORUM; 3]);
    // The `cluster` service is shown only for hsm2m.medium.
    let cluster = if hsm_type == HsmType::Hsm2m { Some(cluster) } else { None };
    success(QuorumValues { user, quorum, cluster })
}

impl GenerateToken {
    fn run(self, context: &mut Context<'_>) -> CommandResult {
        let file = match self.service {
            TokenService::User => admin_token(context, Service::ManageUsers, NO_KEY)?,
            TokenService::Quorum => admin_token(context, Service::ManageQuorum, NO_KEY)?,
            TokenService::Cluster => admin_token(context, Service::ManageQuorum, WHOLE_CLUSTER)?,
            TokenService::KeyUsage => key_token(context, Service::UseKey, &self.filter)?,
            TokenService::KeyManagement => key_token(context, Service::ManageKey, &self.filter)?,
            TokenService::Registration => {
                // The HSM has no such service. The token is just a random challenge.
                let (message, _) = context.connection.session().challenge();
                context.write_token(&self.token, &RegistrationFile::new(&[message.to_vec()]))?;
                return success(TokenPath { path: self.token });
            }
        };

        context.write_token(&self.token, &file)?;
        success(TokenPath { path: self.token })
    }
}

/// Requests a token for an admin service. Each node issues its own, and one signature approves them
/// all.
fn admin_token(
    context: &mut Context<'_>,
    service: Service,
    key: Handle,
) -> Result<QuorumFile, Failure> {
    let request = GetToken { service, key, user_name: context.user_name(), recreate: true };
    let tokens =
        context.connection.on_each_node(Operation::Token, |node| node.get_token(&request))?;
    let records: Vec<_> = tokens.into_iter().flat_map(|token| token.record).collect();

    // The `user` service is called `user-management` in token files.
    let name = match service {
        Service::ManageUsers => "user-management",
        _ => service_name(service, key),
    };
    Ok(QuorumFile::new(name, None, &records))
}

/// Requests a token for the key that `filter` selects.
fn key_token(
    context: &mut Context<'_>,
    service: Service,
    filter: &[String],
) -> Result<QuorumFile, Failure> {
    let user_name = context.user_name();
    let key = context.select(filter)?.handle;

    let request = GetToken { service, key, user_name, recreate: true };
    let token = context.begin(Operation::Token).get_token(&request).into_result()?;
    Ok(QuorumFile::new(service_name(service, key), Some(reference(key)), &token.record))
}

fn delete(context: &mut Context<'_>, scope: Scope) -> CommandResult {
    if context.is_admin() {
        context.connection.on_each_node(Operation::Token, |node| match scope {
            Scope::User => node.delete_tokens(DeleteTokens::AllOfUser),
            Scope::All => node.delete_all_tokens(),
        })?;
    } else {
        // Crypto users can delete only their own tokens, whatever the scope.
        context.begin(Operation::Token).delete_tokens(DeleteTokens::AllOfUser).into_result()?;
    }
    success("Deletion of quorum token(s) successful")
}

fn list(context: &mut Context<'_>) -> CommandResult {
    let tokens_by_node = if context.is_admin() {
        context.connection.on_each_node(Operation::Token, |node| node.list_all_tokens())?
    } else {
        vec![context.begin(Operation::Token).list_tokens().into_result()?]
    };

    let mut tokens = Vec::new();
    for (index, node_tokens) in tokens_by_node.iter().enumerate() {
        for info in node_tokens {
            let earlier_nodes = &tokens_by_node[..index];
            let is_listed = earlier_nodes.iter().any(|node| has_counterpart(node, &info.token));
            if !is_listed {
                tokens.push(describe(info, &tokens_by_node));
            }
        }
    }
    success(Tokens { tokens })
}

fn describe(info: &TokenInfo, tokens_by_node: &[Vec<TokenInfo>]) -> ListedToken {
    let token = &info.token;
    let username = info.requester.to_lowercase();
    let service = service_name(token.service, token.key);
    if !token.service.is_officers() {
        return ListedToken::Key {
            username,
            service,
            key_reference: reference(token.key),
            minimum_token_count: info.m_value,
        };
    }

    let is_everywhere = tokens_by_node.iter().all(|node| has_counterpart(node, token));
    ListedToken::Admins {
        username,
        service,
        approvals_required: info.m_value,
        number_of_approvals: info.approvers.len(),
        token_timeout_seconds: info.time_left / 1000,
        cluster_coverage: if is_everywhere { "full" } else { "inconsistent" },
    }
}

/// Whether a node has a token for the same user, service and key. Each node issues its own token to
/// an admin, so the tokens themselves differ.
fn has_counterpart(node_tokens: &[TokenInfo], token: &Token) -> bool {
    let subject = |token: &Token| (token.requester, token.service, token.key);
    node_tokens.iter().any(|info| subject(&info.token) == subject(token))
}
