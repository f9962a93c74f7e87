//! Translates `cloudhsm_mgmt_util` commands, whose arguments are positional.

use super::key_use::{EVERY_KEY, attribute_name, attribute_query, boolean};
use super::login::{password, role, variables};
use super::new_command::{CommandKind, NewCommand};
use super::placeholders::contains_placeholder;
use super::script::ScriptWriter;
use super::word::ShellWord;
use crate::shell::quoting::quoted;
use crate::tools::cloudhsm_mgmt_util::commands::{Lookup, find};
use crate::tools::question::Question;
use kmu_hsm::user::PASSWORD_LENGTH;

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
    if name != "loginHSM"
        && let Some(at) = command.password_in(words)
        && let Some(password) = &words[at].value
        && !PASSWORD_LENGTH.contains(&password.len())
        && !contains_placeholder(password)
    {
        return Err(String::from("The old tool rejected a password of this length."));
    }

    let words: Vec<_> = command.values(words).map(|(at, _)| words[at].clone()).collect();
    equivalent(script, command.name, &words)
}

/// The result of translating a command. `Ok(None)` means that there is no rule for it, and an error
/// explains why it can't be translated.
type Equivalent = Result<Option<NewCommand>, String>;

fn equivalent(script: &mut ScriptWriter<'_>, name: &str, words: &[ShellWord]) -> Equivalent {
    // The index of the argument that selects the translation, such as a user type or an attribute.
    let decisive = match name {
        "getUserInfo" | "loginHSM" | "createUser" | "changePswd" | "deleteUser" | "setMValue" => 0,
        _ => 1,
    };
    if let Some(word) = words.get(decisive)
        && word.value.is_none()
    {
        let word = &word.written;
        return Err(format!("The translation depends on {word}. Replace it with a literal value."));
    }

    let Some(command) = apply_rules(script, name, words)? else { return Ok(None) };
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

fn apply_rules(script: &mut ScriptWriter<'_>, name: &str, words: &[ShellWord]) -> Equivalent {
    for translate in [user_command, key_command, cluster_command] {
        if let Some(command) = translate(script, name, words)? {
            return Ok(Some(command));
        }
    }
    Ok(None)
}

/// Translates the commands that log in and manage users. Their arguments are
/// `TYPE NAME [PASSWORD]`, except in `getUserInfo NAME [FILE]`.
fn user_command(script: &mut ScriptWriter<'_>, name: &str, words: &[ShellWord]) -> Equivalent {
    Ok(Some(match name {
        // A PRECO login translates to nothing, because `cluster activate` needs no login.
        "loginHSM" if value(words, 0) == "PRECO" => {
            script.login_state.begin_preco(&words[1]);
            NewCommand::default()
        }
        "loginHSM" => {
            let role = role(value(words, 0))?;
            let login = variables(script, role, &words[1], password_argument(words))?;
            script.login_state.begin(role, &words[1]);
            NewCommand::new(CommandKind::Login, format!("export {login}"))
        }
        "createUser" if value(words, 0) == "PCO" => {
            return Err(String::from("The old tool rejected this user type. Use CO."));
        }
        "createUser" => {
            let password = password(script, &words[1], password_argument(words), "PASSWORD");
            let user = user(value(words, 0), written(words, 1))?;
            NewCommand::cli(&format!("user create {user} --password {password}"))
        }
        "changePswd" => {
            change_password(script, value(words, 0), &words[1], password_argument(words))?
        }
        "deleteUser" => {
            NewCommand::cli(&format!("user delete {}", user(value(words, 0), written(words, 1))?))
        }
        "unlockUser" => {
            return Err(String::from("To unlock a user, run user change-password as an admin."));
        }
        "getUserInfo" => {
            if value(words, 0).contains(['"', '\\']) {
                return Err(String::from("This is not a valid user name."));
            }
            let user =
                quoted(&format!(".data.users[] | select(.username == \"{}\")", value(words, 0)));
            // With `-e`, a missing user is a failure, as it was in the old tool.
            let list = format!("user list | jq -e {user}");
            to_file(NewCommand::anonymous(&list), words.get(1))
        }
        _ => return Ok(None),
    }))
}

/// Translates the commands that manage keys. Except in `findAllKeys`, the first argument is the
/// key's handle.
fn key_command(script: &mut ScriptWriter<'_>, name: &str, words: &[ShellWord]) -> Equivalent {
    Ok(Some(match name {
        "findAllKeys" => {
            script.add_todo(
                "key list shows every key that the user can access, and can't filter by owner.",
            );
            let list = format!("key list {EVERY_KEY}");
            to_file(NewCommand::cli(&list), words.get(2))
        }
        "getKeyInfo" | "getAttribute" if script.login_state.is_admin() => {
            return Err(String::from("This failed for an officer, which ended the session."));
        }
        "getKeyInfo" => {
            let key = script.key(&words[0]);
            let list = format!("key list --verbose --filter {key} | jq -e '.data.matched_keys[0]'");
            to_file(NewCommand::cli(&list), words.get(1))
        }
        "getAttribute" => {
            let key = script.key(&words[0]);
            let query = attribute_query(value(words, 1))?;
            let list = format!("key list --verbose --filter {key} | jq -r '{query}'");
            to_file(NewCommand::cli(&list), words.get(2))
        }
        "setAttribute" => {
            let key = script.key(&words[0]);
            let attribute = attribute_name(value(words, 1))?;
            let value = boolean(&words[2])?;
            NewCommand::cli(&format!(
                "key set-attribute --filter {key} --name {attribute} --value {value}"
            ))
        }
        "shareKey" => {
            let verb = if boolean(&words[2])? { "share" } else { "unshare" };
            let key = script.key(&words[0]);
            let user = script.user(value(words, 1))?;
            NewCommand::cli(&format!(
                "key {verb} --filter {key} --username {user} --role crypto-user"
            ))
        }
        _ => return Ok(None),
    }))
}

/// Translates the cluster-wide commands: quorum settings, synchronization and server connections.
fn cluster_command(script: &mut ScriptWriter<'_>, name: &str, words: &[ShellWord]) -> Equivalent {
    Ok(Some(match name {
        "setMValue" => {
            let service = if words[0].is("3") { "user" } else { "quorum" };
            let number = written(words, 1);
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

/// The argument at index `at`, or an empty string if it is missing or only known at run time.
fn value(words: &[ShellWord], at: usize) -> &str {
    words.get(at).and_then(|word| word.value.as_deref()).unwrap_or_default()
}

fn written(words: &[ShellWord], at: usize) -> &str {
    words.get(at).map_or("", |word| &word.written)
}

fn to_file(command: NewCommand, file: Option<&ShellWord>) -> NewCommand {
    let Some(file) = file else { return command };
    command.redirected(&file.written)
}

fn change_password(
    script: &mut ScriptWriter<'_>,
    user_type: &str,
    name: &ShellWord,
    new: Option<&ShellWord>,
) -> Result<NewCommand, String> {
    let is_preco = user_type == "PRECO";
    let role = if is_preco { "admin" } else { role(user_type)? };
    if new.is_none() {
        // The old tool prompted for the new password. A variable may already stand for this user's
        // prompted password, but it holds the old one. Change its entry so that `password` creates
        // a new variable instead of reusing it.
        for credential in script.passwords.values_mut() {
            if credential.user == name.written && credential.password.is_none() {
                credential.password = Some(String::new());
            }
        }
    }

    let password = password(script, name, new, "NEW_PASSWORD");
    if let Some(condition) = script.login_state.condition(role, name) {
        let login = variables(script, role, name, new)?;
        script.login_state.log_in_again(format!("{condition}export {login}"));
    }

    let name = &name.written;
    if is_preco {
        return Ok(NewCommand::anonymous(&format!("cluster activate --password {password}")));
    }
    Ok(NewCommand::cli(&format!(
        "user change-password --username {name} --role {role} --password {password}"
    )))
}

fn user(user_type: &str, name: &str) -> Result<String, String> {
    Ok(format!("--username {name} --role {}", role(user_type)?))
}

/// Returns the password given on the command line, or `None` if it's omitted or `-hpswd`.
fn password_argument(words: &[ShellWord]) -> Option<&ShellWord> {
    words.get(2).filter(|word| !word.is("-hpswd"))
}
