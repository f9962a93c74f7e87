//! The output of `getHSMInfo` and `getPartitionInfo`, which is the same in every dialect.

use kmu_hsm::information::{FipsState, HsmInformation, OFFICER_SERVICES, PartitionInformation};
use kmu_hsm::names::{MAX_PASSWORD_LENGTH, MIN_PASSWORD_LENGTH};

use crate::tools::common::FIRMWARE_ID;

/// The HSM label that `getHSMInfo` prints.
const LABEL: &str = "kmu";
const MODEL: &str = "EMULATED-HSM";
const BUILD: &str = "01";

/// Formats a FIPS state as its number followed by a description in brackets.
fn fips(state: FipsState) -> String {
    let words = match state {
        FipsState::Off => "non-FIPS mode with single factor authentication",
        FipsState::SingleFactor => "FIPS mode with single factor authentication",
    };
    format!("{} [{words}]", state.number())
}

/// Renders the `getHSMInfo` listing. Hardware details that an emulator doesn't have are
/// placeholders.
pub fn hsm(indent: &str, information: &HsmInformation) -> String {
    let row = |name: &str, value: &str| format!("{indent}{name:<21}:{value}\n");
    let number = |name: &str, value: u64| format!("{indent}{name:<21}:{value}\n");
    let groups = [
        vec![
            row("Label", LABEL),
            row("Model", MODEL),
            row("Serial Number", &information.serial_number),
            number("HSM Flags", 0),
            row("FIPS state", &fips(information.fips_state)),
        ],
        vec![
            row("Manufacturer ID", " "),
            row("Device ID", "00"),
            row("Class Code", "00"),
            row("System vendor ID", "00"),
            row("SubSystem ID", "00"),
        ],
        vec![],
        vec![
            number("TotalPublicMemory", information.public_memory),
            number("FreePublicMemory", information.free_public_memory),
            number("TotalPrivateMemory", information.private_memory),
            number("FreePrivateMemory", information.free_private_memory),
        ],
        vec![row("Hardware Major", "0"), row("Hardware Minor", "0")],
        vec![row("Firmware Major", "0"), row("Firmware Minor", "01")],
        vec![row("Temperature", "0 C")],
        vec![row("Build Number", BUILD)],
        vec![row("Firmware ID", FIRMWARE_ID)],
    ];

    // A blank line follows each group, even the empty one.
    String::from("\n") + &groups.map(|rows| rows.concat() + "\n").concat()
}

/// The heading that `getPartitionInfo` prints before sending its request.
pub fn partition_heading(indent: &str) -> String {
    format!("\n{indent}Getting Partition Info")
}

/// Renders the `getPartitionInfo` listing, indented by `indent`. Properties that kmu doesn't
/// emulate get fixed values.
pub fn partition(indent: &str, information: &PartitionInformation) -> String {
    let row = |name: &str, value: &str| format!("{indent}{name:<28}:{value}\n");
    let number = |name: &str, value: u64| format!("{indent}{name:<28}:{value:>5} \n");
    let numbers = [
        ("MaxUsers", information.max_users.into()),
        ("AvailableUsers", information.available_users.into()),
        ("MaxKeys", information.max_keys),
        ("OccupiedTokenKeys", information.token_keys),
        ("OccupiedSessionKeys", information.session_keys),
        ("TotalSSLCtxs", 0),
        ("OccupiedSSLCtxs", 0),
        ("MaxAcclrDevCount", 0),
        ("SessionCount", 1),
        ("MaxPswdLen", MAX_PASSWORD_LENGTH as u64),
        ("MinPswdLen", MIN_PASSWORD_LENGTH as u64),
        ("CloningMethod", 0),
        ("KekMethod", 0),
        ("CertAuth", 0),
        ("BlockDeleteUserWithKeys", 0),
        ("TwoKeyBackup", 0),
        ("Nvalue", 0),
    ];

    let mut text = String::from("\n");
    text += &row("name", "PARTITION_1  ");
    text += &row("status", "occupied  ");
    text += &row("FIPS state", &fips(information.fips_state));
    for (name, value) in numbers {
        text += &number(name, value);
    }
    for service in OFFICER_SERVICES {
        text += &format!("{indent}MValue[{service:>12}]        :{:>5} \n", 0);
    }
    text += &number("Node ID", information.node.into());
    text += &row("Group ID", "kmu ");
    text += &format!("{indent}Export with user keys\n");
    text += &format!("{indent} (Other than KEK)           : Enabled \n");
    text += &row("MCO backup/restore", " Disabled ");
    text += &row("Audit Log Status", " Disabled ");
    text += &row("PCO fixed key fingerprint", " ");
    text
}
