//! The `getToken`, `delToken` and `listTokens` commands.

use std::io;

use super::key_flags;
use super::prelude::*;
use crate::files::write_file::{NewFile, Readers};
use crate::tools::key_mgmt_util::language::{GUARDED_PAIR, Message, TOKEN, ValueHint};
use kmu_hsm::key::Class;
use kmu_hsm::token::{Service, TOKEN_LENGTH};
use kmu_hsm::user::MAX_NAME_LENGTH;
use kmu_hsm::{DeleteTokens, GetToken};

/// The only value that `getToken -F` and `delToken -f` accept. For `getToken` it means
/// `RECREATE_IF_TOKEN_TIMED_OUT`. For `delToken` it means "delete all of the user's tokens".
const ONLY_FLAG: u32 = 4;

static SERVICE: Flag<u32> =
    Flag::required("-n", "<ServiceNo>", "", &["Number of the service to approve:"], read::integer)
        .choices(&[("5", "USE_KEY"), ("6", "MANAGE_KEY")], |value, name| {
            format!("\n\t\t{value} - {name}")
        });

static KEY: Flag<Handle> = key_flags::KEY
    .shown_as("<Key>")
    .if_missing("Key Handle (-k) is missing.")
    .classes(&[Class::Private, Class::Secret]);

static USER: Flag<String> =
    Flag::required("-u", "<user_name>", "", &["Name of the user who asks: your own"], user_name)
        .valid(Valid::Length(&(1..=MAX_NAME_LENGTH)))
        .takes("name of {} bytes")
        .hint(ValueHint::UserName);

static FILE: Flag<PathBuf> = Flag::required(
    "-f",
    "<token_file_to_store>",
    "",
    &["File to write the token to, for the users to sign"],
    read::path,
)
.output();

static RECREATE: Flag<()> = Flag::optional("-F", "flags", &[" What to do besides:"], only_flag)
    .numbers(&[4..=4])
    .default("nothing");

static TOKEN_FILE: Flag<FileContent> =
    Flag::optional("-tf", "<token file>", &["File with the tokens to delete"], read::file_or_help)
        .default("none");

static DELETE_ALL: Flag<()> = Flag::optional(
    "-f",
    "<delete flags>",
    &["Deletes tokens without a file:", "- 4 all that you asked for"],
    only_flag,
)
.numbers(&[4..=4])
.default("none");

pub static GET: Command = Command {
    names: &["getToken"],
    group: Group::Quorum,
    operation: Operation::Token,
    summary: &["Initiate an MxN service and get Token"],
    purpose: &[
        "Makes a token for one use of a key; the key's users approve it by signing its file.",
    ],
    flags: &[&SERVICE, &KEY, &USER, &FILE, &RECREATE],
    required: &[&USER, &FILE],
    checks: &[service_is_known],
    syntax: &["Syntax: getToken -n <ServiceNo> -k <Key> -u <user_name> -f <token_file_to_store> \
         [-F flags]"],
    gap: 1,
    column: 11,
    ending: Ending::TokenFlags,
    example: Example::new(&[LOGIN, GUARDED_PAIR, TOKEN]),
    ..Command::new(get)
};

pub static DELETE: Command = Command {
    names: &["delToken"],
    group: Group::Quorum,
    operation: Operation::Token,
    summary: &["delete Token(s)"],
    purpose: &["Deletes tokens that you asked for."],
    flags: &[&TOKEN_FILE, &DELETE_ALL],
    syntax: &["Syntax: delToken -tf <token file> || -f <delete flags>"],
    gap: 1,
    column: 12,
    example: Example::new(&[LOGIN, GUARDED_PAIR, TOKEN, "delToken -tf token"]),
    ..Command::new(delete)
};

pub static LIST: Command = Command {
    names: &["listTokens"],
    group: Group::Quorum,
    operation: Operation::Token,
    summary: &["List all Tokens in the current partition"],
    purpose: &["Lists the tokens for keys that you may use."],
    words: Words::None,
    syntax: &["Syntax: listTokens"],
    gap: 1,
    column: 12,
    example: Example::new(&[LOGIN, GUARDED_PAIR, TOKEN, "listTokens"]),
    ..Command::new(list)
};

