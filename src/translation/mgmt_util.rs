//! Translates `cloudhsm_mgmt_util` commands, whose arguments are positional.

use super::key_names::reject_key_name;
use super::key_use::{EVERY_KEY, attribute_name, attribute_query, boolean};
use super::login::{self, translate_password};
use super::new_command::{CommandKind, NewCommand};
use super::placeholders::contains_placeholder;
use super::script::ScriptWriter;
use super::word::ShellWord;
use crate::shell::quoting::quoted;
use crate::tools::cloudhsm_mgmt_util::commands::{Lookup, find};
use crate::tools::cloudhsm_mgmt_util::parameter::ValueKind;
use crate::tools::common::question::Question;
use kmu_hsm::user::PASSWORD_LENGTH;

/// The number of the quorum service that controls the commands that manage users.
const USER_MANAGEMENT_SERVICE: &str = "3";

/// Translates a `cloudhsm_mgmt_util` command. Returns `Ok(None)` if the rules for `key_mgmt_util`
/// should handle it instead.
pub fn translate(script: &mut ScriptWriter<'_>, name: &str, words: &[ShellWord]) -> Equivalent {
    let Lookup::Command(command) = find(name) else {
        return Err(script.with_location("doesn't start with a known command. Check it."));
    };
    if !command.accepts(words) {
        return Err(format!("The old tool expects {}.", command.usage()));
    }
    if command.questions_for(words).contains(&Question::SignedFile) {
        return Err(String::from("Use user change-mfa and login mfa-token-sign for -2fa."));
    }
    // The length limits apply to new passwords, not to logins.
    if name != "loginHSM"
        && let Some(at) = command.password_in(words)
        && has_invalid_length(&words[at])
    {
        return Err(String::from("The old tool rejected a password of this length."));
    }

    if let Some(at) = command.position(ValueKind::Handle, words) {
        reject_key_name(&words[at])?;
    }

    let arguments: Vec<_> = command.values(words).map(|(at, _)| words[at].clone()).collect();
    translate_valid_command(script, command.name, &arguments)
}

/// Whether a password is known to be too short or too long.
fn has_invalid_length(password: &ShellWord) -> bool {
    let Some(text) = &password.value else { return false };
    !PASSWORD_LENGTH.contains(&text.len()) && !contains_placeholder(text)
}

/// The result of translating a command. `Ok(None)` means that there is no rule for it, and an error
/// explains why it can't be translated.
type Equivalent = Result<Option<NewCommand>, String>;

/// Translates a command that has all of its required `arguments`.
fn translate_valid_command(
    script: &mut ScriptWriter<'_>,
    name: &str,
    arguments: &[ShellWord],
) -> Equivalent {
    if let Some(ShellWord { value: None, written }) = deciding_argument(name, arguments) {
        return Err(format!(
            "The translation depends on {written}. Replace it with a literal value."
        ));
    }

    let Some(command) = apply_rules(script, name, arguments)? else { return Ok(None) };
    if script.login_state.needs_activation(command.kind) {
        return Err(String::from(
            "cloudhsm-cli can't do this until the cluster is activated. Run changePswd PRECO \
             first.",
        ));
    }
    if command.redirects {
        script.warn_of_file("The file now contains JSON. Update the commands that parse it.");
    }
    Ok(Some(command))
}

/// The argument that selects a command's translation, such as a user type or an attribute.
fn deciding_argument<'a>(name: &str, arguments: &'a [ShellWord]) -> Option<&'a ShellWord> {
    match name {
        "getUserInfo" | "loginHSM" | "createUser" | "changePswd" | "deleteUser" | "setMValue" => {
            arguments.first()
        }
        _ => arguments.get(1),
    }
}

fn apply_rules(script: &mut ScriptWriter<'_>, name: &str, words: &[ShellWord]) -> Equivalent {
    for translate in [user_command, key_command, cluster_command] {
        if let Some(command) = translate(script, name, words)? {
            return Ok(Some(command));
        }
    }
    Ok(None)
}

