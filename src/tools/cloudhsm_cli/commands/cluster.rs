//! The `cluster activate` and `cluster hsm-info` commands.

use super::mtls::Mtls;
use super::prelude::*;
use kmu_cluster_setup::run::journal::Cause;
use kmu_hsm::information::FipsState;
use kmu_hsm::user::{LoginType, UserType};
use kmu_hsm::{HsmInformation, HsmType};

#[derive(Subcommand)]
pub enum ClusterCommand {
    /// Activate a cluster
    Activate {
        /// Optional: Plaintext password of the admin. If you do not include this argument you will be prompted for it
        #[arg(long)]
        password: Option<String>,
    },
    /// List the HSMs in the cluster
    HsmInfo,
    /// Set and get mtls configuration for the cluster
    #[command(subcommand)]
    Mtls(Mtls),
}

impl ClusterCommand {
    pub fn needs_no_login(&self) -> bool {
        if let Self::Mtls(command) = self { command.needs_no_login() } else { true }
    }

    pub fn run(self, context: &mut Context<'_>) -> CommandResult {
        match self {
            Self::Activate { password } => activate(context, password),
            Self::HsmInfo => list_hsms(context),
            Self::Mtls(command) => command.run(context),
        }
    }
}

/// Activates a new cluster by setting the password of its precrypto officer (PRECO), who then
/// becomes the admin.
fn activate(context: &mut Context<'_>, password: Option<String>) -> CommandResult {
    // Read the password before checking the cluster's state. Otherwise, a failed check would leave
    // an already typed password in the input, where it would run as the next command.
    let password = context.new_password(password)?;

    let users = context.users()?;
    let Some(officer) = users.iter().find(|user| user.user_type == UserType::PrecryptoOfficer)
    else {
        return Err(Failure::new("Cluster has already been activated").caused_by(Cause::Activated));
    };
    let factory_users = context.connection.session().vendor().first_users();
    let factory_password = factory_users
        .into_iter()
        .find(|user| user.user_type == UserType::PrecryptoOfficer)
        .map(|user| user.password)
        .unwrap_or_default();

    context.connection.log_in(LoginType::PrecryptoOfficer, &officer.name, &factory_password)?;
    let result = set_first_password(context, &officer.name, &password);
    // Log out even if the password was rejected.
    context.connection.log_out()?;
    result?;
    success("Cluster activation successful")
}

fn set_first_password(
    context: &mut Context<'_>,
    name: &str,
    password: &str,
) -> Result<(), Failure> {
    let credentials = context.connection.session().new_credentials(password, None).into_result()?;
    context.connection.on_each_node(Operation::Set, |request| {
        request.change_password(LoginType::PrecryptoOfficer, name, &credentials)
    })?;
    Ok(())
}

#[derive(Serialize)]
struct Hsms {
    hsms: Vec<Hsm>,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Hsm {
    vendor: &'static str,
    model: &'static str,
    serial_number: String,
    hardware_version_major: &'static str,
    hardware_version_minor: &'static str,
    firmware_version_major: &'static str,
    firmware_version_minor: &'static str,
    firmware_build_number: &'static str,
    firmware_id: &'static str,
    fips_state: &'static str,
}

fn list_hsms(context: &mut Context<'_>) -> CommandResult {
    let hsms = context.connection.on_each_node(Operation::Read, |node| node.hsm_information())?;
    let hsm_type = context.connection.session().hsm_type();
    let hsm_type = hsm_type.map_err(|error| Failure::new(error.to_string()))?;
    success(Hsms { hsms: hsms.into_iter().map(|hsm| Hsm::new(hsm_type, hsm)).collect() })
}

impl Hsm {
    fn new(hsm_type: HsmType, hsm: HsmInformation) -> Self {
        let vendor = "Marvell Semiconductors, Inc.";
        let fips_state = match hsm.fips_state {
            FipsState::SingleFactor => "2 [FIPS mode with single factor authentication]",
            FipsState::Off => "0 [non-FIPS mode with single factor authentication]",
        };

        if hsm_type == HsmType::Hsm1 {
            Self {
                vendor,
                model: "NITROX-III CNN35XX-NFBE",
                serial_number: hsm.serial_number,
                hardware_version_major: "5",
                hardware_version_minor: "3",
                firmware_version_major: "2",
                firmware_version_minor: "6",
                firmware_build_number: "16",
                firmware_id: "CNN35XX-NFBE-FW-2.06-16",
                fips_state,
            }
        } else {
            // The zeros are placeholders: the real hardware version and firmware build number
            // haven't been published.
            Self {
                vendor,
                model: "LS2",
                serial_number: hsm.serial_number,
                hardware_version_major: "0",
                hardware_version_minor: "0",
                firmware_version_major: "10",
                firmware_version_minor: "23",
                firmware_build_number: "0",
                firmware_id: "MARVELL-LS2-FW-10.23-0",
                fips_state,
            }
        }
    }
}
