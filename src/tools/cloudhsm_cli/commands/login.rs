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
    let role = "DESTINATION_CLOUDHSM_ROLE";
    let pin = "DESTINATION_CLOUDHSM_PIN";
    if env::var_os(role).is_none() || env::var_os(pin).is_none() {
        let reason = format!("The destination needs a login, too: set {role} and {pin}.");
        return Err(Failure::new(reason));
    }
    log_in_with_variables(destination, role, pin, presentation)
}

fn log_in_with_variables(
    connection: &mut Connection,
    role_name: &str,
    pin_name: &str,
    presentation: Presentation,
) -> Result<(), Failure> {
    let Ok(role) = env::var(role_name) else { return Ok(()) };
    let Ok(pin) = env::var(pin_name) else { return Ok(()) };

    let role = Role::from_str(&role, false).map_err(|_| {
        // The variable holds a password if the two were swapped.
        journal::withhold_messages();
        journal::note_reason(&format_args!("{role_name} must be crypto-user or admin."));
        Failure::new(format!("{role_name} is crypto-user or admin, but not {role:?}."))
            .caused_by(Cause::Credentials)
    })?;
    let (name, password) = kmu_client::name_and_password(&pin).ok_or_else(|| {
        Failure::new(format!("{pin_name} is USERNAME:PASSWORD, but it has no colon."))
            .caused_by(Cause::Credentials)
    })?;

    check_password(pin_name, password, presentation);
    connection.log_in(role.login_type(), name, password)
}