/// Translates the commands that log in and manage users.
fn user_command(script: &mut ScriptWriter<'_>, name: &str, arguments: &[ShellWord]) -> Equivalent {
    let command = match (name, arguments) {
        ("loginHSM", [user_type, user, rest @ ..]) => {
            log_in(script, user_type, user, given_password(rest))?
        }
        ("createUser", [user_type, user, rest @ ..]) => {
            create_user(script, user_type, user, given_password(rest))?
        }
        ("changePswd", [user_type, user, rest @ ..]) => {
            change_password(script, user_type, user, given_password(rest))?
        }
        ("deleteUser", [user_type, user, ..]) => {
            NewCommand::cli(&format!("user delete {}", user_options(user_type, user)?))
        }
        ("getUserInfo", [user, file @ ..]) => {
            to_file(describe_user(user.value_or_empty())?, file.first())
        }
        ("unlockUser", _) => {
            return Err(String::from("To unlock a user, run user change-password as an admin."));
        }
        _ => return Ok(None),
    };
    Ok(Some(command))
}

/// Translates the commands that manage keys.
fn key_command(script: &mut ScriptWriter<'_>, name: &str, arguments: &[ShellWord]) -> Equivalent {
    let command = match (name, arguments) {
        ("findAllKeys", [_user_id, _with_hash, file @ ..]) => {
            script.add_todo(
                "key list shows every key that the user can access, and can't filter by owner.",
            );
            let list = format!("key list {EVERY_KEY}");
            to_file(NewCommand::cli(&list), file.first())
        }
        ("getKeyInfo" | "getAttribute", _) if script.login_state.is_admin() => {
            return Err(String::from("This failed for an officer, which ended the session."));
        }
        ("getKeyInfo", [handle, file @ ..]) => {
            let key = script.key(handle);
            let list = format!("key list --verbose --filter {key} | jq -e '.data.matched_keys[0]'");
            to_file(NewCommand::cli(&list), file.first())
        }
        ("getAttribute", [handle, attribute_number, file @ ..]) => {
            let key = script.key(handle);
            let query = attribute_query(attribute_number.value_or_empty())?;
            let list = format!("key list --verbose --filter {key} | jq -r '{query}'");
            to_file(NewCommand::cli(&list), file.first())
        }
        ("setAttribute", [handle, attribute_number, value, ..]) => {
            let key = script.key(handle);
            let attribute = attribute_name(attribute_number.value_or_empty())?;
            let value = boolean(value)?;
            if attribute == "extractable" && !value {
                return Err(String::from(
                    "The old tool refused to change this attribute, but key set-attribute would \
                     make the key permanently non-extractable.",
                ));
            }
            NewCommand::cli(&format!(
                "key set-attribute --filter {key} --name {attribute} --value {value}"
            ))
        }
        ("shareKey", [handle, user_id, is_shared, ..]) => {
            let verb = if boolean(is_shared)? { "share" } else { "unshare" };
            let key = script.key(handle);
            let user = script.user(user_id.value_or_empty())?;
            NewCommand::cli(&format!(
                "key {verb} --filter {key} --username {user} --role crypto-user"
            ))
        }
        _ => return Ok(None),
    };
    Ok(Some(command))
}

/// Translates the cluster-wide commands: quorum settings, synchronization and server connections.
fn cluster_command(script: &mut ScriptWriter<'_>, name: &str, words: &[ShellWord]) -> Equivalent {
    Ok(Some(match name {
        "setMValue" => {
            let [service_number, m_value, ..] = words else { return Ok(None) };
            let service =
                if service_number.is(USER_MANAGEMENT_SERVICE) { "user" } else { "quorum" };
            let number = &m_value.written;
            NewCommand::cli(&format!(
                "quorum token-sign set-quorum-value --service {service} --value {number}"
            ))
        }
        "getMValue" => NewCommand::anonymous("quorum token-sign list-quorum-values"),
        "registerQuorumPubKey" => {
            return Err(String::from(
                "Users must register their own keys. Generate a token with quorum token-sign \
                 generate --service registration, sign it with openssl, and run user \
                 change-quorum token-sign register.",
            ));
        }
        "syncKey" | "syncUser" => {
            return Err(format!(
                "cloudhsm-cli has no equivalent of {name}. Use key list and user list to check \
                 whether the key or user is missing from an HSM, and recreate it if so."
            ));
        }
        "server" => {
            return Err(String::from(
                "cloudhsm-cli always changes all HSMs. If that is acceptable, delete the server \
                 and exit lines and translate the script again.",
            ));
        }
        "enable_e2e" | "info" | "getClusterInfo" => {
            script.note(&format!("{name} isn't needed: cloudhsm-cli always talks to all HSMs."));
            NewCommand::default()
        }
        _ => return Ok(None),
    }))
}

