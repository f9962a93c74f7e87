//! The `user` subcommands. This module implements `list`, `create`, `delete` and `change-password`,
//! and dispatches the others.

use clap::ArgAction;

use super::change_mfa::ChangeMfa;
use super::listed_user::ListedUser;
use super::prelude::*;
use super::registration::Registration;
use super::replicate::ReplicateUser;
use super::{NamedUser, Role};
use crate::tools::common::user_name;
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::user::{LoginType, User, UserType};
use kmu_hsm::{Answer, Credentials, Status};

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
        let users_by_node = context.connection.on_nodes(None, |request| request.list_users());
        // Read the password before validating anything. Otherwise, an early error would leave an
        // already typed password in the input, where it would run as the next command.
        let password = context.new_password(password)?;

        let name = username.to_lowercase();
        let name_check = existing_roles(users_by_node, &name, role);
        let answer = context.connection.session().new_credentials(&password, None);
        let password_check = answer.into_result().map_err(Failure::from);
        let (earlier_roles, credentials) =
            context.combine(name_check, password_check, "the password")?;
        context.approve_admins(approval.as_deref())?;

        create_on_each_node(context, &name, role, &credentials, &earlier_roles)?;
        success(NamedUser::new(&name, role))
    }
}

/// Creates a user node by node. `earlier_roles` has the user's role on each node when the command
/// began, or `None` where the user was missing.
fn create_on_each_node(
    context: &mut Context<'_>,
    name: &str,
    role: Role,
    credentials: &Credentials,
    earlier_roles: &[Option<LoginType>],
) -> Result<(), Failure> {
    let user_type = match role {
        Role::CryptoUser => UserType::CryptoUser,
        Role::Admin => UserType::CryptoOfficer,
    };

    // If the user was missing from a node earlier but exists now, another admin is creating it at
    // the same time. Leave the remaining nodes to that admin.
    let mut has_lost_race = false;
    // The closure runs once per node, in the order of `earlier_roles`.
    let mut was_missing_by_node = earlier_roles.iter().map(Option::is_none);
    context.connection.on_each_node(Operation::Create, |request| {
        if has_lost_race {
            return Answer { status: Status::local(ReturnCode::USER_EXISTS), value: None };
        }

        let answer = request.create_user(user_type, name, credentials);
        let was_missing = was_missing_by_node.next().unwrap_or(false);
        has_lost_race = was_missing && answer.status.code == ReturnCode::USER_EXISTS;
        answer
    })?;
    Ok(())
}

/// Checks that user `name` can be created with `role`, and returns its current role on each node
/// (`None` where it doesn't exist). `users_by_node` is the result of listing each node's users.
///
/// Fails if the name is invalid, the listing failed, the user already exists on every node, or any
/// node has the user with a different role.
fn existing_roles(
    users_by_node: Result<Vec<Vec<User>>, Failure>,
    name: &str,
    role: Role,
) -> Result<Vec<Option<LoginType>>, Failure> {
    if !user_name::is_valid(name) {
        return Err(Failure::new(format!("A username has {}.", user_name::RULE)));
    }

    let mut roles = Vec::new();
    for users in users_by_node? {
        roles.push(find_user(&users, name).map(|user| LoginType::of(user.user_type)));
    }

    let is_everywhere = roles.iter().all(Option::is_some);
    let has_other_role = roles.iter().flatten().any(|existing| *existing != role.login_type());
    if is_everywhere || has_other_role {
        return Err(Status::local(ReturnCode::USER_EXISTS).into());
    }
    Ok(roles)
}

fn find_user<'a>(users: &'a [User], name: &str) -> Option<&'a User> {
    users.iter().find(|user| user.name.eq_ignore_ascii_case(name))
}

impl ChangePasswordArgs {
    fn change(self, context: &mut Context<'_>) -> CommandResult {
        let CredentialArgs { account: Account { username, role, approval }, password } = self.new;
        let password = context.new_password(password)?;
        context.approve_admins(approval.as_deref())?;

        let answer = context.connection.session().new_credentials(&password, None);
        let mut credentials = match answer.into_result() {
            Ok(credentials) => credentials,
            Err(invalid_password) => {
                warn_if_unknown_user(context, &username);
                return Err(invalid_password.into());
            }
        };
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

/// Checks the user name after another option was rejected, so that both errors are reported at
/// once. Does nothing if the users can't be listed.
fn warn_if_unknown_user(context: &mut Context<'_>, name: &str) {
    if let Ok(users) = context.users()
        && find_user(&users, name).is_none()
    {
        context.console.warn("--username is also invalid; run user list to see the users");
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
    let users_by_node =
        context.connection.on_each_node(Operation::Read, |request| request.list_users())?;

    let mut listed = Vec::new();
    for user in distinct_users(&users_by_node) {
        let versions: Vec<_> =
            users_by_node.iter().filter_map(|users| find_user(users, &user.name)).collect();
        let is_everywhere = versions.len() == users_by_node.len();
        listed.push(ListedUser::from_versions(user, &versions, is_everywhere));
    }
    success(Users { users: listed })
}

/// Returns the first record found for each user name, sorted by user ID.
fn distinct_users(users_by_node: &[Vec<User>]) -> Vec<&User> {
    let mut users: Vec<&User> = Vec::new();
    for user in users_by_node.iter().flatten() {
        if !users.iter().any(|other| other.name.eq_ignore_ascii_case(&user.name)) {
            users.push(user);
        }
    }
    users.sort_by_key(|user| user.id);
    users
}