/// Parses a user name. A name longer than `MAX_NAME_LENGTH` bytes is a usage error, which shows the
/// command's help.
fn user_name(word: &str) -> Result<String, Rejection> {
    if word.len() > MAX_NAME_LENGTH { Err(Rejection::ShowHelp) } else { Ok(word.to_owned()) }
}

/// Parses the value of `getToken -F` or `delToken -f`. A number other than 4 is a usage error.
fn only_flag(word: &str) -> Result<(), Rejection> {
    if read::integer(word)? == ONLY_FLAG { Ok(()) } else { Err(Rejection::ShowHelp) }
}

/// Converts `number` to a quorum service for keys, `USE_KEY` (5) or `MANAGE_KEY` (6). Returns
/// `None` for any other number.
fn key_service(number: u32) -> Option<Service> {
    Service::from_number(number).filter(|service| !service.is_officers())
}

/// Returns "Invalid service number" if `-n` is missing or isn't a service for keys. As in the real
/// client, this check runs even if the line has other errors.
fn service_is_known(arguments: &Arguments) -> Option<Message> {
    match arguments.get(&SERVICE).and_then(key_service) {
        Some(_) => None,
        None => Some(Message::Remark("Invalid service number".into())),
    }
}

fn get(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let service = arguments.required(&SERVICE)?;
    let request = GetToken {
        service: key_service(service).ok_or_else(Usage::default)?,
        key: arguments.required(&KEY)?,
        user_name: arguments.required(&USER)?,
        recreate: arguments.has(&RECREATE),
    };
    let file = arguments.required(&FILE)?;

    // Like the real client, open the file before requesting the token.
    let output = match NewFile::open(&file, Readers::Unrestricted) {
        Ok(output) => output,
        Err(error) => return Ok(file_not_opened(context, file, &error)),
    };

    let mut hsm = context.begin();
    let answer = hsm.get_token(&request);
    if let Some(issued) = &answer.value
        && let Err(error) = output.write_and_commit(&issued.record)
    {
        // Delete the token, because it can't be approved without its file. If the deletion fails
        // too, report just the write error.
        hsm.delete_tokens(DeleteTokens::These(&issued.record));
        return Ok(file_not_opened(context, file, &error));
    }
    context.end(&Reply::TokenIssued(answer))
}

fn file_not_opened(context: &mut Context<'_>, file: PathBuf, error: &io::Error) -> ReturnCode {
    let reason = format!("{}: {error}", file.display());
    context.show(&Reply::TokenFileNotWritten(file, reason));
    ReturnCode::OPEN_FILE
}

fn delete(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let file = arguments.get(&TOKEN_FILE);
    let tokens = if arguments.has(&DELETE_ALL) {
        DeleteTokens::AllOfUser
    } else if let Some(file) = &file {
        if !file.content.len().is_multiple_of(TOKEN_LENGTH) {
            return Err(Usage::with_message(Message::Remark("Improper token passed".into())));
        }
        DeleteTokens::These(&file.content)
    } else {
        return Err(Usage::with_reason(format!(
            "either {} or {} is required",
            TOKEN_FILE.declaration.name, DELETE_ALL.declaration.name
        )));
    };

    let status = context.begin().delete_tokens(tokens).status;
    context.end(&Reply::Returned("Cfm3DeleteToken", status))
}

fn list(context: &mut Context<'_>, _arguments: &Arguments) -> Result<ReturnCode, Usage> {
    let answer = context.begin().list_tokens();
    context.end(&Reply::TokensListed(answer))
}

#[cfg(test)]
mod tests {
    use super::*;
    use kmu_hsm::token::SERVICES;

    #[test]
    fn service_flag_offers_exactly_the_quorum_services_for_keys() {
        let all = SERVICES
            .iter()
            .filter(|row| !row.2.is_officers())
            .map(|(number, name, _)| (number.to_string(), *name));
        let choices = SERVICE.declaration.choices.iter();
        assert!(all.eq(choices.map(|(value, name)| ((*value).to_owned(), *name))));
    }
}
