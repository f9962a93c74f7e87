//! The `quorum token-sign` command.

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
            TokenSignCommand::Delete { scope: Scope::User | Scope::All } => delete(context),
            TokenSignCommand::Generate(command) => command.run(context),
            TokenSignCommand::List => list(context),
            TokenSignCommand::ListQuorumValues => list_values(context),
            TokenSignCommand::SetQuorumValue { service, value, approval } => {
                if !(1..=8).contains(&value) {
                    let reason = "A quorum value is 2 to 8, or 1 to end the approvals.";
                    return Err(Failure::new(reason));
                }
                context.approve_admins(approval.as_deref())?;
                let set = |request: &mut kmu_hsm::Admitted<'_>| match service {
                    AdminService::User => request.set_m_value(Service::ManageUsers, value),
                    AdminService::Quorum => request.set_m_value(Service::ManageQuorum, value),
                    AdminService::Cluster => request.set_cluster_m_value(value),
                };
                context.connection.on_each_node(Operation::Set, set)?;
                success("Set Quorum Value successful")
            }
        }
    }
}

/// The quorum services. Each row holds the `--service` value, its name in responses, and the HSM
/// service and key handle to request a token for.
///
/// For `key-usage` and `key-management`, the selected key's handle is used instead. `registration`
/// has no row because the HSM has no such service.
const SERVICES: [(TokenService, &str, Service, Handle); 5] = [
    (TokenService::User, "user", Service::ManageUsers, Handle(0)),
    (TokenService::Cluster, "cluster", Service::ManageQuorum, WHOLE_CLUSTER),
    (TokenService::Quorum, "quorum", Service::ManageQuorum, Handle(0)),
    (TokenService::KeyUsage, "key-usage", Service::UseKey, Handle(0)),
    (TokenService::KeyManagement, "key-management", Service::ManageKey, Handle(0)),
];

/// The name of a token's service in responses.
fn name(token: &Token) -> &'static str {
    let is_match = |service: Service, key: Handle| {
        service == token.service && (key != WHOLE_CLUSTER || key == token.key)
    };
    SERVICES.iter().find(|row| is_match(row.2, row.3)).map_or("", |row| row.1)
}

fn list_values(context: &mut Context<'_>) -> CommandResult {
    let hsm_type = context.connection.session().hsm_type();
    let hsm_type = hsm_type.map_err(|error| Failure::new(error.to_string()))?;
    // The values are stored cluster-wide, so the first node's response is enough.
    let values =
        context.connection.on_each_node(Operation::Read, |request| request.list_m_values())?;
    let [user, quorum, cluster] = values.first().copied().unwrap_or([1; 3]);
    let cluster = (hsm_type == HsmType::Hsm2m).then_some(cluster);
    success(QuorumValues { user, quorum, cluster })
}

impl GenerateToken {
    fn run(self, context: &mut Context<'_>) -> CommandResult {
        let known = SERVICES.iter().find(|row| row.0 == self.service);
        let Some(&(_, name, service, subject)) = known else {
            let (message, _) = context.connection.session().challenge();
            context.write_token(&self.token, &RegistrationFile::new(&[message.to_vec()]))?;
            return success(TokenPath { path: self.token });
        };
        let user = context.connection.session().user().map(|(_, name)| name.to_owned());
        let user_name = user.unwrap_or_default();
        let request = |key| GetToken { service, key, user_name, recreate: true };
        let file = if service.is_officers() {
            // Each node issues its own token, and one signature approves them all.
            let request = request(subject);
            let send = |node: &mut kmu_hsm::Admitted<'_>| node.get_token(&request);
            let issued = context.connection.on_each_node(Operation::Token, send)?;
            let records: Vec<_> = issued.into_iter().flat_map(|token| token.record).collect();
            // The `user` service is called `user-management` in token files.
            let name = if name == "user" { "user-management" } else { name };
            QuorumFile::new(name, None, &records)
        } else {
            let key = context.select(&self.filter)?.handle;
            let issued = context.begin(Operation::Token).get_token(&request(key)).into_result()?;
            QuorumFile::new(name, Some(reference(key)), &issued.record)
        };
        context.write_token(&self.token, &file)?;
        success(TokenPath { path: self.token })
    }
}

fn delete(context: &mut Context<'_>) -> CommandResult {
    if context.is_admin() {
        let delete = |node: &mut kmu_hsm::Admitted<'_>| node.delete_tokens(DeleteTokens::AllOfUser);
        context.connection.on_each_node(Operation::Token, delete)?;
    } else {
        context.begin(Operation::Token).delete_tokens(DeleteTokens::AllOfUser).into_result()?;
    }
    success("Deletion of quorum token(s) successful")
}

fn list(context: &mut Context<'_>) -> CommandResult {
    if !context.is_admin() {
        let tokens = context.begin(Operation::Token).list_tokens().into_result()?;
        let listed = |info: TokenInfo| ListedToken::Key {
            username: info.requester.to_lowercase(),
            service: name(&info.token),
            key_reference: reference(info.token.key),
            minimum_token_count: info.m_value,
        };
        return success(Tokens { tokens: tokens.into_iter().map(listed).collect() });
    }
    let nodes =
        context.connection.on_each_node(Operation::Token, |request| request.list_tokens())?;
    let listed = |info: &TokenInfo| {
        let is_same = |other: &TokenInfo| name(&other.token) == name(&info.token);
        let is_everywhere = nodes.iter().all(|node| node.iter().any(is_same));
        ListedToken::Admins {
            username: info.requester.to_lowercase(),
            service: name(&info.token),
            approvals_required: info.m_value,
            number_of_approvals: info.approvers.len(),
            token_timeout_seconds: info.time_left / 1000,
            cluster_coverage: if is_everywhere { "full" } else { "inconsistent" },
        }
    };
    success(Tokens { tokens: nodes.first().into_iter().flatten().map(listed).collect() })
}
