//! The `genDSAKeyPair` command.

use super::finish;
use super::new_key_flags::{
    self, ATTEST, ID, LABEL, M_VALUE, NON_EXTRACTABLE, SESSION, USERS, WRAP_WITH_TRUSTED,
};
use super::prelude::*;
use crate::tools::key_mgmt_util::language::{Message, PartitionQuery};
use crate::tools::key_mgmt_util::reply::PairAlgorithm;
use kmu_hsm::names::MAX_CLUSTER_SIZE;
use kmu_hsm::{GenerateDsaKeyPair, dsa_modulus_allowed};

static MODULUS: Flag<u32> = Flag::required(
    "-m",
    "<modulus length>",
    "Modulus size (-m) is missing.",
    &["Bits of the prime:", "2048 or 3072"],
    read::integer,
)
.numbers(&[2048..=2048, 3072..=3072, 1024..=1024])
.takes("{} or {}; outside FIPS mode {}, too");

/// `-min_srv`. Unlike other commands, `genDSAKeyPair` prints an error for an out-of-range value,
/// not just the help.
static MINIMUM_SERVERS: Flag<u8> =
    new_key_flags::MINIMUM_SERVERS.read_by(|word| match read::integer(word) {
        Ok(value) if value <= u32::from(MAX_CLUSTER_SIZE) => Ok(value as u8),
        Ok(_) => Err(Rejection::error("Invalid value for -min_srv.")),
        Err(_) => Err(Rejection::error("Not able to decode core -min_srv argument.")),
    });

static TIMEOUT: Flag<u32> = new_key_flags::TIMEOUT.read_by(|word| {
    read::integer(word).map_err(|_| Rejection::error("Not able to decode core -timeout argument."))
});

pub static COMMAND: Command = Command {
    names: &["genDSAKeyPair", "dsaGenKeyPair"],
    group: Group::AsymmetricGeneration,
    operation: Operation::Create,
    partition_query: PartitionQuery::BeforeChecks,
    summary: &["Generates a DSA Key Pair"],
    purpose: &["Makes a DSA key pair on the HSM; both halves get the same label and ID."],
    flags: &[
        &MODULUS, &LABEL, &SESSION, &ID, &NON_EXTRACTABLE, &USERS, &M_VALUE, &ATTEST,
        &MINIMUM_SERVERS, &TIMEOUT, &WRAP_WITH_TRUSTED,
    ],
    required: &[&MODULUS, &LABEL],
    checks: &[
        modulus_is_allowed,
        new_key_flags::timeout_needs_minimum_servers,
        new_key_flags::session_keys_are_not_shared,
    ],
    syntax: &[
        "Syntax: genDSAKeyPair -h -m <modulus length> -l <label>",
        "\t\t\t [-sess] [-nex] [-id <key ID>]",
        "\t\t\t [-u <user-ids>] [-m_value <0..8>] [-attest]",
        "\t\t\t [-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
    ],
    column: 17,
    example: Example::new(&[LOGIN, "genDSAKeyPair -m 2048 -l dsa"]),
    ..Command::new(run)
};

/// Returns an error if the modulus size isn't allowed. `genDSAKeyPair` checks the size before it
/// checks flag combinations such as `-timeout` without `-min_srv`; `genRSAKeyPair` does so after.
fn modulus_is_allowed(arguments: &Arguments) -> Option<Message> {
    if arguments.shows_help() {
        return None;
    }

    let bits = arguments.get(&MODULUS);
    let is_allowed = |fips_mode| bits.is_some_and(|bits| dsa_modulus_allowed(fips_mode, bits));
    new_key_flags::incorrect_modulus(arguments.fips_mode(), is_allowed)
}

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let modulus_bits = arguments.required(&MODULUS)?;
    let request = GenerateDsaKeyPair { modulus_bits, options: new_key_flags::options(arguments)? };
    let answer = context.begin().generate_dsa_key_pair(&request);
    Ok(finish::pair(context, arguments, PairAlgorithm::Dsa, answer))
}
