//! The `genSymKey` command.

use super::finish;
use super::new_key_flags::{
    self, ATTEST, ID, LABEL_WITH_SPACE, M_VALUE, MINIMUM_SERVERS, NON_EXTRACTABLE,
    SYMMETRIC_KEY_TYPE,
};
use super::new_key_flags::{SESSION, TIMEOUT, USERS, WRAP_WITH_TRUSTED};
use super::prelude::*;
use crate::tools::common::error_hints;
use kmu_hsm::GenerateSymmetricKey;
use kmu_hsm::information::FipsState;
use kmu_hsm::key::KeyType;

static SIZE: Flag<u32> = Flag::required(
    "-s",
    "<key size>",
    "Key size (-s) is missing.",
    &[
        "Size of the key in bytes:",
        "AES 16, 24 or 32",
        "    3DES 24",
        "    RC4 1 to 256, not in FIPS mode",
        "    GENERIC_SECRET 1 to 3584",
    ],
    read::integer,
)
.numbers(&[1..=3584])
.takes("{}, as far as the type has such keys");

pub static COMMAND: Command = Command {
    names: &["genSymKey"],
    group: Group::SymmetricGeneration,
    operation: Operation::Create,
    summary: &["Generates a Symmetric keys"],
    purpose: &["Makes a symmetric key on the HSM."],
    flags: &[
        &LABEL_WITH_SPACE, &SYMMETRIC_KEY_TYPE, &SIZE, &SESSION, &ID, &NON_EXTRACTABLE, &USERS,
        &M_VALUE, &MINIMUM_SERVERS, &TIMEOUT, &ATTEST, &WRAP_WITH_TRUSTED,
    ],
    required: &[&SYMMETRIC_KEY_TYPE, &SIZE, &LABEL_WITH_SPACE],
    checks: new_key_flags::CHECKS,
    syntax: &[
        "Syntax: genSymKey -h -l <label > -t <key type> -s <key size>",
        "\t\t\t[-sess] [-id <key ID>] [-nex] [-attest]",
        "\t\t\t[-u <user-ids>] [-m_value <0..8>]",
        "\t\t\t[-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
    ],
    column: 16,
    ending: Ending::EmptyLine,
    example: Example::new(&[LOGIN, AES_KEY]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let key_type = arguments.required(&SYMMETRIC_KEY_TYPE)?;
    let state = context.session.fips_state();
    // The real client rejects RC4 in FIPS mode without calling the HSM.
    if key_type == u32::from(KeyType::Rc4.number()) && state != FipsState::Off {
        context.error(
            "\n RC4 is not allowed in FIPS mode\n\n Current FIPS mode: {}\n",
            &[&format_args!("{:08x}", state.number())],
        );
        context.show(&Reply::Advice(error_hints::fips_mode("FIPS mode forbids RC4")));
        return Ok(ReturnCode::POLICY_VIOLATION);
    }

    let request = GenerateSymmetricKey {
        key_type,
        length: arguments.required(&SIZE)?,
        options: new_key_flags::options(arguments)?,
    };
    let answer = context.begin().generate_symmetric_key(&request);
    Ok(finish::key(context, arguments, KeyOrigin::GenerateSymmetric, answer, Reply::KeyCreated))
}
