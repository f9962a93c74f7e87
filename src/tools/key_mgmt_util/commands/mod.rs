//! The command table and dispatch. Each command's file declares its flags and help, and sends its
//! requests. `output` renders the replies.

mod approve_token;
mod create_public_key;
mod delete_key;
mod error2string;
mod export_private_key;
mod export_public_key;
mod export_symmetric_key;
mod fake_pem;
mod find_key;
mod find_single_key;
mod finish;
mod generate_dsa_key_pair;
mod generate_ecc_key_pair;
mod generate_password_based_key;
mod generate_rsa_key_pair;
mod generate_symmetric_key;
mod get_attribute;
mod get_cert;
mod get_hsm_information;
mod get_key_info;
mod host_wrap;
mod import_export;
mod import_private_key;
mod import_public_key;
mod import_symmetric_key;
mod key_flags;
mod list_attributes;
mod list_ecc_curve_ids;
mod list_users;
mod login_hsm;
mod login_status;
mod logout_hsm;
mod masked_object;
mod new_key_flags;
mod output_file;
mod prelude;
mod set_attribute;
mod sign;
mod tokens;
mod unsupported;
mod unwrap_key;
mod unwrap_key_with_size;
mod wrap_key;

use crate::shell::completion::suggest::nearest_with_synonyms;
use crate::shell::input::words::{Word, is_comment};
use crate::shell::tool::{COMMENT_HINT, Console, LineOutcome, asks_for_help};
use crate::shell::{Presentation, inspect, keys};
use crate::tools::existence::{is_unknown_key, is_unknown_user};
use crate::tools::key_mgmt_util::context::{Context, Presenter};
use crate::tools::key_mgmt_util::language::{
    Arguments, Command, KeyLookup, PartitionQuery, Usage, parse,
};
use crate::tools::key_mgmt_util::reply::Reply;
use kmu_hsm::fault::{Operation, RequestInfo};
use kmu_hsm::key::Class;
use kmu_hsm::names::{Handle, UserId};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::settings::Vendor;
use kmu_hsm::user::UserType;
use kmu_hsm::{Session, Status};
pub use unsupported::unsupported;

/// Every command, in the order that the help table lists them.
pub static COMMANDS: &[&Command] = &[
    &get_hsm_information::HSM,
    &get_hsm_information::PARTITION,
    &list_users::COMMAND,
    &login_status::COMMAND,
    &login_hsm::COMMAND,
    &logout_hsm::COMMAND,
    &tokens::GET,
    &tokens::DELETE,
    &approve_token::COMMAND,
    &tokens::LIST,
    &generate_rsa_key_pair::COMMAND,
    &generate_dsa_key_pair::COMMAND,
    &generate_ecc_key_pair::COMMAND,
    &generate_password_based_key::COMMAND,
    &generate_symmetric_key::COMMAND,
    &create_public_key::COMMAND,
    &import_public_key::COMMAND,
    &export_public_key::COMMAND,
    &import_private_key::COMMAND,
    &export_private_key::COMMAND,
    &import_symmetric_key::COMMAND,
    &export_symmetric_key::COMMAND,
    &wrap_key::COMMAND,
    &unwrap_key::COMMAND,
    &unwrap_key_with_size::COMMAND,
    &delete_key::COMMAND,
    &set_attribute::COMMAND,
    &get_key_info::COMMAND,
    &find_key::COMMAND,
    &find_single_key::COMMAND,
    &get_attribute::COMMAND,
    &get_cert::COMMAND,
    &masked_object::INSERT,
    &masked_object::EXTRACT,
    &sign::SIGN,
    &sign::VERIFY,
    &host_wrap::WRAP_UNWRAP,
    &host_wrap::UNWRAP_PKCS8,
    &error2string::COMMAND,
    &fake_pem::GET,
    &fake_pem::IS_VALID,
    &list_attributes::COMMAND,
    &list_ecc_curve_ids::COMMAND,
];

