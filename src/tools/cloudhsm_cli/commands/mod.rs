//! The `cloudhsm-cli` commands. clap derives their options from the structs, and their help text
//! from the doc comments.

mod change_mfa;
mod cluster;
mod crypto;
mod hash_function;
mod key;
mod listed_user;
mod login;
mod mtls;
mod prelude;
mod quorum;
mod registration;
mod replicate;
mod signed_data;
mod user;
mod whole_message;

use clap::{
    ArgMatches, ColorChoice, CommandFactory, FromArgMatches, Parser, Subcommand, ValueEnum,
};

pub use login::log_in_from_environment;

use super::context::Context;
use super::fault_names;
use super::response::CommandResult;
use kmu_hsm::user::LoginType;

/// Manages the users and keys of a CloudHSM cluster
#[derive(Parser)]
#[command(name = super::NAME, version = VERSION, max_term_width = 100, color = ColorChoice::Never)]
pub struct CommandLine {
    // Callers read this value from `ArgMatches`, at startup and for each interactive command.
    /// Unique Id to choose which of the clusters in the config file to run the operation against. If not provided, will fall back to the value provided when interactive mode was started, or error
    #[arg(long, global = true, value_name = "CLUSTER_ID")]
    cluster_id: Option<String>,

    #[command(subcommand)]
    pub command: Command,
}

/// The version of the emulated tool, followed by kmu's own.
const VERSION: &str = concat!("5.18.1 (kmu ", env!("CARGO_PKG_VERSION"), ")");

/// Returns the parsed command and the name that injected faults are matched against.
pub fn command_of(matches: &ArgMatches) -> Result<(Command, &'static str), clap::Error> {
    let line = CommandLine::from_arg_matches(matches)?;
    Ok((line.command, fault_names::for_command(matches)))
}

/// The parser for the interactive prompt, where lines don't start with the program name.
pub fn prompt_commands() -> clap::Command {
    CommandLine::command().no_binary_name(true).name("")
}

#[derive(Subcommand)]
pub enum Command {
    /// Manage the cluster
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    /// Sign and verify
    #[command(subcommand)]
    Crypto(crypto::CryptoCommand),
    /// Manage keys
    #[command(subcommand)]
    Key(key::KeyCommand),
    /// Log in to the cluster
    Login(login::LoginArgs),
    /// Log out of the cluster
    Logout,
    /// Manage the quorum authentication of the cluster
    #[command(subcommand)]
    Quorum(quorum::QuorumCommand),
    /// Manage users
    #[command(subcommand)]
    User(user::UserCommand),
    /// Run commands at a prompt
    Interactive,
    /// Leave the prompt
    #[command(alias = "exit")]
    Quit,
}

impl Command {
    /// Whether the command can run without logging in first, like `user list`. In single-command
    /// mode, such a command skips the automatic login from environment variables.
    pub fn needs_no_login(&self) -> bool {
        match self {
            Self::User(command) => command.needs_no_login(),
            Self::Cluster(command) => command.needs_no_login(),
            Self::Login(_) | Self::Interactive | Self::Quit => true,
            Self::Crypto(_) | Self::Key(_) | Self::Logout | Self::Quorum(_) => false,
        }
    }

    /// Returns the source and destination cluster IDs for `key replicate` and `user replicate`.
    pub fn replication(&self) -> Option<&replicate::ClusterIds> {
        match self {
            Self::Key(key::KeyCommand::Replicate(command)) => Some(&command.clusters),
            Self::User(user::UserCommand::Replicate(command)) => Some(&command.clusters),
            _ => None,
        }
    }

    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        match self {
            Self::Cluster(command) => command.run(context),
            Self::Crypto(command) => command.run(context),
            Self::Key(command) => command.run(context),
            Self::Login(command) => command.run(context),
            Self::Logout => login::log_out(context),
            Self::Quorum(command) => command.run(context),
            Self::User(command) => command.run(context),
            // These start and end the prompt, which is the caller's job.
            Self::Interactive | Self::Quit => Ok(String::new()),
        }
    }
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Role {
    /// A CryptoUser has the ability to manage and use keys
    CryptoUser,
    /// An Admin has the ability to manage user accounts
    Admin,
}

impl Role {
    fn login_type(self) -> LoginType {
        match self {
            Self::CryptoUser => LoginType::CryptoUser,
            Self::Admin => LoginType::CryptoOfficer,
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::CryptoUser => "crypto-user",
            Self::Admin => "admin",
        }
    }
}

#[derive(serde::Serialize)]
struct NamedUser {
    username: String,
    role: &'static str,
}

impl NamedUser {
    /// Creates the user entry for a response. Responses show user names in lowercase.
    fn new(name: &str, role: Role) -> Self {
        Self { username: name.to_lowercase(), role: role.name() }
    }
}
