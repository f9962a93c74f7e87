//! The `user` subcommands. This module implements `list`, `create`, `delete` and `change-password`,
//! and dispatches the others.

use clap::ArgAction;

use super::change_mfa::ChangeMfa;
use super::listed_user::ListedUser;
use super::prelude::*;
use super::registration::Registration;
use super::replicate::ReplicateUser;
use super::{NamedUser, Role};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::{LoginType, MAX_NAME_LENGTH, User, UserType};
use kmu_hsm::{Answer, Status};

#[derive(Subcommand)]
pub enum UserCommand {
    /// Change a user's mfa strategy
    #[command(subcommand)]
    ChangeMfa(ChangeMfa),
    /// Change a user's password
    ChangePassword(ChangePasswordArgs),
    /// Change a user's quorum strategy
    #[command(subcommand)]
    ChangeQuorum(Registration),
    /// Create a user
    Create(CredentialArgs),
    /// Delete a user
    Delete(Account),
    /// List the users in the cluster
    List,
    /// Replicate a user from a source to a destination cluster
    Replicate(ReplicateUser),
}

#[derive(Args)]
pub struct Account {
    /// Username of the user
    #[arg(long)]
    username: String,

    /// Role the user has in the cluster
    #[arg(long, value_enum)]
    role: Role,

    /// Filepath of signed quorum token file to approve operation
    #[arg(long)]
    approval: Option<PathBuf>,
}

#[derive(Args)]
pub struct CredentialArgs {
    #[command(flatten)]
    account: Account,

    /// Optional: Plaintext user's password. If you do not include this argument you will be prompted for it
    #[arg(long)]
    password: Option<String>,
}

#[derive(Args)]
pub struct ChangePasswordArgs {
    #[command(flatten)]
    new: CredentialArgs,

    /// Deregister the MFA public key, if present
    #[arg(long, num_args = 0..=1, default_missing_value = "true", action = ArgAction::Set)]
    deregister_mfa: Option<bool>,

    /// Deregister the Quorum public key, if present
    #[arg(long, num_args = 0..=1, default_missing_value = "true", action = ArgAction::Set)]
    deregister_quorum: Option<bool>,
}

impl UserCommand {
    pub fn needs_no_login(&self) -> bool {
        matches!(self, Self::List)
    }

    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        match self {
            Self::ChangeMfa(ChangeMfa::TokenSign(command)) => command.run(context),
            Self::ChangePassword(command) => command.change(context),
            Self::ChangeQuorum(command) => command.run(context),
            Self::Create(command) => command.create(context),
            Self::Delete(account) => account.delete(context),
            Self::List => list(context),
            Self::Replicate(command) => command.run(context),
        }
    }
}

impl CredentialArgs {
    fn create(self, context: &mut Context<'_>) -> CommandResult {
        let Self { account: Account { username, role, approval }, password } = self;
        // List the users before prompting for the password. If the new user is missing now but
        // exists when it is created below, another admin must have added it in between.
        let known = context.connection.on_nodes(None, |request| request.list_users());
        // Read the password before validating anything. Otherwise, an early error would leave an
        // already typed password in the input, where it would run as the next command.
        let password = context.password(password, true)?;
        let name = username.to_lowercase();
        let roles = known_roles(known, &name, role);
        let credentials = context.connection.session().new_credentials(&password, None);
        let credentials = credentials.into_result().map_err(Failure::from);
        let (roles, credentials) = context.combine(roles, ("the password", credentials))?;
        context.approve_admins(approval.as_deref())?;
        let user_type = match role {
            Role::CryptoUser => UserType::CryptoUser,
            Role::Admin => UserType::CryptoOfficer,
        };
        let mut lacks_user = roles.iter().map(Option::is_none);
        let mut is_created_concurrently = false;
        context.connection.on_each_node(Operation::Create, |request| {
            let lacked_user = lacks_user.next() == Some(true);
            if is_created_concurrently {
                return Answer { status: Status::local(ReturnCode::USER_EXISTS), value: None };
            }
            let answer = request.create_user(user_type, &name, &credentials);
            // The user was missing from this node earlier but exists now, so another admin is
            // creating it at the same time. Leave the remaining nodes to that admin.
            is_created_concurrently = lacked_user && answer.status.code == ReturnCode::USER_EXISTS;
            answer
        })?;
        success(NamedUser::new(&name, role))
    }
}

