//! The `getHSMInfo` command.

use crate::tools::FIRMWARE_ID;
use crate::tools::cloudhsm_mgmt_util::command::Command;
use kmu_hsm::HsmInformation;
use kmu_hsm::information::FipsState;

pub static COMMAND: Command = Command::new("getHSMInfo", &[], |context, _| {
    context.print_action("Getting HSM Info");
    context.send_to_each_with(
        |request| request.hsm_information(),
        |context, number, information| {
            if context.servers.selected.is_none() {
                context.print(&format!("                *** Server {number} HSM Info ***\n\n"));
            }
            context.print(&describe(&information));
        },
    )
});

/// Converts the rows' values to owned strings.
fn text(rows: &[(&'static str, &str)]) -> Vec<(&'static str, String)> {
    rows.iter().map(|(label, value)| (*label, (*value).to_owned())).collect()
}

fn describe(information: &HsmInformation) -> String {
    let mode = match information.fips_state {
        FipsState::Off => "0 [Non-FIPS mode]",
        FipsState::SingleFactor => "2 [FIPS mode with single factor authentication]",
    };
    let memory = [
        ("TotalPublicMemory", information.public_memory),
        ("FreePublicMemory", information.free_public_memory),
        ("TotalPrivateMemory", information.private_memory),
        ("FreePrivateMemory", information.free_private_memory),
    ]
    .map(|(label, value)| (label, value.to_string()));
    let groups = [
        text(&[("Label", "cavium"), ("Model", "NITROX-III CNN35XX-NFBE")]),
        text(&[
            ("Serial Number", &information.serial_number),
            ("HSM Flags", "0"),
            ("FIPS state", mode),
        ]),
        text(&[
            ("Manufacturer ID", ""),
            ("Device ID", "10"),
            ("Class Code", "100000"),
            ("System vendor ID", "177D"),
            ("SubSystem ID", "10"),
        ]),
        // Each entry in `groups` is followed by a blank line, so this empty one puts a second blank
        // line before `TotalPublicMemory`.
        Vec::new(),
        memory.to_vec(),
        text(&[("Hardware Major", "3"), ("Hardware Minor", "0")]),
        text(&[("Firmware Major", "2"), ("Firmware Minor", "03")]),
        text(&[("Temperature", "56 C")]),
        text(&[("Build Number", "13")]),
        text(&[("Firmware ID", FIRMWARE_ID)]),
    ];
    let row = |(label, value): &(&str, String)| format!("       \t{label:<21}:{value}\n");
    groups.iter().map(|rows| rows.iter().map(row).collect::<String>() + "\n").collect()
}