pub fn find(name: &str) -> Option<&'static Command> {
    COMMANDS.iter().find(|command| command.names.contains(&name)).copied()
}

/// The names of the built-in commands, which aren't in `COMMANDS`.
pub const BUILT_IN_COMMANDS: [&str; 3] = ["exit", "help", "quit"];

/// Whether the command `name` ends the session.
pub fn is_exit(name: &str) -> bool {
    matches!(name, "exit" | "quit")
}

/// Returns true if `word` names a built-in command: `exit`, `quit`, `help` or an alias of `help`.
pub fn is_built_in_command(word: &str) -> bool {
    // Aliases such as `?` are kept out of `BUILT_IN_COMMANDS` so that tab completion doesn't offer
    // them.
    BUILT_IN_COMMANDS.contains(&word) || asks_for_help(word)
}

/// Runs a tokenized line. An empty line shows the help. `is_extended` enables kmu's own syntax,
/// which the real tool rejects.
pub fn run(
    session: &mut Session,
    console: &mut dyn Console,
    presenter: &mut dyn Presenter,
    words: &[Word],
    is_extended: bool,
) -> LineOutcome {
    let name = words.first().map_or("help", |word| word.as_str());
    let arguments = words.get(1..).unwrap_or_default();
    if is_exit(name) {
        return LineOutcome::Exit;
    }

    let unknown = |name| unknown_reply(name, session.vendor(), is_extended, console.presentation());
    if name == "help" || asks_for_help(name) {
        let topic = arguments.first().map_or("help", |word| word.as_str());
        let reply = help_reply(topic).unwrap_or_else(|| unknown(topic));
        presenter.show(&reply, console);
        return LineOutcome::Helped;
    }
    let Some(command) = find(name) else {
        presenter.show(&unknown(name), console);
        return LineOutcome::Refused;
    };

    let request = RequestInfo { command: command.name(), operation: command.operation, user: None };
    let context = &mut Context { session, request, console, presenter, nearest_name };
    match parse_and_run(command, arguments, context, is_extended) {
        Ok(code) => LineOutcome::Ran(code),
        Err(usage) => reject(command, usage, context),
    }
}

/// Parses `words` and runs the command. If it fails, shows hints about the arguments that may have
/// caused the failure.
fn parse_and_run(
    command: &'static Command,
    words: &[Word],
    context: &mut Context<'_>,
    is_extended: bool,
) -> Result<ReturnCode, Usage> {
    let arguments = parse_for_session(command, words, context.session, is_extended)?;
    for file in arguments.unreadable_files() {
        context.show(&Reply::UnreadableFile(file.clone()));
    }

    let code = match (command.run)(context, &arguments) {
        Ok(code) => code,
        Err(mut usage) => {
            usage.reasons.extend_from_slice(arguments.hints());
            return Err(usage);
        }
    };

    // Show hints about bad flag values after a failure. Show them after a search too, because a
    // search with an invalid filter succeeds and just finds nothing.
    if !code.is_success() || command.operation == Operation::Find {
        let mut hints = arguments.hints().to_vec();
        hints.extend(failure_hints(context.session, &arguments, code));
        if !hints.is_empty() {
            context.show(&Reply::Hints(hints));
        }
    }
    Ok(code)
}

/// Parses `words` by the rules of the session's cluster. `is_extended` allows `@LABEL` in place of
/// a key handle.
fn parse_for_session(
    command: &'static Command,
    words: &[Word],
    session: &Session,
    is_extended: bool,
) -> Result<Arguments, Usage> {
    let find_keys = |label: &str| keys_labeled(session, label);
    let key_lookup: Option<KeyLookup<'_>> = if is_extended { Some(&find_keys) } else { None };
    parse(command, words, session.fips_mode(), session.vendor(), key_lookup)
}

