//! The `genPBEKey` command.

use super::finish;
use super::new_key_flags::{self, ATTEST, ID, LABEL_WITH_SPACE, MINIMUM_SERVERS, NON_EXTRACTABLE};
use super::new_key_flags::{HIDDEN_M_VALUE, SESSION, TIMEOUT, USERS};
use super::prelude::*;
use crate::shell::input::words::Word;
use kmu_hsm::GeneratePasswordBasedKey;

static PASSWORD: Flag<Word> = Flag::required(
    "-p",
    "<password>",
    "Password (-p) is missing.",
    &["Password that the key follows from"],
    read::password,
)
.takes("text")
.secret();

static SALT: Flag<String> =
    Flag::required("-s", "<salt>", "Salt value (-s) is missing.", &["Salt: any text"], read::text)
        .takes("text");

static ITERATIONS: Flag<u32> = Flag::required(
    "-c",
    "<iteration count>",
    "Iteration count (-c) is missing.",
    &["Iterations of PBKDF2-HMAC-SHA1: 1 to 10000"],
    read::integer,
)
.numbers(&[1..=10_000]);

pub static COMMAND: Command = Command {
    names: &["genPBEKey"],
    group: Group::SymmetricGeneration,
    operation: Operation::Create,
    summary: &["Generates a PBE DES3 key"],
    purpose: &["Makes a DES3 key from a password; FIPS mode refuses it."],
    flags: &[
        &LABEL_WITH_SPACE, &PASSWORD, &SALT, &ITERATIONS, &SESSION, &ID, &NON_EXTRACTABLE, &USERS,
        &HIDDEN_M_VALUE, &ATTEST, &MINIMUM_SERVERS, &TIMEOUT,
    ],
    required: &[&ITERATIONS, &PASSWORD, &SALT, &LABEL_WITH_SPACE],
    checks: new_key_flags::CHECKS,
    syntax: &[
        "Syntax: genPBEKey -h -l <label > -p <password> -s <salt> -c <iteration count>",
        "\t\t\t[-sess] [-nex] [-id <key ID>] [-attest]",
        "\t\t\t[-u <user-ids>] [-m_value <0..8>]",
        "\t\t\t[-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
    ],
    column: 17,
    example: Example::new(&[LOGIN, "genPBEKey -l pbe -p 'a long password' -s salt -c 1000"])
        .on("fips_mode = false"),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let request = GeneratePasswordBasedKey {
        password: arguments.required(&PASSWORD)?,
        salt: arguments.required(&SALT)?,
        iterations: arguments.required(&ITERATIONS)?,
        options: new_key_flags::options(arguments)?,
    };
    let answer = context.begin().generate_password_based_key(&request);
    Ok(finish::key(context, arguments, KeyOrigin::GeneratePasswordBased, answer, Reply::KeyCreated))
}
