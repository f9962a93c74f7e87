//! The `cluster activate` and `cluster hsm-info` commands.

use super::mtls::Mtls;
use super::prelude::*;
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
    let password = context.password(password, true)?;
    let mut users = context.users()?.into_iter();
    let first = users.find(|user| user.user_type == UserType::PrecryptoOfficer);
    let first = first.ok_or_else(|| Failure::new("Cluster has already been activated"))?;
    let mut users = context.connection.session().vendor().first_users().into_iter();
    let initial = users.find(|user| user.user_type == UserType::PrecryptoOfficer);
    let initial = initial.map(|user| user.password).unwrap_or_default();
    let role = LoginType::PrecryptoOfficer;
    context.connection.log_in(role, &first.name, &initial)?;
    let credentials = context.connection.session().new_credentials(&password, None).into_result();
    let activated = credentials.map_err(Failure::from).and_then(|credentials| {
        let request = |request: &mut kmu_hsm::Admitted<'_>| {
            request.change_password(role, &first.name, &credentials)
        };
        context.connection.on_each_node(Operation::Set, request)
    });
    context.connection.log_out()?;
    activated?;
    success("Cluster activation successful")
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
    let send = |request: &mut kmu_hsm::Admitted<'_>| request.hsm_information();
    let found = context.connection.on_each_node(Operation::Read, send)?;
    let hsm_type = context.connection.session().hsm_type();
    let hsm_type = hsm_type.map_err(|error| Failure::new(error.to_string()))?;
    success(Hsms { hsms: found.into_iter().map(|hsm| Hsm::new(hsm_type, hsm)).collect() })
}

impl Hsm {
    fn new(hsm_type: HsmType, hsm: HsmInformation) -> Self {
        let (model, [hardware, revision], [major, minor, build], firmware_id) =
            if hsm_type == HsmType::Hsm1 {
                let firmware_id = "CNN35XX-NFBE-FW-2.06-16";
                ("NITROX-III CNN35XX-NFBE", ["5", "3"], ["2", "6", "16"], firmware_id)
            } else {
                // The zeros are placeholders: the real hardware version and firmware build number
                // haven't been published.
                ("LS2", ["0", "0"], ["10", "23", "0"], "MARVELL-LS2-FW-10.23-0")
            };
        Self {
            vendor: "Marvell Semiconductors, Inc.",
            model,
            serial_number: hsm.serial_number,
            hardware_version_major: hardware,
            hardware_version_minor: revision,
            firmware_version_major: major,
            firmware_version_minor: minor,
            firmware_build_number: build,
            firmware_id,
            fips_state: match hsm.fips_state {
                FipsState::SingleFactor => "2 [FIPS mode with single factor authentication]",
                FipsState::Off => "0 [non-FIPS mode with single factor authentication]",
            },
        }
    }
}
