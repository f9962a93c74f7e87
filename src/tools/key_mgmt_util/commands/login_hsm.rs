//! The `loginHSM` command.

use super::prelude::*;
use crate::shell::input::words::Word;
use crate::shell::tool::NoAnswer;
use crate::tools::key_mgmt_util::language::ValueHint;
use kmu_hsm::fault::RequestInfo;
use kmu_hsm::user::{LoginType, MAX_NAME_LENGTH, PASSWORD_LENGTH};

const NO_TERMINAL: &str = "-hpswd needs a terminal to read the password from.";
const NO_PASSWORD: &str = "no password was entered.";

static USER_TYPE: Flag<String> = Flag::required(
    "-u",
    "<user type>",
    "User type (-u) is missing.",
    &["Type of the user: CU, CO, AU, PRECO or PO"],
    read::text,
)
.choices(&[("CU", ""), ("CO", ""), ("AU", ""), ("PRECO", "")], |_, _| String::new())
.valid(Valid::Words(&["CU", "CO", "AU", "PRECO", "PO"]));

static NAME: Flag<String> = Flag::required(
    "-s",
    "<username>",
    "Username (-s) is missing.",
    &["Name of the user"],
    read::text,
)
.valid(Valid::Length(&(1..=MAX_NAME_LENGTH)))
.takes("name of {} bytes")
.hint(ValueHint::UserName);

static PASSWORD: Flag<Word> = Flag::required(
    "-p",
    "<password>",
    "Password (-p) is missing.",
    &["Password of the user"],
    read::password,
)
.valid(Valid::Length(&PASSWORD_LENGTH))
.takes("text of {} bytes")
.secret();

static HIDDEN: Flag<()> =
    Flag::switch("-hpswd", &["Asks for the password on the terminal instead, without showing it"]);

pub static COMMAND: Command = Command {
    names: &["loginHSM"],
    group: Group::Administration,
    needs_login: false,
    operation: Operation::Login,
    summary: &["Login to the HSM"],
    purpose: &["Begins a user's session on every HSM of the cluster."],
    flags: &[&USER_TYPE, &NAME, &PASSWORD, &HIDDEN],
    // `-s` and `-p` aren't listed as required here, because `run` checks for them. An invalid user
    // type must be reported before a missing `-s`, and `-p` isn't needed with `-hpswd`.
    required: &[&USER_TYPE],
    syntax: &["Syntax: loginHSM -h -u <user type> -p <password> -s <username> [-hpswd]"],
    column: 11,
    example: Example::new(&[LOGIN]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let user_type = arguments.required(&USER_TYPE)?;
    // A missing password is reported before an invalid user type or a missing name.
    let given_password =
        if arguments.has(&HIDDEN) { None } else { Some(arguments.required(&PASSWORD)?) };
    let login_type = LoginType::from_word(&user_type)
        .ok_or_else(|| Usage::error("Invalid user type specified."))?;
    let name = arguments.required(&NAME)?;

    let password = match given_password {
        Some(password) => password,
        None => match context.ask_password() {
            Ok(password) => password,
            Err(reason) => {
                context.show(&no_password_reply(reason));
                return Ok(ReturnCode::INVALID_USER_INPUT);
            }
        },
    };

    // Match per-user faults against the user who is logging in.
    let request = RequestInfo { user: Some(&name), ..context.request };
    let status = context.session.begin(request).log_in(login_type, &name, &password).status;
    context.end(&Reply::LoginReturned("Cfm3LoginHSM", status))
}

fn no_password_reply(reason: NoAnswer) -> Reply {
    match reason {
        NoAnswer::Cancelled => Reply::Cancelled,
        NoAnswer::NoTerminal => Reply::Rejected(NO_TERMINAL.to_owned()),
        NoAnswer::Unusable => Reply::Rejected(NO_PASSWORD.to_owned()),
    }
}