fn to_file(command: NewCommand, file: Option<&ShellWord>) -> NewCommand {
    let Some(file) = file else { return command };
    command.redirected(&file.written)
}

/// Translates `loginHSM` into an `export` of the credentials.
fn log_in(
    script: &mut ScriptWriter<'_>,
    user_type: &ShellWord,
    name: &ShellWord,
    password: Option<&ShellWord>,
) -> Result<NewCommand, String> {
    // A PRECO login translates to nothing, because `cluster activate` needs no login.
    if user_type.is("PRECO") {
        script.login_state.begin_preco(name);
        return Ok(NewCommand::default());
    }

    let role = login::role(user_type.value_or_empty())?;
    let credentials = login::variables(script, role, name, password)?;
    script.login_state.begin(role, name);
    Ok(NewCommand::new(CommandKind::Login, format!("export {credentials}")))
}

/// Translates `createUser`.
fn create_user(
    script: &mut ScriptWriter<'_>,
    user_type: &ShellWord,
    name: &ShellWord,
    password: Option<&ShellWord>,
) -> Result<NewCommand, String> {
    if user_type.is("PCO") {
        return Err(String::from("The old tool rejected this user type. Use CO."));
    }
    let password_word = translate_password(script, name, password, "PASSWORD");
    let options = user_options(user_type, name)?;
    Ok(NewCommand::cli(&format!("user create {options} --password {password_word}")))
}

/// Translates `getUserInfo`.
fn describe_user(name: &str) -> Result<NewCommand, String> {
    if name.contains(['"', '\\']) {
        return Err(String::from("This is not a valid user name."));
    }
    let query = quoted(&format!(".data.users[] | select(.username == \"{name}\")"));
    // With `-e`, a missing user is a failure, as it was in the old tool.
    Ok(NewCommand::anonymous(&format!("user list | jq -e {query}")))
}

/// Translates `changePswd`. `new_password` is `None` if the old tool prompted for it.
///
/// Changing the password of the precrypto officer (PRECO) activates the cluster, and makes that
/// user an admin.
fn change_password(
    script: &mut ScriptWriter<'_>,
    user_type: &ShellWord,
    name: &ShellWord,
    new_password: Option<&ShellWord>,
) -> Result<NewCommand, String> {
    let is_preco = user_type.is("PRECO");
    let role = if is_preco { "admin" } else { login::role(user_type.value_or_empty())? };
    if new_password.is_none() {
        retire_prompted_password(script, name);
    }
    let password = translate_password(script, name, new_password, "NEW_PASSWORD");

    // If this user is logged in, later commands need the new password.
    if let Some(condition) = script.login_state.condition(role, name) {
        let credentials = login::variables(script, role, name, new_password)?;
        script.login_state.log_in_again(format!("{condition}export {credentials}"));
    }

    if is_preco {
        return Ok(NewCommand::anonymous(&format!("cluster activate --password {password}")));
    }
    Ok(NewCommand::cli(&format!(
        "user change-password --username {} --role {role} --password {password}",
        name.written
    )))
}

/// Keeps [`translate_password`] from reusing the variable that stands for a user's prompted
/// password, which holds the old one.
fn retire_prompted_password(script: &mut ScriptWriter<'_>, name: &ShellWord) {
    for credential in script.passwords.values_mut() {
        if credential.user == name.written && credential.password.is_none() {
            credential.password = Some(String::new());
        }
    }
}

fn user_options(user_type: &ShellWord, name: &ShellWord) -> Result<String, String> {
    let role = login::role(user_type.value_or_empty())?;
    Ok(format!("--username {} --role {role}", name.written))
}

/// Returns the password given on the command line, or `None` if it's omitted or `-hpswd`.
fn given_password(after_user_name: &[ShellWord]) -> Option<&ShellWord> {
    after_user_name.first().filter(|word| !word.is("-hpswd"))
}
