//! The `genECCKeyPair` command.

use super::finish;
use super::new_key_flags::{self, ATTEST, ID, LABEL, M_VALUE, MINIMUM_SERVERS, NON_EXTRACTABLE};
use super::new_key_flags::{SESSION, TIMEOUT, USERS, WRAP_WITH_TRUSTED};
use super::prelude::*;
use crate::tools::key_mgmt_util::reply::PairAlgorithm;
use kmu_hsm::GenerateEccKeyPair;
use kmu_hsm::crypto::curve::Curve;
use kmu_hsm::settings::Vendor;

static CURVE: Flag<&'static Curve> = Flag::required(
    "-i",
    "<EC curve id>",
    "Curve id (-i) is missing.",
    &["Number of the curve, from the list below"],
    read::curve,
)
.only_for(Vendor::Aws);

static AZURE_CURVE: Flag<&'static Curve> = CURVE
    .read_by(read::azure_curve)
    .numbers(&[1..=16, 28..=28])
    .takes("{}, or {} for Ed25519")
    .only_for(Vendor::Azure);

pub static COMMAND: Command = Command {
    names: &["genECCKeyPair"],
    group: Group::AsymmetricGeneration,
    operation: Operation::Create,
    summary: &["Generates an ECC Key Pair"],
    purpose: &[
        "Makes an elliptic curve key pair on the HSM: the private key signs,",
        "the public key verifies. Both halves get the same label and ID.",
    ],
    flags: &[
        &CURVE, &AZURE_CURVE, &LABEL, &SESSION, &ID, &NON_EXTRACTABLE, &USERS, &M_VALUE, &ATTEST,
        &MINIMUM_SERVERS, &TIMEOUT, &WRAP_WITH_TRUSTED,
    ],
    required: &[&CURVE, &LABEL],
    checks: new_key_flags::CHECKS,
    syntax: &[
        "Syntax: genECCKeyPair -h -i <EC curve id> -l <label>",
        "\t\t\t [-sess] [-nex] [-id <key ID>]",
        "\t\t\t [-u <user-ids>] [-m_value <0..8>] [-attest]",
        "\t\t\t [-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
    ],
    column: 17,
    ending: Ending::Curves,
    example: Example::new(&[LOGIN, EC_PAIR]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let request = GenerateEccKeyPair {
        curve: arguments.required(&CURVE)?,
        options: new_key_flags::options(arguments)?,
    };
    let answer = context.begin().generate_ecc_key_pair(&request);
    Ok(finish::pair(context, arguments, PairAlgorithm::Ecc, answer))
}