/// Checks that user `name` can be created with `role`, and returns its current role on each node
/// (`None` where it doesn't exist). `known` is the result of listing each node's users.
///
/// Fails if the name is invalid, the listing failed, the user already exists on every node, or any
/// node has the user with a different role.
fn known_roles(
    known: Result<Vec<Vec<User>>, Failure>,
    name: &str,
    role: Role,
) -> Result<Vec<Option<LoginType>>, Failure> {
    let allowed = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    if !(1..=MAX_NAME_LENGTH).contains(&name.len()) || !name.chars().all(allowed) {
        return Err(Failure::new("A username has up to 31 letters, digits and underscores."));
    }
    let same = |users: &Vec<User>| {
        let user = users.iter().find(|user| user.name.eq_ignore_ascii_case(name));
        user.map(|user| LoginType::of(user.user_type))
    };
    let roles: Vec<_> = known?.iter().map(same).collect();
    let is_missing = roles.iter().all(|known| known.is_none_or(|it| it == role.login_type()))
        && roles.contains(&None);
    if is_missing { Ok(roles) } else { Err(Status::local(ReturnCode::USER_EXISTS).into()) }
}

impl ChangePasswordArgs {
    fn change(self, context: &mut Context<'_>) -> CommandResult {
        let CredentialArgs { account: Account { username, role, approval }, password } = self.new;
        let password = context.password(password, true)?;
        context.approve_admins(approval.as_deref())?;
        let credentials = context.connection.session().new_credentials(&password, None);
        let mut credentials = credentials.into_result().inspect_err(|_| {
            let is_match = |user: &User| user.name.eq_ignore_ascii_case(&username);
            // The password is invalid. Check the user name too, so that both mistakes are reported
            // at once. If listing the users fails, report just the password error.
            if context.users().is_ok_and(|users| !users.iter().any(is_match)) {
                context.console.warn("--username is also invalid; run user list to see the users");
            }
        })?;
        if !self.deregister_mfa.unwrap_or_default() {
            credentials = credentials.with_old_factor();
        }
        if self.deregister_quorum.unwrap_or_default() {
            credentials = credentials.without_quorum_key();
        }
        context.connection.on_each_node(Operation::Set, |request| {
            request.change_password(role.login_type(), &username, &credentials)
        })?;
        success(NamedUser::new(&username, role))
    }
}

impl Account {
    fn delete(self, context: &mut Context<'_>) -> CommandResult {
        context.approve_admins(self.approval.as_deref())?;
        context.connection.on_each_node(Operation::Delete, |request| {
            request.delete_user(self.role.login_type(), &self.username)
        })?;
        success(NamedUser::new(&self.username, self.role))
    }
}

#[derive(Serialize)]
struct Users {
    users: Vec<ListedUser>,
}

fn list(context: &mut Context<'_>) -> CommandResult {
    let nodes = context.connection.on_each_node(Operation::Read, |request| request.list_users())?;
    let is_same = |one: &User, other: &User| one.name.eq_ignore_ascii_case(&other.name);
    let mut users: Vec<&User> = Vec::new();
    for user in nodes.iter().flatten() {
        if users.iter().all(|known| !is_same(known, user)) {
            users.push(user);
        }
    }
    users.sort_by_key(|user| user.id);
    let listed = |user: &User| {
        let versions = nodes.iter().filter_map(|node| node.iter().find(|it| is_same(it, user)));
        let versions: Vec<_> = versions.collect();
        ListedUser::from_versions(user, &versions, versions.len() == nodes.len())
    };
    success(Users { users: users.into_iter().map(listed).collect() })
}
