//! The `genRSAKeyPair` command.

use super::finish;
use super::new_key_flags::{self, ATTEST, ID, LABEL, MINIMUM_SERVERS, NON_EXTRACTABLE};
use super::new_key_flags::{SESSION, TIMEOUT, USERS, WRAP_WITH_TRUSTED};
use super::prelude::*;
use crate::tools::key_mgmt_util::language::{PartitionQuery, RSA_PAIR};
use crate::tools::key_mgmt_util::reply::PairAlgorithm;
use kmu_hsm::names::MAX_USERS_SHARED;
use kmu_hsm::{GenerateRsaKeyPair, rsa_modulus_allowed};

/// The maximum number of digits in an exponent, including leading zeros.
const MAX_EXPONENT_DIGITS: usize = 10;

const MAX_EXPONENT: u64 = 2_147_483_647;

static MODULUS: Flag<u32> = Flag::required(
    "-m",
    "<modulus length>",
    "Modulus size (-m) is missing.",
    &["Bits of the modulus: 2048 to 4096, a multiple of 256"],
    read::integer,
)
.numbers(&[2048..=4096, 1024..=1024])
.takes("{}, in steps of 256; outside FIPS mode from {}");

static EXPONENT: Flag<u32> = Flag::required(
    "-e",
    "<public exponent>",
    "Public exponant (-e) is missing or invalid input passed",
    &["Public exponent: an odd number from 65537"],
    read_exponent,
)
.numbers(&[65_537..=i32::MAX as u64])
.takes("{}, odd");

/// `-m_value`. Unlike other commands, `genRSAKeyPair` rejects 0.
static M_VALUE: Flag<u8> = new_key_flags::M_VALUE
    .read_by(|word| match read::m_value(word) {
        Ok(value) if value > 0 => Ok(value),
        _ => Err(Rejection::error(format!(
            "Invalid m_value.\nValid m_value range is 1 to {MAX_USERS_SHARED}"
        ))),
    })
    .numbers(&[1..=8])
    .takes("{}; 1 needs no approval")
    .default("1");

pub static COMMAND: Command = Command {
    names: &["genRSAKeyPair", "rsaGenKeyPair"],
    group: Group::AsymmetricGeneration,
    operation: Operation::Create,
    partition_query: PartitionQuery::AfterChecks,
    summary: &["Generates an RSA Key Pair"],
    purpose: &[
        "Makes an RSA key pair on the HSM: the private key signs and decrypts,",
        "the public key verifies and encrypts. Both get the same label and ID.",
    ],
    flags: &[
        &MODULUS, &EXPONENT, &LABEL, &SESSION, &ID, &NON_EXTRACTABLE, &USERS, &M_VALUE, &ATTEST,
        &MINIMUM_SERVERS, &TIMEOUT, &WRAP_WITH_TRUSTED,
    ],
    required: &[&MODULUS, &EXPONENT, &LABEL],
    checks: new_key_flags::CHECKS,
    syntax: &[
        "Syntax: genRSAKeyPair -h -m <modulus length> -e <public exponent> -l <label>",
        "\t\t\t [-sess] [-nex] [-id <key ID>]",
        "\t\t\t [-u <user-ids>] [-m_value <0..8>] [-attest]",
        "\t\t\t [-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
    ],
    column: 17,
    example: Example::new(&[LOGIN, RSA_PAIR]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let modulus_bits = arguments.required(&MODULUS)?;
    // The real client queries the FIPS mode before it checks the modulus.
    if let Some(status) = context.session.unreachable() {
        let code = status.code;
        context.show(&Reply::PartitionQueryFailed(Usage::default(), status));
        return Ok(code);
    }

    let is_allowed = |fips_mode| rsa_modulus_allowed(fips_mode, modulus_bits);
    if let Some(message) = new_key_flags::incorrect_modulus(context.session.fips_mode(), is_allowed)
    {
        return Err(Usage::with_message(message));
    }

    let mut options = new_key_flags::options(arguments)?;
    // This command's default is 1 rather than the usual 0. Neither requires approvals.
    options.m_value = arguments.get(&M_VALUE).unwrap_or(1);
    let request =
        GenerateRsaKeyPair { modulus_bits, exponent: arguments.required(&EXPONENT)?, options };

    let answer = context.begin().generate_rsa_key_pair(&request);
    Ok(finish::pair(context, arguments, PairAlgorithm::Rsa, answer))
}

/// Parses a decimal exponent. If it's invalid, the real client prints an error and then also
/// reports the flag as missing.
fn read_exponent(word: &str) -> Result<u32, Rejection> {
    let reject = |message| Err(Rejection::ErrorAndMissing(message));
    if word.len() > MAX_EXPONENT_DIGITS {
        let length = word.len();
        return reject(format!(
            "input length {length} is more than {MAX_EXPONENT_DIGITS} digits and input is {word}"
        ));
    }
    if let Some(other) = word.chars().find(|character| !character.is_ascii_digit()) {
        return reject(format!("char {other} is not a digit "));
    }

    match word.parse::<u64>() {
        Ok(value) if value <= MAX_EXPONENT => Ok(value as u32),
        Ok(_) => reject(format!("exponent value {word} is more than {MAX_EXPONENT}")),
        // The checks above leave a short string of digits, so parsing fails only if it's empty.
        // Treat that as a missing `-e`.
        Err(_) => Err(Rejection::CountsAsMissing),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_exponent_gets_a_specific_error() {
        let message = |word| match read_exponent(word) {
            Err(Rejection::ErrorAndMissing(message)) => message,
            other => format!("{other:?}"),
        };
        assert_eq!(read_exponent("65537"), Ok(65_537));
        assert_eq!(read_exponent("2147483647"), Ok(2_147_483_647));
        assert_eq!(
            message("00000065537"),
            "input length 11 is more than 10 digits and input is 00000065537"
        );
        assert_eq!(message("65x37"), "char x is not a digit ");
        assert_eq!(message("2147483648"), "exponent value 2147483648 is more than 2147483647");
        assert_eq!(read_exponent(""), Err(Rejection::CountsAsMissing));
    }
}
