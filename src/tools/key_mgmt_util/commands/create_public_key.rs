//! The `createPublicKey` command.

use super::finish;
use super::new_key_flags::{self, LABEL, MINIMUM_SERVERS, SESSION, TIMEOUT};
use super::prelude::*;
use kmu_hsm::crypto::asymmetric::PublicKey;
use kmu_hsm::names::KeyId;

static MODULUS: Flag<Vec<u8>> = Flag::required(
    "-m",
    "<modulus>",
    "Modulus (-m) is missing.",
    &["Modulus in hexadecimal:", "1024 to 4096 bits"],
    read::hexadecimal,
)
.takes("hexadecimal digits of an odd number of 1024 to 4096 bits");

static EXPONENT: Flag<u32> = Flag::required(
    "-e",
    "<exponent>",
    "Public exponant (-e) is missing.",
    &["Public exponent: an odd number"],
    read::integer,
)
.takes("an odd number of up to 32 bits, from 3");

static ID: Flag<KeyId> = new_key_flags::ID.explained(&[
    "ID of the key, unique in the cluster",
    "Note: a public key that is created this way has no private key",
    "      on the HSM, unless one with the same numbers is imported",
]);

pub static COMMAND: Command = Command {
    names: &["createPublicKey"],
    group: Group::Transfer,
    operation: Operation::Create,
    summary: &["Creates an RSA public key"],
    purpose: &["Stores an RSA public key, given as numbers, on the HSM."],
    flags: &[&MODULUS, &EXPONENT, &LABEL, &SESSION, &ID, &MINIMUM_SERVERS, &TIMEOUT],
    required: &[&MODULUS, &EXPONENT, &LABEL],
    checks: &[new_key_flags::timeout_needs_minimum_servers],
    syntax: &[
        "Syntax: createPublicKey -h -m <modulus> -e <exponent> -l <label>",
        "\t\t\t[-sess] [-id <key ID>]",
        "\t\t\t[-min_srv <minimum number of servers>] [-timeout <number of seconds>]",
    ],
    column: 16,
    example: Example::new(&[
        LOGIN,
        "createPublicKey -l rsa -e 65537 -m \
         b2132427c291dd56179bc5af9ec29eaa1a3d85ce4fc7a10d36cd65bf6bd068e4\
         5d31e7045ef99fc08dfca34e8773a29f4aa3205ff1025750bbcf0b1c19f82dbf\
         414e795dc806adf5a91bbf45f6a468f930012add04598fa03e5ba3f87081852c\
         e50138c9ef48574fbe4e9508e3bb028513c73ff70cb804ae73ade368b3c0ad57",
    ]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let modulus = arguments.required(&MODULUS)?;
    let exponent = arguments.required(&EXPONENT)?.to_be_bytes();
    let options = new_key_flags::options(arguments)?;
    let key = PublicKey::from_rsa(&modulus, &exponent)
        .map_err(|_| Usage::error("Modulus (-m) and exponent (-e) make no RSA key."))?;
    let answer = context.begin().import_public_key(&key, &options);
    Ok(finish::key(context, arguments, KeyOrigin::CreatePublic, answer, Reply::KeyCreated))
}