/// The handle and class of each of the user's keys that has this label.
fn keys_labeled(session: &Session, label: &str) -> Result<Vec<(Handle, Class)>, Status> {
    let mut keys = Vec::new();
    for key in session.own_keys(Some(label)).into_result()? {
        if let Some(class) = Class::from_number(key.index.class) {
            keys.push((Handle(key.index.handle), class));
        }
    }
    Ok(keys)
}

/// Prints a command's usage errors or help instead of running it.
///
/// Some commands query the partition's FIPS state before they print their help. For those, an
/// unreachable cluster produces a connection error in place of the help.
fn reject(command: &Command, mut usage: Usage, context: &mut Context<'_>) -> LineOutcome {
    if command.partition_query != PartitionQuery::Never
        && let Some(status) = context.session.unreachable()
    {
        let code = status.code;
        if command.partition_query == PartitionQuery::BeforeChecks {
            // The query fails before the checks would run, so drop their messages.
            usage.messages.truncate(usage.messages_before_checks);
        }
        context.show(&Reply::PartitionQueryFailed(usage, status));
        return LineOutcome::Ran(code);
    }

    let outcome = if usage.help_requested { LineOutcome::Helped } else { LineOutcome::Refused };
    context.show(&Reply::Usage(command.name(), usage));
    outcome
}

/// Returns hints about the arguments that may have made a command fail: key handles or user IDs
/// that don't exist, and an `-m_value` that is too large. Omits what `code` already makes clear.
fn failure_hints(session: &mut Session, arguments: &Arguments, code: ReturnCode) -> Vec<String> {
    // With only one handle on the line, it's obvious which one is invalid.
    let is_obvious = code == ReturnCode::INVALID_HANDLE && arguments.all::<Handle>().count() == 1;
    if is_obvious || code.is_success() {
        return Vec::new();
    }

    let mut hints = unknown_key_hints(session, arguments);
    hints.extend(unknown_user_hints(session, arguments));
    if code != ReturnCode::M_VALUE_TOO_LARGE
        && let Some(hint) = m_value_hint(arguments)
    {
        hints.push(hint);
    }
    hints
}

fn unknown_key_hints(session: &mut Session, arguments: &Arguments) -> Vec<String> {
    // Check the key handles only if a crypto user is logged in, since other users can't use keys.
    let is_crypto_user = session.user().is_some_and(|(kind, _)| kind == UserType::CryptoUser);
    if !is_crypto_user {
        return Vec::new();
    }

    let mut hints = Vec::new();
    for (flag, key) in arguments.all::<Handle>() {
        if is_unknown_key(session, *key) {
            hints.push(format!("{flag} {key}: there is no such key"));
        }
    }
    hints
}

fn unknown_user_hints(session: &mut Session, arguments: &Arguments) -> Vec<String> {
    let mut hints = Vec::new();
    for (flag, users) in arguments.all::<Vec<UserId>>() {
        for user in users.iter().filter(|user| is_unknown_user(session, **user)) {
            hints.push(format!(
                "{flag} {user}: there is no such user; listUsers shows the user IDs"
            ));
        }
    }
    hints
}

/// Returns a hint if `-m_value` asks for more approvers than the key has users.
fn m_value_hint(arguments: &Arguments) -> Option<String> {
    let m_value = arguments.get(&new_key_flags::M_VALUE)?;
    let shared_with = arguments.get(&new_key_flags::USERS).unwrap_or_default();
    let max_approvers = shared_with.len() + 1;
    if usize::from(m_value) <= max_approvers {
        return None;
    }
    Some(format!(
        "-m_value {m_value}: must be at most {max_approvers} (the owner plus the users in -u)"
    ))
}

/// Builds the reply to `help TOPIC`, or returns `None` if `topic` isn't a command. The real tool
/// ignores the topic.
fn help_reply(topic: &str) -> Option<Reply> {
    if is_built_in_command(topic) {
        return Some(Reply::HelpTable);
    }
    Some(Reply::ExtendedHelp(find(topic)?.name()))
}

