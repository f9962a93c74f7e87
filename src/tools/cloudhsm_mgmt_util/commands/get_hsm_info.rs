//! The `getHSMInfo` command.

use crate::tools::cloudhsm_mgmt_util::command::Command;
use crate::tools::common::FIRMWARE_ID;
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

/// Formats a group of labeled values, followed by a blank line.
fn group(rows: &[(&str, &str)]) -> String {
    let mut text = String::new();
    for (label, value) in rows {
        text += &format!("       \t{label:<21}:{value}\n");
    }
    text + "\n"
}

fn describe(information: &HsmInformation) -> String {
    let mode = match information.fips_state {
        FipsState::Off => "0 [Non-FIPS mode]",
        FipsState::SingleFactor => "2 [FIPS mode with single factor authentication]",
    };

    let groups = [
        group(&[("Label", "cavium"), ("Model", "NITROX-III CNN35XX-NFBE")]),
        group(&[
            ("Serial Number", &information.serial_number),
            ("HSM Flags", "0"),
            ("FIPS state", mode),
        ]),
        group(&[
            ("Manufacturer ID", ""),
            ("Device ID", "10"),
            ("Class Code", "100000"),
            ("System vendor ID", "177D"),
            ("SubSystem ID", "10"),
        ]),
        // The real tool prints a second blank line here.
        String::from("\n"),
        group(&[
            ("TotalPublicMemory", &information.public_memory.to_string()),
            ("FreePublicMemory", &information.free_public_memory.to_string()),
            ("TotalPrivateMemory", &information.private_memory.to_string()),
            ("FreePrivateMemory", &information.free_private_memory.to_string()),
        ]),
        group(&[("Hardware Major", "3"), ("Hardware Minor", "0")]),
        group(&[("Firmware Major", "2"), ("Firmware Minor", "03")]),
        group(&[("Temperature", "56 C")]),
        group(&[("Build Number", "13")]),
        group(&[("Firmware ID", FIRMWARE_ID)]),
    ];
    groups.concat()
}
