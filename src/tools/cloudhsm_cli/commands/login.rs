//! `login` and `logout`, and logging in from environment variables for a single command.

use std::env;

use super::prelude::*;
use super::{NamedUser, Role};
use crate::shell::{Presentation, check_password};
use crate::tools::cloudhsm_cli::connection::Connection;
use kmu_cluster_setup::run::journal::{self, Cause};

#[derive(Args)]
pub struct LoginArgs {
    /// Username to access the Cluster
    #[arg(long)]
    username: String,

    /// Role the user has in the Cluster
    #[arg(long, value_enum)]
    role: Role,

    /// Optional: Plaintext user's password. If you do not include this argument you will be prompted for it
    #[arg(long)]
    password: Option<String>,

    #[command(subcommand)]
    factor: Option<MfaMethod>,
}

#[derive(Subcommand)]
enum MfaMethod {
    /// Login with token-sign mfa
    MfaTokenSign {
        /// Filepath where the unsigned token file will be written
        #[arg(long)]
        token: PathBuf,
    },
}

impl LoginArgs {
    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        let password = context.password(self.password)?;
        let signed = match self.factor {
            Some(MfaMethod::MfaTokenSign { token }) => context.signed_tokens(&token)?,
            None => Vec::new(),
        };
        let factors: Vec<_> =
            signed.iter().map(|token| (&token.message[..], &token.signature[..])).collect();

        let role = self.role.login_type();
        context.connection.log_in_with(role, &self.username, &password, &factors)?;
        success(NamedUser::new(&self.username, self.role))
    }
}

pub fn log_out(context: &mut Context<'_>) -> CommandResult {
    context.connection.log_out()?;
    success("Logout successful")
}

/// Logs in with `CLOUDHSM_ROLE` and `CLOUDHSM_PIN`, if they are set. Replication also requires
/// `DESTINATION_CLOUDHSM_ROLE` and `DESTINATION_CLOUDHSM_PIN` for the destination cluster.
pub fn log_in_from_environment(context: &mut Context<'_>) -> Result<(), Failure> {
    let presentation = context.console.presentation();
    // A login by `--login` overrides the variables.
    if context.connection.client.role().is_none() {
        log_in_with_variables(context.connection, "CLOUDHSM_ROLE", "CLOUDHSM_PIN", presentation)?;
    }

    let Some(destination) = &mut context.destination else { return Ok(()) };
    let role_variable = "DESTINATION_CLOUDHSM_ROLE";
    let pin_variable = "DESTINATION_CLOUDHSM_PIN";
    if env::var_os(role_variable).is_none() || env::var_os(pin_variable).is_none() {
        let reason =
            format!("The destination needs a login, too: set {role_variable} and {pin_variable}.");
        return Err(Failure::new(reason));
    }
    log_in_with_variables(destination, role_variable, pin_variable, presentation)
}

/// Logs in with the role and the PIN in these environment variables. Does nothing unless both are
/// set.
fn log_in_with_variables(
    connection: &mut Connection,
    role_variable: &str,
    pin_variable: &str,
    presentation: Presentation,
) -> Result<(), Failure> {
    let Ok(role_text) = env::var(role_variable) else { return Ok(()) };
    let Ok(pin) = env::var(pin_variable) else { return Ok(()) };

    let role = parse_role(role_variable, &role_text)?;
    let (name, password) = kmu_client::name_and_password(&pin).ok_or_else(|| {
        Failure::new(format!("{pin_variable} is USERNAME:PASSWORD, but it has no colon."))
            .caused_by(Cause::Credentials)
    })?;

    check_password(pin_variable, password, presentation);
    connection.log_in(role.login_type(), name, password)
}

/// Parses `text`, the value of an environment `variable`, as a role.
fn parse_role(variable: &str, text: &str) -> Result<Role, Failure> {
    if let Some(role) = Role::value_variants().iter().find(|role| role.name() == text) {
        return Ok(*role);
    }

    // The text holds a password if the role and PIN were swapped, so keep it out of the journal.
    journal::withhold_messages();
    journal::note_reason(&format_args!("{variable} must be crypto-user or admin."));
    let reason = format!("{variable} is crypto-user or admin, but not {text:?}.");
    Err(Failure::new(reason).caused_by(Cause::Credentials))
}