/// Whether `name` is a command of `vendor`'s tool that kmu doesn't implement.
pub fn is_unsupported(name: &str, vendor: Vendor) -> bool {
    unsupported(vendor).any(|(_, unsupported)| unsupported == name)
}

/// The reply to an unknown or unsupported command.
fn unknown_reply(
    name: &str,
    vendor: Vendor,
    is_extended: bool,
    presentation: Presentation,
) -> Reply {
    if is_extended && let Some(hint) = inspection_hint(name, presentation) {
        return Reply::UnknownCommand(hint.into());
    }
    if is_unsupported(name, vendor) {
        return Reply::Rejected(format!("kmu doesn't support {name}"));
    }
    Reply::UnknownCommand(unknown_command(name).into())
}

/// The hint for an unknown command. It echoes `name` only if that resembles a command, because
/// anything else could be a misplaced password.
fn unknown_command(name: &str) -> String {
    if is_comment(name) {
        return COMMENT_HINT.to_owned();
    }
    if name.contains('\t') {
        return String::from("unknown command; separate arguments with spaces, not tabs");
    }
    if let Some(advice) = advice_for(name) {
        return format!("unknown command {name:?}; {advice}");
    }
    match nearest_name(name) {
        Some(nearest) => format!("unknown command {name:?}; did you mean {nearest}?"),
        None => String::from("unknown command; type help to list the commands"),
    }
}

/// Suggests an inspection command, such as `$ ls`, for an unknown command such as `ls` or `cat`.
fn inspection_hint(name: &str, presentation: Presentation) -> Option<String> {
    let keys_command = if presentation.has_key_view { keys::NAME } else { "$ keys" };
    let name = name.to_lowercase();
    let advice: &str = match name.strip_prefix(inspect::PREFIX).unwrap_or(&name) {
        "" => return Some(format!("unknown command; a $ line must be {}", inspect::usage())),
        "keys" | "listkeys" => &format!("to list your keys, type {keys_command}"),
        "list" | "ls" | "dir" => {
            &format!("type {keys_command} for your keys, $ ls for files, or listUsers for users")
        }
        "cat" | "less" | "more" => "to show a file, type $ cat FILE",
        "hex" | "hexdump" | "xxd" => "to show a binary file, type $ hex FILE",
        "cmp" | "diff" => "to compare two files, type $ cmp FILE FILE",
        _ => return None,
    };
    Some(format!("unknown command {name:?}; {advice}"))
}

/// Advice for a commonly guessed command name that this tool doesn't have.
pub fn advice_for(name: &str) -> Option<&'static str> {
    let is_name = |word: &&str| word.eq_ignore_ascii_case(name);
    COMMON_GUESSES.iter().find(|(words, _)| words.iter().any(is_name)).map(|(_, advice)| *advice)
}

/// Command names that users commonly guess, and what to use instead.
const COMMON_GUESSES: [(&[&str], &str); 7] = [
    (&["listKeys"], "use findKey to list keys"),
    (&["list", "ls"], "use findKey to list keys, or listUsers to list users"),
    (&["clear"], "Ctrl-L clears the screen"),
    (
        &["genKey", "genKeyPair", "generateKey", "generateKeyPair", "createKey"],
        "use genSymKey, genECCKeyPair, genRSAKeyPair or genDSAKeyPair",
    ),
    (&["exportKey"], "use exSymKey, exportPrivateKey or exportPubKey"),
    (&["importKey"], "use imSymKey, importPrivateKey or importPubKey"),
    (&["createUser", "deleteUser", "changePswd", "shareKey"], "run it in kmu cloudhsm_mgmt_util"),
];

/// Suggests the command that the user probably meant by `name`.
pub fn nearest_name(name: &str) -> Option<&'static str> {
    let names = COMMANDS.iter().flat_map(|command| command.names).copied();
    nearest_with_synonyms(name, names.chain(["exit", "help"]).map(|name| (name, Vec::new())))
}

#[cfg(test)]
mod tests;
